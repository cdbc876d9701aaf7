#!/usr/bin/env bash
# Makes the health checks and record sets in Route 53 equal to those in this directory. It creates, repairs and deletes
# its own items, and changes no others without --adopt. You can interrupt it and run it again at any time.
# It needs bash, awk, sed and the AWS CLI (1 or 2), whose credentials, region and endpoint (AWS_ENDPOINT_URL) it uses.
#
# Exit status: 0 done; 1 an AWS call failed, or another apply is running; 2 wrong usage, or a local file or program is
# missing; 3 wrong hosted zone; 4 foreign records stand in the way; 5 Route 53 did not finish in time; 7 a load balancer
# is a placeholder; 8 a health check needs your decision; 9 this output is from before a recovery.
# With --check and --healthy, 1 means "no", and a failed AWS call gives 6.
#
#   apply.sh [--dry-run | --check] [--prune REGION | --healthy REGION] [OPTION]...
#   --dry-run               show what would change and change nothing
#   --check                 the same, and exit with 1 if the zone differs
#   --healthy REGION        exit with 0 if the health checks of the region pass, else with 1
#   --prune REGION          only delete what is left of a region that the blueprint no longer has
#   --adopt                 replace the foreign A, AAAA and CNAME records of the blueprint's names, and save them
#   --keep-foreign          keep the foreign records that Route 53 allows beside the rendered records, from now on
#   --reset-checks          reset or remove health checks that somebody has inverted or disabled
#   --allow-unhealthy       use new health checks although they fail
#   --save-dir DIR          where to save replaced records (~/.local/state/hagen/dns)
#   --zone-id ID            another hosted zone of the same name, for a rehearsal
#   --timeout SECONDS       how long to wait for each change to reach all name servers (300)
#   --call-timeout SECONDS  how long one AWS call may take with its retries (120)
set -euo pipefail
export LC_ALL=C AWS_PAGER="" AWS_RETRY_MODE="${AWS_RETRY_MODE:-standard}"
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
readonly terraform=false

zone_id=$rendered_zone
timeout=300
call_timeout=120
save_dir=${XDG_STATE_HOME:-${HOME:-.}/.local/state}/hagen/dns
dry_run=false
check=false
adopt=false
keep_foreign=false
reset_checks=false
allow_unhealthy=false
mode=apply
region=""
# The exit status after a failed AWS call.
failed=1
tab=$(printf '\t')

say() { printf '%s\n' "$*"; }
die() {
  local status=$1
  shift
  printf 'apply.sh: %s\n' "$*" >&2
  exit "$status"
}

# Whether a list of words has a word.
has() {
  case " $1 " in *" $2 "*) return 0 ;; esac
  return 1
}

while [ $# -gt 0 ]; do
  case $1 in
    --dry-run) dry_run=true ;;
    --check) dry_run=true check=true failed=6 ;;
    --adopt) adopt=true ;;
    --keep-foreign) keep_foreign=true ;;
    --reset-checks) reset_checks=true ;;
    --allow-unhealthy) allow_unhealthy=true ;;
    --prune | --healthy)
      [ $# -ge 2 ] || die 2 "$1 needs a region"
      [ "$mode" = apply ] || die 2 "give only one --prune or --healthy"
      case $2 in *[!a-z0-9-]* | -* | "") die 2 "$1: '$2' is not the name of a region" ;; esac
      mode=${1#--} region=$2
      shift
      ;;
    --zone-id | --timeout | --call-timeout | --save-dir)
      [ $# -ge 2 ] || die 2 "$1 needs a value"
      case $1 in
        --zone-id) zone_id=${2#/hostedzone/} ;;
        --timeout) timeout=$2 ;;
        --call-timeout) call_timeout=$2 ;;
        *) save_dir=$2 ;;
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
case $save_dir in -* | "") die 2 "--save-dir: '$save_dir' is not a directory" ;; esac
here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
if $terraform && ! $dry_run && [ "$mode" != healthy ]; then
  die 2 "Terraform owns the records: apply $(dirname -- "$here")/terraform, then run this with --check"
fi
command -v aws >/dev/null || die 2 "the AWS CLI (aws) is not installed"

work=$(mktemp -d)
trap 'rm -rf -- "$work"' EXIT

# ---- Calls to AWS

# Calls Route 53, and leaves the error of a failed call in $work/error. Each attempt has a time limit; where `timeout`
# is installed, so has the whole call.
try_route53() {
  local status pause
  set -- aws route53 "$@" --cli-connect-timeout 10 --cli-read-timeout 30
  if command -v timeout >/dev/null; then set -- timeout "$call_timeout" "$@"; fi
  for pause in 0.2 1 2 4 8 16; do
    # Route 53 allows an account five requests a second, and a zone one change at a time. It has not carried out a
    # request that it refuses for these reasons, so a repetition is safe (F-DN-12).
    sleep "$pause"
    status=0
    "$@" 2>"$work/error" </dev/null || status=$?
    [ "$status" != 0 ] || return 0
    grep -Eq 'Throttling|PriorRequestNotComplete' "$work/error" || break
  done
  [ "$status" != 124 ] || say "apply.sh: AWS did not answer within $call_timeout s" >>"$work/error"
  return "$status"
}

# Ends the script after a failed call, with the error of the AWS CLI.
die_of_call() {
  cat "$work/error" >&2
  die "$failed" "$1"
}

# The id could belong to another zone, or to a private zone with the same name.
check_zone() {
  local answer
  answer=$(try_route53 get-hosted-zone --id "$zone_id" --query 'HostedZone.[Name,Config.PrivateZone]' --output text) ||
    die_of_call "the hosted zone $zone_id cannot be read"
  case $answer in
    "$zone_name.${tab}True") die 3 "$zone_id is a private hosted zone; Route 53's checkers need the public one" ;;
    "$zone_name.$tab"*) ;;
    *) die 3 "$zone_id is the zone of '${answer%%"$tab"*}', not of '$zone_name.'" ;;
  esac
}

# Waits until all name servers have a change.
await_change() {
  local title=$1 change=$2 status started=$SECONDS
  while :; do
    status=$(try_route53 get-change --id "$change" --query ChangeInfo.Status --output text) ||
      die_of_call "batch $title: the change $change cannot be read"
    [ "$status" != INSYNC ] || return 0
    [ $((SECONDS - started)) -lt "$timeout" ] ||
      die 5 "batch $title: $change is still $status after $timeout s, and Route 53 continues: run this again later"
    sleep 5
  done
}

# Counts the checkers that have reported on a health check in `reports`, and those that succeed in `successes`.
observe() {
  try_route53 get-health-check-status --health-check-id "$1" --output text \
    --query 'HealthCheckObservations[].[StatusReport.Status]' >"$work/seen" ||
    die_of_call "the status of health check $1 cannot be read"
  successes=$(awk '/^Success/ { n++ } END { print n + 0 }' "$work/seen")
  reports=$(awk '/^(Success|Failure)/ { n++ } END { print n + 0 }' "$work/seen")
}

# Route 53 counts an endpoint as healthy while more than 18 % of its checkers do (F-DN-02).
is_passing() { [ $((successes * 100)) -gt $((reports * 18)) ]; }

# ---- Reading the rendered output and the zone

# Prints a line for each JSON object at a path: a kind, the object as compact JSON, and PATH=VALUE for each value in it.
# Tabs separate the columns; JSON has none in its strings. Paths have no array indexes, and strings keep their escapes.
# shellcheck disable=SC2016
readonly awk_json='
function path_of_value() {
  if (!is_object[depth]) return path[depth]
  return path[depth] == "" ? key[depth] : path[depth] "." key[depth]
}

function unquote(token) {
  return token ~ /^"/ ? substr(token, 2, length(token) - 2) : token
}

function open_container(token,    here) {
  here = path_of_value()
  path[++depth] = here
  is_object[depth] = expects_key = token == "{"
  if (item_depth || token != "{" || here != root) return
  item_depth = depth
  path[depth] = values = ""
  text = token
}

function close_container() {
  if (depth == item_depth) {
    print kind "\t" text values
    item_depth = 0
  }
  depth--
  expects_key = 0
  is_complete = depth == 0
}

function take_token(token) {
  if (item_depth) text = text token
  if (token == "{" || token == "[") open_container(token)
  else if (token == "}" || token == "]") close_container()
  else if (token == ",") expects_key = is_object[depth]
  else if (token == ":") expects_key = 0
  else if (expects_key) key[depth] = unquote(token)
  else if (item_depth && token != "null") values = values "\t" path_of_value() "=" unquote(token)
}

