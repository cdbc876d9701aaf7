//! The kinds and field paths that rows name. They are checked while they are read, so that an error has their line.

use std::fmt;

use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// `GROUP/KIND`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct GroupKind {
    group: String,
    kind: String,
}

impl GroupKind {
    pub(crate) fn parts(&self) -> (&str, &str) {
        (&self.group, &self.kind)
    }
}

impl fmt::Display for GroupKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.group, self.kind)
    }
}

fn is_key(text: &str) -> bool {
    !text.is_empty()
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'))
}

struct GroupKindVisitor;

impl Visitor<'_> for GroupKindVisitor {
    type Value = GroupKind;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a group and a kind without a version, such as `example.com/Database`")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<GroupKind, E> {
        match text.split_once('/') {
            Some((group, kind))
                if group.contains('.')
                    && group.split('.').all(is_key)
                    && is_key(kind)
                    && kind.starts_with(char::is_alphabetic) =>
            {
                Ok(GroupKind {
                    group: group.to_owned(),
                    kind: kind.to_owned(),
                })
            }
            _ => Err(E::invalid_value(serde::de::Unexpected::Str(text), &self)),
        }
    }
}

impl<'de> Deserialize<'de> for GroupKind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_str(GroupKindVisitor)
    }
}

/// `KEY.KEY`, or `KEY.KEY=VALUE` for a field that counts only with this value. `*` is any key.
pub(crate) struct FieldPath {
    pub keys: String,
    pub value: Option<String>,
}

impl FieldPath {
    /// Whether it starts at the object instead of at an entry of `each`.
    pub(crate) fn is_absolute(&self) -> bool {
        matches!(self.keys.split('.').next(), Some("metadata" | "spec" | "status"))
    }

    /// Whether a field with this text counts. A value that ends with `*` is a prefix.
    pub(crate) fn accepts(&self, text: &str) -> bool {
        let Some(value) = &self.value else { return true };
        match value.strip_suffix('*') {
            Some(prefix) => text.starts_with(prefix),
            None => text.eq_ignore_ascii_case(value),
        }
    }
}

/// The places at which a value may stand, the preferred one first.
#[derive(Default)]
pub(crate) struct FieldPaths(pub Vec<FieldPath>);

impl FieldPaths {
    /// The field to name in a message.
    pub(crate) fn name(&self) -> &str {
        self.0.first().map_or("", |path| &path.keys)
    }
}

struct FieldPathsVisitor;

impl<'de> Visitor<'de> for FieldPathsVisitor {
    type Value = FieldPaths;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the path of a field, such as `spec.replicas`, or a list of paths")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<FieldPaths, E> {
        let (keys, value) = text
            .split_once('=')
            .map_or((text, None), |(keys, value)| (keys, Some(value.to_owned())));
        if !keys.split('.').all(|key| key == "*" || is_key(key)) {
            return Err(E::invalid_value(serde::de::Unexpected::Str(text), &self));
        }
        Ok(FieldPaths(vec![FieldPath {
            keys: keys.to_owned(),
            value,
        }]))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<FieldPaths, A::Error> {
        let mut all = Vec::new();
        while let Some(FieldPaths(paths)) = list.next_element()? {
            all.extend(paths);
        }
        Ok(FieldPaths(all))
    }
}

impl<'de> Deserialize<'de> for FieldPaths {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(FieldPathsVisitor)
    }
}
