//! Reads the output directory: the lock file, and every file that is or was rendered.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use rayon::prelude::*;

use super::lock::{digest, union_locks};
use super::{LOCK, Lock, WriteError, attributes, kustomization, markers, paths};
use crate::document::text::{decode, with_line_feeds};
use crate::env::{Entry, Env};
use crate::render::ArtifactSet;

/// The entry found at a file's path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Found {
    /// Nothing.
    Missing,
    /// A file.
    File {
        /// The digest of its content.
        sha256: String,
        /// Whether it may be run.
        executable: bool,
        /// The contents with LF line ends, if they are text and differ from the rendered bytes.
        text: Option<String>,
    },
    /// A symbolic link in the file's place.
    Link,
    /// A directory in the file's place.
    Directory {
        /// The files and links in it, at any depth.
        holds: Vec<String>,
    },
    /// A socket, a device or a pipe in the file's place.
    NoFile,
    /// A part of the path is a file: its path.
    ThroughFile(String),
    /// A part of the path is a symbolic link.
    ThroughLink,
}

impl Found {
    /// Whether it is a file with the content of that digest, whatever its line ends are.
    pub(super) fn matches_digest(&self, wanted: &str) -> bool {
        let Self::File { sha256, text, .. } = self else {
            return false;
        };
        sha256 == wanted || text.as_ref().is_some_and(|text| digest(text.as_bytes()) == wanted)
    }
}

/// The state of a directory.
#[derive(Debug, Clone, Default)]
pub struct State {
    /// The directory.
    pub root: PathBuf,
    /// The lock file, if there is one.
    pub lock: Option<Lock>,
    /// The locks that it is made of: two where a merge left a conflict in it.
    pub sides: Vec<Lock>,
    /// The paths of the files with conflict markers.
    pub conflicted: BTreeSet<String>,
    /// The text of the lock file.
    pub lock_text: String,
    /// The entry at each rendered or locked path.
    pub found: BTreeMap<String, Found>,
}

impl State {
    /// Reads the directory as far as `files` and the lock concern it.
    pub fn read(env: &dyn Env, root: &Path, files: &ArtifactSet) -> Result<Self, WriteError> {
        Self::read_with_force(env, root, files, false)
    }

    /// The same; with `force`, a damaged lock counts as none.
    pub(super) fn read_with_force(
        env: &dyn Env,
        root: &Path,
        files: &ArtifactSet,
        force: bool,
    ) -> Result<Self, WriteError> {
        let (sides, lock_text) = read_lock(env, root, force)?;
        let lock = union_locks(&sides);
        let conflicted = markers::split_sides(&lock_text)
            .map(|_| LOCK.to_owned())
            .into_iter()
            .collect();
        let mut wanted: BTreeMap<&str, Option<&str>> = files
            .values()
            .map(|a| (a.path.as_str(), Some(a.text.as_str())))
            .collect();
        for file in lock.iter().flat_map(|lock| &lock.files) {
            wanted.entry(&file.path).or_insert(None);
        }
        // A kustomization may list existing files that this run does not render.
        let listed: Vec<String> = files.values().flat_map(kustomization::listed_files).collect();
        for path in &listed {
            wanted.entry(path).or_insert(None);
        }
        wanted.entry(attributes::PATH).or_insert(None);
        let through = blocking_parents(env, root, wanted.keys().copied())?;
        let found = wanted
            .par_iter()
            .map(|(path, rendered)| Ok(((*path).to_owned(), inspect_path(env, root, path, *rendered, &through)?)))
            .collect::<Result<BTreeMap<_, _>, WriteError>>()?;
        Ok(Self {
            root: root.to_owned(),
            lock,
            sides,
            conflicted,
            lock_text,
            found,
        })
    }

    /// The entry at a path.
    pub fn at(&self, path: &str) -> &Found {
        self.found.get(path).unwrap_or(&Found::Missing)
    }
}

