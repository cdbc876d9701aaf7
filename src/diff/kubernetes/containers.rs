//! Rates changes inside a pod template. For the pods of a store, each field needs a rule.

use std::collections::BTreeSet;

use serde_json::Value;

use super::subject::{ChangedField, StorePart, pod_template, string_at};
use crate::blueprint::fence;
use crate::diff::content::patroni::MAJOR_UPGRADE;
use crate::diff::content::settings::{changed_passphrase, other_database};
use crate::diff::{Risk, RiskRating};
use crate::knowledge::image::image_program;
use crate::knowledge::image_versions::{suggested_postgres_major, tag_numbers};
use crate::knowledge::redis_files::find_fork_conflict;
use crate::kubernetes::tree::array_or_empty;
use crate::render::open_files::{POOLER_COMMAND, WITH_RAISED_LIMIT};

/// The fields of a pod that decide where it runs and how it stops, but not what it does.
const PLACEMENT: [&str; 10] = [
    "affinity",
    "automountServiceAccountToken",
    "dnsConfig",
    "enableServiceLinks",
    "imagePullSecrets",
    "nodeSelector",
    "priorityClassName",
    "terminationGracePeriodSeconds",
    "tolerations",
    "topologySpreadConstraints",
];

/// Rates the field at `keys` below the template. `restart` is the rating of a change that only needs new pods.
pub(super) fn rate_template_field(field: &ChangedField<'_>, keys: &[&str], restart: RiskRating) -> Option<RiskRating> {
    // A hand-written workload may rename its volumes, so `handwritten` compares its PVCs instead.
    if !field.subject.is_handwritten && loses_claim(field, keys) {
        let why = "a persistent volume is no longer mounted where it was, so the pods start without its data";
        return Some(RiskRating::new(Risk::DataLoss, why).by("keep the volume and its path, or copy the data first"));
    }
    let is_exporter = field
        .item_of("containers")
        .is_some_and(|name| name.ends_with("exporter"));
    match keys {
        _ if field.subject.part.is_none() || is_exporter => Some(restart),
        _ if is_in_fence(field, keys) => Some(rate_fence(field, keys, restart)),
        ["metadata", ..] => Some(restart),
        ["spec", key, ..] if PLACEMENT.contains(key) => Some(restart),
        // Only a mount gives a volume an effect.
        ["spec", "volumes"] => Some(restart),
        ["spec", "volumes", "emptyDir" | "ephemeral" | "secret" | "projected", ..] => Some(restart),
        ["spec", "containers" | "initContainers", keys @ ..] => rate_container_field(field, keys, restart),
        _ => None,
    }
}

fn is_in_fence(field: &ChangedField<'_>, keys: &[&str]) -> bool {
    let is_only_gate = |list: &Value| matches!(array_or_empty(list), [only] if only["name"] == fence::GATE);
    field.item_of("containers") == Some(fence::SIDECAR)
        || field.item_of("initContainers") == Some(fence::GATE)
        || keys == ["spec", "initContainers"] && (is_only_gate(field.before) || is_only_gate(field.after))
}

fn rate_fence(field: &ChangedField<'_>, keys: &[&str], restart: RiskRating) -> RiskRating {
    match keys {
        ["spec", _] if field.after.is_null() => lost_fence_rating(),
        _ => restart,
    }
}

pub(super) fn lost_fence_rating() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "without the fence, an old primary that returns takes writes again",
    )
}

/// Whether the change takes a persistent volume from the path at which a container had it.
fn loses_claim(field: &ChangedField<'_>, keys: &[&str]) -> bool {
    if !matches!(
        keys,
        ["spec", "volumes", ..] | ["spec", "containers", "volumeMounts", ..]
    ) {
        return false;
    }
    let old = claim_mounts(field.old);
    let new = claim_mounts(field.new);
    old.difference(&new).any(|[volume, _, path, _]| {
        field.item_of("volumes").is_none_or(|item| item == *volume)
            && field
                .item_of("volumeMounts")
                .is_none_or(|item| item.split(':').next() == Some(*path))
    })
}

