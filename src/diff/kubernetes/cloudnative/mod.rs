//! Rates changes to CloudNativePG objects, as operators 1.30 and 1.31 apply them.

pub(super) mod archives;
pub(super) mod equivalence;
mod logins;
mod volumes;

use std::cmp::Ordering;

use serde_json::Value;

use super::subject::{ChangedField, is_from_hagen};
use super::{addresses, backups, containers, protection, workloads};
use crate::diff::{Change, ChangeKind, Risk, RiskRating, content};
use crate::knowledge::image::ImageName;
use crate::knowledge::image_bases::describe_other_base;
use crate::knowledge::image_versions::postgres_major;
use crate::kubernetes::tree::{ObjectTree, array_or_empty};
use archives::{ClusterArchive, keeps_archive, starts_later_generation};

/// The fields of a Cluster that reach a part of the pod which the operator compares (`ComparePodSpecs`).
const RESTARTED: [&str; 15] = [
    "env",
    "envFrom",
    "ephemeralVolumeSource",
    "ephemeralVolumesSizeLimit",
    "livenessProbeTimeout",
    "logLevel",
    "podSecurityContext",
    "probes",
    "projectedVolumeTemplate",
    "resources",
    "schedulerName",
    "seccompProfile",
    "securityContext",
    "startDelay",
    "stopDelay",
];

const RELOADED: [&str; 14] = [
    "description",
    "enablePDB",
    "failoverDelay",
    "immediateShutdownTimeout",
    "inheritedMetadata",
    "monitoring",
    "nodeMaintenanceWindow",
    "primaryLease",
    "primaryUpdateMethod",
    "primaryUpdateStrategy",
    "replicationSlots",
    "resourcesUpdateStrategy",
    "smartShutdownTimeout",
    "switchoverDelay",
];

/// The operator preloads each of these libraries while a parameter starts with its name.
const MANAGED_LIBRARIES: [&str; 4] = ["auto_explain", "pg_failover_slots", "pg_stat_statements", "pgaudit"];

fn restart_rating() -> RiskRating {
    RiskRating::new(
        Risk::BriefOutage,
        "the operator restarts the standbys one by one, then switches over or restarts the primary",
    )
}

fn reload_rating() -> RiskRating {
    RiskRating::new(Risk::Reload, "the operator applies the change without a restart")
}

fn refused_rating(why: &'static str) -> RiskRating {
    RiskRating::new(Risk::Recreate, why).by("set the deployed value in the blueprint, under `kubernetes.spec`")
}

