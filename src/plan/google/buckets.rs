//! The buckets in Cloud Storage, and the exports that Memorystore writes into them.

use std::collections::BTreeMap;

use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Redis, raw};
use crate::document::Path;
use crate::path;

/// A bucket. Several entries of the blueprint may share it; the longest times then apply.
pub(crate) struct GcsBucket<'a> {
    pub name: &'a str,
    pub origin: Path,
    /// A region, or a multi-region such as `us`.
    pub location: &'a str,
    /// The other region of a dual-region bucket.
    pub second: Option<&'a str>,
    /// Whether the copy in the other region is promised within 15 minutes.
    pub is_turbo: bool,
    /// The retention of replaced and deleted objects.
    pub versions: Option<Duration>,
    pub immutable: Option<Duration>,
    /// The directories of exports, each with how long its replaced files stay.
    pub exports: Vec<(String, Duration)>,
}

impl GcsBucket<'_> {
    /// The region whose loss takes the bucket along.
    pub(crate) fn only_region(&self) -> Option<&str> {
        // Multi-regions and predefined dual-regions have no hyphen.
        Some(self.location).filter(|location| location.contains('-') && self.second.is_none())
    }
}

/// The destination of a store's exports. Each region overwrites one file, whose versions are the backups.
pub(crate) struct MemorystoreExport<'a> {
    pub backup: &'a raw::RedisBackup,
    pub bucket: &'a str,
    pub directory: String,
}

impl MemorystoreExport<'_> {
    pub(crate) fn url(&self, region: &str) -> String {
        format!("gs://{}/{}{region}.rdb", self.bucket, self.directory)
    }
}

/// The exports of a Memorystore instance, if it has a `backup`.
pub(crate) fn memorystore_export<'a>(blueprint: &'a Blueprint, store: &'a Redis) -> Option<MemorystoreExport<'a>> {
    let backup = store.spec.backup.as_ref()?;
    let destination = blueprint.spec.backup.get(backup.to.first()?.parts().1)?;
    let path = destination
        .path
        .as_ref()
        .map(|path| format!("{}/", path.as_str().trim_matches('/')));
    let directory = format!(
        "{}{}/memorystore/{}/",
        path.unwrap_or_default(),
        blueprint.name,
        store.name
    );
    Some(MemorystoreExport {
        backup,
        bucket: destination.bucket.as_deref()?,
        directory,
    })
}

/// The buckets of `backup` and `storage`, by name.
pub(crate) fn gcs_buckets(blueprint: &Blueprint) -> Vec<GcsBucket<'_>> {
    let spec = &blueprint.spec;
    let own = spec
        .backup
        .iter()
        .filter(|(_, destination)| !destination.is_in_other_account());
    let of_backups = own
        .filter(|(_, config)| config.kind == raw::DestinationKind::Gcs)
        .filter_map(|(name, config)| {
            Some(GcsBucket {
                name: config.bucket.as_deref()?,
                origin: path!["backup", name],
                location: config.region.as_deref()?,
                second: config.replicate_to.as_deref(),
                is_turbo: config.replicate_within.is_some(),
                versions: config.retention,
                immutable: config.immutable,
                exports: Vec::new(),
            })
        });
    let of_storage = spec
        .storage
        .iter()
        .filter(|(_, config)| config.kind == raw::ObjectStorageKind::Gcs)
        .filter_map(|(name, config)| {
            Some(GcsBucket {
                name: config.bucket.as_deref()?,
                origin: path!["storage", name],
                location: config.region.as_deref()?,
                second: config.replicate_to.as_deref(),
                is_turbo: config.replicate_within.is_some(),
                versions: config.versions,
                immutable: None,
                exports: Vec::new(),
            })
        });
    let mut buckets: BTreeMap<&str, GcsBucket<'_>> = BTreeMap::new();
    for bucket in of_backups.chain(of_storage).filter(|_| spec.platform.google.is_some()) {
        let versions = bucket.versions;
        let immutable = bucket.immutable;
        let known = buckets.entry(bucket.name).or_insert(bucket);
        known.versions = known.versions.max(versions);
        known.immutable = known.immutable.max(immutable);
    }
    for export in blueprint
        .memorystore_instances()
        .filter_map(|store| memorystore_export(blueprint, store))
    {
        if let Some(bucket) = buckets.get_mut(export.bucket) {
            bucket.exports.push((export.directory, export.backup.retention));
        }
    }
    buckets.into_values().collect()
}
