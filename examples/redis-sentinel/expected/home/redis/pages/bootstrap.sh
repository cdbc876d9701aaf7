#!/bin/sh
# Checks that Redis pages in home is as declared (roles.md), and updates the settings of the running sentinels. It
# assigns no roles: each node gets its role from the sentinels (start.sh).
#
#   bootstrap.sh          applies the changes and prints each command
#   bootstrap.sh --plan   only prints the commands; --dry-run does the same
#   bootstrap.sh --forget-lost [--plan]
#                         the same, after EVERY copy is lost and no node runs: the sentinels forget their replicas, so that their
#                         primary can start empty. THIS ABANDONS ALL DATA IN REDIS. To restore a snapshot, run restore.sh next
#                         (README.md).
#
# You can run it again at any time. It never changes a role or deletes a key. It changes nothing if the running set differs from
# the declared one (exit 3) or does not respond (exit 1).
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
forget=no
for option in "$@"; do
  case $option in
  --plan) plan=yes ;;
  --forget-lost) forget=yes ;;
  *) misused "unknown argument $option" ;;
  esac
done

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

refused=no
refuse() {
  printf 'refused: %s\n' "$*" >&2
  refused=yes
}
stop_if_refused() {
  [ "$refused" = yes ] || return 0
  echo "Nothing was changed." >&2
  exit 3
}

# change SENTINEL COMMAND…: shows a command, and runs it unless this is a plan.
changes=0
change() {
  changes=$((changes + 1))
  say "  $1: $(shift && echo "$*")"
  if [ "$plan" = no ]; then watch "$@" >"$work/reply" || fail "$1 answered: $(cat "$work/reply")"; fi
}

answers() { [ "$(on "$1" ping 2>/dev/null)" = PONG ] || { echo "$1 at $(field "$1" 2):$(field "$1" 3) does not answer"; return 1; } >&2; }
watches() { [ "$(watch "$1" ping 2>/dev/null)" = PONG ] || { echo "sentinel $1 does not answer"; return 1; } >&2; }

# --- 1. Check that every sentinel responds and monitors a declared node
while read -r name rest; do
  until_true "sentinel $name does not answer" watches "$name"
done <"$work/sentinels"
# A node that has left the blueprint may still be the primary.
discover any 2>/dev/null
while read -r name rest; do
  host=$(seen "$name" ip)
  port=$(seen "$name" port)
  if [ -z "$host" ]; then
    refuse "sentinel $name does not watch $store"
  elif [ -z "$(called "$host" "$port")" ]; then
    refuse "sentinel $name watches $host:$port, which is not declared"
  fi
done <"$work/sentinels"
stop_if_refused

# listens NAME: any response counts, even from a node that is loading its data, or refuses the login or the certificate.
listens() {
  timeout 10 redis-cli -h "$(field "$1" 2)" -p "$(field "$1" 3)" --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key ping </dev/null >"$work/reply" 2>&1 ||
    grep -q -e SSL -e '^Error' "$work/reply"
}

# reaches_a_node SENTINEL: a node that this host cannot reach may still run, so the sentinels must have lost it too.
reaches_a_node() {
  for kind in master replicas; do
    watch "$1" sentinel "$kind" "$store" || fail "sentinel $1 stopped answering"
  done >"$work/view"
  awk 'previous == "flags" && !/s_down|disconnected/ { found = 1 } { previous = $0 } END { exit !found }' "$work/view"
}

if [ "$forget" = yes ]; then
  while read -r name rest; do
    if listens "$name"; then refuse "$name answers: a copy still exists; recover it with a failover instead"; fi
  done <"$work/layout"
  while read -r name rest; do
    if reaches_a_node "$name"; then refuse "sentinel $name still reaches a node, so a copy may exist"; fi
  done <"$work/sentinels"
  stop_if_refused
  while read -r name rest; do change "$name" sentinel reset "$store"; done <"$work/sentinels"
  if [ "$plan" = yes ]; then say "plan: $changes commands; nothing was changed"; else say "the sentinels have forgotten the replicas: start the nodes, or run restore.sh first"; fi
  exit 0
fi

# A new sentinel that reached no other at its start watches the declared primary. If that node is not the primary and there
# has never been a failover, nothing else corrects it.
if owner=$(primary) && grep -q "^$owner primary " "$work/state"; then
  awk -v host="$(field "$owner" 2)" -v port="$(field "$owner" 3)" '
    $3 == host && $4 == port { replicas += $5; next }
    $2 == 0 && $5 == 0 { misled = misled $1 "\n" }
    END { if (replicas > 0) printf "%s", misled }' "$work/named" >"$work/misled"
  while read -r name; do
    change "$name" sentinel remove "$store"
    change "$name" sentinel monitor "$store" "$(field "$owner" 2)" "$(field "$owner" 3)" 2
    [ "$plan" = no ] || continue
    # Its supervisor starts it again, with the login and the settings of sentinel.conf.
    watch "$name" shutdown >/dev/null 2>&1 || true
    until_true "sentinel $name has not restarted" watches "$name"
  done <"$work/misled"
  if [ "$plan" = yes ] && [ -s "$work/misled" ]; then
    say 'plan: these sentinels would restart, and the other checks would follow; nothing was changed'
    exit 0
  fi
