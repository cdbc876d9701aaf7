#!/bin/sh
# Finishes a change to Redis jobs in home after the apply.
# It grows the volume, and restarts the pod if it is outdated. Clients get errors until the server has loaded its data again.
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

workload=statefulset/redis-jobs
selector=app.kubernetes.io/component=cache,app.kubernetes.io/instance=redis-jobs,app.kubernetes.io/name=redis,app.kubernetes.io/part-of=notes
rendered=2548881ce3

is_current() {
  applied=$(k get "$1" -o 'jsonpath={.metadata.annotations.hagen\.dev/rendered-digest}') || fail "cannot read $1"
  [ "$applied" = "$rendered" ]
}

# check_applied: an outdated copy of this output must not undo a later apply.
check_applied() {
  is_current "configmap/$name" || refuse 'the applied manifests have other settings than this script.' \
    'If this output is current, apply it and run this script again. Otherwise render the current blueprint.'
}

# complete_apply: delivers the changes that the API server has refused together with a larger volume.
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

size=2560Mi
class=''
memory=536870912

# Growing the volumes of a StatefulSet. The API server refuses any change to a claim template, so these functions expand
# the PVCs and then replace the StatefulSet while its pods keep running. Each function may be repeated.

# How long the storage provider may take, and how long a node gets to grow a file system that is in use, in seconds.
volumes_timeout=900
volumes_online_timeout=150

# is_smaller QUANTITY QUANTITY: compares two sizes such as 1536Mi and 2Gi.
is_smaller() {
    awk -v left="$1" -v right="$2" '
        function bytes(quantity) {
            if (!match(quantity, /[mkKMGTPE]i?$/)) return quantity + 0
            number = substr(quantity, 1, RSTART - 1)
            unit = substr(quantity, RSTART, 1)
            if (unit == "m") return number / 1000
            return number * (RLENGTH == 2 ? 1024 : 1000) ^ index("KMGTPE", toupper(unit))
        }
        BEGIN { exit !(bytes(left) < bytes(right)) }'
}

# volumes_read_set STATEFULSET: reads its number of pods and its claim template. The values are empty if it is absent.
volumes_read_set() {
    volumes_spec='.spec.volumeClaimTemplates[?(@.metadata.name=="data")].spec'
    volumes_line=$(k get statefulset "$1" --ignore-not-found \
        --output="jsonpath={.spec.replicas}|{$volumes_spec.resources.requests.storage}|{$volumes_spec.storageClassName}") ||
        fail "cannot read the StatefulSet $1"
    IFS='|' read -r volumes_replicas volumes_set_size volumes_set_class <<LINE
$volumes_line
LINE
    volumes_claims=$(awk -v set="$1" -v count="${volumes_replicas:-0}" \
        'BEGIN { for (i = 0; i < count; i++) print "data-" set "-" i }')
}

# volumes_read_claim PVC: reads its sizes, class and conditions. The values are empty if it is absent.
volumes_read_claim() {
    volumes_fields='{.spec.resources.requests.storage}|{.status.capacity.storage}|{.spec.storageClassName}'
    volumes_line=$(k get pvc "$1" --ignore-not-found \
        --output="jsonpath=$volumes_fields|{.status.conditions[?(@.status==\"True\")].type}") || fail "cannot read the PVC $1"
    IFS='|' read -r volumes_requested volumes_capacity volumes_class volumes_conditions <<LINE
$volumes_line
LINE
}

# volumes_check STATEFULSET SIZE CLASS: refuses a change that cannot work, and changes nothing. CLASS may be empty.
# Adds a line to `volumes_steps` for everything that is left to do.
volumes_steps=
volumes_check() {
    volumes_record=$(k get configmap "$1-replacement" --ignore-not-found --output=name) || fail 'cannot read ConfigMaps'
    [ -z "$volumes_record" ] || volumes_add_step "finish the interrupted replacement of the StatefulSet $1"

    volumes_read_set "$1"
    [ -n "$volumes_set_size" ] || return 0
    if [ "$volumes_set_class" != "$3" ]; then
        refuse "$1 has the storage class ${volumes_set_class:-(default)}, and this output has ${3:-(default)}." \
            'A volume cannot change its class: set the deployed storage.class in the blueprint, and render again.'
    fi
    if is_smaller "$2" "$volumes_set_size"; then
        refuse "$1 has volumes of $volumes_set_size, and this output has $2. A volume cannot shrink:" \
            "use the current output, or set storage.size to $volumes_set_size in the blueprint and render again."
    fi

    for volumes_claim in $volumes_claims; do
        volumes_check_claim "$volumes_claim" "$2"
    done
    if is_smaller "$volumes_set_size" "$2"; then
        volumes_add_step "replace the StatefulSet $1 with a copy that has volumes of $2; its pods keep running"
    fi
}

