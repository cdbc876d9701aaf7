#!/usr/bin/env bash
# Prepares host west-1 for cluster main: creates the directories and checks all other prerequisites. It starts nothing and
# writes no secret. You can run it again at any time: it leaves alone what is right. As root it also sets owners. For a test, run
# it as an unprivileged user.
#
#   first-boot.sh   prepares this host, and reports what is missing
#   --dry-run       makes the same checks, says which directories it would create or change, and changes nothing
#
# Exit status 0: ready. 1: something is missing. 2: wrong usage.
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
[ $# -eq 0 ] || misused "unknown argument $1"

problems=0
complain() {
    echo "first-boot: $*" >&2
    problems=$((problems + 1))
}

account=postgres
root=false
if [ "$(id -u)" = 0 ]; then
    root=true
fi

# as OWNER COMMAND…: runs a command as that account. A network share may give root fewer rights than the account (root squash).
as() {
    if "$root"; then (cd / && runuser -u "$1" -- "${@:2}"); else "${@:2}"; fi
}

# directory PATH OWNER MODE [shared]: changes only what differs. A step may fail, as long as the owner can write there in the end.
directory() {
    local path=$1 owner=$2 mode=$3 shared=${4:-} own state uid has name why=''
    if ! "$root"; then
        own=$(id -u)
        owner=$(id -un 2>/dev/null) || owner=$own
    elif ! own=$(id -u "$owner" 2>/dev/null); then
        complain "there is no account $owner"
        return
    fi
    if [ ! -d "$path" ] && ! as "$owner" test -d "$path"; then
        if [ "$dry_run" = yes ]; then
            echo "would create $path for $owner, with mode $mode"
            return
        fi
        # On a share, the account tries first: what a squashed root creates belongs to nobody.
        if ! { [ -n "$shared" ] && as "$owner" mkdir -p -- "$path" 2>/dev/null; } && ! why=$(mkdir -p -- "$path" 2>&1) &&
            ! as "$owner" mkdir -p -- "$path" 2>/dev/null; then
            complain "cannot create $path ($why): create it for $owner (uid $own) with mode $mode; for a network share, do that on the file server"
            return
        fi
    fi
    if ! state=$(stat -L -c '%u %a %U' -- "$path" 2>/dev/null || as "$owner" stat -L -c '%u %a %U' -- "$path"); then
        complain "cannot look at $path"
        return
    fi
    read -r uid has name <<<"$state"
    # Never take a shared directory from another account: that may be this account on another member, with another uid.
    if [ -z "$shared" ] || [ "$uid" = 0 ] || [ "$uid" = "$own" ]; then
        if "$root" && [ "$uid" != "$own" ]; then
            if [ "$dry_run" = yes ]; then
                echo "would give $path to $owner, with mode $mode"
                return
            fi
            # Change the owner of this directory only, not of its parents.
            if why=$(chown "$owner:" -- "$path" 2>&1); then uid=$own name=$owner; fi
        fi
        # chmod keeps a set-group-ID bit that the directory has inherited, so that bit alone is no difference.
        if [ "$uid" = "$own" ] && [ $((8#$has & (8#$mode | 8#777))) != $((8#$mode)) ]; then
            if [ "$dry_run" = yes ]; then
                echo "would change the mode of $path from $has to $mode"
                return
            fi
            if why=$(chmod "$mode" -- "$path" 2>&1 || as "$owner" chmod "$mode" -- "$path" 2>&1); then has=$mode why=''; fi
        fi
    fi
    if ! as "$owner" test -w "$path" || ! as "$owner" test -x "$path"; then
        complain "$owner (uid $own) cannot write to $path, which belongs to $name (uid $uid) and has mode $has${why:+ ($why)}." \
            "Give it to uid $own with mode $mode, and let that uid enter the directories above it. For a network share, do that on the file server, and use the same uid on all members"
    elif [ "$mode" = 0700 ] && { [ "$uid" != "$own" ] || [ $((8#$has & 8#077)) != 0 ]; }; then
        complain "$path must belong to $owner and have mode 0700, but it belongs to $name and has mode $has${why:+ ($why)}"
    fi
}

directory /var/lib/etcd/hagen etcd 0700
directory /run/postgresql postgres 2775
directory /var/log/postgresql postgres 2750
directory /run/hagen-main-haproxy haproxy 0750
directory /var/lib/postgresql/16/main postgres 0700
directory /var/lib/postgresql/16/main-spool postgres 0700
directory /run/postgresql/pgbackrest-main postgres 0770

# The account test-restores backups and moves old data aside next to the data directory.
beside=/var/lib/postgresql/16
if "$root" && [ -d "$beside" ] && [ "$(stat -c %U -- "$beside")" != "$account" ]; then
    complain "$beside must belong to $account"
fi

command -v etcd >/dev/null || complain 'not installed:' etcd
command -v patroni >/dev/null || complain 'not installed:' patroni
command -v /usr/lib/postgresql/16/bin/postgres >/dev/null || complain 'not installed:' /usr/lib/postgresql/16/bin/postgres
command -v /usr/lib/postgresql/16/bin/pg_rewind >/dev/null || complain 'not installed:' /usr/lib/postgresql/16/bin/pg_rewind
command -v /usr/lib/postgresql/16/bin/psql >/dev/null || complain 'not installed:' /usr/lib/postgresql/16/bin/psql
command -v curl >/dev/null || complain 'not installed:' curl
command -v pgbackrest >/dev/null || complain 'not installed:' pgbackrest
command -v haproxy >/dev/null || complain 'not installed:' haproxy
command -v pgbouncer >/dev/null || complain 'not installed:' pgbouncer
command -v keepalived >/dev/null || complain 'not installed:' keepalived
command -v ip >/dev/null || complain 'not installed:' ip

# Check versions, because older programs reject or silently ignore settings that they do not know.
# version PROGRAM ARGUMENT: prints the version that the program reports.
version() { "$@" 2>&1 | grep -Eo '[0-9]+(\.[0-9]+)+' | head -n 1; }
# older HAS LEAST: succeeds if version HAS is older than LEAST.
older() {
    awk -v has="$1" -v least="$2" 'BEGIN {
        split(has, h, "."); n = split(least, l, ".")
        for (i = 1; i <= n; i++) if (h[i] + 0 != l[i] + 0) exit !(h[i] + 0 < l[i] + 0)
        exit 1
    }'
}
# at_least LEAST NAME WHY PROGRAM ARGUMENT: checks the version. Skips a program that is not installed.
at_least() {
    least=$1 name=$2 why=$3
    shift 3
    command -v "$1" >/dev/null || return 0
    has=$(version "$@") || has=
    if [ -z "$has" ]; then
        complain "$name does not report its version ($*); $least or newer is needed: $why"
    elif older "$has" "$least"; then
        complain "$name $has is installed, and $least or newer is needed: $why"
    fi
}

at_least 3.4 etcd 'Patroni uses its v3 API' etcd --version
at_least 4.0 Patroni 'older versions silently treat quorum as asynchronous replication' patroni --version
at_least 2.37 pgBackRest 'older versions lack the TLS server that backups use to read a standby' pgbackrest version
at_least 2.3 HAProxy 'older versions cannot set when a silent connection counts as dead' haproxy -v
at_least 1.21 PgBouncer 'older versions do not start with the setting for prepared statements' pgbouncer --version
has=$(version /usr/lib/postgresql/16/bin/postgres --version) || has=
[ -z "$has" ] || [ "${has%%.*}" = 16 ] || complain /usr/lib/postgresql/16/bin/postgres" is PostgreSQL $has, and these files are for "16

# Debian's package starts its own cluster. Patroni would mistake that data for a member's, or find the socket in use.
data=/var/lib/postgresql/16/main
if command -v pg_lsclusters >/dev/null; then
    while read -r version name port status _ place _; do
        remove="if you do not need its data: pg_dropcluster --stop $version $name (create_main_cluster = false in /etc/postgresql-common/createcluster.conf keeps the package from making one)"
        if [ "$place" = "$data" ]; then
            complain "$data is the cluster $version $name of the package (port $port, $status), not a member; $remove"
        elif [ "$port" = 5432 ]; then
            complain "the cluster $version $name of the package ($status) has port $port; $remove, else give it another port"
        fi
    done < <(pg_lsclusters --no-header)
fi
# Skip this check once the member runs, because it then holds the port itself.
if [ ! -f "$data/postmaster.pid" ] && (exec 3<>/dev/tcp/10.2.1.11/5432) 2>/dev/null; then
    complain 'another program listens on the address and port for PostgreSQL:' 10.2.1.11 5432
fi

[ -r /etc/patroni/etcd.yml ] || complain 'not copied:' /etc/patroni/etcd.yml
[ -r /etc/patroni/rejoin-etcd.sh ] || complain 'not copied:' /etc/patroni/rejoin-etcd.sh
[ -r /etc/patroni/patroni.yml ] || complain 'not copied:' /etc/patroni/patroni.yml
[ -r /etc/patroni/post-init.sh ] || complain 'not copied:' /etc/patroni/post-init.sh
[ -r /etc/patroni/pgbackrest.conf ] || complain 'not copied:' /etc/patroni/pgbackrest.conf
[ -r /etc/patroni/fetch-wal.sh ] || complain 'not copied:' /etc/patroni/fetch-wal.sh
[ -r /etc/patroni/backup.sh ] || complain 'not copied:' /etc/patroni/backup.sh
[ -r /etc/patroni/backup-server.sh ] || complain 'not copied:' /etc/patroni/backup-server.sh
[ -r /etc/patroni/start-over.sh ] || complain 'not copied:' /etc/patroni/start-over.sh
[ -r /etc/patroni/login.sh ] || complain 'not copied:' /etc/patroni/login.sh
[ -r /etc/patroni/restart.sh ] || complain 'not copied:' /etc/patroni/restart.sh
[ -r /etc/patroni/settings.sh ] || complain 'not copied:' /etc/patroni/settings.sh
[ -r /etc/patroni/promote.sh ] || complain 'not copied:' /etc/patroni/promote.sh
[ -r /etc/patroni/haproxy.cfg ] || complain 'not copied:' /etc/patroni/haproxy.cfg
[ -r /etc/patroni/hold.sh ] || complain 'not copied:' /etc/patroni/hold.sh
[ -r /etc/patroni/pgbouncer.ini ] || complain 'not copied:' /etc/patroni/pgbouncer.ini
[ -r /etc/patroni/hold-clients.sh ] || complain 'not copied:' /etc/patroni/hold-clients.sh
[ -r /etc/patroni/keepalived.conf ] || complain 'not copied:' /etc/patroni/keepalived.conf
[ -r /etc/patroni/keepalived.sh ] || complain 'not copied:' /etc/patroni/keepalived.sh
[ -r /etc/patroni/router-check.sh ] || complain 'not copied:' /etc/patroni/router-check.sh

# environment_file PATH VARIABLE…: the README names the variables of each. Values are never printed.
environment_file() {
    local file=$1 variable
    shift
    if [ ! -f "$file" ]; then
        complain "$file is missing"
        return
    fi
    case $(stat -c %a -- "$file") in
        ?00) ;;
        *) complain "$file must be readable by its owner alone (mode 0600)" ;;
    esac
    for variable in "$@"; do
        grep -Eq "^$variable=.+" -- "$file" || complain "$file does not set $variable"
    done
    if "$root" && [ "$(stat -c %U -- "$file")" != root ] && [ "$(stat -c %U -- "$file")" != "$account" ]; then
        complain "$file must belong to root or $account"
    fi
}

environment_file /etc/patroni/main.env PATRONI_SUPERUSER_PASSWORD PATRONI_REPLICATION_PASSWORD PATRONI_REWIND_PASSWORD PATRONI_RESTAPI_PASSWORD HAGEN_APPLICATION_PASSWORD DATA_SOURCE_PASS PGBACKREST_REPO1_S3_KEY PGBACKREST_REPO1_S3_KEY_SECRET PGBACKREST_REPO2_S3_KEY PGBACKREST_REPO2_S3_KEY_SECRET
environment_file /etc/patroni/main-pool.env PGPASSWORD

users=/etc/patroni/userlist.txt
if [ ! -f "$users" ]; then
    complain "$users is missing: the users of PgBouncer, see the README"
elif [ "$(stat -c %a -- "$users")" != 600 ] && [ "$(stat -c %a -- "$users")" != 400 ]; then
    complain "$users must be readable by its owner alone (mode 0600)"
elif "$root" && [ "$(stat -c %U -- "$users")" != "$account" ]; then
    complain "$users must belong to $account"
fi

certificates=/etc/hagen/tls
for file in tls.crt tls.key ca.crt; do
    [ -r "$certificates/$file" ] || complain "$certificates/$file is missing"
done
if [ -f "$certificates/tls.key" ]; then
    # PostgreSQL accepts a key that it owns with mode 0600, or a group-readable key that root owns.
    case $(stat -c %a -- "$certificates/tls.key") in
        600 | 400 | 640 | 440) ;;
        *) complain "$certificates/tls.key must have mode 0600, or 0640 and belong to root" ;;
    esac
fi

# Members authenticate with this name to read each other's files for backups (tls-server-auth). The address must be listed as a
# DNS name, because older pgBackRest ignores IP addresses in a certificate. If either is missing, backups always read the primary.
name=postgres-main
address=10.2.1.11
if command -v openssl >/dev/null && [ -r "$certificates/tls.crt" ]; then
    openssl x509 -in "$certificates/tls.crt" -noout -subject -nameopt multiline | tr -d ' ' | grep -Fx -e "commonName=$name" >/dev/null ||
        complain "$certificates/tls.crt must have the common name $name"
    openssl x509 -in "$certificates/tls.crt" -noout -ext subjectAltName 2>/dev/null | tr -d ' ' | tr , '\n' | grep -Fix -e "DNS:$address" >/dev/null ||
        complain "$certificates/tls.crt must name $address as a DNS name, too"
fi

# Without this setting, HAProxy starts only on the router that holds the virtual address.
setting=net.ipv4.ip_nonlocal_bind
[ "$(cat "/proc/sys/${setting//.//}" 2>/dev/null)" = 1 ] ||
    complain "$setting is not 1: copy sysctl.conf to" /etc/sysctl.d/60-hagen-main.conf 'and run: systemctl restart systemd-sysctl'

[ "$dry_run" = no ] || echo 'dry run: nothing was changed'
if [ "$problems" -gt 0 ]; then
    echo "first-boot: $problems to fix before the first start" >&2
    exit 1
fi
[ "$dry_run" = yes ] || echo 'first-boot: ready'
