#!/usr/bin/env bash
# Makes one archive for each machine of orders, for an installation without Ansible.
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

has cat-1 /etc/patroni/catalog.env /etc/patroni/userlist.txt /etc/patroni/catalog-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has cat-2 /etc/patroni/catalog.env /etc/patroni/userlist.txt /etc/patroni/catalog-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has cat-3 /etc/patroni/catalog.env /etc/patroni/userlist.txt /etc/patroni/catalog-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has east-1 /etc/patroni/main.env /etc/patroni/userlist.txt /etc/patroni/main-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has east-2 /etc/patroni/main.env /etc/patroni/userlist.txt /etc/patroni/main-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has east-3 /etc/patroni/main.env /etc/patroni/userlist.txt /etc/patroni/main-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has redis-1 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/redis/backup.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-2 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-3 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-5 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-6 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has redis-4 /etc/redis/operator-password /etc/redis/users.acl /etc/redis/secrets.conf /etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key
has rep-1 /etc/patroni/catalog.env /etc/patroni/subscription.pgpass /etc/patroni/userlist.txt /etc/patroni/catalog-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has rep-2 /etc/patroni/catalog.env /etc/patroni/subscription.pgpass /etc/patroni/userlist.txt /etc/patroni/catalog-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has rep-3 /etc/patroni/catalog.env /etc/patroni/subscription.pgpass /etc/patroni/userlist.txt /etc/patroni/catalog-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has west-1 /etc/patroni/main.env /etc/patroni/userlist.txt /etc/patroni/main-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has west-2 /etc/patroni/main.env /etc/patroni/userlist.txt /etc/patroni/main-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key
has west-3 /etc/patroni/main.env /etc/patroni/userlist.txt /etc/patroni/main-pool.env /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key

pack cat-1 \
    east/patroni/catalog/cat-1/backup-server.sh \
    east/patroni/catalog/cat-1/backup.sh \
    east/patroni/catalog/cat-1/etcd.yml \
    east/patroni/catalog/cat-1/first-boot.sh \
    east/patroni/catalog/cat-1/hagen-catalog-backup-full.service \
    east/patroni/catalog/cat-1/hagen-catalog-backup-full.timer \
    east/patroni/catalog/cat-1/hagen-catalog-backup-server.service \
    east/patroni/catalog/cat-1/hagen-catalog-etcd.service \
    east/patroni/catalog/cat-1/hagen-catalog-exporter.service \
    east/patroni/catalog/cat-1/hagen-catalog-haproxy.service \
    east/patroni/catalog/cat-1/hagen-catalog-patroni.service \
    east/patroni/catalog/cat-1/hagen-catalog-pgbackrest-exporter.service \
    east/patroni/catalog/cat-1/hagen-catalog-pgbouncer-exporter.service \
    east/patroni/catalog/cat-1/hagen-catalog-pgbouncer.service \
    east/patroni/catalog/cat-1/haproxy.cfg \
    east/patroni/catalog/cat-1/hold-clients.sh \
    east/patroni/catalog/cat-1/hold.sh \
    east/patroni/catalog/cat-1/login.sh \
    east/patroni/catalog/cat-1/patroni.yml \
    east/patroni/catalog/cat-1/pgbackrest.conf \
    east/patroni/catalog/cat-1/pgbouncer.ini \
    east/patroni/catalog/cat-1/post-init.sh \
    east/patroni/catalog/cat-1/recover.sh \
    east/patroni/catalog/cat-1/start-over.sh \
    east/patroni/catalog/cat-1/upgrade-major.sh
