#!/usr/bin/env bash
# Restores cluster main in east, on Kubernetes, to a point in time from the backups and the archived WAL.
#
#   recover.sh --list                        lists the backups and the range of their WAL
#   recover.sh --catalog                     lists the backups, WAL files and timelines for `hagen recover`
#   recover.sh TARGET [FROM] --look          restores a copy in a separate pod up to the target, for you to read
#   recover.sh --end-look                    stops and removes that copy
#   recover.sh TARGET [FROM] --replace       stops the cluster itself, keeps its volumes, and restores one member for you to check
#   recover.sh --go-on                       after your check: takes a full backup, starts the other members, lets clients in
#   recover.sh --archive-now                 archives the newest WAL of the primary, so that a restore reaches the last minutes
#   --dry-run                                with any of these: chooses the backup, says what it would do, and changes nothing
#
# TARGET  --time 'YYYY-MM-DD HH:MM:SS+00'    the last moment that is kept
#         --lsn LSN | --name RESTORE_POINT   the same, by position or by the name of a restore point
#         --latest                           everything that was archived
# FROM    --repository N                     default: the first repository with a suitable backup
#         --backup LABEL                     default: the newest backup that can reach the target; required with --name if that is
#                                            newer than the restore point
#         --timeline N                       default: the newest timeline; use it for a time that an earlier --replace abandoned
#
# Use --look before --replace: a target that is a minute too late includes the damage. Old volumes are kept, never deleted.
# If a run stops early, repeat the same command to continue. First suspend any GitOps tool (Argo CD, Flux), or it will restart
# what this script stops. Run it where kubectl reaches the cluster; the README explains how.
set -euo pipefail
umask 077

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


object=postgres-main
selector=app.kubernetes.io/component=database,app.kubernetes.io/instance=postgres-main,app.kubernetes.io/name=postgres,app.kubernetes.io/part-of=store
# The pods and their Patroni member names.
pods=(postgres-main-0 postgres-main-1 postgres-main-2 )
names=(postgres-main-0-east postgres-main-1-east postgres-main-2-east )
followers=2
jobs=(postgres-main-full postgres-main-differential postgres-main-verify )
full=postgres-main-full
look=postgres-main-look
record=postgres-main-recover
pgbackrest=(pgbackrest --stanza=main)

say() { printf '%s\n' "$*"; }
# Exit status 1: failed. 2: wrong usage. 3: refused, and nothing was changed.
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { printf '%s: refused: %s\n' "${0##*/}" "$*" >&2; exit 3; }
# Seconds for a deletion, a switchover or a listing of the archive. Restores and backups run in pods, without a limit.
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

# "${stop_after[@]}" SECONDS COMMAND…: the limit of a command inside a pod, where the end of kubectl stops no process. On SIGINT,
# psql cancels its query, so that the server releases the locks too.
stop_after=(timeout --verbose --signal=INT --kill-after=5)

# kube SECONDS VERB ARGUMENT...: a restore plan passes its context, because the current one may be another cluster.
kube() { kubectl_within "$1" "$2" ${HAGEN_KUBE_CONTEXT:+"--context=$HAGEN_KUBE_CONTEXT"} "${@:3}"; }
k() { if [ "$1" = delete ]; then kube "$limit" "$@"; else kube 90 "$@"; fi; }
# The same command as text, for messages that you can paste.
printf -v pasted '%q ' kubectl --namespace store

# This runs on the caller's host, which may have an old bash.
[ "${BASH_VERSINFO[0]}" -gt 4 ] || [ "${BASH_VERSINFO[0]}.${BASH_VERSINFO[1]}" = 4.4 ] || fail "this is bash $BASH_VERSION; 4.4 or newer is needed"

