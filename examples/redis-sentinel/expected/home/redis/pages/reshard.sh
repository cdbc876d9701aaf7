#!/bin/sh
# Gives Redis pages in home the declared replicas and sentinels (roles.md) while clients write. It waits for the new nodes,
# sets the quorum, restores the declared primary, and makes the sentinels forget the nodes and sentinels that have stopped.
#
#   reshard.sh                  applies the changes
#   reshard.sh --keep-primary   the same, but changes the primary only if that node is no longer declared
#   --dry-run                   makes the checks, says what it would do, and changes nothing
#
# It stops no server and deletes no key. If undeclared servers still run, stop those of one host and run it again.
# Exit status 0: Redis is as declared. 1: failed. 2: wrong usage. 3: refused. 5: undeclared servers run, and may now be stopped.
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
keep_primary=no
for argument; do
  case $argument in
  --keep-primary) keep_primary=yes ;;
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

refresh() { until_true 'not every node and sentinel answers' discover all; }

# knows_the_running SENTINEL: succeeds if it counts exactly the replicas and sentinels that run.
knows_the_running() {
  [ "$(seen "$1" num-slaves)" = $(($(wc -l <"$work/layout") - 1)) ] &&
    [ "$(seen "$1" num-other-sentinels)" = $(($(wc -l <"$work/sentinels") - 1)) ]
}

needs_failback() {
  owner=$(primary) || fail 'the sentinels name no node that responds'
  case $(field "$owner" 6) in
  0) return 1 ;;
  -) return 0 ;;
  *) [ "$keep_primary" = no ] ;;
  esac
}

say 'checking the nodes and sentinels'
if [ "$dry_run" = yes ]; then
  quietly sh "$here/bootstrap.sh" --plan
  sed -n 's/^  /would run on /p' "$work/output"
  refresh
  while read -r sentinel _; do
    knows_the_running "$sentinel" || say "would make sentinel $sentinel forget the servers that have stopped"
  done <"$work/declared-sentinels"
  if needs_failback; then say "would hand over from $owner to the declared primary"; fi
  { departing && departing_sentinels; } | sort -u | sed 's/$/ is not declared, and would have to stop/'
  say 'dry run: nothing was changed'
  exit 0
fi

# --- 1. Forget the servers that have stopped, because a stopped sentinel still counts towards the majority
quietly sh "$here/bootstrap.sh" --plan
refresh
while read -r sentinel _; do
  # A sentinel finds new servers by itself.
  if [ "$(seen "$sentinel" num-slaves)" -lt "$(wc -l <"$work/layout")" ] &&
    [ "$(seen "$sentinel" num-other-sentinels)" -lt "$(wc -l <"$work/sentinels")" ]; then continue; fi
  # After a reset, only a running primary can tell the sentinel of the replicas.
  [ "$(seen "$sentinel" flags)" = master ] || fail "sentinel $sentinel sees a failover, or no primary; run this command again"
  say "sentinel $sentinel forgets the servers that have stopped"
  watch "$sentinel" sentinel reset "$store" >/dev/null
  # Reset one sentinel at a time, so that the others can still fail over.
  until_true "sentinel $sentinel has not found the other servers again" knows_the_running "$sentinel"
done <"$work/declared-sentinels"

# --- 2. Set the quorum, and wait until every replica is in sync
quietly sh "$here/bootstrap.sh"
grep '^  ' "$work/output" || true
relax_min_replicas

# --- 3. Restore the declared primary
refresh
if needs_failback; then sh "$here/failback.sh"; fi

# --- 4. Confirm the result
undeclared=$({ departing && departing_sentinels; } | sort -u | tr '\n' ' ')
if [ -n "$undeclared" ]; then
  say "not declared, and not the primary: $undeclared"
  say 'If they are new, this script is outdated. Otherwise stop and disable their units on one host, and run this script again.'
  exit 5
fi
while read -r sentinel _; do
  until_true "sentinel $sentinel counts other servers than are declared" knows_the_running "$sentinel"
done <"$work/declared-sentinels"
say 'done: the replicas and sentinels are as declared'
