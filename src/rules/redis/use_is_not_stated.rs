//! A Redis for ordinary clients is a cache only by default.
//!
//! # What it finds
//! A standalone Redis, or one behind a router, has neither `use` nor `eviction`, and its name does not contain "cache".
//!
//! # Why it matters
//! Many applications keep their jobs or sessions in the Redis that they also use as a cache. A cache evicts any key
//! when its memory is full, and a standalone cache starts empty. `hagen assess` counts none of this as data loss.
//!
//! # Example
//! ```yaml
//! services:
//!   worker: {needs: {redis.main: {env: REDIS_URL}}}
//! redis:
//!   main: {topology: standalone, memory: 256Mi}
//! ```
//!
//! # Fix
//! Set `use: queue` if it has any jobs, or `use: sessions` if it has logins. Otherwise set `use: cache`, which changes
//! no rendered object.
//!
//! # Source
//! R-RD-08.

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD152",
    name: "use-is-not-stated",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &["redis.*.use"],
    check: Check::Blueprint(find_caches_by_default),
};

fn find_caches_by_default(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for redis in &blueprint.redis {
        let name = &redis.name;
        let has_one_address = redis.spec.is_standalone() || blueprint.has_redis_router(redis);
        let is_stated = redis.spec.usage.is_some() || redis.spec.eviction.is_some();
        if !has_one_address || is_stated || name.contains("cache") {
            continue;
        }

        let reason = if redis.spec.has_volume() {
            "a cache evicts any key when its memory is full, including jobs and sessions (R-RD-08)"
        } else {
            "a cache evicts any key when its memory is full, and this server starts empty after each restart (R-RD-08)"
        };
        let title = format!("`{name}` has no `use`, so it runs as a cache");
        findings.push(
            RULE.finding(Place::Key(path!["redis", name]), title)
                .because(reason)
                .fix("set `use: queue` if it has any jobs, `use: sessions` if it has logins, or else `use: cache`"),
        );
    }
}
