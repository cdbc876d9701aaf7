//! Places in a file: a path of keys, or a range of bytes. Trees and findings both name them; `document` exports them.

mod path;
mod span;

pub use path::{Path, PathError, Step};
pub use span::{LineColumn, Source, Span};
