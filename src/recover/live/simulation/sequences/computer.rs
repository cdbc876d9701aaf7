//! One process of hagen, whose commands go to the simulated system.

use std::collections::BTreeMap;
use std::io;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde_json::{Value, json};

use super::super::scheduler::Killed;
use super::plans::{Operation, SimulatedPlan};
use super::scripts::{Printed, RestoreConsent, ScriptCall};
use super::system::{Protection, SimulatedSystem};
use crate::env::clock::format_timestamp;
use crate::env::process::{ProcessExit, ProcessOutput};
use crate::recover::live::host::Host;

pub(super) struct SequenceState {
    pub system: SimulatedSystem,
    pub files: BTreeMap<PathBuf, String>,
    /// By the id of the recovery, because plans with the same id share their approvals.
    pub consents: BTreeMap<String, RestoreConsent>,
}

#[derive(Clone)]
pub(super) struct SharedSequence(pub Arc<Mutex<SequenceState>>);

impl SharedSequence {
    pub(super) fn lock(&self) -> MutexGuard<'_, SequenceState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(super) struct SequenceProcess {
    pub shared: SharedSequence,
    pub plan: Arc<SimulatedPlan>,
    pub is_stored: bool,
    /// The process is killed after so many changes to the database, the client or the epoch.
    pub lifetime: AtomicU64,
}

impl SequenceProcess {
    fn count_change(&self) {
        if self.lifetime.fetch_sub(1, Ordering::SeqCst) == 0 {
            resume_unwind(Box::new(Killed));
        }
    }

    fn run_script(&self, words: &[&str]) -> Printed {
        let call = || {
            let state = &mut *self.shared.lock();
            let mut script = ScriptCall {
                system: &mut state.system,
                plan: &self.plan,
                is_stored: self.is_stored,
                consent: state.consents.get(&self.plan.saved.run_id()).copied(),
            };
            script.run(words)
        };
        let printed = call()?;
        if matches!(words[0], "facts" | "clients" | "strays" | "reach") {
            return Ok(printed);
        }

        self.count_change();
        if words[0] == "replace" { call() } else { Ok(printed) }
    }

    /// `hagen recover apply`. A selector stands for the namespace, or for objects that do not concern the data.
    fn apply_stage(&self, flags: &[&str]) -> Printed {
        let has = |wanted: &str| flags.iter().any(|flag| flag.starts_with(wanted));
        let stage = self.plan.after;
        {
            let system = &mut self.shared.lock().system;
            if has("--missing") || has("--dry-run") || has("--skip-kind=Cluster") {
                return Ok(String::new());
            }
            let epoch = if has("--selector") {
                system.namespace_epoch
            } else {
                system.object_epoch
            };
            if has("--check") {
                return if epoch == stage.epoch {
                    Ok(String::new())
                } else {
                    Err("differs")
                };
            }
            if stage.epoch < epoch {
                return Err("this was rendered before the last recovery");
            }

            system.namespace_epoch = system.namespace_epoch.max(stage.epoch);
            if !has("--selector") {
                system.object_epoch = stage.epoch;
                if !matches!(self.plan.operation, Operation::Restore(_)) {
                    system.client_uses_source = stage.has_source;
                }
            }
            system.check_promises();
        }
        self.count_change();
        Ok(String::new())
    }

