//! Sets the levels of syntax errors and duplicate keys in hand-written files.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::kustomize::Kustomize;
use super::recognise::has_known_keys;
use super::{FileSet, Kind};
use crate::diagnostics::{Diagnostic, Level, Place, SyntaxKind};

/// Leaves each problem an error, unless it loses nothing or the file's reader may accept it.
pub(super) fn adjust_levels(files: &FileSet, problems: &mut [Diagnostic]) {
    if problems.is_empty() {
        return;
    }
    let files_with = |id: &str| -> BTreeSet<u32> {
        let places = problems
            .iter()
            .filter(|problem| problem.id == id)
            .map(|problem| &problem.primary.place);
        places
            .filter_map(|place| {
                if let Place::Span(span) = place {
                    Some(span.file)
                } else {
                    None
                }
            })
            .collect()
    };
    let lists: BTreeSet<u32> = files.objects("Kustomization").map(|list| list.span.file).collect();
    files.shared.malformed.get_or_init(|| files_with("BP001"));
    files
        .shared
        .ambiguous_lists
        .get_or_init(|| &files_with("BP002") & &lists);
    let resources = kustomize_resources(files);
    // Prometheus and Alertmanager reject every duplicate key, as Kustomize does in a resource.
    let strict = files
        .of(Kind::PrometheusRules)
        .chain(files.of(Kind::Alertmanager))
        .map(|tree| tree.span.file);
    let strict: BTreeSet<u32> = strict.collect();
    let mut doubts = BTreeMap::new();
    for problem in problems.iter_mut().filter(|problem| problem.level == Level::Error) {
        let Place::Span(span) = problem.primary.place else {
            continue;
        };
        let Some(source) = files.sources.get(span.file as usize) else {
            continue;
        };
        let doubt = *doubts
            .entry(span.file)
            .or_insert_with(|| reader_doubt(files, span.file, &source.text));
        let reason = match problem.syntax.as_ref() {
            Some(SyntaxKind::Malformed(fault)) if libyaml_accepts(&source.text) => {
                problem.title = format!("this document and the rest of the file are not checked: {fault}");
                Some("libyaml accepts the file")
            }
            Some(SyntaxKind::DuplicateKey { .. }) if resources.contains(&span.file) => {
                problem.why = Some("Kustomize refuses a file with a duplicate key, so the whole build fails".into());
                None
            }
            Some(SyntaxKind::DuplicateKey { same_value: true }) if !strict.contains(&span.file) => {
                Some("both values are equal; a strict reader still rejects the file")
            }
            _ => doubt,
        };
        if let Some(reason) = reason {
            problem.level = Level::Warning;
            problem.why = Some(format!("lowered to warning because {reason}"));
        }
    }
}

/// The reason why the program that reads a file may not take it as plain YAML.
fn reader_doubt(files: &FileSet, file: u32, text: &str) -> Option<&'static str> {
    if text.lines().any(|line| line.trim_start().starts_with("#@ if")) {
        return Some("the file is a ytt template, whose branches may exclude each other");
    }
    (files.unknown.binary_search(&file).is_ok() && !has_known_keys(text))
        .then_some("the file is of no kind that hagen checks, and its reader may differ")
}

/// The manifests that Kustomizations list. Kustomize accepts a duplicate key in its own file and in a patch.
fn kustomize_resources(files: &FileSet) -> BTreeSet<u32> {
    let kustomize = Kustomize::from_files(files);
    let mut lenient = kustomize.all_patch_files();
    lenient.extend(
        files
            .objects("Kustomization")
            .map(|list| list.span.file)
            .chain(files.unknown.iter().copied()),
    );
    kustomize
        .root_builds()
        .into_iter()
        .flatten()
        .filter(|file| !lenient.contains(file))
        .collect()
}

/// Whether libyaml reads every document. The YAML reader of kubectl is a port of it.
fn libyaml_accepts(text: &str) -> bool {
    serde_yaml::Deserializer::from_str(text).all(|document| IgnoredAny::deserialize(document).is_ok())
}
