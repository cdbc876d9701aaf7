#!/usr/bin/env bash
# Makes this host's member of etcd join again after it has lost its data, or if its data is damaged. PostgreSQL keeps running.
#
#   rejoin-etcd.sh [--dry-run]
#
# Run it as root. It moves the old data aside, and the other members send theirs. It changes nothing if the member is healthy,
# and refuses unless all other members are. Run it again to continue after an interruption.
#
# Exit status 0: the member is healthy. 1: failed or unfinished. 2: wrong usage. 3: refused, and nothing was changed.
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

[ $# = 0 ] || misused "unknown argument $1"
member=west-1
peer_url=https://10.2.1.11:2380
own_endpoint=https://10.2.1.11:2379
other_endpoints=https://10.2.2.11:2379,https://10.2.3.11:2379
data=/var/lib/etcd/hagen
configuration=/etc/patroni/etcd.yml
unit=hagen-main-etcd

ask_etcd() {
    etcdctl "--endpoints=$1" --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key "${@:2}"
}

# etcd reads this setting only if it has no data.
set_initial_state() { sed -i "s/^initial-cluster-state: .*/initial-cluster-state: $1/" "$configuration"; }

reset_member() {
    systemctl stop "$unit"
    # The directory itself may be a mount point, or be gone with its disk.
    if [ -e "$data/member" ]; then mv -- "$data/member" "$data/member.$(date -u +%Y%m%dT%H%M%SZ)"; fi
    install --directory --mode=0700 --owner=etcd -- "$data"
    set_initial_state existing
}

start_member() { systemctl start --no-block "$unit"; }

finish_join() { set_initial_state new; }

say() { printf '%s\n' "$*"; }
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { printf '%s: refused: %s\n' "${0##*/}" "$*" >&2; exit 3; }

ask_others() { ask_etcd "$other_endpoints" --command-timeout=10s "$@"; }
is_healthy() { ask_etcd "$1" --command-timeout=5s endpoint health >/dev/null 2>&1; }

# await WHAT COMMAND...: repeats the command until it succeeds.
await() {
    local what=$1 began=$SECONDS
    shift
    say "waiting for $what"
    until "$@"; do
        [ $((SECONDS - began)) -lt 600 ] || fail "waited 600 s for $what. Correct the cause, and run this script again."
        sleep 2
    done
}

# Sets id, which is empty if the others do not know the member.
read_member_id() {
    local members
    members=$(ask_others member list) || fail 'the other members do not list the cluster'
    id=$(awk -F ', ' -v url="$peer_url" '$4 == url { print $1 }' <<<"$members")
}

# etcd refuses a change of its members for some seconds after one of them has connected, so these two are repeated.
remove_member() {
    read_member_id
    [ -z "$id" ] || ask_others member remove "$id" >/dev/null
}
add_member() {
    read_member_id
    [ -n "$id" ] || ask_others member add "$member" "--peer-urls=$peer_url" >/dev/null
}

rejoin() {
    if is_healthy "$own_endpoint"; then
        would 'only make sure that the member starts as rendered, because it is healthy'
        finish_join
        say "done: $member is healthy"
        return
    fi
    [ -n "$other_endpoints" ] || refuse "$member is the only member. It starts by itself with an empty data directory."
    # This member's data is discarded, so all others must have theirs, and keep the majority without it.
    is_healthy "$other_endpoints" ||
        refuse "another member is unhealthy too. Bring it back first, or follow \"etcd\" in the runbook primary-lost.md."
    would "remove $member from etcd" 'empty its data directory' 'add it again, and wait until it is healthy'

    # Keep this order. An empty member must never start under its former id, because it has forgotten its votes.
    await "etcd to remove $member" remove_member
    reset_member
    await "etcd to add $member" add_member
    start_member
    await "$member to become healthy" is_healthy "$own_endpoint"
    finish_join
    say "done: $member has joined again"
}

rejoin