actions='--list --catalog --look --end-look --replace --go-on --archive-now'
restore=() action='' target='' from=()
while [ $# -gt 0 ]; do
    case $1 in '' | *' '*) misused "unknown argument '$1'" ;; esac
    case " $actions " in
        *" $1 "*)
            [ -z "$action" ] || misused "$action and $1 cannot be combined"
            action=$1
            shift
            continue ;;
    esac
    case $1 in
        --help | -h) usage; exit 0 ;;
        --latest)
            [ -z "$target" ] || misused 'give only one target'
            target=latest restore=() ;;
        --time | --lsn | --name)
            [ -z "$target" ] || misused 'give only one target'
            [ $# -ge 2 ] || misused "$1 needs a value"
            # Without a time zone, the value would be read as this host's local time.
            [ "$1" != --time ] || [[ $2 =~ :[0-9][0-9](\.[0-9]+)?[+-][0-9][0-9](:?[0-9][0-9])?$ ]] || misused "--time needs a time zone: '$2+00'"
            target=$2 restore=(PGBACKREST_TYPE="${1#--}" PGBACKREST_TARGET="$2")
            shift ;;
        --timeline) [ $# -ge 2 ] || misused "$1 needs a value"; from+=(PGBACKREST_TARGET_TIMELINE="$2"); shift ;;
        --repository) [ $# -ge 2 ] || misused "$1 needs a value"; from+=(PGBACKREST_REPO="$2"); shift ;;
        --backup) [ $# -ge 2 ] || misused "$1 needs a value"; from+=(PGBACKREST_SET="$2"); shift ;;
        *) misused "unknown argument $1" ;;
    esac
    shift
done
[ -n "$action" ] || { usage >&2; exit 2; }
case $action in
    --look | --replace) [ -n "$target" ] || misused 'a target is required: --time, --lsn, --name or --latest' ;;
    *) [ -z "$target${from[*]}" ] || misused "$action goes back to nothing: without --time, --lsn, --name, --latest, --timeline, --repository, --backup" ;;
esac

# known FILE: checks the requested backup against the pgBackRest info in FILE, and validates the repository and timeline numbers.
known() {
    local option
    for option in "${from[@]}"; do
        case $option in
            PGBACKREST_SET=*) grep -q -e "backup: ${option#*=}\$" "$1" || refuse "there is no backup ${option#*=}: see --list" ;;
            PGBACKREST_REPO=*) case ${option#*=} in [1-9]) ;; *) refuse "${option#*=} is not a repository number" ;; esac ;;
            PGBACKREST_TARGET_TIMELINE=*) case ${option#*=} in '' | *[!0-9]*) refuse "${option#*=} is not a timeline number" ;; esac ;;
        esac
    done
}

command -v kubectl >/dev/null || fail 'kubectl is not installed'

# --- Choose the backup
# pgBackRest would take the newest backup, on any timeline. PostgreSQL cannot start from a backup outside the requested history,
# and by then the old data has been moved aside. So choose the backup here, before anything changes (F-PG-19).

archives=archive/main

# position X/Y: a position in WAL as a number.
position() { printf '%d\n' "$((16#${1%/*} * 4294967296 + 16#${1#*/}))"; }

# made: turns pgBackRest's JSON into one line per backup: repository, archive, timeline, end position, end time, label.
made() {
    tr '{' '\n' | awk -F '"' '
        /^"id":[0-9]+,"repo-key":[0-9]+}/ {
            split($0, part, /[^0-9]+/)
            id = part[2]
            repository = part[3]
            if ($6 == "id" && id > newest[repository]) { newest[repository] = id; archive[repository] = $8 }
        }
        /^"start":"[0-9A-F]+","stop":"[0-9A-F]+"/ { timeline = substr($4, 1, 8); end = "-" }
        /"label":"/ { label = $0; sub(/.*"label":"/, "", label); sub(/".*/, "", label) }
        /^"start":"[0-9A-F]+\/[0-9A-F]+"/ { end = $8 }
        # Skip backups from before a major upgrade: they belong to another archive.
        /^"start":[0-9]+,"stop":[0-9]+}/ && id == newest[repository] {
            split($0, part, /[^0-9]+/)
            print repository, archive[repository], timeline, end, part[3], label
        }'
}

# histories REPOSITORY ARCHIVE: prints the numbers of all timelines except the first.
histories() {
    local name names
    names=$(backrest --repo="$1" repo-ls --filter='^[0-9A-F]{8}[.]history$' "$archives/$2") || return 1
    for name in $names; do
        printf '%d\n' "$((16#${name%.history}))"
    done
}

# contains TIMELINE HISTORY PARENT POSITION: succeeds if the history of TIMELINE includes POSITION on timeline PARENT.
contains() {
    local parent end
    [ "$1" != "$3" ] || return 0
    while read -r parent end _; do
        if [ "$parent" = "$3" ] && [ "$4" != - ] && [ "$(position "$4")" -le "$(position "$end")" ]; then return 0; fi
    done <<< "$2"
    return 1
}

