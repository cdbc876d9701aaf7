#!/usr/bin/env bash
# Restores to a point in time from the backups and the archived WAL.
#
#   recover.sh --list                        lists the backups and the range of their WAL
#   recover.sh TARGET [FROM] --look          restores a separate copy on this host up to the target, for you to read
#   recover.sh --end-look                    stops and removes that copy
#   recover.sh TARGET [FROM] --replace       restores the cluster itself; stop Patroni on all members first
#   recover.sh --archive-now                 on the primary: archives the newest WAL, so that a restore reaches the last minutes
#   --dry-run                                with any of these: chooses the backup, says what it would do, and changes nothing
#
# TARGET  --time 'YYYY-MM-DD HH:MM:SS+00'    the last moment that is kept
#         --lsn LSN | --name RESTORE_POINT   the same, by position or by the name of a restore point
#         --latest                           everything that was archived
# FROM    --repository N                     default: the first repository with a suitable backup
#         --backup LABEL                     default: the newest backup that can reach the target; required with --name if that is
#                                            newer than the restore point
#         --timeline N                       default: the newest timeline; use it for a time that an earlier --replace abandoned
#
# Use --look before --replace: a target that is a minute too late includes the damage. Old data is moved aside, never deleted.
# Run it as the PostgreSQL account, with the environment file. The README explains how.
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

bin=/usr/lib/postgresql/16/bin
data=/var/lib/postgresql/16/main
configuration=/etc/patroni/patroni.yml
printf -v scope %s patroni-main
own_rest=https://10.0.1.11:8008
# The members of this region and their Patroni REST URLs.
members=(pg-1 pg-2 pg-3 )
rests=(https://10.0.1.11:8008 https://10.0.2.11:8008 https://10.0.3.11:8008 )

say() { printf '%s\n' "$*"; }
# Exit status 1: failed. 2: wrong usage. 3: refused, and nothing was changed.
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { printf '%s: refused: %s\n' "${0##*/}" "$*" >&2; exit 3; }

# A frozen server accepts a connection and never answers. This limits the login of psql, pg_dump and pgBackRest.
export PGCONNECT_TIMEOUT=30
# briefly COMMAND...: for a call that a working server answers at once. With --foreground, Ctrl-C still reaches it.
# shellcheck disable=SC2317  # not every script has such a call
briefly() { timeout --foreground --verbose 120 "$@"; }

# ctl_limit VERB: the seconds that patronictl gets. A restart includes a checkpoint, and goes on without patronictl.
ctl_limit() { if [ "$1" = restart ]; then echo 3600; else echo 120; fi; }
ctl() { timeout --foreground --verbose "$(ctl_limit "$1")" patronictl -c "$configuration" "$@"; }

# These requests only check who is running. They skip certificate checks, so that an expired one does not hide a member.
# rest URL: the HTTP status, or 000 if there is none.
rest() {
    curl --silent --output /dev/null --max-time 5 --write-out '%{http_code}' --insecure "$1" || true
}

# answers URL: succeeds unless the name does not resolve, or the connection is refused or times out.
answers() {
    local connections code=0
    connections=$(curl --silent --output /dev/null --max-time 5 --write-out '%{num_connects}' --insecure "$1") || code=$?
    case $code in
        6 | 7) return 1 ;;
        # A frozen Patroni accepts the connection, and may go on at any time.
        28) [ "${connections:-0}" != 0 ] ;;
        *) return 0 ;;
    esac
}

# Refuses if Patroni or PostgreSQL runs on this host. With `everywhere`, also if any member runs or is in the consensus store.
nobody_runs() {
    local at known
    if answers "$own_rest/liveness"; then refuse "Patroni runs on this host: stop it first"; fi
    if [ -f "$data/postmaster.pid" ] && "$bin/pg_ctl" --pgdata="$data" status >/dev/null; then
        refuse "PostgreSQL runs on this host without Patroni: $bin/pg_ctl --pgdata=$data stop"
    fi
    [ "${1:-}" = everywhere ] || return 0
    for at in "${!members[@]}"; do
        if answers "${rests[at]}/liveness"; then refuse "Patroni runs on ${members[at]}: stop it on all members first"; fi
    done
    known=$(ctl list --format json) || fail "the consensus store does not answer: start etcd first, empty if necessary"
    case $known in
        *'"Member"'*) refuse "the consensus store still lists a running member; a stopped member expires after ttl, 20s: $known" ;;
    esac
}

