//! The instances of a CloudNativePG Cluster as an entry of `stores`, so that a takeover changes no verdict by itself.

use std::collections::BTreeMap;

use serde_json::json;

use super::Region;
use super::merged_cluster::MergedCluster;
use super::raw::cluster_spec::CnpgBlock;
use super::raw::cluster_spec::KeptGroup;
use super::raw::declared_stores::{DeclaredStore, FailoverMode, RunBy, SpreadRule, StoreSpread};
use super::raw::observed_instances::FailingPart;
use super::raw::pod_place::PodPlace;
use crate::document::{Node, Path};
use crate::kubernetes::cloudnative_instances::{instance_group, instance_scheduling, listed_hosts};
use crate::kubernetes::node_selection::is_zone;
use crate::kubernetes::pod_group::PodGroup;
use crate::kubernetes::scheduling::{MemberSpread, PodDomain, RuleDefect, SchedulingFields, Separation};
use crate::path;

impl<'a> MergedCluster<'a> {
    /// A field of the block, by dotted keys.
    pub(crate) fn block_field(self, keys: &str) -> Path {
        keys.split('.')
            .fold(path!["postgres", self.cluster.name, "kubernetes"], |path, key| {
                path.key(key)
            })
    }

    /// The value of an annotation of the Cluster, or an empty text.
    pub(crate) fn annotation_text(self, name: &str) -> &'a str {
        self.block.metadata.field("annotations")[name]
            .as_str()
            .unwrap_or_default()
    }

    pub(crate) fn is_failing(self, part: FailingPart) -> bool {
        self.block
            .observed
            .iter()
            .any(|observed| observed.failing.contains(&part))
    }

    /// The field that says that no failover starts by itself.
    pub(crate) fn failover_obstacle(self) -> Option<(Path, &'static str)> {
        if self.annotation_text("cnpg.io/reconciliationLoop") == "disabled" {
            return Some((
                self.block_field("metadata.annotations"),
                "cnpg.io/reconciliationLoop: disabled",
            ));
        }
        self.is_failing(FailingPart::Operator)
            .then(|| (self.block_field("observed.failing"), "operator"))
    }

    /// Whether the instances may differ from hagen's own, which are ready, evenly spread and fail over by themselves.
    pub(crate) fn is_assessed_as_declared(self) -> bool {
        self.keeps(KeptGroup::Pods) || self.block.observed.is_some() || self.failover_obstacle().is_some()
    }

    /// The instances in a region, without their replication and backups.
    pub(crate) fn declared_instances(self, region: &Region) -> DeclaredStore {
        let observed = self
            .block
            .observed
            .clone()
            .filter(|_| region.is_primary())
            .unwrap_or_default();
        let spec = Node::from_json(&json!(self.block.spec));
        let scheduling = self.scheduling(&spec);
        let mut ready = self
            .cluster
            .member_count(region)
            .saturating_sub(observed.unready as usize);
        // An instance that finds no zone of its own stays pending. Without observed places, the zones may be assumed.
        let knows_zones = observed.places.iter().any(|place| place.zone.is_some());
        if knows_zones && required_topology(&scheduling).is_some_and(is_zone) {
            ready = ready.min(region.spec.zones.len().max(1));
        }
        let mut counted = Vec::from_iter(self.block.counted_nodes(region).unwrap_or_default());
        counted.retain(|(_, nodes)| *nodes > 0);
        let nodes_by_zone = Vec::from_iter(counted.iter().map(|(_, nodes)| *nodes));
        if self.keeps(KeptGroup::Pods)
            && let Some(limit) = scheduling.spread(&self.instance_pods()).max_pods_on(&nodes_by_zone)
        {
            ready = ready.min(limit as usize);
        }

        let mut store = DeclaredStore {
            run_by: Some(RunBy::CloudnativePg),
            members: Some(ready.max(1) as u32),
            places: observed.places.into_iter().take(ready).collect(),
            spread: self.instance_spread(&scheduling),
            volume: observed.volume,
            helpers: observed.helpers,
            stopped: ready == 0 || self.is_failing(FailingPart::Writes),
            assumptions: observed.assumptions,
            unread: observed.unread,
            ..DeclaredStore::default()
        };
        store.failover.mode = self.failover_obstacle().map(|_| FailoverMode::Manual);
        store.failover.quorum = self.has_failover_quorum();
        if region.spec.nodes.is_some_and(|nodes| nodes.count == 1) {
            store.spread.nodes = Some(SpreadRule::Together);
        }

        if self.forbids_places(&scheduling, &store.places, region) {
            store.places.clear();
            store.assumptions.push(format!(
                "{}: its instances have moved to follow the new placement rules, with new volumes where needed",
                self.cluster.name
            ));
        }
        if let Some(zone) = scheduling.pinned_zone() {
            store.places.resize(ready, PodPlace::default());
            for place in &mut store.places {
                place.zone = Some(zone.clone());
            }
        }
        if self.keeps_listed_hosts() || (self.keeps(KeptGroup::Pods) && !counted.is_empty()) {
            store.confine_to_nodes(&counted, region.spec.zones.len());
        }
        store
    }

    /// Whether the placement rules were changed after the import, so that the instances count as moved.
    pub(crate) fn assumes_moved_instances(self, region: &Region) -> bool {
        let Some(observed) = self.block.observed.as_ref().filter(|_| region.is_primary()) else {
            return false;
        };
        let spec = Node::from_json(&json!(self.block.spec));
        self.forbids_places(&self.scheduling(&spec), &observed.places, region)
    }

    /// Whether the Cluster's own placement rules apply, and select nodes by name.
    pub(crate) fn keeps_listed_hosts(self) -> bool {
        self.keeps(KeptGroup::Pods) && listed_hosts(self.block.spec.field("affinity")).is_some()
    }

    /// `spec` is that of the block, as a tree.
    fn scheduling(self, spec: &Node) -> SchedulingFields<'_> {
        instance_scheduling(spec, self.block.spec.at("affinity.enablePodAntiAffinity") != false)
    }

    fn instance_pods(self) -> PodGroup<'a> {
        let inherited = self.block.spec.at("inheritedMetadata.labels");
        instance_group(&self.cluster.object(), inherited).in_namespace(self.namespace)
    }

    fn instance_spread(self, scheduling: &SchedulingFields<'_>) -> StoreSpread {
        let mut spread = scheduling.spread(&self.instance_pods());
        // hagen's own rules spread the instances evenly, unless a selector binds them to one place.
        for separation in [&mut spread.nodes, &mut spread.zones] {
            if !self.keeps(KeptGroup::Pods) && separation.strength != MemberSpread::Together {
                *separation = Separation::even(MemberSpread::Required);
            }
        }
        spread.into()
    }

    /// The fault of the Cluster's own topology spread constraint over zones.
    pub(crate) fn zone_rule_defect(self) -> Option<RuleDefect> {
        let spec = Node::from_json(&json!(self.block.spec));
        let rules = self.scheduling(&spec).rules(&self.instance_pods());
        rules.defective_rule(PodDomain::Zone).map(|(_, defect)| defect)
    }

    /// Whether the anti-affinity rules out the observed places, which shows that it was changed after the import.
    /// A topology spread constraint shows no such thing, because it counts only the zones with eligible nodes.
    fn forbids_places(self, scheduling: &SchedulingFields<'_>, places: &[PodPlace], region: &Region) -> bool {
        let on_one_node = most_in_one(places.iter().filter_map(|place| place.node.as_deref()));
        let in_one_zone = most_in_one(places.iter().filter_map(|place| place.zone.as_deref()));
        if !self.keeps(KeptGroup::Pods) {
            let share = self
                .cluster
                .member_count(region)
                .div_ceil(region.spec.zones.len().max(1));
            return on_one_node > 1 || in_one_zone > share;
        }
        required_topology(scheduling).is_some_and(|key| on_one_node > 1 || (is_zone(key) && in_one_zone > 1))
    }
}

/// The topology key of the operator's own anti-affinity, if that is required.
fn required_topology<'a>(scheduling: &SchedulingFields<'a>) -> Option<&'a str> {
    let (key, rule) = *scheduling.implied.first()?;
    (rule == MemberSpread::Required).then_some(key)
}

/// How often the most frequent name occurs.
fn most_in_one<'a>(names: impl Iterator<Item = &'a str>) -> usize {
    let mut counts = BTreeMap::new();
    for name in names {
        *counts.entry(name).or_insert(0) += 1;
    }
    counts.into_values().max().unwrap_or(0)
}

impl CnpgBlock {
    /// The allowed nodes in each zone of a region, if the blueprint counts any there.
    pub(crate) fn counted_nodes<'r>(&self, region: &'r Region) -> Option<BTreeMap<&'r str, usize>> {
        let zones = region.spec.zones.iter();
        let counted: BTreeMap<_, _> = zones
            .filter_map(|zone| Some((zone.as_str(), *self.eligible_nodes.get(zone)? as usize)))
            .collect();
        (!counted.is_empty()).then_some(counted)
    }
}
