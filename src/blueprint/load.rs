//! From the texts of files to the resolved blueprint: parse, merge, validate, resolve. All problems at once.

mod assumed;
pub(crate) mod claims;
mod draft;
pub(crate) mod environment;
pub(crate) mod environment_regions;
mod follows;
mod patch_fix;
mod probable_credentials;
mod region_references;
pub(crate) mod shared;
mod stopped;

use std::collections::{BTreeSet, HashSet};

use serde::Deserialize;

pub(crate) use self::draft::DraftChanges;
use super::schema::FOLLOWS;
use super::{Blueprint, raw, resolve, validate};
use crate::diagnostics::{Diagnostic, FormerDefault, Label, Level, Place, limit};
use crate::document::merge::{Merge, conflicts};
use crate::document::node::{Node, NodeKind};
use crate::document::text::{self, Encoding};
use crate::document::{Document, Path, Source, Span, alike, yaml};

/// A text to be read.
#[derive(Debug, Clone)]
pub struct Input {
    /// The file name, for messages.
    pub name: String,
    /// The contents.
    pub text: String,
    /// The directory that it came from, when a directory was named: overlays in it have no order.
    pub directory: Option<String>,
}

/// An input as it was read from bytes.
#[derive(Debug, Clone)]
pub(crate) struct Decoded {
    /// The text, with U+FFFD for what cannot be read.
    pub input: Input,
    /// The decoding error, if any.
    pub fault: Option<Fault>,
}

/// A reason why bytes cannot be decoded.
#[derive(Debug, Clone, Copy)]
pub enum Fault {
    /// The file exceeds the size limit; its contents are dropped.
    TooLarge,
    /// The file has an invalid byte sequence.
    NotUtf8 {
        /// The offset of the first invalid sequence.
        at: usize,
        /// Whether the file begins as UTF-16 does.
        wide: bool,
    },
}

impl Decoded {
    /// The bytes of a file as text.
    pub(crate) fn new(name: String, bytes: Vec<u8>, directory: Option<String>) -> Self {
        let wide = Encoding::of(&bytes).is_wide();
        // UTF-16 takes two bytes per character; also allow for the byte-order mark.
        let (text, fault) = if bytes.len() > yaml::BLUEPRINT * (1 + usize::from(wide)) + 3 {
            (String::new(), Some(Fault::TooLarge))
        } else {
            match text::decode(&bytes) {
                Ok(text) => (text, None),
                Err(broken) => (broken.text, Some(Fault::NotUtf8 { at: broken.at, wide })),
            }
        };
        Self {
            input: Input { name, text, directory },
            fault,
        }
    }
}

/// The result of loading a base with its overlays in one environment.
#[derive(Debug)]
pub struct Loaded {
    /// The environment, if one was chosen.
    pub environment: Option<String>,
    /// The texts and the merged tree; the tree is empty when a file could not be read.
    pub document: Document,
    /// The blueprint, when nothing is wrong.
    pub blueprint: Option<Blueprint>,
    /// All problems, in the order of their places.
    pub problems: Vec<Diagnostic>,
    /// The required fields that only the tree has, after [`Files::with_former_defaults`].
    pub(crate) assumed: Vec<FormerDefault>,
    /// How the tree differs from the files, after [`Files::with_stand_ins`].
    pub(crate) draft: DraftChanges,
}

impl Loaded {
    /// Loads a tree in which the overlays and the environment are already merged.
    pub(crate) fn from_merged(document: Document, environment: Option<&str>) -> Self {
        let (schema_errors, _) = validate::validate(&document.root);
        let (blueprint, problems) = if schema_errors.is_empty() {
            deserialize_and_resolve(&document, environment)
        } else {
            (None, schema_errors)
        };
        Self {
            environment: environment.map(str::to_owned),
            document,
            blueprint,
            problems,
            assumed: Vec::new(),
            draft: DraftChanges::default(),
        }
    }

