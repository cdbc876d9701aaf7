//! Recovers from the loss of a region: stages, the saved plan, the run and the report.
//!
//! The live system is the source of truth: a step whose postconditions hold is done, whoever did it. The journal keeps
//! only what cannot be queried again: decisions, times and observed values.

#[cfg(feature = "live")]
pub(crate) mod approved;
pub(crate) mod archive;
pub(crate) mod changes;
pub(crate) mod commit;
pub(crate) mod history;
pub(crate) mod journal;
#[cfg(feature = "live")]
pub(crate) mod live;
pub(crate) mod report;
pub(crate) mod saved;
pub(crate) mod stages;
pub(crate) mod status;

mod answers;
mod loss;
mod migrated;
mod observed;
mod restored;
mod rolled_back;
