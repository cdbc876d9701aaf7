//! Rendered record sets and health checks against those of Route 53.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::content::dns;
use super::{Change, ChangeKind, Comparison, Difference, RiskRating};
use crate::document::Path;
use crate::render::{ArtifactKind, ArtifactSet};

/// The Route 53 resources of all sources.
#[derive(Debug, Default)]
pub(crate) struct Route53State<'a> {
    /// The record sets, each with its source. `None` if no source lists record sets.
    pub records: Option<Vec<(&'a str, &'a Value)>>,
    /// The health checks, likewise; none when no source shows any.
    pub checks: Option<Vec<(&'a str, &'a Value)>>,
}

/// Name, type and set identifier.
type RecordSetKey = (String, String, String);

struct RenderedDnsResource {
    value: Value,
    artifact: String,
    zone: String,
    origin: Option<Path>,
}

/// Compares what is rendered for Route 53 with what it has.
pub(crate) fn compare_zone(set: &ArtifactSet, live: &Route53State<'_>, budget: usize) -> Result<Comparison, String> {
    let (records, checks) = rendered_resources(set)?;
    let mut all = Comparison::default();
    // The ids of Route 53, by the references that hagen knows its checks by.
    let references: BTreeMap<&str, String> = live
        .checks
        .iter()
        .flatten()
        .filter_map(|(_, check)| Some((string_field(check, "Id")?, format!("@{}@", caller_reference(check)?))))
        .collect();
    if let Some(live) = &live.checks {
        compare_checks(&checks, live, &references, &mut all);
    } else if !checks.is_empty() {
        all.unknown.push(
            "no source shows health checks (`aws route53 list-health-checks`), so they were not compared".to_owned(),
        );
    }
    if let Some(there) = &live.records {
        compare_records(&records, (live, there), &references, &mut all);
        all.over_budget
            .extend(check_change_budget(&records, there, &all.differences, budget));
    } else if !records.is_empty() {
        all.unknown.push(
            "no source shows record sets (`aws route53 list-resource-record-sets`), so they were not compared"
                .to_owned(),
        );
    }
    Ok(all)
}

/// The change budget applies from this many records on.
const FEW: usize = 10;

/// Whether more of the records that are there change or go than the budget allows: octoDNS refuses such a plan as well
/// (more than 30 %, from 10 records on).
fn check_change_budget(
    rendered: &BTreeMap<RecordSetKey, RenderedDnsResource>,
    there: &[(&str, &Value)],
    differences: &[Difference],
    budget: usize,
) -> Option<String> {
    let own: BTreeSet<(&str, &str)> = rendered.keys().map(|(name, kind, _)| (&**name, &**kind)).collect();
    let keys: BTreeSet<RecordSetKey> = there.iter().map(|(_, record)| record_key(record)).collect();
    let there = keys
        .iter()
        .filter(|(name, kind, _)| own.contains(&(&**name, &**kind)))
        .count();
    let of_record = |what: &ChangeKind| {
        differences
            .iter()
            .filter(|d| d.subject.starts_with("Record ") && d.what == *what)
            .count()
    };
    let changed = of_record(&ChangeKind::Changed);
    let gone = of_record(&ChangeKind::Left);
    let touched = changed + gone;
    (there >= FEW && touched * 100 > there * budget).then(|| {
        format!(
            "{} % of the {there} record sets differ (changed: {changed}, left over: {gone}), which exceeds the change \
             budget of {budget} %. Check that the zone and the blueprint are the right ones; if so, pass \
             `--change-budget {}`",
            touched * 100 / there,
            (touched * 100).div_ceil(there)
        )
    })
}

/// The rendered record sets, and the rendered health checks by their references.
type RecordsAndChecks = (
    BTreeMap<RecordSetKey, RenderedDnsResource>,
    BTreeMap<String, RenderedDnsResource>,
);

