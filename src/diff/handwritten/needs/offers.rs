//! Reads what an object provides to other objects.

use serde_json::Value;

use super::demands::{NeededKind, NeededObject};
use crate::diff::Step;
use crate::diff::handwritten::chart_data::format_values_path;
use crate::diff::handwritten::pods::read_lasting_pod;
use crate::diff::handwritten::sides::{ManifestObject, UnrenderedChart};
use crate::diff::handwritten::value_paths::{changed_leaves, last_name, value_at};
use crate::diff::path::map_keys;
use crate::knowledge::image::ImageName;
use crate::knowledge::keys::has_word;
use crate::knowledge::providers::ProgramOffer;
use crate::kubernetes::data_hints::is_class_key;
use crate::kubernetes::tree::ObjectTree;

/// The kinds that make a Secret without being named after one.
const SECRET_MAKERS: [&str; 3] = ["Certificate", "ObjectBucketClaim", "OnePasswordItem"];
/// The kinds that are named after a Secret, but make none.
const SECRET_READERS: [&str; 4] = ["ClusterSecretStore", "PushSecret", "SecretProviderClass", "SecretStore"];
/// The fields in which such an object names its Secret. Without one, the Secret has the name of the object.
const SECRET_NAME_PATHS: [&str; 5] = [
    "spec.target.name",
    "spec.destination.name",
    "spec.secretName",
    "spec.template.metadata.name",
    "spec.managedSecretReference.secretName",
];

#[derive(Default)]
pub(crate) struct ObjectOffers {
    pub objects: Vec<NeededObject>,
    pub programs: Vec<ProgramOffer>,
}

impl ObjectOffers {
    pub(crate) fn read(object: &ManifestObject) -> Self {
        let names = list_program_names(object);
        Self {
            objects: list_objects(object),
            programs: names.iter().filter_map(|name| ProgramOffer::from_name(name)).collect(),
        }
    }
}

fn list_objects(object: &ManifestObject) -> Vec<NeededObject> {
    let value = &*object.value;
    let kind = value.text("kind");
    let namespace = value.text("metadata.namespace");
    if let Some(kind) = NeededKind::parse(kind) {
        return vec![NeededObject::new(kind, namespace, value.text("metadata.name"))];
    }
    if SECRET_MAKERS.contains(&kind) || kind.contains("Secret") && !SECRET_READERS.contains(&kind) {
        let names = list_secret_names(value).into_iter();
        return Vec::from_iter(names.map(|name| NeededObject::new(NeededKind::Secret, namespace, name)));
    }

    let mut classes = Vec::new();
    for chart in &object.charts {
        collect_class_names(&chart.values, &mut classes);
    }
    let classes = classes.into_iter();
    Vec::from_iter(classes.map(|name| NeededObject::new(NeededKind::StorageClass, "", name)))
}

fn list_secret_names(maker: &Value) -> Vec<&str> {
    // A SopsSecret makes several Secrets.
    let templates = maker.at("spec.secretTemplates").items();
    if !templates.is_empty() {
        return templates.iter().map(|template| template.text("name")).collect();
    }
    let written = SECRET_NAME_PATHS.iter().find_map(|path| maker.at(path).as_str());
    vec![written.unwrap_or_else(|| maker.text("metadata.name"))]
}

/// Under a key such as `storageClass`, a map or a list of maps defines classes, whereas a text only uses one.
fn collect_class_names<'a>(values: &'a Value, names: &mut Vec<&'a str>) {
    if values["enabled"] == false {
        return;
    }
    for item in values.items() {
        collect_class_names(item, names);
    }
    for (key, value) in values.entries() {
        if is_class_key(key) {
            let classes = value.items().iter().chain([value]);
            let created = classes.filter(|class| class["enabled"] != false && class["create"] != false);
            names.extend(created.filter_map(|class| class["name"].as_str()));
        } else {
            collect_class_names(value, names);
        }
    }
}

/// The value that a change turns off, so that a chart no longer installs or keeps its CRDs.
pub(crate) fn find_definitions_switch(old: &UnrenderedChart, new: &UnrenderedChart) -> Option<String> {
    let is_switch = |path: &[Step]| {
        let keys = map_keys(path);
        keys.iter()
            .any(|key| has_word(key, "crd crds") || key.ends_with("CRDs"))
            && has_word(last_name(path), "create enabled install keep")
    };
    let mut changed = changed_leaves(&[], &old.values, &new.values).into_iter();
    let path = changed.find(|path| value_at(&new.values, path) == false && is_switch(path))?;
    Some(format_values_path(&path))
}

/// The names of the charts, images and remote manifests that an object runs or installs.
fn list_program_names(object: &ManifestObject) -> Vec<String> {
    let mut names = object.chart_names.clone();
    // The name of a release says more than that of a chart such as `operator`.
    if object.is_release() || object.has_other_repository {
        names.push(object.value.text("metadata.name").to_owned());
    }
    for address in &object.remote_resources {
        names.extend(name_project(remote_repository(address)));
    }
    if let Some(pod) = read_lasting_pod(&object.value) {
        for container in pod.spec["containers"].items() {
            names.extend(name_project(ImageName::parse(container.text("image")).repository));
        }
    }
    names
}

/// The start of an address, up to the name of its repository: `HOST/OWNER/NAME`.
fn remote_repository(address: &str) -> &str {
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    let end = rest.match_indices(['/', '?']).nth(2).map_or(rest.len(), |(at, _)| at);
    rest[..end].trim_end_matches(".git")
}

/// The last part of a path, and the last two together, because the project may be called `rook/ceph`.
fn name_project(path: &str) -> [String; 2] {
    let mut parts = path.rsplit('/');
    let name = parts.next().unwrap_or_default();
    let owner = parts.next().unwrap_or_default();
    [name.to_owned(), format!("{owner}-{name}")]
}
