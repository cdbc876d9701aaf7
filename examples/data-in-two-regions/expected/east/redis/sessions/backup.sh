#!/bin/sh
# Backs up the Redis Cluster sessions in east. Takes a snapshot of EVERY shard at the same time, because one node holds only
# part of the keys (R-BK-09). Uses in-sync replicas if possible, and uploads one set. The manifest is uploaded
# last, so a set without manifest.json is not a valid backup.
#
#   backup.sh   takes a backup now
#   --dry-run   finds the nodes to read, checks the directories, says what it would do, and changes nothing
set -eu
umask 077
LC_ALL=C
export LC_ALL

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

[ $# -eq 0 ] || misused "unknown argument $1"

# The declared layout: name host port bus shard rank first-slot last-slot zone. Rank 0 is the primary.
layout() {
  printf '%s\n' 'redis-1 10.1.1.31 6379 16379 0 0 0 5460 east-a'
  printf '%s\n' 'redis-2 10.1.2.31 6379 16379 1 0 5461 10921 east-b'
  printf '%s\n' 'redis-3 10.1.3.31 6379 16379 2 0 10922 16383 east-c'
  printf '%s\n' 'redis-5 10.1.2.32 6379 16379 0 1 0 5460 east-b'
  printf '%s\n' 'redis-6 10.1.3.32 6379 16379 1 1 5461 10921 east-c'
  printf '%s\n' 'redis-4 10.1.1.32 6379 16379 2 1 10922 16383 east-a'
}

say() { printf '%s\n' "$*"; }
fail() {
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Exit on these signals, such as a closed terminal. Otherwise the shell would skip the cleanup above.
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM
layout >"$work/layout"
limit=600
if [ -n "${HAGEN_WAIT:-}" ]; then limit=$HAGEN_WAIT; fi
# Read the operator's password from REDISCLI_AUTH or a file, so that it never appears on a command line.
if [ -z "${REDISCLI_AUTH:-}" ]; then
  password_file=/etc/redis/operator-password
  if [ -n "${HAGEN_PASSWORD_FILE:-}" ]; then password_file=$HAGEN_PASSWORD_FILE; fi
  [ -r "$password_file" ] || fail "cannot read $password_file; set HAGEN_PASSWORD_FILE or REDISCLI_AUTH"
  REDISCLI_AUTH=$(cat "$password_file")
fi
export REDISCLI_AUTH

# field NAME COLUMN: prints one value from the layout.
field() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/layout"; }

# on NAME COMMAND…: runs one command on one node, with a timeout of ten seconds; an error reply is a failure.
on() {
  at=$1
  shift
  timeout 10 redis-cli -e -h "$(field "$at" 2)" -p "$(field "$at" 3)" --user operator --tls --cacert /etc/hagen/redis-tls/ca.crt --cert /etc/hagen/redis-tls/tls.crt --key /etc/hagen/redis-tls/tls.key "$@" </dev/null
}

# info NAME SECTION KEY: one line of INFO or, with section `cluster`, of CLUSTER INFO.
info() {
  if [ "$2" = cluster ]; then on "$1" cluster info; else on "$1" info "$2"; fi |
    tr -d '\r' | awk -F: -v key="$3" '$1 == key { print $2 }'
}

# address NAME: the address of a node; CLUSTER MEET takes no host names.
address() {
  host=$(field "$1" 2)
  case $host in
  *:*) say "$host" ;;
  *[!0-9.]*) getent hosts "$host" | awk 'NR == 1 { print $1 }' ;;
  *) say "$host" ;;
  esac
}

# until_true WHAT COMMAND…: retries once a second until the command succeeds, for at most $limit seconds.
until_true() {
  what=$1
  shift
  since=$(date +%s)
  until "$@" 2>"$work/why"; do
    if [ $(($(date +%s) - since)) -ge "$limit" ]; then
      fail "waited ${limit}s: $what. $(head -n 3 "$work/why")"
    fi
    sleep 1
  done
}

