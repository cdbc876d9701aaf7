//! `explain`: a field's meaning, type, default and fields below it, from the same schema that editors read; what an id
//! means.

use std::fmt::Write as _;

use serde_json::{Map, Value};

use super::schema::{SCHEMA, follow};
use super::validate::example::to_flow_yaml;
use crate::diagnostics::{facts, nearest, registry};
use crate::document::{Path, Step};

/// An unknown path or id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unknown {
    /// The error message.
    pub message: String,
    /// A suggested correction.
    pub fix: String,
}

/// Explains a field by its path, or a check, fact, formula or rule by its id; a name in a map may be any name or `*`, a
/// place in a list `[]` or a number.
pub fn explain(path: &str) -> Result<String, Unknown> {
    if let Some(check) = registry::find(path) {
        return Ok(format!(
            "{}\n    {}\n\nfix:      {}\n",
            check.id, check.meaning, check.fix
        ));
    }
    if facts::is_id(path) {
        return facts::find(path).map(|fact| fact.describe()).ok_or_else(|| Unknown {
            message: format!("there is no fact, formula or rule `{path}`"),
            fix: "see docs/facts.md and docs/rules.md for the lists".to_owned(),
        });
    }
    let looks_like_id = path.len() == 5
        && path.is_ascii()
        && path[..2].eq_ignore_ascii_case("BP")
        && path[2..].bytes().all(|b| b.is_ascii_digit());
    if looks_like_id {
        let message = format!("there is no check `{path}`");
        return Err(Unknown {
            message,
            fix: "use the id in brackets at the start of a finding: `error[BP007]`".to_owned(),
        });
    }
    let steps = parse_steps(path)?;
    let mut outer: &Value = &SCHEMA;
    let mut walked: Vec<String> = Vec::new();
    let mut required = false;
    let mut of_patch = None;
    let mut above = "";
    for (at, step) in steps.iter().enumerate() {
        if follow(outer).get("x-hagen-patch").is_some() {
            // An environment's patch has the schema of the base.
            of_patch = Some(walked.join("."));
            outer = &SCHEMA;
            walked.clear();
        }
        let schema = follow(outer);
        above = field_description(outer);
        let names = outer
            .get("required")
            .or_else(|| schema.get("required"))
            .and_then(Value::as_array);
        required = names.is_some_and(|names| names.iter().any(|name| name == step));
        outer = match child_schema(outer, schema, step) {
            Some(next) => next,
            None => return Err(unknown_field(outer, schema, &walked, step, &steps[at + 1..])),
        };
        walked.push(step.clone());
    }
    let text = describe_field(&walked, outer, required, above);
    Ok(match of_patch {
        Some(patch) => format!("`{patch}` overrides this field of the base:\n\n{text}"),
        None => text,
    })
}

/// The description of a field, or else of its type.
fn field_description(outer: &Value) -> &str {
    let of = |of: &'static str| outer.get(of).or_else(|| follow(outer).get(of));
    of("description").and_then(Value::as_str).unwrap_or("")
}

/// The steps of a path as messages print it; a reference such as `needs.postgres.main` is one key where the schema has
/// one.
fn parse_steps(path: &str) -> Result<Vec<String>, Unknown> {
    let path: Path = path
        .trim_matches('.')
        .replace("[*]", ".*")
        .replace("[]", "[0]")
        .parse()
        .map_err(|error| Unknown {
            message: format!("`{}` is not a valid path: {error}", path.escape_debug()),
            fix: "use the path format that messages print: `services.*.replicas.min`".to_owned(),
        })?;
    let mut steps: Vec<String> = Vec::new();
    for step in path.steps() {
        let name = match step {
            Step::Key(key) => key.clone(),
            Step::Index(_) => "[]".to_owned(),
        };
        let after_needs = steps.last().is_some_and(|last| {
            matches!(
                last.as_str(),
                "services" | "postgres" | "redis" | "brokers" | "external"
            )
        }) && steps.len() >= 2
            && steps[steps.len() - 2] == "needs";
        match steps.last_mut().filter(|_| after_needs) {
            Some(section) => *section = format!("{section}.{name}"),
            None => steps.push(name),
        }
    }
    Ok(steps)
}

fn keyword_object<'a>(outer: &'a Value, schema: &'a Value, key: &str) -> Option<&'a Map<String, Value>> {
    outer.get(key).or_else(|| schema.get(key)).and_then(Value::as_object)
}

