//! What a cluster's file has only while `migrateFrom` is set.

use serde::Serialize;
use serde_json::{Value, json};

use super::CnpgSite;
use crate::blueprint::cloudnative::CLUSTER_LABEL;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::raw::migration::MigrationSource;
use crate::blueprint::{ItemRef, Postgres, names};
use crate::plan::calls::find_callers;
use crate::plan::migration::{isolated_source, to_source};
use crate::plan::{Flow, Kind, Peer};
use crate::render::Jobs;
use crate::render::kubernetes::{common, flows};

/// These rules have objects of their own, so that the apply at the cutover leaves them in place. The migration
/// still reads the source after that apply.
#[derive(Serialize)]
pub(super) struct SourcePolicy {
    name: String,
    spec: Value,
}

/// The annotation is not in `inheritedMetadata`, so its removal changes no pod.
pub(super) fn annotate_cluster(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) {
    if let Some(source) = site.blueprint.migration_source(&site.cluster.name) {
        let annotations = json!({(names::MIGRATE_FROM): source.address(site.cluster)});
        jobs.patch("Cluster", None, json!({"metadata": {"annotations": annotations}}));
    }
}

pub(super) fn build_policies(site: &CnpgSite<'_>) -> Vec<SourcePolicy> {
    let Some(source) = site.blueprint.migration_source(&site.cluster.name) else {
        return Vec::new();
    };
    let policies = [egress_policy(site, source), ingress_policy(site, source)];
    policies.into_iter().flatten().collect()
}

fn egress_policy(site: &CnpgSite<'_>, source: &MigrationSource) -> Option<SourcePolicy> {
    if site.merged.keeps(KeptGroup::Network) {
        return None;
    }
    Some(SourcePolicy {
        name: format!("{}.to-source", site.cluster.object()),
        spec: json!({
            "podSelector": {"matchLabels": site.cluster.operator_selector(false)},
            "policyTypes": ["Egress"],
            "egress": flows::egress_rules(site.blueprint, &[to_source(site.blueprint, source)]),
        }),
    })
}

fn ingress_policy(site: &CnpgSite<'_>, source: &MigrationSource) -> Option<SourcePolicy> {
    let blueprint = site.blueprint;
    let selector = match isolated_source(blueprint, source)? {
        Peer::Namespace(_) => foreign_pods(site),
        pods => flows::policy_peers(blueprint, &pods).first()?["podSelector"].clone(),
    };

    let mut peers = vec![Peer::Store(Kind::Member, site.cluster.object())];
    for (client, _) in find_callers(blueprint, &ItemRef::Postgres(&site.cluster.name).to_string()) {
        peers.push(Peer::Service(client.name.clone()));
    }
    let ports = to_source(blueprint, source).ports;
    Some(SourcePolicy {
        name: format!("{}.source", site.cluster.object()),
        spec: json!({
            "podSelector": selector,
            "policyTypes": ["Ingress"],
            "ingress": flows::ingress_rules(blueprint, &[Flow { peers, ports }]),
        }),
    })
}

/// Selects the pods that the blueprint does not describe, so that its other databases stay closed.
fn foreign_pods(site: &CnpgSite<'_>) -> Value {
    let objects = |cluster: &Postgres| [cluster.object(), cluster.restored_object(), cluster.verified_object()];
    let clusters = Vec::from_iter(site.blueprint.cnpg_clusters().flat_map(objects));
    json!({"matchExpressions": [
        {"key": names::MANAGED_BY, "operator": "NotIn", "values": [common::MANAGER]},
        {"key": CLUSTER_LABEL, "operator": "NotIn", "values": clusters},
    ]})
}
