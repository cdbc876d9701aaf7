//! The record of the server that is current for each database, and of the plan that has made it so.
//!
//! A plan knows only the system that it was made for. The record lies in the cluster, so it also knows what other plans
//! have done since. [`overtaken`](super::overtaken) compares the two.

use std::collections::BTreeMap;

use anyhow::anyhow;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::journal_store::{JournalStore, OBJECT};
use crate::blueprint::cloudnative::PLUGIN;
use crate::kubernetes::tree::array_or_empty;
use crate::procedure::Procedure;
use crate::procedure::changed::{ChangedDatabase, ServerObject};
use crate::procedure::guided::GuidedScript;
use crate::procedure::site::RecoverySite;
use crate::procedure::step::Mark;
use crate::recover::journal::RecoveryJournal;

/// The current servers, by the key of their database in `postgres`.
pub(super) type CurrentRecord = BTreeMap<String, CurrentServer>;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct CurrentServer {
    /// The UID of its Cluster or StatefulSet. There is none until the plan has made the server.
    pub uid: Option<String>,
    pub archive: Option<String>,
    /// The first epoch whose rendered output describes this server.
    pub epoch: u32,
    /// The id of the recovery, as in the journal.
    pub plan: String,
    pub title: String,
    pub operation: ServerChange,
    /// When the plan passed its point of no return, in milliseconds since 1970.
    pub since: u64,
    /// Whether clients may have written to it.
    pub serving: bool,
}

impl CurrentServer {
    /// Tells this change of the server from every other, also from a later attempt of the same plan.
    pub(super) fn change_id(&self) -> String {
        format!("{}@{}", self.plan, self.since)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum ServerChange {
    Restore,
    Migration,
    /// The source of a migration is current again.
    Rollback,
    /// A failover or a planned move to the region that has the record.
    Promotion,
    /// An operation of a later release.
    #[serde(other)]
    Other,
}

impl ServerChange {
    pub(super) const fn of_plan(procedure: &Procedure) -> Self {
        if procedure.intent.restore.is_some() {
            Self::Restore
        } else if procedure.intent.migrate.is_some() {
            Self::Migration
        } else if procedure.intent.rollback.is_some() {
            Self::Rollback
        } else {
            Self::Promotion
        }
    }
}

/// A record that cannot be read is an error, because to ignore it would let every overtaken plan run.
pub(super) fn parse_record(text: &str) -> anyhow::Result<CurrentRecord> {
    if text.is_empty() {
        return Ok(CurrentRecord::new());
    }
    serde_json::from_str(text).map_err(|why| {
        anyhow!(
            "current.json in the ConfigMap {OBJECT} cannot be read ({why}); remove that key if you are sure that no \
             other recovery has run since this plan was made"
        )
    })
}

/// The live object of a database; null if there is none.
pub(super) fn read_server(
    store: &JournalStore<'_>,
    site: &RecoverySite,
    object: &ServerObject,
) -> anyhow::Result<Value> {
    let query = site.kubectl(&["get", &object.reference(), "--ignore-not-found", "--output=json"]);
    let text = store.executor.output(&query.with_timeout(10))?;
    if text.is_empty() {
        return Ok(Value::Null);
    }
    Ok(serde_json::from_str(&text)?)
}

/// Writes what this attempt has done into the record, once the attempt has passed its point of no return. The caller
/// must have checked that the plan is not overtaken.
pub(super) fn update_record(store: &JournalStore<'_>) -> anyhow::Result<()> {
    let journal = store.read_journal();
    let Some(site) = store.lease_site().filter(|_| journal.is_final(store.saved)) else {
        return Ok(());
    };
    let known = store.known_record();
    let former = parse_record(&known)?;

    let mut record = former.clone();
    for database in &store.saved.procedure.changed {
        let recorded = former.get(&database.name);
        let mut server = describe_server(store, &journal, recorded);
        if server.uid.is_none() && journal.completion_entry(&database.step).is_some() {
            identify_server(store, site, database, &mut server)?;
        }
        record.insert(database.name.clone(), server);
    }

    if record == former {
        return Ok(());
    }
    store.replace_record(site, &known, &format!("{:#}\n", serde_json::json!(record)))
}

/// The entry that this attempt should have. It keeps what the attempt has recorded before.
fn describe_server(
    store: &JournalStore<'_>,
    journal: &RecoveryJournal,
    recorded: Option<&CurrentServer>,
) -> CurrentServer {
    let procedure = &store.saved.procedure;
    let operation = ServerChange::of_plan(procedure);

    // Only a restored database is known to be closed to its clients for a while.
    let mut opening_steps = procedure.steps.iter().filter(|step| step.mark == Some(Mark::Writes));
    let serving = operation != ServerChange::Restore || opening_steps.any(|step| journal.has_happened(step));

    let plan = store.saved.run_id();
    // An entry that was there when this attempt began belongs to an earlier attempt, whose server is gone.
    let is_own = |server: &&CurrentServer| server.plan == plan && !journal.began_after(&server.change_id());
    match recorded.filter(is_own) {
        Some(own) => CurrentServer {
            serving: own.serving || serving,
            ..own.clone()
        },
        None => CurrentServer {
            uid: None,
            archive: None,
            epoch: procedure.epoch.saturating_add(1),
            plan,
            title: procedure.title(),
            operation,
            since: store.host().now_millis(),
            serving,
        },
    }
}

fn identify_server(
    store: &JournalStore<'_>,
    site: &RecoverySite,
    database: &ChangedDatabase,
    server: &mut CurrentServer,
) -> anyhow::Result<()> {
    let Some(object) = &database.object else {
        return Ok(());
    };
    let live = read_server(store, site, object)?;
    server.uid = live["metadata"]["uid"].as_str().map(str::to_owned);
    server.archive = match object {
        ServerObject::Cluster(_) => {
            let plugin = array_or_empty(&live["spec"]["plugins"])
                .iter()
                .find(|plugin| plugin["name"] == PLUGIN);
            plugin
                .and_then(|plugin| plugin["parameters"]["serverName"].as_str())
                .map(str::to_owned)
        }
        // Under Patroni, a restored database stays in the repository from which it came.
        ServerObject::StatefulSet(_) => {
            let journal = store.read_journal();
            let facts = journal.script_facts(GuidedScript::Restore);
            facts.get("source").map(|archive| (*archive).to_owned())
        }
    };
    Ok(())
}
