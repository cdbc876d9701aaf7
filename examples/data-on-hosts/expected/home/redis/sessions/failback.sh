#!/bin/sh
# Restores the declared primaries (roles.md) of the Redis Cluster sessions in home, one shard at a time. No write is lost:
# CLUSTER FAILOVER pauses the old primary during the change (about 0.2 s, measured).
#
# Run it when a zone is back. Until then the primaries share too few zones, and the next failure may stop the cluster (R-RD-06).
#
#   failback.sh          performs the failback
#   failback.sh --plan   only shows what it would do; --dry-run does the same
#
# A shard whose declared primary is not reachable or not in sync is left as it is, and the exit status is 1.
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
plan=$dry_run
for argument; do
  case $argument in
  --plan) plan=yes ;;
  *) misused "unknown argument $argument" ;;
  esac
done

# The declared layout: name host port bus shard rank first-slot last-slot zone. Rank 0 is the primary.
layout() {
  printf '%s\n' 'redis-1 10.0.1.21 6379 16379 0 0 0 5460 zone-a'
  printf '%s\n' 'redis-2 10.0.2.21 6379 16379 1 0 5461 10921 zone-b'
  printf '%s\n' 'redis-3 10.0.3.21 6379 16379 2 0 10922 16383 zone-c'
  printf '%s\n' 'redis-5 10.0.2.22 6379 16379 0 1 0 5460 zone-b'
  printf '%s\n' 'redis-6 10.0.3.22 6379 16379 1 1 5461 10921 zone-c'
  printf '%s\n' 'redis-4 10.0.1.22 6379 16379 2 1 10922 16383 zone-a'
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
  timeout "$call_seconds" redis-cli --user operator --tls --cacert /etc/hagen/redis-tls/ca.crt --cert /etc/hagen/redis-tls/tls.crt --key /etc/hagen/redis-tls/tls.key "$@" || call_status=$?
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
    # A replica has no slots. Under Valkey, its line repeats the open slots of its primary.
    awk -v asked="$name" '
      { slots = "-" }
      $3 !~ /slave/ { for (i = 9; i <= NF; i++) slots = (i == 9 ? "" : slots ",") $i }
      { print asked, $1, $3, $4, slots }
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
  printf '%-6s %-24s %-14s %-9s %-9s %s\n' shard node zone declared now 'address and slots'
  while read -r name host port _ shard rank _ _ zone; do
    case $rank in 0) declared=primary ;; -) declared=no ;; *) declared=replica ;; esac
    now=$(awk -v name="$name" '$1 == name { print $3 }' "$work/state")
    held=$(awk -v name="$name" '$1 == name && $5 != "-" { print " " $5 }' "$work/state")
    printf '%-6s %-24s %-14s %-9s %-9s %s\n' "$shard" "$name" "$zone" "$declared" "$now" "$host:$port$held"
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

# discover all|any: like `look`, but first adds the undeclared nodes that respond to the layout. Such a node has the rank "-".
# Its shard is that of the declared nodes that have the same primary, or else "-".
discover() {
  cp "$work/declared" "$work/layout"
  look "$1" || return 1
  awk 'FILENAME ~ /state$/ { answered[$2] = 1; next }
    !($2 in answered) && $3 !~ /handshake|noaddr|fail(,|$)/ && !seen[$2]++ { print $1, $2 }
  ' "$work/state" "$work/views" >"$work/reported"
  while read -r reporter member_id; do add_member "$reporter" "$member_id"; done <"$work/reported"
  [ -n "$(departing)" ] || return 0

  look "$1" || return 1
  awk '{ group = ($3 == "primary" ? $2 : $4) }
    $7 != "-" { shard[group] = $6 }
    $7 == "-" && (group in shard) { $6 = shard[group] }
    { print }' "$work/state" >"$work/state.new"
  mv "$work/state.new" "$work/state"
  awk 'FNR == NR { shard[$1] = $6; next } $1 in shard { $5 = shard[$1] } { print }' "$work/state" "$work/layout" >"$work/layout.new"
  mv "$work/layout.new" "$work/layout"
}

# add_member REPORTER ID: adds a node that REPORTER knows. CLUSTER NODES gives its address as IP:PORT@BUS,HOSTNAME.
add_member() {
  on "$1" cluster nodes | awk -v id="$2" '$1 == id {
    split($2, names, ",")
    split(names[1], ports, "@")
    match(ports[1], /:[0-9]+$/)
    print (names[2] != "" ? names[2] : substr(ports[1], 1, RSTART - 1)), substr(ports[1], RSTART + 1), ports[2]
  }' >"$work/address"
  read -r host port bus <"$work/address" || return 0
  if grep -Fq " $host $port " "$work/layout"; then return 0; fi
  member=$(member_name "$host" "$port")
  [ -z "$(field "$member" 1)" ] || return 0
  say "$member $host $port $bus - - - - -" >>"$work/layout"
  # Another node may have got this address since.
  [ "$(on "$member" cluster myid 2>/dev/null)" = "$2" ] || drop_row "$work/layout" "$member"
}

