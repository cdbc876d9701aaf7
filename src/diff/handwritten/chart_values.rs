//! Compares the values of charts that are not rendered, and explains the losses that their usual keys show.

use serde_json::Value;

use super::chart_data::{
    ACCESS_KEYS, CLAIM_KEYS, CLASS_KEYS, ChartData, ChartVolume, ChartVolumeKind, SIZE_KEYS, chart_engine,
    find_off_switch, find_setting, format_values_path,
};
use super::chart_stakes::ChartStakes;
use super::configs::ConfigVersions;
use super::fields::LocatedChange;
use super::review::DoubtfulEdit;
use super::settings::{TOOL_WORDS, describe_lost_instances, describe_weaker_backup};
use super::sides::UnrenderedChart;
use super::value_paths::{changed_leaves, child_path, is_same_value, last_name, parent_path, path_prefixes, value_at};
use crate::diff::irreversible::{OTHER_STORE, points_at_other_store};
use crate::diff::path::map_keys;
use crate::diff::{Change, ChangeKind, ManifestLine, RiskRating, Step};
use crate::knowledge::engines::lists_word;
use crate::knowledge::image_bases::describe_other_postgres_base;
use crate::knowledge::image_versions::major_change;
use crate::knowledge::keys::has_word;
use crate::knowledge::quantities::kubernetes_quantity;
use crate::kubernetes::tree::ObjectTree;

const ROUTINE: &str = "the chart was not rendered, so the effect of this value is unknown";
const FIXED_TEMPLATE: &str = "the API server refuses to change the claim templates of a StatefulSet";
const BACKUP_WORDS: &str = "backup backups volsync";
const COPY_WORDS: &str = "dump dumps snapshot snapshots";

pub(super) fn locate_change(
    at: String,
    before: &Value,
    after: &Value,
    graded: RiskRating,
    line: ManifestLine,
) -> LocatedChange {
    let what = match (before, after) {
        (Value::Null, _) => ChangeKind::Missing,
        (_, Value::Null) => ChangeKind::Left,
        _ => ChangeKind::Changed,
    };
    let change = Change {
        at,
        what,
        before: before.is_set().then(|| before.clone()),
        after: after.is_set().then(|| after.clone()),
        owner: None,
        graded,
    };
    LocatedChange { change, line }
}

/// A value whose change stops for review.
struct ValuesHazard {
    path: Vec<Step>,
    why: String,
}

impl ValuesHazard {
    fn new(path: Vec<Step>, why: impl Into<String>) -> Self {
        Self { path, why: why.into() }
    }
}

pub(super) struct ValuesComparison<'a> {
    old: &'a UnrenderedChart,
    new: &'a UnrenderedChart,
    old_data: ChartData<'a>,
    new_data: ChartData<'a>,
    leaves: Vec<Vec<Step>>,
    namespace: &'a str,
}

impl<'a> ValuesComparison<'a> {
    pub(super) fn new(old: &'a UnrenderedChart, new: &'a UnrenderedChart, namespace: &'a str) -> Self {
        Self {
            old,
            new,
            old_data: ChartData::read(old),
            new_data: ChartData::read(new),
            leaves: changed_leaves(&[], &old.values, &new.values),
            namespace,
        }
    }

