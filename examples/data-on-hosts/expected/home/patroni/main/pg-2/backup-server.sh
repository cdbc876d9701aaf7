#!/usr/bin/env bash
# pgBackRest server of this member. The current primary reads files for its backups through it. It accepts any client
# certificate with this common name: postgres-main
set -euo pipefail

# The password for the socket connection. Pass it in the environment, never on a command line.
export PGPASSWORD=${PATRONI_SUPERUSER_PASSWORD:?is missing in the environment file}
exec pgbackrest --config=/etc/patroni/pgbackrest.conf server