BEGIN { depth = 0 }
{
  for (rest = $0; sub(/^[ \t\r]+/, "", rest) || rest != ""; rest = substr(rest, size + 1)) {
    size = 0
    if (rest == "") break
    if (index("{}[]:,", substr(rest, 1, 1))) size = 1
    else if (match(rest, /^"([^"\\]|\\.)*"/) || match(rest, /^[-+.0-9A-Za-z]+/)) size = RLENGTH
    else { is_malformed = 1; exit }
    take_token(substr(rest, 1, size))
  }
}
END { exit is_malformed || depth || !is_complete }
'

json_items() { awk -v kind="$1" -v root="$2" "$awk_json" "$3"; }

# A missing or truncated file must not read as "delete these records".
rendered_items() {
  [ -r "$here/$3" ] || die 2 "$3 is missing beside apply.sh: render again"
  json_items "$1" "$2" "$here/$3" || die 2 "$3 is not valid JSON: render again"
}

read_output() {
  local kind first second
  [ -r "$here/plan.tsv" ] || die 2 "plan.tsv is missing beside apply.sh: render again"
  {
    rendered_items zone Zone zone.json
    rendered_items host Hosts zone.json
    rendered_items wanted-check Checks zone.json
    rendered_items wanted-record Records zone.json
    while IFS=$tab read -r kind first second _; do
      if [ "$kind" = check ]; then
        say "check-name$tab$first$tab$second"
        $terraform || rendered_items wanted-check "" "health-checks/$second.json"
      elif [ "$kind" = batch ]; then
        $terraform || rendered_items wanted-record ChangeBatch.Changes.ResourceRecordSet "batches/$first.json"
      fi
    done <"$here/plan.tsv"
  } >"$work/wanted"
}

# The AWS CLI fetches all pages of a list.
read_checks() {
  try_route53 list-health-checks --output json >"$work/answer" || die_of_call "the health checks cannot be listed"
  json_items live-check HealthChecks "$work/answer" || die "$failed" "the list of health checks is not valid JSON"
}

read_records() {
  try_route53 list-resource-record-sets --hosted-zone-id "$zone_id" --output json >"$work/answer" ||
    die_of_call "the record sets cannot be listed"
  json_items live-record ResourceRecordSets "$work/answer" || die "$failed" "the list of record sets is not valid JSON"
}

# The records come first. They contain the serial number, which shows whether the later list is still current.
read_zone() {
  read_records >"$work/live"
  read_checks >>"$work/live"
}

# ---- The planner. It is one awk program in several parts, which reads the lines of json_items and calls nothing.

# An item is a record set or a health check, either wanted or live. Its number indexes `json`, `field` and the other
# arrays. A list is a string with tabs between its elements. In awk, the parameters after the gap are local variables.
# shellcheck disable=SC2016
readonly awk_items='
function append(list, element) {
  return list == "" ? element : list "\t" element
}

# Sorts a list, and drops its duplicates.
function sorted(list,    element, count, i, j, moved, result) {
  count = split(list, element, "\t")
  for (i = 2; i <= count; i++) {
    moved = element[i] ""
    for (j = i; j > 1 && element[j - 1] "" > moved; j--) element[j] = element[j - 1]
    element[j] = moved
  }
  for (i = 1; i <= count; i++) if (i == 1 || element[i] "" != element[i - 1] "") result = append(result, element[i])
  return result ""
}

function get(item, key) {
  return (item, key) in field ? field[item, key] : ""
}

function put(item, key, value) {
  if (!((item, key) in field)) keys[item] = append(keys[item], key)
  field[item, key] = value
}

# Stores the current line. The values of an array become a list.
function read_item(    item, i, at, key) {
  item = ++item_count
  json[item] = $2
  for (i = 3; i <= NF; i++) {
    at = index($i, "=")
    key = substr($i, 1, at - 1)
    put(item, key, append(get(item, key), substr($i, at + 1)))
  }
  return item
}

# The keys that match a pattern and have different values in two items.
function differing_keys(one, other, pattern,    key, count, i, result) {
  count = split(sorted(append(keys[one], keys[other])), key, "\t")
  for (i = 1; i <= count; i++) {
    if (key[i] ~ pattern && sorted(get(one, key[i])) != sorted(get(other, key[i]))) result = append(result, key[i])
  }
  return result
}

function plain_name(text) {
  sub(/\.$/, "", text)
  # Route 53 lists the asterisk of a wildcard as an octal escape.
  sub(/^\\+052\./, "*.", text)
  return tolower(text)
}

function is_in_zone(text) {
  return text == zone_name || substr(text, length(text) - length(zone_name)) == "." zone_name
}

function read_record(    item, alias) {
  item = read_item()
  # Route 53 refuses an empty list in a change.
  sub(/,"ResourceRecords":\[\]/, "", json[item])
  name[item] = plain_name(get(item, "Name"))
  type[item] = get(item, "Type")
  set_id[item] = get(item, "SetIdentifier")
  identity[item] = name[item] SUBSEP type[item] SUBSEP set_id[item]
  put(item, "Name", name[item])

  alias = plain_name(get(item, "AliasTarget.DNSName"))
  sub(/^dualstack\./, "", alias)
  is_alias[item] = alias != ""
  target[item] = is_alias[item] ? alias : plain_name(get(item, "ResourceRecords.Value"))
  if (is_alias[item]) put(item, "AliasTarget.DNSName", alias)
  # An alias within the zone has the id of the zone, which is another one in a rehearsal.
  if (is_in_zone(alias)) put(item, "AliasTarget.HostedZoneId", zone_id)
  return item
}

function policy(item) {
  if (set_id[item] == "") return "simple"
  if (get(item, "Failover") != "") return "failover"
  if (get(item, "Weight") != "") return "weighted"
  return place(item) == "" ? "other" : "geolocation"
}

# The rank or the location. Route 53 allows only one record for each.
function place(item) {
  return get(item, "Failover") prefixed("continent-", get(item, "GeoLocation.ContinentCode")) \
    prefixed("country-", get(item, "GeoLocation.CountryCode")) prefixed("-", get(item, "GeoLocation.SubdivisionCode"))
}

function prefixed(start, text) {
  return text == "" ? "" : start text
}

function describe_record(item,    text) {
  text = name[item] " " type[item] prefixed(", ", set_id[item]) " -> " target[item]
  text = text prefixed(", weight ", get(item, "Weight"))
  gsub(/\t/, " ", text)
  return text
}

function setting(item, key) {
  return get(item, "HealthCheckConfig." key)
}

function default_setting(item, key, value) {
  if (setting(item, key) == "") put(item, "HealthCheckConfig." key, value)
}

# Reads a health check with the defaults that Route 53 fills in.
function read_check(    item, part) {
  item = read_item()
  id[item] = get(item, "Id")
  # The reference of a recreated check, or of a check that Terraform has made, has a suffix.
  split(get(item, "CallerReference"), part, "-")
  reference[item] = part[1] "-" part[2] "-" part[3]
  endpoint[item] = plain_name(setting(item, "FullyQualifiedDomainName"))
  children[item] = setting(item, "ChildHealthChecks")
  default_setting(item, "Inverted", "false")
  default_setting(item, "Disabled", "false")
  if (setting(item, "Type") ~ /^(HTTP|TCP)/) {
    default_setting(item, "RequestInterval", "30")
    default_setting(item, "FailureThreshold", "3")
    default_setting(item, "MeasureLatency", "false")
    default_setting(item, "EnableSNI", setting(item, "Type") ~ /^HTTPS/ ? "true" : "false")
  } else {
    put(item, "HealthCheckConfig.EnableSNI", "")
  }
  return item
}

function read_wanted_record(    item) {
  item = wanted[++wanted_count] = read_record()
  gsub("\"" rendered_zone "\"", "\"" zone_id "\"", json[item])
  wanted_at[identity[item]] = item
  if (!(name[item] in wanted_of)) wanted_name[++wanted_name_count] = name[item]
  wanted_of[name[item]] = append(wanted_of[name[item]], item)
  wanted_policy[name[item], type[item]] = policy(item)
  if (place(item) != "") wanted_place[name[item], type[item], place(item)] = 1
}

function read_live_record(    item) {
  item = read_record()
  is_live_name[name[item]] = 1
  if (type[item] == "TXT" && !terraform) read_registry_record(item)
  # No other type gives a client an address.
  if (type[item] ~ /^(A|AAAA|CNAME)$/) add_live_record(item)
}

function add_live_record(item) {
  live[++live_count] = item
  live_at[identity[item]] = item
  live_of[name[item]] = append(live_of[name[item]], item)
  check_id[item] = get(item, "HealthCheckId")
}