    /// Whether a problem keeps the blueprint from being used.
    pub fn is_invalid(&self) -> bool {
        self.blueprint.is_none() || self.problems.iter().any(|p| p.level == Level::Error)
    }
}

/// The values that required fields get in memory if they are missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Completion {
    None,
    FormerDefaults,
    /// One stand-in can make further fields necessary, which the next round fills.
    StandIns {
        rounds: usize,
    },
}

/// The texts as trees: bases and overlays, before anything is merged.
#[derive(Debug, Clone)]
pub struct Files {
    sources: Vec<Source>,
    bases: Vec<Node>,
    overlays: Vec<(Node, Option<String>)>,
    problems: Vec<Diagnostic>,
    unreadable: bool,
    /// Whether hagen wrote the base from a running system.
    pub(crate) is_generated: bool,
    completion: Completion,
}

/// Parses texts.
pub fn parse(inputs: Vec<Input>) -> Files {
    parse_decoded(inputs.into_iter().map(|input| Decoded { input, fault: None }).collect())
}

/// Parses decoded inputs. A decoding error becomes a diagnostic with a location.
pub(crate) fn parse_decoded(inputs: Vec<Decoded>) -> Files {
    parse_inputs(inputs, false)
}

/// Parses a base that hagen wrote, which may be larger than a blueprint's file, and its overlays.
pub(crate) fn parse_generated(base: Input, overlays: &[Decoded]) -> Files {
    parse_inputs(
        [Decoded {
            input: base,
            fault: None,
        }]
        .into_iter()
        .chain(overlays.iter().cloned())
        .collect(),
        true,
    )
}

fn parse_inputs(inputs: Vec<Decoded>, is_first_generated: bool) -> Files {
    let mut files = Files {
        sources: Vec::new(),
        bases: Vec::new(),
        overlays: Vec::new(),
        problems: Vec::new(),
        unreadable: false,
        is_generated: is_first_generated,
        // Nothing is rendered from a generated base, and `hagen upgrade` cannot complete its overlays without it.
        completion: if is_first_generated {
            Completion::FormerDefaults
        } else {
            Completion::None
        },
    };
    let mut unclear = Vec::new();
    for (index, Decoded { input, fault }) in inputs.into_iter().enumerate() {
        let source = Source::new(input.name, input.text);
        let (node, problems) = match fault {
            Some(Fault::TooLarge) => (None, vec![yaml::too_large(index as u32)]),
            Some(Fault::NotUtf8 { at, wide }) => (None, vec![not_utf8(&source, index as u32, at, wide)]),
            None if is_first_generated && index == 0 => {
                let yaml::ParsedYaml {
                    mut documents,
                    problems,
                } = yaml::parse_foreign(&source, 0);
                (documents.pop(), problems)
            }
            None => yaml::parse(&source, index as u32),
        };
        files.unreadable |= node.is_none();
        files.problems.extend(problems);
        if let Some(node) = node {
            match node.get("kind").and_then(Node::scalar).map(|kind| &*kind.text) {
                Some("Overlay") => {
                    files.problems.extend(check_overlay_version(&node));
                    files.overlays.push((node, input.directory));
                }
                Some("Blueprint") => files.bases.push(node),
                _ => unclear.push((node, input.directory)),
            }
        }
        files.sources.push(source);
    }
    // A file without a valid `kind` counts as an overlay if there is a base, otherwise as an invalid base.
    let beside = !files.bases.is_empty();
    for (node, directory) in unclear {
        if beside {
            files.problems.push(unclear_kind(&node));
            files.overlays.push((node, directory));
        } else {
            files.bases.push(node);
        }
    }
    files
}

