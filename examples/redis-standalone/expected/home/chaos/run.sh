#!/usr/bin/env bash
# run.sh EXPERIMENT [SERVICE] --confirm home: causes a real fault, measures the outage, and removes the fault.
# run.sh --stop: removes the fault and everything else that a run has created.
#
#   README.md lists the experiments. Only pod-loss takes a SERVICE.
#   --url URL              probe this address instead
#   --limit SECONDS        allow an outage of this length instead of the RTO
#   --mesh-namespace NAME  where Chaos Mesh runs; default: chaos-mesh
#   --dry-run              check the cluster, say what it would do, and cause no fault; needs no --confirm
#
# Exit status 0: passed. 1: failed. 2: wrong usage. 3: refused, and no fault was caused.
# shellcheck disable=SC2016  # addresses are text, and questions are expanded in the pod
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


printf -v region %s home
mark=hagen.dev/chaos-target
steady=120
slack=360
faults=networkchaos.chaos-mesh.org,podchaos.chaos-mesh.org
probes=statuschecks.chaos-mesh.org

say() { printf '%s\n' "$*"; }
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { printf '%s: refused: %s\n' "${0##*/}" "$*" >&2; exit 3; }
k() { kubectl --namespace notes --request-timeout=30s "$@"; }

# create FILE PATCH [TYPE]: creates the object of a file, with changes.
create() { k patch --local --filename="$here/$1" --type="${3:-merge}" --patch="$2" --output=json | k create --filename=- --output=name; }

# remove: ends the fault first. The NetworkPolicy stays until that has worked, so that no other experiment starts.
remove() {
    k delete "$faults" hagen-chaos --ignore-not-found --timeout=120s &&
        k label pods --selector="$mark" "$mark-" &&
        k delete "$probes/hagen-chaos-push" "$probes/hagen-chaos" networkpolicy/chaos.allow-probe --ignore-not-found --timeout=60s
} >/dev/null

name='' service='' confirmed='' own_url='' own_limit='' mesh='chaos-mesh' stop=no
while [ $# -gt 0 ]; do
    case $1 in
        --stop) stop=yes ;;
        --confirm | --url | --limit | --mesh-namespace)
            [ $# -gt 1 ] || misused "$1 needs a value"
            case $1 in
                --confirm) confirmed=$2 ;;
                --url) own_url=$2 ;;
                --limit) own_limit=$2 ;;
                *) mesh=$2 ;;
            esac
            shift ;;
        -*) misused "unknown argument $1" ;;
        *) if [ -z "$name" ]; then name=$1; elif [ "$name$service" = pod-loss ]; then service=$1; else misused "unexpected argument $1"; fi ;;
    esac
    shift
done

# Each experiment: drill, limit, address. For a store also its pods, their container, and a command that succeeds in the leader.
case $name in
    pod-loss) set -- pod-loss '' '' ;;
    zone-loss-zone-a) set -- zone-loss 3600 http://web.notes.svc.cluster.local:8080/ready ;;
    zone-loss-zone-b) set -- zone-loss 3600 http://web.notes.svc.cluster.local:8080/ready ;;
    zone-loss-zone-c) set -- zone-loss 3600 http://web.notes.svc.cluster.local:8080/ready ;;
    *) [ "$stop:$name" = yes: ] || misused "there is no experiment '$name'" ;;
esac
if [ "$stop" = yes ]; then
    would 'remove the fault, the probes, their NetworkPolicy and the label of the chosen pod'
    remove || fail 'the experiment could not be removed'
    say 'no experiment runs'
    exit 0
fi
here=$(dirname -- "$0")
drill=$1 limit=$2 url=$3 pods=${4:-} container=${5:-} question=${6:-}
if [ "$name" = pod-loss ]; then
    # Each service: limit, port and path.
    case /$service in
        /web) set -- 3600 8080/ready ;;
        *) misused "pod-loss needs a service that runs in $region" ;;
    esac
    limit=$1 pods=app.kubernetes.io/component=service,app.kubernetes.io/name=$service
    [ -z "$2" ] || url=http://$service.notes.svc.cluster.local:$2
