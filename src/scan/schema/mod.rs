//! A validator for the subset of JSON Schema that the files in `schemas/` use. Definitions are compiled on first use,
//! because a run needs few of them.
//!
//! CEL rules and formats other than integer ranges are deliberately ignored; real servers check those in
//! `tests/conformance`.

mod compile;
mod manifest;
mod validate;

use std::collections::{BTreeMap, HashMap};
use std::sync::{LazyLock, OnceLock};

use serde_json::{Map, Value as Json};

use compile::{CompiledSchema, compile_schema};
pub(crate) use validate::{Breach, FieldHint, InputValue, SchemaInput, Violation};

/// The strict schemas of Kubernetes kinds, from a real API server.
const KUBERNETES: &str = include_str!("../../../schemas/kubernetes.json");
/// The strict schemas of all other files that are trees.
const FILES: &str = include_str!("../../../schemas/files.json");

pub(crate) static KUBERNETES_SCHEMAS: LazyLock<Schemas> = LazyLock::new(|| Schemas::parse(KUBERNETES));
pub(crate) static FILE_SCHEMAS: LazyLock<Schemas> = LazyLock::new(|| Schemas::parse(FILES));

/// A file of schemas.
pub(crate) struct Schemas {
    kinds: BTreeMap<String, String>,
    definitions: HashMap<String, (Json, OnceLock<CompiledSchema>)>,
}

impl Schemas {
    /// Invalid JSON yields no schemas; tests ensure that the embedded files are valid.
    fn parse(text: &str) -> Self {
        let mut file: Json = serde_json::from_str(text).unwrap_or_default();
        let mut part = |name: &str| match file.get_mut(name).map(Json::take) {
            Some(Json::Object(map)) => map,
            _ => Map::new(),
        };
        let kinds = part("kinds").into_iter().filter_map(|(kind, target)| {
            let name = target.as_str()?.strip_prefix("#/$defs/")?.to_owned();
            Some((kind, name))
        });
        let kinds = kinds.collect();
        let definitions = part("$defs")
            .into_iter()
            .map(|(name, schema)| (name, (schema, OnceLock::new())))
            .collect();
        Self { kinds, definitions }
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
            .is_some_and(|(schema, _)| schema["properties"].get(key).is_some())
    }

    /// Writes the defaults of a kind into a value where nothing is written, as the API server does for custom
    /// resources.
    pub(crate) fn fill_defaults(&self, kind: &str, value: &mut Json) {
        if let Some((schema, _)) = self.kinds.get(kind).and_then(|name| self.definitions.get(name)) {
            self.fill_in(schema, value);
        }
    }

    /// The schema that another one refers to.
    fn resolve_ref(&self, schema: &Json) -> Option<&Json> {
        let name = schema.get("$ref")?.as_str()?.strip_prefix("#/$defs/")?;
        self.definitions.get(name).map(|(schema, _)| schema)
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
        let (json, compiled) = self.definitions.get(name)?;
        Some(compiled.get_or_init(|| compile_schema(json)))
    }
}
