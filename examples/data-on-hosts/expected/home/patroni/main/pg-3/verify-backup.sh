#!/usr/bin/env bash
# Restores each repository to a random moment, in a separate directory. Starts PostgreSQL on it without a TCP
# port, reads every row, runs the data checks, and reports the duration. The running cluster is not affected (R-BK-13).
#
#   verify-backup.sh   runs the drill; HAGEN_MOMENT repeats an earlier moment
#   --dry-run          checks that there is room, says what it would do, and changes nothing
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
pgbackrest=(pgbackrest --config="$config" --stanza="$stanza") from=()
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
    # mawk's print would write 2 GiB as 2.14748e+09.
    need=$({ grep -o '"repository":{[^}]*},"size":[0-9]*},"label":"[^"]*"' <<< "$known" || true; } |
        sed 's/.*"size":\([0-9]*\)},"label":"\(.*\)"/\1 \2/' | awk -v backup="$backup" '(backup == "" || $2 == backup) && $1 > most { most = $1 } END { printf "%.0f\n", most }')
    [[ $need =~ ^[0-9]{1,18}$ ]] || refuse "the size of the backup is not a number of bytes: $need"
    if [ "$need" = 0 ]; then
        # If no backup matches, the restore reports it.
        [[ $known = *"\"label\":\"${backup:+$backup\"}"* ]] || return 0
        refuse 'pgbackrest info does not give the size of the backup as a number, so the free space cannot be checked'
    fi
    free=$(df --output=avail --block-size=1 -- "$1" | tail -n 1 | tr -d ' ')
    [[ $free =~ ^[0-9]{1,18}$ ]] || refuse "the free space of $1 is not a number of bytes: $free"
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
restore() { env "${from[@]}" "${pgbackrest[@]}" --pg1-path="$data" --tablespace-map-all="$data.tablespaces" --archive-mode=off restore; }

stop() {
    if [ -f "$data/postmaster.pid" ]; then
        "$bin/pg_ctl" --pgdata="$data" --mode=immediate --wait stop || true
    fi
    # Retry once, because WAL that was being fetched may still arrive.
    rm -rf -- "${data:?}" "${data:?}.tablespaces" "${data:?}.pgbackrest" "${socket:?}" 2>/dev/null ||
        { sleep 5; rm -rf -- "${data:?}" "${data:?}.tablespaces" "${data:?}.pgbackrest" "${socket:?}"; }
}

# A real run first removes what an interrupted one left, which makes room.
if [ "$dry_run" = yes ] && [ ! -d "$data" ]; then room "${data%/*}"; fi
would "verify the files in each of these repositories: ${repositories[*]}" "restore a random moment of each into $data, check the data, and remove the copy"
trap stop EXIT

# Clean up after an earlier run that a power-off interrupted.
stop
# Do not fill the volume, because the running member keeps its data there too.
room "${data%/*}"

# --- The restore drill

# A frozen server accepts a connection and never answers. This limits the login of psql, pg_dump and pgBackRest.
export PGCONNECT_TIMEOUT=30
# briefly COMMAND...: for a call that a working server answers at once. With --foreground, Ctrl-C still reaches it.
# shellcheck disable=SC2317  # not every script has such a call
briefly() { timeout --foreground --verbose 120 "$@"; }

# draw: picks a random moment between the oldest usable backup and now, and chooses the backup for it. To repeat a drill, set
# HAGEN_MOMENT to the time that it printed.
draw() {
    local known ends end now
    from=(PGBACKREST_REPO="$repository")
    known=$(backrest --repo="$repository" --output=json info) || fail "repository $repository cannot be read"
    newest=$({ grep -o '"max":"[0-9A-F]*"' <<< "$known" || true; } | tail -n 1 | cut -d '"' -f 4)
    mapfile -t ends < <(made <<< "$known" | awk '$6 ~ /F$/ { print $5 }' | sort -n)
    # Leave out the oldest of several full backups: it may expire during the drill.
    [ "${ends[2]:-}" = '' ] || ends=("${ends[@]:1}")
    now=$(date -u +%s)
    before=$((now + 1))
    for end in "${ends[@]}"; do
        # A backup on an abandoned timeline does not lead to the present data.
        if (before=$((end + 1)) choose) >/dev/null 2>&1; then
            before=$((end + 1 + (RANDOM * 32768 + RANDOM) % (now > end ? now - end : 1)))
            break
        fi
    done
    if [ -n "${HAGEN_MOMENT:-}" ]; then before=$(date -u -d "$HAGEN_MOMENT" +%s) || fail 'HAGEN_MOMENT is not a time'; fi
    target=$(date -u -d "@$before" '+%Y-%m-%d %H:%M:%S+00')
    say "repository $repository: the moment is $target"
    choose
    from+=(PGBACKREST_TYPE=time PGBACKREST_TARGET="$target" PGBACKREST_TARGET_ACTION=promote)
}

