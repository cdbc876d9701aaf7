//! Prerequisites of the connections that a NetworkPolicy cannot open on every network plugin.

use std::collections::BTreeMap;

use super::component::{Component, Kind, Peer};
use super::egress::CredentialSource;
use super::prerequisites::{Layer, Prerequisite};
use super::region::RegionPlan;
use crate::blueprint::Blueprint;
use crate::path;

// See F-K8-21.
const POD_IDENTITY: &str = "With both Cilium and EKS Pod Identity: a CiliumNetworkPolicy that lets the pods with a \
    role reach the entity host on TCP port 80. No ipBlock matches the agent there.";
// See F-K8-21.
const OTHER_REGIONS: &str = "Other regions must reach PostgreSQL from private addresses. With Cilium, set \
    policyCIDRMatchMode: nodes, because a load balancer may forward through a node.";

pub(super) fn plugin_prerequisites(blueprint: &Blueprint, regions: &[RegionPlan<'_>]) -> Vec<Prerequisite> {
    let needed_by = |text: &str, needs: &dyn Fn(&Component) -> bool| {
        let regions = regions.iter().filter(|plan| plan.components.iter().any(needs));
        let regions: Vec<String> = regions.map(|plan| plan.region.name.clone()).collect();
        let origin = path!["platform", "kubernetes"];
        let text = text.to_owned();
        (!regions.is_empty()).then_some(Prerequisite {
            layer: Layer::Cluster,
            text,
            origin,
            regions,
        })
    };
    let agent = CredentialSource::PodIdentity.flow();
    let all = [
        needed_by(POD_IDENTITY, &|pods| pods.traffic.outbound.contains(&agent)),
        needed_by(OTHER_REGIONS, &|pods| {
            pods.traffic
                .inbound
                .iter()
                .any(|flow| flow.peers.contains(&Peer::Private))
        }),
    ];
    all.into_iter()
        .flatten()
        .chain(missing_roles(blueprint, regions))
        .collect()
}

/// Whether the pods belong to a Cluster whose `kubernetes` block says how they log in to the object store.
fn has_own_archive_login(blueprint: &Blueprint, pods: &Component) -> bool {
    let is_postgres = pods.id.kind == Kind::Member || pods.origin == path!["postgres", pods.item(), "backup", "verify"];
    let cluster = blueprint.postgres(pods.item()).filter(|_| is_postgres);
    let Some(block) = cluster.and_then(|cluster| cluster.spec.kubernetes.as_ref()) else {
        return false;
    };
    block
        .object_store
        .spec
        .at("configuration.s3Credentials.accessKeyId")
        .is_object()
        || block.spec.field("serviceAccountTemplate").is_object()
        || block.spec.field("serviceAccountName").is_string()
}

/// One entry for each S3 destination that pods use with neither keys nor a role.
fn missing_roles(blueprint: &Blueprint, regions: &[RegionPlan<'_>]) -> Vec<Prerequisite> {
    let lacks_role = |name: &str| {
        let sources = blueprint.spec.backup.get(name).map(CredentialSource::for_destination);
        sources.is_some_and(|sources| sources.contains(&CredentialSource::NodeRole))
    };
    let mut users: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for plan in regions {
        let pods = plan
            .components
            .iter()
            .filter(|component| !component.traffic.outbound.is_empty() && !has_own_archive_login(blueprint, component));
        let used = pods.flat_map(|component| component.after.iter().chain(&component.needs));
        for store in used.filter(|id| id.kind == Kind::BackupStore && lacks_role(&id.name)) {
            users.entry(&store.name).or_default().push(plan.region.name.clone());
        }
    }
    let entry = |(name, mut regions): (&str, Vec<String>)| {
        regions.dedup();
        let text = format!(
            "A role for the pods that use the object store {name}, which has no accessKey and no workloadIdentity: \
             an EKS Pod Identity association, or the node's role with a metadata hop limit of 2. Under Patroni, only \
             the node's role works."
        );
        Prerequisite {
            layer: Layer::Infrastructure,
            text,
            origin: path!["backup", name],
            regions,
        }
    };
    users.into_iter().map(entry).collect()
}