    fn before(&self, path: &[Step]) -> &'a Value {
        value_at(&self.old.values, path)
    }

    fn after(&self, path: &[Step]) -> &'a Value {
        value_at(&self.new.values, path)
    }

    /// A hazard stands for all the values below it, so that a removed volume is one change.
    pub(super) fn into_changes(self) -> Vec<LocatedChange> {
        let mut hazards = self.check_databases();
        hazards.extend(
            self.old_data
                .volumes
                .iter()
                .flat_map(|volume| self.check_old_volume(volume)),
        );
        hazards.extend(
            self.new_data
                .volumes
                .iter()
                .filter_map(|volume| self.check_added_template(volume)),
        );
        hazards.extend(self.leaves.iter().filter_map(|path| self.check_leaf(path)));
        // These come last, because a hazard that explains the loss of the same value goes first.
        hazards.extend(self.find_doubts());

        let mut reported: Vec<Vec<Step>> = Vec::new();
        let mut changes = Vec::new();
        for ValuesHazard { path, why } in hazards {
            if !reported.iter().any(|above| path.starts_with(above)) {
                changes.push(self.describe(&path, RiskRating::unrated(why)));
                reported.push(path);
            }
        }
        let others = self
            .leaves
            .iter()
            .filter(|path| !reported.iter().any(|above| path.starts_with(above)));
        changes.extend(others.map(|path| self.describe(path, RiskRating::routine(ROUTINE))));
        changes
    }

    /// The changed values that are about data, and are not known to be harmless.
    fn find_doubts(&self) -> Vec<ValuesHazard> {
        let stakes = ChartStakes::read(self.old);
        let values = [&*self.old.values, &*self.new.values];
        let doubts = DoubtfulEdit::find_all(&[], values, &|edit| stakes.find_endangered(edit));
        let is_explained = |path: &[Step]| {
            ConfigVersions::from_field(last_name(path), self.before(path), self.after(path)).is_some()
                || find_off_switch(&self.old.values, path).is_some()
                || self.is_moved_value(path)
        };
        let doubts = doubts.into_iter().filter(|doubt| !is_explained(&doubt.path));
        Vec::from_iter(doubts.map(|doubt| {
            let why = doubt.describe(&format_values_path(&doubt.path));
            ValuesHazard::new(doubt.path, why)
        }))
    }

    /// Whether a value leaves its place for another one, or arrives from there, as for a new version of the chart.
    fn is_moved_value(&self, path: &[Step]) -> bool {
        let mut namesakes = self.leaves.iter().filter(|other| other.last() == path.last());
        let has_arrived = self.before(path).is_null()
            && namesakes.any(|other| self.after(other).is_null() && self.before(other) == self.after(path));
        has_arrived || self.has_moved(path)
    }

    fn describe(&self, path: &[Step], rating: RiskRating) -> LocatedChange {
        let after = self.after(path);
        let side = if after.is_set() { self.new } else { self.old };
        locate_change(
            format_values_path(path),
            self.before(path),
            after,
            rating,
            (side.locate)(path),
        )
    }

    /// The value to show for something that is gone: the switch that turns it off, or else the thing itself.
    fn loss_path(&self, path: &[Step]) -> Vec<Step> {
        find_off_switch(&self.new.values, path).unwrap_or_else(|| path.to_vec())
    }

    fn check_databases(&self) -> Vec<ValuesHazard> {
        let mut hazards = Vec::new();
        for path in &self.old_data.databases {
            let has_data = self.old_data.has_storage(path);
            let switch = child_path(path, "enabled");
            let is_off = find_off_switch(&self.new.values, path).is_some()
                || self.before(&switch).is_set() && self.after(&switch).is_null();
            if has_data && is_off && !self.has_moved(&switch) {
                let why = "the chart's database is no longer turned on, and its data may be deleted";
                hazards.push(ValuesHazard::new(self.loss_path(&switch), why));
            }
        }
        for database in self.old_data.default_databases() {
            let holds_data = |path: &[Step]| path.starts_with(database) && !is_tool(&self.new.values, path);
            for path in self.new_data.turned_off.iter().filter(|path| holds_data(path)) {
                let why = "the database's persistence is turned off, so it starts without its data";
                hazards.push(ValuesHazard::new(self.loss_path(path), why));
            }
            for volume in self.new_data.volumes.iter().filter(|volume| holds_data(&volume.path)) {
                let default = ChartVolume {
                    path: volume.path.clone(),
                    kind: ChartVolumeKind::Created,
                    value: &Value::Null,
                    // The new values may only write out the default size.
                    has_fixed_size: false,
                };
                hazards.extend(compare_volumes(&default, volume));
            }
        }
        hazards
    }

    fn check_old_volume(&self, old: &ChartVolume<'_>) -> Vec<ValuesHazard> {
        if let Some((key, claim)) = find_setting(old.value, CLAIM_KEYS) {
            let mut mounted = self
                .new_data
                .volumes
                .iter()
                .filter_map(|new| find_setting(new.value, CLAIM_KEYS));
            if mounted.any(|(_, name)| expand_name(name, self.new) == expand_name(claim, self.old)) {
                return Vec::new();
            }
            let why = "the pods no longer mount the PVC that has their data";
            return vec![ValuesHazard::new(self.loss_path(&child_path(&old.path, key)), why)];
        }

        // A new version of a chart may want the same volume elsewhere, as `primary.persistence` for `persistence`.
        let mut added = self
            .new_data
            .volumes
            .iter()
            .filter(|new| self.old_data.volume_at(&new.path).is_none());
        let moved = || added.find(|new| is_same_volume(old, new));
        if let Some(new) = self.new_data.volume_at(&old.path).or_else(moved) {
            return compare_volumes(old, new);
        }
        let why = if old.kind == ChartVolumeKind::Template {
            FIXED_TEMPLATE
        } else {
            "the values no longer ask for this PVC, so the chart may delete or replace it"
        };
        vec![ValuesHazard::new(self.loss_path(&old.path), why)]
    }

    fn check_added_template(&self, new: &ChartVolume<'_>) -> Option<ValuesHazard> {
        let is_added = new.kind == ChartVolumeKind::Template && self.old_data.volume_at(&new.path).is_none();
        let had_templates = !self.before(parent_path(&new.path)).items().is_empty();
        (is_added && had_templates).then(|| ValuesHazard::new(new.path.clone(), FIXED_TEMPLATE))
    }

    fn check_leaf(&self, path: &[Step]) -> Option<ValuesHazard> {
        if find_off_switch(&self.old.values, path).is_some() {
            return None;
        }
        let why = self
            .check_image(path)
            .or_else(|| self.check_full_name(path))
            .or_else(|| self.check_standbys(path))
            .or_else(|| self.check_instances(path))
            .or_else(|| self.check_named_claim(path))
            .or_else(|| self.check_config_text(path))
            .or_else(|| self.check_backup_setting(path))
            .or_else(|| self.ends_backup(path).then(|| "a backup is turned off".to_owned()))
            .or_else(|| self.changes_store(path).then(|| OTHER_STORE.to_owned()))?;
        Some(ValuesHazard::new(path.to_vec(), why))
    }

    fn check_image(&self, path: &[Step]) -> Option<String> {
        let image = match last_name(path) {
            "image" | "imageName" | "imageTag" => path,
            _ if last_name(parent_path(path)) == "version" => path,
            "tag" | "repository" => parent_path(path),
            _ => return None,
        };
        let before = read_image(self.old, image)?;
        let after = read_image(self.new, image)?;
        let why = match major_change(&before, &after) {
            Some(major) => format!(
                "{} goes from version {} to {}, and may be unable to read the data on its volume",
                major.engine, major.before, major.after
            ),
            None => describe_other_postgres_base(&before, &after)?,
        };
        let subchart = path_prefixes(image).find(|prefix| self.old_data.databases.iter().any(|it| it == prefix));
        let scope = subchart.unwrap_or_default();
        (self.old_data.has_storage(scope) && !is_tool(&self.old.values, image)).then_some(why)
    }

    fn check_full_name(&self, path: &[Step]) -> Option<String> {
        if last_name(path) != "fullnameOverride" {
            return None;
        }
        let scope = Some(parent_path(path))
            .filter(|parent| last_name(parent) != "global")
            .unwrap_or_default();
        let data = self.old_data.describe_owned(&self.old.name, scope)?;
        (full_name(self.old, path) != full_name(self.new, path))
            .then(|| format!("the chart's objects get other names, so its pods start with empty volumes: {data}"))
    }

    /// Whether a value that is gone has appeared under the same key elsewhere.
    fn has_moved(&self, path: &[Step]) -> bool {
        // `enabled` alone does not say what it turns on.
        let length = if last_name(path) == "enabled" { 2 } else { 1 };
        let end = &path[path.len().saturating_sub(length)..];
        let mut added = self
            .leaves
            .iter()
            .filter(|other| other.ends_with(end) && self.before(other).is_null());
        self.after(path).is_null() && added.any(|other| self.after(other) == self.before(path))
    }

    /// Knows the keys of Bitnami's charts and of CloudNativePG's chart.
    fn check_standbys(&self, path: &[Step]) -> Option<String> {
        let is_in_database = self
            .old_data
            .databases
            .iter()
            .any(|database| path.starts_with(database));
        let after = self.after(path);
        let loses_last = match map_keys(path)[..] {
            [.., "cluster", "instances"] => after == 1 && self.before(path).as_u64() > Some(1),
            [.., "architecture"] => is_in_database && after == "standalone" && self.before(path).is_set(),
            [.., "readReplicas" | "replica" | "secondary", "replicaCount"] => {
                is_in_database && after == 0 && self.before(path).is_set()
            }
            _ => false,
        };
        loses_last.then(|| "the database loses its last standby".to_owned())
    }

    fn check_instances(&self, path: &[Step]) -> Option<String> {
        let mut databases = self.old_data.databases.iter();
        databases.find(|database| path.starts_with(database) && self.old_data.has_storage(database))?;
        describe_lost_instances(&map_keys(path), self.before(path), self.after(path)).map(str::to_owned)
    }

    /// Finds the PVCs that are no volume of [`ChartData`], such as that in `existingClaim.dataClaim`.
    fn check_named_claim(&self, path: &[Step]) -> Option<String> {
        let claim = self.before(path).as_str().filter(|name| !name.is_empty())?;
        let is_known = lists_word(CLAIM_KEYS, last_name(path));
        let mut others = self.leaves.iter().filter(|other| names_existing_claim(other));
        (!is_known && names_existing_claim(path) && !others.any(|other| self.after(other) == claim))
            .then(|| "the pods no longer mount the PVC that has their data".to_owned())
    }

    /// Rates a value that contains a whole configuration file.
    fn check_config_text(&self, path: &[Step]) -> Option<String> {
        let config = ConfigVersions::from_field(last_name(path), self.before(path), self.after(path))?;
        let is_cache = self.old_data.volumes.is_empty() && !self.old_data.turned_off.is_empty();
        Some(config.find_hazard().filter(|_| !is_cache)?.why.into_owned())
    }

    fn check_backup_setting(&self, path: &[Step]) -> Option<String> {
        if !self.is_in_backup(path) {
            return None;
        }
        let effect = describe_weaker_backup(
            last_name(path),
            &self.before(path).literal(),
            &self.after(path).literal(),
        );
        effect.map(str::to_owned)
    }

    fn is_in_backup(&self, path: &[Step]) -> bool {
        let keys = map_keys(path);
        let is_velero_schedule = keys.contains(&"schedules") && (self.old.name == "velero" || keys.contains(&"velero"));
        is_velero_schedule || path_prefixes(path).any(|prefix| self.is_backup_section(prefix))
    }

    /// Without a schedule, a section about snapshots may only define a class or a controller.
    fn is_backup_section(&self, path: &[Step]) -> bool {
        let key = last_name(path);
        has_word(key, BACKUP_WORDS) || has_word(key, COPY_WORDS) && self.before(path)["schedule"].is_set()
    }

    pub(super) fn ends_any_backup(&self) -> bool {
        let mut leaves = self.leaves.iter();
        leaves.any(|path| find_off_switch(&self.old.values, path).is_none() && self.ends_backup(path))
    }

    fn ends_backup(&self, path: &[Step]) -> bool {
        let parent = parent_path(path);
        let is_in_backup = self.is_in_backup(path);
        let is_turned_off = self.before(path) == true && self.after(path) != true;
        let ends = match last_name(path) {
            "enabled" => is_turned_off && self.is_backup_section(parent),
            "backup" | "backups" | "backupEnabled" | "backupsEnabled" => is_turned_off && self.after(path) == false,
            "suspend" | "paused" | "disabled" => {
                is_in_backup && self.before(parent).is_set() && self.after(path) == true
            }
            "schedule" => is_in_backup && self.after(parent).is_null(),
            _ => false,
        };
        ends && !self.has_moved(path)
    }

    fn changes_store(&self, path: &[Step]) -> bool {
        let setting = if last_name(path) == "value" {
            parent_path(path)
        } else {
            path
        };
        let key = last_name(setting);
        // The name of a variable says what it is, but `host` needs the key above it.
        let name = if key.contains(char::is_lowercase) {
            format!("{}_{key}", last_name(parent_path(setting)))
        } else {
            key.to_owned()
        };
        let before = expand_name(self.before(path), self.old);
        let after = expand_name(self.after(path), self.new);
        let is_settings_file = lists_word("yaml yml json", before.rsplit('.').next().unwrap_or_default());
        !is_settings_file
            && !before.is_empty()
            && !after.is_empty()
            && points_at_other_store(&name, &before, &after, self.namespace)
    }
}

