//! Classifies and parses configuration files into trees with source spans. Hand-written and rendered files are treated
//! alike. `objects`, `selector` and `services` model Kubernetes objects, and `promql` models Prometheus queries.
//!
//! This module runs no rules and opens no files. A file's kind follows from its content, or from its name if the
//! content is ambiguous.

pub(crate) mod alertmanager;
pub(crate) mod aliases;
pub(crate) mod applications;
pub(crate) mod backups;
pub(crate) mod build_membership;
pub(crate) mod chain;
mod clusters;
pub(crate) mod containers;
pub(crate) mod coverage;
mod directives;
pub(crate) mod dumps;
pub(crate) mod duplicates;
mod embedded;
pub(crate) mod go_template;
pub(crate) mod installed;
mod jinja;
mod kind;
pub(crate) mod kustomize;
pub(crate) mod monitors;
pub(crate) mod mounts;
pub(crate) mod names;
pub(crate) mod objects;
pub(crate) mod overlays;
mod patch;
pub(crate) mod patches;
pub(crate) mod placeholders;
pub(crate) mod pod_creators;
pub(crate) mod prometheus;
#[cfg_attr(
    not(feature = "promql"),
    allow(dead_code, reason = "without the parser no expression is read")
)]
pub(crate) mod promql;
mod quoting;
mod recognise;
pub(crate) mod redis_values;
pub(crate) mod replica_ranges;
pub(crate) mod route53;
pub(crate) mod scalers;
pub(crate) mod schema;
pub(crate) mod scraping;
pub(crate) mod scripts;
mod search;
pub(crate) mod selector;
pub(crate) mod services;
pub(crate) mod shell;
pub(crate) mod stores;
mod substring;
mod syntax;
mod terminal;
pub(crate) mod terraform;
mod variants;
pub(crate) mod workloads;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rayon::prelude::*;

use crate::diagnostics::{Diagnostic, Place};
use crate::document::yaml::ParsedYaml;
use crate::document::{Node, Source, Span, yaml};
use crate::kubernetes::lists::{unpack_list, unpack_template};

pub(crate) use embedded::{decode_base64, map_spans, parse_inline_yaml};
pub(crate) use jinja::has_conditions;
pub use kind::Kind;
pub(crate) use recognise::is_template_name;

/// A parsed file, or an embedded one such as a ConfigMap entry.
#[derive(Debug)]
pub struct File {
    /// The index of the source, as used in spans.
    pub index: u32,
    /// The program that consumes the file.
    pub kind: Kind,
    /// One tree per document, and per object of a `List`.
    pub documents: Vec<Node>,
}

/// A set of files that are checked together.
#[derive(Debug, Default)]
pub struct FileSet {
    /// The texts, by the index in spans.
    pub sources: Arc<Vec<Source>>,
    /// The recognized files, in source order.
    pub files: Vec<Arc<File>>,
    /// Syntax problems, such as invalid YAML or duplicate keys.
    pub problems: Vec<Diagnostic>,
    /// The source indices of unrecognized files.
    pub unknown: Vec<u32>,
    /// The documents that were meant for Kubernetes, but lack `apiVersion` or `kind`.
    pub(crate) untyped: Vec<Span>,
    /// The line ends and quotes that a program reads otherwise than meant. Such a file is still checked in full.
    pub(crate) misread: Vec<Diagnostic>,
    /// The file and document indices of Kubernetes objects, by kind.
    objects: BTreeMap<String, Vec<(usize, usize)>>,
    /// Whether the set contains every object of its cluster.
    complete: bool,
    /// The repeated objects of which this cluster has one definition each.
    pub(crate) variants: Arc<variants::Variants>,
    /// The files of all clusters, kept by the first of several.
    unsplit: Option<Box<FileSet>>,
    shared: Arc<search::SourceCache>,
}

