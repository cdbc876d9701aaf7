//! The settings and prerequisites that PostgreSQL's backup tools need for a particular S3 store.

use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::raw::{Destination, DestinationKind, endpoint_host};
use crate::blueprint::{Blueprint, Postgres, PostgresRuntime, Region};
use crate::document::Path;
use crate::path;

/// The regions that accept every token of the global STS. The list is closed: all later regions are opt-in.
const DEFAULT_REGIONS: [&str; 17] = [
    "ap-northeast-1",
    "ap-northeast-2",
    "ap-northeast-3",
    "ap-south-1",
    "ap-southeast-1",
    "ap-southeast-2",
    "ca-central-1",
    "eu-central-1",
    "eu-north-1",
    "eu-west-1",
    "eu-west-2",
    "eu-west-3",
    "sa-east-1",
    "us-east-1",
    "us-east-2",
    "us-west-1",
    "us-west-2",
];
/// The first pgBackRest that can ask a regional STS (F-PG-21).
pub(crate) const REGIONAL_STS_SINCE: &str = "2.59";

/// The public host of an AWS service in a region.
pub(crate) fn aws_host(service: &str, region: &str) -> String {
    format!(
        "{service}.{region}.amazonaws.com{}",
        if region.starts_with("cn-") { ".cn" } else { "" }
    )
}

/// Whether another vendor serves the S3 API. Private and FIPS endpoints of AWS are S3 itself.
pub(super) fn is_third_party(store: &Destination) -> bool {
    let is_aws = |address: &str| {
        let host = endpoint_host(address).to_ascii_lowercase();
        host.trim_end_matches(".cn").ends_with(".amazonaws.com")
    };
    store.kind == DestinationKind::S3 && store.endpoint.as_ref().is_some_and(|address| !is_aws(address.as_str()))
}

/// Whether Barman leaves out its optional checksums. A locked bucket refuses uploads without them (F-CN-128).
pub(crate) fn omits_checksums(store: &Destination) -> bool {
    is_third_party(store) && store.immutable.is_none()
}

/// The STS that a web identity must ask, where the global one will not do. Other buckets keep the default, because an
/// older pgBackRest warns about the option in the output that scripts read.
pub(crate) fn regional_sts(store: &Destination, bucket_region: Option<&str>) -> Option<String> {
    let uses_sts = store.kind == DestinationKind::S3 && store.access_key.is_none() && !is_third_party(store);
    bucket_region
        .filter(|region| uses_sts && !DEFAULT_REGIONS.contains(region))
        .map(|region| aws_host("sts", region))
}

/// The prerequisites that follow from those settings, each with its field and regions.
pub(super) fn archive_prerequisites(blueprint: &Blueprint) -> Vec<(Path, Vec<String>, String)> {
    let mut all = Vec::new();
    for cluster in blueprint.postgres_on_kubernetes() {
        let regions: Vec<_> = blueprint
            .regions
            .iter()
            .filter(|region| cluster.role(region).is_some())
            .collect();
        let text = match cluster.runtime() {
            PostgresRuntime::Cnpg => checksum_prerequisite(blueprint, cluster),
            PostgresRuntime::Patroni | PostgresRuntime::External => sts_prerequisite(blueprint, cluster, &regions),
        };
        let names = regions.iter().map(|region| region.name.clone()).collect();
        all.extend(text.map(|text| (path!["postgres", &cluster.name, "backup", "to"], names, text)));
    }
    all
}

fn checksum_prerequisite(blueprint: &Blueprint, cluster: &Postgres) -> Option<String> {
    let store = blueprint
        .archive_destination(cluster)
        .filter(|store| is_third_party(store))?;
    let merged = blueprint.merged_cluster(cluster);
    let keeps_sidecar = merged.keeps(KeptGroup::Pods);
    // An existing archive already works with the sidecar's settings.
    if keeps_sidecar && merged.own_archive_path().is_some() {
        return None;
    }
    let wanted = if omits_checksums(store) && keeps_sidecar {
        "an object store that accepts CRC32 checksums in trailers. If it refuses them, set \
         AWS_REQUEST_CHECKSUM_CALCULATION and AWS_RESPONSE_CHECKSUM_VALIDATION to when_required in \
         kubernetes.objectStore.spec.instanceSidecarConfiguration.env"
    } else if omits_checksums(store) {
        "a bucket without Object Lock. Barman sends it no checksums, because several S3-compatible stores refuse them. \
         If the bucket is locked, set immutable in its destination"
    } else {
        "an object store that accepts CRC32 checksums in trailers. Do not set \
         AWS_REQUEST_CHECKSUM_CALCULATION=when_required: a locked bucket refuses uploads without a checksum"
    };
    // See F-CN-128.
    Some(format!("For the backups of PostgreSQL {}, {wanted}.", cluster.name))
}

fn sts_prerequisite(blueprint: &Blueprint, cluster: &Postgres, regions: &[&Region]) -> Option<String> {
    let references = &cluster.spec.backup.as_ref()?.to;
    let stores = references
        .iter()
        .filter_map(|reference| blueprint.spec.backup.get(reference.parts().1));
    let host = stores
        .filter(|store| store.workload_identity.is_some())
        .find_map(|store| {
            regions
                .iter()
                .find_map(|region| regional_sts(store, region.near(store).region))
        })?;
    // See F-PG-21.
    Some(format!(
        "pgBackRest {REGIONAL_STS_SINCE} or newer in the image of PostgreSQL {}. It must ask {host}, because the \
         bucket's region refuses tokens of the global STS.",
        cluster.name
    ))
}
