//! The one integration test binary.

#![allow(missing_docs, clippy::unwrap_used, clippy::print_stderr, reason = "tests")]

mod architecture;
mod assess;
mod attacks;
mod broken;
mod brownfield;
mod check;
mod cli;
mod combinations;
mod config;
mod connections;
mod contexts;
mod dashboards;
mod diff;
mod drills;
mod environments;
mod examples;
mod fixes;
mod gitops;
mod graph;
mod hostile;
mod import;
mod input;
mod invariants;
mod language;
mod lookalikes;
mod machines;
mod managers;
mod neighbours;
mod overlays;
mod pages;
mod past;
mod plan;
mod platforms;
#[cfg(feature = "rego")]
mod policies;
mod proof;
mod pull_requests;
mod readme;
mod ready;
mod recover;
mod released;
mod reports;
mod rules;
mod runbooks;
mod scripts;
mod signs;
mod stakes;
mod support;
mod tools;
mod verify;
mod virtual_address;
mod workloads;
mod write;

/// The same allocator as in the program. The system's takes an eighth of the tests' time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
