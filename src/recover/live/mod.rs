//! The part of a recovery that touches running systems.

pub(crate) mod abort;
pub(crate) mod apply;
pub(crate) mod approval;
pub(crate) mod executor;
pub(crate) mod host;
pub(crate) mod identity;
pub(crate) mod journal_store;
pub(crate) mod lease;
pub(crate) mod overtaken;
pub(crate) mod ready;
pub(crate) mod referrers;
pub(crate) mod rehearse;
pub(crate) mod run;

mod current;
mod decision;
mod git;
mod journal_compaction;
mod judge;
mod obstacle;
mod own_output;
#[cfg(test)]
mod simulation;
mod stepper;
mod watcher;
mod witnesses;
