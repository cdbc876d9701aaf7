#!/usr/bin/env bash
# Finishes a change to cluster main in east. Run it after you have applied this output.
#
# It grows the volumes, waits for the dynamic settings, and reloads patroni.yml. It then restarts the members that need it:
# one replica at a time, and the leader after a switchover. Last, it deletes the PVCs of removed members, if the leader has
# all their data. Each step follows from the state of the cluster, so run it again to continue after an interruption.
#
#   --dry-run              says what it would do, and changes nothing
#   --all                  also replaces the pods that are up to date, so that they read new passwords
#   --overwrite-settings   also resets the dynamic settings that were changed by hand
#   --apply DIRECTORY      applies this cluster's objects from your kustomization once the volumes have grown. The API server
#                          refuses a StatefulSet with a larger volume, and with it any other change, such as a new image.
#   --timeout SECONDS      how long one step may take; default: 900
#
# Exit status 0: the cluster runs as rendered. 1: failed or unfinished. 2: wrong usage. 3: refused, and nothing was changed.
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

replace_all=no
settings_options=()
kustomization=
timeout=900
while [ $# -gt 0 ]; do
    case $1 in
        --all) replace_all=yes ;;
        --overwrite-settings) settings_options=(--overwrite) ;;
        --apply)
            [ -d "${2:-}" ] || misused '--apply needs a directory'
            kustomization=$2
            shift ;;
        --timeout)
            [[ ${2:-} =~ ^[1-9][0-9]{0,6}$ ]] || misused '--timeout needs a number of seconds'
            timeout=$2
            shift ;;
        *) misused "unknown argument $1" ;;
    esac
    shift
done

object=postgres-main
selector=app.kubernetes.io/component=database,app.kubernetes.io/instance=postgres-main,app.kubernetes.io/name=postgres,app.kubernetes.io/part-of=store
pods=(postgres-main-0 postgres-main-1 postgres-main-2 )
member_count=3
config_map=postgres-main-config
version=16
bin=/usr/lib/postgresql/16/bin
# The arguments of the program that reads a member.
member_arguments=(https://127.0.0.1:8008 "$bin" /var/lib/postgresql/16/main /run/postgresql 5432)

has_changed=no
say() { printf '%s\n' "$*"; }
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() {
    [ "$has_changed" = no ] || fail "not finished: $*"
    printf '%s: refused: %s\n' "${0##*/}" "$*" >&2
    exit 3
}
context=()
limit=$timeout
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

# long_exec ARGUMENT...: kubectl exec, for a command that may take a whole step.
long_exec() { kubectl_within $((60 + timeout)) exec "$@"; }
ctl() { long_exec "$1" --container=patroni -- "${stop_after[@]}" $((30 + timeout)) patronictl "${@:2}"; }

# This runs on the caller's host, which may have an old bash.
[ "${BASH_VERSINFO[0]}" -gt 4 ] || [ "${BASH_VERSINFO[0]}.${BASH_VERSINFO[1]}" = 4.4 ] || fail "this is bash $BASH_VERSION; 4.4 or newer is needed"
command -v kubectl >/dev/null || fail 'kubectl is not installed'
# The kubectl command as text, for messages that you can paste.
printf -v pasted '%q ' kubectl "${context[@]}" --namespace store

main() {
    # Volumes come first. Flux applies nothing until they have grown, and a member with a full disk cannot become healthy.
    each_set volumes_check
    if [ -n "$volumes_steps" ]; then grow_volumes; fi

    require_applied
    await 'the StatefulSet controller' has_current_revision
    observe
    require_rollable
    require_etcd_membership
    if [ "$dry_run" = yes ]; then describe_steps; fi
    require_usable_image

    has_changed=yes
    # The mark is on the pods, so that an interrupted run continues without --all.
    [ "$replace_all" = no ] || k annotate pods "${pods[@]}" --overwrite hagen.dev/replace=yes >/dev/null
    await 'the removed members to stop' removed_pods_are_gone
    roll_etcd
    await 'a healthy cluster' is_healthy_or_repair
    # The first check has skipped the members that were not ready.
    require_same_connections
    await 'the dynamic settings' merge_settings
    reload_members
    # A switchover needs routers that know every member, and pools that stay.
    await_deployments
    restart_members
    delete_removed_volumes

    each_set volumes_verify
    say "done: every member runs as rendered, and $leader is the leader"
}

# each_set FUNCTION: calls it with the name, volume size and storage class of each StatefulSet.
each_set() {
    "$1" "$object" 500Gi fast
    "$1" postgres-main-etcd 8Gi fast
}

# await WHAT COMMAND...: repeats the command until it succeeds. The command explains a failure in `obstacle`.
await() {
    local what=$1 began=$SECONDS reported=$((SECONDS - 15))
    shift
    obstacle=
    until "$@"; do
        if [ $((SECONDS - began)) -ge "$timeout" ]; then
            fail "waited $timeout s for $what: $obstacle. Correct the cause or apply the previous output, and run roll.sh again."
        fi
        if [ $((SECONDS - reported)) -ge 15 ]; then
            say "waiting for $what: $obstacle"
            reported=$SECONDS
        fi
        sleep 3
    done
}

# What the apply has delivered: the objects, the dynamic settings and patroni.yml.

grow_volumes() {
    local steps manager
    mapfile -t steps <<<"$volumes_steps"
    would "${steps[@]}" 'check that this output is applied, and restart the members that need it'

    has_changed=yes
    volumes_timeout=$timeout
    [ "$volumes_online_timeout" -le "$timeout" ] || volumes_online_timeout=$timeout
    each_set volumes_request
    each_set volumes_finish
    if is_applied; then return 0; fi

    # This script does not apply the rendered files unasked, because that would remove your own patches.
    manager=$(applier)
    if [ "$manager" = gitops ]; then
        await 'the next sync of your GitOps tool' is_applied
    elif [ -n "$kustomization" ]; then
        apply_cluster "$manager"
    else
        fail "not finished: the volumes have grown, but $obstacle." \
            "The API server now accepts the apply: repeat it, and run $0 again."
    fi
}

# Prints who applies the StatefulSet. An apply under another field manager would conflict.
applier() {
    local managers
    managers=$(k get statefulset "$object" --output='jsonpath={.metadata.managedFields[*].manager}') ||
        fail "cannot read the StatefulSet $object"
    case " $managers " in
        *kustomize-controller* | *argocd*) say gitops ;;
        *' hagen '*) say hagen ;;
        *' kubectl-client-side-apply '*) say client-side ;;
        *) say kubectl ;;
    esac
}

