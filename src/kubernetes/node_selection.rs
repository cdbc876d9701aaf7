//! The nodes that a pod's `nodeName`, `nodeSelector` and required node affinity allow.

use serde_json::{Map, Value};

use crate::kubernetes::tree::array_or_empty;

pub(crate) const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
pub(crate) const HOSTNAME: &str = "kubernetes.io/hostname";
const NODE_NAME: &str = "metadata.name";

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
            Some("zone") if key.contains('/') => Self::Zone,
            Some("region") if key.contains('/') => Self::Region,
            Some("os" | "arch") => Self::Machine,
            _ => Self::Other,
        }
    }
}

/// A condition on one label.
#[derive(Clone)]
pub(crate) struct NodeCondition<'a> {
    pub key: &'a str,
    operator: &'a str,
    values: &'a [Value],
    /// The key of the pod's `spec` that holds it.
    pub field: &'static str,
}

impl<'a> NodeCondition<'a> {
    pub(crate) fn label(&self) -> NodeLabel {
        NodeLabel::from_key(self.key)
    }

    pub(crate) fn accepts(&self, label: Option<&str>) -> bool {
        let is_listed = label.is_some_and(|label| self.values.iter().any(|value| value == label));
        let number = |text: Option<&str>| text?.parse::<i64>().ok();
        let numbers = || number(label).zip(number(self.values.first().and_then(Value::as_str)));
        match self.operator {
            "In" => is_listed,
            "NotIn" => !is_listed,
            "Exists" => label.is_some(),
            "Gt" => numbers().is_some_and(|(own, limit)| own > limit),
            "Lt" => numbers().is_some_and(|(own, limit)| own < limit),
            _ => label.is_none(),
        }
    }

    /// Whether only the nodes' own labels tell how many pass it.
    pub(crate) fn picks_nodes(&self) -> bool {
        matches!(self.label(), NodeLabel::Host | NodeLabel::Other) && !self.accepts(None)
    }

    fn from_expression(expression: &'a Value) -> Self {
        let [key, operator] = ["key", "operator"].map(|key| expression[key].as_str().unwrap_or_default());
        Self { key, operator, values: array_or_empty(&expression["values"]), field: "affinity" }
    }
}

/// Alternatives, each of conditions that must all hold.
pub(crate) struct NodeSelection<'a>(Vec<Vec<NodeCondition<'a>>>);

impl<'a> NodeSelection<'a> {
    /// Reads a map with `nodeSelectorTerms`.
    pub(crate) fn from_terms(required: &'a Value) -> Self {
        let term = |term: &'a Value| -> Vec<NodeCondition<'a>> {
            let expressions =
                array_or_empty(&term["matchExpressions"]).iter().chain(array_or_empty(&term["matchFields"]));
            expressions.map(NodeCondition::from_expression).collect()
        };
        match array_or_empty(&required["nodeSelectorTerms"]) {
            [] => Self(vec![Vec::new()]),
            terms => Self(terms.iter().map(term).collect()),
        }
    }

    pub(crate) fn from_pod(pod: &'a Map<String, Value>) -> Self {
        let equals = |field, key: &'a str, value: &'a Value| NodeCondition {
            key,
            operator: "In",
            values: std::slice::from_ref(value),
            field,
        };
        let name = pod.get("nodeName").filter(|name| *name != "").map(|name| equals("nodeName", NODE_NAME, name));
        let labels = pod.get("nodeSelector").and_then(Value::as_object).into_iter().flatten();
        let common: Vec<_> = labels.map(|(key, value)| equals("nodeSelector", key, value)).chain(name).collect();
        let mut selection = Self::from_terms(&pod.get("affinity").unwrap_or(&Value::Null)["nodeAffinity"][REQUIRED]);
        selection.0.iter_mut().for_each(|term| term.extend(common.iter().cloned()));
        selection
    }

    pub(crate) fn conditions(&self) -> impl Iterator<Item = &NodeCondition<'a>> {
        self.0.iter().flatten()
    }

    pub(crate) fn allows(&self, holds: impl Fn(&NodeCondition<'a>) -> bool) -> bool {
        self.0.iter().any(|term| term.iter().all(&holds))
    }

    /// The values that it allows for a label, if every alternative lists some.
    pub(crate) fn listed_values(&self, label: NodeLabel) -> Option<Vec<&'a str>> {
        let mut all = Vec::new();
        for term in &self.0 {
            let lists = term.iter().filter(|condition| condition.label() == label && condition.operator == "In");
            let shortest = lists.map(|condition| condition.values).min_by_key(|values| values.len())?;
            all.extend(shortest.iter().filter_map(Value::as_str));
        }
        all.sort_unstable();
        all.dedup();
        Some(all)
    }
}
