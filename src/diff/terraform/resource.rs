//! A resource with flattened attributes. It has the same form whether it comes from HCL or from JSON.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::paths::{path_prefixes, without_keys};
use super::rules::{TypeRules, rules_for};

/// The only key of an object that stands for a value which Terraform has yet to compute.
const EXPRESSION: &str = "${}";

/// The value of an attribute: a scalar, or a list of scalars.
#[derive(Clone, PartialEq)]
pub(crate) enum TerraformValue {
    Literal(Value),
    /// Known only when Terraform runs. Holds the code, or a list or document with code in it.
    Expression(Value),
}

impl TerraformValue {
    pub(super) fn content(&self) -> &Value {
        let (Self::Literal(value) | Self::Expression(value)) = self;
        value
    }

    pub(crate) fn literal(&self) -> Option<&Value> {
        if let Self::Literal(value) = self {
            Some(value)
        } else {
            None
        }
    }
}

/// One instance of a resource. Attributes may be secrets, so it has no `Debug`; show only those that are listed.
#[derive(Clone)]
pub(crate) struct TerraformResource {
    /// The type, such as `aws_db_instance`.
    pub kind: String,
    /// Such as `module.data.aws_db_instance.main[0]`.
    pub address: String,
    /// By path, such as `template.containers.env[PORT].value`. Null and empty values are absent.
    pub attributes: BTreeMap<String, TerraformValue>,
    /// The arguments in `ignore_changes`.
    pub(super) ignored: Vec<String>,
    pub(super) rules: &'static TypeRules,
}

impl TerraformResource {
    /// Reads `values` of a state, or `before` of a plan.
    pub(crate) fn from_json(kind: &str, address: &str, values: &Value) -> Self {
        let mut resource = Self {
            kind: kind.to_owned(),
            address: address.to_owned(),
            attributes: BTreeMap::new(),
            ignored: Vec::new(),
            rules: rules_for(kind, address),
        };
        resource.flatten(String::new(), values);
        resource
    }

    /// Reads `after` and `after_unknown` of a plan.
    pub(crate) fn from_plan(kind: &str, address: &str, after: &Value, unknown: &Value) -> Self {
        let mut values = after.clone();
        mark_unknown(&mut values, unknown);
        Self::from_json(kind, address, &values)
    }

    /// An attribute that is a known string.
    pub(crate) fn text(&self, path: &str) -> Option<&str> {
        self.attributes.get(path)?.literal()?.as_str()
    }

    /// Whether a rule names this very attribute, and it never holds a secret.
    pub(crate) fn is_listed(&self, path: &str) -> bool {
        self.rules.lists(path)
    }

    /// The attributes at or below a path.
    pub(super) fn below<'a>(&'a self, path: &'a str) -> impl Iterator<Item = (&'a str, &'a TerraformValue)> {
        let following = self.attributes.range(path.to_owned()..);
        following
            .map_while(move |(own, value)| Some((own.strip_prefix(path)?, value)))
            .filter(|(rest, _)| rest.is_empty() || rest.starts_with(['.', '[']))
    }

    pub(super) fn ignores(&self, path: &str) -> bool {
        self.ignored
            .iter()
            .any(|name| name == "all" || path_prefixes(path).any(|prefix| prefix == name))
    }

    fn flatten(&mut self, path: String, value: &Value) {
        let is_block = |value: &Value| value.is_object() && value.get(EXPRESSION).is_none();
        match value {
            Value::Null => {}
            Value::String(text) if text.is_empty() => {}
            Value::Object(fields) if is_block(value) => {
                for (name, field) in fields {
                    self.flatten(
                        if path.is_empty() {
                            name.clone()
                        } else {
                            format!("{path}.{name}")
                        },
                        field,
                    );
                }
            }
            Value::Array(items) if items.iter().all(is_block) => {
                let key = self.rules.keys.get(&without_keys(&path));
                for (index, item) in items.iter().enumerate() {
                    let mut at = match key.and_then(|key| item.get(key)) {
                        Some(name) => format!("{path}[{}]", plain_text(name.get(0).unwrap_or(name))),
                        None if index == 0 => path.clone(),
                        None => format!("{path}[{index}]"),
                    };
                    // Two blocks with one name must not hide each other.
                    if index > 0 && self.below(&at).next().is_some() {
                        at = format!("{path}[#{index}]");
                    }
                    self.flatten(at, item);
                }
            }
            _ if is_known(value) => drop(self.attributes.insert(path, TerraformValue::Literal(value.clone()))),
            _ => drop(
                self.attributes
                    .insert(path, TerraformValue::Expression(without_marks(value))),
            ),
        }
    }
}

/// Marks code, or a structure with code in it, as one value that is not known yet.
pub(super) fn expression(code: impl Into<Value>) -> Value {
    json!({EXPRESSION: code.into()})
}

pub(super) fn is_known(value: &Value) -> bool {
    match value {
        Value::Object(fields) => !fields.contains_key(EXPRESSION) && fields.values().all(is_known),
        Value::Array(items) => items.iter().all(is_known),
        _ => true,
    }
}

fn without_marks(value: &Value) -> Value {
    match value {
        Value::Object(fields) => fields.get(EXPRESSION).map_or_else(
            || {
                fields
                    .iter()
                    .map(|(name, field)| (name.clone(), without_marks(field)))
                    .collect()
            },
            without_marks,
        ),
        Value::Array(items) => items.iter().map(without_marks).collect(),
        other => other.clone(),
    }
}

fn mark_unknown(value: &mut Value, unknown: &Value) {
    match (value, unknown) {
        (value, Value::Bool(true)) => *value = expression("(known after apply)"),
        (Value::Object(fields), Value::Object(marks)) => {
            marks
                .iter()
                .for_each(|(name, mark)| mark_unknown(fields.entry(name).or_insert(Value::Null), mark));
        }
        (Value::Array(items), Value::Array(marks)) => {
            items
                .iter_mut()
                .zip(marks)
                .for_each(|(item, mark)| mark_unknown(item, mark));
        }
        _ => {}
    }
}

/// A value as Terraform converts it to a string.
pub(super) fn plain_text(value: &Value) -> String {
    match without_marks(value) {
        Value::String(text) => text,
        other => other.to_string(),
    }
}
