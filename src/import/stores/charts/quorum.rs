//! Reads the settings that the catalog names for an engine: those that prove a quorum, and those that unseal it.

use super::group::ServerGroup;
use crate::blueprint::raw::declared_stores::{FailoverMode, RunBy};
use crate::import::stores::conversion::replication_mode;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::command_line;

/// Two members may have an arbiter elsewhere, so they stay unknown.
const LEAST_VOTERS: u32 = 3;

pub(super) fn read_quorum(group: &mut ServerGroup<'_>) {
    let writer = group.writer;
    let Some(quorum) = &writer.engine.quorum else { return };
    if writer.pod.kind != "StatefulSet" || writer.pods() < LEAST_VOTERS || !writer.has_any_setting(&quorum.settings) {
        return;
    }
    group.spec.run_by = Some(RunBy::Quorum);
    group.spec.replication = Some(replication_mode(quorum.replication));
    group.spec.failover.mode = Some(FailoverMode::Automatic);
    group.spec.majority = Some(true);
    group.assume("all of its pods have joined one cluster, and the cluster has no other voters");
}

pub(super) fn read_seal(group: &mut ServerGroup<'_>) {
    let writer = group.writer;
    let settings = &writer.engine.unsealed_by;
    if settings.is_empty() || writer.has_any_setting(settings) {
        return;
    }
    let containers = writer.pod.spec["containers"].items().iter();
    let mut words = containers.flat_map(|container| {
        let hook = command_line(container.at("lifecycle.postStart.exec"));
        [command_line(container), hook, vec![container.text("image")]].concat()
    });
    if words.any(|word| word.contains("unseal")) {
        return group.assume("a sidecar or a hook unseals it after each start");
    }
    group.spec.sealed = true;
    let advice = "add a `seal` stanza, or set `sealed: false` in an overlay if something else unseals it";
    group
        .origins
        .insert("sealed", writer.main.origin("args").advice(advice));
}
