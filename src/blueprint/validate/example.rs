//! Builds one-line examples from the schema, for messages. The test below pastes each one into a blueprint.

use serde_json::{Map, Value};

use crate::blueprint::schema::follow;

/// The maximum nesting depth of an example.
const DEPTH: usize = 3;

/// A value that fits a schema, in YAML's flow form; `None` where nothing can be shown.
pub(crate) fn for_schema(outer: &Value) -> Option<String> {
    example_value(outer, 0).map(|value| to_flow_yaml(&value))
}

/// A value that fits a schema: the example beside a field, its default, the example of its type, or one that is made of
/// its parts.
fn example_value(outer: &Value, depth: usize) -> Option<Value> {
    let schema = follow(outer);
    let get = |key: &str| outer.get(key).or_else(|| schema.get(key));
    let first = |source: &Value, key: &str| source.get(key).and_then(|values| values.get(0)).cloned();
    // An empty list or map is a default that shows nothing.
    let is_informative = |value: &&Value| match value {
        Value::Array(items) => !items.is_empty(),
        Value::Object(_) => false,
        _ => true,
    };
    if let Some(known) = first(outer, "examples")
        .or_else(|| outer.get("default").filter(is_informative).cloned())
        .or_else(|| first(schema, "examples"))
        .or_else(|| first(schema, "enum"))
        .or_else(|| get("const").cloned())
    {
        return Some(known);
    }
    match get("type").and_then(Value::as_str) {
        Some("object") if depth >= DEPTH => None,
        Some("object") => {
            let properties = get("properties")
                .and_then(Value::as_object)
                .filter(|properties| !properties.is_empty());
            let Some(properties) = properties else {
                let inner = get("patternProperties")
                    .and_then(Value::as_object)
                    .and_then(|p| p.values().next());
                let inner = inner.or_else(|| get("additionalProperties").filter(|extra| extra.is_object()))?;
                return Some(Value::Object(Map::from_iter([(
                    "NAME".to_owned(),
                    example_value(inner, depth + 1)?,
                )])));
            };
            let required: Vec<&str> = get("required")
                .and_then(Value::as_array)
                .into_iter()
                .flatten()
                .filter_map(Value::as_str)
                .collect();
            // All that is required, or the first of what may be left out.
            let most = if required.is_empty() { 1 } else { required.len() };
            let shown = properties
                .iter()
                .filter(|(name, _)| required.is_empty() || required.contains(&name.as_str()));
            let fields = shown
                .filter_map(|(name, field)| Some((name.clone(), example_value(field, depth + 1)?)))
                .take(most);
            let fields: Map<String, Value> = fields.collect();
            (!fields.is_empty()).then_some(Value::Object(fields))
        }
        Some("array") => Some(Value::Array(vec![
            get("items").and_then(|items| example_value(items, depth + 1))?,
        ])),
        Some("integer") if get("maximum").and_then(Value::as_u64) == Some(65_535) => Some(8080.into()),
        Some("integer") => Some(get("minimum").and_then(Value::as_u64).unwrap_or(1).max(1).into()),
        Some("boolean") => Some(true.into()),
        _ => None,
    }
}

/// A value as it is written in one line of YAML.
pub(crate) fn to_flow_yaml(value: &Value) -> String {
    match value {
        Value::String(text) => quote_if_needed(text),
        Value::Array(items) => format!("[{}]", items.iter().map(to_flow_yaml).collect::<Vec<_>>().join(", ")),
        Value::Object(fields) => {
            let field =
                |(name, value): (&String, &Value)| format!("{}: {}", quote_if_needed(name), to_flow_yaml(value));
            format!("{{{}}}", fields.iter().map(field).collect::<Vec<_>>().join(", "))
        }
        other => other.to_string(),
    }
}

