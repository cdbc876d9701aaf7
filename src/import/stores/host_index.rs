//! Finds the workloads or stores that a host names.

use std::collections::{BTreeMap, BTreeSet};

use crate::import::workload::ImportedWorkload;

/// The caller numbers the things that it adds.
pub(super) struct HostIndex<'a> {
    pub namespace: &'a str,
    hosts: BTreeMap<&'a str, BTreeSet<usize>>,
    workloads: BTreeMap<&'a str, BTreeSet<usize>>,
}

impl<'a> HostIndex<'a> {
    pub(super) const fn new(namespace: &'a str) -> Self {
        Self {
            namespace,
            hosts: BTreeMap::new(),
            workloads: BTreeMap::new(),
        }
    }

    pub(super) fn add_host(&mut self, host: &'a str, number: usize) {
        self.hosts.entry(host).or_default().insert(number);
    }

    pub(super) fn add_workload(&mut self, workload: &'a ImportedWorkload, number: usize) {
        workload.addresses.iter().for_each(|host| self.add_host(host, number));
        self.workloads.entry(&workload.name).or_default().insert(number);
    }

    /// Takes a whole host, `SERVICE[.NAMESPACE…]` or `POD[.SERVICE[.NAMESPACE…]]`.
    pub(super) fn resolve(&self, host: &str) -> Vec<usize> {
        let labels = Vec::from_iter(host.split('.'));
        let is_local = |at: usize| {
            labels
                .get(at)
                .is_none_or(|it| *it == self.namespace || it.starts_with('$'))
        };
        let service = || {
            self.hosts
                .get(labels[0])
                .or(self.workloads.get(labels[0]))
                .filter(|_| is_local(1))
        };
        let pod = || {
            let (owner, ordinal) = labels[0].rsplit_once('-')?;
            self.workloads
                .get(owner)
                .filter(|_| ordinal.bytes().all(|b| b.is_ascii_digit()) && is_local(2))
        };
        self.hosts
            .get(host)
            .or_else(service)
            .or_else(pod)
            .into_iter()
            .flatten()
            .copied()
            .collect()
    }
}
