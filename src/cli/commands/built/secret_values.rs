//! Replaces the values of Secrets that a build has copied into other objects, so that no output can contain them.

use std::collections::BTreeSet;

use aho_corasick::AhoCorasick;
use serde_json::Value;

use crate::cli::Failure;
use crate::document::{Node, NodeKind, plain};
use crate::knowledge::placeholders::{has_placeholder, placeholder};
use crate::knowledge::secrets::search_for_values;
use crate::kubernetes::kinds::pod_field;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::secrets::MIN_SECRET_BYTES;
use crate::state::running::SourceObject;

/// The names and images of an object, which reports cannot do without.
fn public_texts(object: &Value) -> impl Iterator<Item = &str> {
    let containers = object.at(&pod_field(object.text("kind"), "containers")).items();
    let names = ["apiVersion", "kind", "metadata.name", "metadata.namespace"].map(|field| object.text(field));
    containers.iter().map(|container| container.text("image")).chain(names)
}

/// Secrets also hold user names such as `postgres`, and the addresses of Services.
fn is_public(value: &str, public: &BTreeSet<&str>) -> bool {
    let host = value
        .split_once(':')
        .filter(|(_, port)| port.parse::<u16>().is_ok())
        .map_or(value, |(host, _)| host);
    let service = host.trim_end_matches(".cluster.local").trim_end_matches(".svc");
    service.split('.').all(|label| public.contains(label)) || public.iter().any(|text| text.contains(value))
}

fn replace_in_text(text: &str, secrets: &AhoCorasick) -> String {
    let mut replaced = String::new();
    secrets.replace_all_with(text, &mut replaced, |found, value, replaced| {
        // The value `require` of an `sslmode` must not change a `required` anti-affinity.
        if value.chars().all(char::is_alphabetic) && text[found.end()..].starts_with(char::is_alphabetic) {
            replaced.push_str(value);
        } else {
            replaced.push_str(&placeholder("secret"));
        }
        true
    });
    replaced
}

/// Returns whether the tree had the value of a Secret.
fn replace_in_tree(tree: &mut Node, secrets: &AhoCorasick) -> bool {
    let mut has_secret = false;
    let mut open = vec![tree];
    while let Some(node) = open.pop() {
        match &mut node.kind {
            NodeKind::Scalar(scalar) if secrets.is_match(&*scalar.text) => {
                scalar.text = replace_in_text(&scalar.text, secrets).into();
                has_secret = true;
            }
            NodeKind::Scalar(_) => {}
            NodeKind::List(items) => open.extend(items),
            NodeKind::Map(entries) => open.extend(entries.iter_mut().map(|entry| &mut entry.value)),
        }
    }
    has_secret
}

pub(super) fn replace_secret_values(objects: &mut [SourceObject], values: &BTreeSet<String>) -> Result<(), Failure> {
    let public = BTreeSet::from_iter(objects.iter().flat_map(|object| public_texts(&object.value)));
    let hidden = values
        .iter()
        .map(|value| value.trim())
        .filter(|value| value.len() >= MIN_SECRET_BYTES && !has_placeholder(value) && !is_public(value, &public));
    let secrets = search_for_values(hidden);
    let secrets =
        secrets.ok_or_else(|| Failure::new("the Secrets are too large to mask").hint("name a smaller entry"))?;

    // The import reads a Secret itself to find dependencies, and never prints its values.
    for object in objects.iter_mut().filter(|object| object.value["kind"] != "Secret") {
        if let Some(tree) = &mut object.tree
            && replace_in_tree(tree, &secrets)
        {
            object.value = plain::json(tree);
        }
    }
    Ok(())
}
