//! Changes that stop a workload, or separate it from its data.

use serde_json::Value;

use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::fields::ObjectHazard;
use crate::diff::handwritten::pods::{PersistentServer, mounted_claims, read_lasting_pod};
use crate::diff::{Risk, RiskRating};
use crate::knowledge::image_bases::describe_other_postgres_base;
use crate::knowledge::image_versions::{MajorChange, major_change};
use crate::knowledge::redis_files::find_fork_conflict;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::WorkloadPod;

/// Lists the volumes of a pod whose files Velero copies.
const VELERO_VOLUMES: &str = "backup.velero.io/backup-volumes";

pub(super) fn compare_workloads(old: &Value, new: &Value) -> Vec<ObjectHazard> {
    let Some((old_pod, new_pod)) = read_lasting_pod(old).zip(read_lasting_pod(new)) else {
        return Vec::new();
    };
    let servers = PersistentServer::find_all(&old_pod);
    let mut hazards = Vec::from_iter(compare_replicas(old, new, !servers.is_empty()));
    let lost_claim = find_lost_claim(&old_pod, &new_pod);
    let has_claim = !mounted_claims(&old_pod, true).is_empty();
    for server in &servers {
        let Some(container) = find_successor(server, &new_pod) else {
            continue;
        };
        hazards.extend(compare_images(server.container, container));
        // For other engines, `mounts` rates the path of a PVC, because it also reads their settings.
        if (server.engine.is_database || !has_claim) && lost_claim.is_none() {
            hazards.extend(find_moved_data(server, [&old_pod, &new_pod], container));
        }
    }
    hazards.extend(lost_claim);
    hazards.extend(find_dropped_file_backup(&old_pod, &new_pod));
    hazards
}

/// The container of the same name, or else one that runs the same engine.
fn find_successor<'a>(server: &PersistentServer<'_>, pod: &WorkloadPod<'a, Value>) -> Option<&'a Value> {
    let mut containers = pod.spec["containers"].items().iter();
    let namesake = containers.find(|container| container["name"] == server.container["name"]);
    let mut servers = PersistentServer::find_all(pod).into_iter();
    namesake.or_else(|| Some(servers.find(|other| other.engine.name == server.engine.name)?.container))
}

fn compare_replicas(old: &Value, new: &Value, runs_store: bool) -> Option<ObjectHazard> {
    let replicas = |workload: &Value| match workload.at("spec.replicas") {
        Value::Null => Some(1),
        written => written.as_u64(),
    };
    // The pods of a Deployment share one volume, so they are no replicas of the data.
    let is_store = runs_store && old["kind"] == "StatefulSet";
    let rating = rate_fewer_replicas(replicas(old)?, replicas(new)?, is_store)?;
    Some(ObjectHazard::new(&["replicas"], rating))
}

/// Finds the workload that had its data for itself, and now runs beside a copy that knows nothing of it.
pub(super) fn find_second_writer(
    environment: &IndexedEnvironment<'_>,
    old: &Value,
    new: &Value,
) -> Option<ObjectHazard> {
    let pod =
        read_lasting_pod(old).filter(|_| old["spec"]["replicas"] == 1 && new["spec"]["replicas"].as_u64() > Some(1))?;
    let servers = PersistentServer::find_all(&pod);
    let is_exclusive = |name: &&str| {
        let claim = environment.new.find_core("PersistentVolumeClaim", pod.namespace, name);
        claim.is_set()
            && !claim
                .at("spec.accessModes")
                .items()
                .iter()
                .any(|mode| mode == "ReadWriteMany")
    };
    let why = if pod.kind == "StatefulSet" {
        let is_database = servers.iter().any(|server| server.engine.is_database);
        is_database
            .then_some("the new pods start as separate, empty databases, unless their settings make them replicas")?
    } else {
        let has_own_files = !servers.is_empty() || mounted_claims(&pod, true).iter().any(is_exclusive);
        has_own_files.then_some("a second pod writes to the same files, or waits for their volume")?
    };
    Some(ObjectHazard::new(&["replicas"], RiskRating::unrated(why)))
}

pub(super) fn rate_fewer_replicas(before: u64, after: u64, is_store: bool) -> Option<RiskRating> {
    match after {
        _ if after >= before => None,
        0 => Some(RiskRating::new(Risk::Outage, "every pod is stopped").by("keep a replica while it has clients")),
        _ if !is_store => None,
        1 => Some(
            RiskRating::new(
                Risk::DataLoss,
                "only one instance is left, so the current data is on only one volume",
            )
            .by("keep two instances or more, or take a backup first"),
        ),
        _ => Some(
            RiskRating::new(
                Risk::Failover,
                "the datastore loses instances, and one of them may be the primary",
            )
            .by("first move the primary and the data to the instances that stay"),
        ),
    }
}

