#!/bin/sh
# Backs up Redis pages in home. Takes a snapshot of all keys, from an in-sync replica if there is one, and uploads it as
# a set. The manifest is uploaded last, so a set without manifest.json is not a valid backup.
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
  printf '%s\n' 'redis-1 10.0.1.41 6379 16379 0 0 0 16383 rack-a'
  printf '%s\n' 'redis-2 10.0.2.41 6379 16379 0 1 0 16383 rack-b'
  printf '%s\n' 'redis-3 10.0.3.41 6379 16379 0 2 0 16383 rack-c'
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
trap 'exit 141' PIPE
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

# call SECONDS SERVER ARGUMENT…: runs redis-cli as the operator, and ends it after that time. A server that is frozen or has lost
# power closes no connection, so redis-cli would wait for ever. SERVER is only for the message.
call() {
  call_seconds=$1
  call_server=$2
  shift 2
  call_status=0
  timeout "$call_seconds" redis-cli --user operator --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key "$@" || call_status=$?
  [ "$call_status" != 124 ] || say "$call_server has not answered within ${call_seconds}s" >&2
  return "$call_status"
}

# on NAME COMMAND…: runs one command on one node, with a timeout of ten seconds; an error reply is a failure.
on() {
  at=$1
  shift
  call 10 "$at" -e -h "$(field "$at" 2)" -p "$(field "$at" 3)" "$@" </dev/null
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

# has_caller: the end of `kubectl exec` stops no process in the pod. So roll.sh keeps touching the file HAGEN_LEASE while it
# waits for this script, and removes it when it ends.
has_caller() {
  [ -n "${HAGEN_LEASE:-}" ] || return 0
  lease_renewed=$(date -r "$HAGEN_LEASE" +%s 2>/dev/null) || return 1
  [ $(($(date +%s) - lease_renewed)) -lt 30 ]
}

# until_true WHAT COMMAND…: retries once a second until the command succeeds, for at most $limit seconds. WHAT says what is
# wrong until then. Every step begins with such a wait, so this is also where a script without a caller ends.
until_true() {
  what=$1
  shift
  since=$(date +%s)
  next_note=10
  while has_caller; do
    if "$@" 2>"$work/why"; then return 0; fi
    waited=$(($(date +%s) - since))
    [ "$waited" -lt "$limit" ] || fail "waited ${limit}s: $what. $(head -n 3 "$work/why")"
    if [ "$waited" -ge "$next_note" ]; then
      say "waiting (${waited}s of ${limit}s): $what. $(head -n 1 "$work/why")" >&2
      next_note=$((waited + 20))
    fi
    sleep 1
  done
  fail 'roll.sh has ended, so this script ends too'
}

# The sentinels: name host port zone.
sentinels() {
  printf '%s\n' 'redis-1 10.0.1.41 26379 rack-a'
  printf '%s\n' 'redis-2 10.0.2.41 26379 rack-b'
  printf '%s\n' 'redis-3 10.0.3.41 26379 rack-c'
}
sentinels >"$work/sentinels"
store=pages

# watch NAME COMMAND…: runs one command on one sentinel.
watch() {
  at=$1
  shift
  call 10 "sentinel $at" -e -h "$(awk -v name="$at" '$1 == name { print $2 }' "$work/sentinels")" -p "$(awk -v name="$at" '$1 == name { print $3 }' "$work/sentinels")" "$@" </dev/null
}

# seen NAME KEY: one field of a sentinel's view of the primary: `ip`, `port`, `config-epoch`, `num-slaves`.
seen() {
  watch "$1" sentinel master "$store" | tr -d '\r' | awk -v key="$2" 'NR % 2 { name = $0; next } name == key { print }'
}

# called HOST PORT: the declared name of an address.
called() { awk -v host="$1" -v port="$2" '$2 == host && $3 == port { print $1 }' "$work/layout"; }

# look all|any: asks every node and every sentinel; if one does not respond, `all` fails and `any` skips it.
#   state: name role host port link syncing ("-" for a primary): the node's primary and its sync state
#   named: sentinel epoch host port known-replicas other-sentinels
look() {
  : >"$work/state"
  : >"$work/named"
  while read -r name rest; do
    if ! on "$name" info replication >"$work/view"; then
      [ "$1" = any ] || return 1
      echo "$name does not answer" >&2
      continue
    fi
    tr -d '\r' <"$work/view" | awk -F: -v name="$name" '
      { value[$1] = substr($0, length($1) + 2) }
      END {
        if (value["role"] == "master") print name, "primary", "-", "-", "-", "-"
        else print name, "replica", value["master_host"], value["master_port"], value["master_link_status"], value["master_sync_in_progress"]
      }' >>"$work/state"
  done <"$work/layout"
  while read -r name rest; do
    if ! watch "$name" sentinel master "$store" >"$work/view"; then
      [ "$1" = any ] || return 1
      echo "sentinel $name does not answer" >&2
      continue
    fi
    tr -d '\r' <"$work/view" | awk -v name="$name" '
      NR % 2 { key = $0; next } { value[key] = $0 }
      END { print name, value["config-epoch"], value["ip"], value["port"], value["num-slaves"], value["num-other-sentinels"] }' >>"$work/named"
  done <"$work/sentinels"
}

# primary: prints the primary according to the sentinel that knows the latest failover, and then the most replicas (F-RD-20).
primary() {
  sort -k 2,2n -k 5,5n "$work/named" | tail -n 1 >"$work/latest"
  read -r _ _ host port _ <"$work/latest" || return 1
  found=$(called "$host" "$port")
  [ -n "$found" ] || return 1
  say "$found"
}

# table: prints the current roles next to the declared ones.
table() {
  printf '%-24s %-14s %-9s %-9s %s\n' node zone declared now address
  while read -r name host port _ _ rank _ _ zone; do
    case $rank in 0) declared=primary ;; -) declared=no ;; *) declared=replica ;; esac
    now=$(awk -v name="$name" '$1 == name { print $2 }' "$work/state")
    printf '%-24s %-14s %-9s %-9s %s\n' "$name" "$zone" "$declared" "${now:--}" "$host:$port"
  done <"$work/layout"
}

