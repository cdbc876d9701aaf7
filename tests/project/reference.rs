//! Generates the reference of all blueprint fields from the schema, and that of the `BP` checks from their table.

use std::collections::HashMap;
use std::fmt::Write as _;
use std::path::Path;

use hagen::blueprint::explain::explain;
use hagen::blueprint::schema::{SCHEMA, follow};
use hagen::diagnostics::registry;
use serde_json::{Map, Value};

use crate::support::assert_snapshot;

const FIELDS_INTRODUCTION: &str = "\
# Blueprint fields

This page lists every field of a blueprint. `just bless` generates it from the [schema](hagen.schema.json).
`hagen explain PATH` prints one field with its examples and the rules that read it. [Blueprint](blueprint.md) describes
units, references and overlays.

In a path, `*` is a name that you choose, and `[]` is an item of a list. A map that occurs in several places is
listed once. Where a default depends on other fields, the description gives it;
`hagen validate --resolved` prints the result.
";

const CHECKS_INTRODUCTION: &str = "\
# Blueprint checks

Every command that reads a blueprint first checks its form and its references. `hagen explain BP007` prints one check.
The reliability risks that `hagen check` finds are in [Rules](rules.md). `just bless` generates this page.

| Id | Meaning | Fix |
|---|---|---|
";

/// Reads a keyword from a field, or else from its type.
fn keyword<'a>(field: &'a Value, name: &str) -> Option<&'a Value> {
    field.get(name).or_else(|| follow(field).get(name))
}

fn properties(field: &Value) -> Option<&Map<String, Value>> {
    keyword(field, "properties")?
        .as_object()
        .filter(|properties| !properties.is_empty())
}

/// Descends through lists and maps of names. Returns the path and schema of what they hold.
fn innermost<'a>(path: &str, field: &'a Value) -> (String, &'a Value) {
    if properties(field).is_some() {
        return (path.to_owned(), field);
    }
    if let Some(item) = keyword(field, "items") {
        return innermost(&format!("{path}[]"), item);
    }
    let by_pattern = keyword(field, "patternProperties").and_then(|patterns| patterns.as_object()?.values().next());
    match by_pattern.or_else(|| keyword(field, "additionalProperties").filter(|entry| entry.is_object())) {
        Some(entry) => innermost(&format!("{path}.*"), entry),
        None => (path.to_owned(), field),
    }
}

/// Fits text into a table cell. Outside of code, `<` would open an HTML tag.
pub(super) fn cell(text: &str) -> String {
    let line = text
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
        .replace('|', "\\|");
    let escape = |(index, part): (usize, &str)| {
        if index % 2 == 0 {
            part.replace('<', "&lt;")
        } else {
            part.into()
        }
    };
    line.split('`').enumerate().map(escape).collect::<Vec<_>>().join("`")
}

fn code(value: &Value) -> String {
    format!("`{}`", value.as_str().map_or_else(|| value.to_string(), str::to_owned))
}

fn type_name(path: &str) -> String {
    let explanation = explain(path).unwrap_or_else(|unknown| panic!("{path}: {}", unknown.message));
    let name = explanation.lines().find_map(|line| line.strip_prefix("type:")).unwrap();
    let short = [
        ("one of the values below", "choice"),
        ("to map of names to anything", "to patch"),
    ];
    short
        .iter()
        .fold(name.trim().to_owned(), |name, (long, short)| name.replace(long, short))
}

fn default_value(field: &Value) -> String {
    let is_shown = |value: &&Value| !value.is_object() && value.as_array().is_none_or(|items| !items.is_empty());
    keyword(field, "default")
        .filter(is_shown)
        .filter(|value| *value != "")
        .map(code)
        .unwrap_or_default()
}

/// The description of a field, followed by the values that it may have.
fn meaning(path: &str, field: &Value) -> String {
    let description = keyword(field, "description").and_then(Value::as_str);
    let mut text = cell(description.unwrap_or_else(|| panic!("{path} has no description")));
    let (_, inner) = innermost(path, field);
    for value in keyword(inner, "enum").and_then(Value::as_array).into_iter().flatten() {
        let described = value
            .as_str()
            .and_then(|name| keyword(inner, "x-hagen-values")?.get(name)?.as_str());
        let described = described.map(|it| format!(": {}", cell(it))).unwrap_or_default();
        write!(text, "<br>{}{described}", code(value)).unwrap();
    }
    text
}

#[derive(Default)]
struct FieldsPage {
    text: String,
    /// The anchor of each map that has a table, by the text of its fields' schemas.
    anchors: HashMap<String, String>,
}

impl FieldsPage {
    /// Writes the table of one map, then those of the maps in it that have none yet.
    fn write_map(&mut self, path: &str, map: &Value) {
        let required = keyword(map, "required")
            .and_then(Value::as_array)
            .cloned()
            .unwrap_or_default();
        let mut nested = Vec::new();
        self.text += "\n| Field | Type | Default | Meaning |\n|---|---|---|---|\n";
        for (name, field) in properties(map).unwrap() {
            let path = if path.is_empty() {
                name.clone()
            } else {
                format!("{path}.{name}")
            };
            let (inner_path, inner) = innermost(&path, field);
            let mut kind = type_name(&path);
            if let Some(fields) = properties(inner) {
                let anchor = self
                    .anchors
                    .entry(serde_json::to_string(fields).unwrap())
                    .or_insert_with(|| {
                        nested.push((inner_path.clone(), inner));
                        super::links::anchor(&inner_path)
                    });
                kind = format!("[{kind}](#{anchor})");
            }
            let default = if required.contains(&Value::from(name.as_str())) {
                "required".to_owned()
            } else {
                cell(&default_value(field))
            };
            writeln!(
                self.text,
                "| `{name}` | {kind} | {default} | {} |",
                meaning(&path, field)
            )
            .unwrap();
        }
        for (inner_path, inner) in nested {
            let level = if path.is_empty() { "##" } else { "###" };
            write!(self.text, "\n{level} `{inner_path}`\n").unwrap();
            self.write_map(&inner_path, inner);
        }
    }
}

#[test]
fn the_field_reference_matches_the_schema() {
    let mut page = FieldsPage {
        text: FIELDS_INTRODUCTION.to_owned(),
        ..FieldsPage::default()
    };
    page.write_map("", &SCHEMA);
    assert_snapshot(
        &Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/fields.md"),
        &page.text,
    );

    // A field in a kind of schema that the walk does not enter would be missing without notice.
    let mut schemas = vec![&*SCHEMA];
    while let Some(schema) = schemas.pop() {
        for name in schema
            .get("properties")
            .and_then(Value::as_object)
            .into_iter()
            .flat_map(Map::keys)
        {
            assert!(
                page.text.contains(&format!("\n| `{name}` |")),
                "docs/fields.md lacks `{name}`"
            );
        }
        let children = schema.as_object().into_iter().flat_map(Map::values);
        schemas.extend(children.chain(schema.as_array().into_iter().flatten()));
    }
}

#[test]
fn the_check_reference_matches_the_table() {
    let mut page = CHECKS_INTRODUCTION.to_owned();
    for check in registry::checks() {
        writeln!(page, "| {} | {} | {} |", check.id, cell(check.meaning), cell(check.fix)).unwrap();
    }
    assert_snapshot(&Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/checks.md"), &page);
}
