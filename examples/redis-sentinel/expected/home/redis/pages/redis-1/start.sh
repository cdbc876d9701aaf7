#!/bin/sh
# Starts Redis node redis-1 of pages in its CURRENT role. The role comes from the sentinels, not from redis.conf, so a
# restart or a new copy of that file does not undo a failover.
#
#   start.sh [--NAME VALUE]…   the options go to redis-server; its systemd unit calls this
#   --dry-run                  asks the sentinels, says in which role the node would start, and changes nothing
#
# The role is stored in /var/lib/redis/redis-state.conf, which includes redis.conf. Redis rewrites it when Sentinel changes the role. This script
# regenerates it, so nothing else in it survives a start. Without that file (first start or lost disk), the node starts
# only when a majority of the sentinels responds, or all of them if this Redis is new. It never starts as an empty primary of
# replicas that hold data, because it would wipe them (R-RD-23).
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

# Only redis-server knows its options, but each has the form --NAME VALUE. Refuse anything else before the state is rewritten.
open=
for argument; do
  case $open:$argument in
  :--?*) open=$argument ;;
  ?*:--?*) break ;;
  *) open= ;;
  esac
done
[ -z "$open" ] || misused "unknown argument $open: options of redis-server have the form --NAME VALUE"
case ${1---none} in --?*) ;; *) misused "unknown argument $1" ;; esac

state=/var/lib/redis/redis-state.conf
self='10.0.1.41 6379'
REDISCLI_AUTH=$(cat /etc/redis/replica-password)
export REDISCLI_AUTH

# Prints each sentinel's view: epoch host port known-replicas. A new sentinel that reached no other at its start names the declared
# primary, and knows no replica. So a sentinel that knows replicas counts half an epoch more.
asked() {
  while read -r host port; do
    timeout 3 redis-cli -h "$host" -p "$port" --user replica --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key sentinel master pages </dev/null 2>/dev/null | tr -d '\r' | awk '
      NR % 2 { key = $0; next } { value[key] = $0 }
      END { if (value["ip"] != "") print value["config-epoch"] (value["num-slaves"] > 0 ? ".5" : ""), value["ip"], value["port"], value["num-slaves"] + 0 }'
  done <<SENTINELS
10.0.1.41 26379
10.0.2.41 26379
10.0.3.41 26379
SENTINELS
}

# consult_sentinels: sets `primary`, `replicas` and `epoch`. Fails while the primary is unknown, and puts the reason in `why`.
consult_sentinels() {
  said=$(asked)
  answered=$(printf '%s\n' "$said" | awk 'NF { count++ } END { print count + 0 }')
  # Trust the sentinel with the latest failover. Assume that replicas exist if any sentinel knows one.
  latest=$(printf '%s\n' "$said" | sort -n | tail -n 1)
  epoch=${latest%% *}
  primary=$(echo "$latest" | cut -d ' ' -f 2,3)
  replicas=$(printf '%s\n' "$said" | awk '$4 > most { most = $4 } END { print most + 0 }')
  why="$answered of 3 sentinels answer"
  if [ "$answered" -lt 2 ]; then
    why="$why, 2 are needed to know the primary"
    return 1
  fi
  # Sentinels that have seen neither a replica nor a failover only repeat the blueprint. They may be new, or have lost their
  # disks, while a sentinel that does not answer knows another primary.
  if [ "$epoch" = 0 ] && [ "$answered" -lt 3 ]; then
    why="$why, but none of them has seen this Redis run, so all are needed to know the primary"
    return 1
  fi
}

# The node's own last role is better evidence than sentinels that only repeat the blueprint.
knows_better() {
  [ "$epoch" = 0 ] && [ -s "$state" ] || return 1
  why='no sentinel has seen this Redis run'
}

if consult_sentinels && ! knows_better; then
  if [ "$primary" = "$self" ] && [ ! -s "$state" ] && [ "$replicas" -gt 0 ]; then
    echo "start.sh: this node is the primary and has no data, but there are replicas: it waits until one of them has taken over" >&2
    exit 1
  fi
