//! Reads the backups that the catalog describes.

mod destination;
mod runs;

use std::collections::BTreeSet;

use serde_json::Value;

use super::found::{BackupFindings, BackupSubject, FoundBackup};
use super::subjects::{BackupSubjects, DataClaim};
use crate::import::draft::Draft;
use crate::import::kinds::group_and_kind;
use crate::import::objects::NamespaceObjects;
use crate::import::origins::Origin;
use crate::knowledge::catalog::catalog;
use crate::knowledge::catalog::paths::{FieldPaths, GroupKind};
use crate::knowledge::catalog::rows::{BackupRow, ClaimSelection, DatabaseFilter};
use crate::knowledge::date::timestamp_seconds;
use crate::knowledge::units::Duration;
use crate::kubernetes::fields::RowFields;
use crate::kubernetes::retention::read_retention;
use crate::kubernetes::selector::selects_labels;
use crate::kubernetes::tree::ObjectTree;
use runs::{ListedRun, ListedRunState, find_runs};

const FIND_CAUSE: &str = "find out from its status and its logs why the latest runs fail";

struct ListedBackup<'a> {
    objects: &'a NamespaceObjects<'a>,
    draft: &'a Draft<'a>,
    row: &'static BackupRow,
    fields: RowFields<'a, Value>,
    /// The newest first.
    runs: Vec<ListedRun<'a>>,
}

fn of_type<'a>(objects: &'a NamespaceObjects<'a>, kind: &'a GroupKind) -> impl Iterator<Item = &'a Value> {
    let all = objects.of_kind(kind.parts().1).map(|(_, object)| object);
    all.filter(|object| group_and_kind(object) == kind.parts())
}

pub(super) fn read_listed(objects: &NamespaceObjects<'_>, draft: &Draft<'_>, found: &mut BackupFindings) {
    let subjects = std::cell::LazyCell::new(|| BackupSubjects::new(objects, draft));
    let mut all = Vec::new();
    for (kind, row) in &catalog().backups {
        // A tool that owns a snapshot deletes it after its own run.
        let written = of_type(objects, kind)
            .filter(|object| !row.schedule.0.is_empty() || object["metadata"]["ownerReferences"][0].is_null());
        for fields in written.flat_map(|object| RowFields::new(object).each(&row.each)) {
            let runs = find_runs(objects, row, &fields);
            all.push(ListedBackup {
                objects,
                draft,
                row,
                fields,
                runs,
            });
        }
    }

    // Read alone, the run of a schedule would be a backup of unknown age, and would hide that the schedule is too slow.
    let runs = all.iter().flat_map(|backup| &backup.runs);
    let scheduled = BTreeSet::from_iter(runs.map(|run| kind_and_name(run.object)));
    for backup in &all {
        if !scheduled.contains(&kind_and_name(backup.fields.root)) {
            backup.add_to(&subjects, found);
        }
    }
}

fn kind_and_name(object: &Value) -> (&str, &str) {
    (object.text("kind"), object.text("metadata.name"))
}

