//! Follows the paths of a catalog's row through an object.

use serde_json::Value;

use super::tree::ObjectTree;
use crate::knowledge::catalog::paths::{FieldPath, FieldPaths};
use crate::knowledge::catalog::rows::{BackupRow, NamedStorage};

const OFF_WORDS: [&str; 5] = ["", "0", "false", "no", "off"];

/// An object, and the part of it from which the paths start that begin with none of its own top keys.
pub(crate) struct RowFields<'a, T> {
    pub root: &'a T,
    pub entry: &'a T,
}

/// A list stands for each of its items.
fn flatten<T: ObjectTree>(node: &T) -> &[T] {
    if node.is_list() {
        node.items()
    } else {
        std::slice::from_ref(node)
    }
}

fn is_off<T: ObjectTree>(node: &T) -> bool {
    let text = node.literal();
    (node.string().is_some() || !text.is_empty()) && OFF_WORDS.iter().any(|word| text.eq_ignore_ascii_case(word))
}

impl<'a, T: ObjectTree> RowFields<'a, T> {
    pub(crate) const fn new(root: &'a T) -> Self {
        Self { root, entry: root }
    }

    pub(crate) const fn within(&self, entry: &'a T) -> Self {
        Self { root: self.root, entry }
    }

    pub(crate) fn follow(&self, path: &FieldPath) -> Vec<&'a T> {
        let mut found = vec![if path.is_absolute() { self.root } else { self.entry }];
        for key in path.keys.split('.') {
            let children = found
                .into_iter()
                .flat_map(T::entries)
                .filter(|(name, _)| key == "*" || *name == key);
            found = children
                .flat_map(|(_, child)| flatten(child))
                .filter(|child| child.is_set())
                .collect();
        }
        found.retain(|node| path.accepts(&node.literal()));
        found
    }

    /// The values at all of the paths.
    pub(crate) fn all(&self, paths: &FieldPaths) -> Vec<&'a T> {
        paths.0.iter().flat_map(|path| self.follow(path)).collect()
    }

    pub(crate) fn first(&self, paths: &FieldPaths) -> Option<&'a T> {
        self.all(paths).first().copied()
    }

    pub(crate) fn text(&self, paths: &FieldPaths) -> Option<&'a str> {
        self.all(paths)
            .into_iter()
            .filter_map(T::string)
            .find(|text| !text.is_empty())
    }

    /// The lowest of the numbers. `None` if any value is no number.
    pub(crate) fn count(&self, paths: &FieldPaths) -> Option<u32> {
        self.all(paths)
            .into_iter()
            .map(|node| node.literal().parse().ok())
            .min()
            .flatten()
    }

    /// The first field that is switched on or has its path's value, with the position of that path.
    pub(crate) fn find_on(&self, paths: &FieldPaths) -> Option<(usize, &'a T)> {
        paths.0.iter().enumerate().find_map(|(at, path)| {
            Some((
                at,
                self.follow(path)
                    .into_iter()
                    .find(|node| path.value.is_some() || !is_off(*node))?,
            ))
        })
    }

    pub(crate) fn is_on(&self, paths: &FieldPaths) -> bool {
        self.find_on(paths).is_some()
    }

    /// The parts at these paths, or the whole object if there are no paths.
    pub(crate) fn each(&self, paths: &FieldPaths) -> Vec<Self> {
        let entries = if paths.0.is_empty() {
            vec![self.root]
        } else {
            self.all(paths)
        };
        entries.into_iter().map(|entry| self.within(entry)).collect()
    }
}

impl<'a> RowFields<'a, Value> {
    /// The settings of the storage to which a schedule writes, or null.
    pub(crate) fn destination(&self, row: &BackupRow) -> &'a Value {
        let Some(storage) = &row.storage else {
            return self.entry;
        };
        let found = match self.text(&storage.name) {
            Some(name) => self.find_storage(storage, name),
            None => self.first(&storage.inline),
        };
        found.unwrap_or(Value::null())
    }

    /// The entries of a map, or the items of a list by their `name`.
    pub(crate) fn storages(&self, storage: &NamedStorage) -> Vec<(&'a str, &'a Value)> {
        let mut all = Vec::new();
        for defined in self.all(&storage.within) {
            match defined["name"].as_str() {
                Some(name) => all.push((name, defined)),
                None => all.extend(defined.entries()),
            }
        }
        all
    }

    pub(crate) fn find_storage(&self, storage: &NamedStorage, name: &str) -> Option<&'a Value> {
        let mut all = self.storages(storage).into_iter();
        all.find_map(|(known, settings)| (known == name).then_some(settings))
    }
}
