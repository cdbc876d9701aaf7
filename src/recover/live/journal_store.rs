//! Keeps the journal: in the plan's directory, and as a ConfigMap in the surviving region for other people.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::{anyhow, ensure};
use serde_json::{Value, json};

use super::executor::CommandExecutor;
use super::host::Host;
use super::journal_compaction::fold_repeats;
use super::own_output::without_output;
use crate::env::Os;
use crate::procedure::call::CommandCall;
use crate::procedure::guided::GuidedScript;
use crate::procedure::site::{RecoverySite, SiteRole};
use crate::procedure::step::Phase;
use crate::recover::journal::{self, JOURNAL, JournalEntry, JournalEvent, RecoveryJournal};
use crate::recover::saved::SavedPlan;
use crate::write::digest;

/// The name of the ConfigMap and of the Lease.
pub(crate) const OBJECT: &str = "hagen-recover";

/// The key of the record of the current databases in the ConfigMap.
const RECORD: &str = "current.json";

/// The milliseconds for which a large ConfigMap keeps other recoveries.
const KEPT: u64 = 90 * 86_400_000;
/// The bytes above which it drops them sooner. A ConfigMap holds at most 1 MiB.
const ROOM: usize = 512 << 10;
/// The bytes above which a copy's repeats are folded.
const UNFOLDED: usize = 64 << 10;

/// A copy of the journal as it was last read.
#[derive(Default)]
struct JournalCopy {
    bytes: Vec<u8>,
    entries: BTreeSet<JournalEntry>,
}

impl JournalCopy {
    /// Parses only what was appended, and returns it if it is newer than the rest.
    fn update(&mut self, bytes: Vec<u8>) -> Option<BTreeSet<JournalEntry>> {
        let tail = bytes.strip_prefix(self.bytes.as_slice()).filter(|_| self.ends_line());
        let added = journal::parse_entries(&String::from_utf8_lossy(tail.unwrap_or(&bytes)));
        let is_newer = tail.is_some() && added.first().is_none_or(|first| Some(first) > self.entries.last());
        if tail.is_none() {
            self.entries.clear();
        }
        self.entries.extend(added.iter().cloned());
        self.bytes = bytes;
        is_newer.then_some(added)
    }

    /// A crash may leave half a line.
    fn ends_line(&self) -> bool {
        self.bytes.last().is_none_or(|byte| *byte == b'\n')
    }
}

/// What a run and its watchers remember. Nobody holds it while a command runs.
#[derive(Default)]
pub(super) struct StoreState {
    local: JournalCopy,
    shared: JournalCopy,
    /// The record of the current databases, as it was last read. It lies in the ConfigMap beside the journal.
    record_text: String,
    /// The last attempt in the local copy.
    attempt: Arc<RecoveryJournal>,
    /// The bytes of the local copy when it was last folded.
    folded_size: usize,
    /// The keys of the sites whose Lease is in reach.
    pub lease_sites: BTreeSet<String>,
    pub takes_over: bool,
}

/// A plan with its journal.
pub(crate) struct JournalStore<'a> {
    pub saved: &'a SavedPlan,
    pub executor: CommandExecutor,
    /// `user@host`.
    pub who: String,
    path: PathBuf,
    run: String,
    holder: String,
    state: Mutex<StoreState>,
}

impl<'a> JournalStore<'a> {
    pub(crate) fn new(saved: &'a SavedPlan, directory: &Path) -> Self {
        let executor = CommandExecutor {
            directory: directory.to_owned(),
            home: directory.join(&saved.home),
            host: Arc::new(Os),
        };
        let user = ["USER", "USERNAME"].iter().find_map(|name| std::env::var(name).ok());
        let user = user
            .or_else(|| executor.output(&CommandCall::new(&["whoami"])).ok())
            .unwrap_or_default();
        let host = executor.output(&CommandCall::new(&["uname", "-n"])).unwrap_or_default();
        Self::with_executor(saved, executor, format!("{user}@{host}"))
    }

    pub(super) fn with_executor(saved: &'a SavedPlan, executor: CommandExecutor, who: String) -> Self {
        let holder = format!(
            "{who} ({})",
            &digest(executor.directory.as_os_str().as_encoded_bytes())[..8]
        );
        let path = executor.directory.join(JOURNAL);
        Self {
            saved,
            executor,
            who,
            path,
            run: saved.run_id(),
            holder,
            state: Mutex::default(),
        }
    }

