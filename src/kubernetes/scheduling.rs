//! The rules that place a group of pods relative to each other, and how far they keep those pods apart.
//!
//! Every command reads affinities and topology spread constraints here, for workloads and for the pods of operators.

use super::node_selection::{NodeLabel, NodeSelection, REQUIRED, intended_key};
use super::pod_group::{PodGroup, SelectsOwnPods};
use super::tree::ObjectTree;
use crate::document::Node;

const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";
/// A larger `maxSkew` or `minDomains` has the same effect, and would only risk an overflow.
const MAX_COUNT: u32 = 10_000;

/// A group of nodes that may fail together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PodDomain {
    Node,
    Zone,
}

impl PodDomain {
    const fn label(self) -> NodeLabel {
        match self {
            Self::Node => NodeLabel::Host,
            Self::Zone => NodeLabel::Zone,
        }
    }
}

/// How pods are placed over nodes or over zones, from the weakest guarantee to the strongest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MemberSpread {
    /// All are bound to one.
    Together,
    /// Nothing keeps them apart.
    Unconstrained,
    /// A rule may keep them apart, but its effect depends on labels that the sources do not show.
    Unknown,
    Preferred,
    Required,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RuleKind {
    Affinity,
    AntiAffinity,
    /// A topology spread constraint.
    Spread {
        max_skew: u32,
        min_domains: u32,
        /// Whether a node or zone still counts after its loss, which holds back the new pods in the others.
        counts_lost: bool,
    },
}

/// A term of an affinity, or a topology spread constraint.
pub(crate) struct PlacementRule<'a, T> {
    /// The map with `topologyKey` and `labelSelector`. It is null for a rule that an operator adds.
    pub written: &'a T,
    pub kind: RuleKind,
    /// The `topologyKey`.
    pub key: &'a str,
    /// The label whose values are the domains.
    pub topology: NodeLabel,
    /// Whether that label is a near miss of one that Kubernetes sets, so that no node has it.
    pub is_misspelt: bool,
    pub is_required: bool,
    pub selects: SelectsOwnPods,
}

/// Why a rule does less than it seems to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RuleDefect {
    SelectsOtherPods,
    MaySelectOtherPods,
    LargeSkew,
    MisspeltKey,
    /// A hard topology spread constraint has a misspelt key, and so admits no node.
    AdmitsNoNode,
}

impl RuleDefect {
    pub(crate) const fn advice(self) -> &'static str {
        match self {
            Self::SelectsOtherPods => "make its `labelSelector` match all of these pods, because it counts no others",
            Self::MaySelectOtherPods => "make its `labelSelector` name only labels that all of these pods surely have",
            Self::LargeSkew => "set `maxSkew: 1`",
            Self::MisspeltKey | Self::AdmitsNoNode => {
                "change its `topologyKey` to `topology.kubernetes.io/zone` or `kubernetes.io/hostname`"
            }
        }
    }
}

