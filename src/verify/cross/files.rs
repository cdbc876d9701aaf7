//! Files that name other files: kustomizations their resources, tests their rules.

use std::collections::{BTreeMap, BTreeSet};

use super::world::FileFault;
use crate::document::Node;
use crate::render::{Artifact, ArtifactKind};
use crate::scan::File;
use crate::scan::objects::list_at;
use crate::verify::Fault;

/// Reports references to missing files, and manifests that no kustomization lists. Each list's index is its position in
/// `artifacts`.
pub(crate) fn verify_file_lists(artifacts: &[&Artifact], lists: &[File]) -> Vec<FileFault> {
    let text = |node: &Node| node.scalar().map_or_else(String::new, |scalar| scalar.text.to_string());
    let mut found = Vec::new();
    let paths: BTreeSet<&str> = artifacts.iter().map(|artifact| artifact.path.as_str()).collect();
    let mut applied: BTreeMap<&str, bool> = artifacts
        .iter()
        .filter(|artifact| artifact.kind == ArtifactKind::Kubernetes)
        .map(|artifact| (artifact.path.as_str(), false))
        .collect();
    for file in lists {
        let artifact = artifacts[file.index as usize];
        let directory = artifact.path.rsplit_once('/').map_or("", |(directory, _)| directory);
        let Some(document) = file.documents.first() else {
            continue;
        };
        match artifact.kind {
            ArtifactKind::Kustomization => {
                let resources: Vec<&Node> = list_at(document, &["resources"]).collect();
                let names: Vec<String> = resources.iter().map(|resource| text(resource)).collect();
                if !names.is_sorted() || names.windows(2).any(|pair| pair[0] == pair[1]) {
                    found.push((
                        file.index,
                        Fault::at(
                            document.span.start,
                            "the resources are not sorted, or one appears twice",
                        ),
                    ));
                }
                for resource in resources {
                    let path = resolve_path(directory, &text(resource));
                    match applied.get_mut(path.as_str()) {
                        Some(seen) => *seen = true,
                        None if paths.contains(format!("{path}/kustomization.yaml").as_str()) => {}
                        None => found.push((
                            file.index,
                            Fault::at(resource.span.start, format!("there is no file {path}")),
                        )),
                    }
                }
            }
            ArtifactKind::PrometheusTests => {
                for rules in list_at(document, &["rule_files"]) {
                    let path = resolve_path(directory, &text(rules));
                    if !paths.contains(path.as_str()) {
                        found.push((
                            file.index,
                            Fault::at(rules.span.start, format!("there is no rule file {path}")),
                        ));
                    }
                }
            }
            _ => {}
        }
    }
    for (artifact, index) in artifacts.iter().zip(0..) {
        if applied.get(artifact.path.as_str()) == Some(&false) {
            found.push((
                index,
                Fault::at(0, "no kustomization lists this file: it would never be applied"),
            ));
        }
    }
    found
}

/// A relative path, from a directory.
fn resolve_path(directory: &str, path: &str) -> String {
    let mut parts: Vec<&str> = if directory.is_empty() {
        Vec::new()
    } else {
        directory.split('/').collect()
    };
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
