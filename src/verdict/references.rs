//! Finds the gaps in the call graph: references that were not followed, and stores that nothing is known to call.

use std::collections::{BTreeMap, BTreeSet};

use super::model::UnreadReference;
use crate::assess::callers::CallGraph;
use crate::blueprint::{Blueprint, ItemRef};
use crate::plan::calls::needs_with_fallbacks;

/// The entries of every service's `unread`, and then one for each other service that waits for such a service.
pub(super) fn find_unread_references(blueprint: &Blueprint, graph: &CallGraph) -> Vec<UnreadReference> {
    let mut all = Vec::new();
    let mut starts = Vec::new();
    let mut fields = Vec::new();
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
        let source = format!("{item}.{field}.unread");
        for reason in unread {
            all.push(UnreadReference {
                item: item.clone(),
                source: source.clone(),
                reason: reason.clone(),
            });
        }
        if let Some(node) = graph.node(&item) {
            starts.push((node, ()));
            fields.push(source);
        }
    }
    let direct: BTreeSet<_> = starts.iter().map(|(node, ())| *node).collect();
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
        });
    }
    all
}

/// The declared stores that no service calls. Jobs do not count, since a backup or a migration is not their purpose.
pub(super) fn find_uncalled_stores(blueprint: &Blueprint) -> Vec<String> {
    let mut callers: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for service in &blueprint.services {
        for need in needs_with_fallbacks(service) {
            callers.entry(need.reference).or_default().push(&service.name);
        }
    }
    let uncalled = blueprint.extensions().stores.iter().filter_map(|(name, store)| {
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
