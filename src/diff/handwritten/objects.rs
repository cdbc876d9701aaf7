//! Compares the two versions of one object, and gives each changed field its rating and its line.

use std::path::Path;
use std::rc::Rc;

use serde_json::Value;

use super::configs::{ConfigFormat, ConfigVersions};
use super::environment::IndexedEnvironment;
use super::fields::{LocatedChange, ObjectHazard};
use super::hazards::{find_hazards, has_patroni_settings};
use super::kinds::is_cloudnative_cluster;
use super::lowering::lower_rating;
use super::object_stakes::ObjectStakes;
use super::ownership::{find_broken_ownership, find_reinstalled_release};
use super::pods::is_mounted_only_by_caches;
use super::releases::{compare_charts, is_values_field};
use super::replacement::{find_forced_data, raise_refusable_fields};
use super::review::DoubtfulEdit;
use super::settings::{describe_weaker_backup, turns_backup_off};
use super::sides::ManifestObject;
use crate::diff::irreversible::{OTHER_STORE, points_at_other_store};
use crate::diff::kubernetes::{ComparedObjects, FieldChange, compare_handwritten, whole_change};
use crate::diff::path::map_keys;
use crate::diff::{ChangeKind, Risk, RiskRating, Step};
use crate::knowledge::keys::has_word;
use crate::kubernetes::tree::ObjectTree;

