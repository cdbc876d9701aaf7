#!/usr/bin/env bash
# Copies of storage.files, the objects of the Supabase Storage bucket files. No backup of the database contains them.
#
#   copy                  bring the copy at every destination up to date; replaced and deleted objects are set aside
#   list                  print the times of the runs that set something aside
#   restore [TIME]        upload the objects as the last run before TIME (UTC: 2030-01-31T14:05:00Z) saw them; it deletes nothing
#
# ONLY limits a restore to a pattern such as '/avatars/**'. FROM names the place to read. SUPABASE_PROJECT and SUPABASE_REGION
# name another project. Its S3 keys are in SUPABASE_S3_ACCESS_KEY and SUPABASE_S3_SECRET_KEY.
# --dry-run, with any command, says what it would do and changes nothing.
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

for argument; do
    case $argument in -*) misused "unknown argument $argument" ;; esac
done
case ${1:-}:$# in
    copy:1 | list:1 | restore:[12]) ;;
    *) misused 'expected copy, list or restore, with its arguments' ;;
esac

# require_version MINIMUM COMMAND...: fails if the program is missing, or the command prints a version below MINIMUM.
# A wrapper that prints no version passes, because a doubt must stop no backup and no restore.
require_version() (
  minimum=$1 found=none
  shift
  if command -v "$1" >/dev/null; then
    found=$("$@" 2>/dev/null </dev/null | awk -v minimum="$minimum" '
      !seen && match($0, /[0-9]+(\.[0-9]+)+/) { seen = substr($0, RSTART, RLENGTH) }
      END {
        split(seen, have, "."); split(minimum, want, ".")
        for (i = 1; i < 3 && have[i] + 0 == want[i] + 0; i++) continue
        if (have[i] + 0 < want[i] + 0) print seen
      }') || :
  fi
  [ -n "$found" ] || exit 0
  echo "${0##*/}: install $1 $minimum or later; found $found" >&2
  exit 1
)

require_version 4.4 "$BASH" --version
# An older rclone ignores RCLONE_METADATA, and drops Cache-Control and your own metadata without a word.
require_version 1.59 rclone version
export RCLONE_METADATA=true
# A copy of many objects meets throttling, so it keeps rclone's own number of tries.
export RCLONE_LOW_LEVEL_RETRIES="${RCLONE_LOW_LEVEL_RETRIES:-10}" RCLONE_RETRIES="${RCLONE_RETRIES:-3}"

umask 077
export TZ=UTC LC_ALL=C
say() { printf '%s\n' "$*" >&2; }
fail() { say "${0##*/}: $*"; exit 1; }
work=$(mktemp -d)
trap 'rm -rf -- "$work"' EXIT
trap 'exit 1' INT TERM

# Copies are named after the time at which they began, so that names sort by age.
stamp() { printf '%(%Y%m%dT%H%M%SZ)T' "$1"; }
began=$(date +%s)
now=$(stamp "$began") expired=$(stamp $((began - 2592000)))
# moment [TIME]: the name that a copy made at TIME would have. Without TIME it sorts after all.
moment() {
    local name=${1:-9999-12-31T23:59:59Z}
    name=${name//[-:]/}
    [[ $name =~ ^[0-9]{8}T[0-9]{6}Z$ ]] || fail "write the time in UTC, as in 2030-01-31T14:05:00Z"
    echo "$name"
}

# rclone takes all its settings from the environment. Under KMS an ETag is no checksum, so it must not compare the two.
export RCLONE_CONFIG=/dev/null RCLONE_IGNORE_CHECKSUM=true RCLONE_S3_USE_MULTIPART_ETAG=false RCLONE_S3_NO_CHECK_BUCKET=true
# Opt-in regions refuse the tokens of the global STS, which also fails with us-east-1.
export AWS_STS_REGIONAL_ENDPOINTS=regional
# These limits count only time without progress. With rclone's defaults, a store that hangs would hold up the others for hours.
export RCLONE_CONTIMEOUT="${RCLONE_CONTIMEOUT:-20s}" RCLONE_TIMEOUT="${RCLONE_TIMEOUT:-1m}"
export RCLONE_LOW_LEVEL_RETRIES="${RCLONE_LOW_LEVEL_RETRIES:-3}" RCLONE_RETRIES="${RCLONE_RETRIES:-2}"

# The AWS CLI and the rclone of Debian 12 cannot ask the agent of EKS Pod Identity, but they can run a program that does. They
# run it again when its answer expires. Keys and a web identity still come first.
if [ -n "${AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE:-}" ] && [ -z "${AWS_CONFIG_FILE:-}" ] && command -v curl >/dev/null; then
  cat >"$work/pod-identity.sh" <<'END'
set -eu
answer=$(printf 'Authorization: %s\n' "$(cat "$AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")" |
  curl --silent --show-error --fail --globoff --noproxy '*' --max-time 10 --retry 2 --header @- "$AWS_CONTAINER_CREDENTIALS_FULL_URI")
printf '%s\n' "$answer" | sed '1s/^[{]/& "Version": 1,/; s/"Token"/"SessionToken"/'
END
  printf '[default]\ncredential_process = sh %s\n' "$work/pod-identity.sh" >"$work/aws-config"
  export AWS_CONFIG_FILE="$work/aws-config"
fi

# remote NAME SETTING=VALUE...: a store that speaks S3. A RCLONE_CONFIG_NAME_SETTING that you have set yourself wins.
remote() {
    local setting variable
    for setting in TYPE=s3 "${@:2}"; do
        variable=RCLONE_CONFIG_${1^^}_${setting%%=*}
        [ -n "${!variable:-}" ] || [ -z "${setting#*=}" ] || export "$variable=${setting#*=}"
    done
}
# The places that hold copies. Without its keys, a place takes your own AWS credentials.
declare -A path
remote store1 ENV_AUTH=true PROVIDER=AWS ACL=bucket-owner-full-control REGION=us-west-2
path[offsite]=store1:agentmesh-offsite/agentmesh/storage-files
destinations=(offsite)
from=${FROM:-${destinations[0]}}
[ -n "${path[$from]:-}" ] || fail "FROM must be one of: ${!path[*]}"

# push LABELS METRIC VALUE...: tells the Pushgateway. A job that fails pushes nothing, so its metric ages and an alert fires.
gateway=http://pushgateway.monitoring.agentmesh.com:9091
gateway=${PUSHGATEWAY_URL:-$gateway}
push() {
    [ -n "$gateway" ] || return 0
    printf '%s %s\n' "${@:2}" | curl --fail --silent --show-error --max-time 10 --retry 3 --data-binary @- "$gateway"/metrics/job/export/namespace/agentmesh/cluster/files"$1" ||
        say "warning: the Pushgateway did not take the result, so an alert will fire"
}

# stamps DIRECTORY: the copies in it, the oldest first.
stamps() { rclone lsf --dirs-only --dir-slash=false "$1" | sed -n '/^[0-9]\{8\}T[0-9]\{6\}Z$/p' | sort; }
# expire DIRECTORY: deletes what is older than the retention. It runs only after a new copy is complete.
expire() {
    local names name
    names=$(stamps "$1") || say "warning: could not list $1, so old copies may stay"
    for name in $names; do
        [[ $name < $expired ]] || continue
        rclone delete "$1/$name" || say "warning: could not delete $1/$name"
    done
}
# to_each FUNCTION: one place that fails does not keep the copy from the others.
to_each() {
    local place number=0 failed=()
    would "write a new copy to each of these places: ${destinations[*]}" "delete what they keep from before $expired"
    for place in "${destinations[@]}"; do
        number=$((number + 1))
        if "$1" "$place"; then
            say "copied to ${path[$place]}"
            push /type/objects/repo/"$number" hagen_backup_last_success_timestamp_seconds "$began"
        else
            failed+=("$place")
        fi
    done
    [ -z "${failed[*]}" ] || fail "no new copy in: ${failed[*]}"
}

project=tsrqponmlkjihgfedcba region=us-east-1 bucket=supabase:files
connect() {
    local access=SUPABASE_S3_ACCESS_KEY secret=SUPABASE_S3_SECRET_KEY
    if [ -z "${!access:-}" ] || [ -z "${!secret:-}" ]; then fail "$access or $secret is not set"; fi
    remote supabase PROVIDER=Other LIST_VERSION=2 REGION="${SUPABASE_REGION:-$region}" ACCESS_KEY_ID="${!access}" SECRET_ACCESS_KEY="${!secret}" \
        ENDPOINT="https://${SUPABASE_PROJECT:-$project}.storage.supabase.co/storage/v1/s3"
}

mirror() {
    local first held
    # A locked bucket demands a checksum, which rclone sends for every object only if it uploads in parts. It must not store
    # that sum: it would then skip an object of which only the metadata has changed, and strip the headers of its copy.
    # The store has checked each part, so no further request needs to.
    remote "${path[$1]%%:*}" UPLOAD_CUTOFF=0 DISABLE_CHECKSUM=true NO_HEAD=true
    first=$(rclone lsf --max-depth=1 "$bucket") && held=$(rclone lsf --max-depth=1 "${path[$1]}/current") || return 1
    # A new project or a wiped bucket must not empty the copy, from which it is to be restored.
    if [ -z "$first" ] && [ -n "$held" ]; then
        say "$bucket is empty, but its copy is not; the copy stays"
        return 1
    fi
    rclone sync "$bucket" "${path[$1]}/current" --backup-dir="${path[$1]}/replaced/$now" && expire "${path[$1]}/replaced"
}

# A run sets aside what the run before it saw. So the first run after TIME has the last word.
restore() {
    local limit name runs only=()
    limit=$(moment "${1:-}")
    [[ $limit > $expired ]] || fail "copies from before $expired have expired"
    [ -z "${ONLY:-}" ] || only=(--include="$ONLY")
    runs=$(stamps "${path[$from]}/replaced" | sort --reverse)
    would "upload the objects${ONLY:+ that match $ONLY} from $from to $bucket, as the last run${1:+ before $1} saw them"
    # Under KMS an ETag is no checksum. This keeps rclone from sending it as one, and has no other effect on reading.
    remote "${path[$from]%%:*}" SERVER_SIDE_ENCRYPTION=aws:kms
    # A restored database lists objects whose content is gone, so what the bucket says it has counts for nothing.
    rclone copy --ignore-times "${only[@]}" "${path[$from]}/current" "$bucket"
    for name in $runs; do
        [[ $name > $limit ]] || break
        rclone copy --ignore-times "${only[@]}" "${path[$from]}/replaced/$name" "$bucket"
    done
    say "restored; the bucket now has:"
    rclone size "${only[@]}" "$bucket"
}

case ${1:-}:$# in
    copy:1) connect; to_each mirror ;;
    list:1) stamps "${path[$from]}/replaced" ;;
    restore:[12]) connect; restore "${2:-}" ;;
esac
