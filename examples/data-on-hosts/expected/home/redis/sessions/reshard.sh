#!/bin/sh
# Gives the Redis Cluster sessions in home the declared shards and replicas (roles.md) while clients write. It adds the new
# nodes, spreads the slots evenly, restores the declared primaries, and removes the nodes that are no longer declared.
#
#   reshard.sh                   applies the changes
#   reshard.sh --remove NODE     also drains, empties and removes NODE. Repeat the option for each undeclared node. The script
#                                lists them, and refuses without this option, so that an outdated copy drains no new shard.
#   --dry-run                    makes the checks, says what it would do, and changes nothing
#
# It never removes a node that has slots. After an interruption, run it again. Clients must follow MOVED and ASK, and repeat
# a command after TRYAGAIN. If a node fails during a move, the script waits for its return, and continues.
# HAGEN_WAIT is the longest wait for one step, in seconds (600).
# Exit status 0: the cluster is as declared. 1: failed. 2: wrong usage. 3: refused. 4: a node must first restart with the
# declared memory.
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
removable=
while [ $# -gt 0 ]; do
  [ "$1" = --remove ] || misused "unknown argument $1"
  [ $# -ge 2 ] || misused '--remove needs a node'
  removable="$removable $2"
  shift 2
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


refuse() {
  printf '%s: refused: %s\n' "${0##*/}" "$*" >&2
  exit 3
}
here=$(dirname -- "$0")

# declares_same_nodes SCRIPT: succeeds if another rendered script has the layout of this one.
layout_text() { sed -n '/^layout() {$/,/^}$/p' "$1"; }
declares_same_nodes() { [ "$(layout_text "$1")" = "$(layout_text "$0")" ]; }
for script in bootstrap.sh failback.sh; do
  [ -r "$here/$script" ] || refuse "$script must be in the directory of this script"
  declares_same_nodes "$here/$script" || refuse "$here/$script declares other nodes; use the scripts of one rendered output"
done
installed=/etc/redis/bootstrap.sh
if [ -r "$installed" ] && ! declares_same_nodes "$installed"; then
  refuse "$installed declares other nodes. Either this script is outdated, or its output has not been installed yet."
fi

# quietly COMMAND…: shows the end of the command's output only if it fails. Its errors, and what it waits for, show at once.
quietly() {
  status=0
  "$@" >"$work/output" || status=$?
  [ "$status" = 0 ] || tail -n 40 "$work/output" >&2
  return "$status"
}

# relax_min_replicas: a node that has not restarted yet would refuse writes once it has fewer replicas than it used to need.
relax_min_replicas() {
  while read -r name _; do
    setting=$(on "$name" config get min-replicas-to-write) || fail "cannot read the settings of $name"
    if [ "$(say "$setting" | tail -n 1)" -gt 0 ]; then
      on "$name" config set min-replicas-to-write 0 >/dev/null
    fi
  done <"$work/declared"
}

declared_memory=4294967296
# Progress is shown, and memory is checked again, after this many slots.
batch=512
# How long one MIGRATE may be idle, in milliseconds.
migrate_timeout=60000
# A move that shows no progress for this many seconds is stopped and resumed. A MIGRATE that is under way still completes.
stall_limit=$((limit < 30 ? limit : 30))
first_node=$(awk 'NR == 1 { print $1 }' "$work/declared")

# become_client ARGUMENT…: replaces a background shell with redis-cli, so that it can be ended by its id. It has no time limit.
become_client() { exec redis-cli --user operator --tls --cacert /etc/hagen/redis-tls/ca.crt --cert /etc/hagen/redis-tls/tls.crt --key /etc/hagen/redis-tls/tls.key "$@"; }
# send NAME: runs the commands on standard input. One of them may be a MIGRATE.
send() { call $((migrate_timeout / 1000 + 10)) "$1" -h "$(field "$1" 2)" -p "$(field "$1" 3)"; }
entry_point() { say "$(address "$first_node"):$(field "$first_node" 3)"; }
slots_agree() { quietly call 30 'a node' --cluster check "$(entry_point)" </dev/null; }
refresh() { until_true 'not every node answers' discover all; }
await_agreement() { until_true 'the nodes disagree about the slots' slots_agree; }

# take_lock: two runs would move the same slots. The lock is a named connection, which closes when this script and all its
# children have ended, however they end.
take_lock() {
  mkfifo "$work/lock"
  become_client -h "$(field "$first_node" 2)" -p "$(field "$first_node" 3)" <"$work/lock" >"$work/locked" 2>&1 &
  lock_pid=$!
  # While it waits for a reply, redis-cli does not notice the end of its input.
  trap 'kill "$lock_pid" 2>/dev/null || true; rm -rf "$work"' EXIT
  exec 9>"$work/lock"
  echo 'client setname hagen-reshard' >&9
  until_true "$first_node does not answer" grep -q OK "$work/locked"
  is_only_run || say 'waiting for another run of reshard.sh'
  until_true 'another run of reshard.sh has not ended' is_only_run
}
is_only_run() { [ "$(on "$first_node" client list | grep -c ' name=hagen-reshard ')" = 1 ]; }

# renew_lock: the lock is gone if its node has restarted.
renew_lock() {
  kill "$lock_pid" 2>/dev/null || true
  exec 9>&-
  rm -f "$work/lock" "$work/locked"
  take_lock
}

check_removals() {
  options=
  unconfirmed=
  for node in $(departing); do
    options="$options --remove $node"
    case "$removable " in *" $node "*) ;; *) unconfirmed="$unconfirmed $node" ;; esac
  done
  [ -z "$unconfirmed" ] || refuse "the cluster has nodes that this script does not declare:$unconfirmed. If they are new," \
    "this script is outdated. If they are to leave, run: $0$options"
}