fi

# --- 2. Check that every node responds and belongs to this set
while read -r name rest; do
  until_true "$name does not answer" answers "$name"
done <"$work/declared"
agreed() {
  discover all || return 1
  [ "$(awk '{ print $3, $4 }' "$work/named" | sort -u | wc -l)" -eq 1 ] || { echo "the sentinels name different primaries" >&2; return 1; }
}
until_true "the sentinels do not agree" agreed
owner=$(primary) || fail "the sentinels name no node"
while read -r name role host port rest; do
  if [ "$role" = primary ] && [ "$name" != "$owner" ]; then
    # Sentinel demotes a node that it knows as a replica. A node that it does not know holds unrelated data.
    watch "$(awk 'NR == 1 { print $1 }' "$work/sentinels")" sentinel replicas "$store" | tr -d '\r' >"$work/replicas"
    if ! awk -v host="$(field "$name" 2)" -v port="$(field "$name" 3)" '
      NR % 2 { key = $0; next } key == "ip" { ip = $0 } key == "port" && ip == host && $0 == port { found = 1 } END { exit !found }' "$work/replicas"; then
      keys=$(on "$name" dbsize) || fail "$name stopped answering"
      refuse "$name is a separate primary with $keys keys, not a replica of $owner"
    fi
  elif [ "$role" = replica ] && [ -z "$(called "$host" "$port")" ]; then
    refuse "$name follows $host:$port, which is not declared"
  fi
done <"$work/state"
if [ "$refused" = yes ]; then table >&2; fi
stop_if_refused

# --- 3. Update the settings of the sentinels
setting() {
  now=$(seen "$1" "$2")
  [ "$now" = "$3" ] || change "$1" sentinel set "$store" "$2" "$3"
}
while read -r name rest; do
  # The sentinel of a new pod sets its quorum by itself, once the others reach it (sentinel-start.sh).
  [ "$(seen "$name" quorum)" = 1000 ] || setting "$name" quorum 2
  setting "$name" down-after-milliseconds 5000
  setting "$name" failover-timeout 10000
  setting "$name" parallel-syncs 1
  known=$(seen "$name" num-slaves)
  others=$(seen "$name" num-other-sentinels)
  if [ "$known" -gt $(($(wc -l <"$work/layout") - 1)) ] || [ "$others" -gt $(($(wc -l <"$work/sentinels") - 1)) ]; then
    say "note: $name remembers nodes or sentinels that are not declared; to remove them, run reshard.sh (on Kubernetes, roll.sh)"
  fi
done <"$work/sentinels"
summary='all is as declared'
if [ -n "$(departing)$(departing_sentinels)" ]; then
  summary='every declared node has joined'
  say 'unfinished: undeclared nodes or sentinels still run; run reshard.sh (on Kubernetes, roll.sh)'
fi
if [ "$plan" = yes ]; then
  if [ "$changes" = 0 ]; then say "nothing to do"; else say "plan: $changes commands; nothing was changed"; fi
  exit 0
fi

# --- 4. Wait until there is one primary, every replica is in sync, and every sentinel sees a quorum and its peers
works() {
  discover all || return 1
  owner=$(primary) || return 1
  awk -v owner="$owner" -v host="$(field "$owner" 2)" -v port="$(field "$owner" 3)" '
    $1 == owner && $2 != "primary" { print owner " is not the primary yet"; exit 1 }
    $1 != owner && ($2 == "primary" || $3 != host || $4 != port) { print $1 " does not follow " owner; exit 1 }
    $1 != owner && ($5 != "up" || $6 != 0) { print $1 " has no link to " owner " or is still syncing"; exit 1 }' "$work/state" >&2 || return 1
  while read -r name _ host port known others; do
    [ "$(called "$host" "$port")" = "$owner" ] || { echo "sentinel $name does not name $owner" >&2; return 1; }
    [ "$known" -ge $(($(wc -l <"$work/layout") - 1)) ] || { echo "sentinel $name knows $known replicas" >&2; return 1; }
    [ "$others" -ge $(($(wc -l <"$work/sentinels") - 1)) ] || { echo "sentinel $name knows $others other sentinels" >&2; return 1; }
    watch "$name" sentinel ckquorum "$store" >"$work/quorum" 2>&1 || { echo "sentinel $name: $(cat "$work/quorum")" >&2; return 1; }
  done <"$work/named"
}
until_true "Redis is not healthy yet" works
table
if [ "$changes" = 0 ]; then say "nothing to do: $summary"; else say "done: $changes commands"; fi
if [ "$(field "$owner" 6)" != 0 ]; then say "note: $owner is the primary since a failover; failback.sh restores the declared one"; fi