fi
url=${own_url:-$url} limit=${own_limit:-$limit}
[[ $url =~ ^https?://[[:graph:]]+$ && $url != *[\"\\]* ]] || misused 'give --url with an HTTP address that shows the outage'
[[ $limit =~ ^(0|[1-9][0-9]{0,8})$ ]] || misused 'give --limit in seconds, or set an RTO in the blueprint'
[[ $mesh =~ ^[-a-z0-9]+$ ]] || misused "'$mesh' is not the name of a namespace"
[ "$name" != region-loss ] || refuse 'operations.recovery.allowDrills is not set in this environment'
say "$name: $url may fail for $limit s; the fault ends after $((limit + slack)) s at the latest"
[ "$dry_run" = yes ] || [ "$confirmed" = "$region" ] || refuse "this causes a real fault: add --confirm $region"
found=$(k get namespace notes --output='jsonpath={.metadata.labels.hagen\.dev/region}') || refuse 'the namespace cannot be read'
[ "$found" = "$region" ] || refuse "kubectl points at the region '$found', not at $region"

running() { k get pods --selector="$pods" --field-selector=status.phase=Running --output='jsonpath={.items[*].metadata.name}'; }

# leader [EXCEPT]: prints the pod that leads the store. Fails if none or several do.
leader() {
    local pod one=''
    for pod in $(running); do
        if [ "$pod" != "${1:-}" ] && k exec "$pod" --container="$container" -- sh -c "$question" >/dev/null 2>&1; then
            [ -z "$one" ] || return 1
            one=$pod
        fi
    done
    [ -n "$one" ] && say "$one"
}

# look: reads the probe. `now` is its latest request and `bad` its latest failure, in seconds since its first request. `outage`
# runs from the last answer before the first failure to the first answer after the last failure.
records='' now=0 moved=$SECONDS
look() {
    local new was=$now
    new=$(k get "$probes/hagen-chaos" --output='jsonpath={range .status.records[*]}{.startTime} {.outcome}{"\n"}{end}') || new=''
    records=$(printf '%s\n' "$records" "$new" | LC_ALL=C sort -u)
    read -r now bad outage < <(awk -F '[T:Z ]+' 'BEGIN { bad = -1 } NF {
        clock = $2 * 3600 + $3 * 60 + $4
        if (seen++) now += (clock - previous + 86400) % 86400
        previous = clock
        if ($5 != "Success") { bad = end = now; down = 1 } else if (bad < 0) { good = now } else if (down) { end = now; down = 0 }
    } END { print now + 0, bad, (bad < 0 ? 0 : end - good) }' <<< "$records")
    [ "$now" = "$was" ] || moved=$SECONDS
    [ "$((SECONDS - moved))" -lt 60 ] || fail 'the probe has reported nothing for a minute: check the controller of Chaos Mesh'
}

finish() {
    local status=$?
    trap - EXIT
    remove || { say "the experiment could not be removed: run $0 --stop" >&2; exit 1; }
    exit "$status"
}

k get "$probes" --output=name >/dev/null || refuse 'Chaos Mesh is not installed, or you may not use it'
would "probe $url from $mesh" "cause the fault of $here/$name.yaml in $region${pods:+, in one pod of $pods}" 'remove the fault and the probe'
# Only one run can create this object, which keeps two experiments apart.
create admit.yaml '[{"op": "replace", "path": "/spec/ingress/0/from/0/namespaceSelector/matchLabels/kubernetes.io~1metadata.name", "value": "'"$mesh"'"}]' json >/dev/null ||
    refuse "another experiment may run: wait, or run $0 --stop"
trap finish EXIT
trap 'exit 1' INT TERM HUP
create probe.yaml '{"spec": {"duration": "'$((limit + 2 * slack))'s", "failureThreshold": '$((limit / 2 + 2))',
    "http": {"url": "'"$url"'", "criteria": {"statusCode": "200-399"} } } }' >/dev/null || refuse 'the probe cannot be created'
until look; [ "$now" -ge 10 ] || [ "$bad" -ge 0 ]; do sleep 2; done
[ "$bad" -lt 0 ] || refuse "$url fails even without a fault"

victim='' lost=''
if [ -n "$question" ]; then
    victim=$(leader) || refuse 'the store does not have exactly one leader'
    # A leader without a network may still believe that it leads, so its answer does not count.
    [ "$drill" != primary-loss ] || lost=$victim
elif [ -n "$pods" ]; then
    victim=$(running) || refuse 'the pods cannot be listed'
    victim=${victim%% *}
    [ -n "$victim" ] || refuse "$service has no running pod"
fi
if [ -n "$victim" ]; then
    k label pods --selector="$mark" "$mark-" >/dev/null
    k label pod "$victim" "$mark=chosen" >/dev/null
fi

began=$SECONDS
fault=$(create "$name.yaml" '{"metadata": {"annotations": null}, "spec": {"duration": "'$((limit + slack))'s"} }')
k wait "$fault" --for=condition=AllInjected --timeout=60s >/dev/null || fail 'Chaos Mesh did not inject the fault into all selected pods'
say "hit: $(k get "$fault" --output='jsonpath={.status.experiment.containerRecords[*].id}')"
look
since=$now leaderless=0 led=$began down=''
while true; do
    if [ -n "$question" ]; then
        if ! leader "$lost" >/dev/null; then
            down=1 since=$now leaderless=$((SECONDS - led))
        elif [ -n "$down" ]; then
            down='' leaderless=$((SECONDS - led))
        elif [ "$leaderless" = 0 ]; then
            led=$SECONDS
        fi
    fi
    look
    [ "$outage" -le "$limit" ] || fail "$url failed for $outage s; the limit is $limit s"
    [ "$leaderless" -le "$limit" ] || fail "the store had no single leader for $leaderless s; the limit is $limit s"
    if [ -z "$down" ] && [ "$((now - (bad > since ? bad : since)))" -ge "$steady" ]; then break; fi
    [ "$((SECONDS - began))" -lt "$((limit + slack))" ] || fail 'the system was not steady before the fault ended'
    sleep 2
done
# A system that recovered only because the fault ended has proved nothing.
k wait "$fault" --for=condition=AllInjected --timeout=0 >/dev/null || fail 'the fault ended before the experiment did'
outage=$((leaderless > outage ? leaderless : outage))
say "passed: the outage lasted $outage s; the limit is $limit s"
