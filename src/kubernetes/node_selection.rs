//! The nodes that a pod's `nodeName`, `nodeSelector` and required node affinity allow.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use super::tree::ObjectTree;
use crate::knowledge::typos::is_mistyped;

pub(crate) const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
pub(crate) const HOSTNAME: &str = "kubernetes.io/hostname";
pub(crate) const ZONE: &str = "topology.kubernetes.io/zone";
const OLD_ZONE: &str = "failure-domain.beta.kubernetes.io/zone";
pub(crate) const NODE_NAME: &str = "metadata.name";

/// The taints of a lost node.
pub(crate) const NODE_LOSS_TAINTS: [&str; 2] = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];

/// Whether a toleration keeps a pod on a lost node, or lets the scheduler choose one.
pub(crate) fn tolerates_node_loss(toleration: &Value) -> bool {
    let key = toleration["key"].as_str().unwrap_or_default();
    (key.is_empty() || NODE_LOSS_TAINTS.contains(&key)) && toleration["effect"] != "PreferNoSchedule"
}

/// The meaning of a node's label.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NodeLabel {
    Host,
    Zone,
    Region,
    /// The operating system or the architecture.
    Machine,
    Other,
}

impl NodeLabel {
    pub(crate) fn from_key(key: &str) -> Self {
        match key.rsplit('/').next() {
            _ if [HOSTNAME, NODE_NAME].contains(&key) => Self::Host,
            // No node has a misspelt label such as `kubernetes.io/zone`.
            Some("zone") if (key.contains("kuber") || key.contains("k8s.io")) && ![ZONE, OLD_ZONE].contains(&key) => {
                Self::Other
            }
            Some("zone") if key.contains('/') => Self::Zone,
            Some("region") if key.contains('/') => Self::Region,
            Some("os" | "arch") => Self::Machine,
            _ => Self::Other,
        }
    }
}

/// The label of Kubernetes of which a topology key is a near miss.
pub(crate) fn intended_key(key: &str) -> Option<&'static str> {
    match key {
        "kubernetes.io/zone" | "topology.k8s.io/zone" => Some(ZONE),
        "topology.kubernetes.io/hostname" => Some(HOSTNAME),
        _ => [ZONE, HOSTNAME]
            .into_iter()
            .find(|own| *own != key && is_mistyped(key, own)),
    }
}

pub(crate) fn is_zone(key: &str) -> bool {
    NodeLabel::from_key(key) == NodeLabel::Zone
}

/// A condition on one label.
#[derive(Clone)]
pub(crate) struct NodeCondition<'a, T = Value> {
    pub key: &'a str,
    operator: &'a str,
    values: &'a [T],
    /// The key of the pod's `spec` that holds it.
    pub field: &'static str,
}

impl<'a, T: ObjectTree> NodeCondition<'a, T> {
    pub(crate) fn label(&self) -> NodeLabel {
        NodeLabel::from_key(self.key)
    }

    pub(crate) fn accepts(&self, label: Option<&str>) -> bool {
        let is_listed = label.is_some_and(|label| self.values.iter().any(|value| value.string() == Some(label)));
        let number = |text: Option<&str>| text?.parse::<i64>().ok();
        let numbers = || number(label).zip(number(self.values.first().and_then(T::string)));
        match self.operator {
            "In" => is_listed,
            "NotIn" => !is_listed,
            "Exists" => label.is_some(),
            "Gt" => numbers().is_some_and(|(actual, limit)| actual > limit),
            "Lt" => numbers().is_some_and(|(actual, limit)| actual < limit),
            _ => label.is_none(),
        }
    }

    /// Whether only the nodes' own labels tell how many pass it.
    pub(crate) fn picks_nodes(&self) -> bool {
        matches!(self.label(), NodeLabel::Host | NodeLabel::Other) && !self.accepts(None)
    }

    fn implies(&self, other: &Self) -> bool {
        if self.key != other.key {
            return false;
        }
        let mut values = self.values.iter().map(T::string);
        if self.operator == "In" {
            return values.all(|value| other.accepts(value));
        }
        self.operator == other.operator && values.eq(other.values.iter().map(T::string))
    }

