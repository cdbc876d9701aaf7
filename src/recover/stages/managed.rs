//! Stage edits to managed stores and brokers.

use serde_json::Value;

use super::edit::StageEditor;
use super::names::RegionMove;
use crate::blueprint::Region;
use crate::blueprint::vendor::{self, ManagedStore, StoreSpec, Vendor};
use crate::plan::google;

/// Keeps each region's identifier, and turns the replication of Redis round.
pub(crate) fn promote_stores(edit: &mut StageEditor<'_>, change: RegionMove<'_>) {
    let blueprint = edit.blueprint;
    for store in
        vendor::managed_stores(&blueprint.spec).filter(|store| store.is_replicated() && store.in_region(change.to))
    {
        let at = store.item_ref();
        if matches!(store.engine, StoreSpec::Redis(_)) {
            edit.replace_in_list(&format!("{at}.crossRegion.to"), &change.to.name, &change.from.name);
        }
        if store.instance().is_some() && store.vendor.offer().longest_id > 0 {
            for region in [change.from, change.to] {
                let why = "the datastore keeps its name when the roles change";
                edit.set_derived(&format!("{at}.instance.ids.{}", region.name), store.id_in(region), why);
            }
        }
        if edit.remove(&format!("{at}.readerEndpoint")).is_some() {
            edit.notes.add_guessed(format!(
                "`{at}.readerEndpoint` is left out, because its replicas follow the old primary: set it again if {} \
                 has readers.",
                change.to.name
            ));
        }
    }
    for store in vendor::managed_stores(&blueprint.spec)
        .filter(|entry| entry.in_region(change.from) && !entry.in_region(change.to))
    {
        note_stale_address(edit, &store, change);
    }
    for store in vendor::managed_stores(&blueprint.spec).filter(|it| it.backups_to() == Some(change.to.name.as_str())) {
        let why = "the backups go to the old primary region, unless that is lost";
        edit.set_derived(&store.backups_to_field().to_string(), change.from.name.as_str(), why);
    }
    for (name, _) in blueprint
        .spec
        .brokers
        .iter()
        .filter(|(_, entry)| !entry.endpoints.contains_key(&change.to.name))
    {
        move_broker(edit, name.as_str(), change);
    }
}

/// The former primary region would put a Memorystore instance into reserve with its services, which deletes it.
pub(crate) fn keep_reserve_instances(edit: &mut StageEditor<'_>, to: &Region) {
    let blueprint = edit.blueprint;
    let sites = google::region_plans(blueprint)
        .into_iter()
        .filter(|site| site.region.name == to.name);
    let waiting = sites
        .flat_map(|site| site.stores)
        .filter(|item| !item.provisioned)
        .map(|item| item.store);
    for store in waiting.filter(|store| store.in_region(blueprint.primary())) {
        let regions = blueprint
            .regions
            .iter()
            .filter(|region| store.in_region(region))
            .chain([to]);
        let regions: Vec<_> = regions.map(|region| region.name.as_str()).collect();
        let why = format!(
            "the instance in {} keeps its data until you remove that region from this list",
            blueprint.primary().name
        );
        edit.set_derived(&format!("redis.{}.regions", store.name), regions, &why);
    }
}

/// Gives the new region the entries of the lost one.
pub(crate) fn replace_stores(edit: &mut StageEditor<'_>, change: RegionMove<'_>) {
    let blueprint = edit.blueprint;
    for store in vendor::managed_stores(&blueprint.spec) {
        let at = store.item_ref();
        // The former primary keeps its identifier and its diverged data, so the new copy gets the default one of a
        // copy.
        if change.from.name != change.to.name || store.vendor.offer().has_global_ids {
            edit.remove(&format!("{at}.instance.ids.{}", change.from.name));
        }
        if blueprint.regions.len() == 1 {
            note_stale_address(edit, &store, change);
        }
        move_backup_replica(edit, &store, change);
        // The last region is rebuilt where the copy was, so nothing is left to copy to.
        let to = format!("{at}.crossRegion.to");
        let is_redis = matches!(store.engine, StoreSpec::Redis(_));
        if is_redis && blueprint.regions.len() == 1 && edit.string_list(&to) == [change.to.name.clone()] {
            edit.remove(&to);
        }
    }
    for name in blueprint.spec.brokers.keys() {
        move_broker(edit, name.as_str(), change);
    }
}

fn move_backup_replica(edit: &mut StageEditor<'_>, store: &ManagedStore<'_>, change: RegionMove<'_>) {
    let at = store.backups_to_field().to_string();
    let Some(region) = edit.get(&at).as_str().map(str::to_owned) else {
        return;
    };
    let becomes_primary = edit.blueprint.regions.len() == 1;
    if region == change.from.name && !becomes_primary && change.to.has_aws_name() {
        edit.set_derived(
            &at,
            change.to.name.as_str(),
            "the new region replaces the lost region as the backup destination",
        );
    } else if region == change.from.name || (becomes_primary && region == change.to.name) {
        edit.remove(&at);
        edit.notes.add_guessed(format!(
            "`{at}` is left out, so no backup leaves the region: set it to another region."
        ));
    }
}

/// Only the provider can tell the address of a store that people create anew.
fn note_stale_address(edit: &mut StageEditor<'_>, store: &ManagedStore<'_>, change: RegionMove<'_>) {
    // The address of a Supabase project follows `platform.supabase`.
    if store.endpoint().is_some() && store.vendor != Vendor::Supabase {
        edit.notes.add_guessed(format!(
            "`{}.endpoint` is still the address in {}: set the new datastore's address with `--with`.",
            store.item_ref(),
            change.from.name
        ));
    }
}

fn move_broker(edit: &mut StageEditor<'_>, name: &str, change: RegionMove<'_>) {
    let at = |region: &str| format!("brokers.{name}.endpoints.{region}");
    let Some(Value::String(former)) = edit.remove(&at(&change.from.name)) else {
        return;
    };
    let (address, why) = match change.map_name(&former) {
        Some(address) => (address, change.guess_reason()),
        None => (
            former,
            format!(
                "this is the address in {}; hagen cannot know the new one",
                change.from.name
            ),
        ),
    };
    edit.set_guessed(&at(&change.to.name), address, &why);
}