# choose: adds the newest backup that can reach the target to `from`. Uses the first repository that has one.
# If the target is a time or a position, `before` or `upto` holds it as a number.
choose() {
    local option asked='' only='' named='' all repository archive timeline end time label known there='' wanted history found=''
    for option in "${from[@]}"; do
        case $option in
            PGBACKREST_TARGET_TIMELINE=*) asked=$((10#${option#*=})) ;;
            PGBACKREST_REPO=*) only=${option#*=} ;;
            PGBACKREST_SET=*) named=${option#*=} ;;
        esac
    done
    all=$(backrest --output=json info | made) || fail 'the repositories cannot be read'
    while read -r repository archive; do
        if [ -n "$only" ] && [ "$only" != "$repository" ]; then continue; fi
        known=$(histories "$repository" "$archive") || { say "repository $repository cannot be read" >&2; continue; }
        there+=" ${known//$'\n'/ }"
        # By default PostgreSQL follows the newest timeline.
        wanted=${asked:-$(sort -n <<< "1"$'\n'"$known" | tail -n 1)} history=''
        if grep -qx "$wanted" <<< "$known"; then
            history=$(backrest --repo="$repository" repo-get "$archives/$archive/$(printf %08X "$wanted").history") || continue
        elif [ "$wanted" != 1 ]; then
            continue
        fi
        while read -r _ _ timeline end time label; do
            if [ "${named:-$label}" = "$label" ] && [ "$time" -lt "${before:-$((time + 1))}" ] &&
                { [ -z "${upto:-}" ] || [ "$(position "$end")" -le "$upto" ]; } && contains "$wanted" "$history" "$((16#$timeline))" "$end"; then
                found=$label
            fi
        done < <(grep "^$repository " <<< "$all" | sort -n -k 5,5)
        [ -z "$found" ] || break
    done < <(cut -d ' ' -f 1,2 <<< "$all" | sort -n -u)
    case " 1$there " in
        *" ${asked:-1} "*) ;;
        *) refuse "there is no timeline $asked; available: 1$there" ;;
    esac
    if [ -z "$found" ]; then
        found="${target/#latest/the end of the archive}${asked:+ on timeline $asked}; --list shows all backups"
        if [ -n "$named" ]; then refuse "backup $named does not lead to $found"; else refuse "no backup leads to $found"; fi
    fi
    say "from backup $found in repository $repository, along timeline $wanted"
    [ -n "$named" ] || from+=(PGBACKREST_SET="$found")
}

# aim: converts the target to a number, to compare backups against.
aim() {
    case ${restore[0]:-} in
        *=time) before=$(moment "$target") || refuse "'$target' is not a valid time" ;;
        *=lsn)
            [[ $target =~ ^[0-9A-Fa-f]{1,8}/[0-9A-Fa-f]{1,8}$ ]] || refuse "'$target' is not a WAL position, such as 0/5000028"
            upto=$(position "$target") ;;
    esac
}


# inside POD COMMAND...: runs a command in the PostgreSQL container, which has the passwords and keys.
inside() {
    local pod=$1; shift
    k exec "$pod" --container=patroni -- "${stop_after[@]}" 60 "$@"
}
# shellcheck disable=SC2016  # expanded in the pod
ask() { inside "$1" sh -c 'PGPASSWORD=$PATRONI_SUPERUSER_PASSWORD exec /usr/lib/postgresql/16/bin/psql --no-psqlrc --host=/run/postgresql --port=5432 --username=postgres --dbname=postgres --tuples-only --no-align --set=ON_ERROR_STOP=1 --command="$0"' "$2"; }

# PostgreSQL recognises a target time only by a later commit, and archives a WAL file only when it is full or archive_timeout ends.
# archive_now WHERE: commits an empty transaction on the primary, closes its WAL file, and waits until the archive has that file.
archive_now() {
    local segment deadline=$((SECONDS + 120))
    would 'commit an empty transaction on the primary, switch to a new WAL file, and wait until the previous one is archived'
    ask "$1" 'SELECT txid_current()' >/dev/null
    segment=$(ask "$1" 'SELECT pg_walfile_name(pg_switch_wal())')
    until [ "$(ask "$1" "SELECT last_archived_wal COLLATE \"C\" >= '$segment' FROM pg_stat_archiver")" = t ]; do
        [ "$SECONDS" -lt "$deadline" ] || fail "$segment is not archived after 120 s: the log of PostgreSQL says why archive_command fails"
        sleep 1
    done
    say "the archive reaches the present ($segment): repeat the restore"
}

