//! Finds systemd units that two stores on one machine would both install. Hosts with the same address are the same machine.

use std::collections::{BTreeMap, BTreeSet};

use super::Resolver;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;

/// A unit of a store on a machine.
pub(super) struct Unit {
    pub(super) machine: String,
    pub(super) name: String,
    pub(super) store: Path,
}

impl Resolver<'_> {
    /// Each unit of a machine belongs to one store.
    pub(super) fn units_of_their_own(&mut self, units: Vec<Unit>) {
        let mut first: BTreeMap<(String, String), Path> = BTreeMap::new();
        let mut said: BTreeSet<(Path, Path)> = BTreeSet::new();
        for Unit { machine, name, store } in units {
            let key = (machine, name);
            let Some(other) = first.get(&key) else {
                first.insert(key, store);
                continue;
            };
            // Once for two stores: what they share on one machine they share on the next, too.
            if *other == store || !said.insert((other.clone(), store.clone())) {
                continue;
            }
            let (machine, unit) = &key;
            self.problems.push(
                Diagnostic::error(
                    "BP252",
                    Place::Value(store),
                    format!("two stores on one machine both install the unit `{unit}`"),
                )
                .label(format!("on {machine}"))
                .also(Place::Value(other.clone()), "the other one")
                .because("one unit file would overwrite the other")
                .fix("rename one store, or move it to another machine"),
            );
        }
    }
}