pack cat-2 \
    east/patroni/catalog/cat-2/backup-server.sh \
    east/patroni/catalog/cat-2/backup.sh \
    east/patroni/catalog/cat-2/etcd.yml \
    east/patroni/catalog/cat-2/first-boot.sh \
    east/patroni/catalog/cat-2/hagen-catalog-backup-full.service \
    east/patroni/catalog/cat-2/hagen-catalog-backup-full.timer \
    east/patroni/catalog/cat-2/hagen-catalog-backup-server.service \
    east/patroni/catalog/cat-2/hagen-catalog-etcd.service \
    east/patroni/catalog/cat-2/hagen-catalog-exporter.service \
    east/patroni/catalog/cat-2/hagen-catalog-haproxy.service \
    east/patroni/catalog/cat-2/hagen-catalog-patroni.service \
    east/patroni/catalog/cat-2/hagen-catalog-pgbackrest-exporter.service \
    east/patroni/catalog/cat-2/hagen-catalog-pgbouncer-exporter.service \
    east/patroni/catalog/cat-2/hagen-catalog-pgbouncer.service \
    east/patroni/catalog/cat-2/haproxy.cfg \
    east/patroni/catalog/cat-2/hold-clients.sh \
    east/patroni/catalog/cat-2/hold.sh \
    east/patroni/catalog/cat-2/login.sh \
    east/patroni/catalog/cat-2/patroni.yml \
    east/patroni/catalog/cat-2/pgbackrest.conf \
    east/patroni/catalog/cat-2/pgbouncer.ini \
    east/patroni/catalog/cat-2/post-init.sh \
    east/patroni/catalog/cat-2/recover.sh \
    east/patroni/catalog/cat-2/start-over.sh \
    east/patroni/catalog/cat-2/upgrade-major.sh
pack cat-3 \
    east/patroni/catalog/cat-3/backup-server.sh \
    east/patroni/catalog/cat-3/backup.sh \
    east/patroni/catalog/cat-3/etcd.yml \
    east/patroni/catalog/cat-3/first-boot.sh \
    east/patroni/catalog/cat-3/hagen-catalog-backup-full.service \
    east/patroni/catalog/cat-3/hagen-catalog-backup-full.timer \
    east/patroni/catalog/cat-3/hagen-catalog-backup-server.service \
    east/patroni/catalog/cat-3/hagen-catalog-backup-verify.service \
    east/patroni/catalog/cat-3/hagen-catalog-backup-verify.timer \
    east/patroni/catalog/cat-3/hagen-catalog-etcd.service \
    east/patroni/catalog/cat-3/hagen-catalog-exporter.service \
    east/patroni/catalog/cat-3/hagen-catalog-haproxy.service \
    east/patroni/catalog/cat-3/hagen-catalog-patroni.service \
    east/patroni/catalog/cat-3/hagen-catalog-pgbackrest-exporter.service \
    east/patroni/catalog/cat-3/hagen-catalog-pgbouncer-exporter.service \
    east/patroni/catalog/cat-3/hagen-catalog-pgbouncer.service \
    east/patroni/catalog/cat-3/haproxy.cfg \
    east/patroni/catalog/cat-3/hold-clients.sh \
    east/patroni/catalog/cat-3/hold.sh \
    east/patroni/catalog/cat-3/login.sh \
    east/patroni/catalog/cat-3/patroni.yml \
    east/patroni/catalog/cat-3/pgbackrest.conf \
    east/patroni/catalog/cat-3/pgbouncer.ini \
    east/patroni/catalog/cat-3/post-init.sh \
    east/patroni/catalog/cat-3/recover.sh \
    east/patroni/catalog/cat-3/start-over.sh \
    east/patroni/catalog/cat-3/upgrade-major.sh \
    east/patroni/catalog/cat-3/verify-backup.sh
