//! The Kubernetes cluster of a region: what runs in it besides the system, and how people address it.

use std::collections::BTreeSet;

use super::address::shell_word;
use crate::blueprint::{Blueprint, Postgres, Region, raw};

/// Whether ServiceMonitor and PodMonitor objects are wanted.
pub(crate) fn has_operator(blueprint: &Blueprint) -> bool {
    blueprint
        .spec
        .prometheus()
        .is_some_and(|m| m.prometheus.flavour == raw::Flavour::Operator)
}

/// Whether cert-manager is there: an issuer is named.
pub(crate) fn has_cert_manager(blueprint: &Blueprint) -> bool {
    blueprint.spec.edge.tls.issuer.is_some()
}

/// `kubectl`, pointed at the cluster of a region where the blueprint names it; for people to type.
pub(crate) fn kubectl_command(region: &Region) -> String {
    let context = region.spec.kube_context.as_deref();
    let context = context
        .map(|name| format!(" --context {}", shell_word(name)))
        .unwrap_or_default();
    format!("kubectl{context}")
}

/// The same inside the namespace of the blueprint.
pub(crate) fn namespaced_kubectl(blueprint: &Blueprint, region: &Region) -> String {
    format!("{} --namespace {}", kubectl_command(region), blueprint.namespace)
}

/// Whether the system has Kubernetes objects in a region. The Prometheus operator's rules and monitors count, because
/// they need the namespace.
pub(crate) fn has_objects(blueprint: &Blueprint, region: &Region) -> bool {
    super::calls::kubernetes_workloads(blueprint).next().is_some()
        || blueprint.postgres_on_kubernetes_in(region).next().is_some()
        || blueprint.redis.iter().any(|r| r.on_kubernetes() && r.in_region(region))
        || has_operator(blueprint)
}

/// The StorageClasses that volumes ask for. `None` is the cluster's default.
pub(crate) fn storage_classes(blueprint: &Blueprint) -> BTreeSet<Option<&str>> {
    let postgres = blueprint
        .postgres_on_kubernetes()
        .filter(|cluster| !cluster.uses_cnpg())
        .flat_map(|cluster| [&cluster.spec.storage, &cluster.spec.consensus.storage]);
    let redis = blueprint
        .redis
        .iter()
        .filter(|store| store.on_kubernetes())
        .map(|store| &store.spec.storage);
    postgres
        .chain(redis)
        .flatten()
        .map(|storage| storage.class.as_ref().map(|class| class.as_str()))
        .chain(
            blueprint
                .cnpg_clusters()
                .flat_map(|cluster| cnpg_storage_classes(blueprint, cluster)),
        )
        .collect()
}

pub(crate) fn cnpg_storage_classes<'a>(blueprint: &'a Blueprint, cluster: &'a Postgres) -> Vec<Option<&'a str>> {
    let merged = blueprint.merged_cluster(cluster);
    let field = cluster.spec.storage.as_ref().and_then(|storage| storage.class.as_ref());
    let data = field
        .map(|class| class.as_str())
        .or_else(|| written_class(merged.block.spec.field("storage")));
    let extra = merged
        .extra_volumes()
        .into_iter()
        .map(|(_, storage)| written_class(storage));
    // An empty name asks for a volume without a class.
    extra.chain([data]).filter(|class| *class != Some("")).collect()
}

fn written_class(storage: &serde_json::Value) -> Option<&str> {
    storage["storageClass"]
        .as_str()
        .or_else(|| storage["pvcTemplate"]["storageClassName"].as_str())
}
