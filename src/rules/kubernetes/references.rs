//! Decides whether a selector or name that matches nothing in the files is a fault, and how sure that is.
//!
//! A near miss of an object in the files is a fault. A reference that has the name of a release or an operator's
//! resource is resolved by it. If both hold, or neither, the finding states the doubt.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use super::objects::{Object, may_share_namespace};
use super::selector::{ByLabel, Requirement, Selector, Test};
use super::services::{Picked, Pods, is_templated};
use super::workloads::object_label;
use crate::diagnostics::nearest;
use crate::knowledge::typos::is_mistyped;
use crate::rules::prelude::*;
use crate::scan::kustomize::Kustomize;
use crate::scan::pod_creators::Makers;
use crate::scan::stores::model::StorePods;

/// The number of candidates taken from each index. It keeps the cost of a finding constant.
const CANDIDATES: usize = 16;

/// Judges references. The indexes are built when the first one fails.
pub(super) struct References<'v, 'a> {
    view: &'v View<'a>,
    makers: OnceCell<Makers<'v>>,
    pods: OnceCell<PodIndex<'v>>,
}

/// The pods of all namespaces.
#[derive(Default)]
struct PodIndex<'v> {
    all: Vec<&'v Pods<'v>>,
    by_label: ByLabel<'v>,
    by_stem: BTreeMap<(&'v str, &'v str), usize>,
    /// The `key: value` lines of manifests that were not read with these, such as templates, and their files.
    unread: BTreeMap<(&'v str, &'v str), BTreeSet<u32>>,
    /// The files that a Kustomization puts into one namespace, whichever they name.
    namespaced: Vec<BTreeSet<u32>>,
    /// The pods of operators, by namespace.
    operated: BTreeMap<&'v str, Vec<&'v StorePods<'v>>>,
}

impl<'v> PodIndex<'v> {
    fn new(view: &'v View<'_>) -> Self {
        let mut index = Self {
            namespaced: Kustomize::from_files(view).namespaced_files(),
            ..Self::default()
        };
        for (number, pods) in view.cluster().all_pods().enumerate() {
            index.all.push(pods);
            index.by_label.add(number, &pods.labels);
            index
                .by_stem
                .entry((pods.object.namespace(), name_stem(pods.object)))
                .or_insert(number);
        }
        let read: BTreeSet<u32> = view.files.iter().map(|file| file.index).collect();
        let others = view.sources_containing("containers:").into_iter();
        for (source, file) in others.filter(|(_, file)| !read.contains(file)) {
            for (key, value) in source.text.lines().filter_map(|line| line.trim().split_once(": ")) {
                index
                    .unread
                    .entry((key, value.trim_matches(['"', '\''])))
                    .or_default()
                    .insert(file);
            }
        }
        for (object, store) in view.stores().iter().filter_map(|store| Some((store.object?, store))) {
            for pods in &store.pods {
                index.operated.entry(object.namespace()).or_default().push(pods);
            }
        }
        index
    }

    fn are_moved_together(&self, first: Object<'_>, other: Object<'_>) -> bool {
        self.namespaced
            .iter()
            .any(|files| files.contains(&first.node.span.file) && files.contains(&other.node.span.file))
    }

    fn is_in_unread_file(&self, selector: Selector<'_>) -> bool {
        let holders: Option<Vec<_>> = selector.match_labels().map(|label| self.unread.get(&label)).collect();
        let holders = holders.unwrap_or_default();
        let fewest = holders.iter().min_by_key(|files| files.len());
        fewest.is_some_and(|files| files.iter().any(|file| holders.iter().all(|own| own.contains(file))))
    }

    /// Whether a selector picks pods of an operator; `None` if it asks for labels that no such pod has.
    fn selects_operated(&self, namespace: &str, wanted: &[Requirement<'_>]) -> Option<bool> {
        let verdict = |pods: &&StorePods<'_>| {
            wanted
                .iter()
                .filter(|own| own.is_positive())
                .try_fold(true, |all, own| {
                    let (key, value) = pods.labels.iter().find(|(key, _)| *key == own.key)?;
                    let fits = |value: &str| is_templated(value) || own.matches(&BTreeMap::from([(*key, value)]));
                    Some(all && value.as_deref().is_none_or(fits))
                })
        };
        self.operated.get(namespace)?.iter().filter_map(verdict).max()
    }
}

impl<'v, 'a> References<'v, 'a> {
    pub(super) const fn new(view: &'v View<'a>) -> Self {
        Self {
            view,
            makers: OnceCell::new(),
            pods: OnceCell::new(),
        }
    }

    /// States the doubt about a missing object with one of these names. Returns `None` if a maker accounts for it.
    pub(super) fn weigh(&self, mut found: Diagnostic, names: &[&str], is_near_miss: bool) -> Option<Diagnostic> {
        if self.view.is_complete() {
            return Some(found);
        }
        let makers = self
            .makers
            .get_or_init(|| Makers::from_files(self.view, self.view.stores()));
        match (names.iter().find_map(|name| makers.find(name)), is_near_miss) {
            (Some(_), false) => return None,
            (Some(maker), true) => {
                let reason = format!(
                    "{} `{}` may create what is missing",
                    maker.kind().escape_debug(),
                    object_label(maker)
                );
                self.view.mark_doubted(&mut found, &reason);
            }
            (None, false) => self
                .view
                .mark_doubted(&mut found, "what is missing may be defined elsewhere"),
            (None, true) => {}
        }
        Some(found)
    }

