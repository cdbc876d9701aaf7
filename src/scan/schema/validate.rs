//! Walks a tree along a schema and collects the violations.

use serde_json::Value as Json;

use super::Schemas;
use super::compile::{Additional, CompiledSchema, type_names, types};
use crate::diagnostics::nearest;
use crate::document::Step;

/// A tree that can be validated. Rendered and hand-written files have different ones.
pub(crate) trait SchemaInput: Sized {
    type Position: Copy;

    fn position(&self) -> Self::Position;

    /// Returns `None` for a value that fits every schema.
    fn input_value(&self) -> Option<InputValue<'_, Self>>;

    /// The keys of a map, each with its position and its value.
    fn fields(&self) -> impl Iterator<Item = (&str, Self::Position, &Self)>;
}

impl SchemaInput for Json {
    type Position = ();

    fn position(&self) {}

    fn input_value(&self) -> Option<InputValue<'_, Self>> {
        Some(match self {
            Self::Null => InputValue::Null,
            Self::Bool(value) => InputValue::Bool(*value),
            Self::Number(number) => number
                .as_i64()
                .map(InputValue::Int)
                .or(number.as_f64().map(InputValue::Float))?,
            Self::String(text) => InputValue::Text(text),
            Self::Array(items) => InputValue::List(items),
            Self::Object(_) => InputValue::Map,
        })
    }

    fn fields(&self) -> impl Iterator<Item = (&str, (), &Self)> {
        self.as_object()
            .into_iter()
            .flatten()
            .map(|(key, value)| (key.as_str(), (), value))
    }
}

pub(crate) enum InputValue<'t, T> {
    Null,
    Bool(bool),
    Int(i64),
    Float(f64),
    Text(&'t str),
    List(&'t [T]),
    Map,
}

pub(crate) struct Violation<'t, T: SchemaInput> {
    /// The wrong value, or the map that lacks a field.
    pub node: &'t T,
    /// The position of the node, or of its key if that is unknown.
    pub position: T::Position,
    /// The way to the node: `spec.containers[0].name`.
    pub path: String,
    /// The same as steps.
    pub steps: Vec<Step>,
    /// The last key of the path and its position.
    pub key: Option<(&'t str, T::Position)>,
    pub breach: Breach<'t>,
}

pub(crate) enum Breach<'t> {
    Type {
        found: String,
        expected: String,
        /// Whether an integer or a Boolean belongs there.
        takes_literal: bool,
    },
    Unknown(Option<FieldHint<'t>>),
    Missing(&'t str),
    Choice(&'t [Json]),
    Pattern(&'t str),
    /// A range, a length or a combination of fields.
    Constraint(String),
}

/// The likely cause of an unknown field.
pub(crate) enum FieldHint<'t> {
    Spelling(&'t str),
    /// The field exists at this path.
    Place(String),
}

enum WalkStep<'t, P> {
    /// A key, its position, and the schema of its map.
    Key(&'t str, P, &'t CompiledSchema),
    Item(usize),
}

pub(super) fn find_violations<'t, T: SchemaInput>(
    schemas: &'t Schemas,
    schema: &'t CompiledSchema,
    node: &'t T,
) -> Vec<Violation<'t, T>> {
    let mut validator = SchemaValidator {
        schemas,
        steps: Vec::new(),
        violations: Vec::new(),
    };
    validator.check_value(schema, node);
    validator.violations
}

struct SchemaValidator<'t, T: SchemaInput> {
    schemas: &'t Schemas,
    steps: Vec<WalkStep<'t, T::Position>>,
    violations: Vec<Violation<'t, T>>,
}

impl<'t, T: SchemaInput> SchemaValidator<'t, T> {
    /// The first steps of the current path, followed by `rest`.
    fn path_text(&self, depth: usize, rest: &str) -> String {
        let steps = self.steps.iter().take(depth).map(|step| match step {
            WalkStep::Key(key, ..) => format!(".{key}"),
            WalkStep::Item(at) => format!("[{at}]"),
        });
        (steps.collect::<String>() + rest)
            .chars()
            .skip_while(|c| *c == '.')
            .collect()
    }

