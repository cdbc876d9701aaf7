#!/bin/sh
# Restarts one node of Redis pages in home without losing an acknowledged write. Run it as root on that node's host.
#
#   restart.sh NODE              a primary first hands over to a replica; then NODE restarts and catches up
#   restart.sh --sentinel NAME   restarts a sentinel, with a quorum before and after
#   --dry-run                    checks, and says what it would do
#   --force                      also restarts a primary that has no replica: its keys are unavailable meanwhile,
#                                and it loses what is not on its disk
#
# A primary comes back as a replica; failback.sh restores the declared roles. Restart one node at a time.
# HAGEN_UNIT names another unit. HAGEN_WAIT is the longest wait for one step, in seconds (600).
# HAGEN_PASSWORD_FILE names the file with the operator's password.
# Exit status 1: failed. 2: wrong usage. 3: refused, and nothing was changed.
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
refuse() {
  printf '%s: refused: %s\n' "${0##*/}" "$*" >&2
  exit 3
}
self='' kind=node dry=no force=no unit=redis-pages.service
for argument in "$@"; do
  case $argument in
  --dry-run) dry=yes ;;
  --force) force=yes ;;
  --sentinel) kind=sentinel unit=redis-pages-sentinel.service ;;
  -*) misused "unknown option $argument" ;;
  *)
    [ -z "$self" ] || misused "name only one $kind"
    self=$argument
    ;;
  esac
done
[ -n "$self" ] || misused "name the $kind"
unit=${HAGEN_UNIT:-$unit}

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

names=$work/layout
if [ "$kind" = sentinel ]; then names=$work/sentinels; fi
declared() { cut -d ' ' -f 1 "$names" | grep -Fqx -- "$1"; }
declared "$self" || misused "roles.md has no $kind $self"

# not REASON: a check that does not hold, and why.
not() {
  echo "$*" >&2
  return 1
}
# about KEY: one line of INFO server of what is restarted.
about() {
  if [ "$kind" = sentinel ]; then
    watch "$self" info server | tr -d '\r' | awk -F: -v key="$1" '$1 == key { print $2 }'
    return
  fi
  info "$self" server "$1"
}

# healthy [NODE]: all sentinels name one primary and see a quorum, and every replica but NODE is in sync. Sets `owner`.
healthy() {
  discover all || return 1
  [ "$(awk '{ print $3, $4 }' "$work/named" | sort -u | wc -l)" -eq 1 ] || not "the sentinels name different primaries" || return 1
  owner=$(primary) || not "the sentinels name no node of roles.md" || return 1
  awk -v owner="$owner" -v host="$(field "$owner" 2)" -v port="$(field "$owner" 3)" -v spared="${1:-}" '
    $1 == owner && $2 != "primary" { print "the sentinels name " owner ", which is not a primary"; exit 1 }
    $1 != owner && ($3 != host || $4 != port) { print $1 " does not follow " owner; exit 1 }
    $1 != owner && $1 != spared && ($5 != "up" || $6 != 0) { print $1 " is not in sync"; exit 1 }' "$work/state" >&2 || return 1
  awk -v replicas="$(($(wc -l <"$work/layout") - 1))" -v others="$(($(wc -l <"$work/sentinels") - 1))" '
    $5 < replicas || $6 < others { print "sentinel " $1 " does not know all replicas and sentinels"; exit 1 }' "$work/named" >&2 || return 1
  while read -r name rest; do
    [ "$(seen "$name" flags)" = master ] || not "sentinel $name sees a failover, or no primary" || return 1
    watch "$name" sentinel ckquorum "$store" >"$work/reply" 2>&1 || not "sentinel $name: $(cat "$work/reply")" || return 1
  done <"$work/sentinels"
}
is_primary_now() { [ "$kind" = node ] && [ "$owner" = "$self" ]; }
replicas() { awk '$2 == "replica" { print $1 }' "$work/state"; }

# --- 1. Check. News of the previous restart takes a moment to reach everyone.
(
  if [ "$limit" -gt 10 ]; then limit=10; fi
  until_true '' healthy
) 2>/dev/null || true
healthy 2>"$work/why" || refuse "the store is not healthy: $(head -n 3 "$work/why")"
# On the wrong host, the same unit is another node, perhaps a primary. Cloned hosts can have equal process ids.
described=$(systemctl show --property=Description --value -- "$unit")
described=${described##* }
if [ "$described" != "$self" ] && declared "$described"; then refuse "$unit on this host runs $described, not $self"; fi
[ "$(systemctl show --property=MainPID --value -- "$unit")" = "$(about process_id)" ] || refuse "$unit on this host does not run $self"
[ "$dry" = yes ] || [ "$(id -u)" = 0 ] || refuse "run it as root"

target=''
if is_primary_now; then
  target=$(replicas | head -n 1)
  if [ -n "$target" ]; then
    say "$target takes over from $self"
  elif [ "$force" = no ]; then
    refuse "$self is a primary without a replica; --force restarts it anyway"
  fi
fi
if [ "$dry" = yes ]; then
  say "would run: systemctl restart $unit"
  exit 0
fi

if [ -n "$target" ]; then
asked=$(awk 'NR == 1 { print $1 }' "$work/sentinels")
in_sync() { [ "$(info "$target" replication master_link_status)" = up ]; }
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

on "$target" config set replica-priority "$before" >/dev/null
on "$self" client unpause >/dev/null
trap 'rm -rf "$work"' EXIT
  # NODE itself need not be in sync: an older Redis cannot read a full copy from a newer one.
  handed_over() { healthy "$self" && ! is_primary_now; }
  until_true "not every node follows $target; $self was not restarted" handed_over
fi

# --- Restart, and wait until the store could lose the next node
previous=$(about run_id)
say "systemctl restart $unit"
systemctl restart -- "$unit" || fail "$unit did not start: see journalctl -u $unit"
back() {
  now=$(about run_id)
  if [ -z "$now" ] || [ "$now" = "$previous" ]; then not "$self has not started anew" || return 1; fi
  healthy || return 1
  # After a full copy, the data is on disk only when the append-only file has been written again.
  [ "$kind" != node ] || [ "$(info "$self" persistence aof_rewrite_in_progress)$(info "$self" persistence aof_rewrite_scheduled)" = 00 ] ||
    not "$self still writes its append-only file"
}
until_true "$self is not back in sync" back
# Valkey always gives 7.2.4 as its version of Redis.
version=$(about valkey_version)
say "$self is back, with version ${version:-$(about redis_version)}"
