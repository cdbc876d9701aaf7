//! Finds the volumes and databases in the values of a chart, by the keys that most charts use.

use serde_json::Value;

use super::sides::{ChartPackage, UnrenderedChart};
use super::value_paths::{child_path, child_values, last_name, parent_path, path_prefixes, value_at};
use crate::diff::Step;
use crate::diff::path::format_path;
use crate::knowledge::engines::{KnownEngine, lists_word};
use crate::knowledge::keys::{has_word, split_words};
use crate::knowledge::providers::find_operated_group;
use crate::kubernetes::data_hints::{is_engine_name, without_server_ending};
use crate::kubernetes::tree::ObjectTree;

pub(super) const CLAIM_KEYS: &str = "existingClaim existingClaimName existingVolumeClaim claimName";
pub(super) const CLASS_KEYS: &str = "storageClass storageClassName spec.storageClassName";
pub(super) const ACCESS_KEYS: &str = "accessMode accessModes spec.accessModes";
pub(super) const SIZE_KEYS: &str = "size storageSize resources.requests.storage spec.resources.requests.storage";
/// The values of `type` for which a chart creates no PVC.
const OTHER_VOLUME_TYPES: &str = "emptydir configmap secret nfs hostpath custom image ephemeral";
/// These keys describe storage classes, or volumes that go with their pod.
const DATALESS_KEYS: &str = "storageClass storageClasses ephemeral emptyDir kubernetesModeWorkVolumeClaim";
/// A subchart's values are at the top, or one level down in a chart that wraps its parent.
const MAX_SUBCHART_DEPTH: usize = 2;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ChartVolumeKind {
    /// A PVC that the chart only mounts.
    Existing,
    Created,
    /// A claim template of a StatefulSet.
    Template,
}

pub(super) struct ChartVolume<'a> {
    pub path: Vec<Step>,
    pub kind: ChartVolumeKind,
    pub value: &'a Value,
    /// Whether its size ends up in a claim template, which cannot change.
    pub has_fixed_size: bool,
}

/// The first of several spellings of a setting that has a value. A list with one item counts as that item.
pub(super) fn find_setting<'a>(volume: &'a Value, spellings: &'static str) -> Option<(&'static str, &'a Value)> {
    let settings = spellings.split(' ').map(|key| match volume.at(key).items() {
        [only] => (key, only),
        _ => (key, volume.at(key)),
    });
    settings
        .into_iter()
        .find(|(_, value)| !value.literal().is_empty() || !value.items().is_empty())
}

fn is_persistence(path: &[Step]) -> bool {
    let words = split_words(last_name(path)).concat();
    ["persistence", "persistentvolume", "volumeclaim", "pvc", "datastorage"]
        .iter()
        .any(|end| words.ends_with(end))
}

fn volume_kind(path: &[Step], value: &Value) -> Option<ChartVolumeKind> {
    let has = |spellings| find_setting(value, spellings).is_some();
    let key = last_name(path);
    let parent = parent_path(path);
    if !value.is_object() || lists_word(OTHER_VOLUME_TYPES, &value.text("type").to_lowercase()) {
        return None;
    }
    if has(CLAIM_KEYS) && !has_word(key, "oidc openid jwt") {
        return Some(ChartVolumeKind::Existing);
    }
    // Below a key such as `storageSpec`, an operator gets the template, and replaces the StatefulSet itself.
    let is_template = key == "volumeClaimTemplate" && !has_word(last_name(parent), "storage") && has(SIZE_KEYS);
    if is_template || last_name(parent) == "volumeClaimTemplates" {
        return Some(ChartVolumeKind::Template);
    }
    let is_storage = is_persistence(path) || is_persistence(parent) || has_word(key, "storage volume");
    let is_created = has(CLASS_KEYS)
        || has(ACCESS_KEYS)
        || is_storage && has(SIZE_KEYS)
        || is_persistence(path) && value["enabled"] == true;
    is_created.then_some(ChartVolumeKind::Created)
}

/// The engine of a chart or subchart with this name.
pub(super) fn chart_engine(name: &str) -> Option<&'static KnownEngine> {
    KnownEngine::from_image(engine_name(name))
}

fn engine_name(chart: &str) -> &str {
    let server = without_server_ending(chart).unwrap_or(chart);
    server.trim_end_matches("-galera").trim_end_matches("-sharded")
}

fn is_database_chart(name: &str) -> bool {
    is_engine_name(engine_name(name)) && !chart_engine(name).is_some_and(|engine| engine.runs_in_memory)
}

/// Operators have charts with names such as `cluster` and `tenant`, which a local chart may have by chance.
fn is_database_package(package: &ChartPackage) -> bool {
    is_database_chart(&package.name) || !package.is_local && find_operated_group(&package.name).is_some()
}

/// The data that the values show. Whatever is turned off is left out.
#[derive(Default)]
pub(super) struct ChartData<'a> {
    pub volumes: Vec<ChartVolume<'a>>,
    /// The paths of the subcharts that are databases. An empty path is the chart itself.
    pub databases: Vec<Vec<Step>>,
    /// The paths of the persistence settings that are turned off.
    pub turned_off: Vec<Vec<Step>>,
}

