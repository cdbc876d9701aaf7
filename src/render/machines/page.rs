//! `ansible/README.md`: from the tree to running servers.

use serde::Serialize;

use super::PlaybookStep;
use super::machine::InventoryMachine;
use super::secrets::MachineSecretsScript;
use crate::blueprint::Blueprint;
use crate::plan::Program;
use crate::render::setup::{HostPackage, PackageSource, StoreSetup};

#[derive(Serialize)]
pub(crate) struct MachinesPage<'a> {
    system: &'a str,
    /// The regions that are lost.
    lost: Vec<String>,
    machines: Vec<MachineRow<'a>>,
    /// The machines whose address is a placeholder.
    unknown: Vec<&'a str>,
    /// Whether every machine is the one that runs the playbook.
    loopback: bool,
    packages: Vec<PackageRow<'a>>,
    /// Whether a package comes from the repository of the PostgreSQL project.
    repository: bool,
    optional: bool,
    /// The packages of all machines together, for a command.
    names: String,
    own_units: String,
    stores: Vec<MachineStoreRow<'a>>,
    postgres: bool,
    redis: bool,
    steps: &'a [PlaybookStep<'a>],
    secrets: &'a MachineSecretsScript<'a>,
}

#[derive(Serialize)]
struct MachineRow<'a> {
    name: &'a str,
    address: &'a str,
    region: &'a str,
    runs: Vec<String>,
}

#[derive(Serialize)]
struct PackageRow<'a> {
    #[serde(flatten)]
    package: &'a HostPackage,
    machines: Vec<&'a str>,
}

#[derive(Serialize)]
struct MachineStoreRow<'a> {
    section: &'a str,
    name: &'a str,
    region: &'a str,
    directory: &'a str,
    subscribes: bool,
    shares: &'a [String],
    account: &'a str,
}

pub(crate) fn build_page<'a>(
    blueprint: &'a Blueprint,
    stores: &'a [StoreSetup<'a>],
    machines: &'a [InventoryMachine<'a>],
    steps: &'a [PlaybookStep<'a>],
    secrets: &'a MachineSecretsScript<'a>,
) -> MachinesPage<'a> {
    let packages = package_rows(machines);
    let words = |mut words: Vec<&str>| {
        words.sort_unstable();
        words.dedup();
        words.join(" ")
    };
    let store = |item: &'a StoreSetup<'a>| MachineStoreRow {
        section: item.section,
        name: item.name,
        region: &item.region.name,
        directory: &item.directory,
        subscribes: item.subscribes,
        shares: &item.shares,
        account: item.account,
    };
    MachinesPage {
        system: &blueprint.name,
        lost: blueprint.spec.lost_regions.keys().map(ToString::to_string).collect(),
        machines: machines.iter().map(machine_row).collect(),
        unknown: machines
            .iter()
            .filter(|item| item.unknown)
            .map(|item| item.name.as_str())
            .collect(),
        loopback: machines.iter().any(|machine| machine.loopback),
        repository: packages
            .iter()
            .any(|item| item.package.source == PackageSource::Postgresql),
        optional: packages
            .iter()
            .any(|item| matches!(item.package.source, PackageSource::Optional(_))),
        names: words(
            packages
                .iter()
                .flat_map(|item| &item.package.names)
                .map(String::as_str)
                .collect(),
        ),
        own_units: words(packages.iter().filter_map(|item| item.package.own_unit).collect()),
        packages,
        stores: stores.iter().map(store).collect(),
        postgres: stores.iter().any(|store| store.section == "postgres"),
        redis: stores.iter().any(|store| store.section == "redis"),
        steps,
        secrets,
    }
}

fn package_rows<'a>(machines: &'a [InventoryMachine<'a>]) -> Vec<PackageRow<'a>> {
    let mut all: Vec<PackageRow<'a>> = Vec::new();
    for machine in machines {
        for package in machine.hosts.iter().flat_map(|(_, host)| &host.packages) {
            match all.iter_mut().find(|known| known.package == package) {
                Some(known) if known.machines.last() == Some(&machine.name.as_str()) => {}
                Some(known) => known.machines.push(&machine.name),
                None => all.push(PackageRow {
                    package,
                    machines: vec![&machine.name],
                }),
            }
        }
    }
    all.sort_by_key(|needed| match needed.package.source {
        PackageSource::Postgresql => 0,
        PackageSource::Distribution => 1,
        PackageSource::Vendor(_) => 2,
        PackageSource::Optional(_) => 3,
    });
    all
}

fn machine_row<'a>(machine: &'a InventoryMachine<'a>) -> MachineRow<'a> {
    let mut runs: Vec<String> = Vec::new();
    for (store, host) in &machine.hosts {
        let mut seen = std::collections::BTreeSet::new();
        let programs = host
            .actions
            .iter()
            .filter_map(|action| display_name(action.unit.program));
        let programs: Vec<&str> = programs.filter(|program| seen.insert(*program)).collect();
        runs.push(format!("{} of {}", programs.join(", "), store.name));
    }
    MachineRow {
        name: &machine.name,
        address: machine.address,
        region: machine.region,
        runs,
    }
}

/// `None` for auxiliary programs.
const fn display_name(program: Program) -> Option<&'static str> {
    match program {
        Program::Etcd => Some("etcd"),
        Program::Patroni => Some("PostgreSQL"),
        Program::Haproxy => Some("HAProxy"),
        Program::Pgbouncer => Some("PgBouncer"),
        Program::Keepalived => Some("keepalived"),
        Program::Redis => Some("Redis"),
        Program::Sentinel => Some("Sentinel"),
        _ => None,
    }
}
