//! A recovery target stops replay on the replicas.
//!
//! # What it finds
//! A patroni.yml with a recovery target (`recovery_target`, `_time`, `_xid`, `_lsn`, `_name`) in the `recovery_conf` of the
//! running cluster: in `postgresql` or in `bootstrap.dcs.postgresql`. In a bootstrap method, such as
//! `bootstrap.pgbackrest.recovery_conf`, a target is correct.
//!
//! # Why it matters
//! Patroni applies `recovery_conf` to every replica. A replica that reaches the target stops replaying. It falls behind and
//! cannot be promoted when the primary fails.
//!
//! # Example
//! ```yaml
//! bootstrap:
//!   dcs:
//!     postgresql:
//!       recovery_conf: {recovery_target: immediate}
//! ```
//!
//! # Fix
//! Remove the target. For a restore, put it in the `recovery_conf` of the method in `bootstrap`.
//!
//! # Source
//! Patroni, docs/replica_bootstrap.rst; PostgreSQL, recovery target settings.

use super::configured::at;
use crate::rules::prelude::*;

pub static RULE: Rule = Rule {
    id: "PG108",
    name: "replicas-stop-replaying",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_recovery_targets_on_replicas),
};

const TARGETS: [&str; 5] =
    ["recovery_target", "recovery_target_lsn", "recovery_target_name", "recovery_target_time", "recovery_target_xid"];

fn find_recovery_targets_on_replicas(estate: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in estate.of(Kind::Patroni) {
        let own = at(tree, &["postgresql", "recovery_conf"]);
        let shared = at(tree, &["bootstrap", "dcs", "postgresql", "recovery_conf"]);
        for conf in [own, shared].into_iter().flatten() {
            let set = TARGETS.iter().filter_map(|name| conf.entry(name));
            for entry in set.filter(|entry| entry.value.scalar().is_some_and(|text| !text.text.trim().is_empty())) {
                findings.push(
                    RULE.finding(Place::Span(entry.key_span), "replicas stop replaying, and never take over")
                        .label("replay stops at this target")
                        .because(
                            "`recovery_conf` applies to every replica, and a replica replays nothing after its target",
                        )
                        .fix("remove it; for a restore write it in the `recovery_conf` of the method in `bootstrap`"),
                );
            }
        }
    }
}
