//! The limits that running pods put on new ones: required affinities, anti-affinities, host ports and hard spreads.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::placement::PodLimit;
use crate::assess::requirement::RecoveryResource::Placement;
use crate::blueprint::raw::Fields;
use crate::blueprint::raw::cluster_nodes::ObservedNode;
use crate::blueprint::raw::pod_place::PodPlace;
use crate::blueprint::{Blueprint, Service};
use crate::document::Path;
use crate::kubernetes::node_selection::NodeSelection;
use crate::kubernetes::pod_group::PodGroup;
use crate::kubernetes::scheduling::{RuleKind, SchedulingFields};
use crate::kubernetes::selector::{NAMESPACE_NAME, selects_labels};
use crate::kubernetes::tree::array_or_empty;
use crate::path;
use crate::plan::pod_profile::{DomainRuleKind, PodProfile, pod_labels};
use crate::plan::running_pods::may_lie_in;
use crate::plan::workloads::ResourceRequest;

/// Lost zones and nodes, by name.
#[derive(Clone, Copy)]
pub(crate) struct LostPlaces<'a> {
    pub zones: &'a [&'a str],
    pub nodes: &'a [&'a str],
}

impl LostPlaces<'_> {
    pub(super) fn takes_node(self, node: &ObservedNode) -> bool {
        may_lie_in(node.zone.as_deref(), self.zones) || self.nodes.contains(&node.name.as_str())
    }

    pub(super) fn takes_pod(self, pod: &PodPlace) -> bool {
        may_lie_in(pod.zone.as_deref(), self.zones) || may_lie_in(pod.node.as_deref(), self.nodes)
    }
}

/// A service with `adopted.places`.
pub(super) struct PlacedWorkload {
    pub name: String,
    pub profile: PodProfile,
    pub places: Vec<PodPlace>,
    /// The fields of the pod's `spec` that the scheduler reads.
    pub pod: Fields,
    /// Millicores, MiB and one pod.
    pub request: [u64; 3],
    /// An extended resource that it requests, such as a GPU.
    pub device: Option<String>,
    labels: Value,
    /// The terms and constraints that the scheduler must obey.
    required_rules: Vec<(RuleKind, Value)>,
}

impl PlacedWorkload {
    fn new(blueprint: &Blueprint, service: &Service) -> Option<Self> {
        const SCHEDULING: [&str; 6] = [
            "affinity",
            "nodeName",
            "nodeSelector",
            "priorityClassName",
            "tolerations",
            "topologySpreadConstraints",
        ];
        let rest = service.spec.adopted.as_ref().filter(|rest| rest.places.is_some())?;
        let profile = PodProfile::new(blueprint, service, blueprint.primary());
        let request = ResourceRequest::for_service(service, blueprint.primary());
        let limits = rest.container.field("resources")["limits"].as_object();
        let constraints = array_or_empty(rest.pod.field("topologySpreadConstraints"));
        let scheduling =
            SchedulingFields::from_parts(rest.pod.field("nodeSelector"), rest.pod.field("affinity"), constraints);
        // `selected_by` applies the selectors, because they may select the pods of any workload.
        let rules = scheduling.rules(&PodGroup::default()).0;
        let required = rules.iter().filter(|rule| rule.is_required);
        Some(Self {
            required_rules: required.map(|rule| (rule.kind, rule.written.clone())).collect(),
            name: service.name.clone(),
            places: profile.places.as_ref()?.pods.clone(),
            profile,
            pod: Fields(
                SCHEDULING
                    .iter()
                    .filter_map(|&key| Some((key.into(), rest.pod.0.get(key)?.clone())))
                    .collect(),
            ),
            request: [request.cpu, request.memory.div_ceil(1 << 20), 1],
            device: limits.and_then(|limits| limits.keys().find(|key| key.contains('/')).cloned()),
            labels: pod_labels(blueprint, service, service.pod_fields(None)?),
        })
    }

