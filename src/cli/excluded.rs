//! The hand-written files that a check leaves out.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use ignore::gitignore::{Gitignore, GitignoreBuilder};

use super::paths::normalize;

/// Patterns as in a `.gitignore`, with the directory that they begin at.
#[derive(Debug, Clone, Default)]
pub struct Excluded {
    patterns: Option<Gitignore>,
    /// Further files and directories, as absolute paths.
    paths: Vec<PathBuf>,
    /// If set, a path is left out only if these exclusions cover it too.
    limit: Option<Box<Self>>,
}

impl Excluded {
    /// The hint for an invalid pattern.
    pub(crate) const FORM: &str = "use the syntax of `.gitignore`: `vendor/`, `*.generated.yaml`, `k8s/**/old`";

    /// Reads patterns.
    pub(crate) fn new(directory: &Path, patterns: &[String]) -> Result<Self, String> {
        let mut builder = GitignoreBuilder::new(normalize(directory));
        for pattern in patterns {
            // To git `./k8s` matches nothing; people mean `/k8s`.
            let pattern = if pattern.starts_with("./") {
                &pattern[1..]
            } else {
                pattern
            };
            builder.add_line(None, pattern).map_err(|error| error.to_string())?;
        }
        builder
            .build()
            .map(|patterns| Self {
                patterns: Some(patterns),
                ..Self::default()
            })
            .map_err(|error| error.to_string())
    }

    /// Also leaves out a file or directory.
    pub(crate) fn add_path(&mut self, path: &Path) {
        self.paths.push(normalize(path));
    }

    /// The files and directories of [`Self::add_path`].
    pub(crate) fn added_paths(&self) -> &[PathBuf] {
        &self.paths
    }

    /// Leaves out only what `other` leaves out too.
    pub(crate) fn limit_to(&mut self, other: Self) {
        self.limit = Some(Box::new(other));
    }

    /// Whether a path is left out, or lies in a directory that is.
    pub(crate) fn has(&self, path: &Path) -> bool {
        if self.limit.as_ref().is_some_and(|limit| !limit.has(path)) {
            return false;
        }
        if self.paths.iter().any(|own| normalize(path).starts_with(own)) {
            return true;
        }
        let Some(patterns) = self.patterns.as_ref().filter(|patterns| !patterns.is_empty()) else {
            return false;
        };
        let whole = normalize(path);
        // Of a path elsewhere, the names count that it does not share with the directory.
        let below = patterns
            .path()
            .ancestors()
            .find_map(|start| whole.strip_prefix(start).ok());
        below.is_some_and(|below| patterns.matched_path_or_any_parents(below, path.is_dir()).is_ignore())
    }
}

/// Directories of these names hold test data, examples or the files of other projects.
const DEFAULT_NAMES: [&str; 7] = [
    "examples",
    "fixtures",
    "node_modules",
    "samples",
    "testdata",
    "third_party",
    "vendor",
];

/// Whole directory names that are left out below the paths that the user named.
#[derive(Debug, Clone, Default)]
pub(crate) struct ExcludedNames {
    names: Vec<String>,
    roots: HashSet<PathBuf>,
}

impl ExcludedNames {
    /// A hook names no roots, and stands for a check of the working directory.
    pub(crate) fn new(names: Option<&[String]>, roots: &[PathBuf]) -> Self {
        let here = roots.is_empty().then(|| PathBuf::from("."));
        Self {
            names: names.map_or_else(|| DEFAULT_NAMES.map(str::to_owned).to_vec(), <[String]>::to_vec),
            roots: roots.iter().chain(&here).map(|root| normalize(root)).collect(),
        }
    }

    /// The names that both settings leave out.
    pub(crate) fn shared_names(one: Option<&[String]>, other: Option<&[String]>) -> Vec<String> {
        let others = Self::new(other, &[]).names;
        let mut names = Self::new(one, &[]).names;
        names.retain(|name| others.contains(name));
        names
    }

    /// Returns the name, unless it is a path or a pattern.
    pub(crate) fn parse_name(name: &str) -> Result<String, String> {
        if name.contains(['/', '\\', '*', '?']) {
            return Err(
                "use a complete directory name such as `vendor`; paths and patterns belong in `exclude`".to_owned(),
            );
        }
        Ok(name.to_owned())
    }

    /// Whether a path is, or lies in, such a directory below the nearest root.
    pub(crate) fn has(&self, path: &Path) -> bool {
        let whole = normalize(path);
        let depth = whole
            .ancestors()
            .position(|above| self.roots.contains(above))
            .unwrap_or_default();
        let is_listed = |part: &Path| {
            part.file_name()
                .is_some_and(|own| self.names.iter().any(|name| own == &**name))
        };
        whole
            .ancestors()
            .take(depth)
            .any(|part| is_listed(part) && !part.is_file())
    }
}
