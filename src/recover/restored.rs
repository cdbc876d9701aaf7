//! The findings and results of a guided restore, according to its journal.

use serde::Serialize;

use super::journal::RecoveryJournal;
use crate::procedure::guided::GuidedScript;
use crate::procedure::intent::RestoreTarget;

/// Times are in UTC, as the database and the script printed them.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RestoreFacts {
    pub store: String,
    pub target: String,
    /// The generation of the archive that holds the target.
    pub archive: Option<String>,
    pub timeline: Option<String>,
    pub system_identifier: Option<String>,
    /// The identifier of another database that ran under the same name.
    pub other_database: Option<String>,
    /// The UID of the Cluster that the approval allows to be deleted.
    pub approved_uid: Option<String>,
    /// Says which former archives have WAL that the restore does not replay.
    pub newer_wal: Option<String>,
    /// Whether the database of the archive took writes when the run began.
    pub was_running: bool,
    pub copied: bool,
    /// Whether `backup.checks` ran on the copy, and held.
    pub checked: bool,
    pub last_commit: Option<String>,
    pub replaced: bool,
    /// The time at which the writes had stopped.
    pub stopped: Option<String>,
    /// The target that undoes the replacement.
    pub undo: Option<String>,
    pub kept_volumes: Vec<String>,
    /// The clients whose sessions hagen ended when it closed the database, as `ROLE from ADDRESS`.
    pub ended_sessions: Option<String>,
    /// The CronJobs that were suspended before the restore, although the blueprint runs them.
    pub still_suspended: Vec<String>,
    #[serde(skip)]
    is_latest: bool,
}

impl RestoreFacts {
    pub(crate) fn new(target: &RestoreTarget, journal: &RecoveryJournal) -> Self {
        let facts = journal.script_facts(GuidedScript::Restore);
        let fact = |name: &str| facts.get(name).map(|value| (*value).to_owned());
        let was_running = fact("own").is_some();
        Self {
            store: format!("postgres.{}", target.cluster),
            target: target.moment().to_owned(),
            archive: fact("source"),
            timeline: fact("timeline"),
            system_identifier: fact("system"),
            other_database: fact("running").filter(|_| !was_running),
            approved_uid: fact("server").filter(|uid| uid != "none"),
            newer_wal: fact("diverted"),
            was_running,
            copied: fact("copied").is_some(),
            checked: fact("copyChecked").is_some(),
            last_commit: fact("lastCommit"),
            replaced: fact("replaced").is_some(),
            stopped: fact("undo").or_else(|| fact("stopped")),
            undo: fact("undo"),
            kept_volumes: fact("volumes")
                .unwrap_or_default()
                .split_whitespace()
                .map(str::to_owned)
                .collect(),
            ended_sessions: fact("endedSessions"),
            still_suspended: fact("stillSuspended")
                .unwrap_or_default()
                .split_whitespace()
                .map(str::to_owned)
                .collect(),
            is_latest: target.at.is_none(),
        }
    }

    pub(crate) fn describe_source(&self) -> Vec<String> {
        let Some(archive) = &self.archive else {
            return vec![format!("Target: {}.", self.target)];
        };
        let timeline = self
            .timeline
            .as_ref()
            .map(|number| format!(", on timeline {number}"))
            .unwrap_or_default();
        let commit = self
            .last_commit
            .as_deref()
            .unwrap_or("unknown, because no copy was made");
        let mut lines = vec![
            format!("Target: {}, in the archive {archive}{timeline}.", self.target),
            format!("Last restored commit: {commit}."),
        ];
        lines.extend(self.newer_wal.clone());
        lines
    }

    fn describe_discarded(&self) -> String {
        let until = self.stopped.as_deref().unwrap_or("the database is closed");
        let is_archived = self.was_running && (self.undo.is_some() || !self.replaced);
        let own = match (self.is_latest, is_archived) {
            (false, _) => format!("every write after {} until {until}", self.target),
            (true, true) => format!("nothing, because the writes until {until} are archived first"),
            (true, false) => "the writes that never reached the archive".to_owned(),
        };
        match &self.other_database {
            Some(other) => format!("{own}, and all of ANOTHER DATABASE ({other}) that ran under this name"),
            None => own,
        }
    }

    /// The statements that an approval of the replacement is bound to. Journals store them.
    #[cfg(feature = "live")]
    pub(crate) fn evidence(&self) -> Vec<String> {
        let mut lines = self.describe_source();
        lines.push(format!("Replacing discards {}.", self.describe_discarded()));
        if !self.was_running {
            lines.push(
                "The archive's database does not run. Writes that the archive lacks stay only on its volumes, if any."
                    .to_owned(),
            );
        }
        lines.extend(
            self.approved_uid
                .iter()
                .map(|uid| format!("Replacing deletes the Cluster with the UID {uid}.")),
        );
        lines
    }

    /// The sentences of the report.
    pub(crate) fn summary(&self) -> Vec<String> {
        let mut lines = self.describe_source();
        if self.replaced {
            lines.push(format!("The replacement discarded {}.", self.describe_discarded()));
            lines.push(match &self.undo {
                Some(time) => format!(
                    "To undo it, run hagen recover commit on this plan, and plan into a new directory with \
                     --restore {} --at {time}.",
                    self.store
                ),
                None => "The archive may lack the last writes of the replaced database. Only the retained volumes \
                         can still have them."
                    .to_owned(),
            });
        }
        if let Some(clients) = &self.ended_sessions {
            lines.push(format!(
                "When hagen closed the database, it ended the sessions of {clients}."
            ));
        }
        if !self.still_suspended.is_empty() {
            let jobs = self.still_suspended.join(", ");
            lines.push(format!(
                "These were suspended before the restore, and hagen has not resumed them: {jobs}."
            ));
        }
        if !self.kept_volumes.is_empty() {
            lines.push(format!(
                "These volumes are kept until you delete them: {}.",
                self.kept_volumes.join(", ")
            ));
        }
        lines
    }
}
