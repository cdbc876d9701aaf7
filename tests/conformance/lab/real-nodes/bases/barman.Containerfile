# The Barman Cloud plugin and its sidecar, which are the same program.
ARG BASE
FROM ${BASE}
COPY barman.txt /
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates python3-venv \
 && python3 -m venv /venv \
 && /venv/bin/pip install --no-cache-dir --no-deps --requirement /barman.txt
COPY plugin /manager
ENV PATH=/venv/bin:$PATH
USER 26:26
ENTRYPOINT ["/manager"]
