#!/usr/bin/env bash
# Makes one archive for each machine of ledger, for an installation without Ansible.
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

has pg-1 /etc/patroni/main.env /etc/patroni/userlist.txt /etc/patroni/main-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has pg-2 /etc/patroni/main.env /etc/patroni/userlist.txt /etc/patroni/main-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has pg-3 /etc/patroni/main.env /etc/patroni/userlist.txt /etc/patroni/main-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has redis-1 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-2 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-3 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-5 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-6 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-4 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key

pack pg-1 \
    home/patroni/main/pg-1/backup-server.sh \
    home/patroni/main/pg-1/backup.sh \
    home/patroni/main/pg-1/etcd.yml \
    home/patroni/main/pg-1/fetch-wal.sh \
    home/patroni/main/pg-1/first-boot.sh \
    home/patroni/main/pg-1/hagen-main-backup-full.service \
    home/patroni/main/pg-1/hagen-main-backup-full.timer \
    home/patroni/main/pg-1/hagen-main-backup-incr.service \
    home/patroni/main/pg-1/hagen-main-backup-incr.timer \
    home/patroni/main/pg-1/hagen-main-backup-server.service \
    home/patroni/main/pg-1/hagen-main-etcd.service \
    home/patroni/main/pg-1/hagen-main-exporter.service \
    home/patroni/main/pg-1/hagen-main-haproxy.service \
    home/patroni/main/pg-1/hagen-main-patroni.service \
    home/patroni/main/pg-1/hagen-main-pgbackrest-exporter.service \
    home/patroni/main/pg-1/hagen-main-pgbouncer-exporter.service \
    home/patroni/main/pg-1/hagen-main-pgbouncer.service \
    home/patroni/main/pg-1/haproxy.cfg \
    home/patroni/main/pg-1/hold-clients.sh \
    home/patroni/main/pg-1/hold.sh \
    home/patroni/main/pg-1/login.sh \
    home/patroni/main/pg-1/patroni.yml \
    home/patroni/main/pg-1/pgbackrest.conf \
    home/patroni/main/pg-1/pgbouncer.ini \
    home/patroni/main/pg-1/post-init.sh \
    home/patroni/main/pg-1/recover.sh \
    home/patroni/main/pg-1/rejoin-etcd.sh \
    home/patroni/main/pg-1/restart.sh \
    home/patroni/main/pg-1/settings.sh \
    home/patroni/main/pg-1/start-over.sh \
    home/patroni/main/pg-1/upgrade-major.sh
pack pg-2 \
    home/patroni/main/pg-2/backup-server.sh \
    home/patroni/main/pg-2/backup.sh \
    home/patroni/main/pg-2/etcd.yml \
    home/patroni/main/pg-2/fetch-wal.sh \
    home/patroni/main/pg-2/first-boot.sh \
    home/patroni/main/pg-2/hagen-main-backup-full.service \
    home/patroni/main/pg-2/hagen-main-backup-full.timer \
    home/patroni/main/pg-2/hagen-main-backup-incr.service \
    home/patroni/main/pg-2/hagen-main-backup-incr.timer \
    home/patroni/main/pg-2/hagen-main-backup-server.service \
    home/patroni/main/pg-2/hagen-main-etcd.service \
    home/patroni/main/pg-2/hagen-main-exporter.service \
    home/patroni/main/pg-2/hagen-main-haproxy.service \
    home/patroni/main/pg-2/hagen-main-patroni.service \
    home/patroni/main/pg-2/hagen-main-pgbackrest-exporter.service \
    home/patroni/main/pg-2/hagen-main-pgbouncer-exporter.service \
    home/patroni/main/pg-2/hagen-main-pgbouncer.service \
    home/patroni/main/pg-2/haproxy.cfg \
    home/patroni/main/pg-2/hold-clients.sh \
    home/patroni/main/pg-2/hold.sh \
    home/patroni/main/pg-2/login.sh \
    home/patroni/main/pg-2/patroni.yml \
    home/patroni/main/pg-2/pgbackrest.conf \
    home/patroni/main/pg-2/pgbouncer.ini \
    home/patroni/main/pg-2/post-init.sh \
    home/patroni/main/pg-2/recover.sh \
    home/patroni/main/pg-2/rejoin-etcd.sh \
    home/patroni/main/pg-2/restart.sh \
    home/patroni/main/pg-2/settings.sh \
    home/patroni/main/pg-2/start-over.sh \
    home/patroni/main/pg-2/upgrade-major.sh
