#!/bin/sh
# Puts a snapshot into the EMPTY data directory of the node that will start as the primary of Redis pages in home. Use it
# after every copy is lost, or to test a backup. Run it on that node's host, before any node has started.
#
#   restore.sh NODE SNAPSHOT       SNAPSHOT: shard-0.rdb of a set, with its manifest.json next to it; decrypt it first if needed
#   --dry-run                      makes the same checks, says what it would do, and changes nothing
#
# It refuses (exit 3) if the sentinels name another node or know replicas, or if the directory holds data. Afterwards, start the
# units of the nodes. The others copy from this one.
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

for argument; do
  case $argument in -*) misused "unknown argument $argument" ;; esac
done
[ $# -eq 2 ] || misused 'expected a node and a snapshot'
node=$1
snapshot=$2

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

refuse() {
  printf 'refused: %s\n' "$*" >&2
  exit 3
}
data=
account=redis
case $node in
redis-1) data=/var/lib/redis ;;
redis-2) data=/var/lib/redis ;;
redis-3) data=/var/lib/redis ;;
*) fail "there is no node $node (roles.md)" ;;
esac
# backup.sh wrote a manifest next to the snapshot.
manifest=$(dirname -- "$snapshot")/manifest.json
[ -r "$snapshot" ] || fail "$snapshot cannot be read"
[ -r "$manifest" ] || refuse "there is no manifest.json beside $snapshot: the backup is incomplete"
told=$(sed -n 's/.*"file": "shard-0.rdb".*"sha256": "\([0-9a-f]*\)".*/\1/p' "$manifest")
[ "$(sha256sum <"$snapshot" | cut -d ' ' -f 1)" = "$told" ] || refuse "$snapshot does not match the manifest (sha256); if it is encrypted, decrypt it first"
snapshot "$snapshot" || fail "$node could not load $snapshot: $why"
[ -d "$data" ] || fail "there is no directory $data on this host"

look any 2>/dev/null || true
[ ! -s "$work/state" ] || refuse "$(awk 'NR == 1 { print $1 }' "$work/state") is running: stop every node first"
[ "$(wc -l <"$work/named")" -ge 2 ] || fail "fewer than 2 sentinels answer: start them first"
owner=$(primary) || refuse "the sentinels name no node of roles.md"
[ "$owner" = "$node" ] || refuse "the sentinels name $owner: restore on its host"
known=$(awk '$5 > most { most = $5 } END { print most + 0 }' "$work/named")
[ "$known" = 0 ] || refuse "the sentinels know $known replicas, whose data would be overwritten: run bootstrap.sh --forget-lost (README.md)"
for file in "$data/redis-state.conf" "$data/dump.rdb" "$data/appendonlydir"; do
  [ ! -e "$file" ] || refuse "$file exists: move it away first"
done
would "copy $snapshot into $data, for $node to load when it starts"
# Use the snapshot as the base of the append-only file, because Redis then ignores dump.rdb.
mkdir "$data/appendonlydir"
cp "$snapshot" "$data/appendonlydir/appendonly.aof.1.base.rdb"
echo "file appendonly.aof.1.base.rdb seq 1 type b" >"$data/appendonlydir/appendonly.aof.manifest"
if [ "$(id -u)" = 0 ]; then chown -R "$account" "$data/appendonlydir"; fi
say "$node holds the snapshot: start its unit, then the others; run bootstrap.sh to confirm that all is as declared"
