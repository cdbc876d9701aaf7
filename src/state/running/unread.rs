//! The parts of a system that were not read, with the little that is known about each. One of them may be a backup.

use std::path::Path;

use serde_json::Value;

use crate::kubernetes::deployers::{DeployerType, is_k3s_chart};
use crate::kubernetes::tree::ObjectTree;
use crate::state::recognise;

/// Larger files hold definitions of kinds or dashboards.
const MAX_SEARCHED_BYTES: u64 = 256 * 1024;
/// The limit of files and directories below one path.
const MAX_SEARCHED_ENTRIES: usize = 20_000;

/// A deployer that was not built, or a file that was skipped or is broken.
#[derive(Clone, Default)]
pub(crate) struct UnreadPart {
    /// Reports show the kind and the name, as in "HelmRelease velero".
    pub kind: String,
    pub name: String,
    /// The namespace of its objects. Without one, they may lie in any namespace.
    pub namespace: Option<String>,
    /// The names of its charts, or its paths.
    pub sources: Vec<String>,
    /// Its values, patches and variables, or the text of a file. They are searched, and never printed.
    pub contents: Vec<Value>,
    /// The file and the line.
    pub position: Option<(String, usize)>,
}

impl UnreadPart {
    /// `None` if the object is no deployer. Health checks and `dependsOn` are left out, because they deploy nothing.
    pub(crate) fn from_deployer(object: &Value) -> Option<Self> {
        let own_namespace = object.text("metadata.namespace");
        let (spec, default_namespace) = match DeployerType::of(object) {
            Some(DeployerType::HelmRelease) => (&object["spec"], own_namespace),
            Some(DeployerType::Kustomization | DeployerType::Application | DeployerType::ResourceSet) => {
                (&object["spec"], "")
            }
            Some(DeployerType::ApplicationSet) => (object.at("spec.template.spec"), ""),
            None if is_k3s_chart(object) => (&object["spec"], own_namespace),
            None => return None,
        };
        let namespaces = [
            spec.text("targetNamespace"),
            spec.text("destination.namespace"),
            default_namespace,
        ];
        let namespace = namespaces.into_iter().find(|name| !name.is_empty());
        let mut part = Self {
            kind: object.text("kind").to_owned(),
            name: object.text("metadata.name").to_owned(),
            namespace: namespace.filter(|name| !name.contains('{')).map(str::to_owned),
            ..Self::default()
        };

        for source in [spec, &spec["source"]].into_iter().chain(spec["sources"].items()) {
            for field in ["chart", "chart.spec.chart", "chartRef.name", "path"] {
                part.sources.extend(source.at(field).as_str().map(str::to_owned));
            }
            for field in [
                "values",
                "valuesContent",
                "postBuild",
                "patches",
                "components",
                "resources",
                "resourcesTemplate",
                "helm",
                "kustomize",
            ] {
                part.contents.extend(source.get(field).cloned());
            }
        }
        Some(part)
    }

    /// One part for a file, or for each YAML and JSON file below a directory. Links are not followed.
    pub(crate) fn from_files(root: &Path) -> Vec<Self> {
        let mut parts = Vec::new();
        let mut open = vec![root.to_owned()];
        for _ in 0..MAX_SEARCHED_ENTRIES {
            let Some(path) = open.pop() else { break };
            let Ok(metadata) = path.symlink_metadata() else {
                continue;
            };
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if name.starts_with('.') {
                continue;
            }

            if metadata.is_dir() {
                let entries = std::fs::read_dir(&path).into_iter().flatten().flatten();
                let mut children = Vec::from_iter(entries.map(|entry| entry.path()));
                children.sort();
                open.extend(children.into_iter().rev());
            } else if metadata.is_file() && metadata.len() <= MAX_SEARCHED_BYTES && recognise::is_data(&name) {
                // The directories above the root say nothing about the file, whatever they are called.
                let relative = path.strip_prefix(root.parent().unwrap_or(root)).unwrap_or(&path);
                let bytes = std::fs::read(&path).unwrap_or_default();
                parts.push(Self {
                    kind: "file".to_owned(),
                    name: relative.display().to_string(),
                    contents: vec![String::from_utf8_lossy(&bytes).into()],
                    position: Some((path.display().to_string(), 1)),
                    ..Self::default()
                });
            }
        }
        parts
    }
}