# gone_nodes: prints "NAME ID" for each node that NAME remembers, that does not respond, and that has no slots in any view.
gone_nodes() {
  awk 'FNR == NR { answers[$2] = 1; next }
    $5 != "-" { has_slots[$2] = 1 }
    !($2 in answers) && $3 !~ /handshake/ { remembered[$1 " " $2] = $2 }
    END { for (pair in remembered) if (!(remembered[pair] in has_slots)) print pair }' "$work/state" "$work/views"
}

forget_gone_nodes() {
  gone_nodes >"$work/gone"
  while read -r name id; do
    # Since Redis 7.2 a node may have heard of it from another node already. The last step checks the result.
    on "$name" cluster forget "$id" >/dev/null 2>&1 || true
  done <"$work/gone"
}

# open_slots: prints "SLOT SOURCE TARGET" for each interrupted move. The source shows it as [SLOT->-TARGET], and the target as
# [SLOT-<-SOURCE]. If one of them has failed over since, its new primary continues.
open_slots() {
  awk 'FNR == NR { name[$2] = $1; primary[$2] = ($3 == "primary" ? $2 : $4); next }
    $3 == "primary" {
      count = split($5, ranges, ",")
      for (i = 1; i <= count; i++) {
        if (!gsub(/\[|\]/, "", ranges[i])) continue
        split(ranges[i], part, "-")
        peer = name[primary[part[3]]]
        if (part[2] == ">") print part[1], $1, peer; else print part[1], peer, $1
      }
    }' "$work/state" "$work/state" | sort -u
}

# finish_move SLOT SOURCE TARGET: `redis-cli --cluster fix` may reassign the slot before it moves the keys, and clients would
# miss keys meanwhile. So this continues the move in the usual order.
finish_move() {
  [ -n "$3" ] || fail "slot $1 was moving to or from a node that is gone. Start that node, or run redis-cli --cluster fix"
  say "slot $1: finishing the interrupted move from $2 to $3"
  target_id=$(state_of "$3" 2)
  if ! state_of "$3" 5 | each_slot | grep -x "$1" >/dev/null; then
    on "$3" cluster setslot "$1" importing "$(state_of "$2" 2)" >/dev/null
    on "$2" cluster setslot "$1" migrating "$target_id" >/dev/null
    while has_keys "$2" "$1"; do migrate_keys "$@"; done
  fi
  on "$3" cluster setslot "$1" node "$target_id" >/dev/null
  on "$2" cluster setslot "$1" node "$target_id" >/dev/null
}

