//! Names the field behind each part of a store that workloads run, and the change to advise.
//!
//! `[[A|B]]` in an advice becomes A for the loss of a zone, and B for the loss of a node. See
//! [`Origin::word_advice`].

use super::group::{ServerGroup, runs_patroni};
use crate::blueprint::raw::declared_stores::{FailoverMode, ReplicationMode, RunBy};
use crate::import::origins::Origin;
use crate::knowledge::engines::EngineFamily;
use crate::knowledge::redis_clients::AdvisedTopology;
use crate::kubernetes::kinds::pod_field;

const WITH_SENTINELS: &str = "run it with replicas and 3 Sentinels, [[in different zones|on different nodes]]";
/// A single server loses no writes in a crash, but a failover can. The manifests do not show the write concern.
const WITH_MAJORITY_WRITES: &str = "run replicated instances [[in 3 zones|on 3 nodes]], write with \
    `w: majority`, and then set its `replication: sync` in an overlay";

fn has_failover(group: &ServerGroup<'_>) -> bool {
    group.spec.replicates() && group.spec.failover_mode() == Some(FailoverMode::Automatic)
}

fn has_enough_pods(group: &ServerGroup<'_>) -> bool {
    has_failover(group) && group.pods() > 2
}

/// More pods alone do not help a store that does not fail over. `assess` replaces the advice for a PostgreSQL
/// that it can migrate, because that advice depends on the objectives and on the overlays.
fn redundancy_advice(group: &ServerGroup<'_>) -> String {
    let run_by = group.spec.run_by;
    let usual = match group.writer.engine.family {
        _ if has_enough_pods(group) => return "spread its pods and volumes over 3 [[zones|nodes]]".to_owned(),
        _ if has_failover(group) => "run 3 pods, one [[in each zone|on each node]]",
        EngineFamily::Postgres if run_by.is_some() => {
            "turn on its automatic failover, with 3 pods [[in 3 zones|on 3 nodes]]"
        }
        EngineFamily::Postgres if runs_patroni(group.writer) => "run 3 pods, one [[in each zone|on each node]]",
        EngineFamily::Postgres => {
            "run 3 pods with replication and automatic failover, one [[in each zone|on each node]]"
        }
        EngineFamily::Redis if run_by == Some(RunBy::RedisCluster) => {
            "give each shard a replica [[in another zone|on another node]]"
        }
        EngineFamily::Redis if run_by == Some(RunBy::Sentinel) => WITH_SENTINELS,
        EngineFamily::Redis => return AdvisedTopology::Sentinel.advise(WITH_SENTINELS),
        EngineFamily::Mongo => WITH_MAJORITY_WRITES,
        EngineFamily::Mysql | EngineFamily::Other => "run replicated instances [[in 3 zones|on 3 nodes]]",
    };
    usual.to_owned()
}

/// Completes the origins. A field that is unknown gets no advice, so that the report asks for its value.
pub(super) fn add_origins(group: &mut ServerGroup<'_>) {
    let writer = group.writer;
    let redundancy = redundancy_advice(group);
    let at = |field: &str| Origin::new(&writer.workload.kind, &writer.workload.name, field);

    // More replicas of a primary's own workload would be further primaries.
    let members = if has_enough_pods(group) {
        pod_field(&writer.workload.kind, "topologySpreadConstraints")
    } else {
        "spec.replicas".to_owned()
    };
    let mut all = vec![
        ("", at("")),
        ("members", at(&members).advice(&redundancy)),
        (
            "backups",
            at("").advice(
                "add a dump CronJob or a Velero Schedule that covers it; the RPO cannot be shorter than its interval",
            ),
        ),
    ];
    if group.spec.volume.is_some() {
        let origin = at(&pod_field(&writer.workload.kind, "volumes"));
        let path = writer
            .data_place()
            .mount_path
            .map(|path| format!(" (mountPath: {path})"))
            .unwrap_or_default();
        all.push((
            "volume",
            origin.advice(format!(
                "mount a PVC at its data directory{path}; save its data first, because the pod restarts empty"
            )),
        ));
    }
    if group.spec.replication == Some(ReplicationMode::None) {
        all.push(("replication", at("spec.replicas").advice(&redundancy)));
    }
    if group.spec.failover.mode == Some(FailoverMode::None) {
        all.push(("failover.mode", at("").advice(&redundancy)));
    }
    for (field, origin) in all {
        group.origins.entry(field).or_insert(origin);
    }
}
