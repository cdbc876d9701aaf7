//! Finds systemd units that two stores on one machine would both install. Hosts with the same address are the same
//! machine.

use std::collections::{BTreeMap, BTreeSet};

use super::Resolver;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;

/// A unit of a store on a machine.
pub(super) struct MachineUnit {
    pub(super) machine: String,
    pub(super) name: String,
    pub(super) store: Path,
}

impl Resolver<'_> {
    /// Each unit of a machine belongs to one store.
    pub(super) fn check_unit_conflicts(&mut self, units: Vec<MachineUnit>) {
        let mut first: BTreeMap<(String, String), Path> = BTreeMap::new();
        let mut reported: BTreeSet<(Path, Path)> = BTreeSet::new();
        for MachineUnit { machine, name, store } in units {
            let key = (machine, name);
            let Some(other) = first.get(&key) else {
                first.insert(key, store);
                continue;
            };
            // Report each pair of stores once, since the conflict repeats on every shared machine.
            if *other == store || !reported.insert((other.clone(), store.clone())) {
                continue;
            }
            let (machine, unit) = &key;
            self.problems.push(
                Diagnostic::error(
                    "BP252",
                    Place::Value(store),
                    format!("two datastores on one machine both install the unit `{unit}`"),
                )
                .label(format!("on {machine}"))
                .also(Place::Value(other.clone()), "the other one")
                .because("one unit file would overwrite the other")
                .fix("rename one datastore, or move it to another machine"),
            );
        }
    }
}
