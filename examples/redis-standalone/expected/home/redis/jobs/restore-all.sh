#!/bin/sh
# Restores a backup into Redis jobs in home. The server restarts once.
#
#   restore-all.sh SET          SET is a local directory with manifest.json and the file that it names, decrypted
#   restore-all.sh --over SET   replaces the keys that the server holds; its old files are moved aside
#   --dry-run                   sends the snapshot to the pod, makes the checks, and changes no key
#
# Stop traffic from the services first. After an interruption, run it again with --over.
# Exit status 1: failed. 2: wrong usage. 3: refused, nothing was changed.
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
over=no
if [ "${1:-}" = --over ]; then
  over=yes
  shift
fi
case $#:${1:-} in
*:-*) misused "unknown argument $1" ;;
1:?*) ;;
*) misused 'expected one set' ;;
esac
set_dir=$1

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
  ' sh "$kubectl_seconds" --namespace notes "$@" || kubectl_status=$?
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

say() { printf '%s\n' "$*"; }
fail() {
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}
refuse() {
  printf '%s: refused: %s\n' "${0##*/}" "$*" >&2
  exit 3
}

name=redis-jobs
limit=${HAGEN_WAIT:-600}
ask() { k exec "$name-0" -c redis -- timeout 10 sh /scripts/cli.sh "$@"; }
# The subshell lets a wait go on if the cluster does not answer.
is_ready() { (is_pod_ready "$name-0"); }

# await WHAT COMMAND…: retries until the command succeeds, for at most $limit seconds.
await() {
  what=$1
  shift
  deadline=$(($(date +%s) + limit))
  "$@" >/dev/null 2>&1 || say "waiting until $what"
  until "$@" >/dev/null 2>&1; do
    [ "$(date +%s)" -lt "$deadline" ] || fail "waited ${limit}s until $what; see the events and the log of the pod $name-0"
    sleep 1
  done
}

# count_keys: prints the number of keys in all databases.
count_keys() {
  keyspace=$(ask info keyspace) || return 1
  say "$keyspace" | awk -F '[=,]' '/^db/ { keys += $2 } END { print keys + 0 }'
}
manifest_value() { say "$entry" | sed -n "s/.*\"$1\": \"\([^\"]*\)\".*/\1/p"; }
# transfer_seconds PATH: the limit for a program that shows no progress. It allows ten minutes, and then 64 KiB a second.
transfer_seconds() { du -skL "$1" | awk '{ print 600 + int($1 / 64) }'; }
send() {
  seconds=$(($(transfer_seconds "$file") + limit))
  kubectl_within "$seconds" exec -i "$name-0" -c redis -- sh /scripts/restore.sh "$@" "$(manifest_value sha256)" "$stamp" <"$file"
}
has_loaded() { k exec "$name-0" -c redis -- test -d "$aside" && ask ping && is_ready; }

[ -r "$set_dir/manifest.json" ] || refuse "$set_dir has no manifest.json: the backup is incomplete"
entry=$(grep -F '"slots": "0-16383"' "$set_dir/manifest.json") ||
  refuse "no file of the set has all keys. If it comes from a Redis Cluster, first run that cluster's extract.sh SET 0-16383 DIRECTORY."
file=$set_dir/$(manifest_value file)
[ -r "$file" ] || refuse "$file is missing; if it is encrypted, decrypt it first"
keys=$(count_keys) || refuse "$name-0 does not answer"
[ "$keys" = 0 ] || [ "$over" = yes ] || refuse "$name holds $keys keys; use --over to replace them"

stamp=$(date -u +%Y%m%dT%H%M%SZ)
aside=/data/before-restore-$stamp
if [ "$dry_run" = yes ]; then
  send --dry-run
  exit 0
fi

# On success the command may be killed, because its container stops.
status=0
said=$(send 2>&1) || status=$?
case $status in
0 | 137) ;;
3) say "$said" >&2 && exit 3 ;;
*) fail "the restore may not have begun; run this script again. $said" ;;
esac
await 'the server has restarted with the snapshot' has_loaded
keys=$(count_keys)
say "done: $name has $keys keys. Its previous files are in $aside."
