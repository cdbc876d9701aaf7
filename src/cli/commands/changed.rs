//! `hagen check --changed`: reads as much as a check of the whole directory, and reports on the files of a commit.
//! Also finds the changed files that `hagen check --since` could not check.

use std::collections::{BTreeSet, HashSet};
use std::path::{Component, Path, PathBuf};

use ignore::gitignore::Gitignore;

use super::since::InputHistory;
use crate::cli::build::BuildResults;
use crate::cli::{Failure, paths};
use crate::diagnostics::Diagnostic;
use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::document::{Document, Span};
use crate::scan::coverage::is_configuration_name;
use crate::write::LOCK;

/// The default context of changed files: the working directory, since a Deployment's budget may lie anywhere in it.
/// Top-level entries that git ignores are left out, as they are in a fresh checkout.
pub(super) fn context_paths(touched: &[PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    let mut context = BTreeSet::new();
    let mut directories = BTreeSet::new();
    for path in touched.iter().map(|path| paths::relative_to_cwd(path)) {
        match path.components().next() {
            Some(Component::Normal(top)) => {
                directories.insert(PathBuf::from("."));
                context.insert(PathBuf::from(top))
            }
            _ if path.is_file() => directories.insert(paths::relative_to_cwd(&path.join(".."))),
            _ => context.insert(path),
        };
    }
    for directory in directories {
        let (ignored, _) = Gitignore::new(directory.join(".gitignore"));
        let entries = std::fs::read_dir(&directory).map_err(|error| Failure::from_io("read", &directory, &error))?;
        let kept = entries.flatten().filter(|entry| {
            let name = entry.file_name();
            let path = entry.path();
            let is_read = path.is_file() || path.is_dir() && directory == Path::new(".") && !path.is_symlink();
            is_read && !name.to_string_lossy().starts_with('.') && !ignored.matched(&name, path.is_dir()).is_ignore()
        });
        context.extend(kept.map(|entry| paths::relative_to_cwd(&entry.path())));
    }
    Ok(context.into_iter().collect())
}

/// The changed files that a gap leaves unchecked, in whole or in part.
pub(super) fn find_unchecked_changes(
    gap: &CoverageGap,
    history: &InputHistory,
    builds: &BuildResults,
    document: &Document,
) -> BTreeSet<String> {
    let path_of = |file: u32| Some(Path::new(&document.sources.get(file as usize)?.name));
    let mut sources = builds.unbuilt_sources(gap.span);
    sources.insert(gap.span.file);
    sources.extend(gap.patch_file);
    let mut paths: Vec<&Path> = sources.into_iter().filter_map(path_of).collect();
    // The gap of a chart points at Chart.yaml, and stands for its templates and values too.
    if gap.reason == GapReason::Chart {
        paths.extend(path_of(gap.span.file).and_then(Path::parent));
    }

    let may_be_deployed = |name: &String| {
        if gap.reason == GapReason::Excluded {
            is_configuration_name(name)
        } else {
            let path = Path::new(name);
            !path.ends_with(LOCK) && path.extension().is_none_or(|extension| extension != "md")
        }
    };
    let changed = paths.into_iter().flat_map(|path| history.changed_names(path));
    changed.filter(may_be_deployed).collect()
}

/// Keeps the findings that show a line of a changed file, and the gaps that leave such a file unjudged.
/// `build_gaps` are the places of further gaps to keep.
pub(super) fn keep_touched(
    touched: &[PathBuf],
    build_gaps: &BTreeSet<Span>,
    document: &Document,
    findings: &mut Vec<Diagnostic>,
    gaps: &mut Vec<CoverageGap>,
) {
    let touched: HashSet<PathBuf> = touched.iter().map(|path| paths::normalize(path)).collect();
    let above: HashSet<&Path> = touched.iter().flat_map(|path| path.ancestors()).collect();
    let files: Vec<PathBuf> = document
        .sources
        .iter()
        .map(|source| paths::normalize(Path::new(&source.name)))
        .collect();
    let is_touched = |file: u32| {
        files
            .get(file as usize)
            .is_some_and(|path| paths::is_within(path, &touched))
    };
    gaps.retain(|gap| {
        let directory = files.get(gap.span.file as usize).and_then(|path| match gap.reason {
            GapReason::Chart | GapReason::Patch => path.parent(),
            _ => Some(path.as_path()),
        });
        is_touched(gap.span.file)
            || build_gaps.contains(&gap.span)
            || gap.patch_file.is_some_and(is_touched)
            || directory.is_some_and(|directory| above.contains(directory))
    });
    let errors: HashSet<_> = gaps
        .iter()
        .filter_map(|gap| Some((gap.reason.error_id()?, gap.span)))
        .collect();
    findings.retain(|finding| {
        let mut labels = finding.related.iter().chain([&finding.primary]);
        labels.any(|label| is_touched(document.span(&label.place).file))
            || errors.contains(&(&*finding.id, document.span(&finding.primary.place)))
    });
}
