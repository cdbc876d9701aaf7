//! Patroni's `failsafe_mode` is not set.
//!
//! # What it finds
//! A patroni.yml with `bootstrap.dcs` and no `failsafe_mode` in it. An explicit `false` is accepted.
//!
//! # Why it matters
//! By default, a primary that cannot reach etcd demotes itself, even if every member is healthy. An etcd outage then stops all
//! writes. With `failsafe_mode`, the primary continues as long as it can reach all members.
//!
//! # Example
//! ```yaml
//! bootstrap:
//!   dcs: {ttl: 30, loop_wait: 10, retry_timeout: 10}
//! ```
//!
//! # Fix
//! Set `failsafe_mode: true` (Patroni 3.0.0 and later), or set it to `false` with a comment that gives the reason.
//!
//! # Source
//! F-PT-08, X-PT-5: Patroni, docs/dcs_failsafe_mode.rst.

use super::config_files::{bootstrap_dcs, key_place, text_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG019",
    name: "failsafe-is-not-decided",
    group: Group::Postgres,
    level: Level::Info,
    security: false,
    fields: &[],
    check: Check::Files(find_unset_failsafe_mode),
};

fn find_unset_failsafe_mode(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files.of(Kind::Patroni) {
        let Some(dcs) = bootstrap_dcs(tree).filter(|dcs| dcs.get("failsafe_mode").is_none()) else {
            continue;
        };
        let seconds = |name: &str, default: u64| text_at(dcs, &[name]).map_or(Some(default), |text| text.parse().ok());
        let Some(wait) = seconds("loop_wait", 10) else { continue };
        let Some(retry) = seconds("retry_timeout", 10) else {
            continue;
        };
        let scope = text_at(tree, &["scope"]).unwrap_or("this cluster").escape_debug();
        findings.push(
            RULE.finding(
                key_place(tree, &["bootstrap", "dcs"]),
                format!("`{scope}` stops accepting writes when its consensus store is unavailable"),
            )
            .label("no `failsafe_mode`, which is off by default")
            .because(format!(
                "the primary demotes itself within loop_wait {wait} s + retry_timeout {retry} s = {} s, even if all \
                 members are healthy (X-PT-5)",
                wait.saturating_add(retry)
            ))
            .fix("set `failsafe_mode: true`, or `false` if this is intended"),
        );
    }
}