# look all|any: asks every node for its id and its view; if one does not respond, `all` fails and `any` skips it.
#   state: name id role primary-id slots ("-" for none) shard rank first-last
#   views: asked-node id flags primary-id slots, a line for each node that each node knows
look() {
  : >"$work/state"
  : >"$work/views"
  while read -r name host port _ shard rank first last zone; do
    if ! on "$name" cluster nodes >"$work/view"; then
      [ "$1" = any ] || return 1
      say "$name does not answer" >&2
      continue
    fi
    awk -v asked="$name" '
      { slots = "-"; for (i = 9; i <= NF; i++) slots = (i == 9 ? "" : slots ",") $i; print asked, $1, $3, $4, slots }
    ' "$work/view" >"$work/lines"
    cat "$work/lines" >>"$work/views"
    own="$first-$last"
    if [ "$first" = "$last" ]; then own=$first; fi
    awk -v name="$name" -v place="$shard $rank $own" '$3 ~ /myself/ {
      print name, $2, ($3 ~ /slave/ ? "replica" : "primary"), $4, $5, place }' "$work/lines" >>"$work/state"
  done <"$work/layout"
}

# table: prints the current roles next to the declared ones.
table() {
  printf '%-6s %-14s %-24s %-14s %-9s %-9s %s\n' shard slots node zone declared now address
  while read -r name host port _ shard rank first last zone; do
    declared=replica
    if [ "$rank" = 0 ]; then declared=primary; fi
    now=$(awk -v name="$name" '$1 == name { print $3 }' "$work/state")
    printf '%-6s %-14s %-24s %-14s %-9s %-9s %s\n' "$shard" "$first-$last" "$name" "$zone" "$declared" "$now" "$host:$port"
  done <"$work/layout"
}

# snapshot FILE: succeeds if FILE is a complete snapshot; otherwise sets `why`. Status 2 means that the installed tools cannot
# read it: they are older than the server, or are Redis tools and Valkey wrote it. A server of their version could not load it
# either.
snapshot() {
  why=
  # Valkey snapshots begin with VALKEY (F-RD-22). All snapshots end with a marker and a checksum.
  case $(head -c 9 "$1" | tr -cd '[:alnum:]') in
  REDIS[0-9][0-9][0-9][0-9] | VALKEY[0-9][0-9][0-9]) ;;
  *) why='it does not begin like a snapshot' ;;
  esac
  [ "$(tail -c 9 "$1" | od -A n -t x1 -N 1 | tr -d ' ')" = ff ] || why=${why:-'its end is missing'}
  [ -z "$why" ] || return 1
  for check in valkey-check-rdb redis-check-rdb; do
    command -v "$check" >/dev/null || continue
    if "$check" "$1" >"$work/checked" 2>&1; then return 0; fi
    why="$check: $(grep -v '^\[info\]' "$work/checked" | tail -n 3)"
    if grep -q -e "Can't handle RDB format" -e 'Wrong signature' "$work/checked"; then return 2; fi
    return 1
  done
}

taken=$(date -u +%Y%m%dT%H%M%SZ)
set_dir="$work/$taken"
mkdir "$set_dir"

# --- 1. Find the current owner of each shard
# Skip nodes that are down. The check below makes sure that all slots are covered.
look any
awk '{ print $5 }' "$work/layout" | sort -nu >"$work/shards"
: >"$work/sources"
while read -r shard; do
  owner=$(awk -v shard="$shard" '$6 == shard && $5 != "-" { print $1 }' "$work/state")
  [ "$(say "$owner" | wc -w)" -eq 1 ] || fail "shard $shard has no owner; run bootstrap.sh --plan"
  slots=$(awk -v name="$owner" '$1 == name { print $5 }' "$work/state")
  source=$owner
  awk -v shard="$shard" -v owner="$owner" '$6 == shard && $1 != owner { print $1 }' "$work/state" >"$work/replicas"
  while read -r replica; do
    if [ "$(info "$replica" replication master_link_status)" = up ] && [ "$(info "$replica" replication master_sync_in_progress)" = 0 ]; then
      source=$replica
    fi
  done <"$work/replicas"
  printf '%s %s %s\n' "$shard" "$source" "$slots" >>"$work/sources"