    pub(super) fn lock_state(&self) -> MutexGuard<'_, StoreState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn host(&self) -> &dyn Host {
        &*self.executor.host
    }

    /// The cluster that keeps the lease and the journal.
    pub(crate) fn lease_site(&self) -> Option<&'a RecoverySite> {
        self.saved
            .procedure
            .sites
            .iter()
            .find(|site| site.role == SiteRole::Primary)
    }

    /// Reads the local copy again.
    fn refresh(&self) -> MutexGuard<'_, StoreState> {
        let mut state = self.lock_state();
        let bytes = self.host().read_file(&self.path).unwrap_or_default();
        if bytes != state.local.bytes {
            let added = state.local.update(bytes).unwrap_or_else(|| {
                state.attempt = Arc::default();
                state.local.entries.clone()
            });
            Arc::make_mut(&mut state.attempt).extend(added.into_iter().filter(|it| it.run == self.run), self.saved);
        }
        state
    }

    /// The journal as it is now. `approve` may have added to it.
    pub(crate) fn read_journal(&self) -> Arc<RecoveryJournal> {
        let attempt = Arc::clone(&self.refresh().attempt);
        if attempt.has_ended(self.saved, self.host().now_millis()) {
            Arc::default()
        } else {
            attempt
        }
    }

    /// A new entry. It comes after all others, even if this clock is behind that of the last writer.
    pub(crate) fn new_entry(&self, step: &str, event: JournalEvent, text: &str) -> JournalEntry {
        let at = self.host().now_millis().max(
            self.refresh()
                .attempt
                .0
                .last()
                .map_or(0, |last| last.at.saturating_add(1)),
        );
        let is_late = event == JournalEvent::Finished
            || self
                .saved
                .procedure
                .step(step)
                .is_some_and(|step| step.phase > Phase::Failover);
        let step = step.to_owned();
        let text = without_output(text);
        let who = self.who.clone();
        let run = self.run.clone();
        let new = is_late.then(|| self.saved.new_region().to_owned());
        JournalEntry {
            at,
            event,
            step,
            who,
            text,
            checks: Vec::new(),
            ids: Vec::new(),
            values: BTreeMap::new(),
            run,
            new,
        }
    }

    pub(crate) fn write(&self, entry: &JournalEntry) -> anyhow::Result<()> {
        self.append(&format_lines([entry]))
    }

    fn append(&self, lines: &str) -> anyhow::Result<()> {
        let mut state = self.refresh();
        if state.local.bytes.len() > state.folded_size + UNFOLDED {
            let text = format_lines(&fold_runs(&state.local.entries));
            state.folded_size = text.len();
            // A journal that stays long is still right.
            let _ = self.host().replace_file(&self.path, &state.local.bytes, &text);
        }
        let separator = if state.local.ends_line() { "" } else { "\n" };
        self.host()
            .append_file(&self.path, &format!("{separator}{lines}"))
            .map_err(|error| anyhow!("cannot write {}: {error}", self.path.display()))
    }

    pub(crate) fn log(&self, step: &str, event: JournalEvent, text: &str) -> anyhow::Result<()> {
        self.write(&self.new_entry(step, event, text))
    }

    /// Keeps a copy of a script's record, unless the journal has it already.
    pub(super) fn note_script_record(&self, script: GuidedScript, step: &str, record: String) -> anyhow::Result<()> {
        if record.is_empty() || self.read_journal().latest_value(script.name()) == Some(&record) {
            return Ok(());
        }
        self.write(&JournalEntry {
            values: [(script.name().to_owned(), record)].into(),
            ..self.new_entry(step, JournalEvent::Noted, "")
        })
    }

    /// The ConfigMap or the Lease; null if there is none.
    pub(crate) fn get_object(&self, site: &RecoverySite, kind: &str) -> anyhow::Result<Value> {
        let text = self.executor.output(
            &site
                .kubectl(&["get", kind, OBJECT, "--ignore-not-found", "--output=json"])
                .with_timeout(10),
        )?;
        if text.is_empty() {
            Ok(Value::Null)
        } else {
            serde_json::from_str(&text).map_err(Into::into)
        }
    }

    /// Creates an object, or replaces the version that was read. It fails if somebody changed it in between.
    pub(crate) fn put_object(&self, site: &RecoverySite, mut object: Value, read: &Value) -> anyhow::Result<()> {
        object["metadata"]["name"] = OBJECT.into();
        object["metadata"]["resourceVersion"] = read["metadata"]["resourceVersion"].clone();
        let call = site.kubectl(&[
            if read.is_null() { "create" } else { "replace" },
            "--filename=-",
            "--validate=false",
        ]);
        self.executor
            .output(&call.with_stdin(object.to_string()).with_timeout(10))
            .map(drop)
    }

    /// The entries of all attempts in the local copy.
    pub(crate) fn local_entries(&self) -> BTreeSet<JournalEntry> {
        self.refresh().local.entries.clone()
    }

    /// The same, with what other people have added to this recovery. Nothing is written.
    pub(crate) fn merged_entries(&self) -> anyhow::Result<BTreeSet<JournalEntry>> {
        let mut all = self.local_entries();
        if let Some(site) = self.lease_site() {
            self.read_config_map(site)?;
            let state = self.lock_state();
            all.extend(
                state
                    .shared
                    .entries
                    .iter()
                    .filter(|entry| entry.run == self.run)
                    .cloned(),
            );
        }
        Ok(all)
    }

    /// Reads the ConfigMap, and remembers what it says about other recoveries.
    fn read_config_map(&self, site: &RecoverySite) -> anyhow::Result<Value> {
        let map = self.get_object(site, "configmap")?;
        let mut state = self.lock_state();
        state.shared.update(shared_text(&map).into());
        state.record_text = record_text(&map).to_owned();
        Ok(map)
    }

    /// The record of the current databases, as of the last time that the ConfigMap was read.
    pub(super) fn known_record(&self) -> String {
        self.lock_state().record_text.clone()
    }

    /// The latest entry of another recovery that `is_wanted` accepts, as of the last time that the ConfigMap was read.
    pub(super) fn find_foreign_entry(&self, is_wanted: impl Fn(&JournalEntry) -> bool) -> Option<JournalEntry> {
        let state = self.lock_state();
        let mut foreign = state.shared.entries.iter().filter(|entry| entry.run != self.run);
        foreign.rfind(|entry| is_wanted(entry)).cloned()
    }

    /// Replaces the record. It fails if the record is no longer `known`, on which the caller has based its decision.
    pub(super) fn replace_record(&self, site: &RecoverySite, known: &str, text: &str) -> anyhow::Result<()> {
        let replace = || {
            let map = self.read_config_map(site)?;
            // An earlier try may have succeeded although its answer was lost.
            if record_text(&map) == text {
                return Ok(());
            }
            ensure!(record_text(&map) == known, "another run has changed the record");
            self.put_object(site, config_map_with(&map, RECORD, text), &map)
        };
        // The heartbeat writes the same ConfigMap.
        replace().or_else(|_| replace()).or_else(|_| replace())?;
        self.lock_state().record_text = text.to_owned();
        Ok(())
    }

    /// Adds what other people wrote to the local copy.
    pub(crate) fn pull(&self) -> anyhow::Result<()> {
        let Some(site) = self.lease_site() else { return Ok(()) };
        let map = self.read_config_map(site).or_else(|_| self.read_config_map(site))?;
        self.import(shared_text(&map)).map(drop)
    }

    /// Gives each copy what only the other has.
    pub(crate) fn sync(&self) -> anyhow::Result<()> {
        self.merge_copies().or_else(|_| self.merge_copies())
    }

    fn merge_copies(&self) -> anyhow::Result<()> {
        let Some(site) = self.lease_site() else { return Ok(()) };
        let map = self.read_config_map(site)?;
        let text = self.import(shared_text(&map))?;
        if text == shared_text(&map) {
            return Ok(());
        }
        self.put_object(site, config_map_with(&map, JOURNAL, &text), &map)
    }

    /// Completes the local copy from the shared one, and returns what the shared one should hold.
    fn import(&self, text: &str) -> anyhow::Result<String> {
        let oldest = self.host().now_millis().saturating_sub(KEPT);
        let mut state = self.refresh();
        state.shared.update(text.into());
        let here = &state.local.entries;
        let there = &state.shared.entries;
        let is_own = |entry: &&JournalEntry| entry.run == self.run;
        let is_small = text.len().max(state.local.bytes.len()) <= UNFOLDED;
        let (missing, merged) = if is_small && state.shared.ends_line() {
            let new = format_lines(here.difference(there).filter(is_own));
            (
                format_lines(there.difference(here).filter(is_own)),
                format!("{text}{new}"),
            )
        } else {
            let own = fold_runs(there.union(here).filter(is_own));
            let others = fold_runs(there.iter().filter(|entry| !is_own(entry) && entry.at > oldest));
            let others = format_lines(&others);
            let lines = format_lines(&own);
            (
                format_lines(own.difference(here)),
                if others.len() + lines.len() > ROOM {
                    lines
                } else {
                    others + &lines
                },
            )
        };
        drop(state);
        if !missing.is_empty() {
            self.append(&missing)?;
        }
        Ok(merged)
    }

    /// Identifies this directory on this computer. A lock file keeps two runs in it apart, so a killed run resumes at
    /// once.
    pub(crate) fn holder_identity(&self) -> &str {
        &self.holder
    }
}

fn shared_text(map: &Value) -> &str {
    map["data"][JOURNAL].as_str().unwrap_or_default()
}

fn record_text(map: &Value) -> &str {
    map["data"][RECORD].as_str().unwrap_or_default()
}

/// The ConfigMap that was read, with one key replaced.
fn config_map_with(read: &Value, key: &str, text: &str) -> Value {
    let mut map = json!({"apiVersion": "v1", "kind": "ConfigMap", "data": read["data"]});
    map["data"][key] = text.into();
    map
}

fn format_lines<'e>(entries: impl IntoIterator<Item = &'e JournalEntry>) -> String {
    entries
        .into_iter()
        .map(|entry| json!(entry).to_string() + "\n")
        .collect()
}

fn fold_runs<'e>(entries: impl IntoIterator<Item = &'e JournalEntry>) -> BTreeSet<JournalEntry> {
    let mut runs = BTreeMap::<_, Vec<_>>::new();
    for entry in entries {
        runs.entry(&entry.run).or_default().push(entry);
    }
    runs.values().flat_map(|run| fold_repeats(run)).collect()
}
