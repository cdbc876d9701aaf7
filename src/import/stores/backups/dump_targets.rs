//! Finds the store that a dump reads.

use std::collections::{BTreeMap, BTreeSet};

use crate::blueprint::ItemRef;
use crate::import::draft::Draft;
use crate::import::objects::NamespaceObjects;
use crate::import::stores::host_index::HostIndex;
use crate::import::workload::ImportedWorkload;
use crate::knowledge::engines::KnownEngine;
use crate::scan::backups::steps::{JobStep, StepDump};
use crate::scan::shell::expansion::basename;

/// A store is known by its position in the draft.
pub(super) struct DumpTargets<'a> {
    draft: &'a Draft<'a>,
    hosts: HostIndex<'a>,
    /// By the keys of `needs`. A pooler or proxy stands for the stores that it needs.
    references: BTreeMap<String, Vec<usize>>,
}

impl<'a> DumpTargets<'a> {
    pub(super) fn new(objects: &NamespaceObjects<'a>, draft: &'a Draft<'a>) -> Self {
        let mut own = Self {
            draft,
            hosts: HostIndex::new(objects.namespace),
            references: BTreeMap::new(),
        };
        for (at, store) in draft.stores.iter().enumerate() {
            store.hosts.iter().for_each(|host| own.hosts.add_host(host, at));
            let members = store.spec.services.iter().map(|name| ItemRef::Service(name.as_str()));
            own.references.extend(
                members
                    .chain([ItemRef::Store(&store.name)])
                    .map(|it| (it.to_string(), vec![at])),
            );
        }
        let mut behind = Vec::new();
        for (name, workload) in &draft.services {
            let reference = ItemRef::Service(name).to_string();
            let stores = own
                .references
                .get(&reference)
                .cloned()
                .unwrap_or_else(|| own.needed_stores(workload));
            stores.iter().for_each(|store| own.hosts.add_workload(workload, *store));
            behind.push((reference, stores));
        }
        own.references.extend(behind);
        for (name, service) in objects.of_kind("Service") {
            let aliased = service["spec"]["externalName"]
                .as_str()
                .map(|host| own.hosts.resolve(host));
            aliased
                .into_iter()
                .flatten()
                .for_each(|store| own.hosts.add_host(name, store));
        }
        own
    }

    pub(super) fn needed_stores(&self, workload: &ImportedWorkload) -> Vec<usize> {
        let needs = workload
            .fields
            .get("needs")
            .and_then(|needs| needs.as_object())
            .into_iter()
            .flatten();
        needs
            .filter_map(|(reference, _)| self.references.get(reference))
            .flatten()
            .copied()
            .collect()
    }

    /// The one store that the host names. If the host is hidden, the job's other references must name exactly one.
    pub(super) fn find_store(&self, job: &ImportedWorkload, step: &JobStep<'_>, dump: &StepDump) -> Option<usize> {
        let host = dump.host.as_deref().filter(|host| !host.starts_with('$'));
        let candidates = match host {
            None | Some("localhost" | "127.0.0.1") if matches!(step.program(), "kubectl" | "oc") => {
                self.executed_in(step)
            }
            Some(host) => self.hosts.resolve(host),
            None => self.needed_stores(job),
        };
        let fits = |at: &usize| {
            let engine = self.draft.stores[*at]
                .spec
                .engine
                .as_deref()
                .and_then(KnownEngine::from_name);
            engine.is_some_and(|engine| engine.family == dump.family)
        };
        let stores = BTreeSet::from_iter(candidates.into_iter().filter(fits));
        stores.first().copied().filter(|_| stores.len() == 1)
    }

    /// The stores whose pod `kubectl exec` enters.
    fn executed_in(&self, step: &JobStep<'_>) -> Vec<usize> {
        let words = Vec::from_iter(
            step.words
                .iter()
                .take_while(|it| *it != "--")
                .flat_map(|it| it.split('=')),
        );
        if words
            .windows(2)
            .any(|pair| matches!(pair[0], "-n" | "--namespace") && pair[1] != self.hosts.namespace)
        {
            return Vec::new();
        }
        let named = words
            .windows(2)
            .filter(|pair| !matches!(pair[0], "-n" | "--namespace" | "-c" | "--container"));
        named.flat_map(|pair| self.hosts.resolve(basename(pair[1]))).collect()
    }
}