fn child_schema<'a>(outer: &'a Value, schema: &'a Value, step: &str) -> Option<&'a Value> {
    let get = |key: &str| outer.get(key).or_else(|| schema.get(key));
    if let Some(property) = keyword_object(outer, schema, "properties").and_then(|properties| properties.get(step)) {
        return Some(property);
    }
    if get("type") == Some(&Value::from("array")) {
        return get("items");
    }
    if keyword_object(outer, schema, "properties").is_some_and(|properties| !properties.is_empty()) {
        return None;
    }
    keyword_object(outer, schema, "patternProperties")
        .and_then(|patterns| patterns.values().next())
        .or_else(|| get("additionalProperties").filter(|extra| extra.is_object()))
}

fn unknown_field(outer: &Value, schema: &Value, walked: &[String], step: &str, rest: &[String]) -> Unknown {
    let place = if walked.is_empty() {
        "a blueprint".to_owned()
    } else {
        format!("`{}`", walked.join("."))
    };
    let full: Vec<&str> = walked.iter().map(String::as_str).chain([step]).collect();
    let not_a_field = format!("`{}` is not a field", full.join(".").escape_debug());
    let names: Vec<&str> = keyword_object(outer, schema, "properties")
        .into_iter()
        .flat_map(|p| p.keys().map(String::as_str))
        .collect();
    let values = outer
        .get("enum")
        .or_else(|| schema.get("enum"))
        .and_then(Value::as_array);
    if let Some(values) = values {
        let values: Vec<&str> = values.iter().filter_map(Value::as_str).collect();
        let message = if values.contains(&step) {
            format!("`{step}` is a value of {place}, not a field")
        } else {
            not_a_field
        };
        let fix = format!(
            "the values are: {}; `hagen explain {}` describes them",
            values.join(", "),
            walked.join(".")
        );
        return Unknown { message, fix };
    }
    let elsewhere = || {
        let mut all = Vec::new();
        collect_paths_named(&SCHEMA, step, &mut Vec::new(), &mut all);
        all.sort_by_key(|path| (path.matches('.').count(), path.clone()));
        all
    };
    let fix = match nearest(step, names.iter().copied()) {
        Some(near) => {
            let whole: Vec<&str> = walked
                .iter()
                .map(String::as_str)
                .chain([near])
                .chain(rest.iter().map(String::as_str))
                .collect();
            format!("did you mean `{}`?", whole.join("."))
        }
        None if walked.is_empty() && rest.is_empty() && !elsewhere().is_empty() => {
            let all: Vec<String> = elsewhere().iter().take(5).map(|path| format!("`{path}`")).collect();
            format!("did you mean {}?", all.join(" or "))
        }
        None if names.is_empty() => format!("{place} has no fields"),
        None => format!("use one of: {}", names.join(", ")),
    };
    Unknown {
        message: not_a_field,
        fix,
    }
}

/// Every path that ends in a name.
fn collect_paths_named(outer: &Value, name: &str, at: &mut Vec<String>, all: &mut Vec<String>) {
    let schema = follow(outer);
    for (field, inner) in keyword_object(outer, schema, "properties").into_iter().flatten() {
        at.push(field.clone());
        if field == name {
            all.push(at.join("."));
        }
        collect_paths_named(inner, name, at, all);
        at.pop();
    }
    let is_map = keyword_object(outer, schema, "properties").is_none_or(Map::is_empty);
    if let Some(inner) = child_schema(outer, schema, "*").filter(|_| is_map) {
        at.push("*".to_owned());
        collect_paths_named(inner, name, at, all);
        at.pop();
    }
}