/// Whether the last key or the one above it is like `existingClaim` or `existingPVC`.
fn names_existing_claim(path: &[Step]) -> bool {
    let keys = [last_name(path), last_name(parent_path(path))];
    keys.iter()
        .any(|key| has_word(key, "existing") && has_word(key, "claim claims pvc"))
}

fn is_same_volume(old: &ChartVolume<'_>, new: &ChartVolume<'_>) -> bool {
    last_name(&old.path) == last_name(&new.path) && old.kind == new.kind && compare_volumes(old, new).is_empty()
}

fn compare_volumes(old: &ChartVolume<'_>, new: &ChartVolume<'_>) -> Vec<ValuesHazard> {
    if let Some((key, _)) = find_setting(new.value, CLAIM_KEYS) {
        let why = "the chart no longer creates its own PVC, and may delete it with its data";
        return vec![ValuesHazard::new(child_path(&new.path, key), why)];
    }
    let mut fixed = vec![
        (
            CLASS_KEYS,
            "the API server refuses to change the storage class of a PVC",
        ),
        (
            ACCESS_KEYS,
            "the API server refuses to change the access modes of a PVC",
        ),
    ];
    let bytes = |volume: &ChartVolume<'_>| kubernetes_quantity(&find_setting(volume.value, SIZE_KEYS)?.1.literal());
    let mut hazards = Vec::new();
    if old.has_fixed_size {
        fixed.extend((bytes(old) != bytes(new)).then_some((SIZE_KEYS, FIXED_TEMPLATE)));
        let keys = [
            "metadata",
            "labels",
            "annotations",
            "dataSource",
            "dataSourceRef",
            "spec.selector",
        ];
        let changed = keys.iter().filter(|key| old.value.at(key) != new.value.at(key));
        hazards.extend(changed.map(|key| ValuesHazard::new(child_path(&new.path, key), FIXED_TEMPLATE)));
    } else if bytes(old).zip(bytes(new)).is_some_and(|(before, after)| after < before) {
        fixed.push((SIZE_KEYS, "the API server refuses to shrink a PVC"));
    }

    for (spellings, why) in fixed {
        let path = match (find_setting(old.value, spellings), find_setting(new.value, spellings)) {
            (None, None) => continue,
            (Some((_, before)), Some((_, after))) if is_same_value(before, after) => continue,
            // Nearly every chart has this default.
            (None, Some((_, mode))) | (Some((_, mode)), None) if mode == "ReadWriteOnce" => continue,
            (_, Some((key, _))) => child_path(&new.path, key),
            (Some((key, _)), None) => child_path(&old.path, key),
        };
        hazards.push(ValuesHazard::new(path, why));
    }
    hazards
}