# The running nodes can differ from the declared ones: a node that has left the blueprint serves until reshard.sh removes it.
cp "$work/layout" "$work/declared"

# member_name HOST PORT: the name of an undeclared node, which is its StatefulSet in Kubernetes and its address elsewhere.
member_name() {
  case $1 in
  *-0.*-nodes.*.svc*) say "${1%%-0.*}" ;;
  *) say "$1:$2" ;;
  esac
}

# departing: prints the undeclared nodes that `discover` has found.
departing() { awk '$6 == "-" { print $1 }' "$work/layout"; }

# await_network: network policies admit a new pod only after some seconds. A node that is down must not stop the Job.
await_network() {
  [ -n "${KUBERNETES_SERVICE_HOST:-}" ] || return 0
  network_deadline=$(($(date +%s) + 20))
  until look all 2>/dev/null || [ "$(date +%s)" -ge "$network_deadline" ]; do sleep 1; done
}

# drop_row FILE NAME
drop_row() {
  awk -v name="$2" '$1 != name' "$1" >"$1.new"
  mv "$1.new" "$1"
}

cp "$work/sentinels" "$work/declared-sentinels"

# reported master|replicas|sentinels: prints the host and port of each server that a declared sentinel knows to be up.
reported() {
  while read -r reporter _; do
    if grep -q "^$reporter " "$work/declared-sentinels"; then watch "$reporter" sentinel "$1" "$store" || true; fi
  done <"$work/named" | tr -d '\r' | awk '
    previous == "ip" { host = $0 }
    previous == "port" { port = $0 }
    previous == "flags" && !/s_down/ { print host, port }
    { previous = $0 }' | sort -u
}

# discover all|any: like `look`, but first adds the undeclared nodes and sentinels that respond. Such a node has the rank "-".
discover() {
  cp "$work/declared" "$work/layout"
  cp "$work/declared-sentinels" "$work/sentinels"
  look "$1" || return 1
  # An undeclared primary that no declared node follows belongs to another Redis.
  primary >/dev/null || awk '
    FILENAME ~ /state$/ { followed[$3, $4] = 1; next }
    ($3, $4) in followed { found = 1 }
    END { exit !found }' "$work/state" "$work/named" || return 0

  { reported master && reported replicas; } >"$work/reported"
  while read -r host port; do
    [ -z "$(called "$host" "$port")" ] || continue
    member=$(member_name "$host" "$port")
    say "$member $host $port - 0 - - - -" >>"$work/layout"
    on "$member" ping >/dev/null 2>&1 || drop_row "$work/layout" "$member"
  done <"$work/reported"

  reported sentinels >"$work/reported"
  while read -r host port; do
    if grep -Fq " $host $port " "$work/sentinels"; then continue; fi
    member=$(member_name "$host" "$port")
    say "$member $host $port -" >>"$work/sentinels"
    watch "$member" sentinel master "$store" >/dev/null 2>&1 || drop_row "$work/sentinels" "$member"
  done <"$work/reported"
  [ -z "$(departing)$(departing_sentinels)" ] || look "$1"
}

departing_sentinels() { awk '$4 == "-" { print $1 }' "$work/sentinels"; }

