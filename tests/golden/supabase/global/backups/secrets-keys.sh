#!/usr/bin/env bash
# Encrypted copies of the secrets that the services read. Neither Vercel nor GitHub shows a secret again once it is stored.
#
#   copy                     encrypt the values from the environment, and store them at every destination
#   list                     print the times of the complete copies
#   fetch DIRECTORY [TIME]   decrypt the newest copy from before TIME (UTC: 2030-01-31T14:05:00Z) into a new directory, one file for each secret
#
# FROM names the place to read. Keep the passphrase where it survives the loss of these secrets.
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
    copy:1 | list:1 | fetch:[23]) ;;
    *) misused 'expected copy, list or fetch, with its arguments' ;;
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
require_version 1.53 rclone version
require_version 1.1.1 openssl version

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
now=$(stamp "$began") expired=$(stamp $((began - 7776000)))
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
path[sealed]=store1:agentmesh-sealed/agentmesh/secrets-keys
destinations=(sealed)
from=${FROM:-${destinations[0]}}
[ -n "${path[$from]:-}" ] || fail "FROM must be one of: ${!path[*]}"

# push LABELS METRIC VALUE...: tells the Pushgateway. A job that fails pushes nothing, so its metric ages and an alert fires.
gateway=http://pushgateway.monitoring.agentmesh.com:9091
gateway=${PUSHGATEWAY_URL:-$gateway}
push() {
    [ -n "$gateway" ] || return 0
    printf '%s %s\n' "${@:2}" | curl --fail --silent --show-error --max-time 10 --retry 3 --data-binary @- "$gateway"/metrics/job/export/namespace/agentmesh/cluster/keys"$1" ||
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
            push /type/secrets/repo/"$number" hagen_backup_last_success_timestamp_seconds "$began"
        else
            failed+=("$place")
        fi
    done
    [ -z "${failed[*]}" ] || fail "no new copy in: ${failed[*]}"
}

# The variable that holds the passphrase of each place, if it has one.
declare -A passphrase=([sealed]=SEALED_PASSPHRASE)
# A copy is a directory of files. SHA256SUMS is written last, so a copy without it is incomplete and never used.
cipher() { openssl enc -aes-256-cbc -pbkdf2 -iter 600000 -pass "env:$1" "${@:2}"; }
# upload PLACE: stores the files of $work/new.
upload() {
    local key=${passphrase[$1]} source=$work/new file
    if [ -n "$key" ]; then
        [ -n "${!key:-}" ] || { say "$key is not set"; return 1; }
        source=$work/sealed
        mkdir -p "$source"
        for file in "$work"/new/*; do cipher "$key" -in "$file" -out "$source/${file##*/}" || return 1; done
    fi
    # The sums are those of the stored files. Those of plain secrets would let a reader of the bucket test guesses.
    (cd "$source" && sha256sum -- *) > "$work/SHA256SUMS" &&
        rclone copy --immutable "$source" "${path[$1]}/$now" &&
        rclone copyto "$work/SHA256SUMS" "${path[$1]}/$now/SHA256SUMS" &&
        expire "${path[$1]}"
}
# list PLACE: the complete copies, the oldest first.
list() { rclone lsf --recursive --files-only "${path[$1]}" | sed -n 's|^\([0-9]\{8\}T[0-9]\{6\}Z\)/SHA256SUMS$|\1|p' | sort; }
# pick PLACE [TIME]: leaves the name of the newest complete copy that began by TIME in $taken.
pick() {
    local key=${passphrase[$1]} limit
    limit=$(moment "${2:-}")
    taken=$(list "$1" | awk -v limit="$limit" '$0 <= limit { last = $0 } END { print last }')
    [ -n "$taken" ] || fail "${path[$1]} has no complete copy${2:+ from before $2}"
    [ -z "$key" ] || [ -n "${!key:-}" ] || fail "$key is not set"
}
# fetch PLACE DIRECTORY [TIME]: downloads that copy, checks it and decrypts it.
fetch() {
    local key=${passphrase[$1]} file
    pick "$1" "${3:-}"
    would "download $taken from $1 into $2"
    mkdir -- "$2"
    rclone copy "${path[$1]}/$taken" "$2"
    (cd "$2" && sha256sum --check --quiet SHA256SUMS >&2) || fail "$taken is damaged; name an earlier time, or another place in FROM"
    rm -- "$2/SHA256SUMS"
    for file in "$2"/*; do
        [ -n "$key" ] || break
        cipher "$key" -d -in "$file" -out "$file.plain" || fail "$key does not open $taken"
        mv -- "$file.plain" "$file"
    done
    say "fetched $taken from $1"
}

names=(
    POSTGRES_MAIN_URL
)

copy() {
    local name
    mkdir "$work/new"
    for name in "${names[@]}"; do
        [ -n "${!name:-}" ] || fail "$name is not set; the previous copies stay"
        [ "$dry_run" = yes ] || printf %s "${!name}" > "$work/new/$name"
    done
    to_each upload
}

case ${1:-}:$# in
    copy:1) copy ;;
    list:1) list "$from" ;;
    fetch:[23]) fetch "$from" "${@:2}" ;;
esac
