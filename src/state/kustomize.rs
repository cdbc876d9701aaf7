//! Builds a Kustomization with the program that people apply it with.

use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;

use super::{SourceError, read_regular_file};
use crate::document::{Source, plain, text, yaml};
use crate::kubernetes::tree::ObjectTree;

/// The fields of a directory's Kustomization. The fields of a link or an unreadable file are null.
fn read_kustomization(directory: &Path) -> Option<Value> {
    let files = ["kustomization.yaml", "kustomization.yml", "Kustomization"].map(|name| directory.join(name));
    let file = files.iter().find(|file| file.is_file())?;
    let text = read_regular_file(file).ok().and_then(|bytes| text::decode(&bytes).ok());
    let text = text.unwrap_or_default();
    let yaml::ParsedYaml { documents, .. } = yaml::parse_foreign(&Source::new(String::new(), text), 0);
    Some(documents.first().map(plain::json).unwrap_or_default())
}

/// Whether a Kustomization takes its resources as they are.
fn only_lists(fields: &Value) -> bool {
    let is_neutral = |(key, _)| ["apiVersion", "kind", "metadata", "resources"].contains(&key);
    fields.is_object() && fields.entries().all(is_neutral)
}

/// Whether a directory has a Kustomization that does more than list the files beside it.
pub(crate) fn changes_files(directory: &Path) -> bool {
    let Some(fields @ Value::Object(_)) = read_kustomization(directory) else {
        return false;
    };
    let is_beside = |name: &Value| {
        name.as_str()
            .map(|name| name.trim_start_matches("./"))
            .is_some_and(|name| !name.contains('/') && directory.join(name).is_file())
    };
    !only_lists(&fields) || !fields["resources"].items().iter().all(is_beside)
}

/// The objects that the Kustomization makes.
pub(super) fn build_kustomization(source: &str, directory: &Path) -> Result<Vec<u8>, SourceError> {
    let hint = "check that `kubectl kustomize DIRECTORY` works, or name a file with its output";
    // With this beginning, no name is taken for an option.
    let directory = Path::new(".").join(directory);
    let run = |program: &str, verb: &str| {
        Command::new(program)
            .arg(verb)
            .arg(&directory)
            .stdin(Stdio::null())
            .output()
    };
    let output = run("kubectl", "kustomize").or_else(|_| run("kustomize", "build"));
    let output = output.map_err(|_| {
        SourceError::new(
            source,
            "it is a Kustomization, and neither kubectl nor kustomize is in PATH",
            hint,
        )
    })?;
    if output.status.success() {
        Ok(output.stdout)
    } else {
        Err(SourceError::new(
            source,
            String::from_utf8_lossy(&output.stderr).trim(),
            hint,
        ))
    }
}
