//! The machines of a system. Several hosts of the blueprint are one machine if they have one address in one region.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::Serialize;

use crate::blueprint::UNKNOWN_HOST;
use crate::render::Install;
use crate::render::setup::{HostSetup, Stage, StoreSetup};

/// Names that mean something else to Ansible.
const RESERVED: [&str; 3] = ["all", "localhost", "ungrouped"];
/// The group that reads a key which several accounts need.
pub const KEY_GROUP: &str = "hagen-tls";

#[derive(Serialize)]
pub struct Machine<'a> {
    pub name: String,
    pub address: &'a str,
    pub region: &'a str,
    /// Loopback addresses all lead to the machine that runs the playbook.
    pub loopback: bool,
    /// Its address is a placeholder, so the inventory leaves it out.
    pub unknown: bool,
    #[serde(skip)]
    pub hosts: Vec<(&'a StoreSetup<'a>, &'a HostSetup)>,
    #[serde(skip)]
    pub keys: Vec<Key>,
    pub files: Vec<Placed>,
    pub secrets: Vec<Placed>,
}

/// A file on a machine.
#[derive(Serialize)]
pub struct Placed {
    /// Its path in the tree. A secret file has none.
    pub source: String,
    #[serde(flatten)]
    pub install: Install,
    /// A pattern for the passwords or authorities in it. Running servers rely on them, so none may vanish by accident.
    pub keeps: Option<&'static str>,
}

/// A certificate with its key. It serves every host that names its directory on the machine.
#[derive(Clone, Serialize)]
pub struct Key {
    /// Its name in the directory of secrets.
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

impl Machine<'_> {
    /// The name of a unit file here. Loopback machines share one systemd, so each gets an instance of its own.
    pub fn unit(&self, file: &str) -> String {
        match file.rsplit_once('.') {
            Some((name, kind)) if self.loopback => format!("{name}@{}.{kind}", self.name),
            _ => file.to_owned(),
        }
    }

    /// Where its files are. All loopback machines are in one place.
    fn place(&self) -> &str {
        if self.loopback { "localhost" } else { &self.name }
    }
}

/// How commands name a step of a store.
pub fn step_id(store: &StoreSetup<'_>, stage: Stage) -> String {
    format!("{}/{}/{}/{}", store.region.name, store.section, store.name, stage.words().0)
}

/// The machines, in the order of their first host. They have no files yet.
pub fn all<'a>(stores: &'a [StoreSetup<'a>]) -> Vec<Machine<'a>> {
    let mut machines: Vec<Machine<'a>> = Vec::new();
    let (mut known, mut taken) = (BTreeMap::new(), BTreeSet::from(RESERVED.map(str::to_owned)));
    for store in stores {
        for host in &store.hosts {
            let (region, address) = (store.region.name.as_str(), host.address.as_str());
            let at = *known.entry((region, address)).or_insert_with(|| {
                let name = free_name(store, host, &mut taken);
                let loopback = address == "localhost" || address.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
                let (hosts, keys, files, secrets) = Default::default();
                let unknown = address.ends_with(UNKNOWN_HOST);
                machines.push(Machine { name, address, region, loopback, unknown, hosts, keys, files, secrets });
                machines.len() - 1
            });
            machines[at].hosts.push((store, host));
        }
    }
    let keys = keys(&machines);
    for machine in &mut machines {
        let directories = machine.hosts.iter().filter_map(|(_, host)| host.certificate.as_ref());
        let directories: BTreeSet<&str> = directories.map(|it| it.directory.trim_end_matches('/')).collect();
        let key = |directory: &str| keys.get(&(machine.place().to_owned(), directory.to_owned())).cloned();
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
fn keys(machines: &[Machine<'_>]) -> BTreeMap<(String, String), Key> {
    let mut keys = BTreeMap::new();
    let groups = authorities(machines);
    for machine in machines {
        for (store, host) in &machine.hosts {
            let Some(wanted) = &host.certificate else { continue };
            let directory = wanted.directory.trim_end_matches('/').to_owned();
            let group = groups.iter().find(|group| group.contains(&label(store)));
            let mut sharers: Vec<String> = group.into_iter().flatten().cloned().collect();
            let authority = if sharers.is_empty() { label(store) } else { sharers.remove(0) };
            let key = keys.entry((machine.place().to_owned(), directory.clone())).or_insert_with(|| Key {
                id: format!("{authority}/{}", machine.place()),
                directory,
                authority: authority.clone(),
                sharers,
                common_name: None,
                // Between loopback addresses the kernel speaks as 127.0.0.1, and etcd checks the caller's address.
                names: machine.loopback.then(|| "127.0.0.1".to_owned()).into_iter().collect(),
                readers: BTreeSet::new(),
            });
            key.common_name = key.common_name.take().or_else(|| wanted.common_name.clone());
            key.names.extend(wanted.names.iter().cloned());
            key.readers.extend(wanted.readers.iter().cloned());
        }
    }
    keys
}

fn label(store: &StoreSetup<'_>) -> String {
    format!("{}-{}", store.section, store.name)
}

/// The stores of each authority. etcd lets in every certificate of its authority, so stores share one only if they must: where
/// they use one directory on one machine.
fn authorities(machines: &[Machine<'_>]) -> Vec<BTreeSet<String>> {
    let mut users = BTreeMap::<_, BTreeSet<String>>::new();
    for machine in machines {
        for (store, host) in &machine.hosts {
            let Some(wanted) = &host.certificate else { continue };
            users.entry((machine.place(), wanted.directory.trim_end_matches('/'))).or_default().insert(label(store));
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
