//! Tells whether something else has changed a plan's databases, so that the plan must not continue.
//!
//! There are three sources. The [record](super::current) knows the plans that this release has run. The shared journal
//! knows those of earlier releases. The live Cluster shows what people and GitOps tools have done without a plan.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::current::{CurrentServer, ServerChange, parse_record, read_server};
use super::journal_store::JournalStore;
use crate::env::clock;
use crate::procedure::Procedure;
use crate::procedure::changed::{ChangedDatabase, ServerObject};
use crate::procedure::guided::GuidedScript;
use crate::procedure::step_id::{StepId, StepKind};
use crate::recover::journal::{JournalEntry, JournalEvent, RecoveryJournal};

/// The fact of a restore's script that has the UID of the Cluster which the approval names.
const APPROVED_SERVER: &str = "server";
/// The fact with which a restore's script reports that it has found another database than the approved one.
const STRANGER: &str = "stranger";

/// What has overtaken a plan.
pub(crate) enum Overtaking {
    /// The record names another plan.
    Plan {
        database: String,
        title: String,
        epoch: u32,
    },
    /// The shared journal shows that another plan has begun an irreversible step.
    Run(JournalEntry),
    /// The database that runs is neither the approved one nor the one that this plan has restored.
    Server(String),
}

impl Overtaking {
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::Plan { database, title, epoch } => format!(
                "another plan has changed the server of postgres.{database}: \"{title}\", which leads to epoch {epoch}"
            ),
            Self::Run(entry) => format!(
                "{} began the step {} of another plan at {}Z",
                entry.who,
                entry.step,
                clock::format_timestamp(entry.at)
            ),
            Self::Server(difference) => difference.clone(),
        }
    }

    /// The message of a run that refuses the plan. `directory` is quoted for a shell.
    pub(crate) fn refusal(&self, directory: &str) -> String {
        let next = match self {
            Self::Plan { .. } | Self::Run(_) => {
                "Finish the other plan, and write its outcome into your files with `hagen recover commit`. Make any \
                 further plan from those files"
            }
            Self::Server(_) => "Then plan and run the restore again, so that you decide on the database that runs now",
        };
        format!(
            "this plan is stale, because {}. It must not continue; close it with `hagen recover abort \
             {directory}`. {next}",
            self.describe()
        )
    }
}

/// What a caller is about to do.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PlanUse {
    /// Begin or continue the plan.
    Run,
    /// Undo its changes. They may be older than the current attempt, and the other plan may rely on them.
    Undo,
}

/// Asks the record and the shared journal as they were last read, so it runs no command.
pub(crate) fn find_other_plan(
    store: &JournalStore<'_>,
    journal: &RecoveryJournal,
    plan_use: PlanUse,
) -> anyhow::Result<Option<Overtaking>> {
    let procedure = &store.saved.procedure;
    let record = parse_record(&store.known_record())?;
    let run = store.saved.run_id();
    let attempt = open_attempt(journal);

    for (database, server) in &record {
        let is_other_plan = server.plan != run && concerns(procedure, Some(database));
        if is_other_plan && !is_compatible(procedure, server, attempt, plan_use) {
            return Ok(Some(Overtaking::Plan {
                database: database.clone(),
                title: server.title.clone(),
                epoch: server.epoch,
            }));
        }
    }

    let started = match plan_use {
        PlanUse::Run => attempt.and_then(|attempt| Some(attempt.first_entry("", &[JournalEvent::Started])?.at)),
        PlanUse::Undo => last_start(store),
    };
    let Some(started) = started else {
        return Ok(None);
    };
    // The record is exact, while the times of two journals come from two clocks.
    let is_recorded = |entry: &JournalEntry| record.values().any(|server| server.plan == entry.run);
    let overtakes =
        |entry: &JournalEntry| entry.at > started && changes_server(procedure, entry) && !is_recorded(entry);
    Ok(store.find_foreign_entry(overtakes).map(Overtaking::Run))
}

/// The attempt that a run would continue. After any other, a run starts over.
fn open_attempt(journal: &RecoveryJournal) -> Option<&RecoveryJournal> {
    let has_ended = journal.closing_reason().is_some() || journal.has_event("", JournalEvent::Finished);
    (journal.has_event("", JournalEvent::Started) && !has_ended).then_some(journal)
}

