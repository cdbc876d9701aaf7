# A PostgreSQL server that creates its database at the first start, as the source of a migration.
ARG BASE
FROM ${BASE}
COPY database /usr/local/bin/
USER 999:999
CMD ["database"]