pack pg-3 \
    home/patroni/main/pg-3/backup-server.sh \
    home/patroni/main/pg-3/backup.sh \
    home/patroni/main/pg-3/etcd.yml \
    home/patroni/main/pg-3/fetch-wal.sh \
    home/patroni/main/pg-3/first-boot.sh \
    home/patroni/main/pg-3/hagen-main-backup-full.service \
    home/patroni/main/pg-3/hagen-main-backup-full.timer \
    home/patroni/main/pg-3/hagen-main-backup-incr.service \
    home/patroni/main/pg-3/hagen-main-backup-incr.timer \
    home/patroni/main/pg-3/hagen-main-backup-server.service \
    home/patroni/main/pg-3/hagen-main-backup-verify.service \
    home/patroni/main/pg-3/hagen-main-backup-verify.timer \
    home/patroni/main/pg-3/hagen-main-etcd.service \
    home/patroni/main/pg-3/hagen-main-exporter.service \
    home/patroni/main/pg-3/hagen-main-haproxy.service \
    home/patroni/main/pg-3/hagen-main-patroni.service \
    home/patroni/main/pg-3/hagen-main-pgbackrest-exporter.service \
    home/patroni/main/pg-3/hagen-main-pgbouncer-exporter.service \
    home/patroni/main/pg-3/hagen-main-pgbouncer.service \
    home/patroni/main/pg-3/haproxy.cfg \
    home/patroni/main/pg-3/hold-clients.sh \
    home/patroni/main/pg-3/hold.sh \
    home/patroni/main/pg-3/login.sh \
    home/patroni/main/pg-3/patroni.yml \
    home/patroni/main/pg-3/pgbackrest.conf \
    home/patroni/main/pg-3/pgbouncer.ini \
    home/patroni/main/pg-3/post-init.sh \
    home/patroni/main/pg-3/recover.sh \
    home/patroni/main/pg-3/rejoin-etcd.sh \
    home/patroni/main/pg-3/restart.sh \
    home/patroni/main/pg-3/settings.sh \
    home/patroni/main/pg-3/start-over.sh \
    home/patroni/main/pg-3/upgrade-major.sh \
    home/patroni/main/pg-3/verify-backup.sh
pack redis-1 \
    home/redis/sessions/redis-1/redis-sessions-exporter.service \
    home/redis/sessions/redis-1/redis-sessions.service \
    home/redis/sessions/redis-1/redis.conf \
    home/redis/sessions/bootstrap.sh \
    home/redis/sessions/certificates.sh \
    home/redis/sessions/failback.sh \
    home/redis/sessions/prepare.sh \
    home/redis/sessions/reshard.sh \
    home/redis/sessions/restart.sh \
    home/redis/sessions/sysctl.conf
pack redis-2 \
    home/redis/sessions/redis-2/redis-sessions-exporter.service \
    home/redis/sessions/redis-2/redis-sessions.service \
    home/redis/sessions/redis-2/redis.conf \
    home/redis/sessions/bootstrap.sh \
    home/redis/sessions/certificates.sh \
    home/redis/sessions/failback.sh \
    home/redis/sessions/prepare.sh \
    home/redis/sessions/reshard.sh \
    home/redis/sessions/restart.sh \
    home/redis/sessions/sysctl.conf
pack redis-3 \
    home/redis/sessions/redis-3/redis-sessions-exporter.service \
    home/redis/sessions/redis-3/redis-sessions.service \
    home/redis/sessions/redis-3/redis.conf \
    home/redis/sessions/bootstrap.sh \
    home/redis/sessions/certificates.sh \
    home/redis/sessions/failback.sh \
    home/redis/sessions/prepare.sh \
    home/redis/sessions/reshard.sh \
    home/redis/sessions/restart.sh \
    home/redis/sessions/sysctl.conf
pack redis-5 \
    home/redis/sessions/redis-5/redis-sessions-exporter.service \
    home/redis/sessions/redis-5/redis-sessions.service \
    home/redis/sessions/redis-5/redis.conf \
    home/redis/sessions/bootstrap.sh \
    home/redis/sessions/certificates.sh \
    home/redis/sessions/failback.sh \
    home/redis/sessions/prepare.sh \
    home/redis/sessions/reshard.sh \
    home/redis/sessions/restart.sh \
    home/redis/sessions/sysctl.conf
pack redis-6 \
    home/redis/sessions/redis-6/redis-sessions-exporter.service \
    home/redis/sessions/redis-6/redis-sessions.service \
    home/redis/sessions/redis-6/redis.conf \
    home/redis/sessions/bootstrap.sh \
    home/redis/sessions/certificates.sh \
    home/redis/sessions/failback.sh \
    home/redis/sessions/prepare.sh \
    home/redis/sessions/reshard.sh \
    home/redis/sessions/restart.sh \
    home/redis/sessions/sysctl.conf
pack redis-4 \
    home/redis/sessions/redis-4/redis-sessions-exporter.service \
    home/redis/sessions/redis-4/redis-sessions.service \
    home/redis/sessions/redis-4/redis.conf \
    home/redis/sessions/bootstrap.sh \
    home/redis/sessions/certificates.sh \
    home/redis/sessions/failback.sh \
    home/redis/sessions/prepare.sh \
    home/redis/sessions/reshard.sh \
    home/redis/sessions/restart.sh \
    home/redis/sessions/sysctl.conf
