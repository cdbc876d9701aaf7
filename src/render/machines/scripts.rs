//! Template context of `install.sh`: the shell function calls for each machine and step.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::machine::{InventoryMachine, KEY_GROUP, MachineFile, step_id};
use crate::render::setup::{InstallStage, PackageSource, SetupDirectory, UnitAction};

/// A call of a shell function: its name and arguments.
pub(crate) type ScriptCall = Vec<String>;

pub(crate) fn script_call<T: Into<String>>(function: &str, arguments: impl IntoIterator<Item = T>) -> ScriptCall {
    [function.to_owned()]
        .into_iter()
        .chain(arguments.into_iter().map(Into::into))
        .collect()
}

#[derive(Serialize)]
pub(crate) struct InstallScript<'a> {
    system: &'a str,
    postgres: bool,
    redis: bool,
    machines: Vec<MachineSteps<'a>>,
}

#[derive(Serialize)]
struct MachineSteps<'a> {
    name: &'a str,
    address: &'a str,
    steps: Vec<InstallStep>,
}

#[derive(Serialize)]
struct InstallStep {
    id: String,
    calls: Vec<ScriptCall>,
    /// The calls that change a running server's settings. They follow `calls`.
    settings_calls: Vec<ScriptCall>,
}

impl InstallStep {
    fn new(id: impl Into<String>, calls: Vec<ScriptCall>) -> Self {
        Self {
            id: id.into(),
            calls,
            settings_calls: Vec::new(),
        }
    }

    fn add_action(&mut self, machine: &InventoryMachine<'_>, action: &UnitAction) {
        let call = action_call(machine, action);
        if !matches!(action.stage, InstallStage::Settings | InstallStage::Confirmation) {
            return self.calls.push(call);
        }

        self.settings_calls.push(call);
        // An override may leave the settings out, and an empty step is a syntax error.
        if self.calls.is_empty() {
            self.calls.push(script_call::<&str>(":", []));
        }
    }
}

pub(crate) fn install_script<'a>(system: &'a str, machines: &'a [InventoryMachine<'a>]) -> InstallScript<'a> {
    let steps = |machine: &'a InventoryMachine<'a>| {
        let mut steps = vec![
            prepare_step(machine),
            InstallStep::new("files", file_calls(machine)),
            InstallStep::new("check", check_calls(machine)),
        ];
        steps.extend(start_steps(machine));
        MachineSteps {
            name: &machine.name,
            address: machine.address,
            steps,
        }
    };
    let has = |section| {
        machines
            .iter()
            .flat_map(|item| &item.hosts)
            .any(|(store, _)| store.section == section)
    };
    InstallScript {
        system,
        postgres: has("postgres"),
        redis: has("redis"),
        machines: machines.iter().map(steps).collect(),
    }
}

fn prepare_step(machine: &InventoryMachine<'_>) -> InstallStep {
    let mut step = InstallStep::new("prepare", Vec::new());
    for guard in machine.hosts.iter().flat_map(|(_, host)| &host.guards) {
        step.add_action(machine, guard);
    }
    step.calls.extend(prepare_calls(machine));
    step
}

