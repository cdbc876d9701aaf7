//! The machines of a system. Several hosts of the blueprint are one machine if they have one address in one region.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::Serialize;

use crate::blueprint::UNKNOWN_HOST;
use crate::render::Install;
use crate::render::setup::{HostSetup, InstallStage, StoreSetup};

/// Names that mean something else to Ansible.
const RESERVED: [&str; 3] = ["all", "localhost", "ungrouped"];
/// The group that reads a key which several accounts need.
pub(crate) const KEY_GROUP: &str = "hagen-tls";

#[derive(Serialize)]
pub(crate) struct InventoryMachine<'a> {
    pub name: String,
    pub address: &'a str,
    pub region: &'a str,
    /// Loopback addresses all lead to the machine that runs the playbook.
    pub loopback: bool,
    /// The address is a placeholder, so the inventory omits the machine.
    pub unknown: bool,
    #[serde(skip)]
    pub hosts: Vec<(&'a StoreSetup<'a>, &'a HostSetup)>,
    #[serde(skip)]
    pub keys: Vec<MachineCertificate>,
    pub files: Vec<MachineFile>,
    pub secrets: Vec<MachineFile>,
}

/// A file on a machine.
#[derive(Serialize)]
pub(crate) struct MachineFile {
    /// The path in the rendered tree; empty for a secret file.
    pub source: String,
    #[serde(flatten)]
    pub install: Install,
    /// A pattern for the passwords or authorities in it. Running servers rely on them, so none may vanish by accident.
    pub keeps: Option<&'static str>,
}

/// A certificate with its key. It serves every host that names its directory on the machine.
#[derive(Clone, Serialize)]
pub(crate) struct MachineCertificate {
    /// The name in the secrets directory.
    pub id: String,
    pub directory: String,
    /// The name of its authority.
    pub authority: String,
    /// The other stores of that authority. It may carry the name of one from before the others were added.
    pub sharers: Vec<String>,
    pub common_name: Option<String>,
    pub names: BTreeSet<String>,
    pub readers: BTreeSet<String>,
}

impl InventoryMachine<'_> {
    /// The name of a unit file here. Loopback machines share one systemd, so each gets an instance of its own.
    pub(crate) fn unit_name(&self, file: &str) -> String {
        match file.rsplit_once('.') {
            Some((name, kind)) if self.loopback => format!("{name}@{}.{kind}", self.name),
            _ => file.to_owned(),
        }
    }

    /// All loopback machines share one file system.
    fn filesystem_id(&self) -> &str {
        if self.loopback { "localhost" } else { &self.name }
    }
}

/// The command-line name of a store's step.
pub(crate) fn step_id(store: &StoreSetup<'_>, stage: InstallStage) -> String {
    format!(
        "{}/{}/{}/{}",
        store.region.name,
        store.section,
        store.name,
        stage.name_and_title().0
    )
}

/// The machines, in the order of their first host. They have no files yet.
pub(crate) fn collect_machines<'a>(stores: &'a [StoreSetup<'a>]) -> Vec<InventoryMachine<'a>> {
    let mut machines: Vec<InventoryMachine<'a>> = Vec::new();
    let mut known = BTreeMap::new();
    let mut taken = BTreeSet::from(RESERVED.map(str::to_owned));
    for store in stores {
        for host in &store.hosts {
            let region = store.region.name.as_str();
            let address = host.address.as_str();
            let at = *known.entry((region, address)).or_insert_with(|| {
                let name = free_name(store, host, &mut taken);
                let loopback = address == "localhost" || address.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
                let unknown = address.ends_with(UNKNOWN_HOST);
                machines.push(InventoryMachine {
                    name,
                    address,
                    region,
                    loopback,
                    unknown,
                    hosts: Vec::new(),
                    keys: Vec::new(),
                    files: Vec::new(),
                    secrets: Vec::new(),
                });
                machines.len() - 1
            });
            machines[at].hosts.push((store, host));
        }
    }
    let keys = collect_certificates(&machines);
    for machine in &mut machines {
        let directories = machine.hosts.iter().filter_map(|(_, host)| host.certificate.as_ref());
        let directories: BTreeSet<&str> = directories
            .map(|certificate| certificate.directory.trim_end_matches('/'))
            .collect();
        let key = |directory: &str| {
            keys.get(&(machine.filesystem_id().to_owned(), directory.to_owned()))
                .cloned()
        };
        machine.keys = directories.into_iter().filter_map(key).collect();
    }
    machines
}

/// The name of its first host. Two stores may use one name for different machines.
fn free_name(store: &StoreSetup<'_>, host: &HostSetup, taken: &mut BTreeSet<String>) -> String {
    let qualified = format!("{}-{}", store.name, host.name);
    let numbered = (2..).map(|number| format!("{qualified}-{number}"));
    let mut names = [host.name.clone(), qualified.clone()].into_iter().chain(numbered);
    names.find(|name| taken.insert(name.clone())).unwrap_or_default()
}

/// The certificates, by place and directory.
fn collect_certificates(machines: &[InventoryMachine<'_>]) -> BTreeMap<(String, String), MachineCertificate> {
    let mut keys = BTreeMap::new();
    let groups = authority_groups(machines);
    for machine in machines {
        for (store, host) in &machine.hosts {
            let Some(wanted) = &host.certificate else { continue };
            let directory = wanted.directory.trim_end_matches('/').to_owned();
            let group = groups.iter().find(|group| group.contains(&store_label(store)));
            let mut sharers: Vec<String> = group.into_iter().flatten().cloned().collect();
            let authority = if sharers.is_empty() {
                store_label(store)
            } else {
                sharers.remove(0)
            };
            let key = keys
                .entry((machine.filesystem_id().to_owned(), directory.clone()))
                .or_insert_with(|| {
                    MachineCertificate {
                        id: format!("{authority}/{}", machine.filesystem_id()),
                        directory,
                        authority: authority.clone(),
                        sharers,
                        common_name: None,
                        // Between loopback addresses the kernel speaks as 127.0.0.1, and etcd checks the caller's
                        // address.
                        names: machine.loopback.then(|| "127.0.0.1".to_owned()).into_iter().collect(),
                        readers: BTreeSet::new(),
                    }
                });
            key.common_name = key.common_name.take().or_else(|| wanted.common_name.clone());
            key.names.extend(wanted.names.iter().cloned());
            key.readers.extend(wanted.readers.iter().cloned());
        }
    }
    keys
}

fn store_label(store: &StoreSetup<'_>) -> String {
    format!("{}-{}", store.section, store.name)
}

/// The stores of each authority. etcd lets in every certificate of its authority, so stores share one only if they
/// must: where they use one directory on one machine.
fn authority_groups(machines: &[InventoryMachine<'_>]) -> Vec<BTreeSet<String>> {
    let mut users = BTreeMap::<_, BTreeSet<String>>::new();
    for machine in machines {
        for (store, host) in &machine.hosts {
            let Some(wanted) = &host.certificate else { continue };
            users
                .entry((machine.filesystem_id(), wanted.directory.trim_end_matches('/')))
                .or_default()
                .insert(store_label(store));
        }
    }
    let mut groups: Vec<BTreeSet<String>> = Vec::new();
    for mut stores in users.into_values() {
        let (joined, apart): (Vec<_>, _) = groups.into_iter().partition(|group| !group.is_disjoint(&stores));
        stores.extend(joined.into_iter().flatten());
        groups = apart;
        groups.push(stores);
    }
    groups
}