impl FileSet {
    /// Reads texts, each with its name.
    pub fn read(texts: impl IntoIterator<Item = (String, String)>) -> Self {
        let sources: Vec<Source> = texts.into_iter().map(|(name, text)| Source::new(name, text)).collect();
        let mut files = Self::read_part(Arc::new(sources), |_| true);
        let mut problems = std::mem::take(&mut files.problems);
        syntax::adjust_levels(&files, &mut problems);
        Self { problems, ..files }
    }

    /// Reads only the sources whose index is picked. The others stay available as texts.
    pub(crate) fn read_part(mut sources: Arc<Vec<Source>>, picks: impl Fn(usize) -> bool) -> Self {
        let mut picked: Vec<usize> = (0..sources.len()).filter(|at| picks(*at)).collect();
        let outputs = terraform::TerraformOutputs::take(&mut sources, &mut picked);
        let read: Vec<ParsedSource> = picked
            .into_par_iter()
            .map(|at| parse_source(&sources[at], at as u32))
            .collect();
        let mut files = Vec::new();
        let mut problems = Vec::new();
        let mut unknown = Vec::new();
        let mut misread = Vec::new();
        let mut untyped = Vec::new();
        for of_source in read {
            if of_source.files.is_empty() {
                unknown.push(of_source.index);
            }
            files.extend(of_source.files.into_iter().map(Arc::new));
            problems.extend(of_source.problems);
            misread.extend(of_source.misread);
            untyped.extend(of_source.untyped);
        }
        problems.extend_from_slice(&outputs.problems);
        let shared = Arc::new(search::SourceCache::with_terraform(outputs));
        let place = |problem: &Diagnostic| {
            if let Place::Span(at) = problem.primary.place {
                Some(at)
            } else {
                None
            }
        };
        let places: BTreeSet<_> = problems.iter().filter_map(place).collect();
        shared.problems.get_or_init(|| places.into_iter().collect());
        Self {
            problems,
            unknown,
            untyped,
            misread,
            shared,
            ..Self::from_parsed(sources, files)
        }
    }

