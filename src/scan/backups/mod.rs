//! Reads the jobs that make backups.

pub(crate) mod steps;
