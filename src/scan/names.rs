//! Finds Kubernetes objects by name, and the name that a typo was meant to be.

use std::collections::{BTreeMap, BTreeSet};

use super::FileSet;
use super::objects::{Object, all_objects, text_at};
use crate::diagnostics::nearest;
use crate::knowledge::typos::is_mistyped;

/// The number of names compared on each side of a wanted one. It keeps the cost of a suggestion constant.
const WINDOW: usize = 8;

/// The objects by kind, namespace and name.
#[derive(Default)]
pub(crate) struct ObjectNames<'a> {
    objects: BTreeMap<(&'a str, Option<&'a str>, &'a str), Vec<Object<'a>>>,
    /// By kind and namespace.
    spellings: BTreeMap<(&'a str, &'a str), Spellings<'a>>,
}

/// A typo leaves the beginning or the end of a name intact, so the right name is close in one of two orders.
#[derive(Default)]
struct Spellings<'a> {
    forward: BTreeSet<&'a str>,
    backward: BTreeMap<String, &'a str>,
}

impl<'a> ObjectNames<'a> {
    pub(crate) fn from_files(files: &'a FileSet) -> Self {
        let mut names = Self::default();
        for object in all_objects(files) {
            let kind = object.kind();
            let name = object.name();
            names
                .objects
                .entry((kind, text_at(object.node, &["metadata", "namespace"]), name))
                .or_default()
                .push(object);
            let spellings = names.spellings.entry((kind, object.namespace())).or_default();
            spellings.forward.insert(name);
            spellings.backward.insert(name.chars().rev().collect(), name);
        }
        names
    }

    /// Includes the objects without a namespace, which may be applied to any.
    pub(crate) fn find(&self, kind: &str, namespace: &str, name: &str) -> Vec<Object<'a>> {
        let mut found = Vec::new();
        for namespace in [Some(namespace), None] {
            found.extend(
                self.objects
                    .get(&(kind, namespace, name))
                    .into_iter()
                    .flatten()
                    .copied(),
            );
        }
        found
    }

    /// Whether a namespace has any object of a kind.
    pub(crate) fn has_kind(&self, kind: &str, namespace: &str) -> bool {
        self.spellings.contains_key(&(kind, namespace))
    }

    /// The most similar name, if any is similar.
    pub(crate) fn nearest(&self, kind: &str, namespace: &str, name: &str) -> Option<String> {
        let Spellings { forward, backward } = self.spellings.get(&(kind, namespace))?;
        let reversed: String = name.chars().rev().collect();
        let by_start = forward
            .range::<&str, _>(..name)
            .rev()
            .take(WINDOW)
            .chain(forward.range::<&str, _>(name..).take(WINDOW));
        let by_end = backward
            .range(..reversed.clone())
            .rev()
            .take(WINDOW)
            .chain(backward.range(reversed..).take(WINDOW));
        nearest(name, by_start.chain(by_end.map(|(_, name)| name)).copied()).map(str::to_owned)
    }

    /// The name of which this one is a typo.
    pub(crate) fn mistyped(&self, kind: &str, namespace: &str, name: &str) -> Option<String> {
        self.nearest(kind, namespace, name)
            .filter(|near| is_mistyped(name, near))
    }
}
