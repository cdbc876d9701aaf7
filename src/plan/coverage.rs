//! Every copy that a recovery point rests on, with the alerts that watch it.
//!
//! The alerts are looked up among those that will exist, so one that is disabled or lacks its exporter does not count.

use std::collections::BTreeMap;

use serde::Serialize;

use super::alerts::context::AlertContext;
use super::alerts::{buckets, other_topics};
use super::google;
use crate::blueprint::raw::{BrokerKind, Severity, Usage};
use crate::blueprint::storage::{Replicator, replicated_buckets};
use crate::blueprint::vendor::{ManagedStore, Vendor};
use crate::blueprint::{Blueprint, Postgres, PostgresRuntime, Redis};
use crate::document::Path;
use crate::path;

/// The way in which a copy is kept up to date.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Mechanism {
    Standbys,
    StandbyRegion,
    Archive,
    RedisReplicas,
    RedisSnapshots,
    ProviderStandbys,
    ProviderRegion,
    ProviderBackups,
    SupabasePointInTime,
    SupabaseDaily,
    MemorystoreExports,
    OwnCopies,
    S3Replication,
    CloudStorageReplication,
    OtherReplication,
    Mirror,
}

impl Mechanism {
    /// Each way in which it fails, with the alert that hagen has for that.
    const fn failure_modes(self) -> &'static [(&'static str, Option<&'static str>)] {
        match self {
            Self::Standbys => &[("its standbys lag", Some("ReplicationLag"))],
            Self::StandbyRegion => &[("its cross-region replica lags", Some("CrossRegionReplicationLag"))],
            Self::Archive => &[("its WAL archive stops", Some("PostgresArchiveStopped"))],
            Self::RedisReplicas => &[("its replicas lag", Some("RedisReplicaLag"))],
            Self::RedisSnapshots => &[("its snapshots stop", Some("RedisSnapshotOverdue"))],
            Self::ProviderStandbys => &[("the provider's standbys lag", None)],
            Self::ProviderRegion => &[("its cross-region replica lags", Some("ProviderCopyLag"))],
            Self::ProviderBackups => &[("the provider's backups stop", None)],
            Self::SupabasePointInTime => &[("Supabase's point-in-time recovery stops", None)],
            Self::SupabaseDaily => &[("Supabase's daily backups stop", None)],
            Self::MemorystoreExports => &[
                ("an export fails", Some("RedisExportFailed")),
                ("its exports are paused or never start", None),
            ],
            Self::OwnCopies => &[("your own backup jobs stop", Some("OwnBackupStale"))],
            Self::S3Replication => &[
                ("its replication lags", Some(buckets::LAG)),
                ("objects fail to replicate", Some(buckets::FAILED)),
            ],
            Self::CloudStorageReplication => &[("its replication lags", Some(buckets::LAG))],
            Self::OtherReplication => &[("its replication lags", None)],
            Self::Mirror => &[("its mirror lags", None)],
        }
    }
}

/// One failure of one copy.
#[derive(Serialize)]
pub(crate) struct Coverage {
    /// A reference such as `postgres.main`.
    pub item: String,
    pub mechanism: Mechanism,
    pub failure: &'static str,
    pub alert: Option<&'static str>,
}

fn managed_mechanisms(blueprint: &Blueprint, store: &ManagedStore<'_>) -> Vec<Mechanism> {
    let backups = match store.vendor {
        Vendor::Supabase if store.written_retention().is_some() => Some(Mechanism::SupabasePointInTime),
        Vendor::Supabase => {
            let project = blueprint.spec.platform.supabase.as_ref();
            project
                .is_none_or(|config| config.plan.backup_retention_days() > 0)
                .then_some(Mechanism::SupabaseDaily)
        }
        Vendor::Memorystore
            if blueprint
                .redis(store.name)
                .is_some_and(|config| config.spec.backup.is_some()) =>
        {
            Some(Mechanism::MemorystoreExports)
        }
        Vendor::Rds
        | Vendor::Aurora
        | Vendor::CloudSql
        | Vendor::Elasticache
        | Vendor::Memorydb
        | Vendor::Memorystore
        | Vendor::Other => Some(Mechanism::ProviderBackups),
    };
    let may_lag =
        store.vendor != Vendor::Supabase && store.vendor.offer().lossless.is_none() && store.standby_count() > 0;
    let regions = (!store.replica_regions().is_empty()).then_some(Mechanism::ProviderRegion);
    [may_lag.then_some(Mechanism::ProviderStandbys), regions, backups]
        .into_iter()
        .flatten()
        .collect()
}

fn postgres_mechanisms(blueprint: &Blueprint, cluster: &Postgres) -> Vec<Mechanism> {
    if let Some(store) = ManagedStore::find_postgres(&blueprint.spec, &cluster.name) {
        return managed_mechanisms(blueprint, &store);
    }
    let members = cluster.member_count(blueprint.primary());
    let members = match cluster.runtime() {
        PostgresRuntime::Cnpg => cluster.spec.member_count() as usize,
        PostgresRuntime::Patroni | PostgresRuntime::External => members,
    };
    let has_copy = blueprint
        .regions
        .iter()
        .filter(|region| cluster.role(region).is_some())
        .count()
        > 1;
    // A cluster that exists already is as opaque as a provider's.
    let (standbys, backups) = if cluster.is_self_hosted() {
        (
            (members > 1).then_some(Mechanism::Standbys),
            cluster.spec.backup.as_ref().map(|_| Mechanism::Archive),
        )
    } else {
        (Some(Mechanism::ProviderStandbys), Some(Mechanism::ProviderBackups))
    };
    let all = [standbys, has_copy.then_some(Mechanism::StandbyRegion), backups];
    all.into_iter().flatten().collect()
}