# unreached LOG: fails with the next step if PostgreSQL stopped because the archive ends before the target.
unreached() {
    case $1 in
        *'recovery ended before configured recovery target was reached'*)
            fail "the archive does not reach the target. After a recent mistake, its WAL is still on the primary: run ${0##*/} --archive-now (on hosts, on the primary member), then repeat this command. If that does not help, the target lies in the future or behind a gap: see --list" ;;
    esac
}

# Runs pgBackRest in the pod that `witness` chose. Unsets the restore options, which a newly restored pod still has.
reader=()
backrest() {
    kube "$limit" exec "${reader[@]}" -- "${stop_after[@]}" $((limit - 30)) \
        env --unset=PGBACKREST_TYPE --unset=PGBACKREST_REPO --unset=PGBACKREST_SET "${pgbackrest[@]}" "$@"
}
# moment TIME: converts to seconds. Runs in a pod, because the local `date` may not parse times.
moment() { k exec "${reader[@]}" -- date --date="$1" +%s; }

# is_stopped POD: whether Kubernetes says that the member's container does not run.
is_stopped() {
    local state
    state=$(k get pod "$1" --ignore-not-found --output='jsonpath={.status.containerStatuses[?(@.name=="patroni")].state.running}') &&
        [ -z "$state" ]
}
# find_member: sets `pod` to a running pod that has data, or to nothing. `silent` lists the pods that may run, but cannot be asked.
find_member() {
    local candidate answer
    pod='' silent=()
    for candidate in "${pods[@]}"; do
        # The answer is a word, because the exit status of `test` cannot be told from a failure of kubectl.
        # shellcheck disable=SC2016  # expanded in the pod
        answer=$(inside "$candidate" sh -c 'if [ -s "$0" ]; then echo data; else echo empty; fi' /var/lib/postgresql/16/main/PG_VERSION 2>/dev/null) || answer=
        case $answer in
            data) pod=$candidate; return 0 ;;
            empty) ;;
            *) is_stopped "$candidate" || silent+=("$candidate") ;;
        esac
    done
}
# Prints the pod of the primary. Fails if none answers as the primary.
primary() {
    local pod
    for pod in "${pods[@]}"; do
        if [ "$(inside "$pod" curl --silent --insecure --max-time 5 --output /dev/null --write-out '%{http_code}' https://127.0.0.1:8008/primary 2>/dev/null)" = 200 ]; then
            say "$pod"
            return 0
        fi
    done
    return 1
}

# Prints the environment variables for the restore. Options that were not requested are unset.
settings() { # ACTION
    local name said=("${restore[@]}" "${from[@]}")
    [ "$target" = latest ] || said+=(PGBACKREST_TARGET_ACTION="$1")
    for name in TYPE TARGET TARGET_ACTION TARGET_TIMELINE REPO SET; do
        case " ${said[*]%%=*} " in
            *" PGBACKREST_$name "*) ;;
            *) said+=("PGBACKREST_$name-") ;;
        esac
    done
    printf '%s\0' "${said[@]}"
}

# Whether the look job exists only to read the repositories. If so, this script deletes it on exit.
borrowed=no
end_look() {
    k delete job "$look" --ignore-not-found --wait >/dev/null
    borrowed=no
}

# looking COMMAND...: waits until the command succeeds in the look job. Stores its output in `shown`.
looking() {
    local failed waited=0
    until shown=$(k exec "job/$look" --container=look -- "$@" 2>/dev/null); do
        failed=$(k get job "$look" --output='jsonpath={.status.failed}')
        if [ "${failed:-0}" != 0 ]; then
            shown=$(k logs "job/$look" --tail=20) || true
            say "$shown" >&2
            unreached "$shown"
            fail 'the job failed: its log is above'
        fi
        sleep 2
        waited=$((waited + 2))
        if [ $((waited % 60)) -eq 0 ]; then
            say "job $look, for $waited s: $(k get pods --selector="job-name=$look" --output='jsonpath={.items[*].status.phase} {.items[*].status.containerStatuses[*].state.waiting.reason}')"
        fi
    done
}

# What the action does, for a dry run.
steps=('list the backups')