finish_open_slots() {
  open_slots >"$work/open"
  while read -r slot source target; do finish_move "$slot" "$source" "$target"; done <"$work/open"
  [ ! -s "$work/open" ] || refresh
}

# has_keys NAME SLOT
has_keys() {
  has_caller || fail 'roll.sh has ended, so this script ends too'
  slot_keys=$(on "$1" cluster countkeysinslot "$2") || fail "slot $2: cannot count the keys on $1; run this command again"
  [ "$slot_keys" != 0 ]
}

# migrate_keys SLOT SOURCE TARGET: moves up to 100 keys. If both nodes have a key, clients have been using that of the source.
migrate_keys() {
  reply=$({
    printf 'migrate %s %s "" 0 %s replace' "$(address "$3")" "$(field "$3" 3)" "$migrate_timeout"
    printf ' auth2 %s "%s"' operator "$(say "$REDISCLI_AUTH" | sed 's/[\\"]/\\&/g')"
    printf ' keys'
    # With --no-raw, redis-cli quotes any key in the form that it also reads.
    on "$2" --no-raw cluster getkeysinslot "$1" 100 | sed -n 's/^ *[0-9]*)//p' | tr -d '\n'
    echo
  } | send "$2") || reply='no answer'
  case $reply in OK | NOKEY) ;; *) fail "slot $1: $2 cannot move its keys to $3: $reply" ;; esac
}

# plan_moves PERCENT: writes "SOURCE TARGET SLOTS" to $work/moves, or nothing if every shard is that close to an even share.
# With five shards, the shares are 3276 or 3277 slots. The share of a departing shard is 0.
plan_moves() {
  {
    awk '$6 == 0 { print $5, $8 - $7 + 1 }' "$work/declared" | while read -r shard share; do say "$(owner_of "$shard") $share"; done
    awk '$6 == "-" && $5 != "-" { print $1, 0 }' "$work/state"
  } | while read -r name share; do
    say "$name $share $(state_of "$name" 5 | each_slot | wc -l)"
  done | awk -v percent="$1" '
    { name[NR] = $1; surplus[NR] = $3 - $2 }
    $3 > $2 * (1 + percent / 100) || $3 < $2 * (1 - percent / 100) { uneven = 1 }
    END {
      if (!uneven) exit
      for (from = 1; from <= NR; from++) {
        for (to = 1; to <= NR; to++) {
          count = (surplus[from] < -surplus[to] ? surplus[from] : -surplus[to])
          if (count <= 0) continue
          print name[from], name[to], count
          surplus[from] -= count
          surplus[to] += count
        }
      }
    }' >"$work/moves"
}

# key_memory NAME: prints the bytes that the keys of a node take, without the buffers of replication and clients.
# It prints nothing if the node does not answer.
key_memory() {
  on "$1" info memory | tr -d '\r' | awk -F: '
    $1 == "used_memory" { bytes += $2 }
    $1 ~ /^(used_memory_startup|mem_total_replication_buffers|mem_clients_normal|mem_aof_buffer)$/ { bytes -= $2 }
    END { if (NR) printf "%.0f\n", (bytes > 0 ? bytes : 0) }'
}

# slot_memory NAME SKIP COUNT: estimates the bytes in COUNT slots of a node, after its first SKIP slots, from their number of
# keys. redis-cli moves the lowest slots first. It fails unless every query is answered, because 0 bytes would fit anywhere.
slot_memory() {
  state_of "$1" 5 | each_slot | sed -n "$(($2 + 1)),$(($2 + $3))s/^/cluster countkeysinslot /p" | send "$1" |
    awk -v bytes="$(key_memory "$1")" -v all="$(on "$1" dbsize)" -v slots="$3" '
      /^[0-9]+$/ { keys += $1; counted++ }
      END {
        if (bytes == "" || all == "" || counted != slots) exit 1
        printf "%.0f\n", (all > 0 ? bytes * keys / all : 0)
      }'
}