    fn from_expression(expression: &'a T) -> Self {
        let [key, operator] = ["key", "operator"].map(|key| expression.text(key));
        Self {
            key,
            operator,
            values: expression.at("values").items(),
            field: "affinity",
        }
    }
}

/// Alternatives, each of conditions that must all hold.
pub(crate) struct NodeSelection<'a, T = Value>(Vec<Vec<NodeCondition<'a, T>>>);

impl<'a> NodeSelection<'a> {
    pub(crate) fn from_pod(pod: &'a Map<String, Value>) -> Self {
        let field = |key: &str| pod.get(key).unwrap_or(&Value::Null);
        let mut selection = Self::new(field("nodeSelector"), &field("affinity")["nodeAffinity"]);
        if !field("nodeName").text("").is_empty() {
            selection.require("nodeName", NODE_NAME, field("nodeName"));
        }
        selection
    }
}

impl<'a, T: ObjectTree> NodeSelection<'a, T> {
    pub(crate) fn new(node_selector: &'a T, node_affinity: &'a T) -> Self {
        let mut selection = Self::from_terms(node_affinity.child(REQUIRED));
        for (key, value) in node_selector.entries() {
            selection.require("nodeSelector", key, value);
        }
        selection
    }

    /// Reads a map with `nodeSelectorTerms`.
    pub(crate) fn from_terms(required: &'a T) -> Self {
        let term = |term: &'a T| -> Vec<NodeCondition<'a, T>> {
            let expressions = term
                .at("matchExpressions")
                .items()
                .iter()
                .chain(term.at("matchFields").items());
            expressions.map(NodeCondition::from_expression).collect()
        };
        match required.at("nodeSelectorTerms").items() {
            [] => Self(vec![Vec::new()]),
            terms => Self(terms.iter().map(term).collect()),
        }
    }

    fn require(&mut self, field: &'static str, key: &'a str, value: &'a T) {
        for term in &mut self.0 {
            term.push(NodeCondition {
                key,
                operator: "In",
                values: std::slice::from_ref(value),
                field,
            });
        }
    }

    pub(crate) fn conditions(&self) -> impl Iterator<Item = &NodeCondition<'a, T>> {
        self.0.iter().flatten()
    }

    pub(crate) fn allows(&self, holds: impl Fn(&NodeCondition<'a, T>) -> bool) -> bool {
        self.0.iter().any(|term| term.iter().all(&holds))
    }

    /// Whether the selection has this condition already, or a stricter list of values for its label.
    pub(crate) fn implies(&self, condition: &NodeCondition<'a, T>) -> bool {
        self.conditions().any(|own| own.implies(condition))
    }

    /// The shortest list of a label's values in each alternative, if all have one.
    fn shortest_lists(&self, label: NodeLabel) -> Option<Vec<&NodeCondition<'a, T>>> {
        let mut all = Vec::new();
        for term in &self.0 {
            let lists = term
                .iter()
                .rev()
                .filter(|condition| condition.label() == label && condition.operator == "In");
            all.push(lists.min_by_key(|condition| condition.values.len())?);
        }
        Some(all)
    }

    /// The values that it allows for a label, if every alternative lists some.
    pub(crate) fn listed_values(&self, label: NodeLabel) -> Option<Vec<&'a str>> {
        let values = self
            .shortest_lists(label)?
            .into_iter()
            .flat_map(|list| list.values)
            .filter_map(T::string);
        Some(Vec::from_iter(BTreeSet::from_iter(values)))
    }

    /// The only value that it allows for a label, and the field that holds it.
    pub(crate) fn pinned_value(&self, label: NodeLabel) -> Option<(&'a T, &'static str)> {
        let first = *self.shortest_lists(label)?.first()?;
        let field = if first.field == "affinity" {
            "nodeAffinity"
        } else {
            first.field
        };
        (self.listed_values(label)?.len() == 1).then_some((first.values.first()?, field))
    }
}
