#!/usr/bin/env bash
# Moves the data directory of this member aside, so that its next start copies everything again.
#
#   start-over.sh                    resets only this member; stop Patroni here first
#   start-over.sh --forget-cluster   also deletes the cluster's keys from the consensus store, so that the next start creates
#                                    the cluster from patroni.yml; stop Patroni on all members of this region first
#   --dry-run                        makes the same checks, says what it would do, and changes nothing
#
# Use it when a member cannot rewind, after recover.sh --replace on another member, and when a region returns as a standby.
# Patroni reads the standby settings only when it creates a cluster (F-PT-11).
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
own_rest=https://10.0.2.11:8008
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

[ $# -le 1 ] || misused 'expected at most one argument'
case ${1:-} in
    '') nobody_runs ;;
    --forget-cluster)
        nobody_runs everywhere ;;
    *) misused "unknown argument $1" ;;
esac
movable
steps=("move nothing, because $data holds no data")
if has_data; then steps=("move $data to $data.TIME, and leave an empty directory"); fi
[ -z "${1:-}" ] || steps+=("delete the keys of $scope from the consensus store")
would "${steps[@]}"
# Keep this order: an empty member with the old keys only waits, but old data without keys would become the leader.
aside
[ -z "${1:-}" ] || forget_cluster
