//! The words of each operator and provider: the field behind each part of a store, and the change to advise.

use crate::scan::stores::model::{DataStore, ManagedService, StoreRunner};

/// A field of an entry of `stores`, the vendor's field that sets it, and the advice.
pub(super) type VendorField = (&'static str, &'static str, &'static str);

/// A single instance loses no writes in a crash, but a failover to an asynchronous standby can.
const THREE_INSTANCES: &str = "run 3 instances, [[in different zones|on different nodes]], with a synchronous standby";
const APART: &str = "add a required podAntiAffinity on [[topology.kubernetes.io/zone|kubernetes.io/hostname]], with \
    one pod per [[zone|node]]";
const CLASS: &str =
    "use a storage class whose volumes outlive a node, or add replicas [[in other zones|on other nodes]]";
const CLAIM: &str = "keep the data on a PVC whose volume outlives a node";

const CLOUDNATIVE_PG: &[VendorField] = &[
    ("members", "spec.instances", THREE_INSTANCES),
    (
        "spread",
        "spec.affinity",
        "set topologyKey: [[topology.kubernetes.io/zone|kubernetes.io/hostname]] and podAntiAffinityType: required, \
         with one instance per [[zone|node]]",
    ),
    ("volume", "spec.storage.storageClass", CLASS),
    (
        "replication",
        "spec.postgresql.synchronous",
        "set method: any and number: 1, with 3 instances",
    ),
    (
        "backups",
        "spec.plugins",
        "archive to an ObjectStore with the Barman Cloud plugin, and add a ScheduledBackup",
    ),
];
const ZALANDO: &[VendorField] = &[
    ("members", "spec.numberOfInstances", THREE_INSTANCES),
    (
        "spread",
        "",
        "set the operator's enable_pod_antiaffinity, with the [[zone|host name]] as pod_antiaffinity_topology_key",
    ),
    ("volume", "spec.volume.storageClass", CLASS),
    (
        "replication",
        "spec.patroni.synchronous_mode",
        "set this field to true, with 3 instances",
    ),
    (
        "failover.failsafe",
        "spec.patroni.failsafe_mode",
        "set this field to true",
    ),
    (
        "backups",
        "spec.env",
        "set WALG_S3_PREFIX, or pass the operator's configuration too if that names a bucket",
    ),
];
const CRUNCHY: &[VendorField] = &[
    ("members", "spec.instances[0].replicas", THREE_INSTANCES),
    ("spread", "spec.instances[0].affinity", APART),
    (
        "volume",
        "spec.instances[0].dataVolumeClaimSpec.storageClassName",
        CLASS,
    ),
    (
        "replication",
        "spec.patroni.dynamicConfiguration.synchronous_mode",
        "set this field to true, with 3 replicas",
    ),
    (
        "failover.failsafe",
        "spec.patroni.dynamicConfiguration.failsafe_mode",
        "set this field to true",
    ),
    (
        "backups",
        "spec.backups.pgbackrest.repos",
        "add a repository in s3, gcs or azure, with schedules.full",
    ),
];
const SPOTAHOME: &[VendorField] = &[
    (
        "members",
        "spec.redis.replicas",
        "run 3 replicas, [[in different zones|on different nodes]]",
    ),
    ("spread", "spec.redis.affinity", APART),
    (
        "volume",
        "spec.redis.storage.persistentVolumeClaim.spec.storageClassName",
        CLAIM,
    ),
];
const CONTAINER_KIT: &[VendorField] = &[
    (
        "members",
        "spec.clusterSize",
        "run a RedisReplication of size 3 with Sentinels, [[in different zones|on different nodes]]",
    ),
    ("spread", "spec.affinity", APART),
    (
        "volume",
        "spec.storage.volumeClaimTemplate.spec.storageClassName",
        CLAIM,
    ),
    ("failover.mode", "spec.sentinel", "add 3 Sentinels"),
];
const CONTAINER_KIT_CLUSTER: &[VendorField] = &[
    (
        "members",
        "spec.redisFollower.replicas",
        "run a follower for each leader, [[in another zone|on another node]]",
    ),
    (
        "spread",
        "spec.redisLeader.affinity",
        "keep each leader and its followers [[in different zones|on different nodes]]",
    ),
    (
        "volume",
        "spec.storage.volumeClaimTemplate.spec.storageClassName",
        CLAIM,
    ),
];
const RDS: &[VendorField] = &[
    ("members", "multi_az", "set multi_az = true"),
    ("replication", "multi_az", "set multi_az = true"),
    ("failover.mode", "multi_az", "set multi_az = true"),
    (
        "backups",
        "backup_retention_period",
        "set backup_retention_period to 7 or more",
    ),
    (
        "standbys",
        "",
        "add a replica in another region, or an aws_db_instance_automated_backups_replication",
    ),
];
const AURORA: &[VendorField] = &[
    ("members", "", "add an aws_rds_cluster_instance in another zone"),
    (
        "backups",
        "backup_retention_period",
        "set backup_retention_period to 7 or more",
    ),
    (
        "standbys",
        "global_cluster_identifier",
        "join an aws_rds_global_cluster with a cluster in another region",
    ),
];
const ELASTICACHE: &[VendorField] = &[
    (
        "members",
        "",
        "run a replication group with a replica, automatic_failover_enabled and multi_az_enabled",
    ),
    (
        "spread",
        "multi_az_enabled",
        "set multi_az_enabled = true, with nodes in different zones",
    ),
    (
        "backups",
        "snapshot_retention_limit",
        "set snapshot_retention_limit to 7 or more",
    ),
    (
        "standbys",
        "global_replication_group_id",
        "join a Global Datastore with a group in another region",
    ),
];
const CLOUD_SQL: &[VendorField] = &[
    (
        "members",
        "settings.availability_type",
        "set availability_type = \"REGIONAL\"",
    ),
    (
        "replication",
        "settings.availability_type",
        "set availability_type = \"REGIONAL\"",
    ),
    (
        "failover.mode",
        "settings.availability_type",
        "set availability_type = \"REGIONAL\"",
    ),
    (
        "backups",
        "settings.backup_configuration",
        "enable backups and point-in-time recovery",
    ),
    (
        "standbys",
        "",
        "add an instance with master_instance_name in another region",
    ),
];
const MEMORYSTORE: &[VendorField] = &[("members", "tier", "set tier = \"STANDARD_HA\"")];
const MEMORYSTORE_CLUSTER: &[VendorField] = &[
    ("members", "replica_count", "set replica_count to 1 or more"),
    (
        "spread",
        "zone_distribution_config.mode",
        "create it with mode = \"MULTI_ZONE\"",
    ),
    ("backups", "automated_backup_config", "add a schedule and a retention"),
];

pub(super) fn vendor_fields(store: &DataStore<'_>) -> &'static [VendorField] {
    let has_tiers = store
        .resource
        .is_some_and(|resource| resource.kind == "google_redis_instance");
    match store.runner {
        StoreRunner::CloudNativePg => CLOUDNATIVE_PG,
        StoreRunner::Zalando => ZALANDO,
        StoreRunner::Crunchy => CRUNCHY,
        StoreRunner::Listed => &[],
        StoreRunner::Spotahome => SPOTAHOME,
        StoreRunner::OtContainerKit if store.shards.is_some() => CONTAINER_KIT_CLUSTER,
        StoreRunner::OtContainerKit => CONTAINER_KIT,
        StoreRunner::Provider(ManagedService::Rds) => RDS,
        StoreRunner::Provider(ManagedService::Aurora) => AURORA,
        StoreRunner::Provider(ManagedService::ElastiCache) => ELASTICACHE,
        StoreRunner::Provider(ManagedService::CloudSql) => CLOUD_SQL,
        StoreRunner::Provider(ManagedService::Memorystore) if has_tiers => MEMORYSTORE,
        StoreRunner::Provider(ManagedService::Memorystore) => MEMORYSTORE_CLUSTER,
    }
}

pub(super) fn vendor_field(store: &DataStore<'_>, own: &str) -> Option<VendorField> {
    vendor_fields(store).iter().copied().find(|(field, ..)| *field == own)
}
