# Imitates the `standard` image of CloudNativePG, in which `postgres` is the user 26. It has no Python, curl or Barman.
ARG BASE
FROM ${BASE}
RUN usermod --uid 26 postgres
USER 26
