//! The files of the repository before and after a change. Paths start at its top, which is the empty path.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use crate::build::repository::display_name;
use crate::cli::commands::collect::{MAX_FILE_BYTES, portable_name};
use crate::cli::commands::manifests::request::SidesRequest;
use crate::cli::commands::since::real_path;
use crate::cli::{Failure, config_name};
use crate::document::yaml::{self, SyntaxKind};
use crate::document::{Node, Source, Span, text};
use crate::env::paths;
use crate::kubernetes::lists::{has_object_shape, unpack_list, unpack_template};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::coverage::KUSTOMIZATION_NAMES;
use crate::scan::kustomize::normalize_path;

/// The most symbolic links in one path.
const MAX_LINKS: usize = 8;

pub(super) struct ManifestFile {
    pub path: String,
    pub index: u32,
    pub documents: Vec<Rc<Node>>,
    /// Why some of its objects may be missing, as the end of a sentence about the file.
    pub fault: Option<&'static str>,
}

impl ManifestFile {
    pub(super) fn objects(&self) -> impl Iterator<Item = &Rc<Node>> {
        self.documents.iter().filter(|document| is_object(document))
    }

    pub(super) fn first(&self) -> &Node {
        self.documents.first().map_or(Node::null(), |document| document)
    }
}

/// Both sides share it, so that an unchanged file is parsed once.
pub(super) struct ChangedRepository<'a> {
    pub top: &'a Path,
    /// The earlier contents of the changed files; `None` for a new file.
    pub former: BTreeMap<String, Option<Vec<u8>>>,
    /// The texts that were parsed, by the index in spans.
    pub sources: Rc<RefCell<Vec<Source>>>,
    source_paths: RefCell<Vec<String>>,
    /// The key says whether it is the earlier form of a changed file.
    parsed: RefCell<HashMap<(String, bool), Rc<ManifestFile>>>,
    request: &'a SidesRequest<'a>,
    /// The paths of `--files`, each with the user's spelling.
    named: BTreeMap<String, &'a PathBuf>,
    all: BTreeSet<String>,
    /// The files of either side that `--files` selects.
    pub selected: BTreeSet<String>,
}

impl<'a> ChangedRepository<'a> {
    pub(super) fn read(request: &'a SidesRequest<'a>) -> Result<Self, Failure> {
        let top = request.history.top();
        let relative = |path: &Path| paths::relative_to(top, path);
        let former = request.history.former_files(request.revision)?.into_iter();
        let former: BTreeMap<_, _> = former.map(|(path, bytes)| (relative(&path), bytes)).collect();
        let tracked = request.history.tracked_files()?;
        let named = request.paths.iter().map(|path| (relative(&real_path(path)), path));

        let mut repository = Self {
            top,
            all: tracked.into_iter().chain(former.keys().cloned()).collect(),
            former,
            sources: Rc::default(),
            source_paths: RefCell::default(),
            parsed: RefCell::default(),
            request,
            named: named.collect(),
            selected: BTreeSet::new(),
        };
        let selected = repository.all.iter().filter(|path| repository.is_selected(path));
        repository.selected = selected.cloned().collect();
        Ok(repository)
    }

    /// Splits a path into the nearest path of `--files` and the rest.
    fn split_named<'p>(&self, path: &'p str) -> Option<(&Path, &'p str)> {
        let (above, named) = ancestors(path).find_map(|above| Some((above, self.named.get(above)?)))?;
        Some((named.as_path(), below(above, path)))
    }

    fn is_selected(&self, path: &str) -> bool {
        self.split_named(path).is_some_and(|(named, rest)| {
            let file = named.join(rest);
            !(is_hidden(rest)
                || self.request.excluded.has(&file)
                || self.request.excluded_names.has(&file)
                || config_name::matches(&file))
        })
    }

    pub(super) fn is_excluded(&self, path: &str) -> bool {
        self.request.excluded.has(&self.top.join(path))
    }

    /// Whether a file is below `--files`, and left out only because it is hidden or in a directory such as `vendor`.
    pub(super) fn is_skipped(&self, path: &str) -> bool {
        !self.selected.contains(path) && self.split_named(path).is_some() && !self.is_excluded(path)
    }

    pub(super) fn is_changed(&self, path: &str) -> bool {
        self.former.contains_key(path)
    }

    /// The name that `hagen check` gives the file.
    pub(super) fn shown_name(&self, path: &str) -> String {
        match self.split_named(path) {
            Some((named, "")) => portable_name(named),
            Some((named, rest)) => portable_name(&named.join(rest)),
            None => display_name(&self.top.join(path)),
        }
    }

    pub(super) fn path_of(&self, span: Span) -> String {
        let paths = self.source_paths.borrow();
        paths.get(span.file as usize).cloned().unwrap_or_default()
    }
}

