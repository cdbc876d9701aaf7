#!/usr/bin/env bash
# hold-clients.sh [SECONDS]: turns a switchover into a pause, instead of errors, for the clients of this host's pool. It
# waits for a scheduled switchover. It holds the clients from 3 s before it until the local HAProxy routes to the new
# primary.
#
#   Run it as root on every router host, in a separate terminal, and expect "waits". Then schedule the switchover on a member, as
#   the README describes. Until then it changes nothing. It waits up to SECONDS (default: 600, maximum: 3600).
#   Clients are held for at most 45 s, even if the switchover fails or this script is interrupted or killed.
#   The switchover aborts transactions that take longer than 3 s, and sessions that bypass the pool.
#   --dry-run makes the same checks, says what it would do, and changes nothing.
#
# Exit status 1: failed. 2: wrong usage. 3: refused, and nothing was changed.
set -euo pipefail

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

patience=600
case ${1:-} in
    '') ;;
    *[!0-9]* | ?????*) misused "$1: expected 1 to 3600 seconds" ;;
    *) patience=$((10#$1)) ;;
esac
[ $# -le 1 ] || misused "expected at most one argument"
if [ "$patience" -lt 1 ] || [ "$patience" -gt 3600 ]; then misused "expected 1 to 3600 seconds"; fi

socket=/run/hagen-main-haproxy/admin.sock
pidfile=/run/postgresql/pgbouncer-main.pid
# The Patroni REST URL of each member.
rests=(https://10.0.1.11:8008 https://10.0.2.11:8008 https://10.0.3.11:8008 )

say() { printf '%s\n' "$*"; }
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { printf '%s: refused: %s\n' "${0##*/}" "$*" >&2; exit 3; }

# ask COMMAND: HAProxy's answer.
if command -v socat >/dev/null; then
    # socat also succeeds when its time is up, but every answer has at least an empty line.
    ask() { printf '%s\n' "$1" | socat -t 10 - "UNIX-CONNECT:$socket" | grep ''; }
elif command -v python3 >/dev/null; then
    ask() {
        python3 -c 'import socket, sys
s = socket.socket(socket.AF_UNIX)
s.settimeout(10)
s.connect(sys.argv[1])
s.sendall(sys.argv[2].encode() + b"\n")
sys.stdout.write(s.makefile().read())' "$socket" "$1"
    }
else
    fail "neither socat nor python3 is installed: install one to query HAProxy"
fi

# up: prints the healthy servers, one per line, as PROXY/SERVER.
up() {
    local table fields
    table=$(ask 'show stat -1 4 -1') || return 1
    while IFS=, read -r -a fields; do
        case ${fields[17]:-} in
            UP*) printf '%s/%s\n' "${fields[0]}" "${fields[1]}" ;;
        esac
    done <<<"$table"
}

# cluster: prints the cluster state from the first member that responds. Fails if none does.
cluster() {
    local rest
    for rest in "${rests[@]}"; do
        # Skip certificate checks, so that an expired certificate does not hide a running member.
        if curl --silent --fail --max-time 3 --insecure "$rest/cluster"; then return 0; fi
    done
    return 1
}

# scheduled CLUSTER: prints the time of the scheduled switchover, if there is one.
scheduled() {
    { grep -Eo '"scheduled_switchover": \{"at": "[^"]+"' <<<"$1" || true; } | cut -d '"' -f 6
}

# leads CLUSTER: succeeds if HAProxy has exactly one primary and it is the leader.
leads() {
    local found leader
    leader=$({ grep -Eo '"name": "[^"]+", "role": "(standby_)?leader", "state": "(running|streaming)"' <<<"$1" || true; } | cut -d '"' -f 4)
    found=$(up) || return 1
    [ -n "$leader" ] && [ "$(grep '^primary/' <<<"$found")" = "primary/$leader" ]
}

pid=$(cat -- "$pidfile" 2>/dev/null) || fail "$pidfile does not exist: PgBouncer does not run here"
kill -0 "$pid" 2>/dev/null || fail "PgBouncer does not run here, or you are neither root nor its account"
[ -S "$socket" ] || fail "$socket does not exist: HAProxy does not run here"
state=$(cluster) || refuse "no Patroni answers"
leads "$state" || refuse "HAProxy here has no primary, or a different one than Patroni: wait until they agree"

would "wait up to $patience s for a scheduled switchover" "pause PgBouncer (process $pid) during it, for at most 45 s"
say "waits for a switchover that is scheduled"
end=$((SECONDS + patience))
until at=$(scheduled "$state") && [ -n "$at" ] && left=$(($(date -d "$at" +%s) - $(date +%s))) && [ "$left" -le 15 ]; do
    [ "$SECONDS" -lt "$end" ] || refuse "no switchover was scheduled within $patience s"
    sleep 1
    state=$(cluster) || state=
done
[ "$left" -le 3 ] || sleep $((left - 3))

# SIGUSR1 is PAUSE and SIGUSR2 is RESUME: the pool releases its server connections and makes clients wait.
resume() { kill -USR2 "$pid" 2>/dev/null || true; }
began=$SECONDS
# Keep running if the terminal closes.
trap '' HUP
# This subshell resumes the pool when its input closes, so even kill -9 leaves no client waiting.
exec 9> >(
    trap '' INT TERM
    read -r -t 45 || true
    resume
)
trap resume EXIT
trap 'exit 130' INT TERM
kill -USR1 "$pid"
say "clients are held"

# Patroni removes the schedule when the switchover is done or impossible.
sleep 3
until state=$(cluster) && [ -z "$(scheduled "$state")" ] && leads "$state"; do
    [ "$((SECONDS - began))" -lt 45 ] || fail "no primary after 45 s: clients go on, and are refused until there is one; check patronictl list"
    sleep 0.2
done
resume
say "clients go on after $((SECONDS - began)) s"
