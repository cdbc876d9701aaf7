//! What a recovery cannot do for a CloudNativePG Cluster that hagen has taken over.

use super::builder::ProcedureBuilder;
use super::intent::Intent;
use super::restore::restored_clusters;
use crate::assess::guided::is_replaceable;
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::{Blueprint, ItemRef, Postgres, Service};
use crate::kubernetes::tree::{ObjectTree, array_or_empty};

/// The clusters that the recovery restores, although the operator would choose their image. Its default moves to later
/// major versions, which cannot start from the backups.
pub(crate) fn restored_without_image<'a>(blueprint: &'a Blueprint, intent: &Intent) -> Vec<&'a Postgres> {
    let mut restored = match &intent.restore {
        Some(target) => Vec::from_iter(blueprint.postgres(&target.cluster)),
        None if intent.moves_clients() => Vec::new(),
        None => restored_clusters(blueprint, intent).collect(),
    };
    restored.retain(|cluster| cluster.uses_cnpg() && !blueprint.merged_cluster(cluster).names_image());
    restored
}

/// The sentences that people must read before they decide.
pub(super) fn list_warnings(builder: &ProcedureBuilder<'_>) -> Vec<String> {
    let blueprint = builder.blueprint;
    let intent = builder.intent;
    let mut warnings = Vec::new();

    // Only a runbook shows this warning, because `recover plan` refuses such a cluster.
    for cluster in restored_without_image(blueprint, intent) {
        warnings.push(format!(
            "Set `postgres.{}.image` to the image that the instances run. Without it, hagen refuses to restore the \
             database, because the operator's default image may have another major version.",
            cluster.name
        ));
    }

    if let Some(target) = &intent.restore {
        let replaced = blueprint
            .postgres(&target.cluster)
            .filter(|cluster| is_replaceable(blueprint, cluster));
        warnings.extend(replaced.and_then(|cluster| balancer_warning(blueprint.merged_cluster(cluster))));
    } else if builder.moves_primary() || intent.new.is_some() {
        for cluster in blueprint.cnpg_clusters() {
            warnings.extend(region_warnings(builder, blueprint.merged_cluster(cluster)));
        }
    }
    warnings
}

/// The operator deletes such a Service even if it has no owner, so a restore cannot keep it.
fn balancer_warning(merged: MergedCluster<'_>) -> Option<String> {
    let names: Vec<&str> = array_or_empty(merged.block.spec.at("managed.services.additional"))
        .iter()
        .filter(|service| service.at("serviceTemplate.spec.type") == "LoadBalancer")
        .filter_map(|service| service.at("serviceTemplate.metadata.name").as_str())
        .collect();
    (!names.is_empty()).then(|| {
        format!(
            "A replacement recreates the Cluster's load balancers, whose addresses may change: {}.",
            names.join(", ")
        )
    })
}

fn region_warnings(builder: &ProcedureBuilder<'_>, merged: MergedCluster<'_>) -> Vec<String> {
    let cluster = merged.cluster;
    let object = cluster.object();
    let mut warnings = Vec::new();
    if merged.is_existing() {
        warnings.push(format!(
            "The recovery creates only the objects that hagen renders. If the Cluster {object} or its clients use your \
             own Poolers, Databases, image catalogs or ConfigMaps, apply those in each region that lacks them."
        ));
    }
    if builder.moves_primary() && merged.has_generated_login() {
        warnings.push(format!(
            "The operator generates a new password in the Secret {}. Update the clients that have a copy of the old \
             password.",
            cluster.credentials.application.secret
        ));
    }

    let item = ItemRef::Postgres(&cluster.name).to_string();
    let clients: Vec<&str> = builder
        .blueprint
        .services
        .iter()
        .filter(|service| has_own_address(service, &item))
        .map(|service| service.name.as_str())
        .collect();
    if cluster.spec.cluster_id().is_some() && cluster.spec.cross_region.is_some() && !clients.is_empty() {
        warnings.push(format!(
            "hagen does not set the address of `{item}` in these services: {}. Through {} or your own Pooler, they can \
             write only in the primary region.",
            clients.join(", "),
            cluster.writer_service()
        ));
    }
    warnings
}

fn has_own_address(service: &Service, item: &str) -> bool {
    service
        .needs
        .iter()
        .any(|need| need.reference == item && !service.gets_variables(need))
}
