//! Reads the files that builds need, and refuses every path that leaves the repository.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use super::chart_directory::ChartDirectory;
use super::manifest::ManifestFile;
use super::remotes::read_remotes;
use super::revision::{FormerFiles, PathType, RevisionFiles};
use crate::diagnostics::{Diagnostic, Place, SyntaxKind};
use crate::document::yaml;
use crate::document::{Node, Source, Span, text};
use crate::env::paths;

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
    /// Whether an overlay or a chart is built without its remote parts, even if `charts` is not given.
    pub accepts_gaps: bool,
    /// The path of each source.
    paths: Vec<PathBuf>,
    indices: BTreeMap<PathBuf, u32>,
    manifests: BTreeMap<u32, Arc<ManifestFile>>,
    remotes: OnceLock<BTreeSet<String>>,
    files: RevisionFiles,
}

impl BuildRepository {
    /// Opens the checkout around the first of the `roots`.
    pub(crate) fn new(roots: &[PathBuf], sources: &[Source], former: FormerFiles) -> Self {
        let paths = Vec::from_iter(sources.iter().map(|source| paths::normalize(Path::new(&source.name))));
        Self {
            sources: sources.to_vec(),
            indices: paths.iter().cloned().zip(0..).collect(),
            paths,
            ..Self::open(&find_top(roots), former)
        }
    }

    pub(crate) fn open(top: &Path, former: FormerFiles) -> Self {
        Self {
            top: top.to_path_buf(),
            real_top: top.canonicalize().unwrap_or_else(|_| top.to_path_buf()),
            sources: Vec::new(),
            charts: ChartDirectory::default(),
            plugins: None,
            accepts_gaps: false,
            paths: Vec::new(),
            indices: BTreeMap::new(),
            manifests: BTreeMap::new(),
            remotes: OnceLock::new(),
            files: RevisionFiles::new(top, former),
        }
    }

    /// Opens the checkout of which this is an earlier revision. An unchanged file keeps its index and its tree.
    pub(crate) fn open_checkout(&self) -> Self {
        let mut checkout = Self {
            sources: self.sources.clone(),
            paths: self.paths.clone(),
            manifests: self.manifests.clone(),
            charts: self.charts.clone(),
            accepts_gaps: self.accepts_gaps,
            ..Self::open(&self.top, FormerFiles::new())
        };
        checkout.files.known.clone_from(&self.files.known);
        for (path, file) in &self.indices {
            let real = self.files.resolve(path).real;
            if !self.files.is_changed(&real) && checkout.files.resolve(path).real == real {
                checkout.indices.insert(path.clone(), *file);
            }
        }
        checkout
    }

    /// Hides all other files. It must precede the first look at a file.
    pub(crate) fn restrict_to(&mut self, files: Arc<HashSet<PathBuf>>) {
        self.files.known = Some(files);
    }

    /// Whether the walk has asked for this path or for one below it, even in vain.
    pub(crate) fn was_looked_up(&self, path: &Path) -> bool {
        self.files.was_resolved(path)
    }

    /// The addresses of the git remotes of the checkout.
    pub(super) fn remotes(&self) -> &BTreeSet<String> {
        self.remotes.get_or_init(|| read_remotes(&self.top))
    }

    pub(crate) fn path_of(&self, file: u32) -> &Path {
        &self.paths[file as usize]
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
        self.files.resolve(path).kind != PathType::Other
    }

    /// The file or directory behind a path; `None` if it is missing, or lies outside the repository.
    pub(crate) fn follow_links(&self, path: &Path) -> Option<PathBuf> {
        self.exists(path).then(|| self.confine(path, Span::default()).ok())?
    }

    /// Resolves the links in a path that must stay inside. `.git` is outside, because CI keeps its token there.
    pub(crate) fn confine(&self, path: &Path, at: Span) -> BuildResult<PathBuf> {
        let real = self.files.resolve(path).real;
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
        self.files.resolve(path).kind == PathType::File
    }

    pub(crate) fn is_directory(&self, path: &Path) -> bool {
        self.files.resolve(path).kind == PathType::Directory
    }

    pub(crate) fn list(&self, directory: &Path) -> BTreeSet<OsString> {
        self.files.list(&self.files.resolve(directory).real)
    }

