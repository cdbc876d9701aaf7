//! The notes on the open questions that make a verdict of the first screen unknown.

use std::collections::BTreeMap;

use crate::blueprint::Blueprint;
use crate::blueprint::raw::declared_stores::DeclaredBackup;
use crate::blueprint::raw::doubts::Doubt;
use crate::report::assess::words;

/// The doubts about the usable backups of one datastore. A backup without any doubt makes the others harmless.
fn backup_doubts<'a>(backups: impl Iterator<Item = &'a DeclaredBackup>) -> Vec<Doubt> {
    let usable = backups.filter(|backup| backup.unusable.is_none() && backup.longest_age().is_some());
    let soundest = usable.min_by_key(|backup| backup.doubts.len());
    soundest.map(|backup| backup.doubts.clone()).unwrap_or_default()
}

fn describe_doubt(doubt: Doubt, stores: &[&str]) -> String {
    let names = words::name_few(stores, stores.len());
    match doubt {
        Doubt::Cache => format!(
            "No persistence, and perhaps no cache: {names}. Set `cache: true` or `cache: false` under `stores` in an \
             overlay."
        ),
        Doubt::ScriptBranch => {
            format!("A start script sets the persistence or replication of {names} inside a condition.")
        }
        Doubt::HiddenFailure => format!("The backup job of {names} also succeeds if its dump fails (BK020)."),
        Doubt::OneDatabase => format!("The backup of {names} dumps only some databases."),
        Doubt::NoRun => format!("The cluster shows no backup of {names} that has succeeded."),
    }
}

pub(super) fn describe_doubts(blueprint: &Blueprint) -> Vec<String> {
    let mut by_doubt = BTreeMap::<Doubt, Vec<&str>>::new();
    for (name, store) in blueprint.declared_stores() {
        // An overlay may have answered the question.
        let is_open = |doubt: &Doubt| *doubt != Doubt::Cache || store.has_unknown_use();
        let own = store.doubts.iter().copied().filter(is_open);
        for doubt in own.chain(backup_doubts(store.backups.values())) {
            by_doubt.entry(doubt).or_default().push(name);
        }
    }

    let mut moved = Vec::new();
    for cluster in blueprint.cnpg_clusters() {
        let merged = blueprint.merged_cluster(cluster);
        if let Some(observed) = merged.block.observed.as_ref().filter(|_| cluster.spec.backup.is_none()) {
            for doubt in backup_doubts(observed.backups.values()) {
                by_doubt.entry(doubt).or_default().push(&cluster.name);
            }
        }
        if merged.assumes_moved_instances(blueprint.primary()) {
            moved.push(cluster.name.as_str());
        }
    }

    let mut notes = Vec::from_iter(by_doubt.iter().map(|(doubt, stores)| describe_doubt(*doubt, stores)));
    if !moved.is_empty() {
        notes.push(format!(
            "New placement rules do not move volumes. The results for {} assume that you have recreated the standbys, \
             one at a time, with `kubectl cnpg destroy`. Then update `kubernetes.observed.places`.",
            words::name_few(&moved, moved.len())
        ));
    }
    notes
}