function read_zone_settings(    item, element, i) {
  item = read_item()
  owner = get(item, "Owner")
  epoch = get(item, "Epoch") + 0
  lock_name = get(item, "LockName")
  for (i = split(get(item, "Regions"), element, "\t"); i > 0; i--) is_known_region[element[i]] = 1
  for (i = split(get(item, "Deployments"), element, "\t"); i > 0; i--) is_own_deployment[element[i]] = 1
}

$1 == "zone" { read_zone_settings() }
$1 == "host" { read_host() }
$1 == "check-name" { check_name[$2] = $3 }
$1 == "wanted-record" { read_wanted_record() }
$1 == "live-record" { read_live_record() }
$1 == "wanted-check" {
  wanted_check[++wanted_check_count] = read_check()
  wanted_check_at[reference[item_count]] = item_count
}
$1 == "live-check" {
  live_check[++live_check_count] = read_check()
  live_check_at[id[item_count]] = item_count
}
'

# Decides which live items belong to this blueprint, and which of them go. `hagen diff` applies the same rules.
#
# The registry lists the public and regional records of each host. Without a registry, as in a zone that hagen 0.5.0
# has applied, a record is ours only if it has exactly the shape of a rendered record.
readonly awk_ownership='
# The nearest host above a name, of any owner. So a nested host keeps its names.
function host_of(text) {
  while (!(text in is_host)) if (!sub(/^[^.]*\./, "", text)) return ""
  return text
}

# The labels before the host, or "@" for the host itself.
function labels_of(text) {
  return text in is_host ? "@" : substr(text, 1, length(text) - length(host_of(text)) - 1)
}

# The purpose of a name under one of our hosts. It is empty for every other name.
function role(text,    labels) {
  if (!(host_of(text) in is_own_host)) return ""
  labels = labels_of(text)
  if (labels == "@") return "public"
  if (labels !~ /\./) return "regional"
  if (labels ~ /^[^.]+\.share$/) return "share"
  return labels ~ /\.failover$/ ? "pair" : ""
}

function has_prefix(check) {
  return index(reference[check], prefix) == 1
}

function has_foreign_check(item) {
  return (check_id[item] in live_check_at) && !has_prefix(live_check_at[check_id[item]])
}

function is_inverted(check) {
  return setting(check, "Inverted") == "true"
}

# Finds the names that our checks probe. The check of a gate is inverted, and its host only looks like a regional name.
function find_probed_names(    i, check) {
  for (i = 1; i <= live_check_count; i++) {
    check = live_check[i]
    if (!has_prefix(check) || role(endpoint[check]) != "regional" || is_inverted(check)) continue
    if (reference[check] in wanted_check_at && is_inverted(wanted_check_at[reference[check]])) continue
    is_probed[endpoint[check]] = 1
  }
}

# Whether the label of a name stands for a region. The name of a load balancer contains its region.
function names_region(text,    label) {
  if (role(text) != "regional") return 0
  label = labels_of(text)
  if (label in is_known_region || label == pruned || text in is_probed) return 1
  if (is_listed(host_of(text), "record=" label "/A")) return 1
  return (text, "A", "") in live_at && index(target[live_at[text, "A", ""]], "." label ".") > 0
}

# Whether hagen could have rendered a public record, a failover pair or a share.
function has_rendered_shape(item,    own_role, rank) {
  if (!is_alias[item] || has_foreign_check(item) || host_of(target[item]) != host_of(name[item])) return 0
  if (role(target[item]) !~ /^(pair|share)$/ && !names_region(target[item])) return 0

  own_role = role(name[item])
  if (policy(item) == "simple") return own_role == "public" && role(target[item]) == "regional"
  if (policy(item) == "weighted") return own_role == "share" && set_id[item] ~ /^(share|rest)$/
  rank = place(item)
  if (policy(item) == "failover") return own_role ~ /^(public|pair)$/ && set_id[item] == tolower(rank)
  return own_role == "public" && set_id[item] == (rank == "country-*" ? "default" : rank)
}

function is_own_route(item,    host, is_wanted) {
  host = host_of(name[item])
  is_wanted = identity[item] in wanted_at
  if (role(name[item]) != "public") return has_rendered_shape(item) || is_wanted && host in marker
  return has_rendered_shape(item) && (is_wanted || !(host in marker))
}

# Anybody may have an alias to a load balancer below our host, so its shape alone is no evidence.
function is_own_regional(item,    text, has_wanted_target) {
  text = name[item]
  if (!is_alias[item] || policy(item) != "simple" || is_in_zone(target[item])) return 0
  if (labels_of(text) == pruned) return 1
  has_wanted_target = (text, "A", "") in wanted_at && target[wanted_at[text, "A", ""]] == target[item]
  if (host_of(text) in marker) return has_wanted_target && identity[item] in wanted_at
  return has_wanted_target || text in is_probed || text in is_own_target
}

function is_unchanged(item) {
  return differing_keys(item, wanted_at[identity[item]], ".") == ""
}

function mark_own(item) {
  is_own[item] = 1
  is_own_name[name[item]] = 1
  is_own_target[target[item]] = 1
  own_of[host_of(name[item])] = append(own_of[host_of(name[item])], item)
}

function find_own_records(    i, item) {
  for (i = 1; i <= live_count; i++) {
    item = live[i]
    if (role(name[item]) == "") continue
    if (is_listed(host_of(name[item]), "record=" record_label(item))) mark_own(item)
    else if (identity[item] in wanted_at && (terraform || is_unchanged(item))) mark_own(item)
    else if (role(name[item]) != "regional" && is_own_route(item)) mark_own(item)
  }
  # The records that lead to a regional name are evidence for that name, so it comes second.
  for (i = 1; i <= live_count; i++) {
    item = live[i]
    if (!(item in is_own) && role(name[item]) == "regional" && is_own_regional(item)) mark_own(item)
  }
}

# Whether Route 53 refuses the wanted records beside a live record of their name.
function is_blocking(item) {
  if (type[item] == "CNAME") return 1
  if (!((name[item], type[item]) in wanted_policy)) return 0
  if (identity[item] in wanted_at || wanted_policy[name[item], type[item]] != policy(item)) return 1
  return (name[item], type[item], place(item)) in wanted_place
}

# Decides about a foreign record on a wanted name. Each such record changes the answer for some clients.
function settle_conflict(item,    text) {
  text = describe_record(item)
  if (!is_blocking(item) && (keep_foreign || terraform || is_listed(host_of(name[item]), keep_entry(item)))) {
    kept_of[host_of(name[item])] = append(kept_of[host_of(name[item])], keep_entry(item))
    report("note", "kept, although it changes answers: the foreign record " text)
    return
  }
  goes[item] = 1
  conflict[++conflict_count] = text
  if (is_blocking(item)) has_blocking_conflict = 1
}

# A recovery reads these lines, and asks for an approval. --adopt replaces all conflicting records, so its lines also
# name those that could be kept.
function report_conflicts(    i) {
  for (i = 1; i <= conflict_count && !adopt; i++) {
    if (has_blocking_conflict) report("blocking", "needs --adopt: the foreign record " conflict[i])
    else report("foreign", "needs --keep-foreign: the foreign record " conflict[i])
  }
}

# Keeps the leftovers that a foreign record leads to, because deleting them would break that record.
function hold_targets(    has_grown, i, item, holder) {
  do {
    has_grown = 0
    for (i = 1; i <= live_count; i++) {
      item = live[i]
      if (item in goes && name[item] in holder && !(name[item] in wanted_of)) {
        delete goes[item]
        report("note", "kept, because " holder[name[item]] " leads to it: " describe_record(item))
      }
      if (item in goes || identity[item] in wanted_at || target[item] in holder) continue
      holder[target[item]] = name[item]
      has_grown = 1
    }
  } while (has_grown)
}

function find_going_records(    i, item) {
  for (i = 1; i <= live_count; i++) {
    item = live[i]
    if (!(item in is_own)) {
      if (name[item] in wanted_of) settle_conflict(item)
    } else if (!(identity[item] in wanted_at)) {
      # Terraform cannot delete what the script once created, so only a record that answers clients counts.
      if (terraform && role(name[item]) != "public") report("note", "left over: " describe_record(item))
      else goes[item] = 1
    }
  }
  report_conflicts()
  hold_targets()
}

function has_label(text, label) {
  return index("." labels_of(text) ".", "." label ".") > 0
}