volumes_add_step() {
    volumes_steps="${volumes_steps:+$volumes_steps
}$1"
}

# volumes_check_claim PVC SIZE
volumes_check_claim() {
    volumes_read_claim "$1"
    [ -n "$volumes_requested" ] || return 0
    if is_smaller "$volumes_requested" "$2"; then
        # In a dry run, the API server checks the StorageClass, the quota and the caller's rights.
        volumes_answer=$(volumes_patch_claim "$1" "$2" --dry-run=server 2>&1) ||
            refuse "the PVC $1 cannot grow to $2. It must be bound, fit the quota, and its StorageClass" \
                "${volumes_class:-(none)} must have allowVolumeExpansion: true. The API server says: $volumes_answer"
        volumes_add_step "grow the PVC $1 from $volumes_requested to $2"
    elif volumes_claim_is_below "$2"; then
        volumes_add_step "wait until the PVC $1 has grown from $volumes_capacity to $2"
    fi
}

# volumes_claim_is_below SIZE: whether the PVC that was read last has a smaller volume. A new PVC has no volume yet.
volumes_claim_is_below() { [ -n "$volumes_capacity" ] && is_smaller "$volumes_capacity" "$1"; }

# volumes_patch_claim PVC SIZE DRY_RUN_OPTION
volumes_patch_claim() {
    k patch pvc "$1" "$3" --type=json \
        --patch='[{"op": "replace", "path": "/spec/resources/requests/storage", "value": "'"$2"'"}]'
}

# volumes_request STATEFULSET SIZE: asks for the new size. A PVC that someone has made larger stays as it is.
volumes_request() {
    volumes_finish_replacement "$1"
    volumes_read_set "$1"
    for volumes_claim in $volumes_claims; do
        volumes_read_claim "$volumes_claim"
        if [ -n "$volumes_requested" ] && is_smaller "$volumes_requested" "$2"; then
            say "growing the PVC $volumes_claim from $volumes_requested to $2"
            volumes_patch_claim "$volumes_claim" "$2" --dry-run=none >/dev/null || fail "cannot grow the PVC $volumes_claim"
        fi
    done
    volumes_since=$(date +%s)
}

# volumes_finish STATEFULSET SIZE: waits for the volumes after `volumes_request`, and then replaces the StatefulSet.
# In this order, the previous output can still be applied if the provider cannot deliver the size.
volumes_finish() {
    volumes_read_set "$1"
    for volumes_claim in $volumes_claims; do
        volumes_await_claim "$volumes_claim" "$2"
    done
    if [ -n "$volumes_set_size" ] && is_smaller "$volumes_set_size" "$2"; then
        volumes_replace_set "$1" "$2"
    fi
}

# volumes_await_claim PVC SIZE: returns when the PVC has the size, or lacks only a restart of its pod.
volumes_await_claim() {
    volumes_polls=0
    while volumes_read_claim "$1" && volumes_claim_is_below "$2"; do
        volumes_waited=$(($(date +%s) - volumes_since))
        # Volumes that grow online have this condition too, until the kubelet next looks at the pod.
        if [ "$volumes_waited" -ge "$volumes_online_timeout" ] && volume_needs_restart "${1#data-}"; then
            say "the file system of $1 grows when its pod restarts"
            return 0
        fi
        if [ "$volumes_waited" -ge "$volumes_timeout" ]; then
            fail "the PVC $1 still has $volumes_capacity after $volumes_waited s." \
                'Find the cause with kubectl describe pvc, and run this script again.'
        fi
        if [ $((volumes_polls % 10)) = 0 ]; then
            say "waiting for the PVC $1, which has $volumes_capacity${volumes_conditions:+ ($volumes_conditions)}"
        fi
        volumes_polls=$((volumes_polls + 1))
        sleep 2
    done
}

