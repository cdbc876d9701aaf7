//! Runs file rules on rendered output and maps the findings back to the blueprint.
//!
//! Users do not edit rendered files, so a finding points at the blueprint and names the rendered file, line and
//! template. The tests run every rule on the shipped blueprints' output; findings mostly come from custom templates,
//! annotations and passed-through settings.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rayon::prelude::*;

use super::level::mark_doubted;
use super::merged_clusters::{check_merged_clusters, is_below};
use super::{check_rendered, find};
use crate::blueprint::{Blueprint, Service};
use crate::diagnostics::{Diagnostic, Label, Place};
use crate::document::{Document, Node, NodeKind, Path, Source, Span, Step};
use crate::render::{Artifact, ArtifactKind, ArtifactSet, alerts};
use crate::scan::FileSet;

/// Checks rendered files. `known` holds the findings on the blueprint itself, which are not repeated. `foreign` is true
/// if any template is custom. It takes the files, so that their texts are in memory only once.
pub fn check(
    blueprint: &Blueprint,
    document: &Document,
    set: ArtifactSet,
    known: &[Diagnostic],
    foreign: bool,
) -> Vec<Diagnostic> {
    let of_clusters = check_merged_clusters(blueprint, document, &set, known);
    let wanted = |artifact: &Artifact| is_checked_kind(artifact.kind) && (foreign || !is_copied(artifact, &set));
    let wanted: Vec<bool> = set.values().map(wanted).collect();
    let mut read: Vec<Artifact> = set
        .into_values()
        .zip(wanted)
        .filter_map(|(artifact, is_wanted)| is_wanted.then_some(artifact))
        .collect();
    let source = |artifact: &mut Artifact| Source::new(&artifact.path, std::mem::take(&mut artifact.text));
    let sources = Arc::new(read.par_iter_mut().map(source).collect());
    let read: Vec<&Artifact> = read.iter().collect();
    // Every region has all services, so each region is a cluster. Otherwise only the files can tell which belong
    // together.
    let in_files = if !foreign && blueprint.services.iter().any(Service::on_kubernetes) {
        check_rendered(by_region(&sources, &read))
    } else {
        check_rendered([FileSet::read_part(Arc::clone(&sources), |_| true).clusters()])
    };
    let mut findings: Vec<Diagnostic> = Vec::new();
    // Each region has files of the same form: the same fault in all of them is one finding.
    let mut seen: BTreeMap<(Cow<'static, str>, String, String), (usize, usize)> = BTreeMap::new();
    for mut found in in_files {
        if let Some(reason) = find_doubt(blueprint, &found.id) {
            mark_doubted(&mut found, reason);
        }
        let Some(at) = span_of(&found.primary.place).and_then(|span| RenderedLocation::new(&sources, &read, span))
        else {
            continue;
        };
        let cause = find_cause(blueprint, document, &found.id, &at);
        if known
            .iter()
            .any(|other| other.id == found.id && has_same_subject(&other.primary.place, &cause))
        {
            continue;
        }
        if of_clusters
            .iter()
            .any(|other| is_repeated_in(at.artifact, &found, other))
        {
            continue;
        }
        let key = (found.id.clone(), cause.to_string(), found.title.clone());
        match seen.get_mut(&key) {
            Some((_, more)) => *more += 1,
            None => {
                seen.insert(key, (findings.len(), 0));
                findings.push(relocate_finding(&sources, &read, found, cause, &at));
            }
        }
    }
    for (finding, more) in seen.into_values().filter(|(_, more)| *more > 0) {
        let files = if more == 1 {
            "in 1 more place".to_owned()
        } else {
            format!("in {more} more places")
        };
        findings[finding].primary.text.push_str(&format!(", and {files}"));
    }
    findings.extend(of_clusters);
    findings
}

/// Why the rendered output of an imported system does not prove a rule's findings.
fn find_doubt(blueprint: &Blueprint, rule: &str) -> Option<&'static str> {
    match rule {
        "K8003" | "K8004" | "K8005" if blueprint.assumes_zones() => Some("the number of zones is only assumed"),
        "K8011" if blueprint.spec.platform.shared_namespace => {
            Some("a LimitRange of the shared namespace may add the request")
        }
        _ => None,
    }
}

/// Whether a finding in a file repeats a finding at one of the fields that the file comes from.
fn is_repeated_in(artifact: &Artifact, found: &Diagnostic, other: &Diagnostic) -> bool {
    let mut origins = artifact.origins.iter();
    other.id == found.id && other.title == found.title && origins.any(|origin| is_below(other, origin))
}

/// Reads the files of one region at a time, with the global ones: a tree takes several times the memory of its text.
fn by_region(sources: &Arc<Vec<Source>>, read: &[&Artifact]) -> impl Iterator<Item = Vec<FileSet>> {
    let regions: BTreeSet<&str> = read.iter().filter_map(|artifact| artifact.region.as_deref()).collect();
    regions.into_iter().map(move |region| {
        let picks = |at: usize| read[at].region.as_deref().is_none_or(|own| own == region);
        vec![FileSet::read_part(Arc::clone(sources), picks)]
    })
}

/// Whether rules check this kind of file. Alert unit tests are excluded: they contain failures on purpose.
const fn is_checked_kind(kind: ArtifactKind) -> bool {
    matches!(
        kind,
        ArtifactKind::Kubernetes
            | ArtifactKind::PrometheusRules
            | ArtifactKind::Alertmanager
            | ArtifactKind::Patroni
            | ArtifactKind::Etcd
            | ArtifactKind::Haproxy
            | ArtifactKind::Pgbouncer
            | ArtifactKind::Pgbackrest
            | ArtifactKind::Redis
            | ArtifactKind::Route53Changes
            | ArtifactKind::Route53HealthCheck
    )
}

