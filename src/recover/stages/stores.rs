//! Stage edits to data stores, their hosts and their backup destinations.

use serde_json::Value;

use super::edit::StageEditor;
use super::names::RegionMove;
use crate::assess::guided::is_replaceable;
use crate::blueprint::raw::{CrossRegionMode, Destination};
use crate::blueprint::region_names::replace_word;
use crate::blueprint::storage::provider_region;
use crate::blueprint::{ItemRef, Postgres, PostgresRole, Region};
use crate::procedure::restore::restores_itself;

/// The fields in which a data store lists hosts.
const HOSTS: [&str; 4] = ["hosts", "consensus.hosts", "router.hosts", "sentinel.hosts"];

/// Turns replication round. A store without a copy in the new primary region moves there without its data.
pub(crate) fn promote_stores(edit: &mut StageEditor<'_>, change: RegionMove<'_>) {
    let blueprint = edit.blueprint;
    let from = &change.from.name;
    let to = &change.to.name;
    for cluster in &blueprint.postgres {
        let at = ItemRef::Postgres(&cluster.name).to_string();
        if cluster.role(change.to).is_none() {
            relocate_store(edit, &at, change);
            if !start_from_backups(edit, cluster) {
                edit.notes.add_guessed(format!(
                    "`{at}` has no standby in {to}: restore it there before clients use it."
                ));
            }
            continue;
        }
        edit.replace_in_list(&format!("{at}.crossRegion.to"), to, from);
        let cross = cluster.spec.cross_region.as_ref();
        if cross.is_some_and(|cross| cross.mode == CrossRegionMode::Logical && cross.origin.is_none()) {
            edit.set_derived(
                &format!("{at}.crossRegion.origin"),
                from.as_str(),
                "each region keeps the path of its backups",
            );
        }
        for (list, name, _) in store_hosts(edit, &at)
            .into_iter()
            .filter(|(.., host)| host["zone"].is_null())
        {
            let why = "a host without a zone would follow the primary role to another region";
            edit.set_guessed(
                &format!("{list}.{name}.zone"),
                change.from.spec.zones.first().cloned(),
                why,
            );
        }
    }
    for cluster in blueprint
        .redis
        .iter()
        .filter(|store| store.in_region(change.from) && !store.in_region(change.to))
    {
        let at = ItemRef::Redis(&cluster.name).to_string();
        relocate_store(edit, &at, change);
        edit.notes.add_guessed(format!(
            "`{at}` moves to {to} and starts empty: it ran only in the primary region."
        ));
    }
}

/// Makes a cluster restore itself when it starts, if it can. It archives to a new path, which the lost primary cannot
/// spoil.
fn start_from_backups(edit: &mut StageEditor<'_>, cluster: &Postgres) -> bool {
    let Some(backup) = cluster.spec.backup.as_ref().filter(|_| restores_itself(cluster)) else {
        return false;
    };
    let at = format!("postgres.{}.backup", cluster.name);
    if cluster.uses_cnpg() {
        super::taken_over::request_new_volumes(edit, cluster);
        edit.set_derived(
            &format!("{at}.restoreRegion"),
            cluster.primary_region.as_str(),
            "each region has its own archive",
        );
    }
    edit.set_derived(
        &format!("{at}.restoreGeneration"),
        backup.generation,
        "no standby survives, so the database is restored from these backups",
    );
    edit.set_derived(
        &format!("{at}.generation"),
        backup.generation + 1,
        "new backups go to a new path; the old backups are kept",
    );
    true
}

/// The operator's plugin gives a restored cluster only an empty archive. pgBackRest keeps all timelines in one.
pub(super) fn begin_generation(edit: &mut StageEditor<'_>, name: &str) {
    let blueprint = edit.blueprint;
    let cluster = blueprint
        .postgres(name)
        .filter(|cluster| cluster.uses_cnpg() && is_replaceable(blueprint, cluster));
    if let Some(cluster) = cluster
        && let Some(backup) = &cluster.spec.backup
    {
        super::taken_over::forget_first_cluster(edit, cluster);
        super::taken_over::request_new_volumes(edit, cluster);
        let why = "after a replacement, new backups go to a new path; the old backups are kept";
        edit.set_derived(
            &format!("postgres.{name}.backup.generation"),
            backup.generation + 1,
            why,
        );
    }
}

pub(super) fn remove_restore_fields(edit: &mut StageEditor<'_>) {
    let blueprint = edit.blueprint;
    for cluster in &blueprint.postgres {
        for field in ["restoreGeneration", "restoreRegion", "restoreUntil"] {
            edit.remove(&format!("postgres.{}.backup.{field}", cluster.name));
        }
    }
}