fn other_login_rules_rating() -> RiskRating {
    RiskRating::new(
        Risk::BriefOutage,
        "clients that do not meet the new login rules or certificates fail",
    )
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
    let keys = field.keys.strip_prefix(&["spec"])?;
    Some(match keys {
        ["bootstrap", keys @ ..] => logins::rate_bootstrap(field, keys),
        ["instances"] => workloads::rate_replicas(field)?,
        ["imageName" | "imageCatalogRef", ..] => rate_image(field),
        [section @ ("storage" | "walStorage" | "tablespaces"), keys @ ..] => {
            volumes::rate_volume(field, section, keys)?
        }
        ["postgresql", keys @ ..] => rate_server_field(field, keys)?,
        ["minSyncReplicas" | "maxSyncReplicas"] => rate_synchronous(field, keys)?,
        ["certificates" | "podSelectorRefs", ..] => other_login_rules_rating(),
        ["plugins", ..] => archives::rate_plugins(field)?,
        ["backup", "barmanObjectStore" | "retentionPolicy", ..] => archives::rate_built_in(field),
        ["backup", "volumeSnapshot", ..] if field.new.at("spec.backup.volumeSnapshot").is_null() => {
            RiskRating::new(Risk::DataLoss, "backups by volume snapshot are no longer taken")
        }
        ["backup", "volumeSnapshot", "online"] if field.after == false => {
            RiskRating::new(Risk::Outage, "each snapshot stops the instance that it is taken from")
        }
        ["backup", "target" | "volumeSnapshot", ..] => backups::next_backup_rating(),
        ["postgresUID" | "postgresGID"] | ["replicationSlots", "highAvailability", "slotPrefix"] => {
            refused_rating("the operator refuses a change of this field")
        }
        ["serviceAccountName"] if field.is_replaced() => refused_rating("this field cannot change once it is set"),
        ["serviceAccountName" | "serviceAccountTemplate", ..] if ClusterArchive::of(field.old, &[]).is_some() => {
            backups::other_login_rating()
        }
        ["serviceAccountTemplate", ..] => reload_rating(),
        ["externalClusters", keys @ ..] => rate_external_clusters(field, keys)?,
        // `recovered` rates a change of the writer.
        ["replica"] | ["replica", "self" | "primary" | "source" | "promotionToken"] => reload_rating(),
        ["enableSuperuserAccess" | "superuserSecret", ..] if field.old["spec"]["enableSuperuserAccess"] != true => {
            reload_rating()
        }
        ["enableSuperuserAccess"] => RiskRating::new(Risk::Outage, "clients that log in as postgres are refused"),
        ["superuserSecret", ..] => {
            RiskRating::unrated("hagen cannot tell whether the other Secret contains the same password for postgres")
        }
        ["managed", "roles", keys @ ..] => logins::rate_roles(field, keys)?,
        ["managed", "services", keys @ ..] => rate_services(field, keys)?,
        ["affinity" | "topologySpreadConstraints", ..] => {
            restart_rating().by("check that the new rules allow each instance a node that can mount its volume")
        }
        ["imagePullPolicy" | "imagePullSecrets" | "priorityClassName", ..] => RiskRating::new(
            Risk::Reload,
            "the change applies to new pods, and the operator restarts none for it",
        ),
        // The instance reads these from the Cluster, not from its pod.
        ["probes", _, "isolationCheck" | "type" | "maximumLag", ..] => rate_reloaded(field, keys),
        // The lease's duration sets the grace period of the liveness probe.
        ["serviceAccountName"] | ["monitoring", "tls", ..] | ["primaryLease", "leaseDurationSeconds"] => {
            restart_rating()
        }
        [key, ..] if RESTARTED.contains(key) => restart_rating(),
        [key, ..] if RELOADED.contains(key) => rate_reloaded(field, keys),
        _ => return None,
    })
}

fn rate_reloaded(field: &ChangedField<'_>, keys: &[&str]) -> RiskRating {
    protection::rate_switch_field(field.subject, keys, field.after).unwrap_or_else(reload_rating)
}

/// Rates a field below `spec.postgresql`.
fn rate_server_field(field: &ChangedField<'_>, keys: &[&str]) -> Option<RiskRating> {
    Some(match keys {
        ["parameters", name] if switches_library(field, name) => restart_rating(),
        ["parameters", name] => {
            let values = equivalence::effective_values(field);
            let [before, after] = values.each_ref().map(|value| value.is_set().then_some(value));
            content::rate_parameter(name, before, after, restart_rating())
        }
        ["shared_preload_libraries" | "extensions"] if !drops_extension(field) => restart_rating(),
        ["shared_preload_libraries" | "extensions", ..] => {
            RiskRating::unrated("the instances restart, and hagen cannot tell whether the data needs the old extension")
        }
        ["synchronous", keys @ ..] => rate_synchronous(field, keys)?,
        ["pg_hba"] if only_admits_replication(field) => reload_rating(),
        ["pg_hba" | "pg_ident" | "ldap", ..] => other_login_rules_rating(),
        ["enableAlterSystem" | "promotionTimeout"] => reload_rating(),
        _ => return None,
    })
}

/// Whether a parameter makes the operator load or unload a library, which needs a restart.
fn switches_library(field: &ChangedField<'_>, parameter: &str) -> bool {
    let library = parameter.split('.').next().unwrap_or_default();
    let is_loaded = |cluster: &Value| {
        let mut parameters = cluster.at("spec.postgresql.parameters").entries();
        let listed = cluster.at("spec.postgresql.shared_preload_libraries").items();
        parameters.any(|(name, _)| name.starts_with(library)) || listed.iter().any(|name| name == library)
    };
    MANAGED_LIBRARIES.contains(&library) && is_loaded(field.old) != is_loaded(field.new)
}

/// No table depends on the managed libraries.
fn drops_extension(field: &ChangedField<'_>) -> bool {
    let mut old = field.before.items().iter();
    old.any(|item| !field.after.items().contains(item) && !MANAGED_LIBRARIES.contains(&item.text("")))
}

