//! Evaluates NetworkPolicies as the API defines them: a pod selected for a direction may do what any selecting
//! NetworkPolicy allows.
//!
//! Traffic counts as allowed if it depends on something outside the files, such as the labels of an unknown namespace.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::{Object, all_objects, int_at, list_at, node_at, objects_of_kind, text_at};
use super::selector::BySelector;
use super::services::{Cluster, Pods, Selector, items_at};
use crate::document::Node;
use crate::scan::FileSet;

/// A direction, as `policyTypes` names it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    /// Into a pod.
    Ingress,
    /// Out of a pod.
    Egress,
}

impl Direction {
    const fn name(self) -> &'static str {
        match self {
            Self::Ingress => "Ingress",
            Self::Egress => "Egress",
        }
    }

    const fn rule_keys(self) -> (&'static str, &'static str) {
        match self {
            Self::Ingress => ("ingress", "from"),
            Self::Egress => ("egress", "to"),
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct DestinationPort<'a> {
    /// `TCP` or `UDP`.
    pub protocol: &'a str,
    pub number: i64,
    /// The pods that listen on it, where they are known: a policy may call it by the name that they give it.
    pub owner: Option<&'a Pods<'a>>,
}

/// The policies of Kubernetes among the files.
pub(crate) fn network_policies(files: &FileSet) -> impl Iterator<Item = Object<'_>> {
    objects_of_kind(files, "NetworkPolicy")
        .filter(|policy| {
            text_at(policy.node, &["apiVersion"]).is_some_and(|version| version.starts_with("networking.k8s.io/"))
        })
        // A Kustomize patch that deletes a policy has no rules, and would look like a policy that denies everything.
        .filter(|policy| text_at(policy.node, &["$patch"]) != Some("delete"))
}

/// The namespaces with policies of another API, which may allow more. `None` stands for all namespaces.
pub(crate) fn foreign_policy_namespaces(files: &FileSet) -> BTreeSet<Option<&str>> {
    let policies = all_objects(files)
        .filter(|own| own.kind().ends_with("NetworkPolicy") && own.api_group() != "networking.k8s.io");
    policies
        .map(|policy| text_at(policy.node, &["metadata", "namespace"]))
        .collect()
}

/// The policies of a namespace that are about a direction.
struct NamespacePolicies<'a> {
    all: Vec<Object<'a>>,
    selecting: BySelector<'a>,
}

/// All policies of Kubernetes among the files.
pub(crate) struct NetworkPolicyIndex<'a>(BTreeMap<(bool, &'a str), NamespacePolicies<'a>>);

impl<'a> NetworkPolicyIndex<'a> {
    pub(crate) fn from_files(files: &'a FileSet) -> Self {
        let mut found: BTreeMap<(bool, &str), Vec<Object<'_>>> = BTreeMap::new();
        for policy in network_policies(files) {
            for direction in [Direction::Ingress, Direction::Egress] {
                if covers_direction(policy, direction) {
                    found
                        .entry((direction == Direction::Egress, policy.namespace()))
                        .or_default()
                        .push(policy);
                }
            }
        }
        let indexed = |all: Vec<Object<'a>>| {
            let selectors: Vec<_> = all.iter().map(|policy| pod_selector(*policy)).collect();
            NamespacePolicies {
                selecting: BySelector::new(&selectors),
                all,
            }
        };
        Self(found.into_iter().map(|(key, all)| (key, indexed(all))).collect())
    }

    /// The policies that restrict pods in a direction, in the order of the files; without any everything is allowed.
    pub(crate) fn restricting_policies(&self, pods: &Pods<'_>, direction: Direction) -> Vec<Object<'a>> {
        // The network of the host is outside of all policies.
        if text_at(pods.template, &["spec", "hostNetwork"]) == Some("true") {
            return Vec::new();
        }
        let Some(known) = self.0.get(&(direction == Direction::Egress, pods.object.namespace())) else {
            return Vec::new();
        };
        let selects =
            |policy: &Object<'_>| pod_selector(*policy).is_none_or(|selector| selector.may_match(&pods.labels));
        let numbers = known.selecting.candidates(&pods.labels).into_iter();
        let all: Vec<_> = numbers
            .filter_map(|number| known.all.get(number))
            .copied()
            .filter(selects)
            .collect();
        // A policy that asks only for the labels of an operator may open a way, but does not prove that these pods are
        // isolated.
        let is_sure = |policy: &Object<'_>| {
            let requirements = pod_selector(*policy).map(Selector::requirements).unwrap_or_default();
            requirements.is_empty() || requirements.iter().any(|requirement| requirement.matches(&pods.labels))
        };
        if all.iter().any(is_sure) { all } else { Vec::new() }
    }
}

/// A policy without a selector applies to all pods.
fn pod_selector(policy: Object<'_>) -> Option<Selector<'_>> {
    node_at(policy.node, &["spec", "podSelector"]).map(Selector::Labels)
}

/// The policy to point at among those that restrict pods: one that is about these pods, before those for a whole
/// namespace.
pub(crate) fn policy_to_report<'a>(restricting: &[Object<'a>]) -> Option<Object<'a>> {
    let is_specific = |policy: &&Object<'_>| pod_selector(**policy).is_some_and(|selector| !selector.is_empty());
    restricting
        .iter()
        .find(is_specific)
        .or_else(|| restricting.first())
        .copied()
}

