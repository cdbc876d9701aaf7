//! Files that name other files: kustomizations their resources, tests their rules.

use std::collections::{BTreeMap, BTreeSet};

use super::File;
use super::world::Found;
use crate::document::Node;
use crate::estate::objects::list_at;
use crate::render::ArtifactKind;
use crate::verify::Fault;

/// What names a file that is not there, or leaves one out.
pub fn verify_file_lists(files: &[File<'_>]) -> Vec<Found> {
    let text = |node: &Node| node.scalar().map_or_else(String::new, |scalar| scalar.text.to_string());
    let mut found = Vec::new();
    let paths: BTreeSet<&str> = files.iter().map(|file| file.artifact.path.as_str()).collect();
    let mut applied: BTreeMap<&str, bool> = files
        .iter()
        .filter(|file| file.artifact.kind == ArtifactKind::Kubernetes)
        .map(|file| (file.artifact.path.as_str(), false))
        .collect();
    for file in files {
        let directory = file.artifact.path.rsplit_once('/').map_or("", |(directory, _)| directory);
        let Some(document) = file.read.documents.first() else { continue };
        match file.artifact.kind {
            ArtifactKind::Kustomization => {
                let resources: Vec<&Node> = list_at(document, &["resources"]).collect();
                let names: Vec<String> = resources.iter().map(|resource| text(resource)).collect();
                if !names.is_sorted() || names.windows(2).any(|pair| pair[0] == pair[1]) {
                    found.push((
                        file.read.index,
                        Fault::at(document.span.start, "the resources are not sorted, or one appears twice"),
                    ));
                }
                for resource in resources {
                    let path = join(directory, &text(resource));
                    match applied.get_mut(path.as_str()) {
                        Some(seen) => *seen = true,
                        None if paths.contains(format!("{path}/kustomization.yaml").as_str()) => {}
                        None => found.push((
                            file.read.index,
                            Fault::at(resource.span.start, format!("there is no file {path}")),
                        )),
                    }
                }
            }
            ArtifactKind::PrometheusTests => {
                for rules in list_at(document, &["rule_files"]) {
                    let path = join(directory, &text(rules));
                    if !paths.contains(path.as_str()) {
                        found.push((
                            file.read.index,
                            Fault::at(rules.span.start, format!("there is no rule file {path}")),
                        ));
                    }
                }
            }
            _ => {}
        }
    }
    for file in files {
        if applied.get(file.artifact.path.as_str()) == Some(&false) {
            found.push((file.read.index, Fault::at(0, "no kustomization lists this file: it would never be applied")));
        }
    }
    found
}

/// A relative path, from a directory.
fn join(directory: &str, path: &str) -> String {
    let mut parts: Vec<&str> = if directory.is_empty() { Vec::new() } else { directory.split('/').collect() };
    for part in path.split('/') {
        match part {
            "." | "" => {}
            ".." => {
                parts.pop();
            }
            part => parts.push(part),
        }
    }
    parts.join("/")
}
