#!/bin/sh
# Makes every node of the Redis Cluster sessions in home load the certificate, key and CA on its host.
# Redis does not reload them automatically. Until you run this, it serves the old certificate (F-RD-21).
#
#   certificates.sh      run it when the new files are on every host
#   --dry-run            asks who answers, says what it would do, and changes nothing
#
# Existing connections stay open.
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

if [ "$dry_run" = yes ]; then
  answering=
  while read -r name rest; do
    if on "$name" ping >/dev/null; then answering="$answering $name"; else say "$name does not answer" >&2; fi
  done <"$work/layout"
  [ -n "$answering" ] || fail 'no node answers'
  would "make these nodes load the files on their hosts:$answering"
fi

# Skip nodes that are down. They load the files when they start.
left=
taken=no
while read -r name rest; do
  if on "$name" config set tls-ca-cert-file /etc/hagen/redis-tls/ca.crt tls-cert-file /etc/hagen/redis-tls/tls.crt tls-key-file /etc/hagen/redis-tls/tls.key >"$work/said" 2>&1; then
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
[ -z "$left" ] || fail "not updated:$left; anything that is down loads the files when it starts"
say "done: new connections get the new certificate"
