#!/usr/bin/env bash
# Makes one archive for each machine of cache, for an installation without Ansible.
#
#   pack.sh [--dry-run] SECRETS OUTPUT
#
# SECRETS is the directory of secrets.sh. OUTPUT/NAME.tar.gz holds install.sh, the rendered files of that machine and its secrets.
# The archives are not encrypted: copy each only to its machine, and delete it afterwards.
set -euo pipefail
umask 077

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
# Exit status 1: failed. 2: wrong usage. 3: refused.
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { printf '%s: refused: %s\n' "${0##*/}" "$*" >&2; exit 3; }
dry=false

# changes WHAT: reports a change. It fails in a dry run, so that the caller leaves the change out.
changes() {
    if "$dry"; then printf 'would change: %s\n' "$*"; return 1; fi
    printf 'changed: %s\n' "$*"
}
note() { printf 'note: %s\n' "$*"; }

secrets='' output=''
for argument; do
    case $argument in
        --dry-run) dry=true ;;
        -* | '') misused "unknown argument $argument" ;;
        *) if [ -z "$secrets" ]; then secrets=$argument; elif [ -z "$output" ]; then output=$argument; else misused "unknown argument $argument"; fi ;;
    esac
done
[ -n "$output" ] || misused 'name the directory of the secrets and one for the archives'
tree=$(cd "$(dirname "$0")/../.." && pwd)

# has MACHINE FILE…
has() {
    local file
    for file in "${@:2}"; do
        [ -f "$secrets/machines/$1$file" ] || fail "$secrets has no $file for $1: run secrets.sh $secrets"
    done
}

# pack MACHINE FILE…
pack() {
    local file
    changes "write $output/$1.tar.gz" || return 0
    mkdir -p "$output"
    # Beside the archives, so that no secret reaches another file system.
    work=$(mktemp -d "$output/.pack.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    for file in "${@:2}"; do
        mkdir -p "$work/$1/tree/${file%/*}"
        cp "$tree/$file" "$work/$1/tree/$file"
    done
    if [ -d "$secrets/machines/$1" ]; then cp -R "$secrets/machines/$1" "$work/$1/secrets"; fi
    cp "$tree/global/machines/install.sh" "$work/$1/"
    chmod 700 "$work/$1/install.sh"
    echo "$1" >"$work/$1/machine"
    tar -czf "$work/archive" -C "$work" "$1"
    mv -f "$work/archive" "$output/$1.tar.gz"
    rm -rf "$work"
}

has redis-1 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/replica-password /etc/redis/exporter.env /etc/redis/sentinel.acl /etc/redis/sentinel-secrets.conf /etc/redis/sentinel-password /etc/redis/backup.env /etc/redis/tls/ca.crt /etc/redis/tls/tls.crt /etc/redis/tls/tls.key
has redis-2 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/replica-password /etc/redis/exporter.env /etc/redis/sentinel.acl /etc/redis/sentinel-secrets.conf /etc/redis/sentinel-password /etc/redis/tls/ca.crt /etc/redis/tls/tls.crt /etc/redis/tls/tls.key
has redis-3 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/replica-password /etc/redis/exporter.env /etc/redis/sentinel.acl /etc/redis/sentinel-secrets.conf /etc/redis/sentinel-password /etc/redis/tls/ca.crt /etc/redis/tls/tls.crt /etc/redis/tls/tls.key

pack redis-1 \
    home/redis/pages/redis-1/redis-pages-exporter.service \
    home/redis/pages/redis-1/redis-pages-sentinel.service \
    home/redis/pages/redis-1/redis-pages.service \
    home/redis/pages/redis-1/redis.conf \
    home/redis/pages/redis-1/sentinel-start.sh \
    home/redis/pages/redis-1/sentinel.conf \
    home/redis/pages/redis-1/start.sh \
    home/redis/pages/backup.sh \
    home/redis/pages/bootstrap.sh \
    home/redis/pages/certificates.sh \
    home/redis/pages/failback.sh \
    home/redis/pages/redis-pages-backup.service \
    home/redis/pages/redis-pages-backup.timer \
    home/redis/pages/reshard.sh \
    home/redis/pages/restart.sh \
    home/redis/pages/restore.sh \
    home/redis/pages/sysctl.conf
pack redis-2 \
    home/redis/pages/redis-2/redis-pages-exporter.service \
    home/redis/pages/redis-2/redis-pages-sentinel.service \
    home/redis/pages/redis-2/redis-pages.service \
    home/redis/pages/redis-2/redis.conf \
    home/redis/pages/redis-2/sentinel-start.sh \
    home/redis/pages/redis-2/sentinel.conf \
    home/redis/pages/redis-2/start.sh \
    home/redis/pages/backup.sh \
    home/redis/pages/bootstrap.sh \
    home/redis/pages/certificates.sh \
    home/redis/pages/failback.sh \
    home/redis/pages/reshard.sh \
    home/redis/pages/restart.sh \
    home/redis/pages/restore.sh \
    home/redis/pages/sysctl.conf
pack redis-3 \
    home/redis/pages/redis-3/redis-pages-exporter.service \
    home/redis/pages/redis-3/redis-pages-sentinel.service \
    home/redis/pages/redis-3/redis-pages.service \
    home/redis/pages/redis-3/redis.conf \
    home/redis/pages/redis-3/sentinel-start.sh \
    home/redis/pages/redis-3/sentinel.conf \
    home/redis/pages/redis-3/start.sh \
    home/redis/pages/backup.sh \
    home/redis/pages/bootstrap.sh \
    home/redis/pages/certificates.sh \
    home/redis/pages/failback.sh \
    home/redis/pages/reshard.sh \
    home/redis/pages/restart.sh \
    home/redis/pages/restore.sh \
    home/redis/pages/sysctl.conf
