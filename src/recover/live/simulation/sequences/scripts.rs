//! Models of the scripts of a restore, a migration and a rollback. A step that they do not know fails the test.

use std::collections::BTreeMap;

use super::plans::{Operation, SimulatedPlan};
use super::system::{Protection, Rows, SimulatedSystem, UNAPPROVED_DELETION};

pub(super) type Printed = Result<String, &'static str>;

/// What the on-call engineer saw when approving a restore.
#[derive(Clone, Copy)]
pub(super) struct RestoreConsent {
    /// The UID of the Cluster that ran. The approval covers none of the writes to a later Cluster.
    pub uid: Option<u32>,
}

pub(super) struct ScriptCall<'a> {
    pub system: &'a mut SimulatedSystem,
    pub plan: &'a SimulatedPlan,
    pub is_stored: bool,
    pub consent: Option<RestoreConsent>,
}

const fn need(holds: bool, refusal: &'static str) -> Result<(), &'static str> {
    if holds { Ok(()) } else { Err(refusal) }
}

impl ScriptCall<'_> {
    /// A migration and its rollback share their record with all other plans of the Cluster.
    fn record_name(&self) -> String {
        match self.plan.operation {
            Operation::Restore(_) => format!("configmap/postgres-main.restore-{}", self.plan.saved.short_id()),
            Operation::Migrate | Operation::Rollback => "configmap/postgres-main.migrate".to_owned(),
        }
    }

    fn facts(&mut self) -> &mut BTreeMap<String, String> {
        let name = self.record_name();
        self.system.records.entry(name).or_default()
    }

    fn has(&mut self, name: &str) -> bool {
        self.facts().contains_key(name)
    }

    fn record(&mut self, names: &[&str]) {
        self.facts()
            .extend(names.iter().map(|name| ((*name).to_owned(), "1".to_owned())));
    }

    pub(super) fn run(&mut self, words: &[&str]) -> Printed {
        match words {
            ["facts"] => {
                return Ok(self
                    .facts()
                    .iter()
                    .map(|(name, value)| format!("{name}={value}\n"))
                    .collect());
            }
            ["facts", name] => return Ok(self.facts().get(*name).cloned().unwrap_or_default()),
            ["clients" | "strays" | "reach"] => return Ok(String::new()),
            _ => self.system.note(&format!("{}: {}", self.plan.directory, words[0])),
        }
        let result = match self.plan.operation {
            Operation::Restore(target) => self.restore(words[0], target),
            Operation::Migrate => self.migrate(words[0]),
            Operation::Rollback => self.roll_back(words[0]),
        };
        self.system.check_promises();
        result.map(|()| String::new())
    }

    fn close_database(&mut self) {
        self.system.is_client_running = false;
        if let Some(cluster) = &mut self.system.cluster {
            cluster.is_closed_by_restore = true;
        }
    }

    fn open_database(&mut self) {
        if let Some(cluster) = &mut self.system.cluster {
            cluster.is_closed_by_restore = false;
        }
    }

    fn restore(&mut self, step: &str, target: Option<u64>) -> Result<(), &'static str> {
        match step {
            "look" if self.has("replacing") => {}
            "look" => self.look(target)?,
            "flush" => {
                self.system.archive_wal();
                self.record(&["flushed"]);
            }
            "copy" => self.record(&["copied"]),
            "stop" => {
                need(self.has("system"), "no copy has proved the target")?;
                self.close_database();
                self.record(&["stopped"]);
            }
            "seal" => {
                need(self.system.cluster.is_some(), "no member takes writes")?;
                self.close_database();
                self.system.archive_wal();
                self.record(&["undo"]);
            }
            "keep" => {
                need(self.has("stopped"), "run the step stop first")?;
                self.record(&["kept"]);
            }
            "replace" => self.replace(target)?,
            "start-pool" | "start-callers" | "settle" if !self.has("replaced") => return Err("run replace first"),
            "start-pool" => {
                self.open_database();
                self.record(&["pooled"]);
            }
            "start-callers" => {
                self.system.is_client_running = true;
                self.record(&["opened"]);
            }
            "settle" => self.record(&["settled"]),
            "end" | "cancel" => {
                need(!self.has("replacing"), "the database is being replaced")?;
                self.facts().clear();
                if step == "cancel" {
                    self.open_database();
                    self.system.is_client_running = true;
                }
            }
            _ => panic!("the restore has no step {step}"),
        }
        Ok(())
    }

    fn look(&mut self, target: Option<u64>) -> Result<(), &'static str> {
        let generation = self.plan.before.generation;
        let cluster = self.system.cluster.as_ref();
        need(
            cluster.is_none_or(|cluster| cluster.generation == generation),
            "the Cluster archives elsewhere",
        )?;
        need(
            !self.system.archives.contains_key(&(generation + 1)),
            "the next archive has newer data",
        )?;
        need(
            self.restored_rows(target).is_some(),
            "the database was empty at that time",
        )?;

        let uid = self.system.cluster.as_ref().map(|cluster| cluster.uid);
        self.facts().clear();
        self.record(&["system", "source"]);
        if uid.is_some() {
            self.record(&["own"]);
        }
        if self.system.protection == Protection::Current && !self.is_stored {
            self.facts().insert(
                "server".to_owned(),
                uid.map_or_else(|| "none".to_owned(), |uid| uid.to_string()),
            );
        }
        Ok(())
    }

    fn restored_rows(&self, target: Option<u64>) -> Option<Rows> {
        let mut generations = self
            .system
            .archives
            .range(..=self.plan.before.generation)
            .map(|(_, archive)| archive);
        let archive = generations.rfind(|archive| target.is_none_or(|target| archive.began < target))?;
        Some(
            archive
                .rows
                .as_ref()?
                .range(..=target.unwrap_or(u64::MAX))
                .copied()
                .collect(),
        )
    }

    /// The first call deletes the Cluster, and the second restores it, so that a run can end between the two.
    fn replace(&mut self, target: Option<u64>) -> Result<(), &'static str> {
        need(self.has("kept"), "run the step keep first")?;
        let id = self.plan.saved.short_id();
        let running = self
            .system
            .cluster
            .as_ref()
            .map(|cluster| (cluster.uid, cluster.restored_by.clone()));
        match running {
            Some((_, restored_by)) if restored_by.as_ref() == Some(&id) && self.has("replacing") => {}
            Some((uid, _)) => {
                let is_approved = self.consent.is_some_and(|consent| consent.uid == Some(uid));
                if is_approved || !self.has("replacing") {
                    self.close_database();
                    self.system.archive_wal();
                }
                self.system.require(is_approved, UNAPPROVED_DELETION);
                if is_approved {
                    self.discard_rows_after(target);
                }
                self.record(&["replacing"]);
                self.system.cluster = None;
                return Ok(());
            }
            None => {
                self.record(&["replacing"]);
                let latest_uid = self.system.created_clusters;
                let is_approved = self
                    .consent
                    .is_some_and(|consent| consent.uid.is_none_or(|uid| uid == latest_uid));
                let rows = self.restored_rows(target);
                let is_created = self.system.create_cluster(self.plan.after.generation, rows, Some(id));
                need(is_created, "the next archive is in use")?;
                if is_approved {
                    self.discard_rows_after(target);
                }
            }
        }
        self.record(&["replaced"]);
        Ok(())
    }

    /// The approval of a time names every later write. That of `latest` names none.
    fn discard_rows_after(&mut self, target: Option<u64>) {
        if let Some(target) = target {
            let restored = self.restored_rows(Some(target)).unwrap_or_default();
            // The undo of an earlier restore also discards the rows that this restore has not brought back.
            self.system.owed.retain(|row| *row <= target && restored.contains(row));
        }
    }

    fn migrate(&mut self, step: &str) -> Result<(), &'static str> {
        let is_past_cutover = self.has("switching");
        match step {
            "target" if self.has("stopping") => {
                need(
                    !self.has("settled") && !self.has("rollbackStopped"),
                    "the cluster is not empty",
                )?;
            }
            "target" => {
                let is_empty = self
                    .system
                    .cluster
                    .as_ref()
                    .is_some_and(|cluster| cluster.rows.is_none());
                need(is_empty && self.system.client_uses_source, "the cluster is not empty")?;
                self.facts().clear();
            }
            "inspect" | "rehearse" => self.record(&["rehearsed", "copySeconds", "verifySeconds"]),
            "stop" | "freeze" | "copy" | "verify" if is_past_cutover => {}
            "stop" => {
                need(self.has("rehearsed"), "run the step rehearse first")?;
                self.system.is_client_running = false;
                self.record(&["stopping", "stopped"]);
            }
            "freeze" => {
                need(self.has("stopped"), "run the step stop first")?;
                self.system.is_source_writable = false;
                self.record(&["frozen"]);
            }
            "copy" | "verify" => {
                need(self.has("frozen"), "run the step freeze first")?;
                self.record(&["copied", "verified"]);
            }
            "switch" if self.has("switched") => {}
            "switch" => {
                need(self.has("verified"), "run the step verify first")?;
                let cluster = self.system.cluster.as_mut().ok_or("the Cluster does not exist")?;
                cluster.rows = Some(self.system.source_rows.clone());
                self.record(&["switching", "switched"]);
            }
            "start-callers" | "settle" if !self.has("switched") => return Err("run the step switch first"),
            "start-callers" => {
                self.system.is_client_running = true;
                self.record(&["opened"]);
            }
            "settle" => {
                self.system.archive_wal();
                self.record(&["settled"]);
            }
            "cancel" => {
                need(!is_past_cutover, "the cutover has begun")?;
                if self.has("stopping") {
                    self.system.is_source_writable = true;
                    self.system.is_client_running = true;
                }
                self.facts().clear();
            }
            _ => panic!("the migration has no step {step}"),
        }
        Ok(())
    }

    fn roll_back(&mut self, step: &str) -> Result<(), &'static str> {
        let has_opened = self.has("rollbackOpened");
        need(
            self.has("switched") || has_opened,
            "no migration has reached its cutover",
        )?;
        let cluster = self.system.cluster.as_mut().ok_or("the Cluster does not exist")?;
        match step {
            "look" | "stop" | "close" if has_opened => {}
            "look" => self.record(&["rollbackLooked"]),
            "stop" => {
                self.system.is_client_running = false;
                self.record(&["rollbackStopped"]);
            }
            "close" => {
                cluster.is_closed_by_rollback = true;
                self.record(&["rollbackClosed"]);
            }
            "open-source" => {
                cluster.is_closed_by_rollback = true;
                // The approval names every write since the cutover.
                self.system.owed.retain(|row| self.system.source_rows.contains(row));
                self.system.is_source_writable = true;
                self.record(&["rollbackOpened"]);
            }
            "start-callers" => {
                self.system.is_client_running = true;
                self.record(&["rollbackStarted"]);
            }
            "keep" => {
                cluster.rows = None;
                cluster.is_closed_by_rollback = false;
                self.facts().retain(|name, _| name.starts_with("rollback"));
                self.record(&["rolledBack"]);
            }
            "cancel" => {
                need(!has_opened, "the source is writable already")?;
                cluster.is_closed_by_rollback = false;
                self.system.is_client_running = true;
                self.facts().retain(|name, _| !name.starts_with("rollback"));
            }
            _ => panic!("the rollback has no step {step}"),
        }
        Ok(())
    }
}
