//! Turns the JSON of one schema into the form that the validator walks.

use std::collections::{BTreeMap, HashSet};
use std::sync::{OnceLock, RwLock};

use regex_lite::Regex;
use serde_json::Value as Json;

/// The types that a value may have, as bits.
pub(super) mod types {
    pub(crate) const NULL: u8 = 1;
    pub(crate) const BOOL: u8 = 2;
    pub(crate) const INT: u8 = 4;
    pub(crate) const FLOAT: u8 = 8;
    pub(crate) const TEXT: u8 = 16;
    pub(crate) const LIST: u8 = 32;
    pub(crate) const MAP: u8 = 64;
}

/// A schema, ready to be walked.
#[derive(Default)]
pub(super) struct CompiledSchema {
    pub reference: Option<String>,
    pub types: u8,
    /// Sorted by name. They are few and most differ in length, so a linear search is the fastest.
    pub properties: Vec<(String, CompiledSchema)>,
    pub additional: Additional,
    pub required: Vec<String>,
    pub items: Option<Box<CompiledSchema>>,
    pub choices: Vec<Json>,
    pub pattern: Option<Box<Pattern>>,
    pub range: (Option<f64>, Option<f64>),
    pub length: (Option<u64>, Option<u64>),
    pub all_of: Vec<CompiledSchema>,
    pub any_of: Vec<CompiledSchema>,
    pub one_of: Vec<CompiledSchema>,
    pub has_default: bool,
    pub not: Option<Box<CompiledSchema>>,
}

/// The pattern of a text. Every service repeats the same quantities and durations, so accepted texts are remembered.
#[derive(Default)]
pub(super) struct Pattern {
    pub source: String,
    compiled: OnceLock<Option<Regex>>,
    accepted: RwLock<HashSet<String>>,
}

impl Pattern {
    const MAX_CACHED: usize = 256;

    fn new(source: &str) -> Self {
        Self {
            source: source.to_owned(),
            ..Self::default()
        }
    }

    pub(super) fn accepts(&self, text: &str) -> bool {
        if self.accepted.read().is_ok_and(|accepted| accepted.contains(text)) {
            return true;
        }
        let regex = self.compiled.get_or_init(|| Regex::new(&self.source).ok());
        let matches = regex.as_ref().is_none_or(|regex| regex.is_match(text));
        if matches
            && let Ok(mut accepted) = self.accepted.write()
            && accepted.len() < Self::MAX_CACHED
        {
            accepted.insert(text.to_owned());
        }
        matches
    }
}

/// `additionalProperties`.
#[derive(Default)]
pub(super) enum Additional {
    #[default]
    Any,
    None,
    Schema(Box<CompiledSchema>),
}

pub(super) fn compile_schema(json: &Json) -> CompiledSchema {
    let Json::Object(map) = json else {
        return CompiledSchema::default();
    };
    let list = |key: &str| match map.get(key) {
        Some(Json::Array(items)) => items.iter().map(compile_schema).collect(),
        _ => Vec::new(),
    };
    let subschema = |key: &str| {
        map.get(key)
            .filter(|value| value.is_object())
            .map(|value| Box::new(compile_schema(value)))
    };
    let number = |key: &str| map.get(key).and_then(Json::as_f64);
    let count = |keys: [&str; 3]| keys.iter().find_map(|key| map.get(*key).and_then(Json::as_u64));
    let whole = match map.get("format").and_then(Json::as_str) {
        Some("int32") => (Some(f64::from(i32::MIN)), Some(f64::from(i32::MAX))),
        _ => (None, None),
    };
    let properties: BTreeMap<_, _> = map
        .get("properties")
        .and_then(Json::as_object)
        .into_iter()
        .flatten()
        .collect();
    CompiledSchema {
        reference: map
            .get("$ref")
            .and_then(Json::as_str)
            .and_then(|r| r.strip_prefix("#/$defs/"))
            .map(str::to_owned),
        types: map.get("type").map_or(0, type_bits),
        properties: properties
            .into_iter()
            .map(|(name, schema)| (name.clone(), compile_schema(schema)))
            .collect(),
        additional: match map.get("additionalProperties") {
            _ if map.get("x-kubernetes-preserve-unknown-fields") == Some(&Json::Bool(true)) => Additional::Any,
            Some(Json::Bool(false)) => Additional::None,
            Some(schema @ Json::Object(_)) => Additional::Schema(Box::new(compile_schema(schema))),
            _ => Additional::Any,
        },
        required: match map.get("required") {
            Some(Json::Array(names)) => names.iter().filter_map(Json::as_str).map(str::to_owned).collect(),
            _ => Vec::new(),
        },
        items: subschema("items"),
        choices: match (map.get("enum"), map.get("const")) {
            (Some(Json::Array(choices)), _) => choices.clone(),
            (_, Some(only)) => vec![only.clone()],
            _ => Vec::new(),
        },
        pattern: map
            .get("pattern")
            .and_then(Json::as_str)
            .map(|pattern| Box::new(Pattern::new(pattern))),
        range: (number("minimum").or(whole.0), number("maximum").or(whole.1)),
        length: (
            count(["minLength", "minItems", "minProperties"]),
            count(["maxLength", "maxItems", "maxProperties"]),
        ),
        all_of: list("allOf"),
        any_of: list("anyOf"),
        one_of: list("oneOf"),
        has_default: map.contains_key("default"),
        not: subschema("not"),
    }
}

fn type_bits(json: &Json) -> u8 {
    match json {
        Json::Array(items) => items.iter().map(type_bits).fold(0, |all, bits| all | bits),
        Json::String(name) => match name.as_str() {
            "null" => types::NULL,
            "boolean" => types::BOOL,
            "integer" => types::INT,
            "number" => types::INT | types::FLOAT,
            "string" => types::TEXT,
            "array" => types::LIST,
            "object" => types::MAP,
            _ => 0,
        },
        _ => 0,
    }
}

pub(super) fn type_names(bits: u8) -> String {
    let names = [
        (types::MAP, "a map"),
        (types::LIST, "a list"),
        (types::TEXT, "a string"),
        (types::FLOAT, "a number"),
        (types::INT, "a whole number"),
        (types::BOOL, "true or false"),
        (types::NULL, "nothing"),
    ];
    let known: Vec<&str> = names
        .iter()
        .filter(|(bit, _)| bits & bit != 0)
        .map(|(_, name)| *name)
        .collect();
    known.join(" or ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_gives_the_same_answer_the_second_time() {
        let pattern = Pattern::new("^[0-9]+Mi$");
        for number in (0..2 * Pattern::MAX_CACHED).flat_map(|number| [number; 2]) {
            assert!(pattern.accepts(&format!("{number}Mi")) && !pattern.accepts(&format!("{number}MB")));
        }
    }

    #[test]
    fn every_pattern_of_the_schemas_is_understood() {
        for text in [crate::scan::schema::KUBERNETES, crate::scan::schema::FILES] {
            let json: Json = serde_json::from_str(text).unwrap_or_default();
            assert!(json.get("$defs").is_some());
            assert_patterns_compile(&json);
        }
    }

    fn assert_patterns_compile(json: &Json) {
        match json {
            Json::Object(map) => {
                if let Some(Json::String(pattern)) = map.get("pattern") {
                    assert!(Regex::new(pattern).is_ok(), "{pattern}");
                }
                map.values().for_each(assert_patterns_compile);
            }
            Json::Array(items) => items.iter().for_each(assert_patterns_compile),
            _ => {}
        }
    }
}
