//! One credential can delete every backup.
//!
//! # What it finds
//! A PostgreSQL cluster, or a Redis that contains a queue, has no `immutable` destination. All its destinations are of the same
//! kind, which means one provider and usually one account.
//!
//! The rule accepts destinations of two kinds, because an attacker would need two accounts, and a destination with
//! `otherAccount: true`. `lock: governance` does not count as immutable. `hagen assess --explain account-loss` also
//! checks the period of a lock.
//!
//! For an existing archive (`backup.path`), the finding is an info, because no manifest shows the lock of a bucket.
//!
//! # Why it matters
//! A stolen key, ransomware or a mistake in a lifecycle rule can delete everything that the key can access. A backup survives
//! only if it has a lock that even the account cannot remove.
//!
//! # Example
//! ```yaml
//! backup:
//!   store: {kind: s3, bucket: backups, region: eu-west-1}   # and no `immutable`
//! ```
//!
//! # Fix
//! Enable Object Lock or immutable storage on one destination, and set `immutable: 30d` in the blueprint. Do not exceed
//! `retention`, so that the tool can still remove expired backups.
//!
//! # Source
//! R-BK-07, F-MS-13.

use crate::blueprint::raw::LockMode;
use crate::blueprint::raw::{DestinationKind, Reference, Usage};
use crate::blueprint::units::Duration;
use crate::document::Path;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK007",
    name: "no-copy-that-cannot-be-deleted",
    group: Group::Backup,
    level: Level::Warning,
    security: true,
    fields: &[
        "backup.*.immutable",
        "backup.*.kind",
        "postgres.*.backup.to",
        "redis.*.backup.to",
    ],
    check: Check::Blueprint(find_deletable_backups),
};

/// The lock for backups that never expire. Nobody could shorten a lock that lasts as long as they do.
const SUGGESTED_LOCK: Duration = Duration::from_secs(30 * 86_400);

fn find_deletable_backups(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        if let Some(backup) = &cluster.spec.backup {
            let at = path!["postgres", cluster.name, "backup", "to"];
            let merged = blueprint.merged_cluster(cluster);
            let period = if merged.keeps_backups_forever() {
                SUGGESTED_LOCK
            } else {
                backup.retention()
            };
            let mut finding = check_destinations(blueprint, &cluster.name, &at, &backup.to, period);
            if let Some(found) = &mut finding
                && merged.own_archive_path().is_some()
            {
                lower(found, Level::Info, "the existing bucket may have a lock already");
            }
            findings.extend(finding);
        }
    }
    for redis in blueprint
        .redis
        .iter()
        .filter(|redis| redis.is_self_hosted() && redis.spec.usage() == Usage::Queue)
    {
        if let Some(backup) = &redis.spec.backup {
            let at = path!["redis", redis.name, "backup", "to"];
            findings.extend(check_destinations(
                blueprint,
                &redis.name,
                &at,
                &backup.to,
                backup.retention,
            ));
        }
    }
}

fn check_destinations(
    blueprint: &Blueprint,
    name: &str,
    at: &Path,
    to: &[Reference],
    retention: Duration,
) -> Option<Diagnostic> {
    let stores: Vec<_> = to
        .iter()
        .filter_map(|reference| {
            let store = reference.parts().1;
            Some((store, blueprint.spec.backup.get(store)?))
        })
        .collect();
    let (first, destination) = *stores.first()?;
    let another = stores.iter().any(|(_, other)| other.kind != destination.kind);
    let is_locked = stores
        .iter()
        .any(|(_, store)| store.immutable.is_some() && store.lock != Some(LockMode::Governance));
    if another || is_locked || stores.iter().any(|(_, store)| store.is_in_other_account()) {
        return None;
    }
    let fix = if destination.immutable.is_some() {
        format!("make the lock permanent at the provider, and set `lock: compliance` in `backup.{first}`")
    } else if destination.kind == DestinationKind::Directory {
        format!(
            "add an object store as a destination; if the file server keeps snapshots that no host can delete, set \
             `immutable: {retention}` in `backup.{first}`"
        )
    } else {
        format!("lock the objects of one destination, and set `immutable: {retention}` in `backup.{first}`")
    };
    let mut finding = RULE
        .finding(
            Place::Value(at.index(0)),
            format!("every backup of `{name}` can be deleted with one key"),
        )
        .because("none of the destinations is immutable, and all use the same provider (R-BK-07)")
        .fix(fix);
    for (store, _) in &stores {
        finding = finding.also(Place::Key(path!["backup", store]), "can be deleted");
    }
    Some(finding)
}
