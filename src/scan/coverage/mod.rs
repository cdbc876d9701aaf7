//! Finds the objects and files of a set that no rule judges.

pub(crate) mod kinds;

use std::collections::BTreeSet;
use std::path::Path;

use super::FileSet;
use super::kustomize::Kustomize;
use super::objects::{Object, all_objects, list_at, node_at, text_at};
use super::recognise::{expected_program, has_known_keys, strip_template_suffix};
use super::services::{core_services, service_selector};
use super::stores::read_stores;
use crate::diagnostics::Place;
use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::document::{Node, NodeKind, Source};
use crate::kubernetes::tree::ObjectTree;

/// The names under which Kustomize finds the Kustomization of a directory.
pub(crate) const KUSTOMIZATION_NAMES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// The lists of a Kustomization whose entries each change objects, inline or from a file.
const PATCH_LISTS: [&str; 7] = [
    "components",
    "generators",
    "patches",
    "patchesJson6902",
    "patchesStrategicMerge",
    "replacements",
    "transformers",
];

/// The other fields of a Kustomization that change something that rules read.
const PATCH_FIELDS: [&str; 7] = [
    "commonLabels",
    "images",
    "labels",
    "namePrefix",
    "nameSuffix",
    "replicas",
    "vars",
];

/// The gaps in the objects, the unrecognised files and the broken files of a set.
pub(crate) fn find_gaps(files: &FileSet) -> Vec<CoverageGap> {
    let kustomize = Kustomize::from_files(files);
    let mut gaps: Vec<CoverageGap> = all_objects(files)
        .flat_map(|object| object_gaps(object, &kustomize))
        .collect();
    gaps.extend(selector_gaps(files));
    // A syntax error may have cut the document short, and has its own gap.
    let untyped = files
        .untyped
        .iter()
        .filter(|span| !files.has_syntax_error_in(span.file));
    gaps.extend(untyped.map(|span| CoverageGap::new(GapReason::Untyped, *span, "")));
    // The gap of a Kustomization or chart stands for its patch files and values.
    let patches: BTreeSet<u32> = gaps.iter().filter_map(|gap| gap.patch_file).collect();
    gaps.retain(|gap| !patches.contains(&gap.span.file));
    let paths = files.sources.iter().map(|source| Path::new(&source.name));
    let charts: BTreeSet<&Path> = paths
        .filter(|path| path.ends_with("Chart.yaml"))
        .filter_map(Path::parent)
        .collect();
    let listed: BTreeSet<u32> = gaps.iter().map(|gap| gap.span.file).chain(patches).collect();
    for index in files.unknown.iter().filter(|index| !listed.contains(index)) {
        let source = &files.sources[*index as usize];
        let is_in_chart = || Path::new(&source.name).ancestors().any(|above| charts.contains(above));
        gaps.extend(file_gap(source, *index).filter(|gap| gap.reason != GapReason::Unsupported || !is_in_chart()));
    }
    gaps.extend(files.terraform().gaps());
    for problem in files.problems.iter().filter(|problem| problem.id == "BP001") {
        if let Place::Span(span) = problem.primary.place {
            gaps.push(CoverageGap::new(
                GapReason::Unreadable,
                span,
                "from the syntax error on",
            ));
        }
    }
    gaps
}

fn object_gaps<'a>(object: Object<'a>, kustomize: &Kustomize<'a>) -> Vec<CoverageGap> {
    let node = object.node;
    let kind = object.kind();
    let group = text_at(node, &["apiVersion"])
        .and_then(|api| api.split_once('/'))
        .map_or("", |(group, _)| group);
    let gap = |reason, subject: &str| vec![CoverageGap::new(reason, node.get("kind").unwrap_or(node).span, subject)];
    match (group, kind) {
        _ if kind.is_empty() || node.text("apiVersion").is_empty() => gap(GapReason::Untyped, ""),
        ("hagen.dev", _) => gap(GapReason::Blueprint, ""),
        ("kustomize.config.k8s.io", _) | ("", "Kustomization") => kustomization_gaps(object, kustomize),
        ("kustomize.toolkit.fluxcd.io", _) => {
            let keys = PATCH_LISTS.into_iter().chain(PATCH_FIELDS).chain(["postBuild"]);
            keys.filter_map(|key| field_gap(GapReason::SyncPatch, node.get("spec")?, key))
                .collect()
        }
        ("argoproj.io", "Application" | "ApplicationSet") => application_gaps(object),
        (_, "HelmRelease") | ("helm.cattle.io", "HelmChart") => gap(GapReason::Release, object.name()),
        _ => match kinds::kind_gap(group, kind) {
            Some(reason) => gap(reason, format!("{kind}.{group}").trim_end_matches('.')),
            None => Vec::new(),
        },
    }
}

/// The rules pass over a selector if the files show no pods that it could mean. An omitted namespace may be any.
fn selector_gaps(files: &FileSet) -> Vec<CoverageGap> {
    const NAMESPACE: [&str; 2] = ["metadata", "namespace"];
    let stores = read_stores(files).into_iter().filter_map(|store| store.object);
    let workloads = all_objects(files)
        .filter(|object| object.template().is_some())
        .chain(stores);
    let known: BTreeSet<Option<&str>> = workloads.map(|object| text_at(object.node, &NAMESPACE)).collect();
    let has_pods = |service: &Object<'_>| match text_at(service.node, &NAMESPACE) {
        None => !known.is_empty(),
        namespace => known.contains(&namespace) || known.contains(&None),
    };
    let gap = |own: Object<'_>| {
        Some(CoverageGap::new(
            GapReason::Selector,
            service_selector(own)?.span,
            own.name(),
        ))
    };
    core_services(files)
        .filter(|service| !has_pods(service))
        .filter_map(gap)
        .collect()
}