# check_memory MOVES: refuses if these moves would fill a node, which would then evict keys or refuse writes.
check_memory() {
  awk '{ print $0, taken[$1] + 0; taken[$1] += $3 }' "$1" >"$work/parts"
  while read -r giver taker slots skip; do
    incoming=$(slot_memory "$giver" "$skip" "$slots") || fail "cannot count the keys of $giver; run this command again"
    say "$taker $incoming"
  done <"$work/parts" >"$work/estimates"
  awk '{ bytes[$1] += $2 } END { for (name in bytes) printf "%s %.0f\n", name, bytes[name] }' "$work/estimates" >"$work/incoming"

  # When a shard leaves, a tenth stays free for the error of the estimate. A full cluster must still be able to grow.
  usable=$(awk '$6 == "-" && $5 != "-" { leaves = 1 } END { print (leaves ? 90 : 100) }' "$work/state")
  while read -r taker incoming; do
    used=$(info "$taker" memory used_memory)
    running_memory=$(info "$taker" memory maxmemory)
    if [ -z "$used" ] || [ -z "$running_memory" ]; then fail "cannot read the memory of $taker"; fi
    needed=$(((used + incoming) * 100 / usable))
    shortage="$taker needs about $((needed / 1048576 + 1)) MiB of memory for its new slots"
    if [ "$needed" -gt "$declared_memory" ]; then
      refuse "$shortage, and has $((declared_memory / 1048576)) MiB. Raise \`memory\` or \`shards\` in the blueprint, or delete keys."
    fi
    if [ "$running_memory" != 0 ] && [ "$needed" -gt "$running_memory" ]; then
      say "$shortage, and must first restart with the declared memory" >&2
      exit 4
    fi
  done <"$work/incoming"
}

# end_when_stalled PID: ends a move whose output has stopped growing, or that nobody waits for. redis-cli prints a line for
# each slot, and a dot for each key.
end_when_stalled() {
  printed=0
  idle_ticks=0
  while kill -0 "$1" 2>/dev/null; do
    sleep 0.5
    previous=$printed
    printed=$(wc -c <"$work/progress") || break
    if [ "$printed" = "$previous" ]; then idle_ticks=$((idle_ticks + 1)); else idle_ticks=0; fi
    if [ "$idle_ticks" -ge $((2 * stall_limit)) ]; then
      say "no key has moved for ${stall_limit}s" >&2
      break
    fi
    if ! kill -0 $$ 2>/dev/null || ! has_caller; then break; fi
  done
  kill "$1" 2>/dev/null || true
}

# move_batch SOURCE TARGET COUNT: takes as long as it makes progress. The watcher is a process of its own, so that it also ends
# the move if this script is killed.
move_batch() {
  : >"$work/progress"
  become_client --cluster reshard "$(entry_point)" --cluster-from "$(state_of "$1" 2)" --cluster-to "$(state_of "$2" 2)" \
    --cluster-slots "$3" --cluster-timeout "$migrate_timeout" --cluster-yes </dev/null >"$work/progress" 2>&1 &
  mover=$!
  end_when_stalled "$mover" &
  watcher=$!
  batch_status=0
  wait "$mover" 2>/dev/null || batch_status=$?
  wait "$watcher"
  [ "$batch_status" = 0 ] || say "$(tail -n 3 "$work/progress" | cut -c 1-200)" >&2
  return "$batch_status"
}

# has_recovered: a primary that returns believes for a moment that it still has its slots, and bootstrap.sh refuses that.
has_recovered() { look all && sh "$here/bootstrap.sh" --plan >/dev/null; }

# resume: waits for all nodes, including the departing ones, and closes the slot that the stopped move has left open.
resume() {
  until_true 'the cluster has not recovered; when it has, run this command again' has_recovered
  renew_lock
  quietly sh "$here/bootstrap.sh"
  refresh
  check_removals
  finish_open_slots
}

planned_slots() { awk '{ slots += $3 } END { print slots + 0 }' "$work/moves"; }

