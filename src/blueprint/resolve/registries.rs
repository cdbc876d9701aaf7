//! Finds entries of `regions.*.registries` that have no effect.

use std::collections::BTreeSet;

use crate::blueprint::Blueprint;
use crate::blueprint::images::{registry_host, strip_registry};
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

/// A misspelled key would leave the region on the registry that it is meant to avoid.
pub(super) fn find_unused_registries(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    for (region, own) in blueprint.spec.written_regions() {
        for from in own.registries.keys().map(|from| from.as_str()) {
            if blueprint
                .all_images()
                .any(|(image, _)| strip_registry(image, from).is_some())
            {
                continue;
            }
            let hosts: BTreeSet<&str> = blueprint.all_images().map(|(image, _)| registry_host(image)).collect();
            let hosts: Vec<String> = hosts.iter().take(3).map(|host| format!("`{host}`")).collect();
            let fix = if hosts.is_empty() {
                "remove it; the blueprint has no image".to_owned()
            } else {
                format!(
                    "set the key to a registry that the images come from, such as {}",
                    hosts.join(" or ")
                )
            };
            let place = Place::Key(path!["regions", region, "registries", from]);
            problems.push(Diagnostic::warning("BP580", place, format!("no image comes from `{from}`")).fix(fix));
        }
    }
    problems
}
