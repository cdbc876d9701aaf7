//! Undoes what Thanos does to `/api/v1/rules`: it lists the rules of every Prometheus, and writes each one's external
//! labels over the labels of its rules.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use crate::blueprint::Blueprint;

/// Loaded groups of rules, as the region's own Prometheus would list them.
pub(super) struct RestoredGroups {
    pub groups: Vec<Value>,
    /// The names of the external labels.
    pub external: BTreeSet<String>,
}

/// `rendered` holds the rules of the region's files. Rules from files stay as they are.
pub(super) fn restore_groups(
    blueprint: &Blueprint,
    region: Option<&str>,
    rendered: &[Value],
    mut groups: Vec<Value>,
) -> RestoredGroups {
    let is_elsewhere = |name: &&str| {
        region.is_some_and(|own| own != *name) && rendered.iter().all(|rule| rule["labels"]["region"] != *name)
    };
    let elsewhere: Vec<&str> = blueprint
        .regions
        .iter()
        .map(|item| item.name.as_str())
        .filter(is_elsewhere)
        .collect();
    for rules in rule_lists(&mut groups) {
        rules.retain(|rule| !is_from_api(rule) || elsewhere.iter().all(|name| rule["labels"]["region"] != *name));
    }
    let originals: BTreeMap<_, _> = rendered.iter().map(|rule| (rule_identity(rule), rule)).collect();
    let external = find_external_labels(&originals, &groups);
    for rule in rule_lists(&mut groups).flatten().filter(|rule| is_from_api(rule)) {
        let original = originals.get(&rule_identity(rule));
        let Some(labels) = rule.get_mut("labels").and_then(Value::as_object_mut) else {
            continue;
        };
        labels.retain(|name, _| !external.contains(name));
        // `cluster` is a common external label, and also names the store of an alert.
        labels.extend(
            external
                .iter()
                .filter_map(|name| Some((name.clone(), original?["labels"].get(name)?.clone()))),
        );
    }
    RestoredGroups { groups, external }
}

fn rule_lists(groups: &mut [Value]) -> impl Iterator<Item = &mut Vec<Value>> {
    groups
        .iter_mut()
        .filter_map(|group| group.get_mut("rules")?.as_array_mut())
}

fn is_from_api(rule: &Value) -> bool {
    rule["query"].is_string()
}

/// The name of a rule and the strings in its expression. They say what it watches, whatever its labels and thresholds.
type RuleIdentity = (String, BTreeSet<String>);

fn rule_identity(rule: &Value) -> RuleIdentity {
    let text = |keys: &[&str]| keys.iter().find_map(|key| rule[*key].as_str()).unwrap_or_default();
    let strings = text(&["expr", "query"]).split('"').skip(1).step_by(2);
    (
        text(&["alert", "record", "name"]).to_owned(),
        strings.map(str::to_owned).collect(),
    )
}

/// The API does not mark external labels. They have one value on all rules, even on those rendered without them.
fn find_external_labels(originals: &BTreeMap<RuleIdentity, &Value>, groups: &[Value]) -> BTreeSet<String> {
    let mut loaded = BTreeSet::new();
    let mut carriers: BTreeMap<(&String, Option<&str>), BTreeSet<&RuleIdentity>> = BTreeMap::new();
    let mut added = BTreeSet::new();
    for rule in groups
        .iter()
        .filter_map(|group| group["rules"].as_array())
        .flatten()
        .filter(|rule| is_from_api(rule))
    {
        let Some((identity, original)) = originals.get_key_value(&rule_identity(rule)) else {
            continue;
        };
        loaded.insert(identity);
        for (name, value) in rule["labels"].as_object().into_iter().flat_map(Map::iter) {
            carriers.entry((name, value.as_str())).or_default().insert(identity);
            if original["labels"].get(name).is_none() {
                added.insert(name);
            }
        }
    }
    // This label says whose rule it is. Restoring it would pass off the alerts of another system as ours.
    added.retain(|name| *name != "system");
    // A single rule shows no pattern.
    carriers.retain(|(name, _), rules| added.contains(name) && rules.len() == loaded.len() && loaded.len() > 1);
    carriers.into_keys().map(|(name, _)| name.clone()).collect()
}