    /// Reads a file, and returns its source index with its bytes.
    pub(crate) fn read(&mut self, path: &Path, at: Span) -> BuildResult<(u32, Vec<u8>)> {
        let bytes = self.read_bytes(path, at)?;
        Ok((self.add_source(path, &bytes), bytes))
    }

    /// Reads a file without adding it to the sources.
    pub(crate) fn peek_bytes(&self, path: &Path) -> Option<Vec<u8>> {
        self.read_bytes(path, Span::default()).ok()
    }

    /// Reads a text without adding it to the sources. A byte that is not UTF-8 is replaced.
    pub(crate) fn peek_text(&self, path: &Path) -> Option<String> {
        let text = text::decode(&self.peek_bytes(path)?).unwrap_or_else(|broken| broken.text);
        (!text.contains('\0')).then_some(text)
    }

    /// Parses a file once, however many builds and revisions read it.
    pub(crate) fn manifest(&mut self, path: &Path) -> Arc<ManifestFile> {
        let file = self.source_index(path);
        if let Some(known) = self.manifests.get(&file) {
            return Arc::clone(known);
        }

        // A file that cannot be decoded has an empty source, although most of its text may be readable.
        let source = &self.sources[file as usize];
        let mut is_text = !source.text.contains('\0');
        if source.text.is_empty() {
            let text = self.peek_text(path);
            is_text = text.is_some();
            self.sources[file as usize] = Source::new(&source.name, text.unwrap_or_default());
        }
        let manifest = Arc::new(if is_text {
            ManifestFile::parse(&self.sources[file as usize], file)
        } else {
            ManifestFile::unreadable(file)
        });
        self.manifests.insert(file, Arc::clone(&manifest));
        manifest
    }

    /// Makes builds read other objects from a file than its text has.
    pub(super) fn replace_manifest(&mut self, manifest: ManifestFile) {
        self.manifests.insert(manifest.file, Arc::new(manifest));
    }

    /// Like [`Self::manifest`], but leaves the sources alone. The spans of a file that no build has read are void.
    pub(crate) fn peek_manifest(&self, path: &Path) -> Arc<ManifestFile> {
        if let Some(known) = self.indices.get(path).and_then(|file| self.manifests.get(file)) {
            return Arc::clone(known);
        }
        Arc::new(match self.peek_text(path) {
            Some(text) => ManifestFile::parse(&Source::new(display_name(path), text), 0),
            None => ManifestFile::unreadable(0),
        })
    }

    fn read_bytes(&self, path: &Path, at: Span) -> BuildResult<Vec<u8>> {
        self.confine(path, at)?;
        self.files.read(path).ok_or_else(|| {
            let title = format!("the build cannot read `{}`", display_name(path));
            failed(at, title, "name a readable file of at most 16 MiB")
        })
    }

    pub(crate) fn has_read(&self, path: &Path) -> bool {
        self.indices.contains_key(path)
    }

    /// The index of a file. One that cannot be read gets an empty source for its error to point at.
    pub(crate) fn source_index(&mut self, path: &Path) -> u32 {
        if let Some(file) = self.indices.get(path) {
            return *file;
        }
        let bytes = self.peek_bytes(path).unwrap_or_default();
        self.add_source(path, &bytes)
    }

    fn add_source(&mut self, path: &Path, bytes: &[u8]) -> u32 {
        *self.indices.entry(path.to_path_buf()).or_insert_with(|| {
            self.sources
                .push(Source::new(display_name(path), text::decode(bytes).unwrap_or_default()));
            self.paths.push(path.to_path_buf());
            self.sources.len() as u32 - 1
        })
    }

    /// The documents of a file, as far as they can be read.
    pub(crate) fn documents(&self, file: u32) -> Vec<Node> {
        yaml::parse_foreign(&self.sources[file as usize], file).documents
    }

    /// The documents of a file that hagen must understand in full.
    pub(crate) fn valid_documents(&self, file: u32) -> BuildResult<Vec<Node>> {
        let parsed = yaml::parse_foreign(&self.sources[file as usize], file);
        let mut kinds = parsed.problems.iter().map(|problem| problem.syntax.as_ref());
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