impl<T> PlacementRule<'_, T> {
    pub(crate) const fn domain(&self) -> Option<PodDomain> {
        match self.topology {
            NodeLabel::Host => Some(PodDomain::Node),
            NodeLabel::Zone => Some(PodDomain::Zone),
            NodeLabel::Region | NodeLabel::Machine | NodeLabel::Other => None,
        }
    }

    pub(crate) const fn is_spread(&self) -> bool {
        matches!(self.kind, RuleKind::Spread { .. })
    }

    pub(crate) fn selects_own_pods(&self) -> bool {
        self.selects == SelectsOwnPods::Yes
    }

    /// Whether the scheduler must obey it, and it counts the pods that have it.
    pub(crate) fn restricts_own_pods(&self) -> bool {
        self.is_required
            && match self.selects {
                SelectsOwnPods::Yes => true,
                SelectsOwnPods::No => false,
                // A constraint is meant for its own pods. An anti-affinity to another label is about other pods.
                SelectsOwnPods::Unknown => self.is_spread(),
            }
    }

    /// Whether no two of the pods can share one of the rule's domains.
    pub(crate) fn is_exclusive(&self) -> bool {
        self.kind == RuleKind::AntiAffinity && self.is_required && self.selects_own_pods()
    }

    /// The largest difference between the pods of two domains. A preference counts as followed, and the scheduler
    /// prefers the emptiest domain whatever `maxSkew` says.
    const fn skew(&self) -> u32 {
        match self.kind {
            RuleKind::Spread { max_skew, .. } if self.is_required => max_skew,
            RuleKind::Spread { .. } | RuleKind::Affinity | RuleKind::AntiAffinity => 1,
        }
    }

    /// What this rule alone does for the spread over `domain`.
    pub(crate) fn separation(&self, domain: PodDomain) -> Separation {
        let is_own_domain = self.topology == domain.label();
        // Any other label may stand for racks or sites, or no node may have it.
        let is_unknown_domain = self.topology == NodeLabel::Other && !self.is_misspelt;
        let strength = match self.selects {
            _ if self.kind == RuleKind::Affinity || !(is_own_domain || is_unknown_domain) => return Separation::NONE,
            SelectsOwnPods::No => return Separation::NONE,
            SelectsOwnPods::Unknown => MemberSpread::Unknown,
            SelectsOwnPods::Yes if is_unknown_domain => MemberSpread::Unknown,
            SelectsOwnPods::Yes if self.is_required => MemberSpread::Required,
            SelectsOwnPods::Yes => MemberSpread::Preferred,
        };
        Separation {
            strength,
            max_skew: self.skew(),
        }
    }

    fn defect(&self) -> Option<RuleDefect> {
        match self.selects {
            SelectsOwnPods::No => Some(RuleDefect::SelectsOtherPods),
            SelectsOwnPods::Unknown => Some(RuleDefect::MaySelectOtherPods),
            SelectsOwnPods::Yes => (self.skew() > 1).then_some(RuleDefect::LargeSkew),
        }
    }
}

/// How far pods are kept apart over nodes or over zones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Separation {
    pub strength: MemberSpread,
    /// The largest difference between the pods of two nodes or zones, if they are kept apart at all.
    pub max_skew: u32,
}

impl Default for Separation {
    fn default() -> Self {
        Self::NONE
    }
}

impl Separation {
    pub(crate) const NONE: Self = Self::even(MemberSpread::Unconstrained);

    pub(crate) const fn even(strength: MemberSpread) -> Self {
        Self { strength, max_skew: 1 }
    }

    /// Whether a rule certainly asks the scheduler to keep the pods apart.
    pub(crate) fn is_counted(self) -> bool {
        self.strength >= MemberSpread::Preferred
    }

    /// The placement satisfies both rules, so the one that allows fewer pods in a domain decides. For example, a
    /// preferred anti-affinity decides beside a hard constraint with `maxSkew: 3`.
    pub(crate) fn or_better(self, other: Self) -> Self {
        let rank = |it: &Self| {
            let tightness = it.is_counted().then_some(std::cmp::Reverse(it.max_skew));
            (tightness, it.strength)
        };
        std::cmp::max_by_key(self, other, rank)
    }
}

/// The rules of one group of pods.
pub(crate) struct PlacementRules<'a, T>(pub Vec<PlacementRule<'a, T>>);

impl<'a, T> PlacementRules<'a, T> {
    /// The effect of the rules whose topology is `domain`, or may be.
    pub(crate) fn separation(&self, domain: PodDomain) -> Separation {
        let each = self.0.iter().map(|rule| rule.separation(domain));
        each.fold(Separation::NONE, Separation::or_better)
    }

    /// Whether no two of the pods can share such a domain. Pods in different zones are on different nodes too.
    pub(crate) fn is_exclusive(&self, domain: PodDomain) -> bool {
        self.0
            .iter()
            .any(|rule| rule.is_exclusive() && rule.domain() >= Some(domain))
    }

