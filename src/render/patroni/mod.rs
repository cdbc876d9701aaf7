//! Patroni and its supporting components, on hosts and on Kubernetes.
//!
//! Both platforms share [`dcs`], [`repository`] and `versions`; each has its own module.

pub(crate) mod dcs;
pub(crate) mod drill;
mod fetch_wal;
pub(crate) mod hosts;
mod kubernetes;
mod login;
pub(crate) mod repository;
pub(crate) mod settings;
mod subscriber;
pub(crate) mod versions;

use super::Jobs;
use crate::plan::Plan;

/// All files of this part of the output.
pub(crate) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    hosts::render_files(plan, jobs);
    kubernetes::render_files(plan, jobs);
}
