#!/bin/sh
# The restore_command of a standby. It keeps a promotion from waiting for an archive that does not answer.
#
#     fetch-wal.sh NAME DESTINATION COMMAND...
#
# PostgreSQL asks the archive about five times before it takes writes, and pgBackRest retries for minutes each time (F-RC-10).
# A standby that has streamed does not need those files, so it waits only briefly. The fetch goes on in the background, and
# a later call delivers its file: a standby asks again every few seconds.
# A server that is replaying the archive always waits, because it would take a missing file for the end of the WAL (F-PG-22).
set -eu
name=$1 destination=$2
shift 2

# PostgreSQL runs this in the data directory. It empties base/pgsql_tmp at each start, and no backup copies it.
fetched=base/pgsql_tmp/pgsql_tmp.archive
# Its time is that of the last segment from the archive. It is removed at the end of the archive.
replaying=pg_wal/replaying
segments='????????????????????????'
case $name in
    *.history) kind=history other_kind=segment ;;
    *) kind=segment other_kind=history ;;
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

has_streamed || fetch_patiently "$@"

# Status 1 means that there is no such file yet. PostgreSQL then streams, or ends its promotion.
if deliver; then exit 0; fi
mkdir -p "$fetched"
start_fetch "$@"
# If a fetch of the other kind is overdue, this one would be late too.
if flock -n "$fetched/$other_kind.lock" true; then
    timeout 2 flock "$fetched/$kind.lock" true || true
fi
deliver