/// When the latest attempt began, even if that attempt has expired.
fn last_start(store: &JournalStore<'_>) -> Option<u64> {
    let run = store.saved.run_id();
    let entries = store.local_entries();
    let started = entries
        .iter()
        .rfind(|entry| entry.run == run && entry.event == JournalEvent::Started)?;
    Some(started.at)
}

/// Whether a plan would change this database. `None` stands for the only database of the system.
///
/// The plan of a region applies the rendered output of the whole system, so it depends on every database.
fn concerns(procedure: &Procedure, database: Option<&str>) -> bool {
    let is_changed = |changed: &ChangedDatabase| database.is_none_or(|name| name == changed.name);
    !procedure.intent.is_guided() || procedure.changed.iter().any(is_changed)
}

/// Whether a plan may be used although another plan has made the current server.
fn is_compatible(
    procedure: &Procedure,
    server: &CurrentServer,
    attempt: Option<&RecoveryJournal>,
    plan_use: PlanUse,
) -> bool {
    // The plan was made from a blueprint that describes this server.
    if server.epoch <= procedure.epoch {
        return true;
    }
    let is_from_same_blueprint = server.epoch - procedure.epoch == 1;
    if plan_use == PlanUse::Undo || !is_from_same_blueprint {
        return false;
    }

    match (server.operation, ServerChange::of_plan(procedure)) {
        // Both plans promote the same region, such as a planned move and the failover that finishes it.
        (ServerChange::Promotion, ServerChange::Promotion) => true,
        // A restore may replace one that was interrupted before any client could write. Its approval must be given in
        // that knowledge, so the attempt must have begun later.
        (ServerChange::Restore, ServerChange::Restore) => {
            !server.serving && attempt.is_none_or(|attempt| attempt.began_after(&server.change_id()))
        }
        _ => false,
    }
}

/// Whether an entry of another plan shows an irreversible change that this plan does not expect.
fn changes_server(procedure: &Procedure, entry: &JournalEntry) -> bool {
    if entry.event != JournalEvent::Acts {
        return false;
    }
    let step = StepId::from_stored(&entry.step);
    let is_unexpected = match step.kind() {
        Some(StepKind::RestoreReplace | StepKind::MigrateSwitch | StepKind::RollbackSource) => true,
        // The journal lies in the region that is promoted, so two plans for regions agree on the result.
        Some(StepKind::PgPromote | StepKind::PgRestore) => procedure.intent.is_guided(),
        _ => false,
    };
    is_unexpected && concerns(procedure, step.qualifier())
}

/// The values for the entry that starts an attempt: the changes that the record has at that moment.
pub(super) fn known_changes(store: &JournalStore<'_>) -> anyhow::Result<BTreeMap<String, String>> {
    let record = parse_record(&store.known_record())?;
    let to_value = |(database, server): (&String, &CurrentServer)| (format!("current {database}"), server.change_id());
    Ok(record.iter().map(to_value).collect())
}

/// Whether a restore would delete or open another database than the one that it knows.
pub(crate) fn find_other_server(
    store: &JournalStore<'_>,
    journal: &RecoveryJournal,
) -> anyhow::Result<Option<Overtaking>> {
    let procedure = &store.saved.procedure;
    if procedure.intent.restore.is_none() || open_attempt(journal).is_none() || is_database_done(procedure, journal) {
        return Ok(None);
    }
    if let Some(difference) = journal.script_facts(GuidedScript::Restore).get(STRANGER) {
        return Ok(Some(Overtaking::Server((*difference).to_owned())));
    }

    // A StatefulSet outlasts a restore, so under Patroni only the script can tell the databases apart.
    let Some((site, database)) = store.lease_site().zip(procedure.changed.first()) else {
        return Ok(None);
    };
    let Some(object @ ServerObject::Cluster(name)) = &database.object else {
        return Ok(None);
    };
    let Some(expected) = expected_cluster(store, journal, database)? else {
        return Ok(None);
    };

    let live = read_server(store, site, object)?;
    let uid = live["metadata"]["uid"].as_str().unwrap_or_default();
    let is_replaced = journal.completion_entry(&database.step).is_some();
    let is_own_restore =
        live["spec"]["bootstrap"]["recovery"]["source"] == format!("restore_{}", store.saved.short_id());
    let difference = if live.is_null() {
        is_replaced.then(|| format!("the restored Cluster {name} has been deleted"))
    } else if expected.matches(&live) || (is_own_restore && !is_replaced) {
        None
    } else {
        Some(format!(
            "the Cluster {name} has been created again, and now has the UID {uid}"
        ))
    };
    Ok(difference.map(Overtaking::Server))
}