# witness POD: chooses where to read the repositories: in POD, or in an idle look job if no member answers.
witness() {
    reader=("$1" --container=patroni)
    [ -z "$1" ] || return 0
    would "create the job $look to read the repositories, because no member with data answers" "${steps[@]}"
    say 'no member with data answers: a job reads the repositories'
    end_look
    borrowed=yes
    k create job "$look" --from="cronjob/$look" --dry-run=client --output=yaml |
        k patch --local --filename=- --type=json --output=yaml \
            --patch='[{"op": "replace", "path": "/spec/template/spec/containers/0/command", "value": ["bash", "-c", "trap \"exit 0\" TERM; sleep 3600 & wait"]}]' |
        k create --filename=- >/dev/null
    looking true
    reader=("job/$look" --container=look)
}

# checked POD: validates the request and chooses the backup.
checked() {
    witness "$1"
    backrest info > "$work/info" || refuse 'the repositories cannot be read'
    grep -q 'backup: ' "$work/info" || refuse 'there is no backup'
    known "$work/info"
    aim
    choose
}

# A backup's line ends with the WAL file in which the backup ended.
# A timeline's line has the time at which it began, its parent, and the first word of the reason.
catalog() {
    local pod info system repository archive name time timeline end segment
    find_member
    witness "$pod"
    info=$(backrest --output=json info) || refuse 'the repositories cannot be read'
    if [[ $info != *'"label":"'* ]]; then
        [[ $info != *'"code":99'* ]] || refuse "the archive cannot be read; check its bucket, keys and passphrase. $(backrest info | grep -m 1 'Error\]')"
        return 0
    fi
    system=${info##*'"system-id":'}
    made <<< "$info" > "$work/made"
    while read -r _ _ timeline end time name; do
        segment=''
        [ "$end" = - ] || printf -v segment '%s%08X%08X' "$timeline" $((16#${end%/*})) $((16#${end#*/} >> 24))
        say "backup $name ${system%%[!0-9]*} $time $segment"
    done < <(sort -n -k 5,5 "$work/made")
    say "begin $(grep -oE '"start":"[0-9A-F]{24}"' <<< "$info" | tail -n 1 | cut -d '"' -f 4)"
    while read -r repository archive; do
        backrest --repo="$repository" repo-ls --recurse "$archives/$archive" | sed -nE 's,.*/([0-9A-F]{24})-.*,wal \1,p'
        backrest --repo="$repository" --output=json repo-ls --filter='[.]history$' "$archives/$archive" | tr '}' '\n' |
            sed -nE 's/.*"([0-9A-F]{8})[.]history".*"time":([0-9]+).*/\1 \2/p' > "$work/timelines"
        while read -r name time; do
            backrest --repo="$repository" repo-get "$archives/$archive/$name.history" |
                awk -v head="timeline $((16#$name)) $time" 'NF { last = $1 " " $3 } END { print head, last }'
        done < "$work/timelines"
    done < <(cut -d ' ' -f 1,2 "$work/made" | sort -u)
}

look() {
    local environment pod
    steps=("restore up to $target in the job $look, in place of any earlier copy")
    find_member
    checked "$pod"
    would "${steps[@]}"
    mapfile -d '' environment < <(settings pause)
    end_look
    k create job "$look" --from="cronjob/$look" --dry-run=client --output=yaml |
        k set env --local --filename=- --output=yaml "${environment[@]}" |
        k create --filename=- >/dev/null
    looking grep . /tmp/there
    say "$shown"
    say "read it:   ${pasted}exec --stdin --tty job/$look -- psql --host=/tmp --username=postgres --dbname=DATABASE"
    say "one table: ${pasted}exec job/$look -- pg_dump --host=/tmp --username=postgres --table=TABLE DATABASE"
    say "then:      ${0##*/} --end-look (automatic after a day)"
}

# put KEY FILE: saves information about the abandoned cluster in a ConfigMap.
put() {
    local patch
    k get configmap "$record" >/dev/null 2>&1 || k create configmap "$record" >/dev/null
    patch=$(k create configmap "$record" --from-file="$1=$2" --dry-run=client --output=json)
    k patch configmap "$record" --type=merge --patch "$patch" >/dev/null
}
recorded() { k get configmap "$record" --ignore-not-found --output="jsonpath={.data.$1}"; }

# Stops the pool and the members, and suspends the CronJobs.
fence() {
    local job left waited=0
    k scale deployment/postgres-main-pool --replicas=0 >/dev/null
    for job in "${jobs[@]}"; do k patch cronjob "$job" --patch '{"spec":{"suspend":true}}' >/dev/null; done
    k scale "statefulset/$object" --replicas=0 >/dev/null
    until left=$(k get pods --selector="$selector" --output=name) && [ -z "$left" ]; do
        sleep 2
        waited=$((waited + 2))
        if [ $((waited % 60)) -eq 0 ]; then
            say "still stopping after $waited s: ${left//$'\n'/ }"
            say "a pod on a lost node does not terminate; when that node is certainly off, run ${pasted}taint nodes NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
        fi
    done
    say 'every member is stopped'
}

# Verify that every volume is retained before deleting any claim.
keep_volumes() {
    local volume volumes claims=$work/claims
    volumes=$(k get pvc --selector="$selector" --output='jsonpath={.items[*].spec.volumeName}')
    if [ -z "$volumes" ]; then
        say 'there are no volumes to keep'
    else
        for volume in $volumes; do
            k patch pv "$volume" --patch '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}' >/dev/null
            [ "$(k get pv "$volume" --output='jsonpath={.spec.persistentVolumeReclaimPolicy}')" = Retain ] ||
                fail "volume $volume would be deleted with its claim: nothing was removed"
        done
        k get pvc --selector="$selector" --output=yaml > "$claims"
        put "claims-$(date -u +%Y%m%dT%H%M%SZ).yaml" "$claims"
        say "kept: volumes $volumes; their claims are saved in the ConfigMap $record"
    fi
    k delete pvc --selector="$selector" >/dev/null
}

# etcd COMMAND...: runs etcdctl on the first member that responds. Needs a majority.
etcd() {
    local pod
    for pod in postgres-main-etcd-0 postgres-main-etcd-1 postgres-main-etcd-2; do
        if k exec "$pod" -- etcdctl --endpoints=https://"$pod".postgres-main-etcd.store.svc.cluster.local:2379 --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key "$@" 2>"$work/etcd"; then return 0; fi
    done
    cat -- "$work/etcd" >&2
    return 1
}

# Deletes the cluster's keys, so that the next start recreates the cluster.
forget_cluster() {
    local left
    etcd del --prefix /hagen/store/patroni-main/ >/dev/null
    left=$(etcd get --prefix --keys-only /hagen/store/patroni-main/) || fail 'etcd does not answer any more: the keys of the cluster may still exist'
    [ -z "$left" ] || fail 'etcd still has keys of the cluster: check that no member is running'
    say 'the consensus store has forgotten the cluster'
}

# method WANTED: changes Patroni's bootstrap method.
method() {
    k get configmap "$object-config" --output=yaml | sed "s/^\(  *method:\) [a-z_]*\$/\1 $1/" > "$work/config"
    grep -q "^  *method: $1\$" "$work/config" || fail "the ConfigMap $object-config has no bootstrap.method"
    k replace --filename="$work/config" >/dev/null
}

# Saves the dynamic configuration and the timeline. If an earlier run stopped after this point, keeps what that run saved.
save() {
    local pod=$1 timeline pending
    pending=$(recorded pending)
    case $pending in yes | unknown) return 0 ;; esac
    inside "$pod" patronictl show-config > "$work/dynamic" || fail "cannot read the cluster configuration from $pod"
    case $(cat -- "$work/dynamic") in
        '' | null | '{}') fail "$pod reports an empty cluster configuration" ;;
    esac
    timeline=$(ask "$pod" 'SELECT timeline_id FROM pg_control_checkpoint()') || fail "PostgreSQL in $pod does not answer: delete the pod, or let it come back"
    say "$timeline" > "$work/timeline"
    put dynamic "$work/dynamic"
    put timeline "$work/timeline"
    printf yes > "$work/pending"
    put pending "$work/pending"
}

# A member that runs has the dynamic configuration and the timeline. Going on without them would lose both.
require_stopped_members() {
    local pending
    [ -n "${silent[*]}" ] || return 0
    pending=$(recorded pending)
    # An earlier run has saved what there was.
    case $pending in yes | unknown) return 0 ;; esac
    refuse "cannot tell whether a member runs in ${silent[*]}. See why with: ${pasted}exec ${silent[0]} --container=patroni -- true." \
        "If its node is certainly off, run ${pasted}taint nodes NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
}