/// The repository on one side of the change.
pub(super) struct SideFiles<'a> {
    pub repository: &'a ChangedRepository<'a>,
    pub is_old: bool,
    paths: BTreeSet<String>,
}

impl<'a> SideFiles<'a> {
    pub(super) fn new(repository: &'a ChangedRepository<'a>, is_old: bool) -> Self {
        let exists = |path: &&String| match repository.former.get(*path) {
            None => true,
            Some(bytes) if is_old => bytes.is_some(),
            Some(_) => repository
                .top
                .join(path)
                .symlink_metadata()
                .is_ok_and(|file| !file.is_dir()),
        };
        Self {
            repository,
            is_old,
            paths: repository.all.iter().filter(exists).cloned().collect(),
        }
    }

    pub(super) fn is_file(&self, path: &str) -> bool {
        self.paths.contains(path)
    }

    pub(super) fn selected(&self) -> impl Iterator<Item = &str> {
        self.paths.intersection(&self.repository.selected).map(String::as_str)
    }

    /// The files in a directory, at any depth.
    pub(super) fn list<'s>(&'s self, directory: &str) -> impl Iterator<Item = &'s str> + use<'s> {
        let prefix = format!("{directory}/").trim_start_matches('/').to_owned();
        let following = self.paths.range(prefix.clone()..).map(String::as_str);
        following.take_while(move |path| path.starts_with(&prefix))
    }

    pub(super) fn find_kustomization(&self, directory: &str) -> Option<String> {
        let mut paths = KUSTOMIZATION_NAMES.iter().map(|name| join(directory, name));
        paths.find(|path| self.is_file(path))
    }

    pub(super) fn is_chart(&self, directory: &str) -> bool {
        self.is_file(&join(directory, "Chart.yaml"))
    }

    /// Whether Helm reads the file as a template, a definition or a dependency of a chart.
    pub(super) fn is_chart_part(&self, path: &str) -> bool {
        ancestors(path).any(|above| matches!(file_name(above), "templates" | "charts") && self.is_chart(parent(above)))
    }

    /// The file or directory that a path names, with its links followed. It is always one that git knows, so nothing
    /// outside of the repository is read.
    pub(super) fn resolve(&self, directory: &str, written: &str) -> Option<String> {
        let mut path = join(directory, written);
        for _ in 0..MAX_LINKS {
            let Some(file) = ancestors(&path).find(|above| self.is_file(above)) else {
                return self.list(&path).next().map(|_| path);
            };
            let Some(target) = self.read_link(file) else {
                return self.is_file(&path).then_some(path);
            };
            path = join(&join(parent(file), &target), below(file, &path));
        }
        None
    }

    fn former_bytes(&self, path: &str) -> Option<&[u8]> {
        self.repository.former.get(path).filter(|_| self.is_old)?.as_deref()
    }

    fn read_link(&self, path: &str) -> Option<String> {
        let Some(bytes) = self.former_bytes(path) else {
            return Some(portable_name(&self.repository.top.join(path).read_link().ok()?));
        };
        // Git stores a link as a file that holds only its target.
        let written = str::from_utf8(bytes)
            .ok()
            .filter(|text| !text.is_empty() && !text.contains('\n'))?;
        let target = join(parent(path), written);
        (self.is_file(&target) || self.list(&target).next().is_some()).then(|| written.to_owned())
    }

    /// `None` for a link, and for a file that is missing or too large.
    pub(super) fn read_bytes(&self, path: &str) -> Option<Vec<u8>> {
        if let Some(bytes) = self.former_bytes(path) {
            return (bytes.len() as u64 <= MAX_FILE_BYTES).then(|| bytes.to_vec());
        }
        let whole = self.repository.top.join(self.paths.get(path)?);
        let metadata = whole.symlink_metadata().ok()?;
        (metadata.is_file() && metadata.len() <= MAX_FILE_BYTES).then(|| std::fs::read(whole).ok())?
    }

    pub(super) fn read_source(&self, path: &str) -> Option<Source> {
        let text = text::decode(self.read_bytes(path)?).unwrap_or_else(|broken| broken.text);
        (!text.contains('\0')).then(|| Source::new(self.repository.shown_name(path), text))
    }

    /// Parses a file that exists on this side.
    pub(super) fn parse(&self, path: &str) -> Rc<ManifestFile> {
        let key = (path.to_owned(), self.is_old && self.repository.is_changed(path));
        let mut parsed = self.repository.parsed.borrow_mut();
        Rc::clone(parsed.entry(key).or_insert_with(|| Rc::new(self.parse_anew(path))))
    }

    fn parse_anew(&self, path: &str) -> ManifestFile {
        let mut sources = self.repository.sources.borrow_mut();
        let index = sources.len() as u32;
        let source = self.read_source(path);
        let (documents, fault) = match &source {
            Some(source) => parse_documents(source, index),
            None => (Vec::new(), Some("is not a readable text file of at most 16 MiB")),
        };

        sources.push(source.unwrap_or_else(|| Source::new(path, "")));
        self.repository.source_paths.borrow_mut().push(path.to_owned());
        ManifestFile {
            path: path.to_owned(),
            index,
            documents: documents.into_iter().map(Rc::new).collect(),
            fault,
        }
    }
}

