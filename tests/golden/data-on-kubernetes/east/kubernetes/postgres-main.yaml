# PostgreSQL under Patroni: accounts, services, configuration, members.
# Its passwords come from the Secrets that are named below; none of them is written here.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postgres-main
  namespace: store
  labels:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  # The identity of the members at the object stores that hold the WAL archive.
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    eks.amazonaws.com/role-arn: arn:aws:iam::204817395516:role/store-backup
automountServiceAccountToken: false
---
# Every member has a host name here, ready or not: the others must find one that is still catching up.
apiVersion: v1
kind: Service
metadata:
  name: postgres-main-members
  namespace: store
  labels:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
  ports:
    - name: postgres
      port: 5432
      targetPort: postgres
    - name: patroni
      port: 8008
      targetPort: patroni
    - name: pgbackrest-tls
      port: 8432
      targetPort: pgbackrest-tls
---
# The primary; the router finds it.
apiVersion: v1
kind: Service
metadata:
  name: postgres-main
  namespace: store
  labels:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: router
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/name: haproxy
    app.kubernetes.io/part-of: store
  ports:
    - name: postgres
      port: 5432
      targetPort: primary
  # A router that loses its power closes no connection. This way, a lost zone takes only the router of its own clients.
  trafficDistribution: PreferSameZone
---
# The replicas, for reads that may lag.
apiVersion: v1
kind: Service
metadata:
  name: postgres-main-replicas
  namespace: store
  labels:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: router
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/name: haproxy
    app.kubernetes.io/part-of: store
  ports:
    - name: postgres
      port: 5432
      targetPort: replicas
  # A router that loses its power closes no connection. This way, a lost zone takes only the router of its own clients.
  trafficDistribution: PreferSameZone
---
# The target of main.east.db.example.com: other regions stream from it and write to it. external-dns creates the DNS record; without external-dns, create it manually.
apiVersion: v1
kind: Service
metadata:
  name: postgres-main-endpoint
  namespace: store
  labels:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    external-dns.alpha.kubernetes.io/hostname: main.east.db.example.com
    external-dns.alpha.kubernetes.io/ttl: '60'
    external-dns.kubernetes.io/hostname: main.east.db.example.com
    external-dns.kubernetes.io/ttl: '60'
spec:
  type: LoadBalancer
  selector:
    app.kubernetes.io/component: router
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/name: haproxy
    app.kubernetes.io/part-of: store
  ports:
    - name: postgres
      port: 5432
      targetPort: primary
  loadBalancerSourceRanges:
    - '10.0.0.0/8'
---
# Pods read this at startup. The cluster's settings Deployment merges a changed `bootstrap.dcs` into the running cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main-config
  namespace: store
  labels:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    kustomize.toolkit.fluxcd.io/substitute: disabled
    hagen.dev/rendered-digest: '01bf5e34e971d4ab'
