//! Reads the backups that the catalog describes.

use serde_json::Value;

use super::found::{BackupFindings, BackupSubject, FoundBackup};
use super::subjects::{BackupSubjects, DataClaim};
use crate::import::draft::Draft;
use crate::import::kinds::group_and_kind;
use crate::import::naming::is_name;
use crate::import::objects::NamespaceObjects;
use crate::import::origins::Origin;
use crate::import::stores::object_store::locate_endpoint;
use crate::knowledge::catalog::catalog;
use crate::knowledge::catalog::paths::{FieldPaths, GroupKind};
use crate::knowledge::catalog::rows::{BackupRow, BackupRuns, ClaimSelection};
use crate::knowledge::date::timestamp_seconds;
use crate::knowledge::quantities::go_duration;
use crate::knowledge::units::Duration;
use crate::kubernetes::fields::RowFields;
use crate::kubernetes::selector::selects_labels;
use crate::kubernetes::tree::ObjectTree;

/// The hours in each period of restic's and Kopia's retention.
const PERIODS: [(&str, u64); 5] = [
    ("hourly", 1),
    ("daily", 24),
    ("weekly", 168),
    ("monthly", 672),
    ("yearly", 8760),
];
const FIND_CAUSE: &str = "find out from its status and its logs why the latest runs fail";

struct ListedBackup<'a> {
    objects: &'a NamespaceObjects<'a>,
    draft: &'a Draft<'a>,
    row: &'static BackupRow,
    fields: RowFields<'a, Value>,
}

fn of_type<'a>(objects: &'a NamespaceObjects<'a>, kind: &'a GroupKind) -> impl Iterator<Item = &'a Value> {
    let all = objects.of_kind(kind.parts().1).map(|(_, object)| object);
    all.filter(|object| group_and_kind(object) == kind.parts())
}

pub(super) fn read_listed(objects: &NamespaceObjects<'_>, draft: &Draft<'_>, found: &mut BackupFindings) {
    let subjects = std::cell::LazyCell::new(|| BackupSubjects::new(objects, draft));
    for (kind, row) in &catalog().backups {
        // A tool that owns a snapshot deletes it after its own run.
        let written = of_type(objects, kind)
            .filter(|object| !row.schedule.0.is_empty() || object["metadata"]["ownerReferences"][0].is_null());
        for fields in written.flat_map(|object| RowFields::new(object).each(&row.each)) {
            ListedBackup {
                objects,
                draft,
                row,
                fields,
            }
            .add_to(&subjects, found);
        }
    }
}

/// How far back a retention always reaches. It is a duration, a number of copies, or numbers by period.
fn kept_time(retention: &Value, gap: Option<Duration>) -> Option<Duration> {
    let span =
        |count: &Value, seconds: u64| Some(u64::from(count.literal().parse::<u16>().ok()?.checked_sub(1)?) * seconds);
    let by_period = retention.entries().filter_map(|(key, count)| {
        let period = PERIODS
            .iter()
            .find(|(name, _)| key.to_ascii_lowercase().ends_with(name));
        span(
            count,
            period.map(|(_, hours)| hours * 3600).or(gap.map(Duration::secs))?,
        )
    });
    let written = go_duration(retention.text("")).map(|time| time.as_secs());
    by_period
        .max()
        .or_else(|| span(retention, gap?.secs()))
        .or(written)
        .map(Duration::from_secs)
}

