//! Combines the cluster's region and zones with those of the providers' stores.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::draft::Draft;
use super::naming::is_name;
use super::objects::NamespaceObjects;
use super::places::{add_assumed_zones, cluster_region, cluster_zones, lacks_zone_labels, seen_zones};
use super::{ImportError, ImportMode, ImportOptions};
use crate::blueprint::ItemRef;
use crate::blueprint::region_names::UNNAMED_REGION;
use crate::scan::stores::hosting::resource_region;

/// The zones that Terraform's states name, by the regions that have a store.
fn store_zones<'d>(objects: &'d NamespaceObjects<'_>, draft: &'d Draft<'_>) -> BTreeMap<&'d str, BTreeSet<String>> {
    let mut zones: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for spec in draft.stores.iter().map(|store| &store.spec) {
        let Some(region) = &spec.region else { continue };
        zones
            .entry(region)
            .or_default()
            .extend(spec.places.iter().filter_map(|place| place.zone.clone()));
    }
    for resource in &objects.files.terraform().resources {
        let Some(known) = resource_region(resource).and_then(|region| zones.get_mut(region)) else {
            continue;
        };
        known.extend(
            resource
                .texts("availability_zone availability_zones")
                .filter(|it| is_name(it))
                .map(str::to_owned),
        );
    }
    zones
}

/// The region of the stores that workloads call most, or else the one with the most stores.
fn busiest_region<'d>(drafts: &'d [Draft<'_>]) -> Option<&'d str> {
    let workloads = drafts.iter().flat_map(|draft| draft.services.values());
    let needs = workloads.filter_map(|workload| workload.fields.get("needs")?.as_object());
    let called: BTreeSet<&str> = needs
        .flatten()
        .filter_map(|(need, _)| ItemRef::store_name(need))
        .collect();
    let mut counts: BTreeMap<&str, (usize, usize)> = BTreeMap::new();
    for store in &drafts[0].stores {
        let Some(region) = &store.spec.region else { continue };
        let count = counts.entry(region).or_default();
        *count = (count.0 + usize::from(called.contains(store.name.as_str())), count.1 + 1);
    }
    counts
        .into_iter()
        .rev()
        .max_by_key(|(_, count)| *count)
        .map(|(region, _)| region)
}

/// The region in which the workloads run. The first draft has the providers' stores.
pub(super) fn primary_region<'d>(objects: &'d NamespaceObjects<'_>, drafts: &'d [Draft<'_>]) -> &'d str {
    let zones = store_zones(objects, &drafts[0]);
    let seen = cluster_zones(objects, BTreeSet::new());
    let by_zones = zones
        .keys()
        .copied()
        .find(|region| seen.iter().any(|zone| zone.starts_with(region)));
    cluster_region(objects)
        .or(by_zones)
        .or_else(|| busiest_region(drafts))
        .unwrap_or(UNNAMED_REGION)
}

/// The zone of a single site, if the sources name it. `zones` has those of the datastores.
fn site_zones(objects: &NamespaceObjects<'_>, mut zones: BTreeSet<String>) -> Result<Vec<String>, ImportError> {
    zones.extend(seen_zones(objects));
    let zones = Vec::from_iter(zones);
    if zones.len() > 1 {
        return Err(ImportError {
            why: format!(
                "`--single-site` does not fit the sources, which show {} zones: {}",
                zones.len(),
                zones.join(", ")
            ),
            hint: Some("leave `--single-site` out; `policy.accept` can accept the loss of a zone".to_owned()),
            is_empty: false,
        });
    }
    Ok(zones)
}

fn primary_entry(objects: &NamespaceObjects<'_>, zones: &[String], options: &ImportOptions<'_>) -> Value {
    let is_single_site = options.stated.is_single_site;
    let mut entry = json!({"role": "primary"});
    if !zones.is_empty() {
        entry["zones"] = json!(zones);
    }
    if is_single_site {
        entry["singleSite"] = json!(true);
    }

    // The pods of a managed datastore would otherwise ask for a label that no node has, and stay Pending. A plain
    // import leaves the field out, because an overlay may list the real zones, which the field rules out (BP662).
    let is_managed = matches!(options.mode, ImportMode::Managed(_));
    if (is_managed || is_single_site) && zones.len() == 1 && lacks_zone_labels(objects) {
        entry["zoneLabels"] = json!(false);
    }
    entry
}

/// The section `regions`.
pub(super) fn import_regions(
    objects: &NamespaceObjects<'_>,
    draft: &mut Draft<'_>,
    options: &ImportOptions<'_>,
) -> Result<Value, ImportError> {
    let is_single_site = options.stated.is_single_site;
    let mut zones = store_zones(objects, draft);
    let primary = draft.region.as_str();
    let unplaced = draft.stores.iter().filter(|store| store.spec.region.is_none());
    let own = unplaced
        .flat_map(|store| &store.spec.places)
        .filter_map(|place| place.zone.clone());
    let mut own = BTreeSet::from_iter(own);
    match zones.remove(primary) {
        Some(of_providers) => own.extend(of_providers),
        None if is_single_site => {}
        None => add_assumed_zones(objects, &mut own),
    }
    let own = if is_single_site {
        site_zones(objects, own)?
    } else {
        cluster_zones(objects, own)
    };
    let mut regions = json!({primary: primary_entry(objects, &own, options)});
    // Workloads run in every secondary region, and the sources show them in only one.
    let has_workloads = !draft.services.is_empty();
    let role = if has_workloads { "reserve" } else { "secondary" };
    let unjudged = zones.keys().filter(|_| has_workloads);
    let unjudged = Vec::from_iter(unjudged.map(|region| {
        format!(
            "the loss of {region} or of its zones: that region has datastores but no workloads; assess its Terraform \
             state separately"
        )
    }));
    for region in draft
        .stores
        .iter()
        .flat_map(|store| store.spec.standbys.keys())
        .filter(|it| *it != primary)
    {
        zones.entry(region).or_default();
    }
    let mut taken = BTreeSet::from_iter(own);
    for (region, mut known) in zones {
        known.retain(|zone| taken.insert(zone.clone()));
        if known.len() < 2 {
            known.insert(format!("{region}-other-zone"));
        }
        regions[region] = json!({"role": role, "zones": known});
    }
    draft.unread.extend(unjudged);
    Ok(regions)
}