    /// Completes the finding for an object whose selector picks no pod; `None` if it picks some.
    pub(super) fn check_selector(
        &self,
        object: Object<'_>,
        selector: Selector<'_>,
        finding: impl FnOnce() -> Diagnostic,
    ) -> Option<Diagnostic> {
        let view = self.view;
        let namespace = object.namespace();
        let picked = view.cluster().select_pods(namespace, selector);
        if matches!(picked, Picked::Pods(_)) || view.is_complete() && matches!(picked, Picked::Unknown) {
            return None;
        }
        let index = self.pods.get_or_init(|| PodIndex::new(view));
        let wanted = selector.requirements();
        let values: Vec<&str> = wanted.iter().flat_map(wanted_values).copied().collect();
        let operated = index.selects_operated(namespace, &wanted);
        if operated == Some(true) || values.iter().any(|value| is_templated(value)) {
            return None;
        }
        let is_related = |pods: &&Pods<'_>| !view.places().are_apart(pods.template.span.file, object.node.span.file);
        let sharing = selector
            .match_labels()
            .flat_map(|(key, value)| index.by_label.near(key, value, CANDIDATES));
        let namesake = index.by_stem.get(&(namespace, name_stem(object))).copied();
        let candidates: Vec<&Pods<'_>> = namesake
            .into_iter()
            .chain(sharing)
            .map(|at| index.all[at])
            .filter(is_related)
            .collect();
        let is_namesake = |pods: &Pods<'_>| name_stem(pods.object) == name_stem(object);
        let misplaced = candidates.iter().find(|pods| selector.matches(&pods.labels));
        if misplaced.is_some_and(|pods| index.are_moved_together(object, pods.object)) {
            return None;
        }
        let is_empty = view.cluster().pods(namespace).is_empty();
        let is_astray =
            is_empty && misplaced.is_some_and(|pods| is_namesake(pods) && !may_share_namespace(object, pods.object));
        let misses_store = operated.is_some() && (is_empty || wanted.iter().any(Requirement::is_foreign));
        if matches!(picked, Picked::Unknown) && !is_astray && !misses_store {
            return None;
        }
        let mut found = finding()
            .label("no template has these labels")
            .fix("select the labels that the template has");
        if let Some(pods) = misplaced {
            let label = format!(
                "these pods match, but in namespace `{}`",
                pods.object.namespace().escape_debug()
            );
            found = found.also(pods.object.place(), label).fix(format!(
                "give the {} and the workload the same `metadata.namespace`",
                object.kind()
            ));
            if !view.is_complete() && may_share_namespace(object, pods.object) {
                view.mark_doubted(
                    &mut found,
                    "`kubectl --namespace` or Argo CD may supply the missing namespace",
                );
                return Some(found);
            }
            return self.weigh(found, &values, is_namesake(pods) && !is_empty);
        }
        let misses = |pods: &Pods<'_>| wanted.iter().filter(|own| !own.matches(&pods.labels)).count();
        let is_meant = |pods: &Pods<'_>| {
            is_namesake(pods) || wanted.iter().all(|own| own.matches(&pods.labels) || is_typo(own, pods))
        };
        let here = candidates.iter().filter(|pods| pods.object.namespace() == namespace);
        let closest = here.min_by_key(|pods| (!is_meant(pods), misses(pods)));
        let is_near_miss = closest.is_some_and(|pods| is_meant(pods));
        if !is_near_miss && index.is_in_unread_file(selector) {
            return None;
        }
        if let Some(pods) = closest {
            found = found.also(pods.object.place(), describe_mismatch(&wanted, pods));
            if is_near_miss && view.workloads().patches.may_write(pods.object, &["labels"]) {
                view.mark_doubted(&mut found, "a patch may change the labels of the pods");
            }
        }
        self.weigh(found, &values, is_near_miss)
    }
}

/// A name without the suffix that only repeats the kind.
fn name_stem(object: Object<'_>) -> &str {
    let suffixes = ["-deployment", "-headless", "-pdb", "-service", "-svc"];
    suffixes
        .iter()
        .fold(object.name(), |name, suffix| name.strip_suffix(suffix).unwrap_or(name))
}

fn wanted_values<'r, 'a>(requirement: &'r Requirement<'a>) -> &'r [&'a str] {
    if let Test::In(values) = &requirement.test {
        values
    } else {
        &[]
    }
}

fn is_typo(requirement: &Requirement<'_>, pods: &Pods<'_>) -> bool {
    pods.labels.get(requirement.key).is_some_and(|has| {
        wanted_values(requirement)
            .iter()
            .any(|value| is_mistyped(value, has) && nearest(value, [*has]).is_some())
    })
}

fn describe_mismatch(wanted: &[Requirement<'_>], pods: &Pods<'_>) -> String {
    let key = wanted
        .iter()
        .find(|own| !own.matches(&pods.labels))
        .map_or("", |own| own.key);
    match pods.labels.get(key) {
        Some(value) => format!(
            "the closest match: it has `{}: {}`",
            key.escape_debug(),
            value.escape_debug()
        ),
        None => format!("the closest match: it has no label `{}`", key.escape_debug()),
    }
}