    /// The topology spread constraints that keep the pods apart over `domain`. Empty if an anti-affinity does so too.
    pub(crate) fn sole_constraints(&self, domain: PodDomain) -> Vec<&'a T> {
        let counted = || self.0.iter().filter(|rule| rule.separation(domain).is_counted());
        if counted().all(PlacementRule::is_spread) {
            counted().map(|rule| rule.written).collect()
        } else {
            Vec::new()
        }
    }

    /// The required affinities that may draw all of the pods into one node or zone.
    pub(crate) fn attractions(&self) -> impl Iterator<Item = (&PlacementRule<'a, T>, PodDomain)> {
        let required = self
            .0
            .iter()
            .filter(|rule| rule.kind == RuleKind::Affinity && rule.is_required);
        required.filter_map(|rule| Some((rule, rule.domain()?)))
    }

    /// A hard topology spread constraint with a misspelt key, under which no pod can be scheduled.
    pub(crate) fn blocking_rule(&self) -> Option<&PlacementRule<'a, T>> {
        self.0
            .iter()
            .find(|rule| rule.is_misspelt && rule.is_spread() && rule.is_required)
    }

    /// The written rule that is meant to spread the pods evenly over `domain`, if no rule does so.
    pub(crate) fn defective_rule(&self, domain: PodDomain) -> Option<(&PlacementRule<'a, T>, RuleDefect)> {
        if let Some(rule) = self.blocking_rule() {
            return Some((rule, RuleDefect::AdmitsNoNode));
        }
        let separation = self.separation(domain);
        if separation.is_counted() && separation.max_skew == 1 {
            return None;
        }
        if let Some(rule) = self.0.iter().find(|rule| rule.is_misspelt) {
            return Some((rule, RuleDefect::MisspeltKey));
        }

        // An anti-affinity to other pods has a purpose of its own.
        let mut constraints = self
            .0
            .iter()
            .filter(|rule| rule.is_spread() && rule.domain() == Some(domain));
        constraints.find_map(|rule| Some((rule, rule.defect()?)))
    }
}

/// The spread of an operator's pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct GroupSpread {
    pub nodes: Separation,
    pub zones: Separation,
    /// The number of zones that the selection of nodes lists, if it lists several.
    pub zone_count: Option<u32>,
    /// The most pods that can be scheduled, if each needs a node or zone of its own and the selection limits those.
    pub max_pods: Option<u32>,
    /// The largest domain that no two of the pods can share.
    pub exclusive: Option<PodDomain>,
}

impl GroupSpread {
    /// The most pods that can be scheduled on so many nodes in each zone, if their rules limit that. `nodes_by_zone` is
    /// empty if the nodes are unknown.
    pub(crate) fn max_pods_on(self, nodes_by_zone: &[usize]) -> Option<u32> {
        let places = match self.exclusive? {
            PodDomain::Node => nodes_by_zone.iter().sum(),
            PodDomain::Zone => nodes_by_zone.len(),
        };
        let counted = (places > 0).then_some(places as u32);
        counted.into_iter().chain(self.max_pods).min()
    }

    /// What holds for each of two groups.
    pub(crate) fn or_weaker(self, other: Self) -> Self {
        let weaker = |one: Separation, other: Separation| Separation {
            strength: one.strength.min(other.strength),
            max_skew: one.max_skew.max(other.max_skew),
        };
        Self {
            nodes: weaker(self.nodes, other.nodes),
            zones: weaker(self.zones, other.zones),
            zone_count: self.zone_count.into_iter().chain(other.zone_count).min(),
            // Each group may fill its own places.
            max_pods: self.max_pods.zip(other.max_pods).map(|(one, other)| one + other),
            exclusive: self.exclusive.min(other.exclusive),
        }
    }
}

