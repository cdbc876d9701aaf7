#!/usr/bin/env bash
# Restores the newest backup of each repository and all later WAL into a separate directory. Starts PostgreSQL on it without a TCP
# port, reads every row, and reports the duration. The running cluster is not affected (R-BK-13).
set -euo pipefail
umask 077

# Reject arguments, so that a mistyped call does nothing.
usage() { echo "usage: ${0##*/}, without arguments: restores the newest backups into a separate directory, and reads them"; }
case $#:${1:-} in
    0:) ;;
    1:--help | 1:-h) usage; exit 0 ;;
    *) usage >&2; exit 2 ;;
esac

config=/etc/patroni/pgbackrest.conf
stanza=main
repositories=(1 )
data=/var/lib/postgresql/16/main-verify
bin=/usr/lib/postgresql/16/bin
socket=/run/postgresql/verify-main
port=5432
user=postgres

# Use separate lock and spool paths. The running member archives with those in pgbackrest.conf, and a restore or WAL fetch that
# shared them would block its archiving for a minute at a time.
export PGBACKREST_LOCK_PATH="$data.pgbackrest/lock" PGBACKREST_SPOOL_PATH="$data.pgbackrest/spool" PGBACKREST_LOG_LEVEL_FILE=off
pgbackrest=(pgbackrest --config="$config" --stanza="$stanza") from=() target=latest
say() { printf '%s\n' "$*"; }
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { fail "$@"; }
# room DIRECTORY: checks that the file system has space for the named backup, or for the largest one if none is named. WAL needs
# additional space.
room() {
    local backup='' option known need free
    for option in "${from[@]}"; do
        case $option in PGBACKREST_SET=*) backup=${option#*=} ;; esac
    done
    known=$("${pgbackrest[@]}" --output=json info) || fail 'the repositories cannot be read'
    need=$({ grep -o '"repository":{[^}]*},"size":[0-9]*},"label":"[^"]*"' <<< "$known" || true; } |
        sed 's/.*"size":\([0-9]*\)},"label":"\(.*\)"/\1 \2/' | awk -v backup="$backup" '(backup == "" || $2 == backup) && $1 > most { most = $1 } END { print most + 0 }')
    # If no backup matches, the restore reports it.
    [ "$need" -gt 0 ] || return 0
    free=$(df --output=avail --block-size=1 -- "$1" | tail -n 1)
    [ "$free" -ge "$need" ] || refuse "$1 has $((free >> 20)) MiB free, and the backup has $((need >> 20)) MiB, without WAL: make room there, or mount another volume"
}


# --- Choose the backup
# pgBackRest would take the newest backup, on any timeline. PostgreSQL cannot start from a backup outside the requested history,
# and by then the old data has been moved aside. So choose the backup here, before anything changes (F-PG-19).

archives=archive/main

# position X/Y: a position in WAL as a number.
position() { printf '%d\n' "$((16#${1%/*} * 4294967296 + 16#${1#*/}))"; }

# made: turns pgBackRest's JSON into one line per backup: repository, archive, timeline, end position, end time, label.
made() {
    tr '{' '\n' | awk -F '"' '
        /^"id":[0-9]+,"repo-key":[0-9]+}/ {
            split($0, part, /[^0-9]+/)
            id = part[2]
            repository = part[3]
            if ($6 == "id" && id > newest[repository]) { newest[repository] = id; archive[repository] = $8 }
        }
        /^"start":"[0-9A-F]+","stop":"[0-9A-F]+"/ { timeline = substr($4, 1, 8); end = "-" }
        /"label":"/ { label = $0; sub(/.*"label":"/, "", label); sub(/".*/, "", label) }
        /^"start":"[0-9A-F]+\/[0-9A-F]+"/ { end = $8 }
        # Skip backups from before a major upgrade: they belong to another archive.
        /^"start":[0-9]+,"stop":[0-9]+}/ && id == newest[repository] {
            split($0, part, /[^0-9]+/)
            print repository, archive[repository], timeline, end, part[3], label
        }'
}

# histories REPOSITORY ARCHIVE: prints the numbers of all timelines except the first.
histories() {
    local name names
    names=$(backrest --repo="$1" repo-ls --filter='^[0-9A-F]{8}[.]history$' "$archives/$2") || return 1
    for name in $names; do
        printf '%d\n' "$((16#${name%.history}))"
    done
}

# contains TIMELINE HISTORY PARENT POSITION: succeeds if the history of TIMELINE includes POSITION on timeline PARENT.
contains() {
    local parent end
    [ "$1" != "$3" ] || return 0
    while read -r parent end _; do
        if [ "$parent" = "$3" ] && [ "$4" != - ] && [ "$(position "$4")" -le "$(position "$end")" ]; then return 0; fi
    done <<< "$2"
    return 1
}

