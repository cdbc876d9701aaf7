//! Resolves references between objects: a namespace's pods, selectors, Services and ports.
//!
//! Files seldom show a whole cluster, so an answer may also be "unknown".

use std::collections::{BTreeMap, BTreeSet};

use super::FileSet;
use super::build_membership::Places;
use super::kustomize::{Kustomize, label_maps};
use super::names::ObjectNames;
use super::objects::{Object, all_objects, int_at, list_at, list_items, node_at, objects_of_kind, string_map, text_at};
use super::selector::{ByLabel, Requirement, Test};
use crate::document::Node;

pub(crate) use super::selector::Selector;

/// System namespaces, whose pods are not in users' files.
const MANAGED: [&str; 5] = [
    "calico-system",
    "kube-node-lease",
    "kube-public",
    "kube-system",
    "tigera-operator",
];
/// Prefixes of further system namespaces.
const MANAGED_PREFIXES: [&str; 5] = ["aks-", "amazon-", "gke-", "gmp-", "openshift-"];

/// A key and its value; `None` stands for any value.
type LaterLabel<'a> = (&'a str, Option<&'a str>);

/// Pods that are started from one template.
pub(crate) struct Pods<'a> {
    /// The owning workload.
    pub object: Object<'a>,
    /// Their template.
    pub template: &'a Node,
    /// The labels of the template.
    pub labels: BTreeMap<&'a str, &'a str>,
    /// The labels that they get from Kustomize or a placeholder.
    later_labels: Vec<LaterLabel<'a>>,
}

impl<'a> Pods<'a> {
    /// Their containers.
    pub(crate) fn containers(&self) -> impl Iterator<Item = &'a Node> + use<'a> {
        list_at(self.template, &["spec", "containers"])
    }

    /// Their containers, with init containers and sidecars.
    pub(crate) fn all_containers(&self) -> impl Iterator<Item = &'a Node> + use<'a> {
        self.containers()
            .chain(list_at(self.template, &["spec", "initContainers"]))
    }

    /// Whether they may meet a condition once they have all their labels.
    pub(crate) fn may_meet(&self, condition: &Requirement<'_>) -> bool {
        let mut later = self.later_labels.iter().filter(|(key, _)| *key == condition.key);
        condition.matches(&self.labels)
            || later.any(|(key, value)| value.is_none_or(|value| condition.matches(&BTreeMap::from([(*key, value)]))))
    }

    /// The ports that their containers name, sidecars included: name, number.
    pub(crate) fn ports(&self) -> Vec<(&'a str, i64)> {
        let ports = self
            .all_containers()
            .flat_map(|container| list_at(container, &["ports"]));
        ports
            .filter_map(|port| {
                Some((
                    text_at(port, &["name"]).unwrap_or_default(),
                    int_at(port, &["containerPort"])?,
                ))
            })
            .collect()
    }

    /// The number of a port that is given as a number or by its name.
    pub(crate) fn port_number(&self, text: &str) -> Option<i64> {
        text.parse().ok().or_else(|| {
            self.ports()
                .into_iter()
                .find(|(name, _)| *name == text)
                .map(|(_, port)| port)
        })
    }

    /// The termination grace period in seconds, and its node if set.
    pub(crate) fn grace_period(&self) -> (i64, Option<&'a Node>) {
        let node = node_at(self.template, &["spec", "terminationGracePeriodSeconds"]);
        (
            int_at(self.template, &["spec", "terminationGracePeriodSeconds"]).unwrap_or(30),
            node,
        )
    }
}

/// Whether a text is filled in later, by Helm, envsubst or the like.
pub(crate) fn is_templated(text: &str) -> bool {
    text.contains(['$', '{', '<', '%']) || text.matches("__").count() > 1
}

/// The result of applying a selector.
pub(crate) enum Picked<'c, 'a> {
    /// These pods.
    Pods(Vec<&'c Pods<'a>>),
    /// No pod matches, although the files show pods of the namespace.
    Nobody,
    /// The files do not say.
    Unknown,
}

