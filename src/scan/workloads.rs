//! Reads workloads: their pod counts, their autoscalers and the selectors that match their pods.
//!
//! A value that cannot be read from the manifest is `None`, and no rule uses it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::objects::{
    Object, all_objects, list_at, may_share_namespace, node_at, number_at_or, objects_of_kind, string_map, text_at,
    whole_number,
};
use super::patches::{Patches, patched_scalers};
use super::replica_ranges::{ScalerRange, largest_range};
use super::scalers::Scaler;
use super::selector::Selector;
use crate::diagnostics::Place;
use crate::document::Node;
pub(crate) use crate::kubernetes::node_selection::is_zone;
use crate::kubernetes::pod_group::{PodGroup, SelectsOwnPods};
use crate::kubernetes::scheduling::{PlacementRule, PodDomain, RuleKind, SchedulingFields};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::FileSet;
use crate::scan::build_membership::Places;
use crate::scan::kustomize::Kustomize;

/// The assumed number of zones; the files do not show the real one.
pub(crate) const ZONES: i64 = 3;

/// The further kinds that the rules on workloads judge, by API group and kind.
pub(crate) const KINDS: &[(&str, &str)] = &[
    ("", "ResourceQuota"),
    ("argoproj.io", "Rollout"),
    ("autoscaling.k8s.io", "VerticalPodAutoscaler"),
    ("karpenter.sh", "NodePool"),
    ("keda.sh", "ScaledObject"),
];

/// The pods that an update may add, and those that it may stop, at one time.
pub(crate) struct UpdateStep {
    pub surge: i64,
    pub unavailable: i64,
}

/// A Deployment, StatefulSet, DaemonSet or Argo Rollout. The template of a Rollout may be that of a Deployment.
pub(crate) struct ManifestWorkload<'a> {
    pub object: Object<'a>,
    pub template: &'a Node,
    /// The labels of its pods.
    pub labels: BTreeMap<&'a str, &'a str>,
    pub scaler: Option<Scaler<'a>>,
    /// Whether a patch among the files, of itself or of its autoscaler, writes how many pods it has.
    resized: bool,
    /// The result of those patches in the largest build.
    patched_range: Option<ScalerRange>,
}

/// A number of pods, and where it is written.
pub(crate) struct ManifestReplicas {
    pub count: i64,
    /// The place of the count, or of the workload for the default.
    pub place: Place,
    /// The diagnostic label for `place`.
    pub label: &'static str,
}

/// A cluster's complete workloads and their patches, parsed once for all rules.
pub(crate) struct Workloads<'a> {
    pub(crate) all: Vec<ManifestWorkload<'a>>,
    /// Includes ReplicaSets and bare Pods, each with its pod template.
    pub(crate) long_running: Vec<(Object<'a>, &'a Node)>,
    pub(crate) patches: Patches<'a>,
    /// The autoscalers, by the kind and name of their target.
    scaled: BTreeMap<(&'a str, &'a str), Vec<Scaler<'a>>>,
}

impl<'a> Workloads<'a> {
    /// Collects the workloads of a file set.
    pub(crate) fn read(files: &'a FileSet, places: Arc<Places>) -> Self {
        let mut scaled: BTreeMap<(&str, &str), Vec<Scaler<'_>>> = BTreeMap::new();
        for scaler in Scaler::find_all(files) {
            scaled.entry((scaler.kind, scaler.name)).or_default().push(scaler);
        }
        let whole = PatchDetector::from_files(files);
        let patches = Patches::from_files(files, Arc::clone(&places), |object| whole.is_complete(object));
        let scalers = patched_scalers(files);
        let kinds = ["Deployment", "StatefulSet", "DaemonSet", "Rollout", "ReplicaSet", "Pod"];
        let objects = kinds.into_iter().flat_map(|kind| objects_of_kind(files, kind));
        let lasting: Vec<_> = objects
            .filter(|own| whole.is_complete(*own))
            .filter_map(|own| Some((own, own.template()?)))
            .collect();
        let mut all = Vec::new();
        for (object, template) in resolve_owners(files, &places, &lasting) {
            let kind = object.kind();
            let known = scaled
                .get(&(kind, object.name()))
                .map(Vec::as_slice)
                .unwrap_or_default();
            let apart = |scaler: &Scaler<'_>| places.are_apart(scaler.object.node.span.file, object.node.span.file);
            let rivals = known
                .iter()
                .filter(|scaler| may_share_namespace(scaler.object, object) && !apart(scaler));
            let rivals: Vec<Scaler<'_>> = rivals.copied().collect();
            // The lowest minimum counts, whichever file comes first.
            let scaler = rivals
                .iter()
                .min_by_key(|scaler| scaler.min_replicas().map_or(i64::MAX, |least| least.0))
                .copied();
            let patched = scaler.is_some_and(|s| scalers.contains(&(s.object.kind(), s.object.name())));
            let resized = patched || patches.may_write(object, &["replicas"]);
            let labels = string_map(node_at(template, &["metadata", "labels"]));
            let patched_range = resized
                .then(|| largest_range(&patches, &places, object, &rivals))
                .flatten();
            all.push(ManifestWorkload {
                object,
                template,
                labels,
                scaler,
                resized,
                patched_range,
            });
        }
        Self {
            all,
            long_running: lasting,
            patches,
            scaled,
        }
    }

