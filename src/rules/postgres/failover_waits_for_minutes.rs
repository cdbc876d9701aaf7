//! Patroni waits for minutes before it fails over.
//!
//! # What it finds
//!
//! `bootstrap.dcs` has a `ttl` of two minutes or more, or a `primary_start_timeout` above ten minutes. The defaults
//! are 30 and 300 seconds.
//! The rule also reports a `failoverDelay` of CloudNativePG of two minutes or more.
//!
//! # Why it matters
//!
//! No standby takes over before the leader key of a lost host expires, or before a crashed primary has used up its
//! time to restart. No client can write until then.
//!
//! # Example
//!
//! ```text
//! dcs:
//!   ttl: 300
//! ```
//!
//! # Fix
//!
//! Use the defaults. To ride out an outage of etcd, set `failsafe_mode: true` instead of a long `ttl`.
//!
//! # Source
//!
//! X-PT-1; Patroni, docs/dynamic_configuration.rst.

use super::config_files::{bootstrap_dcs, key_place};
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::objects::int_at;

pub(crate) static RULE: Rule = Rule {
    id: "PG189",
    name: "failover-waits-for-minutes",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_long_waits),
};

/// The setting, the first value that is reported, the default, and the failure that it delays.
const WAITS: [(&str, i64, i64, &str); 3] = [
    ("ttl", 120, 30, "the primary's host is lost"),
    ("primary_start_timeout", 601, 300, "PostgreSQL crashes on the primary"),
    ("master_start_timeout", 601, 300, "PostgreSQL crashes on the primary"),
];

fn find_long_waits(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_delayed_failovers(view, findings);
    // The times of a blueprint are compared with its targets instead.
    for dcs in view
        .written_settings(Kind::Patroni)
        .filter_map(bootstrap_dcs)
        .filter(|_| view.is_hand_written())
    {
        for (name, least, default, failure) in WAITS {
            let Some(seconds) = int_at(dcs, &[name]).filter(|seconds| *seconds >= least) else {
                continue;
            };
            findings.push(
                RULE.finding(key_place(dcs, &[name]), format!("a failover may wait for {seconds} s"))
                    .identified_by(&["wait"])
                    .worse_if_higher(seconds.unsigned_abs())
                    .because(format!(
                        "when {failure}, no standby takes over before `{name}` has passed"
                    ))
                    .fix(format!("set `{name}: {default}`")),
            );
        }
    }
}

fn find_delayed_failovers(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["failoverDelay"], findings, |store| {
        let delay = store.failover_delay.filter(|seconds| seconds.value >= 120)?;
        Some(
            RULE.finding(delay.place(), format!("a failover may wait for {} s", delay.value))
                .identified_by(&["wait"])
                .worse_if_higher(delay.value)
                .because("the operator promotes no standby before this time has passed")
                .fix(format!("remove `{}`, or set it to a few seconds", delay.field)),
        )
    });
}
