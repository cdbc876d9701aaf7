//! What the rollback of a migration leaves behind, according to its journal.

use serde::Serialize;

use super::journal::RecoveryJournal;
use super::migrated::human;
use crate::procedure::Procedure;
use crate::procedure::guided::GuidedScript;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RollbackFacts {
    /// The new cluster, such as `postgres.main`.
    store: String,
    /// `HOST:PORT`.
    source: String,
    counted_at: Option<String>,
    /// A sentence for each table that had changed before the approval.
    expected_losses: Vec<String>,
    /// How the source differed from its state at the cutover.
    source_changes: Option<String>,
    cluster_closed_at: Option<String>,
    source_opened_at: Option<String>,
    /// The same sentences as they were counted at the end, or `None` before that.
    losses: Option<Vec<String>>,
    /// The former and the present name of each database that has those rows.
    kept_databases: Option<String>,
    still_suspended: Option<String>,
    /// In milliseconds, once it is over.
    outage: Option<u64>,
}

impl RollbackFacts {
    /// `None` for other plans.
    pub(crate) fn new(procedure: &Procedure, journal: &RecoveryJournal, outage: Option<u64>) -> Option<Self> {
        let target = procedure.intent.rollback.as_ref()?;
        let facts = journal.script_facts(GuidedScript::Rollback);
        let text = |name: &str| facts.get(name).map(|value| (*value).to_owned());
        let numbered = |prefix: &str| {
            let found = facts.iter().filter(|(name, _)| name.starts_with(prefix));
            Vec::from_iter(found.map(|(_, value)| (*value).to_owned()))
        };

        Some(Self {
            store: format!("postgres.{}", target.cluster),
            source: format!("{}:{}", target.source.host, target.source.port),
            counted_at: text("rollbackLooked"),
            expected_losses: numbered("rollbackExpected"),
            source_changes: text("rollbackChanges"),
            cluster_closed_at: text("rollbackClosed"),
            source_opened_at: text("rollbackOpened"),
            losses: facts.contains_key("rolledBack").then(|| numbered("rollbackLost")),
            kept_databases: text("rollbackKept"),
            still_suspended: text("rollbackSuspended"),
            outage,
        })
    }

    /// The statements that the approval is bound to, or `None` if no rows were counted.
    pub(crate) fn evidence(&self) -> Option<Vec<String>> {
        let mut lines = vec![format!(
            "The clients lose every write to {} since the cutover, because {} lacks them. At {}, these were:",
            self.store,
            self.source,
            self.counted_at.as_ref()?
        )];
        lines.extend(self.expected_losses.iter().cloned());
        lines.push(
            "Later writes stay behind too, and so do changes to the schema and to sequences. The new cluster keeps \
             its data under other database names, and hagen does not merge it."
                .to_owned(),
        );
        lines.extend(self.describe_source_changes());
        Some(lines)
    }

    fn describe_source_changes(&self) -> Option<String> {
        let changes = self.source_changes.as_ref()?;
        Some(format!("The source is not as the cutover has left it: {changes}."))
    }

    /// The sentences of the report.
    pub(crate) fn summary(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(losses) = &self.losses {
            lines.push(format!("These writes have stayed behind in {}:", self.store));
            lines.extend(losses.iter().cloned());
            lines.extend(self.describe_source_changes());
        } else {
            lines.extend(self.evidence().unwrap_or_default());
        }

        if let Some((closed, opened)) = self.cluster_closed_at.as_ref().zip(self.source_opened_at.as_ref()) {
            lines.push(format!(
                "hagen closed the new cluster at {closed}, and then found the source writable at {opened}."
            ));
        }
        if let Some(kept) = &self.kept_databases {
            lines.push(format!(
                "The new cluster keeps these databases until you drop them: {kept}."
            ));
        }
        if let Some(jobs) = &self.still_suspended {
            lines.push(format!(
                "These were suspended before the rollback, and hagen has not resumed them: {jobs}."
            ));
        }
        lines.extend(self.outage.map(|time| format!("Measured outage: {}.", human(time))));
        lines
    }
}
