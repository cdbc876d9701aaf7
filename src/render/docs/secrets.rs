//! The table of the Secrets that people must create.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::plan::{Maker, Plan};

/// A key of a Secret that people put into the namespace.
#[derive(Serialize)]
pub(super) struct Key {
    secret: String,
    key: String,
    holds: String,
    /// The regions that need it.
    regions: String,
}

impl Key {
    /// Whether every region needs it.
    pub(super) fn everywhere(&self) -> bool {
        self.regions == EVERYWHERE
    }
}

/// How a table says that every region needs something.
const EVERYWHERE: &str = "all";

/// The keys that people fill, each with the regions that need it.
pub(super) fn by_hand(plan: &Plan<'_>) -> Vec<Key> {
    let mut all: BTreeMap<(&str, &str), (&str, Vec<&str>)> = BTreeMap::new();
    let applied: Vec<_> = plan.regions.iter().filter(|here| here.on_kubernetes).collect();
    for here in &applied {
        for (secret, keys) in here.secrets_made_by(Maker::People) {
            for (key, holds) in keys {
                all.entry((secret, key)).or_insert((holds, Vec::new())).1.push(&here.region.name);
            }
        }
    }
    let rows = all.into_iter().map(|((secret, key), (holds, regions))| {
        let regions = if regions.len() == applied.len() { EVERYWHERE.to_owned() } else { regions.join(", ") };
        Key { secret: secret.to_owned(), key: key.to_owned(), holds: holds.to_owned(), regions }
    });
    rows.collect()
}
