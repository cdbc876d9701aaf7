//! The backups that the readers find, before they are written to the draft.

use std::collections::{BTreeMap, BTreeSet};

use crate::blueprint::raw::declared_stores::DeclaredBackup;
use crate::import::objects::NamespaceObjects;
use crate::import::origins::Origin;
use crate::knowledge::backup_timing::{BackupTiming, ScheduleDialect};
use crate::scan::placeholders::has_template_marker;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum BackupSubject {
    /// A position in the draft's stores.
    Store(usize),
    /// A key of `claims`.
    Claim(String),
}

#[derive(Clone, Default)]
pub(super) struct FoundBackup {
    pub spec: DeclaredBackup,
    /// The CronJob or the Schedule.
    pub object: Origin,
    /// By the field of the backup.
    pub origins: BTreeMap<&'static str, Origin>,
    pub assumptions: Vec<String>,
}

#[derive(Default)]
pub(super) struct BackupFindings {
    pub backups: Vec<(BackupSubject, FoundBackup)>,
    /// The PVCs that receive the output of backup jobs which hagen cannot evaluate.
    pub destinations: BTreeSet<String>,
    /// The entries of `assessment.unread`.
    pub unread: BTreeSet<String>,
}

impl FoundBackup {
    pub(super) fn scheduled(object: Origin, schedule: &str) -> Self {
        let mut backup = Self {
            object,
            ..Self::default()
        };
        backup.advise("maxAge", "spec.schedule", "run the backup more often");
        if has_template_marker(schedule) || schedule.is_empty() {
            return backup;
        }
        match BackupTiming::read(schedule, ScheduleDialect::Kubernetes) {
            BackupTiming::Every(gap) => backup.spec.max_age = Some(gap),
            BackupTiming::Never(problem) | BackupTiming::Unreadable(problem) => backup.reject(
                &format!("its schedule never fires: {problem}"),
                "spec.schedule",
                "use a schedule such as `0 3 * * *`, with numbers for days and months",
            ),
        }
        backup
    }

    pub(super) fn advise(&mut self, key: &'static str, field: &str, advice: &str) {
        self.origins.insert(
            key,
            Origin::new(&self.object.kind, &self.object.name, field).advice(advice),
        );
    }

    /// The newest copy is at least as old as the last success, whatever the schedule says.
    pub(super) fn record_success(&mut self, at: u64, objects: &NamespaceObjects<'_>, advice: &str) {
        let age = objects.cluster.time_since(at);
        self.object.last_success = Some(age);
        if self.spec.max_age.is_some_and(|gap| age > gap) {
            self.spec.max_age = Some(age);
            self.advise("maxAge", "status", advice);
        }
    }

    /// Makes the age of its copies unknown, so that no verdict rests on it.
    pub(super) fn doubt(&mut self, field: &str, advice: &str) {
        self.spec.max_age = None;
        self.advise("maxAge", field, advice);
    }

    /// Marks it as unusable. The first reason counts.
    pub(super) fn reject(&mut self, reason: &str, field: &str, advice: &str) {
        if self.spec.unusable.is_none() {
            self.spec.unusable = Some(reason.to_owned());
            self.advise("unusable", field, advice);
        }
    }
}