fn redis_mechanisms(blueprint: &Blueprint, store: &Redis) -> Vec<Mechanism> {
    // A cache has no recovery point, unless somebody cares enough to back it up.
    if !matches!(store.spec.usage(), Usage::Sessions | Usage::Queue) && store.spec.backup.is_none() {
        return Vec::new();
    }
    if let Some(store) = ManagedStore::find_redis(&blueprint.spec, &store.name) {
        return managed_mechanisms(blueprint, &store);
    }
    let replicas = (store.spec.replicas_per_shard() > 0).then_some(Mechanism::RedisReplicas);
    replicas
        .into_iter()
        .chain(store.spec.backup.as_ref().map(|_| Mechanism::RedisSnapshots))
        .collect()
}

/// The copies, each with its entry in the blueprint.
pub(crate) fn data_copies(blueprint: &Blueprint) -> Vec<(Path, Mechanism)> {
    let mut all = Vec::new();
    for cluster in &blueprint.postgres {
        all.extend(
            postgres_mechanisms(blueprint, cluster)
                .into_iter()
                .map(|entry| (path!["postgres", &cluster.name], entry)),
        );
    }
    for store in &blueprint.redis {
        all.extend(
            redis_mechanisms(blueprint, store)
                .into_iter()
                .map(|entry| (path!["redis", &store.name], entry)),
        );
    }
    let dumped = blueprint
        .postgres
        .iter()
        .filter(|entry| entry.spec.logical_dumps().is_some())
        .map(|entry| path!["postgres", &entry.name]);
    let objects = blueprint
        .spec
        .storage
        .iter()
        .filter(|(_, entry)| entry.copy.is_some())
        .map(|entry| path!["storage", entry.0]);
    let sources = blueprint
        .spec
        .sources
        .iter()
        .filter(|(_, entry)| entry.copy.is_some())
        .map(|entry| path!["sources", entry.0]);
    all.extend(
        dumped
            .chain(objects)
            .chain(sources)
            .map(|item| (item, Mechanism::OwnCopies)),
    );
    all.extend(replicated_buckets(&blueprint.spec).map(|bucket| {
        let mechanism = match bucket.replicator {
            Replicator::S3 => Mechanism::S3Replication,
            Replicator::CloudStorage => Mechanism::CloudStorageReplication,
            Replicator::Other => Mechanism::OtherReplication,
        };
        (bucket.origin, mechanism)
    }));
    let replicated = blueprint
        .spec
        .brokers
        .iter()
        .filter(|(_, broker)| broker.kind != BrokerKind::Sqs);
    all.extend(replicated.map(|(name, _)| (path!["brokers", name], Mechanism::ProviderStandbys)));
    let mirrored = blueprint
        .spec
        .brokers
        .iter()
        .filter(|(_, broker)| broker.mirror.is_some());
    all.extend(mirrored.map(|(name, _)| (path!["brokers", name], Mechanism::Mirror)));
    all
}

/// Counts the rules that notify somebody, by name and origin.
fn count_rules(blueprint: &Blueprint) -> BTreeMap<(&'static str, String), usize> {
    let contexts = blueprint.spec.prometheus().into_iter().flat_map(|monitoring| {
        blueprint.regions.iter().map(move |region| AlertContext {
            blueprint,
            monitoring,
            region,
        })
    });
    let rules = contexts.flat_map(other_topics).flat_map(|topic| topic.alerts);
    let policies = google::alerts::alert_policies(blueprint)
        .into_iter()
        .map(|rule| (rule.kind.name, rule.origin, rule.severity));
    let mut counts = BTreeMap::new();
    for (name, origin, severity) in rules
        .map(|rule| (rule.name, rule.origin, rule.severity))
        .chain(policies)
    {
        *counts.entry((name, origin.to_string())).or_default() += usize::from(severity != Severity::Info);
    }
    counts
}

/// Every failure of every copy, by item.
pub(crate) fn alert_coverage(blueprint: &Blueprint) -> Vec<Coverage> {
    let rules = count_rules(blueprint);
    let mut all = Vec::new();
    for (origin, mechanism) in data_copies(blueprint) {
        let item = origin.to_string();
        let origins = [item.clone(), origin.key("backup").to_string()];
        // Each region watches its own copy of a provider's store.
        let store = blueprint
            .managed_store(&item)
            .filter(|_| mechanism == Mechanism::ProviderRegion);
        let needed = store.map_or(1, |store| store.replica_regions().len());
        for &(failure, alert) in mechanism.failure_modes() {
            let count = |name| {
                origins
                    .iter()
                    .filter_map(|at| rules.get(&(name, at.clone())))
                    .sum::<usize>()
            };
            let alert = alert.filter(|name| count(*name) >= needed);
            all.push(Coverage {
                item: item.clone(),
                mechanism,
                failure,
                alert,
            });
        }
    }
    all.sort_by(|a, b| a.item.cmp(&b.item));
    all
}
