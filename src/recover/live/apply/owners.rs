//! Gives the fields that a stage changes to the field manager that applies the tree. Otherwise its next apply would
//! meet conflicts, and could never remove them.

use serde_json::{Map, Value};

use super::merge::covers;
use crate::blueprint::names::MANAGED_BY;
use crate::kubernetes::tree::array_or_empty;

/// The manager of the changed fields until they are handed over.
pub(super) const INTERIM_MANAGER: &str = "hagen-stage";

/// The entry in `managedFields` of whoever applies the tree. Among several, that is `preferred`, or else the latest.
pub(super) fn find_applier<'a>(object: &'a Value, preferred: &str) -> Option<&'a Value> {
    let label = format!("f:{MANAGED_BY}");
    array_or_empty(&object["metadata"]["managedFields"])
        .iter()
        .filter(|entry| entry["fieldsV1"]["f:metadata"]["f:labels"].get(&label).is_some())
        .max_by_key(|entry| {
            (
                entry["manager"] == preferred,
                entry["operation"] == "Apply",
                entry["time"].as_str(),
            )
        })
}

/// An object whose changed fields belong to its applier alone.
pub(super) struct Handover {
    pub object: Value,
    /// Whether the applier lacked one of them. Otherwise it only shared them.
    pub is_needed: bool,
}

pub(super) fn hand_over(old: &Value, new: &Value, live: &Value, preferred: &str) -> Option<Handover> {
    let applier = find_applier(live, preferred)?;
    let mut heir = applier.clone();
    let mut entries = Vec::new();
    let mut is_needed = false;
    let mut is_changed = false;
    for entry in array_or_empty(&live["metadata"]["managedFields"])
        .iter()
        .filter(|entry| *entry != applier)
    {
        let mut rest = entry.clone();
        let taken = take_changed(&mut rest["fieldsV1"], [old, new, live]);
        // The rest of the interim manager's fields are defaults and an autoscaler's replicas, which no tree has.
        let is_interim = entry["manager"] == INTERIM_MANAGER;
        is_changed |= is_interim || !taken.is_empty();
        is_needed |= add_fields(&mut heir["fieldsV1"], &taken.into());
        entries.extend((!is_interim && !is_leaf(&rest["fieldsV1"])).then_some(rest));
    }
    entries.push(heir);
    let mut object = live.clone();
    object["metadata"]["managedFields"] = entries.into();
    is_changed.then_some(Handover { object, is_needed })
}

fn is_leaf(fields: &Value) -> bool {
    fields.as_object().is_none_or(Map::is_empty)
}

/// Takes the fields out of a set that the stage sets anew, or has yet to remove.
fn take_changed(fields: &mut Value, values: [&Value; 3]) -> Map<String, Value> {
    let mut taken = Map::new();
    let Some(fields) = fields.as_object_mut() else {
        return taken;
    };
    fields.retain(|key, below| {
        let [old, new, live] = values.map(|value| find_member(value, key).unwrap_or(&Value::Null));
        if old == new || key == "." && !old.is_null() && !new.is_null() {
            return true;
        }
        let has_members = !is_leaf(below);
        let inner = take_changed(below, [old, new, live]);
        let moves = if has_members {
            !inner.is_empty()
        } else {
            !new.is_null() || covers(live, old, true)
        };
        if moves {
            taken.insert(key.clone(), inner.into());
        }
        !(moves && is_leaf(below))
    });
    taken
}

/// The part of a value that a key of `fieldsV1` names.
fn find_member<'a>(value: &'a Value, key: &str) -> Option<&'a Value> {
    let Some((form, name)) = key.split_once(':') else {
        return Some(value);
    };
    if form == "f" {
        return value.get(name);
    }
    let wanted: Value = serde_json::from_str(name).ok()?;
    array_or_empty(value).iter().find(|item| match wanted.as_object() {
        // A rendered item may leave a key to its default, such as a port's protocol.
        Some(keys) => keys
            .iter()
            .all(|(key, value)| item.get(key).is_none_or(|own| own == value)),
        None => **item == wanted,
    })
}

/// Adds one set of fields to another, and returns whether that has grown.
fn add_fields(fields: &mut Value, more: &Value) -> bool {
    let mut has_grown = false;
    for (key, below) in more.as_object().into_iter().flatten() {
        if let Some(own) = fields.get_mut(key) {
            has_grown |= add_fields(own, below);
        } else {
            fields[key] = below.clone();
            has_grown |= key != ".";
        }
    }
    has_grown
}