impl ListedBackup<'_> {
    /// The field at which advice points. A path within a schedule is shown as the list of schedules.
    fn advised_field(&self, paths: &'static FieldPaths) -> &'static str {
        match paths.0.first() {
            Some(path) if path.is_absolute() => &path.keys,
            _ => self.row.each.name(),
        }
    }

    fn lacks(&self, paths: &FieldPaths) -> bool {
        !paths.0.is_empty() && !self.fields.is_on(paths)
    }

    fn add_to(&self, subjects: &BackupSubjects<'_>, found: &mut BackupFindings) {
        let Self { row, fields, .. } = self;
        let stores = fields
            .text(&row.store)
            .and_then(|name| subjects.owners.get(name))
            .into_iter()
            .flatten();
        for store in stores.filter(|subject| matches!(subject, BackupSubject::Store(_))) {
            let backups = self.with_log(self.read(None));
            found
                .backups
                .extend(backups.into_iter().map(|backup| (store.clone(), backup)));
        }
        let named = fields.text(&row.claim);
        let mut claims = Vec::from_iter(subjects.all_claims().filter(|(name, _)| named == Some(name.as_str())));
        if let Some(selection) = &row.selection {
            claims.extend(
                subjects
                    .all_claims()
                    .filter(|(_, claim)| self.selects(selection, claim)),
            );
        }
        for (name, claim) in claims {
            let mut backup = self.read(Some(name));
            if matches!(claim.subject, BackupSubject::Store(_)) && fields.is_on(&row.copies_files) {
                backup.doubt(
                    "",
                    "take a dump or a snapshot: the files of a running database may not be restorable",
                );
            } else if !claim.is_whole && row.selection.is_none() {
                backup.doubt(
                    row.claim.name(),
                    "if the other volumes are saved too, set its `maxAge` in an overlay",
                );
            } else if claim.object.is_null() && row.selection.is_some() {
                backup.doubt(
                    "",
                    "add the PVCs to the sources, so that hagen can tell whether the backup selects them",
                );
            }
            let backups = self.with_log(backup);
            found
                .backups
                .extend(backups.into_iter().map(|backup| (claim.subject.clone(), backup)));
        }
    }

    fn selects(&self, selection: &ClaimSelection, claim: &DataClaim<'_>) -> bool {
        let metadata = &claim.object["metadata"];
        let modes = claim.object.at("spec.accessModes").items();
        let is_wanted = match selection
            .annotation
            .as_ref()
            .and_then(|name| metadata["annotations"].get(name))
        {
            Some(written) => written.literal().eq_ignore_ascii_case("true"),
            None => {
                modes.is_empty()
                    || modes
                        .iter()
                        .any(|mode| selection.skips.iter().all(|skipped| mode != skipped))
            }
        };
        let selectors = self.fields.all(&selection.selector);
        is_wanted
            && (selectors.is_empty()
                || selectors
                    .into_iter()
                    .any(|selector| selects_labels(selector, &metadata["labels"])))
    }

    fn read(&self, claim: Option<&str>) -> FoundBackup {
        let Self { row, fields, .. } = self;
        let origin = Origin::new(
            fields.root.text("kind"),
            fields.root.text("metadata.name"),
            row.each.name(),
        );
        // K8up picks one time within the period of `@daily-random`, and keeps it.
        let schedule = fields
            .text(&row.schedule)
            .unwrap_or_default()
            .trim_end_matches("-random");
        let mut backup = FoundBackup::scheduled(origin, schedule);
        let advice = if backup.spec.max_age.is_some() {
            "run the backup more often"
        } else {
            "take it on a schedule"
        };
        backup.advise("maxAge", self.advised_field(&row.schedule), advice);
        if let Some(paths) = [&row.requires, &row.enabled]
            .into_iter()
            .find(|paths| self.lacks(paths))
        {
            backup.reject(
                &format!("it keeps no history without `{}`", paths.name()),
                paths.name(),
                "set it",
            );
        }
        if let Some((at, _)) = fields.find_on(&row.paused) {
            let path = &row.paused.0[at];
            let advice = match &path.value {
                Some(value) => format!("remove `{}: {value}`", path.keys),
                None => "set it to false".to_owned(),
            };
            backup.reject("it is paused", self.advised_field(&row.paused), &advice);
        }

        backup.spec.retention = read_retention(row, fields, backup.spec.max_age);
        backup.advise("retention", row.retention.name(), "keep the backups longer");
        self.locate(self.destination(), &mut backup.spec);
        self.apply_status(&mut backup, claim);
        self.apply_doubts(&mut backup);
        if let Some(filter) = &row.databases {
            self.apply_database_filter(&mut backup, filter);
        }
        backup
    }

    fn apply_doubts(&self, backup: &mut FoundBackup) {
        let settings = self.fields.within(self.destination());
        let storage = self
            .row
            .storage
            .as_ref()
            .filter(|storage| self.fields.is_on(&storage.name));
        if let Some(storage) = storage.filter(|_| settings.entry.is_null()) {
            let advice = format!(
                "set `{}` to an entry of `{}`",
                storage.name.name(),
                storage.within.name()
            );
            backup.doubt(self.advised_field(&storage.name), &advice);
        }
        if let Some(doubt) = self.row.doubts.iter().find(|doubt| settings.is_on(&doubt.when)) {
            backup.doubt(self.advised_field(&doubt.when), &doubt.advice);
        }
    }

    /// A dump of some databases counts for the server, unless the sources declare a further database.
    fn apply_database_filter(&self, backup: &mut FoundBackup, filter: &DatabaseFilter) {
        let dumped = Vec::from_iter(self.fields.all(&filter.only).into_iter().filter_map(Value::as_str));
        let Some(store) = self.fields.text(&self.row.store).filter(|_| !dumped.is_empty()) else {
            return;
        };

        for declaration in &filter.declared {
            let skipped = of_type(self.objects, &declaration.kind)
                .map(RowFields::new)
                .filter(|object| object.text(&declaration.store) == Some(store))
                .filter_map(|object| object.text(&declaration.name))
                .find(|name| !dumped.contains(name));
            if let Some(name) = skipped {
                let advice = format!("add the database `{}`, which the dump leaves out", name.escape_debug());
                return backup.doubt(filter.only.name(), &advice);
            }
        }
        let job = &backup.object.name;
        backup
            .assumptions
            .push(format!("{store}: it has no database besides those that {job} dumps"));
    }

    /// Adds point-in-time recovery. The full backup remains a separate entry if it may outlive its log.
    fn with_log(&self, mut full: FoundBackup) -> Vec<FoundBackup> {
        let log = self.row.log.as_ref().filter(|log| self.fields.is_on(&log.enabled));
        let Some(log) = log.filter(|_| full.spec.max_age.is_some()) else {
            return vec![full];
        };
        let Some(destination) = self.log_destination(log) else {
            full.advise(
                "maxAge",
                log.enabled.name(),
                "choose which of its storages receives the log",
            );
            return vec![full];
        };
        let latest = self.finished_runs(None).next();
        if let Some((run, advice)) = latest.zip(latest.and_then(ListedRun::advice_for_broken_log)) {
            let (kind, name) = kind_and_name(run.object);
            full.origins
                .insert("maxAge", Origin::new(kind, name, "status").advice(advice));
            return vec![full];
        }

        let mut replayed = full.clone();
        let count = self
            .fields
            .count(&log.interval)
            .filter(|count| *count > 0)
            .unwrap_or(log.default);
        replayed.spec.max_age = Some(Duration::from_millis(log.unit.millis().saturating_mul(count.into())));
        replayed.spec.point_in_time = true;
        replayed.advise("maxAge", log.interval.name(), "lower it");

        if !self.narrow_to_log(destination, &mut replayed.spec) {
            return vec![replayed];
        }
        full.advise(
            "maxAge",
            log.enabled.name(),
            "upload the log to the storage of the full backups",
        );
        vec![full, replayed]
    }

    /// The runs that have ended, without those of other PVCs.
    fn finished_runs(&self, claim: Option<&str>) -> impl Iterator<Item = &ListedRun<'_>> {
        let own = self
            .runs
            .iter()
            .filter(move |run| run.claim.is_none() || run.claim == claim);
        own.filter(|run| run.state != ListedRunState::Unfinished)
    }

    fn apply_status(&self, backup: &mut FoundBackup, claim: Option<&str>) {
        let Self {
            row, fields, objects, ..
        } = self;
        let last_run = self
            .finished_runs(claim)
            .find(|run| run.state == ListedRunState::Succeeded);
        let reported = if fields.is_on(&row.succeeded) {
            timestamp_seconds(fields.root.text("metadata.creationTimestamp"))
        } else {
            fields.text(&row.last_good).and_then(timestamp_seconds)
        };
        let has_failed = fields.is_on(&row.failed);
        let has_status = fields.root["status"].entries().next().is_some();
        let would_report = has_status && (!row.last_good.0.is_empty() || self.lacks(&row.succeeded));
        let has_only_failures = last_run.is_none() && self.finished_runs(claim).next().is_some();

        match last_run.and_then(|run| run.started).max(reported) {
            Some(at) => {
                let gap = backup.spec.max_age;
                backup.record_success(at, objects, FIND_CAUSE);
                // A failed run ages the copy, even if no timestamp shows by how much.
                if has_failed && backup.spec.max_age == gap {
                    backup.doubt("status", FIND_CAUSE);
                }
            }
            None if would_report || has_only_failures => backup.reject("it has never succeeded", "status", FIND_CAUSE),
            None if has_failed => backup.doubt("status", FIND_CAUSE),
            None => {
                if let Some(runs) = row.runs.as_ref().filter(|runs| fields.is_on(&runs.expected)) {
                    let (_, kind) = runs.kind.parts();
                    backup.doubt(
                        "status",
                        &format!("add a finished {kind} of this schedule to the sources"),
                    );
                }
            }
        }
    }
}