# With --prune, only the names of that region go, and the pairs and shares that lead to them.
function find_pruned_records(    has_grown, i, item) {
  do {
    has_grown = 0
    for (i = 1; i <= live_count; i++) {
      item = live[i]
      if (!(item in is_own) || item in goes || name[item] in wanted_of || role(name[item]) == "public") continue
      if (has_label(name[item], pruned) || target[item] in is_pruned || name[item] in is_pruned) {
        goes[item] = is_pruned[name[item]] = has_grown = 1
      }
    }
  } while (has_grown)
}

function own_check(check, host) {
  if (check == "" || check in check_host || !has_prefix(check)) return 0
  check_host[check] = host
  return 1
}

function check_with_id(text) {
  return text in live_check_at ? live_check_at[text] : ""
}

# Health checks belong to the account, where a blueprint of the same name may serve another zone. So the prefix is not
# enough: a check must also be connected with one of our hosts.
function find_own_checks(    i, j, check, child, has_grown) {
  for (i = 1; i <= live_count; i++) {
    if (live[i] in is_own) own_check(check_with_id(check_id[live[i]]), host_of(name[live[i]]))
  }
  for (i = 1; i <= live_check_count; i++) {
    check = live_check[i]
    if (reference[check] in listed_check_host) own_check(check, listed_check_host[reference[check]])
    else if (probes_region(check)) own_check(check, host_of(endpoint[check]))
  }
  do {
    has_grown = 0
    for (i = 1; i <= live_check_count; i++) {
      check = live_check[i]
      for (j = split(children[check], child, "\t"); j > 0; j--) {
        child[j] = check_with_id(child[j])
        if (check in check_host) has_grown += own_check(child[j], check_host[check])
        else if (child[j] in check_host) has_grown += own_check(check, check_host[child[j]])
      }
    }
  } while (has_grown)
}

function probes_region(check) {
  return endpoint[check] in is_probed || role(endpoint[check]) == "regional" && endpoint[check] in is_own_name
}
'

# The registry consists of TXT records, each with one KEY=VALUE in a string.
#
# The lock, _hagen-HASH.ZONE, has the owner and a serial number. Every batch deletes the lock and creates it with the
# next number. Route 53 deletes only an exact match, so a batch fails if another apply has come between.
#
# The marker, _hagen.HOST, has the owner of a host and these entries:
#   epoch=NUMBER             the metadata.epoch of the output that was applied last
#   deployment=HASH          the namespace and the load balancer of one of its regions
#   record=LABEL/TYPE[/SET]  a public or regional record of ours
#   keep=LABEL/TYPE[/SET]    a foreign record that --keep-foreign has accepted
#   check=REFERENCE          a health check of ours
#   pending=REFERENCE        a health check that may not exist yet, or may lack its tags
readonly awk_registry='
function add_own_host(host) {
  if (!(host in is_own_host)) own_host[++own_host_count] = host
  is_host[host] = is_own_host[host] = 1
}

function read_host(    item, host) {
  item = read_item()
  host = get(item, "Name")
  add_own_host(host)
  wanted_entries[host] = get(item, "Entries")
  index_checks(host, wanted_entries[host])
}

function index_checks(host, list,    entry, i) {
  for (i = split(list, entry, "\t"); i > 0; i--) {
    if (sub(/^(check|pending)=/, "", entry[i])) listed_check_host[entry[i]] = host
  }
}

function value_in(list, key,    entry, i) {
  for (i = split(list, entry, "\t"); i > 0; i--) {
    if (index(entry[i], key "=") == 1) return substr(entry[i], length(key) + 2)
  }
  return ""
}

# Overlays can make several deployments of one blueprint, such as staging and production, which then have one owner. A
# host that this output lacks has left the blueprint only if it led to one of our load balancers, in our namespace.
function is_of_this_deployment(host, list,    entry, i) {
  if (host in wanted_entries) return 1
  for (i = split(list, entry, "\t"); i > 0; i--) if (entry[i] in is_own_deployment) return 1
  return 0
}