# has_data: succeeds if the data directory holds anything.
has_data() { [ -d "$data" ] && [ -n "$(ls -A --ignore=lost+found -- "$data")" ]; }

# movable: refuses if the old data cannot be moved aside.
movable() {
    has_data || return 0
    if [ -L "$data" ] || mountpoint -q -- "$data"; then
        refuse "$data is a link or a mount point, so it cannot be moved aside. Mount an empty volume, and use a directory below the mount point"
    fi
    # A tablespace is often a separate volume, so its content cannot be moved aside in place. You must choose where it goes.
    local tablespace
    for tablespace in "$data"/pg_tblspc/*; do
        if [ -d "$tablespace" ] && [ -n "$(ls -A --ignore=lost+found -- "$tablespace/")" ]; then
            refuse "a tablespace holds old data: move the content of $(readlink -- "$tablespace") to a safe place, and keep the empty directory"
        fi
    done
}

# Move old data aside, never delete it: it may hold the only copy of some writes.
aside() {
    place=
    if ! has_data; then
        say "there is no data in $data"
        return 0
    fi
    movable
    place=$data.$(date -u +%Y%m%dT%H%M%SZ)
    mv -- "$data" "$place" || fail "cannot move $data; its parent directory must belong to the account"
    mkdir -m 0700 -- "$data"
    say "moved away: $place"
}

# Deletes the cluster's keys, so that the next start recreates the cluster from patroni.yml.
forget_cluster() {
    local left
    printf '%s\nYes I am aware\n' "$scope" | ctl remove "$scope" >/dev/null 2>&1 || true
    left=$(ctl show-config "$scope") || fail 'the consensus store does not answer any more: the keys of the cluster may still exist'
    case $left in
        '' | null | '{}') say "the consensus store has forgotten $scope" ;;
        *) fail "patronictl remove did not remove $scope" ;;
    esac
}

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

pgbackrest=(pgbackrest --config=/etc/patroni/pgbackrest.conf --stanza=main)
run=/run/postgresql
port=5432
look=/var/lib/postgresql/16/main-look
look_socket=/run/postgresql/look-main
log_prefix=/var/log/postgresql/postgresql-main-
user=postgres

actions='--list --look --end-look --replace --archive-now'
restore=() action='' target='' from=()
while [ $# -gt 0 ]; do
    case $1 in '' | *' '*) misused "unknown argument '$1'" ;; esac
    case " $actions " in
        *" $1 "*)
            [ -z "$action" ] || misused "$action and $1 cannot be combined"
            action=$1
            shift
            continue ;;
    esac
    case $1 in
        --help | -h) usage; exit 0 ;;
        --latest)
            [ -z "$target" ] || misused 'give only one target'
            target=latest restore=() ;;
        --time | --lsn | --name)
            [ -z "$target" ] || misused 'give only one target'
            [ $# -ge 2 ] || misused "$1 needs a value"
            # Without a time zone, the value would be read as this host's local time.
            [ "$1" != --time ] || [[ $2 =~ :[0-9][0-9](\.[0-9]+)?[+-][0-9][0-9](:?[0-9][0-9])?$ ]] || misused "--time needs a time zone: '$2+00'"
            target=$2 restore=(PGBACKREST_TYPE="${1#--}" PGBACKREST_TARGET="$2")
            shift ;;
        --timeline) [ $# -ge 2 ] || misused "$1 needs a value"; from+=(PGBACKREST_TARGET_TIMELINE="$2"); shift ;;
        --repository) [ $# -ge 2 ] || misused "$1 needs a value"; from+=(PGBACKREST_REPO="$2"); shift ;;
        --backup) [ $# -ge 2 ] || misused "$1 needs a value"; from+=(PGBACKREST_SET="$2"); shift ;;
        *) misused "unknown argument $1" ;;
    esac
    shift
done
[ -n "$action" ] || { usage >&2; exit 2; }
case $action in
    --look | --replace) [ -n "$target" ] || misused 'a target is required: --time, --lsn, --name or --latest' ;;
    *) [ -z "$target${from[*]}" ] || misused "$action goes back to nothing: without --time, --lsn, --name, --latest, --timeline, --repository, --backup" ;;
esac

# known FILE: checks the requested backup against the pgBackRest info in FILE, and validates the repository and timeline numbers.
known() {
    local option
    for option in "${from[@]}"; do
        case $option in
            PGBACKREST_SET=*) grep -q -e "backup: ${option#*=}\$" "$1" || refuse "there is no backup ${option#*=}: see --list" ;;
            PGBACKREST_REPO=*) case ${option#*=} in [1-9]) ;; *) refuse "${option#*=} is not a repository number" ;; esac ;;
            PGBACKREST_TARGET_TIMELINE=*) case ${option#*=} in '' | *[!0-9]*) refuse "${option#*=} is not a timeline number" ;; esac ;;
        esac
    done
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

# aim: converts the target to a number, to compare backups against.
aim() {
    case ${restore[0]:-} in
        *=time) before=$(moment "$target") || refuse "'$target' is not a valid time" ;;
        *=lsn)
            [[ $target =~ ^[0-9A-Fa-f]{1,8}/[0-9A-Fa-f]{1,8}$ ]] || refuse "'$target' is not a WAL position, such as 0/5000028"
            upto=$(position "$target") ;;
    esac
}

backrest() { "${pgbackrest[@]}" "$@"; }
# moment TIME: in seconds.
moment() { date --date="$1" +%s; }
export PGPASSWORD=${PATRONI_SUPERUSER_PASSWORD:?is missing in the environment file}

ask() { briefly "$bin/psql" --no-psqlrc --host="$1" --port="$port" --username="$user" --dbname=postgres --tuples-only --no-align --set=ON_ERROR_STOP=1 --command="$2"; }

# PostgreSQL recognises a target time only by a later commit, and archives a WAL file only when it is full or archive_timeout ends.
# archive_now WHERE: commits an empty transaction on the primary, closes its WAL file, and waits until the archive has that file.
archive_now() {
    local segment deadline=$((SECONDS + 120))
    would 'commit an empty transaction on the primary, switch to a new WAL file, and wait until the previous one is archived'
    ask "$1" 'SELECT txid_current()' >/dev/null
    segment=$(ask "$1" 'SELECT pg_walfile_name(pg_switch_wal())')
    until [ "$(ask "$1" "SELECT last_archived_wal COLLATE \"C\" >= '$segment' FROM pg_stat_archiver")" = t ]; do
        [ "$SECONDS" -lt "$deadline" ] || fail "$segment is not archived after 120 s: the log of PostgreSQL says why archive_command fails"
        sleep 1
    done
    say "the archive reaches the present ($segment): repeat the restore"
}

# unreached LOG: fails with the next step if PostgreSQL stopped because the archive ends before the target.
unreached() {
    case $1 in
        *'recovery ended before configured recovery target was reached'*)
            fail "the archive does not reach the target. After a recent mistake, its WAL is still on the primary: run ${0##*/} --archive-now (on hosts, on the primary member), then repeat this command. If that does not help, the target lies in the future or behind a gap: see --list" ;;
    esac
}

