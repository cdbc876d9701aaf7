//! One view of scheduled backups, whichever tool takes them, so that a check needs no list of managers.

use super::raw::{Cron, Destination, DestinationKind, Reference};
use super::units::Duration;
use super::{Blueprint, Postgres, PostgresRuntime, Region};
use crate::document::Path;
use crate::path;

/// The program that takes and expires a set of backups.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Method {
    Pgbackrest,
    Barman,
    Dump,
    RedisSnapshot,
    MemorystoreExport,
    ObjectCopy,
    SecretCopy,
}

/// The backups of one store, bucket or source.
pub(crate) struct BackupSet<'a> {
    /// The name of its entry in the blueprint.
    pub name: &'a str,
    pub method: Method,
    /// The field that has `to`.
    pub origin: Path,
    pub to: &'a [Reference],
    /// The schedule of complete backups.
    pub schedule: &'a Cron,
    pub retention: Duration,
    pub retention_field: Path,
    pub directories: Vec<BackupDirectory<'a>>,
}

impl BackupSet<'_> {
    pub(crate) fn schedule_field(&self, blueprint: &Blueprint) -> Path {
        match self.method {
            Method::Barman if has_own_schedule(blueprint, self.name) => {
                path![
                    "postgres",
                    self.name,
                    "kubernetes",
                    "scheduledBackup",
                    "spec",
                    "schedule"
                ]
            }
            Method::Pgbackrest | Method::Barman | Method::Dump => self.origin.key("full"),
            Method::RedisSnapshot | Method::MemorystoreExport => self.origin.key("snapshot"),
            Method::ObjectCopy | Method::SecretCopy => self.origin.key("copy"),
        }
    }
}

/// Whether the block of a Cluster overrides `backup.full`.
fn has_own_schedule(blueprint: &Blueprint, cluster: &str) -> bool {
    let block = blueprint
        .postgres(cluster)
        .and_then(|cluster| cluster.spec.kubernetes.as_ref());
    block.is_some_and(|block| block.scheduled_backup.spec.field("schedule").is_string())
}

/// A prefix in a bucket that one tool writes and expires.
pub(crate) struct BackupDirectory<'a> {
    /// The name of the entry under `backup`.
    pub destination: &'a str,
    /// The object store, in one spelling.
    pub service: String,
    /// `BUCKET/PREFIX`.
    pub path: String,
}

/// Names an object store so that its default address equals no address.
fn object_store_id(destination: &Destination) -> Option<String> {
    const AWS: &str = "amazonaws.com";
    let default = match destination.kind {
        DestinationKind::S3 => AWS,
        DestinationKind::Gcs => "storage.googleapis.com",
        DestinationKind::AzureBlob => "blob.core.windows.net",
        // Only the machines know whether two directories of one name are one file system.
        DestinationKind::Directory => return None,
    };
    let host = destination
        .endpoint
        .as_ref()
        .map_or(default, |host| host.as_str())
        .to_ascii_lowercase();
    // Regional, dual-stack and private endpoints reach the same buckets.
    let is_s3 =
        host.ends_with(".amazonaws.com") && host.split('.').any(|label| label == "s3" || label.starts_with("s3-"));
    let account = destination
        .account
        .as_deref()
        .filter(|_| destination.kind == DestinationKind::AzureBlob);
    Some(format!(
        "{} {}",
        if is_s3 { AWS } else { host.trim_end_matches(":443") },
        account.unwrap_or_default()
    ))
}

/// The directories that these regions write to, and their replicas.
pub(crate) fn backup_directories<'a>(
    blueprint: &'a Blueprint,
    to: &'a [Reference],
    runs_in: impl Fn(&Region) -> bool,
    prefix: impl Fn(&Region, &Destination) -> String,
) -> Vec<BackupDirectory<'a>> {
    let mut all = Vec::new();
    for name in to.iter().map(|reference| reference.parts().1) {
        let Some(destination) = blueprint.spec.backup.get(name) else {
            continue;
        };
        let Some(service) = object_store_id(destination) else {
            continue;
        };
        for region in blueprint.regions.iter().filter(|region| runs_in(region)) {
            for bucket in region
                .near(destination)
                .bucket
                .into_iter()
                .chain(destination.replica_bucket.as_deref())
            {
                let path = format!("{bucket}/{}", prefix(region, destination).trim_matches('/'));
                all.push(BackupDirectory {
                    destination: name,
                    service: service.clone(),
                    path,
                });
            }
        }
    }
    all
}

fn postgres_backup_set<'a>(blueprint: &'a Blueprint, cluster: &'a Postgres) -> Option<BackupSet<'a>> {
    let backup = cluster.spec.backup.as_ref().filter(|_| cluster.is_self_hosted())?;
    let system = &blueprint.name;
    let merged = blueprint.merged_cluster(cluster);
    let runs_in = |region: &Region| cluster.role(region).is_some();
    let (method, directories) = match cluster.runtime() {
        PostgresRuntime::Patroni => (
            Method::Pgbackrest,
            backup_directories(blueprint, &backup.to, runs_in, |region, to| {
                format!("{}/{}", cluster.repository(system, region, to), cluster.scope())
            }),
        ),
        PostgresRuntime::Cnpg => (
            Method::Barman,
            backup_directories(blueprint, &backup.to, runs_in, |region, to| {
                format!(
                    "{}/{}",
                    merged.archive_path(system, to),
                    merged.server_name(&region.name)
                )
            }),
        ),
        PostgresRuntime::External => return None,
    };
    let origin = path!["postgres", cluster.name, "backup"];
    let retention_field = if merged.block.object_store.spec.field("retentionPolicy").is_string() {
        path![
            "postgres",
            cluster.name,
            "kubernetes",
            "objectStore",
            "spec",
            "retentionPolicy"
        ]
    } else {
        origin.key("retention")
    };
    Some(BackupSet {
        name: &cluster.name,
        method,
        to: &backup.to,
        schedule: &backup.full,
        retention: backup.retention(),
        retention_field,
        origin,
        directories,
    })
}

/// The backups of self-hosted stores. `plan::backups` adds the copies of what providers run.
pub(crate) fn self_hosted(blueprint: &Blueprint) -> impl Iterator<Item = BackupSet<'_>> {
    let redis = blueprint
        .redis
        .iter()
        .filter(|store| store.is_self_hosted())
        .filter_map(|store| {
            let backup = store.spec.backup.as_ref()?;
            let origin = path!["redis", store.name, "backup"];
            let prefix = |region: &Region, to: &Destination| store.snapshots(&blueprint.name, region, to);
            Some(BackupSet {
                name: &store.name,
                method: Method::RedisSnapshot,
                to: &backup.to,
                schedule: &backup.snapshot,
                retention: backup.retention,
                retention_field: origin.key("retention"),
                origin,
                directories: backup_directories(blueprint, &backup.to, |region| store.in_region(region), prefix),
            })
        });
    blueprint
        .postgres
        .iter()
        .filter_map(|cluster| postgres_backup_set(blueprint, cluster))
        .chain(redis)
}