    /// Returns the set without some sources and with others appended. The remaining ones keep their indices.
    pub(crate) fn with_replaced<'a>(&self, removed: &BTreeSet<u32>, added: impl Iterator<Item = &'a Source>) -> Self {
        let kept = self.sources.iter().zip(0..).map(|(source, index)| {
            if removed.contains(&index) {
                Source::new(&source.name, "")
            } else {
                source.clone()
            }
        });
        let new = Self::read_part(Arc::new(kept.chain(added.cloned()).collect()), |at| {
            at >= self.sources.len()
        });
        let files = self
            .files
            .iter()
            .filter(|file| !removed.contains(&file.index))
            .cloned()
            .chain(new.files);
        Self {
            shared: new.shared,
            ..Self::from_parsed(new.sources, files.collect())
        }
    }

    /// Adds objects of Kubernetes that were already parsed from the sources.
    pub(crate) fn with_objects(mut self, objects: impl Iterator<Item = Node>) -> Self {
        let to_file = |tree: Node| File {
            index: tree.span.file,
            kind: Kind::Kubernetes,
            documents: vec![tree],
        };
        self.files.extend(objects.map(to_file).map(Arc::new));
        Self {
            problems: self.problems,
            shared: self.shared,
            ..Self::from_parsed(self.sources, self.files)
        }
    }

    /// Adds the texts of the CI pipelines that deploy these files. No rule checks them.
    #[must_use]
    pub(crate) fn deployed_by(self, pipelines: Vec<String>) -> Self {
        self.shared.pipelines.get_or_init(|| pipelines);
        self
    }

    /// The texts of those pipelines, and of the scripts among the sources.
    pub(crate) fn deploying_texts(&self) -> Vec<&str> {
        const ENDS: [&str; 6] = [
            ".sh",
            "Jenkinsfile",
            "Makefile",
            "buildspec.yml",
            "cloudbuild.yaml",
            "pipelines.yml",
        ];
        let scripts = self.search("scripts that deploy", |source| {
            ENDS.iter().any(|end| source.name.ends_with(end))
        });
        let pipelines = self.shared.pipelines.get().into_iter().flatten();
        scripts
            .into_iter()
            .map(|(source, _)| &*source.text)
            .chain(pipelines.map(String::as_str))
            .collect()
    }

    /// The states and plans of Terraform. They belong to every cluster.
    pub(crate) fn terraform(&self) -> &terraform::TerraformOutputs {
        &self.shared.terraform
    }

    /// Builds a set from parsed files that contain every object of their cluster.
    pub(crate) fn complete_cluster(files: Vec<Arc<File>>) -> Self {
        Self {
            complete: true,
            ..Self::from_parsed(Arc::default(), files)
        }
    }

    /// Whether the set contains every object of its cluster. Never assumed for hand-written files.
    pub(crate) const fn is_complete(&self) -> bool {
        self.complete
    }

    fn from_parsed(sources: Arc<Vec<Source>>, files: Vec<Arc<File>>) -> Self {
        let mut objects: BTreeMap<String, Vec<(usize, usize)>> = BTreeMap::new();
        for (at, file) in files
            .iter()
            .enumerate()
            .filter(|(_, file)| file.kind == Kind::Kubernetes)
        {
            for (document, node) in file.documents.iter().enumerate() {
                let kind = node.get("kind").and_then(Node::scalar).map_or("", |kind| &kind.text);
                objects.entry(kind.to_owned()).or_default().push((at, document));
            }
        }
        Self {
            sources,
            files,
            objects,
            ..Self::default()
        }
    }

    /// The source text of a span.
    pub(crate) fn span_text(&self, span: Span) -> &str {
        let source = self.sources.get(span.file as usize);
        source
            .and_then(|source| source.text.get(span.start as usize..span.end as usize))
            .unwrap_or_default()
    }

    /// Whether a file is a Kustomization with a duplicate key.
    pub(crate) fn is_ambiguous_list(&self, file: u32) -> bool {
        self.shared
            .ambiguous_lists
            .get()
            .is_some_and(|lists| lists.contains(&file))
    }

    pub(crate) fn has_syntax_error_in(&self, file: u32) -> bool {
        self.shared.malformed.get().is_some_and(|files| files.contains(&file))
    }

    /// The texts that a syntax error kept from being read to their end.
    pub(crate) fn malformed_texts(&self) -> impl Iterator<Item = &str> {
        self.shared
            .malformed
            .get()
            .into_iter()
            .flatten()
            .filter_map(|file| Some(&*self.sources.get(*file as usize)?.text))
    }

    /// The documents of all files of a kind.
    pub fn of(&self, kind: Kind) -> impl Iterator<Item = &Node> {
        self.files
            .iter()
            .filter(move |file| file.kind == kind)
            .flat_map(|file| &file.documents)
    }

    /// The objects of Kubernetes of a kind: `Deployment`.
    pub fn objects(&self, kind: &str) -> impl Iterator<Item = &Node> {
        let places = self.objects.get(kind).map(Vec::as_slice).unwrap_or_default();
        places
            .iter()
            .filter_map(|(file, document)| self.files.get(*file)?.documents.get(*document))
    }
}

#[derive(Default)]
struct ParsedSource {
    index: u32,
    files: Vec<File>,
    problems: Vec<Diagnostic>,
    untyped: Vec<Span>,
    misread: Vec<Diagnostic>,
}

