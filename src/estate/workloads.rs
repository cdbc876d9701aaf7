//! Reads workloads: their pod counts, their autoscalers and the selectors that match their pods.
//!
//! A value that cannot be read from the manifest is `None`, and no rule uses it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::objects::{Object, at, list_at, may_share, number, objects, of_kind, text_at, texts, whole_number};
use super::patches::{Patches, patched_scalers};
use super::scalers::Scaler;
use super::selector::Selector;
use crate::diagnostics::Place;
use crate::document::Node;
use crate::estate::Estate;
use crate::estate::kustomize::Kustomize;
use crate::estate::places::Places;

/// So many zones a region commonly has. How many the cluster has is not in these files.
pub(crate) const ZONES: i64 = 3;

/// A Deployment, StatefulSet or DaemonSet.
pub(crate) struct Workload<'a> {
    /// All of it.
    pub object: Object<'a>,
    /// Its pod template.
    pub template: &'a Node,
    /// The labels of its pods.
    pub labels: BTreeMap<&'a str, &'a str>,
    /// What scales it.
    pub scaler: Option<Scaler<'a>>,
    /// Whether a patch among the files, of itself or of its autoscaler, writes how many pods it has.
    resized: bool,
}

/// A number of pods, and where it is written.
pub(crate) struct Replicas {
    /// The number.
    pub count: i64,
    /// Where it is written; the workload where it is a default.
    pub place: Place,
    /// What is said of it there.
    pub what: &'static str,
}

/// What is written as a whole among the files of a cluster, and the patches of it. Read once, for all rules.
pub struct Workloads<'a> {
    pub(crate) all: Vec<Workload<'a>>,
    /// What runs on and on, with its pod template.
    pub(crate) lasting: Vec<(Object<'a>, &'a Node)>,
    pub(crate) patches: Patches<'a>,
    /// The autoscalers, by the kind and name of their target.
    scaled: BTreeMap<(&'a str, &'a str), Vec<Scaler<'a>>>,
}

impl<'a> Workloads<'a> {
    /// Those of these files.
    pub fn read(estate: &'a Estate, places: Arc<Places>) -> Self {
        let mut scaled: BTreeMap<(&str, &str), Vec<Scaler<'_>>> = BTreeMap::new();
        for scaler in Scaler::all(estate) {
            scaled.entry((scaler.kind, scaler.name)).or_default().push(scaler);
        }
        let whole = Whole::of(estate);
        let patches = Patches::of(estate, Arc::clone(&places), |object| whole.has(object));
        let scalers = patched_scalers(estate);
        let (mut all, mut lasting) = (Vec::new(), Vec::new());
        for kind in ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Pod"] {
            let applied = |object: &Object<'_>| !places.is_input(object.node.span.file) && whole.has(*object);
            for object in of_kind(estate, kind).filter(applied) {
                let Some(template) = object.template() else { continue };
                lasting.push((object, template));
                if matches!(kind, "ReplicaSet" | "Pod") {
                    continue;
                }
                let known = scaled.get(&(kind, object.name())).map(Vec::as_slice).unwrap_or_default();
                let apart = |scaler: &Scaler<'_>| places.are_apart(scaler.object.node.span.file, object.node.span.file);
                let scaler = known.iter().find(|scaler| may_share(scaler.object, object) && !apart(scaler)).copied();
                let patched = scaler.is_some_and(|s| scalers.contains(&(s.object.kind(), s.object.name())));
                let resized = patched || patches.may_write(object, &["replicas"]);
                let labels = texts(at(template, &["metadata", "labels"]));
                all.push(Workload { object, template, labels, scaler, resized });
            }
        }
        Self { all, lasting, patches, scaled }
    }

    /// The autoscalers that name a workload, in whatever namespace or build.
    pub(crate) fn scalers_of<'s>(&'s self, workload: &Workload<'s>) -> &'s [Scaler<'s>] {
        let scaled: &BTreeMap<(&str, &str), Vec<Scaler<'_>>> = &self.scaled;
        scaled.get(&(workload.object.kind(), workload.object.name())).map(Vec::as_slice).unwrap_or_default()
    }

    /// Whether a JSON patch among the files replaces the API version of an object.
    pub(crate) fn has_patched_version(&self, object: Object<'_>) -> bool {
        self.patches.replaces_version(object)
    }
}

