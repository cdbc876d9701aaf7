//! `hagen render`: planning, rendering, verifying and writing a tree.

mod awaited_address;
mod blocks;
mod combinations;
mod connections;
mod contexts;
mod dashboards;
mod drills;
mod escaping;
mod examples;
mod existing_cluster;
mod gitops;
mod invariants;
mod machines;
mod migration;
mod overrides;
mod plan;
mod platform;
mod runbooks;
mod safeguards;
mod scripts;
mod three_systems;
mod verify;
mod virtual_address;
mod workloads;
mod write;
mod zone_routing;
