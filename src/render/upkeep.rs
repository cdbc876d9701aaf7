//! The pages for planned work on the stores on hosts. They quote the assessment, so they are made after it.

use super::{Family, Job, Jobs, Renderer, patroni, redis};
use crate::verdict::Assessed;

/// `upgrades.md` and `failover-trial.md` beside the README of each store on hosts.
pub(super) fn pages(assessed: &Assessed<'_>, renderer: Renderer<'_>) -> Vec<Job> {
    let (mut of_postgres, mut of_redis) = (Jobs::new(Family::Patroni, renderer), Jobs::new(Family::Redis, renderer));
    patroni::hosts::upkeep::pages(assessed, &mut of_postgres);
    redis::upkeep::pages(assessed, &mut of_redis);
    of_postgres.done().into_iter().chain(of_redis.done()).collect()
}