/// Gives promoted standbys an archive of their own. A lost primary that starts again opens a newer timeline in the old
/// one, and no standby that reads that archive can start any more.
pub(crate) fn leave_archives(edit: &mut StageEditor<'_>, to: &Region) {
    let blueprint = edit.blueprint;
    for cluster in blueprint
        .postgres_in_pods()
        .filter(|cluster| cluster.role(to) == Some(PostgresRole::Standby))
    {
        let Some(backup) = &cluster.spec.backup else { continue };
        let why = "new backups go to a new path, which the lost primary cannot write to; the old backups are kept";
        edit.set_derived(
            &format!("postgres.{}.backup.generation", cluster.name),
            backup.generation + 1,
            why,
        );
    }
}

/// Under the operator, each region archives below its name, and the plugin refuses a directory that is not empty.
pub(crate) fn leave_named_archives(edit: &mut StageEditor<'_>) {
    let blueprint = edit.blueprint;
    for cluster in blueprint
        .cnpg_clusters()
        .filter(|cluster| cluster.spec.cross_region.is_some())
    {
        let Some(backup) = &cluster.spec.backup else { continue };
        let why =
            "the new region's name has an archive already; new backups go to a new path, and the old backups are kept";
        edit.set_derived(
            &format!("postgres.{}.backup.generation", cluster.name),
            backup.generation + 1,
            why,
        );
    }
}

/// Gives the new region every store that the lost one had.
pub(crate) fn replace_stores(edit: &mut StageEditor<'_>, change: RegionMove<'_>) {
    let blueprint = edit.blueprint;
    for cluster in &blueprint.postgres {
        let at = ItemRef::Postgres(&cluster.name).to_string();
        relocate_store(edit, &at, change);
        if blueprint.regions.len() == 1 {
            start_from_backups(edit, cluster);
        }
        // The last region is rebuilt where the copy was, so nothing is left to copy to.
        if blueprint.regions.len() == 1 && edit.string_list(&format!("{at}.crossRegion.to")) == [change.to.name.clone()]
        {
            edit.remove(&format!("{at}.crossRegion"));
        }
        let logical = cluster
            .spec
            .cross_region
            .as_ref()
            .is_some_and(|cross| cross.mode == CrossRegionMode::Logical);
        if logical && cluster.spec.backup.is_some() && change.from.name == change.to.name {
            edit.notes.add_guessed(format!(
                "`{at}.backup` keeps its path in {}, but the subscriber is a new cluster: move the previous backups \
                 away first.",
                change.to.name
            ));
        }
    }
    for cluster in &blueprint.redis {
        relocate_store(edit, &ItemRef::Redis(&cluster.name).to_string(), change);
    }
}

/// The hosts of a store: the path of the list, the name and the fields of each.
fn store_hosts(edit: &StageEditor<'_>, store: &str) -> Vec<(String, String, Value)> {
    let mut all = Vec::new();
    for list in HOSTS.map(|list| format!("{store}.{list}")) {
        let entries = edit.get(&list).as_object().into_iter().flatten();
        all.extend(entries.map(|(name, host)| (list.clone(), name.clone(), host.clone())));
    }
    all
}

/// Moves what a store has in one region to another.
fn relocate_store(edit: &mut StageEditor<'_>, store: &str, change: RegionMove<'_>) {
    for list in ["crossRegion.to", "regions"] {
        edit.replace_in_list(&format!("{store}.{list}"), &change.from.name, &change.to.name);
    }
    for map in ["endpoints", "poolEndpoints"] {
        move_endpoint(edit, &format!("{store}.crossRegion.{map}"), change);
    }
    let at = format!("{store}.router.virtualAddress");
    match edit.get(&at).as_str().map(|former| change.map_address(former)) {
        Some((address, why)) => edit.set_guessed(&at, address, &why),
        None => move_endpoint(edit, &at, change),
    }
    let former = edit.blueprint.spec.lost_regions.get(&change.to.name);
    for (list, name, host) in store_hosts(edit, store) {
        if former.is_some_and(|former| former.zones.iter().any(|zone| host["zone"] == *zone)) {
            edit.remove(&format!("{list}.{name}"));
        }
    }
    for (list, name, mut host) in store_hosts(edit, store) {
        match host["zone"].as_str().map(|zone| change.map_zone(zone)) {
            Some(Some(zone)) => host["zone"] = zone.into(),
            None if change.from.is_primary() => {}
            _ => continue,
        }
        edit.remove(&format!("{list}.{name}"));
        let free = change
            .map_name(&name)
            .filter(|name| edit.get(&list).get(name).is_none());
        let at = format!("{list}.{}", free.unwrap_or(name));
        let (address, why) = change.map_host_address(host["address"].as_str().unwrap_or_default());
        rename_directories(&mut host, change);
        edit.set(&at, host);
        edit.set_guessed(&format!("{at}.address"), address, &why);
    }
}