# apply_cluster MANAGER: applies only this cluster's objects, because services may have to wait for the jobs of a release.
apply_cluster() {
    local manager=$1 options=()
    [ "$manager" = client-side ] || options=(--server-side "--field-manager=$manager")
    # The empty --namespace lets the kustomization hold objects of other namespaces.
    k apply "${options[@]}" --kustomize "$kustomization" --selector="app.kubernetes.io/instance=$object" --namespace= ||
        fail "cannot apply $kustomization"
}

# has_digest KIND NAME DIGEST: the annotation names the output that an object came from, whatever your patches change.
has_digest() {
    local found
    found=$(k get "$1" "$2" --ignore-not-found --output='jsonpath={.metadata.annotations.hagen\.dev/rendered-digest}') ||
        fail "cannot read the $1 $2"
    obstacle="the $1 $2 in the cluster is not from this output"
    [ "$found" = "$3" ]
}

is_applied() {
    has_digest StatefulSet postgres-main-etcd 404494ae46dacb83 || return 1
    has_digest StatefulSet "$object" c1e9beeb022729f7 && has_digest ConfigMap "$config_map" 01bf5e34e971d4ab
}

require_applied() {
    is_applied || refuse "$obstacle. Apply this output first. If it is outdated, run the roll.sh of the current output."
}

# Sets `revision`. Just after an apply, the status still has the previous revision, and every pod would seem up to date.
has_current_revision() {
    local found generation observed
    found=$(k get statefulset "$object" \
        --output='jsonpath={.metadata.generation}|{.status.observedGeneration}|{.status.updateRevision}') ||
        fail "cannot read the StatefulSet $object"
    IFS='|' read -r generation observed revision <<<"$found"
    obstacle='it has not seen the last apply'
    [ "$generation" = "$observed" ]
}

applied_patroni_yml() { k get configmap "$config_map" --output='jsonpath={.data.patroni\.yml}'; }

# merge_settings [OPTION]: the Deployment merges them by itself too, but only this call shows that it has finished.
merge_settings() {
    local status=0
    obstacle=$(applied_patroni_yml | long_exec --stdin deployment/postgres-main-settings -- \
        "${stop_after[@]}" $((30 + timeout)) /opt/hagen/settings.sh --config - "${settings_options[@]}" "$@" 2>&1) || status=$?
    case $status in
        0) [ -z "$obstacle" ] || say "$obstacle" ;;
        3) refuse "a setting is rejected: $obstacle" ;;
        *) return 1 ;;
    esac
}

# Patroni does not tell which patroni.yml it has read, so every run reloads it. A reload closes no connection.
reload_members() {
    local pod checksum
    checksum=$(applied_patroni_yml | cksum) || fail "cannot read the ConfigMap $config_map"
    say 'reloading patroni.yml'
    for pod in "${pods[@]}"; do
        await "patroni.yml in $pod" reload_member "$pod" "$checksum"
    done
    # Patroni reloads at the start of its next loop, and only then knows whether PostgreSQL must restart.
    sleep $((${member[$leader,loop_wait]} + 2))
    for pod in "${pods[@]}"; do
        ask "$pod" await-settings || fail "$pod has not loaded the dynamic settings"
    done
}

# reload_member POD CHECKSUM
reload_member() {
    if [ "$(k exec "$1" --container=patroni -- cat /etc/patroni/patroni.yml | cksum)" != "$2" ]; then
        obstacle='the kubelet has not updated the file'
        # Any change to a pod makes the kubelet update its files now, instead of within two minutes.
        k annotate pod "$1" --overwrite "hagen.dev/refreshed=$(date +%s)" >/dev/null
        return 1
    fi
    obstacle=$(ask "$1" reload 2>&1)
}

await_deployments() {
    local deployment deployments=(postgres-main-settings postgres-main-router postgres-main-pool )
    for deployment in "${deployments[@]}"; do
        k rollout status "deployment/$deployment" --timeout="${timeout}s" || fail "the Deployment $deployment is not ready"
    done
}

# The state of the members, and what counts as healthy.

# ask POD COMMAND...: runs the Python program at the end of this file in a member.
# The program has its own limits, and ends before kubectl does. `other_context` leads to a member of another region.
other_context=()
ask() {
    local seconds=90
    case $2 in
        await-settings) seconds=240 ;;
        # The checkpoint and the restart may each take a whole step.
        restart) seconds=$((90 + 2 * timeout)) ;;
    esac
    kubectl_within "$seconds" exec "$1" "${other_context[@]}" --container=patroni -- \
        python3 -c "$member_program" "${member_arguments[@]}" "${@:2}"
}

