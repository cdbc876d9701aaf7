//! What `install.sh` knows of each machine: the calls of its functions, step by step.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::machine::{KEY_GROUP, Machine, Placed, step_id};
use crate::render::setup::{Action, Directory, Source, Stage};

/// A call of a shell function: its name and arguments.
pub type Call = Vec<String>;

pub fn call<T: Into<String>>(function: &str, arguments: impl IntoIterator<Item = T>) -> Call {
    [function.to_owned()].into_iter().chain(arguments.into_iter().map(Into::into)).collect()
}

#[derive(Serialize)]
pub struct Install<'a> {
    system: &'a str,
    postgres: bool,
    redis: bool,
    machines: Vec<Steps<'a>>,
}

#[derive(Serialize)]
struct Steps<'a> {
    name: &'a str,
    address: &'a str,
    steps: Vec<Step>,
}

#[derive(Serialize)]
struct Step {
    id: String,
    calls: Vec<Call>,
}

pub fn install<'a>(system: &'a str, machines: &'a [Machine<'a>]) -> Install<'a> {
    let steps = |machine: &'a Machine<'a>| {
        let step = |id: &str, calls| Step { id: id.to_owned(), calls };
        let mut steps =
            vec![step("prepare", prepare(machine)), step("files", files(machine)), step("check", check(machine))];
        steps.extend(starts(machine));
        Steps { name: &machine.name, address: machine.address, steps }
    };
    let has = |section| machines.iter().flat_map(|it| &it.hosts).any(|(store, _)| store.section == section);
    Install { system, postgres: has("postgres"), redis: has("redis"), machines: machines.iter().map(steps).collect() }
}

fn prepare(machine: &Machine<'_>) -> Vec<Call> {
    let packages: Vec<_> = machine.hosts.iter().flat_map(|(_, host)| &host.packages).collect();
    let own_units: BTreeSet<&str> = packages.iter().filter_map(|package| package.own_unit).collect();
    let names: BTreeSet<&String> = packages.iter().flat_map(|package| &package.names).collect();
    let source = if packages.iter().any(|it| it.source == Source::Postgresql) { "postgresql" } else { "distribution" };
    let mut calls: Vec<Call> =
        machine.hosts.iter().flat_map(|(_, host)| &host.guards).map(|it| act(machine, it)).collect();
    calls.push(call("mask", own_units));
    calls.push(call("packages", [source].into_iter().chain(names.iter().map(|it| it.as_str()))));
    let accounts: BTreeSet<&str> = machine.hosts.iter().map(|(store, _)| store.account).collect();
    let shared_keys = machine.keys.iter().filter(|key| key.readers.len() > 1);
    let readers: BTreeSet<&str> = shared_keys.flat_map(|key| &key.readers).map(String::as_str).collect();
    let key_owners = machine.keys.iter().flat_map(|key| &key.readers).map(String::as_str);
    let accounts: BTreeSet<&str> = accounts.into_iter().chain(key_owners).collect();
    calls.extend(accounts.into_iter().map(|account| call("account", [account])));
    if !readers.is_empty() {
        calls.push(call("group", [KEY_GROUP].into_iter().chain(readers)));
    }
    let of_key =
        |path: &String| Directory { path: path.clone(), owner: "root".to_owned(), mode: "0755", enforced: false };
    let directories = machine.hosts.iter().flat_map(|(_, host)| host.directories.iter().cloned());
    // The first claim on a path wins. Parents come first, or a child would create them for root.
    let mut first = BTreeMap::new();
    for directory in directories.chain(machine.keys.iter().map(|key| of_key(&key.directory))) {
        first.entry(directory.path.trim_end_matches('/').to_owned()).or_insert(directory);
    }
    for (path, Directory { owner, mode, enforced, .. }) in first {
        calls.push(call(if enforced { "own_directory" } else { "directory" }, [path, owner, mode.to_owned()]));
    }
    calls
}

fn files(machine: &Machine<'_>) -> Vec<Call> {
    let rights = |file: &Placed| {
        let install = &file.install;
        [&install.destination, &install.owner, &install.group, &install.mode].map(String::clone)
    };
    let guard = |file: &Placed| Some(call("keeps", [file.install.destination.as_str(), file.keeps?]));
    let mut calls: Vec<Call> = machine.secrets.iter().filter_map(guard).collect();
    calls.extend(machine.secrets.iter().map(|file| call("secret_file", rights(file))));
    let rendered = |file: &Placed| call("rendered_file", [file.source.clone()].into_iter().chain(rights(file)));
    calls.extend(machine.files.iter().map(rendered));
    calls
}

fn check(machine: &Machine<'_>) -> Vec<Call> {
    let mut calls = Vec::new();
    let settings = machine.files.iter().map(|file| &file.install.destination);
    calls.extend(settings.filter(|path| path.starts_with("/etc/sysctl.d/")).map(|path| call("kernel", [path])));
    for (store, host) in &machine.hosts {
        let source = format!("{}/{}/first-boot.sh", store.directory, host.name);
        let Some(script) = machine.files.iter().find(|file| file.source == source) else { continue };
        let serving = host.actions.iter().filter(|action| action.stage != Stage::Upkeep);
        let units: BTreeSet<String> = serving.map(|action| machine.unit(&action.unit.file())).collect();
        calls.push(call("first_boot", [script.install.destination.clone()].into_iter().chain(units)));
    }
    if calls.is_empty() { vec![call::<&str>(":", [])] } else { calls }
}

fn starts(machine: &Machine<'_>) -> Vec<Step> {
    let mut steps = BTreeMap::new();
    let mut stores = Vec::new();
    for (store, host) in &machine.hosts {
        if stores.last() != Some(&&store.directory) {
            stores.push(&store.directory);
        }
        for action in &host.actions {
            let step = Step { id: step_id(store, action.stage), calls: Vec::new() };
            steps.entry((stores.len(), action.stage)).or_insert(step).calls.push(act(machine, action));
        }
    }
    steps.into_values().collect()
}

fn act(machine: &Machine<'_>, action: &Action) -> Call {
    let list = |files: &[String]| files.join(" ").replace("//", "/");
    let common = [machine.unit(&action.unit.file()), list(&action.reloads), list(&action.restarts)];
    call(action.function, common.into_iter().chain(action.arguments.iter().cloned()))
}
