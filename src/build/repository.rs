//! Reads the files that builds need, and refuses every path that leaves the repository.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::ops::Bound;
use std::path::{Path, PathBuf};

use super::chart_directory::ChartDirectory;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::yaml::{self, SyntaxKind};
use crate::document::{Node, Source, Span, text};
use crate::env::paths;

const MAX_FILE_BYTES: u64 = 16 << 20;

/// The earlier contents of changed files by their absolute paths; `None` for a file that did not exist.
pub(crate) type FormerFiles = BTreeMap<PathBuf, Option<Vec<u8>>>;

/// The error is the finding that stops the build.
pub(crate) type BuildResult<T> = Result<T, Box<Diagnostic>>;

/// Reports a build that hagen will not start.
pub(crate) fn refused(at: Span, title: impl Into<String>, fix: &str) -> Box<Diagnostic> {
    let problem = Diagnostic::error("BP595", Place::Span(at), title)
        .because("the files may come from an untrusted pull request, so a build gets nothing but the repository");
    Box::new(problem.fix(fix))
}

pub(crate) fn is_refusal(problem: &Diagnostic) -> bool {
    problem.id == "BP595"
}

/// Reports a build that cannot succeed.
pub(crate) fn failed(at: Span, title: impl Into<String>, fix: &str) -> Box<Diagnostic> {
    Box::new(Diagnostic::error("BP596", Place::Span(at), title).fix(fix))
}

pub(crate) fn start_of(file: u32) -> Span {
    Span { file, start: 0, end: 0 }
}

pub(crate) fn directory_of(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}

/// The checkout, or an earlier revision of it. All paths are absolute and normalized.
pub(crate) struct BuildRepository {
    pub top: PathBuf,
    /// The top without symbolic links.
    pub real_top: PathBuf,
    /// The files of the check, then those that only builds read.
    pub sources: Vec<Source>,
    pub charts: ChartDirectory,
    /// The plugins of Argo CD that the files define, once an Application has named one.
    pub plugins: Option<BTreeMap<String, Option<Span>>>,
    /// Whether an overlay without an entry is built without its remote parts, even if `charts` is not given.
    pub accepts_gaps: bool,
    indices: BTreeMap<PathBuf, u32>,
    former: FormerFiles,
}

impl BuildRepository {
    pub(crate) fn new(roots: &[PathBuf], sources: &[Source], former: FormerFiles) -> Self {
        let top = find_top(roots);
        Self {
            real_top: top.canonicalize().unwrap_or_else(|_| top.clone()),
            top,
            sources: sources.to_vec(),
            indices: sources
                .iter()
                .map(|source| paths::normalize(Path::new(&source.name)))
                .zip(0..)
                .collect(),
            charts: ChartDirectory::default(),
            plugins: None,
            accepts_gaps: false,
            former,
        }
    }

    pub(crate) fn may_leave_parts_out(&self) -> bool {
        self.accepts_gaps || self.charts.is_given()
    }

    /// The files read so far that have one of these names.
    pub(crate) fn files_named(&self, names: &[&str]) -> Vec<(PathBuf, u32)> {
        let files = self
            .indices
            .iter()
            .filter(|(path, _)| names.iter().any(|name| path.ends_with(name)));
        files.map(|(path, file)| (path.clone(), *file)).collect()
    }

    /// Resolves a path that a file names. The result exists inside the repository.
    pub(crate) fn resolve(&self, directory: &Path, written: &str, at: Span) -> BuildResult<PathBuf> {
        let path = paths::normalize(&directory.join(written));
        if self.is_remote(directory, written) {
            return Err(refused(
                at,
                "the build would download this",
                "commit a copy and name its path",
            ));
        }
        if Path::new(written).has_root() {
            return Err(refused(
                at,
                "the build would read an absolute path",
                "use a relative path",
            ));
        }
        self.confine(&path, at)?;
        if !self.exists(&path) {
            return Err(failed(
                at,
                "the build needs a file that does not exist",
                "correct the path, or add the file",
            ));
        }
        Ok(path)
    }

    /// Whether Kustomize would take a path for a URL or for the address of a Git repository.
    pub(super) fn is_remote(&self, directory: &Path, written: &str) -> bool {
        let is_git = written.starts_with("github.com") || written.contains(['@', ':', '?']);
        written.contains("://") || is_git && !self.exists(&paths::normalize(&directory.join(written)))
    }

    /// Whether a path would be allowed, but does not exist.
    pub(super) fn is_missing(&self, directory: &Path, written: &str) -> bool {
        self.resolve(directory, written, Span::default())
            .is_err_and(|problem| !is_refusal(&problem))
    }

    pub(crate) fn exists(&self, path: &Path) -> bool {
        self.is_file(path) || self.is_directory(path)
    }

    /// Resolves the links in a path that must stay inside. `.git` is outside, because CI keeps its token there.
    pub(crate) fn confine(&self, path: &Path, at: Span) -> BuildResult<PathBuf> {
        let real = real_path(path);
        let is_git = |below: &Path| below.iter().any(|part| part.eq_ignore_ascii_case(".git"));
        match real.strip_prefix(&self.real_top) {
            Ok(below) if path.starts_with(&self.top) && !is_git(below) => Ok(self.top.join(below)),
            _ => {
                let title = format!("`{}` leads out of the repository", display_name(path));
                Err(refused(at, title, "commit the file itself"))
            }
        }
    }

