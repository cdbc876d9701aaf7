#!/usr/bin/env bash
# Takes a backup. Every member has the timer, but only the current primary takes the backup. It reads
# a standby's files through that member's pgBackRest server, to keep reading and compression off the primary. If no standby can be
# read, it reads its own files and reports that.
#
#   backup.sh full|diff|incr   takes a backup of that type into every repository
#   --dry-run                  asks Patroni who is primary, says what it would do, and changes nothing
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

type=${1:-}
case $#:$type in
    1:full | 1:diff | 1:incr) ;;
    *) misused 'expected one of full, diff and incr' ;;
esac
config=/etc/patroni/pgbackrest.conf
stanza=main
repositories=(1 2 )
url=https://10.2.1.11:8008/primary

# Log the current step on any failure, because a killed program logs nothing itself.
step='starting' log='' status=0
trap 'status=$?; [ -z "$log" ] || rm -f -- "$log"; [ "$status" = 0 ] || echo "backup.sh $type: status $status: $step" >&2' EXIT
log=$(mktemp)

# Patroni returns 200 on the primary and 503 elsewhere. Treat no response as a failure; otherwise every member could silently skip
# the backup.
step='asking Patroni who is primary'
code=$(curl --silent --show-error --output /dev/null --max-time 10 --write-out '%{http_code}' --cacert /etc/hagen/tls/ca.crt "$url") || code=none
case $code in
    200) ;;
    503) echo 'this member is not the primary: nothing to do'; exit 0 ;;
    *) echo "Patroni does not answer at $url ($code)" >&2; exit 1 ;;
esac

# The password for the socket connection. Pass it in the environment, never on a command line.
export PGPASSWORD=${PATRONI_SUPERUSER_PASSWORD:?is missing in the environment file}
# A frozen server accepts a connection and never answers. This limits the login of psql, pg_dump and pgBackRest.
export PGCONNECT_TIMEOUT=30
# briefly COMMAND...: for a call that a working server answers at once. With --foreground, Ctrl-C still reaches it.
# shellcheck disable=SC2317  # not every script has such a call
briefly() { timeout --foreground --verbose 120 "$@"; }

would "create the stanza $stanza where it is missing" "take a backup of type $type into each of these repositories: ${repositories[*]}" \
    'let pgBackRest delete the backups that are older than the retention'

# Succeeds if another pgBackRest holds the lock. An unwritable lock file gives a similar error but never clears. In that case the
# backup fails, and pgBackRest names the file (F-PG-18).
another_runs() { grep -q 'is another pgBackRest process running' "$log"; }

# stanza-create does nothing if the stanza exists, and refuses if it belongs to another cluster. It contacts all repositories, so
# ignore its failure: one unreachable repository must not stop the backup to the others. Retry, because the archiver briefly holds
# the same lock for every segment.
step='creating the stanza'
for try in 1 2 3 4 5 6; do
    if pgbackrest --config="$config" --stanza="$stanza" stanza-create > "$log" 2>&1; then break; fi
    if [ "$try" = 6 ] || ! another_runs; then
        cat "$log" >&2
        echo 'stanza-create failed; trying the backup anyway' >&2
        break
    fi
    sleep "$try"
done

# standby MEMBER: sets the options to reach that member and its files. They are not in the configuration file, because all other
# commands need only this member, and an unreachable member would delay them by two minutes.
standby() {
    case $1 in
        west-2)
            options=(--pg2-host=10.2.2.11 --pg2-host-port=8432 --pg2-host-config=/etc/patroni/pgbackrest.conf
                --pg2-path=/var/lib/postgresql/16/main --pg2-port=5432 --pg2-socket-path=/run/postgresql) ;;
        west-3)
            options=(--pg2-host=10.2.3.11 --pg2-host-port=8432 --pg2-host-config=/etc/patroni/pgbackrest.conf
                --pg2-path=/var/lib/postgresql/16/main --pg2-port=5432 --pg2-socket-path=/run/postgresql) ;;
        *) return 1 ;;
    esac
    options+=(--pg2-user=postgres --pg2-host-type=tls --pg2-host-cert-file=/etc/hagen/tls/tls.crt
        --pg2-host-key-file=/etc/hagen/tls/tls.key --pg2-host-ca-file=/etc/hagen/tls/ca.crt)
}

# List the streaming standbys, asynchronous ones first. Skip standbys of other regions.
step='asking which standbys stream'
sources=()
streaming=$(briefly /usr/lib/postgresql/16/bin/psql --no-psqlrc --host=/run/postgresql --port=5432 --username=postgres --dbname=postgres --tuples-only --no-align \
    --command="SELECT application_name FROM pg_stat_replication WHERE state = 'streaming' ORDER BY sync_state <> 'async', application_name") || streaming=
for name in $streaming; do
    if standby "$name"; then sources+=("$name"); fi
done
[ -n "${sources[*]}" ] || echo "no standby streams: reading this member's own files" >&2

failed=0
for repository in "${repositories[@]}"; do
    step="the backup in repository $repository"
    # The last, empty entry means this member.
    for source in "${sources[@]}" ''; do
        options=() from='the primary'
        unset PGBACKREST_BACKUP_STANDBY
        if [ -n "$source" ]; then
            standby "$source"
            from="standby $source"
            export PGBACKREST_BACKUP_STANDBY=y
        fi
        # If another backup holds the lock, a full backup waits. Other types are skipped.
        while true; do
            code=0
            pgbackrest --config="$config" --stanza="$stanza" --repo="$repository" --type="$type" "${options[@]}" backup 2>&1 | tee "$log" || code=$?
            if [ "$code" = 0 ] || ! another_runs; then
                break
            fi
            if [ "$type" != full ]; then
                echo "repository $repository: a backup runs already, this one is not needed"
                continue 3
            fi
            echo "repository $repository: waiting for the backup that holds the lock"
            sleep 60
        done
        if [ "$code" = 0 ]; then
            echo "repository $repository: files read from $from"
            break
        fi
        # pgBackRest has logged the cause. Try the next source: a backup matters more than the load that it causes.
        echo "repository $repository: pgbackrest ended with status $code, reading from $from" >&2
    done
    [ "$code" = 0 ] || failed=1
done
step='a repository has no new backup, or the result could not be pushed; see above'
exit "$failed"
