//! Rates changes to CloudNativePG objects, and knows the values that its webhook fills in.

use serde_json::Value;

use super::subject::{ChangedField, image_version, string_at};
use super::{backups, containers, workloads};
use crate::blueprint::cloudnative::split_server_name;
use crate::diff::{Change, ChangeKind, Risk, RiskRating, content};
use crate::kubernetes::tree::array_or_empty;

const RESTARTED: [&str; 8] = [
    "affinity",
    "imagePullPolicy",
    "imagePullSecrets",
    "priorityClassName",
    "resources",
    "startDelay",
    "stopDelay",
    "topologySpreadConstraints",
];

const RELOADED: [&str; 6] = [
    "description",
    "inheritedMetadata",
    "monitoring",
    "primaryUpdateMethod",
    "smartShutdownTimeout",
    "switchoverDelay",
];

/// The parameters that the webhook writes into every Cluster.
const DEFAULT_PARAMETERS: [(&str, &str); 23] = [
    ("archive_mode", "always"),
    ("archive_mode", "on"),
    ("archive_timeout", "5min"),
    ("dynamic_shared_memory_type", "posix"),
    ("full_page_writes", "on"),
    ("log_destination", "csvlog"),
    ("log_directory", "/controller/log"),
    ("log_filename", "postgres"),
    ("log_rotation_age", "0"),
    ("log_rotation_size", "0"),
    ("log_truncate_on_rotation", "false"),
    ("logging_collector", "on"),
    ("max_parallel_workers", "32"),
    ("max_replication_slots", "32"),
    ("max_worker_processes", "32"),
    ("shared_memory_type", "mmap"),
    ("ssl_max_protocol_version", "TLSv1.3"),
    ("ssl_min_protocol_version", "TLSv1.3"),
    ("wal_keep_size", "512MB"),
    ("wal_level", "logical"),
    ("wal_log_hints", "on"),
    ("wal_receiver_timeout", "5s"),
    ("wal_sender_timeout", "5s"),
];

/// Whether the webhook sets this value. The defaults of the schema are filled in elsewhere.
pub(super) fn is_webhook_default(keys: &[&str], value: &Value) -> bool {
    match keys.strip_prefix(&["spec"]).unwrap_or_default() {
        ["postgresql", "parameters", name] => DEFAULT_PARAMETERS
            .iter()
            .any(|(known, default)| known == name && value == *default),
        ["bootstrap", "initdb", "encoding" | "localeCollate" | "localeCType"] => true,
        ["monitoring", "customQueriesConfigMap" | "customQueriesSecret"] => array_or_empty(value)
            .iter()
            .all(|source| source["name"] == "cnpg-default-monitoring"),
        ["probes", "liveness", "isolationCheck", _] => value == true || value == 1000,
        ["replicationSlots", "synchronizeReplicas", "enabled"] => value == true,
        _ => false,
    }
}

fn restart_rating() -> RiskRating {
    RiskRating::new(
        Risk::BriefOutage,
        "the operator restarts the standbys one by one, then switches over or restarts the primary",
    )
}

fn reload_rating() -> RiskRating {
    RiskRating::new(Risk::Reload, "the operator applies the change without a restart")
}

pub(super) fn rate_operator_field(field: &ChangedField<'_>) -> Option<RiskRating> {
    match field.subject.kind {
        "Cluster" => rate_cluster_field(field),
        "Pooler" => rate_pooler_field(field),
        "ObjectStore" => backups::rate_object_store(field, restart_rating()),
        "ScheduledBackup" => backups::rate_scheduled_backup(field),
        _ => None,
    }
}