/// Reports the first invalid byte of a file; the text has U+FFFD there.
fn not_utf8(source: &Source, file: u32, at: usize, wide: bool) -> Diagnostic {
    let end = at
        + source
            .text
            .get(at..)
            .and_then(|rest| rest.chars().next())
            .map_or(0, char::len_utf8);
    let span = Span {
        file,
        start: at as u32,
        end: end as u32,
    };
    let problem = |title: &str| Diagnostic::error("BP001", Place::Span(span), title).fix("save the file as UTF-8");
    if wide {
        problem("the file is not UTF-16 from here on").because("its byte-order mark declares UTF-16")
    } else {
        problem("the file is not UTF-8 from here on")
            .because("YAML must be Unicode text, but this byte is in another encoding")
    }
}

/// An overlay needs `apiVersion`, as a base does.
fn check_overlay_version(overlay: &Node) -> Option<Diagnostic> {
    let problem = match overlay.get("apiVersion") {
        Some(node) if node.scalar().is_some_and(|version| &*version.text == "hagen.dev/v1") => return None,
        Some(node) => Diagnostic::error("BP017", Place::Span(node.span), "this `apiVersion` is not supported"),
        None => {
            let start = Span {
                end: overlay.span.start,
                ..overlay.span
            };
            Diagnostic::error("BP008", Place::Span(start), "`apiVersion` is missing in this overlay")
        }
    };
    Some(problem.fix("set `apiVersion: hagen.dev/v1`"))
}

/// A file beside a base that is neither base nor overlay.
fn unclear_kind(node: &Node) -> Diagnostic {
    let start = Span {
        end: node.span.start,
        ..node.span
    };
    let (place, title) = match node.get("kind") {
        Some(kind) => (kind.span, "this file is neither a blueprint nor an overlay"),
        None => (start, "this file has no `kind`"),
    };
    Diagnostic::error("BP169", Place::Span(place), title)
        .because("a base blueprint was also given, so this file must be an overlay")
        .fix("set `kind: Overlay`")
}

impl Files {
    /// Reads the files as if `hagen upgrade` had completed them. An incident must not wait for that command, and an
    /// earlier revision cannot have it.
    #[must_use]
    pub const fn with_former_defaults(mut self) -> Self {
        self.completion = Completion::FormerDefaults;
        self
    }

    /// Reads the files as if the user had corrected the errors of form, and had added the fields that the other errors
    /// ask for, in so many `rounds`.
    #[must_use]
    pub(crate) const fn with_stand_ins(mut self, rounds: usize) -> Self {
        self.completion = Completion::StandIns { rounds };
        self
    }

    /// The environments that a base with its overlays has.
    pub fn environments(&self, base: usize) -> Vec<String> {
        let nodes = self
            .bases
            .get(base)
            .into_iter()
            .chain(self.overlays.iter().map(|(node, _)| node));
        let maps = nodes.filter_map(|node| node.get("environments").and_then(Node::map));
        let mut names: Vec<String> = maps.flatten().map(|entry| entry.key.to_string()).collect();
        names.sort_unstable();
        names.dedup();
        names
    }

    /// The total size of all files.
    pub fn bytes(&self) -> usize {
        self.sources.iter().map(|source| source.text.len()).sum()
    }

    /// Whether every text could be read as YAML.
    pub(crate) const fn is_readable(&self) -> bool {
        !self.unreadable
    }

    /// The number of bases; `validate` and `check` process each separately.
    pub fn bases(&self) -> usize {
        self.bases.len()
    }

    /// The blueprint of one base with all overlays, in an environment.
    pub fn load(&self, base: usize, environment: Option<&str>) -> Loaded {
        self.load_environment(base, environment, false)
    }

    /// Loads an environment without the patches of the others. Use it when the base is also loaded, which reports their
    /// problems.
    pub(crate) fn load_beside(&self, base: usize, environment: &str) -> Loaded {
        self.load_environment(base, Some(environment), true)
    }

    /// The first base with all overlays, in an environment. Nothing is validated.
    pub(crate) fn merged_root(&self, environment: Option<&str>) -> Option<Node> {
        let mut root = self.bases.first()?.clone();
        let mut merge = Merge::default();
        self.merge_overlays(&mut root, &mut merge);
        if let Some(name) = environment {
            environment::apply(&mut root, name, &mut merge);
        }
        Some(root)
    }

