#!/bin/sh
# Forms the Redis Cluster sessions in home exactly as declared (roles.md), and repairs it: a node that came back empty
# rejoins as a replica of its shard. A new shard joins without slots, and undeclared nodes stay: reshard.sh finishes such a change.
#
#   bootstrap.sh              applies the changes and prints each command
#   bootstrap.sh --plan       only prints the commands; --dry-run does the same
#   bootstrap.sh --existing   only adds nodes to a cluster that has all its slots; an empty pod calls this
#   bootstrap.sh --replace-lost-shard SHARD [--plan]
#                             applies the changes after a shard has lost every copy and its nodes have started empty: the others
#                             forget the lost nodes, and the declared nodes take the slots. THIS ABANDONS THE DATA OF THE SHARD.
#                             Repeat the option for each lost shard.
#
# You can run it again at any time: it skips what is already as declared. It never moves a slot or deletes a key. It changes
# nothing if the running cluster does not fit the declared layout (exit 3) or a node does not respond (exit 1).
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
replace=
existing=no
while [ $# -gt 0 ]; do
  case $1 in
  --plan) plan=yes ;;
  --existing) existing=yes ;;
  --replace-lost-shard)
    case ${2:-} in
    '' | *[!0-9]* | 0?*) misused "$1 needs the number of a shard" ;;
    esac
    replace="$replace $2"
    shift
    ;;
  *) misused "unknown argument $1" ;;
  esac
  shift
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


refused=no
refuse() {
  printf 'refused: %s\n' "$*" >&2
  refused=yes
}

# change NAME COMMAND…: shows a command, and runs it unless this is a plan.
changes=0
change() {
  changes=$((changes + 1))
  say "  $1: $(shift && echo "$*")"
  if [ "$plan" = no ]; then on "$@" >"$work/reply" || fail "$1 answered: $(cat "$work/reply")"; fi
}

answers() { [ "$(on "$1" ping)" = PONG ] || { echo "$1 at $(field "$1" 2):$(field "$1" 3) does not answer"; return 1; } >&2; }

# --- 1. Wait for every node; the cluster state is unknown without all of them
while read -r name rest; do
  until_true "$name does not answer" answers "$name"
done <"$work/layout"
discover all || fail "a node stopped answering"

# --- 2. Check that the running cluster fits the declared layout, before changing anything
# A shard can be replaced only if its nodes are running, empty and alone. If a copy still exists, recover it with a failover instead.
: >"$work/lost"
for shard in $replace; do
  awk -v shard="$shard" '$6 == shard' "$work/state" >"$work/members"
  [ -s "$work/members" ] || fail "there is no shard $shard (roles.md)"
  while read -r name id role primary slots rest; do
    if [ "$slots" != - ] || [ "$role" != primary ]; then
      refuse "shard $shard is not lost: $name $(if [ "$slots" != - ]; then echo "holds the slots $slots"; else echo "follows $primary"; fi)"
    fi
  done <"$work/members"
done
# Nodes that are remembered but do not respond: id, whether every node sees it as failed and none follows it, and its slots.
awk '
  FNR == NR { answers[$2] = 1; needed[$4] = 1; next }
  !($2 in answers) && $3 !~ /handshake/ {
    if (!($2 in slots) || $5 != "-") slots[$2] = $5
    if ($3 !~ /fail|noaddr/) needed[$2] = 1
  }
  END { for (id in slots) print id, (id in needed ? "no" : "yes"), slots[id] }' "$work/state" "$work/views" | sort >"$work/strangers"
# Abandon no more shards than were named. Failed nodes without slots are their old replicas.
replaced=$(say "$replace" | tr ' ' '\n' | sort -u | wc -w)
if [ -n "$replace" ] && [ "$(awk '$3 != "-"' "$work/strangers" | wc -l)" -le "$replaced" ]; then
  awk '$2 == "yes" { print $1 }' "$work/strangers" >"$work/lost"
fi
while read -r id _ slots; do
  if grep -qx "$id" "$work/lost"; then continue; fi
  if [ "$slots" = - ]; then
    say "note: node $id is gone but still remembered; reshard.sh (on Kubernetes, roll.sh) removes it"
  else
    refuse "slots $slots belong to node $id, which is not declared and does not respond"
  fi
done <"$work/strangers"

# Only slots that no node has are assigned here, so new nodes never form a second cluster.
awk 'FNR == NR { answers[$2] = 1; next } ($2 in answers) && !seen[$5]++ { print $5 }' "$work/state" "$work/views" | each_slot |
  awk '{ held[$1] = 1 } END { for (slot = 0; slot < 16384; slot++) if (!(slot in held)) print slot }' >"$work/free"
