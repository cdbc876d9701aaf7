//! One way to read an object, with positions ([`Node`]) or without ([`Value`]).

use std::borrow::Cow;
use std::sync::LazyLock;

use serde_json::Value;

use crate::document::node::Scalar;
use crate::document::{Node, NodeKind, Span};

/// A missing field reads as null, as it does for the API server.
pub(crate) trait ObjectTree: Sized + 'static {
    fn null() -> &'static Self;
    fn is_set(&self) -> bool;
    fn is_list(&self) -> bool;
    fn child(&self, key: &str) -> &Self;
    fn items(&self) -> &[Self];
    fn entries(&self) -> impl Iterator<Item = (&str, &Self)>;
    fn string(&self) -> Option<&str>;

    /// The value at a path such as `spec.template`.
    fn at(&self, path: &str) -> &Self {
        path.split_terminator('.').fold(self, Self::child)
    }

    /// The string at a path, or an empty one.
    fn text(&self, path: &str) -> &str {
        self.at(path).string().unwrap_or_default()
    }

    /// A string, a number or a Boolean as text.
    fn literal(&self) -> Cow<'_, str> {
        self.text("").into()
    }
}

impl ObjectTree for Value {
    fn null() -> &'static Self {
        &Self::Null
    }

    fn is_set(&self) -> bool {
        !self.is_null()
    }

    fn is_list(&self) -> bool {
        self.is_array()
    }

    fn child(&self, key: &str) -> &Self {
        &self[key]
    }

    fn items(&self) -> &[Self] {
        array_or_empty(self)
    }

    fn entries(&self) -> impl Iterator<Item = (&str, &Self)> {
        self.as_object()
            .into_iter()
            .flatten()
            .map(|(key, value)| (key.as_str(), value))
    }

    fn string(&self) -> Option<&str> {
        self.as_str()
    }

    fn literal(&self) -> Cow<'_, str> {
        if self.is_number() || self.is_boolean() {
            self.to_string().into()
        } else {
            str_or_empty(self).into()
        }
    }
}

impl ObjectTree for Node {
    fn null() -> &'static Self {
        static NULL: LazyLock<Node> = LazyLock::new(|| Node {
            span: Span::default(),
            kind: NodeKind::Scalar(Scalar {
                text: "".into(),
                plain: true,
            }),
        });
        &NULL
    }

    fn is_set(&self) -> bool {
        !self.is_null()
    }

    fn is_list(&self) -> bool {
        matches!(self.kind, NodeKind::List(_))
    }

    fn child(&self, key: &str) -> &Self {
        self.get(key).unwrap_or(Self::null())
    }

    fn items(&self) -> &[Self] {
        if let NodeKind::List(items) = &self.kind {
            items
        } else {
            &[]
        }
    }

    fn entries(&self) -> impl Iterator<Item = (&str, &Self)> {
        self.map()
            .unwrap_or_default()
            .iter()
            .map(|entry| (&*entry.key, &entry.value))
    }

    fn string(&self) -> Option<&str> {
        self.scalar().filter(|_| self.is_set()).map(|scalar| &*scalar.text)
    }
}

pub(crate) fn str_or_empty(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(crate) fn array_or_empty(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