#[derive(Default)]
struct Namespace<'a> {
    pods: Vec<Pods<'a>>,
    labelled: ByLabel<'a>,
    /// The keys of the labels that some of its pods get later.
    later_keys: BTreeSet<&'a str>,
}

/// The pods of all namespaces.
pub(crate) struct Cluster<'a> {
    namespaces: BTreeMap<&'a str, Namespace<'a>>,
    /// The labels of the namespaces that are among the files.
    labels: BTreeMap<&'a str, BTreeMap<&'a str, &'a str>>,
    /// Whether these are all pods that there will be.
    complete: bool,
    names: ObjectNames<'a>,
}

impl<'a> Cluster<'a> {
    /// Takes them from files.
    pub(crate) fn read(files: &'a FileSet) -> Self {
        let mut namespaces = BTreeMap::<&str, Namespace<'_>>::new();
        let kustomize = Kustomize::from_files(files);
        let patches = kustomize.all_patch_files();
        let added = added_labels(files, &kustomize);
        let all = all_objects(files).filter_map(|object| {
            let template = object.template()?;
            Some(Pods {
                object,
                template,
                labels: string_map(node_at(template, &["metadata", "labels"])),
                later_labels: Vec::new(),
            })
        });
        let (whole, parts): (Vec<_>, Vec<_>) = all.partition(|pods| {
            // A patch with labels still shows which pods may exist.
            let is_patch = pods.labels.is_empty() && patches.contains(&pods.template.span.file);
            files.is_complete() || !is_patch && pods.containers().any(|container| container.get("image").is_some())
        });
        let mut patched = BTreeMap::<&str, Vec<LaterLabel<'_>>>::new();
        for part in parts {
            patched
                .entry(part.object.name())
                .or_default()
                .extend(part.labels.into_iter().map(|(key, value)| (key, Some(value))));
        }
        for mut pods in whole {
            let gaps = pods
                .labels
                .iter()
                .filter(|(_, value)| is_templated(value))
                .map(|(key, _)| (*key, None));
            let others = added
                .get(&pods.template.span.file)
                .into_iter()
                .chain(patched.get(pods.object.name()));
            pods.later_labels = gaps
                .chain(others.flatten().copied())
                .chain(rollout_labels(pods.object))
                .collect();
            let namespace = namespaces.entry(pods.object.namespace()).or_default();
            namespace
                .later_keys
                .extend(pods.later_labels.iter().map(|(key, _)| *key));
            namespace.labelled.add(namespace.pods.len(), &pods.labels);
            namespace.pods.push(pods);
        }
        let labels = objects_of_kind(files, "Namespace")
            .map(|own| (own.name(), string_map(node_at(own.node, &["metadata", "labels"]))))
            .collect();
        Self {
            namespaces,
            labels,
            complete: files.is_complete(),
            names: ObjectNames::from_files(files),
        }
    }