replace() {
    local environment pod waited=0 restarts pending
    k get "statefulset/$object" >/dev/null || refuse "there is no StatefulSet $object: apply it first"
    # Run all checks before stopping anything.
    etcd get --prefix --keys-only /hagen/store/patroni-main/ >/dev/null || refuse 'no member of etcd answers'
    steps=("stop the pool and all members of $object, and suspend its CronJobs" 'keep their volumes, and delete the claims'
        'delete the keys of the cluster from the consensus store' "restore ${pods[0]} up to $target, on a new timeline; all later writes are lost")
    find_member
    [ -n "$pod" ] || require_stopped_members
    checked "$pod"
    would "${steps[@]}"
    mapfile -d '' environment < <(settings promote)
    if [ -n "$pod" ]; then
        save "$pod"
    else
        # The timeline and the dynamic configuration are unknown, unless an earlier run saved them.
        pending=$(recorded pending)
        if [ "$pending" != yes ]; then
            printf unknown > "$work/timeline"
            put timeline "$work/timeline"
            printf unknown > "$work/pending"
            put pending "$work/pending"
        fi
    fi
    end_look
    say 'west: its pool connects here and would write before you have checked the data. Run kubectl --namespace store scale deployment/postgres-main-pool --replicas=0 now, and scale it up again after --go-on'
    fence
    keep_volumes
    forget_cluster
    method pgbackrest
    k set env "statefulset/$object" --containers=patroni "${environment[@]}" >/dev/null
    k scale "statefulset/$object" --replicas=1 >/dev/null
    until [ "$(primary)" = "${pods[0]}" ]; do
        restarts=$(k get pod "${pods[0]}" --ignore-not-found --output='jsonpath={.status.containerStatuses[?(@.name=="patroni")].restartCount}')
        if [ "${restarts:-0}" -gt 2 ]; then
            k logs "${pods[0]}" --container=patroni --previous --tail=20 >&2 || true
            fail 'Patroni keeps crashing, see the log above; the old volumes are kept; repeat the command with another target to continue'
        fi
        sleep 2
        waited=$((waited + 2))
        [ $((waited % 60)) -ne 0 ] || say "restoring for $waited s"
    done
    # Preserve the dynamic configuration, because a new cluster has only the settings from patroni.yml.
    pending=$(recorded pending)
    if [ "$pending" = yes ]; then
        recorded dynamic > "$work/dynamic"
        [ -s "$work/dynamic" ] || fail "the ConfigMap $record does not hold the configuration any more"
        k exec --stdin "${pods[0]}" --container=patroni -- "${stop_after[@]}" 60 patronictl edit-config --replace - --force < "$work/dynamic" >/dev/null ||
            say "the previous dynamic configuration is in the ConfigMap $record: compare it with patronictl show-config"
    else
        say 'the previous dynamic configuration (patronictl edit-config) is not known: using the configuration from the files'
    fi
    printf no > "$work/pending"
    put pending "$work/pending"
    k set env "statefulset/$object" --containers=patroni PGBACKREST_TYPE- PGBACKREST_TARGET- PGBACKREST_TARGET_ACTION- PGBACKREST_TARGET_TIMELINE- PGBACKREST_REPO- PGBACKREST_SET- >/dev/null
    say "the cluster is at $target, on timeline $(ask "${pods[0]}" 'SELECT timeline_id FROM pg_control_checkpoint()'), in ${pods[0]} alone"
    say "given up: timeline $(recorded timeline). To restore another time on it, or all of its archive with --latest, pass this number to --timeline"
    say "now: 1. check the data; for another target, run --replace again"
    say "     2. ${0##*/} --go-on"
}

