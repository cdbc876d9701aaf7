//! Types the values of a hand-written manifest as kubectl does, by YAML 1.1.

use super::validate::{InputValue, SchemaInput};
use crate::document::node::ScalarType;
use crate::document::{Node, NodeKind, Span};

impl SchemaInput for Node {
    type Position = Span;

    fn position(&self) -> Span {
        self.span
    }

    fn input_value(&self) -> Option<InputValue<'_, Self>> {
        let scalar = match &self.kind {
            NodeKind::Map(_) => return Some(InputValue::Map),
            NodeKind::List(items) => return Some(InputValue::List(items)),
            NodeKind::Scalar(scalar) if !scalar.plain => return Some(InputValue::Text(&scalar.text)),
            NodeKind::Scalar(scalar) => scalar,
        };
        Some(match (scalar.kind(), &*scalar.text) {
            // The server takes a null as an absent field.
            (ScalarType::Null, _) => return None,
            (ScalarType::Bool(value), _) => InputValue::Bool(value),
            (_, "y" | "Y" | "yes" | "Yes" | "YES" | "on" | "On" | "ON") => InputValue::Bool(true),
            (_, "n" | "N" | "no" | "No" | "NO" | "off" | "Off" | "OFF") => InputValue::Bool(false),
            (_, text) => match parse_number(text) {
                // kubectl sends JSON, in which `2.0` has become `2`.
                Some(number) if number.fract() == 0.0 => InputValue::Int(number as i64),
                Some(number) => InputValue::Float(number),
                None => InputValue::Text(text),
            },
        })
    }

    fn fields(&self) -> impl Iterator<Item = (&str, Span, &Self)> {
        self.map()
            .unwrap_or_default()
            .iter()
            .map(|entry| (&*entry.key, entry.key_span, &entry.value))
    }
}

fn parse_number(text: &str) -> Option<f64> {
    if !text.starts_with(|c: char| c.is_ascii_digit() || matches!(c, '+' | '-' | '.')) {
        return None;
    }
    let text = text.replace('_', "");
    let parse_based = |(prefix, radix)| u64::from_str_radix(text.strip_prefix(prefix)?, radix).ok();
    let based = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8)]
        .into_iter()
        .find_map(parse_based);
    based
        .map(|number| number as f64)
        .or_else(|| text.parse().ok())
        .filter(|number| number.is_finite())
}
