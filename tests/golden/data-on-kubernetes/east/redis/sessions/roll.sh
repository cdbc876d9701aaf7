#!/bin/sh
# Finishes a change to the Redis Cluster sessions in east after the apply, while clients write. It grows the volumes, adds and
# removes shards and replicas, restarts the outdated pods one at a time, and restores the declared primaries (roles.md).
# It deletes the StatefulSet and the PVC of each node that it has removed.
#
#   roll.sh               does whatever is left; after an interruption, run it again
#   roll.sh --plan        only shows what it would do; --dry-run does the same
#   roll.sh --apply DIR   also applies this Redis from the kustomization DIR again, once the volumes have grown. The API
#                         server refuses a StatefulSet with a larger volume together with all its other changes.
#
# It needs reshard.sh beside it. HAGEN_WAIT is the longest wait for one step, in seconds (600).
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

say() { printf '%s\n' "$*"; }
fail() {
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}
refuse() {
  printf '%s: refused: %s\n' "${0##*/}" "$*" >&2
  exit 3
}

# The declared nodes: the name, and the digest in the annotations of its objects.
declared() {
  echo redis-sessions-0 47c7d49649
  echo redis-sessions-1 a08e067775
  echo redis-sessions-2 4bc9e9d72f
  echo redis-sessions-3 ea3680a660
  echo redis-sessions-4 fe986a96b3
  echo redis-sessions-5 efcfe1f326
}
declared_digest() { declared | awk -v name="$1" '$1 == name { print $2 }'; }
nodes=$(declared | cut -d ' ' -f 1)
first_node=$(declared | awk 'NR == 1 { print $1 }')
selector=app.kubernetes.io/component=cache,app.kubernetes.io/instance=redis-sessions,app.kubernetes.io/name=redis,app.kubernetes.io/part-of=store
size=20Gi
class=fast
limit=600
if [ -n "${HAGEN_WAIT:-}" ]; then limit=$HAGEN_WAIT; fi
reshard_script=$(dirname -- "$0")/reshard.sh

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

# await WHAT COMMAND…: retries until the command succeeds, for at most $limit seconds.
await() {
  what=$1
  shift
  since=$(date +%s)
  shown=$since
  until "$@" >/dev/null 2>&1; do
    now=$(date +%s)
    [ $((now - since)) -lt "$limit" ] || fail "waited ${limit}s until $what; stopped here. To see why, run" \
      kubectl --namespace store describe pods --selector "$selector"
    if [ $((now - shown)) -ge 20 ]; then
      say "waiting until $what"
      shown=$now
    fi
    sleep 1
  done
}

probe() { k exec "$1-0" -c redis -- sh /scripts/probe.sh "$2"; }
# The subshell lets a wait go on if the cluster does not answer.
is_ready() { (is_pod_ready "$1-0"); }
applied_script() { k get configmap redis-sessions-scripts -o "jsonpath={.data.$1\\.sh}"; }
rendered_digest() { k get "$1" "$2" -o 'jsonpath={.metadata.annotations.hagen\.dev/rendered-digest}'; }
layout_text() { sed -n '/^layout() {$/,/^}$/p'; }

# check_applied: an outdated copy of this script would remove the nodes that a later apply has added.
check_applied() {
  applied=$(applied_script bootstrap) || fail 'cannot read the applied scripts'
  advice='If this output is current, apply it and run this script again. Otherwise render the current blueprint.'
  applied_nodes=$(say "$applied" | layout_text | awk -F "'" 'NF > 3 { split($4, row, " "); print row[1] }')
  [ "$applied_nodes" = "$nodes" ] || refuse "the applied manifests declare other nodes than this script. $advice"
  applied=$(rendered_digest configmap "$first_node") || fail "cannot read the ConfigMap $first_node"
  case $applied in
  '' | "$(declared_digest "$first_node")") ;;
  *) refuse "the applied manifests have other settings than this script. $advice" ;;
  esac
}

# has_current_statefulsets: a custom template may have no digests.
has_current_statefulsets() {
  applied=$(rendered_digest configmap "$first_node") || return 1
  [ -n "$applied" ] || return 0
  for each in $nodes; do
    [ "$(rendered_digest statefulset "$each")" = "$(declared_digest "$each")" ] || return 1
  done
}
is_synced() { (check_applied) && has_current_statefulsets; }

