//! What decides where the pods of a service or a job can run, and whether Kubernetes replaces them.

use std::collections::BTreeMap;

use serde_json::Value;

use super::pod_volumes::{PodVolume, pod_volumes_in};
use super::running_pods::{RunningPods, may_lie_in};
use crate::blueprint::pod_fields::PodFields;
use crate::blueprint::raw::volume_claims::{VolumeAccess, VolumeScope};
use crate::blueprint::raw::{SpreadMode, WorkloadKind, placement_rules};
use crate::blueprint::service::DEFAULT_TOLERATION;
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Region, Service, names};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::kubernetes::node_selection::{NodeLabel, NodeSelection};
use crate::kubernetes::pod_group::SelectsOwnPods;
use crate::kubernetes::requests::quantity;
pub(crate) use crate::kubernetes::scheduling::PodDomain;
use crate::kubernetes::scheduling::{MemberSpread, PlacementRule, PlacementRules, RuleKind, Separation};
use crate::path;

const DOMAINS: [PodDomain; 2] = [PodDomain::Node, PodDomain::Zone];

/// The part of a region's nodes that the pods may use.
#[derive(Debug, Clone)]
pub(crate) struct NodeSubset {
    /// The field that narrows them.
    pub at: Path,
    /// The allowed zones, each with its allowed nodes if the blueprint counts them.
    pub zones: BTreeMap<String, Option<u64>>,
    /// The number of nodes that the pods name.
    pub named: Option<u64>,
    /// The field that would tell where these nodes are, if the blueprint does not.
    pub missing: Option<Path>,
}

/// A rule of the scheduler that may limit the pods on each node or in each zone.
#[derive(Debug, Clone)]
pub(crate) struct DomainRule {
    pub at: Path,
    pub domain: PodDomain,
    pub kind: DomainRuleKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DomainRuleKind {
    /// A required anti-affinity or a host port.
    Exclusive,
    /// A hard spread.
    Spread {
        skew: u64,
        min_domains: u64,
        counts_lost: bool,
    },
    /// A required affinity to other pods.
    Beside,
}

/// The pods of a workload in one region. The default is a Deployment that can run anywhere.
#[derive(Debug, Clone, Default)]
pub(crate) struct PodProfile {
    pub kind: WorkloadKind,
    pub volumes: Vec<PodVolume>,
    pub places: Option<RunningPods>,
    pub subset: Option<NodeSubset>,
    pub rules: Vec<DomainRule>,
    /// The field with a hard topology spread constraint whose key no node has.
    pub blocking_rule: Option<Path>,
    /// The spread over nodes and over zones that `spread` and the pod's own rules give together.
    separations: [Separation; 2],
    /// The time in `adopted.pod.tolerations`, which wins over `toleration`.
    pub toleration: Option<Duration>,
    pub tolerates_forever: bool,
    /// Whether it is a single pod without a controller.
    pub is_bare: bool,
    /// Whether it was imported from sources that show neither nodes nor pods.
    pub has_unseen_cluster: bool,
}

impl PodProfile {
    pub(crate) fn new(blueprint: &Blueprint, service: &Service, region: &Region) -> Self {
        let mut profile = Self {
            volumes: pod_volumes_in(blueprint, service, region),
            separations: DOMAINS.map(|domain| written_separation(service, domain)),
            ..Self::default()
        };
        if let Some(fields) = service.pod_fields(Some(region)) {
            profile.kind = fields.kind;
            profile.subset = selected_nodes(fields, region);
            let labels = pod_labels(blueprint, service, fields);
            let rules = placement_rules(fields.pod.0, &labels, &blueprint.namespace);
            profile.rules = domain_rules(fields, &rules);
            let constraints = path!["pod", "topologySpreadConstraints"];
            profile.blocking_rule = rules.blocking_rule().map(|_| fields.source(&constraints));
            profile.separations = DOMAINS.map(|domain| combined_separation(service, &rules, domain));
        }
        // A block cannot change the tolerations for a lost node.
        if let Some(rest) = &service.spec.adopted {
            profile.places = RunningPods::new(blueprint, service, region);
            let cluster = blueprint.spec.cluster.as_ref();
            profile.has_unseen_cluster = rest.places.is_none()
                && cluster.is_some_and(|cluster| cluster.zones_assumed && cluster.nodes.is_empty());
            profile.is_bare = service
                .unmanaged_object()
                .is_some_and(|object| object.starts_with("Pod/"));
            if let Some(tolerations) = rest.pod.field("tolerations").as_array() {
                profile.toleration = eviction_time(tolerations);
                profile.tolerates_forever = profile.toleration.is_none();
            }
        }
        profile
    }

