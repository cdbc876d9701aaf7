//! `check --since` and `diff --against git:REVISION`: the inputs of a command as they were at a revision.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::blueprint::load::Decoded;
use crate::cli::build::FormerFiles;
use crate::cli::config::FormerFileSource;
use crate::cli::{Failure, inputs, paths};
use crate::state::{SourceError, since};

/// The changes to a check's inputs since a revision.
pub(super) struct InputHistory {
    changes: since::Since,
}

/// The absolute path without links, also of a file that does not exist.
pub(super) fn real_path(path: &Path) -> PathBuf {
    if let Ok(real) = path.canonicalize() {
        return real;
    }
    let whole = paths::normalize(path);
    match whole.parent().zip(whole.file_name()) {
        Some((parent, name)) => real_path(parent).join(name),
        None => whole,
    }
}

impl InputHistory {
    /// Looks for the changes in the repository that the inputs lie in.
    pub(crate) fn read(revision: &str, inputs: &[PathBuf]) -> Result<Self, Failure> {
        for input in inputs.iter().filter(|input| input.as_os_str() != "-") {
            input
                .canonicalize()
                .map_err(|error| Failure::from_io("read", input, &error))?;
        }
        Self::read_with(inputs, |directory| since::read(revision, directory))
    }

    /// The same for `--against git:REVISION`. The change may have deleted an input.
    pub(crate) fn read_against(revision: &str, inputs: &[PathBuf]) -> Result<Self, Failure> {
        Self::read_with(inputs, |directory| since::read_against(revision, directory))
    }

    /// Looks for the changes to the working directory's repository since the revision itself, not its merge base.
    pub(crate) fn read_exactly(revision: &str) -> Result<Self, Failure> {
        Self::read_with(&[], |directory| since::read_exactly(revision, directory))
    }

    fn read_with(
        inputs: &[PathBuf],
        read: impl Fn(&Path) -> Result<since::Since, SourceError>,
    ) -> Result<Self, Failure> {
        if inputs.iter().any(|input| input.as_os_str() == "-") {
            return Err(Failure::new("standard input has no revision").hint("name the file instead of `-`"));
        }

        let places = Vec::from_iter(inputs.iter().map(|input| real_path(input)));
        let first = places.first().map_or_else(|| Path::new("."), PathBuf::as_path);
        let directory = first.ancestors().find(|part| part.is_dir()).unwrap_or(first);
        let changes = read(directory).map_err(|problem| super::source_error::to_failure(&problem))?;
        if let Some(at) = places.iter().position(|place| !place.starts_with(&changes.top)) {
            let input = inputs[at].display();
            let top = changes.top.display();
            return Err(Failure::new(format!("{input} is outside the repository {top}"))
                .hint("check each repository separately"));
        }
        Ok(Self { changes })
    }

    /// The directory of the repository, without links.
    pub(crate) fn top(&self) -> &Path {
        &self.changes.top
    }

    /// The files in git's index, by their names from the root of the repository.
    pub(crate) fn tracked_files(&self) -> Result<Vec<String>, Failure> {
        since::list_tracked(&self.changes.top).map_err(|problem| super::source_error::to_failure(&problem))
    }

    /// The changed files as a build of the revision needs them.
    pub(crate) fn former_files(&self, revision: &str) -> Result<FormerFiles, Failure> {
        let since::Since { top, files, .. } = since::read_without_renames(revision, &self.changes.top)
            .map_err(|problem| super::source_error::to_failure(&problem))?;
        Ok(files.into_iter().map(|(path, bytes)| (top.join(path), bytes)).collect())
    }

    /// The absolute paths of the submodules that were added, removed or set to another commit.
    pub(crate) fn changed_submodules(&self) -> Result<Vec<PathBuf>, Failure> {
        let names = since::list_changed_submodules(&self.changes.base, self.top())
            .map_err(|problem| super::source_error::to_failure(&problem))?;
        Ok(names.iter().map(|name| self.top().join(name)).collect())
    }

    /// The added, changed and deleted files at or below a path, by their names from the root of the repository.
    pub(crate) fn changed_names(&self, path: &Path) -> Vec<String> {
        let real = Path::new(".").join(path).canonicalize().unwrap_or_default();
        let Ok(below) = real.strip_prefix(&self.changes.top) else {
            return Vec::new();
        };
        let following = self.changes.files.range(below.to_path_buf()..).map(|(file, _)| file);
        following
            .take_while(|file| file.starts_with(below))
            .map(|file| crate::cli::paths::with_slashes(file))
            .collect()
    }

    /// A file's earlier contents: `None` if it is unchanged, `Some(None)` if it did not exist.
    pub(crate) fn old_contents(&self, file: &str) -> Option<Option<&[u8]>> {
        let path = Path::new(file).canonicalize().ok()?;
        let below = path.strip_prefix(&self.changes.top).ok()?;
        self.changes.files.get(below).map(Option::as_deref)
    }

