//! Finds the pages of the manual.

use std::path::{Path, PathBuf};

use crate::support::fixture;

pub(super) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

pub(super) fn read(page: &str) -> String {
    std::fs::read_to_string(root().join(page)).unwrap()
}

/// Every file below a directory, in order.
pub(super) fn files_below(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return vec![path.to_owned()];
    }
    fixture(path).iter().flat_map(|entry| files_below(entry)).collect()
}

/// The Markdown files below `docs/`, such as `docs/guides/second-region.md`.
pub(super) fn manual_pages() -> Vec<String> {
    files_below(&root().join("docs"))
        .iter()
        .filter(|path| path.extension().is_some_and(|extension| extension == "md"))
        .map(|path| path.strip_prefix(root()).unwrap().display().to_string())
        .collect()
}
