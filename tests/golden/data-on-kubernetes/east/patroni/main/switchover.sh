#!/usr/bin/env bash
# switchover.sh [CANDIDATE]: switches the primary of cluster main in east while the pool holds its clients. They see a
# pause instead of errors.
#
#   CANDIDATE is a member name from patronictl list. By default Patroni chooses the best one.
#   Clients are held for at most 45 s, even if the switchover fails or this script is interrupted, killed or disconnected.
#   The switchover aborts transactions that take longer than 2 s, and sessions that bypass the pool.
#   --dry-run finds the primary and the pools, says what it would do, and changes nothing.
#
# Exit status 1: failed. 2: wrong usage. 3: refused, and nothing was changed.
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


pods=(postgres-main-0 postgres-main-1 postgres-main-2 )
names=(postgres-main-0-east postgres-main-1-east postgres-main-2-east )

say() { printf '%s\n' "$*"; }
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { printf '%s: refused: %s\n' "${0##*/}" "$*" >&2; exit 3; }
# Seconds for the switchover itself, which includes a checkpoint.
limit=3600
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

# "${stop_after[@]}" SECONDS COMMAND…: the limit of a command inside a pod, where the end of kubectl stops no process. On SIGINT,
# psql cancels its query, so that the server releases the locks too.
stop_after=(timeout --verbose --signal=INT --kill-after=5)

candidate=()
case ${1:-} in
    '') ;;
    -*) misused "unknown argument $1" ;;
    *) candidate=(--candidate "$1") ;;
esac
[ $# -le 1 ] || misused "expected at most one argument"
# This runs on the caller's host, which may have an old bash.
[ "${BASH_VERSINFO[0]}" -gt 4 ] || [ "${BASH_VERSINFO[0]}.${BASH_VERSINFO[1]}" = 4.4 ] || fail "this is bash $BASH_VERSION; 4.4 or newer is needed"
command -v kubectl >/dev/null || fail 'kubectl is not installed'

# primary: prints the index of the primary member. Fails if there is none.
primary() {
    local at
    for at in "${!pods[@]}"; do
        if [ "$(k exec "${pods[at]}" --container=patroni -- curl --silent --insecure --max-time 3 --output /dev/null --write-out '%{http_code}' https://127.0.0.1:8008/primary 2>/dev/null)" = 200 ]; then
            say "$at"
            return 0
        fi
    done
    return 1
}

old=$(primary) || refuse 'no member answers as the primary: check patronictl list'
found=$(k get pods --selector=app.kubernetes.io/component=pool,app.kubernetes.io/instance=postgres-main,app.kubernetes.io/name=pgbouncer,app.kubernetes.io/part-of=store --field-selector=status.phase=Running --output='jsonpath={.items[*].metadata.name}') || fail 'the pods of the pool cannot be listed'
read -r -a pools <<<"$found"
would "hold the clients in ${pools[*]}, for at most 45 s" "hand over from ${names[old]} to ${1:-the member that Patroni chooses}"

# SIGUSR1 is PAUSE and SIGUSR2 is RESUME: a pool releases its server connections and makes clients wait. A timer in each pod ends
# the pause, even if this host fails.
resume() {
    local pool bad=0
    trap - EXIT
    for pool in "${pools[@]}"; do
        # shellcheck disable=SC2016  # expanded in the pod
        k exec "$pool" --container=pgbouncer -- sh -c 'kill -USR2 1; kill "$(cat /tmp/held)" 2>/dev/null; rm -f /tmp/held' >/dev/null || bad=1
    done
    [ "$bad" = 0 ] || say 'a pool could not be resumed: its clients continue automatically 45 s after they were held'
}
began=$SECONDS
trap resume EXIT
trap 'exit 130' INT TERM HUP
for pool in "${pools[@]}"; do
    # shellcheck disable=SC2016  # expanded in the pod
    k exec "$pool" --container=pgbouncer -- sh -c '(sleep 45; kill -USR2 1) </dev/null >/dev/null 2>&1 & echo $! >/tmp/held; kill -USR1 1' ||
        fail "cannot pause $pool"
done
say "clients are held in ${pools[*]}"
sleep 2

said=$(kubectl_within "$limit" exec "${pods[old]}" --container=patroni -- "${stop_after[@]}" $((limit - 30)) \
    patronictl switchover --leader "${names[old]}" "${candidate[@]}" --force 2>&1) ||
    fail "Patroni did not hand over: $said"
say "$said"
# patronictl exits with 0 even if it is refused. A switchover with unknown status may still complete.
case $said in
    *'status unknown'*) ;;
    *'failed, details: '*) fail "Patroni did not hand over: ${said##*failed, details: }" ;;
esac
say 'waiting for the new primary'
until new=$(primary) && [ "$new" != "$old" ]; do
    [ "$((SECONDS - began))" -lt 45 ] || fail 'no other primary: check patronictl list'
    sleep 0.5
done
# Wait until the router has seen the new primary.
sleep 6
resume
say "${names[new]} is the primary; clients were held for $((SECONDS - began)) s"