pack east-1 \
    east/patroni/main/east-1/backup-server.sh \
    east/patroni/main/east-1/backup.sh \
    east/patroni/main/east-1/etcd.yml \
    east/patroni/main/east-1/first-boot.sh \
    east/patroni/main/east-1/hagen-main-backup-diff.service \
    east/patroni/main/east-1/hagen-main-backup-diff.timer \
    east/patroni/main/east-1/hagen-main-backup-full.service \
    east/patroni/main/east-1/hagen-main-backup-full.timer \
    east/patroni/main/east-1/hagen-main-backup-server.service \
    east/patroni/main/east-1/hagen-main-etcd.service \
    east/patroni/main/east-1/hagen-main-exporter.service \
    east/patroni/main/east-1/hagen-main-haproxy.service \
    east/patroni/main/east-1/hagen-main-keepalived.service \
    east/patroni/main/east-1/hagen-main-patroni.service \
    east/patroni/main/east-1/hagen-main-pgbackrest-exporter.service \
    east/patroni/main/east-1/hagen-main-pgbouncer-exporter.service \
    east/patroni/main/east-1/hagen-main-pgbouncer.service \
    east/patroni/main/east-1/haproxy.cfg \
    east/patroni/main/east-1/hold-clients.sh \
    east/patroni/main/east-1/hold.sh \
    east/patroni/main/east-1/keepalived.conf \
    east/patroni/main/east-1/keepalived.sh \
    east/patroni/main/east-1/login.sh \
    east/patroni/main/east-1/patroni.yml \
    east/patroni/main/east-1/pgbackrest.conf \
    east/patroni/main/east-1/pgbouncer.ini \
    east/patroni/main/east-1/post-init.sh \
    east/patroni/main/east-1/recover.sh \
    east/patroni/main/east-1/router-check.sh \
    east/patroni/main/east-1/start-over.sh \
    east/patroni/main/east-1/upgrade-major.sh \
    east/patroni/main/east-1/sysctl.conf
pack east-2 \
    east/patroni/main/east-2/backup-server.sh \
    east/patroni/main/east-2/backup.sh \
    east/patroni/main/east-2/etcd.yml \
    east/patroni/main/east-2/first-boot.sh \
    east/patroni/main/east-2/hagen-main-backup-diff.service \
    east/patroni/main/east-2/hagen-main-backup-diff.timer \
    east/patroni/main/east-2/hagen-main-backup-full.service \
    east/patroni/main/east-2/hagen-main-backup-full.timer \
    east/patroni/main/east-2/hagen-main-backup-server.service \
    east/patroni/main/east-2/hagen-main-etcd.service \
    east/patroni/main/east-2/hagen-main-exporter.service \
    east/patroni/main/east-2/hagen-main-haproxy.service \
    east/patroni/main/east-2/hagen-main-keepalived.service \
    east/patroni/main/east-2/hagen-main-patroni.service \
    east/patroni/main/east-2/hagen-main-pgbackrest-exporter.service \
    east/patroni/main/east-2/hagen-main-pgbouncer-exporter.service \
    east/patroni/main/east-2/hagen-main-pgbouncer.service \
    east/patroni/main/east-2/haproxy.cfg \
    east/patroni/main/east-2/hold-clients.sh \
    east/patroni/main/east-2/hold.sh \
    east/patroni/main/east-2/keepalived.conf \
    east/patroni/main/east-2/keepalived.sh \
    east/patroni/main/east-2/login.sh \
    east/patroni/main/east-2/patroni.yml \
    east/patroni/main/east-2/pgbackrest.conf \
    east/patroni/main/east-2/pgbouncer.ini \
    east/patroni/main/east-2/post-init.sh \
    east/patroni/main/east-2/recover.sh \
    east/patroni/main/east-2/router-check.sh \
    east/patroni/main/east-2/start-over.sh \
    east/patroni/main/east-2/upgrade-major.sh \
    east/patroni/main/east-2/sysctl.conf