/// The Services that the operator creates for a Cluster.
pub(super) fn service_names(cluster: &Value) -> Vec<String> {
    let services = cluster.at("spec.managed.services");
    let disabled = services["disabledDefaultServices"].items();
    let defaults = ["rw", "ro", "r"]
        .into_iter()
        .filter(|ending| !disabled.contains(&Value::from(*ending)))
        .map(|ending| format!("{}-{ending}", cluster.text("metadata.name")));
    let additional = services["additional"].items().iter();
    defaults
        .chain(additional.map(|service| service.text("serviceTemplate.metadata.name").to_owned()))
        .collect()
}

fn rate_services(field: &ChangedField<'_>, keys: &[&str]) -> Option<RiskRating> {
    let remaining = service_names(field.new);
    if let Some(name) = service_names(field.old).iter().find(|name| !remaining.contains(name)) {
        let why = format!("the operator deletes the Service `{name}`, so its clients reach no database");
        return Some(RiskRating::new(Risk::Outage, why));
    }
    match keys {
        ["disabledDefaultServices"] => Some(reload_rating()),
        ["additional"] if field.is_added() || field.only_adds_items() => Some(reload_rating()),
        _ => None,
    }
}

/// Whether an annotation of a Cluster stands for a part of its `spec`, so that its removal matters too.
pub(super) fn configures_instances(annotation: &str) -> bool {
    [
        "cnpg.io/podPatch",
        "alpha.cnpg.io/",
        "container.apparmor.security.beta.kubernetes.io/",
    ]
    .iter()
    .any(|start| annotation.starts_with(start))
}

