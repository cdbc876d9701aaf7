//! Compares the derived times with the targets, and finds the changes that would meet them.

pub mod availability;
pub mod mend;
pub mod model;
pub mod times;

mod judge;
mod levers;

pub use judge::{assess, first_failures, target};