/// The scheduling fields of pods, wherever an object keeps them.
pub(crate) struct SchedulingFields<'a, T = Node> {
    pub node_selector: &'a T,
    pub node_affinity: &'a T,
    pub pod_affinity: &'a T,
    /// The name of `pod_affinity` in messages.
    pub pod_affinity_field: &'static str,
    pub anti_affinity: &'a T,
    pub constraints: Vec<&'a T>,
    /// The operator's own anti-affinities between these pods, by topology key.
    pub implied: Vec<(&'a str, MemberSpread)>,
}

impl<T: ObjectTree> Default for SchedulingFields<'_, T> {
    fn default() -> Self {
        Self::from_pod(T::null())
    }
}

impl<'a, T: ObjectTree> SchedulingFields<'a, T> {
    /// Reads fields that are named as in the `spec` of a pod.
    pub(crate) fn from_pod(spec: &'a T) -> Self {
        Self::from_parts(
            spec.child("nodeSelector"),
            spec.child("affinity"),
            spec.child("topologySpreadConstraints").items(),
        )
    }

    pub(crate) fn from_parts(
        node_selector: &'a T,
        affinity: &'a T,
        constraints: impl IntoIterator<Item = &'a T>,
    ) -> Self {
        Self {
            node_selector,
            node_affinity: affinity.child("nodeAffinity"),
            pod_affinity: affinity.child("podAffinity"),
            pod_affinity_field: "podAffinity",
            anti_affinity: affinity.child("podAntiAffinity"),
            constraints: constraints.into_iter().collect(),
            implied: Vec::new(),
        }
    }

    /// The rules, with the effect that they have on `pods`. A preferred affinity is left out: it guarantees nothing.
    pub(crate) fn rules(&self, pods: &PodGroup<'_>) -> PlacementRules<'a, T> {
        let read_term = |written: &'a T, kind, is_required| PlacementRule {
            written,
            kind,
            key: written.text("topologyKey"),
            topology: NodeLabel::from_key(written.text("topologyKey")),
            is_misspelt: intended_key(written.text("topologyKey")).is_some(),
            is_required,
            selects: pods.selected_by_term(written),
        };

        let mut rules = Vec::new();
        for term in self.pod_affinity.child(REQUIRED).items() {
            rules.push(read_term(term, RuleKind::Affinity, true));
        }
        for term in self.anti_affinity.child(REQUIRED).items() {
            rules.push(read_term(term, RuleKind::AntiAffinity, true));
        }
        for weighted in self.anti_affinity.child(PREFERRED).items() {
            let term = weighted.child("podAffinityTerm");
            rules.push(read_term(term, RuleKind::AntiAffinity, false));
        }
        rules.extend(self.constraints.iter().map(|written| read_constraint(*written, pods)));

        // Without a key, the API server refuses the rule.
        rules.retain(|rule| !rule.key.is_empty());
        rules.extend(self.implied.iter().map(|(key, strength)| PlacementRule {
            written: T::null(),
            kind: RuleKind::AntiAffinity,
            key,
            topology: NodeLabel::from_key(key),
            is_misspelt: intended_key(key).is_some(),
            is_required: *strength == MemberSpread::Required,
            selects: SelectsOwnPods::Yes,
        }));
        PlacementRules(rules)
    }

    /// The spread of `pods` over nodes and over zones.
    pub(crate) fn spread(&self, pods: &PodGroup<'_>) -> GroupSpread {
        let rules = self.rules(pods);
        let zones = self.selection().listed_values(NodeLabel::Zone);
        let exclusive = || {
            [PodDomain::Node, PodDomain::Zone]
                .into_iter()
                .filter(|domain| rules.is_exclusive(*domain))
        };
        GroupSpread {
            nodes: self.spread_over(PodDomain::Node, &rules),
            zones: self.spread_over(PodDomain::Zone, &rules),
            zone_count: zones.map(|zones| zones.len() as u32).filter(|count| *count > 1),
            max_pods: exclusive()
                .filter_map(|domain| self.count_allowed(domain, &rules))
                .min(),
            exclusive: exclusive().max(),
        }
    }

