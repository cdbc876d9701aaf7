//! Velero backups contain no volume data.
//!
//! # What it finds
//! A Schedule asks for file system backups, but leaves out pods and takes no snapshots.
//! These are warnings, because a backup of objects alone may be intended: a Schedule has neither snapshots nor file system
//! backups, or leaves out the PVCs, and no other Schedule saves the volumes of its namespaces; the files have volumes, but no
//! Schedule covers any of their namespaces; a Schedule names a namespace that looks like a misspelling of the namespace of an
//! uncovered volume; its label selector matches nothing, although its namespaces have volumes.
//!
//! # Why it matters
//! The backups complete without an error. A restore creates the objects, with empty volumes or none.
//!
//! # Example
//! ```yaml
//! template:
//!   includedResources: [persistentvolumeclaims, persistentvolumes]
//!   snapshotVolumes: false
//!   defaultVolumesToFsBackup: true
//! ```
//!
//! # Fix
//! Include pods and PVCs, and enable snapshots or `defaultVolumesToFsBackup`. Test a restore.
//!
//! # Source
//! Velero, the Schedule API type.

use std::collections::BTreeSet;

use crate::diagnostics::nearest;
use crate::kubernetes::tree::ObjectTree;
use crate::rules::prelude::*;
use crate::rules::stores::doubted;
use crate::scan::objects::{Object, all_objects, node_at, text_at};
use crate::scan::stores::velero::{VeleroDataGap, VeleroSchedule, velero_schedules};

pub(crate) static RULE: Rule = Rule {
    id: "BK134",
    name: "velero-saves-no-volume",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_backups_without_data),
};

fn find_backups_without_data(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let schedules = velero_schedules(view);
    if schedules.is_empty() {
        return;
    }
    // Velero copies the files of these pods without being asked by the Schedule.
    let marker = ["metadata", "annotations", "backup.velero.io/backup-volumes"];
    let opted_in =
        all_objects(view).filter(|object| object.template().is_some_and(|pod| node_at(pod, &marker).is_some()));
    let opted_in: BTreeSet<&str> = opted_in.map(|object| object.namespace()).collect();
    let is_saved = |namespace: &str| {
        namespace == "*" && (!opted_in.is_empty() || schedules.iter().any(|other| other.data_gap.is_none()))
            || opted_in.contains(namespace)
            || schedules.iter().any(|other| other.saves_volumes_of(namespace))
    };
    findings.extend(
        schedules
            .iter()
            .filter_map(|schedule| check_contents(schedule, is_saved)),
    );
    findings.extend(schedules.iter().filter_map(|schedule| check_selector(view, schedule)));
    findings.extend(check_namespaces(view, &schedules));
}

fn check_contents(schedule: &VeleroSchedule<'_>, is_saved: impl Fn(&str) -> bool) -> Option<Diagnostic> {
    let gap = schedule.data_gap?;
    let name = schedule.object.name().escape_debug();
    let finding = RULE.finding(gap.place(), format!("the backups of `{name}` contain no volume data"));
    let (why, fix, doubt) = match gap.value {
        VeleroDataGap::Pods => {
            let why = "Velero copies files only through the pods in a backup, and snapshots are off";
            return Some(
                finding
                    .because(why)
                    .fix(format!("change `{}` so that pods are included", gap.field)),
            );
        }
        VeleroDataGap::Claims => (
            "PVCs or their volumes are left out",
            "include `persistentvolumeclaims` and `persistentvolumes`",
            "a backup of objects alone may be intended",
        ),
        VeleroDataGap::Method => (
            "snapshots are off, and no files are copied",
            "set `snapshotVolumes: true` or `defaultVolumesToFsBackup: true`",
            "the server may copy files by default",
        ),
    };
    let included = schedule.included_namespaces();
    let is_extra = if included.is_empty() {
        is_saved("*")
    } else {
        included.iter().all(|namespace| is_saved(namespace.value))
    };
    (!is_extra).then(|| doubted(finding.because(why).fix(fix), doubt))
}

fn has_claims(object: &Object<'_>) -> bool {
    object.kind() == "PersistentVolumeClaim" || object.node.at("spec.volumeClaimTemplates").is_set()
}

fn check_selector(view: &View<'_>, schedule: &VeleroSchedule<'_>) -> Option<Diagnostic> {
    let template = schedule.object.node.at("spec.template");
    let selector = template.entry("labelSelector").or(template.entry("orLabelSelectors"))?;
    let covered = Vec::from_iter(all_objects(view).filter(|object| schedule.covers(object.namespace())));
    let mut labelled = covered.iter().flat_map(|object| {
        object
            .node
            .at("spec.volumeClaimTemplates")
            .items()
            .iter()
            .chain(object.template())
            .chain([object.node])
    });
    if !covered.iter().any(has_claims) || labelled.any(|node| schedule.selects(node.at("metadata.labels"))) {
        return None;
    }
    let finding = RULE
        .finding(
            Place::Span(selector.key_span),
            format!("`{}` selects nothing to back up", schedule.object.name().escape_debug()),
        )
        .because("a backup contains only the objects that its selector matches")
        .fix("select the labels of the pods or the PVCs, or remove the selector");
    Some(doubted(finding, "objects outside these files may have the labels"))
}

fn check_namespaces(view: &View<'_>, schedules: &[VeleroSchedule<'_>]) -> Option<Diagnostic> {
    let claims = all_objects(view).filter(has_claims);
    let owners = claims.chain(view.stores().iter().filter_map(|store| store.object));
    let namespaces: BTreeSet<&str> = owners
        .filter_map(|owner| text_at(owner.node, &["metadata", "namespace"]))
        .collect();
    let (covered, missed): (Vec<&str>, Vec<&str>) = namespaces
        .iter()
        .copied()
        .partition(|namespace| schedules.iter().any(|schedule| schedule.covers(namespace)));
    let included: Vec<_> = schedules.iter().flat_map(VeleroSchedule::included_namespaces).collect();
    let mut unknown = included.iter().filter(|name| !namespaces.contains(name.value));
    let (place, namespace) = unknown
        .find_map(|name| Some((name.place(), nearest(name.value, missed.iter().copied())?)))
        .or_else(|| {
            let place = included
                .first()
                .map_or(schedules.first()?.object.place(), |name| name.place());
            covered.is_empty().then_some((place, *missed.first()?))
        })?;
    let finding = RULE
        .finding(
            place,
            format!(
                "no Schedule of Velero covers the volumes in `{}`",
                namespace.escape_debug()
            ),
        )
        .because("a backup contains only the namespaces that it includes and does not exclude")
        .fix("correct `includedNamespaces` or `excludedNamespaces`");
    Some(doubted(finding, "something else may back them up"))
}