fn parse_documents(source: &Source, index: u32) -> (Vec<Node>, Option<&'static str>) {
    let parsed = yaml::parse_foreign_with_kinds(source, index);
    let mut kinds = parsed.problems.iter().map(|problem| parsed.kinds.get(problem));
    let is_valid = kinds.all(|kind| matches!(kind, Some(SyntaxKind::DuplicateKey { .. })));
    let unpacked = parsed
        .documents
        .into_iter()
        .flat_map(unpack_list)
        .flat_map(unpack_template);
    let documents: Vec<Node> = unpacked.filter(Node::is_set).collect();

    let fault = if !is_valid && (source.text.contains("{{") || source.text.contains("{%")) {
        Some("is a template, or is not valid YAML")
    } else if !is_valid {
        Some("is not valid YAML")
    } else if !parsed.problems.is_empty() && source.text.matches("\nmetadata:").count() > documents.len() {
        Some("lacks `---` between two objects")
    } else if documents
        .iter()
        .any(|document| document.text("metadata.name").contains("{{"))
    {
        Some("is a template")
    } else if documents
        .iter()
        .any(|document| document.text("kind").starts_with("ENC["))
    {
        Some("is encrypted as a whole")
    } else if !is_kustomization(&source.name) && documents.iter().any(lacks_type) {
        Some("has an object without `apiVersion` or `kind`")
    } else {
        None
    };
    (documents, fault)
}

fn lacks_type(document: &Node) -> bool {
    has_object_shape(document) && (document.text("apiVersion").is_empty() || document.text("kind").is_empty())
}

/// Whether a document is meant for the API server. The configuration of some programs has the same shape.
fn is_object(document: &Node) -> bool {
    const PROGRAMS: [&str; 5] = ["builtin", "hagen.dev/", "kustomize.config.k8s.io/", "skaffold/", "ENC["];
    let version = document.text("apiVersion");
    !document.text("metadata.name").is_empty()
        && !lacks_type(document)
        && !version.is_empty()
        && !PROGRAMS.iter().any(|start| version.starts_with(start))
}

pub(super) fn join(directory: &str, written: &str) -> String {
    normalize_path(format!("{directory}/{written}").trim_start_matches('/'))
        .trim_start_matches('/')
        .to_owned()
}

pub(super) fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(directory, _)| directory)
}

pub(super) fn file_name(path: &str) -> &str {
    below(parent(path), path)
}

pub(super) fn stem(path: &str) -> &str {
    file_name(path).split('.').next().unwrap_or_default()
}

/// The rest of a path that starts with `directory`.
pub(super) fn below<'a>(directory: &str, path: &'a str) -> &'a str {
    path[directory.len()..].trim_start_matches('/')
}

/// The path itself, and each directory up to the top.
pub(super) fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(path), |path| (!path.is_empty()).then(|| parent(path)))
}

pub(super) fn is_hidden(path: &str) -> bool {
    path.split('/').any(|part| part.starts_with('.'))
}

pub(super) fn is_kustomization(path: &str) -> bool {
    KUSTOMIZATION_NAMES.contains(&file_name(path))
}

pub(super) fn has_extension(path: &str, extensions: &[&str]) -> bool {
    path.rsplit_once('.').is_some_and(|(_, own)| extensions.contains(&own))
}

pub(super) fn is_yaml_or_json(path: &str) -> bool {
    has_extension(path, &["yaml", "yml", "json"]) || is_kustomization(path)
}
