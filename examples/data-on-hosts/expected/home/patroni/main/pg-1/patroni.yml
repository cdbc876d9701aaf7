# Patroni, one member of the cluster. Passwords come from its environment, never from here:
# /etc/patroni/main.env
scope: patroni-main
namespace: /hagen/ledger/
name: pg-1

log:
  level: INFO

# This port accepts switchover, restart and reload requests, so they require a password (R-PG-21).
# The password comes from PATRONI_RESTAPI_PASSWORD.
restapi:
  listen: '10.0.1.11:8008'
  connect_address: '10.0.1.11:8008'
  authentication:
    username: patroni
  certfile: /etc/hagen/tls/tls.crt
  keyfile: /etc/hagen/tls/tls.key
  cafile: /etc/hagen/tls/ca.crt

# The certificate authority that members and patronictl use to verify the REST API.
ctl:
  cacert: /etc/hagen/tls/ca.crt

# Use the v3 API. Plain `etcd` would use v2, which current etcd does not serve (R-PG-04).
etcd3:
  hosts:
    - '10.0.1.11:2379'
    - '10.0.2.11:2379'
    - '10.0.3.11:2379'
  protocol: https
  cacert: /etc/hagen/tls/ca.crt
  cert: /etc/hagen/tls/tls.crt
  key: /etc/hagen/tls/tls.key

# Read ONCE, when the cluster is created (F-PT-11). The installation merges later changes of `dcs` with settings.sh.
bootstrap:
  # A new cluster starts empty; recover.sh starts one from the backups instead.
  method: initdb
  initdb:
    - encoding: UTF8
    - locale: C.UTF-8
    - data-checksums
  pgbackrest:
    command: pgbackrest --config=/etc/patroni/pgbackrest.conf --stanza=main --delta restore
    keep_existing_recovery_conf: true
    no_params: true
  # Creates the roles and the database, once per cluster.
  post_init: /etc/patroni/post-init.sh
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
    postgresql:
      use_pg_rewind: true
      use_slots: true
      parameters:
        wal_level: replica
        hot_standby: 'on'
        wal_log_hints: 'on'
        max_wal_senders: 10
        max_replication_slots: 10
        wal_keep_size: '1GB'
        max_slot_wal_keep_size: '40GB'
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
        archive_timeout: '60s'
        max_connections: 200
        shared_buffers: '8GB'
      pg_hba:
        - local all all scram-sha-256
        - local replication replicator scram-sha-256
        - host all postgres all reject
        - hostssl replication replicator 10.0.1.11/32 scram-sha-256
        - hostssl postgres rewinder 10.0.1.11/32 scram-sha-256
        - hostssl all monitor 10.0.1.11/32 scram-sha-256
        - hostssl replication replicator 10.0.2.11/32 scram-sha-256
        - hostssl postgres rewinder 10.0.2.11/32 scram-sha-256
        - hostssl all monitor 10.0.2.11/32 scram-sha-256
        - hostssl replication replicator 10.0.3.11/32 scram-sha-256
        - hostssl postgres rewinder 10.0.3.11/32 scram-sha-256
        - hostssl all monitor 10.0.3.11/32 scram-sha-256
        - 'host all replicator,rewinder 10.0.1.11/32 reject'
        - hostssl all all 10.0.1.11/32 scram-sha-256
        - 'host all replicator,rewinder 10.0.2.11/32 reject'
        - hostssl all all 10.0.2.11/32 scram-sha-256
        - 'host all replicator,rewinder 10.0.3.11/32 reject'
        - hostssl all all 10.0.3.11/32 scram-sha-256

postgresql:
  listen: '10.0.1.11:5432'
  connect_address: '10.0.1.11:5432'
  data_dir: /var/lib/postgresql/16/main
  bin_dir: /usr/lib/postgresql/16/bin
  # In the socket directory, not under /tmp (R-PG-23).
  pgpass: /run/postgresql/patroni-main.pgpass
  use_unix_socket: true
  use_unix_socket_repl: true
  authentication:
    superuser:
      username: postgres
    replication:
      username: replicator
      sslmode: verify-full
      sslrootcert: /etc/hagen/tls/ca.crt
    rewind:
      username: rewinder
      sslmode: verify-full
      sslrootcert: /etc/hagen/tls/ca.crt
  # Only per-member parameters. Patroni ignores the parameters that it controls if they are set here (R-PG-03).
  parameters:
    unix_socket_directories: /run/postgresql
    logging_collector: 'on'
    log_directory: /var/log/postgresql
    log_filename: 'postgresql-main-%a.log'
    log_rotation_age: '1d'
    log_rotation_size: '0'
    log_truncate_on_rotation: 'on'
    log_line_prefix: '%m [%p] %q%u@%d '
    archive_command: 'pgbackrest --config=/etc/patroni/pgbackrest.conf --stanza=main archive-push "%p"'
  recovery_conf:
    # WAL that the primary no longer has comes from the archive.
    restore_command: 'if test -x /etc/patroni/fetch-wal.sh; then /etc/patroni/fetch-wal.sh %f "%p" pgbackrest --config=/etc/patroni/pgbackrest.conf --stanza=main archive-get; else pgbackrest --config=/etc/patroni/pgbackrest.conf --stanza=main archive-get %f "%p"; fi'
  # Restore a new replica from the backup, to keep load off the primary. If there is no backup, use basebackup.
  create_replica_methods:
    - pgbackrest
    - basebackup
  pgbackrest:
    command: pgbackrest --config=/etc/patroni/pgbackrest.conf --stanza=main --delta restore
    keep_data: true
    no_params: true
  basebackup:
    - checkpoint: fast

# If Patroni hangs, a watchdog resets the host before another member can become primary. Without one, PostgreSQL keeps running
# there. So clients connect through the router, which checks the REST API (R-PG-20, X-PT-4).
watchdog:
  mode: automatic
  device: /dev/watchdog
  safety_margin: 5

tags:
  nofailover: false
  noloadbalance: false
  clonefrom: false
  nosync: false
  zone: zone-a
