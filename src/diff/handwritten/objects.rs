//! Compares the two versions of one object, and gives each changed field its rating and its line.

use std::rc::Rc;

use super::environment::IndexedEnvironment;
use super::fields::{LocatedChange, ObjectHazard};
use super::hazards::{find_hazards, rate_other_deployer};
use super::lowering::lower_rating;
use super::releases::{compare_charts, is_values_field};
use super::settings::{describe_weaker_backup, turns_backup_off};
use super::sides::ManifestObject;
use crate::diff::kubernetes::{ComparedObjects, FieldChange, compare_handwritten, whole_change};
use crate::diff::lasting::{OTHER_STORE, points_at_other_store};
use crate::diff::path::map_keys;
use crate::diff::{ChangeKind, RiskRating, Step};
use crate::knowledge::keys::has_word;
use crate::kubernetes::tree::ObjectTree;

pub(super) fn compare_versions(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Vec<LocatedChange> {
    let mut fields = Vec::new();
    if !Rc::ptr_eq(&old.value, &new.value) && old.value != new.value {
        fields = compare_fields(environment, old, new);
        for hazard in find_hazards(environment, old, new) {
            raise_fields(&mut fields, hazard);
        }
    }
    if let Some(rating) = rate_other_deployer(environment, old, new) {
        raise_fields(&mut fields, ObjectHazard::new(&[], rating));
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
            .unwrap_or_else(|| lower_rating(new, &map_keys(&field.steps), field.change.graded.clone()));
    }
    fields
}

/// Both values must be written out, because moving an address into a Secret is routine.
fn rate_variable(object: &ManifestObject, field: &FieldChange) -> Option<RiskRating> {
    let variable = match &field.steps[..] {
        [Step::Key(section), Step::Key(name)] if section == "data" && object.value["kind"] == "ConfigMap" => name,
        [.., Step::Key(list), Step::Item(name), Step::Key(key)] if list == "env" && key == "value" => name,
        _ => return None,
    };
    let before = field
        .change
        .before
        .as_ref()?
        .as_str()
        .filter(|text| !text.contains('\n'))?;
    let after = field.change.after.as_ref()?.as_str()?;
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
