//! Decides whether a new resource leaves everything else as it is.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use serde::Deserialize;

use super::resource::TerraformResource;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TypeWords {
    local: BTreeSet<String>,
    clouds: BTreeSet<String>,
    standalone: BTreeSet<String>,
    global: BTreeSet<String>,
    intrusive: BTreeSet<String>,
    targets: BTreeSet<String>,
}

static WORDS: LazyLock<TypeWords> =
    LazyLock::new(|| serde_yaml::from_str(include_str!("rules/creation.yaml")).expect("a test reads the words"));

fn last_word(name: &str) -> &str {
    name.rsplit('_').next().unwrap_or(name)
}

/// The name under which other resources refer to this one: `role/deploy`.
pub(super) fn reference_to(resource: &TerraformResource) -> Option<String> {
    let name = ["name", "function_name", "bucket"]
        .into_iter()
        .find_map(|key| resource.text(key))?;
    Some(format!("{}/{name}", last_word(&resource.kind)))
}

/// An attribute with which a resource of any type replaces or exposes data that exists.
pub(super) fn find_intrusion(resource: &TerraformResource) -> Option<&str> {
    let is_set = |name: &&str| {
        resource
            .attributes
            .get(*name)
            .is_some_and(|value| value.content() != false)
    };
    WORDS.intrusive.iter().map(String::as_str).find(is_set)
}

/// `created` has the references to the other resources of the same apply.
pub(super) fn changes_nothing_else(resource: &TerraformResource, created: &BTreeSet<String>) -> bool {
    let kind = resource.kind.as_str();
    let provider = kind.split('_').next().unwrap_or(kind);
    if !WORDS.clouds.contains(provider) || kind.split('_').any(|word| WORDS.global.contains(word)) {
        return WORDS.local.contains(provider);
    }
    let mut endings = kind.match_indices('_').map(|(at, _)| &kind[at + 1..]).chain([kind]);
    endings.any(|ending| WORDS.standalone.contains(ending)) || governs_only_new(resource, created)
}

/// A target whose name is not known yet is created by the same apply.
fn governs_only_new(resource: &TerraformResource, created: &BTreeSet<String>) -> bool {
    let mut has_target = false;
    for (path, value) in &resource.attributes {
        let is_target = WORDS.targets.contains(path);
        let may_be_target = matches!(last_word(path), "id" | "ids" | "arn" | "identifier") && !path.contains('.');
        if let Some(literal) = value
            .literal()
            .filter(|_| is_target || may_be_target && path != "policy_arn")
        {
            let noun = last_word(path.trim_end_matches("_name"));
            if !created.contains(&format!("{noun}/{}", literal.as_str().unwrap_or_default())) {
                return false;
            }
        }
        has_target |= is_target;
    }
    has_target
}
