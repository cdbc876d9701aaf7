//! A parsed YAML or JSON tree in which every node has a line number.

use std::borrow::Cow;

use super::Fault;
use crate::document::node::{Entry, Scalar};
use crate::document::{self, NodeKind, Span};

/// A value with the line that it begins on; 0 where the reader knows no lines.
#[derive(Debug, Clone, PartialEq)]
pub struct Node<'a> {
    /// The line, from 1.
    pub line: u32,
    /// The value.
    pub value: Value<'a>,
}

/// A value.
#[derive(Debug, Clone, PartialEq)]
pub enum Value<'a> {
    /// Nothing.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A whole number.
    Int(i64),
    /// Another number.
    Float(f64),
    /// A text.
    Text(Cow<'a, str>),
    /// A list.
    List(Vec<Node<'a>>),
    /// A map, in the order of the file.
    Map(Vec<(Key<'a>, Node<'a>)>),
}

/// A key of a map.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Key<'a> {
    /// The line number.
    pub line: u32,
    /// The key itself.
    pub text: Cow<'a, str>,
}

impl<'a> Node<'a> {
    /// The value of a key; `None` for anything but a map that has it.
    pub fn get(&self, key: &str) -> Option<&Node<'a>> {
        self.entries()
            .iter()
            .find(|(k, _)| k.text == key)
            .map(|(_, value)| value)
    }

    /// Removes the entry at the end of a path of keys, from every item of the lists on the way.
    pub(super) fn remove_path(&mut self, path: &[&str]) {
        match (&mut self.value, path) {
            (Value::List(items), _) => items.iter_mut().for_each(|item| item.remove_path(path)),
            (Value::Map(entries), [key]) => entries.retain(|(known, _)| known.text != *key),
            (Value::Map(entries), [key, rest @ ..]) => {
                if let Some((_, value)) = entries.iter_mut().find(|(known, _)| known.text == *key) {
                    value.remove_path(rest);
                }
            }
            _ => {}
        }
    }

    /// The value at the end of a path of keys, to change it.
    pub(super) fn at_mut(&mut self, path: &[&str]) -> Option<&mut Self> {
        path.iter().try_fold(self, |node, key| match &mut node.value {
            Value::Map(entries) => entries
                .iter_mut()
                .find(|(known, _)| known.text == *key)
                .map(|(_, value)| value),
            _ => None,
        })
    }

    /// Drops what the values of a map hold, and keeps its keys.
    pub(super) fn clear_values(&mut self, key: &str) {
        if let Value::Map(entries) = &mut self.value
            && let Some((
                _,
                Self {
                    value: Value::Map(inside),
                    ..
                },
            )) = entries.iter_mut().find(|(known, _)| known.text == key)
        {
            inside.iter_mut().for_each(|(_, node)| node.value = Value::Null);
        }
    }

    /// Converts to the tree type that `scan` uses. Spans hold line numbers.
    pub(super) fn to_document(&self, file: u32) -> document::Node {
        let place = |line: u32| Span {
            file,
            start: line,
            end: line,
        };
        let scalar = |text: &str, plain: bool| {
            NodeKind::Scalar(Scalar {
                text: text.into(),
                plain,
            })
        };
        let kind = match &self.value {
            Value::Null => scalar("", true),
            Value::Bool(value) => scalar(if *value { "true" } else { "false" }, true),
            Value::Int(number) => scalar(&number.to_string(), true),
            Value::Float(number) => scalar(&number.to_string(), true),
            Value::Text(text) => scalar(text, false),
            Value::List(items) => NodeKind::List(items.iter().map(|item| item.to_document(file)).collect()),
            Value::Map(entries) => {
                let entry = |(key, value): &(Key<'_>, Node<'_>)| Entry {
                    key: key.text.as_ref().into(),
                    key_span: place(key.line),
                    key_plain: true,
                    value: value.to_document(file),
                };
                NodeKind::Map(entries.iter().map(entry).collect())
            }
        };
        document::Node {
            span: place(self.line),
            kind,
        }
    }

    /// The value at the end of a path of keys.
    pub fn at(&self, path: &[&str]) -> Option<&Node<'a>> {
        path.iter().try_fold(self, |node, key| node.get(key))
    }

    /// The text; `None` for anything else.
    pub fn text(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    /// The whole number; `None` for anything else.
    pub(crate) const fn int(&self) -> Option<i64> {
        match self.value {
            Value::Int(number) => Some(number),
            _ => None,
        }
    }

    /// The text at the end of a path of keys.
    pub(crate) fn text_at(&self, path: &[&str]) -> Option<&str> {
        self.at(path).and_then(Node::text)
    }

    /// The items of a list; none for anything else.
    pub fn items(&self) -> &[Node<'a>] {
        match &self.value {
            Value::List(items) => items,
            _ => &[],
        }
    }

    /// The items of the list at a key.
    pub fn list(&self, key: &str) -> &[Node<'a>] {
        self.get(key).map_or(&[], Node::items)
    }

    /// The entries of a map; none for anything else.
    pub fn entries(&self) -> &[(Key<'a>, Node<'a>)] {
        match &self.value {
            Value::Map(entries) => entries,
            _ => &[],
        }
    }

    /// The value's type, for messages.
    pub const fn kind(&self) -> &'static str {
        match self.value {
            Value::Null => "nothing",
            Value::Bool(_) => "true or false",
            Value::Int(_) => "a whole number",
            Value::Float(_) => "a number",
            Value::Text(_) => "a string",
            Value::List(_) => "a list",
            Value::Map(_) => "a map",
        }
    }

    /// Calls `visit` for this node and all its descendants, each with its path.
    pub fn walk(&self, path: &mut Vec<Step<'a>>, visit: &mut dyn FnMut(&[Step<'a>], &Node<'a>)) {
        visit(path, self);
        match &self.value {
            Value::List(items) => {
                for (at, item) in items.iter().enumerate() {
                    path.push(Step::Item(at));
                    item.walk(path, visit);
                    path.pop();
                }
            }
            Value::Map(entries) => {
                for (key, value) in entries {
                    path.push(Step::Key(key.text.clone()));
                    value.walk(path, visit);
                    path.pop();
                }
            }
            _ => {}
        }
    }
}

/// A step into a tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step<'a> {
    /// Into a map.
    Key(Cow<'a, str>),
    /// Into a list.
    Item(usize),
}

/// The fault of a key that appears twice in a map, if one does.
pub(crate) fn find_duplicate_key(entries: &[(Key<'_>, Node<'_>)]) -> Option<Fault> {
    let fault = |first: &Key<'_>, second: &Key<'_>| {
        Fault::at(
            second.line,
            format!("`{}` appears twice, first on line {}", second.text, first.line),
        )
    };
    if entries.len() <= 16 {
        let pairs = entries.iter().enumerate();
        return pairs
            .flat_map(|(at, (key, _))| entries[..at].iter().map(move |(earlier, _)| (earlier, key)))
            .find(|(earlier, key)| earlier.text == key.text)
            .map(|(earlier, key)| fault(earlier, key));
    }
    let mut sorted: Vec<&Key<'_>> = entries.iter().map(|(key, _)| key).collect();
    sorted.sort_by(|a, b| (&a.text, a.line).cmp(&(&b.text, b.line)));
    sorted
        .windows(2)
        .find(|pair| pair[0].text == pair[1].text)
        .map(|pair| fault(pair[0], pair[1]))
}
