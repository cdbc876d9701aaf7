#!/bin/sh
# Restores a backup into every primary of the Redis Cluster sessions in east, with restore.sh in the pods.
#
#   restore-all.sh SET          SET is a local directory with manifest.json and the files that it names, decrypted
#   restore-all.sh --over SET   replaces the keys that the nodes hold; their old files are moved aside
#   --dry-run                   copies the set to the pods, makes the checks, and changes no key
#
# Stop traffic from the services first. No key changes until every primary has passed its checks. After an interruption, run
# it again with --over. The image needs tar. Exit status 1: failed. 2: wrong usage. 3: refused.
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

over=
if [ "${1:-}" = --over ]; then
  over=--over
  shift
fi
case $#:${1:-} in
*:-*) misused "unknown argument $1" ;;
1:?*) ;;
*) misused 'expected one set' ;;
esac
set_dir=$1

limit=600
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

# is_pod_ready POD: ends the script if the cluster does not say. Callers skip their checks for a pod that is not ready.
is_pod_ready() {
  readiness=$(k get pod "$1" --ignore-not-found -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}') ||
    fail "cannot read the pod $1"
  [ "$readiness" = True ]
}

# transfer_seconds PATH: the limit for a program that shows no progress. It allows ten minutes, and then 64 KiB a second.
transfer_seconds() { du -skL "$1" | awk '{ print 600 + int($1 / 64) }'; }

# stop STATUS MESSAGE
stop() {
  printf '%s: %s\n' "${0##*/}" "$2" >&2
  exit "$1"
}
fail() { stop 1 "$*"; }
inside() {
  pod=$1-0
  shift
  k exec "$pod" -c redis -- "$@"
}
# restore_in NODE ARGUMENT…: restore.sh reads the whole set, and may wait twice.
restore_in() {
  pod=$1-0
  shift
  kubectl_within $(($(transfer_seconds "$set_dir") + 2 * limit)) exec "$pod" -c redis -- sh /scripts/restore.sh "$@"
}
restarts() { k get pod "$1-0" -o 'jsonpath={.status.containerStatuses[?(@.name=="redis")].restartCount}'; }
copy=/data/restore-all

# --- 1. Find the primaries, including those that are no longer declared
[ -r "$set_dir/manifest.json" ] || stop 3 "$set_dir has no manifest.json: the backup is incomplete"
nodes=$(k get statefulsets --selector app.kubernetes.io/component=cache,app.kubernetes.io/instance=redis-sessions,app.kubernetes.io/name=redis,app.kubernetes.io/part-of=store -o 'jsonpath={.items[*].metadata.name}')
find_primaries() {
  for node in $nodes; do
    role=$(inside "$node" sh /scripts/probe.sh role) || role=
    [ -n "$role" ] || stop 3 "$node does not answer"
    [ "$role" = master ] || continue
    # shellcheck disable=SC2016  # the pod expands the command
    view=$(inside "$node" sh -c 'REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) timeout 3 redis-cli -p 6379 --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key cluster nodes') || stop 3 "$node does not answer"
    # A new shard has no slots yet. Slots begin at field 9.
    echo "$view" | awk '$3 ~ /myself/ && NF == 8 { exit 1 }' || continue
    covered=$(echo "$view" | awk '$3 !~ /fail|noaddr/ { for (i = 9; i <= NF; i++) print $i }' | each_slot | wc -l)
    [ "$covered" -eq 16384 ] || stop 3 'some slots have no primary; first follow the runbook for a lost shard'
    echo "$node"
  done
}
# each_slot: reads lists such as 0-99,512, and prints one slot on each line.
each_slot() {
  tr , '\n' | awk -F- '/^[0-9]/ { for (slot = $1 + 0; slot <= $NF + 0; slot++) print slot }'
}

primaries=$(find_primaries)
[ -n "$primaries" ] || stop 3 'no node is a primary that serves; run roll.sh first'

# --- 2. Check every primary
trap 'for node in $primaries; do inside "$node" rm -rf "$copy" || true; done' EXIT
trap 'exit 1' HUP INT TERM
for node in $primaries; do
  echo "checking $node"
  inside "$node" rm -rf "$copy"
  kubectl_within "$(transfer_seconds "$set_dir")" cp "$set_dir" "$node-0:$copy" -c redis
  restore_in "$node" --dry-run ${over:+"$over"} "$node" "$copy" >/dev/null
done
would "restore $set_dir into these nodes, and restart each"

# --- 3. Restore one primary at a time
for node in $primaries; do
  echo "restoring $node"
  before=$(restarts "$node")
  # On success this command is killed, because its container restarts.
  status=0
  said=$(restore_in "$node" ${over:+"$over"} "$node" "$copy" 2>&1) || status=$?
  case $status in 1 | 2 | 3) stop 1 "$node was not restored: $said" ;; esac

  echo "waiting until $node has restarted"
  deadline=$(($(date +%s) + limit))
  while :; do
    # A query that fails shows no restart.
    count=$(restarts "$node") || count=$before
    if [ "$count" != "$before" ] && inside "$node" sh /scripts/probe.sh live 2>/dev/null; then break; fi
    if [ "$(date +%s)" -ge "$deadline" ] || [ "$count" -gt $((before + 2)) ]; then
      k logs "$node-0" -c redis --tail=5 >&2 || true
      stop 1 "$node has not restarted, and its replicas may not take over: $said"
    fi
    sleep 2
  done
  restore_in "$node" --finish "$node" "$copy"
done
echo 'done: every primary has the keys of the backup'
