//! Rendered record sets and health checks against those of Route 53.

mod leftovers;
mod ownership;
mod registry;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use self::leftovers::ZoneInventory;
use self::ownership::{AddressRecord, OwnershipEvidence, RecordFate};
use self::registry::LiveRegistry;
pub(super) use self::registry::ZoneFile;
use super::content::dns;
use super::{Change, ChangeKind, Comparison, Difference, RiskRating, SubjectKind};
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
    origin: Option<Path>,
}

/// Compares what is rendered for Route 53 with what it has.
pub(crate) fn compare_zone(set: &ArtifactSet, live: &Route53State<'_>, budget: usize) -> Result<Comparison, String> {
    let mut all = Comparison::default();
    let Some(file) = ZoneFile::read(set)? else {
        return Ok(all);
    };
    let (records, checks) = rendered_resources(set)?;
    let live_checks = live.checks.as_deref().unwrap_or_default();
    let live_records = live.records.as_deref().unwrap_or_default();
    let addresses: Vec<AddressRecord<'_>> = live_records
        .iter()
        .filter_map(|(source, record)| AddressRecord::new(source, record))
        .collect();

    let matches = match_checks(&checks, live_checks);
    let form = ComparableForm {
        file: &file,
        knows_checks: live.checks.is_some(),
        placeholders: (matches.iter())
            .filter_map(|(reference, check)| Some((string_field(check, "Id")?, format!("@{reference}@"))))
            .collect(),
    };
    let is_unchanged = |record: &&AddressRecord<'_>| {
        let wanted = records.get(&record.key);
        wanted.is_some_and(|wanted| form.of_record(&wanted.value) == form.of_record(record.value))
    };
    let registry = LiveRegistry::read(&file, live_records);
    let evidence = OwnershipEvidence {
        file: &file,
        registry: &registry,
        wanted_records: records.iter().map(|(key, it)| (key.clone(), &it.value)).collect(),
        wanted_checks: checks.iter().map(|(key, it)| (key.as_str(), &it.value)).collect(),
        records: &addresses,
        checks: (live_checks.iter())
            .filter_map(|(_, check)| Some((string_field(check, "Id")?, *check)))
            .collect(),
        unchanged: addresses.iter().filter(is_unchanged).map(|it| it.key.clone()).collect(),
    };
    let fates = evidence.record_fates();
    let inventory = ZoneInventory::new(&evidence, &fates);

    if live.checks.is_some() {
        compare_checks(&checks, &matches, &form.placeholders, &mut all);
        let source = live_checks.first().map_or("", |(source, _)| source);
        inventory.report_checks(source, &form.placeholders.keys().copied().collect(), &mut all);
    } else if !checks.is_empty() {
        all.unknown.push(
            "no source shows health checks (`aws route53 list-health-checks`), so they were not compared".to_owned(),
        );
    }
    if live.records.is_some() {
        compare_records(&records, &inventory, &form, &mut all);
        inventory.report_records(&mut all);
        inventory.report_registry(form.knows_checks, &mut all);
        let concerned = fates.iter().filter(|fate| **fate != RecordFate::Unrelated).count();
        all.over_budget
            .extend(check_change_budget(concerned, &all.differences, budget));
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
fn check_change_budget(there: usize, differences: &[Difference], budget: usize) -> Option<String> {
    let of_record = |what: &ChangeKind| {
        differences
            .iter()
            .filter(|d| d.kind == SubjectKind::Record && d.what == *what)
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
        let whole = |value: Value| RenderedDnsResource {
            value,
            artifact: artifact.path.clone(),
            origin: artifact.origins.first().cloned(),
        };
        match artifact.kind {
            ArtifactKind::Route53Changes => {
                let batch = parse()?;
                let changes = batch.pointer("/ChangeBatch/Changes").and_then(Value::as_array);
                for record in changes
                    .into_iter()
                    .flatten()
                    .filter_map(|change| change.get("ResourceRecordSet"))
                {
                    records.insert(record_key(record), whole(record.clone()));
                }
            }
            ArtifactKind::Route53HealthCheck => {
                let check = parse()?;
                if let Some(reference) = string_field(&check, "CallerReference") {
                    checks.insert(reference.to_owned(), whole(check.clone()));
                }
            }
            _ => {}
        }
    }
    Ok((records, checks))
}

/// The live check of each rendered reference. If there are several, `apply.sh` keeps only one.
fn match_checks<'a>(
    rendered: &'a BTreeMap<String, RenderedDnsResource>,
    live: &[(&str, &'a Value)],
) -> BTreeMap<&'a str, &'a Value> {
    let mut matches = BTreeMap::new();
    for (_, check) in live {
        if let Some((reference, _)) = caller_reference(check).and_then(|reference| rendered.get_key_value(reference)) {
            matches.entry(reference.as_str()).or_insert(*check);
        }
    }
    matches
}

fn check_subject(check: &Value) -> String {
    let config = &check["HealthCheckConfig"];
    let about = string_field(config, "FullyQualifiedDomainName")
        .or_else(|| string_field(config, "Type"))
        .unwrap_or_default();
    let reference = string_field(check, "CallerReference").unwrap_or_default();
    format!("Health check of {about} ({reference})")
}

fn compare_checks(
    rendered: &BTreeMap<String, RenderedDnsResource>,
    by_reference: &BTreeMap<&str, &Value>,
    references: &BTreeMap<&str, String>,
    all: &mut Comparison,
) {
    for (reference, wanted) in rendered {
        let difference = |what, changes| Difference {
            origin: wanted.origin.clone(),
            ..Difference::new(
                &wanted.artifact,
                check_subject(&wanted.value),
                SubjectKind::HealthCheck,
                what,
                changes,
            )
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
}

fn compare_records(
    rendered: &BTreeMap<RecordSetKey, RenderedDnsResource>,
    inventory: &ZoneInventory<'_>,
    form: &ComparableForm<'_>,
    all: &mut Comparison,
) {
    let live = inventory.evidence.records.iter().zip(inventory.fates);
    let by_key: BTreeMap<&RecordSetKey, (&Value, &RecordFate)> =
        live.map(|(record, fate)| (&record.key, (record.value, fate))).collect();
    let names: BTreeSet<(&str, &str)> = by_key.keys().map(|(name, kind, _)| (&**name, &**kind)).collect();
    for (known, wanted) in rendered {
        let difference = |what, changes| Difference {
            origin: wanted.origin.clone(),
            ..Difference::new(
                &wanted.artifact,
                record_subject(known),
                SubjectKind::Record,
                what,
                changes,
            )
        };
        let Some((found, fate)) = by_key.get(known) else {
            // A foreign record of the name stops apply.sh, whatever it answers.
            let siblings = by_key
                .iter()
                .filter(|((name, kind, _), (_, fate))| *name == known.0 && *kind == known.1 && fate.is_own());
            let siblings = Vec::from_iter(siblings.map(|(_, (record, _))| form.of_record(record)));
            let rating = dns::rate_unnoticed_record(&form.of_record(&wanted.value), &siblings)
                .unwrap_or_else(|| dns::new_record(is_answered(&names, known, inventory.evidence.file)));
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
        let mut changes = Vec::new();
        diff_leaves(
            "",
            &form.of_record(&wanted.value),
            &form.of_record(found),
            &mut |at, before, after| {
                let rating = if fate.is_own() {
                    dns::rate_record_field(found, &at, before.is_none() || after.is_none())
                } else {
                    dns::foreign_record()
                };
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
}

/// Whether live records answer the question for a name and type. A CNAME answers for every type. A wildcard answers for
/// a public name that has no record of its own.
fn is_answered(live: &BTreeSet<(&str, &str)>, (name, kind, _): &RecordSetKey, file: &ZoneFile) -> bool {
    let answers = |name: &str| live.contains(&(name, kind.as_str())) || live.contains(&(name, "CNAME"));
    let is_public = file.hosts.iter().any(|host| host.name == *name);
    let mut wildcards = name.match_indices('.').map(|(at, _)| format!("*{}", &name[at..]));
    answers(name) || (is_public && wildcards.any(|wildcard| answers(&wildcard)))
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

/// The name that an alias leads to. The console of AWS puts `dualstack.` before the name of a load balancer.
fn alias_target(record: &Value) -> Option<String> {
    let target = normalize_name(string_field(&record["AliasTarget"], "DNSName")?);
    Some(target.trim_start_matches("dualstack.").to_owned())
}

/// Removes from a record set what is only written differently.
struct ComparableForm<'a> {
    file: &'a ZoneFile,
    /// Whether a source lists the health checks.
    knows_checks: bool,
    /// What the rendered files have in place of each id of a health check.
    placeholders: BTreeMap<&'a str, String>,
}

impl ComparableForm<'_> {
    fn of_record(&self, record: &Value) -> Value {
        let target = alias_target(record);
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
            if !self.knows_checks {
                // Without a list of checks, only the presence of one can be compared.
                *id = "a health check".to_owned();
            } else if let Some(placeholder) = self.placeholders.get(id.as_str()) {
                *id = placeholder.clone();
            }
        }
        if let Some(Value::Object(alias)) = map.get_mut("AliasTarget")
            && let Some(target) = target
        {
            // An alias within the zone has the id of the zone, which is another one in a rehearsal.
            if self.file.is_in_zone(&target) {
                alias.insert("HostedZoneId".to_owned(), Value::from("its own zone"));
            }
            alias.insert("DNSName".to_owned(), Value::from(target));
        }
        record
    }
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