impl<'a> ChartData<'a> {
    pub(super) fn read(chart: &'a UnrenderedChart) -> Self {
        let mut data = Self::default();
        data.visit(&[], &chart.values);
        if is_database_chart(&chart.name) || chart.packages.first().is_some_and(is_database_package) {
            data.databases.push(Vec::new());
        }
        // A local chart may only wrap the chart of a database, and say nothing about it in its values.
        for dependency in chart.packages.iter().skip(1).filter(|it| is_database_package(it)) {
            let path = vec![Step::Key(dependency.name.clone())];
            if find_off_switch(&chart.values, &path).is_none() && !data.databases.contains(&path) {
                data.databases.push(path);
            }
        }

        // The chart of a database runs a StatefulSet, and makes its claim template from `persistence`.
        for volume in &mut data.volumes {
            let is_in_database = data.databases.iter().any(|path| volume.path.starts_with(path));
            let is_of_backup = path_prefixes(&volume.path).any(|path| has_word(last_name(path), "backup"));
            volume.has_fixed_size |= is_in_database && !is_of_backup && last_name(&volume.path) == "persistence";
        }
        data
    }

    fn visit(&mut self, path: &[Step], value: &'a Value) {
        if value["enabled"] == false {
            self.turned_off.extend(is_persistence(path).then(|| path.to_vec()));
            return;
        }
        if lists_word(DATALESS_KEYS, last_name(path)) {
            return;
        }
        if is_database_subchart(path, value) {
            self.databases.push(path.to_vec());
        }
        let kind = volume_kind(path, value);
        self.volumes.extend(kind.map(|kind| ChartVolume {
            path: path.to_vec(),
            kind,
            value,
            has_fixed_size: kind == ChartVolumeKind::Template,
        }));
        if kind == Some(ChartVolumeKind::Template) {
            return;
        }
        for (step, child) in child_values(value) {
            let below = [path, &[step]].concat();
            // The `spec` of a volume is no second volume.
            if kind.is_none() || last_name(&below) != "spec" {
                self.visit(&below, child);
            }
        }
    }

    pub(super) fn volume_at(&self, path: &[Step]) -> Option<&ChartVolume<'a>> {
        self.volumes.iter().find(|volume| volume.path == path)
    }

    pub(super) fn has_volume_below(&self, path: &[Step]) -> bool {
        self.volumes.iter().any(|volume| volume.path.starts_with(path))
    }

    /// Whether the chart or the subchart at a path has a PVC, by its values or by default.
    pub(super) fn has_storage(&self, path: &[Step]) -> bool {
        self.has_volume_below(path) || self.default_databases().any(|database| database == path)
    }

    /// The databases whose values say nothing about storage. Their charts create a PVC by default.
    pub(super) fn default_databases(&self) -> impl Iterator<Item = &Vec<Step>> {
        let is_off = |database: &[Step]| self.turned_off.iter().any(|path| path.starts_with(database));
        self.databases
            .iter()
            .filter(move |path| !self.has_volume_below(path) && !is_off(path))
    }

    /// Describes the first PVC that the values below a path create.
    pub(super) fn describe_owned(&self, chart: &str, below: &[Step]) -> Option<String> {
        let created = self
            .volumes
            .iter()
            .filter(|volume| volume.kind != ChartVolumeKind::Existing);
        if let Some(volume) = created.into_iter().find(|volume| volume.path.starts_with(below)) {
            return Some(format!("`{}` creates a PVC", format_values_path(&volume.path)));
        }
        let database = self.default_databases().find(|path| path.starts_with(below))?;
        Some(if database.is_empty() {
            format!("the chart `{chart}` is a database")
        } else {
            format!("the subchart `{}` is a database", last_name(database))
        })
    }
}

/// A key such as `postgresql` may also configure a client, which then has an address or no switch.
fn is_database_subchart(path: &[Step], value: &Value) -> bool {
    let has_address = ["host", "hostname", "url", "address"]
        .iter()
        .any(|key| !value.text(key).is_empty());
    let is_server = value["enabled"] == true
        || ["primary", "architecture", "image"]
            .iter()
            .any(|key| value[key].is_set());
    path.len() <= MAX_SUBCHART_DEPTH
        && is_server
        && !has_address
        && chart_engine(last_name(path)).is_some_and(|engine| engine.is_database)
}

/// The path of the `enabled: false` that turns a value off.
pub(super) fn find_off_switch(values: &Value, path: &[Step]) -> Option<Vec<Step>> {
    let mut switches = path_prefixes(path).map(|prefix| child_path(prefix, "enabled"));
    switches.find(|switch| value_at(values, switch) == false)
}

pub(super) fn format_values_path(path: &[Step]) -> String {
    format_path(&[&[Step::Key("values".to_owned())], path].concat())
}
