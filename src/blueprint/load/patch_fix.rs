//! A change to the patch of an environment: as a sentence for the user, and as an overlay with which hagen tries it.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::region_references::TreeEdits;
use crate::document::print::flow_yaml;
use crate::document::{Node, Path, Step};
use crate::kubernetes::tree::ObjectTree;
use crate::path;

/// An environment as it is written.
#[derive(Clone, Copy)]
pub(super) struct EnvironmentPatch<'a> {
    pub(super) name: &'a str,
    /// The base with its overlays.
    pub(super) base: &'a Node,
    pub(super) patch: &'a Node,
    /// The overlay that the change belongs in. There, `null` would edit the patch, so `unset` deletes fields.
    pub(super) overlay: Option<&'a str>,
}

impl EnvironmentPatch<'_> {
    pub(super) fn unset_paths(self) -> Vec<Path> {
        let unset = self.patch.child("unset");
        let texts = unset.items().iter().chain([unset]).filter_map(Node::string);
        texts.filter_map(|text| text.parse().ok()).collect()
    }

    fn inherits(self, at: &Path) -> bool {
        self.base.locate(at).whole
    }
}

pub(super) struct PatchFix<'a> {
    environment: EnvironmentPatch<'a>,
    /// The entries to take out of the patch.
    dropped_entries: BTreeSet<Path>,
    /// The values to merge into the patch.
    values: Vec<(Path, Value)>,
    /// The inherited fields to delete.
    deleted_fields: Vec<Path>,
    /// The entries of `unset` that remain valid.
    kept_unset_paths: Vec<Path>,
}

impl<'a> PatchFix<'a> {
    /// The change that makes these edits to the environment. It also drops the deletions of fields that the base lacks.
    pub(super) fn new(environment: EnvironmentPatch<'a>, edits: TreeEdits) -> Self {
        let mut fix = Self {
            environment,
            dropped_entries: BTreeSet::new(),
            values: Vec::new(),
            deleted_fields: Vec::new(),
            kept_unset_paths: environment.unset_paths(),
        };
        for (at, value) in edits.0 {
            if !value.is_null() {
                fix.values.push((at, value));
            } else if environment.inherits(&at) {
                fix.deleted_fields.push(at);
            } else {
                fix.dropped_entries.insert(at);
            }
        }

        // `unset` fails on a path below a field that is deleted as a whole.
        let is_deleted = |at: &Path| fix.deleted_fields.iter().any(|parent| at.starts_with(parent));
        let is_set = |at: &Path| fix.values.iter().any(|(field, _)| field == at);
        fix.kept_unset_paths
            .retain(|at| environment.inherits(at) && !is_deleted(at) && !is_set(at));
        fix.remove_dangling_nulls(environment.patch, &Path::root());
        fix.remove_emptied_maps(environment.patch, &Path::root());
        fix
    }

    fn remove_dangling_nulls(&mut self, node: &Node, at: &Path) {
        if node.is_null() && !self.environment.inherits(at) {
            self.dropped_entries.insert(at.clone());
        }
        for (key, child) in node.entries() {
            self.remove_dangling_nulls(child, &at.key(key));
        }
    }

    /// A block map without entries reads as null, which would delete the field. So the map goes with its last entry.
    fn remove_emptied_maps(&mut self, node: &Node, at: &Path) {
        for (key, child) in node.entries() {
            self.remove_emptied_maps(child, &at.key(key));
        }
        let is_emptied = node.entries().next().is_some()
            && node
                .entries()
                .all(|(key, _)| self.dropped_entries.contains(&at.key(key)))
            && !self.values.iter().any(|(field, _)| field.starts_with(at))
            && !at.steps().is_empty();
        if is_emptied || self.dropped_entries.contains(at) {
            self.dropped_entries.retain(|other| !other.starts_with(at));
            self.dropped_entries.insert(at.clone());
        }
    }

    /// The fields to merge into the patch. With `by_unset`, the list `unset` deletes fields instead of `null`.
    fn merged_fields(&self, by_unset: bool) -> Value {
        let mut fields = json!({});
        let mut unset = self.kept_unset_paths.clone();
        if by_unset {
            unset.extend(self.deleted_fields.iter().cloned());
        } else {
            self.deleted_fields
                .iter()
                .for_each(|at| insert_value(&mut fields, at, Value::Null));
        }
        for (at, value) in &self.values {
            insert_value(&mut fields, at, value.clone());
        }

        if unset != self.environment.unset_paths() {
            fields["unset"] = unset.iter().map(Path::to_string).collect();
        }
        fields
    }

    /// The instruction, such as "merge `{regions: {west: null}}` into `environments.staging`".
    pub(super) fn instruction(&self) -> Option<String> {
        let environment = self.environment;
        let mut target = format!("`{}`", path!["environments", environment.name]);
        if let Some(file) = environment.overlay {
            target += &format!(" in {file}");
        }

        let removed: Vec<String> = self.dropped_entries.iter().map(|at| format!("`{at}`")).collect();
        let removal = (!removed.is_empty()).then(|| format!("remove {} from {target}", removed.join(", ")));
        let fields = self.merged_fields(environment.overlay.is_some());
        let merge = (fields != json!({})).then(|| format!("merge `{}` into {target}", flow_yaml(&fields)));
        let steps: Vec<String> = removal.into_iter().chain(merge).collect();
        (!steps.is_empty()).then(|| steps.join(", and "))
    }

    /// Overlays that have the same effect as the instruction, in the order in which they apply.
    pub(super) fn overlays(&self) -> [String; 2] {
        let mut removals = json!({});
        self.dropped_entries
            .iter()
            .for_each(|at| insert_value(&mut removals, at, Value::Null));
        [removals, self.merged_fields(true)]
            .map(|fields| flow_yaml(&json!({"environments": {self.environment.name: fields}})))
    }
}

fn insert_value(fields: &mut Value, at: &Path, value: Value) {
    let mut target = fields;
    for step in at.steps() {
        if let Step::Key(key) = step {
            target = &mut target[key];
        }
    }
    *target = value;
}
