//! Writes the epoch into the Namespace and every object in it.
//!
//! It edits the rendered text, so that objects from replaced templates carry the epoch too. It touches no pod template.

use super::jobs::fitted;
use super::{Artifact, ArtifactKind};
use crate::blueprint::Blueprint;
use crate::blueprint::names::EPOCH;

/// Annotates the objects of a file. A system of one region needs that only after a recovery.
pub(super) fn stamp(blueprint: &Blueprint, artifact: &mut Artifact) {
    let epoch = blueprint.spec.metadata.epoch;
    if artifact.kind == ArtifactKind::Kubernetes && (epoch > 0 || blueprint.regions.len() > 1) {
        artifact.text = stamped(&artifact.text, &format!("{EPOCH}: '{epoch}'"));
    }
}

fn stamped(text: &str, entry: &str) -> String {
    let mut out = String::with_capacity(text.len() + text.len() / 8);
    let mut lines = text.split_inclusive('\n').peekable();
    let mut is_namespace = false;
    while let Some(line) = lines.next() {
        if let Some(kind) = line.strip_prefix("kind:") {
            is_namespace = kind.trim() == "Namespace";
        }
        let start = out.len();
        out.push_str(line);
        if line.starts_with("metadata:") {
            while let Some(inner) = lines.next_if(|line| line.starts_with([' ', '#', '\r', '\n'])) {
                out.push_str(inner);
            }
            let metadata = &out[start..];
            let wanted = is_namespace || metadata.contains(" namespace:") || metadata.contains("{namespace:");
            if let Some((at, addition)) = wanted.then(|| insertion(metadata, entry)).flatten() {
                out.insert_str(start + at, &addition);
            }
        }
    }
    fitted(&out)
}

/// Where the entry goes in the text of `metadata`, and how it is written there.
fn insertion(metadata: &str, entry: &str) -> Option<(usize, String)> {
    const KEY: &str = "annotations:";
    let opened = |at: usize| {
        let inside = metadata[at..].trim_start().strip_prefix('{')?;
        Some((metadata.len() - inside.len(), if inside.starts_with('}') { "" } else { ", " }))
    };
    let in_braces = |at: usize| opened(at + KEY.len()).map(|(at, comma)| (at, format!("{entry}{comma}")));
    if let Some((at, comma)) = opened("metadata:".len()) {
        return metadata.find(KEY).map_or_else(|| Some((at, format!("{KEY} {{{entry}}}{comma}"))), in_braces);
    }
    let margin = next_margin(metadata)?;
    let Some(at) = metadata.find(&format!("\n{margin}{KEY}")).map(|at| at + 1 + margin.len()) else {
        let last = metadata.rfind("\n ")? + 1;
        return Some((last + metadata[last..].find('\n')? + 1, format!("{margin}{KEY}\n{margin}  {entry}\n")));
    };
    let inner = next_margin(&metadata[at..]).filter(|inner| inner.len() > margin.len());
    let inner = inner.map_or_else(|| format!("{margin}  "), str::to_owned);
    in_braces(at).or_else(|| Some((at + metadata[at..].find('\n')? + 1, format!("{inner}{entry}\n"))))
}

/// The indentation of the first line with content below the first line.
fn next_margin(text: &str) -> Option<&str> {
    let line = text.lines().skip(1).find(|line| !line.trim().is_empty() && !line.trim_start().starts_with('#'))?;
    Some(&line[..line.len() - line.trim_start().len()])
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    #[test]
    fn metadata_in_any_style_gets_the_entry_and_nothing_else_changes() {
        for metadata in [
            "\n  namespace: a\n# why",
            "\n    annotations:\n        b: c\n    namespace: a",
            "\n  annotations:\n  namespace: a",
            "\n  namespace: a\n  annotations: {}",
            " {namespace: a}",
            " {namespace: a, annotations: {b: c}}",
        ] {
            let text = format!("kind: Job\nmetadata:{metadata}\nspec:\n  metadata:\n    namespace: a\n");
            let mut wanted: Value = serde_yaml::from_str(&text).unwrap();
            wanted["metadata"]["annotations"]["e"] = "1".into();
            assert_eq!(serde_yaml::from_str::<Value>(&super::stamped(&text, "e: '1'")).unwrap(), wanted);
        }
    }
}
