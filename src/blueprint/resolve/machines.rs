//! Finds port conflicts on one machine. Hosts with the same address are the same machine. Directories and systemd units
//! are checked in their own modules.

use std::collections::{BTreeMap, BTreeSet};

use super::Resolver;
use super::refused::{PortOwner, PortScope};
use super::{directories, units};
use crate::blueprint::programs::{self, InstalledProgram, ListenPort};
use crate::blueprint::{Postgres, Redis};
use crate::document::Path;
use crate::path;

/// A port on a machine.
struct MachinePort {
    key: (String, u16),
    by: PortOwner,
    store: Path,
}

/// Conflicts between two of these are already reported at their hosts' addresses (`BP164`).
const ALREADY_REPORTED: [&str; 3] = ["PostgreSQL", "Patroni", "Redis"];

impl Resolver<'_> {
    /// Checks the ports, directories and units of stores that share a machine.
    pub(super) fn check_machines(&mut self, postgres: &[Postgres], redis: &[Redis]) {
        let mut listeners = Vec::new();
        let mut paths = Vec::new();
        let mut units_there = Vec::new();
        let mut add = |section: &str, name: &str, all: Vec<InstalledProgram>| {
            let store = path![section, name];
            for InstalledProgram {
                address,
                program,
                ports,
                ..
            } in all
            {
                for ListenPort {
                    port,
                    label: what,
                    field,
                } in ports
                {
                    listeners.push(MachinePort {
                        key: (address.clone(), port),
                        by: (what, field),
                        store: store.clone(),
                    });
                }
                units_there.push(units::MachineUnit {
                    machine: address,
                    name: program.unit(name),
                    store: store.clone(),
                });
            }
        };
        for region in &self.regions {
            for cluster in postgres
                .iter()
                .filter(|c| c.uses_patroni() && !c.on_kubernetes() && c.role(region).is_some())
            {
                add("postgres", &cluster.name, programs::postgres_programs(cluster, region));
                directories::collect_postgres(cluster, self.spec, region, &mut paths);
            }
            for cluster in redis
                .iter()
                .filter(|c| c.is_self_hosted() && !c.on_kubernetes() && c.in_region(region))
            {
                add("redis", &cluster.name, programs::redis_programs(cluster, region));
                directories::collect_redis(cluster, self.spec, region, &mut paths);
            }
        }
        self.check_machine_ports(listeners);
        self.check_directory_conflicts(&paths);
        self.check_unit_conflicts(units_there);
    }

    fn check_machine_ports(&mut self, listeners: Vec<MachinePort>) {
        let mut taken: BTreeMap<(String, u16), PortOwner> = BTreeMap::new();
        let mut owners: BTreeMap<(String, u16), Path> = BTreeMap::new();
        let mut reported = BTreeSet::new();
        for MachinePort { key, by, store } in listeners {
            let other = owners.entry(key.clone()).or_insert_with(|| store.clone()).clone();
            if taken.get(&key).is_some_and(|(what, _)| *what == by.0) {
                // Within one store, the shared machine is reported at its hosts. Across two stores, report once.
                if other == store || ALREADY_REPORTED.contains(&by.0) || !reported.insert((other, store, by.0)) {
                    continue;
                }
            }
            self.claim_port(&mut taken, key, by, PortScope::Machine);
        }
    }
}
