//! Names files from the top of their repository, as forges do.

use std::path::{Path, PathBuf};

use crate::document::Document;
pub(crate) use crate::env::paths::{
    is_repository_root, is_within, normalize, relative_to, relative_to_cwd, with_slashes,
};
use crate::report::Section;

/// Whether two paths lead to the same file or directory, also through links.
pub(crate) fn is_same_file(one: &Path, other: &Path) -> bool {
    let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| normalize(path));
    real(one) == real(other)
}

/// The `current` paths, followed by those of the `former` paths that lie outside them.
pub(crate) fn join_lists<'a>(current: &[PathBuf], former: impl Iterator<Item = &'a PathBuf>) -> Vec<PathBuf> {
    let covered = current.iter().map(|path| normalize(path)).collect();
    let further = former.filter(|path| !is_within(path, &covered));
    current.iter().cloned().chain(further.cloned()).collect()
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