pack east-3 \
    east/patroni/main/east-3/backup-server.sh \
    east/patroni/main/east-3/backup.sh \
    east/patroni/main/east-3/etcd.yml \
    east/patroni/main/east-3/first-boot.sh \
    east/patroni/main/east-3/hagen-main-backup-diff.service \
    east/patroni/main/east-3/hagen-main-backup-diff.timer \
    east/patroni/main/east-3/hagen-main-backup-full.service \
    east/patroni/main/east-3/hagen-main-backup-full.timer \
    east/patroni/main/east-3/hagen-main-backup-server.service \
    east/patroni/main/east-3/hagen-main-backup-verify.service \
    east/patroni/main/east-3/hagen-main-backup-verify.timer \
    east/patroni/main/east-3/hagen-main-etcd.service \
    east/patroni/main/east-3/hagen-main-exporter.service \
    east/patroni/main/east-3/hagen-main-haproxy.service \
    east/patroni/main/east-3/hagen-main-keepalived.service \
    east/patroni/main/east-3/hagen-main-patroni.service \
    east/patroni/main/east-3/hagen-main-pgbackrest-exporter.service \
    east/patroni/main/east-3/hagen-main-pgbouncer-exporter.service \
    east/patroni/main/east-3/hagen-main-pgbouncer.service \
    east/patroni/main/east-3/haproxy.cfg \
    east/patroni/main/east-3/hold-clients.sh \
    east/patroni/main/east-3/hold.sh \
    east/patroni/main/east-3/keepalived.conf \
    east/patroni/main/east-3/keepalived.sh \
    east/patroni/main/east-3/login.sh \
    east/patroni/main/east-3/patroni.yml \
    east/patroni/main/east-3/pgbackrest.conf \
    east/patroni/main/east-3/pgbouncer.ini \
    east/patroni/main/east-3/post-init.sh \
    east/patroni/main/east-3/recover.sh \
    east/patroni/main/east-3/router-check.sh \
    east/patroni/main/east-3/start-over.sh \
    east/patroni/main/east-3/upgrade-major.sh \
    east/patroni/main/east-3/verify-backup.sh \
    east/patroni/main/east-3/sysctl.conf
pack redis-1 \
    east/redis/sessions/redis-1/redis-sessions-exporter.service \
    east/redis/sessions/redis-1/redis-sessions.service \
    east/redis/sessions/redis-1/redis.conf \
    east/redis/sessions/backup.sh \
    east/redis/sessions/bootstrap.sh \
    east/redis/sessions/certificates.sh \
    east/redis/sessions/failback.sh \
    east/redis/sessions/redis-sessions-backup.service \
    east/redis/sessions/redis-sessions-backup.timer \
    east/redis/sessions/restart.sh \
    east/redis/sessions/restore.sh \
    east/redis/sessions/sysctl.conf
pack redis-2 \
    east/redis/sessions/redis-2/redis-sessions-exporter.service \
    east/redis/sessions/redis-2/redis-sessions.service \
    east/redis/sessions/redis-2/redis.conf \
    east/redis/sessions/backup.sh \
    east/redis/sessions/bootstrap.sh \
    east/redis/sessions/certificates.sh \
    east/redis/sessions/failback.sh \
    east/redis/sessions/restart.sh \
    east/redis/sessions/restore.sh \
    east/redis/sessions/sysctl.conf
pack redis-3 \
    east/redis/sessions/redis-3/redis-sessions-exporter.service \
    east/redis/sessions/redis-3/redis-sessions.service \
    east/redis/sessions/redis-3/redis.conf \
    east/redis/sessions/backup.sh \
    east/redis/sessions/bootstrap.sh \
    east/redis/sessions/certificates.sh \
    east/redis/sessions/failback.sh \
    east/redis/sessions/restart.sh \
    east/redis/sessions/restore.sh \
    east/redis/sessions/sysctl.conf
pack redis-5 \
    east/redis/sessions/redis-5/redis-sessions-exporter.service \
    east/redis/sessions/redis-5/redis-sessions.service \
    east/redis/sessions/redis-5/redis.conf \
    east/redis/sessions/backup.sh \
    east/redis/sessions/bootstrap.sh \
    east/redis/sessions/certificates.sh \
    east/redis/sessions/failback.sh \
    east/redis/sessions/restart.sh \
    east/redis/sessions/restore.sh \
    east/redis/sessions/sysctl.conf
pack redis-6 \
    east/redis/sessions/redis-6/redis-sessions-exporter.service \
    east/redis/sessions/redis-6/redis-sessions.service \
    east/redis/sessions/redis-6/redis.conf \
    east/redis/sessions/backup.sh \
    east/redis/sessions/bootstrap.sh \
    east/redis/sessions/certificates.sh \
    east/redis/sessions/failback.sh \
    east/redis/sessions/restart.sh \
    east/redis/sessions/restore.sh \
    east/redis/sessions/sysctl.conf
