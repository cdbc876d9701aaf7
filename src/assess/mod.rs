//! Derives recovery times. Each names its formula and inputs, and an unknown time names the missing field.
//!
//! `verdict` compares the results with the targets.

pub(crate) mod archive;
pub(crate) mod backup_replica;
pub(crate) mod callers;
pub(crate) mod constants;
pub(crate) mod derivation;
pub(crate) mod detection;
pub(crate) mod dump;
pub(crate) mod guided;
pub(crate) mod guided_steps;
pub(crate) mod levels;
pub(crate) mod members;
pub(crate) mod migrations;
pub(crate) mod open_time;
pub(crate) mod postgres_advice;
pub(crate) mod region;
pub(crate) mod requirement;
pub(crate) mod restore;
pub(crate) mod scenarios;
pub(crate) mod state;
pub(crate) mod step_times;
pub(crate) mod survival;
pub(crate) mod time;

mod counts;
mod estimate;
mod problems;

pub(crate) use estimate::Estimate;
pub(crate) use problems::check_assessment;
