//! Rendered rules of Prometheus against those that it has loaded: `/api/v1/rules`, or rule files.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use super::external_labels::{RestoredGroups, restore_groups};
use super::{Change, ChangeKind, Comparison, Difference, Risk, RiskRating, SubjectKind};
use crate::blueprint::Blueprint;
use crate::document::{Path, Source, plain, yaml};
use crate::knowledge::quantities::prometheus_duration;
use crate::render::{ArtifactKind, ArtifactSet};
use crate::state::Loaded;

/// A rendered group.
struct ComparedRuleGroup {
    rules: Vec<NormalizedRule>,
    /// The same rules as the file has them.
    written: Vec<Value>,
    interval: Option<u64>,
    artifact: String,
    origin: Option<Path>,
}

/// A rule, with its times in seconds and its expression as the parser prints it.
#[derive(Clone)]
struct NormalizedRule {
    name: String,
    labels: Map<String, Value>,
    fields: Map<String, Value>,
}

impl NormalizedRule {
    /// Identifies the rule in its group. Alerts of one name differ by their labels.
    fn key(&self) -> (String, String) {
        let labels: BTreeMap<&String, &Value> = self.labels.iter().collect();
        (self.name.clone(), serde_json::to_string(&labels).unwrap_or_default())
    }
}

/// Compares the rules of each region with those of its sources.
pub(crate) fn compare_rules(blueprint: &Blueprint, set: &ArtifactSet, live: &[&Loaded]) -> Comparison {
    let mut all = Comparison::default();
    let mut sources: BTreeMap<Option<String>, Vec<&Loaded>> = BTreeMap::new();
    for loaded in live {
        match infer_region(blueprint, set, loaded) {
            Ok(region) => sources.entry(region).or_default().push(loaded),
            Err(why) => all.refused.push(why),
        }
    }
    for (region, sources) in sources {
        compare_region(blueprint, set, region, &sources, &mut all);
    }
    all
}

/// The name and the labels of each rule that is rendered for a region.
pub(super) fn rendered_alerts(set: &ArtifactSet, region: &str) -> Vec<(String, Value)> {
    let rules = rendered_groups(set, Some(region))
        .into_values()
        .flat_map(|group| group.rules);
    rules
        .filter(|rule| !rule.name.contains(':'))
        .map(|rule| (rule.name, rule.labels.into()))
        .collect()
}

/// The groups that these sources have loaded for a region, without external labels.
pub(super) fn loaded_groups(blueprint: &Blueprint, set: &ArtifactSet, region: &str, sources: &[&Loaded]) -> Vec<Value> {
    restore_sources(blueprint, Some(region), &rendered_groups(set, Some(region)), sources).groups
}

fn restore_sources(
    blueprint: &Blueprint,
    region: Option<&str>,
    rendered: &BTreeMap<String, ComparedRuleGroup>,
    sources: &[&Loaded],
) -> RestoredGroups {
    let written: Vec<Value> = rendered.values().flat_map(|group| &group.written).cloned().collect();
    restore_groups(
        blueprint,
        region,
        &written,
        sources.iter().flat_map(|loaded| &loaded.groups).cloned().collect(),
    )
}

/// The rules and the interval of each loaded group. Equal rules of several replicas count once.
fn index_groups(groups: &[Value]) -> BTreeMap<&str, (Vec<NormalizedRule>, Option<u64>)> {
    let mut live: BTreeMap<&str, (Vec<NormalizedRule>, Option<u64>)> = BTreeMap::new();
    let mut seen = BTreeSet::new();
    for group in groups {
        let name = group.get("name").and_then(Value::as_str).unwrap_or_default();
        let (rules, interval) = live.entry(name).or_default();
        let is_new =
            |rule: &NormalizedRule| seen.insert((name, rule.name.clone(), serde_json::to_string(&rule.fields).ok()));
        rules.extend(rules_of(group).iter().filter_map(parse_rule).filter(is_new));
        *interval = parse_seconds(group.get("interval"));
    }
    live
}

