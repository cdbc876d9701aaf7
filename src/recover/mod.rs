//! Carries a system through the loss of a region.

pub mod stages;