    /// The number of nodes or zones that the pods may use, if these fields tell it.
    fn count_allowed(&self, domain: PodDomain, rules: &PlacementRules<'a, T>) -> Option<u32> {
        if self.binding_field(domain, rules).is_some() {
            return Some(1);
        }
        let listed = self.selection().listed_values(domain.label())?;
        Some(listed.len() as u32).filter(|count| *count > 0)
    }

    fn spread_over(&self, domain: PodDomain, rules: &PlacementRules<'a, T>) -> Separation {
        // No rule spreads pods that are bound to one place.
        if self.binding_field(domain, rules).is_some() {
            return Separation::even(MemberSpread::Together);
        }
        // An anti-affinity between zones separates no nodes if only one of the pods can run.
        let has_one_zone = self.binding_field(PodDomain::Zone, rules).is_some();
        if !has_one_zone && rules.is_exclusive(domain) {
            return Separation::even(MemberSpread::Required);
        }

        let separation = rules.separation(domain);
        // The pods that they must run beside may all be in one place.
        let follows_others = rules.attractions().any(|(_, near)| near <= domain);
        if follows_others && separation.is_counted() {
            return Separation::even(MemberSpread::Unknown);
        }
        separation
    }

    pub(crate) fn pinned_zone(&self) -> Option<String> {
        let (zone, _) = self.selection().pinned_value(NodeLabel::Zone)?;
        zone.string().map(str::to_owned)
    }

    /// The value and the field that keep all pods on one node or in one zone: a selection of nodes, or a required
    /// affinity of the pods to each other.
    pub(crate) fn binding_field(
        &self,
        domain: PodDomain,
        rules: &PlacementRules<'a, T>,
    ) -> Option<(&'a T, &'static str)> {
        if let Some(pinned) = self.selection().pinned_value(domain.label()) {
            return Some(pinned);
        }
        // Pods on one node are in one zone too.
        let (rule, _) = rules
            .attractions()
            .find(|(rule, near)| rule.selects_own_pods() && *near <= domain)?;
        Some((rule.written.child("topologyKey"), self.pod_affinity_field))
    }

    fn selection(&self) -> NodeSelection<'a, T> {
        NodeSelection::new(self.node_selector, self.node_affinity)
    }
}

/// The rules that place the pods of a template in `namespace`.
pub(crate) fn template_rules<'a, T: ObjectTree>(template: &'a T, namespace: Option<&str>) -> PlacementRules<'a, T> {
    let pods = PodGroup::from_template(template.at("metadata.labels")).in_namespace(namespace);
    SchedulingFields::from_pod(template.child("spec")).rules(&pods)
}

fn read_constraint<'a, T: ObjectTree>(written: &'a T, pods: &PodGroup<'_>) -> PlacementRule<'a, T> {
    let count = |key: &str| {
        let number = written.child(key).literal().parse::<u64>().unwrap_or(1);
        number.clamp(1, MAX_COUNT.into()) as u32
    };
    PlacementRule {
        written,
        kind: RuleKind::Spread {
            max_skew: count("maxSkew"),
            min_domains: count("minDomains"),
            counts_lost: written.text("nodeTaintsPolicy") != "Honor",
        },
        key: written.text("topologyKey"),
        topology: NodeLabel::from_key(written.text("topologyKey")),
        is_misspelt: intended_key(written.text("topologyKey")).is_some(),
        is_required: written.text("whenUnsatisfiable") != "ScheduleAnyway",
        selects: pods.selected_by_constraint(written),
    }
}

/// An empty text counts as unset, as it does for the operators.
pub(super) fn text<'a>(node: &'a Node, path: &str) -> Option<&'a str> {
    node.at(path).string().filter(|text| !text.is_empty())
}
