#!/usr/bin/env bash
# Applies the health checks and record sets in this directory to Route 53. Run it as often as you like.
#
# It needs bash, awk, sed and the AWS CLI (1 or 2). It needs no jq, because it reads responses with --query and --output text.
# It creates and updates, and deletes only with --prune. It lists leftover items for you to review.
# Credentials, region and endpoint (AWS_ENDPOINT_URL) are those of the AWS CLI.
#
# Exit status: 0 done; 1 an AWS call failed; 2 wrong usage, or a local file or program is missing; 3 wrong hosted zone; 4
# conflicting records exist, or --prune refuses; 5 Route 53 did not propagate a change in time; 7 a load balancer is a placeholder.
# With --check and --healthy, 1 means "no", and a failed AWS call gives 6.
#
#   apply.sh [--dry-run | --check] [--prune REGION | --healthy REGION] [--zone-id ID] [--timeout SECONDS]
#   --dry-run          show what would change and change nothing
#   --check            the same, and exit with 1 if anything would change
#   --prune REGION     delete the records and health checks of a region that left the blueprint
#   --healthy REGION   exit with 0 if the health checks of the region pass, else with 1
#   --zone-id ID       another hosted zone of the same name, for a rehearsal
#   --timeout SECONDS  how long to wait for each change to reach all name servers (300)
#   --call-timeout SECONDS  how long one AWS call may take with its retries (120)
set -euo pipefail
export LC_ALL=C AWS_PAGER="" AWS_RETRY_MODE="${AWS_RETRY_MODE:-standard}"
# Route 53 allows five requests per second per account, so the CLI waits and retries (F-DN-12).
export AWS_MAX_ATTEMPTS="${AWS_MAX_ATTEMPTS:-10}"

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

readonly system=desk
readonly zone_name=example.com
readonly rendered_zone=Z0931127EXAMPLE
# The CallerReference prefix of all health checks of this blueprint and environment.
readonly prefix=hagen-49be417a-
readonly hosts=desk.example.com
readonly regions='eu-central-1 eu-west-1'
# The regions whose load balancer is still to come, and those of them that a record leads to.
readonly unready=''
readonly placeholders=''

zone_id=$rendered_zone
timeout=300
call_timeout=120
dry_run=false
check=false
mode=apply
region=""
failed=1
differs=false
tab=$(printf '\t')

say() { printf '%s\n' "$*"; }
die() {
  local status=$1
  shift
  printf 'apply.sh: %s\n' "$*" >&2
  exit "$status"
}

while [ $# -gt 0 ]; do
  case $1 in
    --dry-run) dry_run=true ;;
    --check) dry_run=true check=true failed=6 ;;
    --prune | --healthy)
      [ $# -ge 2 ] || die 2 "$1 needs a region"
      [ "$mode" = apply ] || die 2 "give only one --prune or --healthy"
      case $2 in *[!a-z0-9-]* | -* | "") die 2 "$1: '$2' is not the name of a region" ;; esac
      mode=${1#--} region=$2
      shift
      ;;
    --zone-id | --timeout | --call-timeout)
      [ $# -ge 2 ] || die 2 "$1 needs a value"
      case $1 in
        --zone-id) zone_id=${2#/hostedzone/} ;;
        --timeout) timeout=$2 ;;
        *) call_timeout=$2 ;;
      esac
      shift
      ;;
    *) misused "unknown argument: $1" ;;
  esac
  shift
done
case $zone_id in *[!A-Z0-9]* | "") die 2 "--zone-id: '$zone_id' is not a hosted zone id" ;; esac
case $timeout in *[!0-9]* | "") die 2 "--timeout: '$timeout' is not a number of seconds" ;; esac
case $call_timeout in *[!0-9]* | 0* | "") die 2 "--call-timeout: '$call_timeout' is not a number of seconds" ;; esac
here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
command -v aws >/dev/null || die 2 "the AWS CLI (aws) is not installed"
[ -r "$here/plan.tsv" ] || die 2 "plan.tsv is missing beside apply.sh: render again"

work=$(mktemp -d)
trap 'rm -rf -- "$work"' EXIT

# Calls AWS. Each attempt has a time limit; where `timeout` is installed, so has the whole call.
route53() {
  local status=0
  set -- aws route53 "$@" --cli-connect-timeout 10 --cli-read-timeout 30
  if command -v timeout >/dev/null; then set -- timeout "$call_timeout" "$@"; fi
  "$@" || status=$?
  [ "$status" != 124 ] || say "apply.sh: AWS did not answer within $call_timeout s" >&2
  return "$status"
}