    fn report(&mut self, node: &'t T, breach: Breach<'t>) {
        let key = self.steps.iter().rev().find_map(|step| match step {
            WalkStep::Key(key, position, _) => Some((*key, *position)),
            WalkStep::Item(_) => None,
        });
        let position = key
            .filter(|_| matches!(breach, Breach::Unknown(_)))
            .map_or(node.position(), |(_, at)| at);
        let steps = self.steps.iter().map(|step| match step {
            WalkStep::Key(key, ..) => Step::Key((*key).to_owned()),
            WalkStep::Item(index) => Step::Index(*index),
        });
        let path = self.path_text(self.steps.len(), "");
        self.violations.push(Violation {
            node,
            position,
            path,
            steps: steps.collect(),
            key,
            breach,
        });
    }

    fn resolve(&self, schema: &'t CompiledSchema) -> &'t CompiledSchema {
        schema
            .reference
            .as_ref()
            .and_then(|name| self.schemas.definition(name))
            .unwrap_or(schema)
    }

    fn check_value(&mut self, schema: &'t CompiledSchema, node: &'t T) {
        let Some(value) = node.input_value() else { return };
        if let Some(name) = &schema.reference {
            match self.schemas.definition(name) {
                Some(target) => self.check_value(target, node),
                None => self.report(node, Breach::Constraint(format!("the schema `{name}` does not exist"))),
            }
        }
        let bits = match value {
            InputValue::Null => types::NULL,
            InputValue::Bool(_) => types::BOOL,
            InputValue::Int(_) => types::INT,
            InputValue::Float(_) => types::FLOAT,
            InputValue::Text(_) => types::TEXT,
            InputValue::List(_) => types::LIST,
            InputValue::Map => types::MAP,
        };
        if schema.types != 0 && schema.types & bits == 0 {
            let takes_literal = schema.types & (types::INT | types::BOOL) != 0;
            let expected = type_names(schema.types);
            return self.report(
                node,
                Breach::Type {
                    found: type_names(bits),
                    expected,
                    takes_literal,
                },
            );
        }
        match value {
            InputValue::Map => self.check_map(schema, node),
            InputValue::List(items) => {
                self.check_length(schema, node, || items.len());
                if let Some(child) = &schema.items {
                    for (at, item) in items.iter().enumerate() {
                        self.steps.push(WalkStep::Item(at));
                        self.check_value(child, item);
                        self.steps.pop();
                    }
                }
            }
            InputValue::Text(text) => {
                self.check_length(schema, node, || text.chars().count());
                if let Some(pattern) = schema.pattern.as_ref().filter(|pattern| !pattern.accepts(text)) {
                    self.report(node, Breach::Pattern(&pattern.source));
                }
            }
            InputValue::Int(number) => self.check_number(schema, node, number as f64),
            InputValue::Float(number) => self.check_number(schema, node, number),
            InputValue::Null | InputValue::Bool(_) => {}
        }
        if !schema.choices.is_empty() && !schema.choices.iter().any(|choice| equals_json(choice, &value)) {
            self.report(node, Breach::Choice(&schema.choices));
        }
        self.check_combinators(schema, node);
    }

    fn check_map(&mut self, schema: &'t CompiledSchema, node: &'t T) {
        self.check_length(schema, node, || node.fields().count());
        for (key, position, value) in node.fields() {
            self.steps.push(WalkStep::Key(key, position, schema));
            match (property(schema, key), &schema.additional) {
                (Some(child), _) => self.check_value(child, value),
                (None, Additional::Any) => {}
                (None, Additional::Schema(child)) => self.check_value(child, value),
                (None, Additional::None) => self.report(value, Breach::Unknown(self.find_hint(schema, node, key))),
            }
            self.steps.pop();
        }
        for name in schema
            .required
            .iter()
            .filter(|name| node.fields().all(|(key, ..)| key != *name))
        {
            // The server fills in defaults before it validates.
            if !property(schema, name).is_some_and(|field| field.has_default || self.resolve(field).has_default) {
                self.report(node, Breach::Missing(name));
            }
        }
    }

    /// Looks for an unknown key of a map in the maps above it, in those below it, and among similar names.
    fn find_hint(&self, schema: &'t CompiledSchema, map: &'t T, key: &str) -> Option<FieldHint<'t>> {
        let has_key = |step: &WalkStep<'t, _>| matches!(step, WalkStep::Key(.., own) if property(own, key).is_some());
        let above = || {
            self.steps
                .iter()
                .rposition(has_key)
                .map(|depth| self.path_text(depth, &format!(".{key}")))
        };
        let below = |levels| Some(self.path_text(self.steps.len() - 1, &self.path_below(schema, map, key, levels)?));
        let names = schema.properties.iter().map(|(name, _)| name.as_str());
        let spelling = nearest(key, names).filter(|near| map.fields().all(|(key, ..)| key != *near));
        spelling
            .map(FieldHint::Spelling)
            .or_else(|| below(1).or_else(above).or_else(|| below(3)).map(FieldHint::Place))
    }

