//! The runbooks that a message may name for a restore. Each name is relative to `runbooks/` and has no `.md`.

use super::dependencies::external_dependencies;
use super::scenario::CORRUPTION;
use super::stores::RunbookStore;
use super::system::applicable_scenarios;
use crate::blueprint::{Blueprint, ItemRef};

/// The runbook that leads to every restore. A blueprint without data has none.
pub(crate) fn general_restore_runbook(blueprint: &Blueprint) -> Option<&'static str> {
    let scenarios = applicable_scenarios(blueprint, &RunbookStore::all(blueprint));
    scenarios.contains(&CORRUPTION).then_some(CORRUPTION.name)
}

/// The runbook that says how to restore a datastore, such as `stores.db`. `None` if there is no such datastore.
pub(crate) fn datastore_restore_runbook(blueprint: &Blueprint, item: &str) -> Option<String> {
    let (section, name) = item.split_once('.')?;
    let parsed = ItemRef::in_section(section, name)?;

    let at_supabase = blueprint.supabase_database();
    if at_supabase.is_some_and(|cluster| parsed == ItemRef::Postgres(&cluster.name)) {
        return Some("supabase-restore".to_owned());
    }
    if blueprint
        .memorystore_instances()
        .any(|store| parsed == ItemRef::Redis(&store.name))
    {
        return Some(format!("memorystore-{name}"));
    }
    if let Some(page) = blueprint.managed_store(item).and_then(|store| store.runbook_name()) {
        return Some(page);
    }

    // The primary region comes first, and a restore begins there.
    let rendered = RunbookStore::all(blueprint);
    if let Some(store) = rendered
        .iter()
        .find(|store| store.section == section && store.name == name)
    {
        return Some(format!("{}/{}", store.pages, CORRUPTION.name));
    }

    let page = format!("managed-{section}-{name}");
    let dependencies = external_dependencies(blueprint);
    dependencies.iter().any(|other| other.page == page).then_some(page)
}
