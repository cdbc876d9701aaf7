//! A recovery target is set for the replicas.
//!
//! # What it finds
//! A patroni.yml with a recovery target (`recovery_target`, `_time`, `_xid`, `_lsn`, `_name`) in the `recovery_conf` of the
//! running cluster: in `postgresql` or in `bootstrap.dcs.postgresql`. In a bootstrap method, such as
//! `bootstrap.pgbackrest.recovery_conf`, a target is correct.
//!
//! The rule also reports a method in `create_replica_methods` that restores to a target (`--type=time`), and a
//! `recovery_min_apply_delay` of a minute or more on a member without `nofailover`.
//!
//! # Why it matters
//! This `recovery_conf` is for replicas. Patroni 4 drops a target from it, so a restore that relies on the target replays past
//! it. Old releases passed it on: a replica that reached the target stopped replaying and could not take over.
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
//! Patroni, docs/replica_bootstrap.rst and `build_recovery_params` in patroni/postgresql/config.py (4.1.5);
//! PostgreSQL, recovery target settings.

use super::config_files::{PgServerConfig, node_at, nofailover_tag, patroni_option};
use crate::blueprint::postgres_settings::time;
use crate::rules::prelude::*;
use crate::scan::chain::pgbackrest::BackrestCall;
use crate::scan::chain::settings::PgFileSetting;

pub(crate) static RULE: Rule = Rule {
    id: "PG108",
    name: "replicas-stop-replaying",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_recovery_targets_on_replicas),
};

const TARGETS: [&str; 5] = [
    "recovery_target",
    "recovery_target_lsn",
    "recovery_target_name",
    "recovery_target_time",
    "recovery_target_xid",
];

fn find_recovery_targets_on_replicas(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files.of(Kind::Patroni) {
        let server = PgServerConfig { tree, patroni: true };
        findings.extend(
            server
                .replica_commands()
                .filter_map(check_replica_command)
                .chain(check_delay(server)),
        );
        let own = node_at(tree, &["postgresql", "recovery_conf"]);
        let shared = node_at(tree, &["bootstrap", "dcs", "postgresql", "recovery_conf"]);
        for conf in [own, shared].into_iter().flatten() {
            let set = TARGETS.iter().filter_map(|name| conf.entry(name));
            for entry in set.filter(|entry| entry.value.scalar().is_some_and(|text| !text.text.trim().is_empty())) {
                findings.push(
                    RULE.finding(Place::Span(entry.key_span), "a recovery target is set for the replicas")
                        .label("no restore uses this target")
                        .because(
                            "Patroni 4 ignores it; old releases gave it to every replica, which then stopped replaying",
                        )
                        .fix("remove it; for a restore, set it in the `recovery_conf` of the method in `bootstrap`"),
                );
            }
        }
    }
}

fn check_replica_command(command: PgFileSetting<'_>) -> Option<Diagnostic> {
    let kind = BackrestCall::find(command.text)?.option("--type").known()?;
    matches!(kind, "immediate" | "lsn" | "name" | "time" | "xid").then(|| {
        RULE.finding(command.place(), "new replicas are restored to a point in the past")
            .label(format!("`--type={kind}`"))
            .because("such a replica may stay on the old timeline and never follow the primary")
            .fix("use `--type=standby` here, and keep the target in the method under `bootstrap`")
    })
}

fn check_delay(server: PgServerConfig<'_>) -> Option<Diagnostic> {
    let name = "recovery_min_apply_delay";
    let written = patroni_option(server.tree, "recovery_conf").and_then(|block| PgFileSetting::find(block, name));
    let setting = written
        .or_else(|| server.setting(name))
        .filter(|_| nofailover_tag(server.tree).is_none())?;
    let delay = time(setting.text, 1)?.ok().filter(|delay| delay.secs() >= 60)?;
    Some(
        RULE.finding(
            setting.place(),
            format!("a replica that replays {delay:#} late may become the primary"),
        )
        .because("it must replay all that WAL before it takes writes, and until then it serves old data")
        .fix("tag this member with `nofailover`, `nosync` and `noloadbalance`, or remove the delay"),
    )
}