    pub(crate) const fn names(&self) -> &ObjectNames<'a> {
        &self.names
    }

    /// The pods of its own system that a Service leads to.
    pub(crate) fn pods_behind(&self, service: Object<'_>, places: &Places) -> Vec<&Pods<'a>> {
        let picked = service_selector(service).map(|node| self.select_pods(service.namespace(), Selector::Map(node)));
        let Some(Picked::Pods(mut all)) = picked else {
            return Vec::new();
        };
        all.retain(|pods| !places.are_apart(pods.template.span.file, service.node.span.file));
        all
    }

    /// The pods of a namespace that are among the files.
    pub(crate) fn pods(&self, namespace: &str) -> &[Pods<'a>] {
        self.namespaces.get(namespace).map_or(&[], |namespace| &namespace.pods)
    }

    /// All pods that are among the files.
    pub(crate) fn all_pods(&self) -> impl Iterator<Item = &Pods<'a>> {
        self.namespaces.values().flat_map(|namespace| &namespace.pods)
    }

    /// The labels of a namespace; none where it is not among the files.
    pub(crate) fn labels(&self, namespace: &str) -> Option<&BTreeMap<&'a str, &'a str>> {
        self.labels.get(namespace)
    }

    /// Whether the files define workloads in a namespace that the cluster does not fill itself.
    pub(crate) fn shows_pods(&self, namespace: &str) -> bool {
        self.complete || !is_managed(namespace) && !self.pods(namespace).is_empty()
    }

    /// The pods of a namespace that a selector picks.
    pub(crate) fn select_pods(&self, namespace: &str, selector: Selector<'_>) -> Picked<'_, 'a> {
        let requirements = selector.requirements();
        let later = |requirement: &Requirement<'_>| {
            is_templated(requirement.key)
                || matches!(&requirement.test, Test::In(values) if values.iter().any(|value| is_templated(value)))
        };
        let carried = |key: &str| {
            self.namespaces
                .get(namespace)
                .is_some_and(|known| known.labelled.has_key(key))
        };
        if requirements.iter().any(later) {
            return Picked::Unknown;
        }
        // Run-time labels do not exclude a template, but they identify none either.
        let (given, required): (Vec<_>, Vec<_>) = requirements
            .iter()
            .partition(|requirement| !carried(requirement.key) && requirement.is_runtime_label());
        let foreign = |requirement: &&Requirement<'_>| {
            let foreign = if self.complete {
                requirement.is_controller_label()
            } else {
                requirement.is_foreign()
            };
            requirement.is_positive() && !carried(requirement.key) && foreign
        };
        if required.is_empty() && !given.is_empty() || required.iter().any(foreign) {
            return Picked::Unknown;
        }
        let sure = required.iter().filter_map(|requirement| match &requirement.test {
            Test::In(values) => Some((requirement.key, values.as_slice())),
            _ => None,
        });
        let holds = |pods: &&Pods<'_>| required.iter().all(|requirement| requirement.matches(&pods.labels));
        let picked: Vec<&Pods<'_>> = self
            .look_up_pods(namespace, |labelled| labelled.narrowest_matches(sure.clone()))
            .filter(holds)
            .collect();
        let is_settled = |key: &str| {
            self.namespaces
                .get(namespace)
                .is_none_or(|own| !own.later_keys.contains(key))
        };
        let may_match_later = || {
            let settled = sure.clone().filter(|(key, _)| is_settled(key));
            self.look_up_pods(namespace, |labelled| labelled.narrowest_matches(settled.clone()))
                .any(|pods| required.iter().all(|condition| pods.may_meet(condition)))
        };
        if !picked.is_empty() {
            Picked::Pods(picked)
        } else if self.shows_pods(namespace) && !may_match_later() {
            Picked::Nobody
        } else {
            Picked::Unknown
        }
    }

    /// The pods of a namespace that a selector fits, with what is written on them when they run.
    pub(crate) fn candidate_pods(&self, namespace: &str, selector: Selector<'_>) -> Vec<&Pods<'a>> {
        let fits = |pods: &&Pods<'_>| selector.may_match(&pods.labels);
        self.look_up_pods(namespace, |labelled| labelled.candidates(selector))
            .filter(fits)
            .collect()
    }

    /// The pods at the indices from `look_up`, or all pods if it returns `None`.
    fn look_up_pods(
        &self,
        namespace: &str,
        look_up: impl Fn(&ByLabel<'a>) -> Option<Vec<usize>>,
    ) -> impl Iterator<Item = &Pods<'a>> {
        self.namespaces.get(namespace).into_iter().flat_map(move |known| {
            let numbers = look_up(&known.labelled).unwrap_or_else(|| (0..known.pods.len()).collect());
            numbers.into_iter().filter_map(|number| known.pods.get(number))
        })
    }

    /// The names of the namespaces that have pods.
    pub(crate) fn namespaces(&self) -> impl Iterator<Item = &'a str> {
        self.namespaces.keys().copied()
    }
}