done <"$work/shards"
covered=$(awk '{ n = split($3, range, ","); for (i = 1; i <= n; i++) { split(range[i], end, "-"); sum += (end[2] == "" ? 1 : end[2] - end[1] + 1) } } END { print sum + 0 }' "$work/sources")
[ "$covered" -eq 16384 ] || fail "only $covered of 16384 slots are held"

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

if [ "$dry_run" = yes ]; then
  failed=0
  while read -r shard source slots; do say "would take a snapshot of shard $shard from $source"; done <"$work/sources"
  printf 'would write to %s at %s\n' far s3://orders-backups-west/redis/orders/east/sessions
  require_version 1.17 aws --version || failed=$((failed + 1))
  [ "$failed" = 0 ] || fail "$failed of 1 destinations would fail"
fi
would 'delete the expired sets, except in a destination that is immutable'

# --- 2. Snapshot all shards at once
dump() {
  timeout 3600 redis-cli -e -h "$(field "$2" 2)" -p "$(field "$2" 3)" --user operator --tls --cacert /etc/hagen/redis-tls/ca.crt --cert /etc/hagen/redis-tls/tls.crt --key /etc/hagen/redis-tls/tls.key --rdb "$set_dir/shard-$1.rdb" </dev/null >"$work/dump-$1" 2>&1 ||
    { cat "$work/dump-$1" >&2; return 1; }
}
pids=
while read -r shard source slots; do
  say "shard $shard: snapshot of $source"
  dump "$shard" "$source" &
  pids="$pids $!"
done <"$work/sources"
for pid in $pids; do wait "$pid" || fail "a shard could not be read: no backup"; done

{
  printf '{"cluster": "%s", "region": "%s", "taken": "%s", "shards": [' sessions east "$taken"
  comma=
  while read -r shard source slots; do
    file="$set_dir/shard-$shard.rdb"
    checked=0
    snapshot "$file" || checked=$?
    case $checked in
    0) ;;
    2) say "note: shard $shard: the installed tools cannot verify the snapshot: install those of the server's release. $why" >&2 ;;
    *) fail "shard $shard: not a snapshot: $why" ;;
    esac
    printf '%s\n  {"shard": %s, "slots": "%s", "node": "%s", "file": "shard-%s.rdb", "bytes": %s, "sha256": "%s"}' \
      "$comma" "$shard" "$slots" "$source" "$shard" "$(($(wc -c <"$file")))" "$(sha256sum "$file" | cut -d ' ' -f 1)"
    comma=,
  done <"$work/sources"
  printf '\n]}\n'
} >"$work/manifest.json"

# --- 3. Upload to every destination; one failure does not stop the others
failed=0
# Opt-in regions refuse the tokens of the global STS, which also fails with us-east-1.
export AWS_STS_REGIONAL_ENDPOINTS=regional

# far: an S3 bucket
upload_1() (
  set -eu
  AWS_ACCESS_KEY_ID=$BACKUP_1_AWS_ACCESS_KEY_ID
  export AWS_ACCESS_KEY_ID
  AWS_SECRET_ACCESS_KEY=$BACKUP_1_AWS_SECRET_ACCESS_KEY
  export AWS_SECRET_ACCESS_KEY
  to=far
  base=s3://orders-backups-west/redis/orders/east/sessions
  require_version 1.17 aws --version
  object() { aws s3 cp --no-progress --region eu-west-1 --sse aws:kms "$1" "$base/$2"; }
  while read -r shard rest; do
    file="$set_dir/shard-$shard.rdb"
    object "$file" "$taken/shard-$shard.rdb"
  done <"$work/sources"
  object "$work/manifest.json" "$taken/manifest.json"
  say "$to: $taken is complete"
  # Delete nothing: the store keeps objects immutable and expires them by its own rule.
)
# Run it in the background, so that an error still aborts it (`f || …` would disable that).
upload_1 &
wait "$!" || {
  echo 'far: FAILED' >&2
  failed=$((failed + 1))
}
[ "$failed" = 0 ] || fail "$failed of 1 destinations failed"
say "done: $taken, 1 destinations"
