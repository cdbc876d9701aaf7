#!/usr/bin/env bash
# Returns the objects of a bucket in S3 to an earlier moment. It only adds versions and delete markers, so it can undo itself.
#
#   bucket-NAME.sh --to MOMENT (--dry-run | --apply) [--prefix PREFIX] [--keep-new] [--jobs N]
#
#   --to MOMENT      the last good second, in UTC and within 30 days: 2026-01-31T14:05:00Z
#   --dry-run        list what would change, and change nothing
#   --apply          change shop-example-images
#   --prefix PREFIX  only the objects whose keys begin with it
#   --keep-new       keep the objects that did not exist at the moment; otherwise they are hidden
#   --jobs N         so many calls at a time (8)
#
# It needs bash, jq and the AWS CLI (1 or 2), whose credentials and endpoint (AWS_ENDPOINT_URL) it uses.
# Exit status: 0 done; 1 a call or an object failed; 2 wrong usage, or a program is missing or too old; 3 the bucket cannot go back that far.
set -euo pipefail
export LC_ALL=C AWS_PAGER="" AWS_RETRY_MODE="${AWS_RETRY_MODE:-standard}"
# Opt-in regions refuse the tokens of the global STS, which also fails with us-east-1.
export AWS_STS_REGIONAL_ENDPOINTS=regional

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

bucket=shop-example-images
region=eu-central-1
readonly days=30
moment="" prefix="" mode="" keep_new=false jobs=8

die() {
  local status=$1
  shift
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit "$status"
}

while [ $# -gt 0 ]; do
  case $1 in
    --dry-run | --apply)
      [ -z "$mode" ] || die 2 "give only one of --dry-run and --apply"
      mode=${1#--}
      ;;
    --keep-new) keep_new=true ;;
    --to | --prefix | --jobs)
      [ $# -ge 2 ] || die 2 "$1 needs a value"
      case $1 in --to) moment=$2 ;; --prefix) prefix=$2 ;; *) jobs=$2 ;; esac
      shift
      ;;
    *) misused "unknown argument: $1" ;;
  esac
  shift
done
[ -n "$mode" ] || die 2 "give --dry-run or --apply; see --help"
case $jobs in *[!0-9]* | 0* | "") die 2 "--jobs: '$jobs' is not a number above 0" ;; esac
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

require_version 1.17 aws --version || exit 2
require_version 1.5 jq --version || exit 2
age=$(jq -en --arg moment "$moment" '$moment | fromdate | select(todate == $moment) | (now | floor) - .' 2>/dev/null) ||
  die 2 "--to: '$moment' is not a time such as 2026-01-31T14:05:00Z"
[ "$age" -ge 0 ] || die 2 "--to: $moment lies in the future; the time is in UTC"
# An object whose previous version has expired would look new, and would be hidden.
[ "$age" -lt $((days * 86400)) ] || die 3 "$bucket keeps versions for $days days, so some of those from $moment may be gone"

work=$(mktemp -d)
trap 'rm -rf -- "$work"' EXIT

# Before 1.29 and 2.13, the CLI ignores these variables and would call AWS.
endpoint=${AWS_ENDPOINT_URL_S3:-${AWS_ENDPOINT_URL:-}}
# Keys travel only as JSON, because the CLI reads an argument such as file://NAME as a file.
s3() { aws s3api "$1" --cli-input-json "$2" --region "$region" ${endpoint:+"--endpoint-url=$endpoint"} --output json --cli-connect-timeout 10; }

# Without versions, a copy would overwrite an object and a deletion would be final.
state=$(s3 get-bucket-versioning "$(jq -cn --arg bucket "$bucket" '{Bucket: $bucket}')") || die 1 "$bucket cannot be read"
[ "$(jq -r .Status <<<"$state")" = Enabled ] || die 3 "versioning is not enabled in $bucket"
s3 list-object-versions "$(jq -cn --arg bucket "$bucket" --arg prefix "$prefix" '{Bucket: $bucket, Prefix: $prefix}')" \
  >"$work/versions" || die 1 "the versions cannot be listed"

# One line for each object that differs: the call, its request, and the key for people. If only the metadata can differ,
# the line ends with the previous version.
# S3 gives times in seconds. Within one second the latest entry wins, then a version, then the order of the list (newest first).
jq -r --arg bucket "$bucket" --arg moment "${moment%Z}" --argjson keep "$keep_new" '
  [((.Versions // [])[] | .live = true), ((.DeleteMarkers // [])[] | .live = false)]
  | to_entries | map(.value + {place: .key}) | group_by(.Key)[]
  | first(.[] | select(.IsLatest)) as $now
  | (map(select(.LastModified[:19] <= $moment)) | max_by([.LastModified[:19], .IsLatest, .live, -.place])) as $past
  | {Bucket: $bucket, Key: $now.Key} as $object
  | if $past.live then
      select($past.IsLatest | not)
      | ["copy-object",
         $object + {CopySource: "\($bucket)/\($now.Key)?versionId=\($past.VersionId)", StorageClass: ($past.StorageClass // "STANDARD")},
         (select($now.live and $now.ETag == $past.ETag and $now.Size == $past.Size) | $past.VersionId)]
    else
      select($now.live and ($keep | not)) | ["delete-object", $object]
    end
  | "\(.[0])\t\(.[1] | tojson)\t\($now.Key | tojson)\t\(.[2] // "")"' "$work/versions" >"$work/plan"

# metadata REQUEST [VERSION]: the headers that a copy brings back. No listing has them.
metadata() {
  s3 head-object "$(jq -c --arg id "${2:-}" '{Bucket, Key} + if $id == "" then {} else {VersionId: $id} end' <<<"$1")" </dev/null |
    jq -cS '{CacheControl, ContentDisposition, ContentEncoding, ContentLanguage, ContentType, Expires, Metadata}'
}

change() {
  if s3 "$1" "$2" >/dev/null </dev/null; then printf '%s\n' "$3"; else printf '%s\n' "$3" >>"$work/failed"; fi
}

: >"$work/failed"
count=0
while IFS=$'\t' read -r call request key version; do
  if [ -n "$version" ] && previous=$(metadata "$request" "$version") && [ "$previous" = "$(metadata "$request")" ]; then continue; fi
  if [ "$call" = copy-object ]; then line="restore $key"; else line="hide $key"; fi
  count=$((count + 1))
  if [ "$mode" = dry-run ]; then
    printf 'would %s\n' "$line"
    continue
  fi
  change "$call" "$request" "$line" &
  [ $((count % jobs)) -ne 0 ] || wait
done <"$work/plan"
wait

failed=$(awk 'END { print NR }' "$work/failed")
if [ "$mode" = dry-run ]; then
  echo "$count objects of $bucket differ from $moment"
else
  echo "$((count - failed)) objects of $bucket changed, $failed failed"
fi
[ "$failed" -gt 0 ] || exit 0
sed 's/^/failed: /' "$work/failed" >&2
die 1 "run it again; S3 cannot copy a version above 5 GB in one call, so fetch that with get-object --version-id and upload it"
