//! Reads the replication and failover of PostgreSQL in plain workloads.

use super::group::{ServerGroup, runs_patroni};
use crate::blueprint::postgres_settings::parse_bool;
use crate::blueprint::raw::declared_stores::{FailoverMode, ReplicationMode, RunBy};
use crate::blueprint::units::Duration;
use crate::scan::containers::ServerSettings;

pub(super) fn read_postgres(group: &mut ServerGroup<'_>) {
    let writer = group.writer;
    let settings = ServerSettings::new(writer.views());
    if let Some(fsync) = settings
        .find(&["fsync"])
        .filter(|found| parse_bool(found.word(0)) == Some(false))
    {
        group.spec.fsync_off = true;
        group.origins.insert("fsyncOff", fsync.origin.advice("turn `fsync` on"));
    }
    if group.pods() < 2 {
        // It cannot fail over, but it is restored as any Patroni is.
        group.spec.run_by = runs_patroni(writer).then_some(RunBy::Patroni);
        return;
    }
    let standbys = if runs_patroni(writer) {
        read_patroni(group, &settings)
    } else {
        if writer.variable(&["PARTNER_NODES"]).is_some() {
            read_repmgr(group, &settings);
        }
        let stated = writer
            .variable(&["NUM_SYNCHRONOUS_REPLICAS"])
            .and_then(|count| count.parse().ok());
        let names = settings
            .find(&["synchronous_standby_names"])
            .filter(|found| !found.word(0).is_empty());
        stated
            .or(names.map(|found| found.number(0).or(found.number(1)).unwrap_or(1)))
            .unwrap_or(0)
    };
    let commit = settings.find(&["synchronous_commit"]);
    let commit = commit
        .as_ref()
        .map(|found| found.word(0))
        .or(writer.variable(&["SYNCHRONOUS_COMMIT_MODE"]));
    if standbys > 0 && group.spec.replicates() && !matches!(commit, Some("off" | "local" | "false" | "no")) {
        group.spec.replication = Some(ReplicationMode::Sync);
        group.spec.sync_standbys = Some(standbys.min(group.pods()));
        // PostgreSQL itself waits for its standbys without end.
        group.spec.strict = !group.spec.uses_patroni() || settings.is_enabled("synchronous_mode_strict");
    }
}

/// Returns the number of synchronous standbys.
fn read_patroni(group: &mut ServerGroup<'_>, settings: &ServerSettings<'_>) -> u32 {
    group.spec.run_by = Some(RunBy::Patroni);
    group.spec.replication = Some(ReplicationMode::Async);
    let is_manual = settings.is_enabled("pause") || settings.is_enabled("nofailover");
    group.spec.failover.mode = Some(if is_manual {
        FailoverMode::Manual
    } else {
        FailoverMode::Automatic
    });
    if let Some(ttl) = settings.find(&["ttl"]) {
        group.spec.failover.detection = ttl.number(0).map(|seconds| Duration::from_secs(seconds.into()));
        group.origins.insert(
            "failover.detection",
            ttl.origin.advice("lower ttl with `patronictl edit-config`"),
        );
    }
    let mut names = group.writer.main.variables.keys();
    if names.any(|name| name.starts_with("PATRONI_KUBERNETES_") || name == "DCS_ENABLE_KUBERNETES_API") {
        group.spec.failover.failsafe = Some(settings.is_enabled("failsafe_mode"));
    }
    group.assume("Patroni still has the settings with which it was first started");
    let count = settings
        .find(&["synchronous_node_count"])
        .and_then(|found| found.number(0));
    if settings.is_enabled("synchronous_mode") {
        count.unwrap_or(1)
    } else {
        0
    }
}

fn read_repmgr(group: &mut ServerGroup<'_>, settings: &ServerSettings<'_>) {
    let writer = group.writer;
    // A mounted repmgr.conf replaces the one that the image writes from its variables.
    let value = |name: &str| {
        let written = settings.find(&[name]).map(|found| found.word(0).to_owned());
        written.or_else(|| writer.variable(&[&name.to_ascii_uppercase()]).map(str::to_owned))
    };
    let is_manual = value("failover").as_deref() == Some("manual");
    group.spec.run_by = Some(RunBy::Repmgr);
    group.spec.replication = Some(ReplicationMode::Async);
    group.spec.failover.mode = Some(if is_manual {
        FailoverMode::Manual
    } else {
        FailoverMode::Automatic
    });
    let timers = ["reconnect_attempts", "reconnect_interval", "connect_timeout"];
    if let [Some(attempts), Some(interval), Some(timeout)] =
        timers.map(|name| value(name)?.parse::<u16>().ok().map(u64::from))
    {
        // A silent node lets the first check and every attempt run into the timeout.
        group.spec.failover.detection = Some(Duration::from_secs(timeout + attempts * (interval + timeout)));
    }
}
