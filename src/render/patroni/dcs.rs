//! Patroni's DCS configuration: timeouts, replication mode, parameters, `pg_hba` lines, slots and standby cluster.
//!
//! Everything here is cluster-wide, on hosts and on Kubernetes. Per-member settings such as addresses and directories
//! belong in the platform's files.

use serde_json::{Map, Value, json};

use super::fetch_wal;
use crate::blueprint::postgres_settings::max_slot_wal_size;
use crate::blueprint::raw::{CrossRegionMode, Replication};
use crate::blueprint::units::Bytes;
use crate::blueprint::{Postgres, PostgresRole, Region, names};

/// The superuser.
pub(crate) const SUPERUSER: &str = names::SQL_ROLES[0];
/// The role that standbys replicate as.
pub(crate) const REPLICATION: &str = names::SQL_ROLES[1];
/// The role that `pg_rewind` uses; Patroni grants it the four functions that it needs.
pub(crate) const REWIND: &str = names::SQL_ROLES[2];
/// The role that the metrics exporter logs in as, a member of `pg_monitor`.
pub(crate) const MONITORING: &str = names::SQL_ROLES[3];
/// The user of Patroni's REST API.
pub(crate) const REST_USER: &str = "patroni";
/// The publication that subscribing regions read.
pub(crate) const PUBLICATION: &str = "hagen";

/// Where a member's pod has its configuration and scripts.
const POD_CONFIG_DIR: &str = "/etc/patroni";

/// The platform-specific inputs of the DCS configuration.
pub(crate) struct DcsInputs<'a> {
    pub cluster: &'a Postgres,
    pub region: &'a Region,
    /// The directory with `tls.crt`, `tls.key` and `ca.crt`, as the server sees it; without it nothing is encrypted.
    pub certificates: Option<String>,
    /// From where members of any region come: addresses for `pg_hba.conf`, such as `10.0.1.11/32` or `all`.
    pub members: Vec<String>,
    /// From where clients come: routers, pools, pods.
    pub clients: Vec<String>,
    /// The port that the endpoint of a region's primary answers on.
    pub endpoint_port: u16,
    /// The pgBackRest command without its subcommand, if it is the same on all members. Otherwise each member's file
    /// must set `archive_command` and `restore_command`.
    pub pgbackrest: Option<String>,
}

/// The namespace that Patroni keeps its keys below: one for each system, so that systems may share an etcd.
pub(crate) fn key_namespace(blueprint: &str) -> String {
    format!("/hagen/{blueprint}/")
}

/// The section `bootstrap.dcs`.
pub(crate) fn bootstrap_section(inputs: &DcsInputs<'_>) -> Value {
    let spec = &inputs.cluster.spec;
    let failover = &spec.failover;
    let mut dcs = Map::new();
    dcs.insert("ttl".into(), failover.ttl.secs().into());
    dcs.insert("loop_wait".into(), failover.loop_wait.secs().into());
    dcs.insert("retry_timeout".into(), failover.retry_timeout.secs().into());
    dcs.insert("maximum_lag_on_failover".into(), failover.maximum_lag.get().into());
    dcs.insert(
        "primary_start_timeout".into(),
        failover.primary_start_timeout.secs().into(),
    );
    dcs.insert("failsafe_mode".into(), failover.failsafe.into());
    // A member on another timeline is not a candidate.
    dcs.insert("check_timeline".into(), true.into());
    // All `synchronous_*` keys are always written, so that a change of the mode leaves no former value in effect.
    match spec.replication() {
        Replication::Asynchronous => dcs.insert("synchronous_mode".into(), false.into()),
        Replication::Synchronous | Replication::SynchronousStrict => dcs.insert("synchronous_mode".into(), true.into()),
        Replication::Quorum => dcs.insert("synchronous_mode".into(), "quorum".into()),
    };
    dcs.insert(
        "synchronous_mode_strict".into(),
        (spec.replication() == Replication::SynchronousStrict).into(),
    );
    if spec.replication().is_synchronous() {
        dcs.insert("synchronous_node_count".into(), spec.synchronous_nodes.into());
    }
    if let Some(standby) = standby_cluster(inputs) {
        dcs.insert("standby_cluster".into(), standby);
    }
    let slots = permanent_slots(inputs);
    if !slots.is_empty() {
        dcs.insert("slots".into(), slots.into());
    }
    dcs.insert("postgresql".into(), postgresql_section(inputs));
    Value::Object(dcs)
}