fn prepare_calls(machine: &InventoryMachine<'_>) -> Vec<ScriptCall> {
    let packages: Vec<_> = machine.hosts.iter().flat_map(|(_, host)| &host.packages).collect();
    let own_units: BTreeSet<&str> = packages.iter().filter_map(|package| package.own_unit).collect();
    let names: BTreeSet<&String> = packages.iter().flat_map(|package| &package.names).collect();
    let source = if packages.iter().any(|item| item.source == PackageSource::Postgresql) {
        "postgresql"
    } else {
        "distribution"
    };
    let mut calls = vec![script_call("mask", own_units)];
    calls.push(script_call(
        "packages",
        [source].into_iter().chain(names.iter().map(|item| item.as_str())),
    ));
    let accounts: BTreeSet<&str> = machine.hosts.iter().map(|(store, _)| store.account).collect();
    let shared_keys = machine.keys.iter().filter(|key| key.readers.len() > 1);
    let readers: BTreeSet<&str> = shared_keys.flat_map(|key| &key.readers).map(String::as_str).collect();
    let key_owners = machine.keys.iter().flat_map(|key| &key.readers).map(String::as_str);
    let accounts: BTreeSet<&str> = accounts.into_iter().chain(key_owners).collect();
    calls.extend(accounts.into_iter().map(|account| script_call("account", [account])));
    if !readers.is_empty() {
        calls.push(script_call("group", [KEY_GROUP].into_iter().chain(readers)));
    }
    let of_key = |path: &String| SetupDirectory {
        path: path.clone(),
        owner: "root".to_owned(),
        mode: "0755",
        enforced: false,
    };
    let directories = machine
        .hosts
        .iter()
        .flat_map(|(_, host)| host.directories.iter().cloned());
    // The first claim on a path wins. Parents come first, or a child would create them for root.
    let mut first = BTreeMap::new();
    for directory in directories.chain(machine.keys.iter().map(|key| of_key(&key.directory))) {
        first
            .entry(directory.path.trim_end_matches('/').to_owned())
            .or_insert(directory);
    }
    for (
        path,
        SetupDirectory {
            owner, mode, enforced, ..
        },
    ) in first
    {
        calls.push(script_call(
            if enforced { "own_directory" } else { "directory" },
            [path, owner, mode.to_owned()],
        ));
    }
    calls
}

fn file_calls(machine: &InventoryMachine<'_>) -> Vec<ScriptCall> {
    let rights = |file: &MachineFile| {
        let install = &file.install;
        [&install.destination, &install.owner, &install.group, &install.mode].map(String::clone)
    };
    let guard = |file: &MachineFile| Some(script_call("keeps", [file.install.destination.as_str(), file.keeps?]));
    let mut calls: Vec<ScriptCall> = machine.secrets.iter().filter_map(guard).collect();
    calls.extend(
        machine
            .secrets
            .iter()
            .map(|file| script_call("secret_file", rights(file))),
    );
    let rendered =
        |file: &MachineFile| script_call("rendered_file", [file.source.clone()].into_iter().chain(rights(file)));
    calls.extend(machine.files.iter().map(rendered));
    calls
}

fn check_calls(machine: &InventoryMachine<'_>) -> Vec<ScriptCall> {
    let mut calls = Vec::new();
    let settings = machine.files.iter().map(|file| &file.install.destination);
    calls.extend(
        settings
            .filter(|path| path.starts_with("/etc/sysctl.d/"))
            .map(|path| script_call("kernel", [path])),
    );
    for (store, host) in &machine.hosts {
        let source = format!("{}/{}/first-boot.sh", store.directory, host.name);
        let Some(script) = machine.files.iter().find(|file| file.source == source) else {
            continue;
        };
        let serving = host
            .actions
            .iter()
            .filter(|action| action.stage != InstallStage::Upkeep);
        let units: BTreeSet<String> = serving.map(|action| machine.unit_name(&action.unit.file())).collect();
        calls.push(script_call(
            "first_boot",
            [script.install.destination.clone()].into_iter().chain(units),
        ));
    }
    if calls.is_empty() {
        vec![script_call::<&str>(":", [])]
    } else {
        calls
    }
}

fn start_steps(machine: &InventoryMachine<'_>) -> Vec<InstallStep> {
    let mut steps = BTreeMap::new();
    let mut stores = Vec::new();
    for (store, host) in &machine.hosts {
        if stores.last() != Some(&&store.directory) {
            stores.push(&store.directory);
        }
        for action in &host.actions {
            let step = InstallStep::new(step_id(store, action.stage), Vec::new());
            steps
                .entry((stores.len(), action.stage))
                .or_insert(step)
                .add_action(machine, action);
        }
    }
    steps.into_values().collect()
}

fn action_call(machine: &InventoryMachine<'_>, action: &UnitAction) -> ScriptCall {
    let list = |files: &[String]| files.join(" ").replace("//", "/");
    let common = [
        machine.unit_name(&action.unit.file()),
        list(&action.reloads),
        list(&action.restarts),
    ];
    script_call(
        action.function,
        common.into_iter().chain(action.arguments.iter().cloned()),
    )
}