    /// The autoscalers that name a workload, in whatever namespace or build.
    pub(crate) fn scalers_of<'s>(&'s self, workload: &ManifestWorkload<'s>) -> &'s [Scaler<'s>] {
        let scaled: &BTreeMap<(&str, &str), Vec<Scaler<'_>>> = &self.scaled;
        scaled
            .get(&(workload.object.kind(), workload.object.name()))
            .map(Vec::as_slice)
            .unwrap_or_default()
    }

    /// Whether a JSON patch among the files replaces the API version of an object.
    pub(crate) fn has_patched_version(&self, object: Object<'_>) -> bool {
        self.patches.replaces_version(object)
    }
}

/// Pairs each template with the workloads that run it. A Rollout takes over the Deployment in its `workloadRef`.
fn resolve_owners<'a>(
    files: &'a FileSet,
    places: &Places,
    written: &[(Object<'a>, &'a Node)],
) -> Vec<(Object<'a>, &'a Node)> {
    let reference = |rollout: Object<'a>, key| text_at(rollout.node, &["spec", "workloadRef", key]);
    let mut rollouts = BTreeMap::<_, Vec<Object<'a>>>::new();
    for rollout in objects_of_kind(files, "Rollout").filter(|own| own.is_rollout()) {
        rollouts.entry(reference(rollout, "name")).or_default().push(rollout);
    }
    let mut owners = Vec::new();
    for &(object, template) in written
        .iter()
        .filter(|(own, _)| !matches!(own.kind(), "ReplicaSet" | "Pod"))
    {
        let rollout = rollouts
            .get(&Some(object.name()))
            .into_iter()
            .flatten()
            .copied()
            .find(|own| {
                object.kind() == "Deployment"
                    && may_share_namespace(*own, object)
                    && !places.are_apart(own.node.span.file, template.span.file)
            });
        let has_pods = number_at_or(object.node, &["spec", "replicas"], 0) != Some(0);
        if rollout.is_none_or(|own| has_pods && matches!(reference(own, "scaleDown"), None | Some("never"))) {
            owners.push((object, template));
        }
        owners.extend(rollout.map(|own| (own, template)));
    }
    owners
}

/// Distinguishes complete objects from patches.
struct PatchDetector<'a> {
    selecting: BTreeSet<(&'a str, &'a str)>,
    /// The files that Kustomizations name as patches.
    patching: BTreeSet<u32>,
}

impl<'a> PatchDetector<'a> {
    fn from_files(files: &'a FileSet) -> Self {
        let selecting = all_objects(files).filter(|object| node_at(object.node, &["spec", "selector"]).is_some());
        let selecting = selecting.map(|object| (object.kind(), object.name())).collect();
        Self {
            selecting,
            patching: Kustomize::from_files(files).all_patch_files(),
        }
    }

    /// An object is complete if a container has an image. One without a selector is still a patch if a namesake has one
    /// or a Kustomization lists its file as a patch. A Rollout with a `workloadRef` needs neither.
    fn is_complete(&self, object: Object<'a>) -> bool {
        let imaged = object
            .template()
            .is_some_and(|template| containers(template).any(|c| c.get("image").is_some()));
        let patched = object.kind() != "Pod"
            && node_at(object.node, &["spec", "selector"]).is_none()
            && (self.selecting.contains(&(object.kind(), object.name()))
                || self.patching.contains(&object.node.span.file));
        imaged && !patched || node_at(object.node, &["spec", "workloadRef", "name"]).is_some()
    }
}

/// The containers of a pod template that run as long as the pod.
pub(crate) fn containers(template: &Node) -> impl Iterator<Item = &Node> {
    list_at(template, &["spec", "containers"])
}

pub(crate) fn object_label(object: Object<'_>) -> String {
    // A name such as `{name}` is a placeholder, which YAML reads as a map.
    if object.name().is_empty() {
        "(no name)".to_owned()
    } else {
        object.name().escape_debug().to_string()
    }
}

