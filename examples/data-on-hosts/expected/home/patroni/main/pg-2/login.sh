#!/usr/bin/env bash
# Changes passwords in cluster main without refusing clients. Run it on the primary; see "New passwords and certificates" in the README.
#
#   login.sh set ROLE <FILE        sets the password of ROLE to the first line of FILE; existing connections stay open
#   login.sh add ROLE <FILE        adds a second login for the services: ROLE acts as the database owner, who owns the objects that it creates
#   login.sh end ROLE [SECONDS]    disables the login; refuses if ROLE was active in the last SECONDS (default: 60).
#                                  Closes connections that were idle for longer, such as those of a pool
#   login.sh list                  lists the roles that may log in, with their connection counts
#   --dry-run                      makes the same checks, reads no password, and changes nothing
#
# Passwords go to the server on standard input, with server logging off, so they appear on no command line and in no log.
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


psql=/usr/lib/postgresql/16/bin/psql
database=ledger
# The members and Patroni use these roles, so they must never be disabled.
keep='postgres replicator rewinder monitor'

refuse() { printf 'login.sh: refused: %s\n' "$*" >&2; exit 3; }
# A frozen server accepts a connection and never answers. This limits the login of psql, pg_dump and pgBackRest.
export PGCONNECT_TIMEOUT=30
# briefly COMMAND...: for a call that a working server answers at once. With --foreground, Ctrl-C still reaches it.
# shellcheck disable=SC2317  # not every script has such a call
briefly() { timeout --foreground --verbose 120 "$@"; }
# A statement that waits for a lock would outlast psql.
export PGOPTIONS='-c lock_timeout=60s'
ask() {
    briefly "$psql" --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --host=/run/postgresql --port=5432 \
        --username=postgres --set=role="${role:-}" --set=database="$database" --dbname="$database" "$@"
}

action=${1:-}
role=${2:-}
case $action in
    list) [ $# = 1 ] || misused "list takes no role" ;;
    set | add | end)
        [ $# = 2 ] || { [ "$action" = end ] && [ $# = 3 ]; } || misused "$action takes one role"
        case ${3:-60} in '' | *[!0-9]*) misused "SECONDS must be a number" ;; esac
        case $role in '' | *[!a-z0-9_]* | [0-9]* | pg_*) misused "a role name may contain only lower-case letters, digits and underscores" ;; esac
        ;;
    *) misused "expected set, add, end or list" ;;
esac
export PGPASSWORD=${PATRONI_SUPERUSER_PASSWORD:?is missing in the environment}
is_standby=$(ask --command='SELECT pg_is_in_recovery()') || refuse "PostgreSQL does not answer here"
[ "$is_standby" = f ] || refuse "this member is not the primary"

# Reads the first line of standard input into an environment variable for psql.
password() {
    IFS= read -r NEW_PASSWORD || [ -n "$NEW_PASSWORD" ] || misused "no password on standard input"
    case $NEW_PASSWORD in ????????????*) ;; *) refuse "the password has fewer than 12 characters" ;; esac
    export NEW_PASSWORD
}
quiet="SET log_statement = 'none'; SET log_min_duration_statement = -1; SET log_min_error_statement = 'panic'; SET password_encryption = 'scram-sha-256';"

case $action in
    set)
        [ "$(ask <<<"SELECT count(*) FROM pg_roles WHERE rolname = :'role'")" = 1 ] || refuse "there is no role $role"
        would "set the password of $role"
        password
        ask <<SQL
\set password \`printenv NEW_PASSWORD\`
$quiet
ALTER ROLE :"role" PASSWORD :'password';
SQL
        echo "$role: new connections need the new password"
        ;;
    add)
        case " $keep " in *" $role "*) refuse "$role is not a service login" ;; esac
        would "let $role log in with the given password, as the owner of $database"
        password
        ask <<SQL
\set password \`printenv NEW_PASSWORD\`
$quiet
BEGIN;
SELECT pg_get_userbyid(datdba) AS owner FROM pg_database WHERE datname = :'database' \gset
SELECT format('CREATE ROLE %I', :'role') WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'role') \gexec
ALTER ROLE :"role" LOGIN PASSWORD :'password';
-- The owner needs no membership in its own role.
SELECT format('GRANT %I TO %I', :'owner', :'role') WHERE :'owner' <> :'role' \gexec
SELECT format('ALTER ROLE %I IN DATABASE %I SET role = %L', :'role', :'database', :'owner') WHERE :'owner' <> :'role' \gexec
COMMIT;
SQL
        echo "$role: may log in"
        ;;
    end)
        case " $keep " in *" $role "*) refuse "$role is not a service login" ;; esac
        others=$(ask <<<"SELECT count(*) FROM pg_roles r WHERE rolcanlogin AND rolname <> :'role' AND NOT rolsuper AND pg_has_role(r.oid, (SELECT datdba FROM pg_database WHERE datname = :'database'), 'MEMBER')")
        [ "$others" != 0 ] || refuse "the services have no other login: add one first"
        # A pool keeps idle connections open, so use their last activity to decide whether the role is in use.
        used=$(ask --set=idle="${3:-60}" <<<"SELECT count(*) FROM pg_stat_activity WHERE usename = :'role' AND (state <> 'idle' OR state_change > clock_timestamp() - make_interval(secs => :idle))")
        [ "$used" = 0 ] || refuse "$used connections of $role are in use, or were in the last ${3:-60} s"
        would "disable the login $role, and close its idle connections"
        ask >/dev/null <<'SQL'
ALTER ROLE :"role" NOLOGIN PASSWORD NULL;
SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = :'role';
SQL
        echo "$role: logs in no more"
        ;;
    list)
        ask <<<"SELECT rolname || ': ' || (SELECT count(*) FROM pg_stat_activity WHERE usename = rolname) || ' connected' FROM pg_roles WHERE rolcanlogin ORDER BY rolname"
        ;;
esac