/// The volume, claim, path and subpath of each mount of a persistent volume.
fn claim_mounts(object: &Value) -> BTreeSet<[&str; 4]> {
    let pod = &pod_template(object).unwrap_or(&Value::Null)["spec"];
    let templates = array_or_empty(&object["spec"]["volumeClaimTemplates"]);
    let mut found = BTreeSet::new();
    for mount in array_or_empty(&pod["containers"])
        .iter()
        .flat_map(|container| array_or_empty(&container["volumeMounts"]))
    {
        let name = string_at(mount, "/name");
        let volume = array_or_empty(&pod["volumes"])
            .iter()
            .find(|volume| volume["name"] == name);
        let claim = volume.map_or("", |volume| string_at(volume, "/persistentVolumeClaim/claimName"));
        if !claim.is_empty() || templates.iter().any(|template| template["metadata"]["name"] == name) {
            found.insert([
                name,
                claim,
                string_at(mount, "/mountPath"),
                string_at(mount, "/subPath"),
            ]);
        }
    }
    found
}

fn rate_container_field(field: &ChangedField<'_>, keys: &[&str], restart: RiskRating) -> Option<RiskRating> {
    match keys {
        [] if field.item_of("containers") == Some("pgbackrest") => Some(if field.is_added() {
            restart
        } else {
            RiskRating::new(Risk::DataLoss, "without this container, no backup can read the member")
        }),
        ["image"] => Some(rate_unreadable_files(field).unwrap_or(restart)),
        ["imagePullPolicy" | "resources" | "ports", ..] | ["livenessProbe" | "readinessProbe" | "startupProbe", ..] => {
            Some(restart)
        }
        // Certificates and passwords are mounted read-only. A writable mount may cover the data.
        ["volumeMounts"] if field.after["readOnly"] == true || field.before["readOnly"] == true => Some(restart),
        ["env", ..] => rate_variable(field, field.item_of("env")?, restart),
        ["command"] if field.subject.part == Some(StorePart::Etcd) => rate_etcd_flags(field, restart),
        ["command"] if field.item_of("containers") == Some("pgbouncer") => {
            (pool_program(field.before) == pool_program(field.after)).then_some(restart)
        }
        _ => None,
    }
}

/// What a pool's container runs, whatever its limit of open files.
fn pool_program(command: &Value) -> Vec<&str> {
    if command.is_null() {
        return POOLER_COMMAND.into();
    }
    let words: Vec<&str> = array_or_empty(command).iter().filter_map(Value::as_str).collect();
    words.strip_prefix(&WITH_RAISED_LIMIT).unwrap_or(&words).to_vec()
}

/// Rates an image that cannot start on the data of the deployed image.
fn rate_unreadable_files(field: &ChangedField<'_>) -> Option<RiskRating> {
    if is_downgrade(field) {
        let why = "an earlier version may not read the files that the deployed one wrote";
        let how = "keep the deployed version, or copy the data into a new datastore";
        return Some(RiskRating::new(Risk::Recreate, why).by(how));
    }

    if changes_postgres_major(field) {
        let why = "the image suggests another major version of PostgreSQL, with which a member refuses to start";
        return Some(RiskRating::new(Risk::Outage, why).by(MAJOR_UPGRADE));
    }

    // A team that has emptied or converted the volumes can accept the other engine with `--accept-unrated`.
    let conflict = find_fork_conflict(field.before.as_str()?, field.after.as_str()?)?;
    let why = format!("{conflict}, so a node with data does not start; copy the keys into a new datastore instead");
    field.subject.holds_data().then(|| RiskRating::unrated(why))
}

fn changes_postgres_major(field: &ChangedField<'_>) -> bool {
    let [old, new] = [field.before, field.after].map(|image| suggested_postgres_major(image.as_str()?));
    field.item_of("containers") == Some("patroni") && old.zip(new).is_some_and(|(old, new)| old != new)
}