    pub(super) fn pod_path(&self, key: &str) -> Path {
        path!["services", &self.name, "adopted", "pod", key]
    }

    fn required_terms(&self, wanted: RuleKind) -> impl Iterator<Item = &Value> {
        let terms = self.required_rules.iter().filter(move |(kind, _)| *kind == wanted);
        terms.map(|(_, term)| term)
    }

    /// Whether Kubernetes may start a pod of it elsewhere.
    fn may_move(&self, lost: LostPlaces<'_>) -> bool {
        self.profile.hold_reason().is_none() && self.places.iter().any(|pod| lost.takes_pod(pod))
    }
}

/// An anti-affinity between two workloads. It binds both, whichever has it.
struct PodRepulsion {
    other: String,
    topology: String,
    at: Path,
}

#[derive(Default)]
pub(super) struct PodNeighbours {
    pub workloads: BTreeMap<String, PlacedWorkload>,
    nodes: BTreeMap<String, ObservedNode>,
    /// The workloads by `KEY=VALUE`.
    by_label: BTreeMap<String, Vec<String>>,
    repulsions: BTreeMap<String, Vec<PodRepulsion>>,
}

fn label_pairs(labels: &Value) -> impl Iterator<Item = String> {
    labels
        .as_object()
        .into_iter()
        .flatten()
        .map(|(key, value)| format!("{key}={value}"))
}

fn topology_key(term: &Value) -> &str {
    term["topologyKey"].as_str().unwrap_or_default()
}

fn node_domains<'n>(nodes: &[&'n ObservedNode], key: &str) -> BTreeSet<&'n str> {
    nodes
        .iter()
        .map(|&node| node.label(key).unwrap_or(&node.name))
        .collect()
}

impl PodNeighbours {
    pub(super) fn new(blueprint: &Blueprint, nodes: &[ObservedNode]) -> Self {
        let nodes = nodes.iter().map(|node| (node.name.clone(), node.clone())).collect();
        let mut all = Self {
            nodes,
            ..Self::default()
        };
        for workload in blueprint
            .services
            .iter()
            .filter_map(|service| PlacedWorkload::new(blueprint, service))
        {
            for pair in label_pairs(&workload.labels) {
                all.by_label.entry(pair).or_default().push(workload.name.clone());
            }
            all.workloads.insert(workload.name.clone(), workload);
        }
        let mut repulsions: BTreeMap<String, Vec<PodRepulsion>> = BTreeMap::new();
        for owner in all.workloads.values() {
            for term in owner.required_terms(RuleKind::AntiAffinity) {
                let matches = all.selected_by(owner, term).into_iter();
                for (own, other) in
                    matches.flat_map(|it| BTreeSet::from([(&owner.name, &it.name), (&it.name, &owner.name)]))
                {
                    repulsions.entry(own.clone()).or_default().push(PodRepulsion {
                        other: other.clone(),
                        topology: topology_key(term).to_owned(),
                        at: owner.pod_path("affinity").key("podAntiAffinity"),
                    });
                }
            }
        }
        Self { repulsions, ..all }
    }

    /// The workloads whose pods a term or a spread of `owner` selects.
    fn selected_by(&self, owner: &PlacedWorkload, term: &Value) -> Vec<&PlacedWorkload> {
        let selector = &term["labelSelector"];
        let lists =
            label_pairs(&selector["matchLabels"]).map(|it| self.by_label.get(&it).map_or(&[][..], Vec::as_slice));
        let mut found: Vec<_> = match lists.min_by_key(|names| names.len()) {
            Some(names) => names.iter().filter_map(|name| self.workloads.get(name)).collect(),
            None => self.workloads.values().collect(),
        };
        // A key that the template lacks is the hash of a revision, which no other workload shares.
        let shares_keys = |other: &PlacedWorkload| {
            let mut keys = array_or_empty(&term["matchLabelKeys"]).iter().filter_map(Value::as_str);
            other.name == owner.name || keys.all(|key| owner.labels.get(key).is_some_and(|it| other.labels[key] == *it))
        };
        let reaches_others = !term["namespaces"].is_null() || !term["namespaceSelector"].is_null();
        found.retain(|other| reaches_others || other.labels[NAMESPACE_NAME] == owner.labels[NAMESPACE_NAME]);
        found.retain(|other| selects_labels(selector, &other.labels) && shares_keys(other));
        found
    }

