//! Detects other backups of the data that a script saves. The script's copy is then an extra one and need not be
//! complete.

use crate::rules::prelude::*;
use crate::scan::scripts::Script;
use crate::scan::stores::velero::velero_schedules;

/// Whether a Schedule of Velero takes the namespace that a script runs in; outside of a cluster, all namespaces.
pub(super) fn has_velero(view: &View<'_>, script: &Script<'_>) -> bool {
    let own = script.home.map_or("*", |home| home.object.namespace());
    velero_schedules(view)
        .iter()
        .any(|schedule| schedule.paused.is_none() && schedule.covers(own))
}

/// Whether the database of a script has physical backups: it names a Service of a store that has some, or a
/// stanza of pgBackRest.
pub(super) fn has_physical(view: &View<'_>, script: &Script<'_>) -> bool {
    let text = script.expand(&format!("$PGHOST {}", script.text));
    let words = || text.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '_'));
    let named = |name: &str| words().any(|word| word == name);
    let archived = view
        .stores()
        .iter()
        .filter(|store| !store.archives.is_empty() || !store.backups.is_empty());
    let services = archived
        .flat_map(|store| &store.services)
        .map(|service| service.name.as_str());
    let sections = view
        .of(Kind::Pgbackrest)
        .flat_map(|file| file.map().unwrap_or_default());
    let mut names = services.chain(sections.map(|section| &*section.key));
    names.any(|name| !matches!(name, "" | "global") && named(name))
}
