//! A validator for the subset of JSON Schema that the files in `schemas/` use. Definitions are parsed and compiled on
//! first use, because a run needs few of them.
//!
//! CEL rules and formats other than integer ranges are deliberately ignored; real servers check those in
//! `tests/conformance`.

mod compile;
mod manifest;
mod validate;

use std::collections::{BTreeMap, HashMap};
use std::sync::{LazyLock, OnceLock};

use serde_json::Value as Json;

use compile::{CompiledSchema, compile_schema};
pub(crate) use validate::{Breach, FieldHint, InputValue, SchemaInput, Violation};

/// The strict schemas of Kubernetes kinds, from a real API server.
const KUBERNETES: &str = include_str!("../../../schemas/kubernetes.json");
/// The strict schemas of all other files that are trees.
const FILES: &str = include_str!("../../../schemas/files.json");

pub(crate) static KUBERNETES_SCHEMAS: LazyLock<Schemas> = LazyLock::new(|| Schemas::parse(KUBERNETES));
pub(crate) static FILE_SCHEMAS: LazyLock<Schemas> = LazyLock::new(|| Schemas::parse(FILES));

/// The line after which a file of schemas has one definition on each line.
const DEFINITIONS_START: &str = ",\n\"$defs\":{\n";

/// A file of schemas.
pub(crate) struct Schemas {
    kinds: BTreeMap<String, String>,
    definitions: HashMap<&'static str, SchemaDefinition>,
}

/// An entry of `$defs`. Parsing all entries at the start would take a quarter of the time of a short command.
struct SchemaDefinition {
    text: &'static str,
    json: OnceLock<Json>,
    compiled: OnceLock<CompiledSchema>,
}

impl SchemaDefinition {
    /// Splits a line of the form `"NAME":SCHEMA,`. The line that closes the file gives `None`.
    fn from_line(line: &'static str) -> Option<(&'static str, Self)> {
        let (name, text) = line.strip_prefix('"')?.split_once("\":")?;
        let definition = Self {
            text: text.trim_end_matches(','),
            json: OnceLock::new(),
            compiled: OnceLock::new(),
        };
        Some((name, definition))
    }

    fn json(&self) -> &Json {
        self.json.get_or_init(|| self.text.parse().unwrap_or_default())
    }
}

impl Schemas {
    /// Invalid JSON or another layout yields no schemas; a test ensures that the embedded files are read whole.
    fn parse(text: &'static str) -> Self {
        let (header, lines) = text.split_once(DEFINITIONS_START).unwrap_or_default();
        let header: Json = format!("{header}}}").parse().unwrap_or_default();

        let targets = header["kinds"].as_object().into_iter().flatten();
        let kinds = targets.filter_map(|(kind, target)| {
            let name = target.as_str()?.strip_prefix("#/$defs/")?;
            Some((kind.clone(), name.to_owned()))
        });

        Self {
            kinds: kinds.collect(),
            definitions: lines.lines().filter_map(SchemaDefinition::from_line).collect(),
        }
    }

    /// The names of the kinds.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = &str> {
        self.kinds.keys().map(String::as_str)
    }

    /// Validates a value against a kind's schema. Returns `None` if the kind is unknown.
    pub(crate) fn validate<'t, T: SchemaInput>(&'t self, kind: &str, node: &'t T) -> Option<Vec<Violation<'t, T>>> {
        Some(validate::find_violations(
            self,
            self.definition(self.kinds.get(kind)?)?,
            node,
        ))
    }

    /// Validates a part of an object, such as an `io.k8s.api.core.v1.Container`.
    pub(crate) fn validate_definition<'t>(&'t self, name: &str, value: &'t Json) -> Vec<Violation<'t, Json>> {
        self.definition(name)
            .map(|schema| validate::find_violations(self, schema, value))
            .unwrap_or_default()
    }

    pub(crate) fn has_field(&self, definition: &str, key: &str) -> bool {
        self.definitions
            .get(definition)
            .is_some_and(|definition| definition.json()["properties"].get(key).is_some())
    }

    /// Writes the defaults of a kind into a value where nothing is written, as the API server does for custom
    /// resources.
    pub(crate) fn fill_defaults(&self, kind: &str, value: &mut Json) {
        if let Some(definition) = self
            .kinds
            .get(kind)
            .and_then(|name| self.definitions.get(name.as_str()))
        {
            self.fill_in(definition.json(), value);
        }
    }

    /// The schema that another one refers to.
    fn resolve_ref(&self, schema: &Json) -> Option<&Json> {
        let name = schema.get("$ref")?.as_str()?.strip_prefix("#/$defs/")?;
        self.definitions.get(name).map(SchemaDefinition::json)
    }

    fn fill_in(&self, schema: &Json, value: &mut Json) {
        if let Some(schema) = self.resolve_ref(schema) {
            self.fill_in(schema, value);
        }
        match value {
            Json::Object(map) => {
                for (name, schema) in schema.get("properties").and_then(Json::as_object).into_iter().flatten() {
                    let default = schema
                        .get("default")
                        .or_else(|| self.resolve_ref(schema)?.get("default"));
                    match (map.get_mut(name), default) {
                        (Some(value), _) => self.fill_in(schema, value),
                        (None, Some(default)) => {
                            let mut default = default.clone();
                            self.fill_in(schema, &mut default);
                            map.insert(name.clone(), default);
                        }
                        (None, None) => {}
                    }
                }
                if let Some(schema) = schema.get("additionalProperties").filter(|schema| schema.is_object()) {
                    map.values_mut().for_each(|value| self.fill_in(schema, value));
                }
            }
            Json::Array(items) => {
                if let Some(schema) = schema.get("items") {
                    items.iter_mut().for_each(|item| self.fill_in(schema, item));
                }
            }
            _ => {}
        }
    }

    fn definition(&self, name: &str) -> Option<&CompiledSchema> {
        let definition = self.definitions.get(name)?;
        Some(definition.compiled.get_or_init(|| compile_schema(definition.json())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A definition that is split over two lines would be read as null, which accepts every value.
    #[test]
    fn the_lines_of_each_file_give_all_of_its_definitions() {
        for text in [KUBERNETES, FILES] {
            let whole: Json = text.parse().unwrap();
            let schemas = Schemas::parse(text);
            let definitions = whole["$defs"].as_object().unwrap();

            assert_eq!(schemas.kinds.len(), whole["kinds"].as_object().unwrap().len());
            assert_eq!(schemas.definitions.len(), definitions.len());
            for (name, expected) in definitions {
                assert_eq!(schemas.definitions[name.as_str()].json(), expected, "{name}");
            }
        }
    }
}
