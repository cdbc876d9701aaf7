#!/bin/sh
# Makes the declared node (roles.md) the primary of Redis pages in home again, without losing a write that was acknowledged.
#
#   failback.sh          performs the failback
#   failback.sh --plan   only shows what it would do; --dry-run does the same
#
# Sentinel performs the failover. It chooses the replica with the lowest priority, so the script temporarily lowers that
# of the declared node. Writes pause on the old primary until it follows the new one (CLIENT PAUSE, about 2 s, at most 5000
# ms). Otherwise it would accept writes for about ten more seconds, and lose them. If a check fails, the script changes
# nothing and exits with 1.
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

target=$(awk '$6 == 0 { print $1 }' "$work/layout")

# --- 1. Check that all nodes and sentinels respond and agree; otherwise a failback is as risky as a failover
await_network
discover all || fail "not every node and sentinel answers; left as it is"
[ "$(awk '{ print $3, $4 }' "$work/named" | sort -u | wc -l)" -eq 1 ] || fail "the sentinels name different primaries; left as it is"
owner=$(primary) || fail "the sentinels name no node of roles.md; left as it is"
[ "$(info "$owner" replication role)" = master ] || fail "the sentinels name $owner, but it is not a primary yet; left as it is"
if [ "$owner" = "$target" ]; then
  say "$target is the primary, as declared"
  exit 0
fi
asked=$(awk 'NR == 1 { print $1 }' "$work/sentinels")
# The sentinel of a new pod has no quorum until the others reach it.
until_true "sentinel $asked sees no quorum; left as it is" watch "$asked" sentinel ckquorum "$store" >/dev/null

# in_sync: succeeds if the declared node replicates from the primary and has finished syncing.
in_sync() {
  [ "$(info "$target" replication master_host):$(info "$target" replication master_port)" = "$(field "$owner" 2):$(field "$owner" 3)" ] || { echo "$target does not follow $owner" >&2; return 1; }
  [ "$(info "$target" replication master_link_status)" = up ] || { echo "$target: no link to its primary" >&2; return 1; }
  [ "$(info "$target" replication master_sync_in_progress)" = 0 ] || { echo "$target: still syncing from its primary" >&2; return 1; }
}
until_true "$target is not in sync" in_sync
say "$target takes over from $owner"
say "  $asked: sentinel failover $store"
if [ "$plan" = yes ]; then exit 0; fi

# --- 2. Give the target the lowest priority, so that Sentinel chooses it
before=$(on "$target" config get replica-priority | tail -n 1)
[ -n "$before" ] || fail "cannot read the priority of $target; left as it is"
paused=no
restore() {
  on "$target" config set replica-priority "$before" >/dev/null 2>&1 || true
  if [ "$paused" = yes ]; then on "$owner" client unpause >/dev/null 2>&1 || true; fi
  rm -rf "$work"
}
trap restore EXIT
on "$target" config set replica-priority 1 >/dev/null
preferred() {
  watch "$asked" sentinel replicas "$store" | tr -d '\r' | awk -v host="$(field "$target" 2)" -v port="$(field "$target" 3)" '
    NR % 2 { key = $0; next } key == "ip" { ip = $0 } key == "port" { number = $0 }
    key == "slave-priority" && ip == host && number == port && $0 == 1 { found = 1 } END { exit !found }' ||
    { echo "sentinel $asked has not seen the priority of $target (it asks every ten seconds)" >&2; return 1; }
}
until_true "$target is not preferred" preferred
in_sync || fail "$target fell behind; left as it is"

# --- 3. Pause writes until the target has caught up and is promoted
on "$owner" client pause 5000 write >/dev/null
paused=yes
level() { [ "$(info "$owner" replication master_repl_offset)" -le "$(info "$target" replication slave_repl_offset)" ]; }
tries=0
until level; do
  tries=$((tries + 1))
  [ "$tries" -lt 20 ] || fail "$target does not catch up; left as it is"
  sleep 0.1
done
watch "$asked" sentinel failover "$store" >"$work/reply" 2>&1 || fail "$asked answered: $(cat "$work/reply"); left as it is"
is_primary() { [ "$(info "$target" replication role)" = master ]; }
tries=0
until is_primary; do
  tries=$((tries + 1))
  # The sentinels abort a stalled failover by themselves.
  [ "$tries" -lt 300 ] || fail "$target was not promoted"
  # Renew the pause until the promotion is done.
  [ $((tries % 10)) -ne 0 ] || on "$owner" client pause 5000 write >/dev/null 2>&1 || true
  sleep 0.1
done
on "$owner" replicaof "$(field "$target" 2)" "$(field "$target" 3)" >/dev/null
on "$owner" client kill type normal skipme yes >/dev/null || true

# --- 4. Wait until all nodes follow the new primary
followed() {
  look all || return 1
  [ "$(primary)" = "$target" ] || { echo "the sentinels do not name $target yet" >&2; return 1; }
  [ "$(awk '{ print $3, $4 }' "$work/named" | sort -u | wc -l)" -eq 1 ] || { echo "not every sentinel names $target yet" >&2; return 1; }
  awk -v owner="$target" -v host="$(field "$target" 2)" -v port="$(field "$target" 3)" '
    $1 != owner && ($2 == "primary" || $3 != host || $4 != port || $5 != "up" || $6 != 0) { print $1 " does not follow " owner " yet"; exit 1 }' "$work/state" >&2
}
until_true "not every node follows $target" followed
say "$target is the primary, as declared"