    fn load_environment(&self, base: usize, environment: Option<&str>, beside: bool) -> Loaded {
        let mut problems = self.problems.clone();
        let empty = Node {
            span: Span::default(),
            kind: NodeKind::Map(Vec::new()),
        };
        let mut root = self.bases.get(base).cloned();
        if root.is_none() && !self.unreadable {
            let span = self
                .overlays
                .first()
                .map(|(node, _)| node.get("kind").map_or(node.span, |kind| kind.span))
                .unwrap_or_default();
            problems.push(
                Diagnostic::error("BP023", Place::Span(span), "an overlay needs a base blueprint")
                    .fix("pass the base first: `base.yaml overlay.yaml`"),
            );
        }
        let mut target = None;
        let mut merge = Merge::default();
        if let Some(root) = &mut root {
            self.merge_overlays(root, &mut merge);
            target = Some(environment::Target::of(root));
            if let Some(name) = environment {
                environment::apply(root, name, &mut merge);
                if beside {
                    environment::leave(root, name);
                }
            }
            problems.append(&mut merge.problems);
        }
        let mut document = Document {
            sources: self.sources.clone(),
            root: root.unwrap_or(empty),
        };
        let mut blueprint = None;
        let mut assumed = Vec::new();
        let mut draft = DraftChanges::default();
        if matches!(self.completion, Completion::StandIns { .. }) && problems.is_empty() {
            draft.repair_form(&mut document);
        }
        if let Some(problem) = check_section_sizes(&document.root) {
            problems.push(problem);
        } else if !self.unreadable && base < self.bases.len() && !limit::is_exceeded(&problems) {
            let (schema_errors, repaired) = validate::validate(&document.root);
            if problems.is_empty() && schema_errors.is_empty() {
                (blueprint, problems) = match self.completion {
                    Completion::None => deserialize_and_resolve(&document, environment),
                    Completion::FormerDefaults => {
                        assumed::resolve_with_former_defaults(&mut document, environment, &mut assumed)
                    }
                    Completion::StandIns { rounds } => draft.resolve(&mut document, environment, rounds),
                };
                if let Some(blueprint) = &mut blueprint {
                    problems.extend(stopped::add_stopped_regions(self, &self.bases[base], blueprint));
                }
            } else {
                // The errors of form come first, so that the limit keeps them.
                let mut later = resolve_repaired(&document, &repaired, &schema_errors);
                later.retain(|problem| {
                    self.completion != Completion::FormerDefaults || problem.former_default.is_none()
                });
                problems.extend(schema_errors.into_iter().chain(later));
            }
            if !limit::truncate(&mut problems) {
                problems.extend(probable_credentials::find_warnings(&document.root, &problems));
            }
            if let Some(blueprint) = &blueprint
                && let Some(name) = environment
                && let Some(base) = &target
            {
                problems.extend(environment::shared(
                    blueprint,
                    name,
                    base,
                    &environment::Target::of(&document.root),
                ));
            }
        }
        limit::truncate(&mut problems);
        for problem in &mut problems {
            problem.related.truncate(MAX_RELATED);
            merge.explain(problem);
            label_defaults(&document, problem);
            explain_lookalike(&document.sources, problem);
        }
        sort(&document, &mut problems);
        Loaded {
            environment: environment.map(str::to_owned),
            document,
            blueprint,
            problems,
            assumed,
            draft,
        }
    }

    fn merge_overlays(&self, root: &mut Node, merge: &mut Merge) {
        for (at, (overlay, directory)) in self.overlays.iter().enumerate() {
            let Some(directory) = directory else { continue };
            let beside = self.overlays[..at]
                .iter()
                .filter(|(_, other)| other.as_ref() == Some(directory));
            for (other, _) in beside {
                conflicts(
                    &strip_header(other),
                    &strip_header(overlay),
                    &Path::root(),
                    &mut merge.problems,
                );
            }
        }
        for (overlay, _) in &self.overlays {
            merge.problems.extend(follows::check_followed_epoch(root, overlay));
            merge.apply(root, &strip_header(overlay));
        }
    }
}

