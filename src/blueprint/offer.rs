//! The vendors of managed stores, and the table of their properties.
//!
//! An [`Offer`] has no defaults, so a new vendor must state every property. Other modules read a property, or match on
//! [`Vendor`] without a wildcard.

use super::raw::{self, Manager, StorePlatform};
use super::units::Duration;

/// Who runs a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Vendor {
    Rds,
    Aurora,
    CloudSql,
    Supabase,
    Elasticache,
    Memorydb,
    Memorystore,
    Other,
}

/// For how many days a provider keeps backups.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Days {
    /// It sells no such backups.
    None,
    UpTo(u64),
    OneOf(&'static [u64]),
    /// Only the provider knows.
    Any,
}

/// What a provider sells.
#[derive(Debug)]
pub(crate) struct Offer {
    /// What people call it.
    pub name: &'static str,
    /// The availability that it publishes, and for what (F-MS-14, F-MS-146).
    pub level: Option<(f64, &'static str)>,
    /// `pointInTime` of PostgreSQL, or `instance.snapshots` of Redis.
    pub backups: Days,
    /// The fact behind `backups`.
    pub backups_fact: &'static str,
    /// The fact that says that a failover inside the region loses no acknowledged write.
    pub lossless: Option<&'static str>,
    /// The length of the longest identifier. Zero if no command of hagen names the store.
    pub longest_id: usize,
    /// How `instance.class` begins, if Terraform can create the store from it.
    pub class: Option<&'static str>,
    /// The cloud whose account or project owns the store.
    pub cloud: Option<Cloud>,
    /// The template with the commands for failover and restore.
    pub runbook: Option<&'static str>,
    pub metric_source: Option<MetricSource>,
    pub metrics: &'static [ProviderMetric],
    /// A CloudWatch metric of the lag between regions that needs an alarm for each shard. hagen renders none.
    pub shard_lag_metric: Option<&'static str>,
    /// The lowest lag threshold that a healthy copy stays below, with the reason.
    pub min_lag_threshold: Option<(Duration, &'static str)>,
    /// The part of the writer's host name that differs in the reader's, and its replacement.
    pub reader_infix: Option<(&'static str, &'static str)>,
    pub copy_limit: Option<CopyLimit>,
    pub backup_location: BackupLocation,
    pub replacement: Replacement,
    /// Backups cannot be turned off.
    pub always_backs_up: bool,
    /// The blueprint does not say how many instances run.
    pub hides_standbys: bool,
    /// `storage.size` sets the volume, and the disk metric counts free bytes.
    pub has_sized_volume: bool,
    /// An identifier is unique across regions.
    pub has_global_ids: bool,
    /// Terraform can create copies in other regions from a burstable class.
    pub replicates_burstable: bool,
    /// Replication between regions is not known to be asynchronous.
    pub may_commit_across_regions: bool,
    /// Every copy takes writes, so none is promoted.
    pub writes_in_every_region: bool,
    /// Redis clients must speak the cluster protocol, even with one shard.
    pub is_always_cluster: bool,
    /// Redis clients log in as a user from the vendor's access list.
    pub requires_user: bool,
    /// A Redis can be set up to lose no acknowledged write.
    pub sells_durable_redis: bool,
}

impl Vendor {
    pub(crate) const fn offer(self) -> &'static Offer {
        match self {
            Self::Rds => &RDS,
            Self::Aurora => &AURORA,
            Self::CloudSql => &CLOUD_SQL,
            Self::Supabase => &SUPABASE,
            Self::Elasticache => &ELASTICACHE,
            Self::Memorydb => &MEMORYDB,
            Self::Memorystore => &MEMORYSTORE,
            Self::Other => &OTHER,
        }
    }

    /// The provider of a PostgreSQL cluster. Patroni and operators are none.
    pub(crate) const fn for_postgres(spec: &raw::Postgres) -> Option<Self> {
        Some(match spec.manager {
            Manager::Patroni | Manager::CloudnativePg => return None,
            Manager::Rds => Self::Rds,
            Manager::Aurora => Self::Aurora,
            Manager::CloudSql => Self::CloudSql,
            Manager::Supabase => Self::Supabase,
            Manager::Other => Self::Other,
        })
    }

    pub(crate) const fn for_redis(spec: &raw::Redis) -> Option<Self> {
        Some(match spec.platform {
            StorePlatform::Kubernetes | StorePlatform::Hosts => return None,
            StorePlatform::Elasticache => Self::Elasticache,
            StorePlatform::Memorydb => Self::Memorydb,
            StorePlatform::Memorystore => Self::Memorystore,
            StorePlatform::Other => Self::Other,
        })
    }

    /// Whether the commands of `aws` and the metrics of CloudWatch reach it.
    pub(crate) const fn is_aws(self) -> bool {
        matches!(self.offer().cloud, Some(Cloud::Aws))
    }

    /// Whether hagen knows the commands that fail it over and restore it.
    pub(crate) const fn has_commands(self) -> bool {
        self.offer().runbook.is_some()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cloud {
    Aws,
    Google,
}

/// The place of the vendor's own backups.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BackupLocation {
    StoreRegion,
    /// The region of `platform.supabase`.
    ProjectRegion,
    Unknown,
}

/// The data of an instance that the vendor replaces when no standby is left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Replacement {
    /// The volume or log lies in several zones, apart from the instances.
    KeepsData,
    FromBackup,
    /// People must restore a backup.
    StartsEmpty,
}

/// The most copies of a Redis in other regions, and the message for a blueprint with more.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CopyLimit {
    pub max: usize,
    pub title: &'static str,
    pub reason: &'static str,
    pub fix: &'static str,
}

