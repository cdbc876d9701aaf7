//! Walks valid JSON one level at a time and keeps positions. Parts that the caller skips cost no memory.

use serde::de::{DeserializeOwned, IgnoredAny};

use super::Span;
use super::node::{Entry, Node, NodeKind, Scalar};

/// A value that is not parsed yet. The default stands for a missing one. It may hold secrets, so it has no `Debug`.
#[derive(Clone, Copy, Default)]
pub(crate) struct JsonSlice<'a> {
    text: &'a str,
    pub span: Span,
}

/// The keys and values of an object.
pub(crate) struct JsonMembers<'a>(pub Vec<(JsonSlice<'a>, JsonSlice<'a>)>);

impl<'a> JsonMembers<'a> {
    pub(crate) fn entry(&self, name: &str) -> Option<(JsonSlice<'a>, JsonSlice<'a>)> {
        self.0
            .iter()
            .find(|(key, _)| key.text.trim_matches('"') == name)
            .copied()
    }

    pub(crate) fn get(&self, name: &str) -> JsonSlice<'a> {
        self.entry(name).unwrap_or_default().1
    }
}

impl<'a> JsonSlice<'a> {
    pub(crate) fn new(text: &'a str, file: u32) -> Self {
        Self::within(text, 0..text.len(), file)
    }

    pub(crate) fn within(text: &'a str, range: std::ops::Range<usize>, file: u32) -> Self {
        let value = text[range.clone()].trim_start();
        Self {
            text: value,
            span: Span {
                file,
                start: (range.end - value.len()) as u32,
                end: range.end as u32,
            },
        }
    }

    pub(crate) fn parse<T: DeserializeOwned>(self) -> Option<T> {
        serde_json::from_str(self.text).ok()
    }

    pub(crate) fn is_object(self) -> bool {
        self.text.starts_with('{')
    }

    pub(crate) fn is_list(self) -> bool {
        self.text.starts_with('[')
    }

    /// The text of a string, a number or a Boolean.
    pub(crate) fn scalar(self) -> Option<String> {
        match self.text.bytes().next()? {
            b'{' | b'[' | b'n' => None,
            b'"' => self.parse(),
            _ => Some(self.text.to_owned()),
        }
    }

    /// The items of a list; none for anything else.
    pub(crate) fn items(self) -> impl Iterator<Item = Self> {
        self.parts('[')
    }

    /// The members of an object; none for anything else.
    pub(crate) fn members(self) -> JsonMembers<'a> {
        let mut parts = self.parts('{');
        JsonMembers(std::iter::from_fn(|| parts.next().zip(parts.next())).collect())
    }

    /// The whole value with its positions. The caller limits the depth.
    pub(crate) fn to_tree(self) -> Node {
        let entry = |(key, value): (Self, Self)| Entry {
            key: key.scalar().unwrap_or_default().into(),
            key_span: key.span,
            key_plain: false,
            value: value.to_tree(),
        };
        let kind = if self.is_object() {
            NodeKind::Map(self.members().0.into_iter().map(entry).collect())
        } else if self.is_list() {
            NodeKind::List(self.items().map(Self::to_tree).collect())
        } else {
            NodeKind::Scalar(Scalar {
                text: self.scalar().unwrap_or_default().into(),
                plain: !self.text.starts_with('"'),
            })
        };
        Node { span: self.span, kind }
    }

    /// The keys and values between the brackets.
    fn parts(self, bracket: char) -> impl Iterator<Item = Self> {
        let mut rest = self.text.strip_prefix(bracket).unwrap_or_default();
        std::iter::from_fn(move || {
            rest = rest.trim_start_matches([',', ':', ' ', '\t', '\r', '\n']);
            let start = self.span.end - rest.len() as u32;
            let mut values = serde_json::Deserializer::from_str(rest).into_iter::<IgnoredAny>();
            values.next()?.ok()?;
            let (text, behind) = rest.split_at_checked(values.byte_offset())?;
            rest = behind;
            Some(Self {
                text,
                span: Span {
                    start,
                    end: start + text.len() as u32,
                    ..self.span
                },
            })
        })
    }
}
