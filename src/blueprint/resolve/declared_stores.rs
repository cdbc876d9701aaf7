//! Checks the references of declared stores, and finds their fields that contradict each other.

use std::collections::BTreeMap;

use super::Resolver;
use crate::blueprint::ItemRef;
use crate::blueprint::raw::declared_stores::{DeclaredStore, ReplicationMode};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

impl Resolver<'_> {
    /// Returns the name of the store that each service runs.
    pub(super) fn resolve_declared_stores(&mut self) -> BTreeMap<String, String> {
        let mut store_by_service = BTreeMap::new();
        let spec = self.spec;
        for (name, store) in &spec.stores {
            let at = path!["stores", name];
            self.check_tier_exists(&at, store.tier.as_ref());
            self.check_store_places(&at, store);
            self.problems.extend(find_ignored_fields(&at, store));
            for (index, service) in store.services.iter().enumerate() {
                let at = at.key("services").index(index);
                let earlier = store_by_service.insert(service.to_string(), name.to_string());
                let title = match (self.spec.services.get(service), earlier) {
                    (None, _) => format!("there is no service `{service}`"),
                    (Some(spec), _) if spec.is_job() => format!("`{service}` is a job, so it cannot run a datastore"),
                    (_, Some(other)) => format!("`{service}` already runs `{}`", ItemRef::Store(&other)),
                    (Some(_), None) => continue,
                };
                let problem = Diagnostic::error("BP610", Place::Value(at), title).rests_on(path!["services", service]);
                self.problems
                    .push(problem.fix("list the keys of `services` whose pods store the data, each once"));
            }
        }
        store_by_service
    }

    fn check_store_places(&mut self, at: &Path, store: &DeclaredStore) {
        let named = store.region.as_ref();
        let Some(home) = self.regions.iter().find(|region| store.lies_in(region)) else {
            let others = [&self.spec.lost_regions, &self.spec.reserve_regions];
            if let Some(name) = named.filter(|name| !others.iter().any(|all| all.contains_key(*name))) {
                let title = format!("there is no region `{name}`");
                self.problems.push(
                    Diagnostic::error("BP611", Place::Value(at.key("region")), title)
                        .rests_on(path!["regions"])
                        .because("its loss would not be assessed")
                        .fix("add it to `regions`, or use a region that is listed there"),
                );
            }
            return;
        };
        let zones = &home.spec.zones;
        for (index, place) in store.places.iter().enumerate() {
            if let Some(zone) = place
                .zone
                .as_ref()
                .filter(|zone| !zones.is_empty() && !zones.contains(zone))
            {
                let title = format!("`{zone}` is not a zone of {}", home.name);
                self.problems.push(
                    Diagnostic::warning("BP612", Place::Value(at.key("places").index(index).key("zone")), title)
                        .because("a misspelled zone would hide that two instances share a zone")
                        .fix(format!(
                            "add it to the region's `zones`, or use one of: {}",
                            zones.join(", ")
                        )),
                );
            }
        }
    }
}

fn find_ignored_fields(at: &Path, store: &DeclaredStore) -> Vec<Diagnostic> {
    let in_pods = (
        !store.services.is_empty(),
        "with `services`",
        "set it on the first of those services",
    );
    let is_sync = store.replication == Some(ReplicationMode::Sync);
    let not_sync = (
        !is_sync,
        "without `replication: sync`",
        "set `replication: sync`, or remove it",
    );
    let fields = [
        ("tier", store.tier.is_some(), in_pods),
        ("objectives", store.objectives.is_some(), in_pods),
        (
            "places",
            !store.places.is_empty(),
            (in_pods.0, in_pods.1, "set `adopted.places` on those services"),
        ),
        ("syncStandbys", store.sync_standbys.is_some(), not_sync),
        ("strict", store.strict, not_sync),
    ];
    let ignored = fields
        .into_iter()
        .filter(|(_, is_written, (applies, ..))| *is_written && *applies);
    ignored
        .map(|(field, _, (_, when, fix))| {
            Diagnostic::warning(
                "BP613",
                Place::Key(at.key(field)),
                format!("`{field}` has no effect {when}"),
            )
            .fix(fix)
        })
        .collect()
}
