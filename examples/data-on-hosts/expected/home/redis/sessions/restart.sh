#!/bin/sh
# Restarts one node of Redis sessions in home without losing an acknowledged write. Run it as root on that node's host.
#
#   restart.sh NODE              a primary first hands over to a replica; then NODE restarts and catches up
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
self='' kind=node dry=no force=no unit=redis-sessions.service
for argument in "$@"; do
  case $argument in
  --dry-run) dry=yes ;;
  --force) force=yes ;;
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


names=$work/layout
declared() { cut -d ' ' -f 1 "$names" | grep -Fqx -- "$1"; }
declared "$self" || misused "roles.md has no $kind $self"

# not REASON: a check that does not hold, and why.
not() {
  echo "$*" >&2
  return 1
}
# about KEY: one line of INFO server of what is restarted.
about() {
  info "$self" server "$1"
}

# healthy [NODE]: every node answers and suspects no other, no slot moves, and every replica but NODE is in sync.
healthy() {
  discover all || return 1
  awk '$3 ~ /fail|handshake|noaddr/ { print $1 " sees a node as " $3; exit 1 }
    $5 ~ /\[/ { print $1 " moves a slot"; exit 1 }
    { role = ($3 ~ /slave/ ? $4 : "primary") }
    $2 in roles && roles[$2] != role { print "the nodes disagree about the roles"; exit 1 }
    { roles[$2] = role }' "$work/views" >&2 || return 1
  while read -r name _ role _; do
    [ "$(info "$name" cluster cluster_state)" = ok ] || not "$name: cluster_state is not ok" || return 1
    if [ "$role" = replica ] && [ "$name" != "${1:-}" ]; then
      [ "$(info "$name" replication master_link_status)" = up ] || not "$name is not in sync" || return 1
    fi
  done <"$work/state"
}
# Both use what `healthy` has seen. If a query of their own failed, a primary would restart without a handover.
is_primary_now() { [ "$(state_of "$self" 3)" = primary ]; }
replicas() { awk -v id="$(state_of "$self" 2)" '$4 == id { print $1 }' "$work/state"; }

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
  # --- 2. Hand over. The primary holds writes until the replica has them all, and gives up after five seconds. Never force it.
  promoted() { [ "$(info "$target" replication role)" = master ]; }
  for try in 1 2 3; do
    on "$target" cluster failover >"$work/reply" 2>&1 || say "try $try: $(cat "$work/reply")"
    if (limit=8 && until_true '' promoted) 2>/dev/null; then break; fi
  done
  promoted || fail "$target did not take over; $self was not restarted"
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
