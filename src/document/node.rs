//! The tree: every key and value with its place. It is a serde `Deserializer`, so typed values come straight from it.

use std::collections::HashMap;

use super::{Path, Span, Step, index};

/// A value with its place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// The source location.
    pub span: Span,
    /// The value.
    pub kind: NodeKind,
}

/// The contents of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodeKind {
    /// A scalar.
    Scalar(Scalar),
    /// A list.
    List(Vec<Node>),
    /// A map, in the order in which it was written.
    Map(Vec<Entry>),
}

/// A scalar as it was written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scalar {
    /// The unescaped text.
    pub text: Box<str>,
    /// Whether it is unquoted, so that YAML decides its type.
    pub plain: bool,
}

/// A key with its value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The key.
    pub key: Box<str>,
    /// The location of the key.
    pub key_span: Span,
    /// Whether the key is unquoted.
    pub key_plain: bool,
    /// The value.
    pub value: Node,
}

/// The type of a scalar by the core schema of YAML 1.2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ScalarType {
    /// `null`, `~` or nothing.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A whole number.
    Integer,
    /// A number with a point.
    Float,
    /// A text.
    Text,
}

impl Scalar {
    /// The type by the core schema of YAML 1.2.
    pub fn kind(&self) -> ScalarType {
        if !self.plain {
            return ScalarType::Text;
        }
        match &*self.text {
            text if is_null_word(text) => ScalarType::Null,
            "true" | "True" | "TRUE" => ScalarType::Bool(true),
            "false" | "False" | "FALSE" => ScalarType::Bool(false),
            text if is_integer(text) => ScalarType::Integer,
            text if is_float(text) => ScalarType::Float,
            _ => ScalarType::Text,
        }
    }
}

/// Indexes a map for many look-ups; of duplicate keys the first wins.
pub(super) fn by_key(entries: &[Entry]) -> HashMap<&str, &Node> {
    let mut values = HashMap::with_capacity(entries.len());
    for entry in entries {
        values.entry(&*entry.key).or_insert(&entry.value);
    }
    values
}

fn strip_plus_minus(text: &str) -> &str {
    text.strip_prefix(['-', '+']).unwrap_or(text)
}

fn is_null_word(text: &str) -> bool {
    matches!(text, "" | "~" | "null" | "Null" | "NULL")
}

fn is_integer(text: &str) -> bool {
    let digits = strip_plus_minus(text);
    let based = |prefix: &str, radix: u32| {
        digits
            .strip_prefix(prefix)
            .is_some_and(|d| !d.is_empty() && d.chars().all(|c| c.is_digit(radix)))
    };
    (!digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit())) || based("0o", 8) || based("0x", 16)
}

fn is_float(text: &str) -> bool {
    let rest = strip_plus_minus(text);
    if matches!(rest, ".inf" | ".Inf" | ".INF" | ".nan" | ".NaN" | ".NAN") {
        return true;
    }
    rest.bytes().any(|b| b.is_ascii_digit())
        && rest.bytes().all(|b| b.is_ascii_digit() || b".eE+-".contains(&b))
        && rest.parse::<f64>().is_ok()
}

impl Node {
    /// The scalar, when it is one.
    pub fn scalar(&self) -> Option<&Scalar> {
        match &self.kind {
            NodeKind::Scalar(scalar) => Some(scalar),
            _ => None,
        }
    }

    /// The entries, when it is a map.
    pub fn map(&self) -> Option<&[Entry]> {
        match &self.kind {
            NodeKind::Map(entries) => Some(entries),
            _ => None,
        }
    }

    /// The value of a key, when it is a map that has it.
    pub fn get(&self, key: &str) -> Option<&Node> {
        self.entry(key).map(|entry| &entry.value)
    }

    /// The entry of a key, when it is a map that has it.
    pub fn entry(&self, key: &str) -> Option<&Entry> {
        index::find_entry(self.map()?, key, |entry| &entry.key)
    }

    /// Whether it is null.
    pub fn is_null(&self) -> bool {
        // Every look at a text asks this, so it must not try to read a number, as `Scalar::kind` does.
        matches!(&self.kind, NodeKind::Scalar(scalar) if scalar.plain && is_null_word(&scalar.text))
    }

    /// Whether two nodes are equal, ignoring their locations.
    pub fn same(&self, other: &Self) -> bool {
        match (&self.kind, &other.kind) {
            (NodeKind::Scalar(a), NodeKind::Scalar(b)) => a.text == b.text && a.kind() == b.kind(),
            (NodeKind::List(a), NodeKind::List(b)) => a.len() == b.len() && a.iter().zip(b).all(|(a, b)| a.same(b)),
            (NodeKind::Map(a), NodeKind::Map(b)) => {
                let others = by_key(b);
                a.len() == b.len()
                    && a.iter()
                        .all(|e| others.get(&*e.key).is_some_and(|value| e.value.same(value)))
            }
            _ => false,
        }
    }

    /// The name of its type, for messages.
    pub fn describe(&self) -> &'static str {
        match &self.kind {
            NodeKind::List(_) => "a list",
            NodeKind::Map(_) => "a map",
            NodeKind::Scalar(scalar) => match scalar.kind() {
                ScalarType::Null => "nothing (null)",
                ScalarType::Bool(_) => "true or false",
                ScalarType::Integer | ScalarType::Float => "a number",
                ScalarType::Text => "a string",
            },
        }
    }

    /// The path of the innermost value at a span. `at` is the path of this node.
    pub(crate) fn path_of_span(&self, span: Span, at: Path) -> Path {
        let inner = match &self.kind {
            NodeKind::Scalar(_) => None,
            NodeKind::List(items) => {
                let index = items
                    .partition_point(|item| item.span.start <= span.start)
                    .checked_sub(1);
                index.map(|index| (&items[index], at.index(index)))
            }
            NodeKind::Map(entries) => {
                let before = &entries[..entries.partition_point(|entry| entry.key_span.start <= span.start)];
                before.last().map(|entry| (&entry.value, at.key(&entry.key)))
            }
        };
        inner.map_or(at, |(node, at)| node.path_of_span(span, at))
    }

    /// Finds the node at a path, or else its nearest ancestor.
    pub(crate) fn locate(&self, path: &Path) -> Located<'_> {
        let mut located = Located {
            node: self,
            key: None,
            whole: true,
        };
        for step in path.steps() {
            let next = match (&located.node.kind, step) {
                (NodeKind::Map(_), Step::Key(key)) => located
                    .node
                    .entry(key)
                    .map(|entry| (&entry.value, Some(entry.key_span))),
                (NodeKind::List(items), Step::Index(index)) => items.get(*index).map(|item| (item, None)),
                _ => None,
            };
            match next {
                Some((node, key)) => {
                    located = Located {
                        node,
                        key: key.or(located.key),
                        whole: true,
                    }
                }
                None => {
                    located.whole = false;
                    return located;
                }
            }
        }
        located
    }
}

/// The result of looking up a path.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Located<'a> {
    /// The value there, or the nearest one above.
    pub node: &'a Node,
    /// The location of the nearest key.
    pub key: Option<Span>,
    /// Whether the whole path is there.
    pub whole: bool,
}