/// A gap at a field, unless that is absent or empty.
fn field_gap(reason: GapReason, holder: &Node, key: &str) -> Option<CoverageGap> {
    let entry = holder.entry(key)?;
    let is_empty = match &entry.value.kind {
        NodeKind::List(items) => items.is_empty(),
        NodeKind::Map(entries) => entries.is_empty(),
        NodeKind::Scalar(_) => entry.value.is_null(),
    };
    (!is_empty).then(|| CoverageGap::new(reason, entry.key_span, format!("`{key}`")))
}

fn kustomization_gaps<'a>(object: Object<'a>, kustomize: &Kustomize<'a>) -> Vec<CoverageGap> {
    let node = object.node;
    let mut gaps: Vec<_> = PATCH_FIELDS
        .iter()
        .filter_map(|key| field_gap(GapReason::Patch, node, key))
        .collect();
    for key in PATCH_LISTS {
        gaps.extend(list_at(node, &[key]).map(|entry| CoverageGap {
            patch_file: entry_path(entry).and_then(|path| kustomize.resolve_file(object, path)),
            ..CoverageGap::new(GapReason::Patch, entry.span, format!("`{key}`"))
        }));
    }
    for chart in list_at(node, &["helmCharts"]).chain(list_at(node, &["helmChartInflationGenerator"])) {
        gaps.push(CoverageGap::new(
            GapReason::Release,
            chart.span,
            text_at(chart, &["name"]).unwrap_or_default(),
        ));
    }
    for entry in list_at(node, &["resources"]).chain(list_at(node, &["bases"])) {
        let Some(path) = entry_path(entry) else { continue };
        let is_read = |path: &str| kustomize.resolve_file(object, path).is_some();
        if !is_read(path)
            && !KUSTOMIZATION_NAMES
                .iter()
                .any(|name| is_read(&format!("{path}/{name}")))
        {
            // An address may hold a token.
            let is_remote = path.contains([':', '?', '@']) || path.starts_with("github.com/");
            let subject = if is_remote {
                "remote".to_owned()
            } else {
                format!("`{path}` is not among the files")
            };
            gaps.push(CoverageGap::new(GapReason::Base, entry.span, subject));
        }
    }
    gaps
}

fn entry_path(entry: &Node) -> Option<&str> {
    text_at(entry, &["path"])
        .or_else(|| text_at(entry, &[]))
        .filter(|path| !path.contains('\n'))
}

/// The files and directories that a Kustomization names, as written.
pub(crate) fn listed_paths(kustomization: &Node) -> impl Iterator<Item = &str> {
    let lists = ["resources", "bases"].into_iter().chain(PATCH_LISTS);
    let generated = list_at(kustomization, &["configMapGenerator"]).flat_map(|map| list_at(map, &["files"]));
    let generated = generated.filter_map(|file| entry_path(file)?.rsplit('=').next());
    lists
        .flat_map(move |key| list_at(kustomization, &[key]))
        .filter_map(entry_path)
        .chain(generated)
}

/// A source that only names a directory has no gap: those files speak for themselves.
fn application_gaps(object: Object<'_>) -> Vec<CoverageGap> {
    let spec = node_at(object.node, &["spec", "template", "spec"]).or_else(|| object.node.get("spec"));
    let sources = spec
        .into_iter()
        .flat_map(|spec| spec.get("source").into_iter().chain(list_at(spec, &["sources"])));
    let gap = |source: &Node| match source.entry("chart").or_else(|| source.entry("helm")) {
        Some(entry) => Some(CoverageGap::new(GapReason::Release, entry.key_span, object.name())),
        None => ["kustomize", "plugin"]
            .iter()
            .find_map(|key| field_gap(GapReason::SyncPatch, source, key)),
    };
    sources.filter_map(gap).collect()
}

/// Whether a name says that a program reads its settings from the file.
pub(crate) fn is_configuration_name(name: &str) -> bool {
    name.rsplit_once('.')
        .is_some_and(|(_, end)| ["yaml", "yml", "json", "conf", "cfg", "ini"].contains(&end))
}

/// The gap of a file that no reader took. Prose and source code have none.
fn file_gap(source: &Source, index: u32) -> Option<CoverageGap> {
    let name = source.name.as_str();
    let text = source.text.as_str();
    let ends = |ends: &[&str]| ends.iter().any(|end| name.ends_with(end));
    let has_line = |start: &str| text.lines().any(|line| line.starts_with(start));
    let is_piped = name == "-";
    let reason = if text
        .lines()
        .map(str::trim)
        .all(|line| matches!(line, "" | "---") || line.starts_with('#'))
    {
        return None;
    } else if ends(&[".tf", ".tf.json", ".tofu", "terragrunt.hcl"]) || is_piped && has_line("resource \"") {
        GapReason::Terraform
    } else if (is_piped || ends(&[".yaml", ".yml", ".gotmpl"])) && has_line("releases:") && text.contains(" chart:") {
        return Some(CoverageGap::whole_file(GapReason::Release, index, "helmfile"));
    } else if let Some(program) = expected_program(source) {
        let subject = format!("it contains no {program} configuration");
        return Some(CoverageGap::whole_file(GapReason::Unsupported, index, subject));
    } else if ends(&[".jsonnet", ".cue"]) || strip_template_suffix(name).is_some() && has_known_keys(text) {
        GapReason::Template
    } else if is_piped || is_configuration_name(strip_template_suffix(name).unwrap_or(name)) {
        GapReason::Unsupported
    } else {
        return None;
    };
    Some(CoverageGap::whole_file(reason, index, ""))
}
