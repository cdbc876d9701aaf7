//! A provider's backups expire before data corruption is noticed.
//!
//! # What it finds
//! A `pointInTime` of PostgreSQL, or `instance.snapshots` of Redis, that is not above `operations.noticeCorruption`. The rule
//! skips caches and message channels, and databases with dumps of their own, which BK015 checks.
//!
//! # Why it matters
//! A restore must go back to a time before the mistake. If the provider's oldest backup is newer, every backup contains it.
//!
//! # Example
//! ```yaml
//! operations: {noticeCorruption: 14d}
//! postgres:
//!   reports: {manager: rds, pointInTime: 7d}
//! ```
//!
//! # Fix
//! Increase the retention period. If it is already at the provider's maximum, keep backups of your own.
//!
//! # Source
//! X-PG-4 (arithmetic).

use crate::assess::survival::backup::expires_unnoticed;
use crate::blueprint::raw::Usage;
use crate::blueprint::vendor::{self, DAY, Days, StoreSpec};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK140",
    name: "provider-forgets-before-the-notice",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[
        "operations.noticeCorruption",
        "postgres.*.pointInTime",
        "redis.*.instance.snapshots",
    ],
    check: Check::Blueprint(find_short_provider_retention),
};

fn find_short_provider_retention(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let Some(notice) = blueprint.spec.operations.notice_corruption else {
        return;
    };
    for store in vendor::managed_stores(&blueprint.spec) {
        let depends = match store.engine {
            StoreSpec::Postgres(own) => own.logical_dumps().is_none(),
            StoreSpec::Redis(own) => !matches!(own.usage(), Usage::Cache | Usage::Pubsub),
        };
        let Some(kept) = store
            .retention()
            .filter(|kept| depends && expires_unnoticed(*kept, notice))
        else {
            continue;
        };
        let offer = store.vendor.offer();
        let least = notice.secs() / DAY + 1;
        let field = store.retention_field();
        // Add a week to decide and restore, if the provider offers it.
        let enough = match offer.backups {
            Days::UpTo(most) => (least <= most).then(|| (least + 6).min(most)),
            Days::OneOf(all) => all.iter().copied().find(|days| *days >= least),
            Days::Any => Some(least + 6),
            Days::None => None,
        };
        let place = match store.written_retention() {
            Some(_) => Place::Value(field.clone()),
            None => Place::Key(store.blueprint_path().key("instance")),
        };
        findings.push(
            RULE.finding(
                place,
                format!(
                    "all good backups of `{}` may expire before a mistake is noticed",
                    store.name
                ),
            )
            .worse_if_lower(kept)
            .label(format!("kept for {kept:#}"))
            .also(
                Place::Value(path!["operations", "noticeCorruption"]),
                format!("noticed within {notice:#}"),
            )
            .because(format!(
                "the oldest backup is {kept:#} old, and a mistake may be {notice:#} old when it is noticed (X-PG-4)"
            ))
            .fix(enough.map_or_else(
                || {
                    format!(
                        "keep backups of your own, because {} does not offer a longer retention period",
                        offer.name
                    )
                },
                |days| format!("set `{field}` to `{days}d`"),
            )),
        );
    }
}