/// Whether only steps are left that do not touch the database, such as the commit.
fn is_database_done(procedure: &Procedure, journal: &RecoveryJournal) -> bool {
    let is_done = |kind| {
        let step = procedure.step_of_kind(kind);
        step.is_some_and(|step| journal.completion_entry(&step.id).is_some())
    };
    is_done(StepKind::RestoreOpen) && is_done(StepKind::RestoreSettle)
}

/// How a plan recognises its Cluster.
enum ExpectedCluster {
    Uid(String),
    /// The plans and journals of earlier releases have no UID. The time is in milliseconds since 1970.
    CreatedBefore(u64),
}

impl ExpectedCluster {
    fn matches(&self, live: &Value) -> bool {
        match self {
            Self::Uid(uid) => live["metadata"]["uid"] == *uid,
            Self::CreatedBefore(time) => {
                // Times of one form are ordered like their texts.
                let limit = format!("{}Z", clock::format_timestamp(*time));
                live["metadata"]["creationTimestamp"]
                    .as_str()
                    .is_some_and(|created| *created <= *limit)
            }
        }
    }
}

/// The Cluster that the approval names, and after the replacement the restored one. `None` before the first look.
fn expected_cluster(
    store: &JournalStore<'_>,
    journal: &RecoveryJournal,
    database: &ChangedDatabase,
) -> anyhow::Result<Option<ExpectedCluster>> {
    if let Some(replaced) = journal.completion_entry(&database.step) {
        let recorded = parse_record(&store.known_record())?.remove(&database.name);
        let is_own =
            |server: &CurrentServer| server.plan == store.saved.run_id() && !journal.began_after(&server.change_id());
        let uid = recorded.filter(is_own).and_then(|server| server.uid);
        return Ok(Some(
            uid.map_or(ExpectedCluster::CreatedBefore(replaced.at), ExpectedCluster::Uid),
        ));
    }

    if let Some(uid) = journal.script_facts(GuidedScript::Restore).get(APPROVED_SERVER) {
        return Ok(Some(ExpectedCluster::Uid((*uid).to_owned())));
    }
    let look = journal.completion_entry(&database.step.with_kind(StepKind::RestoreLook));
    Ok(look.map(|entry| ExpectedCluster::CreatedBefore(entry.at)))
}

/// Asks all three sources, and another plan first, because its message says more.
pub(crate) fn find_overtaking(
    store: &JournalStore<'_>,
    journal: &RecoveryJournal,
    plan_use: PlanUse,
) -> anyhow::Result<Option<Overtaking>> {
    // A finished plan does nothing any more. A finished drill is not final, and would start over.
    if journal.has_event("", JournalEvent::Finished) && journal.is_final(store.saved) {
        return Ok(None);
    }
    match find_other_plan(store, journal, plan_use)? {
        Some(overtaking) => Ok(Some(overtaking)),
        None => find_other_server(store, journal),
    }
}

/// The entries of both copies of the journal, and what would stop a run. It writes nothing.
pub(crate) fn inspect_plan(store: &JournalStore<'_>) -> anyhow::Result<(BTreeSet<JournalEntry>, Option<Overtaking>)> {
    let entries = store.merged_entries()?;
    let journal = RecoveryJournal::for_plan(entries.clone(), store.saved, Some(store.host().now_millis()));
    let overtaking = find_overtaking(store, &journal, PlanUse::Run)?;
    Ok((entries, overtaking))
}
