//! Finds the gaps in the call graph: references that were not followed, and stores that nothing is known to call.

use std::collections::{BTreeMap, BTreeSet};

use super::model::{UnreadCause, UnreadReference};
use crate::assess::callers::CallGraph;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::migrations::pending_migrations;
use crate::assess::requirement::RecoveryResource;
use crate::assess::time::Time;
use crate::blueprint::{Blueprint, ItemRef, Service};
use crate::document::Path;
use crate::plan::calls::needs_with_fallbacks;
use crate::plan::wiring::{UnwiredCause, WiringGaps, find_wiring_gaps};

/// The entries of every service's `unread`.
fn list_unread_entries(blueprint: &Blueprint) -> Vec<UnreadReference> {
    let mut all = Vec::new();
    for service in blueprint
        .services
        .iter()
        .chain(blueprint.jobs.iter().filter(|job| !job.is_helm_hook()))
    {
        let (field, unread) = match (&service.spec.adopted, &service.block) {
            (Some(adopted), _) if !adopted.unread.is_empty() => ("adopted", &adopted.unread),
            (_, Some(block)) if !block.unread.is_empty() => ("kubernetes", &block.unread),
            _ => continue,
        };
        let item = ItemRef::Service(&service.name).to_string();
        for reason in unread {
            all.push(UnreadReference {
                item: item.clone(),
                source: format!("{item}.{field}.unread"),
                reason: reason.clone(),
                cause: UnreadCause::Listed,
            });
        }
    }
    all
}

fn wiring_reference(service: &Service, field: &Path, reason: String) -> UnreadReference {
    UnreadReference {
        item: ItemRef::Service(&service.name).to_string(),
        source: field.to_string(),
        reason,
        cause: UnreadCause::Wiring,
    }
}

/// The references that were not followed, and the addresses that lead elsewhere than `needs` says.
fn list_open_references(blueprint: &Blueprint, gaps: &WiringGaps<'_>) -> Vec<UnreadReference> {
    let mut all = list_unread_entries(blueprint);
    for gap in &gaps.stale {
        // Such a client goes wrong only at the cutover. Until then it rightly gets the results of the source.
        if gap.is_source && (gap.is_needed || gap.former.is_some()) {
            continue;
        }
        all.push(wiring_reference(gap.service, &gap.at, gap.describe()));
    }
    for gap in gaps.cutover.iter().filter(|gap| gap.misleads_results()) {
        all.push(wiring_reference(gap.service, &gap.at, gap.describe()));
    }
    all
}

/// The reasons why services may have other dependencies than their `needs`, and then the entries of their clients.
pub(super) fn find_unread_references(blueprint: &Blueprint, graph: &CallGraph) -> Vec<UnreadReference> {
    let gaps = find_wiring_gaps(blueprint);
    let mut all = list_open_references(blueprint, &gaps);
    // Without any address, a service cannot be using another datastore.
    for gap in gaps
        .unwired
        .iter()
        .filter(|gap| !matches!(gap.cause, UnwiredCause::NoAddress(_)))
    {
        all.push(wiring_reference(gap.service, &gap.field(), gap.describe()));
    }
    add_clients(all, graph)
}

/// Adds one entry for each other service that waits for one of these services.
fn add_clients(mut all: Vec<UnreadReference>, graph: &CallGraph) -> Vec<UnreadReference> {
    let mut direct = BTreeSet::new();
    let mut starts = Vec::new();
    let mut fields = Vec::new();
    for reference in &all {
        if let Some(node) = graph.node(&reference.item)
            && direct.insert(node)
        {
            starts.push((node, ()));
            fields.push(reference.source.clone());
        }
    }
    for (node, reached) in graph.propagate(&starts, None).into_iter().enumerate() {
        let Some(reached) = reached.filter(|_| !direct.contains(&node)) else {
            continue;
        };
        let cause = &graph.names()[starts[reached.source].0];
        let reason = format!("it depends on {cause}, whose dependencies are not all known");
        all.push(UnreadReference {
            item: graph.names()[node].clone(),
            source: fields[reached.source].clone(),
            reason,
            cause: UnreadCause::Dependency,
        });
    }
    all
}

/// The wait of a service for dependencies that are not known.
pub(super) struct UnreadWait {
    /// The service whose references were not followed. It is the waiting service, or one that it needs.
    pub cause: String,
    pub outage: Derivation,
}

/// By item. Only the first reason of a service counts.
///
/// An entry of `needs` is believed unless an address contradicts it.
pub(super) fn find_unread_waits(blueprint: &Blueprint, graph: &CallGraph) -> BTreeMap<String, UnreadWait> {
    let all = add_clients(list_open_references(blueprint, &find_wiring_gaps(blueprint)), graph);
    // The first entry with a field is that of the service to which the field belongs.
    let mut by_field = BTreeMap::new();
    let mut waits = BTreeMap::new();
    for reference in &all {
        let first: &UnreadReference = by_field.entry(&reference.source).or_insert(reference);
        waits.entry(reference.item.clone()).or_insert_with(|| UnreadWait {
            cause: first.item.clone(),
            outage: describe_wait(first),
        });
    }
    waits
}

fn describe_wait(reference: &UnreadReference) -> Derivation {
    let at: Path = reference.source.parse().unwrap_or_default();
    let name = ItemRef::service_name(&reference.item).unwrap_or(&reference.item);
    let fix = match reference.cause {
        UnreadCause::Wiring => "make its variables agree with its `needs`, as `hagen check` describes".to_owned(),
        UnreadCause::Listed | UnreadCause::Dependency => {
            format!("add the missing objects to the sources, or complete its `needs` and set `{at}: []`")
        }
    };
    let reason = format!("{name} may have further dependencies: {}", reference.reason);
    let need = RecoveryResource::Dependency.unknown(&at, reason, fix);
    let what = format!("the unknown dependencies of {name} recover");
    let step = Term::new("unknown-dependency", what, Time::default(), "`unread`").requiring([need]);
    Derivation::from(step).for_item(&reference.item)
}

/// The declared stores that no service calls. Jobs do not count, since a backup or a migration is not their purpose.
pub(super) fn find_uncalled_stores(blueprint: &Blueprint) -> Vec<String> {
    let mut callers: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for service in &blueprint.services {
        for need in needs_with_fallbacks(service) {
            callers.entry(need.reference).or_default().push(&service.name);
        }
    }
    for migration in pending_migrations(blueprint) {
        if let Some(source) = migration.source {
            let clients = callers.remove(&migration.cluster).unwrap_or_default();
            callers.entry(source).or_default().extend(clients);
        }
    }

    let uncalled = blueprint.spec.stores.iter().filter_map(|(name, store)| {
        let item = format!("stores.{name}");
        let members = Vec::from_iter(store.services.iter().map(|it| it.as_str()));
        let entries = members
            .iter()
            .map(|member| ItemRef::Service(member).to_string())
            .chain([item.clone()]);
        let is_called = entries
            .filter_map(|entry| callers.get(&entry))
            .flatten()
            .any(|it| !members.contains(it));
        // Without an engine, it is the volume of an application, which is its own caller.
        (!is_called && (store.engine.is_some() || members.is_empty())).then_some(item)
    });
    uncalled.collect()
}
