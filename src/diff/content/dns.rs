//! Rates the record sets and health checks of Route 53.

use std::collections::BTreeSet;

use serde_json::Value;

use super::settings::SettingEdit;
use super::syntax::{group_by_name, parse_json};
use crate::diff::{Risk, RiskRating};

/// A batch, with its changes as `records` by name, type and set identifier.
pub(crate) fn parse_batch(text: &str) -> Option<Value> {
    let mut batch = parse_json(text)?;
    let name = |change: &Value| {
        let identifier = change["ResourceRecordSet"]["SetIdentifier"]
            .as_str()
            .map(|name| format!("/{name}"));
        Some(question(change)? + identifier.as_deref().unwrap_or_default())
    };
    let records = group_by_name(&batch.pointer_mut("/ChangeBatch/Changes")?.take(), name)?;
    batch.as_object_mut()?.insert("records".to_owned(), records);
    Some(batch)
}

/// The name and type that a change answers.
fn question(change: &Value) -> Option<String> {
    let record = &change["ResourceRecordSet"];
    Some(format!("{}/{}", record["Name"].as_str()?, record["Type"].as_str()?))
}

/// The names and types that a batch answers.
pub(super) fn batch_questions(text: &str) -> Vec<String> {
    list_questions(&parse_batch(text).unwrap_or_default()).collect()
}

/// The same for a batch that [`parse_batch`] has read.
pub(crate) fn list_questions(batch: &Value) -> impl Iterator<Item = String> {
    let records = batch["records"].as_object().into_iter();
    records.flat_map(|records| records.values()).filter_map(question)
}

/// `answered` holds the questions of all old batches.
pub(crate) fn rate_batch(edit: &SettingEdit<'_>, answered: &BTreeSet<String>) -> Option<RiskRating> {
    Some(match edit.path {
        ["ChangeBatch", "Comment"] => RiskRating::new(Risk::Metadata, "only the comment of the batch changes"),
        ["HostedZoneId"] => RiskRating::new(
            Risk::DnsVisible,
            "the records go to another hosted zone, which clients ask only if the domain is delegated to it",
        ),
        ["records", _] if edit.is_removed() => leftover_record(),
        ["records", _] => rate_added_record(edit, answered)?,
        ["records", name, "ResourceRecordSet", field, ..] => {
            let old = &edit.old["records"][*name]["ResourceRecordSet"];
            rate_record_field(old, field, edit.is_added() || edit.is_removed())
        }
        _ => return None,
    })
}

fn rate_added_record(edit: &SettingEdit<'_>, answered: &BTreeSet<String>) -> Option<RiskRating> {
    let added = edit.after?;
    let asked = question(added)?;
    let old = edit.old["records"]
        .as_object()
        .into_iter()
        .flat_map(|records| records.values());
    let siblings = old.filter(|change| question(change).as_ref() == Some(&asked));
    let siblings = Vec::from_iter(siblings.map(|change| change["ResourceRecordSet"].clone()));
    let unnoticed = rate_unnoticed_record(&added["ResourceRecordSet"], &siblings);
    Some(unnoticed.unwrap_or_else(|| new_record(answered.contains(&asked))))
}

/// Rates a new record set that gives no client another answer. `siblings` are the old sets of its name and type.
pub(crate) fn rate_unnoticed_record(record: &Value, siblings: &[Value]) -> Option<RiskRating> {
    let is_idle = record["Weight"] == 0 && siblings.iter().any(|other| other["Weight"].as_u64() > Some(0));
    if is_idle {
        let why = "the record has the weight 0, so it gets no client while another record is healthy";
        return Some(RiskRating::new(Risk::Reload, why));
    }
    let why = "the record leads where its clients already go";
    repeats_wider_locations(record, siblings).then(|| RiskRating::new(Risk::Reload, why))
}

/// Whether a geolocation record has the answer of every record that may have served its clients until now.
fn repeats_wider_locations(record: &Value, siblings: &[Value]) -> bool {
    let location = &record["GeoLocation"];
    let is_default = |other: &Value| other["GeoLocation"]["CountryCode"] == "*";
    // hagen does not know the continent of a country, so any continent may contain it.
    let may_contain = |other: &&Value| {
        let wider = &other["GeoLocation"];
        let is_own_country = wider["CountryCode"] == location["CountryCode"] && wider["SubdivisionCode"].is_null();
        let contains_country = wider["ContinentCode"].is_string() || is_own_country;
        is_default(other) || location["CountryCode"].is_string() && contains_country
    };
    let has_same_answer = |other: &Value| {
        let fields = ["AliasTarget", "ResourceRecords", "HealthCheckId"];
        fields.iter().all(|field| other[field] == record[field])
    };
    location.is_object() && siblings.iter().any(is_default) && siblings.iter().filter(may_contain).all(has_same_answer)
}

