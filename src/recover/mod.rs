//! Carries a system through the loss of a region: its stages, the saved plan, the run, and the report.
//!
//! The world is the state. A step whose checks after hold is done, whoever did it. The journal keeps only what cannot be asked
//! again: decisions, times and values seen.

pub mod history;
pub mod journal;
#[cfg(feature = "live")]
pub mod live;
pub mod report;
pub mod saved;
pub mod stages;
pub mod status;

mod answers;