/// Whether a rule file is duplicated in its region's Kubernetes objects. With built-in templates, checking one copy is
/// enough.
fn is_copied(artifact: &Artifact, set: &ArtifactSet) -> bool {
    artifact.kind == ArtifactKind::PrometheusRules
        && artifact
            .region
            .as_ref()
            .is_some_and(|region| set.contains_key(&alerts::objects_path(region)))
}

/// A place in a rendered file.
struct RenderedLocation<'a> {
    artifact: &'a Artifact,
    line: usize,
    text: &'a str,
}

impl<'a> RenderedLocation<'a> {
    fn new(sources: &'a [Source], read: &[&'a Artifact], span: Span) -> Option<Self> {
        let source = sources.get(span.file as usize)?;
        let text = source
            .text
            .get(span.start as usize..span.end as usize)
            .unwrap_or_default();
        Some(Self {
            artifact: read.get(span.file as usize)?,
            line: source.position(span.start).line,
            text,
        })
    }
}

const fn span_of(place: &Place) -> Option<Span> {
    match place {
        Place::Span(span) => Some(*span),
        Place::Value(_) | Place::Key(_) => None,
    }
}

/// Finds the blueprint path behind a finding: a verbatim value, else a field that the rule reads below the file's
/// origin, else that origin.
fn find_cause(blueprint: &Blueprint, document: &Document, rule: &str, at: &RenderedLocation<'_>) -> Path {
    let origins = &at.artifact.origins;
    if let Some(path) = find_verbatim(document, origins, at.text.trim_matches(['"', '\''])) {
        return path;
    }
    let fields = find(rule).map_or(&[][..], |rule| rule.fields);
    let below = origins
        .iter()
        .find_map(|origin| fields.iter().find_map(|field| expand_wildcards(field, origin)));
    let named = below.or_else(|| origins.first().cloned()).unwrap_or_else(Path::root);
    // A region's files without an origin of their own are the region's.
    match (&at.artifact.region, named.steps().is_empty()) {
        (Some(region), true) if blueprint.region(region).is_some() => crate::path!["regions", region],
        _ => named,
    }
}

/// Finds `text` as a value below one of `origins`, or else in exactly one place. Skips numbers and short words, which
/// are ambiguous.
fn find_verbatim(document: &Document, origins: &[Path], text: &str) -> Option<Path> {
    const SHORTEST: usize = 5;
    if text.len() < SHORTEST || !text.bytes().any(|byte| byte.is_ascii_alphabetic()) {
        return None;
    }
    let mut found = Vec::new();
    collect_value_paths(&document.root, &Path::root(), text, &mut found);
    let near = found
        .iter()
        .position(|path| origins.iter().any(|origin| path.starts_with(origin)));
    match (near, found.len()) {
        (Some(near), _) => Some(found.swap_remove(near)),
        (None, 1) => found.pop(),
        (None, _) => None,
    }
}

fn collect_value_paths(node: &Node, path: &Path, text: &str, found: &mut Vec<Path>) {
    match &node.kind {
        NodeKind::Scalar(scalar) if &*scalar.text == text => found.push(path.clone()),
        NodeKind::Scalar(_) => {}
        NodeKind::List(items) => {
            items
                .iter()
                .enumerate()
                .for_each(|(index, item)| collect_value_paths(item, &path.index(index), text, found));
        }
        NodeKind::Map(entries) => {
            entries
                .iter()
                .for_each(|entry| collect_value_paths(&entry.value, &path.key(&entry.key), text, found));
        }
    }
}

/// `services.*.probes` below `services.api`: `services.api.probes`. None where the field lies elsewhere.
fn expand_wildcards(field: &str, origin: &Path) -> Option<Path> {
    let mut steps = origin.steps().iter();
    let mut path = Path::root();
    for part in field.split('.') {
        match steps.next() {
            Some(Step::Key(key)) if part == "*" || part == key => path = path.key(key),
            Some(_) => return None,
            None if part == "*" => return None,
            None => path = path.key(part),
        }
    }
    steps.next().is_none().then_some(path)
}

/// Whether one path contains the other, or they are in different sections: a finding on `backup` also shows in the
/// files of `postgres.main`.
fn has_same_subject(place: &Place, part: &Path) -> bool {
    match place {
        Place::Value(path) | Place::Key(path) => {
            path.starts_with(part) || part.starts_with(path) || path.steps().first() != part.steps().first()
        }
        Place::Span(_) => false,
    }
}

/// A finding in a rendered file, at the part of the blueprint that causes it.
fn relocate_finding(
    sources: &[Source],
    read: &[&Artifact],
    found: Diagnostic,
    cause: Path,
    at: &RenderedLocation<'_>,
) -> Diagnostic {
    let prefix = if found.primary.text.is_empty() {
        String::new()
    } else {
        format!("{}: ", found.primary.text)
    };
    let mut finding = Diagnostic {
        primary: Label {
            place: Place::Value(cause.clone()),
            text: format!("{prefix}found in the rendered file {}:{}", at.artifact.path, at.line),
        },
        related: Vec::new(),
        edit: None,
        ..found
    };
    let mut beside = Vec::new();
    for label in &found.related {
        let Some(other) = span_of(&label.place).and_then(|span| RenderedLocation::new(sources, read, span)) else {
            continue;
        };
        let text = format!("{} ({}:{})", label.text, other.artifact.path, other.line);
        match other.artifact.origins.first() {
            Some(origin) if *origin != cause => finding = finding.also(Place::Key(origin.clone()), text),
            _ => beside.push(text),
        }
    }
    let template = format!("`templates/{}` writes this file", at.artifact.template);
    let why = finding.why.take().into_iter().chain(beside).chain([template]);
    finding.because(why.collect::<Vec<_>>().join("; "))
}