move_slots() {
  total=$(planned_slots)
  failures=0
  while read -r from to count <"$work/moves"; do
    if [ "$count" -gt "$batch" ]; then count=$batch; fi
    await_agreement
    say "$from $to $count" >"$work/next"
    check_memory "$work/next"
    if move_batch "$from" "$to" "$count"; then
      failures=0
      say "moved $((total - $(planned_slots) + count)) of $total slots ($from to $to)"
    else
      failures=$((failures + 1))
      [ "$failures" -lt 3 ] || fail "the move from $from to $to has stopped three times; run this command again"
      say "the move from $from to $to has stopped; it continues once every node answers"
      resume
    fi
    # Plan again from the real slots, because a shard may have failed over.
    until_true 'not every node answers' look all
    plan_moves 0
  done
}

# remove_node NAME: Redis itself refuses to reset a primary that has keys. The new id lets the node join again later.
remove_node() {
  on "$1" cluster nodes | awk '$3 ~ /myself/ && ($3 ~ /slave/ || NF == 8) { empty = 1 } END { exit !empty }' ||
    fail "$1 still has slots, so it stays"
  on "$1" cluster reset hard >/dev/null || fail "$1 cannot leave the cluster"
  # A replica still has its keys on disk, and would claim their slots after a restart.
  until_true "$1 has not emptied its snapshot" on "$1" save >/dev/null
  until_true "$1 has not emptied its append-only file" on "$1" bgrewriteaof >/dev/null
  say "$1 has left the cluster, and is empty; stop and disable its units"
}

is_as_declared() {
  discover all || return 1
  [ -z "$(departing)" ] || { say "undeclared nodes remain: $(departing)" >&2; return 1; }
  forget_gone_nodes
  [ ! -s "$work/gone" ] || { echo 'a removed node is still remembered' >&2; return 1; }
  awk 'FNR == NR { name[$2] = $1; rank[$2] = $7; next }
    ($2 in rank) && (rank[$2] == 0) != ($5 != "-") { print $1 " sees " name[$2] " in another role"; exit 1 }
  ' "$work/state" "$work/views" >&2 && slots_agree
}

# --- 1. Check before changing anything
say 'checking the nodes'
quietly sh "$here/bootstrap.sh" --plan
grep '^  ' "$work/output" >"$work/joins" || true
[ "$dry_run" = yes ] || take_lock
refresh
check_removals
plan_moves 1
check_memory "$work/moves"

if [ "$dry_run" = yes ]; then
  sed 's/^ */would run on /' "$work/joins"
  gone_nodes | awk '!seen[$2]++ { print "would forget the unreachable node " $2 }'
  open_slots | awk '{ print "would finish the interrupted move of slot " $1 }'
  awk '{ print "would move " $3 " slots from " $1 " to " $2 }' "$work/moves"
  awk '$7 == 0 && $3 != "primary" { print "would make " $1 " the primary of shard " $6 }' "$work/state"
  departing | sed 's/^/would remove /'
  say 'dry run: nothing was changed'
  exit 0
fi

# --- 2. Add the new nodes. A new shard gets its replicas before its first key.
cat "$work/joins"
say 'waiting until every replica is in sync'
quietly sh "$here/bootstrap.sh"
refresh
check_removals
forget_gone_nodes

# --- 3. Move the slots
finish_open_slots
plan_moves 1
move_slots

# --- 4. Restore the declared primaries. This spreads them over the zones, and relieves a departing node that is a primary.
if awk '$7 == 0 && $3 != "primary" { found = 1 } END { exit !found }' "$work/state"; then
  await_agreement
  sh "$here/failback.sh"
fi

# --- 5. Remove the departing nodes, once the remaining replicas are in sync
if [ -n "$(departing)" ]; then
  quietly sh "$here/bootstrap.sh"
  relax_min_replicas
  # A node that has left redirects nobody, so give the clients time to learn the new layout.
  sleep 5
  refresh
  check_removals
  # Replicas leave before their primaries.
  awk '$7 == "-" { print $3, $1 }' "$work/state" | sort -r >"$work/leaving"
  while read -r _ node; do remove_node "$node"; done <"$work/leaving"
fi

# --- 6. Confirm the result
until_true 'the cluster is not as declared' is_as_declared
say 'done: the shards, replicas and primaries are as declared'
