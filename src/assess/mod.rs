//! How long things take. Every time names its formula or its field, and an unknown time names the field that is missing.

pub mod region;

mod estimate;

pub use estimate::Estimate;