    /// Searches only below the fields that are written, because common names exist in many unused ones.
    fn path_below(&self, schema: &'t CompiledSchema, map: &'t T, key: &str, levels: u8) -> Option<String> {
        let levels = levels.checked_sub(1)?;
        map.fields().find_map(|(name, _, value)| {
            let child = self.resolve(property(schema, name)?);
            let (child, mark) = child
                .items
                .as_ref()
                .map_or((child, ""), |item| (self.resolve(item), "[]"));
            let rest = property(child, key).map(|_| format!(".{key}"));
            Some(format!(
                ".{name}{mark}{}",
                rest.or_else(|| self.path_below(child, value, key, levels))?
            ))
        })
    }

    fn check_number(&mut self, schema: &CompiledSchema, node: &'t T, number: f64) {
        if let Some(least) = schema.range.0.filter(|least| number < *least) {
            self.report(node, Breach::Constraint(format!("{number} is less than {least}")));
        }
        if let Some(most) = schema.range.1.filter(|most| number > *most) {
            self.report(node, Breach::Constraint(format!("{number} is more than {most}")));
        }
    }

    fn check_length(&mut self, schema: &CompiledSchema, node: &'t T, length: impl Fn() -> usize) {
        if let Some(least) = schema.length.0.filter(|least| *least > length() as u64) {
            self.report(
                node,
                Breach::Constraint(format!("its length is {}, at least {least} is needed", length())),
            );
        }
        if let Some(most) = schema.length.1.filter(|most| *most < length() as u64) {
            self.report(
                node,
                Breach::Constraint(format!("its length is {}, at most {most} is allowed", length())),
            );
        }
    }

    fn check_combinators(&mut self, schema: &'t CompiledSchema, node: &'t T) {
        for part in &schema.all_of {
            self.check_value(part, node);
        }
        let schemas = self.schemas;
        let holds = |part: &'t CompiledSchema| find_violations(schemas, part, node).is_empty();
        if !schema.any_of.is_empty() && !schema.any_of.iter().any(holds) {
            self.report(
                node,
                Breach::Constraint("the value matches none of the allowed forms".to_owned()),
            );
        }
        let forms = schema.one_of.len();
        let fitting = schema.one_of.iter().filter(|part| holds(part)).count();
        if forms > 0 && fitting != 1 {
            let message = format!("the value must match exactly one of {forms} forms, but matches {fitting}");
            self.report(node, Breach::Constraint(message));
        }
        if schema.not.as_deref().is_some_and(holds) {
            self.report(node, Breach::Constraint("this combination is not allowed".to_owned()));
        }
    }
}

fn property<'s>(schema: &'s CompiledSchema, key: &str) -> Option<&'s CompiledSchema> {
    schema
        .properties
        .iter()
        .find(|(name, _)| name == key)
        .map(|(_, child)| child)
}

fn equals_json<T>(choice: &Json, value: &InputValue<'_, T>) -> bool {
    match (value, choice) {
        (InputValue::Null, Json::Null) => true,
        (InputValue::Bool(a), Json::Bool(b)) => a == b,
        (InputValue::Int(a), Json::Number(b)) => b.as_i64() == Some(*a),
        (InputValue::Float(a), Json::Number(b)) => b.as_f64() == Some(*a),
        (InputValue::Text(a), Json::String(b)) => a == b,
        _ => false,
    }
}