# A server that accepts reads pauses its replay where the primary raised a limit such as max_connections (F-PG-20). That looks
# like the pause at the target, but the control file then has the higher value. So the copy restarts with that value.
declare -A copy_limits=()

# raise_copy_limits BIN DATA: raises `copy_limits` to the values in the control file. Fails if none has risen.
raise_copy_limits() {
    local name value status=1
    while read -r name value; do
        [ "$value" -gt "${copy_limits[$name]:--1}" ] || continue
        copy_limits[$name]=$value
        status=0
    done < <(LC_ALL=C "$1/pg_controldata" -D "$2" | sed -n 's/xact/transaction/; s/^\(max_[a-z_]*\) setting:/\1/p')
    return "$status"
}

# replay_copy BIN DATA LOG OPTIONS CLIENT...: starts a restored copy, and waits for its replay. CLIENT runs the query that follows it.
# Sets `state` to "target" or "end". Fails if the server stops before that.
replay_copy() {
    local name options reported=$SECONDS
    local query="SELECT CASE WHEN NOT pg_is_in_recovery() THEN 'end' WHEN pg_is_wal_replay_paused() THEN 'target' END"
    state=
    while raise_copy_limits "$1" "$2"; do
        if "$1/pg_ctl" --pgdata="$2" status >/dev/null; then "$1/pg_ctl" --pgdata="$2" --wait --timeout=3600 stop || return 1; fi
        options=$4
        for name in "${!copy_limits[@]}"; do options+=" -c $name=${copy_limits[$name]}"; done
        state=
        # Before PostgreSQL 14, a limit that is too low stops the server instead.
        "$1/pg_ctl" --pgdata="$2" --wait --timeout=86400 --log="$3" --options="$options" start || continue
        until state=$("${@:5}" "$query") && [ -n "$state" ]; do
            "$1/pg_ctl" --pgdata="$2" status >/dev/null || break
            if [ $((SECONDS - reported)) -ge 60 ]; then
                echo "waiting for the replay of the WAL; its log is $3"
                reported=$SECONDS
            fi
            sleep 1
        done
    done
    [ -n "$state" ]
}