fn deserialize_and_resolve(document: &Document, environment: Option<&str>) -> (Option<Blueprint>, Vec<Diagnostic>) {
    match raw::Blueprint::deserialize(&document.root) {
        Ok(spec) => {
            let of_jobs = resolve::jobs::check_written_replicas(&spec, document);
            let (blueprint, mut problems) = resolve::resolve(spec, environment.map(str::to_owned), &[]);
            let blueprint = blueprint.filter(|_| of_jobs.is_empty());
            problems.extend(of_jobs);
            problems.extend(blueprint.as_ref().and_then(check_not_empty));
            (blueprint, problems)
        }
        Err(error) => {
            let place = Place::Span(error.span.unwrap_or_default());
            let problem = Diagnostic::error(
                "BP099",
                place,
                format!("the value matches the schema but not its type: {}", error.message),
            )
            .because("this is a bug in hagen")
            .fix("please report it with this part of the blueprint");
            (None, vec![problem])
        }
    }
}

/// The most other places that one problem shows.
const MAX_RELATED: usize = 100;

/// An entry takes kilobytes once it is resolved, even if it is empty. So many valid ones do not fit into a file.
fn check_section_sizes(root: &Node) -> Option<Diagnostic> {
    const MAX_ENTRIES: usize = 50_000;
    let mut sizes = root
        .map()?
        .iter()
        .filter_map(|section| Some((section, section.value.map()?.len())));
    let (section, size) = sizes.find(|(_, size)| *size > MAX_ENTRIES)?;
    let title = format!(
        "`{}` has {size} entries, but the limit is {MAX_ENTRIES}",
        section.key.escape_debug()
    );
    let problem = Diagnostic::error("BP307", Place::Span(section.key_span), title)
        .because("hagen stopped here, and checked none of them")
        .fix("split the system into several blueprints, or correct the program that wrote this file");
    Some(problem)
}

/// A blueprint in which nothing runs is most likely not finished, or its sections were deleted by a patch.
fn check_not_empty(blueprint: &Blueprint) -> Option<Diagnostic> {
    let spec = &blueprint.spec;
    let empty =
        spec.services.is_empty() && spec.postgres.is_empty() && spec.redis.is_empty() && spec.storage.is_empty();
    let problem = Diagnostic::warning(
        "BP136",
        Place::Key(Path::root().key("regions")),
        "nothing runs in these regions",
    );
    (empty && blueprint.spec.stores.is_empty()).then(|| {
        problem
            .because("the blueprint has no `services`, `postgres` or `redis`, so there is almost nothing to render")
            .fix(
                "add a service or datastore, such as `services: {api: {…}}`; `hagen init --from one-service` writes \
                 an example",
            )
    })
}

