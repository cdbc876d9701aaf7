//! Converts paths: absolute, relative to a directory, or relative to the repository root.

use std::collections::HashSet;
use std::path::{Component, Path, PathBuf};

use crate::document::Document;
use crate::report::Section;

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

/// The name of a file from the top of its repository, by which a forge finds it; the given one where it lies in none.
pub(crate) fn in_repository(name: &str) -> String {
    if name == "-" {
        return name.to_owned();
    }
    let written = normalize(Path::new(name));
    // git knows no file behind a link, so the real place counts first. The file itself may be missing.
    let real = written
        .ancestors()
        .find_map(|part| Some(part.canonicalize().ok()?.join(written.strip_prefix(part).ok()?)));
    let below_top = |path: &PathBuf| {
        Some(with_slashes(
            path.strip_prefix(path.ancestors().find(|part| is_repository_root(part))?)
                .ok()?,
        ))
    };
    // A runner without git unpacks an archive.
    let below_workspace = |variable: &str| {
        let workspace = Path::new(&std::env::var_os(variable)?).canonicalize().ok()?;
        Some(with_slashes(real.as_ref()?.strip_prefix(workspace).ok()?))
    };
    let found = real.iter().chain([&written]).find_map(below_top);
    let found = found.or_else(|| {
        ["GITHUB_WORKSPACE", "CI_PROJECT_DIR"]
            .into_iter()
            .find_map(below_workspace)
    });
    found.unwrap_or_else(|| name.to_owned())
}

/// A document whose files have the names of [`in_repository`].
pub(crate) fn with_repository_paths(document: &Document) -> Document {
    let mut document = document.clone();
    for source in &mut document.sources {
        source.name = in_repository(&source.name);
    }
    document
}

/// A report of findings whose files have the names of [`in_repository`].
pub(crate) fn for_forge(sections: &[Section<'_>], report: impl Fn(&[Section<'_>]) -> String) -> String {
    let documents: Vec<Document> = sections
        .iter()
        .map(|section| with_repository_paths(section.document))
        .collect();
    let sections = sections
        .iter()
        .zip(&documents)
        .map(|(section, document)| Section { document, ..*section });
    report(&sections.collect::<Vec<_>>())
}