/// Which objects are written as a whole.
struct Whole<'a> {
    selecting: BTreeSet<(&'a str, &'a str)>,
    /// The files that Kustomizations name as patches.
    patching: BTreeSet<u32>,
}

impl<'a> Whole<'a> {
    /// Those of these files.
    fn of(estate: &'a Estate) -> Self {
        let selecting = objects(estate).filter(|object| at(object.node, &["spec", "selector"]).is_some());
        let selecting = selecting.map(|object| (object.kind(), object.name())).collect();
        Self { selecting, patching: Kustomize::of(estate).patching() }
    }

    /// Whether an object is whole: a container has an image, and where it lacks a selector, none stands in another object of the
    /// same kind and name, and no Kustomization calls its file a patch.
    fn has(&self, object: Object<'a>) -> bool {
        let imaged = object.template().is_some_and(|template| containers(template).any(|c| c.get("image").is_some()));
        let patched = object.kind() != "Pod"
            && at(object.node, &["spec", "selector"]).is_none()
            && (self.selecting.contains(&(object.kind(), object.name()))
                || self.patching.contains(&object.node.span.file));
        imaged && !patched
    }
}

/// The containers of a pod template that run as long as the pod.
pub(crate) fn containers(template: &Node) -> impl Iterator<Item = &Node> {
    list_at(template, &["spec", "containers"])
}

/// The name of an object as messages show it.
pub(crate) fn shown(object: Object<'_>) -> String {
    // A name such as `{name}` is a placeholder, which YAML reads as a map.
    if object.name().is_empty() { "(no name)".to_owned() } else { object.name().escape_debug().to_string() }
}

/// The name of a container as messages show it: that of its object, and its own where it is another.
pub(crate) fn shown_container(object: Object<'_>, container: &Node) -> String {
    match text_at(container, &["name"]).filter(|name| *name != object.name()) {
        Some(name) => format!("{}/{}", shown(object), name.escape_debug()),
        None => shown(object),
    }
}

/// A value that is a number or a percentage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Share {
    /// `2`
    Count(i64),
    /// `50%`
    Percent(i64),
}

impl Share {
    /// Reads one.
    pub fn of(node: &Node) -> Option<Self> {
        let text = &*node.scalar()?.text;
        match text.strip_suffix('%') {
            None => whole_number(node).map(Self::Count),
            Some(digits) => digits.parse::<i32>().ok().filter(|n| *n >= 0).map(|n| Self::Percent(n.into())),
        }
    }

    /// What it is at the end of a path; a default where nothing is written.
    pub fn at(node: &Node, path: &[&str], default: Self) -> Option<Self> {
        match at(node, path).filter(|node| !node.is_null()) {
            None => Some(default),
            Some(node) => Self::of(node),
        }
    }

    /// So many of a total, rounded down.
    pub fn down(self, total: i64) -> i64 {
        match self {
            Self::Count(count) => count,
            Self::Percent(percent) => total.saturating_mul(percent) / 100,
        }
    }

    /// So many of a total, rounded up.
    pub fn up(self, total: i64) -> i64 {
        match self {
            Self::Count(count) => count,
            Self::Percent(percent) => total.saturating_mul(percent).saturating_add(99) / 100,
        }
    }
}

impl<'a> Workload<'a> {
    /// Whether it says itself how many pods it has: a DaemonSet has one a node.
    pub fn is_counted(&self) -> bool {
        self.object.kind() != "DaemonSet"
    }

    /// Whether each of its pods has a volume of its own, which may bind it to a zone.
    pub fn has_own_volumes(&self) -> bool {
        list_at(self.object.node, &["spec", "volumeClaimTemplates"]).next().is_some()
    }

    /// What `spec.replicas` says, or the default of 1; nothing where a patch says something else.
    fn asked(&self) -> Option<Replicas> {
        if self.resized {
            return None;
        }
        let path = ["spec", "replicas"];
        let count = number(self.object.node, &path, 1).filter(|_| self.is_counted())?;
        let written = at(self.object.node, &path).filter(|node| !node.is_null());
        let place = written.map_or_else(|| self.object.place(), |node| Place::Span(node.span));
        let what = if written.is_some() { "the replica count" } else { "one replica by default" };
        Some(Replicas { count, place, what })
    }

