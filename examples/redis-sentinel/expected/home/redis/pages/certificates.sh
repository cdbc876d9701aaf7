#!/bin/sh
# Makes every node and sentinel of Redis pages in home load the certificate, key and CA on its host.
# Redis does not reload them automatically. Until you run this, it serves the old certificate (F-RD-21).
#
#   certificates.sh      run it when the new files are on every host
#   --dry-run            asks who answers, says what it would do, and changes nothing
#
# Existing connections stay open. Sentinels must restart: the script stops one, its unit restarts it, and the next follows when
# it sees a quorum.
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

[ $# -eq 0 ] || misused "unknown argument $1"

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

if [ "$dry_run" = yes ]; then
  answering=
  while read -r name rest; do
    if on "$name" ping >/dev/null; then answering="$answering $name"; else say "$name does not answer" >&2; fi
  done <"$work/layout"
  [ -n "$answering" ] || fail 'no node answers'
  would "make these nodes load the files on their hosts:$answering" 'restart the sentinels, one at a time'
fi

# Skip nodes that are down. They load the files when they start.
left=
taken=no
while read -r name rest; do
  if on "$name" config set tls-ca-cert-file /etc/redis/tls/ca.crt tls-cert-file /etc/redis/tls/tls.crt tls-key-file /etc/redis/tls/tls.key >"$work/said" 2>&1; then
    # Redis accepts a key whose type does not match the certificate, and then has no certificate to serve.
    on "$name" ping >/dev/null 2>"$work/said" ||
      fail "$name loaded the files and now refuses all connections: check that its key matches its certificate. Fix the files there and restart it; the other nodes are not affected. $(cat "$work/said")"
    say "$name: taken"
    taken=yes
  else
    say "$name: not taken: $(cat "$work/said")" >&2
    left="$left $name"
  fi
done <"$work/layout"
[ "$taken" = yes ] || fail "no node loaded the files: check them; the old certificate is still served"

run_id() { watch "$1" info server 2>/dev/null | tr -d '\r' | awk -F: '$1 == "run_id" { print $2 }'; }
quorum() { watch "$1" sentinel ckquorum "$store" >/dev/null 2>&1; }
back() {
  now=$(run_id "$1")
  [ -n "$now" ] && [ "$now" != "$2" ] && quorum "$1"
}
while read -r name rest; do
  before=$(run_id "$name")
  if [ -z "$before" ]; then
    say "sentinel $name does not answer" >&2
    left="$left $name"
    continue
  fi
  quorum "$name" || fail "sentinel $name sees no quorum: it and the remaining sentinels were not restarted, and serve the old certificate"
  # SHUTDOWN closes the connection instead of replying.
  watch "$name" shutdown >/dev/null 2>&1 || true
  until_true "sentinel $name is not back, or sees no quorum; the remaining sentinels were not stopped" back "$name" "$before"
  say "sentinel $name: restarted"
done <"$work/sentinels"
[ -z "$left" ] || fail "not updated:$left; anything that is down loads the files when it starts"
say "done: new connections get the new certificate"