function read_registry_record(item,    list, host) {
  list = get(item, "ResourceRecords.Value")
  gsub(/\\"/, "", list)
  if (name[item] == lock_name) {
    lock = item
    serial = value_in(list, "serial") + 0
  }
  if (name[item] !~ /^_hagen\./) return

  host = substr(name[item], length("_hagen.") + 1)
  if (value_in(list, "owner") != owner) {
    read_foreign_marker(host, list)
    return
  }
  if (!is_of_this_deployment(host, list)) {
    read_foreign_marker(host, list)
    report("note", "kept, because it leads to another namespace or to other load balancers of " owner ": " host)
    return
  }
  add_own_host(host)
  index_checks(host, list)
  if (value_in(list, "epoch") + 0 > live_epoch + 0) live_epoch = value_in(list, "epoch") + 0
  marker[host] = item
  listed_entries[host] = current_entries[host] = sorted(list)
  has_registry = 1
}

function read_foreign_marker(host, list,    claim, entry, i) {
  is_host[host] = 1
  claim = "belongs to \"" value_in(list, "owner") "\", according to the TXT record _hagen." host
  claim_on[host] = claim
  for (i = split(list, entry, "\t"); i > 0; i--) {
    if (!sub(/^record=/, "", entry[i])) continue
    sub(/\/.*/, "", entry[i])
    if (entry[i] != "@") claim_on[entry[i] "." host] = claim
  }
}

function is_listed(host, entry) {
  return host in marker && index("\t" listed_entries[host] "\t", "\t" entry "\t") > 0
}

function record_label(item) {
  return labels_of(name[item]) "/" type[item] prefixed("/", set_id[item])
}

# A foreign set identifier may contain characters that a TXT record would have to escape.
function keep_entry(item,    label) {
  label = record_label(item)
  gsub(/\\u[0-9a-fA-F][0-9a-fA-F][0-9a-fA-F][0-9a-fA-F]/, "", label)
  gsub("[^-A-Za-z0-9_.@/]", "", label)
  return "keep=" label
}

function listed_with_key(host, pattern,    element, i, list) {
  for (i = split(listed_entries[host], element, "\t"); i > 0; i--) {
    if (element[i] ~ pattern) list = append(list, element[i])
  }
  return list
}

# The entries of a marker once the batches of a phase are applied. An item is listed no later than it is created and
# until it is deleted, so an interrupted run loses track of nothing. A public record is not listed earlier either: that
# would claim the foreign record which it is to replace.
function entries_after(phase, host,    list, element, i, item, check, evidence) {
  for (i = split(own_of[host], element, "\t"); i > 0; i--) {
    item = element[i]
    if (role(name[item]) !~ /^(public|regional)$/ || item in is_deleted) continue
    list = append(list, "record=" record_label(item))
  }
  for (check in check_host) {
    if (check_host[check] != host || check in is_deleted || reference[check] in is_untagged) continue
    list = append(list, "check=" reference[check])
  }
  # Until its last item is deleted, a marker keeps the evidence that it is ours.
  if (pruned != "" || !(host in wanted_entries)) {
    evidence = listed_with_key(host, pruned == "" ? "^(epoch|deployment)=" : "^(epoch|deployment|keep)=")
    return list == "" || evidence == "" ? list : append(list, evidence)
  }
  for (i = split(wanted_entries[host], element, "\t"); i > 0; i--) {
    if (phase == "regions" && element[i] ~ /^record=@/) continue
    check = substr(element[i], length("check=") + 1)
    if (phase == "regions" && check in is_untagged) element[i] = "pending=" check
    list = append(list, element[i])
  }
  return kept_of[host] == "" ? list : append(list, kept_of[host])
}

function text_record(record_name, list,    item, entry, count, i, values) {
  item = ++item_count
  count = split(list, entry, "\t")
  for (i = 1; i <= count; i++) values = values (i > 1 ? "," : "") "{\"Value\":\"\\\"" entry[i] "\\\"\"}"
  json[item] = "{\"Name\":\"" record_name ".\",\"Type\":\"TXT\",\"TTL\":300,\"ResourceRecords\":[" values "]}"
  put(item, "ResourceRecords.Value", list)
  return item
}

# Adds the change of a marker to the current unit.
function update_marker(phase, host,    list, former, mark) {
  if (terraform) return
  list = entries_after(phase, host)
  if (list != "") list = sorted(append(list, "owner=" owner))
  former = current_entries[host]
  if (list == former) return

  # CREATE fails if another owner has claimed the host meanwhile.
  if (list == "") {
    add_change("DELETE", host in written_marker ? written_marker[host] : marker[host])
  } else {
    written_marker[host] = text_record("_hagen." host, list)
    add_change(former == "" ? "CREATE" : "UPSERT", written_marker[host])
  }
  add_undo("UPSERT", text_record("_hagen." host, former == "" ? "owner=" owner : former))
  current_entries[host] = list
  mark = list == "" ? "-" : former == "" ? "+" : "~"
  unit_text[unit_count] = unit_text[unit_count] "  " mark " _hagen." host " TXT\n"
  if (has_registry && pruned == "") report("differs", "the TXT record _hagen." host " is out of date")
}

# The changes with which a batch takes the lock.
function lock_changes(    changes) {
  if (lock) changes = change_json("DELETE", lock) ",\n"
  lock = text_record(lock_name, "owner=" owner "\tserial=" (++serial))
  return changes change_json("CREATE", lock)
}

function check_registry(    i) {
  report("serial", serial + 0)
  if (live_epoch + 0 > epoch) {
    report("stale", "  the zone has epoch " live_epoch ", and this output has metadata.epoch " epoch)
  }
  if (pruned != "" || terraform) return
  for (i = 1; i <= wanted_name_count; i++) {
    if (wanted_name[i] in claim_on) report("claimed", "  " wanted_name[i] " " claim_on[wanted_name[i]])
  }
}
'

# Plans the changes of health checks. Until a check exists, @REFERENCE@ stands for its id.
# shellcheck disable=SC2016
readonly awk_checks='
function differing_settings(check, wanted_one,    list) {
  list = differing_keys(check, wanted_one, "^HealthCheckConfig[.]")
  gsub(/HealthCheckConfig\./, "", list)
  return list
}

# Route 53 can change only some settings of an existing check, and remove even fewer.
function is_repairable(check, wanted_one,    key, i) {
  for (i = split(differing_settings(check, wanted_one), key, "\t"); i > 0; i--) {
    if (key[i] ~ /^(ResourcePath|FullyQualifiedDomainName|ChildHealthChecks|Regions)$/) continue
    if (key[i] !~ /^(Port|SearchString|FailureThreshold|HealthThreshold|Inverted|Disabled|EnableSNI)$/) return 0
    if (setting(wanted_one, key[i]) == "") return 0
  }
  return 1
}

function with_placeholders(ids,    element, count, i, list) {
  count = split(ids, element, "\t")
  for (i = 1; i <= count; i++) list = append(list, element[i] in placeholder ? placeholder[element[i]] : element[i])
  return list
}

# Finds the live check of each wanted check. One that cannot be repaired is replaced, and becomes a leftover.
function match_checks(    i, check, text) {
  for (i = 1; i <= live_check_count; i++) {
    check = live_check[i]
    text = reference[check]
    if (!(text in wanted_check_at) || text in match_of || !is_repairable(check, wanted_check_at[text])) continue
    match_of[text] = check
    placeholder[id[check]] = "@" text "@"
    print "s/@" text "@/" id[check] "/g" > (work "/fill.sed")
  }
  for (i = 1; i <= live_check_count; i++) {
    put(live_check[i], "HealthCheckConfig.ChildHealthChecks", with_placeholders(children[live_check[i]]))
  }
  for (i = 1; i <= live_count; i++) put(live[i], "HealthCheckId", with_placeholders(check_id[live[i]]))
}

# Adds a live check and its children to a set.
function add_with_children(set, check,    child, i) {
  if (check == "" || check in set) return
  set[check] = 1
  for (i = split(children[check], child, "\t"); i > 0; i--) add_with_children(set, check_with_id(child[i]))
}

function add_wanted_use(token,    child, i) {
  gsub(/@/, "", token)
  if (!(token in wanted_check_at)) return
  will_decide[token] = 1
  for (i = split(children[wanted_check_at[token]], child, "\t"); i > 0; i--) add_wanted_use(child[i])
}

# Finds the checks that decide an answer now, and those that will.
function find_deciding_checks(    i) {
  for (i = 1; i <= live_count; i++) add_with_children(decides, check_with_id(check_id[live[i]]))
  for (i = 1; i <= wanted_count; i++) add_wanted_use(get(wanted[i], "HealthCheckId"))
}

function is_pruned_check(check,    child, i) {
  if (probes_region(check)) return labels_of(endpoint[check]) == pruned
  if (index(setting(check, "ResourcePath") "?", "." pruned ".out?")) return 1
  for (i = split(children[check], child, "\t"); i > 0; i--) {
    if (check_with_id(child[i]) in check_host && is_pruned_check(check_with_id(child[i]))) return 1
  }
  return 0
}

function is_leftover_check(check) {
  return check in check_host && !(id[check] in placeholder) && (pruned == "" || is_pruned_check(check))
}

# A leftover stays while something uses it that the apply neither deletes nor changes.
function find_going_checks(    i, item, check) {
  for (i = 1; i <= live_count; i++) {
    item = live[i]
    if (item in goes || pruned == "" && identity[item] in wanted_at) continue
    add_with_children(is_held, check_with_id(check_id[item]))
  }
  for (i = 1; i <= live_check_count; i++) if (!(live_check[i] in check_host)) add_with_children(is_held, live_check[i])

  for (i = 1; i <= live_check_count; i++) {
    check = live_check[i]
    if (has_prefix(check) && !(check in check_host)) {
      report("note", "kept, because it may serve another zone: " describe_check(check))
    }
    if (!is_leftover_check(check)) continue
    if (check in is_held && pruned != "") report("leading", "  " describe_check(check) " is still in use")
    else if (check in is_held) report("note", "kept, because a foreign record or check uses it: " describe_check(check))
    else if (terraform) report("note", "left over: " describe_check(check))
    else if (is_rehearsal) skip_in_rehearsal(describe_check(check) " is left over")
    else goes[check] = 1
  }
}

function describe_check(check,    label) {
  if (reference[check] in check_name) label = check_name[reference[check]]
  else if (endpoint[check] != "") label = endpoint[check] setting(check, "ResourcePath")
  else label = reference[check]
  return "health check " label " (" id[check] ")"
}

# Health checks belong to the account, so the real zone may depend on those that a rehearsal sees.
function skip_in_rehearsal(text) {
  if (pruned != "") return
  report("skipped", "not changed in a rehearsal: " text)
  report("differs", text)
}

# How somebody has overridden the result of a check, if at all. Only the checks of a gate are rendered inverted.
function switch_of(check,    expected) {
  if (reference[check] in wanted_check_at) expected = wanted_check_at[reference[check]]
  if (setting(check, "Disabled") == "true" && setting(expected, "Disabled") != "true") return "disabled"
  if (expected) return setting(check, "Inverted") == setting(expected, "Inverted") ? "" : "inverted"
  return (setting(check, "Inverted") == "true") == (endpoint[check] != "" && !probes_region(check)) ? "" : "inverted"
}

# `hagen recover` reads this line, and asks for an approval.
function require_consent(check) {
  if (switch_of(check) == "" || reset_checks || terraform) return
  report("switched", "needs --reset-checks: " describe_check(check) " is " switch_of(check))
}

function json_list(list) {
  gsub(/\t/, "\",\"", list)
  return "[\"" list "\"]"
}

function setting_json(key, value) {
  if (key ~ /^(ChildHealthChecks|Regions)$/) return json_list(value)
  return key ~ /^(ResourcePath|FullyQualifiedDomainName|SearchString)$/ ? "\"" value "\"" : value
}

# The request that gives a live check the wanted settings.
function update_request(check, wanted_one,    key, i, value, text, removed) {
  text = "{\"HealthCheckId\":\"" id[check] "\""
  for (i = split(differing_settings(check, wanted_one), key, "\t"); i > 0; i--) {
    value = setting(wanted_one, key[i])
    if (value == "") removed = append(removed, key[i])
    else text = text ",\"" key[i] "\":" setting_json(key[i], value)
  }
  return text (removed == "" ? "" : ",\"ResetElements\":" json_list(removed)) "}"
}

# Plans the repair of a check, and returns what is wrong with it.
function plan_repair(check, wanted_one,    edited, problem, step) {
  edited = differing_settings(check, wanted_one)
  if (edited == "") return "None"
  gsub(/\t/, ", ", edited)
  problem = (switch_of(check) == "" ? "edited" : switch_of(check)) " (" edited ")"
  if (is_rehearsal) {
    skip_in_rehearsal(describe_check(check) " is " problem)
    return problem
  }
  require_consent(check)
  report("differs", describe_check(check) " is " problem)
  step = "update\t" describe_check(check) " is " problem "\t" update_request(check, wanted_one)
  # A switch may keep clients out of a broken region, so it stays until the records have their new targets.
  add_step(switch_of(check) == "" ? "repair" : "reset", step)
  return problem
}

# The id of the check that decides about a regional name today.
function predecessor_of(wanted_one,    i, check) {
  for (i = 1; i <= live_check_count; i++) {
    check = live_check[i]
    if (endpoint[check] != endpoint[wanted_one] || !probes_region(check)) continue
    if (check in decides && check in check_host) return id[check]
  }
  return "None"
}

# Route 53 assumes a result for a new check until the check has failed often enough: with 3 failures at an interval of
# 10 s, for up to (3 + 1) x 10 s = 40 s. Until then, the check would admit a dead region. An inverted check would shut
# out a healthy region.
function plan_probe(wanted_one,    text, seconds, host) {
  text = reference[wanted_one]
  seconds = (setting(wanted_one, "FailureThreshold") + 1) * setting(wanted_one, "RequestInterval")
  # The check of a gate says nothing about whether a host is served.
  host = "None"
  if (endpoint[wanted_one] in wanted_of && setting(wanted_one, "Inverted") == "false") {
    host = host_of(endpoint[wanted_one])
    is_probed_host[host] = 1
  }
  add_step("probe", "probe\t" check_name[text] "\t" text "\t" seconds "\t" host "\t" predecessor_of(wanted_one))
}

function plan_wanted_check(wanted_one,    text, check, problem) {
  text = reference[wanted_one]
  if (text in match_of) {
    check = match_of[text]
    problem = plan_repair(check, wanted_one)
    print check_name[text] "\t" id[check] "\t" problem > (work "/checks")
    # A run may have been interrupted between creating the check and tagging it.
    if (!is_rehearsal && !(check in decides) && !is_listed(listed_check_host[text], "check=" text)) {
      is_untagged[text] = 1
    }
  } else {
    print check_name[text] "\tNone\tNone" > (work "/checks")
    report("differs", "health check " check_name[text] " is missing")
    add_step("create", "create\t" check_name[text] "\t" text)
    is_untagged[text] = 1
  }
  if (terraform) return
  if (text in is_untagged) add_step("create", "tag\t" check_name[text])
  if (text in will_decide && !(check in decides) && endpoint[wanted_one] != "" && !is_rehearsal) plan_probe(wanted_one)
}

function plan_check_deletions(    i, check) {
  for (i = 1; i <= live_check_count; i++) {
    check = live_check[i]
    if (!(check in goes)) continue
    if (check in decides && pruned == "") require_consent(check)
    report("differs", describe_check(check) " is left over")
    # Route 53 refuses to delete the child of a calculated check.
    add_step(children[check] == "" ? "delete" : "delete-sum", "delete\t" describe_check(check) "\t" id[check])
    is_deleted[check] = 1
  }
}
'

# Plans the changes of record sets. A unit is a group of changes that must happen together, such as all those of one
# name. A batch is atomic, and contains as many whole units as Route 53 accepts.
readonly awk_records='
function begin_unit(phase) {
  unit_phase[++unit_count] = phase
}

function change_json(action, item) {
  return "{\"Action\":\"" action "\",\"ResourceRecordSet\":" json[item] "}"
}

function join_json(list, element) {
  return list == "" || element == "" ? list element : list ",\n" element
}

# An UPSERT counts twice towards the limits. An alias has no value, and counts like one to be safe (F-DN-12).
function add_change(action, item,    values, element, count, weight) {
  unit_changes[unit_count] = join_json(unit_changes[unit_count], change_json(action, item))
  values = is_alias[item] ? target[item] : get(item, "ResourceRecords.Value")
  count = split(values, element, "\t")
  weight = action == "UPSERT" ? 2 : 1
  unit_elements[unit_count] += weight * count
  unit_characters[unit_count] += weight * (length(values) + 2 * count)
}

# The changes that take a unit back are in reverse order.
function add_undo(action, item) {
  unit_undo[unit_count] = join_json(change_json(action, item), unit_undo[unit_count])
}

function announce(mark, item, state) {
  unit_text[unit_count] = unit_text[unit_count] "  " mark " " describe_record(item) "\n"
  unit_has_records[unit_count] = 1
  report("differs", describe_record(item) " " state)
}

function save_record(item) {
  unit_saved[unit_count] = join_json(unit_saved[unit_count], json[item])
}

function delete_record(item) {
  add_change("DELETE", item)
  add_undo("CREATE", item)
  announce("-", item, item in is_own ? "is left over" : "is foreign")
  is_deleted[item] = 1
  if (!(item in is_own)) {
    unit_adopts[unit_count] = 1
    if (role(name[item]) == "public") is_adopted_host[name[item]] = 1
  } else if (role(name[item]) == "public") {
    save_record(item)
  }
}

function write_record(item, is_replacement,    old) {
  if (identity[item] in live_at) old = live_at[identity[item]]
  if (!old || old in is_deleted) {
    add_change(is_replacement ? "CREATE" : "UPSERT", item)
    add_undo("DELETE", item)
    announce("+", item, "is missing")
  } else if (differing_keys(old, item, ".") != "") {
    add_change("UPSERT", item)
    add_undo("UPSERT", old)
    announce("~", item, "differs")
    # No earlier output can bring back what somebody has written by hand.
    if (role(name[old]) == "public" && !has_rendered_shape(old)) save_record(old)
  }
}

# Whether a record goes together with the changes of its name. The AAAA records of an inner name must outlast the public
# AAAA records that lead to them.
function goes_with_name(item) {
  if (!(item in goes)) return identity[item] in wanted_at && policy(item) != policy(wanted_at[identity[item]])
  return !(item in is_own) || role(name[item]) == "public" || (name[item], type[item]) in wanted_policy
}

# The deletions come first: Route 53 allows neither two routing policies on a name nor a CNAME beside an address.
function plan_name(text,    element, count, i, is_replacement) {
  count = split(live_of[text], element, "\t")
  for (i = 1; i <= count; i++) {
    if (!goes_with_name(element[i])) continue
    if (is_blocking(element[i])) is_replacement = 1
    delete_record(element[i])
  }
  count = split(wanted_of[text], element, "\t")
  for (i = 1; i <= count; i++) write_record(element[i], is_replacement)
}

# The nearest wildcard above a name, or the empty string.
function wildcard_above(text) {
  while (sub(/^[^.]*\./, "", text)) if (("*." text) in live_of) return "*." text
  return ""
}

function copy_record(original, text,    item, key, i) {
  item = ++item_count
  for (i = split(keys[original], key, "\t"); i > 0; i--) put(item, key[i], get(original, key[i]))
  put(item, "Name", text)
  json[item] = json[original]
  sub(/"Name":"[^"]*"/, "\"Name\":\"" text ".\"", json[item])
  name[item] = text
  type[item] = type[original]
  set_id[item] = set_id[original]
  identity[item] = text SUBSEP type[item] SUBSEP set_id[item]
  is_alias[item] = is_alias[original]
  target[item] = target[original]
  return item
}