    pub(crate) fn is_file(&self, path: &Path) -> bool {
        // Resolving links is the main cost of a walk.
        if self.former.is_empty() {
            return path.is_file();
        }
        self.former
            .get(&real_path(path))
            .map_or_else(|| path.is_file(), Option::is_some)
    }

    pub(crate) fn is_directory(&self, path: &Path) -> bool {
        if self.former.is_empty() {
            return path.is_dir();
        }
        let real = real_path(path);
        let next = self
            .former
            .range::<Path, _>((Bound::Excluded(&*real), Bound::Unbounded))
            .next();
        if !next.is_some_and(|(changed, _)| changed.starts_with(&real)) {
            return path.is_dir();
        }
        // A directory that holds only new files did not exist. A link is not followed, because it may form a loop.
        let mut children = self.list(path).into_iter().map(|name| path.join(name));
        children.any(|child| child.is_symlink() || self.exists(&child))
    }

    pub(crate) fn list(&self, directory: &Path) -> BTreeSet<OsString> {
        let real = real_path(directory);
        let former = self
            .former
            .range(real.clone()..)
            .map_while(|(path, _)| path.strip_prefix(&real).ok());
        let present = std::fs::read_dir(directory)
            .into_iter()
            .flatten()
            .flatten()
            .map(|entry| entry.file_name());
        present
            .chain(former.filter_map(|below| below.iter().next()).map(OsString::from))
            .collect()
    }

    /// Reads a file, and returns its source index with its bytes.
    pub(crate) fn read(&mut self, path: &Path, at: Span) -> BuildResult<(u32, Vec<u8>)> {
        let bytes = self.read_bytes(path, at)?;
        Ok((self.add_source(path, &bytes), bytes))
    }

    /// Reads a text without adding it to the sources.
    pub(crate) fn peek(&self, path: &Path) -> Option<Source> {
        let bytes = self.read_bytes(path, Span::default()).ok()?;
        Some(Source::new(display_name(path), text::decode(bytes).ok()?))
    }

    fn read_bytes(&self, path: &Path, at: Span) -> BuildResult<Vec<u8>> {
        self.confine(path, at)?;
        let bytes = match self.former.get(&real_path(path)) {
            Some(former) => former.clone(),
            None if path
                .metadata()
                .is_ok_and(|file| file.is_file() && file.len() <= MAX_FILE_BYTES) =>
            {
                std::fs::read(path).ok()
            }
            None => None,
        };
        bytes.ok_or_else(|| {
            let title = format!("the build cannot read `{}`", display_name(path));
            failed(at, title, "name a readable file of at most 16 MiB")
        })
    }

    pub(crate) fn has_read(&self, path: &Path) -> bool {
        self.indices.contains_key(path)
    }

    /// The index of a file. One that cannot be read gets an empty source for its error to point at.
    pub(crate) fn source_index(&mut self, path: &Path) -> u32 {
        self.read(path, Span::default())
            .map_or_else(|_| self.add_source(path, &[]), |(file, _)| file)
    }

    fn add_source(&mut self, path: &Path, bytes: &[u8]) -> u32 {
        *self.indices.entry(path.to_path_buf()).or_insert_with(|| {
            self.sources.push(Source::new(
                display_name(path),
                text::decode(bytes.to_vec()).unwrap_or_default(),
            ));
            self.sources.len() as u32 - 1
        })
    }

    /// The documents of a file, as far as they can be read.
    pub(crate) fn documents(&self, file: u32) -> Vec<Node> {
        yaml::parse_foreign(&self.sources[file as usize], file).0
    }

    /// The documents of a file that hagen must understand in full.
    pub(crate) fn valid_documents(&self, file: u32) -> BuildResult<Vec<Node>> {
        let parsed = yaml::parse_foreign_with_kinds(&self.sources[file as usize], file);
        let mut kinds = parsed.problems.iter().map(|problem| parsed.kinds.get(problem));
        if kinds.all(|kind| matches!(kind, Some(SyntaxKind::DuplicateKey { same_value: true }))) {
            return Ok(parsed.documents);
        }
        let fix = "correct its syntax, and remove duplicate keys";
        Err(failed(
            start_of(file),
            "the build needs this file, which is not valid YAML",
            fix,
        ))
    }
}

pub(crate) fn display_name(path: &Path) -> String {
    paths::with_slashes(&paths::relative_to_cwd(path))
}

/// Resolves the links in the part of a path that exists.
fn real_path(path: &Path) -> PathBuf {
    let resolve = |part: &Path| {
        Some(
            part.canonicalize()
                .ok()?
                .iter()
                .chain(path.strip_prefix(part).ok()?)
                .collect(),
        )
    };
    path.ancestors().find_map(resolve).unwrap_or_else(|| path.to_path_buf())
}

/// The checkout around the first named path. Without git, the working directory or that path takes its place.
fn find_top(roots: &[PathBuf]) -> PathBuf {
    let here = paths::normalize(Path::new("."));
    let first = roots
        .first()
        .map_or_else(|| here.clone(), |root| paths::normalize(root));
    let checkouts = [&here, &first].map(|path| path.ancestors().find(|part| paths::is_repository_root(part)));
    let around = checkouts
        .into_iter()
        .flatten()
        .chain([here.as_path()])
        .find(|top| first.starts_with(top));
    around
        .unwrap_or_else(|| if first.is_dir() { &first } else { directory_of(&first) })
        .to_path_buf()
}
