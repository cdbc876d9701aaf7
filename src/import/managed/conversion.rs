//! The parts of a workload on their way from `adopted` to `kubernetes`.

use std::collections::BTreeSet;

use serde_json::json;

use crate::blueprint::raw::block::KeptPart;
use crate::import::strip_defaults::{JsonFields, insert_nonempty, take_map};
use crate::import::workload::{ImportedWorkload, KEPT_SCHEDULE};

/// The reason why a workload stays adopted, or a Cluster in `stores`, as a clause.
pub(in crate::import) struct Misfit(pub String);

/// An entry of `services`.
pub(in crate::import) struct ManagedService {
    pub fields: JsonFields,
    pub notes: Vec<String>,
}

pub(super) struct Conversion<'a> {
    pub workload: &'a ImportedWorkload,
    /// The service's own fields.
    pub fields: JsonFields,
    pub container: JsonFields,
    pub pod: JsonFields,
    pub spec: JsonFields,
    /// The other keys of `adopted`.
    pub rest: JsonFields,
    pub keep: BTreeSet<KeptPart>,
    notes: Vec<String>,
}

impl<'a> Conversion<'a> {
    pub(super) fn new(workload: &'a ImportedWorkload) -> Self {
        let mut rest = workload.rest.clone();
        // hagen writes the objects of a managed service itself, and checks them.
        rest.shift_remove("refused");
        let notes = workload.notes.iter().filter(|note| *note != KEPT_SCHEDULE);
        Self {
            workload,
            fields: workload.fields.clone(),
            container: take_map(&mut rest, "container"),
            pod: take_map(&mut rest, "pod"),
            spec: take_map(&mut rest, "spec"),
            rest,
            keep: BTreeSet::new(),
            notes: notes.map(|note| note.replace("`adopted.", "`kubernetes.")).collect(),
        }
    }

    pub(super) fn note(&mut self, text: &str) {
        self.notes.push(text.to_owned());
    }

    pub(super) fn keep_if(&mut self, applies: bool, part: KeptPart) {
        self.keep.extend(applies.then_some(part));
    }

    /// The places of the pods are left out, because the pods restart.
    pub(super) fn finish(mut self) -> ManagedService {
        let mut block = JsonFields::new();
        insert_nonempty(&mut block, "keep", json!(self.keep));
        insert_nonempty(&mut block, "container", self.container);
        insert_nonempty(&mut block, "pod", self.pod);
        insert_nonempty(&mut block, "spec", self.spec);
        for key in [
            "podMetadata",
            "metadata",
            "service",
            "serviceMetadata",
            "eligibleNodes",
            "unread",
        ] {
            insert_nonempty(&mut block, key, self.rest.shift_remove(key));
        }
        insert_nonempty(&mut self.fields, "kubernetes", block);
        ManagedService {
            fields: self.fields,
            notes: self.notes,
        }
    }
}
