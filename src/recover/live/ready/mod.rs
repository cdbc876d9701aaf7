//! Whether a recovery would work now. A dry run, `recover ready` and `preflight` give the same kind of results.

pub(crate) mod cluster;
pub(crate) mod databases;
pub(crate) mod declared;
pub(crate) mod operators;
pub(crate) mod output;
pub(crate) mod result;
pub(crate) mod room;
pub(crate) mod standby;
pub(crate) mod tools;
pub(crate) mod tree;

mod placement;