/// The exporter that brings a store's metrics to Prometheus (F-MS-149).
#[derive(Debug, Clone, Copy)]
pub(crate) enum MetricSource {
    CloudWatch {
        namespace: &'static str,
        dimension: &'static str,
        per_node: bool,
    },
    Stackdriver {
        prefix: &'static str,
        label: &'static str,
    },
}

/// What a metric says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Gauge {
    Cpu,
    /// Free bytes at AWS, and the used share at Google.
    Disk,
    Memory,
    /// The lag behind the primary region.
    Lag,
    Up,
}

/// One metric of a store.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ProviderMetric {
    pub gauge: Gauge,
    /// The provider's name for it.
    pub name: &'static str,
    /// CloudWatch's statistic.
    pub statistic: &'static str,
    /// Its value for one second of lag, or for a full share.
    pub unit: u64,
}

const fn metric(gauge: Gauge, name: &'static str, statistic: &'static str, unit: u64) -> ProviderMetric {
    ProviderMetric {
        gauge,
        name,
        statistic,
        unit,
    }
}

const CPU: ProviderMetric = metric(Gauge::Cpu, "CPUUtilization", "Maximum", 100);
const ENGINE_CPU: ProviderMetric = metric(Gauge::Cpu, "EngineCPUUtilization", "Maximum", 100);
const MEMORY: ProviderMetric = metric(Gauge::Memory, "DatabaseMemoryUsagePercentage", "Maximum", 100);

const RDS: Offer = Offer {
    name: "Amazon RDS",
    level: Some((99.95, "RDS Multi-AZ")),
    backups: Days::UpTo(35),
    backups_fact: "F-MS-140",
    lossless: Some("F-MS-140"),
    longest_id: 63,
    class: Some("db."),
    cloud: Some(Cloud::Aws),
    runbook: Some("runbooks/providers/rds.md.tera"),
    metric_source: Some(MetricSource::CloudWatch {
        namespace: "AWS/RDS",
        dimension: "DBInstanceIdentifier",
        per_node: false,
    }),
    metrics: &[
        CPU,
        metric(Gauge::Disk, "FreeStorageSpace", "Minimum", 1),
        metric(Gauge::Lag, "ReplicaLag", "Maximum", 1),
    ],
    shard_lag_metric: None,
    min_lag_threshold: Some((
        Duration::from_secs(360),
        "an idle RDS replica reports up to 5 min (F-MS-140)",
    )),
    reader_infix: None,
    copy_limit: None,
    backup_location: BackupLocation::StoreRegion,
    replacement: Replacement::FromBackup,
    always_backs_up: false,
    hides_standbys: false,
    has_sized_volume: true,
    has_global_ids: false,
    replicates_burstable: true,
    may_commit_across_regions: false,
    writes_in_every_region: false,
    is_always_cluster: false,
    requires_user: false,
    sells_durable_redis: false,
};

