//! Reports what a zone has beyond the rendered items: leftovers, foreign records in the way, and the registry.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::ownership::{NameRole, OwnershipEvidence, RecordFate, check_endpoint, keep_entry, record_label};
use super::registry::{MARKER_LABEL, RegistryEntries};
use super::{build_change, caller_reference, check_subject, record_subject};
use crate::diff::content::dns;
use crate::diff::{Change, ChangeKind, Comparison, Difference, RiskRating, SubjectKind};
use crate::kubernetes::tree::array_or_empty;
use crate::render::dns::ZONE_FILE;

/// The live items, with the verdict on each record.
pub(super) struct ZoneInventory<'a> {
    pub evidence: &'a OwnershipEvidence<'a>,
    /// In the order of the evidence's records.
    pub fates: &'a [RecordFate],
    /// The host of each of our health checks, by id.
    check_hosts: BTreeMap<&'a str, String>,
    /// The ids of the checks that a foreign or held item uses.
    held_checks: BTreeSet<&'a str>,
}

fn child_ids(check: &Value) -> impl Iterator<Item = &str> {
    array_or_empty(&check["HealthCheckConfig"]["ChildHealthChecks"])
        .iter()
        .filter_map(Value::as_str)
}

impl<'a> ZoneInventory<'a> {
    pub(super) fn new(evidence: &'a OwnershipEvidence<'a>, fates: &'a [RecordFate]) -> Self {
        let mut inventory = Self {
            evidence,
            fates,
            check_hosts: BTreeMap::new(),
            held_checks: BTreeSet::new(),
        };
        inventory.find_own_checks();
        inventory.find_held_checks();
        inventory
    }

    /// Health checks belong to the account, where a blueprint of the same name may serve another zone. So the prefix is
    /// not enough: a check must also be connected with one of our hosts.
    fn find_own_checks(&mut self) {
        let evidence = self.evidence;
        let mut pending: Vec<(&str, String)> = (evidence.checks.iter())
            .filter_map(|(id, check)| Some((*id, self.direct_host(id, check)?)))
            .collect();
        while let Some((id, host)) = pending.pop() {
            let Some(check) = evidence.checks.get(id).filter(|check| evidence.has_prefix(check)) else {
                continue;
            };
            if self.check_hosts.contains_key(id) {
                continue;
            }
            let parents = (evidence.checks.iter())
                .filter(|(_, parent)| child_ids(parent).any(|child| child == id))
                .map(|(parent, _)| *parent);
            pending.extend(child_ids(check).chain(parents).map(|other| (other, host.clone())));
            self.check_hosts.insert(id, host);
        }
    }

    /// The host whose record uses a check, whose marker lists it, or whose region it probes.
    fn direct_host(&self, id: &str, check: &Value) -> Option<String> {
        let evidence = self.evidence;
        let own_records = || {
            let records = evidence.records.iter().zip(self.fates);
            records.filter(|(_, fate)| fate.is_own()).map(|(record, _)| record)
        };
        if let Some(user) = own_records().find(|record| record.check_id() == Some(id)) {
            return Some(evidence.locate(user.name())?.host.to_owned());
        }

        let reference = caller_reference(check)?;
        let entries = [format!("check={reference}"), format!("pending={reference}")];
        let live = evidence.registry.markers.iter().map(|(host, marker)| (host, &marker.0));
        let wanted = evidence.file.hosts.iter().map(|host| (&host.name, &host.entries));
        let mut lists = live.chain(wanted);
        if let Some((host, _)) = lists.find(|(_, list)| entries.iter().any(|entry| list.contains(entry))) {
            return Some(host.clone());
        }

        let endpoint = check_endpoint(check)?;
        let hosted = evidence.locate(&endpoint)?;
        let is_own_name = evidence.is_probed(&endpoint) || own_records().any(|record| record.name() == endpoint);
        (hosted.role == NameRole::Regional && is_own_name).then(|| hosted.host.to_owned())
    }

