//! The backups that the readers find, before they are written to the draft.

use std::collections::{BTreeMap, BTreeSet};

use crate::blueprint::cron::{refusal_by_kubernetes, schedule_gap};
use crate::blueprint::declared_stores::DeclaredBackup;
use crate::import::objects::NamespaceObjects;
use crate::import::origins::Origin;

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
        match schedule_gap(schedule) {
            Ok(None) => backup.reject("its schedule never fires", "spec.schedule", "name a day that exists"),
            Ok(_) if refusal_by_kubernetes(schedule).is_some() => {
                backup.reject(
                    "Kubernetes refuses its schedule",
                    "spec.schedule",
                    "use numbers, with 0 for Sunday",
                );
            }
            gap => backup.spec.max_age = gap.ok().flatten(),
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