    /// Whether the selectors allow a zone.
    pub(crate) fn selects(&self, zone: &str) -> bool {
        self.subset
            .as_ref()
            .is_none_or(|subset| subset.zones.contains_key(zone))
    }

    /// Whether pods may run in a zone, given their selectors and the zones of their volumes.
    pub(crate) fn may_use(&self, region: &Region, zone: &str) -> bool {
        let zonal = self
            .volumes
            .iter()
            .filter(|it| it.is_common() && it.worst_scope() <= VolumeScope::Zone);
        let mut homes = zonal.filter_map(|volume| volume.claim.zone.as_ref());
        let home = homes.find(|home| region.spec.zones.contains(home) && self.selects(home));
        self.selects(zone) && home.is_none_or(|home| home == zone)
    }

    /// Whether a zone may hold one of its pods, or a volume that all of them mount.
    pub(crate) fn may_occupy(&self, region: &Region, zone: &str) -> bool {
        let Some(places) = &self.places else {
            // A volume stays in its zone, even if no node there takes new pods.
            let lies_there = |volume: &PodVolume| volume.claim.zone.is_some() && volume.ties_pods_to(zone);
            return self.may_use(region, zone) || self.volumes.iter().any(lies_there);
        };
        places.pods.iter().any(|pod| may_lie_in(pod.zone.as_deref(), &[zone]))
            || self.volumes.iter().any(|volume| volume.ties_pods_to(zone))
    }