/// Resolves despite schema errors, so that one run reports all problems. In `repaired`, invalid values are dropped or,
/// if required, replaced by placeholders. Findings that touch those, or a location already reported, are discarded.
fn resolve_repaired(
    written: &Document,
    repaired: &validate::Repaired,
    schema_errors: &[Diagnostic],
) -> Vec<Diagnostic> {
    let Some(root) = schema_errors
        .is_empty()
        .then_some(&written.root)
        .or(repaired.root.as_ref())
    else {
        return Vec::new();
    };
    let Ok(spec) = raw::Blueprint::deserialize(root) else {
        return Vec::new();
    };
    let (_, problems) = resolve::resolve(spec, None, &repaired.dropped);
    let stand_ins: BTreeSet<&Path> = repaired.stand_ins.iter().collect();
    let dropped: BTreeSet<&Path> = repaired.dropped.iter().collect();
    // Ancestors are prefixes of a path; descendants directly follow it in sort order.
    let above = |set: &BTreeSet<&Path>, path: &Path| {
        !set.is_empty() && std::iter::successors(Some(path.clone()), Path::parent).any(|part| set.contains(&part))
    };
    let below = |set: &BTreeSet<&Path>, path: &Path| {
        set.range::<Path, _>(path..)
            .next()
            .is_some_and(|next| next.starts_with(path))
    };
    let touched = |place: &Place| {
        let path = match place {
            Place::Value(path) | Place::Key(path) => path,
            Place::Span(_) => return false,
        };
        above(&stand_ins, path) || below(&stand_ins, path) || above(&dropped, path)
    };
    let unknown = |path: &Path| {
        [&stand_ins, &dropped]
            .iter()
            .any(|set| above(set, path) || below(set, path))
    };
    let document = Document {
        sources: written.sources.clone(),
        root: root.clone(),
    };
    // A missing field is reported at its parent, which must not hide the parent's other problems.
    let present = schema_errors
        .iter()
        .filter(|problem| problem.id != "BP008" || problem.rests_on.is_empty());
    let reported: HashSet<Span> = present.map(|problem| document.span(&problem.primary.place)).collect();
    let is_independent = |p: &Diagnostic| {
        !touched(&p.primary.place)
            && !p.related.iter().any(|label| touched(&label.place))
            && !p.rests_on.iter().any(unknown)
            && !reported.contains(&document.span(&p.primary.place))
    };
    problems.into_iter().filter(is_independent).collect()
}

/// Marks related labels that refer to defaults, and drops those without any source location.
fn label_defaults(document: &Document, problem: &mut Diagnostic) {
    problem.related.retain_mut(|label| {
        let Place::Value(path) = &label.place else { return true };
        let found = document.root.locate(path);
        if !found.whole {
            label.text = format!("{} (`{path}`, a default)", label.text);
        }
        found.whole || found.key.is_some()
    });
}

/// Keeps findings about a section that is left out from pointing at the first line, if they have another place.
pub(crate) fn point_at_written_lines(document: &Document, findings: &mut Vec<Diagnostic>) {
    let is_written = |label: &Label| match &label.place {
        Place::Value(path) | Place::Key(path) => {
            let found = document.root.locate(path);
            found.whole || found.key.is_some()
        }
        Place::Span(_) => true,
    };
    for finding in findings.iter_mut() {
        finding.related.retain(is_written);
        // A label with a text, such as "`rto` is missing", says more than any other place could.
        if !is_written(&finding.primary) && finding.primary.text.is_empty() && !finding.related.is_empty() {
            finding.primary = finding.related.remove(0);
        }
    }
    sort(document, findings);
}

/// Explains a rejected key or value that contains a lookalike character.
fn explain_lookalike(sources: &[Source], problem: &mut Diagnostic) {
    const SCHEMA_CHECKS: [&str; 7] = ["BP006", "BP007", "BP009", "BP015", "BP017", "BP018", "BP019"];
    let Place::Span(span) = problem.primary.place else {
        return;
    };
    if !SCHEMA_CHECKS.contains(&&*problem.id) {
        return;
    }
    let text = sources
        .get(span.file as usize)
        .and_then(|source| source.text.get(span.start as usize..span.end as usize));
    if let Some(lookalike) = text.and_then(alike::in_value) {
        problem.why = Some(lookalike.said);
        if !problem.is_misspelling {
            problem.fix = Some(lookalike.fix.to_owned());
        }
    }
}

/// An overlay without the fields that describe the file itself.
fn strip_header(overlay: &Node) -> Node {
    let mut node = overlay.clone();
    if let NodeKind::Map(entries) = &mut node.kind {
        entries.retain(|entry| !matches!(&*entry.key, "apiVersion" | "kind" | FOLLOWS));
    }
    node
}

/// Sorts by file, position, level and id, and removes duplicates.
pub fn sort(document: &Document, problems: &mut Vec<Diagnostic>) {
    problems.sort_by_cached_key(|p| (document.span(&p.primary.place), p.level, p.id.clone(), p.title.clone()));
    problems.dedup();
}
