# The fields that a comparison reads from the kinds that have readers of their own, and so are not in the catalog.
# knowledge/catalog/README.md describes the format. Three things differ here:
# - `claim` names whatever a backup selects, such as namespaces. Without a value, the backup selects everything.
# - A doubt is a setting that leaves data out. Its advice is not shown.
# - A backup without `schedule` but with `bucket` is a destination.
operators:
  acid.zalan.do/postgresql:
    store: {engine: postgres, replication: async}
    modes: [{when: spec.patroni.synchronous_mode, store: {replication: sync}}]
    members: spec.numberOfInstances
    claim: spec.volume
  postgres-operator.crunchydata.com/PostgresCluster: &crunchy
    store: {engine: postgres, replication: async}
    modes: [{when: spec.patroni.dynamicConfiguration.synchronous_mode, store: {replication: sync}}]
    each: spec.instances
    members: replicas
    paused: [spec.shutdown, spec.pause]
    claim: dataVolumeClaimSpec
    defaults: {members: 1}
  pgv2.percona.com/PerconaPGCluster: *crunchy
  databases.spotahome.com/RedisFailover:
    store: {engine: redis, replication: async}
    members: spec.redis.replicas
    claim: spec.redis.storage.persistentVolumeClaim.spec
    defaults: {members: 3}
  redis.redis.opstreelabs.in/Redis: &opstree
    store: {engine: redis}
    members: spec.clusterSize
    claim: spec.storage.volumeClaimTemplate.spec
  redis.redis.opstreelabs.in/RedisReplication: *opstree
  redis.redis.opstreelabs.in/RedisCluster: *opstree
  kafka.strimzi.io/KafkaNodePool:
    store: {engine: kafka}
    members: spec.replicas
    claim: [spec.storage.volumes, spec.storage]
    ephemeral: [spec.storage.type=ephemeral, spec.storage.volumes.type=ephemeral]

backups:
  postgresql.cnpg.io/ScheduledBackup:
    store: spec.cluster.name
    schedule: spec.schedule
    paused: spec.suspend
  barmancloud.cnpg.io/ObjectStore:
    bucket: spec.configuration.destinationPath
    endpoint: spec.configuration.endpointURL
  acid.zalan.do/postgresql:
    requires: spec.enableLogicalBackup
    # Without a schedule of its own, the cluster has that of the operator.
    schedule: [spec.logicalBackupSchedule, spec.enableLogicalBackup]
  postgres-operator.crunchydata.com/PostgresCluster: &pgbackrest
    each: spec.backups.pgbackrest.repos
    schedule: [schedules.incremental, schedules.differential, schedules.full]
    retention: spec.backups.pgbackrest.global.repo1-retention-full
    bucket: ["*.bucket", azure.container]
    endpoint: s3.endpoint
  pgv2.percona.com/PerconaPGCluster: *pgbackrest
  velero.io/Schedule:
    claim: spec.template.includedNamespaces
    schedule: spec.schedule
    paused: spec.paused
    doubts:
      - when:
          - spec.template.excludedNamespaces
          - spec.template.excludedResources=persistentvolume*
          - spec.template.labelSelector
        advice: ""
    retention: spec.template.ttl
    defaultRetention: {unless: spec.template.ttl, keeps: 720h}
    bucket: spec.template.storageLocation
  velero.io/BackupStorageLocation:
    paused: spec.accessMode=ReadOnly
    bucket: [spec.objectStorage.bucket, spec.objectStorage.prefix]
    endpoint: spec.config.s3Url
  longhorn.io/RecurringJob:
    requires: spec.task=backup*
    claim: spec.groups
    schedule: spec.cron
    retention: spec.retain
  longhorn.io/BackupTarget:
    bucket: spec.backupTargetURL