pack redis-4 \
    east/redis/sessions/redis-4/redis-sessions-exporter.service \
    east/redis/sessions/redis-4/redis-sessions.service \
    east/redis/sessions/redis-4/redis.conf \
    east/redis/sessions/backup.sh \
    east/redis/sessions/bootstrap.sh \
    east/redis/sessions/certificates.sh \
    east/redis/sessions/failback.sh \
    east/redis/sessions/restart.sh \
    east/redis/sessions/restore.sh \
    east/redis/sessions/sysctl.conf
pack rep-1 \
    west/patroni/catalog/rep-1/backup-server.sh \
    west/patroni/catalog/rep-1/backup.sh \
    west/patroni/catalog/rep-1/etcd.yml \
    west/patroni/catalog/rep-1/first-boot.sh \
    west/patroni/catalog/rep-1/hagen-catalog-backup-full.service \
    west/patroni/catalog/rep-1/hagen-catalog-backup-full.timer \
    west/patroni/catalog/rep-1/hagen-catalog-backup-server.service \
    west/patroni/catalog/rep-1/hagen-catalog-etcd.service \
    west/patroni/catalog/rep-1/hagen-catalog-exporter.service \
    west/patroni/catalog/rep-1/hagen-catalog-haproxy.service \
    west/patroni/catalog/rep-1/hagen-catalog-patroni.service \
    west/patroni/catalog/rep-1/hagen-catalog-pgbackrest-exporter.service \
    west/patroni/catalog/rep-1/hagen-catalog-pgbouncer-exporter.service \
    west/patroni/catalog/rep-1/hagen-catalog-pgbouncer.service \
    west/patroni/catalog/rep-1/haproxy.cfg \
    west/patroni/catalog/rep-1/hold-clients.sh \
    west/patroni/catalog/rep-1/hold.sh \
    west/patroni/catalog/rep-1/login.sh \
    west/patroni/catalog/rep-1/patroni.yml \
    west/patroni/catalog/rep-1/pgbackrest.conf \
    west/patroni/catalog/rep-1/pgbouncer.ini \
    west/patroni/catalog/rep-1/post-init.sh \
    west/patroni/catalog/rep-1/recover.sh \
    west/patroni/catalog/rep-1/start-over.sh \
    west/patroni/catalog/rep-1/subscribe.sh \
    west/patroni/catalog/rep-1/subscriber.sh
pack rep-2 \
    west/patroni/catalog/rep-2/backup-server.sh \
    west/patroni/catalog/rep-2/backup.sh \
    west/patroni/catalog/rep-2/etcd.yml \
    west/patroni/catalog/rep-2/first-boot.sh \
    west/patroni/catalog/rep-2/hagen-catalog-backup-full.service \
    west/patroni/catalog/rep-2/hagen-catalog-backup-full.timer \
    west/patroni/catalog/rep-2/hagen-catalog-backup-server.service \
    west/patroni/catalog/rep-2/hagen-catalog-etcd.service \
    west/patroni/catalog/rep-2/hagen-catalog-exporter.service \
    west/patroni/catalog/rep-2/hagen-catalog-haproxy.service \
    west/patroni/catalog/rep-2/hagen-catalog-patroni.service \
    west/patroni/catalog/rep-2/hagen-catalog-pgbackrest-exporter.service \
    west/patroni/catalog/rep-2/hagen-catalog-pgbouncer-exporter.service \
    west/patroni/catalog/rep-2/hagen-catalog-pgbouncer.service \
    west/patroni/catalog/rep-2/haproxy.cfg \
    west/patroni/catalog/rep-2/hold-clients.sh \
    west/patroni/catalog/rep-2/hold.sh \
    west/patroni/catalog/rep-2/login.sh \
    west/patroni/catalog/rep-2/patroni.yml \
    west/patroni/catalog/rep-2/pgbackrest.conf \
    west/patroni/catalog/rep-2/pgbouncer.ini \
    west/patroni/catalog/rep-2/post-init.sh \
    west/patroni/catalog/rep-2/recover.sh \
    west/patroni/catalog/rep-2/start-over.sh \
    west/patroni/catalog/rep-2/subscribe.sh \
    west/patroni/catalog/rep-2/subscriber.sh
