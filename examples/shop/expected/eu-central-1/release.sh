#!/bin/sh
# Releases shop in eu-central-1: it applies what the jobs need, then the jobs that services wait for, and then
# everything else. If such a job fails, the services keep their previous release. Run it again to repeat the job.
#
#   release.sh [--dry-run] [KUSTOMIZATION]
#
#   --dry-run       ask the API server whether it would accept everything, and change nothing
#   KUSTOMIZATION   a directory of yours that builds on the rendered one; default: the rendered one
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
[ $# -le 1 ] || misused 'expected at most one directory'
case ${1:-} in -*) misused "unknown argument $1" ;; esac
directory=${1-$(dirname "$0")/kubernetes}

fail() { echo "$*" >&2; exit 1; }
# Seconds for an apply or a deletion.
limit=1800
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
  ' sh "$kubectl_seconds" --namespace shop "$@" || kubectl_status=$?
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

# The empty --namespace lets the kustomization hold objects of other namespaces.
apply() { k apply --server-side --field-manager=hagen --validate=strict --kustomize "$directory" "$@" --namespace=; }
# conditions JOB: prints the conditions that hold, such as Complete or Failed.
conditions() { k get job "$1" --ignore-not-found --output='jsonpath={.status.conditions[?(@.status=="True")].type}'; }

# renew JOB: a Job can neither run again nor change, so one that has failed or differs makes room for a new one.
renew() {
  held=$(conditions "$1") || fail "cannot read job/$1"
  case $held in
  *Failed*) k delete job "$1" --cascade=foreground ;;
  *Complete*)
    case $(apply --dry-run=server --selector=hagen.dev/release-phase=jobs 2>&1) in
    *"\"$1\" is invalid"*'field is immutable'*) k delete job "$1" --cascade=foreground ;;
    esac
    ;;
  esac
}

# await JOB SERVICE SECONDS: waits for the Job, and then deletes those of earlier releases.
await() {
  echo "waiting for job/$1"
  end=$(($(date +%s) + $3 + 120))
  while [ "$(date +%s)" -lt "$end" ]; do
    case $(conditions "$1") in
    *Complete*)
      system=shop
      k delete job --selector="app.kubernetes.io/managed-by=hagen,app.kubernetes.io/part-of=$system,app.kubernetes.io/name=$2" --field-selector="metadata.name!=$1"
      return
      ;;
    *Failed*) break ;;
    esac
    sleep 2
  done
  echo "job/$1 has not succeeded, so the services keep their previous release. The end of its log:" >&2
  k logs "job/$1" --tail=30 >&2 || true
  exit 1
}

if [ "$dry_run" = yes ]; then
  apply --dry-run=server
  exit 0
fi
apply --selector='!'hagen.dev/after-jobs,hagen.dev/release-phase'!=jobs'
renew migrate-fcd37002
apply --selector=hagen.dev/release-phase=jobs
await migrate-fcd37002 migrate 600
apply