# spare_memory: prints the bytes that the host has available, or that the limit of the container or of the process leaves.
# Unknown prints nothing.
spare_memory() {
  {
    awk '$1 == "MemAvailable:" { printf "%.0f\n", $2 * 1024 }' /proc/meminfo || true
    awk '/^Max data size/ && $4 != "unlimited" { print $4 }' /proc/self/limits || true
    awk 'FNR == NR { limit = $1; next } $1 == "anon" && limit != "max" { printf "%.0f\n", limit - $2 }' \
      /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.stat || true
    awk 'FNR == NR { limit = $1; next } $1 == "total_rss" { printf "%.0f\n", limit - $2 }' \
      /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.stat || true
  } 2>/dev/null | sort -n | head -n 1
}

# saved_memory: prints the bytes that the server used when it wrote the snapshot that was checked last. Unknown prints nothing.
saved_memory() { sed -n "s/.*used-mem = '\([0-9]*\)'.*/\1/p" "$work/checked" | sort -n | tail -n 1; }

# check_within KIB PROGRAM FILE: the program loads each key whole. Without a limit of its own, the kernel would kill the
# container, or a server beside it. A program that aborts writes no core file.
# shellcheck disable=SC3045  # dash, bash and BusyBox have these options
check_within() (
  ulimit -c 0
  [ -z "$1" ] || ulimit -d "$1"
  "$2" "$3" || exit 1
)

# lacked_memory KIB: whether that limit may have stopped the check. Redis 7 reports that like a damaged value.
lacked_memory() {
  [ -n "$1" ] && ! grep -q -e 'RDB CRC error' -e 'Invalid object type' "$work/checked" || return 1
  # The allocator takes up to a third more than the data, and the program needs some memory to start.
  saved=$(saved_memory)
  [ $((${saved:-0} / 768 + 32768)) -gt "$1" ]
}

# snapshot FILE: succeeds if FILE is a complete snapshot; otherwise sets `why`. Status 2 means that the installed tools cannot
# read it: they are older than the server, or are Redis tools and Valkey wrote it. A server of their version could not load it
# either. A check that cannot run to its end says so, and stops no backup and no restore.
snapshot() {
  why=
  : >"$work/checked"
  # Valkey snapshots begin with VALKEY (F-RD-22). All snapshots end with a marker and a checksum.
  case $(head -c 9 "$1" | tr -cd '[:alnum:]') in
  REDIS[0-9][0-9][0-9][0-9] | VALKEY[0-9][0-9][0-9]) ;;
  *) why='it does not begin like a snapshot' ;;
  esac
  [ "$(tail -c 9 "$1" | od -A n -t x1 -N 1 | tr -d ' ')" = ff ] || why=${why:-'its end is missing'}
  [ -z "$why" ] || return 1

  if ! check=$(command -v valkey-check-rdb || command -v redis-check-rdb); then
    echo "note: the keys in ${1##*/} were not checked, because redis-check-rdb is not installed" >&2
    return 0
  fi
  # Three quarters of the spare memory, in KiB.
  room=$(spare_memory | awk '{ printf "%.0f", ($1 > 0 ? $1 : 0) * 0.75 / 1024 + 1 }')
  if check_within "$room" "$check" "$1" >"$work/checked" 2>&1; then return 0; fi
  why="${check##*/}: $(grep -v '^\[info\]' "$work/checked" | tail -n 3)"
  if grep -q -e "Can't handle RDB format" -e 'Wrong signature' "$work/checked"; then return 2; fi
  lacked_memory "$room" || return 1
  echo "note: not all keys in ${1##*/} were checked, because the check has only $((room / 1024)) MiB here" >&2
}

taken=$(date -u +%Y%m%dT%H%M%SZ)
set_dir="$work/$taken"
mkdir "$set_dir"
await_network

# --- 1. Find the current primary and an in-sync replica
discover any
owner=$(primary) || fail "the sentinels name no node of roles.md; run bootstrap.sh --plan"
source=$owner
awk -v name="$owner" '$1 != name && $2 == "replica" && $5 == "up" && $6 == 0 { print $1 }' "$work/state" >"$work/replicas"
while read -r replica; do source=$replica; done <"$work/replicas"
[ "$source" != "$owner" ] || [ "$(info "$owner" replication role)" = master ] || fail "$owner is not a primary yet"
printf '0 %s 0-16383\n' "$source" >"$work/sources"

