//! A tree that was rendered before: the files that its lock names.

use std::collections::BTreeMap;
use std::path::Path;

use super::{SourceError, read_regular_file};
use crate::document::text::with_line_feeds;
use crate::write::{LOCK, Lock, LockedFile, paths};

/// A rendered tree.
#[derive(Debug, Clone)]
pub struct Tree {
    /// The source, as the user named it.
    pub source: String,
    /// The name of the blueprint that it was rendered from.
    pub blueprint: String,
    /// The text of each file that its lock names, by path.
    pub files: BTreeMap<String, (LockedFile, String)>,
    /// The tree's provenance.
    pub written: Written,
}

/// The provenance of a tree, or the reason why it is empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Written {
    /// The provenance recorded in the lock file.
    By {
        /// The version of hagen.
        hagen: String,
        /// The environment, if one was chosen.
        environment: Option<String>,
    },
    /// The revision has neither it nor its blueprint, and the checkout adds one of them.
    Later,
    /// The same, and the checkout lacks this lock of the revision: it may be that tree under another name.
    InsteadOf(String),
    /// The revision does not have it, and no commit of the checkout would.
    Nowhere,
}

/// Identifies the tree to look for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TreeOwner<'a> {
    pub blueprint: &'a str,
    /// `None` for the base.
    pub environment: Option<&'a str>,
}

impl TreeOwner<'_> {
    pub(super) fn matches_lock(self, lock: &Lock) -> bool {
        lock.blueprint == self.blueprint && lock.environment.as_deref() == self.environment
    }
}

impl Tree {
    /// A tree that is not there.
    pub(super) fn empty(source: &str, owner: TreeOwner<'_>, written: Written) -> Self {
        Self {
            source: source.to_owned(),
            blueprint: owner.blueprint.to_owned(),
            files: BTreeMap::new(),
            written,
        }
    }

    /// Reads a directory.
    pub fn read(source: &str, root: &Path) -> Result<Self, SourceError> {
        let read = |path: &str| read_regular_file(&root.join(path));
        Self::from_reader(source, read)
    }

    /// Loads a tree through a function that reads a file by path.
    pub(super) fn from_reader(
        source: &str,
        read: impl Fn(&str) -> anyhow::Result<Vec<u8>>,
    ) -> Result<Self, SourceError> {
        const HINT: &str = "name a directory that `hagen render` wrote";
        let lock = read(LOCK).map_err(|why| SourceError::new(source, format!("{LOCK}: {why}"), HINT))?;
        let lock = Lock::parse(&lock).map_err(|why| SourceError::new(source, format!("{LOCK}: {why}"), HINT))?;
        let mut files = BTreeMap::new();
        for file in lock.files {
            // The lock file is untrusted.
            if let Some(why) = paths::fault(&file.path) {
                return Err(SourceError::new(
                    source,
                    format!("{LOCK}: a file `{}`: {why}", file.path.escape_debug()),
                    HINT,
                ));
            }
            // Skip unreadable files; the comparison reports them as missing.
            let Ok(bytes) = read(&file.path) else { continue };
            let text = String::from_utf8(bytes)
                .map_err(|_| SourceError::new(source, format!("{}: it is not UTF-8", file.path), HINT))?;
            files.insert(file.path.clone(), (file, with_line_feeds(text)));
        }
        let written = Written::By {
            hagen: lock.hagen,
            environment: lock.environment,
        };
        Ok(Self {
            source: source.to_owned(),
            blueprint: lock.blueprint,
            files,
            written,
        })
    }
}
