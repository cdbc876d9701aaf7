//! A box for each place that keeps backups, with an arrow from the data.

use super::{ArrowKind, GraphNodeRole, SystemDiagram, serialized_name};
use crate::blueprint::raw::declared_stores::{DeclaredBackup, UNREAD_BACKUP};
use crate::blueprint::vendor::managed_stores;
use crate::blueprint::{Blueprint, ItemRef, raw};
use crate::document::Step;
use crate::plan::backups::all_backups;
use crate::plan::pod_volumes::pod_volumes;

impl SystemDiagram {
    pub(super) fn add_backups(&mut self, blueprint: &Blueprint) {
        for (name, destination) in &blueprint.spec.backup {
            let reference = ItemRef::Backup(name.as_str()).to_string();
            self.add_node(
                reference.clone(),
                GraphNodeRole::Backup,
                &reference,
                destination_lines(destination),
            );
        }
        for set in all_backups(blueprint) {
            let Some(Step::Key(section)) = set.origin.steps().first() else {
                continue;
            };
            let owner = format!("{section}.{}", set.name);
            set.to
                .iter()
                .for_each(|to| self.add_edge(&owner, to.as_str(), ArrowKind::Backup));
        }
        for store in managed_stores(&blueprint.spec) {
            let Some(retention) = store.retention().filter(|time| time.millis() > 0) else {
                continue;
            };
            let mut lines = vec![format!("kept for {retention:#}")];
            lines.extend(store.backups_to().map(|region| format!("{region}: replica")));
            let owner = store.item_ref();
            let title = format!("backups by {}", store.vendor.offer().name);
            self.add_backup(&owner, store.retention_field().to_string(), &title, lines);
        }
        for (name, store) in blueprint.declared_stores() {
            let owner = ItemRef::Store(name).to_string();
            for (name, backup) in &store.backups {
                self.add_backup(
                    &owner,
                    format!("{owner}.backups.{name}"),
                    if name.as_str() == UNREAD_BACKUP {
                        "unknown backup"
                    } else {
                        name.as_str()
                    },
                    backup_lines(backup),
                );
            }
        }
        for service in blueprint.services.iter().chain(&blueprint.jobs) {
            for volume in pod_volumes(blueprint, service) {
                let Some(backup) = &volume.claim.backup else { continue };
                let region = backup.region.as_ref().unwrap_or(&blueprint.primary().name);
                let age = backup
                    .max_age
                    .map_or_else(|| "age unknown".to_owned(), |age| format!("up to {age:#} old"));
                let lines = vec![format!("in {region}"), age];
                let owner = ItemRef::Service(&service.name);
                let title = format!("backup of {}", volume.name);
                self.add_backup(
                    &owner.to_string(),
                    volume.field_path("backup").to_string(),
                    &title,
                    lines,
                );
            }
        }
    }

    /// Several services may mount one claim, so the box of a field may exist already.
    fn add_backup(&mut self, owner: &str, field: String, title: &str, lines: Vec<String>) {
        if !self.indexes.contains_key(&field) {
            self.add_node(field.clone(), GraphNodeRole::Backup, title, lines);
        }
        self.add_edge(owner, &field, ArrowKind::Backup);
    }
}

fn destination_lines(destination: &raw::Destination) -> Vec<String> {
    let mut lines = vec![serialized_name(&destination.kind)];
    lines.extend(destination.region.iter().map(|region| format!("{region}: bucket")));
    lines.extend(
        destination
            .replicate_to
            .iter()
            .map(|region| format!("{region}: replica")),
    );
    lines.extend(destination.immutable.map(|time| format!("immutable for {time:#}")));
    lines
}

fn backup_lines(backup: &DeclaredBackup) -> Vec<String> {
    let state = match backup.longest_age() {
        _ if backup.unusable.is_some() => "CANNOT BE RESTORED".to_owned(),
        Some(age) => format!("up to {age:#} old"),
        None if backup.point_in_time => "point in time".to_owned(),
        None => "age unknown".to_owned(),
    };
    let kept = backup.retention.map(|time| format!("kept for {time:#}"));
    [backup.describe_place(), state].into_iter().chain(kept).collect()
}