# streaming COUNT: succeeds if there is a leader and COUNT members stream from it.
streaming() {
    local list
    list=$(inside "$(primary)" patronictl list --format tsv 2>/dev/null) || return 1
    [ "$(awk -F '\t' '{ for (i = 1; i <= NF; i++) if ($i == "streaming") n++ } END { print n + 0 }' <<< "$list")" = "$1" ]
}
await() { # COUNT
    local waited=0
    until streaming "$1"; do
        sleep 2
        waited=$((waited + 2))
        [ "$waited" -lt 86400 ] || fail "the members do not follow: check patronictl list"
        [ $((waited % 60)) -ne 0 ] || say "still waiting for $1 members to stream after $waited s"
    done
}
await_job() {
    local state waited=0
    until state=$(k get job "$1" --output='jsonpath={.status.succeeded}/{.status.conditions[?(@.type=="Failed")].status}') && [ "$state" = 1/ ]; do
        [ "${state#*/}" != True ] || { k logs "job/$1" --tail=20 >&2; fail "job $1 failed: delete it, then run --go-on again"; }
        sleep 2
        waited=$((waited + 2))
        [ $((waited % 60)) -ne 0 ] || say "still waiting for the job $1 after $waited s"
    done
}

# Replace the first pod: it still has the restore settings in its environment, and its next restore would use them.
renew_first() {
    local revision running_revision follower at leader said word
    revision=$(k get "statefulset/$object" --output='jsonpath={.status.updateRevision}')
    running_revision=$(k get pod "${pods[0]}" --output='jsonpath={.metadata.labels.controller-revision-hash}')
    [ "$running_revision" != "$revision" ] || return 0
    leader=$(primary) || fail 'no member answers as the primary: check patronictl list'
    if [ "$leader" = "${pods[0]}" ] && [ "$followers" -gt 0 ]; then
        # Only a synchronous standby may take over, and there may briefly be none while a member rejoins.
        word='Quorum Standby'
        follower=
        for ((at = 0; at < 30; at++)); do
            follower=$(inside "$leader" patronictl list --format tsv | awk -F '\t' -v word="$word" '$4 == word && !n++ { print $2 }')
            [ -z "$follower" ] || break
            sleep 2
        done
        [ -n "$follower" ] || fail "no member is a $word: check patronictl list, then run --go-on again"
        # patronictl exits with 0 even if it is refused, so check that the primary changed.
        said=$(kube "$limit" exec "$leader" --container=patroni -- "${stop_after[@]}" $((limit - 30)) \
            patronictl switchover --leader "${names[0]}" --candidate "$follower" --force 2>&1) || true
        for ((at = 0; at < 30; at++)); do
            leader=$(primary) || leader=${pods[0]}
            [ "$leader" = "${pods[0]}" ] || break
            sleep 2
        done
        [ "$leader" != "${pods[0]}" ] || fail "the switchover to $follower failed: $said; check patronictl list, then run --go-on again"
    fi
    k delete pod "${pods[0]}" >/dev/null
    await "$followers"
}

