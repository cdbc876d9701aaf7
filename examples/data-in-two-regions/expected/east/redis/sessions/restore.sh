#!/bin/sh
# Restores the snapshot of one shard of the Redis Cluster sessions in east into its primary, and waits until the replicas have copied it.
#
#   restore.sh NODE SET           SET is a directory with manifest.json and the files that it names, decrypted
#   restore.sh --check NODE SET   only checks whether the restore is possible
#   restore.sh --over NODE SET    replaces the keys that the node holds; only the files moved aside remain
#   restore.sh --finish NODE SET  finishes a run that ended when it stopped the node (in its container)
#   --dry-run                     with any of these: makes the same checks, says what it would do, and changes nothing
#
# Stop traffic from the services. Run it on the host or in the pod of NODE while the node and the cluster run, one shard at a
# time. It stops the node, and the supervisor restarts it. Meanwhile failover is blocked, because an empty replica that took over
# would empty the shard again. Old files are moved aside, never deleted.
# Exit status 0: the shard has the keys of the snapshot. 1: failed. 2: wrong usage. 3: refused, nothing was changed.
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

mode=
case ${1:-} in
--check | --over | --finish)
  mode=$1
  shift
  ;;
esac
for argument; do
  case $argument in -*) misused "unknown argument $argument" ;; esac
