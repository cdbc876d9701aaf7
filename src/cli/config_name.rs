//! The name of the configuration file, which every reader of a directory must skip.

use std::path::Path;

/// The name of the file, behind the one that people mistake for it.
pub const NAMES: [&str; 2] = [MISSPELT, ".hagen.yaml"];

/// The scripts for CI read the version before there is a hagen, and know one name only.
pub const MISSPELT: &str = ".hagen.yml";

/// Whether a file is a configuration of hagen, and so neither a blueprint nor anything to be checked.
pub fn matches(file: &Path) -> bool {
    NAMES.iter().any(|name| file.ends_with(name))
}