fn rendered_resources(set: &ArtifactSet) -> Result<RecordsAndChecks, String> {
    let mut records = BTreeMap::new();
    let mut checks = BTreeMap::new();
    for artifact in set.values() {
        let parse =
            || serde_json::from_str::<Value>(&artifact.text).map_err(|error| format!("{}: {error}", artifact.path));
        let whole = |value: Value, zone: &str| RenderedDnsResource {
            value,
            artifact: artifact.path.clone(),
            zone: zone.to_owned(),
            origin: artifact.origins.first().cloned(),
        };
        match artifact.kind {
            ArtifactKind::Route53Changes => {
                let batch = parse()?;
                let zone = string_field(&batch, "HostedZoneId").unwrap_or_default();
                let changes = batch.pointer("/ChangeBatch/Changes").and_then(Value::as_array);
                for record in changes
                    .into_iter()
                    .flatten()
                    .filter_map(|change| change.get("ResourceRecordSet"))
                {
                    records.insert(record_key(record), whole(record.clone(), zone));
                }
            }
            ArtifactKind::Route53HealthCheck => {
                let check = parse()?;
                if let Some(reference) = string_field(&check, "CallerReference") {
                    checks.insert(reference.to_owned(), whole(check.clone(), ""));
                }
            }
            _ => {}
        }
    }
    Ok((records, checks))
}

fn compare_checks(
    rendered: &BTreeMap<String, RenderedDnsResource>,
    live: &[(&str, &Value)],
    references: &BTreeMap<&str, String>,
    all: &mut Comparison,
) {
    let by_reference: BTreeMap<&str, &Value> = live
        .iter()
        .filter_map(|(_, check)| Some((caller_reference(check)?, *check)))
        .collect();
    let subject = |check: &Value| {
        let config = check.get("HealthCheckConfig").unwrap_or(&Value::Null);
        let about = string_field(config, "FullyQualifiedDomainName")
            .or_else(|| string_field(config, "Type"))
            .unwrap_or_default();
        format!(
            "Health check of {about} ({})",
            string_field(check, "CallerReference").unwrap_or_default()
        )
    };
    for (reference, wanted) in rendered {
        let difference = |what, changes| Difference {
            region: None,
            artifact: wanted.artifact.clone(),
            subject: subject(&wanted.value),
            what,
            changes,
            origin: wanted.origin.clone(),
            moved_from: None,
            hunks: Vec::new(),
        };
        let Some(found) = by_reference.get(reference.as_str()) else {
            let rating = dns::new_check();
            let change = build_change(
                String::new(),
                ChangeKind::Missing,
                None,
                Some(wanted.value.clone()),
                rating,
            );
            all.differences.push(difference(ChangeKind::Missing, vec![change]));
            continue;
        };
        let config =
            |check: &Value| normalize_check(check.get("HealthCheckConfig").cloned().unwrap_or_default(), references);
        let mut changes = Vec::new();
        diff_leaves("", &config(&wanted.value), &config(found), &mut |at, before, after| {
            let rating = dns::rate_check_field(&at);
            changes.push(build_change(
                at,
                change_kind(before, after),
                before.cloned(),
                after.cloned(),
                rating,
            ));
        });
        if changes.is_empty() {
            all.same += 1;
        } else {
            all.differences.push(difference(ChangeKind::Changed, changes));
        }
    }
    // The reference prefixes of this blueprint and environment, such as `hagen-4f47376f-`.
    let prefixes: BTreeSet<&str> = rendered
        .keys()
        .filter_map(|reference| reference_prefix(reference))
        .collect();
    for (source, check) in live {
        let Some(reference) = caller_reference(check) else {
            continue;
        };
        let own = reference_prefix(reference).is_some_and(|prefix| prefixes.contains(prefix));
        if own && !rendered.contains_key(reference) {
            let rating = dns::leftover_check();
            let change = build_change(String::new(), ChangeKind::Left, Some((*check).clone()), None, rating);
            all.differences.push(Difference {
                region: None,
                artifact: (*source).to_owned(),
                subject: subject(check),
                what: ChangeKind::Left,
                changes: vec![change],
                origin: None,
                moved_from: None,
                hunks: Vec::new(),
            });
        }
    }
}

