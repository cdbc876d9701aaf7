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
  timeout 10 redis-cli -e -h "$(field "$at" 2)" -p "$(field "$at" 3)" --user operator --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key "$@" </dev/null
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
  timeout 10 redis-cli -e -h "$(awk -v name="$at" '$1 == name { print $2 }' "$work/sentinels")" -p "$(awk -v name="$at" '$1 == name { print $3 }' "$work/sentinels")" --user operator --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key "$@" </dev/null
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
