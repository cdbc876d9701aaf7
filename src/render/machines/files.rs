//! Assigns each file its path on a machine, its owner and mode, and the units that read it.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::machine::{InventoryMachine, KEY_GROUP, MachineFile};
use crate::render::artifact::Install;
use crate::render::setup::{Content, StoreSetup, UnitAction, certificate_files, join_path};
use crate::render::{ArtifactKind, Job};

const UNITS: &str = "/etc/systemd/system";
/// Patterns that `grep -E` and Python read alike: a line, and a hashed or plain password in Redis' list of users.
const LINE: &str = ".+";
const ACL_PASSWORD: &str = "#[0-9a-f]{64}|>[!-~]+";

/// The rendered files of the stores: name and kind, by directory.
struct StoreFileIndex<'a>(BTreeMap<&'a str, Vec<(&'a str, ArtifactKind)>>);

impl<'a> StoreFileIndex<'a> {
    fn new(stores: &[StoreSetup<'_>], rendered: &'a [Job]) -> Self {
        let mut tree = BTreeMap::<_, Vec<_>>::new();
        for job in rendered
            .iter()
            .filter(|job| stores.iter().any(|store| store.family == job.family))
        {
            if let Some((directory, name)) = job.path.rsplit_once('/') {
                tree.entry(directory).or_default().push((name, job.kind));
            }
        }
        tree.values_mut().for_each(|files| files.sort_unstable());
        Self(tree)
    }

    fn files_in(&self, directory: &str) -> impl Iterator<Item = (String, &'a str, ArtifactKind)> {
        self.0
            .get(directory)
            .into_iter()
            .flatten()
            .map(move |(name, kind)| (format!("{directory}/{name}"), *name, *kind))
    }
}

/// Gives each machine its files.
pub(crate) fn assign_files(machines: &mut [InventoryMachine<'_>], stores: &[StoreSetup<'_>], jobs: &[Job]) {
    let tree = StoreFileIndex::new(stores, jobs);
    for machine in machines {
        machine.files = rendered_files(machine, &tree);
        machine.secrets = secret_files(machine);
    }
}

/// The rendered files of a machine.
fn rendered_files(machine: &InventoryMachine<'_>, tree: &StoreFileIndex<'_>) -> Vec<MachineFile> {
    let mut all: Vec<MachineFile> = Vec::new();
    for (store, host) in &machine.hosts {
        let directory = format!("{}/{}", store.directory, host.name);
        let is_host_unit = |name: &str| {
            host.actions
                .iter()
                .any(|action| name.rsplit_once('.').unzip().0 == Some(&action.unit.name))
        };
        let shared = tree.files_in(&store.directory).filter(|(_, name, kind)| match kind {
            // Passwords are made once, on another machine.
            ArtifactKind::Shell => host.takes_scripts && *name != "secrets.sh",
            ArtifactKind::Systemd => is_host_unit(name),
            _ => false,
        });
        let sysctl = host
            .sysctl
            .iter()
            .map(|(source, name)| (source.clone(), join_path("/etc/sysctl.d", name), "0644"));
        let own = tree.files_in(&directory).chain(shared);
        let own = own.filter(|(source, ..)| host.sysctl.as_ref().is_none_or(|(other, _)| other != source));
        let own = own.map(|(source, name, kind)| match kind {
            ArtifactKind::Systemd => (source, join_path(UNITS, &machine.unit_name(name)), "0644"),
            ArtifactKind::Shell => (source, join_path(&host.config, name), "0755"),
            _ => (source, join_path(&host.config, name), "0644"),
        });
        for (source, mut destination, mode) in own.chain(sysctl) {
            if all.iter().any(|other| other.install.destination == destination) {
                // Hosts that share a directory each have their own check. Any other file of one name has one content.
                let Some(stem) = destination.strip_suffix("/first-boot.sh") else {
                    continue;
                };
                destination = format!("{stem}/first-boot-{}.sh", host.name);
            }
            all.push(MachineFile {
                source,
                install: install_target(machine, destination, ("root", "root", mode)),
                keeps: None,
            });
        }
    }
    all
}

/// The files of a machine that `secrets.sh` makes.
fn secret_files(machine: &InventoryMachine<'_>) -> Vec<MachineFile> {
    let mut all = Vec::new();
    let mut seen = BTreeSet::new();
    let mut add = |destination: &str, rights, keeps| {
        let destination = destination.replace("//", "/");
        if seen.insert(destination.clone()) {
            all.push(MachineFile {
                source: String::new(),
                install: install_target(machine, destination, rights),
                keeps,
            });
        }
    };
    for file in machine.hosts.iter().flat_map(|(_, host)| &host.secrets) {
        let keeps = if matches!(file.content, Content::Scripted { is_acl: true, .. }) {
            ACL_PASSWORD
        } else {
            LINE
        };
        add(&file.destination, (&file.owner, "root", "0600"), Some(keeps));
    }
    for key in &machine.keys {
        let [authority, certificate, private] = certificate_files(&key.directory);
        add(&authority, ("root", "root", "0644"), Some(LINE));
        add(&certificate, ("root", "root", "0644"), None);
        // PostgreSQL accepts a key that it owns alone, or one that root owns and a group may read.
        let rights = match (key.readers.first(), key.readers.len()) {
            (_, 2..) => ("root", KEY_GROUP, "0640"),
            (reader, _) => (reader.map_or("root", String::as_str), "root", "0600"),
        };
        add(&private, rights, None);
    }
    all
}

fn install_target(
    machine: &InventoryMachine<'_>,
    destination: String,
    (owner, group, mode): (&str, &str, &str),
) -> Install {
    let hosts = machine.hosts.iter().map(|(_, host)| *host);
    let readers = |files: fn(&UnitAction) -> &Vec<String>, is_unit: bool| -> Vec<String> {
        let actions = hosts.clone().flat_map(|host| &host.actions);
        let named = actions.map(|action| (machine.unit_name(&action.unit.file()), action));
        let reading = named.filter(|(unit, action)| {
            files(action).iter().any(|file| file.replace("//", "/") == destination)
                || is_unit && join_path(UNITS, unit) == destination
        });
        reading
            .map(|(unit, _)| unit)
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect()
    };
    Install {
        machine: machine.name.clone(),
        owner: owner.to_owned(),
        group: group.to_owned(),
        mode: mode.to_owned(),
        reload: readers(|action| &action.reloads, false),
        restart: readers(|action| &action.restarts, true),
        destination,
    }
}

/// The installation targets of one store's files.
#[derive(Serialize)]
pub(crate) struct InstallList<'a> {
    files: Vec<InstallListEntry<'a>>,
}

#[derive(Serialize)]
struct InstallListEntry<'a> {
    path: &'a str,
    installs: Vec<&'a Install>,
}

pub(crate) fn install_list<'a>(store: &StoreSetup<'_>, machines: &'a [InventoryMachine<'a>]) -> InstallList<'a> {
    let prefix = format!("{}/", store.directory);
    let mut files = BTreeMap::<&str, Vec<_>>::new();
    for file in machines
        .iter()
        .flat_map(|machine| &machine.files)
        .filter(|file| file.source.starts_with(&prefix))
    {
        files.entry(&file.source).or_default().push(&file.install);
    }
    InstallList {
        files: files
            .into_iter()
            .map(|(path, installs)| InstallListEntry { path, installs })
            .collect(),
    }
}