/// Rates an annotation that the operator acts on, unless its new value switches protection off.
pub(super) fn rate_annotation(field: &ChangedField<'_>, name: &str) -> Option<RiskRating> {
    if field.subject.kind != "Cluster" {
        return None;
    }
    let was_off = protection::rate_switch_annotation(name, field.before).is_some();
    Some(match name {
        "kubectl.kubernetes.io/restartedAt" if field.after.is_set() => restart_rating(),
        "alpha.cnpg.io/enableInstancePprof" => restart_rating(),
        // PostgreSQL reads `archive_mode` only when it starts.
        "cnpg.io/skipWalArchiving" if was_off => {
            restart_rating().by("take a backup afterwards, because no restore can pass the gap in the archive")
        }
        "cnpg.io/reconciliationLoop" | "cnpg.io/reconcilePodSpec" if was_off => RiskRating::new(
            Risk::BriefOutage,
            "the operator applies the changes that have waited, which may restart the instances",
        ),
        "cnpg.io/hibernation" | "cnpg.io/fencedInstances" if was_off => {
            RiskRating::new(Risk::Reload, "the stopped instances start again")
        }
        "cnpg.io/reloadedAt" => reload_rating(),
        _ if configures_instances(name) => field.unrated(),
        _ => return None,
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

fn major_version(cluster: &Value) -> Option<u64> {
    if let Some(major) = cluster.at("spec.imageCatalogRef.major").as_u64() {
        return Some(major);
    }
    postgres_major(cluster.text("spec.imageName")).map(u64::from)
}

/// The name of the catalog, or that of the image without its registry, such as `postgis`.
fn image_family(cluster: &Value) -> &str {
    let repository = ImageName::parse(cluster.text("spec.imageName")).repository;
    let catalog = cluster.at("spec.imageCatalogRef.name").as_str();
    catalog.or(repository.rsplit('/').next()).unwrap_or_default()
}

/// In a takeover, another image is more likely hagen's default than an intended update.
fn may_lose_extensions(field: &ChangedField<'_>) -> bool {
    let old = image_family(field.old);
    let is_plain = matches!(old, "postgres" | "postgresql");
    let is_takeover = !is_from_hagen(field.old) && !field.subject.is_handwritten;
    is_takeover || !is_plain && old != image_family(field.new)
}

/// Whether the Cluster was created with the locale C, which PostgreSQL implements without the C library.
fn has_plain_locale(cluster: &Value) -> bool {
    let initdb = cluster.at("spec.bootstrap.initdb");
    let is_plain = |key: &str| matches!(initdb[key].as_str(), None | Some("C" | "POSIX"));
    // Restored or cloned data has the locale of its source.
    let is_copy = ["recovery", "pg_basebackup"]
        .iter()
        .any(|method| cluster.at("spec.bootstrap")[method].is_set());
    !is_copy
        && ["locale", "localeCollate", "localeCType"].into_iter().all(is_plain)
        && initdb["localeProvider"] != "icu"
        && initdb["options"].is_null()
}

/// Rates an image, or a catalog of images, that is built on another distribution.
pub(in crate::diff) fn rate_other_base(old: &Value, new: &Value) -> Option<RiskRating> {
    let [before, after] = [old, new].map(|cluster| {
        let catalog = cluster.at("spec.imageCatalogRef.name").as_str();
        catalog.or(cluster.at("spec.imageName").as_str())
    });
    let why = describe_other_base(before?, after?)?;
    (!has_plain_locale(old)).then(|| RiskRating::unrated(why))
}

fn rate_image(field: &ChangedField<'_>) -> RiskRating {
    let Some((old, new)) = major_version(field.old).zip(major_version(field.new)) else {
        return RiskRating::unrated(
            "one side names no version, and the operator's default image may have another major version; set `image` \
             to the image that runs",
        );
    };
    if let Some(rating) = rate_other_base(field.old, field.new).filter(|_| old == new) {
        return rating;
    }
    match new.cmp(&old) {
        Ordering::Less => RiskRating::new(Risk::Recreate, "the operator refuses an earlier major version")
            .by("set the deployed `version` in the blueprint"),
        Ordering::Greater if keeps_archive(field) => RiskRating::new(
            Risk::DataLoss,
            "pg_upgrade starts again at timeline 1, so the new major version can overwrite WAL that the earlier \
             backups in this archive need",
        )
        .by("raise `backup.generation` in the same change, plan a downtime, and take a backup afterwards"),
        Ordering::Greater => major_upgrade_rating(field),
        Ordering::Equal if may_lose_extensions(field) => RiskRating::unrated(
            "the instances restart, and hagen cannot tell whether the new image has the extensions and collations that \
             the data needs",
        ),
        Ordering::Equal => restart_rating(),
    }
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
    major_version(field.old)
        .zip(major_version(field.new))
        .is_some_and(|(old, new)| new > old)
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

/// The number of standbys that confirm a commit, in the current or in the older notation.
fn confirming_standbys(cluster: &Value) -> u64 {
    let number = cluster.at("spec.postgresql.synchronous.number").as_u64();
    number.or(cluster.at("spec.maxSyncReplicas").as_u64()).unwrap_or(0)
}

/// The quorum only restricts promotions. Commits wait for the same standbys as before.
fn failover_quorum_rating() -> RiskRating {
    RiskRating::new(
        Risk::Reload,
        "no instance restarts and no commit waits longer; from now on, a failover that could lose confirmed commits \
         waits for your decision",
    )
}

fn rate_synchronous(field: &ChangedField<'_>, keys: &[&str]) -> Option<RiskRating> {
    let has_fewer = confirming_standbys(field.new) < confirming_standbys(field.old);
    let has_section = field.new.at("spec.postgresql.synchronous").is_set();
    let is_weaker = match keys {
        ["minSyncReplicas"] if !has_section => field.after.as_u64() < field.before.as_u64(),
        [] | ["number" | "minSyncReplicas" | "maxSyncReplicas"] => has_fewer,
        _ if !has_section => true,
        ["dataDurability"] => field.after == "preferred",
        ["failoverQuorum"] if field.after == true => return Some(failover_quorum_rating()),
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
        [] if old["replica"].is_set() && entries.iter().any(is_region) => Some(RiskRating::new(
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
    if replica["enabled"] == true {
        return replica["source"].as_str();
    }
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
        ["serviceTemplate", keys @ ..] if sets_only_distribution(field, keys) => Some(addresses::spreads_differently()),
        ["pgbouncer", "poolMode"] => rate_pool_setting(field, "pool_mode"),
        ["pgbouncer", "parameters", name] => rate_pool_setting(field, name),
        _ => None,
    }
}

/// A map that is added or removed is one change, so `keys` may end anywhere above the field.
fn sets_only_distribution(field: &ChangedField<'_>, keys: &[&str]) -> bool {
    let Some(below) = ["spec", "trafficDistribution"].strip_prefix(keys) else {
        return false;
    };
    [field.before, field.after].into_iter().all(|value| {
        let mut steps = below.iter();
        value.is_null() || steps.try_fold(value, |map, key| only_entry(map, key)).is_some()
    })
}

fn only_entry<'a>(map: &'a Value, key: &str) -> Option<&'a Value> {
    map.as_object().filter(|entries| entries.len() == 1)?.get(key)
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
