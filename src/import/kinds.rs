//! The kinds of objects that an import reads.

use serde_json::Value;

use crate::knowledge::catalog::catalog;
use crate::kubernetes::kinds::WORKLOADS;
pub(super) use crate::kubernetes::kinds::group_and_kind;
use crate::kubernetes::tree::array_or_empty;
use crate::kubernetes::versions::is_built_in;
use crate::scan::coverage::kinds::{BUILT_IN, is_covered};
use crate::scan::stores;

/// The other kinds that describe a system, apart from its stores.
const SURROUNDINGS: [(&str, &str); 15] = [
    ("", "Service"),
    ("", "ConfigMap"),
    ("", "Namespace"),
    ("", "Node"),
    ("", "PersistentVolumeClaim"),
    ("", "PersistentVolume"),
    ("storage.k8s.io", "StorageClass"),
    ("autoscaling", "HorizontalPodAutoscaler"),
    ("keda.sh", "ScaledObject"),
    ("discovery.k8s.io", "EndpointSlice"),
    ("networking.k8s.io", "Ingress"),
    ("networking.k8s.io", "NetworkPolicy"),
    ("gateway.networking.k8s.io", "HTTPRoute"),
    ("postgresql.cnpg.io", "Backup"),
    ("acid.zalan.do", "OperatorConfiguration"),
];

/// Longhorn's schedule of backups.
pub(super) const RECURRING_JOB: (&str, &str) = ("longhorn.io", "RecurringJob");

/// The kinds that `--live` lists.
pub(crate) fn listed_kinds() -> impl Iterator<Item = (&'static str, &'static str)> {
    WORKLOADS
        .iter()
        .chain(&SURROUNDINGS)
        .chain(stores::KINDS)
        .copied()
        .chain(catalog().kinds())
}

/// The API group and the kind of an object, or of a reference to its owner.
pub(super) fn has_pods(object: &Value) -> bool {
    let (group, kind) = group_and_kind(object);
    WORKLOADS
        .iter()
        .any(|known| known.1 == kind && (known.0 == group || !group.contains('.')))
}

/// Whether an operator that hagen knows makes the pods of this object.
pub(super) fn is_operated(object: &Value) -> bool {
    let kind = group_and_kind(object);
    kind.0 != "velero.io" && stores::KINDS.contains(&kind)
}

/// Whether the catalog describes the store that this object defines.
pub(super) fn is_listed_store(object: &Value) -> bool {
    let kind = group_and_kind(object);
    kind.0.contains('.') && catalog().store_kinds().any(|listed| listed == kind)
}

/// Whether it may run pods or hold data, and no reader knows its kind.
pub(super) fn is_unknown(object: &Value) -> bool {
    let (group, kind) = group_and_kind(object);
    // `check` has rules for these, but their pods come from an operator.
    let runs_pods = matches!(kind, "Prometheus" | "ThanosRuler" | "Template");
    let is_custom = group.contains('.') && !group.ends_with(".k8s.io") && group != "velero.io";
    let may_be_misspelt = BUILT_IN.contains(&group) && !is_built_in(kind);
    runs_pods
        || (is_custom || may_be_misspelt)
            && !is_covered(group, kind)
            && (group, kind) != RECURRING_JOB
            && !listed_kinds().any(|known| known == (group, kind))
}

/// Whether it only shares the name of a known kind, as Knative's Service does.
pub(super) fn is_namesake(object: &Value) -> bool {
    is_unknown(object) && listed_kinds().any(|(_, kind)| object["kind"] == kind)
}

/// Objects that a controller owns do not count.
pub(super) fn is_workload(object: &Value) -> bool {
    has_pods(object) && array_or_empty(&object["metadata"]["ownerReferences"]).is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kubernetes::tree::ObjectTree;

    #[test]
    fn the_shipped_role_and_dump_cover_every_kind() {
        let role: Value = serde_yaml::from_str(include_str!("../../examples/running-cluster/role.yaml")).unwrap();
        let script = include_str!("../../examples/running-cluster/dump.sh");
        for (group, kind) in listed_kinds().chain(crate::import::managed::MANAGED_KINDS) {
            let plural = format!("{}s", kind.to_lowercase())
                .replace("cys", "cies")
                .replace("sss", "sses");
            let plural = match kind {
                "Redis" => "redis",
                "Dragonfly" => "dragonflies",
                "Elasticsearch" => "elasticsearches",
                "MongoDBCommunity" => "mongodbcommunity",
                _ => &plural,
            };
            let rule = role["rules"]
                .items()
                .iter()
                .find(|rule| rule["apiGroups"][0] == group)
                .expect(group);
            assert!(rule["resources"].items().contains(&plural.into()), "{plural}");
            assert!(
                script.contains(format!(" {plural}.{group}").trim_end_matches('.')),
                "{plural}"
            );
        }
    }
}
