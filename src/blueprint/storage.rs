//! The locations of buckets, sources and their copies.

use super::raw::{self, ObjectStorage, ObjectStorageKind, Source};
use super::units::Duration;
use super::{Blueprint, Region, is_aws_region};
use crate::document::Path;
use crate::path;

/// The only time that S3 (Replication Time Control) and Cloud Storage (turbo replication) sell (F-MS-11, F-MS-170).
pub(crate) const REPLICATION_TIME: Duration = Duration::from_secs(15 * 60);

/// The `region` of a source that depends on none of the system's regions.
pub(crate) const GLOBAL: &str = "global";

/// One copy of something.
#[derive(Debug, Clone)]
pub(crate) struct CopyLocation<'a> {
    /// `None` if the blueprint does not specify it.
    pub region: Option<&'a str>,
    /// The field that puts it there, or would.
    pub at: Path,
}

impl<'a> CopyLocation<'a> {
    pub(crate) const fn new(region: Option<&'a str>, at: Path) -> Self {
        Self { region, at }
    }

    /// Whether it is certainly in this region.
    pub(crate) fn is_in(&self, region: &Region) -> bool {
        self.region.is_some_and(|name| region.is_called(name))
    }
}

impl ObjectStorage {
    /// The bucket of the entry with this name.
    pub(crate) fn bucket_name<'a>(&'a self, name: &'a str) -> &'a str {
        self.bucket.as_deref().unwrap_or(name)
    }

    /// The provider's region that holds the bucket. Supabase Storage lies with its project, in the primary region.
    pub(crate) fn home_region<'a>(&'a self, blueprint: &'a Blueprint) -> &'a str {
        provider_region(blueprint, self.region.as_deref().unwrap_or(&blueprint.primary().name))
    }
}

/// The provider's name for a region that may have another one in the blueprint.
pub(crate) fn provider_region<'a>(blueprint: &'a Blueprint, name: &'a str) -> &'a str {
    blueprint.region(name).map_or(name, Region::aws_region)
}

/// The service that copies a bucket to another region.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Replicator {
    S3,
    CloudStorage,
    Other,
}

/// An entry of `storage` or `backup` that its provider copies to another region.
pub(crate) struct ReplicatedBucket<'a> {
    pub origin: Path,
    pub replicator: Replicator,
    pub name: &'a str,
    pub region: Option<&'a str>,
    /// `None` in a multi-region of Cloud Storage.
    pub replica_region: Option<&'a str>,
}

pub(crate) fn replicated_buckets(spec: &raw::Blueprint) -> impl Iterator<Item = ReplicatedBucket<'_>> {
    let data = spec.storage.iter().map(|(name, entry)| ReplicatedBucket {
        origin: path!["storage", name],
        replicator: match entry.kind {
            raw::ObjectStorageKind::S3 => Replicator::S3,
            raw::ObjectStorageKind::Gcs => Replicator::CloudStorage,
            raw::ObjectStorageKind::Supabase => Replicator::Other,
        },
        name: entry.bucket_name(name.as_str()),
        region: entry.region.as_deref(),
        replica_region: entry.replicate_to.as_deref(),
    });
    let backups = spec.backup.iter().map(|(name, entry)| ReplicatedBucket {
        origin: path!["backup", name],
        replicator: match (entry.kind, &entry.endpoint) {
            (raw::DestinationKind::S3, None) => Replicator::S3,
            (raw::DestinationKind::Gcs, None) => Replicator::CloudStorage,
            (raw::DestinationKind::AzureBlob | raw::DestinationKind::Directory, _) | (_, Some(_)) => Replicator::Other,
        },
        name: entry.bucket.as_deref().unwrap_or(name.as_str()),
        region: entry.region.as_deref(),
        replica_region: entry.replicate_to.as_deref(),
    });
    data.chain(backups).filter(|entry| {
        let is_multi_region = entry.region.is_some_and(|region| !is_cloud_region(region));
        entry.replica_region.is_some() || (entry.replicator == Replicator::CloudStorage && is_multi_region)
    })
}

pub(crate) fn reserve_regions(spec: &raw::Blueprint) -> Vec<Region> {
    spec.reserve_regions
        .iter()
        .map(|(name, spec)| Region {
            name: name.clone(),
            spec: spec.clone(),
        })
        .collect()
}