    fn find_held_checks(&mut self) {
        let evidence = self.evidence;
        let staying = (evidence.records.iter().zip(self.fates))
            .filter(|(_, fate)| !matches!(fate, RecordFate::Rendered | RecordFate::Leftover | RecordFate::Conflict));
        let mut pending: Vec<&str> = staying.filter_map(|(record, _)| record.check_id()).collect();
        pending.extend(evidence.checks.keys().filter(|id| !self.check_hosts.contains_key(*id)));
        while let Some(id) = pending.pop() {
            if self.held_checks.insert(id)
                && let Some(check) = evidence.checks.get(id)
            {
                pending.extend(child_ids(check));
            }
        }
    }

    /// Reports our checks that are not among `matched_ids`.
    pub(super) fn report_checks(&self, source: &str, matched_ids: &BTreeSet<&str>, all: &mut Comparison) {
        for (id, check) in &self.evidence.checks {
            if matched_ids.contains(id) || !self.evidence.has_prefix(check) {
                continue;
            }
            let subject = check_subject(check);
            if !self.check_hosts.contains_key(id) {
                all.notes.push(format!(
                    "{subject} is not rendered, and stays because it may serve another zone"
                ));
            } else if self.held_checks.contains(id) {
                all.notes.push(format!(
                    "{subject} is not rendered, and stays because a foreign record or check uses it"
                ));
            } else {
                all.differences.push(left_difference(
                    source,
                    subject,
                    SubjectKind::HealthCheck,
                    check,
                    dns::leftover_check(),
                ));
            }
        }
    }

    /// Reports the records that are not rendered, but concern the blueprint.
    pub(super) fn report_records(&self, all: &mut Comparison) {
        for (record, fate) in self.evidence.records.iter().zip(self.fates) {
            let subject = record_subject(&record.key);
            let rating = match fate {
                RecordFate::Leftover if self.is_departed_host(record.name()) => dns::departed_name(),
                RecordFate::Leftover => dns::leftover_record(),
                // A foreign record in the very place of a rendered record is reported as a change of that record.
                RecordFate::Conflict if !self.evidence.wanted_records.contains_key(&record.key) => {
                    dns::foreign_record()
                }
                RecordFate::HeldBy(holder) => {
                    all.notes.push(format!(
                        "{subject} is not rendered, and stays because {holder} leads to it"
                    ));
                    continue;
                }
                RecordFate::Accepted => {
                    all.notes.push(format!(
                        "{subject} is foreign and changes answers, which `apply.sh --keep-foreign` has accepted"
                    ));
                    continue;
                }
                RecordFate::Rendered | RecordFate::Conflict | RecordFate::Unrelated => continue,
            };
            all.differences.push(left_difference(
                record.source,
                subject,
                SubjectKind::Record,
                record.value,
                rating,
            ));
        }
    }

    fn is_departed_host(&self, name: &str) -> bool {
        let evidence = self.evidence;
        evidence.registry.markers.contains_key(name) && evidence.file.hosts.iter().all(|host| host.name != name)
    }

    /// Compares the registry with what the apply leaves behind. `knows_checks` says that a source lists the checks.
    pub(super) fn report_registry(&self, knows_checks: bool, all: &mut Comparison) {
        let registry = self.evidence.registry;
        let zone = &self.evidence.file.zone;
        let names: BTreeSet<&str> = self.evidence.wanted_records.keys().map(|key| key.0.as_str()).collect();
        for name in names {
            if let Some(other) = registry.claimant(name) {
                let owners = [other, &zone.owner].map(|owner| Some(Value::from(owner)));
                all.differences
                    .push(registry_difference(name, "owner", owners, dns::claimed_name()));
            }
        }

        for (host, marker) in &registry.foreign_markers {
            if marker.owner() == zone.owner {
                all.notes.push(format!(
                    "{host} is not rendered, and stays because it leads to another namespace or to other load balancers"
                ));
            }
        }

        // A zone that an earlier release has applied gives the right answers without a registry.
        if registry.markers.is_empty() {
            if self.evidence.file.hosts.is_empty() {
                // A blueprint without records has nothing left in the zone, and that is the result of the comparison.
                all.same += 1;
            } else {
                let note = "the zone has no registry of this blueprint; the next run of apply.sh creates it";
                all.notes.push(note.to_owned());
            }
            return;
        }

        if let Some((epoch, host)) = registry.latest_epoch().filter(|(epoch, _)| *epoch > zone.epoch) {
            let epochs = [epoch, zone.epoch].map(|epoch| Some(Value::from(epoch)));
            let name = format!("{MARKER_LABEL}{host}");
            all.differences
                .push(registry_difference(&name, "epoch", epochs, dns::later_epoch()));
        }

        let expected = self.expected_markers(knows_checks);
        let hosts: BTreeSet<&String> = expected.keys().chain(registry.markers.keys()).collect();
        for host in hosts {
            let live = registry.markers.get(host).cloned().unwrap_or_default();
            let wanted = expected.get(host).cloned().unwrap_or_default();
            if live == wanted {
                all.same += 1;
            } else {
                let entries = [entries_beyond(&live, &wanted), entries_beyond(&wanted, &live)];
                let name = format!("{MARKER_LABEL}{host}");
                all.differences
                    .push(registry_difference(&name, "entries", entries, dns::outdated_registry()));
            }
        }
    }