/// The region that a source is of: the one that people named, or that of the labels of its alerts; none for the global
/// one.
fn infer_region(blueprint: &Blueprint, set: &ArtifactSet, loaded: &Loaded) -> Result<Option<String>, String> {
    let rendered: BTreeSet<Option<String>> = set
        .values()
        .filter(|artifact| artifact.kind == ArtifactKind::PrometheusRules)
        .map(|artifact| artifact.region.clone())
        .collect();
    let named = loaded
        .name
        .as_ref()
        .map(|name| (name != "global").then(|| name.clone()));
    if let Some(named) = named {
        let known = rendered.contains(&named);
        return if known {
            Ok(named)
        } else {
            Err(format!(
                "{}: no rules are rendered for `{}`",
                loaded.source,
                named.unwrap_or_default()
            ))
        };
    }
    let labels: BTreeSet<&str> = loaded
        .groups
        .iter()
        .flat_map(rules_of)
        .filter(|rule| rule.pointer("/labels/system").and_then(Value::as_str) == Some(blueprint.name.as_str()))
        .filter_map(|rule| rule.pointer("/labels/region").and_then(Value::as_str))
        .collect();
    let labelled: Vec<&Option<String>> = rendered
        .iter()
        .filter(|region| region.as_deref().is_some_and(|region| labels.contains(region)))
        .collect();
    match (&labelled[..], rendered.len()) {
        ([only], _) => Ok((*only).clone()),
        (_, 1) => Ok(rendered.into_iter().next().flatten()),
        _ => {
            let names: Vec<String> = rendered
                .iter()
                .map(|region| format!("{}={}", region.as_deref().unwrap_or("global"), loaded.source))
                .collect();
            Err(format!(
                "{}: hagen cannot tell which region these rules are from; pass one of: {}",
                loaded.source,
                names.join(", ")
            ))
        }
    }
}

fn compare_region(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    region: Option<String>,
    sources: &[&Loaded],
    all: &mut Comparison,
) {
    let rendered = rendered_groups(set, region.as_deref());
    let RestoredGroups { groups, external } = restore_sources(blueprint, region.as_deref(), &rendered, sources);
    if !external.is_empty() {
        let region = region.as_deref().unwrap_or("global");
        let names = Vec::from_iter(external).join(", ");
        all.notes.push(format!(
            "these labels are not compared, because every rule of {region} has them as external labels: {names}"
        ));
    }
    let live = index_groups(&groups);
    for (name, group) in &rendered {
        let difference = |subject: String, kind: SubjectKind, what: ChangeKind, changes: Vec<Change>| Difference {
            region: region.clone(),
            origin: group.origin.clone(),
            ..Difference::new(&group.artifact, subject, kind, what, changes)
        };
        let (found, interval) = live.get(name.as_str()).cloned().unwrap_or_default();
        if let Some(wanted) = group.interval
            && let Some(has) = interval
            && wanted != has
        {
            let change = field_change("interval", Some(has.into()), Some(wanted.into()));
            all.differences.push(difference(
                format!("Group {name}"),
                SubjectKind::Other,
                ChangeKind::Changed,
                vec![change],
            ));
        }
        for wanted in &group.rules {
            let subject = format!("Rule {name}/{}", wanted.name);
            // A replica that is up to date must not hide one that is not.
            let copies = found
                .iter()
                .filter(|other| other.name == wanted.name && other.labels == wanted.labels);
            let exact = copies.min_by_key(|other| other.fields == wanted.fields);
            // Fall back to the only unmatched alert of the same name, whose labels have changed.
            let named = || {
                let is_another = |other: &&NormalizedRule| group.rules.iter().any(|rule| rule.key() == other.key());
                let mut others = found
                    .iter()
                    .filter(|other| other.name == wanted.name && !is_another(other));
                others.next().filter(|_| others.next().is_none())
            };
            let Some(other) = exact.or_else(named) else {
                let rating = RiskRating::new(Risk::Reload, "this rule raises no alert until Prometheus loads it");
                let after = Some(Value::Object(wanted.fields.clone()));
                let change = Change {
                    at: String::new(),
                    what: ChangeKind::Missing,
                    before: None,
                    after,
                    owner: None,
                    graded: rating,
                };
                all.differences.push(difference(
                    subject,
                    SubjectKind::Rule(wanted.name.clone()),
                    ChangeKind::Missing,
                    vec![change],
                ));
                continue;
            };
            let mut changes = Vec::new();
            let keys: BTreeSet<&String> = wanted.fields.keys().chain(other.fields.keys()).collect();
            for key in keys {
                let after = wanted.fields.get(key);
                let before = other.fields.get(key);
                if after != before {
                    changes.push(field_change(key, before.cloned(), after.cloned()));
                }
            }
            if changes.is_empty() {
                all.same += 1;
            } else {
                all.differences.push(difference(
                    subject,
                    SubjectKind::Rule(wanted.name.clone()),
                    ChangeKind::Changed,
                    changes,
                ));
            }
        }
    }
    // Alerts of this system that are rendered no more; what others load beside them is theirs.
    let known: BTreeSet<&str> = rendered
        .values()
        .flat_map(|group| &group.rules)
        .map(|rule| rule.name.as_str())
        .collect();
    for (name, (rules, _)) in live {
        for rule in rules {
            let own = rule.labels.get("system").and_then(Value::as_str) == Some(blueprint.name.as_str())
                && region
                    .as_deref()
                    .is_none_or(|region| rule.labels.get("region").is_none_or(|own| own == region));
            if own && !known.contains(rule.name.as_str()) {
                let rating = RiskRating::new(Risk::Reload, "this rule can still fire until its file is removed");
                let before = Some(Value::Object(rule.fields));
                let change = Change {
                    at: String::new(),
                    what: ChangeKind::Left,
                    before,
                    after: None,
                    owner: None,
                    graded: rating,
                };
                all.differences.push(Difference {
                    region: region.clone(),
                    ..Difference::new(
                        &sources.first().map_or_else(String::new, |loaded| loaded.source.clone()),
                        format!("Rule {name}/{}", rule.name),
                        SubjectKind::Rule(rule.name.clone()),
                        ChangeKind::Left,
                        vec![change],
                    )
                });
            }
        }
    }
}

