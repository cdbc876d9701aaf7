//! Finds who calls whom, with the evidence, and lists the references that cannot be followed.

mod directory;
mod evidence;
mod hosts;
mod keys;
mod parties;
mod policies;
mod references;
mod secrets;
mod settings;

use std::collections::BTreeSet;

use serde_json::json;

use super::draft::Draft;
use super::objects::NamespaceObjects;
use super::rest::{JsonFields, insert_nonempty};
use crate::path;
use directory::HostDirectory;
use evidence::{CallEvidence, FoundCalls};
use parties::{Parties, Party, PartyId};
use references::{SettingsReference, all_containers, list_references};
use secrets::StoreSecrets;
use settings::SettingsReader;

/// Further unread references of a workload are only counted.
const MAX_UNREAD: usize = 10;

fn references_of<'a>(party: &Party<'a>) -> Vec<SettingsReference<'a>> {
    let Some(workload) = party.workload else { return Vec::new() };
    all_containers(&workload.pod).flat_map(|container| list_references(&workload.pod, container)).collect()
}

/// The calls of each party.
fn find_calls<'a>(objects: &'a NamespaceObjects<'a>, parties: &Parties<'a>) -> Vec<FoundCalls> {
    let (directory, secrets) = (HostDirectory::new(objects, parties), StoreSecrets::new(parties));
    let (mut hints, mut of_clients) = (Vec::new(), BTreeSet::new());
    for (id, party) in parties.all.iter().enumerate().filter(|(_, party)| party.store.is_none()) {
        for reference in references_of(party) {
            of_clients.extend((!party.is_job()).then_some(reference.object));
            if reference.object.is_secret {
                let evidence = CallEvidence::in_workload(format!("reference to Secret {}", reference.object.name));
                hints.extend(secrets.find_stores(&reference).into_iter().map(|store| (id, store, evidence.clone())));
            }
        }
    }
    hints.extend(policies::find_allowed_calls(objects, parties));
    let mut reader = SettingsReader::new(objects, &directory, &secrets);
    let mut all = Vec::new();
    for party in &parties.all {
        all.push(
            party
                .workload
                .map(|workload| reader.read_pod(workload, party.store.is_some(), &of_clients))
                .unwrap_or_default(),
        );
    }
    for (caller, callee, evidence) in hints.into_iter().filter(|(caller, ..)| parties.all[*caller].store.is_none()) {
        // An address tells more exactly which member of a store is called.
        if !all[caller].callees.keys().any(|known| parties.all[*known].shares_store(&parties.all[callee])) {
            all[caller].add_callee(callee, &evidence);
        }
    }
    all
}

/// A database names its replicas and may name its clients, but works without both.
fn is_dependency(parties: &Parties<'_>, calls: &[FoundCalls], from: PartyId, to: PartyId) -> bool {
    let (caller, callee) = (&parties.all[from], &parties.all[to]);
    let is_own_replica = callee.shares_store(caller) && callee.is_replica();
    let is_client = caller.store.is_some()
        && callee.store.is_none()
        && calls[to].callees.keys().any(|called| parties.all[*called].shares_store(caller));
    from != to && !is_own_replica && !is_client
}

fn list_unread(found: &FoundCalls) -> Vec<String> {
    let texts: BTreeSet<&String> = found.unread.values().collect();
    let more = texts.len().saturating_sub(MAX_UNREAD);
    let named = texts.into_iter().take(MAX_UNREAD).map(|text| text.replace(char::is_control, " "));
    named.chain((more > 0).then(|| format!("hagen could not follow {more} more of its references"))).collect()
}

/// Writes `needs` and `adopted.unread` of every workload.
pub(super) fn infer_needs(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) {
    let parties = Parties::new(draft);
    let calls = find_calls(objects, &parties);
    let mut results = Vec::new();
    for (caller, found) in calls.iter().enumerate() {
        let callees = found.callees.iter().filter(|(callee, _)| is_dependency(&parties, &calls, caller, **callee));
        let needs = callees.map(|(callee, evidence)| (parties.all[*callee].reference(), evidence.clone()));
        results.push((Vec::from_iter(needs), list_unread(found)));
    }
    // The parties begin with the workloads, in this order.
    for ((name, workload), (found, unread)) in draft.services.iter_mut().zip(results) {
        let mut needs = JsonFields::new();
        for (reference, evidence) in found {
            workload.notes.push(format!("It needs {reference} (evidence: {}).", evidence.describe()));
            draft.origins.add(path!["services", *name, "needs", reference], evidence.into_origin(workload));
            needs.insert(reference, json!({}));
        }
        insert_nonempty(&mut workload.fields, "needs", needs);
        insert_nonempty(&mut workload.rest, "unread", unread);
    }
}
