//! Tells a missing duration from a missing fact. Whether a copy exists, where it lies and whether anything promotes it
//! is no duration, and neither is a repair.

use std::collections::BTreeSet;

use super::constants::{self as constant, Constant};
use super::derivation::{Actor, Derivation, Term};
use super::detection::LEAST_FOR_PEOPLE;
use super::requirement::{RecoveryResource, RequirementStatus};
use super::time::{Bound, Millis};

/// A duration that only its team can know, in the order of an incident.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum OpenTime {
    Timeout,
    Notice,
    Response,
    Decision,
    ManualStep,
    Failover,
    Restart,
    Restore,
    Lag,
    BackupRun,
}

const CONSTANTS: &[(Constant, OpenTime)] = &[
    (constant::APPLICATION_TIMEOUT, OpenTime::Timeout),
    (constant::NOTICE, OpenTime::Notice),
    (constant::REDIS_REBUILD, OpenTime::ManualStep),
    (constant::ACCOUNT_REBUILD, OpenTime::ManualStep),
    (constant::PROVIDER_FAILOVER, OpenTime::Failover),
    (constant::CRASH_RECOVERY, OpenTime::Restart),
    (constant::RESTORE, OpenTime::Restore),
    (constant::VOLUME_RESTORE, OpenTime::Restore),
    (constant::PROVIDER_RESTORE, OpenTime::Restore),
    (constant::DUMP_RESTORE, OpenTime::Restore),
    (constant::BUCKET_RESTORE, OpenTime::Restore),
    (constant::OUTSIDE_COPY_RESTORE, OpenTime::Restore),
    (constant::PROVIDER_LOSS, OpenTime::Lag),
    (constant::OPERATOR_LAG, OpenTime::Lag),
    (constant::REDIS_LAG, OpenTime::Lag),
    (constant::REGION_LAG, OpenTime::Lag),
    (constant::BUCKET_REPLICATION, OpenTime::Lag),
    (constant::BACKUP_REPLICATION, OpenTime::Lag),
    (constant::DUMP, OpenTime::BackupRun),
    (constant::BUCKET_COPY, OpenTime::BackupRun),
];

/// These steps also stand for stores and platforms of which nothing is known, so they need evidence of a standby.
const OPAQUE_STEPS: [&str; 2] = [constant::PROVIDER_FAILOVER.name, constant::PROVIDER_LOSS.name];
/// Without a reserve, this step waits for the provider's repair.
const REPAIR_STEP: &str = "new.name";

impl OpenTime {
    fn from_field(field: &str) -> Option<Self> {
        if let Some(key) = field.strip_prefix("assessment.constants.") {
            return Self::from_constant(key.trim_matches('"'));
        }
        match field.rsplit('.').next()? {
            "respondWithin" => Some(Self::Response),
            "restore" | "regionFailover" => Some(Self::Decision),
            "time" | "failover" | "detection" => Some(Self::Failover),
            "restoreTime" | "size" | "restoreThroughput" | "walPerHour" | "replayThroughput" => Some(Self::Restore),
            "lag" => Some(Self::Lag),
            _ => None,
        }
    }

    fn from_constant(key: &str) -> Option<Self> {
        if let Some(step) = key.strip_prefix(constant::STEP) {
            return (step != REPAIR_STEP).then_some(Self::ManualStep);
        }
        let (name, _) = constant::split_key(key);
        CONSTANTS
            .iter()
            .find(|(known, _)| known.name == name)
            .map(|(_, time)| *time)
    }
}

impl Term {
    /// The fields that would time this step. `None` if it lacks anything else.
    fn open_times(&self) -> Option<Vec<(OpenTime, &str)>> {
        let mut standbys = self
            .needs
            .iter()
            .filter(|need| need.resource == RecoveryResource::Standby);
        let is_opaque =
            OPAQUE_STEPS.contains(&self.id.as_str()) && !standbys.any(|need| need.status == RequirementStatus::Met);
        if is_opaque || self.missing.is_empty() || self.needs.iter().any(|need| need.is_unmet()) {
            return None;
        }
        // A probe is offered in place of the time to notice a hung process.
        let skipped = if self.id == constant::NOTICE.name {
            self.missing.len() - 1
        } else {
            0
        };
        self.missing[skipped..]
            .iter()
            .map(|field| Some((OpenTime::from_field(field)?, field.as_str())))
            .collect()
    }
}

impl Derivation {
    /// The least time that the steps without a known duration need together.
    pub(crate) fn least_open_time(&self) -> Millis {
        let open = self
            .counted_steps()
            .filter(|step| step.time.bound != Bound::Known && step.by == Actor::People);
        let tasks = BTreeSet::from_iter(open.filter_map(|step| OpenTime::from_field(step.missing.last()?)));
        Millis((LEAST_FOR_PEOPLE.0 * tasks.len() as u64).max(1000))
    }

    /// The part of a target that the known steps leave, unless that is too little for the others.
    pub(crate) fn time_left(&self, target: Millis) -> Option<Millis> {
        target
            .0
            .checked_sub(self.time.worst.0)
            .filter(|left| *left >= self.least_open_time().0)
            .map(Millis)
    }

    /// The missing durations with their fields. `None` if anything else is unknown or has no limit.
    pub(crate) fn open_times(&self) -> Option<Vec<(OpenTime, &str)>> {
        if self.time.bound == Bound::Unbounded {
            return None;
        }
        let mut all = Vec::new();
        for step in self.counted_steps().filter(|step| step.time.bound != Bound::Known) {
            all.extend(step.open_times()?);
        }
        Some(all)
    }
}