fn rename_directories(value: &mut Value, change: RegionMove<'_>) {
    match value {
        Value::Object(map) => map.values_mut().for_each(|value| rename_directories(value, change)),
        Value::String(text) if text.starts_with('/') => *text = change.map_name(text).unwrap_or_else(|| text.clone()),
        _ => {}
    }
}

/// Moves the entry of a region in a map of addresses.
pub(crate) fn move_endpoint(edit: &mut StageEditor<'_>, map: &str, change: RegionMove<'_>) {
    if let Some(Value::String(former)) = edit.remove(&format!("{map}.{}", change.from.name)) {
        let (address, why) = change.map_address(&former);
        edit.set_guessed(&format!("{map}.{}", change.to.name), address, &why);
    }
}

/// Edits the buckets of `storage` and then the backup destinations for the loss of a region. `new` is the region that
/// replaces it, if the stage has one.
///
/// If a destination was lost, its replica becomes the destination, because archiving and restores would otherwise
/// fail. A lost destination without a replica only gets a note. Whichever bucket of a pair was lost, the replication
/// between the two ends, and a new standby region gets a replica of the surviving bucket.
pub(crate) fn replace_destinations(edit: &mut StageEditor<'_>, lost: &Region, new: Option<&Region>) {
    super::buckets::replace_buckets(edit, lost, new);

    let blueprint = edit.blueprint;
    for (name, destination) in &blueprint.spec.backup {
        replace_destination(edit, name.as_str(), destination, lost, new);
    }
}

fn replace_destination(
    edit: &mut StageEditor<'_>,
    name: &str,
    destination: &Destination,
    lost: &Region,
    new: Option<&Region>,
) {
    let blueprint = edit.blueprint;
    let path = |field: &str| format!("backup.{name}.{field}");
    let is_lost = |region: Option<&str>| region.is_some_and(|region| lost.is_called(region));
    let is_source_lost = is_lost(destination.region.as_deref());
    let is_replica_lost = is_lost(destination.replicate_to.as_deref());
    if !is_source_lost && !is_replica_lost {
        return;
    }

    if is_source_lost {
        let Some((region, bucket)) = replica_location(destination) else {
            edit.notes.add_guessed(format!(
                "`backup.{name}` stays in {}, because it has no `replicaBucket`: archiving and restores fail while it \
                 is down.",
                lost.name
            ));
            return;
        };
        // Azure Blob Storage has containers instead of buckets.
        let field = if destination.bucket.is_some() {
            "bucket"
        } else {
            "container"
        };
        edit.set_derived(
            &path(field),
            bucket,
            &format!("this replica bucket in {region} survives"),
        );
        edit.set(&path("region"), provider_region(blueprint, region));
    }
    edit.remove(&path("replicateTo"));
    edit.remove(&path("replicaBucket"));

    // A database uses the replica bucket in its own region if there is one. If no region survives, the new region is
    // restored from backups, so it must read the bucket that has them instead of a new, empty replica.
    let has_surviving_region = blueprint.regions.len() > 1;
    let needs_replica = |region: &Region| has_surviving_region && edit.get(&path("region")) != region.aws_region();
    let Some(to) = new.filter(|region| needs_replica(region)) else {
        edit.remove(&path("replicateWithin"));
        return;
    };

    edit.set(&path("replicateTo"), to.aws_region());
    let lost_bucket = if is_source_lost {
        destination.bucket.as_ref().or(destination.container.as_ref())
    } else {
        destination.replica_bucket.as_ref()
    };
    if let Some(lost_bucket) = lost_bucket {
        let bucket = guess_backup_replica_name(destination, lost_bucket, RegionMove { from: lost, to });
        let why = format!(
            "{} needs a replica bucket that survives the loss of the other region",
            to.name
        );
        edit.set_guessed(&path("replicaBucket"), bucket, &why);
    }
}

/// The region and the bucket of a destination's replica, if the blueprint names both.
fn replica_location(destination: &Destination) -> Option<(&str, &str)> {
    destination
        .replicate_to
        .as_deref()
        .zip(destination.replica_bucket.as_deref())
}

/// Guesses the name of the replica in the new region. It replaces the region in the name of the lost bucket, or else in
/// the name of the previous replica: `backups-us-east-1` becomes `backups-us-west-2`. If neither name has a region in
/// it, the new region's name is appended to the name of the lost bucket.
fn guess_backup_replica_name(destination: &Destination, lost_bucket: &str, change: RegionMove<'_>) -> String {
    let renamed_replica =
        replica_location(destination).and_then(|(region, bucket)| replace_word(bucket, region, change.to.aws_region()));
    change
        .map_name(lost_bucket)
        .or(renamed_replica)
        .unwrap_or_else(|| format!("{lost_bucket}-{}", change.to.name))
}