# A wildcard stops answering for a host as soon as a name exists below that host. So the batch with the regional names
# also gives the host a copy of the wildcard. The rest of the plan replaces that copy like any other record of ours.
function bridge_wildcards(    i, j, host, element, item) {
  for (i = 1; i <= own_host_count; i++) {
    host = own_host[i]
    if (host in is_live_name || host in marker || wildcard_above(host) == "") continue
    for (j = split(live_of[wildcard_above(host)], element, "\t"); j > 0; j--) {
      if (target[element[j]] == host || get(element[j], "TrafficPolicyInstanceId") != "") continue
      item = copy_record(element[j], host)
      add_live_record(item)
      mark_own(item)
      bridge_of[host] = append(bridge_of[host], item)
    }
  }
}

function plan_bridge(host,    element, i) {
  for (i = split(bridge_of[host], element, "\t"); i > 0; i--) {
    add_change("CREATE", element[i])
    announce("+", element[i], "comes from a wildcard")
  }
}

# Claims each host, and gives its regions their names. A new health check could not pass without such a name.
function plan_regions(    i, j, host) {
  for (i = 1; i <= own_host_count; i++) {
    host = own_host[i]
    begin_unit("regions")
    plan_bridge(host)
    for (j = 1; j <= wanted_name_count; j++) {
      if (host_of(wanted_name[j]) == host && role(wanted_name[j]) == "regional") plan_name(wanted_name[j])
    }
    update_marker("regions", host)
  }
}

# The rendered order has each name before those that lead to it.
function plan_answers(    i, text) {
  for (i = 1; i <= wanted_name_count; i++) {
    text = wanted_name[i]
    if (role(text) == "regional") continue
    begin_unit("answers")
    plan_name(text)
    if (role(text) == "public" && unit_count in unit_has_records) update_marker("answers", text)
  }
}

