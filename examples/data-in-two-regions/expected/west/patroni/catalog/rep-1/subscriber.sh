#!/usr/bin/env bash
# Handles what logical replication does not copy (R-PG-28, F-PG-07). Run it on the primary member of this region, as the
# PostgreSQL account, with the environment file. The README explains when.
#
#   subscriber.sh status           shows the progress, and which tables are not copied yet
#   subscriber.sh compare          reports differences in schema and roles, large objects, and tables without a replica identity
#   subscriber.sh refresh          starts replicating new tables, after you create them on both sides
#   subscriber.sh sequences        sets every sequence here to its value on the publisher, plus a margin
#   subscriber.sh take-over --fenced
#                                  drops the subscription and advances every sequence past the highest value in its column; with
#                                  --fenced you confirm that the other region can no longer accept writes
#   --dry-run                      with refresh, sequences or take-over: shows the status and what it would do, and changes nothing
#
# Exit status 0: healthy, or done. 1: failed, or differences found. 2: wrong usage.
set -euo pipefail
umask 077
# Without a timeout, each connection to a lost region hangs for more than two minutes.
export PGCONNECT_TIMEOUT=10

bin=/usr/lib/postgresql/16/bin
database=orders
application=orders
endpoint=catalog.east.db.example.com
endpoint_port=5000
subscription=hagen
# Covers the values that the publisher may use between two runs. A sequence set too high wastes numbers; too low, it costs rows.
margin=10000
tls='sslmode=verify-full sslrootcert='/etc/hagen/tls/ca.crt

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

case $#:$* in
    1:status | 1:compare | 1:refresh | 1:sequences | '2:take-over --fenced') ;;
    1:take-over) [ "$dry_run" = yes ] || misused 'take-over needs --fenced' ;;
    *) misused 'expected status, compare, refresh, sequences or take-over --fenced' ;;
esac
variable=HAGEN_APPLICATION_PASSWORD
application_password=${!variable:?$variable is missing in the environment}
: "${PATRONI_SUPERUSER_PASSWORD:?is missing in the environment}"

here() {
    PGPASSWORD=$PATRONI_SUPERUSER_PASSWORD "$bin/psql" --no-psqlrc --quiet --set=ON_ERROR_STOP=1 --tuples-only --no-align \
        --host=/run/postgresql --port=5432 --username=postgres --dbname="$database" "$@"
}
there() {
    PGPASSWORD=$application_password "$bin/psql" --no-psqlrc --quiet --set=ON_ERROR_STOP=1 --tuples-only --no-align \
        --dbname="host=$endpoint port=$endpoint_port dbname=$database user=$application $tls" "$@"
}
schema_of() { # here|there
    local connection
    if [ "$1" = here ]; then
        connection="host=/run/postgresql port=5432 dbname=$database user=$application"
    else
        connection="host=$endpoint port=$endpoint_port dbname=$database user=$application $tls"
    fi
    PGPASSWORD=$application_password "$bin/pg_dump" --schema-only --no-publications --no-subscriptions --dbname="$connection" |
        # Two dumps of one schema differ in these lines alone.
        grep -Ev '^(--|\\(un)?restrict|$)'
}

status() {
    here --set=subscription="$subscription" <<'SQL'
SELECT format('%s: %s, received %s, %s s behind the last message', s.subname,
              CASE WHEN NOT s.subenabled THEN 'switched off' WHEN w.pid IS NULL THEN 'not connected: see the log' ELSE 'running' END,
              coalesce(w.received_lsn::text, 'nothing'),
              coalesce(round(extract(epoch FROM now() - w.last_msg_receipt_time))::text, '?'))
  FROM pg_subscription s LEFT JOIN pg_stat_subscription w ON w.subid = s.oid AND w.relid IS NULL
 WHERE s.subname = :'subscription';
SELECT format('not copied yet: %s', srrelid::regclass) FROM pg_subscription_rel WHERE srsubstate <> 'r';
SQL
}