elif [ -s "$state" ]; then
  # Keep the last role. The sentinels correct it when they return.
  primary=$(awk '$1 == "replicaof" || $1 == "slaveof" { gsub(/"/, ""); found = $2 " " $3 } END { print found }' "$state")
  [ -n "$primary" ] || primary=$self
  echo "start.sh: $why: starting in the last known role, with the primary $primary" >&2
else
  echo "start.sh: no data, and $why" >&2
  exit 1
fi

role="a replica of $primary"
[ "$primary" != "$self" ] || role='the primary'
would "write $state, and start redis-server as $role"

# remove_temporary_files DATA: Redis never removes the files of a snapshot, a rewrite or a sync during which it was killed. Each
# can be as large as the data.
remove_temporary_files() {
  for leftover in "$1"/temp-*.rdb "$1"/temp-rewriteaof-*.aof "$1"/appendonlydir/temp-*; do
    [ -f "$leftover" ] || continue
    rm -f "$leftover" && echo "${0##*/}: removed the unfinished file $leftover"
  done
}

# keep_copy DATA FILE: copies an append-only file before its repair.
keep_copy() {
  copy=$1/damaged-$(date -u +%Y%m%dT%H%M%SZ)-${2##*/}
  if ! cp "$2" "$copy" || ! sync "$copy"; then
    rm -f "$copy"
    echo "${0##*/}: cannot keep a copy of $2, so it is not repaired; check the free space" >&2
    return 1
  fi
  echo "${0##*/}: kept the damaged file as $copy"
}

# written_length FILE: prints the length of a file without the zeros at its end. It reads blocks of 64 KiB from the end.
written_length() {
  block=$((($(wc -c <"$1") - 1) / 65536))
  while :; do
    # A block that cannot be read must not count as zeros.
    written=$(dd if="$1" bs=65536 skip="$block" count=1 2>/dev/null | od -A n -v -t u1 | awk '
      { for (i = 1; i <= NF; i++) if ($i != 0) last = count + i; count += NF }
      END { print last + 0; exit !count }') || return 1
    if [ "$written" -gt 0 ] || [ "$block" = 0 ]; then break; fi
    block=$((block - 1))
  done
  echo $((block * 65536 + written))
}

# cut_zeros DATA FILE: after a power loss, the file can end in zeros where the last writes never reached the disk. A command ends
# in a line feed, so these zeros belong to no complete one. Redis itself drops an incomplete last command, and still refuses
# any other damage.
cut_zeros() {
  [ "$(tail -c 1 "$2" | od -A n -t u1 | tr -d ' ')" = 0 ] || return 0
  length=$(written_length "$2") && keep_copy "$1" "$2" || return 1
  echo "${0##*/}: cutting $(($(wc -c <"$2") - length)) zeros off the end of $2"
  truncate -s "$length" "$2"
}

# cut_at_damage DATA FILE: drops the first damaged command, and all that follow. Only a person asks for this (primary-lost.md).
cut_at_damage() {
  checker=$(command -v valkey-check-aof) || checker=redis-check-aof
  keep_copy "$1" "$2" && echo y | "$checker" --fix "$2"
}

# prepare_data DATA: call it only while no server uses the directory. If a step fails, Redis says what is wrong with its files.
prepare_data() {
  remove_temporary_files "$1" || true
  # The request is for this start only: later damage needs a new decision.
  repair=cut_zeros
  if [ -e "$1/cut-at-damage" ] && rm -f "$1/cut-at-damage"; then repair=cut_at_damage; fi

  # Redis appends only to the last incremental file in its manifest.
  manifest=$1/appendonlydir/appendonly.aof.manifest
  [ -r "$manifest" ] || return 0
  newest=$(awk '$1 == "file" && / type i/ { name = $2 } END { print name }' "$manifest")
  [ -f "$1/appendonlydir/$newest" ] || return 0
  "$repair" "$1" "$1/appendonlydir/$newest" || true
}
prepare_data "${state%/*}"

{
  echo "# Generated by start.sh at every start, rewritten by Redis when Sentinel changes the role. Do not edit."
  printf 'include %s\n' /etc/redis/redis.conf
  if [ "$primary" != "$self" ]; then echo "replicaof $primary"; fi
} >"$state.new"
mv "$state.new" "$state"
# The server does not need this password.
unset REDISCLI_AUTH
exec redis-server "$state" "$@"
