//! Stage edits to the entries of `stores` and to observed places. They describe what the steps ask people to do.

use serde_json::Value;

use super::edit::StageEditor;
use crate::blueprint::region_names::mentions_region;
use crate::procedure::declared::{StoreMethod, StoreMove, list_moves};
use crate::procedure::intent::{Intent, RecoveryStage};

pub(super) fn move_stores(edit: &mut StageEditor<'_>, intent: &Intent, stage: RecoveryStage) {
    for change in list_moves(edit.blueprint, intent) {
        let at = |field: &str| format!("{}.{field}", change.item());
        if matches!(change.method, StoreMethod::Stay) {
            // Without a region, it would follow the role of the primary region.
            edit.set(&at("region"), change.from);
        } else {
            move_primary(edit, &change);
        }
        let standby = |region: &str| at(&format!("standbys.{region}"));
        let promoted = change
            .standby_key(&change.to)
            .and_then(|key| edit.remove(&standby(key)));
        let Some(lost) = &intent.lost else {
            if let Some(times) = promoted {
                edit.set_derived(
                    &standby(change.from),
                    times,
                    "the old primary becomes a standby of the new one",
                );
            }
            continue;
        };
        let former = change
            .standby_key(lost)
            .and_then(|key| edit.remove(&standby(key)))
            .or(promoted);
        let new = intent
            .new
            .as_ref()
            .filter(|new| stage != RecoveryStage::Alone && new.name != change.to);
        if let Some((new, times)) = new.zip(former) {
            let why =
                "you build this standby in the step store.protect, and hagen assumes the times of the previous standby";
            edit.set_guessed(&standby(&new.name), times, why);
        }
        for name in change.backups_in(lost) {
            let why =
                format!("{lost} is lost; correct it if the step store.protect moves the backup to another location");
            edit.set_derived(&at(&format!("backups.{name}.region")), change.to.as_str(), &why);
        }
    }
}

fn move_primary(edit: &mut StageEditor<'_>, change: &StoreMove<'_>) {
    let item = change.item();
    let from = edit.blueprint.region(change.from);
    let field = format!("{item}.region");
    let to = change.to.as_str();
    if matches!(
        edit.get(&format!("regions.{to}.role")).as_str(),
        Some("primary" | "secondary")
    ) {
        edit.set_derived(&field, to, "the datastore's primary runs there after the recovery");
    } else {
        edit.remove(&field);
        edit.notes.add_guessed(format!(
            "`{item}` is promoted in {to}, where no service runs: add that region to `regions` and set `{field}` to \
             it, or its loss is not assessed."
        ));
    }
    let count = change.store.places.len() / change.store.shard_count();
    if change.store.members.is_none() && change.store.services.is_empty() && count > 0 {
        edit.set(&format!("{item}.members"), count);
    }
    edit.remove(&format!("{item}.places"));
    for helper in change.store.helpers.keys() {
        edit.remove(&format!("{item}.helpers.{helper}.places"));
    }
    if change
        .store
        .url
        .as_ref()
        .zip(from)
        .is_some_and(|(url, from)| mentions_region(url.as_str(), from))
    {
        edit.notes.add_guessed(format!(
            "`{item}.url` stays as it is, but names {}: use a host name that you can point to the new primary.",
            change.from
        ));
    }
}

/// Pods, volumes and nodes were seen in the former primary region. In the new one, no lost zone would hit them.
pub(super) fn forget_places(edit: &mut StageEditor<'_>) {
    for (name, service) in &edit.blueprint.spec.services {
        edit.remove(&format!("services.{name}.adopted.places"));
        if let Some(object) = service.adopted.as_ref().and_then(|adopted| adopted.unmanaged.as_ref()) {
            edit.notes.add_guessed(format!(
                "The recovery does not manage `services.{name}`: stop and start {object} yourself."
            ));
        }
    }
    if let Some(sections) = edit.fields.as_object_mut() {
        sections.shift_remove("cluster");
    }
    let claims = edit.fields.get_mut("claims").and_then(Value::as_object_mut);
    for claim in claims
        .into_iter()
        .flat_map(|all| all.values_mut())
        .filter_map(Value::as_object_mut)
    {
        claim.retain(|field, _| !matches!(field.as_str(), "zone" | "zones"));
    }
}