fn postgresql_section(inputs: &DcsInputs<'_>) -> Value {
    let mut section = Map::new();
    // A former primary rejoins by rewinding instead of a full copy (R-PG-18).
    section.insert("use_pg_rewind".into(), true.into());
    section.insert("use_slots".into(), true.into());
    if let Some(command) = inputs
        .pgbackrest
        .as_deref()
        .filter(|_| inputs.cluster.spec.backup.is_some())
    {
        section.insert(
            "recovery_conf".into(),
            json!({ "restore_command": fetch_wal::restore_command(POD_CONFIG_DIR, command) }),
        );
    }
    section.insert("parameters".into(), server_parameters(inputs).into());
    section.insert("pg_hba".into(), pg_hba(inputs).into());
    Value::Object(section)
}

/// The standby cluster's section, where the region streams from the primary one.
fn standby_cluster(inputs: &DcsInputs<'_>) -> Option<Value> {
    if inputs.cluster.role(inputs.region) != Some(PostgresRole::Standby) {
        return None;
    }
    let host = inputs.cluster.endpoint(&inputs.cluster.primary_region)?;
    Some(json!({
        "host": host,
        "port": inputs.endpoint_port,
        "primary_slot_name": names::standby_slot(&inputs.region.name),
        "create_replica_methods": ["basebackup"],
    }))
}

/// The slots that outlive a failover: one for each region that reads from this one (F-PT-13, R-PG-29).
fn permanent_slots(inputs: &DcsInputs<'_>) -> Map<String, Value> {
    let mut slots = Map::new();
    let cluster = inputs.cluster;
    let region = inputs.region;
    let Some(cross) = cluster.spec.cross_region.as_ref().filter(|_| region.is_primary()) else {
        return slots;
    };
    for to in &cross.to {
        match cross.mode {
            CrossRegionMode::StreamingStandby => {
                slots.insert(names::standby_slot(to), json!({ "type": "physical" }));
            }
            CrossRegionMode::Logical => {
                let slot = json!({ "type": "logical", "database": cluster.database, "plugin": "pgoutput" });
                slots.insert(names::subscriber_slot(to), slot);
            }
        }
    }
    slots
}

/// The parameters of PostgreSQL, all in the consensus store: Patroni ignores the ones that it controls anywhere else
/// (R-PG-03).
pub(crate) fn server_parameters(inputs: &DcsInputs<'_>) -> Map<String, Value> {
    let cluster = inputs.cluster;
    let spec = &cluster.spec;
    // A lost region keeps its senders: another number would need a restart.
    let regions = spec.cross_region.as_ref().map_or(0, |c| c.to.len() + c.lost_copies);
    // A standby needs at least the senders of its primary, and the roles can be exchanged: so all take those of the
    // largest region.
    let streaming = spec
        .cross_region
        .as_ref()
        .filter(|c| c.mode == CrossRegionMode::StreamingStandby);
    let members = cluster
        .member_count(inputs.region)
        .max(streaming.map_or(0, |c| c.most_hosts));
    // Each member may stream and be copied at once; backups and other regions come on top. Never below Patroni's
    // default.
    let senders = (2 * members + 2 * regions + 4).max(10);
    // A subscriber decodes nothing; WAL for others costs more, and a slot would have to be kept for them (R-PG-29).
    let logical = cluster.role(inputs.region) == Some(PostgresRole::Primary)
        && spec
            .cross_region
            .as_ref()
            .is_some_and(|c| c.mode == CrossRegionMode::Logical);
    let mut parameters = Map::new();
    let mut set = |name: &str, value: Value| {
        parameters.insert(name.to_owned(), value);
    };
    set("wal_level", if logical { "logical" } else { "replica" }.into());
    set("hot_standby", "on".into());
    set("wal_log_hints", "on".into());
    set("max_wal_senders", senders.into());
    set("max_replication_slots", senders.into());
    set("wal_keep_size", wal_keep_size(cluster).postgres().into());
    set("max_slot_wal_keep_size", max_slot_wal_size(cluster).postgres().into());
    set("password_encryption", "scram-sha-256".into());
    // A dead client's or standby's connection ends in seconds, not in hours.
    set("tcp_keepalives_idle", 10.into());
    set("tcp_keepalives_interval", 5.into());
    set("tcp_keepalives_count", 3.into());
    set("tcp_user_timeout", "30s".into());
    set("log_lock_waits", "on".into());
    set("log_checkpoints", "on".into());
    if spec.version() >= 14 {
        // Ends a query whose client is gone.
        set("client_connection_check_interval", "10s".into());
    }
    if let Some(directory) = &inputs.certificates {
        set("ssl", "on".into());
        set("ssl_cert_file", format!("{directory}/tls.crt").into());
        set("ssl_key_file", format!("{directory}/tls.key").into());
        set("ssl_ca_file", format!("{directory}/ca.crt").into());
        set("ssl_min_protocol_version", "TLSv1.2".into());
    }
    if let Some(backup) = &spec.backup {
        set("archive_mode", "on".into());
        if let Some(command) = &inputs.pgbackrest {
            set("archive_command", archive_command(command).into());
        }
        set(
            "archive_timeout",
            format!("{}s", backup.archive_timeout().secs()).into(),
        );
    }
    for (name, value) in &spec.parameters {
        parameters.insert(name.to_string(), parameter_value(&value.0));
    }
    parameters
}

