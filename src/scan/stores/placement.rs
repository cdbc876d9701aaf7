//! Reads how scheduling fields spread the members of a store.

use super::fields::{field, items, text};
use super::model::{DataStore, MemberSpread, Stated, StorePodRole, StorePods};
use crate::document::Node;
pub(super) use crate::kubernetes::node_selection::{HOSTNAME as NODE, ZONE};
use crate::kubernetes::node_selection::{NodeLabel, NodeSelection, REQUIRED, is_zone};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::selector::Selector;

/// The scheduling fields of pods, wherever an operator keeps them.
#[derive(Default)]
pub(super) struct SchedulingFields<'a> {
    pub node_selector: Option<&'a Node>,
    pub node_affinity: Option<&'a Node>,
    pub anti_affinity: Option<&'a Node>,
    pub constraints: Vec<&'a Node>,
    /// The operator's own rules, by topology key.
    pub implied: Vec<(&'a str, MemberSpread)>,
    /// Whether the pods have no further labels without a prefix, so that a rule that asks for one does nothing.
    pub knows_plain_labels: bool,
}

impl<'a> SchedulingFields<'a> {
    /// Reads fields that are named as in a pod.
    pub(super) fn from_pod(spec: &'a Node) -> Self {
        Self {
            node_selector: field(spec, "nodeSelector"),
            node_affinity: field(spec, "affinity.nodeAffinity"),
            anti_affinity: field(spec, "affinity.podAntiAffinity"),
            constraints: items(spec, "topologySpreadConstraints").collect(),
            ..Self::default()
        }
    }

    /// Sets the spread of a store whose pods are known. `at` is the field that changes it.
    pub(super) fn apply(&self, store: &mut DataStore<'_>, at: Stated<()>) {
        let members: Vec<_> = store
            .pods
            .iter()
            .filter(|pods| pods.part == StorePodRole::Members)
            .collect();
        let [nodes, zones] = self.strongest_rules(&members);
        store.over_nodes = self.pin(NODE).or(Some(at.with(nodes)));
        store.over_zones = self.pin(ZONE).or(Some(at.with(zones)));
        store.pinned_zone = self.pinned_zone();
    }

    /// Poolers or Sentinels with the spread that fields named as in a pod give them.
    pub(super) fn spread_pods<'p>(spec: Option<&'a Node>, pods: StorePods<'p>) -> StorePods<'p> {
        StorePods {
            spread: spec.map(|spec| Self::from_pod(spec).group_spread(&pods)),
            ..pods
        }
    }

    pub(super) fn group_spread(&self, pods: &StorePods<'_>) -> [MemberSpread; 2] {
        let [nodes, zones] = self.strongest_rules(&[pods]);
        [(NODE, nodes), (ZONE, zones)].map(|(label, spread)| self.pin(label).map_or(spread, |pin| pin.value))
    }

    /// The spread over nodes and over zones.
    fn strongest_rules(&self, groups: &[&StorePods<'_>]) -> [MemberSpread; 2] {
        let [mut nodes, mut zones] = [MemberSpread::Unconstrained; 2];
        for (key, spread) in self.rules(groups) {
            // Pods in different zones or racks are on different nodes too. Two racks may share a zone.
            nodes = nodes.max(spread);
            if key != NODE {
                zones = zones.max(if is_zone(key) {
                    spread
                } else {
                    spread.min(MemberSpread::Preferred)
                });
            }
        }
        [nodes, zones]
    }

    /// The field that allows only one value of a node label.
    fn pin(&self, label: &str) -> Option<Stated<MemberSpread>> {
        self.pinned_value(label)
            .map(|(value, field)| Stated::new(MemberSpread::Together, value.span, field))
    }

    fn pinned_zone(&self) -> Option<String> {
        Some(self.pinned_value(ZONE)?.0.scalar()?.text.to_string())
    }

    fn pinned_value(&self, label: &str) -> Option<(&'a Node, &'static str)> {
        let [selector, affinity] = [self.node_selector, self.node_affinity].map(|field| field.unwrap_or(Node::null()));
        NodeSelection::new(selector, affinity).pinned_value(NodeLabel::from_key(label))
    }

    /// A rule is required only if it certainly keeps the pods of `groups` apart.
    fn rules(&self, groups: &[&StorePods<'_>]) -> Vec<(&'a str, MemberSpread)> {
        let strength = |rule: &Node| {
            if groups.iter().all(|pods| selects_pods(rule, pods)) {
                MemberSpread::Required
            } else {
                MemberSpread::Preferred
            }
        };
        let applies = |rule: &Node| !self.knows_plain_labels || groups.iter().all(|pods| may_select_pods(rule, pods));
        let terms = |name| {
            self.anti_affinity
                .into_iter()
                .flat_map(move |affinity| items(affinity, name))
        };
        let required = terms(REQUIRED)
            .filter(|term| applies(term))
            .map(|term| (text(term, "topologyKey"), strength(term)));
        let preferred = terms("preferredDuringSchedulingIgnoredDuringExecution")
            .filter(|term| applies(term.at("podAffinityTerm")))
            .map(|term| (text(term, "podAffinityTerm.topologyKey"), MemberSpread::Preferred));
        let constraints = self
            .constraints
            .iter()
            .filter(|constraint| applies(constraint))
            .map(|constraint| {
                let is_soft = text(constraint, "whenUnsatisfiable") == Some("ScheduleAnyway")
                    || text(constraint, "maxSkew").is_some_and(|skew| skew != "1");
                (
                    text(constraint, "topologyKey"),
                    if is_soft {
                        MemberSpread::Preferred
                    } else {
                        strength(constraint)
                    },
                )
            });
        let written = required
            .chain(preferred)
            .chain(constraints)
            .filter_map(|(key, spread)| Some((key?, spread)));
        written.chain(self.implied.iter().copied()).collect()
    }
}

fn may_select_pods(rule: &Node, pods: &StorePods<'_>) -> bool {
    let fixed = pods
        .labels
        .iter()
        .filter_map(|(key, value)| Some((*key, value.as_deref()?)))
        .collect();
    let is_unlisted = |key: &str| key.contains('/') && pods.labels.iter().all(|(known, _)| *known != key);
    Selector::Labels(rule.at("labelSelector"))
        .requirements()
        .iter()
        .all(|wanted| wanted.matches(&fixed) || is_unlisted(wanted.key))
}

fn selects_pods(rule: &Node, pods: &StorePods<'_>) -> bool {
    let fixed = pods
        .labels
        .iter()
        .filter_map(|(key, value)| Some((*key, value.as_deref()?)))
        .collect();
    field(rule, "labelSelector").is_some_and(|selector| {
        let requirements = Selector::Labels(selector).requirements();
        requirements
            .iter()
            .all(|requirement| requirement.matches(&fixed) || pods.labels.contains(&(requirement.key, None)))
    })
}

/// Whether a pod's specification spreads it over zones.
pub(crate) fn spreads_over_zones(spec: &Node) -> bool {
    SchedulingFields::from_pod(spec)
        .rules(&[])
        .into_iter()
        .any(|(key, _)| is_zone(key))
}
