//! `hagen check --build`: chooses the builds, and reports the findings in their outputs at the sources.
//!
//! `entries` builds what each cluster deploys, and `targets` decides what else to build. `judge` checks the outputs of
//! a cluster together, and the other outputs in their `groups`.

mod entries;
mod gaps;
mod groups;
mod judge;
mod releases;
mod results;
mod targets;
mod unknown_values;

pub(crate) use entries::{expand_clusters, label_in_entry, require_manifests};
pub(crate) use releases::label_of_settings;
pub(crate) use results::{BuildResults, is_build_failure, take_known_failures};
pub(crate) use targets::{BuildTargets, build_all, build_roots};

pub(crate) use crate::build::FormerFiles;