fn rate_cluster_field(field: &ChangedField<'_>) -> Option<RiskRating> {
    Some(match field.keys.strip_prefix(&["spec"])? {
        ["bootstrap", _, "database"] if field.is_replaced() => content::settings::other_database(),
        ["bootstrap", _, "owner"] if field.is_replaced() => containers::renamed_role_rating(),
        [
            "bootstrap",
            "initdb",
            "postInitSQL" | "postInitTemplateSQL" | "postInitApplicationSQL",
        ] => RiskRating::new(
            Risk::None,
            "the operator runs these statements only in a new, empty Cluster",
        )
        .by("run the grants and your own statements on the primary; an existing database needs no archive guard"),
        ["bootstrap", ..] => RiskRating::new(
            Risk::None,
            "the operator reads this field only for a Cluster that has no volumes yet",
        )
        .by("to start from other data, follow \"Data is wrong or gone\" in the runbooks"),
        ["instances"] => workloads::rate_replicas(field)?,
        ["imageName"] => rate_image(field)?,
        ["storage" | "walStorage", "size"] => workloads::rate_volume_size(field)?,
        ["storage" | "walStorage", "storageClass"] => {
            RiskRating::new(Risk::Recreate, "only new volumes get another storage class").by(
                "replace one standby at a time with `kubectl cnpg destroy`, then switch over and replace the old \
                 primary",
            )
        }
        ["postgresql", "parameters", name] => {
            let [before, after] = [field.before, field.after].map(|value| (!value.is_null()).then_some(value));
            content::rate_parameter(name, before, after, restart_rating())
        }
        ["postgresql", "shared_preload_libraries"] => restart_rating(),
        ["postgresql", "synchronous", keys @ ..] => rate_synchronous(field, keys)?,
        ["postgresql", "pg_hba"] if only_admits_replication(field) => reload_rating(),
        ["postgresql", "pg_hba"] | ["certificates", ..] => RiskRating::new(
            Risk::BriefOutage,
            "clients that do not meet the new login rules or certificates fail",
        ),
        ["plugins", ..] => match (archive_of(field.old), archive_of(field.new)) {
            (Some(_), None) => RiskRating::new(
                Risk::DataLoss,
                "WAL is no longer archived, so no later write is backed up",
            ),
            // No backup in the former archive fits the new version, so this move costs nothing beyond the upgrade.
            (Some(_), Some(_)) if is_major_upgrade(field) && starts_later_generation(field) => {
                major_upgrade_rating(field)
            }
            (Some(old), Some(new)) if old != new => backups::moved_archive_rating(),
            (None, Some(_)) => restart_rating(),
            _ => return None,
        },
        ["serviceAccountTemplate", ..] if archive_of(field.old).is_none() => reload_rating(),
        ["serviceAccountTemplate", ..] => backups::other_login_rating(),
        ["externalClusters", keys @ ..] => rate_external_clusters(field, keys)?,
        // `recovered` rates a change of the writer.
        ["replica"] | ["replica", "self" | "primary" | "source" | "promotionToken"] => reload_rating(),
        ["enableSuperuserAccess"] if field.before != true => reload_rating(),
        ["enableSuperuserAccess"] => RiskRating::new(Risk::Outage, "clients that log in as postgres are refused"),
        ["managed", ..] if locks_out_role(field) => RiskRating::new(
            Risk::Outage,
            "a role is dropped or loses its login, so its clients are refused",
        ),
        ["managed", "roles", "login" | "createdb"] if field.after == true => reload_rating(),
        ["managed", "roles", "inRoles"] if field.is_added() || field.only_adds_items() => reload_rating(),
        ["managed"] | ["managed", "roles"] if field.is_added() || field.after.is_null() => reload_rating(),
        [key, ..] if RESTARTED.contains(key) => restart_rating(),
        [key, ..] if RELOADED.contains(key) => reload_rating(),
        _ => return None,
    })
}

fn locks_out_role(field: &ChangedField<'_>) -> bool {
    let [old, new] = [field.old, field.new].map(|cluster| array_or_empty(&cluster["spec"]["managed"]["roles"]));
    new.iter().any(|role| {
        let before = old
            .iter()
            .find(|before| before["name"] == role["name"])
            .unwrap_or(&Value::Null);
        (role["ensure"] == "absent" && before["ensure"] != "absent")
            || (before["login"] == true && role["login"] != true)
    })
}

