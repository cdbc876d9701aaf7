//! Tells which scheduled backups reach a repository, and how often they run.

use crate::blueprint::cron::schedule_gap;
use crate::blueprint::units::Duration;
use crate::blueprint::vendor::DAY;
use crate::rules::prelude::*;
use crate::scan::chain::jobs::RecurringBackup;
use crate::scan::chain::pgbackrest::{BackrestCall, BackrestStanza, CallOption};
use crate::scan::scripts::Script;

/// The gap of a schedule that has no date, or one in four years.
pub(super) const NEVER: Duration = Duration::from_secs(1461 * DAY);

pub(super) fn backups_into<'v>(
    view: &'v View<'_>,
    stanza: &BackrestStanza<'v>,
    repository: u32,
) -> Vec<(&'v RecurringBackup<'v>, &'v BackrestCall<'v>)> {
    let first = stanza.repositories.keys().next().copied().unwrap_or(1);
    let default = stanza.option("repo").map_or(Ok(first), |option| option.text.parse());
    let reaches = |call: &BackrestCall<'_>| match call.option("--repo") {
        CallOption::Unset => default == Ok(repository),
        CallOption::Unknown => true,
        CallOption::Is(number) => number.parse() == Ok(repository),
    };
    view.chain()
        .jobs
        .calls(stanza, "backup")
        .filter(|(_, call)| reaches(call))
        .collect()
}

pub(super) fn may_be_full(stanza: &BackrestStanza<'_>, call: &BackrestCall<'_>) -> bool {
    match call.option("--type") {
        CallOption::Unset => stanza.option("type").is_some_and(|kind| kind.text == "full"),
        CallOption::Unknown => true,
        CallOption::Is(kind) => kind == "full",
    }
}

/// The job that runs most often, with its longest gap. `None` if the schedule of any job is unknown.
pub(super) fn most_frequent<'v>(
    jobs: impl IntoIterator<Item = &'v RecurringBackup<'v>>,
) -> Option<(&'v RecurringBackup<'v>, Duration)> {
    let with_gap = |job: &'v RecurringBackup<'v>| Some((job, schedule_gap(job.schedule?).ok()?.unwrap_or(NEVER)));
    jobs.into_iter()
        .map(with_gap)
        .collect::<Option<Vec<_>>>()?
        .into_iter()
        .min_by_key(|(_, gap)| *gap)
}

/// The same among the jobs that may put a full backup into a repository.
pub(super) fn most_frequent_full<'v>(
    view: &'v View<'_>,
    stanza: &BackrestStanza<'v>,
    repository: u32,
) -> Option<(&'v RecurringBackup<'v>, Duration)> {
    let backups = backups_into(view, stanza, repository).into_iter();
    most_frequent(
        backups
            .filter(|(_, call)| may_be_full(stanza, call))
            .map(|(job, _)| job),
    )
}

/// Whether a CronJob, cron or systemd runs a script.
pub(super) fn is_scheduled(view: &View<'_>, script: &Script<'_>) -> bool {
    match script.home {
        Some(home) => home.object.kind() == "CronJob",
        None => script.is_line || view.chain().jobs.script_files.contains(&script.file),
    }
}