fn describe_field(walked: &[String], outer: &Value, required: bool, above: &str) -> String {
    let schema = follow(outer);
    let get = |key: &str| outer.get(key).or_else(|| schema.get(key));
    let mut out = String::new();
    let title = if walked.is_empty() {
        "the blueprint".to_owned()
    } else {
        walked.join(".")
    };
    let _ = writeln!(out, "{title}");
    let mut words = get("description").and_then(Value::as_str).unwrap_or("").to_owned();
    if words.is_empty() && !above.is_empty() {
        // Map entries often have no description of their own.
        words = format!("An entry of: {above}");
    }
    for line in words.lines() {
        let _ = writeln!(out, "{}", format!("    {line}").trim_end());
    }
    // Add the type's description if it differs.
    if let Some(of_type) = schema
        .get("description")
        .and_then(Value::as_str)
        .filter(|text| adds_information(text, &words))
    {
        for line in of_type.lines() {
            let _ = writeln!(out, "    {line}");
        }
    }
    let _ = writeln!(out, "\ntype:     {}", type_name(outer));
    if required {
        let _ = writeln!(out, "required: yes");
    }
    match outer.get("default").or_else(|| schema.get("default")) {
        Some(default) if !default.is_object() && !default.is_array() => {
            let _ = writeln!(out, "default:  {}", format_scalar(default));
        }
        Some(default) if default.as_array().is_some_and(|items| !items.is_empty()) => {
            let _ = writeln!(out, "default:  {}", to_flow_yaml(default));
        }
        _ => {}
    }
    if let Some(values) = get("x-hagen-values").and_then(Value::as_object) {
        let _ = writeln!(out, "values:");
        let width = values.keys().map(String::len).max().unwrap_or(0);
        for (name, meaning) in values {
            let _ = writeln!(out, "    {name:width$}  {}", meaning.as_str().unwrap_or(""));
        }
    }
    if let Some(examples) = get("examples").and_then(Value::as_array) {
        let written = |value: &Value| {
            if value.is_object() || value.is_array() {
                to_flow_yaml(value)
            } else {
                format_scalar(value)
            }
        };
        let examples: Vec<String> = examples.iter().map(written).collect();
        let _ = writeln!(out, "examples: {}", examples.join(", "));
    } else if let Some(item) = get("items").and_then(|items| follow(items).get("examples")?.get(0)) {
        let _ = writeln!(out, "examples: {}", to_flow_yaml(&Value::from(vec![item.clone()])));
    }
    if let Some(files) = super::schema::renders_into(walked) {
        let _ = writeln!(out, "renders:  {files}");
    }
    if keyword_object(outer, schema, "properties").is_some_and(|properties| !properties.is_empty()) {
        write_fields(&mut out, "fields:", outer);
    } else if get("type") == Some(&Value::from("object"))
        && let Some(inner) = child_schema(outer, schema, "*")
    {
        // For a map, show the fields of its entries.
        write_fields(&mut out, &format!("fields of each, {title}.*:"), inner);
    } else if get("type") == Some(&Value::from("array"))
        && let Some(inner) = get("items")
    {
        write_fields(&mut out, &format!("fields of each, {title}[]:"), inner);
    }
    out
}

/// Whether most of the longer words in `text` are missing from `shown`.
fn adds_information(text: &str, shown: &str) -> bool {
    let words = |text: &str| -> Vec<String> {
        let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| word.len() > 3);
        // Singular and plural are one word.
        words
            .map(|word| word.to_lowercase().trim_end_matches('s').to_owned())
            .collect()
    };
    let shown = words(shown);
    let all = words(text);
    let new = all.iter().filter(|word| !shown.contains(word)).count();
    shown.is_empty() || 2 * new > all.len()
}

fn write_fields(out: &mut String, title: &str, outer: &Value) {
    let schema = follow(outer);
    let Some(fields) = keyword_object(outer, schema, "properties").filter(|properties| !properties.is_empty()) else {
        return;
    };
    let required = outer
        .get("required")
        .or_else(|| schema.get("required"))
        .and_then(Value::as_array);
    let required: Vec<&str> = required.into_iter().flatten().filter_map(Value::as_str).collect();
    let _ = writeln!(out, "\n{title}");
    let width = fields.keys().map(String::len).max().unwrap_or(0);
    for (name, field) in fields {
        let meaning = field
            .get("description")
            .or_else(|| follow(field).get("description"))
            .and_then(Value::as_str)
            .unwrap_or("");
        let note = if required.contains(&name.as_str()) {
            " (required)"
        } else {
            ""
        };
        let _ = writeln!(out, "    {name:width$}  {}{note}", first_sentence(meaning));
    }
}

/// The first lines of a text, up to one that ends a sentence.
fn first_sentence(text: &str) -> String {
    let last = text
        .lines()
        .position(|line| line.trim_end().ends_with(['.', '!', '?']))
        .unwrap_or(usize::MAX - 1);
    text.lines().take(last + 1).map(str::trim).collect::<Vec<_>>().join(" ")
}