fn only_admits_replication(field: &ChangedField<'_>) -> bool {
    let mut added = array_or_empty(field.after)
        .iter()
        .filter(|line| !array_or_empty(field.before).contains(line));
    (field.is_added() || field.only_adds_items())
        && added.all(|line| {
            line.as_str()
                .is_some_and(|line| line.starts_with("hostssl replication "))
        })
}

/// The ObjectStore, and the directory in it, to which a Cluster archives.
pub(super) fn archive_of(cluster: &Value) -> Option<(&str, &str)> {
    let plugins = array_or_empty(&cluster["spec"]["plugins"]);
    let plugin = plugins
        .iter()
        .find(|plugin| plugin["isWALArchiver"] == true && plugin["enabled"] != false)?;
    Some((
        string_at(plugin, "/parameters/barmanObjectName"),
        string_at(plugin, "/parameters/serverName"),
    ))
}

fn rate_image(field: &ChangedField<'_>) -> Option<RiskRating> {
    let (_, old) = image_version(field.before)?;
    let (_, new) = image_version(field.after)?;
    Some(match new.first().cmp(&old.first()) {
        std::cmp::Ordering::Less => RiskRating::new(Risk::Recreate, "the operator refuses an earlier major version")
            .by("set the deployed `version` in the blueprint"),
        std::cmp::Ordering::Greater if keeps_archive(field) => RiskRating::new(
            Risk::DataLoss,
            "pg_upgrade starts again at timeline 1, so the new major version can overwrite WAL that the earlier \
             backups in this archive need",
        )
        .by("raise `backup.generation` in the same change, plan a downtime, and take a backup afterwards"),
        std::cmp::Ordering::Greater => major_upgrade_rating(field),
        std::cmp::Ordering::Equal => restart_rating(),
    })
}

fn major_upgrade_rating(field: &ChangedField<'_>) -> RiskRating {
    if followed_region(field.new).is_some() {
        return RiskRating::new(
            Risk::Outage,
            "pg_upgrade cannot upgrade a standby, so this region stops replicating",
        )
        .by(
            "upgrade the primary region first, then rebuild this region's replica cluster (runbook \
             network-partition.md)",
        );
    }
    RiskRating::new(
        Risk::Outage,
        "the operator stops all instances for pg_upgrade, and no earlier backup fits the new version",
    )
    .by("plan a downtime, and take a backup as soon as the upgrade ends; until then, no new write can be restored")
}

fn is_major_upgrade(field: &ChangedField<'_>) -> bool {
    let major = |cluster: &Value| image_version(&cluster["spec"]["imageName"])?.1.first().copied();
    major(field.old)
        .zip(major(field.new))
        .is_some_and(|(old, new)| new > old)
}

fn keeps_archive(field: &ChangedField<'_>) -> bool {
    archive_of(field.old).is_some_and(|old| archive_of(field.new) == Some(old))
}

/// Whether only `backup.generation` rises. Any other directory may already hold the WAL of a database.
fn starts_later_generation(field: &ChangedField<'_>) -> bool {
    let Some((old_store, old_name)) = archive_of(field.old) else {
        return false;
    };
    let Some((new_store, new_name)) = archive_of(field.new) else {
        return false;
    };
    let (old_region, old_generation) = split_server_name(old_name);
    let (new_region, new_generation) = split_server_name(new_name);
    old_store == new_store && old_region == new_region && new_generation > old_generation
}

/// Adds advice where the operator refuses two changes together.
pub(super) fn add_split_advice(rendered: &Value, changes: &mut [Change]) {
    let sets_parameter = |change: &Change| {
        change.at.starts_with("spec.postgresql.parameters") && !matches!(change.what, ChangeKind::Foreign(_))
    };
    if rendered["spec"]["primaryUpdateMethod"] == "switchover"
        && changes.iter().any(sets_parameter)
        && let Some(image) = changes.iter_mut().find(|change| change.at == "spec.imageName")
    {
        let advice = "the operator refuses a new image together with new parameters: apply one of them first";
        image.graded.default_how(advice);
    }
}

