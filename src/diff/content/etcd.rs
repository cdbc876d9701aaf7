//! Rates the settings of an etcd member.

use super::settings::{SettingEdit, changed_login, is_listed, moved_address};
use crate::diff::{Risk, RiskRating};

const TUNING: &str = "heartbeat-interval election-timeout auto-compaction-* snapshot-count metrics logger log-*";

pub(super) fn rate_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let restart = RiskRating::new(Risk::RollingRestart, "etcd reads this setting only at startup")
        .by("restart it on one host at a time");
    let [before, after] = edit.texts();
    Some(match edit.path {
        ["data-dir" | "wal-dir" | "name" | "initial-cluster-token" | "force-new-cluster"] => RiskRating::new(
            Risk::DataLoss,
            "the member loses its data or its identity, and etcd stores Patroni's leader lock and configuration",
        )
        .by("keep the old value, or replace one member at a time with `etcdctl member remove` and `member add`"),
        ["initial-cluster"] if before.split(',').all(|old| after.split(',').any(|new| new == old)) => {
            RiskRating::new(Risk::Reload, "a running member ignores this setting")
                .by("announce each new member with `etcdctl member add`, one at a time")
        }
        ["initial-cluster"] => lost_member(),
        ["listen-peer-urls" | "listen-client-urls" | "initial-advertise-peer-urls" | "advertise-client-urls"] => {
            moved_address()
        }
        ["client-transport-security" | "peer-transport-security", ..] => changed_login(),
        ["listen-metrics-urls"] => restart.by("open the port to Prometheus, and restart etcd on one host at a time"),
        ["quota-backend-bytes"] if !edit.falls(2 << 30)? => restart,
        [name] if is_listed(TUNING, name) => restart,
        _ => return None,
    })
}

pub(super) fn lost_member() -> RiskRating {
    RiskRating::new(
        Risk::Outage,
        "an etcd member leaves or moves, but still counts for the quorum that Patroni needs",
    )
    .by("use `etcdctl member remove` or `member update`, one member at a time")
}