done
[ $# -eq 2 ] || misused 'expected a node and a set'
node=$1
set_dir=$2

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

refuse() {
  printf '%s: refused: %s\n' "${0##*/}" "$*" >&2
  exit 3
}

# --- 1. Check the snapshot
[ -n "$(field "$node" 1)" ] || refuse "$node is not a node of this cluster (roles.md)"
shard=$(field "$node" 5)
[ -r "$set_dir/manifest.json" ] || refuse "$set_dir has no manifest.json: the backup is incomplete"
# One line for each shard, as backup.sh writes it.
line=$(grep "^ *{\"shard\": $shard," "$set_dir/manifest.json") || refuse "the manifest has no shard $shard"
told() { printf '%s\n' "$line" | sed -n "s/.*\"$1\": \"\{0,1\}\([^\",}]*\).*/\1/p"; }
file="$set_dir/$(told file)"
[ -r "$file" ] || refuse "$file is missing; if it is encrypted, first decrypt it with the settings in backup.sh"
[ "$(sha256sum "$file" | cut -d ' ' -f 1)" = "$(told sha256)" ] || refuse "$file does not match the manifest (sha256)"
# Check before stopping the node, because it cannot restart with a file that it cannot load.
snapshot "$file" || refuse "$node could not load $file: $why"

awk -v node="$node" -v shard="$shard" '$5 == shard && $1 != node { print $1 }' "$work/layout" >"$work/replicas"
hold() {
  missed=0
  while read -r replica; do
    on "$replica" config set cluster-replica-no-failover "$1" >/dev/null || {
      say "$replica: cluster-replica-no-failover $1 could not be set" >&2
      missed=1
    }
  done <"$work/replicas"
  return "$missed"
}
# Once the node is stopped, keep failover blocked even on an error: an empty replica that took over would wipe the data.
release=no
at_exit() {
  if [ "$release" = yes ]; then hold no || true; fi
  rm -rf "$work"
}
trap at_exit EXIT
run_id=none
# run_id identifies the process whose files were swapped. While it is unchanged, the node has not restarted and has its old keys.
begun() {
  data=$(on "$node" config get dir | sed -n 2p)
  [ -n "$data" ] || { echo "$node does not answer" >&2; return 1; }
}
finish() {
  say "failover is blocked until this succeeds; if it fails, run restore.sh --finish $node $set_dir"
  until_true "$node has not restarted with the snapshot" loaded
  [ "$(info "$node" replication role)" = master ] || fail "$node came back as a replica: another node has taken over; its old files are beside its data"
  say "shard $shard: $(on "$node" dbsize) keys"
  until_true 'the replicas have not copied the snapshot' copied
  release=yes
  rm -f "$data/restore.run"
  say "done: shard $shard"
}
loaded() {
  now=$(info "$node" server run_id) && [ -n "$now" ] && [ "$now" != "$run_id" ] && [ "$(info "$node" persistence loading)" = 0 ]
}
copied() {
  [ "$(info "$node" cluster cluster_state)" = ok ] || { echo "cluster_state of $node is not ok yet" >&2; return 1; }
  while read -r replica; do
    if [ "$(info "$replica" replication master_link_status)" != up ] || [ "$(on "$replica" dbsize)" != "$(on "$node" dbsize)" ]; then
      echo "$replica has not copied it yet" >&2
      return 1
    fi
  done <"$work/replicas"
}
if [ "$mode" = --finish ]; then
  until_true "$node does not answer" begun
  run_id=$(cat "$data/restore.run" 2>/dev/null) || refuse "nothing was begun in $data here, or it has already finished: run this where the data of $node is stored"
  [ "$(info "$node" server run_id)" != "$run_id" ] || refuse "$node still runs as before: it was not stopped, and holds its old keys. Start again: restore.sh --over $node $set_dir"
  would "wait until $node has loaded the snapshot and its replicas have copied it" 'allow failover again'
  finish
  exit 0
fi

# --- 2. Check the target node
role=$(info "$node" replication role) || refuse "$node does not answer"
[ "$role" = master ] || refuse "$node is a replica now; restore into the primary of its shard, or run failback.sh first"
slots=$(on "$node" cluster nodes | awk '$3 ~ /myself/ { for (i = 9; i <= NF; i++) printf "%s%s", (i == 9 ? "" : ","), $i }')
[ "$slots" = "$(told slots)" ] || refuse "$node holds the slots $slots, the snapshot those of $(told slots): run bootstrap.sh first"
keys=$(on "$node" dbsize)
[ "$keys" = 0 ] || [ "$mode" = --over ] || refuse "$node holds $keys keys; use --over to replace them"
data=$(on "$node" config get dir | sed -n 2p)
[ -w "$data/." ] || refuse "$data cannot be written here: run this where the data of $node is stored"
[ "$(sed -n 's/^\([0-9a-f]*\) [^ ]* [^ ]*myself.*/\1/p' "$data/nodes.conf" 2>/dev/null)" = "$(on "$node" cluster myid)" ] ||
  refuse "$data is not the directory of $node: run this where its data is stored"
while read -r replica; do
  on "$replica" ping >/dev/null 2>&1 || refuse "$replica does not answer: it could take over, empty, when it comes back"
done <"$work/replicas"
say "shard $shard: $(told bytes) bytes of $(told node), into $node ($data)"
would 'block failover' "move the files in $data aside, with their $keys keys, and install the snapshot" "stop $node, so that it starts with the snapshot"
[ "$mode" != --check ] || exit 0

# --- 3. Block failover
release=yes
hold yes || refuse 'cannot block failover on every replica; nothing was changed'

# --- 4. Install the files before the node stops
stamp=$(date -u +%Y%m%dT%H%M%SZ)
run_id=$(info "$node" server run_id)
printf '%s\n' "$run_id" >"$data/restore.run"
# Use the snapshot as the base of the append-only file, because Redis then ignores dump.rdb.
rm -rf "$data/appendonlydir.new"
mkdir "$data/appendonlydir.new"
cp "$file" "$data/appendonlydir.new/appendonly.aof.1.base.rdb"
echo 'file appendonly.aof.1.base.rdb seq 1 type b' >"$data/appendonlydir.new/appendonly.aof.manifest"
[ "$(id -u)" != 0 ] || chown -R --reference="$data" "$data/appendonlydir.new"
[ ! -d "$data/appendonlydir" ] || mv "$data/appendonlydir" "$data/appendonlydir.$stamp"
mv "$data/appendonlydir.new" "$data/appendonlydir"
sync
release=no
on "$node" shutdown nosave >"$work/said" 2>&1 || true
if [ "$(info "$node" server run_id 2>/dev/null)" = "$run_id" ]; then
  mv "$data/appendonlydir" "$data/appendonlydir.new"
  [ ! -d "$data/appendonlydir.$stamp" ] || mv "$data/appendonlydir.$stamp" "$data/appendonlydir"
  rm -f "$data/restore.run"
  release=yes
  fail "$node does not stop ($(cat "$work/said")); its files are as they were"
fi
say "$node is stopped; waiting for its supervisor, or you, to start it again"
finish
say "the previous files: $data/*.$stamp"
