# The data tier on hosts with its monitoring, on loopback addresses: for tests/conformance/alerts-live. What an alert waits for
# is short here where the blueprint decides it, so that a run takes minutes; what follows from a failover is as derived.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata:
  name: alerts-live
  description: PostgreSQL under Patroni and Redis Cluster on hosts, with everything that watches them.

# A failover loses nothing; a restore loses what was not archived yet.
objectives:
  availability: 99.9%
  rto: 5m
  rpo: 0s
  scenarios:
    data-corruption: {rpo: 5m}
    region-loss: {rpo: 5m}

strategy: backup-and-restore

regions:
  home: {role: primary, zones: [rack-a, rack-b, rack-c]}

postgres:
  main:
    version: 15
    platform: hosts
    replication: synchronous
    # Patroni is stopped and killed here for trials: the watchdog of this machine would reset it.
    failover: {watchdog: disabled}
    hosts:
      pg-1: {address: 127.0.0.11, zone: rack-a, directories: {data: /tmp/hagen-alerts-live/pg-1/data, config: /tmp/hagen-alerts-live/pg-1/config, run: /tmp/hagen-alerts-live/pg-1/run, log: /tmp/hagen-alerts-live/pg-1/log}}
      pg-2: {address: 127.0.0.12, zone: rack-b, directories: {data: /tmp/hagen-alerts-live/pg-2/data, config: /tmp/hagen-alerts-live/pg-2/config, run: /tmp/hagen-alerts-live/pg-2/run, log: /tmp/hagen-alerts-live/pg-2/log}}
      pg-3: {address: 127.0.0.13, zone: rack-c, directories: {data: /tmp/hagen-alerts-live/pg-3/data, config: /tmp/hagen-alerts-live/pg-3/config, run: /tmp/hagen-alerts-live/pg-3/run, log: /tmp/hagen-alerts-live/pg-3/log}}
    consensus:
      kind: etcd
      hosts:
        etcd-1: {address: 127.0.0.21, zone: rack-a, data: /tmp/hagen-alerts-live/etcd-1/data, config: /tmp/hagen-alerts-live/etcd-1/config}
        etcd-2: {address: 127.0.0.22, zone: rack-b, data: /tmp/hagen-alerts-live/etcd-2/data, config: /tmp/hagen-alerts-live/etcd-2/config}
        etcd-3: {address: 127.0.0.23, zone: rack-c, data: /tmp/hagen-alerts-live/etcd-3/data, config: /tmp/hagen-alerts-live/etcd-3/config}
    router:
      kind: haproxy
      hosts:
        router-1: {address: 127.0.0.31, zone: rack-a, directories: {config: /tmp/hagen-alerts-live/router-1/config, run: /tmp/hagen-alerts-live/router-1/run, log: /tmp/hagen-alerts-live/router-1/log}}
        router-2: {address: 127.0.0.32, zone: rack-b, directories: {config: /tmp/hagen-alerts-live/router-2/config, run: /tmp/hagen-alerts-live/router-2/run, log: /tmp/hagen-alerts-live/router-2/log}}
    tls: {certificates: /tmp/hagen-alerts-live/tls}
    pool: {kind: pgbouncer, mode: transaction, size: 20, clients: 200, preparedStatements: 0}
    parameters: {max_connections: 100, shared_buffers: 64MB}
    backup:
      full: "0 2 * * *"
      incremental: "0 * * * *"
      archiveTimeout: 60s
      retention: 7d
      to: [backup.disk]
      verify: "0 4 1 * *"

redis:
  sessions:
    platform: hosts
    shards: 3
    replicasPerShard: 1
    memory: 64Mi
    use: sessions
    # Redis replicates asynchronously: it cannot keep the RPO of 0 s above.
    objectives: {rpo: 1m}
    tls: {certificates: /tmp/hagen-alerts-live/redis-tls}
    hosts:
      redis-1: {address: 127.0.0.41, zone: rack-a, directories: {data: /tmp/hagen-alerts-live/redis-1, config: /tmp/hagen-alerts-live/redis-1}}
      redis-2: {address: 127.0.0.42, zone: rack-b, directories: {data: /tmp/hagen-alerts-live/redis-2, config: /tmp/hagen-alerts-live/redis-2}}
      redis-3: {address: 127.0.0.43, zone: rack-c, directories: {data: /tmp/hagen-alerts-live/redis-3, config: /tmp/hagen-alerts-live/redis-3}}
      redis-4: {address: 127.0.0.44, zone: rack-b, directories: {data: /tmp/hagen-alerts-live/redis-4, config: /tmp/hagen-alerts-live/redis-4}}
      redis-5: {address: 127.0.0.45, zone: rack-c, directories: {data: /tmp/hagen-alerts-live/redis-5, config: /tmp/hagen-alerts-live/redis-5}}
      redis-6: {address: 127.0.0.46, zone: rack-a, directories: {data: /tmp/hagen-alerts-live/redis-6, config: /tmp/hagen-alerts-live/redis-6}}
    topology: cluster

# A file system that all members mount; an object store serves better.
backup:
  disk: {kind: directory, path: /tmp/hagen-alerts-live/backups, encryption: none}

monitoring:
  prometheus: {flavour: files}
  # The distribution's: it is what a host gets without doing anything about it.
  alertmanager: {version: "0.25"}
  interval: 5s
  dashboards: true
  runbooks: https://runbooks.example.com
  exporters:
    pushgateway: 127.0.0.61:9091
    alertmanagers: ["127.0.0.62:9093"]
    blackbox: 127.0.0.64:9115
  # What outlives a failover stays as derived: it must not fire while one goes well.
  alerts:
    AlertmanagerMetricsAbsent: {for: 15s}
    BackupRepositoryStale: {for: 15s}
    EtcdMemberMissing: {for: 15s}
    EtcdMemberWithoutLeader: {for: 15s}
    NotificationsFailing: {for: 15s}
    PatroniMemberMissing: {for: 15s}
    PatroniPaused: {for: 15s}
    PgbouncerClientsWait: {for: 15s}
    PgbouncerMissing: {for: 15s}
    PgbouncerPoolSaturated: {for: 15s}
    PostgresArchiveFailing: {for: 15s}
    PostgresBackupRepositoryBad: {for: 15s}
    PostgresConnectionsHigh: {for: 15s}
    PostgresFullBackupOverdue: {for: 15s}
    PostgresIncrementalBackupOverdue: {for: 15s}
    PostgresServerDown: {for: 15s}
    PostgresSlotInactive: {for: 15s}
    PostgresStandbysMissing: {for: 15s}
    PushgatewayAbsent: {for: 15s}
    RedisMemoryHigh: {for: 15s}
    RedisMemoryRunsOut: {for: 15s}
    RedisNodeDown: {for: 15s}
    RedisPrimariesInOneZone: {for: 15s}
    RedisReplicaMissing: {for: 15s}
    RestoreVerificationOverdue: {for: 15s}
    StoreCertificateExpiresSoon: {for: 15s}
    StoreCertificateUnknown: {for: 15s}
    TargetDown: {for: 15s}

# A page and the dead-man's switch go to a receiver on loopback; what it is called by stands in files, as credentials do.
operations:
  contacts: {on-call: {email: on-call@example.com}}
  escalation: [on-call]
  channels: {incidents: "#incidents"}
  slack: {urlFile: /tmp/hagen-alerts-live/alertmanager/slack-url}
  deadMan: {urlFile: /tmp/hagen-alerts-live/alertmanager/dead-man-url, interval: 10s}