    /// The files below a directory that are gone, by the names that they would have, with their bytes.
    pub(crate) fn deleted_files(&self, directory: &Path) -> Vec<(PathBuf, &[u8])> {
        let whole = real_path(directory);
        let former = self
            .changes
            .files
            .iter()
            .filter_map(|(path, bytes)| Some((path, bytes.as_deref()?)));
        let mut gone = Vec::new();
        for (path, bytes) in former {
            let file = self.changes.top.join(path);
            if let Ok(below) = file.strip_prefix(&whole)
                && !below.as_os_str().is_empty()
                && !file.is_file()
            {
                gone.push((directory.join(below), bytes));
            }
        }
        gone
    }

    /// The added, changed, deleted and renamed files at or below a path, by names that start with that path.
    pub(crate) fn changed_below(&self, path: &Path) -> Vec<PathBuf> {
        let place = real_path(path);
        let mut found = Vec::new();
        for name in self.changes.files.keys().chain(self.changes.renames.keys()) {
            if let Ok(below) = self.top().join(name).strip_prefix(&place) {
                found.push(path.iter().chain(below).collect());
            }
        }
        found
    }

    /// Whether the change deletes or renames a file at or below a path, or edits one.
    pub(crate) fn has_changed_former_file(&self, path: &Path) -> bool {
        let changed = self.changed_below(path);
        changed.iter().any(|file| self.former_file(file).is_some())
    }

    /// Whether a commit would contain the file.
    pub(crate) fn is_known_to_git(&self, file: &Path) -> Result<bool, Failure> {
        let real = real_path(file);
        let Ok(name) = real.strip_prefix(self.top()) else {
            return Ok(false);
        };
        Ok(self.changes.files.contains_key(name) || self.tracked_files()?.contains(&paths::with_slashes(name)))
    }

    /// Whether the change touches a submodule or a linked directory that has a part of this path. git does not show
    /// the former files in them.
    pub(crate) fn hides_former_files(&self, path: &Path) -> Result<bool, Failure> {
        let written = paths::normalize(path);
        let is_changed_link = |above: &Path| {
            let name = above.strip_prefix(self.top());
            above.is_dir() && name.is_ok_and(|name| self.changes.files.get(name).is_some_and(Option::is_some))
        };
        let real = real_path(path);
        let overlaps = |submodule: &PathBuf| real.starts_with(submodule) || submodule.starts_with(&real);
        Ok(written.ancestors().any(is_changed_link) || self.changed_submodules()?.iter().any(overlaps))
    }

    /// The files of a blueprint as they were. A file that did not exist is left out.
    pub(crate) fn former_blueprint(&self, named: &[PathBuf]) -> Vec<Decoded> {
        let mut former = Vec::new();
        for path in named {
            match self.former_file(path).or_else(|| self.renamed_file(path)) {
                Some(bytes) => former.push(Decoded::new(path.display().to_string(), bytes, None)),
                None => former.extend(self.former_directory(path)),
            }
        }
        former
    }

    fn former_directory(&self, directory: &Path) -> Vec<Decoded> {
        let mut files = BTreeSet::from_iter(inputs::list_files(&[directory.to_path_buf()]));
        files.extend(self.changed_below(directory));
        files.retain(|file| file.parent() == Some(directory) && inputs::is_blueprint_name(file));

        // A file that moved into an existing directory was no part of the blueprint, but the whole directory may move.
        let is_new = files.iter().all(|file| self.former_file(file).is_none());
        let read = |file: &PathBuf| {
            let bytes = if is_new {
                self.renamed_file(file)
            } else {
                self.former_file(file)
            };
            let shown = directory.display().to_string();
            Some(Decoded::new(file.display().to_string(), bytes?, Some(shown)))
        };
        files.iter().filter_map(read).collect()
    }

    /// What a renamed file contained under its former name.
    fn renamed_file(&self, path: &Path) -> Option<Vec<u8>> {
        self.former_file(&self.former_name(path)?)
    }
}

impl FormerFileSource for InputHistory {
    /// A file that git ignores counts as unchanged.
    fn former_file(&self, path: &Path) -> Option<Vec<u8>> {
        let since::Since {
            top, renames, files, ..
        } = &self.changes;
        // The change may have edited a link or its target.
        let places = [paths::normalize(path), real_path(path)];
        for name in places.iter().filter_map(|place| place.strip_prefix(top).ok()) {
            if let Some(current) = renames.get(name) {
                return files.get(current)?.clone();
            }
            if let Some(bytes) = files.get(name) {
                // A renamed file has the contents that were at another path.
                return bytes.clone().filter(|_| self.former_name(&top.join(name)).is_none());
            }
        }
        path.is_file().then(|| std::fs::read(path).ok())?
    }

    fn former_name(&self, path: &Path) -> Option<PathBuf> {
        let real = real_path(path);
        let name = real.strip_prefix(self.top()).ok()?;
        let (former, _) = self.changes.renames.iter().find(|(_, current)| *current == name)?;
        Some(paths::relative_to_cwd(&self.top().join(former)))
    }
}