# A name leads only to names of a greater depth: a public name to a share, a share to a pair, a pair to a pair with
# one more label, and all of them to a regional name.
function depth_of(text,    label) {
  if (role(text) == "public") return 0
  if (role(text) == "share") return 1
  return role(text) == "pair" ? split(labels_of(text), label, ".") : 128
}

function plan_leftovers(    i, j, order, entry, count, element) {
  for (i = 1; i <= live_count; i++) {
    if (!(live[i] in goes) || live[i] in is_deleted) continue
    order = append(order, sprintf("%03d %s", depth_of(name[live[i]]), name[live[i]]))
  }
  count = split(sorted(order), entry, "\t")
  for (i = 1; i <= count; i++) {
    begin_unit("leftovers")
    for (j = split(live_of[substr(entry[i], 5)], element, "\t"); j > 0; j--) {
      if (element[j] in goes && !(element[j] in is_deleted)) delete_record(element[j])
    }
  }
}

function write_file(file, text) {
  printf "%s", text > (work "/" file)
  close(work "/" file)
}

function batch_json(title, changes,    batch) {
  batch = "{\"Comment\":\"hagen " owner ": " title "\",\"Changes\":[\n" changes "\n]}"
  return "{\"HostedZoneId\":\"" zone_id "\",\"ChangeBatch\":" batch "}\n"
}

# Writes the files and the step of a batch with these units.
function write_batch(phase, units,    unit, count, i, changes, text, undo, saved, has_records) {
  changes = lock_changes()
  count = split(units, unit, "\t")
  for (i = 1; i <= count; i++) {
    changes = join_json(changes, unit_changes[unit[i]])
    text = text unit_text[unit[i]]
    saved = join_json(saved, unit_saved[unit[i]])
    if (unit[i] in unit_adopts) undo = join_json(unit_undo[unit[i]], undo)
    if (unit[i] in unit_has_records) has_records = 1
  }
  batch_count++
  write_file("batch-" batch_count ".json", batch_json(phase, changes))
  write_file("batch-" batch_count ".txt", text)
  write_file("undo-" batch_count ".json", undo == "" ? "" : batch_json("undo an adoption", undo))
  write_file("deleted-" batch_count ".json", saved == "" ? "" : "{\"ResourceRecordSets\":[\n" saved "\n]}\n")
  if (has_records) print "batch\t" phase "\t" batch_count "\ttrue" > (work "/steps")
  else print "batch\tregistry\t" batch_count "\tfalse" > (work "/steps")
}

# A request takes 1000 elements and 32,000 characters, of which the lock needs a few (F-DN-12).
function write_batches(phase,    i, units, elements, characters) {
  for (i = 1; i <= unit_count; i++) {
    if (unit_phase[i] != phase || unit_changes[i] == "") continue
    if (units != "" && (elements + unit_elements[i] > 990 || characters + unit_characters[i] > 31000)) {
      write_batch(phase, units)
      units = ""
      elements = characters = 0
    }
    units = append(units, i)
    elements += unit_elements[i]
    characters += unit_characters[i]
  }
  if (units != "") write_batch(phase, units)
}
'

# Puts the steps in an order in which every client has a right answer after each of them.
readonly awk_planning='
function report(kind, text) {
  print kind "\t" text > (work "/findings")
}

function add_step(phase, line) {
  steps[phase] = steps[phase] line "\n"
  step_count++
}

function write_steps(phase) {
  printf "%s", steps[phase] > (work "/steps")
}

function plan_apply(    i) {
  for (i = 1; i <= wanted_check_count; i++) plan_wanted_check(wanted_check[i])
  plan_regions()
  plan_answers()
  for (i = 1; i <= own_host_count; i++) {
    if (own_host[i] in is_adopted_host && own_host[i] in is_probed_host) add_step("probe", "serves\t" own_host[i])
  }
}

function check_prune(    i) {
  for (i = 1; i <= live_count; i++) {
    if (!(live[i] in goes) && target[live[i]] in is_pruned) report("leading", "  " describe_record(live[i]))
  }
}

# Claims what is about to be deleted, because the deletions remove the evidence that it is ours.
function plan_prune(    i) {
  for (i = 1; i <= own_host_count; i++) {
    begin_unit("regions")
    update_marker("regions", own_host[i])
  }
}

function plan_deletions(    i) {
  plan_leftovers()
  plan_check_deletions()
  split("", is_untagged)
  for (i = 1; i <= own_host_count; i++) {
    begin_unit("registry")
    update_marker("registry", own_host[i])
  }
}

function is_empty(set,    element) {
  for (element in set) return 0
  return 1
}

function write_plan() {
  write_batches("regions")
  # The lock is taken before the first change, even if that is the change of a health check.
  if (!batch_count && !terraform && step_count) write_batch("registry", "")
  write_steps("create")
  write_steps("probe")
  write_steps("repair")
  write_batches("answers")
  write_steps("reset")
  write_batches("leftovers")
  write_steps("delete-sum")
  write_steps("delete")
  write_batches("registry")
  report("next-serial", serial + 0)
}

END {
  check_registry()
  match_checks()
  find_probed_names()
  find_own_records()
  find_own_checks()
  find_deciding_checks()

  if (pruned == "") {
    if (!terraform) bridge_wildcards()
    find_going_records()
    find_going_checks()
    plan_apply()
  } else {
    find_pruned_records()
    find_going_checks()
    check_prune()
    if (is_empty(goes)) exit
    plan_prune()
  }
  plan_deletions()
  write_plan()
}
'

as_number() { if "$1"; then echo 1; else echo 0; fi; }

# Compares $work/wanted with $work/live, and writes these files:
#   steps     what to do, in order
#   findings  what stands in the way, what differs and what is kept
#   checks    the name, id and problem of each wanted health check
#   fill.sed  replaces the placeholders of the existing health checks with their ids
plan() {
  local file pruned="" is_rehearsal=false
  for file in steps findings checks fill.sed; do : >"$work/$file"; done
  [ "$mode" != prune ] || pruned=$region
  [ "$zone_id" = "$rendered_zone" ] || is_rehearsal=true
  printf '%s\n' "$awk_items" "$awk_ownership" "$awk_registry" "$awk_checks" "$awk_records" "$awk_planning" \
    >"$work/plan.awk"
  awk -F '\t' -v work="$work" -v zone_name="$zone_name" -v zone_id="$zone_id" -v rendered_zone="$rendered_zone" \
    -v prefix="$prefix" -v pruned="$pruned" -v is_rehearsal="$(as_number "$is_rehearsal")" \
    -v terraform="$(as_number "$terraform")" -v adopt="$(as_number "$adopt")" \
    -v keep_foreign="$(as_number "$keep_foreign")" -v reset_checks="$(as_number "$reset_checks")" \
    -f "$work/plan.awk" "$work/wanted" "$work/live" ||
    die 2 "awk could not compare the zone with this output"
}

# Prints the findings of one kind, and fails if there are none.
findings() {
  awk -F '\t' -v kind="$1" '$1 == kind { print $2; found = 1 } END { exit !found }' "$work/findings"
}

# ---- Taking the steps

# Replaces the placeholders of health checks with their ids.
fill() { sed -f "$work/fill.sed" "$@"; }

# AWS refuses the CallerReference of a deleted check for days, so a recreated check gets a numeric suffix.
create_check() {
  local name=$1 reference=$2 suffix="" attempt=1 id
  fill "$here/health-checks/$name.json" >"$work/request.json"
  until id=$(try_route53 create-health-check --cli-input-json "file://$work/request.json" \
    --caller-reference "$reference$suffix" --query HealthCheck.Id --output text); do
    if ! grep -q HealthCheckAlreadyExists "$work/error" || [ "$attempt" -ge 99 ]; then
      die_of_call "health check $name could not be created"
    fi
    attempt=$((attempt + 1))
    suffix=-$attempt
  done
  case $id in *[!A-Za-z0-9-]* | "") die "$failed" "health check $name: '$id' is not a valid id" ;; esac
  printf 's/@%s@/%s/g\n' "$reference" "$id" >>"$work/fill.sed"
  say "health check $name: created, $id"
}

tag_check() {
  [ -r "$here/health-checks/$1.tags.json" ] ||
    die 2 "health-checks/$1.tags.json is missing beside apply.sh: render again"
  fill "$here/health-checks/$1.tags.json" >"$work/request.json"
  try_route53 change-tags-for-resource --cli-input-json "file://$work/request.json" >/dev/null ||
    die_of_call "health check $1 could not be tagged"
}

update_check() {
  local description=$1 request=$2
  say "$request" | fill >"$work/request.json"
  try_route53 update-health-check --cli-input-json "file://$work/request.json" >/dev/null ||
    die_of_call "$description, and could not be repaired"
  say "$description: repaired"
}

