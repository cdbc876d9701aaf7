//! The PostgreSQL family: Patroni on hosts and on Kubernetes, with what stands around it.
//!
//! What both platforms need alike is in [`dcs`], [`repository`] and `versions`; each platform has its own room and its own files.

pub(crate) mod dcs;
pub(crate) mod drill;
pub(crate) mod hosts;
mod kubernetes;
mod login;
pub(crate) mod repository;
mod subscriber;
pub(crate) mod versions;

use super::Jobs;
use crate::plan::Plan;

/// All files of this part of the output.
pub fn jobs(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    hosts::jobs(plan, jobs);
    kubernetes::jobs(plan, jobs);
}
