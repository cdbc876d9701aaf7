//! Checks the locations of data and its copies against `residency`.

use std::collections::BTreeMap;

use super::raw::{Name, Tier};
use super::storage::{self, CopyLocation, is_cloud_region};
use super::{Blueprint, Region};
use crate::document::Path;
use crate::path;

/// A copy that is not known to lie within the residency of its data.
pub(crate) struct ResidencyViolation<'a> {
    pub location: CopyLocation<'a>,
    /// Whether it certainly lies outside. Otherwise hagen cannot tell.
    pub is_outside: bool,
    /// The list that it misses, and where that is written.
    pub allowed: &'a [String],
    pub declared_at: Path,
    /// The services and stores whose data it holds.
    pub items: Vec<Path>,
}

/// Whether a list allows one of the names of a place.
pub(crate) fn is_allowed(allowed: &[String], names: &[&str]) -> bool {
    let fits = |pattern: &String, name: &str| {
        pattern
            .strip_suffix('*')
            .map_or(pattern == name, |start| name.starts_with(start))
    };
    allowed
        .iter()
        .any(|pattern| names.iter().any(|name| fits(pattern, name)))
}

struct ResidencySearch<'a> {
    blueprint: &'a Blueprint,
    reserves: Vec<Region>,
    found: BTreeMap<(Path, Path), ResidencyViolation<'a>>,
}

impl<'a> ResidencySearch<'a> {
    /// The narrowest list of an item.
    fn allowed_regions(&self, item: &Path, own: &'a Tier, tier: Option<&Name>) -> Option<(&'a [String], Path)> {
        let objectives = &self.blueprint.spec.objectives;
        if !own.residency.is_empty() {
            return Some((&own.residency, item.key("objectives").key("residency")));
        }
        let of_tier = tier.and_then(|name| objectives.tiers.get_key_value(name));
        match of_tier.filter(|(_, tier)| !tier.residency.is_empty()) {
            Some((name, tier)) => Some((&tier.residency, path!["objectives", "tiers", name, "residency"])),
            None => (!objectives.residency.is_empty())
                .then(|| (&objectives.residency[..], path!["objectives", "residency"])),
        }
    }

    fn find_region(&self, name: &str) -> Option<&Region> {
        self.blueprint
            .region(name)
            .or_else(|| self.reserves.iter().find(|region| region.name == name))
    }

    /// Every item may have to be rebuilt in a reserve region, so those count too.
    fn check_item(
        &mut self,
        item: Path,
        (own, tier): (&'a Tier, &Option<Name>),
        places: impl FnOnce() -> Vec<CopyLocation<'a>>,
    ) {
        let Some((allowed, written)) = self.allowed_regions(&item, own, tier.as_ref()) else {
            return;
        };
        let reserves = self.blueprint.spec.reserve_regions.keys();
        for location in places()
            .into_iter()
            .chain(reserves.map(String::as_str).map(region_location))
        {
            let region = location.region.and_then(|name| self.find_region(name));
            let names: Vec<&str> = location
                .region
                .into_iter()
                .chain(region.map(Region::aws_region))
                .collect();
            if is_allowed(allowed, &names) {
                continue;
            }
            // A custom region name can only be compared with other regions of the blueprint.
            let is_comparable = region.is_some() && allowed.iter().all(|name| self.find_region(name).is_some());
            let is_outside = is_comparable || names.iter().any(|name| is_cloud_region(name));
            let violation = self
                .found
                .entry((location.at.clone(), written.clone()))
                .or_insert_with(|| ResidencyViolation {
                    location,
                    is_outside,
                    allowed,
                    declared_at: written.clone(),
                    items: Vec::new(),
                });
            if violation.items.last() != Some(&item) {
                violation.items.push(item.clone());
            }
        }
    }
}

fn region_location(region: &str) -> CopyLocation<'_> {
    CopyLocation::new(Some(region), path!["regions", region])
}

/// The entries of a list of regions.
fn list_locations<'a>(regions: &'a [String], at: &Path) -> Vec<CopyLocation<'a>> {
    regions
        .iter()
        .enumerate()
        .map(|(index, name)| CopyLocation::new(Some(name), at.index(index)))
        .collect()
}

/// All such copies, each once for each list that it misses.
pub(crate) fn find_violations(blueprint: &Blueprint) -> Vec<ResidencyViolation<'_>> {
    let spec = &blueprint.spec;
    let mut search = ResidencySearch {
        blueprint,
        reserves: storage::reserve_regions(spec),
        found: BTreeMap::new(),
    };
    for (name, cluster) in &spec.postgres {
        let at = path!["postgres", name];
        search.check_item(at.clone(), (&cluster.objectives, &cluster.tier), || {
            let project = spec
                .platform
                .supabase
                .as_ref()
                .filter(|_| cluster.manager == super::raw::Manager::Supabase);
            let of_project =
                project.map(|entry| CopyLocation::new(Some(&entry.region), path!["platform", "supabase", "region"]));
            let mut all = vec![of_project.unwrap_or_else(|| region_location(&blueprint.primary().name))];
            all.extend(
                cluster
                    .cross_region
                    .iter()
                    .flat_map(|cross| list_locations(&cross.to, &at.key("crossRegion").key("to"))),
            );
            let replica = cluster
                .instance
                .as_ref()
                .and_then(|instance| instance.backups_to.as_deref());
            all.extend(replica.map(|to| CopyLocation::new(Some(to), at.key("instance").key("backupsTo"))));
            all.extend(
                cluster
                    .backup
                    .iter()
                    .flat_map(|backup| storage::backup_locations(spec, &backup.to)),
            );
            all
        });
    }
    for store in &blueprint.redis {
        let at = path!["redis", store.name];
        let own = &store.spec;
        search.check_item(at.clone(), (&own.objectives, &own.tier), || {
            let running = || {
                blueprint
                    .regions
                    .iter()
                    .filter(|entry| store.in_region(entry))
                    .map(|entry| region_location(&entry.name))
                    .collect()
            };
            let mut all: Vec<_> = own
                .regions
                .as_ref()
                .map_or_else(running, |all| list_locations(all, &at.key("regions")));
            all.extend(
                own.backup
                    .iter()
                    .flat_map(|backup| storage::backup_locations(spec, &backup.to)),
            );
            all
        });
    }
    for (name, bucket) in &spec.storage {
        let targets = (&bucket.objectives, &bucket.tier);
        search.check_item(path!["storage", name], targets, || {
            storage::bucket_locations(blueprint, name.as_str(), bucket)
        });
    }
    for (name, broker) in &spec.brokers {
        let at = path!["brokers", name];
        let place = |region| CopyLocation::new(Some(region), at.key("endpoints").key(region));
        search.check_item(at.clone(), (&broker.objectives, &broker.tier), || {
            broker.endpoints.keys().map(String::as_str).map(place).collect()
        });
    }
    for (name, service) in &spec.services {
        let everywhere = || {
            blueprint
                .regions
                .iter()
                .map(|region| region_location(&region.name))
                .collect()
        };
        search.check_item(
            path!["services", name],
            (&service.objectives, &service.tier),
            everywhere,
        );
    }
    search.found.into_values().collect()
}