pub(super) fn compare_versions(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Vec<LocatedChange> {
    let mut fields = Vec::new();
    let is_edited = !Rc::ptr_eq(&old.value, &new.value) && old.value != new.value;
    if is_edited {
        fields = compare_fields(environment, old, new);
        for hazard in find_hazards(environment, old, new) {
            raise_fields(&mut fields, hazard);
        }
        raise_refusable_fields(old, new, &mut fields);
    }
    if is_edited || !has_same_surroundings(old, new) {
        for hazard in find_indirect_hazards(environment, old, new) {
            raise_fields(&mut fields, hazard);
        }
    }

    // This comes last, because a rule that explains a loss says more than a request for a review.
    if is_edited {
        request_reviews(environment, old, new, &mut fields);
    }

    // The values of a chart may lie in other files, so they can change while the object does not.
    let mut changes = compare_charts(old, new);
    for FieldChange { steps, change } in fields {
        let side = if change.what == ChangeKind::Left { old } else { new };
        let line = (side.locate)(&steps);
        changes.push(LocatedChange { change, line });
    }
    changes
}

/// Stops each passing change that touches data, unless it is known to be harmless.
fn request_reviews(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
    fields: &mut [FieldChange],
) {
    let Some(stakes) = ObjectStakes::find(environment, old, new) else {
        return;
    };
    for field in fields {
        if field.change.graded.risk > Risk::RollingRestart || is_known_in_full(new, field) {
            continue;
        }
        let values = [&field.change.before, &field.change.after].map(|it| it.as_ref().unwrap_or(&Value::Null));
        let doubts = DoubtfulEdit::find_all(&field.steps, values, &|edit| stakes.find_endangered(edit));
        if let Some(doubt) = doubts.first() {
            field.change.graded = doubt.rating();
        }
    }
}

/// Whether the rules for this field already stop every change that they do not know.
fn is_known_in_full(object: &ManifestObject, field: &FieldChange) -> bool {
    let rating = &field.change.graded;
    match map_keys(&field.steps)[..] {
        // The rules for rendered output rely on hagen to write these.
        ["spec", "replica", ..] | ["spec", "plugins", "isWALArchiver"] | ["metadata", ..] => false,
        ["spec", ..] if object.value["kind"] == "PersistentVolumeClaim" => true,
        _ if is_cloudnative_cluster(&object.value) => rating.is_rated() && rating.risk <= Risk::Reload,
        ["spec", "patroni", ..] => has_patroni_settings(&object.value),
        _ => read_config(object, field).is_some(),
    }
}

/// A quick test for nearly all objects: neither their deployers nor what they install have changed.
fn has_same_surroundings(old: &ManifestObject, new: &ManifestObject) -> bool {
    let mut charts = old.charts.iter().zip(&new.charts);
    let has_same_contents = old.chart_names == new.chart_names
        && old.remote_resources == new.remote_resources
        && charts.all(|(before, after)| before.values == after.values);
    let mut deployers = old.deployers().zip(new.deployers());
    has_same_contents && old.has_owners_of(new) && deployers.all(|(before, after)| is_same_deployer(before, after))
}

fn is_same_deployer(old: &ManifestObject, new: &ManifestObject) -> bool {
    Rc::ptr_eq(&old.value, &new.value) && old.chart_names == new.chart_names
}

/// The hazards that need no change of the object itself.
fn find_indirect_hazards(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> impl Iterator<Item = ObjectHazard> {
    let lost_provider = environment.rate_lost_provider(old, Some(new));
    let hazards = [
        find_broken_ownership(environment, old, new),
        find_reinstalled_release(environment, old, new),
        find_forced_data(environment, old, new),
        lost_provider.map(|rating| ObjectHazard::new(&[], rating)),
    ];
    hazards.into_iter().flatten()
}

fn compare_fields(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Vec<FieldChange> {
    let namespace = new.value.text("metadata.namespace");
    // The rating of a Cluster's archive depends on its ObjectStore.
    let neighbours = ComparedObjects {
        old: environment.old.of_kind("ObjectStore", namespace),
        new: environment.new.of_kind("ObjectStore", namespace),
    };
    let mut fields = compare_handwritten(&old.value, &new.value, neighbours);
    if !old.charts.is_empty() || !new.charts.is_empty() {
        fields.retain(|field| !is_values_field(&map_keys(&field.steps)));
    }
    for field in &mut fields {
        field.change.graded = rate_variable(new, field)
            .or_else(|| rate_config_text(environment, new, field))
            .unwrap_or_else(|| lower_rating(new, &map_keys(&field.steps), field.change.graded.clone()));
    }
    fields
}

/// The name of the variable or of the ConfigMap's entry whose value changes.
fn entry_name<'a>(object: &ManifestObject, field: &'a FieldChange) -> Option<&'a str> {
    match &field.steps[..] {
        [Step::Key(section), Step::Key(name)] if section == "data" && object.value["kind"] == "ConfigMap" => Some(name),
        [.., Step::Key(list), Step::Item(name), Step::Key(key)] if list == "env" && key == "value" => Some(name),
        _ => None,
    }
}

/// The configuration file in an entry or a variable, if hagen knows its format.
fn read_config(object: &ManifestObject, field: &FieldChange) -> Option<ConfigVersions> {
    let before = field.change.before.as_ref()?;
    let after = field.change.after.as_ref()?;
    ConfigVersions::from_field(entry_name(object, field)?, before, after)
}

fn rate_config_text(
    environment: &IndexedEnvironment<'_>,
    object: &ManifestObject,
    field: &FieldChange,
) -> Option<RiskRating> {
    let config = read_config(object, field)?;
    let rating = config.find_hazard()?;
    let is_cache = config.format == ConfigFormat::Redis && is_mounted_only_by_caches(&environment.old, &object.value);
    (!is_cache).then_some(rating)
}

/// Both values must be written out, because moving an address into a Secret is routine.
fn rate_variable(object: &ManifestObject, field: &FieldChange) -> Option<RiskRating> {
    let variable = entry_name(object, field)?;
    let before = field
        .change
        .before
        .as_ref()?
        .as_str()
        .filter(|text| !text.contains('\n'))?;
    let after = field.change.after.as_ref()?.as_str()?;
    // The rules for workloads see the variables that a container sets itself.
    if variable == "PGDATA" && object.value["kind"] == "ConfigMap" && Path::new(before) != Path::new(after) {
        let why = "PostgreSQL looks for its data in another place, so it starts without it";
        return Some(RiskRating::new(Risk::DataLoss, why).by("keep the directory, or move the data first"));
    }
    if has_word(variable, "backup backups") {
        let ending = turns_backup_off(variable, before, after).then_some("a backup is turned off");
        if let Some(effect) = ending.or_else(|| describe_weaker_backup(variable, before, after)) {
            return Some(RiskRating::unrated(format!("`{variable}` suggests that {effect}")));
        }
    }

    let namespace = object.value.text("metadata.namespace");
    points_at_other_store(variable, before, after, namespace).then(|| RiskRating::unrated(OTHER_STORE))
}

/// Gives a hazard's rating to the changes that cause it, or else to the object as a whole.
fn raise_fields(fields: &mut Vec<FieldChange>, hazard: ObjectHazard) {
    let mut has_cause = false;
    for field in fields.iter_mut().filter(|field| hazard.is_caused_by(&field.steps)) {
        has_cause = true;
        let current = &mut field.change.graded;
        // A rated loss outranks an unrated change, which `--accept-unrated` could let pass.
        if current.risk < hazard.rating.risk || !current.is_rated() {
            *current = hazard.rating.clone();
        }
    }
    if !has_cause {
        fields.push(FieldChange {
            steps: Vec::new(),
            change: whole_change(ChangeKind::Changed, hazard.rating),
        });
    }
}