/// A text as it has to be written in a flow map.
pub(crate) fn quote_if_needed(text: &str) -> String {
    let word = matches!(
        text.to_ascii_lowercase().as_str(),
        "yes" | "no" | "on" | "off" | "y" | "n" | "true" | "false" | "null"
    );
    let plain = text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '/')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./@".contains(c));
    let image = text.contains("@sha256:") && !text.contains(": ");
    let with_unit =
        text.starts_with(|c: char| c.is_ascii_digit()) && text.ends_with(|c: char| c.is_ascii_alphabetic() || c == '%');
    if (plain && !word) || image || with_unit {
        text.to_owned()
    } else {
        format!("\"{text}\"")
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rayon::prelude::*;
    use serde_json::Value;

    use super::{example_value, for_schema};
    use crate::blueprint::load::{Input, parse};
    use crate::blueprint::schema::{SCHEMA, follow};

    /// A suggestion must be valid in at least one of these. They use the same names as the suggestions.
    fn base_blueprints() -> [String; 14] {
        let one_service = include_str!("../../../examples/one-service/blueprint.yaml");
        [
            include_str!("../../../blueprints/minimal.yaml").to_owned(),
            one_service.to_owned(),
            one_service.replace("\nedge:\n", "\nedge:\n  ingress: nginx\n"),
            include_str!("../../../blueprints/agentic-platform.yaml").replace("s3-primary", "store"),
            include_str!("../../../blueprints/loopback-hosts.yaml")
                .replace("rack-", "zone-")
                .replace("backup.disk", "backup.store")
                .replace("\n  disk:", "\n  store:")
                .replace("127.0.0.", "10.9.0."),
            include_str!("../../../tests/conformance/blueprints/redis-sentinel-tls.yaml")
                .replace("rack-", "zone-")
                .replace("127.0.0.", "10.9.0."),
            include_str!("../../../tests/conformance/blueprints/cloudnative-regions.yaml").to_owned(),
            include_str!("../../../tests/conformance/blueprints/providers.yaml").to_owned(),
            include_str!("../../../blueprints/multi-agent.yaml").replace("no-agents", "no-search"),
            include_str!("../../../blueprints/fastapi-supabase.yaml").to_owned(),
            include_str!("../../../blueprints/vercel-supabase.yaml").to_owned(),
            include_str!("../../../blueprints/websocket-relay.yaml").to_owned(),
            include_str!("../../../blueprints/minimal.yaml").replacen(
                "    port: 8080\n",
                "    port: 8080\n    env: {DATABASE: {from: postgres.main, text: '{host}'}}\n",
                1,
            ),
            include_str!("../../../tests/blueprints/virtual-address.yaml").to_owned(),
        ]
    }

    /// The suggestions that depend on other fields, each with the id that asks for those.
    fn dependent_suggestions() -> Vec<(String, String)> {
        let table = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/suggestions.tsv")).unwrap();
        let rows = table.lines().filter_map(|line| line.split_once('\t'));
        rows.map(|(path, id)| (path.to_owned(), id.to_owned())).collect()
    }

    fn get_keyword<'a>(outer: &'a Value, key: &str) -> Option<&'a Value> {
        outer.get(key).or_else(|| follow(outer).get(key))
    }

    fn item_schema(outer: &Value) -> Option<&Value> {
        let pattern = get_keyword(outer, "patternProperties")
            .and_then(Value::as_object)
            .and_then(|p| p.values().next());
        pattern
            .or_else(|| get_keyword(outer, "additionalProperties").filter(|extra| extra.is_object()))
            .or_else(|| get_keyword(outer, "items"))
    }

    fn child_schema<'a>(outer: &'a Value, step: &str) -> Option<&'a Value> {
        get_keyword(outer, "properties")
            .and_then(|properties| properties.get(step))
            .or_else(|| item_schema(outer))
    }

    /// Every path of the language; `*` is any name or place.
    fn collect_paths(outer: &Value, at: &[String], all: &mut Vec<Vec<String>>) {
        if get_keyword(outer, "x-hagen-patch").is_some() {
            return;
        }
        let properties = get_keyword(outer, "properties").and_then(Value::as_object);
        let names = properties.into_iter().flat_map(|p| p.keys().map(String::as_str));
        let star = item_schema(outer).is_some().then_some("*");
        for step in names.chain(star) {
            let here = [at, &[step.to_owned()]].concat();
            all.push(here.clone());
            collect_paths(child_schema(outer, step).unwrap(), &here, all);
        }
    }

    /// Puts a suggestion where its path leads; what is missing above it is made of the suggestions for that.
    fn insert_suggestion(document: &mut Value, outer: &Value, steps: &[String], suggestion: &Value) -> Option<()> {
        let Some((step, rest)) = steps.split_first() else {
            *document = suggestion.clone();
            return Some(());
        };
        let schema = child_schema(outer, step)?;
        let inside = match document {
            Value::Array(items) => items.get_mut(0)?,
            Value::Object(fields) => {
                let name = if step == "*" {
                    fields.keys().next()?.clone()
                } else {
                    step.clone()
                };
                fields.entry(name).or_insert(example_value(schema, 0)?)
            }
            _ => return None,
        };
        insert_suggestion(inside, schema, rest, suggestion)
    }

    fn load_findings(document: &Value) -> BTreeSet<String> {
        let input = Input {
            name: "pasted".to_owned(),
            text: document.to_string(),
            directory: None,
        };
        let loaded = parse(vec![input]).load(0, None);
        loaded
            .problems
            .iter()
            .map(|problem| format!("{} {}", problem.id, problem.title))
            .collect()
    }

    #[test]
    fn pasted_suggestions_are_valid() {
        let bases: Vec<(Value, BTreeSet<String>)> = base_blueprints()
            .iter()
            .map(|text| {
                let mut base: Value = serde_yaml::from_str(text).unwrap();
                base.as_object_mut().unwrap().remove("environments");
                let known = load_findings(&base);
                (base, known)
            })
            .collect();
        let mut all = Vec::new();
        collect_paths(&SCHEMA, &[], &mut all);
        assert!(all.len() > 300, "{}", all.len());
        let all = crate::sweep::sample(all, 8);
        let dependent = dependent_suggestions();
        let refused = |path: &Vec<String>| {
            let schema = path
                .iter()
                .try_fold(&*SCHEMA, |at, step| child_schema(at, step))
                .unwrap();
            let suggestion: Value = serde_yaml::from_str(&for_schema(schema)?).unwrap();
            let mut errors = Vec::new();
            for (base, known) in &bases {
                let mut document = base.clone();
                if insert_suggestion(&mut document, &SCHEMA, path, &suggestion).is_none() {
                    continue;
                }
                let new: Vec<String> = load_findings(&document).difference(known).cloned().collect();
                let counted = |finding: &String| {
                    dependent
                        .iter()
                        .any(|(field, id)| *field == path.join(".") && finding.starts_with(id))
                };
                if new.iter().all(counted) {
                    return None;
                }
                errors.push(new.join("; "));
            }
            Some(format!(
                "{}: {suggestion}\n    {}",
                path.join("."),
                errors.join("\n    ")
            ))
        };
        let refused: Vec<String> = all.par_iter().filter_map(refused).collect();
        assert!(
            refused.is_empty(),
            "{} of {}\n{}",
            refused.len(),
            all.len(),
            refused.join("\n")
        );
    }

    #[test]
    fn every_field_has_a_suggestion() {
        let mut all = Vec::new();
        collect_paths(&SCHEMA, &[], &mut all);
        let silent = |path: &&Vec<String>| {
            let schema = path
                .iter()
                .try_fold(&*SCHEMA, |at, step| child_schema(at, step))
                .unwrap();
            for_schema(schema).is_none_or(|text| text.contains('…') || text.contains("NAME"))
        };
        let silent: Vec<String> = all.iter().filter(silent).map(|path| path.join(".")).collect();
        assert!(silent.is_empty(), "{} {silent:#?}", silent.len());
    }
}