    /// The pods that always run. Zero replicas are switched off, whatever would scale them.
    pub fn least(&self) -> Option<Replicas> {
        let asked = self.asked()?;
        match self.scaler {
            Some(scaler) if asked.count > 0 => {
                let (count, place) = scaler.least()?;
                Some(Replicas { count, place, what: "the autoscaler's minimum" })
            }
            _ => Some(asked),
        }
    }

    /// The pods that may run.
    pub fn most(&self) -> Option<Replicas> {
        let asked = self.asked()?;
        match self.scaler {
            Some(scaler) if asked.count > 0 => {
                let (count, place) = scaler.most()?;
                Some(Replicas { count, place, what: "the autoscaler's maximum" })
            }
            _ => Some(asked),
        }
    }

    /// Whether it is scaled to zero. KEDA can scale a workload up from there, so one with an autoscaler does not count.
    pub fn is_stopped(&self) -> bool {
        self.scaler.is_none() && self.most().is_some_and(|most| most.count == 0)
    }

    /// The required terms of its pod anti-affinity.
    pub fn required(&self) -> impl Iterator<Item = &'a Node> {
        let path = ["spec", "affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution"];
        list_at(self.template, &path)
    }

    /// The preferred terms of its pod anti-affinity.
    pub fn preferred(&self) -> impl Iterator<Item = &'a Node> {
        let path = ["spec", "affinity", "podAntiAffinity", "preferredDuringSchedulingIgnoredDuringExecution"];
        list_at(self.template, &path).filter_map(|term| term.get("podAffinityTerm"))
    }

    /// Its topology spread constraints.
    pub fn spread(&self) -> impl Iterator<Item = &'a Node> {
        list_at(self.template, &["spec", "topologySpreadConstraints"])
    }

    /// Whether a selector picks its pods.
    pub fn picked(&self, selector: &Node) -> bool {
        Selector::Labels(selector).picks(&self.labels)
    }

    /// Whether a term or a constraint is about its own pods: its selector picks them; or the template has no labels at all,
    /// so that the API server takes none of it, and the selector names the workload.
    pub fn is_own(&self, term: &Node) -> bool {
        let Some(selector) = term.get("labelSelector") else { return false };
        let elsewhere = list_at(term, &["namespaces"]).next().is_some()
            && !list_at(term, &["namespaces"])
                .any(|name| name.scalar().is_some_and(|name| &*name.text == self.object.namespace()));
        !elsewhere && if self.labels.is_empty() { self.is_named(selector) } else { self.picked(selector) }
    }

    /// Whether a value of a selector is the name of the workload.
    pub fn is_named(&self, selector: &Node) -> bool {
        let name = self.object.name();
        let among = |expression: &Node| {
            text_at(expression, &["operator"]) == Some("In")
                && list_at(expression, &["values"]).any(|v| v.scalar().is_some_and(|v| &*v.text == name))
        };
        !name.is_empty()
            && (texts(selector.get("matchLabels")).values().any(|value| *value == name)
                || list_at(selector, &["matchExpressions"]).any(among))
    }

    /// The required term by which each of its pods needs a zone of its own.
    pub fn zone_term(&self) -> Option<&'a Node> {
        self.required().find(|term| text_at(term, &["topologyKey"]).is_some_and(is_zone) && self.is_own(term))
    }
}

/// Whether a topology key is that of zones.
pub(crate) fn is_zone(key: &str) -> bool {
    key.ends_with("/zone")
}

impl Workload<'_> {
    /// Whether no container has a probe or resources: finer advice on staying up comes too early there.
    pub(crate) fn is_bare(&self) -> bool {
        const CARE: [&str; 4] = ["livenessProbe", "readinessProbe", "resources", "startupProbe"];
        let mut written = containers(self.template).flat_map(|container| CARE.map(|key| container.get(key))).flatten();
        written.all(|node| node.map().unwrap_or_default().is_empty())
    }
}
