//! `check --since` and `diff --files`: the inputs of a command as they were at a revision.

use std::path::{Path, PathBuf};

use crate::blueprint::load::Decoded;
use crate::cli::build::FormerFiles;
use crate::cli::{Failure, paths};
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
        let since::Since { top, files } = since::read_without_renames(revision, &self.changes.top)
            .map_err(|problem| super::source_error::to_failure(&problem))?;
        Ok(files.into_iter().map(|(path, bytes)| (top.join(path), bytes)).collect())
    }

    /// The absolute paths of the submodules that were added, removed or set to another commit.
    pub(crate) fn changed_submodules(&self, revision: &str) -> Result<Vec<PathBuf>, Failure> {
        let names = since::list_changed_submodules(revision, self.top())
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

    /// The files of a blueprint as they were; none where nothing was changed.
    pub(crate) fn old_blueprint(&self, named: &[PathBuf], now: &[Decoded]) -> Option<Vec<Decoded>> {
        let mut is_same = true;
        let mut former = Vec::new();
        for decoded in now {
            let name = &decoded.input.name;
            let directory = &decoded.input.directory;
            match self.old_contents(name) {
                None => former.push(decoded.clone()),
                Some(before) => {
                    is_same = false;
                    former.extend(before.map(|bytes| Decoded::new(name.clone(), bytes.to_vec(), directory.clone())));
                }
            }
        }
        for directory in named.iter().filter(|path| path.is_dir()) {
            let is_read = |path: &Path| {
                path.parent() == Some(directory) && path.extension().is_some_and(|e| e == "yaml" || e == "yml")
            };
            for (path, bytes) in self
                .deleted_files(directory)
                .into_iter()
                .filter(|(path, _)| is_read(path))
            {
                is_same = false;
                let shown = Some(directory.display().to_string());
                former.push(Decoded::new(path.display().to_string(), bytes.to_vec(), shown));
            }
        }
        (!is_same).then_some(former)
    }
}
