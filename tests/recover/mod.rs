//! `hagen recover`: the plans of all blueprints, and runs against a scripted world. The consumer `recover` uses real
//! systems.

#[cfg(unix)]
mod abort;
mod choose;
mod cnpg;
#[cfg(unix)]
mod commit;
#[cfg(unix)]
mod decision;
#[cfg(unix)]
mod dns;
mod failover_order;
mod fence;
#[cfg(unix)]
mod holds;
#[cfg(unix)]
mod journal;
#[cfg(unix)]
mod migrate_plan;
#[cfg(target_os = "linux")]
mod migrate_script;
#[cfg(unix)]
mod no_return;
mod outline;
#[cfg(unix)]
mod overtaken;
mod plans;
#[cfg(unix)]
mod providers;
#[cfg(unix)]
mod ready;
mod restore;
mod restore_script;
#[cfg(unix)]
mod runs;
#[cfg(unix)]
mod stale;
mod stopped;
mod taken_over;
mod volumes;

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::process::{Output, Stdio};
use std::sync::Mutex;

use serde_json::Value;

use crate::support::{RunResult, Shell};

/// A directory with a blueprint of two regions.
fn two_regions() -> Shell {
    Shell::with_blueprint(include_str!("../conformance/blueprints/own/recover.yaml"))
}

/// The same system under CloudNativePG and without backups. Its plans take a third less time.
fn two_small_regions() -> Shell {
    const POSTGRES: &str = "
postgres:
  main:
    manager: cloudnative-pg
    storage: {size: 1Gi}
    tls: {secret: postgres-main-tls}
    crossRegion: {to: [west], endpoints: {east: main.east.example.com, west: main.west.example.com}}
";
    let blueprint = two_regions().read("b.yaml");
    let (rest, _) = blueprint.split_once("\npostgres:\n").unwrap();
    Shell::with_blueprint(&format!("{rest}{POSTGRES}"))
}

/// The content of each file of a directory, by path.
type Contents = BTreeMap<String, Vec<u8>>;

/// What a command has printed, and the files that it has added.
#[derive(Clone)]
struct Recording {
    output: Output,
    added: Vec<(String, Vec<u8>, Permissions)>,
}

fn read_contents(shell: &Shell) -> Contents {
    let read = |file: String| (file.clone(), fs::read(shell.path().join(file)).unwrap());
    shell.files("").into_iter().map(read).collect()
}

/// Runs a command that only adds files, such as a first plan. If a test has run it on the same files already, this
/// copies the result.
fn run_once(shell: &Shell, line: &str) -> RunResult {
    static RECORDINGS: Mutex<BTreeMap<(String, Contents), Recording>> = Mutex::new(BTreeMap::new());
    let before = read_contents(shell);
    let key = (line.to_owned(), before.clone());

    let known = RECORDINGS.lock().unwrap().get(&key).cloned();
    if let Some(recording) = known {
        for (file, content, permissions) in recording.added {
            let path = shell.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, content).unwrap();
            fs::set_permissions(&path, permissions).unwrap();
        }
        return RunResult::new(line, recording.output);
    }

    let output = shell.command(line).stdin(Stdio::null()).output().unwrap();
    let mut after = read_contents(shell);
    for (file, content) in before {
        assert!(after.remove(&file) == Some(content), "`{line}` has changed {file}");
    }
    let mut added = Vec::new();
    for (file, content) in after {
        let permissions = shell.path().join(&file).metadata().unwrap().permissions();
        added.push((file, content, permissions));
    }
    let result = RunResult::new(line, output.clone());
    RECORDINGS.lock().unwrap().insert(key, Recording { output, added });
    result
}

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap()
}
