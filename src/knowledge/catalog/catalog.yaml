# What hagen knows of operators, backup tools, storage drivers and engines. README.md explains the fields.
operators:
  pxc.percona.com/PerconaXtraDBCluster:
    source: percona/percona-xtradb-cluster-operator@b3b0b10a7
    store: {engine: mysql, replication: sync, failover: automatic, majority: true}
    members: spec.pxc.size
    ready: status.pxc.ready
    paused: spec.pause
    claim: spec.pxc.volumeSpec.persistentVolumeClaim
    ephemeral: spec.pxc.volumeSpec.emptyDir
    requiredApart: spec.pxc.affinity.antiAffinityTopologyKey
    affinity: spec.pxc.affinity.advanced
    spread: spec.pxc.topologySpreadConstraints
    nodeSelector: spec.pxc.nodeSelector
    defaults: {requiredApart: kubernetes.io/hostname, spreadSelector: true}
    proxy:
      enabled: [spec.haproxy.enabled, spec.proxysql.enabled]
      members: [spec.haproxy.size, spec.proxysql.size]
      requiredApart: [spec.haproxy.affinity.antiAffinityTopologyKey, spec.proxysql.affinity.antiAffinityTopologyKey]
      nodeSelector: [spec.haproxy.nodeSelector, spec.proxysql.nodeSelector]
      affinity: [spec.haproxy.affinity.advanced, spec.proxysql.affinity.advanced]
      spread: [spec.haproxy.topologySpreadConstraints, spec.proxysql.topologySpreadConstraints]
      labels:
        - {app.kubernetes.io/instance: "{name}", app.kubernetes.io/component: haproxy}
        - {app.kubernetes.io/instance: "{name}", app.kubernetes.io/component: proxysql}
      podLabels: [spec.haproxy.labels, spec.proxysql.labels]
    labels: {app.kubernetes.io/instance: "{name}", app.kubernetes.io/component: pxc}
    podLabels: spec.pxc.labels
    hosts: ["{name}-pxc", "{name}-haproxy", "{name}-haproxy-replicas", "{name}-proxysql"]
  psmdb.percona.com/PerconaServerMongoDB:
    source: percona/percona-server-mongodb-operator@b15af5003
    store: {engine: mongodb, replication: async, failover: automatic, majority: true}
    # Further voters change the majority.
    modes:
      - when:
          - spec.replsets.arbiter.enabled
          - spec.replsets.hidden.enabled
          - spec.replsets.externalNodes.host
        store: {engine: mongodb}
    each: spec.replsets
    extra: {when: spec.sharding.enabled, each: spec.sharding.configsvrReplSet}
    members: size
    ready: status.replsets.*.ready
    paused: spec.pause
    claim: volumeSpec.persistentVolumeClaim
    ephemeral: volumeSpec.emptyDir
    requiredApart: affinity.antiAffinityTopologyKey
    affinity: affinity.advanced
    spread: topologySpreadConstraints
    nodeSelector: nodeSelector
    defaults: {requiredApart: kubernetes.io/hostname, spreadSelector: true}
    proxy:
      enabled: spec.sharding.enabled
      members: spec.sharding.mongos.size
      requiredApart: spec.sharding.mongos.affinity.antiAffinityTopologyKey
      nodeSelector: spec.sharding.mongos.nodeSelector
      affinity: spec.sharding.mongos.affinity.advanced
      spread: spec.sharding.mongos.topologySpreadConstraints
      labels: [{app.kubernetes.io/instance: "{name}", app.kubernetes.io/component: mongos}]
      podLabels: spec.sharding.mongos.labels
    labels: {app.kubernetes.io/instance: "{name}", app.kubernetes.io/component: mongod}
    hosts: ["{name}-{entry}", "{name}-mongos"]
  mongodbcommunity.mongodb.com/MongoDBCommunity:
    source: mongodb/mongodb-kubernetes-operator@f6a53c961
    store: {engine: mongodb, replication: async, failover: automatic, majority: true}
    modes: [{when: spec.arbiters, store: {engine: mongodb}}]
    members: spec.members
    claim: spec.statefulSet.spec.volumeClaimTemplates.spec
    affinity: spec.statefulSet.spec.template.spec.affinity
    spread: spec.statefulSet.spec.template.spec.topologySpreadConstraints
    nodeSelector: spec.statefulSet.spec.template.spec.nodeSelector
    defaults: {claim: true}
    labels: {app: "{name}-svc"}
    podLabels: spec.statefulSet.spec.template.metadata.labels
    hosts: ["{name}-svc"]
  k8s.mariadb.com/MariaDB:
    source: mariadb-operator/mariadb-operator@8970edf83
    store: {engine: mariadb, replication: none}
    modes:
      - {when: [spec.maxScaleRef, spec.maxScale.enabled], store: {engine: mariadb}}
      - {when: spec.galera.enabled, store: {engine: mariadb, replication: sync, failover: automatic, majority: true}}
      # Semi-synchronous replication falls back to asynchronous after a timeout.
      - {when: spec.replication.enabled, store: {engine: mariadb, replication: async, failover: automatic}}
    manual: [spec.*.primary.autoFailover=false, spec.*.primary.automaticFailover=false, spec.suspend]
    members: spec.replicas
    ready: status.replicas
    claim: [spec.storage, spec.storage.volumeClaimTemplate]
    ephemeral: spec.storage.ephemeral
    requiredApart: spec.affinity.antiAffinityEnabled
    apartReplacedBy: spec.affinity.podAntiAffinity
    affinity: spec.affinity
    spread: spec.topologySpreadConstraints
    nodeSelector: spec.nodeSelector
    defaults: {members: 1, claim: true}
    labels: {app.kubernetes.io/instance: "{name}", app.kubernetes.io/name: mariadb}
    podLabels: [spec.podMetadata.labels, spec.inheritMetadata.labels]
    hosts: ["{name}", "{name}-internal", "{name}-primary", "{name}-secondary"]
  mysql.oracle.com/InnoDBCluster:
    source: mysql/mysql-operator@aec777a
    store: {engine: mysql, replication: sync, failover: automatic, majority: true}
    members: spec.instances
    ready: status.cluster.onlineInstances
    claim: spec.datadirVolumeClaimTemplate
    affinity: spec.podSpec.affinity
    spread: spec.podSpec.topologySpreadConstraints
    nodeSelector: spec.podSpec.nodeSelector
    defaults: {members: 1, proxies: 1, claim: true}
    proxy:
      members: spec.router.instances
      affinity: spec.router.podSpec.affinity
      spread: spec.router.podSpec.topologySpreadConstraints
      nodeSelector: spec.router.podSpec.nodeSelector
      labels: [{mysql.oracle.com/cluster: "{name}", component: mysqlrouter, tier: mysql}]
      podLabels: spec.router.podLabels
    # Read replicas have another instance type, and do not vote.
    labels: {mysql.oracle.com/cluster: "{name}", mysql.oracle.com/instance-type: group-member, component: mysqld, tier: mysql}
    podLabels: spec.podLabels
    hosts: ["{name}", "{name}-instances"]
  dragonflydb.io/Dragonfly:
    source: dragonflydb/dragonfly-operator@b28637d
    store: {engine: dragonfly, replication: async, failover: automatic, majority: false}
    members: spec.replicas
    snapshots: [spec.snapshot.*, spec.args=--dir*]
    evicts: [spec.args=--cache_mode, spec.args=--cache_mode=true]
    claim: [spec.snapshot.persistentVolumeClaimSpec, spec.snapshot.existingPersistentVolumeClaimName]
    affinity: spec.affinity
    spread: spec.topologySpreadConstraints
    nodeSelector: spec.nodeSelector
    labels: {app: "{name}", app.kubernetes.io/name: dragonfly, app.kubernetes.io/part-of: dragonfly}
    podLabels: [spec.labels, spec.podMetadata.labels]
    hosts: ["{name}"]
    service: spec.serviceSpec.name
  # The clients of the next three choose the copies of each index, queue or topic, so no row states a replication.
  elasticsearch.k8s.elastic.co/Elasticsearch:
    source: elastic/cloud-on-k8s@7b93383d8
    store: {engine: elasticsearch}
    each: spec.nodeSets
    members: count
    ready: status.availableNodes
    claim: volumeClaimTemplates.spec
    ephemeral: podTemplate.spec.volumes.name=elasticsearch-data
    affinity: podTemplate.spec.affinity
    spread: podTemplate.spec.topologySpreadConstraints
    overZones: zoneAwareness
    nodeSelector: podTemplate.spec.nodeSelector
    defaults: {claim: true, preferredApart: kubernetes.io/hostname}
    labels: {elasticsearch.k8s.elastic.co/cluster-name: "{name}"}
    podLabels: podTemplate.metadata.labels
    hosts: ["{name}-es-http", "{name}-es-internal-http", "{name}-es-{entry}"]
  rabbitmq.com/RabbitmqCluster:
    source: rabbitmq/cluster-operator@06cda8e8e
    store: {engine: rabbitmq}
    members: spec.replicas
    claim: spec.persistence
    ephemeral: [spec.persistence.storage=0, spec.persistence.storage=0Gi]
    affinity: [spec.override.statefulSet.spec.template.spec.affinity, spec.affinity]
    spread: spec.override.statefulSet.spec.template.spec.topologySpreadConstraints
    nodeSelector: spec.override.statefulSet.spec.template.spec.nodeSelector
    defaults: {members: 1, claim: true, preferredSpread: topology.kubernetes.io/zone}
    labels: {app.kubernetes.io/name: "{name}", app.kubernetes.io/component: rabbitmq}
    podLabels: spec.override.statefulSet.spec.template.metadata.labels
    hosts: ["{name}", "{name}-nodes"]
  kafka.strimzi.io/Kafka:
    source: strimzi/strimzi-kafka-operator@8541da1e3
    store: {engine: kafka}
    each: spec.kafka
    extra: {when: spec.zookeeper, each: spec.zookeeper}
    pools: {kind: kafka.strimzi.io/KafkaNodePool, label: strimzi.io/cluster}
    topics: {kind: kafka.strimzi.io/KafkaTopic, label: strimzi.io/cluster, single: spec.replicas=1}
    members: replicas
    claim: storage
    class: [storage.class, storage.volumes.class]
    ephemeral: [storage.type=ephemeral, storage.volumes.type=ephemeral]
    affinity: [template.pod.affinity, spec.kafka.template.pod.affinity]
    spread: [template.pod.topologySpreadConstraints, spec.kafka.template.pod.topologySpreadConstraints]
    labels: {strimzi.io/cluster: "{name}", strimzi.io/name: "{name}-kafka"}
    podLabels: [metadata.labels, template.pod.metadata.labels, spec.kafka.template.pod.metadata.labels]
    hosts: ["{name}-kafka-bootstrap", "{name}-kafka-brokers"]

