//! Overlays and environments: merge patches (RFC 7386) on the tree, with conflicts shown at both places.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::node::{Entry, Node, NodeKind, by_key};
use super::{Path, Span, Step};
use crate::diagnostics::{Diagnostic, Place, limit, nearest};

/// Applies patches and records their effects, so that a missing field can be traced to its patch.
#[derive(Debug, Default)]
pub(crate) struct Merge {
    /// The problems in the patches.
    pub problems: Vec<Diagnostic>,
    deleted: BTreeMap<Path, Span>,
    /// The keys that a patch has added, each with the existing key that it resembles.
    added: BTreeMap<Path, Option<String>>,
}

/// In larger maps a new key is unlikely to be a typo, and suggestions would be slow.
const MAX_CANDIDATES: usize = 200;

/// The fields that take a text or a map, so that a patch may change their type. `*` stands for any name.
const TEXT_OR_MAP_FIELDS: [[&str; 4]; 3] = [
    ["platform", "secrets", "entries", "*"],
    ["postgres", "*", "router", "virtualAddress"],
    ["services", "*", "env", "*"],
];

/// Only the end of the path counts, because an environment has the same fields.
fn takes_text_or_map(path: &Path) -> bool {
    let Some(end) = path.steps().last_chunk::<4>() else {
        return false;
    };
    let fits = |(step, wanted): (&Step, &str)| matches!(step, Step::Key(key) if wanted == "*" || key == wanted);
    TEXT_OR_MAP_FIELDS
        .into_iter()
        .any(|field| end.iter().zip(field).all(fits))
}

impl Merge {
    /// Applies a patch: maps are merged, lists and scalars replaced, `null` deletes.
    pub(crate) fn apply(&mut self, base: &mut Node, patch: &Node) {
        let start = Span {
            end: base.span.start,
            ..base.span
        };
        self.merge_node(base, start, patch, &Path::root());
    }

    fn merge_node(&mut self, base: &mut Node, key: Span, patch: &Node, path: &Path) {
        // An overlay may give an environment what that has deleted.
        if base.is_null() && path.starts_with(&Path::root().key("environments")) {
            *base = strip_nulls(patch);
            return;
        }
        match (&mut base.kind, &patch.kind) {
            (NodeKind::Map(entries), NodeKind::Map(changes)) => {
                let mut slots = Slots::new(std::mem::take(entries));
                for change in changes {
                    self.merge_entry(&mut slots, change, key, &path.key(&change.key));
                }
                *entries = slots.into_entries();
            }
            _ if takes_text_or_map(path) => *base = strip_nulls(patch),
            (NodeKind::Map(_), _) | (_, NodeKind::Map(_)) => {
                let was = base.describe();
                let is = patch.describe();
                self.problems.push(
                    Diagnostic::error(
                        "BP004",
                        Place::Span(patch.span),
                        format!("`{path}` is {was} in the base and {is} here"),
                    )
                    .also(Place::Span(key), format!("{was} here"))
                    .because("a patch that changes the type of a value is usually a mistake")
                    .fix("give both the same type; to replace a map, delete its keys with `null`"),
                );
            }
            _ => *base = patch.clone(),
        }
    }

    fn merge_entry(&mut self, slots: &mut Slots, change: &Entry, parent: Span, path: &Path) {
        if limit::is_exceeded(&self.problems) {
            return;
        }
        let near = |slots: &Slots| nearest(&change.key, slots.keys().take(MAX_CANDIDATES)).map(str::to_owned);
        match slots.get_mut(&change.key) {
            None if change.value.is_null() => {
                let fix =
                    near(slots).map_or_else(|| "leave it out".to_owned(), |near| format!("did you mean `{near}`?"));
                self.problems.push(
                    Diagnostic::error(
                        "BP004",
                        Place::Span(change.key_span),
                        format!("`{path}` is deleted here, but it does not exist"),
                    )
                    .also(Place::Span(parent), "this map has no such key")
                    .fix(fix),
                );
            }
            None => {
                if slots.len() <= MAX_CANDIDATES {
                    self.added.insert(path.clone(), near(slots));
                }
                slots.push(Entry {
                    value: strip_nulls(&change.value),
                    ..change.clone()
                });
            }
            Some(_) if change.value.is_null() => {
                self.deleted.insert(path.clone(), change.key_span);
                slots.remove(&change.key);
            }
            Some(entry) => {
                let key = entry.key_span;
                self.merge_node(&mut entry.value, key, &change.value, path);
            }
        }
    }

