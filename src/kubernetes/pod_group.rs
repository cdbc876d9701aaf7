//! Whether the selector of a placement rule selects the pods that have the rule.

use super::selector::{Requirement, Test};
use super::tree::ObjectTree;

/// Every label that the pods of a group may have. The value is `None` if it is unknown, or differs between pods.
pub(crate) type PossibleLabels<'a> = [(&'a str, Option<String>)];

/// The labels whose value is different on each pod of a group.
const POD_IDENTITIES: [&str; 5] = [
    "apps.kubernetes.io/pod-index",
    "batch.kubernetes.io/job-completion-index",
    "cnpg.io/instanceName",
    "postgres-operator.crunchydata.com/instance",
    "statefulset.kubernetes.io/pod-name",
];

/// The labels without a prefix that Kubernetes adds to the pods of a template.
const CONTROLLER_LABELS: [&str; 5] = [
    "controller-revision-hash",
    "controller-uid",
    "job-name",
    "pod-template-hash",
    "rollouts-pod-template-hash",
];

/// Ordered so that the least of several answers is the answer for all of them together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SelectsOwnPods {
    /// It selects none of them, or each pod counts only itself.
    No,
    /// It asks for a label that only some of them have, or that the sources do not show.
    Unknown,
    Yes,
}

/// The pods that share their scheduling fields.
#[derive(Default)]
pub(crate) struct PodGroup<'a> {
    /// The labels of each kind of pod in the group.
    pub labels: Vec<Vec<(&'a str, Option<String>)>>,
    /// Whether the pods have no further labels without a prefix. An operator may be configured to add some.
    pub knows_plain_labels: bool,
    /// Whether the operator gives a topology spread constraint without a selector the labels of these pods.
    pub gets_selector: bool,
    /// `None` if the sources do not show it.
    pub namespace: Option<&'a str>,
}

impl<'a> PodGroup<'a> {
    /// The pods of a template with these `metadata.labels`.
    pub(crate) fn from_template<T: ObjectTree>(labels: &'a T) -> Self {
        let known = labels
            .entries()
            .map(|(key, value)| (key, Some(value.text("").to_owned())));
        Self {
            labels: vec![known.collect()],
            knows_plain_labels: true,
            ..Self::default()
        }
    }

    /// The pods that an operator creates.
    pub(crate) fn from_operator(labels: &PossibleLabels<'a>) -> Self {
        Self {
            labels: vec![labels.to_vec()],
            ..Self::default()
        }
    }

    pub(crate) const fn in_namespace(mut self, namespace: Option<&'a str>) -> Self {
        self.namespace = namespace;
        self
    }

    pub(super) fn selected_by_term<T: ObjectTree>(&self, term: &T) -> SelectsOwnPods {
        self.selected_by_labels(term).min(self.selected_by_namespaces(term))
    }

    pub(super) fn selected_by_constraint<T: ObjectTree>(&self, constraint: &T) -> SelectsOwnPods {
        let has_selector = constraint.child("labelSelector").is_set() || constraint.child("matchLabelKeys").is_set();
        if self.gets_selector && !has_selector {
            return SelectsOwnPods::Yes;
        }

        // An empty selector matches every pod in an affinity, but the scheduler counts no pod for a constraint.
        let has_conditions = Requirement::from_selector(constraint.child("labelSelector"))
            .next()
            .is_some();
        if !has_conditions && constraint.child("matchLabelKeys").items().is_empty() {
            return SelectsOwnPods::No;
        }
        self.selected_by_labels(constraint)
    }

    fn selected_by_labels<T: ObjectTree>(&self, rule: &T) -> SelectsOwnPods {
        let selector = rule.child("labelSelector");
        let listed = |key: &str| rule.child(key).items().iter().filter_map(T::string);
        let counts_itself_alone = listed("matchLabelKeys").any(|key| POD_IDENTITIES.contains(&key));
        let excludes_own_value = listed("mismatchLabelKeys").any(|key| !POD_IDENTITIES.contains(&key));
        if !selector.is_set() || counts_itself_alone || excludes_own_value {
            return SelectsOwnPods::No;
        }

        let mut answer = SelectsOwnPods::Yes;
        for wanted in Requirement::from_selector(selector) {
            for labels in &self.labels {
                answer = answer.min(self.meets(&wanted, labels));
            }
        }
        answer
    }

    fn meets(&self, wanted: &Requirement<'_>, labels: &PossibleLabels<'_>) -> SelectsOwnPods {
        let label = labels.iter().rfind(|(key, _)| *key == wanted.key);
        let differs_between_pods = POD_IDENTITIES.contains(&wanted.key) || wanted.is_role();
        let may_be_added =
            !self.knows_plain_labels || wanted.key.contains('/') || CONTROLLER_LABELS.contains(&wanted.key);
        match label {
            Some((_, Some(value))) if wanted.accepts(Some(value)) => SelectsOwnPods::Yes,
            Some((_, Some(_))) => SelectsOwnPods::No,
            Some((_, None)) if differs_between_pods && !matches!(wanted.test, Test::Exists) => SelectsOwnPods::Unknown,
            // The operator takes such a value from a name that the user chose, such as that of an instance set.
            Some((_, None)) => SelectsOwnPods::Yes,
            None if wanted.accepts(None) => SelectsOwnPods::Yes,
            None if may_be_added || differs_between_pods => SelectsOwnPods::Unknown,
            None => SelectsOwnPods::No,
        }
    }

    /// A term without namespaces applies to the namespace of its pod.
    fn selected_by_namespaces<T: ObjectTree>(&self, term: &T) -> SelectsOwnPods {
        let listed = term.child("namespaces").items();
        let selector = term.child("namespaceSelector");
        let selects_all = selector.is_set() && Requirement::from_selector(selector).next().is_none();
        let is_listed = listed.iter().any(|name| name.string() == self.namespace);
        if selects_all || is_listed || (listed.is_empty() && !selector.is_set()) {
            return SelectsOwnPods::Yes;
        }
        if selector.is_set() {
            return SelectsOwnPods::Unknown;
        }
        // Charts fill in the namespace of the release, which their output does not always state for the object.
        match self.namespace {
            Some(_) => SelectsOwnPods::No,
            None => SelectsOwnPods::Yes,
        }
    }
}
