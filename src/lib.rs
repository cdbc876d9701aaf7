//! hagen turns one YAML file into the configuration that your recovery targets need.
//!
//! hagen is a program. Only [`cli::run`] is API; the other modules are public for the tests, and change in any release.
//!
//! Each stage is one module and a function from values to values:
//!
//! ```text
//! text → document → blueprint → plan ─┬─ rules → findings
//!                                     ├─ assess → procedure → verdict, recover
//!                                     └─ render → verify ─┬─ write
//!                                                         └─ diff ← state
//! ```
//!
//! `tests/project/architecture.rs` compares the last column with the imports. It also forbids import circles between
//! modules with the same parent, at every depth.
//!
//! | module | job | may use |
//! |---|---|---|
//! | `location` | names a place in a file | nothing |
//! | `diagnostics` | defines the one type of finding, and explains every id | `location` |
//! | `document` | reads YAML into a tree that keeps every position, and applies overlays | `diagnostics`, `location` |
//! | `knowledge` | knows units, schedules, images, engines and credentials | `document` |
//! | `kubernetes` | interprets selectors, requests and kinds as Kubernetes does, in either form of tree | `document`, `knowledge` |
//! | `blueprint` | defines the language (`raw`) and its schema, and resolves references and defaults | `document`, `diagnostics`, `knowledge`, `kubernetes` |
//! | `plan` | derives what will exist: components in their order of start, connections, secrets, prerequisites, alerts | `blueprint`, `document`, `diagnostics`, `knowledge`, `kubernetes` |
//! | `loading` | turns texts into a valid blueprint or all of its problems; every command begins here | `admission`, `assess`, `blueprint`, `diagnostics`, `document`, `plan`, `rules` |
//! | `admission` | refuses Kubernetes fields that the API server would reject, or that would undo a guarantee | `blueprint`, `diagnostics`, `document`, `plan`, `render`, `scan`, `knowledge`, `kubernetes` |
//! | `assess` | derives how long things take, each time with its source | `blueprint`, `diagnostics`, `document`, `plan`, `knowledge`, `kubernetes` |
//! | `procedure` | derives the steps of a region's recovery, with their commands and checks | `assess`, `blueprint`, `document`, `plan`, `kubernetes` |
//! | `verdict` | compares the derived times with the targets, and finds what would fix them | `assess`, `blueprint`, `document`, `plan`, `procedure` |
//! | `render` | turns the plan into files, with one module for each family of files | `assess`, `blueprint`, `document`, `diagnostics`, `plan`, `procedure`, `verdict`, `knowledge`, `kubernetes` |
//! | `scan` | reads configuration files, rendered or hand-written, as their programs do | `document`, `diagnostics`, `knowledge`, `kubernetes` |
//! | `manifest_build` | reads an untrusted repository: follows Flux and Argo CD from each entry, with or without Kustomize and Helm | `document`, `diagnostics`, `env`, `scan`, `knowledge`, `kubernetes` |
//! | `rules` | finds risks in the blueprint, the plan and files; applies levels, waivers and baselines | `assess`, `blueprint`, `document`, `diagnostics`, `scan`, `plan`, `render`, `verdict`, `knowledge`, `kubernetes` |
//! | `policies` | evaluates the user's Rego policies | `blueprint`, `document`, `diagnostics`, `env`, `render`, `rules` |
//! | `verify` | reads the rendered bytes back, each file and then the references between files | `render`, `blueprint`, `document`, `diagnostics`, `scan`, `rules`, `knowledge`, `kubernetes` |
//! | `write` | writes all files to a directory, or none | `document`, `render`, `env` |
//! | `state` | reads what is deployed: from files, from git, and with the feature `live` from running systems | `document`, `diagnostics`, `write`, `knowledge`, `kubernetes` |
//! | `diff` | compares rendered with deployed, and rates the risk of each change | `blueprint`, `document`, `render`, `scan`, `state`, `verify`, `verdict`, `knowledge`, `kubernetes` |
//! | `import` | writes a blueprint from what is deployed | `assess`, `blueprint`, `diagnostics`, `document`, `scan`, `state`, `knowledge`, `kubernetes` |
//! | `recover` | writes the stages of a recovery, runs its steps, keeps its journal and reports it | `assess`, `blueprint`, `diff`, `document`, `env`, `plan`, `procedure`, `render`, `write`, `knowledge`, `kubernetes` |
//! | `report` | formats findings and differences for people and programs | `assess`, `diagnostics`, `diff`, `document`, `blueprint`, `import`, `plan`, `rules`, `verdict`, `knowledge` |
//! | `env` | touches the output directory and the clock, starts programs, and limits long work | nothing |
//! | [`cli`] | parses arguments, reads the named files and sets the exit status | everything |
//!
//! `templates/` holds the embedded templates and `schemas/` the strict schemas. `tests/` is one integration
//! binary, and `tests/conformance/` runs the real programs. `examples/` holds blueprints with the trees that they must
//! render.

mod admission;
mod assess;
#[doc(hidden)]
pub mod blueprint;
pub mod cli;
#[doc(hidden)]
pub mod diagnostics;
#[doc(hidden)]
pub mod diff;
#[doc(hidden)]
pub mod document;
#[doc(hidden)]
pub mod env;
mod import;
mod knowledge;
mod kubernetes;
#[doc(hidden)]
pub mod loading;
mod location;
mod manifest_build;
#[doc(hidden)]
pub mod plan;
#[cfg(feature = "rego")]
mod policies;
mod procedure;
mod recover;
#[doc(hidden)]
pub mod render;
#[doc(hidden)]
pub mod report;
#[doc(hidden)]
pub mod rules;
#[doc(hidden)]
pub mod scan;
#[doc(hidden)]
pub mod state;
#[cfg(test)]
#[path = "../tests/support/sweep.rs"]
mod sweep;
mod verdict;
#[doc(hidden)]
pub mod verify;
#[doc(hidden)]
pub mod write;

#[cfg(fuzzing)]
pub use self::manifest_build::fuzzing;
