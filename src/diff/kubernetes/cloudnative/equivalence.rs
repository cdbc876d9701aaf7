//! Tells which values mean the same to CloudNativePG: a default and its absence, or two spellings.

use serde_json::Value;

use super::logins::ApplicationLogin;
use crate::blueprint::cloudnative::read_operator_schedule;
use crate::blueprint::cron::Schedule;
use crate::blueprint::names::HOSTNAME;
use crate::diff::kubernetes::subject::ChangedField;
use crate::knowledge::quantities::{barman_retention_days, kubernetes_quantity};
use crate::kubernetes::cloudnative_defaults::{DEFAULT_QUERIES, spec_defaults};
use crate::kubernetes::tree::ObjectTree;

/// The field's old and new value, with the operator's default in place of an absent one.
pub(super) fn effective_values(field: &ChangedField<'_>) -> [Value; 2] {
    [(field.before, field.old), (field.after, field.new)].map(|(value, object)| {
        if value.is_null() {
            default_value(object, field.keys)
        } else {
            value.clone()
        }
    })
}

fn default_value(object: &Value, keys: &[&str]) -> Value {
    match keys.strip_prefix(&["spec"]).unwrap_or_default() {
        // The operator assumes these without writing them into the object.
        ["affinity", "enablePodAntiAffinity"] => true.into(),
        ["affinity", "topologyKey"] => HOSTNAME.into(),
        ["plugins", "parameters", "serverName"] => object.at("metadata.name").clone(),
        ["bootstrap", _, "database"] => ApplicationLogin::of(object).database.into(),
        ["bootstrap", _, "owner"] | ["tablespaces", "owner", "name"] => ApplicationLogin::of(object).owner.into(),
        keys => {
            let defaults = spec_defaults(object.text("kind"));
            let default = keys.iter().fold(defaults, |map, key| &map[*key]);
            // The defaults inside a map, such as `walStorage`, apply only once that map exists.
            if default.is_object() {
                Value::Null
            } else {
                default.clone()
            }
        }
    }
}

pub(in crate::diff::kubernetes) fn is_same_setting(field: &ChangedField<'_>) -> bool {
    let ["spec", keys @ ..] = field.keys else {
        return false;
    };
    let [before, after] = effective_values(field);
    if before == after {
        return true;
    }

    match keys {
        // The webhook overwrites it. The Cluster's role and `cnpg.io/skipWalArchiving` decide its value.
        ["postgresql", "parameters", "archive_mode"] => true,
        // Operator 1.31 has lowered this default to 0.
        ["smartShutdownTimeout"] => before == 0 && field.after.is_null(),
        ["postgresql", "parameters", _] => before.literal().trim() == after.literal().trim(),
        ["monitoring", "customQueriesConfigMap" | "customQueriesSecret"] => own_queries(&before) == own_queries(&after),
        [.., "storage" | "walStorage", "size"] => parses_alike(&before, &after, kubernetes_quantity),
        ["retentionPolicy"] => parses_alike(&before, &after, barman_retention_days),
        ["schedule"] => parses_alike(&before, &after, schedule_times),
        ["configuration", "destinationPath" | "endpointURL"] => {
            before.literal().trim_end_matches('/') == after.literal().trim_end_matches('/')
        }
        // In Kubernetes' own types, an absent flag may be on.
        ["securityContext" | "podSecurityContext" | "template", ..] => false,
        _ => [before, after].iter().all(|value| value.is_null() || *value == false),
    }
}

fn parses_alike<T: PartialEq>(before: &Value, after: &Value, parse: fn(&str) -> Option<T>) -> bool {
    let parsed = parse(&before.literal());
    parsed.is_some() && parsed == parse(&after.literal())
}

fn own_queries(sources: &Value) -> Vec<&Value> {
    let sources = sources.items().iter();
    sources.filter(|source| source["name"] != DEFAULT_QUERIES).collect()
}

/// The second at which a ScheduledBackup runs, and the rest of its times.
fn schedule_times(schedule: &str) -> Option<(u8, Schedule)> {
    let first = schedule.split_whitespace().next()?;
    let second = if first.starts_with('@') { 0 } else { first.parse().ok()? };
    let times = Schedule::parse(read_operator_schedule(schedule)?.as_str()).ok()?;
    Some((second, times))
}

/// Whether each entry of a new map is a setting of its own, which may only spell out a default.
pub(in crate::diff::kubernetes) fn has_separate_settings(keys: &[&str]) -> bool {
    matches!(
        keys.strip_prefix(&["spec"]).unwrap_or_default(),
        ["affinity" | "backup" | "bootstrap" | "managed" | "postgresql" | "instanceSidecarConfiguration"]
            | ["bootstrap", "initdb"]
            | ["configuration", "data" | "wal"]
            | ["managed", "services"]
            | [
                "monitoring" | "nodeMaintenanceWindow" | "primaryLease" | "probes" | "replicationSlots",
                ..
            ]
    )
}