# If all nodes have lost their volumes, an empty cluster would hide that loss from the clients and from the next backup.
if [ "$existing" = yes ] && [ -s "$work/free" ]; then refuse 'no node has some of the slots, and --existing assigns none'; fi
resharded=$(awk '$5 != "-" && $5 != $8 { found = 1 } END { print (found ? "yes" : "no") }' "$work/state")
if [ "$resharded" = yes ]; then
  if [ -s "$work/free" ] && [ -z "$replace" ]; then refuse "$(($(wc -l <"$work/free"))) slots belong to no node that responds"; fi
  # If two clusters met, one of them would lose its slots and their keys.
  apart=$(awk 'FNR == NR { if ($5 != "-") owner[$2] = $1; next }
    { knows[$1, $2] = 1 }
    END { for (a in owner) for (b in owner) if (!((owner[a], b) in knows)) { print owner[a] " and " owner[b]; exit } }
  ' "$work/state" "$work/views")
  if [ -n "$apart" ] && [ -n "$(cut -d ' ' -f 5 "$work/state" | each_slot | sort | uniq -d)" ]; then
    refuse "$apart belong to different clusters"
  fi
fi

# Each shard must have at most one owner; the others follow it or are empty.
: >"$work/owners"
: >"$work/joins"
awk '{ print $5 + 0 }' "$work/declared" | sort -nu >"$work/shards"
while read -r shard; do
  awk -v shard="$shard" '$6 == shard' "$work/state" >"$work/members"
  owner=
  owner_id=
  while read -r name id role primary slots rest; do
    [ "$slots" != - ] || continue
    if [ -n "$owner" ]; then refuse "shard $shard has two owners: $owner and $name"; fi
    owner=$name
    owner_id=$id
  done <"$work/members"
  # The declared primary of a new shard may have replicas before it has slots.
  if [ -z "$owner" ]; then owner_id=$(awk '$7 == 0 && $3 == "primary" { print $2 }' "$work/members"); fi
  while read -r name id role primary slots rest; do
    [ "$slots" = - ] || continue
    if [ "$role" = replica ]; then
      of=$(awk -v id="$primary" '$2 == id { print $6 }' "$work/state")
      if [ -n "$of" ] && [ "$of" != "$shard" ]; then
        refuse "$name follows a node of shard $of; declared: shard $shard"
      elif [ -z "$owner" ] && [ "$primary" != "$owner_id" ]; then
        refuse "$name follows $primary, but nobody holds the slots of shard $shard"
      fi
      [ "$primary" = "$owner_id" ] || printf '%s %s\n' "$name" "$shard" >>"$work/joins"
    else
      keys=$(on "$name" dbsize) || fail "$name stopped answering"
      if [ "$keys" != 0 ]; then refuse "$name holds $keys keys but no slots"; fi
      printf '%s %s\n' "$name" "$shard" >>"$work/joins"
    fi
  done <"$work/members"
  printf '%s %s\n' "$shard" "${owner:--}" >>"$work/owners"
done <"$work/shards"
if [ "$refused" = yes ]; then
  echo "Nothing was changed: the running cluster does not match the declared layout. Start any node that is down. If nodes are in other shards, list the running shards under \`layout\` in the blueprint. For a shard that lost every copy, see README.md." >&2
  table >&2
  exit 3
fi

# --- 3. Assign unowned slots to their declared primaries
# First forget the previous owners. All nodes must do so within a minute, or gossip brings them back (CLUSTER FORGET).
sort -u "$work/lost" >"$work/forget"
while read -r lost; do
  awk -v id="$lost" '$2 == id { print $1 }' "$work/views" >"$work/reminded"
  while read -r name; do
    change "$name" cluster forget "$lost"
  done <"$work/reminded"
done <"$work/forget"
# Give the new owner the highest epoch, so that its claim to the slots wins if a lost node returns.
highest=0
if [ -n "$replace" ]; then
  while read -r name rest; do
    epoch=$(info "$name" cluster cluster_current_epoch)
    if [ "$epoch" -gt "$highest" ]; then highest=$epoch; fi
  done <"$work/layout"
fi
# free_ranges SHARD: prints the first and last slot of each range that a shard without slots gets now.
free_ranges() {
  if [ "$resharded" = no ]; then
    awk -v shard="$1" '$5 == shard && $6 == 0 { print $7, $8 }' "$work/layout"
    return
  fi
  # The replaced shards share the free slots. restore.sh finds the keys of any slots in a backup.
  position=$(say "$replace" | tr ' ' '\n' | sort -u | awk -v shard="$1" 'NF { count++ } NF && $1 == shard { print count }')
  awk -v position="${position:-0}" -v parts="$replaced" -v total="$(wc -l <"$work/free")" '
    int((NR - 1) * parts / total) + 1 == position { mine[$1] = 1 }
    END {
      for (slot = 0; slot < 16384; slot++) {
        if ((slot in mine) && !((slot - 1) in mine)) print slot
        if ((slot in mine) && !((slot + 1) in mine)) print slot
      }
    }' "$work/free"
}
while read -r shard owner; do
  [ "$owner" = - ] || continue
  ranges=$(free_ranges "$shard")
  [ -n "$ranges" ] || continue
  primary=$(awk -v shard="$shard" '$5 == shard && $6 == 0 { print $1 }' "$work/layout")
  known=$(awk -v name="$primary" '$1 == name' "$work/views" | wc -l)
  if [ "$((known))" -eq 1 ] && [ "$(info "$primary" cluster cluster_my_epoch)" = 0 ]; then
    # Start with distinct epochs, to avoid conflicts later.
    change "$primary" cluster set-config-epoch $((highest + shard + 1))
  fi
  # shellcheck disable=SC2086  # one argument for each number
  change "$primary" cluster addslotsrange $ranges
done <"$work/owners"

# --- 4. Introduce the nodes to each other
hub=$(awk 'NR == 1 { print $1 }' "$work/layout")
hub_id=$(awk -v name="$hub" '$1 == name { print $2 }' "$work/state")
# introduce change|on: the hub meets every node, unless both already know each other.
introduce() {
  while read -r name id rest; do
    [ "$name" != "$hub" ] || continue
    if ! awk -v a="$hub" -v b="$id" -v c="$name" -v d="$hub_id" '
      ($1 == a && $2 == b || $1 == c && $2 == d) && $3 !~ /handshake|noaddr/ { seen++ } END { exit seen != 2 }' "$work/views"; then
      ip=$(address "$name")
      [ -n "$ip" ] || { echo "the name $(field "$name" 2) has no address" >&2; return 1; }
      "$1" "$hub" cluster meet "$ip" "$(field "$name" 3)" "$(field "$name" 4)" || return 1
    fi
  done <"$work/state"
}
introduce change || fail "not every node was introduced"

acquainted() {
  look all || return 1
  # Redis drops a handshake that takes longer than the node timeout, and may never try again. Meeting twice does no harm.
  introduce on >/dev/null || return 1
  count=$(wc -l <"$work/state")
  awk -v count="$((count))" '
    FNR == NR { declared[$2] = 1; next }
    ($2 in declared) && $3 !~ /handshake/ { known[$1]++ }
    END { for (name in known) if (known[name] != count) { print name " knows " known[name] " of " count; exit 1 } }
  ' "$work/state" "$work/views" >&2
}
if [ "$changes" -gt 0 ] && [ "$plan" = no ]; then until_true "not every node knows every other" acquainted; fi

# --- 5. Attach the replicas
while read -r name shard; do
  owner=$(awk -v shard="$shard" '$1 == shard { print $2 }' "$work/owners")
  if [ "$owner" = - ]; then owner=$(awk -v shard="$shard" '$5 == shard && $6 == 0 { print $1 }' "$work/layout"); fi
  [ "$name" != "$owner" ] || continue
  owner_id=$(awk -v name="$owner" '$1 == name { print $2 }' "$work/state")
  # A node learns of the other's slots a moment after it has met it.
  change "$name" cluster replicate "$owner_id"
done <"$work/joins"

# is_unfinished: succeeds if the cluster has undeclared nodes, an open slot, or a shard that waits for slots.
is_unfinished() { [ -n "$(departing)" ] || has_open_slots || { [ ! -s "$work/free" ] && grep -q ' -$' "$work/owners"; }; }
summary='all is as declared'
if is_unfinished; then
  summary='every declared node has joined'
  say 'unfinished: slots must move, or nodes must leave; run reshard.sh (on Kubernetes, roll.sh)'
fi

if [ "$plan" = yes ]; then
  if [ "$changes" = 0 ]; then say "nothing to do"; else say "plan: $changes commands; nothing was changed"; fi
  exit 0
fi

# --- 6. Wait until every node reports a healthy cluster and every replica is in sync
works() {
  while read -r name rest; do
    [ "$(info "$name" cluster cluster_state)" = ok ] || { echo "$name: cluster_state is not ok" >&2; return 1; }
    [ "$(info "$name" cluster cluster_slots_ok)" = 16384 ] || { echo "$name: not all slots are served" >&2; return 1; }
    if [ "$(info "$name" replication role)" != master ]; then
      [ "$(info "$name" replication master_link_status)" = up ] || { echo "$name: no link to its primary" >&2; return 1; }
    fi
  done <"$work/declared"
}
until_true "the cluster does not work yet" works
as_declared() {
  discover all || return 1
  # Every node must see each member of a shard follow the shard's owner.
  awk '
    FNR == NR {
      if ($6 != "-") shard[$2] = $6
      name[$2] = $1
      has_slots[$2] = ($5 ~ /^[0-9]/)
      if ($5 != "-" || $7 == 0 && !($6 in owner)) owner[$6] = $2
      next
    }
    ($2 in shard) && $2 != owner[shard[$2]] && $4 != owner[shard[$2]] {
      print $1 ": " name[$2] " does not follow the owner of its shard"; exit 1 }
    has_slots[$2] && $5 == "-" { print $1 ": " name[$2] " has no slots yet"; exit 1 }
  ' "$work/state" "$work/views" >&2
}
until_true "the layout is not the declared one" as_declared
table
if [ "$changes" = 0 ]; then say "nothing to do: $summary"; else say "done: $changes commands"; fi
if awk '$7 != "-" && ($7 == 0) != ($3 == "primary") { found = 1 } END { exit !found }' "$work/state"; then
  say "note: some roles differ since a failover; failback.sh restores the declared ones"
fi
