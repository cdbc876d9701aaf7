//! Places in a file: a path of keys, or a range of bytes. Trees and findings both name them; `document` exports them.

mod path;
mod span;

pub(crate) use path::PathError;
pub use path::{Path, Step};
pub use span::{Source, Span};
