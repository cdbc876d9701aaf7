//! Detects mixed-up inputs: the files of other programs in the place of a blueprint.

use std::path::PathBuf;

use crate::blueprint::load::{Decoded, Loaded};
use crate::blueprint::schema::SCHEMA;
use crate::cli::args::Check;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Document, Node, NodeKind, Source, Span, yaml};
use crate::knowledge::shell::{shell_path, shell_paths};

/// Points to `--files` if no input is a blueprint.
pub(super) fn reject_non_blueprint(args: &Check, inputs: &[Decoded]) -> Option<Loaded> {
    let path = match args.blueprint.as_slice() {
        [path] if path.as_os_str() != "-" => shell_path(&path.to_string_lossy()),
        _ => "PATH".to_owned(),
    };
    reject_foreign(
        inputs,
        format!("to check hand-written files, run `hagen check --files {path}`"),
    )
}

/// If no input is a blueprint, returns one error instead of one for each missing field.
fn reject_foreign(inputs: &[Decoded], fix: String) -> Option<Loaded> {
    let sources = inputs
        .iter()
        .map(|decoded| Source::new(decoded.input.name.clone(), decoded.input.text.clone()));
    let sources: Vec<Source> = sources.collect();
    let places = inputs.iter().zip(&sources).enumerate().map(|(at, (decoded, source))| {
        if decoded.fault.is_some() {
            None
        } else {
            foreign_span(source, at as u32)
        }
    });
    let place = *places.collect::<Option<Vec<Span>>>()?.first()?;
    let problem = Diagnostic::error("BP017", Place::Span(place), "this is not a blueprint").fix(fix);
    let root = Node {
        span: Span::default(),
        kind: NodeKind::Map(Vec::new()),
    };
    let document = Document { sources, root };
    Some(Loaded {
        assumed: Vec::new(),
        draft: crate::blueprint::load::DraftChanges::default(),
        environment: None,
        document,
        blueprint: None,
        problems: vec![problem],
    })
}

/// Points to `--from` if the inputs are objects of Kubernetes or a state of Terraform.
pub(super) fn reject_sources(named: &[PathBuf], inputs: &[Decoded]) -> Option<Loaded> {
    let has = |word: &str| inputs.iter().any(|decoded| decoded.input.text.contains(word));
    if has("hagen.dev/v1") || !(has("apiVersion") || has("terraform_version")) {
        return None;
    }
    let names = crate::report::one_line(&shell_paths(named.iter().map(|it| it.to_string_lossy())));
    reject_foreign(
        inputs,
        format!("to read manifests, a dump or Terraform's state, use `--from {names}`"),
    )
}

/// The span that shows a file is for another program; `None` if it may be an invalid blueprint.
fn foreign_span(source: &Source, file: u32) -> Option<Span> {
    let yaml::ParsedYaml { documents, .. } = yaml::parse_foreign(source, file);
    if documents.is_empty()
        || documents
            .iter()
            .any(|document| may_be_blueprint(document) && !is_chart_values(source, document))
    {
        return None;
    }
    let first = documents.first()?;
    let start = first
        .map()
        .and_then(|entries| entries.first())
        .map_or(first.span, |entry| entry.key_span);
    Some(first.get("apiVersion").map_or(start, |version| version.span))
}

/// Whether a document holds the values of a Helm chart, whose sections may be named like those of a blueprint.
fn is_chart_values(source: &Source, document: &Node) -> bool {
    let name = source.name.rsplit(['/', '\\']).next().unwrap_or_default();
    let is_switched = |key| {
        document
            .get(key)
            .is_some_and(|section| string_field(section, "enabled").is_some())
    };
    ["apiVersion", "kind"].iter().all(|key| document.get(key).is_none())
        && (name.split(['.', '-', '_']).any(|word| word == "values")
            || ["global", "image", "replicaCount"]
                .iter()
                .any(|key| document.get(key).is_some())
            || ["postgres", "redis"].into_iter().any(is_switched))
}

/// Whether a document declares itself a blueprint, or at least half of its keys are blueprint sections.
fn may_be_blueprint(document: &Node) -> bool {
    let Some(entries) = document.map() else { return true };
    if string_field(document, "apiVersion").is_some_and(|version| version.starts_with("hagen"))
        || matches!(string_field(document, "kind"), Some("Blueprint" | "Overlay"))
    {
        return true;
    }
    // Objects of Kubernetes have these as well.
    let distinctive = entries
        .iter()
        .filter(|entry| !matches!(&*entry.key, "apiVersion" | "kind" | "metadata"));
    let (known, others): (Vec<_>, Vec<_>) =
        distinctive.partition(|entry| SCHEMA["properties"].get(&*entry.key).is_some());
    if known.is_empty() && others.is_empty() {
        document.get("apiVersion").is_none()
    } else {
        known.len() >= others.len()
    }
}

fn string_field<'a>(document: &'a Node, key: &str) -> Option<&'a str> {
    document.get(key).and_then(Node::scalar).map(|scalar| &*scalar.text)
}
