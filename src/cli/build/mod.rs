//! `hagen check --files`: chooses the builds, and reports the findings in their outputs at the sources.
//!
//! `entries` builds what each cluster deploys, and `targets` decides what else to build. Without `--build`,
//! `patched` takes the place of both. `judge` checks the outputs of a cluster together, and the other outputs in their
//! `groups`. `variables` reports the undefined variables of Flux.

mod entries;
mod gaps;
mod groups;
mod judge;
mod patched;
mod releases;
mod results;
mod targets;
mod unknown_values;
mod variables;

pub(crate) use entries::require_manifests;
pub(crate) use patched::{apply_overlays, has_edits};
pub(crate) use releases::CheckedRelease;
pub(crate) use results::{BuildResults, is_build_failure, take_known_failures};
pub(crate) use targets::build_all;
pub(crate) use variables::{add_undefined_variables, has_substitutions};

pub(crate) use crate::manifest_build::FormerFiles;
