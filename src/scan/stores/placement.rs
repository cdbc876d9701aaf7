//! Reads how scheduling fields spread the members of a store.

use super::model::{DataStore, MemberSpread, Stated, StorePodRole, StorePods};
use crate::document::Node;
pub(super) use crate::kubernetes::node_selection::{HOSTNAME as NODE, ZONE};
use crate::kubernetes::pod_group::PodGroup;
pub(super) use crate::kubernetes::scheduling::SchedulingFields;
use crate::kubernetes::scheduling::{GroupSpread, PlacementRules, PodDomain, RuleDefect, RuleKind, Separation};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::objects::text_at;

impl<'a> DataStore<'a> {
    /// The pods of its members, as a selector sees them.
    pub(super) fn member_pods(&self) -> PodGroup<'a> {
        let members = self.pods.iter().filter(|pods| pods.part == StorePodRole::Members);
        PodGroup {
            labels: members.map(|pods| pods.labels.clone()).collect(),
            namespace: self
                .object
                .and_then(|object| text_at(object.node, &["metadata", "namespace"])),
            ..PodGroup::default()
        }
    }
}

impl<'a> SchedulingFields<'a> {
    /// Sets the spread of a store whose pods are known. `at` is the field that changes it.
    pub(super) fn apply(&self, store: &mut DataStore<'_>, at: Stated<()>) {
        let members = store.member_pods();
        self.apply_to(store, &members, at);
    }

    pub(super) fn apply_to(&self, store: &mut DataStore<'_>, members: &PodGroup<'_>, at: Stated<()>) {
        let rules = self.rules(members);
        let spread = self.spread(members);
        let count = store.members.map(|count| count.value);
        let locate = |domain, separation: Separation| {
            // With a skew as large as the number of members, all of them may share a domain.
            let allows_all = separation.max_skew > 1 && count.is_some_and(|count| count <= separation.max_skew);
            match self.binding_field(domain, &rules) {
                Some((value, field)) => Stated::new(MemberSpread::Together, value.span, field),
                None if allows_all => at.with(MemberSpread::Unconstrained),
                None => at.with(separation.strength),
            }
        };

        store.over_nodes = Some(locate(PodDomain::Node, spread.nodes));
        store.over_zones = Some(locate(PodDomain::Zone, spread.zones));
        store.spread = Some(spread);
        store.zone_rule_defect = locate_defect(&rules, at);
        store.zone_constraints = rules.sole_constraints(PodDomain::Zone).into_iter().cloned().collect();
        store.pinned_zone = self.pinned_zone();
    }

    /// Poolers or Sentinels with the spread that fields named as in a pod give them.
    pub(super) fn spread_pods<'p>(spec: Option<&'a Node>, pods: StorePods<'p>) -> StorePods<'p> {
        StorePods {
            spread: spec.map(|spec| Self::from_pod(spec).group_spread(&pods)),
            ..pods
        }
    }

    pub(super) fn group_spread(&self, pods: &StorePods<'_>) -> GroupSpread {
        self.spread(&PodGroup::from_operator(&pods.labels))
    }
}

/// The value to change in a rule that does not spread the members evenly over zones. `at` is the field that changes
/// their spread.
fn locate_defect(rules: &PlacementRules<'_, Node>, at: Stated<()>) -> Option<Stated<RuleDefect>> {
    let (rule, defect) = rules.defective_rule(PodDomain::Zone)?;
    if !rule.is_spread() {
        return Some(at.with(defect));
    }
    let key = match defect {
        RuleDefect::SelectsOtherPods | RuleDefect::MaySelectOtherPods => "labelSelector",
        RuleDefect::LargeSkew => "maxSkew",
        RuleDefect::MisspeltKey | RuleDefect::AdmitsNoNode => "topologyKey",
    };
    let value = rule.written.get(key).unwrap_or(rule.written.child("topologyKey"));
    Some(Stated::new(defect, value.span, "topologySpreadConstraints"))
}

/// Whether a pod's specification is meant to spread it over zones.
pub(crate) fn spreads_over_zones(spec: &Node) -> bool {
    let rules = SchedulingFields::from_pod(spec).rules(&PodGroup::default());
    rules
        .0
        .iter()
        .any(|rule| rule.kind != RuleKind::Affinity && rule.domain() == Some(PodDomain::Zone))
}