delete_check() {
  local description=$1 id=$2
  if ! try_route53 delete-health-check --health-check-id "$id" >/dev/null; then
    if grep -q HealthCheckInUse "$work/error"; then
      die 4 "the records are applied, but another zone still uses the old $description: change or delete that zone"
    fi
    grep -q NoSuchHealthCheck "$work/error" || die_of_call "$description could not be deleted"
  fi
  say "$description: deleted"
}

# Notes a reason not to change the answers. `hagen recover` reads this line, and asks for an approval.
object() { $allow_unhealthy || say "needs --allow-unhealthy: $1" >>"$work/objections"; }

# Waits until the result of a new health check is real, and compares it with that of the check which it replaces.
# The new checks all run at once, so `waited` counts for all of them.
probe_check() {
  local name=$1 reference=$2 seconds=$3 host=$4 predecessor=$5 id
  id=$(say "@$reference@" | fill)
  observe "$id"
  is_passing || say "health check $name: waiting for its first results"
  until is_passing || { [ "$reports" -gt 0 ] && [ "$waited" -ge "$seconds" ]; }; do
    [ "$waited" -lt $((seconds + timeout)) ] ||
      die 5 "health check $name has no result after $waited s: run this again later"
    sleep 10
    waited=$((waited + 10))
    observe "$id"
  done

  if is_passing; then
    served="$served $host"
  elif [ "$host" != None ]; then
    say "health check $name fails: $(awk '/^Failure/ { print; exit }' "$work/seen")"
    [ "$predecessor" != None ] || return 0
    observe "$predecessor"
    if is_passing; then object "the new health check $name fails, although the check that it replaces passes"; fi
  fi
}

# Copies a file into a new directory, so that no later run overwrites it, and prints the path of the copy.
save() {
  local directory
  mkdir -p "$save_dir" || return
  directory=$(mktemp -d "$save_dir/$zone_name-$(date -u +%Y%m%dT%H%M%SZ)-XXXXXX") || return
  fill "$1" >"$directory/$2" || return
  say "$directory/$2"
}

save_replaced_records() {
  local number=$1 file
  if [ -s "$work/undo-$number.json" ]; then
    file=$(save "$work/undo-$number.json" undo.json) ||
      die 2 "the foreign records cannot be saved: pass another --save-dir"
    say "the foreign records are saved; to put them back, run:"
    printf '  aws route53 change-resource-record-sets --cli-input-json %q\n' "file://$file"
  fi
  [ -s "$work/deleted-$number.json" ] || return 0
  # A full or read-only disk must not stop a failover, so the records are printed instead.
  if file=$(save "$work/deleted-$number.json" records.json); then
    say "the former public records are saved in $file"
  else
    cat "$work/deleted-$number.json"
  fi
}

send_batch() {
  local title=$1 number=$2 changes_answers=$3 change
  cat "$work/batch-$number.txt"
  fill "$work/batch-$number.json" >"$work/request.json"
  if grep -q '"@hagen-' "$work/request.json"; then
    die 2 "a batch names a health check that plan.tsv does not: render again"
  fi
  save_replaced_records "$number"
  change=$(try_route53 change-resource-record-sets --cli-input-json "file://$work/request.json" \
    --query ChangeInfo.Id --output text) ||
    die_of_call "batch $title failed after the earlier changes were applied: unless another apply runs, run this again"
  # The next step may rely on these records at every name server.
  if $changes_answers; then await_change "$title" "$change"; fi
  say "batch $title: applied"
}

refuse_objections() {
  [ -s "$work/objections" ] || return 0
  cat "$work/objections" >&2
  die 8 "the public names are unchanged: correct the health check or the service, or pass --allow-unhealthy"
}

take_steps() {
  local kind subject first second third fourth waited=0 served=""
  : >"$work/objections"
  while IFS=$tab read -r kind subject first second third fourth <&3; do
    has "probe serves" "$kind" || refuse_objections
    case $kind in
      batch) send_batch "$subject" "$first" "$second" ;;
      create) create_check "$subject" "$first" ;;
      tag) tag_check "$subject" ;;
      probe) probe_check "$subject" "$first" "$second" "$third" "$fourth" ;;
      serves) has "$served" "$subject" || object "no new health check of the live name $subject passes" ;;
      update) update_check "$subject" "$first" ;;
      delete) delete_check "$subject" "$first" ;;
    esac
  done 3<"$work/steps"
}

show_steps() {
  local kind subject first
  while IFS=$tab read -r kind subject first _; do
    case $kind in
      batch)
        cat "$work/batch-$first.txt"
        say "batch $subject: would be applied"
        ;;
      create) say "health check $subject: would be created" ;;
      update) say "$subject: would be repaired" ;;
      delete) say "$subject: would be deleted" ;;
    esac
  done <"$work/steps"
}

# ---- The modes

# Prints the findings of one kind, and ends the script if there are any.
refuse() {
  local kind=$1 status=$2 message=$3
  findings "$kind" >&2 || return 0
  if $check; then status=1; fi
  die "$status" "$message"
}

refuse_obstacles() {
  refuse stale 9 "this output is from before a recovery: render the blueprint that has the recovery's changes; \
if you have aborted that recovery, set metadata.epoch to the zone's epoch instead"
  refuse claimed 4 "these names have another owner: remove them there, or delete that TXT record and pass --adopt"
  refuse blocking 4 "these records stand in the way: pass --adopt to replace them without a gap, and to save them"
  refuse foreign 4 "these foreign records change answers of $system: pass --adopt to replace them, or --keep-foreign"
  refuse leading 4 "these records or checks still lead to $region: if you or another tool made them, \
change them by hand; if an earlier output made them, run apply.sh without --prune"
  refuse switched 8 "this may be an emergency switch, so nothing was changed: ask who set it, then pass --reset-checks"
}

# Shows the steps instead of taking them.
preview() {
  show_steps
  findings note || true
  findings skipped || true
  refuse_obstacles
  if ! $check; then
    [ -s "$work/steps" ] || say "nothing to change"
  elif findings differs >"$work/differences"; then
    die 1 "the zone differs from this output: $(sed -n 1p "$work/differences")"
  else
    say "the zone matches this output"
  fi
}

# Takes the steps, and reads the zone again until no step is left. That also finds an edit made during the run.
converge() {
  local round=1 written
  while refuse_obstacles && [ -s "$work/steps" ]; do
    [ "$round" -le 3 ] || die 1 "the zone still differs after three tries: something else is changing it"
    written=$(findings next-serial)
    take_steps
    read_zone
    plan
    [ "$(findings serial)" = "$written" ] || die 1 "another apply has changed the zone meanwhile: run --check"
    round=$((round + 1))
  done
  findings note || true
  findings skipped || true
  if [ "$mode" = prune ]; then
    say "nothing of $region is left"
  elif [ "$round" = 1 ]; then
    say "nothing to change"
  else
    say "the records match this output"
  fi
}

healthy() {
  local host id name problem found=false
  has "$regions" "$region" || die 2 "this output has no region $region; it has: $regions"
  if has "$unready" "$region"; then die 1 "$region has no load balancer yet"; fi
  read_checks >"$work/live"
  plan
  while IFS=$tab read -r name id problem <&3; do
    for host in $hosts; do
      # The calculated checks of the region decide too, but only the first one has checkers.
      has "$region.$host $region.$host.admitted $region.$host.gated $region.$host.out" "$name" || continue
      [ "$id" != None ] || die 1 "health check $name does not exist: apply this output first"
      [ "$problem" = None ] || die 1 "health check $name ($id) is $problem, so it tells nothing"
      [ "$name" = "$region.$host" ] || continue
      found=true
      observe "$id"
      say "health check $name: $successes of $reports checkers succeed"
      is_passing || die 1 "$region is not healthy: $(awk '!/^Success/ { print; exit }' "$work/seen")"
    done
  done 3<"$work/checks"
  $found || say "$region has no health check, because no record fails over"
}

read_output
if [ "$mode" = healthy ]; then
  failed=6
  healthy
  exit 0
fi
if [ "$mode" = prune ]; then
  if has "$regions" "$region"; then die 4 "$region is a region of this output: prune with one that no longer has it"; fi
elif [ -n "$placeholders" ]; then
  if $check; then status=1; else status=7; fi
  die "$status" "the load balancer of $placeholders is a placeholder:" \
    "set its dnsName (and hostedZoneId, if written), and render again"
fi

check_zone
read_zone
plan
if $dry_run; then preview; else converge; fi