# volume_needs_restart POD: whether its volume has grown, but its file system has not.
volume_needs_restart() {
    volumes_read_claim "data-$1"
    case $volumes_conditions in
        *FileSystemResizePending*) return 0 ;;
        *) return 1 ;;
    esac
}

# volumes_verify STATEFULSET SIZE: fails unless every volume has the size.
volumes_verify() {
    volumes_read_set "$1"
    for volumes_claim in $volumes_claims; do
        volumes_read_claim "$volumes_claim"
        if is_smaller "${volumes_capacity:-0}" "$2"; then
            fail "the PVC $volumes_claim has ${volumes_capacity:-no volume} instead of $2." \
                'Check it with kubectl describe pvc, and run this script again.'
        fi
    done
}

# volumes_replace_set STATEFULSET SIZE: copies the live object, because the rendered one lacks your own patches.
volumes_replace_set() {
    say "replacing the StatefulSet $1; its pods keep running"
    volumes_live=$(k get statefulset "$1" --show-managed-fields --output=json) || fail "cannot read the StatefulSet $1"
    volumes_index=$(volumes_field "$volumes_live" '{.spec.volumeClaimTemplates[*].metadata.name}' |
        awk '{ for (i = 1; i <= NF; i++) if ($i == "data") print i - 1 }')
    volumes_copy=$(printf '%s\n' "$volumes_live" | k patch --local --filename=- --show-managed-fields --output=json --type=json --patch='[
        {"op": "replace", "path": "/spec/volumeClaimTemplates/'"$volumes_index"'/spec/resources/requests/storage", "value": "'"$2"'"},
        {"op": "remove", "path": "/metadata/resourceVersion"},
        {"op": "remove", "path": "/status"}]') || fail "cannot copy the StatefulSet $1"

    # The API server checks rights and admission policies before it notices that the name is taken.
    volumes_answer=$(printf '%s\n' "$volumes_copy" | k create --dry-run=server --filename=- 2>&1) || true
    case $volumes_answer in
        *AlreadyExists*) ;;
        *) fail "the StatefulSet $1 stays as it is, because it could not be created again: $volumes_answer" ;;
    esac

    # The copy is saved in the cluster first, so that anyone can continue if this run ends after the deletion.
    printf '%s\n' "$volumes_copy" | k create configmap "$1-replacement" --from-file=statefulset=/dev/stdin >/dev/null ||
        fail "cannot save a copy of the StatefulSet $1"
    k delete statefulset "$1" --cascade=orphan --wait=false >/dev/null || fail "cannot delete the StatefulSet $1"
    volumes_finish_replacement "$1"
}

# volumes_field JSON JSONPATH: prints fields of an object without asking the API server.
volumes_field() {
    printf '%s\n' "$1" | k patch --local --filename=- --type=merge --patch='{}' --output="jsonpath=$2"
}

# volumes_finish_replacement STATEFULSET: creates it from its saved copy, if there is one and the original is deleted.
volumes_finish_replacement() {
    volumes_copy=$(k get configmap "$1-replacement" --ignore-not-found --output='jsonpath={.data.statefulset}') ||
        fail 'cannot read ConfigMaps'
    [ -n "$volumes_copy" ] || return 0

    # The original stays until the garbage collector has released its pods.
    volumes_deadline=$(($(date +%s) + volumes_timeout))
    while :; do
        volumes_line=$(k get statefulset "$1" --ignore-not-found --output='jsonpath=deleted={.metadata.deletionTimestamp}') ||
            fail "cannot read the StatefulSet $1; run this script again"
        [ -n "${volumes_line#deleted=}" ] || break
        [ "$(date +%s)" -lt "$volumes_deadline" ] || fail "the StatefulSet $1 is still being deleted; check its finalizers"
        sleep 1
    done
    if [ -z "$volumes_line" ]; then
        printf '%s\n' "$volumes_copy" | k create --field-manager=hagen-roll --filename=- >/dev/null ||
            fail "cannot create the StatefulSet $1. Its pods keep running; run this script again."
    fi

    volumes_line=$(k get statefulset "$1" --output='jsonpath={.metadata.uid} {.metadata.managedFields[*].manager}') ||
        fail "cannot read the StatefulSet $1; run this script again"
    case "$volumes_line " in
        "$(volumes_field "$volumes_copy" '{.metadata.uid}') "*) ;; # The original was never deleted.
        *' hagen-roll '*) volumes_restore_owners "$1" ;;
        *) say "the StatefulSet $1 exists again. If an apply has created it, repeat any edit that you had made by hand." ;;
    esac
    k delete configmap "$1-replacement" >/dev/null || fail "cannot delete the ConfigMap $1-replacement"
}