go_on() {
    local leader variables job pending
    leader=$(primary) || refuse 'no member answers as the primary: check patronictl list, and that --replace has finished'
    variables=$(inside "$leader" env) || refuse "$leader does not answer"
    case $variables in
        *PGBACKREST_TARGET=* | *PGBACKREST_TYPE=* | *PGBACKREST_TARGET_TIMELINE=*) ;;
        *) [ -n "$(recorded timeline)" ] || refuse 'nothing was replaced' ;;
    esac
    pending=$(recorded pending)
    [ "$pending" = no ] || refuse '--replace has not finished: repeat that command to continue'
    would 'take a full backup' "start the other $followers members, and replace the pod ${pods[0]}" 'resume the pool and the CronJobs'
    # Back up before the others start. They are restored from the newest backup, and one from the abandoned history cannot follow.
    job=$full-tl$(ask "$leader" 'SELECT timeline_id FROM pg_control_checkpoint()')
    k get job "$job" >/dev/null 2>&1 || k create job "$job" --from="cronjob/$full" >/dev/null
    await_job "$job"
    say "backed up by job $job"
    method initdb
    k scale "statefulset/$object" --replicas=$((followers + 1)) >/dev/null
    await "$followers"
    renew_first
    say "all $((followers + 1)) members run"
    k scale deployment/postgres-main-pool --replicas=3 >/dev/null
    for job in "${jobs[@]}"; do k patch cronjob "$job" --patch '{"spec":{"suspend":false}}' >/dev/null; done
    say 'clients and backups are back. The next apply needs --force-conflicts: this script took ownership of fields that the files set'
    say 'west: it still holds the discarded data. Follow "Start over" on its page, then apply with --force-conflicts'
}

# Create this in the main shell, because it is needed until the script exits.
work=$(mktemp -d)
trap 'rm -rf -- "$work"; [ "$borrowed" = no ] || end_look' EXIT
case $action in
    --list)
        find_member
        witness "$pod"
        backrest info ;;
    --catalog) catalog ;;
    --look) look ;;
    --end-look)
        would "delete the job $look, if there is one"
        end_look ;;
    --replace) replace ;;
    --go-on) go_on ;;
    --archive-now)
        pod=$(primary) || refuse 'no member answers as the primary: check patronictl list'
        archive_now "$pod" ;;
esac
