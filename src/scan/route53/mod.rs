//! Reads the records and health checks of Route 53, and follows the references between them.

pub(crate) mod api;
pub(crate) mod model;
mod resources;

use std::collections::{BTreeMap, BTreeSet};

use super::FileSet;
use model::{DnsOrigin, RecordRouting, ZoneHealthCheck, ZoneRecord, normalize_name};

/// Ends a circle of aliases.
const MAX_HOPS: usize = 8;

/// The records and health checks of a set of files.
pub(crate) struct HostedZones<'a> {
    /// The records of each zone, name and type, in the order of the files.
    pub groups: Vec<Vec<ZoneRecord<'a>>>,
    pub checks: Vec<ZoneHealthCheck<'a>>,
    /// The names of the zones that Terraform manages, by `ZoneRecord::zone`.
    pub apexes: BTreeMap<&'a str, String>,
    /// The groups of IPv4 addresses and CNAMEs, by name.
    groups_by_host: BTreeMap<String, Vec<usize>>,
    /// By id and by caller reference.
    checks_by_id: BTreeMap<&'a str, Vec<usize>>,
    /// The ids that a record or a calculated check names.
    used_ids: BTreeSet<&'a str>,
}

impl<'a> HostedZones<'a> {
    pub(crate) fn read(files: &'a FileSet) -> Self {
        let apexes = resources::read_zone_names(files);
        let mut groups = Vec::<Vec<ZoneRecord<'a>>>::new();
        let mut places = BTreeMap::new();
        let mut groups_by_host: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for record in api::read_records(files).chain(resources::read_records(files, &apexes)) {
            let at = *places
                .entry((record.zone, record.host.clone(), record.kind.value))
                .or_insert(groups.len());
            if at == groups.len() {
                groups.push(Vec::new());
                if matches!(record.kind.value, "A" | "CNAME") {
                    groups_by_host.entry(record.host.clone()).or_default().push(at);
                }
            }
            groups[at].push(record);
        }
        let checks: Vec<_> = api::read_checks(files).chain(resources::read_checks(files)).collect();
        let mut used_ids: BTreeSet<_> = groups
            .iter()
            .flatten()
            .filter_map(|record| record.check?.value)
            .collect();
        let mut checks_by_id: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (at, check) in checks.iter().enumerate() {
            used_ids.extend(check.children.iter().flatten().copied());
            for id in check.id.into_iter().chain(check.reference) {
                checks_by_id.entry(id).or_default().push(at);
            }
        }
        Self {
            groups,
            checks,
            apexes,
            groups_by_host,
            checks_by_id,
            used_ids,
        }
    }

    pub(crate) fn records(&self) -> impl Iterator<Item = &ZoneRecord<'a>> {
        self.groups.iter().flatten()
    }

    /// The groups that can exist: Route 53 allows 100 records of a name and type (F-DN-12).
    pub(crate) fn bounded_groups(&self) -> impl Iterator<Item = &[ZoneRecord<'a>]> {
        self.groups.iter().filter(|group| group.len() <= 100).map(Vec::as_slice)
    }

    /// The check that an id means. Two plans may have the same address, so a check beside the reference comes first.
    fn find_check(&self, id: &str, from: DnsOrigin<'a>) -> Option<&ZoneHealthCheck<'a>> {
        let mut checks = self.checks_by_id.get(id)?.iter().map(|at| &self.checks[*at]);
        if checks.len() == 1 {
            checks.next()
        } else {
            checks.find(|check| check.origin.is_beside(from))
        }
    }

    /// The health check of a record, if the files tell which one it is.
    pub(crate) fn check_of(&self, record: &ZoneRecord<'a>) -> Option<&ZoneHealthCheck<'a>> {
        self.find_check(record.check?.value?, record.origin)
    }

    /// Whether the files prove that a record or another check depends on this one.
    pub(crate) fn is_used(&self, check: &ZoneHealthCheck<'a>) -> bool {
        check
            .id
            .into_iter()
            .chain(check.reference)
            .any(|id| self.used_ids.contains(id))
    }

    /// The record of a name, if it has only one.
    pub(crate) fn simple_record(&self, name: &str) -> Option<&ZoneRecord<'a>> {
        let [at] = self.groups_by_host.get(&normalize_name(name))?[..] else {
            return None;
        };
        let [record] = &self.groups[at][..] else { return None };
        (record.routing.value == RecordRouting::Simple).then_some(record)
    }

    /// The name or address at which a name ends, through the records that have one target.
    pub(crate) fn resolve(&self, name: &str) -> String {
        let mut name = name;
        for _ in 0..MAX_HOPS {
            let Some([target]) = self.simple_record(name).map(|record| &record.targets[..]) else {
                break;
            };
            name = target.value;
        }
        normalize_name(name).trim_start_matches("dualstack.").to_owned()
    }

    /// The resolved targets of a record.
    pub(crate) fn endpoints(&self, record: &ZoneRecord<'a>) -> BTreeSet<String> {
        record.targets.iter().map(|target| self.resolve(target.value)).collect()
    }
}
