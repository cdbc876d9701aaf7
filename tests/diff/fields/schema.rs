//! The fields of the language, as paths with `*` for a name or an index.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use hagen::blueprint::schema::SCHEMA;
use serde_json::Value;

struct SchemaField {
    default: &'static Value,
    /// Whether no named field lies below it.
    is_leaf: bool,
}

static FIELDS: LazyLock<BTreeMap<String, SchemaField>> = LazyLock::new(|| collect_fields(&SCHEMA, ""));

pub(super) fn leaf_fields() -> impl Iterator<Item = &'static str> {
    FIELDS
        .iter()
        .filter(|(_, field)| field.is_leaf)
        .map(|(path, _)| path.as_str())
}

pub(super) fn default_value(field: &str) -> &'static Value {
    FIELDS[field].default
}

/// The innermost field that holds this place of a blueprint.
pub(super) fn find_field(keys: &[String]) -> Option<&'static str> {
    let holds = |field: &&str| {
        let mut keys = keys.iter();
        field
            .split('.')
            .all(|step| keys.next().is_some_and(|key| step == "*" || step == key))
    };
    let first = keys.first()?;
    let candidates = FIELDS.range(first.clone()..).map(|(field, _)| field.as_str());
    candidates
        .take_while(|field| field.starts_with(first.as_str()))
        .filter(holds)
        .max_by_key(|field| field.len())
}

fn collect_fields(schema: &'static Value, prefix: &str) -> BTreeMap<String, SchemaField> {
    let mut fields = BTreeMap::new();
    let referenced = schema["$ref"]
        .as_str()
        .map(|pointer| SCHEMA.pointer(&pointer[1..]).unwrap());
    let alternatives = ["allOf", "anyOf", "oneOf"]
        .into_iter()
        .filter_map(|key| schema[key].as_array())
        .flatten();
    for alternative in alternatives.chain(referenced) {
        fields.extend(collect_fields(alternative, prefix));
    }
    for (name, property) in schema["properties"].as_object().into_iter().flatten() {
        let below = collect_fields(property, &format!("{prefix}{name}."));
        let field = SchemaField {
            default: &property["default"],
            is_leaf: below.is_empty(),
        };
        fields.insert(format!("{prefix}{name}"), field);
        fields.extend(below);
    }
    let patterns = schema["patternProperties"]
        .as_object()
        .into_iter()
        .flat_map(|patterns| patterns.values());
    for entry in patterns
        .chain(schema.get("items"))
        .chain(schema.get("additionalProperties"))
    {
        fields.extend(collect_fields(entry, &format!("{prefix}*.")));
    }
    fields
}