/// A parameter as it was written: whole numbers stay numbers.
fn parameter_value(text: &str) -> Value {
    text.parse::<i64>()
        .ok()
        .filter(|n| n.to_string() == text)
        .map_or_else(|| text.into(), Value::from)
}

pub(crate) fn archive_command(pgbackrest: &str) -> String {
    format!("{pgbackrest} archive-push \"%p\"")
}

/// The WAL kept regardless of slots, for a rewind after a failover.
fn wal_keep_size(cluster: &Postgres) -> Bytes {
    Bytes::new(((max_slot_wal_size(cluster).get() / 10) >> 20 << 20).clamp(128 << 20, 1 << 30))
}

/// The lines of `pg_hba.conf`: a password for everybody, no superuser from outside, TLS where there are certificates.
pub(crate) fn pg_hba(inputs: &DcsInputs<'_>) -> Vec<String> {
    let host = if inputs.certificates.is_some() {
        "hostssl"
    } else {
        "host"
    };
    let mut lines = vec!["local all all scram-sha-256".to_owned()];
    // Patroni needs this line to read its own server's timeline. Without it no member is ever a failover candidate.
    lines.push(format!("local replication {REPLICATION} scram-sha-256"));
    lines.push(format!("host all {SUPERUSER} all reject"));
    for from in &inputs.members {
        lines.push(format!("{host} replication {REPLICATION} {from} scram-sha-256"));
        lines.push(format!("{host} {SUPERUSER} {REWIND} {from} scram-sha-256"));
        lines.push(format!("{host} all {MONITORING} {from} scram-sha-256"));
    }
    let logical = inputs
        .cluster
        .spec
        .cross_region
        .as_ref()
        .is_some_and(|c| c.mode == CrossRegionMode::Logical);
    for from in &inputs.clients {
        // The endpoint that another region reads from is a router.
        lines.push(format!("{host} replication {REPLICATION} {from} scram-sha-256"));
        lines.push(format!("{host} {SUPERUSER} {REWIND} {from} scram-sha-256"));
        if logical {
            lines.push(format!(
                "{host} {} {REPLICATION} {from} scram-sha-256",
                inputs.cluster.database
            ));
        }
        lines.push(format!("host all {REPLICATION},{REWIND} {from} reject"));
        lines.push(format!("{host} all all {from} scram-sha-256"));
    }
    // A host that is both member and client would produce duplicates.
    let mut seen = std::collections::BTreeSet::new();
    lines.retain(|line| seen.insert(line.clone()));
    lines
}

/// The pgBackRest command for a cluster; its stanza is the one of `pgbackrest.conf` (R-PG-42).
pub(crate) fn pgbackrest_command(cluster: &Postgres, config: Option<&str>) -> String {
    let config = config.map(|path| format!(" --config={path}")).unwrap_or_default();
    format!("pgbackrest{config} --stanza={}", names::stanza(&cluster.name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_stay_numbers_and_texts_stay_texts() {
        assert_eq!(parameter_value("100"), json!(100));
        assert_eq!(parameter_value("0100"), json!("0100"));
        assert_eq!(parameter_value("4GB"), json!("4GB"));
        assert_eq!(parameter_value("on"), json!("on"));
    }
}
