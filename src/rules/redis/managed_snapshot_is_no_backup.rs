//! The backup declared for a Redis on Memorystore never runs.
//!
//! # What it finds
//! `platform: memorystore` with a `backup`. hagen schedules exports only for an instance that its Terraform creates, and
//! Memorystore's own snapshots serve the provider's recovery only.
//!
//! # Why it matters
//! The declared destination stays empty. You notice only when you need to restore from it.
//!
//! # Example
//! ```yaml
//! redis:
//!   relay:
//!     platform: memorystore
//!     use: queue
//!     backup: {snapshot: "0 * * * *", to: [backup.store]}
//! ```
//!
//! # Fix
//! Set `platform.google` and no `endpoint`, so that the rendered Terraform creates the instance with its exports. Or
//! schedule an export (`gcloud redis instances export`) to a bucket outside of the project, and leave `backup` out here.
//!
//! # Source
//! F-MS-08: Memorystore documentation, high availability and general best practices.

use crate::assess::survival::backup::is_never_exported;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD021",
    name: "managed-snapshot-is-no-backup",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &["redis.*.platform", "redis.*.backup"],
    check: Check::Blueprint(find_unscheduled_memorystore_backups),
};

fn find_unscheduled_memorystore_backups(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for redis in blueprint
        .redis
        .iter()
        .filter(|redis| is_never_exported(blueprint, redis))
    {
        let at = path!["redis", redis.name];
        findings.push(
            RULE.finding(
                Place::Key(at.key("backup")),
                format!("this backup of `{}` never runs", redis.name),
            )
            .label("no job is rendered for it")
            .also(Place::Value(at.key("platform")), "the provider runs it")
            .because(
                "Memorystore's own snapshots serve the provider's recovery only, and cannot be restored by its \
                 users (F-MS-08)",
            )
            .fix("export it to a bucket by a job of your own, and leave `backup` out here"),
        );
    }
}
