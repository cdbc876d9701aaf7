#!/bin/sh
# Makes the running pods of Redis pages follow the users file in their Secret, for the users `app` and `default`. Run it
# after you have updated that Secret and applied this output. It restarts nothing, closes no connection and removes no password.
#
#   load-users.sh   you can run it again at any time
#   --dry-run       says what it would do, and changes nothing
#
# A pod sees a changed Secret after a minute or two. HAGEN_WAIT is the longest wait for one pod, in seconds (180).
# Exit status 0: every pod has the rules. 1: failed. 2: wrong usage.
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

[ $# -eq 0 ] || misused "unknown argument $1"
rules='~* &* +@all -@admin -@dangerous +client|list +info'
limit=${HAGEN_WAIT:-180}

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

fail() {
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}

# load POD: retries until the pod has the new files.
load() {
  since=$(date +%s)
  shown=
  until said=$(k exec "$1" -c redis -- sh /scripts/users.sh "$rules" 2>&1); do
    [ "$said" = "$shown" ] || printf 'waiting for %s: %s\n' "$1" "$said" | head -n 1
    shown=$said
    [ $(($(date +%s) - since)) -lt "$limit" ] || return 1
    sleep 3
  done
}

would "give the users app and default these rules in every pod: $rules"
# A pod that does not run reads the file when it starts.
pods=$(k get pods --selector app.kubernetes.io/component=cache,app.kubernetes.io/instance=redis-pages,app.kubernetes.io/name=redis,app.kubernetes.io/part-of=notes --field-selector status.phase=Running -o name)
[ -n "$pods" ] || fail 'no pod of this Redis runs'
for pod in $pods; do
  load "$pod" || fail "waited ${limit}s for $pod. Correct the fault above, and run this script again."
  echo "$pod has the rules"
done
