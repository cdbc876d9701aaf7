//! Converts paths: absolute, or relative to a directory.

use std::collections::HashSet;
use std::path::{Component, Path, PathBuf};

/// Makes a path absolute and removes `.` and `..`. The file need not exist.
pub(crate) fn normalize(path: &Path) -> PathBuf {
    let whole = std::path::absolute(path).unwrap_or_else(|_| path.to_path_buf());
    let mut out = PathBuf::new();
    for part in whole.components() {
        match part {
            Component::ParentDir => drop(out.pop()),
            Component::CurDir => {}
            part => out.push(part),
        }
    }
    out
}

/// A path with `/` between its parts, on every system.
pub(crate) fn with_slashes(path: &Path) -> String {
    path.components()
        .map(|part| part.as_os_str().to_string_lossy())
        .collect::<Vec<_>>()
        .join("/")
}

/// The path of `file` relative to `directory`.
pub(crate) fn relative_to(directory: &Path, file: &Path) -> String {
    let common = directory
        .components()
        .zip(file.components())
        .take_while(|(part, other)| part == other)
        .count();
    // There is no relative path to another drive.
    if common == 0 {
        return file.display().to_string();
    }
    let up = directory.components().skip(common).map(|_| Component::ParentDir);
    with_slashes(&up.chain(file.components().skip(common)).collect::<PathBuf>())
}

pub(crate) fn relative_to_cwd(path: &Path) -> PathBuf {
    let way = relative_to(&normalize(Path::new(".")), &normalize(path));
    PathBuf::from(if way.is_empty() { "." } else { &way })
}

/// Whether a path is, or is below, one of these normalized paths.
pub(crate) fn is_within(path: &Path, places: &HashSet<PathBuf>) -> bool {
    normalize(path).ancestors().any(|part| places.contains(part))
}

/// Whether a directory is the top of a checkout. In a worktree and in a submodule `.git` is a file.
pub(crate) fn is_repository_root(directory: &Path) -> bool {
    directory.join(".git").exists()
}