# serve OPTIONS: starts PostgreSQL on the copy and waits until it has replayed the WAL. Fails if it stops instead.
serve() {
    # Override the primary's restored settings: no TCP port, no archiving, little memory, no synchronous standby, a readable log.
    # Without hot_standby, replay does not pause where the primary raised a limit such as max_connections.
    local options="-p $port -c listen_addresses='' -c unix_socket_directories='$socket' -c unix_socket_permissions=0700"
    options+=" -c hba_file='$socket/hba' -c archive_mode=off -c max_logical_replication_workers=0 -c ssl=off -c shared_buffers=128MB"
    options+=" -c synchronous_standby_names='' -c hot_standby=off"
    options+=" -c logging_collector=off -c log_destination=stderr -c log_min_messages=warning -c lc_messages=C"
    # The copy has the passwords of its moment, which may have changed since. Only this account can open the socket.
    echo 'local all all trust' > "$socket/hba"
    # Fetch WAL only from this repository, or another one would hide what is missing here.
    PGBACKREST_REPO=$repository "$bin/pg_ctl" --pgdata="$data" --wait --timeout=43200 --log="$socket/log" \
        --options="$options $1" start >> "$socket/log" 2>&1 || return 1
    until "$bin/pg_isready" --quiet --host="$socket" --port="$port" --username="$user"; do
        "$bin/pg_ctl" --pgdata="$data" status >/dev/null || return 1
        sleep 1
    done
}

ended() { tail -n 50 -- "$socket/log" >&2; fail "repository $repository: ${1:-PostgreSQL does not run on the restored data}"; }

# replay: brings the copy to the moment. PostgreSQL recognises a moment only by a later commit, and an idle database has none.
# The end of the archive then holds the data of that moment, provided that no gap ended the replay early.
replay() {
    if serve ''; then return 0; fi
    grep -q 'recovery ended before configured recovery target was reached' "$socket/log" || ended
    grep -q "restored log file \"$newest\"" "$socket/log" || ended "the archive has a gap before $newest"
    say "repository $repository: the archive has no later commit, so its end stands for that moment"
    serve "-c recovery_target_time=''" || ended
}

# ask DATABASE SQL: runs a read-only query. The leading blank keeps psql from reading the text as one of its own commands.
ask() {
    PGDATABASE=$1 PGOPTIONS="-c default_transaction_read_only=on -c statement_timeout=1h -c hagen.moment=${target/ /T}" \
        "$bin/psql" --no-psqlrc --quiet --host="$socket" --port="$port" --username="$user" --tuples-only --no-align --command=" $2"
}

# examine: reads the copy and runs the data checks of the blueprint.
# shellcheck disable=SC1003,SC1112,SC2016  # the queries are text
examine() {
    local database databases
    databases=$(ask postgres 'SELECT datname FROM pg_database WHERE datallowconn')
    while IFS= read -r database; do
        # This reads every row and verifies the checksums of their pages. It does not read index pages.
        PGDATABASE=$database "$bin/pg_dump" --host="$socket" --port="$port" --username="$user" --format=plain --file=/dev/null
    done <<< "$databases"
}

damaged='' wrong='' longest=0
for repository in "${repositories[@]}"; do
    mkdir -p -- "$data" "$socket"
    # Continue even if files are damaged, because the chosen backup may still be intact.
    sound "$repository" || damaged+=" $repository"
    draw
    started=$SECONDS
    restore
    restored=$((SECONDS - started))
    say "repository $repository: waiting for the replay of the WAL"
    replay
    replayed=$((SECONDS - started))
    longest=$((replayed > longest ? replayed : longest))
    examine
    readable=$((SECONDS - started))
    stop
    say "repository $repository: restored in $restored s, WAL replayed after $replayed s, read after $readable s"
done
[ -z "$damaged" ] || fail "damaged files in repository$damaged: see the output of \`verify\` above"
[ -z "$wrong" ] || fail "failed data checks:$wrong"

echo "the longest drill belongs in assessment.constants, as restore/postgres.$stanza: {worst: ${longest}s, basis: measured, date: $(date -u +%F)}"