# complete_apply: delivers the changes that the API server has refused together with a larger volume. It never applies the
# rendered files unasked, because that would remove your own patches.
complete_apply() {
  if is_synced 2>/dev/null; then return 0; fi
  # An apply under another field manager would conflict.
  case " $(k get statefulset "$first_node" -o 'jsonpath={.metadata.managedFields[*].manager}') " in
  *kustomize-controller* | *argocd*)
    await 'your GitOps tool has applied this output' is_synced
    return
    ;;
  *' hagen '*) set -- --server-side --field-manager=hagen ;;
  *' kubectl-client-side-apply '*) set -- ;;
  *) set -- --server-side ;;
  esac
  check_applied
  if [ -n "$kustomization" ]; then k apply "$@" --kustomize "$kustomization" --selector "$selector"; fi
  has_current_statefulsets || fail 'not finished: the StatefulSets are not those of this output. Apply again, then run this script again.'
}

# check_places: a pod that restarts in another zone cannot reach its volume, and a node cannot change its shard. A pod that
# is Pending does not count, so that a rollback can repair it.
check_places() {
  zone='metadata.labels.topology\.kubernetes\.io/zone'
  shard='metadata.labels.hagen\.dev/shard'
  wanted=$(k get statefulsets --selector "$selector" \
    -o "jsonpath={range .items[*]}{.metadata.name}-0 {.spec.template.$zone}/{.spec.template.$shard};{end}")
  running=$(k get pods --selector "$selector" --field-selector status.phase=Running \
    -o "jsonpath={range .items[*]}{.metadata.name} {.$zone}/{.$shard};{end}")
  moved=$(say "$wanted$running" | tr ';' '\n' | awk '
    ($1 in place) && place[$1] != $2 { printf " %s from %s to %s;", $1, $2, place[$1] }
    { place[$1] = $2 }')
  [ -z "$moved" ] || refuse "the apply moves pods to another zone/shard:$moved list the running nodes under \`layout\` in the blueprint, and apply again."
}

# in_first_pod SECONDS COMMAND…
in_first_pod() {
  pod_seconds=$1
  shift
  kubectl_within "$pod_seconds" exec -i "$first_node-0" -c redis -- "$@"
}

# end_lease: the script in the pod ends at its next step. If this call fails too, the lease expires within 30 s.
end_lease() { in_first_pod 10 rm -f "$directory/lease" </dev/null >/dev/null 2>&1 || true; }

# keep_lease PID: renews the lease every five seconds while that kubectl runs. kubectl does not notice that the pod's node has
# lost power, so this ends it once the lease has long expired.
keep_lease() {
  renewed=$(date +%s)
  while kill -0 "$1" 2>/dev/null; do
    sleep 1
    lease_age=$(($(date +%s) - renewed))
    [ "$lease_age" -ge 5 ] || continue
    if in_first_pod 10 touch "$directory/lease" </dev/null >/dev/null 2>&1; then
      renewed=$(date +%s)
    elif [ "$lease_age" -ge 45 ]; then
      kill "$1" 2>/dev/null || true
      fail "the pod $first_node-0 has not answered for ${lease_age}s. When it runs, run this script again."
    fi
  done
}

# has_finished: kubectl can exit with 0 when the pod's node loses power, so only the pod's own word counts.
has_finished() {
  # shellcheck disable=SC2016  # the pod expands the command
  [ "$(in_first_pod 60 sh -c 'cat "$0" && rm "$0"' "$directory.result" </dev/null 2>/dev/null)" = finished ]
}

# interrupt STATUS: ends this script together with the one in the pod.
interrupt() {
  kill "$remote" 2>/dev/null || true
  end_lease
  exit "$1"
}

# reshard OPTION…: runs reshard.sh in a pod. A mounted ConfigMap can be a minute old, so the pod gets fresh copies. The end of
# kubectl stops no process in the pod, so reshard.sh works only while this script renews its lease.
# shellcheck disable=SC2016  # the pod expands these variables
reshard() {
  await "$first_node runs" probe "$first_node" live
  directory=$(in_first_pod 60 sh -c 'cd "$(mktemp -d)" && cat >reshard.sh && pwd' <"$reshard_script") || return 1
  for script in bootstrap failback; do
    applied_script "$script" | in_first_pod 60 sh -c 'cat >"$0"' "$directory/$script.sh" || return 1
  done
  for leaving in $departing; do set -- "$@" --remove "$leaving"; done
  kubectl --namespace store exec "$first_node-0" -c redis -- \
    env "HAGEN_WAIT=$limit" "HAGEN_LEASE=$directory/lease" \
    sh -c 'trap "rm -r $0" EXIT; touch "$HAGEN_LEASE"; sh "$0/reshard.sh" "$@" && echo finished >"$0.result"' "$directory" "$@" &
  remote=$!
  trap 'interrupt 129' HUP
  trap 'interrupt 130' INT
  trap 'interrupt 143' TERM
  keep_lease "$remote"
  trap - HUP INT TERM
  remote_status=0
  wait "$remote" || remote_status=$?
  if [ "$remote_status" = 0 ] && ! has_finished; then
    say "the pod $first_node-0 has not confirmed that it has finished. When it runs, run this script again." >&2
    remote_status=1
  fi
  # kubectl may have lost its connection to a script that still runs.
  [ "$remote_status" = 0 ] || end_lease
  return "$remote_status"
}

# find_departing: sets `departing` to the nodes that have objects, but are not declared.
find_departing() {
  deployed=$(k get statefulsets,configmaps --selector "$selector" -o 'jsonpath={.items[*].metadata.labels.hagen\.dev/node}')
  departing=$(say "$deployed" | tr ' ' '\n' | sort -u | grep -Fvx "$nodes" || true)
}

# is_observed NODE: until the controller has seen a change, the status names the previous revision.
is_observed() {
  k get statefulset "$1" -o 'jsonpath={.metadata.generation} {.status.observedGeneration}' | awk '$1 == $2 { seen = 1 } END { exit !seen }'
}

# find_outdated: sets `outdated` to the nodes whose pods must restart. A pod that is missing starts with the new revision.
find_outdated() {
  outdated=
  for each in $nodes; do
    await "the controller has seen the StatefulSet $each" is_observed "$each"
    wanted=$(k get statefulset "$each" -o 'jsonpath={.status.updateRevision}')
    running=$(k get pod "$each-0" --ignore-not-found -o 'jsonpath={.metadata.labels.controller-revision-hash}')
    if [ "${running:-$wanted}" != "$wanted" ] || volume_needs_restart "$each-0"; then outdated="$outdated $each"; fi
  done
}

await_sync() {
  for each in $nodes; do await "$each is in sync" probe "$each" synced; done
}

# restart NODE: the pod hands its slots over before it stops (preStop).
restart() {
  say "$1 restarts"
  k delete pod "$1-0" --wait=true >/dev/null
  await "$1 runs" probe "$1" live
}

# has_append_only_file NODE: a node that restarts with that file newly switched on would start empty, so it writes the file first.
has_append_only_file() {
  # shellcheck disable=SC2016  # the pod expands the command
  k exec "$1-0" -c redis -- sh -c 'REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) timeout 3 redis-cli -p 6379 --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key config set appendonly yes && REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) timeout 3 redis-cli -p 6379 --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key info persistence' |
    awk '/^(aof_enabled:1|aof_rewrite_in_progress:0|aof_rewrite_scheduled:0|aof_last_bgrewrite_status:ok)/ { met++ } END { exit met != 4 }'
}

# restart_outdated: restarts the replicas before the primaries, and each node only while all nodes are in sync.
restart_outdated() {
  replicas=
  primaries=
  for node in $outdated; do
    await "$node has written its append-only file" has_append_only_file "$node"
    # A node that does not answer may be a primary.
    if [ "$(probe "$node" role)" = slave ]; then replicas="$replicas $node"; else primaries="$primaries $node"; fi
  done
  for node in $replicas $primaries; do
    await_sync
    restart "$node"
    await "$node is ready" is_ready "$node"
  done
  outdated=
}

# await_bootstrap_job: the Job of the apply adds nodes too. If it takes longer than a minute, reshard.sh tells why.
await_bootstrap_job() {
  active=$(k get job redis-sessions-bootstrap-4fa8e7f594 --ignore-not-found -o 'jsonpath={.status.active}')
  [ "${active:-0}" != 0 ] || return 0
  say 'waiting for the bootstrap Job'
  k wait --for=condition=Complete --timeout=60s job/redis-sessions-bootstrap-4fa8e7f594 >/dev/null 2>&1 || true
}

# has_no_own_data NODE: succeeds if the node has no key, or has never had a volume.
has_no_own_data() {
  phase=$(k get pvc "data-$1-0" --ignore-not-found -o 'jsonpath={.status.phase}') || fail "cannot read the PVC of $1"
  [ "${phase:-Pending}" != Pending ] || return 0
  # A node that the declared nodes do not know has not been drained. Slots begin at field 9.
  # shellcheck disable=SC2016  # the pod expands the command
  view=$(k exec "$1-0" -c redis -- sh -c 'REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) timeout 3 redis-cli -p 6379 --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key cluster nodes' 2>/dev/null) || return 1
  say "$view" | awk '$3 ~ /myself,master/ && NF > 8 { exit 1 }' || fail "$1 still has slots, so it stays"
  # shellcheck disable=SC2016
  keys=$(k exec "$1-0" -c redis -- sh -c 'REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) timeout 3 redis-cli -p 6379 --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key dbsize' 2>/dev/null) || return 1
  [ "$keys" = 0 ]
}

# delete_node NODE: the ConfigMap goes last, because it shows the next run that this node was not finished.
delete_node() {
  check_applied
  if has_no_own_data "$1"; then
    say "deleting $1 and its PVC"
    k delete pvc "data-$1-0" --ignore-not-found --wait=false >/dev/null
  else
    say "deleting $1. Its PVC data-$1-0 stays, because the node has not confirmed that it is unused: delete it before $1 returns."
  fi
  k delete statefulset "$1" --ignore-not-found --cascade=foreground --timeout="${limit}s" >/dev/null
  k delete configmap "$1" --ignore-not-found >/dev/null
}

# leftovers: prints the disruption budgets of removed shards, and the bootstrap Jobs of earlier applies.
leftovers() {
  objects=$(k get poddisruptionbudgets --selector "$selector" -o name && k get jobs --selector app.kubernetes.io/component=job,app.kubernetes.io/instance=redis-sessions,app.kubernetes.io/name=redis,app.kubernetes.io/part-of=store -o name) || return 1
  say "$objects" | awk -F- -v shards=3 -v current=job.batch/redis-sessions-bootstrap-4fa8e7f594 '
    /^poddisruptionbudget.*-shard-[0-9]+$/ && $NF >= shards || /^job.*-bootstrap-[0-9a-f]+$/ && $0 != current'
}

# --- 1. Check. Flux applies nothing until the volumes have grown, so the check of the apply may have to wait for step 2.
[ -r "$reshard_script" ] || refuse "$reshard_script is missing"
for node in $nodes; do volumes_check "$node" "$size" "$class"; done
[ -n "$volumes_steps" ] || check_applied
check_places
find_departing

if [ "$dry_run" = yes ]; then
  if [ -n "$volumes_steps" ]; then
    say "$volumes_steps" | sed 's/^/would /'
    if ! (check_applied) 2>/dev/null; then
      say 'would continue once this output is applied'
      exit 0
    fi
  fi
  has_current_statefulsets || say 'would restart the pods, after a second apply has changed the StatefulSets'
  find_outdated
  if [ -n "$outdated" ]; then say "behind:$outdated"; elif has_current_statefulsets; then say 'every pod is as applied'; fi
  for node in $departing; do say "would delete $node and its PVC, once it has left"; done
  leftovers | sed 's/^/would delete /'
  for node in $nodes; do
    probe "$node" live >/dev/null 2>&1 && continue
    say "$node does not run, so the layout was not checked"
    exit 0
  done
  reshard --dry-run || { status=$? && [ "$status" = 4 ]; } || exit "$status"
  exit 0
fi

# --- 2. Grow the volumes
if [ -n "$volumes_steps" ]; then
  for node in $nodes; do volumes_request "$node" "$size"; done
  for node in $nodes; do volumes_finish "$node" "$size"; done
fi
complete_apply
check_places

# --- 3. Restart the pods that an earlier change has broken, because every later step waits for all nodes
find_outdated
healthy=
for node in $outdated; do
  if is_pod_ready "$node-0"; then healthy="$healthy $node"; else restart "$node"; fi
done
outdated=$healthy
for node in $nodes; do await "$node runs" probe "$node" live; done
await_bootstrap_job

# --- 4. Move the slots before the restarts, which may lower the memory. Status 4 says that the move needs the new memory.
status=0
reshard || status=$?
if [ "$status" = 4 ] && [ -n "$outdated" ]; then
  restart_outdated
  reshard
elif [ "$status" != 0 ]; then
  exit "$status"
fi
for node in $departing; do delete_node "$node"; done

# --- 5. Restart the outdated pods, and restore the declared primaries
if [ -n "$outdated" ]; then
  restart_outdated
  reshard
fi

# --- 6. Clean up, and confirm the result
check_applied
unused=$(leftovers)
for object in $unused; do k delete "$object" --ignore-not-found; done
for node in $nodes; do
  await "$node is ready" is_ready "$node"
  volumes_verify "$node" "$size"
done
find_outdated
[ -z "$outdated" ] || fail "these nodes are still outdated:$outdated; run this script again"
say 'every pod is as applied, and has its declared role'
