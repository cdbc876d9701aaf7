//! `ansible/README.md`: from the tree to running servers.

use serde::Serialize;

use super::Step;
use super::machine::Machine;
use super::secrets::Script;
use crate::blueprint::Blueprint;
use crate::plan::Program;
use crate::render::setup::{Package, Source, StoreSetup};

#[derive(Serialize)]
pub struct Page<'a> {
    system: &'a str,
    /// The regions that are lost.
    lost: Vec<String>,
    machines: Vec<Row<'a>>,
    /// The machines whose address is a placeholder.
    unknown: Vec<&'a str>,
    /// Whether every machine is the one that runs the playbook.
    loopback: bool,
    packages: Vec<Needed<'a>>,
    /// Whether a package comes from the repository of the PostgreSQL project.
    repository: bool,
    optional: bool,
    /// The packages of all machines together, for a command.
    names: String,
    own_units: String,
    stores: Vec<Store<'a>>,
    postgres: bool,
    redis: bool,
    steps: &'a [Step<'a>],
    secrets: &'a Script<'a>,
}

#[derive(Serialize)]
struct Row<'a> {
    name: &'a str,
    address: &'a str,
    region: &'a str,
    runs: Vec<String>,
}

#[derive(Serialize)]
struct Needed<'a> {
    #[serde(flatten)]
    package: &'a Package,
    machines: Vec<&'a str>,
}

#[derive(Serialize)]
struct Store<'a> {
    section: &'a str,
    name: &'a str,
    region: &'a str,
    directory: &'a str,
    subscribes: bool,
    shares: &'a [String],
    account: &'a str,
}

pub fn page<'a>(
    blueprint: &'a Blueprint,
    stores: &'a [StoreSetup<'a>],
    machines: &'a [Machine<'a>],
    steps: &'a [Step<'a>],
    secrets: &'a Script<'a>,
) -> Page<'a> {
    let packages = packages(machines);
    let words = |mut words: Vec<&str>| {
        words.sort_unstable();
        words.dedup();
        words.join(" ")
    };
    let store = |it: &'a StoreSetup<'a>| Store {
        section: it.section,
        name: it.name,
        region: &it.region.name,
        directory: &it.directory,
        subscribes: it.subscribes,
        shares: &it.shares,
        account: it.account,
    };
    Page {
        system: &blueprint.name,
        lost: blueprint.spec.lost_regions.keys().map(ToString::to_string).collect(),
        machines: machines.iter().map(row).collect(),
        unknown: machines.iter().filter(|it| it.unknown).map(|it| it.name.as_str()).collect(),
        loopback: machines.iter().any(|machine| machine.loopback),
        repository: packages.iter().any(|it| it.package.source == Source::Postgresql),
        optional: packages.iter().any(|it| matches!(it.package.source, Source::Optional(_))),
        names: words(packages.iter().flat_map(|it| &it.package.names).map(String::as_str).collect()),
        own_units: words(packages.iter().filter_map(|it| it.package.own_unit).collect()),
        packages,
        stores: stores.iter().map(store).collect(),
        postgres: stores.iter().any(|store| store.section == "postgres"),
        redis: stores.iter().any(|store| store.section == "redis"),
        steps,
        secrets,
    }
}

fn packages<'a>(machines: &'a [Machine<'a>]) -> Vec<Needed<'a>> {
    let mut all: Vec<Needed<'a>> = Vec::new();
    for machine in machines {
        for package in machine.hosts.iter().flat_map(|(_, host)| &host.packages) {
            match all.iter_mut().find(|known| known.package == package) {
                Some(known) if known.machines.last() == Some(&machine.name.as_str()) => {}
                Some(known) => known.machines.push(&machine.name),
                None => all.push(Needed { package, machines: vec![&machine.name] }),
            }
        }
    }
    all.sort_by_key(|needed| match needed.package.source {
        Source::Postgresql => 0,
        Source::Distribution => 1,
        Source::Vendor(_) => 2,
        Source::Optional(_) => 3,
    });
    all
}

fn row<'a>(machine: &'a Machine<'a>) -> Row<'a> {
    let mut runs: Vec<String> = Vec::new();
    for (store, host) in &machine.hosts {
        let mut seen = std::collections::BTreeSet::new();
        let programs = host.actions.iter().filter_map(|action| word(action.unit.program));
        let programs: Vec<&str> = programs.filter(|program| seen.insert(*program)).collect();
        runs.push(format!("{} of {}", programs.join(", "), store.name));
    }
    Row { name: &machine.name, address: machine.address, region: machine.region, runs }
}

/// What people call the programs that serve.
const fn word(program: Program) -> Option<&'static str> {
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