/// The lock, or both sides of its conflicts, and its text.
fn read_lock(env: &dyn Env, root: &Path, force: bool) -> Result<(Vec<Lock>, String), WriteError> {
    let path = root.join(LOCK);
    let unreadable = |why: String| WriteError::Unreadable {
        path: path.clone(),
        why,
    };
    match env.look(&path).map_err(|e| WriteError::io("read", &path, e))? {
        None => return Ok((Vec::new(), String::new())),
        Some(Entry::File { .. }) => {}
        Some(_) => return Err(unreadable("it is not a regular file".to_owned())),
    }
    let bytes = env.read(&path).map_err(|e| WriteError::io("read", &path, e))?;
    let text = with_line_feeds(decode(&bytes).unwrap_or_else(|broken| broken.text));
    let mut locks = Vec::new();
    let mut damage = None;
    for side in markers::split_sides(&text).map_or_else(|| vec![text.clone()], Vec::from) {
        match Lock::parse(side.as_bytes()) {
            Ok(lock) => locks.push(lock),
            Err(why) if Lock::newer_format_error(side.as_bytes()).is_some() => return Err(unreadable(why)),
            Err(why) => damage = Some(why),
        }
    }
    if let Some(why) = damage.filter(|_| locks.is_empty() && !force) {
        return Err(unreadable(why));
    }
    // Whoever can write the lock must not be able to have other files removed.
    if let Some(file) = locks
        .iter()
        .flat_map(|lock| &lock.files)
        .find(|file| paths::fault(&file.path).is_some())
    {
        return Err(unreadable(format!(
            "it lists {:?}, which hagen never writes",
            file.path
        )));
    }
    Ok((locks, text))
}

/// The ancestors of these paths that exist but are not directories.
pub(super) fn blocking_parents<'a>(
    env: &dyn Env,
    root: &Path,
    paths: impl Iterator<Item = &'a str>,
) -> Result<BTreeMap<String, Entry>, WriteError> {
    let mut seen = BTreeMap::new();
    for path in paths {
        let ends = path.match_indices('/').map(|(at, _)| at);
        for end in ends {
            let parent = &path[..end];
            if seen.contains_key(parent) {
                continue;
            }
            let full = root.join(parent);
            let entry = env.look(&full).map_err(|e| WriteError::io("read", &full, e))?;
            seen.insert(parent.to_owned(), entry);
        }
    }
    let odd = |entry: Option<Entry>| entry.filter(|entry| *entry != Entry::Directory);
    Ok(seen
        .into_iter()
        .filter_map(|(path, entry)| Some((path, odd(entry)?)))
        .collect())
}

fn inspect_path(
    env: &dyn Env,
    root: &Path,
    path: &str,
    rendered: Option<&str>,
    through: &BTreeMap<String, Entry>,
) -> Result<Found, WriteError> {
    for (end, _) in path.match_indices('/') {
        match through.get(&path[..end]) {
            None => {}
            Some(Entry::Link) => return Ok(Found::ThroughLink),
            Some(_) => return Ok(Found::ThroughFile(path[..end].to_owned())),
        }
    }
    let full = root.join(path);
    let executable = match env.look(&full).map_err(|e| WriteError::io("read", &full, e))? {
        None => return Ok(Found::Missing),
        Some(Entry::File { executable }) => executable,
        Some(Entry::Link) => return Ok(Found::Link),
        Some(Entry::Other) => return Ok(Found::NoFile),
        Some(Entry::Directory) => {
            let mut holds = Vec::new();
            collect_files(env, root, path, &mut holds)?;
            return Ok(Found::Directory { holds });
        }
    };
    let bytes = env.read(&full).map_err(|e| WriteError::io("read", &full, e))?;
    let sha256 = digest(&bytes);
    let same = rendered.is_some_and(|text| text.as_bytes() == bytes);
    let text = if same {
        None
    } else {
        String::from_utf8(bytes).ok().map(with_line_feeds)
    };
    Ok(Found::File {
        sha256,
        executable,
        text,
    })
}

/// The files and links in a directory, at any depth.
fn collect_files(env: &dyn Env, root: &Path, directory: &str, holds: &mut Vec<String>) -> Result<(), WriteError> {
    let full = root.join(directory);
    for name in env.list(&full).map_err(|e| WriteError::io("read", &full, e))? {
        let path = format!("{directory}/{name}");
        let entry = env
            .look(&full.join(&name))
            .map_err(|e| WriteError::io("read", &full, e))?;
        if entry == Some(Entry::Directory) {
            collect_files(env, root, &path, holds)?;
        } else {
            holds.push(path);
        }
    }
    Ok(())
}
