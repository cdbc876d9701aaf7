//! `hagen check --build`: runs Kustomize and Helm on an untrusted repository, and reports findings at their sources.
//!
//! `targets` decides what to build. `kustomize` and `helm` copy the files of a build out of `repository`, and `program`
//! runs on that copy. `judge` checks the outputs in their `groups`, and the two traces find the lines behind them.

mod chart_trace;
mod field;
mod groups;
mod helm;
mod job;
mod judge;
mod kustomize;
mod overlay_trace;
mod program;
mod releases;
mod repository;
mod results;
mod secrets;
mod stable;
mod targets;

pub(crate) use repository::FormerFiles;
pub(crate) use results::{BuildResults, is_build_failure, take_known_failures};
pub(crate) use targets::build_all;
