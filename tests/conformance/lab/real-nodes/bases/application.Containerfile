# An application for the blueprint of `hagen init`.
ARG BASE
FROM ${BASE}
COPY application.py /
CMD ["python3", "/application.py"]