    pub(crate) fn usable_zones<'r>(&self, region: &'r Region) -> impl Iterator<Item = &'r str> {
        region
            .spec
            .zones
            .iter()
            .map(String::as_str)
            .filter(move |zone| self.may_use(region, zone))
    }

    /// The allowed nodes of a zone, if the blueprint counts them.
    pub(crate) fn counted_nodes(&self, zone: &str) -> Option<u64> {
        *self.subset.as_ref()?.zones.get(zone)?
    }

    /// The fewest allowed nodes that these zones have together, if that is known.
    pub(crate) fn nodes_in<'z>(&self, region: &Region, zones: impl Iterator<Item = &'z str>) -> Option<u64> {
        let zones = Vec::from_iter(zones);
        let counted: Option<u64> = zones.iter().map(|zone| self.counted_nodes(zone)).sum();
        if counted.is_some() {
            return counted;
        }

        // Named nodes may lie in any of the pods' zones, so only all of those zones together surely contain them.
        if let Some(named) = self.subset.as_ref().and_then(|subset| subset.named) {
            let has_all = self.usable_zones(region).all(|zone| zones.contains(&zone));
            return has_all.then_some(named);
        }

        // The other zones get the remainder first: of 7 nodes in 3 zones, one zone has at least 2, and two have 4.
        let nodes = u64::from(region.spec.nodes?.count);
        let count = zones.len() as u64;
        let all = (region.spec.zones.len() as u64).max(1);
        Some(count * (nodes / all) + (nodes % all).saturating_sub(all.saturating_sub(count)))
    }

    /// The smallest domain that may hold all pods, whatever their spread.
    pub(crate) fn common_domain(&self) -> Option<PodDomain> {
        let of_volumes = self
            .volumes
            .iter()
            .filter(|it| it.is_common() && !it.is_unlocated_share())
            .filter_map(|it| match it.worst_scope() {
                _ if it.access != VolumeAccess::Shared => Some(PodDomain::Node),
                VolumeScope::Node => Some(PodDomain::Node),
                VolumeScope::Zone => Some(PodDomain::Zone),
                VolumeScope::Region | VolumeScope::Global => None,
            });
        let beside = self
            .rules
            .iter()
            .filter(|rule| rule.kind == DomainRuleKind::Beside)
            .map(|rule| rule.domain);
        let unseen = self
            .subset
            .as_ref()
            .and_then(|subset| subset.missing.as_ref())
            .map(|_| PodDomain::Node);
        let floor = if self.is_exclusive(PodDomain::Node) {
            PodDomain::Zone
        } else {
            PodDomain::Node
        };
        let doubted = beside.chain(unseen).filter(|_| !self.is_exclusive(PodDomain::Zone));
        of_volumes.chain(doubted.map(|domain| domain.max(floor))).min()
    }

    /// Whether all pods may depend on one node or zone, because they run there or mount a volume that lies there.
    pub(crate) fn may_fail_together(&self) -> bool {
        self.common_domain().is_some() || self.volumes.iter().any(PodVolume::is_unlocated_share)
    }

    /// Whether no two pods share such a domain.
    pub(crate) fn is_exclusive(&self, domain: PodDomain) -> bool {
        self.rules
            .iter()
            .any(|rule| rule.kind == DomainRuleKind::Exclusive && rule.domain >= domain)
    }

    /// How far the pods are kept apart over such domains.
    pub(crate) fn separation(&self, domain: PodDomain) -> Separation {
        let [nodes, zones] = self.separations;
        match domain {
            _ if self.is_exclusive(domain) => Separation::even(MemberSpread::Required),
            PodDomain::Node => nodes,
            PodDomain::Zone => zones,
        }
    }

    /// Whether a volume may keep a pod in the zone in which it started.
    pub(crate) fn stays_in_zone(&self) -> bool {
        self.volumes
            .iter()
            .any(|it| !it.origin.is_local() && it.worst_scope() <= VolumeScope::Zone)
    }

    /// The reason why Kubernetes does not replace a pod of a lost node by itself.
    pub(crate) fn hold_reason(&self) -> Option<&'static str> {
        let is_claimed = || self.volumes.iter().any(|volume| volume.access == VolumeAccess::OnePod);
        match self.kind {
            WorkloadKind::StatefulSet => Some("a StatefulSet does not replace the pod of a lost node"),
            WorkloadKind::DaemonSet => Some("the pods of a DaemonSet do not move"),
            WorkloadKind::Deployment if self.is_bare => Some("no controller replaces a bare pod"),
            WorkloadKind::Deployment if self.tolerates_forever => Some("the pods tolerate a lost node forever"),
            WorkloadKind::Deployment => is_claimed().then_some("the lost pod keeps its ReadWriteOncePod PVC"),
        }
    }

    /// The pods that run if so many are wanted.
    pub(crate) fn running_pods(&self, region: &Region, wanted: u64) -> u64 {
        if let Some(places) = &self.places {
            return places.count();
        }
        let nodes = || self.nodes_in(region, self.usable_zones(region));
        let zones = || self.usable_zones(region).count() as u64;
        match self.kind {
            WorkloadKind::DaemonSet => nodes().unwrap_or_else(|| zones().max(wanted)),
            _ if self.is_exclusive(PodDomain::Zone) => wanted.min(zones()),
            _ if self.is_exclusive(PodDomain::Node) => wanted.min(nodes().unwrap_or(wanted)),
            WorkloadKind::Deployment | WorkloadKind::StatefulSet => wanted,
        }
    }
}

/// The time for which the first matching toleration keeps a pod on an unreachable node. `None` is forever.
pub(crate) fn eviction_time(tolerations: &[Value]) -> Option<Duration> {
    let matches = |toleration: &&Value| {
        let [key, effect] = ["key", "effect"].map(|key| toleration[key].as_str().unwrap_or_default());
        matches!(key, "" | "node.kubernetes.io/unreachable") && matches!(effect, "" | "NoExecute")
    };
    let Some(found) = tolerations.iter().find(matches) else {
        return Some(DEFAULT_TOLERATION);
    };
    let seconds = found["tolerationSeconds"].as_i64()?.max(0).unsigned_abs();
    Some(Duration::from_millis(seconds.saturating_mul(1000)))
}

