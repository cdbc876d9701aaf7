//! hagen cannot tell whether a source survives the loss of a region.
//!
//! # What it finds
//! The region of an entry of `sources` or of its replica or backup is not set, and none of its other locations is certain to
//! survive.
//!
//! # Why it matters
//! A repository or a secret store may run in the very region that it must help to rebuild.
//!
//! # Example
//! ```yaml
//! sources:
//!   application: {holds: code, at: git.example.com/shop}
//! ```
//!
//! # Fix
//! Set its `region`, or `region: global` if it depends on none of your regions.
//!
//! # Source
//! R-RB-21.

use super::locations::must_survive;
use crate::blueprint::storage::{self, GLOBAL};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK174",
    name: "source-in-an-unknown-place",
    group: Group::Backup,
    level: Level::Info,
    security: false,
    fields: &["sources.*.region", "backup.*.region"],
    check: Check::Blueprint(find_sources_without_region),
};

fn find_sources_without_region(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for (name, source) in blueprint.spec.sources.iter().filter(|_| must_survive(blueprint, None)) {
        let places = storage::source_locations(&blueprint.spec, name.as_str(), source);
        let Some(unknown) = places.iter().find(|place| place.region.is_none()) else {
            continue;
        };
        if blueprint
            .regions
            .iter()
            .all(|lost| places.iter().any(|place| place.region.is_some() && !place.is_in(lost)))
        {
            continue;
        }
        let or_global = if unknown.at == path!["sources", name, "region"] {
            format!("; `{GLOBAL}` means that the source depends on none of your regions")
        } else {
            String::new()
        };
        findings.push(
            RULE.finding(
                Place::Key(path!["sources", name]),
                format!("it is unknown whether `{name}` survives a lost region"),
            )
            .because(format!("`{}` is not set", unknown.at))
            .fix(format!("set that field to the region{or_global}")),
        );
    }
}
