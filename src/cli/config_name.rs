//! The name of the configuration file, which every reader of a directory must skip.

use std::path::Path;

pub(crate) const NAME: &str = ".hagen.yaml";

/// The common misspelling, then the real name.
pub(crate) const NAMES: [&str; 2] = [MISSPELT, NAME];

/// Not accepted: CI scripts read the version before hagen is installed, and know only one name.
pub(crate) const MISSPELT: &str = ".hagen.yml";

/// Whether a file is a configuration of hagen, and so neither a blueprint nor anything to be checked.
pub(crate) fn matches(file: &Path) -> bool {
    NAMES.iter().any(|name| file.ends_with(name))
}
