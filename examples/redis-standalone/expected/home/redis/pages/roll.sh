#!/bin/sh
# Finishes a change to Redis pages in home after the apply.
# The apply itself replaces the pod, so this script only waits for the new server, which starts empty.
#
#   roll.sh               does whatever is left; after an interruption, run it again
#   roll.sh --plan        only shows what it would do; --dry-run does the same
#   roll.sh --apply DIR   also applies this Redis from the kustomization DIR, if the cluster lacks a part of this output
#
# HAGEN_WAIT is the longest wait for one step, in seconds (600).
# Exit status 0: Redis is as applied. 1: failed. 2: wrong usage. 3: refused.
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
kustomization=
while [ $# -gt 0 ]; do
  case $1 in
  --plan) dry_run=yes ;;
  --apply)
    [ -d "${2:-}" ] || misused '--apply needs the directory of a kustomization'
    kustomization=$2
    shift
    ;;
  *) misused "unknown argument $1" ;;
  esac
  shift
done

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

name=redis-pages
limit=${HAGEN_WAIT:-600}

workload=deployment/redis-pages
selector=app.kubernetes.io/component=cache,app.kubernetes.io/instance=redis-pages,app.kubernetes.io/name=redis,app.kubernetes.io/part-of=notes
rendered=329d783ed9

is_current() {
  applied=$(k get "$1" -o 'jsonpath={.metadata.annotations.hagen\.dev/rendered-digest}') || fail "cannot read $1"
  [ "$applied" = "$rendered" ]
}

# check_applied: an outdated copy of this output must not undo a later apply.
check_applied() {
  is_current "configmap/$name" || refuse 'the applied manifests have other settings than this script.' \
    'If this output is current, apply it and run this script again. Otherwise render the current blueprint.'
}

# complete_apply: delivers the changes that the API server has refused.
complete_apply() {
  if is_current "$workload"; then return 0; fi
  # An apply under another field manager would conflict.
  case " $(k get "$workload" -o 'jsonpath={.metadata.managedFields[*].manager}') " in
  *kustomize-controller* | *argocd*)
    say 'waiting until your GitOps tool has applied this output'
    k wait "$workload" --timeout="${limit}s" --for='jsonpath={.metadata.annotations.hagen\.dev/rendered-digest}'="$rendered"
    return
    ;;
  *' hagen '*) set -- --server-side --field-manager=hagen ;;
  *' kubectl-client-side-apply '*) set -- ;;
  *) set -- --server-side ;;
  esac
  check_applied
  if [ -n "$kustomization" ]; then k apply "$@" --kustomize "$kustomization" --selector "$selector"; fi
  is_current "$workload" || fail "not finished: $workload is not that of this output. Apply again, then run this script again."
}

# Servers from before a change of the topology or the persistence may have the only copy of their keys.
deployed=$(k get statefulsets,deployments --selector "$selector" -o name) || fail 'cannot list the workloads'
former=$(say "$deployed" | sed 's/\.apps//' | grep -Fvx "$workload" | tr '\n' ' ')
[ -z "${former% }" ] || refuse "these former servers still exist, and $workload does not have their keys: ${former% }." \
  'Apply the previous output to return to them, or delete them if you no longer need their keys.'

check_applied
if [ "$dry_run" = yes ]; then
  say "would wait for the rollout of $workload"
  exit 0
fi
complete_apply
k rollout status "$workload" --timeout="${limit}s"
say 'the pod is as applied'
