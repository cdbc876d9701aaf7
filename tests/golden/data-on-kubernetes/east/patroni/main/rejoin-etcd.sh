#!/usr/bin/env bash
# Makes a member of etcd join again after it has lost its volume, or if its data is damaged. PostgreSQL keeps running.
#
#   rejoin-etcd.sh POD [--dry-run]
#
# It deletes the pod and its PVC, and the other members send it their data. It changes nothing if the member is healthy,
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

[ $# = 1 ] || misused 'expected the name of one pod'
member=$1
pods=(postgres-main-etcd-0 postgres-main-etcd-1 postgres-main-etcd-2 )
endpoints=(https://postgres-main-etcd-0.postgres-main-etcd.store.svc.cluster.local:2379 https://postgres-main-etcd-1.postgres-main-etcd.store.svc.cluster.local:2379 https://postgres-main-etcd-2.postgres-main-etcd.store.svc.cluster.local:2379 )
peer_urls=(https://postgres-main-etcd-0.postgres-main-etcd.store.svc.cluster.local:2380 https://postgres-main-etcd-1.postgres-main-etcd.store.svc.cluster.local:2380 https://postgres-main-etcd-2.postgres-main-etcd.store.svc.cluster.local:2380 )
# While this ConfigMap exists, a member without data joins the cluster instead of creating one.
joining=postgres-main-etcd.joining

peer_url='' other_endpoints='' other_pod=''
for at in "${!pods[@]}"; do
    if [ "${pods[at]}" = "$member" ]; then
        own_endpoint=${endpoints[at]} peer_url=${peer_urls[at]}
    else
        other_endpoints+=${other_endpoints:+,}${endpoints[at]} other_pod=${pods[at]}
    fi
done
[ -n "$peer_url" ] || misused "$member is not one of ${pods[*]}"

limit=60
# kubectl_within SECONDS ARGUMENT…: ends kubectl after that time. Its own --request-timeout does not limit `exec`, which hangs if
# the pod's node loses power, and macOS has no `timeout`. kubectl stays in the foreground, where Ctrl-C reaches it.
kubectl_within() {
  kubectl_seconds=$1
  shift
  kubectl_began=$(date +%s)
  kubectl_status=0
  sh -c '
    left=$1
    shift
    while sleep 1 && kill -0 $$; do
      left=$((left - 1))
      [ "$left" -gt 0 ] || kill $$
    done >/dev/null 2>&1 &
    exec kubectl "$@"
  ' sh "$kubectl_seconds" --namespace store "$@" || kubectl_status=$?
  if [ "$kubectl_status" != 0 ] && [ $(($(date +%s) - kubectl_began)) -ge "$kubectl_seconds" ]; then
    echo "kubectl $1 has not finished within ${kubectl_seconds}s" >&2
  fi
  return "$kubectl_status"
}

# k ARGUMENT…: a request gets a minute. A command that waits gets $limit seconds more.
k() {
  case $1 in
  apply | delete | rollout | wait) kubectl_within $((60 + limit)) "$@" ;;
  *) kubectl_within 60 "$@" ;;
  esac
}

# A call that hangs says nothing about the member, so it ends the script. Callers may hide stderr, but not descriptor 3.
exec 3>&2
ask_etcd() {
    local pod=${other_pod:-$member} began=$SECONDS
    kubectl_within "$limit" exec "$pod" -- etcdctl "--endpoints=$1" --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key "${@:2}" 3>&- && return
    [ $((SECONDS - began)) -lt "$limit" ] || fail "$pod has not answered within $limit s" 2>&3
    return 1
}

reset_member() {
    local volume
    k create configmap "$joining" --from-literal=state=existing --dry-run=client --output=yaml | k apply --filename=- >/dev/null
    volume=$(k get "pvc/data-$member" --ignore-not-found --output='jsonpath={.metadata.uid}')
    k delete "pvc/data-$member" --ignore-not-found --wait=false >/dev/null
    await "a new volume for $member" has_new_volume "$volume"
}

# A PVC stays for as long as a pod uses it, and the StatefulSet creates the next one only together with a pod.
has_new_volume() {
    local volume
    volume=$(k get "pvc/data-$member" --ignore-not-found --output='jsonpath={.metadata.uid}') || return 1
    if [ -n "$volume" ] && [ "$volume" != "$1" ]; then return 0; fi
    k delete "pod/$member" --ignore-not-found --timeout=60s >/dev/null
    return 1
}

# The kubelet restarts the container until the others know the member.
start_member() { :; }

finish_join() { k delete configmap "$joining" --ignore-not-found >/dev/null; }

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
