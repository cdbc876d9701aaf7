//! The state after a loss, and what a higher load breaks first.
//!
//! Every count is a range that holds for each placement that the rendered constraints allow.

mod aftermath;
mod capacity;
mod limits;
mod model;
mod obstacles;
mod placed;
mod question;
mod scheduler;
mod serving;
mod shortfalls;
mod site;
mod span;
mod stores;

pub(crate) use aftermath::Aftermath;
pub(crate) use capacity::{RegionShortages, assumed_room, job_room_requirement};
pub(crate) use model::{Count, Interruption, Limit, RegionState, Serving, State, Survival};
pub(crate) use question::{Damage, Load, Loss};
pub(crate) use shortfalls::{Shortfalls, may_fall_short};