fn rendered_groups(set: &ArtifactSet, region: Option<&str>) -> BTreeMap<String, ComparedRuleGroup> {
    let mut groups = BTreeMap::new();
    let own = |artifact: &&crate::render::Artifact| {
        artifact.kind == ArtifactKind::PrometheusRules && artifact.region.as_deref() == region
    };
    for artifact in set.values().filter(own) {
        let source = Source::new(artifact.path.clone(), artifact.text.clone());
        for document in yaml::parse_foreign(&source, 0).documents.iter().map(plain::json) {
            for group in document.get("groups").and_then(Value::as_array).into_iter().flatten() {
                let name = group.get("name").and_then(Value::as_str).unwrap_or_default();
                let rules = rules_of(group).iter().filter_map(parse_rule).collect();
                let interval = parse_seconds(group.get("interval"));
                let origin = artifact.origins.first().cloned();
                let artifact = artifact.path.clone();
                let written = rules_of(group).to_vec();
                groups.insert(
                    name.to_owned(),
                    ComparedRuleGroup {
                        rules,
                        written,
                        interval,
                        artifact,
                        origin,
                    },
                );
            }
        }
    }
    groups
}

fn rules_of(group: &Value) -> &[Value] {
    group
        .get("rules")
        .and_then(Value::as_array)
        .map(Vec::as_slice)
        .unwrap_or_default()
}

/// Parses a rule from a file or from the Prometheus API.
fn parse_rule(rule: &Value) -> Option<NormalizedRule> {
    let text = |keys: &[&str]| keys.iter().find_map(|key| rule.get(*key)).and_then(Value::as_str);
    let name = text(&["alert", "record", "name"])?.to_owned();
    let map = |key: &str| match rule.get(key) {
        Some(Value::Object(map)) => {
            // Key order is irrelevant.
            let sorted: BTreeMap<&String, &Value> = map.iter().collect();
            sorted
                .into_iter()
                .map(|(key, value)| (key.clone(), value.clone()))
                .collect()
        }
        _ => Map::new(),
    };
    let labels = map("labels");
    let mut fields = Map::new();
    fields.insert(
        "expr".to_owned(),
        Value::from(normalize_expression(text(&["expr", "query"])?)),
    );
    for (key, others) in [
        ("for", ["for", "duration"]),
        ("keep_firing_for", ["keep_firing_for", "keepFiringFor"]),
    ] {
        let time = others
            .iter()
            .find_map(|key| parse_seconds(rule.get(*key)))
            .unwrap_or_default();
        fields.insert(key.to_owned(), time.into());
    }
    fields.extend(
        labels
            .iter()
            .map(|(key, value)| (format!("labels.{key}"), value.clone())),
    );
    fields.extend(
        map("annotations")
            .into_iter()
            .map(|(key, value)| (format!("annotations.{key}"), value)),
    );
    Some(NormalizedRule { name, labels, fields })
}

/// A time in seconds: `5m`, or a number, which is one already.
fn parse_seconds(value: Option<&Value>) -> Option<u64> {
    match value? {
        #[allow(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "a time is not negative, and fits"
        )]
        Value::Number(number) => number.as_f64().map(|seconds| seconds as u64),
        Value::String(text) => text.parse().ok().or_else(|| Some(prometheus_duration(text)?.as_secs())),
        _ => None,
    }
}

