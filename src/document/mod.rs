//! The text of a blueprint as a tree in which every key and value knows its place.
//!
//! Only this module knows the YAML reader or an offset. Everything else names places by [`Path`].

pub(crate) mod alike;
pub(crate) mod de;
pub(crate) mod edits;
pub(crate) mod expansion;
pub(crate) mod fields;
mod index;
pub(crate) mod json;
mod layout;
mod loose_yaml;
pub(crate) mod merge;
pub(crate) mod node;
pub mod plain;
pub(crate) mod print;
pub mod quote;
pub(crate) mod rewrite;
pub(crate) mod stream;
pub(crate) mod terraform;
pub mod text;
pub(crate) mod url;
pub mod yaml;

pub(crate) use crate::location::PathError;
pub use crate::location::{Path, Source, Span, Step};
pub(crate) use node::ScalarType;
pub use node::{Node, NodeKind};

use crate::diagnostics::Place;

/// The files that were read, and the tree that they make together.
#[derive(Debug, Clone)]
pub struct Document {
    /// The files, by the index in spans.
    pub sources: Vec<Source>,
    /// The tree: the base with overlays and environment applied.
    pub root: Node,
}

impl Document {
    /// The span of a place. A missing value falls back to its nearest ancestor.
    pub fn span(&self, place: &Place) -> Span {
        match place {
            Place::Span(span) => *span,
            Place::Key(path) => {
                let located = self.root.locate(path);
                // An item of a list has no key of its own: it begins with the first of its fields.
                let item = matches!(path.steps().last(), Some(Step::Index(_))) && located.whole;
                let first = match &located.node.kind {
                    NodeKind::Map(entries) if item => entries.first().map(|entry| entry.key_span),
                    _ => None,
                };
                first.or(located.key).unwrap_or_else(|| start_of(located.node.span))
            }
            Place::Value(path) => {
                let located = self.root.locate(path);
                let narrow = matches!(located.node.kind, NodeKind::Scalar(_));
                if located.whole && narrow {
                    located.node.span
                } else {
                    located.key.unwrap_or_else(|| start_of(located.node.span))
                }
            }
        }
    }
}

fn start_of(span: Span) -> Span {
    Span {
        end: span.start,
        ..span
    }
}

/// The path of these keys.
#[macro_export]
macro_rules! path {
    ($($key:expr),* $(,)?) => {{
        let path = $crate::document::Path::root();
        $(let path = path.key(&$key);)*
        path
    }};
}