data:
  patroni.yml: |
    # Name, addresses and passwords come from PATRONI_… in each pod's environment. PostgreSQL parameters are in bootstrap.dcs:
    # Patroni ignores the parameters that it controls if they are set elsewhere (R-PG-03).
    scope: patroni-main
    ctl:
      cacert: /etc/hagen/tls/ca.crt
    restapi:
      listen: '0.0.0.0:8008'
      authentication:
        username: patroni
      certfile: /etc/hagen/tls/tls.crt
      keyfile: /etc/hagen/tls/tls.key
      cafile: /etc/hagen/tls/ca.crt
    namespace: /hagen/store/
    etcd3:
      hosts:
        - postgres-main-etcd-0.postgres-main-etcd.store.svc.cluster.local:2379
        - postgres-main-etcd-1.postgres-main-etcd.store.svc.cluster.local:2379
        - postgres-main-etcd-2.postgres-main-etcd.store.svc.cluster.local:2379
      protocol: https
      cacert: /etc/hagen/tls/ca.crt
      cert: /etc/hagen/tls/tls.crt
      key: /etc/hagen/tls/tls.key
    bootstrap:
      dcs:
        ttl: 20
        loop_wait: 5
        retry_timeout: 5
        maximum_lag_on_failover: 16777216
        primary_start_timeout: 300
        failsafe_mode: true
        check_timeline: true
        synchronous_mode: quorum
        synchronous_mode_strict: false
        synchronous_node_count: 1
        slots:
          standby_west:
            type: physical
        postgresql:
          use_pg_rewind: true
          use_slots: true
          recovery_conf:
            restore_command: 'if test -x /etc/patroni/fetch-wal.sh; then /etc/patroni/fetch-wal.sh %f "%p" pgbackrest --stanza=main archive-get; else pgbackrest --stanza=main archive-get %f "%p"; fi'
          parameters:
            wal_level: replica
            hot_standby: 'on'
            wal_log_hints: 'on'
            max_wal_senders: 12
            max_replication_slots: 12
            wal_keep_size: '1GB'
            max_slot_wal_keep_size: '100GB'
            password_encryption: scram-sha-256
            tcp_keepalives_idle: 10
            tcp_keepalives_interval: 5
            tcp_keepalives_count: 3
            tcp_user_timeout: '30s'
            log_lock_waits: 'on'
            log_checkpoints: 'on'
            client_connection_check_interval: '10s'
            ssl: 'on'
            ssl_cert_file: /etc/hagen/tls/tls.crt
            ssl_key_file: /etc/hagen/tls/tls.key
            ssl_ca_file: /etc/hagen/tls/ca.crt
            ssl_min_protocol_version: TLSv1.2
            archive_mode: 'on'
            archive_command: 'pgbackrest --stanza=main archive-push "%p"'
            archive_timeout: '60s'
            max_connections: 200
            shared_buffers: '4GB'
          pg_hba:
            - local all all scram-sha-256
            - local replication replicator scram-sha-256
            - host all postgres all reject
            - hostssl replication replicator all scram-sha-256
            - hostssl postgres rewinder all scram-sha-256
            - 'host all replicator,rewinder all reject'
            - hostssl all all all scram-sha-256
      method: initdb
      initdb:
        - encoding: UTF8
        - locale: C.UTF-8
        - data-checksums
      post_bootstrap: /etc/patroni/post-bootstrap.sh
      pgbackrest:
        command: pgbackrest --stanza=main --delta restore
        keep_existing_recovery_conf: true
        no_params: true
    postgresql:
      listen: '0.0.0.0:5432'
      data_dir: /var/lib/postgresql/16/main
      bin_dir: /usr/lib/postgresql/16/bin
      pgpass: /run/postgresql/.pgpass
      use_unix_socket: true
      use_unix_socket_repl: true
      authentication:
        superuser:
          username: postgres
        replication:
          sslmode: verify-ca
          sslrootcert: /etc/hagen/tls/ca.crt
          username: replicator
        rewind:
          sslmode: verify-ca
          sslrootcert: /etc/hagen/tls/ca.crt
          username: rewinder
      parameters:
        unix_socket_directories: /run/postgresql
        log_destination: stderr
        logging_collector: 'off'
        hagen.site: store/-/store/main/east
      create_replica_methods:
        - pgbackrest
        - basebackup
      basebackup:
        - checkpoint: fast
      pgbackrest:
        command: pgbackrest --stanza=main --delta restore
        keep_data: true
        no_params: true
    watchdog:
      mode: 'off'
  # Runs once, on the first primary. Creates the roles and the database that Patroni does not create.
  post-bootstrap.sh: |
    #!/bin/sh
    set -eu
    # psql reads the passwords from the environment with backquotes, so they never appear in an argument.
    psql --no-psqlrc --quiet --set=ON_ERROR_STOP=1 --dbname="$1" <<'SQL'
    \set application `printenv APPLICATION_USER`
    \set application_password `printenv APPLICATION_PASSWORD`
    \set monitoring_password `printenv MONITORING_PASSWORD`
    \set database `printenv APPLICATION_DATABASE`
    SET log_statement = 'none';
    SET log_min_duration_statement = -1;
    SET log_min_error_statement = 'panic';
    SET password_encryption = 'scram-sha-256';
    SELECT format('CREATE ROLE %I LOGIN', :'application')
      WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'application') \gexec
    ALTER ROLE :"application" LOGIN PASSWORD :'application_password';
    SELECT 'CREATE ROLE monitor LOGIN CONNECTION LIMIT 5'
      WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'monitor') \gexec
    ALTER ROLE monitor PASSWORD :'monitoring_password';
    GRANT pg_monitor TO monitor;
    SELECT format('CREATE DATABASE %I OWNER %I', :'database', :'application')
      WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'database') \gexec
    SQL
    # WAL archiving needs the stanza. A repository with another cluster's history stays unchanged; the backup job reports it.
    pgbackrest --stanza="$STANZA" --no-online stanza-create || echo "stanza-create failed: the next backup job tries again" >&2
  # Starts a member. Refuses an image whose programs would silently ignore settings in these files.
  start.sh: |
    #!/bin/sh
    set -eu

    # With arguments, Patroni calls this to create a database: in place of initdb, or before it restores a former generation.
    # A member that has data, or copies it from another, never comes here.
    if [ $# -gt 0 ]; then
        refuse() { echo "start: no new database is created, because $*" >&2; exit 1; }
        found=$(timeout 240 pgbackrest --stanza="${STANZA:?}" --log-level-console=off --output=json info) || found=unreadable
        case $found in
            *'"label":"'* | *'"min":"'*)
                refuse "the archive holds one. To get it back: hagen recover plan BLUEPRINT --restore postgres.$STANZA --at latest -o dr." \
                    'To start empty instead, raise backup.generation, remove backup.restoreGeneration, and apply.' ;;
            unreadable | *'"code":99'*)
                timeout 20 pgbackrest --stanza="$STANZA" info | grep -m 2 'Error\]' >&2 || true
                refuse 'the archive cannot be read, and may hold one. Correct its bucket, keys or passphrase.' ;;
        esac
        [ "$1" = pgbackrest ] || set -- /usr/lib/postgresql/16/bin/initdb "$@"
        exec "$@"
    fi
    export PATRONI_POSTGRESQL_BIN_INITDB="$0" ARCHIVE_GUARD="$0"

    problems=0
    complain() {
        echo "start: $*" >&2
        problems=$((problems + 1))
    }

    major=16
    bin=/usr/lib/postgresql/16/bin
    data=/var/lib/postgresql/16/main
    [ -x "$bin/postgres" ] || complain "the blueprint has version $major, but this image lacks $bin/postgres. Use an image of PostgreSQL $major."
    # Each major version has its own data directory. Patroni would take a new one for an empty member.
    if [ ! -e "$data/PG_VERSION" ]; then
        for other in "${data%/*/*}"/*/"${data##*/}/PG_VERSION"; do
            [ -e "$other" ] || continue
            complain "this volume has the data of PostgreSQL $(cat "$other"), which version $major cannot read. The data is unchanged." \
                'Set version and image back, apply, and delete this pod. To upgrade, see "Major versions" in docs/patroni.md of hagen.'
        done
    fi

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

    at_least 4.0 Patroni 'older versions silently treat quorum as asynchronous replication' patroni --version
    at_least 2.37 pgBackRest 'older versions lack the TLS server that backups use to read a standby' pgbackrest version
    [ "$problems" = 0 ] || exit 1
    exec patroni /etc/patroni/patroni.yml
  # Changes passwords without refusing clients. See the cluster's README.
  login.sh: |
    #!/usr/bin/env bash
    # Changes passwords in cluster main without refusing clients. Run it on the primary; see "New passwords and certificates" in the README.
    #
    #   login.sh set ROLE <FILE        sets the password of ROLE to the first line of FILE; existing connections stay open
    #   login.sh add ROLE <FILE        adds a second login for the services: ROLE acts as the database owner, who owns the objects that it creates
    #   login.sh end ROLE [SECONDS]    disables the login; refuses if ROLE was active in the last SECONDS (default: 60).
    #                                  Closes connections that were idle for longer, such as those of a pool
    #   login.sh list                  lists the roles that may log in, with their connection counts
    #   --dry-run                      makes the same checks, reads no password, and changes nothing
    #
    # Passwords go to the server on standard input, with server logging off, so they appear on no command line and in no log.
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


    psql=/usr/lib/postgresql/16/bin/psql
    database=store
    # The members and Patroni use these roles, so they must never be disabled.
    keep='postgres replicator rewinder monitor'

    refuse() { printf 'login.sh: refused: %s\n' "$*" >&2; exit 3; }
    # A frozen server accepts a connection and never answers. This limits the login of psql, pg_dump and pgBackRest.
    export PGCONNECT_TIMEOUT=30
    # briefly COMMAND...: for a call that a working server answers at once. With --foreground, Ctrl-C still reaches it.
    # shellcheck disable=SC2317  # not every script has such a call
    briefly() { timeout --foreground --verbose 120 "$@"; }
    # A statement that waits for a lock would outlast psql.
    export PGOPTIONS='-c lock_timeout=60s'
    ask() {
        briefly "$psql" --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --host=/run/postgresql --port=5432 \
            --username=postgres --set=role="${role:-}" --set=database="$database" --dbname="$database" "$@"
    }

    action=${1:-}
    role=${2:-}
    case $action in
        list) [ $# = 1 ] || misused "list takes no role" ;;
        set | add | end)
            [ $# = 2 ] || { [ "$action" = end ] && [ $# = 3 ]; } || misused "$action takes one role"
            case ${3:-60} in '' | *[!0-9]*) misused "SECONDS must be a number" ;; esac
            case $role in '' | *[!a-z0-9_]* | [0-9]* | pg_*) misused "a role name may contain only lower-case letters, digits and underscores" ;; esac
            ;;
        *) misused "expected set, add, end or list" ;;
    esac
    export PGPASSWORD=${PATRONI_SUPERUSER_PASSWORD:?is missing in the environment}
    is_standby=$(ask --command='SELECT pg_is_in_recovery()') || refuse "PostgreSQL does not answer here"
    [ "$is_standby" = f ] || refuse "this member is not the primary"

    # Reads the first line of standard input into an environment variable for psql.
    password() {
        IFS= read -r NEW_PASSWORD || [ -n "$NEW_PASSWORD" ] || misused "no password on standard input"
        case $NEW_PASSWORD in ????????????*) ;; *) refuse "the password has fewer than 12 characters" ;; esac
        export NEW_PASSWORD
    }
    quiet="SET log_statement = 'none'; SET log_min_duration_statement = -1; SET log_min_error_statement = 'panic'; SET password_encryption = 'scram-sha-256';"

    case $action in
        set)
            [ "$(ask <<<"SELECT count(*) FROM pg_roles WHERE rolname = :'role'")" = 1 ] || refuse "there is no role $role"
            would "set the password of $role"
            password
            ask <<SQL
    \set password \`printenv NEW_PASSWORD\`
    $quiet
    ALTER ROLE :"role" PASSWORD :'password';
    SQL
            echo "$role: new connections need the new password"
            ;;
        add)
            case " $keep " in *" $role "*) refuse "$role is not a service login" ;; esac
            would "let $role log in with the given password, as the owner of $database"
            password
            ask <<SQL
    \set password \`printenv NEW_PASSWORD\`
    $quiet
    BEGIN;
    SELECT pg_get_userbyid(datdba) AS owner FROM pg_database WHERE datname = :'database' \gset
    SELECT format('CREATE ROLE %I', :'role') WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'role') \gexec
    ALTER ROLE :"role" LOGIN PASSWORD :'password';
    -- The owner needs no membership in its own role.
    SELECT format('GRANT %I TO %I', :'owner', :'role') WHERE :'owner' <> :'role' \gexec
    SELECT format('ALTER ROLE %I IN DATABASE %I SET role = %L', :'role', :'database', :'owner') WHERE :'owner' <> :'role' \gexec
    COMMIT;
    SQL
            echo "$role: may log in"
            ;;
        end)
            case " $keep " in *" $role "*) refuse "$role is not a service login" ;; esac
            others=$(ask <<<"SELECT count(*) FROM pg_roles r WHERE rolcanlogin AND rolname <> :'role' AND NOT rolsuper AND pg_has_role(r.oid, (SELECT datdba FROM pg_database WHERE datname = :'database'), 'MEMBER')")
            [ "$others" != 0 ] || refuse "the services have no other login: add one first"
            # A pool keeps idle connections open, so use their last activity to decide whether the role is in use.
            used=$(ask --set=idle="${3:-60}" <<<"SELECT count(*) FROM pg_stat_activity WHERE usename = :'role' AND (state <> 'idle' OR state_change > clock_timestamp() - make_interval(secs => :idle))")
            [ "$used" = 0 ] || refuse "$used connections of $role are in use, or were in the last ${3:-60} s"
            would "disable the login $role, and close its idle connections"
            ask >/dev/null <<'SQL'
    ALTER ROLE :"role" NOLOGIN PASSWORD NULL;
    SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = :'role';
    SQL
            echo "$role: logs in no more"
            ;;
        list)
            ask <<<"SELECT rolname || ': ' || (SELECT count(*) FROM pg_stat_activity WHERE usename = rolname) || ' connected' FROM pg_roles WHERE rolcanlogin ORDER BY rolname"
            ;;
    esac
  fetch-wal.sh: |
    #!/bin/sh
    # The restore_command of a standby. It keeps a promotion from waiting for an archive that does not answer.
    #
    #   fetch-wal.sh NAME DESTINATION COMMAND...   runs COMMAND... NAME PATH to get the WAL segment or timeline history NAME
    #   --dry-run                                  says whether it would wait for the file, and changes nothing
    #
    # PostgreSQL asks the archive about five times before it takes writes, and pgBackRest retries for minutes each time (F-RC-10).
    # A standby that has streamed does not need those files, so it waits only briefly. The fetch goes on in the background, and
    # a later call delivers its file: a standby asks again every few seconds.
    # A server that is replaying the archive always waits, because it would take a missing file for the end of the WAL (F-PG-22).
    set -eu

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

    [ $# -ge 3 ] || misused 'expected the name of a WAL file, its destination and a command'
    name=$1 destination=$2
    shift 2

    # PostgreSQL runs this in the data directory. It empties base/pgsql_tmp at each start, and no backup copies it.
    fetched=base/pgsql_tmp/pgsql_tmp.archive
    # Its time is that of the last segment from the archive. It is removed at the end of the archive.
    replaying=pg_wal/replaying
    segments='????????????????????????'
    case $name in
        *.history) kind=history other_kind=segment ;;
        ????????????????????????) kind=segment other_kind=history ;;
        *) misused "$name is neither a WAL segment nor a timeline history" ;;
    esac

    # Succeeds if the newest WAL did not come from the archive, or if the archive had no more.
    has_streamed() {
        [ ! -e recovery.signal ] || return 1
        [ ! -e "$replaying" ] || set -- -newer "$replaying"
        [ -n "$(find pg_wal/ -maxdepth 1 -name "$segments" "$@" 2>/dev/null)" ]
    }

    fetch_patiently() {
        status=0
        "$@" "$name" "$destination" || status=$?
        case $kind:$status in
            # pg_rewind runs this in another directory.
            segment:0) [ ! -d pg_wal ] || touch "$replaying" ;;
            segment:1) rm -f "$replaying" ;;
        esac
        exit "$status"
    }

    deliver() {
        [ -e "$fetched/$name" ] || return 1
        if [ "$kind" = history ]; then
            # PostgreSQL asks for the same history several times.
            cp "$fetched/$name" "$destination"
        else
            mv "$fetched/$name" "$destination" && touch "$replaying"
        fi
    }

    # Fails if the last fetch of this kind is still running. The background process keeps the lock until it ends.
    start_fetch() (
        flock -n 9 || exit 1
        # A segment that nobody has asked for again has been streamed since.
        [ "$kind" = history ] || find "$fetched" -name "$segments" -delete
        { "$@" "$name" "$fetched/$kind.partial" 9>&- && mv "$fetched/$kind.partial" "$fetched/$name"; } &
    ) 9>>"$fetched/$kind.lock"

    if ! has_streamed; then
        would "fetch $name, and wait until the archive answers"
        fetch_patiently "$@"
    fi
    would "fetch $name in the background, and wait 2 s for it"

    # Status 1 means that there is no such file yet. PostgreSQL then streams, or ends its promotion.
    if deliver; then exit 0; fi
    mkdir -p "$fetched"
    start_fetch "$@"
    # If a fetch of the other kind is overdue, this one would be late too.
    if flock -n "$fetched/$other_kind.lock" true; then
        timeout 2 flock "$fetched/$kind.lock" true || true
    fi
    deliver
  pgbackrest.conf: |
    # Keys and passphrases come from PGBACKREST_REPO… in the environment.
    [global]
    # near
    repo1-path=/store/pgbackrest
    repo1-type=s3
    repo1-s3-bucket=store-backups-east
    repo1-s3-endpoint=s3.eu-central-1.amazonaws.com
    repo1-s3-region=eu-central-1
    repo1-s3-key-type=web-id
    repo1-retention-full-type=time
    repo1-retention-full=30
    repo1-bundle=y
    # far
    repo2-path=/store/pgbackrest
    repo2-type=s3
    repo2-s3-bucket=store-backups-west
    repo2-s3-endpoint=s3.eu-west-1.amazonaws.com
    repo2-s3-region=eu-west-1
    repo2-s3-key-type=web-id
    repo2-retention-full-type=time
    repo2-retention-full=30
    repo2-bundle=y
    repo2-cipher-type=aes-256-cbc
    process-max=2
    compress-type=zst
    compress-level=3
    # Segments are pushed in batches. archive-push-queue-max is not set: it would discard WAL and break point-in-time
    # recovery. An alert fires when archiving fails.
    archive-async=y
    archive-timeout=60
    # `pgbackrest restore` makes PostgreSQL fetch WAL with this command. PostgreSQL would take a failed fetch for the end of the archive,
    # and open the database without the later writes (F-PG-22). So a fetch that fails is repeated without the queue, which can miss a
    # file where the timeline changes (F-PG-23). If that fails too, status 255 stops the restore. Status 1 means that there is no such file.
    cmd=fetch() { pgbackrest --archive-timeout=10 "$@"; status=$?; if [ $status -gt 1 ]; then pgbackrest --no-archive-async "$@"; status=$?; fi; [ $status -le 1 ] || status=255; return $status; }; fetch
    spool-path=/var/lib/postgresql/spool
    lock-path=/tmp/pgbackrest
    log-level-console=info
    log-level-file=off
    log-level-stderr=warn
    # Backup jobs present a certificate with the common name in tls-server-auth.
    tls-server-address=*
    tls-server-port=8432
    tls-server-cert-file=/etc/pgbackrest/tls/tls.crt
    tls-server-key-file=/etc/pgbackrest/tls/tls.key
    tls-server-ca-file=/etc/pgbackrest/tls/ca.crt
    tls-server-auth=postgres-main=main

    [main]
    pg1-path=/var/lib/postgresql/16/main
    pg1-port=5432
    pg1-socket-path=/run/postgresql
    pg1-user=postgres
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres-main
  namespace: store
  labels:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    hagen.dev/rendered-digest: 'c1e9beeb022729f7'
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  serviceName: postgres-main-members
  replicas: 3
  # Start all pods at once: a member waits for the leader, not for the previous pod.
  podManagementPolicy: Parallel
  # You decide when the primary restarts. Replace the replicas first, run `patronictl switchover`, then replace the last pod.
  updateStrategy:
    type: OnDelete
  # The volumes outlive the StatefulSet: deleting it by mistake must not delete the data.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: database
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: postgres
      app.kubernetes.io/part-of: store
  template:
    metadata:
      labels:
        app.kubernetes.io/component: database
        app.kubernetes.io/instance: postgres-main
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: postgres
        app.kubernetes.io/part-of: store
        cluster-name: patroni-main
        hagen.dev/region: east
      annotations:
        kubectl.kubernetes.io/default-container: patroni
    spec:
      serviceAccountName: postgres-main
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # A fast shutdown writes a checkpoint and waits until a standby has all WAL; Patroni then hands the leader key over.
      # So a drain causes a switchover without a preStop hook, which could only hang.
      terminationGracePeriodSeconds: 300
      # A member stays in the zone of its volume. `minDomains` makes members wait for a zone whose nodes start late (F-K8-18).
      # `Ignore` keeps the members of a lost zone out of the other zones.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Ignore
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: database
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: postgres
              app.kubernetes.io/part-of: store
          minDomains: 3
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Ignore
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: database
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: postgres
              app.kubernetes.io/part-of: store
      containers:
        - name: patroni
          image: registry.example.com/store/postgres-patroni:16.4-4.1.5@sha256:618f9f7315683797fe8c75fb1833bdf7f9663bf996f6cc3bf9db2356a9d69f6a
          command:
            - /bin/sh
            - '-c'
            - |
              # Send this signal when the certificates change, so that the program reloads them.
              known=$(cat "$0"/* | cksum)
              while sleep 20; do
                now=$(cat "$0"/* | cksum)
                if [ "$now" != "$known" ]; then kill -s "$1" 1; known=$now; fi
              done &
              shift
              exec "$@"
            - /etc/hagen/tls
            - HUP
            - /etc/patroni/start.sh
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: PATRONI_NAME
              value: '$(POD_NAME)-east'
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: PATRONI_SCOPE
              value: patroni-main
            - name: PATRONI_POSTGRESQL_CONNECT_ADDRESS
              value: '$(POD_NAME).postgres-main-members.store.svc.cluster.local:5432'
            - name: PATRONI_RESTAPI_CONNECT_ADDRESS
              value: '$(POD_NAME).postgres-main-members.store.svc.cluster.local:8008'
            - name: PATRONI_SUPERUSER_USERNAME
              value: postgres
            - name: PATRONI_SUPERUSER_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres-main
                  key: superuser-password
            - name: PATRONI_REPLICATION_USERNAME
              value: replicator
            - name: PATRONI_REPLICATION_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres-main
                  key: replication-password
            - name: PATRONI_REWIND_USERNAME
              value: rewinder
            - name: PATRONI_REWIND_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres-main
                  key: rewind-password
            - name: PATRONI_RESTAPI_USERNAME
              value: patroni
            - name: PATRONI_RESTAPI_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres-main
                  key: rest-password
            - name: PATRONICTL_CONFIG_FILE
              value: /etc/patroni/patroni.yml
            - name: APPLICATION_USER
              value: store
            - name: APPLICATION_DATABASE
              value: store
            - name: APPLICATION_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres-main
                  key: application-password
            - name: MONITORING_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres-main
                  key: monitoring-password
            - name: STANZA
              value: main
            - name: PGBACKREST_CONFIG
              value: /etc/patroni/pgbackrest.conf
            - name: PGBACKREST_REPO2_CIPHER_PASS
              valueFrom:
                secretKeyRef:
                  name: far
                  key: passphrase
          ports:
            - name: postgres
              containerPort: 5432
            - name: patroni
              containerPort: 8008
          # Waits for Patroni's first response. PostgreSQL's crash recovery does not count towards the limit.
          startupProbe:
            httpGet:
              path: /liveness
              port: patroni
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 60
          # Fails when Patroni's loop stalls for longer than ttl (F-PT-10). The kubelet then stops Patroni and PostgreSQL within
          # 20 s. Unlike with a watchdog, another member can become leader before that. In between, only the router, which checks
          # Patroni, keeps clients away from this member (X-PT-4, R-PG-20).
          livenessProbe:
            httpGet:
              path: /liveness
              port: patroni
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 2
            # A hung Patroni ignores SIGTERM. The pod's own grace period would keep a second primary alive for minutes.
            terminationGracePeriodSeconds: 5
          # A member with a large replay lag gets no reads.
          readinessProbe:
            httpGet:
              path: /readiness
              port: patroni
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 3
          resources:
            requests:
              cpu: '4'
              memory: '16Gi'
            limits:
              memory: '16Gi'
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /var/lib/postgresql
            - name: config
              mountPath: /etc/patroni
              readOnly: true
            - name: run
              mountPath: /run/postgresql
            - name: tmp
              mountPath: /tmp
            - name: shm
              mountPath: /dev/shm
            - name: tls
              mountPath: /etc/hagen/tls
              readOnly: true
        # Serves the data to backup jobs over mutual TLS, because a job cannot mount another pod's volume.
        - name: pgbackrest
          image: registry.example.com/store/postgres-patroni:16.4-4.1.5@sha256:618f9f7315683797fe8c75fb1833bdf7f9663bf996f6cc3bf9db2356a9d69f6a
          command:
            - /bin/sh
            - '-ec'
            - |
              pgbackrest server &
              server=$!
              trap 'kill -TERM "$server"; wait "$server"; exit 0' TERM INT
              known=$(cat /etc/pgbackrest/tls/* | cksum)
              while kill -0 "$server" 2>/dev/null; do
                sleep 60 &
                wait $!
                now=$(cat /etc/pgbackrest/tls/* | cksum)
                if [ "$now" != "$known" ]; then
                  kill -HUP "$server"
                  known=$now
                fi
              done
              wait "$server"
          env:
            - name: PGBACKREST_CONFIG
              value: /etc/patroni/pgbackrest.conf
            - name: PGBACKREST_REPO2_CIPHER_PASS
              valueFrom:
                secretKeyRef:
                  name: far
                  key: passphrase
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres-main
                  key: superuser-password
          ports:
            - name: pgbackrest-tls
              containerPort: 8432
          resources:
            requests:
              cpu: '100m'
              memory: '128Mi'
            limits:
              memory: '512Mi'
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /var/lib/postgresql
            - name: config
              mountPath: /etc/patroni
              readOnly: true
            - name: run
              mountPath: /run/postgresql
            - name: tmp
              mountPath: /tmp
            - name: backup-tls
              mountPath: /etc/pgbackrest/tls
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: postgres-main-config
            defaultMode: 365
        - name: run
          emptyDir: {}
        - name: tmp
          emptyDir: {}
        - name: shm
          emptyDir:
            medium: Memory
            sizeLimit: '4Gi'
        - name: tls
          secret:
            secretName: postgres-main-tls
            defaultMode: 288
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              - key: ca.crt
                path: ca.crt
        - name: backup-tls
          secret:
            secretName: postgres-main-pgbackrest
            defaultMode: 288
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              - key: ca.crt
                path: ca.crt
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          app.kubernetes.io/component: database
          app.kubernetes.io/instance: postgres-main
          app.kubernetes.io/name: postgres
          app.kubernetes.io/part-of: store
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: '500Gi'
        storageClassName: fast
---
# Evict one member at a time, so that commits still have another standby. A healthy pod is evicted only while all others are
# ready. A broken pod never blocks a drain (R-K8-09).
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: postgres-main
  namespace: store
  labels:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: database
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: postgres
      app.kubernetes.io/part-of: store
---
# Allowed traffic to and from the members.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main
  namespace: store
  labels:
    app.kubernetes.io/component: database
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: postgres
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: database
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: postgres
      app.kubernetes.io/part-of: store
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: database
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: postgres
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 5432
        - protocol: TCP
          port: 8008
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: router
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: haproxy
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 5432
        - protocol: TCP
          port: 8008
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: job
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: pgbackrest
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 8432
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: settings
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: patroni-settings
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 8008
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: database
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: postgres
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 5432
        - protocol: TCP
          port: 8008
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: consensus
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: etcd
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 2379
    - to:
        - ipBlock:
            cidr: '0.0.0.0/0'
        - ipBlock:
            cidr: '::/0'
        - ipBlock:
            cidr: '10.0.0.0/8'
        - ipBlock:
            cidr: '172.16.0.0/12'
        - ipBlock:
            cidr: '192.168.0.0/16'
        - ipBlock:
            cidr: '100.64.0.0/10'
        - ipBlock:
            cidr: fc00::/7
      ports:
        - protocol: TCP
          port: 443
    - to:
        - ipBlock:
            cidr: '169.254.170.23/32'
        - ipBlock:
            cidr: fd00:ec2::23/128
      ports:
        - protocol: TCP
          port: 80
