//! The part of a recovery that touches running systems.

pub mod book;
pub mod identity;
pub mod lease;
pub mod rehearse;
pub mod run;
pub mod world;

mod git;
mod judge;
mod stepper;