/// Many charts run their values through Helm's templates.
fn expand_name(value: &Value, chart: &UnrenderedChart) -> String {
    value.text("").replace("{{ .Release.Name }}", &chart.release)
}

/// The value of a `fullnameOverride`, or else the name that the helpers of `helm create` derive.
fn full_name(chart: &UnrenderedChart, path: &[Step]) -> String {
    let written = expand_name(value_at(&chart.values, path), chart);
    let name = match last_name(parent_path(path)) {
        "" => &chart.name,
        // A chart with a global override, such as app-template, names its objects after the release.
        "global" => &chart.release,
        subchart => subchart,
    };
    if !written.is_empty() {
        written
    } else if chart.release.contains(name) {
        chart.release.clone()
    } else {
        format!("{}-{name}", chart.release)
    }
}

fn is_tool(values: &Value, path: &[Step]) -> bool {
    path_prefixes(path).any(|prefix| {
        has_word(last_name(prefix), TOOL_WORDS) || lists_word("job cronjob", value_at(values, prefix).text("type"))
    })
}

/// Puts an image together. A tag alone belongs to the chart or subchart in whose values it is.
fn read_image(chart: &UnrenderedChart, path: &[Step]) -> Option<String> {
    let image = value_at(&chart.values, path);
    let owner = parent_path(path);
    // CloudNativePG's chart takes `version.postgresql`.
    if last_name(owner) == "version" {
        return Some(format!("{}:{}", last_name(path), image.literal()));
    }
    let tag = match (last_name(path), image.as_str()) {
        ("imageTag", _) => image.literal(),
        (_, Some(whole)) => return Some(whole.to_owned()),
        (_, None) => image["tag"].literal(),
    };
    let names = [
        &image["repository"],
        &image["name"],
        &image["image"],
        &value_at(&chart.values, owner)["image"],
    ];
    let owner_name = if owner.is_empty() {
        &chart.name
    } else {
        last_name(owner)
    };
    let default = chart_engine(owner_name).filter(|_| lists_word("image imageTag", last_name(path)));
    let repository = names
        .into_iter()
        .find_map(Value::as_str)
        .or(default.map(|engine| engine.name.as_str()))?;
    Some(format!("{repository}:{tag}"))
}
