//! The steps of a region's recovery, as values. `hagen recover` runs them, and the runbooks print them.

pub mod intent;