const AURORA: Offer = Offer {
    name: "Amazon Aurora",
    level: Some((99.99, "Aurora in several zones")),
    backups: Days::UpTo(35),
    backups_fact: "F-MS-141",
    lossless: Some("F-MS-141"),
    // Its instances and its global database add to the cluster's identifier.
    longest_id: 56,
    class: Some("db."),
    cloud: Some(Cloud::Aws),
    runbook: Some("runbooks/providers/aurora.md.tera"),
    metric_source: Some(MetricSource::CloudWatch {
        namespace: "AWS/RDS",
        dimension: "DBClusterIdentifier",
        per_node: false,
    }),
    metrics: &[CPU, metric(Gauge::Lag, "AuroraGlobalDBReplicationLag", "Maximum", 1000)],
    shard_lag_metric: None,
    min_lag_threshold: None,
    reader_infix: Some((".cluster-", ".cluster-ro-")),
    copy_limit: None,
    backup_location: BackupLocation::StoreRegion,
    replacement: Replacement::KeepsData,
    always_backs_up: true,
    hides_standbys: false,
    has_sized_volume: false,
    has_global_ids: false,
    replicates_burstable: false,
    may_commit_across_regions: false,
    writes_in_every_region: false,
    is_always_cluster: false,
    requires_user: false,
    sells_durable_redis: false,
};

const CLOUD_SQL: Offer = Offer {
    name: "Cloud SQL",
    level: Some((99.95, "Cloud SQL with high availability")),
    backups: Days::UpTo(35),
    backups_fact: "F-MS-143",
    lossless: Some("F-MS-143"),
    longest_id: 63,
    class: None,
    cloud: Some(Cloud::Google),
    runbook: Some("runbooks/providers/cloud-sql.md.tera"),
    metric_source: Some(MetricSource::Stackdriver {
        prefix: "stackdriver_cloudsql_database_cloudsql_googleapis_com_database",
        label: "database_id",
    }),
    metrics: &[
        metric(Gauge::Cpu, "cpu/utilization", "", 1),
        metric(Gauge::Disk, "disk/utilization", "", 1),
        metric(Gauge::Up, "up", "", 1),
        metric(Gauge::Lag, "replication/replica_lag", "", 1),
    ],
    shard_lag_metric: None,
    min_lag_threshold: None,
    reader_infix: None,
    copy_limit: None,
    backup_location: BackupLocation::Unknown,
    replacement: Replacement::FromBackup,
    always_backs_up: false,
    hides_standbys: false,
    has_sized_volume: false,
    has_global_ids: true,
    replicates_burstable: false,
    may_commit_across_regions: false,
    writes_in_every_region: false,
    is_always_cluster: false,
    requires_user: false,
    sells_durable_redis: false,
};

const SUPABASE: Offer = Offer {
    name: "Supabase",
    level: Some((99.9, "Supabase Enterprise")),
    backups: Days::OneOf(&[7, 14, 28]),
    backups_fact: "F-MS-03",
    lossless: None,
    longest_id: 0,
    class: None,
    cloud: None,
    runbook: None,
    metric_source: None,
    metrics: &[],
    shard_lag_metric: None,
    min_lag_threshold: None,
    reader_infix: None,
    copy_limit: None,
    backup_location: BackupLocation::ProjectRegion,
    replacement: Replacement::FromBackup,
    always_backs_up: false,
    hides_standbys: true,
    has_sized_volume: false,
    has_global_ids: false,
    replicates_burstable: false,
    may_commit_across_regions: false,
    writes_in_every_region: false,
    is_always_cluster: false,
    requires_user: false,
    sells_durable_redis: false,
};

