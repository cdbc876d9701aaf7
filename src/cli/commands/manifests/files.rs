//! The files that a change is about, and the names that reports give them. All paths are absolute and without links.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use super::request::SidesRequest;
use crate::cli::commands::collect::portable_name;
use crate::cli::commands::since::real_path;
use crate::cli::{Failure, config_name};
use crate::diff::ManifestLine;
use crate::document::Span;
use crate::manifest_build::repository::display_name;
use crate::manifest_build::{BuildName, BuildRepository, FormerFiles};
use crate::scan::coverage::KUSTOMIZATION_NAMES;

/// The paths of `--files`, each with the user's spelling.
pub(super) struct NamedPaths(BTreeMap<PathBuf, PathBuf>);

impl NamedPaths {
    /// Splits a path into the nearest path of `--files` and the rest.
    fn split<'p>(&self, path: &'p Path) -> Option<(&Path, &'p Path)> {
        let (above, written) = path.ancestors().find_map(|above| self.0.get_key_value(above))?;
        Some((written, path.strip_prefix(above).ok()?))
    }

    /// The name that `hagen check` gives the file.
    pub(super) fn show(&self, path: &Path) -> String {
        match self.split(path) {
            Some((written, rest)) if rest.as_os_str().is_empty() => portable_name(written),
            Some((written, rest)) => portable_name(&written.join(rest)),
            None => display_name(path),
        }
    }

    pub(super) fn find_line(&self, repository: &BuildRepository, span: Span) -> ManifestLine {
        ManifestLine {
            file: self.show(repository.path_of(span.file)),
            line: repository.sources[span.file as usize].position(span.start).line,
        }
    }
}

pub(super) struct ChangedFiles<'a> {
    pub top: &'a Path,
    pub former: FormerFiles,
    pub names: Rc<NamedPaths>,
    /// The files of either side that git knows.
    pub known: Arc<HashSet<PathBuf>>,
    /// Those of them that `--files` selects.
    pub selected: BTreeSet<PathBuf>,
    /// The changed submodules of the whole repository. The earlier contents of their files are unknown.
    pub submodules: Vec<PathBuf>,
    pub request: &'a SidesRequest<'a>,
}

impl<'a> ChangedFiles<'a> {
    pub(super) fn read(request: &'a SidesRequest<'a>) -> Result<Self, Failure> {
        let named = request.paths.iter().map(|path| (real_path(path), path.clone()));
        let top = request.history.top();
        let former = request.history.former_files(request.revision)?;
        let tracked = request.history.tracked_files()?;
        let all = tracked.iter().map(|name| top.join(name));
        let all = Vec::from_iter(all.chain(former.keys().cloned()));

        let mut files = Self {
            top,
            former,
            names: Rc::new(NamedPaths(named.collect())),
            known: Arc::new(all.iter().cloned().collect()),
            selected: BTreeSet::new(),
            submodules: request.history.changed_submodules()?,
            request,
        };
        files.selected = all.into_iter().filter(|path| files.is_selected(path)).collect();
        Ok(files)
    }

    /// Whether a path of `--files` is this path, or a directory above it.
    pub(super) fn is_named(&self, path: &Path) -> bool {
        self.names.split(path).is_some()
    }

    fn is_selected(&self, path: &Path) -> bool {
        self.names.split(path).is_some_and(|(written, rest)| {
            let file = written.join(rest);
            !(has_hidden_step(rest)
                || self.request.excluded.has(&file)
                || self.request.excluded_names.has(&file)
                || config_name::matches(&file))
        })
    }

    pub(super) fn is_excluded(&self, path: &Path) -> bool {
        self.request.excluded.has(path)
    }

    /// Takes the directory of a build by its name.
    pub(super) fn is_excluded_directory(&self, directory: &str) -> bool {
        self.is_excluded(&Path::new(directory).join(KUSTOMIZATION_NAMES[0]))
    }

    /// Whether the directory of a build is excluded, or the file that asks for the build.
    pub(super) fn is_excluded_build(&self, repository: &BuildRepository, build: &BuildName) -> bool {
        self.is_excluded_directory(&build.directory) || self.is_excluded(repository.path_of(build.anchor.file))
    }

    /// Whether a file is below `--files`, and left out only because it is hidden or in a directory such as `vendor`.
    pub(super) fn is_skipped(&self, path: &Path) -> bool {
        !self.selected.contains(path) && self.is_named(path) && !self.is_excluded(path)
    }

    pub(super) fn is_hidden(&self, path: &Path) -> bool {
        path.strip_prefix(self.top).is_ok_and(has_hidden_step)
    }

    pub(super) fn is_changed(&self, path: &Path) -> bool {
        self.former.contains_key(path)
    }

    pub(super) fn if_changed(&self, path: &Path) -> Option<PathBuf> {
        self.is_changed(path).then(|| path.to_path_buf())
    }

    pub(super) fn changed(&self) -> impl Iterator<Item = &Path> {
        self.former.keys().map(PathBuf::as_path)
    }
}

fn has_hidden_step(path: &Path) -> bool {
    path.iter().any(|step| step.as_encoded_bytes().starts_with(b"."))
}

pub(super) fn file_name(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

/// The name up to its first dot.
pub(super) fn stem(path: &Path) -> &str {
    file_name(path).split('.').next().unwrap_or_default()
}
