#!/usr/bin/env bash
# hold.sh [SECONDS]: suspends HAProxy's health checks on this host, so that you can restart Patroni while PostgreSQL keeps
# running. HAProxy keeps routing to the servers that are up now. Otherwise it removes a primary whose Patroni misses 3
# checks, and closes its sessions.
#
#   The checks restart when Patroni is resumed, after SECONDS (default: 300, maximum: 3600), or on Ctrl-C.
#   After kill -9 the checks stay off. Turn them on with systemctl reload hagen-main-haproxy.
#   It refuses unless Patroni is paused, because HAProxy would not notice a new primary.
#   Run it as root on every router host, in a separate terminal.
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

seconds=300
case ${1:-} in
    '') ;;
    *[!0-9]* | ?????*) misused "$1: expected 1 to 3600 seconds" ;;
    *) seconds=$((10#$1)) ;;
esac
[ $# -le 1 ] || misused "expected at most one argument"
if [ "$seconds" -lt 1 ] || [ "$seconds" -gt 3600 ]; then misused "expected 1 to 3600 seconds"; fi

socket=/run/hagen-main-haproxy/admin.sock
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

# paused: returns 0 if all responding members are paused, 1 if one is not, and 2 if none responds.
paused() {
    local rest body status=2
    for rest in "${rests[@]}"; do
        # Skip certificate checks, so that an expired certificate does not hide a running member.
        body=$(curl --silent --max-time 3 --insecure "$rest/patroni") || continue
        case $body in
            *'"pause": true'*) status=0 ;;
            *) return 1 ;;
        esac
    done
    return "$status"
}

[ -S "$socket" ] || fail "$socket does not exist: HAProxy does not run, or has not read this haproxy.cfg yet (systemctl reload hagen-main-haproxy)"
state=0
paused || state=$?
case $state in
    1) refuse "Patroni is not paused: run patronictl pause --wait first" ;;
    2) refuse "no Patroni answers, so it is unknown whether it is paused" ;;
esac
found=$(up) || fail "HAProxy does not answer at $socket"
case $found in
    primary/*) ;;
    *) refuse "HAProxy here has no primary that is up" ;;
esac
mapfile -t servers <<<"$found"
if [ "$(printf '%s\n' "${servers[@]}" | grep -c '^primary/')" -gt 1 ]; then
    refuse "HAProxy here sees more than one primary: wait until a change of roles is over"
fi

would "suspend the health checks of ${servers[*]} until Patroni is resumed, for at most $seconds s"

go_on() {
    local server said bad=0
    trap - EXIT
    for server in "${held[@]}"; do
        said=$(ask "enable health $server") || said='no answer'
        [ -z "${said//[[:space:]]/}" ] || { printf '%s: %s: %s\n' "${0##*/}" "$server" "$said" >&2; bad=1; }
    done
    [ "$bad" = 0 ] || fail "checks are still off: systemctl reload hagen-main-haproxy turns them on"
    say "Patroni is asked again"
}
held=()
trap go_on EXIT
trap 'exit 130' INT TERM HUP
for server in "${servers[@]}"; do
    said=$(ask "disable health $server") || fail "HAProxy does not answer at $socket"
    [ -z "${said//[[:space:]]/}" ] || fail "$server: $said"
    held+=("$server")
done
say "held: ${held[*]}"

end=$((SECONDS + seconds))
while [ "$SECONDS" -lt "$end" ]; do
    sleep 1
    state=0
    paused || state=$?
    if [ "$state" = 1 ]; then
        say "Patroni is resumed"
        break
    fi
done
