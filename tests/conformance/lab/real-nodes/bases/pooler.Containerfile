# Imitates the PgBouncer image of CloudNativePG, whose instance manager starts /usr/bin/pgbouncer.
ARG BASE
FROM ${BASE}
USER 0
RUN ln -s /usr/sbin/pgbouncer /usr/bin/
USER 998:996