# volumes_restore_owners STATEFULSET: the creator of an object owns all its fields, so the next apply would conflict.
volumes_restore_owners() {
    volumes_owners=$(volumes_field "$volumes_copy" '{.metadata.managedFields}') || fail "cannot read the copy of $1"
    # One empty entry clears the list.
    [ -n "$volumes_owners" ] || volumes_owners='[{}]'
    k patch statefulset "$1" --type=json \
        --patch='[{"op": "replace", "path": "/metadata/managedFields", "value": '"$volumes_owners"'}]' >/dev/null ||
        fail "cannot restore the field managers of the StatefulSet $1; run this script again"
}

# is_observed: until the controller has seen a change, the status names the previous revision.
is_observed() {
  k get "$workload" -o 'jsonpath={.metadata.generation} {.status.observedGeneration}' | awk '$1 == $2 { seen = 1 } END { exit !seen }'
}

# is_outdated: a pod that is missing starts with the new revision.
is_outdated() {
  await 'the controller has seen the StatefulSet' is_observed
  wanted=$(k get "$workload" -o 'jsonpath={.status.updateRevision}') || fail "cannot read $workload"
  running=$(k get pod "$name-0" --ignore-not-found -o 'jsonpath={.metadata.labels.controller-revision-hash}') || fail 'cannot read the pod'
  [ "${running:-$wanted}" != "$wanted" ] || volume_needs_restart "$name-0"
}

# check_memory: the new pod loads all keys before it evicts any. If they need much more than its lower limit, the container
# would run out of memory at every start.
check_memory() {
  is_pod_ready "$name-0" || return 0
  usage=$(ask info memory) || fail "$name-0 does not answer"
  needed=$(say "$usage" | tr -d '\r' | awk -F : -v memory="$memory" '
    { info[$1] = $2 }
    END {
      bytes = info["used_memory"] - info["mem_clients_normal"] - info["mem_aof_buffer"]
      if (info["maxmemory"] + 0 > memory && bytes > memory * 5 / 4) printf "%.0f", bytes / 1048576
    }')
  [ -z "$needed" ] || refuse "the keys need about $needed MiB, and the new pod has $((memory / 1048576)) MiB, so it may not start." \
    "Raise \`memory\` and apply again before a drain restarts the pod. If you need fewer keys, delete them and run this script again."
}

# save_data: only the server's answer counts, because kubectl can exit with 0 if its stream breaks.
save_data() {
  say "waiting until $name-0 has saved its data"
  [ "$(kubectl_within $((60 + limit)) exec "$name-0" -c redis -- timeout "$limit" sh /scripts/cli.sh save)" = OK ]
}

# --- 1. Check. Flux applies nothing until the volume has grown, so the check of the apply may have to wait for step 2.
volumes_check "$name" "$size" "$class"
[ -n "$volumes_steps" ] || check_applied
check_memory
if [ "$dry_run" = yes ]; then
  [ -z "$volumes_steps" ] || say "$volumes_steps" | sed 's/^/would /'
  if ! is_current "$workload" || is_outdated; then say "would restart $name-0"; else say 'the pod is as applied'; fi
  exit 0
fi

# --- 2. Grow the volume
if [ -n "$volumes_steps" ]; then
  volumes_request "$name" "$size"
  volumes_finish "$name" "$size"
fi
complete_apply

# --- 3. Restart the pod. The server writes its data to the volume before it stops.
if is_outdated; then
  if is_pod_ready "$name-0"; then
    persistence=$(ask info persistence) || fail "$name-0 does not answer"
    case $persistence in
    *_status:err*) save_data || refuse 'the server cannot write to its volume, so a restart would lose data. See its log.' ;;
    esac
  fi
  say "$name-0 restarts"
  k delete pod "$name-0" --timeout="${limit}s" >/dev/null
fi
await "$name-0 is ready" is_ready
volumes_verify "$name" "$size"
if is_outdated; then fail "$name-0 is still outdated; run this script again"; fi
say 'the pod is as applied'