# writable NAME DIRECTORY: succeeds if this account can write to the directory, or can create it. Otherwise it says what to do.
writable() {
  nearest=$2
  until [ -e "$nearest" ]; do nearest=$(dirname "$nearest"); done
  if [ -d "$nearest" ] && [ -w "$nearest" ] && [ -x "$nearest" ]; then return 0; fi
  account=$(id -un)
  {
    say "$1: $account cannot write to $2, because of $nearest ($(stat -L -c '%F of %U, mode %a' "$nearest"))."
    say "$1: as root, run: install -d -o $account -m 0700 '$2'"
    say "$1: $account must be able to enter every directory above it. For a network share, create it on the file server, for uid $(id -u)."
  } >&2
  return 1
}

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
  printf 'would write to %s at %s\n' disk /srv/redis-backup/redis/cache/home/pages
  require_version 1.1.1 openssl version && writable disk /srv/redis-backup/redis/cache/home/pages || failed=$((failed + 1))
  [ "$failed" = 0 ] || fail "$failed of 1 destinations would fail"
fi
would 'delete the expired sets, except in a destination that is immutable'

# --- 2. Snapshot all shards at once
# while_growing SECONDS FILE COMMAND…: ends the program once FILE has not grown for that time, or when this script has ended.
# A frozen server closes no connection, so a client would wait for ever, and a fixed limit would cut off a long transfer.
while_growing() {
  growing_status=0
  sh -c '
    script=$1 patience=$2 file=$3 size= still=0
    shift 3
    while sleep 1 && kill -0 $$; do
      before=$size
      size=$(wc -c <"$file")
      if [ "$size" = "$before" ]; then still=$((still + 1)); else still=0; fi
      if [ "$still" -ge "$patience" ] || ! kill -0 "$script"; then kill -KILL $$; fi
    done >/dev/null 2>&1 &
    exec "$@"
  ' sh "$$" "$@" || growing_status=$?
  [ "$growing_status" != 137 ] || echo "$3 made no progress for ${1}s, or was killed" >&2
  return "$growing_status"
}

dump() {
  while_growing 900 "$set_dir/shard-$1.rdb" redis-cli -e -h "$(field "$2" 2)" -p "$(field "$2" 3)" --user operator --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key --rdb "$set_dir/shard-$1.rdb" </dev/null >"$work/dump-$1" 2>&1 ||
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
  printf '{"cluster": "%s", "region": "%s", "taken": "%s", "shards": [' pages home "$taken"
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

# disk: a directory
upload_1() (
  set -eu
  BACKUP_PASSPHRASE=$BACKUP_1_BACKUP_PASSPHRASE
  export BACKUP_PASSPHRASE
  to=disk
  base=/srv/redis-backup/redis/cache/home/pages
  require_version 1.1.1 openssl version
  writable "$to" "$base"
  # Other stores may keep their backups below the same directories, so only the last one is private.
  (umask 022 && mkdir -p "$(dirname "$base")")
  object() {
    mkdir -p "$(dirname "$base/$2")"
    # Rename the file only when it is complete and on disk.
    cp "$1" "$base/$2.part"
    sync "$base/$2.part"
    mv "$base/$2.part" "$base/$2"
  }
  sets() { find "$base" -mindepth 1 -maxdepth 1 -type d -name '[0-9]*T[0-9]*Z' -exec basename {} \;; }
  whole() { [ -f "$base/$1/manifest.json" ]; }
  remove() { rm -rf "${base:?}/${1:?}"; }
  while read -r shard rest; do
    file="$set_dir/shard-$shard.rdb"
    openssl enc -aes-256-cbc -pbkdf2 -iter 600000 -salt -pass env:BACKUP_PASSPHRASE -in "$file" -out "$work/encrypted"
    object "$work/encrypted" "$taken/shard-$shard.rdb.enc"
  done <"$work/sources"
  object "$work/manifest.json" "$taken/manifest.json"
  say "$to: $taken is complete"
  # Delete old sets, but always keep the newest three complete ones (R-BK-05).
  sets | grep -E '^[0-9]{8}T[0-9]{6}Z$' | sort -r >"$work/sets"
  # The list must contain the new set. If it is empty, the listing failed and the pipe hid the error.
  [ -s "$work/sets" ] || say "$to: the old sets could not be listed; none is removed" >&2
  oldest=$(date -u -d "@$(($(date +%s) - 172800))" +%Y%m%dT%H%M%SZ)
  kept=0
  while read -r each; do
    if [ "$kept" -lt 3 ]; then
      if whole "$each"; then kept=$((kept + 1)); fi
    elif expr "$each" '<' "$oldest" >/dev/null; then
      say "$to: removes $each"
      remove "$each"
    fi
  done <"$work/sets"
)
# In `f || …` an error would not abort the function, and in the background it would outlive an interrupted script.
set +e
upload_1
uploaded=$?
set -e
if [ "$uploaded" != 0 ]; then
  echo 'disk: FAILED' >&2
  failed=$((failed + 1))
fi
[ "$failed" = 0 ] || fail "$failed of 1 destinations failed"
say "done: $taken, 1 destinations"
