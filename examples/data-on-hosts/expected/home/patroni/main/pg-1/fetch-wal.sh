#!/bin/sh
# The restore_command of a standby. It keeps a promotion from waiting for an archive that does not answer.
#
#   fetch-wal.sh NAME DESTINATION COMMAND...   runs COMMAND... NAME PATH to get the WAL segment or timeline history NAME
#   --dry-run                                  says whether it would wait for the file, and changes nothing
#
# PostgreSQL asks the archive about five times before it takes writes, and pgBackRest retries for minutes each time (F-RC-10).
# A standby that has streamed does not need those files, so it waits only briefly. The fetch goes on in the background, and
# a later call delivers its file: a standby asks again every few seconds.
# A server that is replaying the archive always waits, because it would take a missing file for the end of the WAL (F-PG-22).
set -eu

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

[ $# -ge 3 ] || misused 'expected the name of a WAL file, its destination and a command'
name=$1 destination=$2
shift 2

# PostgreSQL runs this in the data directory. It empties base/pgsql_tmp at each start, and no backup copies it.
fetched=base/pgsql_tmp/pgsql_tmp.archive
# Its time is that of the last segment from the archive. It is removed at the end of the archive.
replaying=pg_wal/replaying
segments='????????????????????????'
case $name in
    *.history) kind=history other_kind=segment ;;
    ????????????????????????) kind=segment other_kind=history ;;
    *) misused "$name is neither a WAL segment nor a timeline history" ;;
esac

# Succeeds if the newest WAL did not come from the archive, or if the archive had no more.
has_streamed() {
    [ ! -e recovery.signal ] || return 1
    [ ! -e "$replaying" ] || set -- -newer "$replaying"
    [ -n "$(find pg_wal/ -maxdepth 1 -name "$segments" "$@" 2>/dev/null)" ]
}

fetch_patiently() {
    status=0
    "$@" "$name" "$destination" || status=$?
    case $kind:$status in
        # pg_rewind runs this in another directory.
        segment:0) [ ! -d pg_wal ] || touch "$replaying" ;;
        segment:1) rm -f "$replaying" ;;
    esac
    exit "$status"
}

deliver() {
    [ -e "$fetched/$name" ] || return 1
    if [ "$kind" = history ]; then
        # PostgreSQL asks for the same history several times.
        cp "$fetched/$name" "$destination"
    else
        mv "$fetched/$name" "$destination" && touch "$replaying"
    fi
}

# Fails if the last fetch of this kind is still running. The background process keeps the lock until it ends.
start_fetch() (
    flock -n 9 || exit 1
    # A segment that nobody has asked for again has been streamed since.
    [ "$kind" = history ] || find "$fetched" -name "$segments" -delete
    { "$@" "$name" "$fetched/$kind.partial" 9>&- && mv "$fetched/$kind.partial" "$fetched/$name"; } &
) 9>>"$fetched/$kind.lock"

if ! has_streamed; then
    would "fetch $name, and wait until the archive answers"
    fetch_patiently "$@"
fi
would "fetch $name in the background, and wait 2 s for it"

# Status 1 means that there is no such file yet. PostgreSQL then streams, or ends its promotion.
if deliver; then exit 0; fi
mkdir -p "$fetched"
start_fetch "$@"
# If a fetch of the other kind is overdue, this one would be late too.
if flock -n "$fetched/$other_kind.lock" true; then
    timeout 2 flock "$fetched/$kind.lock" true || true
fi
deliver
