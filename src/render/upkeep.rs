//! The pages for planned work on the stores on hosts. They quote the assessment, so they are made after it.

use super::{Family, Job, Jobs, Renderer, patroni, redis};
use crate::verdict::Assessed;

/// `upgrades.md` and `failover-trial.md` beside the README of each store on hosts.
pub(super) fn render_pages(assessed: &Assessed<'_>, renderer: Renderer<'_>) -> Vec<Job> {
    let mut postgres_jobs = Jobs::new(Family::Patroni, renderer);
    let mut redis_jobs = Jobs::new(Family::Redis, renderer);
    patroni::hosts::upkeep::render_pages(assessed, &mut postgres_jobs);
    redis::upkeep::render_pages(assessed, &mut redis_jobs);
    postgres_jobs.done().into_iter().chain(redis_jobs.done()).collect()
}
