#!/usr/bin/env bash
# Promotes this region to primary. Writes in east that this region has not received are lost.
#
#   promote.sh --plan      shows the current state and the planned change; --dry-run does the same
#   promote.sh --fenced    promotes; you confirm that the old region can no longer accept writes
#
# Two regions that both accept writes cannot be merged again. A silent region may still be running: its clients may still
# reach it. Fence it first: stop Patroni and the routers on its hosts, or power its hosts off, or cut off its clients and network
# (firewall, security group, route). Then pass --fenced.
# Run it on any member of this region, as the PostgreSQL account, with the environment file. The README explains how.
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
own_rest=https://10.2.1.11:8008
# The members of this region and their Patroni REST URLs.
members=(west-1 west-2 west-3 )
rests=(https://10.2.1.11:8008 https://10.2.2.11:8008 https://10.2.3.11:8008 )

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

# The members of all other regions: none of them may be primary.
other_rests=(https://10.1.1.11:8008 https://10.1.2.11:8008 https://10.1.3.11:8008 )
# The slots that the other regions will use as standbys of this one.
slots=(standby_east )
old_region=east
[ $# -le 1 ] || misused 'expected one argument'
case ${1:-} in
    --plan | --fenced) ;;
    '') [ "$dry_run" = yes ] || { usage >&2; exit 2; } ;;
    *) misused "unknown argument $1" ;;
esac
[ "$dry_run" = no ] || set -- --plan

# leader ROLE: prints the REST URL of the standby leader or primary of this region. Fails if there is none.
leader() {
    local at
    for at in "${!members[@]}"; do
        if [ "$(rest "${rests[at]}/$1")" = 200 ]; then
            say "${rests[at]}"
            return 0
        fi
    done
    return 1
}

# position URL FIELD: prints a WAL position that a member reports.
position() {
    curl --silent --fail --max-time 5 --insecure "$1/patroni" |
        sed -n "s/.*\"$2\": *\([0-9]*\).*/\1/p"
}

ctl list >/dev/null || fail 'the consensus store of this region does not answer: start etcd first'
if at=$(leader primary); then
    say "this region is the primary one already: $at"
    exit 0
fi
silent=
for other in "${other_rests[@]}"; do
    case $(rest "$other/primary") in
        200)
            say "$other is primary still"
            [ "$1" = --plan ] || refuse "another region has a primary ($old_region?): fence it first" ;;
        000) silent+=" $other" ;;
    esac
done
# A firewall between the regions looks the same as hosts that are off.
[ -z "$silent" ] || say "no answer from$silent: that proves nothing; $old_region must be fenced"
if at=$(leader standby-leader); then
    say "received $(position "$at" received_location), replayed $(position "$at" replayed_location) (bytes of WAL): this is the recovery point"
    reported=$(curl --silent --fail --max-time 5 --insecure "$at/patroni") || fail "$at does not say whether its replay is paused"
    if [[ $reported == *'"paused": true'* ]]; then
        say 'replay is paused: if a limit such as max_connections is too low, a promotion shuts the server down (F-PG-20)'
        [ "$1" = --plan ] || refuse 'follow "Replay is paused" in the runbook replica-lost.md first'
    fi
else
    configured=$(ctl show-config "$scope") || fail 'the configuration of this region cannot be read'
    case $configured in
        *standby_cluster:*) fail 'this region has no standby leader: check patronictl list' ;;
    esac
    say 'an earlier run started the promotion: waiting for the primary'
fi

# PostgreSQL asks its archives before it takes writes, and would wait about 20 minutes for one that is gone. Only this probe has a
# time limit: a repository that answers it is read to its end. The file never exists, so status 1 is a healthy answer.
archives=(backup.near backup.far )
configs=(/etc/patroni )
spools=(/var/lib/postgresql/16/main-spool )
printf -v stanza %s main
fetch='' gone=''
for spool in "${spools[@]}"; do fetch+=" || cp $spool/archive/$stanza/in/%f %p 2>/dev/null"; done
for index in "${!archives[@]}"; do
    get=("--stanza=$stanza" "--repo=$((index + 1))" --no-archive-async archive-get)
    status=0
    timeout -k 2 20 pgbackrest "--config=${configuration%/*}/pgbackrest.conf" "${get[@]}" 00000001.history /dev/null \
        >/dev/null 2>&1 || status=$?
    case $status in
        0 | 1) ;;
        124 | 137) gone+=" ${archives[index]}"; continue ;;
        *) say "${archives[index]} cannot be read: pgbackrest ${get[*]} ends with status $status" ;;
    esac
    for directory in "${configs[@]}"; do fetch+=" || pgbackrest --config=$directory/pgbackrest.conf ${get[*]} %f %p"; done
done
if [ -n "$gone" ]; then
    say "no answer from$gone within 20 s: WAL that lies only there is NOT replayed"
    if [ "$1" = --plan ]; then
        say 'would do: leave it out of restore_command, and restart the members'
    else
        ctl edit-config "$scope" --pg "restore_command=${fetch# || }" --force >/dev/null
        say "once it answers, run: patronictl -c $configuration edit-config --force --pg restore_command=null"
        sleep 12
        # Only a restart ends a fetch that hangs on another host.
        ctl restart "$scope" --force | grep -E '^(Success|Failed)' || say 'no member has restarted: the promotion may be slow'
    fi
fi
settings=(--set standby_cluster=null)
for slot in "${slots[@]}"; do settings+=(--set "slots.$slot.type=physical"); done
if [ "$1" = --plan ]; then
    say "would do: patronictl edit-config ${settings[*]}, then wait for a primary"
    exit 0
fi

ctl edit-config "$scope" "${settings[@]}" --force >/dev/null
deadline=$((SECONDS + 70))
say 'waiting until the standby leader takes writes'
until at=$(leader primary); do
    [ "$SECONDS" -lt "$deadline" ] || fail 'no primary within 70 s: check patronictl list, and the log of the standby leader'
    sleep 1
done
say "primary: $at, after $SECONDS s; the router here already routes to it"
say 'now:'
say '  1. point the name main.east.db.example.com at the address of main.west.db.example.com: services that use it cannot write until then, or until step 2 reaches them'
say '  2. in the blueprint, swap the roles of east and west and update crossRegion.to; then render, and deploy the result to the services'
say '  3. on the new primary: systemctl start hagen-main-backup-full; backups now run in this region'
say '  4. keep the fence until east is a standby: see "The old region comes back" in README.md'
