//! A source that is needed to rebuild the system is lost with a region.
//!
//! # What it finds
//! An entry of `sources` and all its replicas and backups are in one of the system's regions. RB011 finds images whose address
//! names a region.
//! A registry passes if every other region pulls from another registry (`regions.*.registries`).
//!
//! # Why it matters
//! A recovery needs code, images, configuration, Terraform state and secrets before it needs data.
//!
//! # Example
//! ```yaml
//! sources:
//!   secrets: {holds: secrets, at: AWS Secrets Manager, region: us-east-1}
//! ```
//!
//! # Fix
//! Replicate the source or copy it to another region.
//!
//! # Source
//! R-RB-21, F-MS-172.

use super::locations::must_survive;
use crate::assess::requirement::{RecoveryResource, RequirementStatus};
use crate::assess::survival::control_plane::source_requirement;
use crate::assess::survival::{LostRegions, images};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK173",
    name: "source-lost-with-its-region",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &["sources.*.region", "sources.*.replicateTo", "sources.*.to"],
    check: Check::Blueprint(find_sources_in_one_region),
};

fn find_sources_in_one_region(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let spec = &blueprint.spec;
    if !must_survive(blueprint, None) {
        return;
    }
    for (name, source) in &spec.sources {
        let loss = blueprint.regions.iter().find_map(|region| {
            let regions = [region];
            let lost = LostRegions::new(blueprint, &regions);
            let need = source_requirement(RecoveryResource::ControlPlane, lost, name.as_str(), source);
            let is_missed =
                need.status == RequirementStatus::Lost && !images::serves_only(blueprint, region, name.as_str());
            Some((region, need.fix.filter(|_| is_missed)?))
        });
        let Some((region, fix)) = loss else { continue };
        let title = format!("the source `{name}` is lost with `{}`", region.name);
        let why = format!(
            "a recovery needs the {}, and there is no replica or backup in another region",
            source.holds.display_name()
        );
        findings.push(
            RULE.finding(Place::Key(path!["sources", name]), title)
                .because(why)
                .fix(fix),
        );
    }
}
