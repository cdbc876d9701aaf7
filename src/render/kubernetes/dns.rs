//! DNS rules for pods that the namespace's own policy does not select.

use serde_json::{Value, json};

use super::common::{self, ObjectLabels};
use super::traffic::NetworkRule;
use crate::blueprint::{Blueprint, Region, names};

/// The rules of `namespace.allow-dns`, unless it selects pods with these labels. In a shared namespace it selects only
/// pods that are labelled as managed by hagen.
pub(super) fn missing_rules(blueprint: &Blueprint, region: &Region, labels: &ObjectLabels) -> Vec<NetworkRule> {
    let is_managed = labels
        .get(names::MANAGED_BY)
        .is_some_and(|manager| manager == common::MANAGER)
        && labels.get(names::PART_OF) == Some(&blueprint.name);
    if is_managed || !blueprint.spec.platform.shared_namespace {
        return Vec::new();
    }
    let rule = |why: &str, peers: Vec<Value>, port: u16| NetworkRule {
        why: why.to_owned(),
        peers,
        ports: ["UDP", "TCP"]
            .map(|protocol| json!({"protocol": protocol, "port": port}))
            .into(),
    };
    let mut servers = common::namespace_peer("kube-system");
    servers["podSelector"] =
        json!({"matchExpressions": [{"key": "k8s-app", "operator": "In", "values": ["kube-dns", "node-local-dns"]}]});
    vec![
        rule("cluster DNS", vec![servers], 53),
        rule("OpenShift DNS", vec![common::namespace_peer("openshift-dns")], 5353),
        rule("DNS on the node", common::resolver_peers(region), 53),
    ]
}
