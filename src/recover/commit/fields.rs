//! The fields of a blueprint with its overlays, and the differences between two such sets of fields.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::blueprint::load::Files;
use crate::document::{Path, Step, plain};

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct BlueprintFields {
    /// The merged files, in which each environment is still a patch.
    pub root: Value,
    /// The fields that apply in each environment, and under `None` those of the base.
    pub views: BTreeMap<Option<String>, Value>,
}

impl BlueprintFields {
    pub(crate) fn new(files: &Files) -> Self {
        let merged = |name: Option<&str>| files.merged_root(name).as_ref().map(plain::json).unwrap_or_default();
        let root = merged(None);

        let names = root["environments"].as_object().into_iter().flat_map(|all| all.keys());
        let mut views = BTreeMap::new();
        for name in names.cloned().map(Some).chain([None]) {
            let mut view = merged(name.as_deref());
            remove_field(&mut view, &Path::root().key("environments"));
            views.insert(name, view);
        }
        Self { root, views }
    }

    pub(crate) fn view(&self, environment: Option<&str>) -> Option<&Value> {
        self.views.get(&environment.map(str::to_owned))
    }

    /// The name and the namespace of the system. The namespace defaults to the name.
    pub(crate) fn system(&self, environment: Option<&str>) -> Option<(&str, &str)> {
        let view = self.view(environment)?;
        let name = view["metadata"]["name"].as_str()?;
        Some((name, view["platform"]["namespace"].as_str().unwrap_or(name)))
    }

    pub(crate) fn epoch(&self, environment: Option<&str>) -> u64 {
        self.view(environment).map_or(0, view_epoch)
    }
}

pub(crate) fn view_epoch(view: &Value) -> u64 {
    view["metadata"]["epoch"].as_u64().unwrap_or(0)
}

/// The paths at which two values differ. Only maps are compared field by field, as an overlay merges them.
pub(crate) fn changed_paths(before: &Value, after: &Value) -> Vec<Path> {
    let mut paths = Vec::new();
    collect_changes(Some(before), Some(after), &Path::root(), &mut paths);
    paths
}

fn collect_changes(before: Option<&Value>, after: Option<&Value>, at: &Path, paths: &mut Vec<Path>) {
    if let Some(Value::Object(old)) = before
        && let Some(Value::Object(new)) = after
    {
        for key in old.keys().chain(new.keys().filter(|key| !old.contains_key(*key))) {
            collect_changes(old.get(key), new.get(key), &at.key(key), paths);
        }
    } else if before != after {
        paths.push(at.clone());
    }
}

pub(crate) fn field<'a>(fields: &'a Value, path: &Path) -> Option<&'a Value> {
    path.steps().iter().try_fold(fields, |value, step| match step {
        Step::Key(key) => value.get(key),
        Step::Index(index) => value.get(index),
    })
}

/// The map that has or would have a field, and the key of that field.
fn parent_map<'a, 'b>(
    fields: &'a mut Value,
    path: &'b Path,
) -> Option<(&'a mut serde_json::Map<String, Value>, &'b String)> {
    let (Step::Key(key), above) = path.steps().split_last()? else {
        return None;
    };
    let parent = above.iter().try_fold(fields, |value, step| match step {
        Step::Key(key) => value.get_mut(key),
        Step::Index(index) => value.get_mut(index),
    })?;
    Some((parent.as_object_mut()?, key))
}

/// Returns whether the map above the field exists. If it does not, nothing is set.
pub(super) fn set_field(fields: &mut Value, path: &Path, value: &Value) -> bool {
    let Some((map, key)) = parent_map(fields, path) else {
        return false;
    };
    map.insert(key.clone(), value.clone());
    true
}

pub(super) fn remove_field(fields: &mut Value, path: &Path) {
    if let Some((map, key)) = parent_map(fields, path) {
        map.shift_remove(key);
    }
}
