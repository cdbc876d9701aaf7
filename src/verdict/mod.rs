//! Compares the derived times with the targets, and finds the changes that would meet them.

pub(crate) mod availability;
pub(crate) mod condition;
pub(crate) mod model;
pub(crate) mod record;
pub(crate) mod remediation;
pub(crate) mod standing;
pub(crate) mod times;

mod acceptance;
mod advice;
mod assessed;
mod forecast;
mod judge;
mod recovery;
mod references;
mod row_groups;
mod trials;
mod tunables;
mod unjudged;
mod urgency;
mod what_if;

pub(crate) use advice::{apply_advice, may_be_former_source};
pub(crate) use assessed::Assessed;
pub(crate) use forecast::assessed_procedure;
pub(crate) use judge::{FaultDepth, assess, covering_target, is_covered};
pub(crate) use tunables::slowest_schedule_within;
pub(crate) use what_if::answer_what_if;