/// Prometheus reformats expressions, so compare them reprinted. Without a parse, only whitespace is normalized.
fn normalize_expression(text: &str) -> String {
    reprint_expression(text).unwrap_or_else(|| text.split_whitespace().collect::<Vec<_>>().join(" "))
}

#[cfg(feature = "promql")]
fn reprint_expression(text: &str) -> Option<String> {
    // These limits keep the parser from overflowing the stack.
    const LENGTH: usize = 64 << 10;
    const DEPTH: usize = 200;
    const OPERATORS: usize = 500;
    let mut deepest = 0usize;
    let mut open = 0usize;
    for byte in text.bytes() {
        match byte {
            b'(' | b'[' | b'{' => open += 1,
            b')' | b']' | b'}' => open = open.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(open);
    }
    // A chain of operators is as deep a tree as nested brackets are.
    let operators = outside_strings(text)
        .filter(|byte| matches!(byte, b'+' | b'-' | b'*' | b'/' | b'%' | b'^'))
        .count();
    let words = text
        .split_whitespace()
        .filter(|word| matches!(word.to_ascii_lowercase().as_str(), "and" | "or" | "unless"));
    if text.len() > LENGTH || deepest > DEPTH || operators + words.count() > OPERATORS {
        return None;
    }
    promql_parser::parser::parse(text)
        .ok()
        .map(|expression| expression.to_string())
}

/// The bytes of an expression outside its strings and comments: a hyphen in a list of services is not an operator.
#[cfg(feature = "promql")]
fn outside_strings(text: &str) -> impl Iterator<Item = u8> {
    let mut until = None;
    let mut escaped = false;
    text.bytes().filter(move |&byte| {
        match (until, byte) {
            _ if escaped => escaped = false,
            (Some(b'"' | b'\''), b'\\') => escaped = true,
            (Some(end), _) => until = (end != byte).then_some(end),
            (None, b'"' | b'\'' | b'`') => until = Some(byte),
            (None, b'#') => until = Some(b'\n'),
            (None, _) => return true,
        }
        false
    })
}

#[cfg(not(feature = "promql"))]
const fn reprint_expression(_text: &str) -> Option<String> {
    None
}

fn field_change(at: &str, before: Option<Value>, after: Option<Value>) -> Change {
    let kind = match (&before, &after) {
        (None, _) => ChangeKind::Missing,
        (_, None) => ChangeKind::Left,
        _ => ChangeKind::Changed,
    };
    let rating = match at {
        at if at.starts_with("annotations.") => RiskRating::new(Risk::Metadata, "only descriptive text changes"),
        _ => RiskRating::new(
            Risk::Reload,
            "the change takes effect when Prometheus reloads its rules",
        ),
    };
    Change {
        at: at.to_owned(),
        what: kind,
        before,
        after,
        owner: None,
        graded: rating,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[cfg(feature = "promql")]
    #[test]
    fn hyphens_in_strings_are_not_operators() {
        let hyphens = "-".repeat(600);
        assert!(reprint_expression(&format!("up{{pod=~\"{hyphens}\"}}")).is_some());
        for before in ["", "up{a=\"\\\"\"} ", "up{a='\"'} ", "# \"\n"] {
            assert!(
                reprint_expression(&format!("{before}{hyphens}up")).is_none(),
                "{before}"
            );
        }
    }

    #[test]
    fn file_and_api_rules_normalize_alike() {
        let file = json!({
            "alert": "A",
            "expr": "sum(up{job=\"a\"})  or vector(0) < 6",
            "for": "2m",
            "labels": {"b": "1", "a": "2"}
        });
        let loaded = json!({"name": "A", "query": "sum(up{job=\"a\"}) or vector(0) < 6", "duration": 120,
        "keepFiringFor": 0,
            "labels": {"a": "2", "b": "1"}, "annotations": {}, "state": "inactive", "type": "alerting"});
        let file = parse_rule(&file).unwrap();
        let loaded = parse_rule(&loaded).unwrap();
        assert_eq!(file.fields, loaded.fields);
        assert_eq!(file.key(), loaded.key());
        assert_eq!(parse_seconds(Some(&json!("1h30m"))), Some(5400));
        assert_eq!(parse_seconds(Some(&json!("5x"))), None);
    }
}