# Sets `leader`, and `member[POD,FACT]` to what Kubernetes and each member's own Patroni report. Unknown facts are unset.
declare -A member
observe() {
    local pod facts
    local patroni='.status.containerStatuses[?(@.name=="patroni")]'
    member=()
    facts=$(k get pods,pvc --selector="$selector" --output="jsonpath={range .items[*]}
        object {.metadata.name}
        revision {.metadata.labels.controller-revision-hash}
        replace {.metadata.annotations.hagen\.dev/replace}
        deleted {.metadata.deletionTimestamp}
        node {.spec.nodeName}
        image {.spec.containers[?(@.name==\"patroni\")].image}
        ready {.status.conditions[?(@.type==\"Ready\")].status}
        patroni_ready {$patroni.ready}
        resize_pending {.status.conditions[?(@.type==\"FileSystemResizePending\")].status}
        waiting {.status.conditions[?(@.type==\"PodScheduled\")].message}{.status.containerStatuses[*].state.waiting.reason}{end}") ||
        fail 'cannot read the pods'
    read_facts '' "$facts"

    leader=
    for pod in "${pods[@]}"; do
        facts=$(ask "$pod" status 2>/dev/null) || true
        read_facts "$pod" "$facts"
        if has "$pod" leads; then leader=$pod; fi
    done
}

# read_facts OWNER LINES: each line is a fact and its value. The line "object NAME" begins the facts of another owner.
read_facts() {
    local owner=$1 fact value
    while read -r fact value; do
        if [ "$fact" = object ]; then
            owner=$value
        elif [ -n "$value" ]; then
            member[$owner,$fact]=$value
        fi
    done <<<"$2"
}

# has POD FACT
has() { [ -n "${member[$1,$2]:-}" ]; }

needs_new_pod() {
    has "$1" revision || return 1
    [ "${member[$1,revision]}" != "$revision" ] || has "$1" replace || [ "${member[data-$1,resize_pending]:-}" = True ]
}

# Whether the cluster can spare one member: it has a leader, and every replica streams and has caught up.
is_healthy() {
    local pod synchronous=0
    for pod in "${pods[@]}"; do
        is_running "$pod" || return 1
    done
    obstacle='there is no leader'
    [ -n "$leader" ] || return 1

    for pod in "${pods[@]}"; do
        [ "$pod" != "$leader" ] || continue
        obstacle="$pod does not stream from $leader"
        streams "$pod" || return 1
        obstacle="$pod has not caught up with $leader"
        has "$pod" caught_up || return 1
        if has "$pod" synchronous; then synchronous=$((synchronous + 1)); fi
    done

    # Without a synchronous standby, no member could take over from the leader.
    obstacle='Patroni has not chosen its synchronous standbys'
    [ "$synchronous" -ge "${member[$leader,synchronous_count]:-0}" ] || [ "$synchronous" = $((member_count - 1)) ]
}

is_running() {
    if ! has "$1" revision || has "$1" deleted; then
        obstacle="the pod $1 is being replaced"
    elif ! has "$1" state; then
        obstacle="Patroni does not answer in $1${member[$1,waiting]:+ (${member[$1,waiting]})}"
    elif [ "${member[$1,state]}" != running ]; then
        obstacle="PostgreSQL in $1 has the state \"${member[$1,state]}\""
    elif ! has "$1" complete; then
        obstacle="$1 cannot read the consensus store or its own data"
    # An outdated pod may have a broken sidecar, which only its replacement repairs.
    elif [ "${member[$1,ready]:-}" != True ] && ! needs_new_pod "$1"; then
        obstacle="the pod $1 is not ready${member[$1,waiting]:+ (${member[$1,waiting]})}"
    else
        return 0
    fi
    return 1
}

# streams POD: whether the leader sends WAL to it.
streams() { has "$1" name && [[ " ${member[$leader,followers]:-} " == *" ${member[$1,name]} "* ]]; }

# Patroni gets 30 s to heal the cluster by itself before each attempt to repair it.
unhealthy_since=
is_healthy_or_repair() {
    has_current_revision || return 1
    observe
    # A member may not have answered when the run began.
    require_unpaused
    require_same_version
    if is_healthy; then
        unhealthy_since=
        return 0
    fi

    local reason=$obstacle
    if [ $((SECONDS - ${unhealthy_since:=$SECONDS})) -ge 30 ]; then
        require_applied
        promote_after_removal || replace_broken_pod || rebuild_stranded_replica || true
        unhealthy_since=$SECONDS
    fi
    obstacle=$reason
    return 1
}

# Replaces one outdated pod that serves nobody. After a rollback, this is the pod that the bad change has broken.
replace_broken_pod() {
    local pod broken=
    for pod in "${pods[@]}"; do
        if ! needs_new_pod "$pod"; then
            # The current revision may be the broken one, so it must not spread.
            has "$pod" state || return 1
        elif is_broken "$pod"; then
            broken=$pod
        fi
    done
    [ -n "$broken" ] || return 1
    say "$broken is outdated and does not work"
    replace_pod "$broken"
}

is_broken() {
    [ "$1" != "$leader" ] || return 1
    case ${member[$1,state]:-} in
        'creating replica') return 1 ;;
        running) [ -n "$leader" ] && ! streams "$1" ;;
        # A missing answer alone may be a failure of kubectl exec.
        *) [ "${member[$1,patroni_ready]:-}" != true ] ;;
    esac
}

# The changes and states in which a restart would do harm.

require_rollable() {
    local replicas restoring
    k auth can-i create pods --subresource=exec --quiet || refuse 'you need the right to create pods/exec'

    restoring=$(k get configmap "$object-recover" --ignore-not-found --output='jsonpath={.data.pending}')
    [ "$restoring" != yes ] || refuse 'a restore has not finished. Continue it with recover.sh.'
    replicas=$(k get statefulset "$object" --output='jsonpath={.spec.replicas}')
    if [ "$replicas" != "$member_count" ]; then
        refuse "the StatefulSet $object is scaled to $replicas, and the blueprint has $member_count members." \
            'If a recovery has stopped them, finish it. Otherwise apply this output with --force-conflicts.'
    fi

    require_unpaused
    require_same_version
    require_same_connections
}

require_same_version() {
    local pod
    for pod in "${pods[@]}"; do
        if [ "${member[$pod,version]:-$version}" != "$version" ]; then
            refuse "$pod runs PostgreSQL ${member[$pod,version]}, and this output is for $version. A restart cannot upgrade" \
                'the data. Apply the previous output, and migrate to a new cluster instead.'
        fi
    done
}

require_unpaused() {
    local pod
    for pod in "${pods[@]}"; do
        if has "$pod" paused; then
            refuse 'the cluster is paused, so Patroni would not start a replaced member. When the maintenance is over, run:' \
                "${pasted}exec $pod --container=patroni -- patronictl resume"
        fi
    done
}

# connections OBJECT SPEC: prints how a member reaches the others. It has a token only with Kubernetes as consensus store.
connections() {
    local patroni="$2.containers[?(@.name==\"patroni\")]"
    k get "$1" --output="jsonpath={$2.automountServiceAccountToken} {$patroni.ports[*].containerPort} {$patroni.volumeMounts[?(@.name==\"tls\")].name}"
}

require_same_connections() {
    local pod wanted found
    wanted=$(connections "statefulset/$object" .spec.template.spec)
    for pod in "${pods[@]}"; do
        [ "${member[$pod,patroni_ready]:-}" = true ] || continue
        [ "${member[$pod,revision]}" != "$revision" ] || continue
        found=$(connections "pod/$pod" .spec)
        if [ "$found" != "$wanted" ]; then
            refuse "this output changes the consensus store, a port or the use of TLS. A restarted member could not follow $pod," \
                'and might become a second primary. Apply the previous output, and migrate to a new cluster instead.'
        fi
    done
}

template_field() { k get statefulset "$object" --output="jsonpath={.spec.template.spec.$1}"; }

# Tries a new image in a pod of its own, so that a wrong tag costs no member.
require_usable_image() {
    local pod image is_new=no status=0
    image=$(template_field 'containers[?(@.name=="patroni")].image')
    for pod in "${pods[@]}"; do
        if needs_new_pod "$pod" && [ "${member[$pod,image]}" != "$image" ]; then is_new=yes; fi
    done
    [ "$is_new" = yes ] || return 0

    say "trying the image $image"
    start_helper '"emptyDir": {}' || status=$?
    if [ "$status" = 2 ] && [ "$member_count" -gt 1 ]; then
        say "the first replica has to try the image, because $obstacle"
        return 0
    fi
    [ "$status" = 0 ] || refuse "the image $image cannot be tried: $obstacle. No member was restarted."
    # shellcheck disable=SC2016  # expanded in the pod
    obstacle=$(k exec "$helper" --container=patroni -- sh -c '"$0/postgres" --version && patroni --version' "$bin" 2>&1) ||
        refuse "the image $image does not run PostgreSQL $version and Patroni: $obstacle. Correct the image, and apply again."
    stop_helper
}

# start_helper VOLUME: starts an idle pod with the members' image and this volume, read-only. It has none of their labels
# or passwords. Returns 1 if it does not start, and 2 if the API server refuses it, for example because of a quota.
# The official image declares a VOLUME below /var/lib/postgresql, so a read-only mount there would keep it from starting.
helper=$object-roll
start_helper() {
    local patroni='containers[?(@.name=="patroni")]' field value inherited=
    for field in securityContext imagePullSecrets nodeSelector tolerations; do
        value=$(template_field "$field")
        inherited+="\"$field\": ${value:-null}, "
    done

    stop_helper
    trap stop_helper EXIT
    obstacle=$(k create --filename=- 2>&1 <<JSON
{
  "apiVersion": "v1",
  "kind": "Pod",
  "metadata": {"name": "$helper"},
  "spec": {
    $inherited
    "serviceAccountName": "$(template_field serviceAccountName)",
    "automountServiceAccountToken": false,
    "restartPolicy": "Never",
    "terminationGracePeriodSeconds": 1,
    "volumes": [{"name": "data", $1}],
    "containers": [{
      "name": "patroni",
      "image": "$(template_field "$patroni.image")",
      "command": ["sleep", "600"],
      "securityContext": $(template_field "$patroni.securityContext"),
      "resources": {"requests": {"cpu": "10m", "memory": "64Mi"}, "limits": {"memory": "128Mi"} },
      "volumeMounts": [{"name": "data", "mountPath": "/volume", "readOnly": true}]
    }]
  }
}
JSON
    ) || return 2
    await "the pod $helper" helper_has_settled
    [[ $obstacle == Running* ]]
}

helper_has_settled() {
    obstacle=$(k get pod "$helper" --output='jsonpath={.status.phase} {.status.containerStatuses[*].state.*.reason}{.status.conditions[?(@.type=="PodScheduled")].message}')
    case $obstacle in
        Running* | Failed* | *ImagePullBackOff* | *InvalidImageName* | *ErrImageNeverPull*) return 0 ;;
        *) return 1 ;;
    esac
}

stop_helper() { k delete pod "$helper" --ignore-not-found --timeout=60s >/dev/null || true; }

# require_room_in_zone POD: a smaller cluster allows fewer members in a zone, but a volume keeps its pod in its zone.
require_room_in_zone() {
    local pod allowed neighbours=0
    local -A zones
    allowed=$(template_field 'topologySpreadConstraints[?(@.topologyKey=="topology.kubernetes.io/zone")].maxSkew')
    [ -n "$allowed" ] || return 0
    for pod in "${pods[@]}"; do
        if ! zones[$pod]=$(k get node "${member[$pod,node]}" --output='jsonpath={.metadata.labels.topology\.kubernetes\.io/zone}'); then
            say "not checked: whether the zone of $1 has room for its new pod"
            return 0
        fi
    done
    for pod in "${pods[@]}"; do
        if [ "$pod" != "$1" ] && [ "${zones[$pod]}" = "${zones[$1]}" ]; then neighbours=$((neighbours + 1)); fi
    done
    if [ "$neighbours" -ge "$allowed" ]; then
        refuse "${zones[$1]} has more members than the $allowed that it may now have, so a new pod $1 would stay Pending." \
            "While $1 is a replica, rebuild it in another zone, and then run roll.sh again:" \
            "${pasted}delete pvc/data-$1 pod/$1"
    fi
}

# require_standby_limits REGION CONTEXT: a standby region stops replaying if a limit there is below the primary's.
require_standby_limits() {
    local standby_pod raised status=0 other_context=("--context=$2")
    read -r -a raised <<<"${member[$leader,raised]:-}"
    [ -n "${raised[*]}" ] || return 0

    for standby_pod in "${pods[@]}"; do
        if [ -n "$2" ]; then ask "$standby_pod" has-limits "${raised[@]}" >/dev/null 2>&1 || status=$?; else status=1; fi
        [ "$status" != 3 ] || refuse "$1 must run with ${raised[*]} first. Apply its output and run its roll.sh, then run this one again."
    done
    [ "$status" = 0 ] || say "not checked: whether $1 runs with ${raised[*]}. If not, its members restart once; run its roll.sh next."
}

# The order of the restarts. Replicas go first, so that a bad change stops before it reaches the leader.
#
# A standby cannot lower a limit such as max_connections before its primary has. Until then it has the fact
# `awaits_primary` instead of `pending`. The primary then restarts in place, because any successor has the old limit too.

needs_restart() { needs_new_pod "$1" || has "$1" pending; }

# Prints the replicas. The synchronous standbys come last, so that their role moves as seldom as possible.
replicas_in_order() {
    local pod
    for pod in "${pods[@]}"; do
        if [ "$pod" != "$leader" ] && ! has "$pod" synchronous; then say "$pod"; fi
    done
    for pod in "${pods[@]}"; do
        if [ "$pod" != "$leader" ] && has "$pod" synchronous; then say "$pod"; fi
    done
}

leader_restarts_in_place() {
    [ "$member_count" = 1 ] || { has "$leader" lowered && ! needs_new_pod "$leader"; }
}

restart_members() {
    local pod next
    local -A turns
    while :; do
        await 'a healthy cluster' is_healthy_or_repair
        # Someone may have applied another output since the last step.
        require_applied
        next=
        for pod in $(replicas_in_order) "$leader"; do
            if [ -z "$next" ] && needs_restart "$pod"; then next=$pod; fi
        done
        [ -n "$next" ] || break

        # The most that a member needs is a switchover, a new pod, and a restart for a lowered limit.
        turns[$next]=$((${turns[$next]:-0} + 1))
        if [ "${turns[$next]}" -gt 3 ]; then
            fail "restarts do not bring $next up to date. Check its PVC, and whether ALTER SYSTEM overrides a setting: ${member[$next,pending]:-none is pending}"
        fi
        require_standby_limits west ''
        if [ "$next" = "$leader" ] && ! leader_restarts_in_place; then switch_over; else restart_member "$next"; fi
    done

    for pod in "${pods[@]}"; do
        if has "$pod" awaits_primary; then
            fail "not finished: $pod can lower ${member[$pod,awaits_primary]} only after the primary has." \
                "Apply the output of" east "and run its roll.sh, then run this one again."
        fi
    done
}

restart_member() {
    local answer
    [ "$1" != "$leader" ] || say "$1 is the leader, so its clients are disconnected until it has restarted"
    if needs_new_pod "$1"; then
        require_room_in_zone "$1"
        replace_pod "$1"
    else
        say "restarting PostgreSQL in $1 for ${member[$1,pending]}"
        answer=$(ask "$1" restart "$timeout" 2>&1) ||
            fail "$1 has not restarted: $answer. Its log has the reason: ${pasted}logs $1 --container=patroni"
    fi
}

replace_pod() {
    say "replacing the pod $1"
    k delete pod "$1" --timeout="${timeout}s" >/dev/null || fail "cannot delete the pod $1"
}

# has_current_address POD: the leader and the routers reach a member by name, and DNS may cache the address of its former pod.
# Each DNS server has its own cache, so this asks several times.
has_current_address() {
    local found host address
    local lookup='import socket, sys
for _ in range(10):
    if sys.argv[2] not in [entry[4][0] for entry in socket.getaddrinfo(sys.argv[1], None)]:
        sys.exit(1)'
    obstacle='DNS does not have the address of its new pod'
    found=$(k get pod "$1" --output='jsonpath={.spec.hostname}.{.spec.subdomain} {.status.podIP}') || return 1
    read -r host address <<<"$found"
    k exec "$leader" --container=patroni -- "${stop_after[@]}" 50 python3 -c "$lookup" "$host" "$address" 2>/dev/null
}

switch_over() {
    local candidate name
    # In the synchronous modes, Patroni hands over only to a synchronous standby.
    candidate=$(replicas_in_order | tail -n 1)
    name=${member[$candidate,name]}
    await "the address of $candidate" has_current_address "$candidate"
    say "switching over from $leader to $candidate"
    # switchover.sh knows the rendered member names, and an outdated leader may have another: a second region adds a suffix.
    if [ "${member[$leader,name]#"$leader"}" = "${name#"$candidate"}" ]; then
        "$BASH" "$(dirname -- "$0")/switchover.sh" "$name" || fail 'the switchover has failed; run roll.sh again'
        return 0
    fi
    obstacle=$(ctl "$leader" switchover --leader "${member[$leader,name]}" --candidate "$name" --force 2>&1) ||
        fail "the switchover has failed: $obstacle"
    # patronictl exits with 0 even if it is refused. A switchover with unknown status may still complete.
    case $obstacle in
        *'status unknown'*) ;;
        *'failed, details: '*) fail "the switchover has failed: ${obstacle##*failed, details: }" ;;
    esac
}

# Ends a dry run with the steps that the present state calls for.
describe_steps() {
    local pod claim claims steps=()
    merge_settings --dry-run || say "the dynamic settings are not checked: $obstacle"
    is_healthy || steps+=("wait for a healthy cluster, because $obstacle")
    steps+=('reload patroni.yml; a setting that the members have not yet loaded may add restarts')

    for pod in $(replicas_in_order) $leader; do
        [ "$replace_all" = no ] || member[$pod,replace]=yes
        needs_restart "$pod" || continue
        if [ "$pod" = "$leader" ] && ! leader_restarts_in_place; then steps+=("switch over from $pod"); fi
        if needs_new_pod "$pod"; then
            steps+=("replace the pod $pod")
        else
            steps+=("restart PostgreSQL in $pod for ${member[$pod,pending]}")
        fi
    done
    for pod in "${pods[@]}"; do
        if has "$pod" awaits_primary; then steps+=("restart $pod after the primary has lowered ${member[$pod,awaits_primary]}"); fi
    done

    claims=$(removed pvc)
    for claim in $claims; do
        steps+=("delete the PVC $claim, if the leader has all its data")
    done
    would "${steps[@]}"
}

# Removed members. The apply stops their pods at once, and keeps their PVCs. Patroni drops their replication slots.

# removed pods|pvc: prints the objects whose ordinal the StatefulSet no longer has.
removed() {
    local name names
    names=$(k get "$1" --selector="$selector" --output='jsonpath={.items[*].metadata.name}') || fail "cannot list $1"
    for name in $names; do
        if [[ $name =~ ^(data-)?"$object"-([0-9]+)$ ]] && [ "${BASH_REMATCH[2]}" -ge "$member_count" ]; then say "$name"; fi
    done
}

removed_pods_are_gone() {
    local names
    names=$(removed pods) || exit 1
    obstacle="still running: ${names//$'\n'/ }"
    [ -z "$names" ]
}

# read_removed_volume PVC: sets `ends[PVC]` to the end of the WAL on it, from its control file.
declare -A ends
read_removed_volume() {
    [ -z "${ends[$1]:-}" ] || return 0
    say "reading the volume $1"
    start_helper "\"persistentVolumeClaim\": {\"claimName\": \"$1\", \"readOnly\": true}" || return 1
    obstacle=$(ask "$helper" end-of-volume 2>&1) || return 1
    ends[$1]=$obstacle
    stop_helper
}

# has_removed_data POD: whether this member has replayed everything that is on the volumes of the removed members.
has_removed_data() {
    local claim claims phase
    claims=$(removed pvc) || exit 1
    for claim in $claims; do
        # A member that was never scheduled has no volume.
        phase=$(k get pvc "$claim" --output='jsonpath={.status.phase}') || exit 1
        [ "$phase" != Pending ] || continue
        if ! read_removed_volume "$claim" || ! obstacle=$(ask "$1" contains "${ends[$claim]}" 2>&1); then
            obstacle="$claim may have data that $1 lacks (${obstacle%%$'\n'*})"
            return 1
        fi
    done
}

# If the leader has left together with its synchronous standbys, Patroni cannot know who has every commit, and elects
# nobody. Their volumes can show it.
promote_after_removal() {
    local pod claims best=${pods[0]}
    claims=$(removed pvc) || exit 1
    [ -n "$claims" ] || return 1
    for pod in "${pods[@]}"; do
        # Every member must confirm that nobody has the lock, and tell its position.
        has "$pod" unlocked && has "$pod" position || return 1
        [ "${member[$pod,position]}" -le "${member[$best,position]}" ] || best=$pod
    done

    if ! has_removed_data "$best" || ! obstacle=$(ask "$best" follows-last-primary "${ends[@]}" 2>&1); then
        fail "there is no leader, and ${obstacle%%$'\n'*}. To get the removed members back, apply the previous output."
    fi
    say "there is no leader; promoting $best, which has all data of the removed members"
    ctl "$best" failover --candidate "${member[$best,name]}" --force >/dev/null
}

# A later member with the same name would start from the old volume, and find that the WAL since then is gone.
delete_removed_volumes() {
    local claim claims
    claims=$(removed pvc)
    [ -n "$claims" ] || return 0
    if ! has_removed_data "$leader"; then
        fail "not finished: the members run as rendered, but $obstacle. Save what you need from it, and then run:" \
            "${pasted}delete pvc ${claims//$'\n'/ }"
    fi

    require_applied
    for claim in $claims; do
        say "deleting the PVC $claim, because $leader has all its data"
        k delete pvc "$claim" --timeout="${timeout}s" >/dev/null || fail "cannot delete the PVC $claim"
    done
}

# Copies a replica again that has returned with an old volume and can never catch up.
declare -A stranded_at
rebuild_stranded_replica() {
    local pod end
    [ -n "$leader" ] || return 1
    for pod in $(replicas_in_order); do
        if streams "$pod" || ! end=$(ask "$pod" end-of-replica 2>/dev/null); then continue; fi
        # A replica that replays from the archive makes progress between two attempts.
        if [ "${stranded_at[$pod]:-}" != "$end" ]; then
            stranded_at[$pod]=$end
            continue
        fi
        ask "$leader" drop-lost-slot "${member[$pod,name]:-$pod}" || true
        if ask "$leader" contains "$end" 2>/dev/null && ask "$leader" has-recycled "$end" 2>/dev/null; then
            say "copying $pod again: $leader has all its data, but no longer the WAL that it needs"
            ask "$pod" reinitialize
            return
        fi
    done
    return 1
}

# etcd. Kubernetes restarts its pods, but does not tell etcd about added or removed members.

etcd=postgres-main-etcd
etcd_count=3

require_etcd_membership() {
    local members count
    k rollout status "statefulset/$etcd" --timeout=60s >/dev/null 2>&1 || true
    if ! members=$(k exec "$etcd-0" -- etcdctl --endpoints=https://postgres-main-etcd-0.postgres-main-etcd.store.svc.cluster.local:2379 --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key member list 2>&1); then
        refuse "etcd does not list its members. If consensus.members has changed, apply the previous output. etcdctl says: $members"
    fi
    count=$(grep -c 'started, ' <<<"$members") || true
    if [ "$count" != "$etcd_count" ]; then
        refuse "etcd has $count members, and this output has $etcd_count pods for it. Added pods do not join, and removed" \
            "pods still count towards the quorum. Set consensus.members to $count, and apply again."
    fi
}

etcd_is_ready() {
    local found
    found=$(k get statefulset "$etcd" --output='jsonpath={.status.updatedReplicas} {.status.readyReplicas}') || return 1
    obstacle="not every pod of $etcd is up to date and ready"
    # The status of the StatefulSet can lag behind a deletion.
    [ "$found" = "$etcd_count $etcd_count" ] &&
        k wait pods --selector=app.kubernetes.io/component=consensus,app.kubernetes.io/instance=postgres-main,app.kubernetes.io/name=etcd,app.kubernetes.io/part-of=store --for=condition=Ready --timeout=2s >/dev/null 2>&1
}

roll_etcd() {
    local at
    await etcd etcd_is_ready
    for ((at = 0; at < etcd_count; at++)); do
        volume_needs_restart "$etcd-$at" || continue
        replace_pod "$etcd-$at"
        await etcd etcd_is_ready
    done
}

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

IFS= read -r -d '' member_program <<'PYTHON' || true
"""Reads or changes one member, from inside its pod. Exit status 3 answers a question with "no"."""

import base64
import contextlib
import json
import os
import re
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any, NoReturn

REST, BIN, DATA, SOCKETS, PORT, COMMAND, *ARGUMENTS = sys.argv[1:]

# The limits that a standby needs at least as high as its primary, with their names in the control file.
LIMITS = {
    "max_connections": "max_connections setting",
    "max_locks_per_transaction": "max_locks_per_xact setting",
    "max_prepared_transactions": "max_prepared_xacts setting",
    "max_wal_senders": "max_wal_senders setting",
    "max_worker_processes": "max_worker_processes setting",
}


def deny(reason: str) -> NoReturn:
    print(reason, file=sys.stderr)
    sys.exit(3)


def request(path: str, body: bytes | None = None, timeout: int = 5) -> tuple[int, str]:
    login = f"{os.environ['PATRONI_RESTAPI_USERNAME']}:{os.environ['PATRONI_RESTAPI_PASSWORD']}"
    headers = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()}
    # The request stays in the pod, and the certificate does not name the loopback address.
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname = False
    tls.verify_mode = ssl.CERT_NONE
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))
    try:
        with opener.open(urllib.request.Request(REST + path, body, headers), timeout=timeout) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def get(path: str) -> Any:
    return json.loads(request(path)[1])


def post(path: str, body: bytes = b"{}", timeout: int = 30) -> None:
    code, text = request(path, body, timeout)
    if code >= 300:
        sys.exit(text)


def sql(query: str, timeout: int = 60) -> str:
    user = os.environ["PATRONI_SUPERUSER_USERNAME"]
    command = [f"{BIN}/psql", "-XAt", "-h", SOCKETS, "-p", PORT, "-U", user, "-d", "postgres", "-c", query]
    environment = {"PGPASSWORD": os.environ["PATRONI_SUPERUSER_PASSWORD"]}
    return subprocess.check_output(command, env=environment, text=True, timeout=timeout).strip()


def control_file(directory: str = DATA) -> dict[str, str]:
    text = subprocess.check_output([f"{BIN}/pg_controldata", directory], env={"LC_ALL": "C"}, text=True)
    return dict(re.findall(r"^([^:\n]+): +(.*)$", text, re.MULTILINE))


def parse_lsn(text: str) -> int:
    high, low = text.split("/")
    return (int(high, 16) << 32) + int(low, 16)


def position(own: dict[str, Any]) -> int:
    wal = own.get("xlog", {})
    return wal.get("location") or wal.get("replayed_location") or 0


def report(fact: str, value: object) -> None:
    """Prints a fact for `observe`, unless it is false or empty."""
    if value:
        print(fact, " ".join(value) if isinstance(value, list) else value)


def status() -> None:
    """Uses no SQL, because the pod's superuser password is outdated while the passwords change."""
    own = get("/patroni")
    name = os.environ["PATRONI_NAME"]
    report("name", name)
    report("state", own["state"])
    report("paused", own.get("pause"))
    report("version", own.get("server_version", 0) // 10000)
    report("position", position(own))
    report("unlocked", own.get("cluster_unlocked"))
    report("leads", own["state"] == "running" and request("/leader")[0] == 200)
    senders = own.get("replication", [])
    report("followers", [sender["application_name"] for sender in senders if sender["state"] == "streaming"])

    config = get("/config")
    report("loop_wait", config.get("loop_wait", 10))
    lag = max(int(config.get("maximum_lag_on_failover", 0)), 1 << 20)
    report("caught_up", request(f"/replica?lag={lag}")[0] == 200)
    roles = {member["name"]: member["role"] for member in get("/cluster")["members"]}
    report("synchronous", roles.get(name) in ("sync_standby", "quorum_standby"))
    is_synchronous = str(config.get("synchronous_mode")).lower() in ("true", "on", "quorum")
    if is_synchronous and not config.get("standby_cluster"):
        report("synchronous_count", config.get("synchronous_node_count", 1))

    report_pending_restart(own)
    # This comes last, so that a member whose report breaks off does not count as healthy.
    report("complete", True)


def await_settings() -> None:
    """Patroni saves the dynamic settings after it has loaded them. To Patroni, 1 and "1" are equal."""
    for _ in range(30):
        saved = json.loads(Path(DATA, "patroni.dynamic.json").read_text(), parse_int=str)
        if saved == json.loads(request("/config")[1], parse_int=str):
            return
        time.sleep(1)
    # A member that was restored from a backup keeps that backup's file until the next change.
    if request("/liveness")[0] != 200:
        deny("Patroni's loop does not run")


def report_pending_restart(own: dict[str, Any]) -> None:
    changes = own.get("pending_restart_reason", {})
    wanted = {name: int(change["new_value"]) for name, change in changes.items() if name in LIMITS}
    # The control file has the limits that the primary runs with, also on a standby.
    control = control_file()
    lowered = [name for name, value in wanted.items() if value < int(control[LIMITS[name]])]
    report("raised", [f"{name}={value}" for name, value in wanted.items() if value > int(control[LIMITS[name]])])
    if own["role"] == "primary":
        report("lowered", lowered)
        report("pending", list(changes))
    else:
        report("awaits_primary", lowered)
        report("pending", [name for name in changes if name not in lowered])


def restart(timeout: str) -> None:
    # This shortens the restart, and keeps a standby from replaying old WAL that needs a higher limit.
    with contextlib.suppress(subprocess.CalledProcessError):
        sql("CHECKPOINT", int(timeout))
    post("/restart", timeout=int(timeout))


def has_limits(*limits: str) -> None:
    for limit in limits:
        name, value = limit.split("=")
        if int(sql(f"SHOW {name}")) < int(value):
            deny(f"{name} is lower")


def print_end(control: dict[str, str], timeline: int = 0, replayed: int = 0) -> None:
    """Prints SYSTEM:TIMELINE:LSN:ROLE. A checkpoint's location is the start of its record, so the WAL ends later."""
    checkpoint = parse_lsn(control["Latest checkpoint location"]) + 1
    end = max(checkpoint, parse_lsn(control["Minimum recovery ending location"]), replayed)
    timelines = [control["Latest checkpoint's TimeLineID"], control["Min recovery ending loc's timeline"]]
    role = "primary" if control["Database cluster state"] == "shut down" else "standby"
    print(control["Database system identifier"], max(timeline, *map(int, timelines)), end, role, sep=":")


def end_of_volume() -> None:
    """Runs in the pod of `start_helper`."""
    control = control_file(DATA.replace("/var/lib/postgresql", "/volume", 1))
    # After a crash, the WAL goes on beyond what the control file says.
    if control["Database cluster state"] not in ("shut down", "shut down in recovery"):
        deny("its PostgreSQL did not shut down cleanly")
    print_end(control)


def end_of_replica() -> None:
    own = get("/patroni")
    control = control_file()
    if own["state"] not in ("running", "starting") or control["Database cluster state"] != "in archive recovery":
        deny("it does not replay WAL")
    print_end(control, own.get("timeline") or 0, position(own))


def contains(end: str) -> None:
    """Whether this member's history includes that end. WAL after the fork of a timeline is not part of it."""
    system, timeline, lsn = map(int, end.split(":")[:3])
    own = get("/patroni")
    if system != int(own["database_system_identifier"]):
        deny("it belongs to another database system")

    reached = {own["timeline"]: position(own)}
    if own["timeline"] > 1:
        history = Path(DATA, "pg_wal", f"{own['timeline']:08X}.history").read_text()
        for parent, fork in re.findall(r"^(\d+)\t(\S+)", history, re.MULTILINE):
            reached[int(parent)] = min(parse_lsn(fork), position(own))
    if lsn > reached.get(timeline, 0):
        deny(f"it has later WAL on timeline {timeline}")


def follows_last_primary(*ends: str) -> None:
    """Whether one of these volumes is that of the last primary, which alone is sure to have every commit."""
    own = get("/patroni")
    last_timeline = max((entry[0] + 1 for entry in get("/history")), default=1)
    for end in ends:
        _, timeline, _, role = end.split(":")
        if role == "primary" and int(timeline) == own["timeline"] >= last_timeline:
            return
    deny("no removed volume is that of the last primary")


def has_recycled(end: str) -> None:
    size = int(control_file()["Bytes per WAL segment"])
    segments = [name for name in os.listdir(f"{DATA}/pg_wal") if re.fullmatch("[0-9A-F]{24}", name)]
    oldest = min((int(name[8:16], 16) << 32) + int(name[16:], 16) * size for name in segments)
    if int(end.split(":")[2]) >= oldest:
        deny("the WAL is still there")


def drop_lost_slot(member: str) -> None:
    """A slot that has exceeded max_slot_wal_keep_size retains nothing. Patroni creates it again."""
    slot = re.sub("[^a-z0-9]", "_", member)
    condition = f"slot_name = '{slot}' AND wal_status = 'lost' AND NOT active"
    sql(f"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE {condition}")


COMMANDS = {
    "status": status,
    "reload": lambda: post("/reload"),
    "await-settings": await_settings,
    "restart": restart,
    "reinitialize": lambda: post("/reinitialize", b'{"force": true}'),
    "has-limits": has_limits,
    "end-of-volume": end_of_volume,
    "end-of-replica": end_of_replica,
    "contains": contains,
    "follows-last-primary": follows_last_primary,
    "has-recycled": has_recycled,
    "drop-lost-slot": drop_lost_slot,
}
try:
    COMMANDS[COMMAND](*ARGUMENTS)
except (OSError, subprocess.SubprocessError) as error:
    sys.exit(str(error))
PYTHON

main