    /// The rendered entries of each host, and those of the items that stay although they are not rendered.
    fn expected_markers(&self, knows_checks: bool) -> BTreeMap<String, RegistryEntries> {
        let evidence = self.evidence;
        let mut markers: BTreeMap<String, RegistryEntries> = BTreeMap::new();
        let mut add = |host: &str, entry: String| {
            let marker = markers.entry(host.to_owned()).or_default();
            marker.0.extend([entry, format!("owner={}", evidence.file.zone.owner)]);
        };

        for host in &evidence.file.hosts {
            host.entries.iter().for_each(|entry| add(&host.name, entry.clone()));
        }
        for (record, fate) in evidence.records.iter().zip(self.fates) {
            let Some(hosted) = evidence.locate(record.name()) else {
                continue;
            };
            let is_listed_role = matches!(hosted.role, NameRole::Public | NameRole::Regional);
            if *fate == RecordFate::Accepted {
                add(hosted.host, keep_entry(record, hosted));
            } else if matches!(fate, RecordFate::HeldBy(_)) && is_listed_role {
                add(hosted.host, format!("record={}", record_label(record, hosted)));
            }
        }
        for id in &self.held_checks {
            let reference = evidence.checks.get(id).and_then(|check| caller_reference(check));
            if let Some((host, reference)) = self.check_hosts.get(id).zip(reference) {
                add(host, format!("check={reference}"));
            }
        }
        // Without the list of checks, nothing shows that an entry of a check is stale.
        if !knows_checks {
            for (host, marker) in &evidence.registry.markers {
                (marker.values("check")).for_each(|reference| add(host, format!("check={reference}")));
            }
        }

        // Until its last item is deleted, the marker of a departed host keeps the evidence that it is ours.
        for (host, marker) in markers.iter_mut().filter(|(host, _)| self.is_departed_host(host)) {
            let live = evidence.registry.markers.get(host).into_iter().flat_map(|live| &live.0);
            let kept = live.filter(|entry| entry.starts_with("epoch=") || entry.starts_with("deployment="));
            marker.0.extend(kept.cloned());
        }
        markers
    }
}

fn entries_beyond(entries: &RegistryEntries, others: &RegistryEntries) -> Option<Value> {
    let beyond: Vec<&str> = entries.0.difference(&others.0).map(String::as_str).collect();
    (!beyond.is_empty()).then(|| Value::from(beyond))
}

fn left_difference(source: &str, subject: String, kind: SubjectKind, value: &Value, rating: RiskRating) -> Difference {
    let change = build_change(String::new(), ChangeKind::Left, Some(value.clone()), None, rating);
    whole_difference(source, subject, kind, change)
}

/// `sides` has the live and the rendered value.
fn registry_difference(name: &str, field: &str, sides: [Option<Value>; 2], rating: RiskRating) -> Difference {
    let [live, rendered] = sides;
    let change = build_change(field.to_owned(), ChangeKind::Changed, live, rendered, rating);
    whole_difference(ZONE_FILE, format!("Registry of {name}"), SubjectKind::Registry, change)
}

fn whole_difference(artifact: &str, subject: String, kind: SubjectKind, change: Change) -> Difference {
    Difference::new(artifact, subject, kind, change.what.clone(), vec![change])
}
