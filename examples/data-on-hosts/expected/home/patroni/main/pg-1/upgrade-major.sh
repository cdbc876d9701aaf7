#!/usr/bin/env bash
# The steps of a major upgrade of PostgreSQL on the member that holds the data. upgrades.md says when to run which.
#
#   upgrade-major.sh convert VERSION   converts the stopped leader's data with pg_upgrade --link
#       --bin DIRECTORY                where the programs of VERSION are
#   upgrade-major.sh adopt             deletes the cluster's keys from the consensus store, so that Patroni accepts this data
#   upgrade-major.sh finish            on the running leader: backups, extensions and statistics; you can run it again
#   --dry-run                          changes nothing; with convert, runs the checks of pg_upgrade, also on a running leader
#
# Run it as the PostgreSQL account, with the environment file.
# Exit status 1: failed. 2: wrong usage. 3: refused, and nothing was changed.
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

version=16 socket=/run/postgresql port=5432 superuser=postgres

verb='' new='' new_bin='' dry=false
while [ $# -gt 0 ]; do
    case $1 in
        --dry-run) dry=true ;;
        --bin) [ $# -ge 2 ] || misused '--bin needs a directory'; new_bin=$2; shift ;;
        -*) misused "unknown option $1" ;;
        *) if [ -z "$verb" ]; then verb=$1; elif [ -z "$new" ]; then new=$1; else misused "unknown argument $1"; fi ;;
    esac
    shift
done
case $verb in
    convert) [[ $new =~ ^[1-9][0-9]$ ]] || misused 'convert needs a major version, such as 18' ;;
    adopt | finish) [ -z "$new$new_bin" ] || misused "$verb takes no argument" ;;
    *) misused 'expected convert, adopt or finish' ;;
esac

[ "$(id -u)" != 0 ] || refuse 'run it as the PostgreSQL account'
[ -n "${PATRONI_SUPERUSER_PASSWORD:-}" ] || refuse 'PATRONI_SUPERUSER_PASSWORD is not set: run it with the environment file'
export PGPASSWORD=$PATRONI_SUPERUSER_PASSWORD
[ -f "$data/global/pg_control" ] || refuse "$data holds no usable cluster: are the right files installed, and is this the right member?"
[ "$(cat -- "$data/PG_VERSION")" = "$version" ] ||
    refuse "$data holds PostgreSQL $(cat -- "$data/PG_VERSION"), and the installed files are for $version"

control() { LC_ALL=C "$bin/pg_controldata" "$data" | sed -n "s/^$1: *//p"; }

# A new cluster that pg_upgrade accepts as the successor of the old one.
create() {
    local options=(--encoding=UTF8 --locale=C.UTF-8 "--wal-segsize=$(($(control 'Bytes per WAL segment') / 1048576))")
    if [ "$(control 'Data page checksum version')" != 0 ]; then
        options+=(--data-checksums)
    elif [ "$new" -ge 18 ]; then
        options+=(--no-data-checksums)
    fi
    "$new_bin/initdb" --pgdata="$work/data" --username="$superuser" --auth=scram-sha-256 --pwfile=<(printf '%s\n' "$PGPASSWORD") \
        "${options[@]}" >/dev/null
    # The schema may need these to be restored. Patroni writes the whole configuration at its first start.
    grep -E '^(shared_preload_libraries|max_locks_per_transaction|max_replication_slots|wal_level) =' -- "$data/postgresql.conf" \
        >>"$work/data/postgresql.conf" || true
}

# Until the new cluster has run under Patroni, the old one lacks only the name of its control file.
undo() {
    if [ -f "$data/global/pg_control.old" ]; then mv -- "$data/global/pg_control.old" "$data/global/pg_control"; fi
    if [ -d "$work/data/pg_upgrade_output.d" ]; then mv -- "$work/data/pg_upgrade_output.d" "$work/"; fi
    rm -rf -- "$work/data"
    fail "pg_upgrade did not finish. $data is as it was, and the logs are in $work"
}