backups:
  volsync.backube/ReplicationSource:
    source: backube/volsync@5ca54dab
    # Mirrors keep no history. A fork adds Kopia.
    requires: [spec.restic, spec.kopia]
    claim: spec.sourcePVC
    copiesFiles: [spec.*.copyMethod=Direct, spec.*.copyMethod=None]
    schedule: spec.trigger.schedule
    paused: spec.paused
    doubts:
      - when: spec.trigger.manual
        advice: remove the manual trigger, because VolSync ignores any schedule while it is set
    retention: spec.*.retain
    defaultRetention: {when: spec.restic, unless: spec.restic.retain.*, keeps: 1}
    lastGood: status.lastSyncTime
    failed: status.latestMoverStatus.result=Failed
  k8up.io/Schedule:
    source: k8up-io/k8up@80a2ae8c4
    requires: spec.backup
    selection: {selector: spec.backup.labelSelectors, annotation: k8up.io/backup, skips: [ReadWriteOncePod, ReadOnlyMany]}
    copiesFiles: spec.backup
    schedule: spec.backup.schedule
    retention: spec.prune.retention
    defaultRetention: {when: spec.prune, unless: spec.prune.retention.keepDaily, keeps: {daily: 14}}
    bucket: [spec.backend.*.bucket, spec.backend.azure.container, spec.backup.backend.*.bucket]
    endpoint: [spec.backup.backend.s3.endpoint, spec.backend.s3.endpoint]
    runs: {kind: k8up.io/Backup, condition: Completed, reason: Succeeded}
  snapshot.storage.k8s.io/VolumeSnapshot:
    source: kubernetes-csi/external-snapshotter@06266730e
    claim: spec.source.persistentVolumeClaimName
    lastGood: status.creationTime
    failed: status.error
  snapscheduler.backube/SnapshotSchedule:
    source: backube/snapscheduler@210bd2698
    selection: {selector: spec.claimSelector}
    schedule: spec.schedule
    paused: spec.disabled
    retention: [spec.retention.expires, spec.retention.maxCount]
    # `status.lastSnapshotTime` only says when the VolumeSnapshots were requested.
    runs:
      kind: snapshot.storage.k8s.io/VolumeSnapshot
      expected: status.*
      label: snapscheduler.backube/schedule
      claim: spec.source.persistentVolumeClaimName
      succeeded: status.readyToUse
      failed: status.error
  pxc.percona.com/PerconaXtraDBCluster:
    source: percona/percona-xtradb-cluster-operator@b3b0b10a7
    each: spec.backup.schedule
    store: metadata.name
    schedule: schedule
    retention: [retention.count, keep]
    storage: {name: storageName, within: spec.backup.storages}
    bucket: [s3.bucket, azure.container]
    endpoint: s3.endpointUrl
    region: s3.region
    log:
      enabled: spec.backup.pitr.enabled
      storage: spec.backup.pitr.storageName
      interval: spec.backup.pitr.timeBetweenUploads
      unit: 1s
      default: 60
    runs:
      kind: pxc.percona.com/PerconaXtraDBClusterBackup
      owner: spec.pxcCluster
      storage: spec.storageName
      succeeded: status.state=Succeeded
      failed: status.state=Failed
      logCondition: PITRReady
  pxc.percona.com/PerconaXtraDBClusterBackup:
    source: percona/percona-xtradb-cluster-operator@b3b0b10a7
    store: spec.pxcCluster
    succeeded: status.state=Succeeded
  psmdb.percona.com/PerconaServerMongoDB:
    source: percona/percona-server-mongodb-operator@b15af5003
    each: spec.backup.tasks
    requires: spec.backup.enabled
    enabled: enabled
    store: metadata.name
    schedule: schedule
    retention: [retention.count, keep]
    storage: {name: storageName, within: spec.backup.storages}
    bucket: ["*.bucket", azure.container]
    endpoint: [s3.endpointUrl, minio.endpointUrl]
    region: s3.region
    log: {enabled: spec.backup.pitr.enabled, main: main, interval: spec.backup.pitr.oplogSpanMin, unit: 1m, default: 10}
    runs:
      kind: psmdb.percona.com/PerconaServerMongoDBBackup
      owner: spec.clusterName
      storage: spec.storageName
      succeeded: status.state=ready
      failed: status.state=error
  psmdb.percona.com/PerconaServerMongoDBBackup:
    source: percona/percona-server-mongodb-operator@b15af5003
    store: spec.clusterName
    succeeded: status.state=ready
  mysql.oracle.com/InnoDBCluster:
    source: mysql/mysql-operator@aec777a
    each: spec.backupSchedules
    store: metadata.name
    schedule: schedule
    paused: enabled=false
    storage: {name: backupProfileName, within: spec.backupProfiles, inline: backupProfile}
    bucket: ["*.storage.*.bucketName", "*.storage.azure.containerName"]
    endpoint: "*.storage.s3.endpoint"
    doubts:
      - when: snapshot
        advice: replace `snapshot` with `dumpInstance` in its profile, because the operator may not implement snapshots
      - when:
          - dumpInstance.dumpOptions.includeSchemas
          - dumpInstance.dumpOptions.excludeSchemas
          - dumpInstance.dumpOptions.includeTables
          - dumpInstance.dumpOptions.excludeTables
          - dumpInstance.dumpOptions.where
          - dumpInstance.dumpOptions.partitions
          - dumpInstance.dumpOptions.ddlOnly
          - dumpInstance.dumpOptions.dataOnly
          - dumpInstance.dumpOptions.dryRun
        advice: remove the `dumpOptions` that leave data out of the dump
    runs:
      kind: mysql.oracle.com/MySQLBackup
      owner: spec.clusterName
      storage: spec.backupProfileName
      succeeded: status.status=Completed
      failed: status.status=Error
  mysql.oracle.com/MySQLBackup:
    source: mysql/mysql-operator@aec777a
    store: spec.clusterName
    succeeded: status.status=Completed
  # A snapshot on an instance's own PVC is not a backup. A flag may point S3 at any server, so the row has no `bucket`.
  dragonflydb.io/Dragonfly:
    source: dragonflydb/dragonfly-operator@b28637d
    each: ["spec.snapshot.dir=s3://*", "spec.snapshot.dir=gs://*", "spec.args=--dir=s3://*", "spec.args=--dir=gs://*"]
    store: metadata.name
    schedule: spec.snapshot.cron
    doubts:
      - when: spec.args=--dbfilename=
        advice: remove `--dbfilename=`, because an empty file name turns snapshots off
  k8s.mariadb.com/Backup: &mariadb-backup
    source: mariadb-operator/mariadb-operator@8970edf83
    store: spec.mariaDbRef.name
    schedule: spec.schedule.cron
    paused: spec.schedule.suspend
    databases:
      only: spec.databases
      declared:
        - {kind: k8s.mariadb.com/MariaDB, store: metadata.name, name: spec.database}
        - {kind: k8s.mariadb.com/Database, store: spec.mariaDbRef.name, name: [spec.name, metadata.name]}
    retention: spec.maxRetention
    defaultRetention: {unless: spec.maxRetention, keeps: 720h}
    bucket: spec.storage.s3.bucket
    endpoint: spec.storage.s3.endpoint
    region: spec.storage.s3.region
    failed: [status.conditions.reason=JobFailed, status.conditions.message=Failed]
  k8s.mariadb.com/PhysicalBackup: *mariadb-backup

