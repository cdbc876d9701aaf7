//! Reads and writes many objects with few runs of kubectl, because each run may have to log in.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::anyhow;
use serde_json::{Value, json};

use super::change::{LAST_APPLIED, NamedObjects, object_name, without_epoch};
use super::owners::{INTERIM_MANAGER, find_applier};
use crate::env::Os;
use crate::kubernetes::tree::array_or_empty;
use crate::procedure::call::{CommandCall, PATCH_FROM_INPUT};
use crate::recover::live::executor::CommandExecutor;
use crate::recover::live::judge::failure_reason;
use crate::recover::stages::patch::merge_patch;

/// The objects of one run. kubectl sends its requests one after another.
const BATCH: usize = 40;
/// The runs at the same time.
const PARALLEL: usize = 6;
const SECONDS: u64 = 120;
/// Otherwise each run downloads the whole OpenAPI schema, which times out on a busy API server.
const NO_SCHEMA: &str = "--validate=false";

/// A namespace in a cluster.
pub(crate) struct ApplyTarget<'a> {
    pub context: &'a str,
    pub namespace: &'a str,
    /// The field manager that applies the tree, where the objects do not tell.
    pub manager: &'a str,
}

impl ApplyTarget<'_> {
    fn kubectl(&self, words: &[&str]) -> CommandCall {
        CommandCall::new(&["kubectl", "--context", self.context, "--namespace", self.namespace])
            .with_args(words)
            .with_args(&["--output=json", "--show-managed-fields"])
            .with_timeout(SECONDS)
    }

    fn batches(&self, words: &[&str], objects: &[&Value]) -> Vec<CommandCall> {
        let call = self.kubectl(words).with_args(&["--filename", "-"]);
        let list = |batch: &[&Value]| json!({"apiVersion": "v1", "kind": "List", "items": batch}).to_string();
        objects
            .chunks(BATCH)
            .map(|batch| call.clone().with_stdin(list(batch)))
            .collect()
    }

    /// Those of these objects that exist.
    pub(super) fn read(&self, objects: &[&Value]) -> anyhow::Result<NamedObjects> {
        let (found, failure) = run_all(&self.batches(&["get", "--ignore-not-found"], objects));
        failure.map_or(Ok(found), Err)
    }

    /// The commands that turn the live objects into these. They fail for an object that has changed since it was read.
    pub(super) fn write_commands(&self, wanted: &[Value], live: &NamedObjects) -> Vec<CommandCall> {
        let mut created = Vec::new();
        let mut replaced = Vec::new();
        let mut patched: BTreeMap<(&str, String), Vec<String>> = BTreeMap::new();
        for object in wanted {
            let name = object_name(object);
            match live.get(&name) {
                None => created.push(object),
                // `kubectl replace` would write the whole live object into that annotation.
                Some(before) if is_client_side(before) => {
                    let mut patch = merge_patch(before, object);
                    // A new epoch alone overwrites nothing else, so all such objects share one patch.
                    if without_epoch(before) != without_epoch(object) {
                        patch["metadata"]["resourceVersion"] = before["metadata"]["resourceVersion"].clone();
                    }
                    let applier = find_applier(before, self.manager).filter(|entry| entry["operation"] == "Update");
                    let manager = applier
                        .and_then(|entry| entry["manager"].as_str())
                        .unwrap_or(INTERIM_MANAGER);
                    patched.entry((manager, patch.to_string())).or_default().push(name);
                }
                Some(_) => replaced.push(object),
            }
        }
        let mut calls = self.create_commands(&created, live);
        calls.extend(self.batches(
            &["replace", NO_SCHEMA, &format!("--field-manager={INTERIM_MANAGER}")],
            &replaced,
        ));
        for ((manager, patch), names) in patched {
            let call = self.kubectl(&["patch", "--type=merge", &format!("--field-manager={manager}")]);
            let call = call.with_args(&[PATCH_FROM_INPUT]).with_stdin(patch);
            calls.extend(names.chunks(BATCH).map(|names| call.clone().with_args(names)));
        }
        calls
    }

    /// New objects are applied in the way that most of the others were.
    fn create_commands(&self, objects: &[&Value], live: &NamedObjects) -> Vec<CommandCall> {
        let mut ways: BTreeMap<(&str, bool), usize> = BTreeMap::new();
        for (object, entry) in live
            .values()
            .filter_map(|it| Some((it, find_applier(it, self.manager)?)))
        {
            let is_server_side = entry["operation"] == "Apply" || !is_client_side(object);
            *ways
                .entry((entry["manager"].as_str().unwrap_or(self.manager), is_server_side))
                .or_default() += 1;
        }
        let (manager, is_server_side) = ways
            .into_iter()
            .max_by_key(|(_, count)| *count)
            .map_or((self.manager, true), |(way, _)| way);
        let side = format!("--server-side={is_server_side}");
        let manager = format!("--field-manager={manager}");
        self.batches(&["apply", NO_SCHEMA, &side, &manager], objects)
    }
}

fn is_client_side(object: &Value) -> bool {
    object["metadata"]["annotations"][LAST_APPLIED].is_string()
}

/// Runs every command, and returns the objects that they print and the first failure.
pub(super) fn run_all(calls: &[CommandCall]) -> (NamedObjects, Option<anyhow::Error>) {
    let executor = CommandExecutor {
        directory: ".".into(),
        home: ".".into(),
        host: Arc::new(Os),
    };
    let run = |call: &CommandCall| executor.run(call);
    let outputs: Vec<_> = calls
        .chunks(PARALLEL)
        .flat_map(|calls| executor.parallel_map(calls, run))
        .collect();
    let mut objects = NamedObjects::new();
    let mut failure = None;
    for mut ran in outputs {
        // Live objects may hold secrets, so they never become a message.
        let text = std::mem::take(&mut ran.stdout);
        if !ran.is_ok() {
            failure.get_or_insert(anyhow!(failure_reason(&ran)));
        }
        for answer in serde_json::Deserializer::from_str(&text).into_iter::<Value>() {
            let Ok(answer) = answer else {
                failure.get_or_insert(anyhow!("kubectl did not print JSON"));
                break;
            };
            let listed = answer
                .get("items")
                .map_or(std::slice::from_ref(&answer), array_or_empty);
            objects.extend(listed.iter().map(|object| (object_name(object), object.clone())));
        }
    }
    (objects, failure)
}