fn parse_source(source: &Source, index: u32) -> ParsedSource {
    let mut files: Vec<File> = Vec::new();
    match recognise::detect_syntax(source) {
        recognise::FileSyntax::Yaml => {
            let ParsedYaml {
                documents,
                mut problems,
            } = jinja::parse_patroni_template(source, index).map_or_else(
                || yaml::parse_foreign(source, index),
                |tree| ParsedYaml {
                    documents: vec![tree],
                    ..ParsedYaml::default()
                },
            );
            let mut inside = Vec::new();
            let mut misread = Vec::new();
            let mut skipped = Vec::new();
            for document in documents
                .into_iter()
                .map(|document| recognise::with_implied_kind(source, document))
                .flat_map(unpack_list)
                .flat_map(unpack_template)
            {
                let Some(kind) = recognise::kind_from_tree(&document) else {
                    skipped.push(document);
                    continue;
                };
                for embedded in embedded::embedded_files(source, index, &document) {
                    inside.push(embedded.file);
                    misread.extend(embedded.misread);
                }
                match files.last_mut().filter(|file| file.kind == kind) {
                    Some(file) => file.documents.push(document),
                    None => files.push(File {
                        index,
                        kind,
                        documents: vec![document],
                    }),
                }
            }
            let untyped = recognise::untyped_documents(&skipped, &files);
            files.extend(inside);
            if files.is_empty() && !recognise::must_parse(source) {
                problems.clear();
            }
            if problems.iter().any(|problem| problem.id == "BP001")
                && let Some(cause) = terminal::detect_saved_output(source, index)
            {
                problems = vec![cause];
            }
            let problems = diagnose_missing_separator(source, problems);
            ParsedSource {
                index,
                files,
                problems,
                untyped,
                misread,
            }
        }
        recognise::FileSyntax::Lines(kind) => {
            let (tree, misread) = directives::parse(source, index, kind);
            files.push(File {
                index,
                kind,
                documents: vec![tree],
            });
            ParsedSource {
                index,
                files,
                misread,
                ..ParsedSource::default()
            }
        }
        recognise::FileSyntax::Unknown => ParsedSource {
            index,
            ..ParsedSource::default()
        },
    }
}

/// A duplicate `metadata` with a duplicate `kind` or `spec` means that `---` is missing. Keeping one of each key would
/// delete an object.
fn diagnose_missing_separator(source: &Source, problems: Vec<Diagnostic>) -> Vec<Diagnostic> {
    let key = |problem: &Diagnostic| {
        let Place::Span(span) = problem.primary.place else {
            return None;
        };
        let at_top = problem.id == "BP002" && source.text.get(..span.start as usize)?.ends_with('\n');
        source
            .text
            .get(span.start as usize..span.end as usize)
            .filter(|_| at_top)
    };
    let twice: Vec<&str> = problems.iter().filter_map(key).collect();
    let has_kind = twice.contains(&"kind");
    if !twice.contains(&"metadata") || !has_kind && !twice.contains(&"spec") {
        return problems;
    }
    let first = twice
        .into_iter()
        .find(|key| matches!(*key, "apiVersion" | "kind") || !has_kind);
    let rewritten = problems.into_iter().filter_map(|problem| match key(&problem) {
        None => Some(problem),
        own if own == first && repeats_head(source, &problem) => Some(
            Diagnostic::error(
                "BP002",
                problem.primary.place,
                "the first lines of the object are repeated",
            )
            .label("they begin again here")
            .because("a strict reader rejects duplicate keys")
            .fix("remove the first copy of these lines"),
        ),
        own if own == first => Some(
            Diagnostic::error("BP002", problem.primary.place, "two documents are glued together")
                .label("another object begins here")
                .because("without `---` between them they form one object with duplicate keys")
                .fix(if has_kind {
                    "add `---` on a line of its own before this object"
                } else {
                    "add `---` on a line of its own before this object, and give the object its `apiVersion` and \
                     `kind`"
                }),
        ),
        Some(_) => None,
    });
    rewritten.collect()
}

/// Whether the text from a duplicate key on begins with everything that its document has above it.
fn repeats_head(source: &Source, problem: &Diagnostic) -> bool {
    let Place::Span(span) = problem.primary.place else {
        return false;
    };
    source
        .text
        .split_at_checked(span.start as usize)
        .is_some_and(|(above, rest)| {
            let head = above.rsplit("---").next().unwrap_or(above).trim();
            !head.contains("\nspec:") && rest.starts_with(head) && rest[head.len()..].contains("\nspec:")
        })
}