fn find_lost_claim(old: &WorkloadPod<'_, Value>, new: &WorkloadPod<'_, Value>) -> Option<ObjectHazard> {
    let lost = *mounted_claims(old, true)
        .difference(&mounted_claims(new, false))
        .next()?;
    let why = format!("the pods no longer mount the PVC `{lost}`, so they start without its data");
    let rating = RiskRating::new(Risk::DataLoss, why).by("keep the volume, or copy the data first");
    Some(ObjectHazard::new(&["volumes", "volumeMounts"], rating))
}

fn find_dropped_file_backup(old: &WorkloadPod<'_, Value>, new: &WorkloadPod<'_, Value>) -> Option<ObjectHazard> {
    let is_listed = |pod: &WorkloadPod<'_, Value>, volume: &str| {
        let list = pod.object.at("spec.template.metadata.annotations")[VELERO_VOLUMES].text("");
        list.split(',').any(|name| name.trim() == volume)
    };
    let volume = new
        .lasting_volumes()
        .find(|it| is_listed(old, it) && !is_listed(new, it))?;
    let why = format!("Velero no longer copies the volume `{volume}`, unless its Schedule copies all volumes");
    Some(ObjectHazard::new(&[VELERO_VOLUMES], RiskRating::unrated(why)))
}

fn compare_images(old: &Value, new: &Value) -> Option<ObjectHazard> {
    let before = old.text("image");
    let after = new.text("image");
    let rating = match find_fork_conflict(before, after) {
        Some(why) => RiskRating::new(Risk::Outage, why).by("keep the image, or copy the keys into a new datastore"),
        None => rate_server_image(before, after)?,
    };
    Some(ObjectHazard {
        container: Some(new.text("name").to_owned()),
        ..ObjectHazard::new(&["image"], rating)
    })
}

/// Rates a new image that cannot use the data of the old image as it is.
pub(super) fn rate_server_image(before: &str, after: &str) -> Option<RiskRating> {
    match major_change(before, after) {
        Some(change) => Some(rate_major_change(&change)),
        None => describe_other_postgres_base(before, after).map(RiskRating::unrated),
    }
}

fn rate_major_change(change: &MajorChange) -> RiskRating {
    let MajorChange { engine, before, after } = change;
    let why = format!(
        "{engine} goes from major version {before} to {after}; the new server refuses the existing data, or converts \
         it so that no rollback is possible"
    );
    RiskRating::new(Risk::Outage, why)
        .by("keep the major version, or take a backup and follow the upgrade procedure of the database")
}

/// The directories that lead to the data of a mount. `PGDATA` is the only such setting that is in common use.
fn data_position<'a>(pod: &WorkloadPod<'a, Value>, container: &'a Value, mount: &'a Value) -> [&'a str; 3] {
    let volume = pod.volume(mount.text("name"));
    let source = volume.get("hostPath").unwrap_or(&volume["nfs"]).text("path");
    let path = mount.text("mountPath").trim_end_matches('/');
    let variable = container["env"].items().iter().find(|it| it["name"] == "PGDATA");
    let below = variable.and_then(|it| it.text("value").trim_end_matches('/').strip_prefix(path));
    [
        source.trim_end_matches('/'),
        mount.text("subPath"),
        below.filter(|it| !it.is_empty()).unwrap_or(path),
    ]
}

fn find_moved_data(
    server: &PersistentServer<'_>,
    [old_pod, pod]: [&WorkloadPod<'_, Value>; 2],
    container: &Value,
) -> Option<ObjectHazard> {
    let mounts = container["volumeMounts"].items().iter();
    let lasting = mounts.filter(|mount| pod.outlives_pod(mount.text("name")));
    let positions = Vec::from_iter(lasting.map(|mount| data_position(pod, container, mount)));
    let mut before = server
        .mounts
        .iter()
        .map(|mount| data_position(old_pod, server.container, mount));
    if before.all(|position| positions.contains(&position)) {
        return None;
    }
    let why = format!(
        "{} looks for its data in another place, so it starts without it",
        server.engine.title
    );
    let rating = RiskRating::new(Risk::DataLoss, why).by("keep the volume and the directory, or move the data first");
    Some(ObjectHazard::new(&["volumes", "volumeMounts", "PGDATA"], rating))
}