    /// The pods of some workloads that pass a test, by the value of their node's label.
    fn count_pods(&self, of: &[&PlacedWorkload], key: &str, counts: impl Fn(&PodPlace) -> bool) -> BTreeMap<&str, u64> {
        let pods = of.iter().flat_map(|it| &it.places).filter(|pod| counts(pod));
        let mut all = BTreeMap::new();
        for domain in pods.filter_map(|pod| self.nodes.get(pod.node.as_ref()?)?.label(key)) {
            *all.entry(domain).or_default() += 1;
        }
        all
    }

    /// The nodes that the other pods leave to a workload, and the limits on its new pods.
    pub(super) fn apply_rules<'n>(
        &self,
        own: &PlacedWorkload,
        lost: LostPlaces<'_>,
        mut nodes: Vec<&'n ObservedNode>,
    ) -> (Vec<&'n ObservedNode>, Vec<PodLimit>) {
        let mut limits = Vec::new();
        for term in own.required_terms(RuleKind::Affinity) {
            limits.extend(self.affinity_limit(own, term, lost, &mut nodes));
        }
        limits.extend(self.repulsion_limits(own, lost, &mut nodes));
        for (kind, rule) in &own.required_rules {
            limits.extend(self.spread_limit(own, *kind, rule, lost, &nodes));
        }
        if let Some(rule) = own
            .profile
            .rules
            .iter()
            .rfind(|rule| rule.kind == DomainRuleKind::Exclusive)
        {
            nodes.retain(|node| own.places.iter().all(|pod| pod.node.as_ref() != Some(&node.name)));
            let reason = format!("each remaining node can run only one pod of {}", own.name);
            limits.push(PodLimit {
                pods: nodes.len() as u64,
                need: Placement.lost(&rule.at, reason, "add a node"),
            });
        }
        (nodes, limits)
    }

    /// A pod on a lost node counts for affinities until people delete it.
    fn affinity_limit(
        &self,
        own: &PlacedWorkload,
        term: &Value,
        lost: LostPlaces<'_>,
        nodes: &mut Vec<&ObservedNode>,
    ) -> Option<PodLimit> {
        let key = topology_key(term);
        let others = self.selected_by(own, term);
        let domains = self.count_pods(&others, key, |_| true);
        let is_beside = |node: &&ObservedNode| node.label(key).is_some_and(|domain| domains.contains_key(domain));
        if nodes.iter().any(is_beside) {
            nodes.retain(is_beside);
            return None;
        }
        let at = own.pod_path("affinity").key("podAffinity");
        let fix = "make that affinity preferred instead of required";
        let tie = |to: &str| format!("a required affinity ties {} to {to}", own.name);
        let need = match (
            others.iter().find(|it| it.name != own.name && it.may_move(lost)),
            others.first(),
        ) {
            (Some(other), _) => Placement.unknown(&at, tie(&format!("{}, which must move first", other.name)), fix),
            (None, Some(other)) => Placement.lost(&at, tie(&format!("the lost pods of {}", other.name)), fix),
            (None, None) => Placement.unknown(&at, tie("pods whose location is unknown"), fix),
        };
        Some(PodLimit { pods: 0, need })
    }

    fn repulsion_limits(
        &self,
        own: &PlacedWorkload,
        lost: LostPlaces<'_>,
        nodes: &mut Vec<&ObservedNode>,
    ) -> Vec<PodLimit> {
        let mut limits = Vec::new();
        let mut rivals = BTreeMap::new();
        let mut contested = BTreeMap::new();
        let fix = "add nodes, or make that anti-affinity preferred instead of required";
        for PodRepulsion { other, topology, at } in self.repulsions.get(&own.name).into_iter().flatten() {
            let Some(workload) = self.workloads.get(other).filter(|_| !nodes.is_empty()) else {
                continue;
            };
            // The scenario has people delete its own lost pods where those block a zone.
            let taken = self.count_pods(&[workload], topology, |pod| *other != own.name || !lost.takes_pod(pod));
            nodes.retain(|node| node.label(topology).is_none_or(|domain| !taken.contains_key(domain)));
            if *other == own.name || nodes.is_empty() {
                let reason = format!(
                    "a required anti-affinity to {other} leaves no node for a new pod of {}",
                    own.name
                );
                let pods = node_domains(nodes, topology).len() as u64;
                limits.push(PodLimit {
                    pods,
                    need: Placement.lost(at, reason, fix),
                });
            } else if workload.may_move(lost) {
                rivals.insert(other, workload.places.iter().filter(|pod| lost.takes_pod(pod)).count());
                contested.insert(topology, (other, at));
            }
        }
        for (topology, (other, at)) in contested {
            let pods = node_domains(nodes, topology)
                .len()
                .saturating_sub(rivals.values().sum()) as u64;
            let reason = format!(
                "{other} may take the last node that a required anti-affinity allows for {}",
                own.name
            );
            limits.push(PodLimit {
                pods,
                need: Placement.unknown(at, reason, fix),
            });
        }
        limits
    }

    /// A domain that counts but takes no new pod holds all others down to its own pods plus `maxSkew`.
    fn spread_limit(
        &self,
        own: &PlacedWorkload,
        kind: RuleKind,
        spread: &Value,
        lost: LostPlaces<'_>,
        nodes: &[&ObservedNode],
    ) -> Vec<PodLimit> {
        let RuleKind::Spread {
            max_skew,
            min_domains,
            counts_lost,
        } = kind
        else {
            return Vec::new();
        };
        let key = topology_key(spread);
        let selection = NodeSelection::from_pod(&own.pod.0);
        let group = self.selected_by(own, spread);
        let is_tolerated = |node: &ObservedNode| {
            !lost.takes_node(node) && node.repelling_taint(own.pod.field("tolerations")).is_none()
        };
        let counted = self.nodes.values().filter(|node| {
            (spread["nodeAffinityPolicy"] == "Ignore" || node.is_selected(&selection))
                && (counts_lost || is_tolerated(node))
        });
        let counted: BTreeSet<&str> = counted.filter_map(|node| node.label(key)).collect();
        let open = node_domains(nodes, key);
        let pods = self.count_pods(&group, key, |pod| !lost.takes_pod(pod));
        let pods_in = |domain: &&str| pods.get(*domain).copied().unwrap_or(0);
        let has_too_few = min_domains as usize > counted.len().max(1);
        let floor = if has_too_few {
            Some(0)
        } else {
            counted.difference(&open).map(pods_in).min()
        };
        let Some(floor) = floor.filter(|_| !group.is_empty()) else {
            return Vec::new();
        };
        let most = floor + u64::from(max_skew);
        let room: u64 = open.iter().map(|domain| most.saturating_sub(pods_in(domain))).sum();
        let rivals = group
            .iter()
            .filter(|other| other.name != own.name && other.may_move(lost));
        let rivals = rivals
            .flat_map(|other| &other.places)
            .filter(|pod| lost.takes_pod(pod))
            .count() as u64;
        let at = own.pod_path("topologySpreadConstraints");
        let fix = "set `nodeTaintsPolicy: Honor` and leave out `minDomains`";
        let reason = format!(
            "the hard topology spread constraint of {} limits the pods per `{key}` to {most}",
            own.name
        );
        vec![
            PodLimit {
                pods: room,
                need: Placement.lost(&at, &reason, fix),
            },
            PodLimit {
                pods: room.saturating_sub(rivals),
                need: Placement.unknown(&at, reason, fix),
            },
        ]
    }
}