/// `zone.json`, with its hosts by name.
pub(super) fn parse_zone_file(text: &str) -> Option<Value> {
    let mut file = parse_json(text)?;
    let hosts = file.get_mut("Hosts")?;
    *hosts = group_by_name(hosts, |host| Some(host["Name"].as_str()?.to_owned()))?;
    Some(file)
}

pub(super) fn rate_zone_file(edit: &SettingEdit<'_>) -> RiskRating {
    match edit.path {
        ["Hosts", _] if edit.is_removed() => departed_name(),
        _ => RiskRating::new(
            Risk::Metadata,
            "this file only lists what apply.sh owns; the records and health checks are rated separately",
        ),
    }
}

pub(crate) fn rate_check(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    match edit.path {
        ["CallerReference"] => Some(RiskRating::new(
            Risk::DnsVisible,
            "a new health check decides which region gets the clients",
        )),
        ["HealthCheckConfig", field, ..] => Some(rate_check_field(field)),
        _ => None,
    }
}

pub(crate) fn new_record(has_answers: bool) -> RiskRating {
    if has_answers {
        RiskRating::new(Risk::DnsVisible, "the name already has other records")
            .by("apply.sh replaces its own records in one batch, and foreign records if you pass --adopt")
    } else {
        RiskRating::new(Risk::None, "the record is new, and its name has no other record yet")
    }
}

pub(crate) fn further_host() -> RiskRating {
    RiskRating::new(
        Risk::Reload,
        "a host name is added, and the existing names keep their routes",
    )
}

pub(crate) fn leftover_record() -> RiskRating {
    RiskRating::new(
        Risk::DnsVisible,
        "the record is no longer rendered, so the apply deletes it",
    )
}

pub(crate) fn departed_name() -> RiskRating {
    RiskRating::new(
        Risk::Outage,
        "the name has left the blueprint, so the apply deletes it and its clients get no answer",
    )
    .by("move its clients first, or put the name back into `dns.records`")
}

pub(crate) fn foreign_record() -> RiskRating {
    RiskRating::new(
        Risk::DnsVisible,
        "this foreign record answers clients of a rendered name, so apply.sh stops",
    )
    .by("`apply.sh --adopt` replaces it in one batch and saves it; `--keep-foreign` keeps it if Route 53 allows that")
}

pub(crate) fn claimed_name() -> RiskRating {
    RiskRating::new(
        Risk::DnsVisible,
        "another blueprint or environment owns this name, so apply.sh stops",
    )
    .by("remove the name from one of them, and apply that one first")
}

pub(crate) fn later_epoch() -> RiskRating {
    RiskRating::new(
        Risk::DnsVisible,
        "a recovery has changed the zone since this version of the blueprint, so apply.sh stops",
    )
    .by("use the blueprint that has the recovery's changes")
}

pub(crate) fn outdated_registry() -> RiskRating {
    RiskRating::new(
        Risk::Metadata,
        "apply.sh updates this TXT record, which changes no answer",
    )
}

/// Rates a field of the record set `old`. `is_one_sided` says that the field is added or removed.
pub(crate) fn rate_record_field(old: &Value, field: &str, is_one_sided: bool) -> RiskRating {
    let why = match old.get("TTL").and_then(Value::as_u64) {
        Some(ttl) => format!("clients keep the old answer for up to {ttl} s"),
        None => "clients keep the old answer for the TTL of the alias target: 60 s for a load balancer".to_owned(),
    };
    let rating = RiskRating::new(Risk::DnsVisible, why);
    let policies = ["Failover", "GeoLocation", "Weight", "Region", "MultiValueAnswer"];
    if is_one_sided && policies.iter().any(|policy| field.starts_with(policy)) {
        rating.by("the routing policy changes, so apply.sh deletes and creates the record in one batch")
    } else {
        rating
    }
}

pub(crate) fn new_check() -> RiskRating {
    RiskRating::new(Risk::None, "the health check is new, and no record uses it yet")
}

pub(crate) fn leftover_check() -> RiskRating {
    RiskRating::new(
        Risk::Metadata,
        "no rendered record uses this health check, so apply.sh deletes it",
    )
}

pub(crate) fn rate_check_field(field: &str) -> RiskRating {
    match field {
        "Type" | "RequestInterval" | "MeasureLatency" => RiskRating::new(
            Risk::DnsVisible,
            "Route 53 cannot change this field of an existing health check",
        )
        .by("apply.sh creates a new check, points the records to it, and then deletes the old check"),
        "Inverted" | "Disabled" => RiskRating::new(
            Risk::DnsVisible,
            "this setting overrides the result of the health check, and may be an emergency switch",
        )
        .by("ask who set it; apply.sh stops unless you pass --reset-checks"),
        _ => RiskRating::new(
            Risk::DnsVisible,
            "this health check decides which region gets the clients",
        ),
    }
}