impl ListedBackup<'_> {
    fn lacks(&self, paths: &FieldPaths) -> bool {
        !paths.0.is_empty() && !self.fields.is_on(paths)
    }

    fn add_to(&self, subjects: &BackupSubjects<'_>, found: &mut BackupFindings) {
        let Self { row, fields, .. } = self;
        let backup = self.read();
        let stores = fields
            .text(&row.store)
            .and_then(|name| subjects.owners.get(name))
            .into_iter()
            .flatten();
        for store in stores.filter(|subject| matches!(subject, BackupSubject::Store(_))) {
            found.backups.push((store.clone(), backup.clone()));
        }
        let mut claims = Vec::from_iter(fields.text(&row.claim).and_then(|name| subjects.claims.get(name)));
        if let Some(selection) = &row.selection {
            claims.extend(subjects.claims.values().filter(|claim| self.selects(selection, claim)));
        }
        for claim in claims {
            let mut backup = backup.clone();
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
            found.backups.push((claim.subject.clone(), backup));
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

    fn read(&self) -> FoundBackup {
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
        backup.advise(
            "maxAge",
            if row.each.0.is_empty() {
                row.schedule.name()
            } else {
                row.each.name()
            },
            advice,
        );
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
        if fields.is_on(&row.paused) {
            backup.reject("it is paused", row.paused.name(), "set it to false");
        }
        let limits = fields.all(&row.retention).into_iter();
        backup.spec.retention = limits.filter_map(|limit| kept_time(limit, backup.spec.max_age)).min();
        backup.advise("retention", row.retention.name(), "keep the backups longer");
        self.locate(&mut backup);
        self.apply_status(&mut backup);
        if let Some(log) = row
            .log
            .as_ref()
            .filter(|log| fields.is_on(&log.enabled) && backup.spec.max_age.is_some())
        {
            let count = fields
                .count(&log.interval)
                .filter(|count| *count > 0)
                .unwrap_or(log.default);
            backup.spec.max_age = Some(Duration::from_millis(log.unit.millis().saturating_mul(count.into())));
            backup.spec.point_in_time = true;
            backup.advise("maxAge", log.interval.name(), "lower it");
        }
        backup
    }

    fn locate(&self, backup: &mut FoundBackup) {
        let Self { row, fields, .. } = self;
        let place = fields.within(match &row.storage {
            Some(storage) => {
                let name = fields.text(&storage.name).unwrap_or_default();
                fields.first(&storage.within).unwrap_or(Value::null()).child(name)
            }
            None => fields.entry,
        });
        backup.spec.unlocated = !place.is_on(&row.bucket);
        backup.spec.region = place
            .text(&row.region)
            .filter(|region| is_name(region))
            .map(str::to_owned);
        if let Some(endpoint) = place.text(&row.endpoint) {
            let scheme = if endpoint.contains("://") { "" } else { "https://" };
            locate_endpoint(
                self.objects,
                self.draft,
                &format!("{scheme}{endpoint}"),
                &mut backup.spec,
            );
        }
    }

    /// The start of each finished run if it succeeded, and `None` if it failed.
    fn finished_runs(&self, runs: &'static BackupRuns) -> Vec<Option<u64>> {
        let name = &self.fields.root["metadata"]["name"];
        let owned =
            of_type(self.objects, &runs.kind).filter(|run| run["metadata"]["ownerReferences"][0]["name"] == *name);
        let results = owned.filter_map(|run| {
            let mut conditions = run.at("status.conditions").items().iter();
            let end = conditions.find(|state| state["type"] == runs.condition && state["status"] == "True")?;
            Some(timestamp_seconds(run.text("metadata.creationTimestamp")).filter(|_| end["reason"] == runs.reason))
        });
        results.collect()
    }

    fn apply_status(&self, backup: &mut FoundBackup) {
        let Self {
            row, fields, objects, ..
        } = self;
        let runs = row
            .runs
            .as_ref()
            .map(|runs| self.finished_runs(runs))
            .unwrap_or_default();
        let reported = fields.text(&row.last_good).and_then(timestamp_seconds);
        let has_failed = fields.is_on(&row.failed);
        let would_report = !row.last_good.0.is_empty() && fields.root["status"].entries().next().is_some();
        match runs.iter().copied().max().flatten().max(reported) {
            Some(at) => {
                let gap = backup.spec.max_age;
                backup.record_success(at, objects, FIND_CAUSE);
                // A failed run ages the copy, even if no timestamp shows by how much.
                if has_failed && backup.spec.max_age == gap {
                    backup.doubt("status", FIND_CAUSE);
                }
            }
            None if would_report || !runs.is_empty() => backup.reject("it has never succeeded", "status", FIND_CAUSE),
            None if has_failed => backup.doubt("status", FIND_CAUSE),
            None => {}
        }
    }
}