pack rep-3 \
    west/patroni/catalog/rep-3/backup-server.sh \
    west/patroni/catalog/rep-3/backup.sh \
    west/patroni/catalog/rep-3/etcd.yml \
    west/patroni/catalog/rep-3/first-boot.sh \
    west/patroni/catalog/rep-3/hagen-catalog-backup-full.service \
    west/patroni/catalog/rep-3/hagen-catalog-backup-full.timer \
    west/patroni/catalog/rep-3/hagen-catalog-backup-server.service \
    west/patroni/catalog/rep-3/hagen-catalog-backup-verify.service \
    west/patroni/catalog/rep-3/hagen-catalog-backup-verify.timer \
    west/patroni/catalog/rep-3/hagen-catalog-etcd.service \
    west/patroni/catalog/rep-3/hagen-catalog-exporter.service \
    west/patroni/catalog/rep-3/hagen-catalog-haproxy.service \
    west/patroni/catalog/rep-3/hagen-catalog-patroni.service \
    west/patroni/catalog/rep-3/hagen-catalog-pgbackrest-exporter.service \
    west/patroni/catalog/rep-3/hagen-catalog-pgbouncer-exporter.service \
    west/patroni/catalog/rep-3/hagen-catalog-pgbouncer.service \
    west/patroni/catalog/rep-3/haproxy.cfg \
    west/patroni/catalog/rep-3/hold-clients.sh \
    west/patroni/catalog/rep-3/hold.sh \
    west/patroni/catalog/rep-3/login.sh \
    west/patroni/catalog/rep-3/patroni.yml \
    west/patroni/catalog/rep-3/pgbackrest.conf \
    west/patroni/catalog/rep-3/pgbouncer.ini \
    west/patroni/catalog/rep-3/post-init.sh \
    west/patroni/catalog/rep-3/recover.sh \
    west/patroni/catalog/rep-3/start-over.sh \
    west/patroni/catalog/rep-3/subscribe.sh \
    west/patroni/catalog/rep-3/subscriber.sh \
    west/patroni/catalog/rep-3/verify-backup.sh
pack west-1 \
    west/patroni/main/west-1/backup-server.sh \
    west/patroni/main/west-1/backup.sh \
    west/patroni/main/west-1/etcd.yml \
    west/patroni/main/west-1/first-boot.sh \
    west/patroni/main/west-1/hagen-main-backup-diff.service \
    west/patroni/main/west-1/hagen-main-backup-diff.timer \
    west/patroni/main/west-1/hagen-main-backup-full.service \
    west/patroni/main/west-1/hagen-main-backup-full.timer \
    west/patroni/main/west-1/hagen-main-backup-server.service \
    west/patroni/main/west-1/hagen-main-etcd.service \
    west/patroni/main/west-1/hagen-main-exporter.service \
    west/patroni/main/west-1/hagen-main-haproxy.service \
    west/patroni/main/west-1/hagen-main-keepalived.service \
    west/patroni/main/west-1/hagen-main-patroni.service \
    west/patroni/main/west-1/hagen-main-pgbackrest-exporter.service \
    west/patroni/main/west-1/hagen-main-pgbouncer-exporter.service \
    west/patroni/main/west-1/hagen-main-pgbouncer.service \
    west/patroni/main/west-1/haproxy.cfg \
    west/patroni/main/west-1/hold-clients.sh \
    west/patroni/main/west-1/hold.sh \
    west/patroni/main/west-1/keepalived.conf \
    west/patroni/main/west-1/keepalived.sh \
    west/patroni/main/west-1/login.sh \
    west/patroni/main/west-1/patroni.yml \
    west/patroni/main/west-1/pgbackrest.conf \
    west/patroni/main/west-1/pgbouncer.ini \
    west/patroni/main/west-1/post-init.sh \
    west/patroni/main/west-1/promote.sh \
    west/patroni/main/west-1/router-check.sh \
    west/patroni/main/west-1/start-over.sh \
    west/patroni/main/west-1/sysctl.conf