fn compare_records(
    rendered: &BTreeMap<RecordSetKey, RenderedDnsResource>,
    (live, there): (&Route53State<'_>, &[(&str, &Value)]),
    references: &BTreeMap<&str, String>,
    all: &mut Comparison,
) {
    let by_key: BTreeMap<RecordSetKey, &Value> =
        there.iter().map(|(_, record)| (record_key(record), *record)).collect();
    let names: BTreeSet<(&str, &str)> = by_key.keys().map(|(name, kind, _)| (&**name, &**kind)).collect();
    for (known, wanted) in rendered {
        let difference = |what, changes| Difference {
            region: None,
            artifact: wanted.artifact.clone(),
            subject: record_subject(known),
            what,
            changes,
            origin: wanted.origin.clone(),
            moved_from: None,
            hunks: Vec::new(),
        };
        let Some(found) = by_key.get(known) else {
            let rating = dns::new_record(names.contains(&(&*known.0, &*known.1)));
            let change = build_change(
                String::new(),
                ChangeKind::Missing,
                None,
                Some(wanted.value.clone()),
                rating,
            );
            all.differences.push(difference(ChangeKind::Missing, vec![change]));
            continue;
        };
        let side =
            |record: &Value, own: bool| normalize_record(record, &wanted.zone, own, live.checks.is_some(), references);
        let mut changes = Vec::new();
        diff_leaves(
            "",
            &side(&wanted.value, true),
            &side(found, false),
            &mut |at, before, after| {
                let rating = dns::rate_record_field(found, &at, before.is_none() || after.is_none());
                changes.push(build_change(
                    at,
                    change_kind(before, after),
                    before.cloned(),
                    after.cloned(),
                    rating,
                ));
            },
        );
        if changes.is_empty() {
            all.same += 1;
        } else {
            all.differences.push(difference(ChangeKind::Changed, changes));
        }
    }
    // Other answers of names that are rendered. What else is in a zone is not hagen's.
    let own: BTreeSet<(&str, &str)> = rendered.keys().map(|(name, kind, _)| (&**name, &**kind)).collect();
    for (source, record) in there {
        let known = record_key(record);
        if own.contains(&(&*known.0, &*known.1)) && !rendered.contains_key(&known) {
            let rating = dns::leftover_record();
            let change = build_change(String::new(), ChangeKind::Left, Some((*record).clone()), None, rating);
            all.differences.push(Difference {
                region: None,
                artifact: (*source).to_owned(),
                subject: record_subject(&known),
                what: ChangeKind::Left,
                changes: vec![change],
                origin: None,
                moved_from: None,
                hunks: Vec::new(),
            });
        }
    }
}

fn change_kind(before: Option<&Value>, after: Option<&Value>) -> ChangeKind {
    match (before, after) {
        (None, _) => ChangeKind::Missing,
        // A record set is written as a whole: what is not rendered goes.
        _ => ChangeKind::Changed,
    }
}

fn build_change(
    at: String,
    what: ChangeKind,
    before: Option<Value>,
    after: Option<Value>,
    rating: RiskRating,
) -> Change {
    Change {
        at,
        what,
        before,
        after,
        owner: None,
        graded: rating,
    }
}

fn record_subject((name, kind, identifier): &RecordSetKey) -> String {
    match identifier.as_str() {
        "" => format!("Record {name} {kind}"),
        identifier => format!("Record {name} {kind} [{identifier}]"),
    }
}

fn string_field<'a>(value: &'a Value, key: &str) -> Option<&'a str> {
    value.get(key).and_then(Value::as_str)
}

/// A name as Route 53 compares it: in small letters, with the escape of `*` undone, without the last dot.
fn normalize_name(text: &str) -> String {
    text.trim_end_matches('.').to_ascii_lowercase().replace("\\052", "*")
}

fn record_key(record: &Value) -> RecordSetKey {
    let part = |key| string_field(record, key).unwrap_or_default();
    (
        normalize_name(part("Name")),
        part("Type").to_owned(),
        part("SetIdentifier").to_owned(),
    )
}

/// The caller reference without the numeric suffix of a recreated check. Route 53 accepts each reference only once.
fn caller_reference(check: &Value) -> Option<&str> {
    let whole = string_field(check, "CallerReference")?;
    let end = whole.match_indices('-').nth(2).map_or(whole.len(), |(at, _)| at);
    if whole.starts_with("hagen-") {
        whole.get(..end)
    } else {
        Some(whole)
    }
}