# Whether a list of words has a word.
has() {
  case " $1 " in *" $2 "*) return 0 ;; esac
  return 1
}

# Check the zone first: the id could belong to another zone, or to a private zone with the same name.
check_zone() {
  local answer
  answer=$(route53 get-hosted-zone --id "$zone_id" --query 'HostedZone.[Name,Config.PrivateZone]' --output text) ||
    die "$failed" "the hosted zone $zone_id cannot be read"
  case $answer in
    "$zone_name.${tab}True") die 3 "$zone_id is a private hosted zone; health checks from the outside need the public one" ;;
    "$zone_name.$tab"*) ;;
    *) die 3 "$zone_id is the zone of '${answer%%"$tab"*}', not of '$zone_name.'" ;;
  esac
}

# Lists the health checks of this blueprint. The CLI handles pagination.
list_checks() {
  # shellcheck disable=SC2016  # backquotes are JMESPath's
  route53 list-health-checks --output text --query \
    'HealthChecks[?starts_with(CallerReference, `'"$prefix"'`)].[CallerReference, Id, join(`,`, sort(HealthCheckConfig.ChildHealthChecks || `[]`)), HealthCheckConfig.Disabled, HealthCheckConfig.FullyQualifiedDomainName, HealthCheckConfig.ResourcePath]' \
    >"$work/checks" || die "$failed" "the health checks cannot be listed"
}

# Lists health checks and record sets once.
list() {
  list_checks
  route53 list-resource-record-sets --hosted-zone-id "$zone_id" --output text --query \
    'ResourceRecordSets[].[Name, Type, SetIdentifier, Failover, GeoLocation.ContinentCode, GeoLocation.CountryCode, HealthCheckId, AliasTarget.HostedZoneId, AliasTarget.DNSName, AliasTarget.EvaluateTargetHealth, Weight, ResourceRecords[0].Value]' \
    >"$work/listed" || die "$failed" "the record sets cannot be listed"
  # As in the plan: names have no final dot, and only weighted records have a weight. A CNAME's value stands for its target.
  awk -F'\t' -v OFS='\t' '{
    if ($2 == "CNAME" && $9 == "None") $9 = tolower($12)
    sub(/\.$/, "", $1); sub(/\.$/, "", $9)
    print $1, $2, $3, $4, $5, $6, $7, $8, $9, $10 ($11 == "None" || $11 == "" ? "" : OFS $11)
  }' "$work/listed" >"$work/live"
}

# Classifies the existing records under our names. `way` gets those that block an UPSERT: Route 53 allows one routing type per
# name and type, one record per location or rank, and no CNAME next to other records. `left` gets those that are no longer needed.
survey() {
  awk -F'\t' -v way="$work/way" -v left="$work/left" '
    function policy(id, rank, continent, country) {
      if (rank != "None") return "failover"
      if (continent != "None" || country != "None") return "geolocation"
      return id == "None" ? "simple" : "other"
    }
    FNR == NR {
      if ($1 != "record") next
      name[$3] = 1
      wanted[$3, $4, $5] = 1
      policies[$3, $4] = policy($5, $6, $7, $8)
      place[$3, $4, $6, $7, $8] = $5
      next
    }
    {
      ours = ($1 in name) || index($1, ".failover.") > 0 && (substr($1, index($1, ".failover.") + 10) in name)
      if (index($1, ".share.") > 0 && (substr($1, index($1, ".share.") + 7) in name)) ours = 1
      if (!ours || $2 != "A" && $2 != "AAAA" && $2 != "CNAME") next
      if (($1, $2, $3) in wanted && policies[$1, $2] == policy($3, $4, $5, $6)) next
      blocks = ($1 in name) && ($2 == "CNAME" || ($1, $2) in policies && policies[$1, $2] != policy($3, $4, $5, $6))
      if (($1, $2, $4, $5, $6) in place && place[$1, $2, $4, $5, $6] != $3) blocks = 1
      print "  " $1 " " $2 ($3 == "None" ? "" : ", set identifier " $3) > (blocks ? way : left)
    }' "$here/plan.tsv" "$work/live"
  if [ -s "$work/way" ]; then
    cat "$work/way" >&2
    if $check; then die 1 "these records stand in the way"; fi
    die 4 "these records stand in the way, and Route 53 would refuse the change: delete them by hand, then run this again"
  fi
}

