//! The values that CloudNativePG's definitions and its webhook fill in, so that a live object has them unasked.

use std::sync::LazyLock;

use serde_json::{Value, json};

/// The ConfigMap or Secret that the webhook adds to the custom queries of `spec.monitoring`.
pub(crate) const DEFAULT_QUERIES: &str = "cnpg-default-monitoring";

static DEFAULTS: LazyLock<Value> = LazyLock::new(|| {
    json!({
        "Cluster": cluster_defaults(),
        "ObjectStore": {"instanceSidecarConfiguration": {"logLevel": "info", "retentionPolicyIntervalSeconds": 1800}},
        "ScheduledBackup": {"backupOwnerReference": "none", "onlineConfiguration": {"waitForArchive": true}},
    })
});

/// The defaults of a kind in operators 1.30 and 1.31, in the shape of its `spec`. A map in place of a list describes
/// each item.
pub(crate) fn spec_defaults(kind: &str) -> &'static Value {
    &DEFAULTS[kind]
}

fn cluster_defaults() -> Value {
    let plugin = json!({"enabled": true, "isWALArchiver": false});
    let storage = json!({"resizeInUseVolumes": true});
    let snapshot = json!({
        "online": true,
        "onlineConfiguration": {"immediateCheckpoint": false, "waitForArchive": true},
        "snapshotOwnerReference": "none",
    });
    let service = json!({"serviceTemplate": {"spec": {"ports": {"protocol": "TCP"}}}, "updateStrategy": "patch"});
    json!({
        "affinity": {"podAntiAffinityType": "preferred"},
        "backup": {"target": "prefer-standby", "volumeSnapshot": snapshot},
        "bootstrap": {"initdb": {"encoding": "UTF8", "localeCollate": "C", "localeCType": "C"}},
        "enablePDB": true,
        "enableSuperuserAccess": false,
        "externalClusters": {"plugin": plugin},
        "failoverDelay": 0,
        "immediateShutdownTimeout": 30,
        "logLevel": "info",
        "managed": {
            "roles": {"connectionLimit": -1, "ensure": "present", "inherit": true},
            "services": {"additional": service},
        },
        "maxSyncReplicas": 0,
        "minSyncReplicas": 0,
        "monitoring": {
            "disableDefaultQueries": false,
            "enablePodMonitor": false,
            "podMonitorMetricRelabelings": {"action": "replace"},
            "podMonitorRelabelings": {"action": "replace"},
            "tls": {"enabled": false},
        },
        "nodeMaintenanceWindow": {"inProgress": false, "reusePVC": true},
        "plugins": plugin,
        "postgresGID": 26,
        "postgresUID": 26,
        "postgresql": {
            "parameters": default_parameters(),
            "syncReplicaElectionConstraint": {"enabled": false},
            "synchronous": {"dataDurability": "required", "failoverQuorum": false},
        },
        "primaryLease": {
            "leaseDurationSeconds": 15,
            "releasedLeaseDurationSeconds": 1,
            "renewDeadlineSeconds": 10,
            "retryPeriodSeconds": 2,
        },
        "primaryUpdateMethod": "restart",
        "primaryUpdateStrategy": "unsupervised",
        "probes": {
            "liveness": {"isolationCheck": {"connectionTimeout": 1000, "enabled": true, "requestTimeout": 1000}},
        },
        "replicationSlots": {
            "highAvailability": {"enabled": true, "slotPrefix": "_cnpg_"},
            "synchronizeReplicas": {"enabled": true},
            "updateInterval": 30,
        },
        "smartShutdownTimeout": 180,
        "startDelay": 3600,
        "stopDelay": 1800,
        "storage": storage,
        "switchoverDelay": 3600,
        "tablespaces": {"storage": storage, "temporary": false},
        "walStorage": storage,
    })
}

/// The webhook also overwrites `archive_mode`, with `always` in a replica cluster and `off` if archiving is skipped.
fn default_parameters() -> Value {
    json!({
        "archive_mode": "on",
        "archive_timeout": "5min",
        "dynamic_shared_memory_type": "posix",
        "full_page_writes": "on",
        "log_destination": "csvlog",
        "log_directory": "/controller/log",
        "log_filename": "postgres",
        "log_rotation_age": "0",
        "log_rotation_size": "0",
        "log_truncate_on_rotation": "false",
        "logging_collector": "on",
        "max_parallel_workers": "32",
        "max_replication_slots": "32",
        "max_worker_processes": "32",
        "shared_memory_type": "mmap",
        "shared_preload_libraries": "",
        "ssl_max_protocol_version": "TLSv1.3",
        "ssl_min_protocol_version": "TLSv1.3",
        "wal_keep_size": "512MB",
        "wal_level": "logical",
        "wal_log_hints": "on",
        "wal_receiver_timeout": "5s",
        "wal_sender_timeout": "5s",
    })
}