/// PostgreSQL is left out, because its minor versions share one file format.
fn is_downgrade(field: &ChangedField<'_>) -> bool {
    let Some((before, after)) = field.before.as_str().zip(field.after.as_str()) else {
        return false;
    };
    let mut numbers = tag_numbers(before).into_iter().zip(tag_numbers(after)).take(2);
    // The same image may come from another registry.
    matches!(field.subject.part, Some(StorePart::Redis | StorePart::Etcd))
        && image_program(before) == image_program(after)
        && numbers
            .find(|(old, new)| old != new)
            .is_some_and(|(old, new)| new < old)
}

fn rate_variable(field: &ChangedField<'_>, name: &str, restart: RiskRating) -> Option<RiskRating> {
    let loss = |why: &'static str| RiskRating::new(Risk::DataLoss, why);
    let is_new = field.is_added() && field.keys.last() == Some(&"env");
    Some(match name {
        "PATRONI_SCOPE" | "PATRONI_NAMESPACE" => identity_rating(),
        "PGDATA" | "PATRONI_POSTGRESQL_DATA_DIR" => loss("the instances start on another, empty data directory"),
        "STANZA" | "PGBACKREST_CONFIG" if is_new => restart,
        "STANZA" => loss("new backups and WAL no longer go to the existing archive"),
        "REPOSITORIES" => {
            let kept: BTreeSet<&str> = field.after.as_str()?.split(' ').collect();
            if field
                .before
                .as_str()?
                .split(' ')
                .all(|repository| kept.contains(repository))
            {
                restart
            } else {
                loss("the job no longer covers one of the backup repositories")
            }
        }
        "APPLICATION_DATABASE" => other_database(),
        "APPLICATION_USER" => renamed_role_rating(),
        // etcd reads it only without data. A fixed `existing` would let an empty member start under its former id.
        "ETCD_INITIAL_CLUSTER_STATE" if field.after != "existing" => restart,
        "BIN" | "SOURCES" | "PUSH" | "MONITORING_PASSWORD" => restart,
        // Only PATRONI_RESTAPI_CONNECT_ADDRESS uses it.
        "POD_IP" if field.item_of("containers") == Some("patroni") => restart,
        _ if name.starts_with("METRIC_") || name.ends_with("_CONNECT_ADDRESS") => restart,
        // The configuration that uses a new credential has a rating of its own.
        _ if is_new && field.after["valueFrom"]["secretKeyRef"].is_object() => restart,
        _ if name.ends_with("_CIPHER_PASS") || name.ends_with("_PASSPHRASE") => changed_passphrase(),
        _ if field.keys.contains(&"secretKeyRef") => {
            RiskRating::unrated("hagen cannot tell whether the other Secret contains a credential that works")
        }
        _ => return None,
    })
}

fn identity_rating() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "the members form another cluster, which does not know which member has the latest data",
    )
    .by("keep the deployed name")
}

pub(super) fn renamed_role_rating() -> RiskRating {
    RiskRating::new(
        Risk::Outage,
        "the services get the new name, but only a new cluster creates that role",
    )
    .by("create or rename it with SQL first, and give the role its rights")
}

fn rate_etcd_flags(field: &ChangedField<'_>, restart: RiskRating) -> Option<RiskRating> {
    // A member that has data ignores `--initial-cluster`; the number of pods carries that risk.
    const TUNING: [&str; 6] = [
        "--auto-compaction-mode",
        "--auto-compaction-retention",
        "--election-timeout",
        "--heartbeat-interval",
        "--initial-cluster",
        "--quota-backend-bytes",
    ];
    let [old, new] = [field.before, field.after].map(|command| {
        array_or_empty(command)
            .iter()
            .filter_map(Value::as_str)
            .collect::<BTreeSet<_>>()
    });
    let flags: Vec<&str> = old
        .symmetric_difference(&new)
        .filter_map(|word| word.split('=').next())
        .collect();
    if flags
        .iter()
        .any(|flag| matches!(*flag, "--data-dir" | "--name" | "--initial-cluster-token"))
    {
        return Some(identity_rating());
    }
    flags.iter().all(|flag| TUNING.contains(flag)).then_some(restart)
}
