//! A pub/sub Redis has a backup or an RPO, but stores no messages.
//!
//! # What it finds
//! `use: pubsub` together with a `backup`, or with an RPO of its own in `objectives`. An RPO that it merely inherits is not
//! reported.
//!
//! # Why it matters
//! Pub/sub stores no messages. A message that no subscriber receives immediately is lost, even without a failure. A snapshot
//! contains no messages, so a restore recovers none.
//!
//! # Example
//! ```yaml
//! redis:
//!   events:
//!     use: pubsub
//!     objectives: {rpo: 1m}
//! ```
//!
//! # Fix
//! Remove the backup and the RPO, and accept the loss. Or use a stream and set `use: queue`.
//!
//! # Source
//! R-RD-19: Redis documentation, pub/sub (delivery at most once).

use crate::blueprint::raw::Usage;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD019",
    name: "pubsub-cannot-be-restored",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &["redis.*.use", "redis.*.backup", "redis.*.objectives.rpo"],
    check: Check::Blueprint(find_pubsub_with_backup_or_rpo),
};

fn find_pubsub_with_backup_or_rpo(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for redis in blueprint
        .redis
        .iter()
        .filter(|redis| redis.spec.usage() == Usage::Pubsub)
    {
        let at = path!["redis", redis.name];
        let (place, what) = if redis.spec.backup.is_some() {
            (Place::Key(at.key("backup")), "this backup contains no messages")
        } else if redis.spec.objectives.rpo.is_some() {
            (Place::Value(at.key("objectives").key("rpo")), "this RPO cannot be met")
        } else {
            continue;
        };
        findings.push(
            RULE.finding(place, format!("the messages of `{}` cannot be restored", redis.name))
                .label(what)
                .also(Place::Value(at.key("use")), "messages are not stored")
                .because("pub/sub delivers to connected subscribers and stores nothing (R-RD-19)")
                .fix("leave it out and accept the loss; or keep messages in a stream and set `use: queue`"),
        );
    }
}
