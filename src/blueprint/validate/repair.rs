//! Repairs a tree so that it matches the schema. References can then be checked in the same run.
//!
//! Invalid values are dropped, unless they are misspelled choices. A required value is replaced by a placeholder,
//! and its path is recorded.

use std::collections::HashSet;

use serde_json::{Map, Value};

use crate::blueprint::schema::follow;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::node::{Entry, Node, NodeKind, Scalar};
use crate::document::{Path, Span};

pub(crate) fn problem_spans(problems: &[Diagnostic]) -> HashSet<Span> {
    let span = |p: &Diagnostic| match &p.primary.place {
        Place::Span(span) => Some(*span),
        _ => None,
    };
    problems.iter().filter_map(span).collect()
}

/// A repair under way.
pub(crate) struct Repair {
    /// The spans of the problems.
    pub bad: HashSet<Span>,
    /// Required values that were replaced by placeholders.
    pub placeholders: Vec<Path>,
    /// Invalid values that were dropped.
    pub dropped: Vec<Path>,
}

impl Repair {
    /// The tree without what is wrong; `None` where it is wrong itself.
    pub(crate) fn repair_node(&mut self, node: &Node, schema: &Value, path: &Path) -> Option<Node> {
        let repaired = self.repair_contents(node, schema, path);
        if repaired.is_none() {
            self.dropped.push(path.clone());
        }
        repaired
    }

    fn repair_contents(&mut self, node: &Node, schema: &Value, path: &Path) -> Option<Node> {
        let outer = schema;
        let schema = follow(schema);
        let get = |key: &str| outer.get(key).or_else(|| schema.get(key));
        if self.bad.contains(&node.span) && matches!(node.kind, NodeKind::Scalar(_)) {
            return intended_choice(node, get("enum")?);
        }
        // Resolution reads a Cluster's image and login from its block, and would report them as missing.
        if get("x-hagen-patch").is_some() && path.starts_with(&Path::root().key("postgres")) {
            return node.map().map(|_| node.clone());
        }
        let may_be_map = get("properties").or_else(|| get("additionalProperties"));
        let as_map = may_be_map
            .and(node.map())
            .filter(|map| !super::suggest::is_secret(map))
            .map(|_| "object");
        let kind = match (&node.kind, get("type").and_then(Value::as_str).or(as_map)) {
            (NodeKind::Map(entries), Some("object")) => {
                let mut kept: Vec<Entry> = Vec::new();
                for entry in entries {
                    // Treat a misspelled key as the intended field, so that later checks have more to work with.
                    let known = get("properties").and_then(Value::as_object);
                    let intended = known
                        .filter(|known| !known.is_empty() && !known.contains_key(&*entry.key))
                        .and_then(|known| super::intended_field(&entry.key, known, entries));
                    let key = intended.unwrap_or(&entry.key);
                    let Some(inner) = property_schema(outer, schema, key) else {
                        continue;
                    };
                    if intended.is_some() && kept.iter().any(|entry| &*entry.key == key) {
                        continue;
                    }
                    let value = self.repair_node(&entry.value, inner, &path.key(key));
                    kept.extend(value.map(|value| Entry {
                        key: key.into(),
                        value,
                        ..entry.clone()
                    }));
                }
                for required in get("required")
                    .and_then(Value::as_array)
                    .into_iter()
                    .flatten()
                    .filter_map(Value::as_str)
                {
                    if kept.iter().all(|entry| &*entry.key != required)
                        && let Some(inner) = property_schema(outer, schema, required)
                    {
                        self.placeholders.push(path.key(required));
                        kept.push(new_entry(required, placeholder_node(inner, node.span), node.span));
                    }
                }
                NodeKind::Map(kept)
            }
            (NodeKind::List(items), Some("array")) => {
                let inner = get("items").unwrap_or(&Value::Null);
                let kept = items
                    .iter()
                    .enumerate()
                    .filter_map(|(at, item)| self.repair_node(item, inner, &path.index(at)));
                NodeKind::List(kept.collect())
            }
            // A schema without a single type describes a scalar.
            (NodeKind::Map(_) | NodeKind::List(_), Some("object" | "array" | "string" | "integer" | "boolean"))
            | (NodeKind::Scalar(_), Some("object" | "array"))
            | (NodeKind::Map(_) | NodeKind::List(_), None) => return None,
            (kind, _) => kind.clone(),
        };
        Some(Node { span: node.span, kind })
    }
}

/// The choice that the error suggests for a misspelled one. A field such as `manager` decides which other fields are
/// required, so without it their errors would wait for the next run.
fn intended_choice(node: &Node, choices: &Value) -> Option<Node> {
    let choices = choices.as_array()?.iter().filter_map(Value::as_str);
    let intended = super::suggest::best_candidate(&node.scalar()?.text, choices)?;
    let scalar = Scalar {
        text: intended.into(),
        plain: false,
    };
    Some(Node {
        span: node.span,
        kind: NodeKind::Scalar(scalar),
    })
}

fn property_schema<'a>(outer: &'a Value, schema: &'a Value, key: &str) -> Option<&'a Value> {
    let object = |name: &str| outer.get(name).or_else(|| schema.get(name)).and_then(Value::as_object);
    let known = object("properties").filter(|p: &&Map<String, Value>| !p.is_empty());
    if let Some(known) = known {
        return known.get(key);
    }
    let pattern = object("patternProperties").and_then(|patterns| patterns.values().next());
    pattern.or_else(|| {
        outer
            .get("additionalProperties")
            .or_else(|| schema.get("additionalProperties"))
            .filter(|extra| extra.is_object())
    })
}

fn new_entry(key: &str, value: Node, span: Span) -> Entry {
    Entry {
        key: key.into(),
        key_span: span,
        key_plain: true,
        value,
    }
}

/// Some value that fits a schema.
fn placeholder_node(outer: &Value, span: Span) -> Node {
    let schema = follow(outer);
    let get = |key: &str| outer.get(key).or_else(|| schema.get(key));
    let scalar = |text: &str, plain: bool| {
        NodeKind::Scalar(Scalar {
            text: text.into(),
            plain,
        })
    };
    let kind = match get("type").and_then(Value::as_str) {
        Some("object") => {
            let required = get("required")
                .and_then(Value::as_array)
                .into_iter()
                .flatten()
                .filter_map(Value::as_str);
            let fields = required.filter_map(|name| {
                property_schema(outer, schema, name).map(|inner| new_entry(name, placeholder_node(inner, span), span))
            });
            NodeKind::Map(fields.collect())
        }
        Some("array") => NodeKind::List(
            get("items")
                .map(|inner| placeholder_node(inner, span))
                .into_iter()
                .collect(),
        ),
        Some("integer") => scalar(
            &get("minimum").map_or_else(|| "1".to_owned(), ToString::to_string),
            true,
        ),
        Some("boolean") => scalar("false", true),
        _ => {
            let first = |key: &str| get(key).and_then(|values| values.get(0)).and_then(Value::as_str);
            scalar(first("enum").or_else(|| first("examples")).unwrap_or("stand-in"), false)
        }
    };
    Node { span, kind }
}