# Prints the id of an existing check, found by its reference with or without a numeric suffix (see create).
live_id() {
  awk -F'\t' -v ref="$1" '
    $1 == ref || index($1, ref "-") == 1 && substr($1, length(ref) + 2) ~ /^[0-9]+$/ { print $2; exit }' "$work/checks"
}

# AWS refuses the CallerReference of a deleted check for days, so a recreated check gets a numeric suffix.
create() {
  local reference=$1 body=$2 attempt=1 id
  until id=$(route53 create-health-check --cli-input-json "file://$body" --caller-reference "$reference" \
    --query HealthCheck.Id --output text 2>"$work/error"); do
    if ! grep -q HealthCheckAlreadyExists "$work/error" || [ "$attempt" -ge 99 ]; then
      cat "$work/error" >&2
      return 1
    fi
    attempt=$((attempt + 1))
    reference=$1-$attempt
  done
  printf '%s' "$id"
}

fill() { sed -f "$work/fill.sed" "$1" >"$2"; }

health_checks() {
  local kind reference file children id body old
  while IFS=$tab read -r kind reference file children; do
    [ "$kind" = check ] || continue
    id=$(live_id "$reference")
    body="$work/check.json"
    fill "$here/health-checks/$file.json" "$body"
    if [ -z "$id" ] && $dry_run; then
      say "health check $file: would be created"
      differs=true
      id=NEW-${reference#"$prefix"}
    elif [ -z "$id" ]; then
      id=$(create "$reference" "$body") || die "$failed" "health check $file could not be created"
      say "health check $file: created, $id"
    else
      say "health check $file: there, $id"
      switched_on "$file" "$id"
    fi
    case $id in *[!A-Za-z0-9-]* | "") die "$failed" "health check $file: '$id' is not a valid id" ;; esac
    printf 's/@%s@/%s/g\n' "$reference" "$id" >>"$work/fill.sed"
    $dry_run || tag "$file"
    [ "$children" = None ] || join_children "$file" "$id" "$children"
  done <"$here/plan.tsv"
  old=$(awk -F'\t' '
    FNR == NR { if ($1 == "check") wanted[$2] = 1; next }
    { base = $1; if (split(base, part, "-") == 4) base = part[1] "-" part[2] "-" part[3] }
    !(base in wanted) { print "  " $2 " (" $1 ")" }' "$here/plan.tsv" "$work/checks")
  if [ -n "$old" ]; then
    say "health checks of $system that nothing here uses; they are kept, because an older rendered tree may still need them:"
    say "$old"
  fi
}

tag() {
  fill "$here/health-checks/$1.tags.json" "$work/tags.json"
  route53 change-tags-for-resource --cli-input-json "file://$work/tags.json" ||
    die "$failed" "health check $1 could not be tagged"
}

# A disabled check always counts as healthy. That may be intended, so only report it (R-DN-19).
switched_on() {
  local state
  state=$(awk -F'\t' -v id="$2" '$2 == id { print $4 }' "$work/checks")
  [ "$state" = True ] || return 0
  say "health check $1: DISABLED, so it counts as healthy whatever happens; to enable it:"
  say "  aws route53 update-health-check --health-check-id $2 --no-disabled"
}

# A calculated check refers to its children by id. Update it when a child was recreated.
join_children() {
  local file=$1 id=$2 wanted live
  wanted=$(printf '%s\n' "$3" | sed -f "$work/fill.sed" | tr , '\n' | sort)
  live=$(awk -F'\t' -v id="$id" '$2 == id { print $3 }' "$work/checks" | tr , '\n' | sort)
  [ -n "$live" ] && [ "$wanted" != "$live" ] || return 0
  say "health check $file: children change"
  differs=true
  $dry_run && return 0
  # shellcheck disable=SC2086  # one argument for each id
  route53 update-health-check --health-check-id "$id" --child-health-checks $wanted --query HealthCheck.Id \
    --output text >"$work/updated" || die "$failed" "health check $file could not be updated"
}

# Marks every record of the plan with + (new), ~ (differs) or = (unchanged).
compare() {
  sed -f "$work/fill.sed" "$here/plan.tsv" | awk -F'\t' '
    FNR == NR { live[$1, $2, $3] = $0; next }
    $1 == "record" {
      row = $3
      for (i = 4; i <= NF; i++) row = row FS $i
      mark = ($3, $4, $5) in live ? (tolower(live[$3, $4, $5]) == tolower(row) ? "=" : "~") : "+"
      print mark FS $2 FS $3 " " $4 ($5 == "None" ? "" : ", " $5) " -> " $11 (NF > 12 ? ", weight " $13 : "")
    }' "$work/live" - >"$work/compared"
}

# Each batch is atomic. The next batch refers to its records, so wait until all name servers have them.
records() {
  local kind batch change
  while IFS=$tab read -r kind batch _; do
    [ "$kind" = batch ] || continue
    if ! awk -F'\t' -v batch="$batch" '$2 == batch && $1 != "=" { found = 1 } END { exit !found }' "$work/compared"; then
      say "batch $batch: nothing to change"
      continue
    fi
    awk -F'\t' -v batch="$batch" '$2 == batch && $1 != "=" { print "  " $1 " " $3 }' "$work/compared"
    if $dry_run; then
      say "batch $batch: would be applied"
      differs=true
      continue
    fi
    fill "$here/batches/$batch.json" "$work/batch.json"
    if grep -q '@hagen-' "$work/batch.json"; then die 2 "batches/$batch.json names a health check that plan.tsv does not: render again"; fi
    change=$(route53 change-resource-record-sets --cli-input-json "file://$work/batch.json" \
      --query ChangeInfo.Id --output text) || die "$failed" "batch $batch was refused; the earlier changes remain applied"
    wait_for "$batch" "$change"
    say "batch $batch: applied"
  done <"$here/plan.tsv"
}

wait_for() {
  local batch=$1 change=$2 status started=$SECONDS
  while :; do
    status=$(route53 get-change --id "$change" --query ChangeInfo.Status --output text) ||
      die "$failed" "batch $batch: the change $change cannot be read"
    [ "$status" != INSYNC ] || return 0
    [ $((SECONDS - started)) -lt "$timeout" ] ||
      die 5 "batch $batch: $change is still $status after $timeout s; Route 53 is still processing it: run this again later"
    sleep 5
  done
}

# Route 53 counts an endpoint as healthy while more than 18 % of its checkers do (F-DN-02).
healthy() {
  local kind reference file id good all found=false
  has "$regions" "$region" || die 2 "this tree has no region $region; it has: $regions"
  if has "$unready" "$region"; then die 1 "$region has no load balancer yet"; fi
  list_checks
  while IFS=$tab read -r kind reference file _; do
    if [ "$kind" != check ] || [ "${file%%.*}" != "$region" ] || ! has "$hosts" "${file#*.}"; then continue; fi
    found=true
    id=$(live_id "$reference")
    [ -n "$id" ] || die 1 "health check $file does not exist: apply this tree first"
    [ -z "$(switched_on "$file" "$id")" ] || die 1 "health check $file ($id) is disabled, so it tells nothing"
    route53 get-health-check-status --health-check-id "$id" --output text \
      --query 'HealthCheckObservations[].[StatusReport.Status]' >"$work/seen" || die "$failed" "health check $file cannot be read"
    good=$(awk '/^Success/ { n++ } END { print n + 0 }' "$work/seen")
    all=$(awk 'END { print NR }' "$work/seen")
    say "health check $file: $good of $all checkers succeed"
    [ $((good * 100)) -gt $((all * 18)) ] || die 1 "$region is not healthy: $(awk '!/^Success/ { print; exit }' "$work/seen")"
  done <"$here/plan.tsv"
  $found || say "$region has no health check, because no record fails over"
}

# Finds what belongs to a removed region: its own names, the pairs and shares that lead to them, and its health checks.
# `gone` gets these, each before what it refers to. `way` gets the other records that still lead there.
remains() {
  awk -F'\t' -v OFS='\t' -v hosts="$hosts" -v region="$region" -v way="$work/way" '
    function inner(name, h, start) {
      if (name in planned) return 0
      for (h in host) {
        start = substr(name, 1, length(name) - length(host[h]))
        if (start host[h] == name && start ~ /\.(failover|share)\.$/) return start
      }
      return 0
    }
    BEGIN { split(hosts, host, " "); for (h in host) own[region "." host[h]] = 1 }
    FILENAME == ARGV[1] { if ($1 == "record") planned[$3] = 1; next }
    FILENAME == ARGV[2] { children[$2] = $3; if (($5 in own) || index($6 "?", "." region ".out?")) asks[$2] = 1; next }
    { n++; row[n] = $0; from[n] = $1; check[n] = $7; to[n] = $9; alias[n] = $8 != "None" && $2 ~ /^(A|AAAA)$/ }
    END {
      for (id in children) for (child in asks) if (index("," children[id] ",", "," child ",")) adds[id] = 1
      for (i = 1; i <= n; i++) {
        if (!alias[i] || (from[i] in planned)) continue
        if ((from[i] in own) || index("." inner(from[i]), "." region ".")) depth[from[i]] = 1
      }
      for (more = 1; more && rounds++ < n;) {
        more = 0
        for (i = 1; i <= n; i++) {
          if (!(to[i] in depth) || !alias[i] || !inner(from[i]) || depth[from[i]] > depth[to[i]]) continue
          depth[from[i]] = depth[to[i]] + 1
          more = 1
        }
      }
      for (i = 1; i <= n; i++) {
        if (alias[i] && (from[i] in depth)) print depth[from[i]] + 1, "record", row[i]
        else if ((to[i] in depth) || (check[i] in asks) || (check[i] in adds)) print "  " from[i] " -> " to[i] > way
      }
      for (id in adds) print 1, "check", id
      for (id in asks) print 0, "check", id
    }' "$here/plan.tsv" "$work/checks" "$work/live" | sort -rn | cut -f 2- >"$work/gone"
}

# Prints the batch that deletes the records in `gone`. Route 53 refuses it if one of them has changed since it was listed.
deletions() {
  awk -F'\t' '
    function field(key, value) { return value == "None" ? "" : "\"" key "\": \"" value "\", " }
    BEGIN { print "{\"Changes\": [" }
    $1 == "record" {
      print (n++ ? "," : "") "{\"Action\": \"DELETE\", \"ResourceRecordSet\": {" field("Name", $2 ".") field("Type", $3)
      print field("SetIdentifier", $4) field("Failover", $5) field("HealthCheckId", $8) (NF > 11 ? "\"Weight\": " $12 ", " : "")
      print "\"AliasTarget\": {" field("HostedZoneId", $9) field("DNSName", $10 ".") "\"EvaluateTargetHealth\": " tolower($11) "} } }"
    }
    END { print "]}" }' "$work/gone"
}

prune() {
  local kind id change
  if has "$regions" "$region"; then die 4 "$region is a region of this tree: prune with a tree that no longer has it"; fi
  check_zone
  list
  # Health checks belong to the account, so a rehearsal in another zone must leave them to the real one.
  [ "$zone_id" = "$rendered_zone" ] || : >"$work/checks"
  remains
  if [ ! -s "$work/gone" ]; then
    say "nothing of $region is left"
    return 0
  fi
  awk -F'\t' '{ print "  - " ($1 == "check" ? "health check " $2 : $2 " " $3 ($4 == "None" ? "" : ", " $4) " -> " $10) }' "$work/gone"
  if $check; then die 1 "these items of $region are left"; fi
  if [ -s "$work/way" ]; then
    sort -u "$work/way" >&2
    die 4 "these records still lead to $region: apply this tree first, and change by hand those that it does not describe"
  fi
  if $dry_run; then
    say "these items of $region would be deleted"
    return 0
  fi
  if grep -q '^record' "$work/gone"; then
    deletions >"$work/batch.json"
    change=$(route53 change-resource-record-sets --hosted-zone-id "$zone_id" --change-batch "file://$work/batch.json" \
      --query ChangeInfo.Id --output text) || die "$failed" "the records of $region could not be deleted"
    wait_for prune "$change"
  fi
  while IFS=$tab read -r kind id _; do
    [ "$kind" = check ] || continue
    route53 delete-health-check --health-check-id "$id" >/dev/null || die "$failed" "health check $id could not be deleted"
  done <"$work/gone"
  say "these items of $region are deleted"
}

case $mode in
  healthy)
    failed=6
    healthy
    exit 0
    ;;
  prune)
    prune
    exit 0
    ;;
esac
if [ -n "$placeholders" ]; then
  if $check; then status=1; else status=7; fi
  die "$status" "the load balancer of $placeholders is a placeholder: set its dnsName (and hostedZoneId, if written), and render again"
fi

# For a rehearsal in another zone, aliases within the zone must use that zone's id.
printf 's/"%s"/"%s"/g\ns/%s%s%s/%s%s%s/g\n' "$rendered_zone" "$zone_id" \
  "$tab" "$rendered_zone" "$tab" "$tab" "$zone_id" "$tab" >"$work/fill.sed"
check_zone
list
survey
health_checks
compare
records
if [ -s "$work/left" ]; then
  say "records under these names that nothing here describes; they are kept:"
  cat "$work/left"
fi
if $check && $differs; then die 1 "the zone differs from this tree"; fi
