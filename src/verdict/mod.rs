//! Compares the derived times with the targets, and finds the changes that would meet them.

pub mod availability;
pub mod mend;
pub mod model;
pub mod times;

mod assessed;
mod judge;
mod levers;

pub use assessed::Assessed;
pub use judge::{assess, target};