/// Whether a policy is about a direction: without `policyTypes`, always about ingress, and about egress if it has such
/// rules.
fn covers_direction(policy: Object<'_>, direction: Direction) -> bool {
    let types = ["spec", "policyTypes"];
    let named = |node: &Node| node.scalar().is_some_and(|scalar| &*scalar.text == direction.name());
    if list_at(policy.node, &types).next().is_some() {
        return list_at(policy.node, &types).any(named);
    }
    direction == Direction::Ingress || policy_rules(policy, Direction::Egress).next().is_some()
}

/// The rules of a policy in a direction.
pub(crate) fn policy_rules(policy: Object<'_>, direction: Direction) -> impl Iterator<Item = &Node> {
    list_at(policy.node, &["spec", direction.rule_keys().0])
}

/// An empty list means all peers.
pub(crate) fn rule_peers(rule: &Node, direction: Direction) -> Vec<&Node> {
    items_at(rule, direction.rule_keys().1)
}

pub(crate) fn opens_port(rule: &Node, port: DestinationPort<'_>) -> bool {
    let ports = items_at(rule, "ports");
    ports.is_empty() || ports.into_iter().any(|entry| matches_port(entry, port))
}

fn matches_port(entry: &Node, port: DestinationPort<'_>) -> bool {
    if text_at(entry, &["protocol"]).unwrap_or("TCP") != port.protocol {
        return false;
    }
    let Some(text) = text_at(entry, &["port"]) else {
        return true;
    };
    match (text.parse::<i64>(), int_at(entry, &["endPort"])) {
        (Ok(first), Some(last)) => (first..=last).contains(&port.number),
        (Ok(number), None) => number == port.number,
        // A name is what the pods at the other end give to a port.
        (Err(_), _) => port
            .owner
            .is_none_or(|pods| pods.port_number(text).is_none_or(|number| number == port.number)),
    }
}

/// An `ipBlock` always matches, because the files do not show pod addresses.
pub(crate) fn peer_may_match(peer: &Node, policy: Object<'_>, cluster: &Cluster<'_>, pods: &Pods<'_>) -> bool {
    let namespace = peer.get("namespaceSelector");
    let selector = peer.get("podSelector");
    if peer.get("ipBlock").is_some() {
        return true;
    }
    let own = pods.object.namespace();
    let place = namespace.map_or_else(
        || own == policy.namespace(),
        |selector| may_select_namespace(selector, cluster, own),
    );
    place && selector.is_none_or(|selector| Selector::Labels(selector).may_match(&pods.labels))
}

/// Whether a selector may be about a namespace. Its name is a label of it; others are known where it is among the
/// files.
fn may_select_namespace(selector: &Node, cluster: &Cluster<'_>, namespace: &str) -> bool {
    const NAME: &str = "kubernetes.io/metadata.name";
    let selector = Selector::Labels(selector);
    let Some(known) = cluster.labels(namespace) else {
        return !selector.rejects_label(NAME, namespace);
    };
    let mut labels: BTreeMap<&str, &str> = known.clone();
    labels.insert(NAME, namespace);
    selector.may_match(&labels)
}

/// Whether there is no policy, or a rule opens the port to a matching peer.
pub(crate) fn allows_traffic(
    policies: &[Object<'_>],
    direction: Direction,
    port: DestinationPort<'_>,
    matches_peer: impl Fn(Object<'_>, &Node) -> bool,
) -> bool {
    policies.is_empty()
        || policies.iter().any(|policy| {
            policy_rules(*policy, direction)
                .filter(|rule| opens_port(rule, port))
                .any(|rule| {
                    let peers = rule_peers(rule, direction);
                    peers.is_empty() || peers.into_iter().any(|peer| matches_peer(*policy, peer))
                })
        })
}

/// The peers of each ingress rule that was asked about, indexed by their selectors: a shared database has one for every
/// service.
#[derive(Default)]
pub(crate) struct Callers<'a>(BTreeMap<*const Node, (Vec<&'a Node>, BySelector<'a>)>);

impl<'a> Callers<'a> {
    /// Whether policies let these pods connect to a port.
    pub(crate) fn may_enter(
        &mut self,
        policies: &[Object<'a>],
        port: DestinationPort<'_>,
        cluster: &Cluster<'_>,
        pods: &Pods<'_>,
    ) -> bool {
        let selector = |peer: &'a Node| peer.get("podSelector").filter(|_| peer.get("ipBlock").is_none());
        let mut allows = |policy: Object<'a>, rule: &'a Node| {
            let (peers, index) = self.0.entry(std::ptr::from_ref(rule)).or_insert_with(|| {
                let peers = rule_peers(rule, Direction::Ingress);
                let selectors: Vec<_> = peers.iter().map(|&peer| selector(peer).map(Selector::Labels)).collect();
                (peers, BySelector::new(&selectors))
            });
            peers.is_empty()
                || index
                    .candidates(&pods.labels)
                    .into_iter()
                    .any(|at| peer_may_match(peers[at], policy, cluster, pods))
        };
        policies.is_empty()
            || policies.iter().any(|&policy| {
                policy_rules(policy, Direction::Ingress).any(|rule| opens_port(rule, port) && allows(policy, rule))
            })
    }
}