fn type_name(outer: &Value) -> String {
    let schema = follow(outer);
    let get = |key: &str| outer.get(key).or_else(|| schema.get(key));
    if let Some(unit) = get("x-hagen-unit").and_then(Value::as_str) {
        return unit.to_owned();
    }
    if get("x-hagen-reference").is_some() {
        return "reference".to_owned();
    }
    if get("enum").is_some() {
        return "one of the values below".to_owned();
    }
    match get("type") {
        Some(Value::String(name)) if name == "array" => {
            format!("list of {}", get("items").map_or("anything".to_owned(), type_name))
        }
        Some(Value::String(name))
            if name == "object" && keyword_object(outer, schema, "properties").is_none_or(Map::is_empty) =>
        {
            let inner = keyword_object(outer, schema, "patternProperties")
                .and_then(|p| p.values().next())
                .or_else(|| get("additionalProperties"));
            format!("map of names to {}", inner.map_or("anything".to_owned(), type_name))
        }
        Some(Value::String(name)) => match name.as_str() {
            "object" => "map".to_owned(),
            "integer" => {
                let least = get("minimum");
                let most = get("maximum");
                match (least, most) {
                    (Some(least), Some(most)) => format!("whole number from {least} to {most}"),
                    (Some(least), None) => format!("whole number, at least {least}"),
                    _ => "whole number".to_owned(),
                }
            }
            "boolean" => "true or false".to_owned(),
            _ => "text".to_owned(),
        },
        _ if get("additionalProperties").is_some_and(Value::is_object) => "text, or map of names to text".to_owned(),
        _ => "string, number or boolean, passed on unchanged".to_owned(),
    }
}

fn format_scalar(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::explain;

    #[test]
    fn a_field_is_explained_with_its_type_and_default() {
        let text = explain("services.*.replicas.min").unwrap_or_default();
        assert!(text.contains("type:     whole number"), "{text}");
        assert!(text.contains("default:  3"), "{text}");
        assert!(explain("services.api.needs.postgres.main.timeout").is_ok_and(|text| text.contains("duration")));
        assert!(explain("services.catalog.needs.\"redis.cache\".timeout").is_ok_and(|text| text.contains("duration")));
        assert!(explain("postgres.main.backup.to[0]").is_ok_and(|text| text.contains("reference")));
        for map in ["postgres", "services", "services.*.needs"] {
            assert!(explain(map).is_ok_and(|text| text.contains("fields of each")), "{map}");
        }
        let list = explain("policy.waive").unwrap_or_default();
        for part in [
            "policy.waive[]",
            "until ",
            "The last day",
            "examples: [{rule: PG032, ",
            "`# hagen: waive K8012 reason=",
            "all below it",
        ] {
            assert!(list.contains(part), "{part}: {list}");
        }
        assert!(explain("metadata.name").is_ok_and(|text| text.contains("required: yes")));
        assert!(explain("services[*].replicas").is_ok_and(|text| text.contains("fields:")));
        assert!(explain("services.*.env.*").is_ok_and(|text| text.contains("Environment variables")));
        let patched = explain("environments.staging.objectives").unwrap_or_default();
        assert!(
            patched.contains("environments.staging") && patched.contains("availability"),
            "{patched}"
        );
        let stops = explain("services.*.shutdown").unwrap_or_default();
        assert!(
            stops.contains("Shutdown settings.") && !stops.contains("Shutdown settings of a service"),
            "{stops}"
        );
        assert!(explain("aéxy").is_err());
        assert!(explain("f-pt-02").is_ok_and(|text| text.contains("source:")));
        assert!(explain("R-PG-32").is_ok_and(|text| text.starts_with("R-PG-32\n")));
        assert!(explain("F-PT-99").is_err());
        for (asked, meant) in [
            ("rto", "`objectives.rto`"),
            ("replicas", "`services.*.replicas`"),
            ("strategy.active-active", "active-passive"),
        ] {
            assert!(
                explain(asked).is_err_and(|unknown| unknown.fix.contains(meant)),
                "{asked}"
            );
        }
        assert!(explain("BP048").is_ok_and(|text| text.contains("ttl")));
        assert!(explain("BP999").is_err());
        assert!(explain("services.*.replcias").is_err_and(|unknown| unknown.fix.contains("services.*.replicas")));
    }
}