/// Whether a name is that of one region of AWS or Google Cloud: `eu-west-1`, `europe-west1`.
pub(crate) fn is_cloud_region(name: &str) -> bool {
    const GOOGLE: [&str; 8] = [
        "africa",
        "asia",
        "australia",
        "europe",
        "me",
        "northamerica",
        "southamerica",
        "us",
    ];
    let numbered = |rest: &str| {
        let word = rest.trim_end_matches(|c: char| c.is_ascii_digit());
        !word.is_empty() && word != rest && word.bytes().all(|b| b.is_ascii_lowercase())
    };
    is_aws_region(name)
        || name
            .split_once('-')
            .is_some_and(|(area, rest)| GOOGLE.contains(&area) && numbered(rest))
}

/// The region in the address of an image in ECR or Artifact Registry. Such an address fails with its region (F-MS-172).
pub(crate) fn registry_region(image: &str) -> Option<&str> {
    let host = image.split('/').next()?;
    let of_aws = || host.split_once(".dkr.ecr.")?.1.strip_suffix(".amazonaws.com");
    host.strip_suffix("-docker.pkg.dev")
        .or_else(of_aws)
        .filter(|region| is_cloud_region(region))
}

/// A destination of backups, and its replica.
pub(crate) fn destination_locations<'a>(spec: &'a raw::Blueprint, name: &str) -> Vec<CopyLocation<'a>> {
    let Some(destination) = spec.backup.get(name) else {
        return Vec::new();
    };
    let own = CopyLocation::new(destination.region.as_deref(), path!["backup", name, "region"]);
    let replica = destination
        .replicate_to
        .as_deref()
        .map(|to| CopyLocation::new(Some(to), path!["backup", name, "replicateTo"]));
    std::iter::once(own).chain(replica).collect()
}

/// Several destinations, and their replicas.
pub(crate) fn backup_locations<'a>(spec: &'a raw::Blueprint, to: &[raw::Reference]) -> Vec<CopyLocation<'a>> {
    to.iter()
        .flat_map(|reference| destination_locations(spec, reference.parts().1))
        .collect()
}

/// A bucket, its replica and its copies.
pub(crate) fn bucket_locations<'a>(
    blueprint: &'a Blueprint,
    name: &str,
    bucket: &'a ObjectStorage,
) -> Vec<CopyLocation<'a>> {
    let at = match bucket.kind {
        ObjectStorageKind::Supabase => path!["regions", blueprint.primary().name],
        ObjectStorageKind::S3 | ObjectStorageKind::Gcs => path!["storage", name, "region"],
    };
    let mut all = vec![CopyLocation::new(Some(bucket.home_region(blueprint)), at)];
    all.extend(
        bucket
            .replicate_to
            .as_deref()
            .map(|to| CopyLocation::new(Some(to), path!["storage", name, "replicateTo"])),
    );
    all.extend(backup_locations(&blueprint.spec, &bucket.to));
    all
}

/// A source, its replicas and its copies.
pub(crate) fn source_locations<'a>(spec: &'a raw::Blueprint, name: &str, source: &'a Source) -> Vec<CopyLocation<'a>> {
    let at = path!["sources", name];
    let mut all = match (
        source.destination_name(),
        source.region.as_deref(),
        registry_region(&source.at),
    ) {
        (Some(destination), ..) => destination_locations(spec, destination),
        (None, None, Some(region)) => vec![CopyLocation::new(Some(region), at.key("at"))],
        (None, region, _) => vec![CopyLocation::new(region, at.key("region"))],
    };
    let replicas = source.replicate_to.iter().enumerate();
    all.extend(replicas.map(|(index, to)| CopyLocation::new(Some(to), at.key("replicateTo").index(index))));
    all.extend(backup_locations(spec, &source.to));
    all
}

#[cfg(test)]
mod tests {
    use super::registry_region;

    #[test]
    fn only_a_regional_registry_has_a_region() {
        assert_eq!(
            registry_region("123456789012.dkr.ecr.eu-west-1.amazonaws.com/a:1"),
            Some("eu-west-1")
        );
        assert_eq!(
            registry_region("europe-west1-docker.pkg.dev/shop/a/b:1"),
            Some("europe-west1")
        );
        for image in [
            "europe-docker.pkg.dev/shop/a/b:1",
            "public.ecr.aws/a/b:1",
            "ghcr.io/us-east1-docker.pkg.dev",
        ] {
            assert_eq!(registry_region(image), None, "{image}");
        }
    }
}