fn reference_prefix(reference: &str) -> Option<&str> {
    let end = reference.strip_prefix("hagen-")?.find('-')?;
    reference.get(.."hagen-".len() + end + 1)
}

/// A record set without what is only written differently.
fn normalize_record(
    record: &Value,
    zone: &str,
    rendered: bool,
    checks: bool,
    references: &BTreeMap<&str, String>,
) -> Value {
    let mut record = record.clone();
    let Some(map) = record.as_object_mut() else {
        return record;
    };
    for key in ["Name", "Type", "SetIdentifier"] {
        map.remove(key);
    }
    if let Some(Value::Array(values)) = map.get_mut("ResourceRecords") {
        values.sort_by_key(Value::to_string);
        if values.is_empty() {
            map.remove("ResourceRecords");
        }
    }
    if let Some(Value::String(id)) = map.get_mut("HealthCheckId") {
        if !checks {
            // Without a list of checks, only the presence of one can be compared.
            *id = "a health check".to_owned();
        } else if !rendered && let Some(reference) = references.get(id.as_str()) {
            *id = reference.clone();
        }
    }
    if let Some(Value::Object(alias)) = map.get_mut("AliasTarget") {
        if let Some(Value::String(target)) = alias.get_mut("DNSName") {
            *target = normalize_name(target).trim_start_matches("dualstack.").to_owned();
        }
        // An alias within the zone: a rehearsal zone has a different id.
        let inside = alias
            .get("DNSName")
            .and_then(Value::as_str)
            .is_some_and(|target| !target.ends_with(".amazonaws.com"));
        let own = alias.get("HostedZoneId").and_then(Value::as_str) == Some(zone);
        if inside && (own || !rendered) {
            alias.insert("HostedZoneId".to_owned(), Value::from("its own zone"));
        }
    }
    record
}

/// The configuration of a check with what Route 53 fills in, and its children by hagen's references.
fn normalize_check(mut config: Value, references: &BTreeMap<&str, String>) -> Value {
    let Some(map) = config.as_object_mut() else {
        return config;
    };
    let kind = map.get("Type").and_then(Value::as_str).unwrap_or_default().to_owned();
    let sends_requests = kind.starts_with("HTTP") || kind == "TCP";
    let mut put = |key: &str, value: Value| {
        if map.get(key).is_none_or(Value::is_null) {
            map.insert(key.to_owned(), value);
        }
    };
    put("Inverted", false.into());
    put("Disabled", false.into());
    if sends_requests {
        put("RequestInterval", 30.into());
        put("FailureThreshold", 3.into());
        put("MeasureLatency", false.into());
        put("EnableSNI", kind.starts_with("HTTPS").into());
    } else {
        // A check that makes no request may still be listed with this field.
        map.remove("EnableSNI");
    }
    if let Some(Value::Array(children)) = map.get_mut("ChildHealthChecks") {
        for child in children.iter_mut() {
            if let Some(reference) = child.as_str().and_then(|id| references.get(id)) {
                *child = Value::from(reference.clone());
            }
        }
        children.sort_by_key(Value::to_string);
    }
    map.retain(|_, value| !matches!(value, Value::Null) && value.as_array().is_none_or(|items| !items.is_empty()));
    config
}

/// The leaves that differ: where, what is deployed, what is rendered.
fn diff_leaves(at: &str, wanted: &Value, live: &Value, found: &mut impl FnMut(String, Option<&Value>, Option<&Value>)) {
    let Some((a, b)) = wanted.as_object().zip(live.as_object()) else {
        if wanted != live {
            found(at.to_owned(), Some(live), Some(wanted));
        }
        return;
    };
    let below = |key: &str| {
        if at.is_empty() {
            key.to_owned()
        } else {
            format!("{at}.{key}")
        }
    };
    for (key, value) in a {
        match b.get(key) {
            Some(other) => diff_leaves(&below(key), value, other, found),
            None => found(below(key), None, Some(value)),
        }
    }
    for (key, value) in b.iter().filter(|(key, _)| !a.contains_key(*key)) {
        found(below(key), Some(value), None);
    }
}