end_look() {
    if [ -f "$look/postmaster.pid" ]; then
        "$bin/pg_ctl" --pgdata="$look" --mode=immediate --wait stop >/dev/null || true
    fi
    # Retry once, because WAL that was being fetched may still arrive.
    rm -rf -- "${look:?}" "${look:?}.tablespaces" "${look:?}.pgbackrest" "${look_socket:?}" 2>/dev/null ||
        { sleep 5; rm -rf -- "${look:?}" "${look:?}.tablespaces" "${look:?}.pgbackrest" "${look_socket:?}"; }
}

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


# checked FILE: validates the request before anything changes.
checked() {
    "${pgbackrest[@]}" info > "$1" || fail 'the repositories cannot be read'
    grep -q 'backup: ' "$1" || refuse 'there is no backup'
    known "$1"
    aim
    choose
}

look() {
    local pause=() options state
    [ "$target" = latest ] || pause=(PGBACKREST_TARGET_ACTION=pause)
    temporary=$(mktemp)
    trap 'rm -f -- "$temporary"' EXIT
    checked "$temporary"
    # A real run first removes an earlier copy, which makes room.
    if [ "$dry_run" = yes ] && [ ! -d "$look" ]; then room "${look%/*}"; fi
    would "restore that backup into $look, in place of any earlier copy" "replay the WAL up to $target, in a server without a TCP port"
    end_look
    room "${look%/*}"
    mkdir -p -- "$look" "$look_socket"
    # The copy has the passwords of the target time. Allow only this account, through a private socket directory.
    chmod 0700 -- "$look_socket"
    echo 'local all all trust' > "$look_socket/hba"
    # Use separate lock and spool paths. The running member archives with those in pgbackrest.conf, and a restore or WAL fetch
    # that shared them would block its archiving for a minute at a time.
    export PGBACKREST_LOCK_PATH="$look.pgbackrest/lock" PGBACKREST_SPOOL_PATH="$look.pgbackrest/spool" PGBACKREST_LOG_LEVEL_FILE=off
    # Remap tablespaces too, because the running member uses their original paths.
    env "${from[@]}" "${restore[@]}" "${pause[@]}" "${pgbackrest[@]}" --pg1-path="$look" --tablespace-map-all="$look.tablespaces" --archive-mode=off restore
    # Override the primary's restored settings: no TCP port, no archiving, little memory, no synchronous standby, a private socket.
    options="-p $port -c listen_addresses='' -c unix_socket_directories='$look_socket' -c archive_mode=off -c max_logical_replication_workers=0 -c ssl=off -c hba_file='$look_socket/hba' -c shared_buffers=128MB -c synchronous_standby_names='' -c logging_collector=off"
    if ! replay_copy "$bin" "$look" "$look_socket/log" "$options" ask "$look_socket"; then
        tail -n 20 -- "$look_socket/log" >&2
        unreached "$(cat -- "$look_socket/log")"
        fail 'PostgreSQL ended: its log is above'
    fi
    say "at the $state; the last transaction in it: $(ask "$look_socket" "SELECT coalesce(pg_last_xact_replay_timestamp()::text, 'none after the backup')")"
    say "read it:  $bin/psql --host=$look_socket --port=$port --username=$user --dbname=DATABASE"
    say "one table: $bin/pg_dump --host=$look_socket --port=$port --username=$user --table=TABLE DATABASE"
    say "then:     ${0##*/} --end-look"
}

# The backup is chosen first, so that you can try a target while the cluster still runs.
preview() {
    temporary=$(mktemp)
    trap 'rm -f -- "$temporary"' EXIT
    checked "$temporary"
    if [ -d "$data" ]; then room "$data"; else room "${data%/*}"; fi
    movable
    nobody_runs everywhere
    would "move the data in $data to $data.TIME" "delete the keys of $scope from the consensus store" \
        "restore that backup up to $target, on a new timeline; all later writes are lost"
}

