//! The pages for planned work on the stores on hosts. They quote the assessment, so they are made after it.

use std::sync::OnceLock;

use super::expected::Assessed;
use super::{Family, Job, Jobs, Renderer, patroni, redis};
use crate::plan::Plan;
use crate::verdict::model::Assessment;

/// `upgrades.md` and `failover-trial.md` beside the README of each store on hosts.
pub(super) fn pages(plan: &Plan<'_>, renderer: Renderer<'_>, assessment: &OnceLock<Assessment>) -> Vec<Job> {
    let assessed = Assessed { blueprint: plan.blueprint, assessment };
    let (mut of_postgres, mut of_redis) = (Jobs::new(Family::Patroni, renderer), Jobs::new(Family::Redis, renderer));
    patroni::hosts::upkeep::pages(plan, &assessed, &mut of_postgres);
    redis::upkeep::pages(plan, &assessed, &mut of_redis);
    of_postgres.done().into_iter().chain(of_redis.done()).collect()
}