    /// Shows in a finding about what is missing where a patch deleted it, or which name the patch could have meant.
    pub(crate) fn explain(&self, problem: &mut Diagnostic) {
        let missing = match &problem.primary.place {
            Place::Key(path) => Some(path),
            _ => None,
        };
        let paths = missing.into_iter().chain(&problem.rests_on);
        let places: BTreeSet<Span> = paths.filter_map(|path| self.deleted.get(path)).copied().collect();
        if problem.id == "BP008"
            && !self.added.is_empty()
            && let Some(fix) = self.misspelling_fix(problem).or_else(|| self.orphan_fix(problem))
        {
            problem.fix = Some(fix);
        }
        for span in places {
            *problem = problem.clone().also(Place::Span(span), "deleted here");
        }
    }

    /// The fix for a missing field below a new key that resembles an existing key.
    fn misspelling_fix(&self, problem: &Diagnostic) -> Option<String> {
        let above = |path: &Path| std::iter::successors(Some(path.clone()), Path::parent);
        let mut paths = problem.rests_on.iter().flat_map(above);
        let (near, path) = paths.find_map(|path| Some((self.added.get(&path)?.as_ref()?, path)))?;
        Some(format!(
            "did you mean `{near}`? `{path}` is new here; to patch an existing entry, use its exact name"
        ))
    }

    /// The fix for an incomplete entry of a section, such as a region, that only a patch has. The patch may have been
    /// written for an entry that has since left the base.
    fn orphan_fix(&self, problem: &Diagnostic) -> Option<String> {
        let Place::Key(entry) = &problem.primary.place else {
            return None;
        };
        let is_new_entry = entry.steps().len() == 2 && self.added.contains_key(entry);
        let fix = problem.fix.as_ref().filter(|_| is_new_entry)?;
        Some(format!(
            "{fix}; the base has no `{entry}`, so if you have removed it there, remove it here too"
        ))
    }
}

/// The entries of a map while it is patched: found by key, in their order, with a gap where one was deleted. To look
/// through all of them for each change would be quadratic where a patch has as many.
struct Slots {
    entries: Vec<Option<Entry>>,
    places: HashMap<Box<str>, usize>,
}

impl Slots {
    fn new(entries: Vec<Entry>) -> Self {
        let mut places = HashMap::with_capacity(entries.len());
        for (at, entry) in entries.iter().enumerate() {
            places.entry(entry.key.clone()).or_insert(at);
        }
        Self {
            entries: entries.into_iter().map(Some).collect(),
            places,
        }
    }

    fn len(&self) -> usize {
        self.places.len()
    }

    fn keys(&self) -> impl Iterator<Item = &str> {
        self.entries.iter().flatten().map(|entry| &*entry.key)
    }

    fn get_mut(&mut self, key: &str) -> Option<&mut Entry> {
        self.places.get(key).and_then(|at| self.entries[*at].as_mut())
    }

    fn push(&mut self, entry: Entry) {
        self.places.insert(entry.key.clone(), self.entries.len());
        self.entries.push(Some(entry));
    }

    fn remove(&mut self, key: &str) {
        if let Some(at) = self.places.remove(key) {
            self.entries[at] = None;
        }
    }

    fn into_entries(self) -> Vec<Entry> {
        self.entries.into_iter().flatten().collect()
    }
}

/// RFC 7386 drops the nulls inside a value that a patch adds.
fn strip_nulls(node: &Node) -> Node {
    match &node.kind {
        NodeKind::Map(entries) => {
            let kept = entries.iter().filter(|entry| !entry.value.is_null());
            let entries = kept
                .map(|entry| Entry {
                    value: strip_nulls(&entry.value),
                    ..entry.clone()
                })
                .collect();
            Node {
                span: node.span,
                kind: NodeKind::Map(entries),
            }
        }
        _ => node.clone(),
    }
}

/// Reports the paths that two unordered overlays set to different values.
pub(crate) fn conflicts(a: &Node, b: &Node, path: &Path, problems: &mut Vec<Diagnostic>) {
    if let NodeKind::Map(entries) = &a.kind
        && let NodeKind::Map(others) = &b.kind
    {
        let others = by_key(others);
        for entry in entries {
            if let Some(other) = others.get(&*entry.key) {
                conflicts(&entry.value, other, &path.key(&entry.key), problems);
            }
        }
    } else if !limit::is_exceeded(problems) && !a.same(b) {
        problems.push(
            Diagnostic::error(
                "BP005",
                Place::Span(b.span),
                format!("two overlays of one directory set `{path}` to different values"),
            )
            .also(Place::Span(a.span), "the other value")
            .because("the overlays in a directory have no order")
            .fix("keep one of them, or list the files in the order in which they apply"),
        );
    }
}
