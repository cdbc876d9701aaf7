//! The table of the Secrets that people must create.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::plan::{Maker, Plan};

/// A key of a Secret that people put into the namespace.
#[derive(Serialize)]
pub(super) struct SecretKeyRow {
    secret: String,
    key: String,
    holds: String,
    /// The regions that need it.
    regions: String,
}

impl SecretKeyRow {
    /// Whether every region needs it.
    pub(super) fn is_needed_everywhere(&self) -> bool {
        self.regions == EVERYWHERE
    }
}

/// The table cell for a key that every region needs.
const EVERYWHERE: &str = "all";

/// The keys that people fill, each with the regions that need it.
pub(super) fn manual_keys(plan: &Plan<'_>) -> Vec<SecretKeyRow> {
    let mut all: BTreeMap<(&str, &str), (&str, Vec<&str>)> = BTreeMap::new();
    let applied: Vec<_> = plan
        .regions
        .iter()
        .filter(|region_plan| region_plan.on_kubernetes)
        .collect();
    for region_plan in &applied {
        for (secret, keys) in region_plan.secrets_made_by(Maker::People) {
            for (key, description) in keys {
                all.entry((secret, key))
                    .or_insert((description, Vec::new()))
                    .1
                    .push(&region_plan.region.name);
            }
        }
    }
    let rows = all.into_iter().map(|((secret, key), (description, regions))| {
        let regions = if regions.len() == applied.len() {
            EVERYWHERE.to_owned()
        } else {
            regions.join(", ")
        };
        SecretKeyRow {
            secret: secret.to_owned(),
            key: key.to_owned(),
            holds: description.to_owned(),
            regions,
        }
    });
    rows.collect()
}