compare() {
    local work found=0
    work=$(mktemp -d)
    # shellcheck disable=SC2064
    trap "rm -rf -- '$work'" EXIT
    schema_of there > "$work/there"
    schema_of here > "$work/here"
    if ! diff --unified=1 --label there --label here "$work/there" "$work/here"; then
        echo 'schema: differs, see above. Make additions HERE first, then there; make removals and new constraints THERE first, then here'
        found=1
    fi
    there --command="SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_' ORDER BY 1" > "$work/there"
    here --command="SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_' ORDER BY 1" > "$work/here"
    if ! diff --unified=0 --label there --label here "$work/there" "$work/here"; then
        echo 'roles: differ, see above. Run CREATE ROLE and GRANT on both sides; passwords are not copied either'
        found=1
    fi
    if [ "$(there --command='SELECT count(*) FROM pg_largeobject_metadata')" != 0 ]; then
        echo 'large objects: the publisher has some, and they are not replicated. Move them into bytea columns, or copy them with pg_dump --large-objects'
        found=1
    fi
    there --command="SELECT c.oid::regclass FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind = 'r' AND n.nspname NOT IN ('pg_catalog', 'information_schema') AND (c.relreplident = 'n' OR (c.relreplident = 'd'
        AND NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indisprimary)))" > "$work/there"
    if [ -s "$work/there" ]; then
        sed 's/^/no identity: /' "$work/there"
        echo 'tables without a primary key: UPDATE and DELETE fail on the publisher. Use ALTER TABLE … ADD PRIMARY KEY, or REPLICA IDENTITY FULL'
        found=1
    fi
    [ "$found" = 1 ] || echo 'schema, roles: the same; no large objects; every table has an identity'
    return "$found"
}

sequences() {
    there --field-separator=$'\t' --command="SELECT quote_literal(quote_ident(schemaname) || '.' || quote_ident(sequencename)), coalesce(last_value, 0),
        increment_by FROM pg_sequences" |
        while IFS=$'\t' read -r name last increment; do
            here --command="SELECT format('%s: %s', $name, setval($name::regclass, least(greatest($last + sign($increment)::bigint * $margin, seqmin), seqmax)))
                FROM pg_sequence WHERE seqrelid = $name::regclass" || echo "not set: $name" >&2
        done
}

# Sets sequences from the table contents, because the publisher is no longer reachable.
sequences_from_tables() {
    # Continue if one sequence cannot be set.
    here --set=ON_ERROR_STOP=0 <<'SQL'
-- Use the highest value (the lowest for a descending sequence), within the bounds of the sequence.
SELECT format('SELECT format(''%%s: %%s'', %L, setval(%L::regclass, least(greatest(coalesce(%s(%I)::bigint, %s), %s), %s))) FROM %I.%I',
              s.oid::regclass, s.oid::regclass, CASE WHEN i.seqincrement < 0 THEN 'min' ELSE 'max' END, a.attname, i.seqstart, i.seqmin, i.seqmax,
              tn.nspname, t.relname)
  FROM pg_depend d
  JOIN pg_class s ON s.oid = d.objid AND s.relkind = 'S'
  JOIN pg_sequence i ON i.seqrelid = s.oid
  JOIN pg_class t ON t.oid = d.refobjid
  JOIN pg_namespace tn ON tn.oid = t.relnamespace
  JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum = d.refobjsubid
 WHERE d.classid = 'pg_class'::regclass AND d.deptype IN ('a', 'i') \gexec
SQL
    here --command="SELECT format('belongs to no column, set it by hand: %s', s.oid::regclass) FROM pg_class s WHERE s.relkind = 'S'
        AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.objid = s.oid AND d.deptype IN ('a', 'i') AND d.classid = 'pg_class'::regclass)"
}

take_over() {
    if [ "$(here --command="SELECT count(*) FROM pg_subscription WHERE subname = '$subscription'")" != 0 ]; then
        here --command="SELECT format('INCOMPLETE, its rows were still being copied: %s', srrelid::regclass) FROM pg_subscription_rel WHERE srsubstate <> 'r'"
        # Detach the slot first, because its region may be down.
        here --command="ALTER SUBSCRIPTION $subscription DISABLE" --command="ALTER SUBSCRIPTION $subscription SET (slot_name = NONE)" \
            --command="DROP SUBSCRIPTION $subscription"
        echo 'the subscription has ended; its slot on the publisher retains WAL until you drop it'
    fi
    sequences_from_tables
    echo 'now: add what compare last reported as missing here (roles, large objects). Then send the services here'
}

case $dry_run:$1 in yes:refresh | yes:sequences | yes:take-over) status ;; esac
case $1 in
    status) status ;;
    compare) compare ;;
    refresh)
        would "start to replicate the tables that are new in the publication of $endpoint"
        here --command="ALTER SUBSCRIPTION $subscription REFRESH PUBLICATION" && status ;;
    sequences)
        would "set every sequence here to its value at $endpoint, plus $margin"
        sequences ;;
    take-over)
        would "drop the subscription $subscription" 'advance every sequence past the highest value in its column'
        take_over ;;
esac