# state_of NAME COLUMN: prints one value from the last `look`.
state_of() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/state"; }

# owner_of SHARD: prints the node that has the shard's slots, or that will get them.
owner_of() {
  awk -v shard="$1" '$6 == shard && $5 != "-" { owner = $1 } $6 == shard && $7 == 0 { declared = $1 }
    END { print (owner != "" ? owner : declared) }' "$work/state"
}

# has_open_slots: succeeds if a slot is on its way to another node. Redis shows such a slot in brackets.
has_open_slots() { awk '$5 ~ /\[/ { found = 1 } END { exit !found }' "$work/state"; }

# each_slot: reads lists such as 0-99,512, and prints one slot on each line.
each_slot() {
  tr , '\n' | awk -F- '/^[0-9]/ { for (slot = $1 + 0; slot <= $NF + 0; slot++) print slot }'
}


# in_sync NAME: succeeds if the node is in sync with its primary.
in_sync() {
  [ "$(info "$1" replication master_link_status)" = up ] || { echo "$1: no link to its primary" >&2; return 1; }
  [ "$(info "$1" replication master_sync_in_progress)" = 0 ] || { echo "$1: still syncing from its primary" >&2; return 1; }
  [ "$(info "$1" cluster cluster_state)" = ok ] || { echo "$1: cluster_state is not ok" >&2; return 1; }
}
is_primary() { [ "$(info "$1" replication role)" = master ]; }

# followed NAME SHARD: succeeds if all other responding nodes of the shard follow NAME.
followed() {
  id=$(on "$1" cluster myid)
  awk -v name="$1" -v shard="$2" '$5 == shard && $1 != name { print $1 }' "$work/layout" >"$work/others"
  while read -r other; do
    on "$other" cluster nodes >"$work/other" 2>/dev/null || continue
    awk -v id="$id" '$3 ~ /myself/ && $4 == id { found = 1 } END { exit !found }' "$work/other" || {
      echo "$other does not follow $1 yet" >&2
      return 1
    }
  done <"$work/others"
}

await_network
# The current primary of a shard may be a node that is no longer declared.
discover any 2>/dev/null
left=0
awk '$6 == 0 { print $1, $5 }' "$work/layout" >"$work/primaries"
while read -r name shard; do
  if ! role=$(info "$name" replication role 2>/dev/null) || [ -z "$role" ]; then
    say "shard $shard: $name does not answer; left as it is"
    left=$((left + 1))
    continue
  fi
  if [ "$role" = master ]; then
    slots=$(on "$name" cluster nodes | awk '$3 ~ /myself/ { print (NF > 8 ? $9 : "-") }')
    if [ -z "$slots" ]; then
      say "shard $shard: $name does not answer; left as it is"
      left=$((left + 1))
    elif [ "$slots" = - ]; then
      say "shard $shard: $name is a primary without slots: run bootstrap.sh first, or reshard.sh if the shard is new"
      left=$((left + 1))
    else
      say "shard $shard: $name is its primary, as declared"
    fi
    continue
  fi
  primary=$(on "$name" cluster nodes | awk '$3 ~ /myself/ { print $4 }')
  ours=no
  awk -v shard="$shard" '$5 == shard { print $1 }' "$work/layout" >"$work/mates"
  while read -r mate; do
    if mate_id=$(on "$mate" cluster myid 2>/dev/null) && [ "$mate_id" = "$primary" ]; then ours=yes; fi
  done <"$work/mates"
  if [ "$ours" = no ]; then
    say "shard $shard: $name follows a node of another shard or one that does not answer; left as it is"
    left=$((left + 1))
    continue
  fi
  say "shard $shard: $name takes over"
  say "  $name: cluster failover"
  [ "$plan" = no ] || continue
  (until_true "$name is not in sync" in_sync "$name") || {
    left=$((left + 1))
    continue
  }
  # A manual failover times out after five seconds (CLUSTER_MF_TIMEOUT). Retry, but never force it.
  done_=no
  for try in 1 2 3; do
    on "$name" cluster failover >"$work/reply" 2>&1 || say "  try $try: $(cat "$work/reply")"
    if (limit=8 && until_true "$name did not take over" is_primary "$name") 2>"$work/try"; then
      done_=yes
      break
    fi
  done
  if [ "$done_" = yes ]; then
    (until_true "not every replica follows $name" followed "$name" "$shard") || left=$((left + 1))
  else
    say "shard $shard: $(cat "$work/try")"
    left=$((left + 1))
  fi
done <"$work/primaries"

if [ "$left" -gt 0 ]; then fail "$left shards are not as declared"; fi
if [ "$plan" = yes ]; then exit 0; fi
say "all primaries are as declared"