/// The name of a container as messages show it: that of its object, and its own where it is another.
pub(crate) fn container_label(object: Object<'_>, container: &Node) -> String {
    match text_at(container, &["name"]).filter(|name| *name != object.name()) {
        Some(name) => format!("{}/{}", object_label(object), name.escape_debug()),
        None => object_label(object),
    }
}

/// A value that is a number or a percentage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum IntOrPercent {
    /// `2`
    Count(i64),
    /// `50%`
    Percent(i64),
}

impl IntOrPercent {
    pub(crate) fn parse(node: &Node) -> Option<Self> {
        let text = &*node.scalar()?.text;
        match text.strip_suffix('%') {
            None => whole_number(node).map(Self::Count),
            Some(digits) => digits
                .parse::<i32>()
                .ok()
                .filter(|n| *n >= 0)
                .map(|n| Self::Percent(n.into())),
        }
    }

    /// Resolves against a total, rounding down.
    pub(crate) fn floor_of(self, total: i64) -> i64 {
        match self {
            Self::Count(count) => count,
            Self::Percent(percent) => total.saturating_mul(percent) / 100,
        }
    }

    /// Resolves against a total, rounding up.
    pub(crate) fn ceil_of(self, total: i64) -> i64 {
        match self {
            Self::Count(count) => count,
            Self::Percent(percent) => total.saturating_mul(percent).saturating_add(99) / 100,
        }
    }
}

impl<'a> ManifestWorkload<'a> {
    /// Whether ReplicaSets run its pods, so that each can be replaced on any node.
    pub(crate) fn uses_replica_sets(&self) -> bool {
        matches!(self.object.kind(), "Deployment" | "Rollout")
    }

