//! Backups are replicated to a region that is not a failover region.
//!
//! # What it finds
//! A destination of the primary region whose `replicateTo` is not one of the blueprint's other regions, while no other
//! destination of the same cluster is in one of them. The rule applies only if the destination's own `region` is the name of the
//! primary region, which shows that both use the same region names.
//!
//! # Why it matters
//! The region that takes over must restore all data from a third region. This is slower, costs cross-region traffic, and depends
//! on one more region during the outage.
//!
//! # Example
//! ```yaml
//! regions:
//!   eu-central-1: {role: primary, …}
//!   eu-west-1: {role: secondary, …}
//! backup:
//!   store: {kind: s3, bucket: backups, region: eu-central-1, replicateTo: us-east-1, replicaBucket: backups-us}
//! ```
//!
//! # Fix
//! Set `replicateTo` to the region that takes over.
//!
//! # Source
//! R-BK-24.

use std::collections::BTreeSet;

use crate::blueprint::raw::Destination;
use crate::plan::backups;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK024",
    name: "copy-where-nobody-fails-over-to",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &["backup.*.replicateTo", "backup.*.region", "regions"],
    check: Check::Blueprint(find_copies_outside_failover_regions),
};

fn find_copies_outside_failover_regions(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let [primary, others @ ..] = blueprint.regions.as_slice() else {
        return;
    };
    if others.is_empty() {
        return;
    }
    let there =
        |region: Option<&String>| region.is_some_and(|region| others.iter().any(|other| other.is_called(region)));
    let serves =
        |destination: &Destination| there(destination.region.as_ref()) || there(destination.replicate_to.as_ref());
    let mut reported = BTreeSet::new();
    for list in backups::all_backups(blueprint).map(|set| set.to) {
        let stores: Vec<(&str, &Destination)> = list
            .iter()
            .filter_map(|reference| {
                let name = reference.parts().1;
                Some((name, blueprint.spec.backup.get(name)?))
            })
            .collect();
        if stores.iter().any(|(_, destination)| serves(destination)) {
            continue;
        }
        for (name, destination) in stores {
            let home = destination.region.as_ref().is_some_and(|name| primary.is_called(name));
            let Some(to) = destination
                .replicate_to
                .as_ref()
                .filter(|to| home && !primary.is_called(to))
            else {
                continue;
            };
            if !reported.insert(name) {
                continue;
            }
            let at = path!["backup", name, "replicateTo"];
            let mut finding = RULE
                .finding(
                    Place::Value(at.clone()),
                    format!("a restore of `{name}` would come from a third region"),
                )
                .label(format!("the backups are replicated to `{to}`"))
                .because(format!(
                    "when `{}` is lost, another region takes over, but the only remaining backups are in `{to}` \
                     (R-BK-24)",
                    primary.name
                ));
            for other in others {
                finding = finding.also(Place::Key(path!["regions", other.name]), "would take over");
            }
            let names: Vec<String> = others
                .iter()
                .map(|other| format!("`replicateTo: {}`", other.name))
                .collect();
            finding = finding.fix(format!("set {}, with a bucket in that region", names.join(" or ")));
            if let [only] = others {
                finding = finding.edit(at, &only.name);
            }
            findings.push(finding);
        }
    }
}