convert() {
    local new_data=/var/lib/postgresql/$new/main
    local old=$data arguments settings
    [ "$new" -gt "$version" ] || misused "$new is not newer than $version"
    new_bin=${new_bin:-/usr/lib/postgresql/$new/bin}
    [[ $("$new_bin/pg_upgrade" --version 2>/dev/null) == *") $new"* ]] || refuse "$new_bin has no pg_upgrade of PostgreSQL $new"
    if [ "$new_data" = "$data" ]; then
        old=$data.$version
        if [ -L "$data" ] || mountpoint -q -- "$data"; then refuse "$data is a link or a mount point, so the new data cannot take its place"; fi
        [ ! -e "$old" ] || refuse "$old exists: move it away"
    elif [ -e "$new_data" ] && [ -n "$(ls -A -- "$new_data")" ]; then
        refuse "$new_data is not empty: move it away"
    fi
    [ ! -e "$data/standby.signal" ] || refuse 'this member is a standby: convert the leader'
    if ! "$dry"; then
        nobody_runs everywhere
        [ "$(control 'Database cluster state')" = 'shut down' ] || refuse 'PostgreSQL was not shut down cleanly: start Patroni here and stop it again'
    fi
    mkdir -p -- "${new_data%/*}" || refuse "cannot create ${new_data%/*}: it must belong to the account"
    work=$(mktemp -d -- "$new_data.upgrade-XXXXXX") || refuse "${new_data%/*} must belong to the account"
    cd -- "$work"
    trap undo EXIT
    trap 'exit 130' INT TERM HUP
    create
    arguments=(--link "--jobs=$(nproc)" "--username=$superuser" "--old-bindir=$bin" "--new-bindir=$new_bin"
        "--old-datadir=$data" "--new-datadir=$work/data" "--old-port=$port" "--new-port=$((port == 50432 ? 50433 : 50432))" "--socketdir=$socket")
    if "$dry"; then arguments+=(--check); fi
    "$new_bin/pg_upgrade" "${arguments[@]}"
    trap - EXIT
    settings=$(sed -n 's/^\([a-z_.]*\) = .*/\1/p' -- "$data/postgresql.auto.conf" | paste -s -d ' ')
    [ -z "$settings" ] || say "not kept, because they were set with ALTER SYSTEM: $settings"
    if ! "$dry"; then
        # Patroni puts this copy of the dynamic configuration back into an empty consensus store.
        if [ -f "$data/patroni.dynamic.json" ]; then cp -- "$data/patroni.dynamic.json" data/; fi
        if [ -f update_extensions.sql ]; then mv update_extensions.sql data/; fi
        [ "$old" = "$data" ] || mv -T -- "$data" "$old"
        mv -T -- data "$new_data"
        say "converted: the data is in $new_data. Never start $old again. Next, install the files that were rendered for $new"
    fi
    # This also removes delete_old_cluster.sh, which may name the directory that now holds the new data.
    cd /
    rm -rf -- "$work"
}

adopt() {
    nobody_runs everywhere
    if "$dry"; then say "would delete the keys of $scope"; else forget_cluster; fi
}

finish() {
    local deadline=$((SECONDS + 300))
    export PGHOST=$socket PGPORT=$port PGUSER=$superuser
    # No standby exists yet that could confirm a commit.
    export PGOPTIONS='-c synchronous_commit=local'
    if "$dry"; then say 'would upgrade the stanza, update the extensions and analyze all databases'; return 0; fi
    say 'waiting until this member is the running leader'
    # Patroni calls a standby the primary before its promotion has ended.
    until [ "$(rest "$own_rest/primary")" = 200 ] &&
        [ "$(briefly "$bin/psql" -XAt --dbname=postgres --command='SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; do
        [ "$SECONDS" -lt "$deadline" ] || refuse 'this member is not the running leader: see the journal of Patroni'
        sleep 1
    done
    # The archiver holds the same lock for a moment whenever it tries a segment.
    local try
    for try in 1 2 3 4 5 6; do
        if pgbackrest --config=/etc/patroni/pgbackrest.conf --stanza=main stanza-upgrade; then break; fi
        [ "$try" != 6 ] || fail 'stanza-upgrade failed, so no WAL is archived'
        sleep "$try"
    done
    if [ -f "$data/update_extensions.sql" ]; then
        "$bin/psql" --no-psqlrc --set=ON_ERROR_STOP=1 --dbname=postgres --file="$data/update_extensions.sql"
        rm -- "$data/update_extensions.sql"
    fi
    "$bin/vacuumdb" --all --analyze-only "--jobs=$(nproc)"
    say finished
}

case $verb in
    convert) convert ;;
    adopt) adopt ;;
    finish) finish ;;
esac