fn rate_synchronous(field: &ChangedField<'_>, keys: &[&str]) -> Option<RiskRating> {
    let is_weaker = match keys {
        _ if field.new["spec"]["postgresql"]["synchronous"].is_null() => true,
        [] => false,
        ["number"] => field.after.as_u64() < field.before.as_u64(),
        ["dataDurability"] => field.after == "preferred",
        ["failoverQuorum"] => field.before == true,
        _ => return None,
    };
    Some(if is_weaker {
        RiskRating::new(
            Risk::DataLoss,
            "replication gets weaker, so a failover can lose confirmed commits",
        )
    } else {
        RiskRating::new(
            Risk::BriefOutage,
            "the change makes synchronous replication stricter than it is now; after that, commits stall while a \
             standby is missing",
        )
    })
}

/// The list names every region that holds a copy, and the sources of a restore or a migration.
fn rate_external_clusters(field: &ChangedField<'_>, keys: &[&str]) -> Option<RiskRating> {
    let old = &field.old["spec"];
    let new = &field.new["spec"];
    let entries = field
        .before
        .as_array()
        .map_or(std::slice::from_ref(field.before), Vec::as_slice);
    let is_region = |entry: &Value| {
        let login = &entry["connectionParameters"]["user"];
        array_or_empty(&old["managed"]["roles"])
            .iter()
            .any(|role| role["name"] == *login)
    };
    let is_followed = field
        .item_of("externalClusters")
        .is_some_and(|name| followed_region(field.new) == Some(name));
    match keys {
        [] if entries.iter().any(is_region) => Some(RiskRating::new(
            Risk::DataLoss,
            "a region leaves the replication, so its replica cluster is no longer kept",
        )),
        [] => Some(reload_rating()),
        ["plugin", "parameters", "serverName"] if is_major_upgrade(field) && starts_later_generation(field) => {
            Some(major_upgrade_rating(field))
        }
        _ if is_followed && old["replica"]["primary"] == new["replica"]["primary"] && !field.is_added() => None,
        _ => Some(reload_rating()),
    }
}

/// The region that a Cluster follows, unless it writes.
pub(super) fn followed_region(cluster: &Value) -> Option<&str> {
    let replica = &cluster["spec"]["replica"];
    let own = replica["self"]
        .as_str()
        .or_else(|| cluster["metadata"]["name"].as_str());
    replica["primary"].as_str().filter(|primary| Some(*primary) != own)
}

fn rate_pooler_field(field: &ChangedField<'_>) -> Option<RiskRating> {
    let restart = RiskRating::new(
        Risk::RollingRestart,
        "every pod of the pool is replaced, and its clients reconnect",
    );
    match field.keys.strip_prefix(&["spec"])? {
        ["instances"] => workloads::rate_replicas(field),
        ["template", keys @ ..] => containers::rate_template_field(field, keys, restart),
        ["deploymentStrategy" | "monitoring", ..] => Some(reload_rating()),
        ["cluster" | "type", ..] => Some(RiskRating::new(
            Risk::Outage,
            "the pool sends its clients to other servers",
        )),
        ["pgbouncer", "poolMode"] => rate_pool_setting(field, "pool_mode"),
        ["pgbouncer", "parameters", name] => rate_pool_setting(field, name),
        _ => None,
    }
}

/// Rates a setting as the line of pgbouncer.ini that the operator makes of it.
fn rate_pool_setting(field: &ChangedField<'_>, name: &str) -> Option<RiskRating> {
    let [before, after] = [field.before, field.after].map(|value| {
        format!(
            "[pgbouncer]\n{}",
            value
                .as_str()
                .map(|value| format!("{name} = {value}\n"))
                .unwrap_or_default()
        )
    });
    let changes = content::compare_entry("pgbouncer.ini", &before, &after)?;
    changes
        .into_iter()
        .map(|change| change.graded)
        .max_by_key(|rating| rating.risk)
}