# choose: adds the newest backup that can reach the target to `from`. Uses the first repository that has one.
# If the target is a time or a position, `before` or `upto` holds it as a number.
choose() {
    local option asked='' only='' named='' all repository archive timeline end time label known there='' wanted history found=''
    for option in "${from[@]}"; do
        case $option in
            PGBACKREST_TARGET_TIMELINE=*) asked=$((10#${option#*=})) ;;
            PGBACKREST_REPO=*) only=${option#*=} ;;
            PGBACKREST_SET=*) named=${option#*=} ;;
        esac
    done
    all=$(backrest --output=json info | made) || fail 'the repositories cannot be read'
    while read -r repository archive; do
        if [ -n "$only" ] && [ "$only" != "$repository" ]; then continue; fi
        known=$(histories "$repository" "$archive") || { say "repository $repository cannot be read" >&2; continue; }
        there+=" ${known//$'\n'/ }"
        # By default PostgreSQL follows the newest timeline.
        wanted=${asked:-$(sort -n <<< "1"$'\n'"$known" | tail -n 1)} history=''
        if grep -qx "$wanted" <<< "$known"; then
            history=$(backrest --repo="$repository" repo-get "$archives/$archive/$(printf %08X "$wanted").history") || continue
        elif [ "$wanted" != 1 ]; then
            continue
        fi
        while read -r _ _ timeline end time label; do
            if [ "${named:-$label}" = "$label" ] && [ "$time" -lt "${before:-$((time + 1))}" ] &&
                { [ -z "${upto:-}" ] || [ "$(position "$end")" -le "$upto" ]; } && contains "$wanted" "$history" "$((16#$timeline))" "$end"; then
                found=$label
            fi
        done < <(grep "^$repository " <<< "$all" | sort -n -k 5,5)
        [ -z "$found" ] || break
    done < <(cut -d ' ' -f 1,2 <<< "$all" | sort -n -u)
    case " 1$there " in
        *" ${asked:-1} "*) ;;
        *) refuse "there is no timeline $asked; available: 1$there" ;;
    esac
    if [ -z "$found" ]; then
        found="${target/#latest/the end of the archive}${asked:+ on timeline $asked}; --list shows all backups"
        if [ -n "$named" ]; then refuse "backup $named does not lead to $found"; else refuse "no backup leads to $found"; fi
    fi
    say "from backup $found in repository $repository, along timeline $wanted"
    [ -n "$named" ] || from+=(PGBACKREST_SET="$found")
}

# sound REPOSITORY: succeeds if all backup files and all WAL are intact. `verify` exits with 0 either way, so check its
# output (F-PG-18). Try twice: a file that a running backup removes fails only the first try, but a damaged file fails both.
sound() {
    local said try
    for try in 1 2; do
        said=$(backrest --repo="$1" --output=text --verbose verify) || said+="ended with status $?"
        printf '%s\n' "$said"
        if grep -qx 'status: ok' <<< "$said"; then return 0; fi
        [ "$try" = 2 ] || echo "repository $1: some files are damaged or missing; the script looks again"
    done
    return 1
}

backrest() { "${pgbackrest[@]}" "$@"; }

export PGPASSWORD=${PATRONI_SUPERUSER_PASSWORD:?is missing in the environment file}
ask() { "$bin/psql" --no-psqlrc --host="$socket" --port="$port" --username="$user" --dbname=postgres --tuples-only --no-align --set=ON_ERROR_STOP=1 --command="$1"; }
ended() { tail -n 50 -- "$socket/log" >&2; fail "repository $repository: PostgreSQL does not run on the restored data"; }

stop() {
    if [ -f "$data/postmaster.pid" ]; then
        "$bin/pg_ctl" --pgdata="$data" --mode=immediate --wait stop || true
    fi
    # Retry once, because WAL that was being fetched may still arrive.
    rm -rf -- "${data:?}" "${data:?}.tablespaces" "${data:?}.pgbackrest" "${socket:?}" 2>/dev/null ||
        { sleep 5; rm -rf -- "${data:?}" "${data:?}.tablespaces" "${data:?}.pgbackrest" "${socket:?}"; }
}
trap stop EXIT

# Clean up after an earlier run that a power-off interrupted.
stop
# Do not fill the volume, because the running member keeps its data there too.
room "${data%/*}"
damaged=
for repository in "${repositories[@]}"; do
    started=$SECONDS
    mkdir -p -- "$data" "$socket"
    # Continue even if files are damaged, because the newest backup may still be intact.
    sound "$repository" || damaged+=" $repository"
    from=(PGBACKREST_REPO="$repository")
    choose
    env "${from[@]}" "${pgbackrest[@]}" --pg1-path="$data" --tablespace-map-all="$data.tablespaces" --archive-mode=off restore
    restored=$((SECONDS - started))
    # Override the primary's restored settings: no TCP port, no archiving, little memory, no synchronous standby, a private
    # socket.
    "$bin/pg_ctl" --pgdata="$data" --wait --timeout=86400 --log="$socket/log" \
        --options="-p $port -c listen_addresses='' -c unix_socket_directories='$socket' -c archive_mode=off -c max_logical_replication_workers=0 -c ssl=off -c shared_buffers=128MB -c synchronous_standby_names='' -c logging_collector=off" start || ended
    until recovers=$(ask 'SELECT pg_is_in_recovery()') || ended; [ "$recovers" = f ]; do sleep 5; done
    replayed=$((SECONDS - started))
    databases=$(ask 'SELECT datname FROM pg_database WHERE datallowconn')
    while IFS= read -r database; do
        # This reads every row and verifies the checksums of their pages. It does not read index pages.
        "$bin/pg_dump" --host="$socket" --port="$port" --username="$user" --format=plain --file=/dev/null --dbname="$database"
    done <<<"$databases"
    readable=$((SECONDS - started))
    stop
    echo "repository $repository: restored in $restored s, WAL replayed after $replayed s, read after $readable s"
done
[ -z "$damaged" ] || fail "damaged files in repository$damaged: see the output of \`verify\` above"
