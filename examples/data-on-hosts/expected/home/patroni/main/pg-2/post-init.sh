#!/usr/bin/env bash
# Creates the roles, the database and the stanza. Patroni runs it once per cluster, on the first primary, with a connection string
# that has no password. Passwords come from the environment and go to the server on standard input, so they appear on no command
# line and in no log.
#
#   post-init.sh CONNECTION   CONNECTION is a libpq connection string of the superuser
#   --dry-run                 says what it would create, and changes nothing
set -euo pipefail

# The comment at the top of this file is the help text. The shell reads it itself, so --help needs no program.
usage() {
    while IFS= read -r help_line; do
        case $help_line in
            '#!'* | '# shellcheck '*) ;;
            '#') echo ;;
            '# '*) printf '%s\n' "${help_line#??}" ;;
            *) break ;;
        esac
    done <"$0"
}
misused() { printf '%s: %s; see --help for the usage\n' "${0##*/}" "$*" >&2; exit 2; }
# Look for --help first, so that no argument before it has an effect.
for argument; do
    case $argument in --help | -h) usage; exit 0 ;; esac
done
# --dry-run may stand anywhere, so take it out of the arguments.
dry_run=no
for argument; do
    shift
    if [ "$argument" = --dry-run ]; then dry_run=yes; else set -- "$@" "$argument"; fi
done
# would STEP…: a dry run prints the steps and ends here. A real run goes on.
would() {
    [ "$dry_run" = yes ] || return 0
    printf 'would %s\n' "$@"
    echo 'dry run: nothing was changed'
    exit 0
}

[ $# -eq 1 ] || misused 'expected one connection string'
case $1 in -*) misused "unknown argument $1" ;; esac

# A frozen server accepts a connection and never answers. This limits the login of psql, pg_dump and pgBackRest.
export PGCONNECT_TIMEOUT=30
# briefly COMMAND...: for a call that a working server answers at once. With --foreground, Ctrl-C still reaches it.
# shellcheck disable=SC2317  # not every script has such a call
briefly() { timeout --foreground --verbose 120 "$@"; }

psql=/usr/lib/postgresql/16/bin/psql
: "${HAGEN_APPLICATION_PASSWORD:?is missing in the environment file}"
: "${DATA_SOURCE_PASS:?is missing in the environment file}"
export HAGEN_APPLICATION_PASSWORD DATA_SOURCE_PASS

names=(ledger monitor ledger)
would "create the roles ${names[0]} and ${names[1]}, and set their passwords" "create the database ${names[2]}" 'create the stanza of pgBackRest'

# The psql variables carry names and values; nothing is pasted into SQL.
"$psql" --no-psqlrc --quiet --set=ON_ERROR_STOP=1 \
    --set=database=ledger --set=application=ledger --set=monitoring=monitor \
    --dbname="$1" <<'SQL'
\set application_password `printenv HAGEN_APPLICATION_PASSWORD`
\set monitoring_password `printenv DATA_SOURCE_PASS`
SET log_statement = 'none';
SET log_min_duration_statement = -1;
SET log_min_error_statement = 'panic';
SET password_encryption = 'scram-sha-256';

SELECT format('CREATE ROLE %I LOGIN', :'application')
 WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'application') \gexec
ALTER ROLE :"application" LOGIN PASSWORD :'application_password';

SELECT format('CREATE ROLE %I LOGIN', :'monitoring')
 WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'monitoring') \gexec
ALTER ROLE :"monitoring" LOGIN CONNECTION LIMIT 5 PASSWORD :'monitoring_password';
GRANT pg_monitor TO :"monitoring";

SELECT format('CREATE DATABASE %I OWNER %I', :'database', :'application')
 WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'database') \gexec
SQL

# WAL archiving starts now. An unreachable store must not stop the cluster from starting; an alert reports it.
if ! pgbackrest --config=/etc/patroni/pgbackrest.conf --stanza=main --no-online stanza-create; then
    echo 'post-init: the stanza could not be created; archiving fails until backup.sh creates it' >&2
fi
