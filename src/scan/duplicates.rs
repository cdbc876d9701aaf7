//! Objects that several files define. The files do not say which definition is in use.

use std::collections::BTreeMap;

use super::FileSet;
use super::build_membership::Places;
use super::objects::{Object, all_objects};
use crate::document::Span;

/// An index of objects by kind, namespace and name.
pub(crate) struct DuplicateIndex<'a> {
    by_name: BTreeMap<[&'a str; 3], Vec<Object<'a>>>,
    by_start: BTreeMap<(u32, u32), Object<'a>>,
}

fn identity(object: Object<'_>) -> [&str; 3] {
    [object.kind(), object.namespace(), object.name()]
}

impl<'a> DuplicateIndex<'a> {
    pub(crate) fn from_files(files: &'a FileSet) -> Self {
        let mut twins = Self {
            by_name: BTreeMap::new(),
            by_start: BTreeMap::new(),
        };
        for object in all_objects(files).filter(|object| !object.name().is_empty()) {
            twins.by_name.entry(identity(object)).or_default().push(object);
            twins
                .by_start
                .insert((object.node.span.file, object.node.span.start), object);
        }
        twins
    }

    /// The object around a place.
    pub(crate) fn object_at(&self, at: Span) -> Option<Object<'a>> {
        let before = self
            .by_start
            .range((at.file, 0)..=(at.file, at.start))
            .next_back()
            .map(|(_, own)| *own);
        before.filter(|own| at.start < own.node.span.end)
    }

    /// Whether the object around a place has another definition, and no Kustomization says which one is in use.
    pub(crate) fn has_competing_definition(&self, at: Span, places: &Places) -> bool {
        !places.is_built(at.file)
            && self
                .object_at(at)
                .is_some_and(|own| self.by_name[&identity(own)].len() > 1)
    }
}
