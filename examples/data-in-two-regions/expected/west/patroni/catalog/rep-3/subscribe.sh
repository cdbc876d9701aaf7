#!/usr/bin/env bash
# Makes this region a subscriber of the primary one: copies the schema, then subscribes. Run it on the primary member
# of this region. A subscriber receives neither DDL nor sequences and cannot be promoted (R-PG-28).
#
#   subscribe.sh   subscribes, unless this region has subscribed already
#   --dry-run      makes the same checks here, says what it would do, and changes nothing
set -euo pipefail
umask 077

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

[ $# -eq 0 ] || misused "unknown argument $1"
# Without a timeout, each connection to a lost region hangs for more than two minutes.
export PGCONNECT_TIMEOUT=10

bin=/usr/lib/postgresql/16/bin
database=orders
application=orders
replication=replicator
endpoint=catalog.east.db.example.com
endpoint_port=5000
passfile=/etc/patroni/subscription.pgpass
tls='sslmode=verify-full sslrootcert='/etc/hagen/tls/ca.crt

variable=HAGEN_APPLICATION_PASSWORD
application_password=${!variable:?$variable is missing in the environment}
: "${PATRONI_SUPERUSER_PASSWORD:?is missing in the environment}"
if [ ! -f "$passfile" ]; then
    echo "$passfile is missing: one line HOST:PORT:*:$replication:PASSWORD, mode 0600" >&2
    exit 1
fi

here() {
    PGPASSWORD=$PATRONI_SUPERUSER_PASSWORD "$bin/psql" --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 \
        --host=/run/postgresql --port=5432 --username=postgres --dbname="$database" "$@"
}
if [ "$(here --command='SELECT pg_is_in_recovery()')" != f ]; then
    echo 'this member is no primary' >&2
    exit 3
fi
subscription=hagen
if [ "$(here --command="SELECT count(*) FROM pg_subscription WHERE subname = '$subscription'")" != 0 ]; then
    echo 'subscribed already'
    exit 0
fi

# An earlier run may have stopped after it copied the schema.
tables=$(here --command="SELECT count(*) FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind IN ('r', 'p') AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'")
steps=("advance the slot at $endpoint to the present" "create the subscription $subscription, which copies all rows")
[ "$tables" != 0 ] || steps=("copy the schema of $database from $endpoint" "${steps[@]}")
would "${steps[@]}"
if [ "$tables" != 0 ]; then
    echo "there are $tables tables here already: skipping the schema copy; compare the schemas"
else
    # Use a file, not a pipe: psql would commit a truncated dump, and the next run would treat it as the whole schema.
    schema=$(mktemp)
    trap 'rm -f -- "$schema"' EXIT
    PGPASSWORD=$application_password "$bin/pg_dump" --schema-only --no-publications --no-subscriptions --file="$schema" \
        --dbname="host=$endpoint port=$endpoint_port dbname=$database user=$application $tls"
    PGPASSWORD=$application_password "$bin/psql" --no-psqlrc --quiet --set=ON_ERROR_STOP=1 --single-transaction --file="$schema" \
        --host=/run/postgresql --port=5432 --username="$application" --dbname="$database"
fi

# Advance the slot. It is as old as the publishing cluster, but the tables are copied now. Older changes are not needed, and a
# table that was dropped since then would stop replication.
PGPASSFILE=$passfile "$bin/psql" --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --set=slot=subscriber_west \
    --dbname="host=$endpoint port=$endpoint_port dbname=$database user=$replication $tls" <<'SQL'
SELECT 'reads from ' || end_lsn FROM pg_replication_slot_advance(:'slot', pg_current_wal_lsn());
SQL

# The slot is permanent in the primary region, so it survives a failover there (R-PG-29).
here --set=subscription="$subscription" --set=publication=hagen --set=slot=subscriber_west \
    --set=source="host=$endpoint port=$endpoint_port dbname=$database user=$replication passfile=$passfile $tls" <<'SQL'
CREATE SUBSCRIPTION :"subscription" CONNECTION :'source' PUBLICATION :"publication"
    WITH (create_slot = false, slot_name = :'slot');
SQL
echo 'subscribed; subscriber.sh status shows the progress'
