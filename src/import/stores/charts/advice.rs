//! Names the field behind each part of a store that workloads run, and the change to advise.

use super::group::ServerGroup;
use crate::blueprint::declared_stores::{FailoverMode, ReplicationMode};
use crate::import::objects::str_or_empty;
use crate::import::origins::Origin;
use crate::knowledge::engines::EngineFamily;
use crate::kubernetes::kinds::pod_field;

/// The key for the advice that gives a store replicas and a failover.
const REDUNDANCY: &str = "redundancy";

/// The change to a chart's values, by the field of the store.
fn chart_values(group: &ServerGroup<'_>, field: &str) -> Option<String> {
    let (labels, main) = (&group.writer.pod.object["metadata"]["labels"], &group.writer.main);
    let label = labels["helm.sh/chart"].as_str().unwrap_or(str_or_empty(&labels["chart"]));
    let chart = label.split(|c: char| c.is_ascii_digit()).next()?.trim_end_matches('-');
    // Many charts are called redis or postgresql, and each has other values.
    let is_bitnami = main.variables.contains_key("BITNAMI_DEBUG") || main.image().contains("bitnami");
    let values = match (is_bitnami, chart, field) {
        (true, "postgresql" | "postgresql-ha", "backups") => "backup.enabled=true",
        (true, "redis" | "valkey", "volume") if group.writer.sentinel.is_some() => "replica.persistence.enabled=true",
        (true, "postgresql" | "valkey" | "mysql" | "mariadb", "volume") => "primary.persistence.enabled=true",
        (true, "redis", "volume") => "master.persistence.enabled=true",
        (true, "postgresql-ha" | "redis-cluster" | "valkey-cluster", "volume") => "persistence.enabled=true",
        (true, "postgresql", "lag") => "replication.synchronousCommit=on and replication.numSynchronousReplicas=1",
        (true, "postgresql-ha", REDUNDANCY) => "postgresql.replicaCount=3",
        (true, "postgresql-ha", "failover.detection") => "a lower postgresql.repmgrReconnectAttempts",
        (true, "redis" | "valkey", REDUNDANCY) => {
            "architecture=replication, sentinel.enabled=true and replica.replicaCount=3"
        }
        (true, "redis" | "valkey", "failover.detection") => "a lower sentinel.downAfterMilliseconds",
        (true, "redis" | "valkey", "failover.retry") => "a lower sentinel.failoverTimeout",
        (true, "redis-cluster" | "valkey-cluster", REDUNDANCY) => "cluster.nodes=6 and cluster.replicas=1",
        (_, "redis-ha", "volume") => "persistentVolume.enabled=true",
        (_, "redis-ha", REDUNDANCY) => "replicas=3",
        (_, "redis-ha", "failover.detection") => "a lower sentinel.config.down-after-milliseconds",
        (_, "redis-ha", "failover.retry") => "a lower sentinel.config.failover-timeout",
        (_, "harbor", REDUNDANCY) if group.writer.engine.family == EngineFamily::Redis => {
            "redis.type=external, with a Redis that fails over,"
        }
        (_, "harbor", REDUNDANCY) => "database.type=external, with a PostgreSQL that fails over,",
        _ => return None,
    };
    Some(format!("set {values} in the values of the chart {chart}"))
}

/// More pods alone do not help a store that does not fail over.
fn redundancy_advice(group: &ServerGroup<'_>) -> String {
    let has_failover = group.spec.replicates() && group.spec.failover_mode() == Some(FailoverMode::Automatic);
    let usual = match group.writer.engine.family {
        _ if has_failover && group.pods() > 2 => return "spread its pods and volumes over 3 zones".to_owned(),
        _ if has_failover => "run 3 pods, one in each zone",
        EngineFamily::Postgres => "move it to a PostgreSQL that fails over, such as CloudNativePG or a managed one",
        EngineFamily::Redis => "run it with replicas and 3 Sentinels, in different zones",
        EngineFamily::Mysql | EngineFamily::Mongo | EngineFamily::Other => "run members that replicate, in 3 zones",
    };
    chart_values(group, REDUNDANCY).unwrap_or_else(|| usual.to_owned())
}

/// Completes the origins. A field that is unknown gets no advice, so that the report asks for its value.
pub(super) fn add_origins(group: &mut ServerGroup<'_>) {
    let (writer, redundancy) = (group.writer, redundancy_advice(group));
    let at = |field: &str| Origin::new(&writer.workload.kind, &writer.workload.name, field);
    let advised = |field, usual: &str| chart_values(group, field).unwrap_or_else(|| usual.to_owned());
    let mut all = vec![
        ("", at("")),
        ("members", at("spec.replicas").advice(&redundancy)),
        ("backups", at("").advice(advised("backups", "add a dump CronJob or a Velero Schedule that covers it"))),
    ];
    if group.spec.volume.is_some() {
        let origin = at(&pod_field(&writer.workload.kind, "volumes"));
        let path = writer.data_place().mount_path.map(|path| format!(" (mountPath: {path})")).unwrap_or_default();
        all.push(("volume", origin.advice(advised("volume", &format!("mount a claim at its data directory{path}")))));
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
    for field in ["lag", "failover.detection", "failover.retry"] {
        if let Some(advice) = chart_values(group, field) {
            group.origins.entry(field).or_insert_with(|| writer.main.origin("env").advice(&advice)).advice =
                Some(advice.clone());
        }
    }
}
