//! The findings and results of a migration, according to its journal.

use chrono::DateTime;
use serde::Serialize;

use super::journal::{JournalEvent, RecoveryJournal};
use crate::assess::step_times::command_time;
use crate::blueprint::units::Duration;
use crate::procedure::Procedure;
use crate::procedure::guided::GuidedScript;
use crate::procedure::guided::scope::MigrationScope;
use crate::procedure::step_id::StepKind;

/// The steps of the outage that a rehearsal cannot measure.
const UNREHEARSED: [StepKind; 5] = [
    StepKind::MigrateStop,
    StepKind::MigrateFreeze,
    StepKind::MigrateSwitch,
    StepKind::MigrateApply,
    StepKind::MigrateOpen,
];

/// All times are milliseconds; `None` is not measured yet.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct MigrationFacts {
    #[serde(flatten)]
    scope: MigrationScope,
    source_version: Option<String>,
    source_size: Option<String>,
    rehearsed_copy: Option<u64>,
    rehearsed_verification: Option<u64>,
    /// Those two, and the estimates of the other steps of the outage.
    expected_outage: Option<u64>,
    outage: Option<u64>,
    /// What the verification has compared.
    tables: Option<u64>,
    rows: Option<u64>,
    verified_at: Option<String>,
    switched: bool,
    /// The databases of the source that refused logins at the cutover.
    closed_databases: Vec<String>,
    /// What stays behind or changes.
    notes: Vec<String>,
    kept_volumes: Vec<String>,
    /// The CronJobs that were suspended before the migration, although the blueprint runs them.
    still_suspended: Vec<String>,
    /// Empty until the migrated data has a backup.
    cleanup: Option<String>,
    /// These two are empty before the cutover.
    rollback: Option<String>,
    pub rollback_sql: Vec<String>,
}

/// The rehearsal measures inside an instance. A step also checks its fact, starts the script, and checks again.
fn add_command_time(measured: Option<u64>) -> Option<u64> {
    Some(measured? + command_time(3).seconds? * 1000)
}

pub(super) fn human(millis: u64) -> String {
    Duration::from_secs(millis.div_ceil(1000)).human()
}

/// The time at which the outage began, in milliseconds since 1970.
pub(super) fn clients_stopped_at(procedure: &Procedure, journal: &RecoveryJournal) -> Option<u64> {
    // The clients of a manual step are down when that step is approved, at the latest.
    if let Some(pause) = procedure.step_of_kind(StepKind::MigratePause) {
        return Some(journal.first_entry(&pause.id, &[JournalEvent::Approved])?.at);
    }

    // The step that stops the clients first waits for their Jobs, so only the script knows the time.
    let facts = journal.script_facts(GuidedScript::Migrate);
    let began = DateTime::parse_from_rfc3339(facts.get("outageBegan")?).ok()?;
    u64::try_from(began.timestamp_millis()).ok()
}

impl MigrationFacts {
    /// `None` for other plans. `outage` is the measured outage, once it is over.
    pub(crate) fn new(procedure: &Procedure, journal: &RecoveryJournal, outage: Option<u64>) -> Option<Self> {
        let scope = procedure.migration.as_ref()?;
        let facts = journal.script_facts(GuidedScript::Migrate);
        let text = |name: &str| facts.get(name).map(|value| (*value).to_owned());
        let words = |name: &str| Vec::from_iter(text(name).unwrap_or_default().split_whitespace().map(str::to_owned));
        // A number counts only if the step that measures it has succeeded.
        let number = |name: &str, success: &str| facts.get(success).and(facts.get(name))?.parse::<u64>().ok();

        let rehearsed_copy = number("copySeconds", "rehearsed").map(|seconds| seconds * 1000);
        let rehearsed_verification = number("verifySeconds", "rehearsed").map(|seconds| seconds * 1000);
        let estimates = UNREHEARSED.map(|kind| Some(procedure.step_of_kind(kind)?.expected.seconds? * 1000));
        let notes = facts.iter().filter(|(name, _)| name.starts_with("note"));
        let switched = facts.contains_key("switched");
        let closed_databases = if facts.contains_key("closed") {
            words("closable")
        } else {
            Vec::new()
        };

        Some(Self {
            scope: scope.clone(),
            source_version: text("sourceVersion"),
            source_size: text("sourceSize"),
            rehearsed_copy,
            rehearsed_verification,
            expected_outage: estimates
                .into_iter()
                .chain([rehearsed_copy, rehearsed_verification].map(add_command_time))
                .sum(),
            outage,
            tables: number("tables", "verified"),
            rows: number("rows", "verified"),
            verified_at: text("verified"),
            switched,
            notes: notes.map(|(_, note)| (*note).to_owned()).collect(),
            kept_volumes: words("volumes"),
            still_suspended: words("stillSuspended"),
            cleanup: facts.contains_key("settled").then(|| describe_cleanup(scope)),
            rollback: switched.then(|| describe_rollback(scope)),
            rollback_sql: if switched {
                rollback_sql(scope, &closed_databases)
            } else {
                Vec::new()
            },
            closed_databases,
        })
    }

    /// The time that the rehearsal took to copy and to verify.
    pub(crate) fn rehearsed_time(&self) -> Option<u64> {
        Some(self.rehearsed_copy? + self.rehearsed_verification?)
    }