    /// The label that tells the pods of two revisions apart.
    pub(crate) fn revision_label(&self) -> &'static str {
        if self.object.is_rollout() {
            "rollouts-pod-template-hash"
        } else {
            "pod-template-hash"
        }
    }

    /// `maxSurge` or `maxUnavailable`, if it is written.
    pub(crate) fn update_field(&self, key: &str) -> Option<&'a Node> {
        let strategy = if self.object.is_rollout() {
            "canary"
        } else {
            "rollingUpdate"
        };
        node_at(self.object.node, &["spec", "strategy", strategy, key]).filter(|node| !node.is_null())
    }

    /// The step of an update with this many pods; `None` without ReplicaSets.
    pub(crate) fn update_step(&self, pods: i64) -> Option<UpdateStep> {
        let spec = self.object.node.get("spec").filter(|_| self.uses_replica_sets())?;
        // These Rollouts keep all old pods until the traffic has moved.
        if node_at(spec, &["strategy", "blueGreen"])
            .or(node_at(spec, &["strategy", "canary", "trafficRouting"]))
            .is_some()
        {
            return Some(UpdateStep {
                surge: pods,
                unavailable: 0,
            });
        }
        let share = |key| {
            self.update_field(key)
                .map_or(Some(IntOrPercent::Percent(25)), IntOrPercent::parse)
        };
        match text_at(spec, &["strategy", "type"]) {
            Some("Recreate") => Some(UpdateStep {
                surge: 0,
                unavailable: pods,
            }),
            None | Some("RollingUpdate") => Some(UpdateStep {
                surge: share("maxSurge")?.ceil_of(pods),
                unavailable: share("maxUnavailable")?.floor_of(pods),
            }),
            Some(_) => None,
        }
    }

    /// False for a DaemonSet, which runs one pod per node.
    pub(crate) fn has_replica_count(&self) -> bool {
        self.object.kind() != "DaemonSet"
    }

    /// Whether each of its pods has a volume of its own, which may bind it to a zone.
    pub(crate) fn has_own_volumes(&self) -> bool {
        list_at(self.object.node, &["spec", "volumeClaimTemplates"])
            .next()
            .is_some()
    }

    /// `spec.replicas`, or 1 by default; `None` if a patch may change it.
    fn declared_replicas(&self) -> Option<ManifestReplicas> {
        if self.resized {
            return None;
        }
        let path = ["spec", "replicas"];
        let count = number_at_or(self.object.node, &path, 1).filter(|_| self.has_replica_count())?;
        let written = node_at(self.object.node, &path).filter(|node| !node.is_null());
        let place = written.map_or_else(|| self.object.place(), |node| Place::Span(node.span));
        let label = if written.is_some() {
            "the replica count"
        } else {
            "one replica by default"
        };
        Some(ManifestReplicas { count, place, label })
    }

    /// The pods that always run. Zero replicas are switched off, whatever would scale them.
    pub(crate) fn min_replicas(&self) -> Option<ManifestReplicas> {
        if let Some([(count, place), _]) = self.patched_range.clone().filter(|_| self.has_replica_count()) {
            return Some(ManifestReplicas {
                count,
                place,
                label: "the minimum in the largest overlay",
            });
        }
        let declared = self.declared_replicas()?;
        match self.scaler {
            Some(scaler) if declared.count > 0 => {
                let (count, place) = scaler.min_replicas()?;
                Some(ManifestReplicas {
                    count,
                    place,
                    label: "the autoscaler's minimum",
                })
            }
            _ => Some(declared),
        }
    }

    /// The pods that may run.
    pub(crate) fn max_replicas(&self) -> Option<ManifestReplicas> {
        if let Some([_, (count, place)]) = self.patched_range.clone().filter(|_| self.has_replica_count()) {
            return Some(ManifestReplicas {
                count,
                place,
                label: "the maximum in the largest overlay",
            });
        }
        let declared = self.declared_replicas()?;
        match self.scaler {
            Some(scaler) if declared.count > 0 => {
                let (count, place) = scaler.max_replicas()?;
                Some(ManifestReplicas {
                    count,
                    place,
                    label: "the autoscaler's maximum",
                })
            }
            _ => Some(declared),
        }
    }

    /// Whether it is scaled to zero. KEDA can scale a workload up from there, so one with an autoscaler does not count.
    pub(crate) fn is_stopped(&self) -> bool {
        self.scaler.is_none() && self.max_replicas().is_some_and(|most| most.count == 0)
    }

    /// Its affinities and topology spread constraints.
    pub(crate) fn placement_rules(&self) -> Vec<PlacementRule<'a, Node>> {
        let namespace = text_at(self.object.node, &["metadata", "namespace"]);
        let pods = PodGroup::from_template(self.template.at("metadata.labels")).in_namespace(namespace);
        let mut rules = SchedulingFields::from_pod(self.template.child("spec")).rules(&pods).0;

        // A template without labels is invalid. A rule that names the workload is meant for its pods all the same.
        for rule in rules.iter_mut().filter(|_| self.labels.is_empty()) {
            if self.is_named_by(rule.written.child("labelSelector")) {
                rule.selects = SelectsOwnPods::Yes;
            }
        }
        rules
    }

    /// Its anti-affinities and topology spread constraints, whichever pods they select.
    pub(crate) fn separating_rules(&self) -> impl Iterator<Item = PlacementRule<'a, Node>> + use<'a> {
        let rules = self.placement_rules().into_iter();
        rules.filter(|rule| rule.kind != RuleKind::Affinity)
    }

    /// The topology spread constraints that count its own pods.
    pub(crate) fn own_spread_constraints(&self) -> impl Iterator<Item = &'a Node> + use<'a> {
        self.separating_rules()
            .filter(|rule| rule.is_spread() && rule.selects_own_pods())
            .map(|rule| rule.written)
    }

    /// Whether a selector picks its pods.
    pub(crate) fn is_selected_by(&self, selector: &Node) -> bool {
        Selector::Labels(selector).matches(&self.labels)
    }

    /// Whether a value of a selector is the name of the workload.
    pub(crate) fn is_named_by(&self, selector: &Node) -> bool {
        let name = self.object.name();
        let among = |expression: &Node| {
            text_at(expression, &["operator"]) == Some("In")
                && list_at(expression, &["values"]).any(|v| v.scalar().is_some_and(|v| &*v.text == name))
        };
        !name.is_empty()
            && (string_map(selector.get("matchLabels"))
                .values()
                .any(|value| *value == name)
                || list_at(selector, &["matchExpressions"]).any(among))
    }

    /// The required term by which each of its pods needs a zone of its own.
    pub(crate) fn zone_term(&self) -> Option<&'a Node> {
        self.separating_rules()
            .find(|rule| rule.is_exclusive() && rule.domain() == Some(PodDomain::Zone))
            .map(|rule| rule.written)
    }
}

impl ManifestWorkload<'_> {
    /// Whether no container has a probe or resources: finer advice on staying up comes too early there.
    pub(crate) fn is_bare(&self) -> bool {
        const CARE: [&str; 4] = ["livenessProbe", "readinessProbe", "resources", "startupProbe"];
        let mut written = containers(self.template)
            .flat_map(|container| CARE.map(|key| container.get(key)))
            .flatten();
        written.all(|node| node.map().unwrap_or_default().is_empty())
    }
}