drivers:
  driver.longhorn.io:
    source: longhorn/longhorn@bb2f2223
    copies: parameters.numberOfReplicas
    apart: node
    observed:
      kind: longhorn.io/Volume
      claim: status.kubernetesStatus.pvcName
      copies: spec.numberOfReplicas
      health: status.robustness
    replicas: {kind: longhorn.io/Replica, volume: spec.volumeName, node: spec.nodeID, healthy: spec.healthyAt, failed: spec.failedAt}
  # Rook puts its namespace before the name of each driver.
  rbd.csi.ceph.com:
    source: rook/rook@05590dfc9
    pool: {kind: ceph.rook.io/CephBlockPool, name: [parameters.dataPool, parameters.pool], each: spec}
    copies: replicated.size
    domain: failureDomain
    apart: node
  cephfs.csi.ceph.com:
    source: rook/rook@05590dfc9
    pool: {kind: ceph.rook.io/CephFilesystem, name: parameters.fsName, each: [spec.metadataPool, spec.dataPools]}
    copies: replicated.size
    domain: failureDomain
    apart: node

# The layouts follow each image's Dockerfile, and the first one that fits counts. F-MS-240 has the sources of the quorums.
engines:
  - name: postgres
    title: PostgreSQL
    family: postgres
    port: 5432
    images: [postgresql, pgvector, postgis, timescaledb]
    variants: [postgresql-repmgr, spilo, patroni, timescaledb-ha, harbor-db, pgvecto-rs, pgautoupgrade]
    programs: [postgres, postmaster, pg_ctl, patroni, run-postgresql]
    directories: [/var/lib/postgresql, /bitnami/postgresql, /home/postgres/pgdata, /var/lib/pgsql/data]
    movedBy: [data_directory, PGDATA, -D, DATA_DIR, VOLUME_DIR]
    layouts:
      - images: &postgres [postgres, pgvector/pgvector, postgis/postgis, timescale/timescaledb]
        since: 18
        mountPath: /var/lib/postgresql
        subdirectory: MAJOR/docker
        isVolume: true
      - {images: *postgres, since: 9, mountPath: /var/lib/postgresql/data, isVolume: true}
      - {images: [bitnami/postgresql, bitnami/postgresql-repmgr], mountPath: /bitnami/postgresql, subdirectory: data}
    isDatabase: true
    locksData: true
  - name: redis
    title: Redis
    family: redis
    port: 6379
    variants: [redis-cluster, redis-sentinel, redis-photon, redis-stack, redis-stack-server]
    programs: [redis-server, redis-sentinel]
    directories: [/data, /bitnami/redis, /var/lib/redis]
    movedBy: [dir, DATA_DIR]
    layouts:
      - {images: [redis], mountPath: /data, isVolume: true, passesArguments: true}
      - {images: [bitnami/redis], mountPath: /bitnami/redis/data}
    locksData: true
  - name: valkey
    title: Valkey
    family: redis
    port: 6379
    variants: [valkey-cluster, valkey-sentinel, valkey-photon, valkey-bundle]
    programs: [valkey-server, valkey-sentinel, redis-server, redis-sentinel]
    directories: [/data, /bitnami/valkey, /var/lib/valkey, /var/lib/redis]
    movedBy: [dir, DATA_DIR]
    layouts:
      - {images: [valkey/valkey], mountPath: /data, passesArguments: true}
      - {images: [bitnami/valkey], mountPath: /bitnami/valkey/data}
    locksData: true
  - name: mysql
    title: MySQL
    family: mysql
    port: 3306
    images: [mysql-server, percona]
    variants: [percona-server, percona-xtradb-cluster]
    programs: [mysqld, mysqld_safe]
    directories: [/var/lib/mysql, /bitnami/mysql]
    movedBy: [datadir, DATADIR, DATA_DIR]
    layouts:
      - {images: [mysql], mountPath: /var/lib/mysql, isVolume: true}
      - {images: [bitnami/mysql], mountPath: /bitnami/mysql, subdirectory: data}
    isDatabase: true
    locksData: true
  - name: mariadb
    title: MariaDB
    family: mysql
    port: 3306
    variants: [mariadb-galera]
    programs: [mariadbd, mysqld, mysqld_safe]
    directories: [/var/lib/mysql, /bitnami/mariadb]
    movedBy: [datadir, DATADIR, DATA_DIR]
    layouts:
      - {images: [mariadb], mountPath: /var/lib/mysql, isVolume: true}
      - {images: [bitnami/mariadb], mountPath: /bitnami/mariadb, subdirectory: data}
      - {images: [linuxserver/mariadb], mountPath: /config, subdirectory: databases}
    quorum: {settings: [MARIADB_GALERA_CLUSTER_ADDRESS, wsrep_cluster_address], replication: sync}
    isDatabase: true
    locksData: true
  - name: mongodb
    title: MongoDB
    family: mongo
    port: 27017
    images: [mongo]
    variants: [mongodb-sharded, mongodb-community-server, percona-server-mongodb]
    programs: [mongod]
    directories: [/data/db, /bitnami/mongodb]
    movedBy: [dbpath, dbPath, configsvr, DATA_DIR]
    layouts:
      - {images: [mongo], mountPath: /data/db, isVolume: true}
      - {images: [bitnami/mongodb], mountPath: /bitnami/mongodb, subdirectory: data/db}
    isDatabase: true
    locksData: true
    electsByMajority: true
    # Clients choose the write concern, so a new primary may lack writes.
    quorum: {settings: [--replSet, replSetName, MONGODB_REPLICA_SET_NAME], replication: async}
  - name: elasticsearch
    title: Elasticsearch
    port: 9200
    variants: [elasticsearch-oss]
    directories: [/usr/share/elasticsearch/data, /bitnami/elasticsearch/data]
    movedBy: [path]
    layouts: [{images: [elasticsearch, elasticsearch/elasticsearch], mountPath: /usr/share/elasticsearch/data}]
    locksData: true
    electsByMajority: true
  - name: opensearch
    title: OpenSearch
    port: 9200
    directories: [/usr/share/opensearch/data, /bitnami/opensearch/data]
    movedBy: [path]
    layouts: [{images: [opensearchproject/opensearch], mountPath: /usr/share/opensearch/data}]
    locksData: true
    electsByMajority: true
  - name: rabbitmq
    title: RabbitMQ
    port: 5672
    programs: [rabbitmq-server]
    directories: [/var/lib/rabbitmq]
    isDatabase: true
  - {name: cassandra, title: Cassandra, port: 9042, directories: [/var/lib/cassandra]}
  - {name: clickhouse, title: ClickHouse, port: 8123, variants: [clickhouse-server], directories: [/var/lib/clickhouse]}
  - {name: cockroachdb, title: CockroachDB, port: 26257, variants: [cockroach], electsByMajority: true}
  - {name: couchdb, title: CouchDB, port: 5984, directories: [/opt/couchdb/data], locksData: true}
  - {name: dragonfly, title: Dragonfly, port: 6379, runsInMemory: true}
  - name: etcd
    title: etcd
    port: 2379
    directories: [/var/lib/etcd]
    locksData: true
    electsByMajority: true
    quorum: {settings: [initial-cluster, ETCD_INITIAL_CLUSTER, discovery-srv, ETCD_DISCOVERY_SRV], replication: sync}
  - {name: influxdb, title: InfluxDB, port: 8086, locksData: true}
  # Kafka's voters may run apart from its brokers.
  - {name: kafka, title: Kafka, port: 9092, variants: [cp-kafka]}
  - {name: keydb, title: KeyDB, port: 6379, runsInMemory: true}
  - {name: meilisearch, title: Meilisearch, port: 7700}
  - {name: minio, title: MinIO, port: 9000}
  - {name: nats, title: NATS, port: 4222, runsInMemory: true}
  - {name: neo4j, title: Neo4j, port: 7687, locksData: true, electsByMajority: true}
  - {name: qdrant, title: Qdrant, port: 6333}
  - {name: redpanda, title: Redpanda, port: 9092, electsByMajority: true}
  - {name: scylladb, title: ScyllaDB, port: 9042, variants: [scylla]}
  - {name: solr, title: Solr, port: 8983}
  - name: vault
    title: Vault
    port: 8200
    variants: [vault-enterprise, openbao]
    programs: [vault, bao]
    directories: [/vault/data, /vault/file, /openbao/data, /bitnami/vault/data]
    storesWith: [storage raft, storage file, storage inmem, backend file, server -dev]
    electsByMajority: true
    quorum: {settings: [storage raft], replication: sync}
    unsealedBy:
      - VAULT_SEAL_TYPE
      - operator unseal
      - server -dev
      - seal alicloudkms
      - seal awskms
      - seal azurekeyvault
      - seal gcpckms
      - seal kmip
      - seal ocikms
      - seal pkcs11
      - seal static
      - seal transit
  - name: zookeeper
    title: ZooKeeper
    port: 2181
    variants: [cp-zookeeper]
    locksData: true
    electsByMajority: true
    quorum: {settings: [ZOO_SERVERS, ZOOKEEPER_SERVERS, server.2], replication: sync}
