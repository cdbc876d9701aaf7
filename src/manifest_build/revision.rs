//! The files and directories of the checkout, or of an earlier revision of it. All paths are absolute.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::ffi::OsString;
use std::ops::Bound;
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

const MAX_FILE_BYTES: u64 = 16 << 20;
/// The most links that lead to each other. More than that are taken for a loop.
const MAX_LINKS: usize = 16;
/// A longer path does not exist. Any text of a file may be tried as a path, and each step has a cost.
const MAX_PATH_STEPS: usize = 256;

/// The earlier contents of changed files by their absolute paths; `None` for a file that did not exist.
pub(crate) type FormerFiles = BTreeMap<PathBuf, Option<Vec<u8>>>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PathType {
    File,
    Directory,
    /// Nothing, or something that cannot be read as a file, such as a pipe.
    Other,
}

#[derive(Clone)]
pub(super) struct ResolvedPath {
    /// The path without links, as far as it exists.
    pub real: PathBuf,
    pub kind: PathType,
}

impl ResolvedPath {
    const fn new(real: PathBuf, kind: PathType) -> Self {
        Self { real, kind }
    }
}

pub(super) struct RevisionFiles {
    top: PathBuf,
    former: FormerFiles,
    /// If it is set, no other file or link exists.
    pub known: Option<Arc<HashSet<PathBuf>>>,
    /// Resolving links is the main cost of a walk.
    resolved: Mutex<HashMap<OsString, ResolvedPath>>,
}

impl RevisionFiles {
    pub(super) fn new(top: &Path, former: FormerFiles) -> Self {
        Self {
            top: top.to_path_buf(),
            former,
            known: None,
            resolved: Mutex::default(),
        }
    }

    pub(super) fn is_changed(&self, real: &Path) -> bool {
        self.former.contains_key(real)
    }

    pub(super) fn resolve(&self, path: &Path) -> ResolvedPath {
        self.resolve_behind(path, 0)
    }

    /// A path is resolved together with all directories above it.
    pub(super) fn was_resolved(&self, path: &Path) -> bool {
        let resolved = self.resolved.lock().unwrap_or_else(PoisonError::into_inner);
        resolved.contains_key(path.as_os_str())
    }

    /// `links` have been followed on the way to the path.
    fn resolve_behind(&self, path: &Path, links: usize) -> ResolvedPath {
        let resolved = || self.resolved.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = resolved().get(path.as_os_str()) {
            return known.clone();
        }
        if path.as_os_str().len() > MAX_PATH_STEPS && path.components().nth(MAX_PATH_STEPS).is_some() {
            return ResolvedPath::new(path.to_path_buf(), PathType::Other);
        }

        let found = match path.parent().zip(path.file_name()).filter(|_| path != self.top) {
            Some((parent, name)) => self.resolve_last_step(self.resolve_behind(parent, links).real.join(name), links),
            None => resolve_directory(path),
        };
        resolved().insert(path.as_os_str().to_owned(), found.clone());
        found
    }

    /// The parent of the path has no links.
    fn resolve_last_step(&self, path: PathBuf, links: usize) -> ResolvedPath {
        if let Some(Some(bytes)) = self.former.get(&path) {
            let target = self.follow_former_link(&path, bytes, links);
            return target.unwrap_or_else(|| ResolvedPath::new(path, PathType::File));
        }
        // A directory that contains only new files did not exist, and a deleted directory did.
        if self.has_changes_below(&path) && self.had_files(&path) {
            return ResolvedPath::new(path, PathType::Directory);
        }
        if self.has_changes_below(&path) || self.former.contains_key(&path) {
            return ResolvedPath::new(path, PathType::Other);
        }

        let Ok(metadata) = path.symlink_metadata() else {
            return ResolvedPath::new(path, PathType::Other);
        };
        if metadata.is_dir() {
            ResolvedPath::new(path, PathType::Directory)
        } else if self.known.as_ref().is_some_and(|known| !known.contains(&path)) {
            ResolvedPath::new(path, PathType::Other)
        } else if metadata.is_file() {
            ResolvedPath::new(path, PathType::File)
        } else {
            let written = path.read_link().ok();
            let target = written.and_then(|written| self.follow_link(&path, &written, links));
            target.unwrap_or_else(|| ResolvedPath::new(path, PathType::Other))
        }
    }

    /// Git stores a link as a file that contains only its target.
    fn follow_former_link(&self, path: &Path, bytes: &[u8], links: usize) -> Option<ResolvedPath> {
        let written = str::from_utf8(bytes).ok()?;
        if written.is_empty() || written.contains('\n') {
            return None;
        }
        self.follow_link(path, Path::new(written), links)
    }

    /// `None` if the link leads nowhere.
    fn follow_link(&self, link: &Path, written: &Path, links: usize) -> Option<ResolvedPath> {
        if links >= MAX_LINKS || written.components().nth(MAX_PATH_STEPS).is_some() {
            return None;
        }
        let mut target = ResolvedPath::new(link.parent()?.to_path_buf(), PathType::Directory);
        for step in written.components() {
            let next = match step {
                Component::CurDir => continue,
                Component::ParentDir => target.real.parent()?.to_path_buf(),
                Component::Prefix(_) | Component::RootDir | Component::Normal(_) => target.real.join(step),
            };
            target = self.resolve_behind(&next, links + 1);
            if target.kind == PathType::Other {
                return None;
            }
        }
        Some(target)
    }

    fn has_changes_below(&self, directory: &Path) -> bool {
        let mut following = self
            .former
            .range::<Path, _>((Bound::Excluded(directory), Bound::Unbounded));
        following
            .next()
            .is_some_and(|(changed, _)| changed.starts_with(directory))
    }

    /// A link counts as a file. It is not followed, because it may form a loop.
    fn had_files(&self, directory: &Path) -> bool {
        let existed = |child: PathBuf| match self.former.get(&child) {
            Some(Some(_)) => true,
            Some(None) | None if self.has_changes_below(&child) => self.had_files(&child),
            Some(None) => false,
            None => child.symlink_metadata().is_ok(),
        };
        let names = self.list(directory).into_iter();
        names.map(|name| directory.join(name)).any(existed)
    }

    /// The names that a directory without links has in either revision.
    pub(super) fn list(&self, real: &Path) -> BTreeSet<OsString> {
        let following = self.former.range(real.to_path_buf()..);
        let former = following.map_while(|(path, _)| path.strip_prefix(real).ok());
        let present = std::fs::read_dir(real).into_iter().flatten().flatten();
        present
            .map(|entry| entry.file_name())
            .chain(former.filter_map(|below| below.iter().next()).map(OsString::from))
            .collect()
    }

    /// `None` for a file that is missing or too large.
    pub(super) fn read(&self, path: &Path) -> Option<Vec<u8>> {
        let ResolvedPath { real, kind } = self.resolve(path);
        if kind != PathType::File {
            return None;
        }
        match self.former.get(&real) {
            Some(former) => former.clone().filter(|bytes| bytes.len() as u64 <= MAX_FILE_BYTES),
            None if real.metadata().ok()?.len() <= MAX_FILE_BYTES => std::fs::read(real).ok(),
            None => None,
        }
    }
}

/// Resolves the top of the repository, or the root of the file system.
fn resolve_directory(path: &Path) -> ResolvedPath {
    match path.canonicalize() {
        Ok(real) if real.is_dir() => ResolvedPath::new(real, PathType::Directory),
        Ok(_) | Err(_) => ResolvedPath::new(path.to_path_buf(), PathType::Other),
    }
}
