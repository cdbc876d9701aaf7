//! Builds a Kustomization with the program that people apply it with.

use std::path::Path;
use std::process::{Command, Stdio};

use super::{SourceError, read_regular_file};
use crate::document::{Source, plain, text, yaml};

/// Whether a directory has a Kustomization that does more than list the files beside it.
pub(super) fn changes_files(directory: &Path) -> bool {
    let names = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
    let Some(bytes) = names
        .iter()
        .find_map(|name| read_regular_file(&directory.join(name)).ok())
    else {
        return false;
    };
    let Ok(text) = text::decode(bytes) else { return false };
    let (documents, _) = yaml::parse_foreign(&Source::new(String::new(), text), 0);
    let Some(serde_json::Value::Object(fields)) = documents.first().map(plain::json) else {
        return false;
    };
    let is_beside = |name: &serde_json::Value| {
        name.as_str()
            .map(|name| name.trim_start_matches("./"))
            .is_some_and(|name| !name.contains('/') && directory.join(name).is_file())
    };
    fields.iter().any(|(key, value)| match key.as_str() {
        "apiVersion" | "kind" | "metadata" => false,
        "resources" => !value.as_array().into_iter().flatten().all(is_beside),
        _ => true,
    })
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