/// Reports a `toleration` that the list of an adopted workload replaces.
pub(super) fn check_adopted_tolerations(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let check = |service: &Service| {
        let written = service.spec.toleration.filter(|time| *time != DEFAULT_TOLERATION)?;
        let rendered = eviction_time(service.spec.adopted.as_ref()?.pod.field("tolerations").as_array()?);
        let at = path!["services", service.name];
        let stay = rendered.map_or_else(|| "forever".to_owned(), |time| format!("for {time:#}"));
        let problem = Diagnostic::warning("BP647", Place::Key(at.key("toleration")), "`toleration` has no effect")
            .also(
                Place::Key(at.key("adopted").key("pod").key("tolerations")),
                "this list replaces hagen's tolerations",
            )
            .because(format!("the pods stay on a lost node {stay}, not for {written:#}"))
            .fix(
                "use `kubernetes` instead of `adopted`, or list the tolerations for `unreachable` and \
                 `not-ready` too",
            );
        (rendered != Some(written)).then_some(problem)
    };
    blueprint.services.iter().filter_map(check).collect()
}

/// The limits that ask for a device such as a GPU, which only some nodes have.
fn requested_device(fields: PodFields<'_>) -> Option<Path> {
    fields.containers().into_iter().find_map(|(container, at)| {
        let mut limits = container.field("resources")["limits"].as_object()?.iter();
        let has_device = limits.any(|(key, amount)| key.contains('/') && quantity(amount) > Some(0));
        has_device.then(|| at.key("resources").key("limits"))
    })
}

fn selected_nodes(fields: PodFields<'_>, region: &Region) -> Option<NodeSubset> {
    let selection = NodeSelection::from_pod(fields.pod.0);
    let counts_field = || fields.source(&path!["eligibleNodes"]);
    let all = || region.spec.zones.iter();
    let counted = |zone: &String| fields.eligible_nodes.get(zone).map(|count| u64::from(*count));
    let is_counted = all().any(|zone| counted(zone).is_some());
    let named = selection.listed_values(NodeLabel::Host).map(|hosts| hosts.len() as u64);
    let is_allowed = |zone: &&String| {
        // The pods run in the primary region, so the region and the nodes that they name are there.
        let is_selected = selection.allows(|condition| match condition.label() {
            NodeLabel::Zone => condition.accepts(Some(zone.as_str())),
            NodeLabel::Region => region.is_primary() || condition.accepts(Some(region.aws_region())),
            NodeLabel::Host => region.is_primary() || is_counted || named.is_none(),
            NodeLabel::Machine | NodeLabel::Other => true,
        });
        is_selected && (!is_counted || counted(zone).is_some_and(|count| count > 0))
    };
    let mut zones: BTreeMap<_, _> = all()
        .filter(is_allowed)
        .map(|zone| (zone.clone(), counted(zone)))
        .collect();
    let picks = selection.conditions().find(|condition| condition.picks_nodes());
    let device = requested_device(fields).filter(|_| !is_counted && picks.is_none());
    let mut missing = ((picks.is_some() || device.is_some()) && !is_counted).then(counts_field);
    if zones.is_empty() && region.is_primary() {
        zones = all().map(|zone| (zone.clone(), None)).collect();
        missing = Some(path!["regions", &region.name, "zones"]);
    }
    let narrowest = picks.or_else(|| selection.conditions().find(|it| it.label() != NodeLabel::Machine));
    let field = device.or_else(|| narrowest.map(|condition| path!["pod", condition.field]));
    let at = field.map_or_else(counts_field, |field| fields.source(&field));
    (is_counted || missing.is_some() || zones.len() < all().len()).then_some(NodeSubset {
        at,
        zones,
        named,
        missing,
    })
}