/// The labels that Kustomizations add to the pod templates of each file.
fn added_labels<'a>(files: &'a FileSet, kustomize: &Kustomize<'a>) -> BTreeMap<u32, Vec<LaterLabel<'a>>> {
    let mut added = BTreeMap::<u32, Vec<_>>::new();
    for list in objects_of_kind(files, "Kustomization") {
        let pairs = |option| label_maps(list, option).flat_map(|map| string_map(Some(map)));
        // A label that goes into selectors replaces the value on both sides.
        let replaced = pairs("includeSelectors").map(|(key, _)| (key, None));
        let labels: Vec<_> = replaced
            .chain(pairs("includeTemplates").map(|(key, value)| (key, Some(value))))
            .collect();
        if !labels.is_empty() {
            for file in kustomize.included_files(list) {
                added.entry(file).or_default().extend(labels.iter().copied());
            }
        }
    }
    added
}

/// The labels by which Argo Rollouts marks the pods of the old and the new version.
fn rollout_labels(object: Object<'_>) -> impl Iterator<Item = LaterLabel<'_>> {
    let strategies = node_at(object.node, &["spec", "strategy"])
        .and_then(Node::map)
        .unwrap_or_default();
    let fields = strategies.iter().filter_map(|strategy| strategy.value.map()).flatten();
    fields
        .flat_map(|field| string_map(field.value.get("labels")))
        .map(|(key, value)| (key, Some(value)))
}

/// The Services of Kubernetes. Knative has a kind of that name, too.
pub(crate) fn core_services(files: &FileSet) -> impl Iterator<Item = Object<'_>> {
    objects_of_kind(files, "Service").filter(|service| service.api_group().is_empty())
}

/// Whether a namespace holds pods of the cluster itself, such as those of its DNS server.
pub(crate) fn is_managed(namespace: &str) -> bool {
    MANAGED.contains(&namespace) || MANAGED_PREFIXES.iter().any(|prefix| namespace.starts_with(prefix))
}

pub(crate) fn service_selector(service: Object<'_>) -> Option<&Node> {
    let selector = node_at(service.node, &["spec", "selector"])?;
    let external = text_at(service.node, &["spec", "type"]) == Some("ExternalName");
    (!external && selector.map().is_some_and(|entries| !entries.is_empty())).then_some(selector)
}

pub(crate) fn service_ports(service: Object<'_>) -> impl Iterator<Item = &Node> {
    list_at(service.node, &["spec", "ports"])
}

/// The port of a Service by its number or its name.
pub(crate) fn find_port<'a>(service: Object<'a>, text: &str) -> Option<&'a Node> {
    service_ports(service).find(|port| text_at(port, &["port"]) == Some(text) || text_at(port, &["name"]) == Some(text))
}

/// A port number or name; defaults to `port`.
pub(crate) fn target_port(port: &Node) -> Option<&str> {
    text_at(port, &["targetPort"]).or_else(|| text_at(port, &["port"]))
}

/// The Services that the backends of an Ingress name: the node of each backend.
pub(crate) fn ingress_backends<'a>(ingress: Object<'a>) -> Vec<&'a Node> {
    let rules = list_at(ingress.node, &["spec", "rules"]).flat_map(|rule| list_at(rule, &["http", "paths"]));
    let all = rules.filter_map(|path| node_at(path, &["backend", "service"]));
    node_at(ingress.node, &["spec", "defaultBackend", "service"])
        .into_iter()
        .chain(all)
        .collect()
}

/// The annotations of an object.
pub(crate) fn annotations(object: Object<'_>) -> &[crate::document::node::Entry] {
    node_at(object.node, &["metadata", "annotations"])
        .and_then(Node::map)
        .unwrap_or_default()
}

/// The value of an annotation.
pub(crate) fn annotation<'a>(object: Object<'a>, key: &str) -> Option<&'a Node> {
    annotations(object)
        .iter()
        .find(|entry| &*entry.key == key)
        .map(|entry| &entry.value)
}

/// The class of an Ingress, where it is written.
pub(crate) fn ingress_class(ingress: Object<'_>) -> Option<&Node> {
    let written = node_at(ingress.node, &["spec", "ingressClassName"]).filter(|node| !node.is_null());
    written.or_else(|| annotation(ingress, "kubernetes.io/ingress.class"))
}

/// The items of a list at a key, or none.
pub(crate) fn items_at<'a>(node: &'a Node, key: &str) -> Vec<&'a Node> {
    node.get(key).map(|node| list_items(node).collect()).unwrap_or_default()
}