# given_up: names the timeline of the data that was moved away.
given_up() {
    [ -n "$place" ] || return 0
    say "given up: $place, timeline $("$bin/pg_controldata" -D "$place" | sed -n "s/^Latest checkpoint's TimeLineID: *//p"). To restore another time on it, or all of its archive with --latest, pass this number to --timeline"
}

# server_log FILE: prints the end of each log that PostgreSQL has written since FILE changed.
# Patroni only says that the restore failed. PostgreSQL writes the reason to its own files.
server_log() {
    local log
    for log in "$log_prefix"???.log; do
        if [ "$log" -nt "$1" ]; then tail --verbose --lines=20 -- "$log"; fi
    done
}

replace() {
    local saved patroni waited=0
    nobody_runs everywhere
    end_look
    saved=$data.config.yaml temporary=$run/recover-$scope.yml
    trap 'rm -f -- "$temporary"' EXIT
    checked "$temporary"
    # The old data stays beside it.
    if [ -d "$data" ]; then room "$data"; else room "${data%/*}"; fi
    # Use the same configuration, but bootstrap from the backup instead of initdb.
    sed 's/^  method: initdb$/  method: pgbackrest/' "$configuration" > "$temporary"
    grep -q '^  method: pgbackrest$' "$temporary" || fail "$configuration has no bootstrap.method"
    # Preserve the dynamic configuration, because a new cluster has only the settings from patroni.yml.
    # (If an earlier run stopped after this point, the store is empty: use the copy that it saved.)
    ctl show-config "$scope" > "$saved.new" || fail 'the dynamic configuration cannot be read, so the data stays as it is'
    case $(cat -- "$saved.new") in
        '' | null | '{}') rm -f -- "$saved.new" ;;
        *) mv -- "$saved.new" "$saved" ;;
    esac
    # Keep this order: an empty member with the old keys only waits, but old data without keys would become the leader.
    aside
    # Name the timeline now, too. If the restore fails, a second run no longer finds this data.
    given_up
    forget_cluster
    unset PGBACKREST_TARGET_TIMELINE PGBACKREST_TYPE PGBACKREST_TARGET PGBACKREST_TARGET_ACTION PGBACKREST_REPO PGBACKREST_SET
    [ "$target" = latest ] || export "${restore[@]}" PGBACKREST_TARGET_ACTION=promote
    [ -z "${from[*]}" ] || export "${from[@]}"
    patroni "$temporary" &
    patroni=$!
    trap 'kill "$patroni" 2>/dev/null || true; wait "$patroni" || true; rm -f -- "$temporary"' EXIT
    until [ "$(rest "$own_rest/primary")" = 200 ]; do
        if ! kill -0 "$patroni" 2>/dev/null; then
            server_log "$temporary" >&2
            fail 'Patroni ended: the logs are above. The old data is at the path after "moved away"'
        fi
        sleep 2
        waited=$((waited + 2))
        [ $((waited % 60)) -ne 0 ] || say "restoring for $waited s" || true
    done
    if [ -f "$saved" ]; then
        if ctl edit-config "$scope" --replace "$saved" --force >/dev/null; then
            rm -f -- "$saved"
        else
            say "the previous dynamic configuration is in $saved: compare it with patronictl show-config"
        fi
    fi
    say "the cluster is at $target, on timeline $(ask "$run" 'SELECT timeline_id FROM pg_control_checkpoint()'): PostgreSQL is stopped again, so that its unit can start it"
    kill "$patroni"
    wait "$patroni" || true
    trap - EXIT
    rm -f -- "$temporary"
    given_up
    say "now: 1. here: systemctl start hagen-main-patroni"
    say "     2. check the data, and that patronictl list shows a Leader"
    say "     3. here: systemctl start hagen-main-backup-full; the others are restored from this backup; an older one belongs to the abandoned history"
    say "     4. on each other member: start-over.sh, then systemctl start hagen-main-patroni"
    say "        When they stream, start HAProxy and PgBouncer on each router host (systemctl start) to let clients back in"
}

case $action in
    --list) "${pgbackrest[@]}" info ;;
    --look) look ;;
    --end-look)
        would "stop the copy in $look, if there is one, and remove it"
        end_look ;;
    --replace) if [ "$dry_run" = yes ]; then preview; else replace; fi ;;
    --archive-now)
        state=$(ask "$run" 'SELECT pg_is_in_recovery()') || refuse 'PostgreSQL does not answer here: run this on the primary'
        [ "$state" = f ] || refuse 'this member is not the primary: patronictl list names it'
        archive_now "$run" ;;
esac