    fn run_kubectl(&self, words: &[&str], input: &str) -> String {
        let system = &mut self.shared.lock().system;
        let is_protected = system.protection == Protection::Current;
        let journal = if is_protected {
            "configmap".to_owned()
        } else {
            self.plan.saved.run_id()
        };
        let print = |object: Option<&Value>| object.map(Value::to_string).unwrap_or_default();
        match words {
            ["get", "namespace", "kube-system", ..] => "uid".to_owned(),
            ["get", "namespace", ..] => system.namespace_epoch.to_string(),
            ["get", "nodes", ..] => "node east-a".to_owned(),
            ["get", "lease", ..] => print(system.objects.get("lease")),
            ["get", "configmap", "hagen-recover", ..] => print(system.objects.get(&journal)),
            ["get", "clusters.postgresql.cnpg.io/postgres-main", ..] if is_protected => {
                print(describe_cluster(system).as_ref())
            }
            ["get", "clusters.postgresql.cnpg.io/postgres-main", ..] => {
                json!({"metadata": {"uid": "any", "creationTimestamp": "1970-01-01T00:00:00Z"}}).to_string()
            }
            ["get", ..] => r#"{"items": []}"#.to_owned(),
            ["create" | "replace", "--filename=-", ..] => {
                let mut object: Value = serde_json::from_str(input).unwrap();
                object["metadata"]["resourceVersion"] = "1".into();
                let name = if object["kind"] == "Lease" {
                    "lease".to_owned()
                } else {
                    journal
                };
                system.objects.insert(name, object);
                String::new()
            }
            ["delete", record, ..] => {
                system.records.remove(*record);
                String::new()
            }
            _ => panic!("the system does not know kubectl {words:?}"),
        }
    }
}

fn describe_cluster(system: &SimulatedSystem) -> Option<Value> {
    let cluster = system.cluster.as_ref()?;
    let created = format!("{}Z", format_timestamp(cluster.created * 1000));
    let source = cluster.restored_by.as_ref().map(|id| format!("restore_{id}"));
    Some(json!({
        "metadata": {"uid": cluster.uid.to_string(), "creationTimestamp": created},
        "spec": {"bootstrap": {"recovery": {"source": source}}}
    }))
}

impl Host for SequenceProcess {
    fn run_program(&self, words: &[String], _: &Path, input: &str, _: u64) -> ProcessOutput {
        self.sleep(Duration::from_secs(1));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let printed = match words.as_slice() {
            ["bash", _, step @ ..] => self.run_script(step),
            ["hagen", "recover", "apply", flags @ ..] => self.apply_stage(flags),
            ["kubectl", "--context", _, "--namespace", _, rest @ ..] => Ok(self.run_kubectl(rest, input)),
            _ => panic!("the system does not know {words:?}"),
        };
        // `hagen recover apply --check` lists what differs on its standard output.
        let text = printed.clone().unwrap_or_else(str::to_owned);
        ProcessOutput {
            exit: ProcessExit::Status(printed.is_err().into()),
            stderr: printed.err().unwrap_or_default().to_owned(),
            stdout: text,
        }
    }

    fn now_millis(&self) -> u64 {
        self.shared.lock().system.now * 1000
    }

    fn monotonic_time(&self) -> Duration {
        Duration::from_millis(self.now_millis())
    }

    fn sleep(&self, time: Duration) {
        self.shared.lock().system.advance(time.as_secs());
    }

    fn read_file(&self, path: &Path) -> io::Result<Vec<u8>> {
        let text = self.shared.lock().files.get(path).cloned();
        text.map(String::into_bytes)
            .ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn write_file(&self, path: &Path, text: &str) -> io::Result<()> {
        self.shared.lock().files.insert(path.into(), text.to_owned());
        Ok(())
    }

    fn append_file(&self, path: &Path, text: &str) -> io::Result<()> {
        self.shared.lock().files.entry(path.into()).or_default().push_str(text);
        Ok(())
    }

    fn replace_file(&self, path: &Path, _: &[u8], text: &str) -> io::Result<()> {
        self.write_file(path, text)
    }

    fn run_parallel(&self, count: usize, task: &(dyn Fn(usize) + Sync)) {
        (0..count).for_each(task);
    }

    /// One person works at a time, so nothing needs the heartbeat.
    fn run_with_watchers(&self, _: Duration, _: &[&(dyn Fn() + Sync)], main: &mut dyn FnMut()) {
        main();
    }
}