const ELASTICACHE: Offer = Offer {
    name: "ElastiCache",
    level: Some((99.9, "ElastiCache Multi-AZ")),
    backups: Days::UpTo(35),
    backups_fact: "F-MS-144",
    lossless: None,
    longest_id: 40,
    class: Some("cache."),
    cloud: Some(Cloud::Aws),
    runbook: Some("runbooks/providers/elasticache.md.tera"),
    metric_source: Some(MetricSource::CloudWatch {
        namespace: "AWS/ElastiCache",
        dimension: "CacheClusterId",
        per_node: true,
    }),
    metrics: &[
        ENGINE_CPU,
        MEMORY,
        metric(Gauge::Lag, "GlobalDatastoreReplicationLag", "Maximum", 1),
    ],
    shard_lag_metric: None,
    min_lag_threshold: None,
    reader_infix: None,
    copy_limit: Some(CopyLimit {
        max: 2,
        title: "a Global Datastore has at most two secondary clusters",
        reason: "ElastiCache refuses a third secondary region (F-MS-144)",
        fix: "list at most two regions",
    }),
    backup_location: BackupLocation::StoreRegion,
    replacement: Replacement::StartsEmpty,
    always_backs_up: false,
    hides_standbys: false,
    has_sized_volume: false,
    has_global_ids: false,
    replicates_burstable: false,
    may_commit_across_regions: false,
    writes_in_every_region: false,
    is_always_cluster: false,
    requires_user: false,
    sells_durable_redis: true,
};

const MEMORYDB: Offer = Offer {
    name: "MemoryDB",
    level: Some((99.9, "MemoryDB")),
    backups: Days::UpTo(35),
    backups_fact: "F-MS-145",
    lossless: Some("F-MS-145"),
    longest_id: 40,
    class: None,
    cloud: Some(Cloud::Aws),
    runbook: Some("runbooks/providers/memorydb.md.tera"),
    metric_source: Some(MetricSource::CloudWatch {
        namespace: "AWS/MemoryDB",
        dimension: "ClusterName",
        per_node: false,
    }),
    metrics: &[ENGINE_CPU, MEMORY],
    shard_lag_metric: Some("MultiRegionClusterReplicationLag"),
    min_lag_threshold: None,
    reader_infix: None,
    copy_limit: None,
    backup_location: BackupLocation::StoreRegion,
    replacement: Replacement::KeepsData,
    always_backs_up: false,
    hides_standbys: false,
    has_sized_volume: false,
    has_global_ids: false,
    replicates_burstable: false,
    may_commit_across_regions: false,
    writes_in_every_region: true,
    is_always_cluster: true,
    requires_user: true,
    sells_durable_redis: true,
};

const MEMORYSTORE: Offer = Offer {
    name: "Memorystore",
    level: Some((99.9, "Memorystore Standard")),
    backups: Days::None,
    backups_fact: "F-MS-08",
    longest_id: 40,
    lossless: None,
    class: None,
    cloud: Some(Cloud::Google),
    runbook: None,
    metric_source: None,
    metrics: &[],
    shard_lag_metric: None,
    min_lag_threshold: None,
    reader_infix: None,
    copy_limit: Some(CopyLimit {
        max: 0,
        title: "a Memorystore instance has no replicas in other regions",
        reason: "each region's instance has its own data",
        fix: "leave `to` out; for Memorystore's clusters, set `platform: other`",
    }),
    backup_location: BackupLocation::Unknown,
    replacement: Replacement::FromBackup,
    always_backs_up: false,
    hides_standbys: false,
    has_sized_volume: false,
    has_global_ids: false,
    replicates_burstable: false,
    may_commit_across_regions: false,
    writes_in_every_region: false,
    is_always_cluster: false,
    requires_user: false,
    sells_durable_redis: false,
};

const OTHER: Offer = Offer {
    name: "its provider",
    level: None,
    backups: Days::Any,
    backups_fact: "",
    lossless: None,
    longest_id: 0,
    class: None,
    cloud: None,
    runbook: None,
    metric_source: None,
    metrics: &[],
    shard_lag_metric: None,
    min_lag_threshold: None,
    reader_infix: None,
    copy_limit: None,
    backup_location: BackupLocation::Unknown,
    replacement: Replacement::FromBackup,
    always_backs_up: false,
    hides_standbys: true,
    has_sized_volume: false,
    has_global_ids: false,
    replicates_burstable: false,
    may_commit_across_regions: true,
    writes_in_every_region: false,
    is_always_cluster: false,
    requires_user: false,
    sells_durable_redis: false,
};