pack west-2 \
    west/patroni/main/west-2/backup-server.sh \
    west/patroni/main/west-2/backup.sh \
    west/patroni/main/west-2/etcd.yml \
    west/patroni/main/west-2/first-boot.sh \
    west/patroni/main/west-2/hagen-main-backup-diff.service \
    west/patroni/main/west-2/hagen-main-backup-diff.timer \
    west/patroni/main/west-2/hagen-main-backup-full.service \
    west/patroni/main/west-2/hagen-main-backup-full.timer \
    west/patroni/main/west-2/hagen-main-backup-server.service \
    west/patroni/main/west-2/hagen-main-etcd.service \
    west/patroni/main/west-2/hagen-main-exporter.service \
    west/patroni/main/west-2/hagen-main-haproxy.service \
    west/patroni/main/west-2/hagen-main-keepalived.service \
    west/patroni/main/west-2/hagen-main-patroni.service \
    west/patroni/main/west-2/hagen-main-pgbackrest-exporter.service \
    west/patroni/main/west-2/hagen-main-pgbouncer-exporter.service \
    west/patroni/main/west-2/hagen-main-pgbouncer.service \
    west/patroni/main/west-2/haproxy.cfg \
    west/patroni/main/west-2/hold-clients.sh \
    west/patroni/main/west-2/hold.sh \
    west/patroni/main/west-2/keepalived.conf \
    west/patroni/main/west-2/keepalived.sh \
    west/patroni/main/west-2/login.sh \
    west/patroni/main/west-2/patroni.yml \
    west/patroni/main/west-2/pgbackrest.conf \
    west/patroni/main/west-2/pgbouncer.ini \
    west/patroni/main/west-2/post-init.sh \
    west/patroni/main/west-2/promote.sh \
    west/patroni/main/west-2/router-check.sh \
    west/patroni/main/west-2/start-over.sh \
    west/patroni/main/west-2/sysctl.conf
pack west-3 \
    west/patroni/main/west-3/backup-server.sh \
    west/patroni/main/west-3/backup.sh \
    west/patroni/main/west-3/etcd.yml \
    west/patroni/main/west-3/first-boot.sh \
    west/patroni/main/west-3/hagen-main-backup-diff.service \
    west/patroni/main/west-3/hagen-main-backup-diff.timer \
    west/patroni/main/west-3/hagen-main-backup-full.service \
    west/patroni/main/west-3/hagen-main-backup-full.timer \
    west/patroni/main/west-3/hagen-main-backup-server.service \
    west/patroni/main/west-3/hagen-main-backup-verify.service \
    west/patroni/main/west-3/hagen-main-backup-verify.timer \
    west/patroni/main/west-3/hagen-main-etcd.service \
    west/patroni/main/west-3/hagen-main-exporter.service \
    west/patroni/main/west-3/hagen-main-haproxy.service \
    west/patroni/main/west-3/hagen-main-keepalived.service \
    west/patroni/main/west-3/hagen-main-patroni.service \
    west/patroni/main/west-3/hagen-main-pgbackrest-exporter.service \
    west/patroni/main/west-3/hagen-main-pgbouncer-exporter.service \
    west/patroni/main/west-3/hagen-main-pgbouncer.service \
    west/patroni/main/west-3/haproxy.cfg \
    west/patroni/main/west-3/hold-clients.sh \
    west/patroni/main/west-3/hold.sh \
    west/patroni/main/west-3/keepalived.conf \
    west/patroni/main/west-3/keepalived.sh \
    west/patroni/main/west-3/login.sh \
    west/patroni/main/west-3/patroni.yml \
    west/patroni/main/west-3/pgbackrest.conf \
    west/patroni/main/west-3/pgbouncer.ini \
    west/patroni/main/west-3/post-init.sh \
    west/patroni/main/west-3/promote.sh \
    west/patroni/main/west-3/router-check.sh \
    west/patroni/main/west-3/start-over.sh \
    west/patroni/main/west-3/verify-backup.sh \
    west/patroni/main/west-3/sysctl.conf
