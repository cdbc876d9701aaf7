//! Finds where an object store keeps the backups that it receives.

use crate::blueprint::raw::declared_stores::DeclaredBackup;
use crate::blueprint::raw::volume_claims::own_claim_name;
use crate::blueprint::region_names::is_signing_region;
use crate::document::url::UrlParts;
use crate::import::draft::Draft;
use crate::import::objects::{NamespaceObjects, array_or_empty};
use crate::kubernetes::service_hosts::service_behind;

/// Sets the region of an endpoint of S3, or the claim of one that runs in the cluster, such as MinIO.
pub(super) fn locate_endpoint(
    objects: &NamespaceObjects<'_>,
    draft: &Draft<'_>,
    url: &str,
    backup: &mut DeclaredBackup,
) {
    backup.region.take_if(|region| is_signing_region(region, url));
    let host = UrlParts::split(url).host_and_port().0;
    let labels: Vec<&str> = host.split('.').collect();
    if let [.., "s3", region, "amazonaws", "com"] = labels[..] {
        backup.region = Some(region.to_owned()).filter(|it| crate::import::naming::is_name(it));
        return;
    }
    let Some((service, namespace)) = service_behind(host, objects.namespace) else {
        return;
    };
    let is_here = namespace == objects.namespace;
    if is_here && objects.find("Service", service)["spec"]["type"] == "ExternalName" {
        return;
    }
    backup.region = None;
    backup.claim = is_here.then(|| only_claim(objects, draft, service)).flatten();
    backup.in_cluster = backup.claim.is_none();
}

/// The claim behind a Service that leads to one pod with one volume.
fn only_claim(objects: &NamespaceObjects<'_>, draft: &Draft<'_>, service: &str) -> Option<String> {
    let (name, workload) = draft
        .services
        .iter()
        .find(|(_, it)| it.addresses.iter().any(|own| own == service))?;
    let spec = &objects.find(&workload.kind, &workload.name)["spec"];
    let shared = array_or_empty(&workload.pod["volumes"]).iter();
    let shared = shared.filter_map(|volume| Some(volume["persistentVolumeClaim"]["claimName"].as_str()?.to_owned()));
    let templates = array_or_empty(&spec["volumeClaimTemplates"]).iter();
    let mut claims =
        shared.chain(templates.filter_map(|it| Some(own_claim_name(it["metadata"]["name"].as_str()?, name))));
    claims
        .next()
        .filter(|_| claims.next().is_none() && spec["replicas"].as_u64().unwrap_or(1) == 1)
}