    /// The time that the rehearsal predicts for a step.
    pub(crate) fn predicted_time(&self, kind: Option<StepKind>) -> Option<u64> {
        if kind == Some(StepKind::MigrateCopy) {
            add_command_time(self.rehearsed_copy)
        } else if kind == Some(StepKind::MigrateVerify) {
            add_command_time(self.rehearsed_verification)
        } else {
            None
        }
    }

    fn describe_source(&self) -> String {
        let source = format!("{} on {}", self.scope.databases.join(", "), self.scope.source);
        match self.source_version.as_ref().zip(self.source_size.as_ref()) {
            Some((version, size)) => format!("Source: {source} (PostgreSQL {version}, {size})."),
            None => format!("Source: {source}."),
        }
    }

    fn describe_expected_outage(&self) -> Option<String> {
        let total = self.expected_outage?;
        let manual = self
            .scope
            .describe_manual_clients()
            .map_or("", |_| ", plus your manual steps");
        Some(format!(
            "Expected outage: {}{manual}. The rehearsal measured {} for the copy and {} for the verification. \
             Stopping the clients, the cutover and starting them again add an estimated {}.",
            human(total),
            human(self.rehearsed_copy?),
            human(self.rehearsed_verification?),
            human(total - self.rehearsed_time()?)
        ))
    }

    /// The statements that the approval is bound to, or `None` if no rehearsal was measured. Journals store them.
    #[cfg(feature = "live")]
    pub(crate) fn evidence(&self) -> Option<Vec<String>> {
        let scope = &self.scope;
        let mut lines = vec![self.describe_source(), self.describe_expected_outage()?];
        if !scope.clients.is_empty() {
            lines.push(format!("hagen stops these clients: {}.", scope.clients.join(", ")));
        }
        if !scope.one_off_jobs.is_empty() {
            lines.push(format!(
                "hagen first waits for these Jobs, if they still run: {}.",
                scope.one_off_jobs.join(", ")
            ));
        }
        if let Some(clients) = scope.describe_manual_clients() {
            lines.push(format!(
                "You stop and start these clients when the run asks: {clients}."
            ));
        }
        lines.extend(self.notes.iter().cloned());
        lines.extend(scope.wiring_warning.clone());
        Some(lines)
    }

    fn describe_closing(&self) -> String {
        if self.closed_databases.is_empty() {
            return "The cutover did not close the source. It only made transactions read-only by default, which a \
                    client can override."
                .to_owned();
        }
        format!(
            "At the cutover, hagen closed these databases of the source, and saw them refuse a login: {}.",
            self.closed_databases.join(", ")
        )
    }

    /// The sentences of the report. `rollback_sql` follows the last sentence.
    pub(crate) fn summary(&self) -> Vec<String> {
        let mut lines = vec![self.describe_source()];
        // The journal knows only what the steps saw. Somebody may have rolled the migration back since.
        if let Some(((tables, rows), time)) = self.tables.zip(self.rows).zip(self.verified_at.as_ref()) {
            lines.push(format!(
                "At {time}, the copy was equal to the source. Tables verified: {tables}. Rows verified: {rows}."
            ));
        }
        if self.switched {
            lines.push(self.describe_closing());
        }
        if let Some(outage) = self.outage {
            lines.push(format!("Measured outage: {}.", human(outage)));
        } else if self.switched {
            lines.push("The outage is not measured, because hagen has not seen all clients ready.".to_owned());
        }
        lines.extend(self.describe_expected_outage());
        lines.extend(self.notes.iter().cloned());

        if !self.still_suspended.is_empty() {
            let jobs = self.still_suspended.join(", ");
            lines.push(format!(
                "These were suspended before the migration, and hagen has not resumed them: {jobs}."
            ));
        }
        if !self.kept_volumes.is_empty() {
            let volumes = self.kept_volumes.join(", ");
            lines.push(format!(
                "The source's volumes are retained until you delete them: {volumes}."
            ));
        }
        lines.extend(self.cleanup.clone());
        lines.extend(self.rollback.clone());
        lines
    }
}

fn describe_cleanup(scope: &MigrationScope) -> String {
    let mut text = "hagen never deletes the source. Remove the old release last, when you no longer need a rollback \
                    and \"hagen recover leftovers\" passes for this plan: Helm deletes its Secret, and any PVC that \
                    the chart itself created."
        .to_owned();
    if !scope.source_entries.is_empty() {
        let entries = scope.source_entries.join(", ");
        text = format!("{text} Then also remove these from the blueprint, and from any needs: {entries}.");
    }
    text
}

fn describe_rollback(scope: &MigrationScope) -> String {
    format!(
        "A rollback loses every write since the cutover. To plan it, run: hagen recover plan --migrate {} --rollback \
         --from THIS_PLAN -o rollback. Only if the new cluster has no primary, stop the clients and open the source \
         yourself with these statements, one at a time and from a database that is not closed:",
        scope.store
    )
}

fn rollback_sql(scope: &MigrationScope, closed_databases: &[String]) -> Vec<String> {
    // The session itself starts read-only, and could not alter the database.
    let mut lines = vec!["SET default_transaction_read_only = off;".to_owned()];
    for database in closed_databases {
        lines.push(format!("ALTER DATABASE \"{database}\" ALLOW_CONNECTIONS true;"));
    }
    for database in &scope.databases {
        lines.push(format!(
            "ALTER DATABASE \"{database}\" RESET default_transaction_read_only;"
        ));
    }
    lines
}