/// The labels by which an affinity can select the pods.
pub(crate) fn pod_labels(blueprint: &Blueprint, service: &Service, fields: PodFields<'_>) -> Value {
    let mut labels = serde_json::Map::new();
    if service.spec.adopted.is_none() {
        let own = [
            (names::NAME, &*service.name),
            (names::COMPONENT, "service"),
            (names::PART_OF, &blueprint.name),
        ];
        labels.extend(
            blueprint
                .spec
                .metadata
                .labels
                .iter()
                .map(|(key, value)| (key.to_string(), value.as_str().into())),
        );
        labels.extend(own.map(|(key, value)| (key.to_owned(), value.into())));
    }
    labels.extend(
        fields
            .pod_metadata
            .field("labels")
            .as_object()
            .cloned()
            .unwrap_or_default(),
    );
    labels.extend(
        service
            .spec
            .selector
            .iter()
            .map(|(key, value)| (key.to_string(), value.to_string().into())),
    );
    Value::Object(labels)
}

/// The effect of the topology spread constraint that hagen renders for `spread`.
const fn written_separation(service: &Service, domain: PodDomain) -> Separation {
    let mode = match domain {
        PodDomain::Node => service.spec.spread.node,
        PodDomain::Zone => service.spec.spread.zone,
    };
    Separation::even(match mode {
        SpreadMode::Hard => MemberSpread::Required,
        SpreadMode::Soft => MemberSpread::Preferred,
        SpreadMode::None => MemberSpread::Unconstrained,
    })
}

fn combined_separation(service: &Service, rules: &PlacementRules<'_, Value>, domain: PodDomain) -> Separation {
    let written = written_separation(service, domain);
    let own = rules.separation(domain);
    let has_own_constraints = rules.0.iter().any(PlacementRule::is_spread);
    if !has_own_constraints {
        return written.or_better(own);
    }
    // The constraints of an adopted pod replace those for `spread`, so `spread` can only rule them out. An import does
    // that for a constraint that counts the pods of other workloads too.
    if written.is_counted() { own } else { Separation::NONE }
}

fn domain_rules(fields: PodFields<'_>, written: &PlacementRules<'_, Value>) -> Vec<DomainRule> {
    let mut rules = Vec::new();
    let mut add = |field: Path, domain, kind| {
        rules.push(DomainRule {
            at: fields.source(&field),
            domain,
            kind,
        })
    };

    for domain in DOMAINS {
        let is_exclusive = |rule: &PlacementRule<'_, Value>| rule.is_exclusive() && rule.domain() == Some(domain);
        if written.0.iter().any(is_exclusive) {
            let field = path!["pod", "affinity", "podAntiAffinity"];
            add(field, domain, DomainRuleKind::Exclusive);
        }
    }

    let is_on_host = |port: &Value| port["hostPort"].as_u64() > Some(0) || *fields.pod.field("hostNetwork") == true;
    if fields.kind == WorkloadKind::DaemonSet {
        add(path!["kind"], PodDomain::Node, DomainRuleKind::Exclusive);
    } else if let Some((_, at)) = fields
        .containers()
        .iter()
        .find(|(it, _)| it.list("ports").iter().any(is_on_host))
    {
        add(at.key("ports"), PodDomain::Node, DomainRuleKind::Exclusive);
    }

    for (_, domain) in written.attractions() {
        add(path!["pod", "affinity", "podAffinity"], domain, DomainRuleKind::Beside);
    }

    // A constraint that counts none of the pods holds none of them back either.
    let limiting = written.0.iter().filter(|rule| rule.selects != SelectsOwnPods::No);
    for rule in limiting.filter(|rule| rule.is_required) {
        if let RuleKind::Spread {
            max_skew,
            min_domains,
            counts_lost,
        } = rule.kind
            && let Some(domain) = rule.domain()
        {
            let kind = DomainRuleKind::Spread {
                skew: max_skew.into(),
                min_domains: min_domains.into(),
                counts_lost,
            };
            add(path!["pod", "topologySpreadConstraints"], domain, kind);
        }
    }
    rules
}
