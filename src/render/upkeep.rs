//! The pages for planned work on the stores on hosts. They quote the assessment, so they are made after it.

use std::sync::OnceLock;

use serde::Serialize;

use super::{Family, Job, Jobs, Renderer, patroni, redis};
use crate::blueprint::Blueprint;
use crate::plan::Plan;
use crate::verdict::first_failures;
use crate::verdict::model::Assessment;

/// What `hagen assess` derives for one fault of one store, as it prints it.
#[derive(Serialize)]
pub(super) struct Expected {
    outage: String,
    loss: String,
}

/// The assessment, which is made only if a page asks for it.
pub(super) struct Assessed<'a> {
    blueprint: &'a Blueprint,
    assessment: &'a OnceLock<Assessment>,
}

impl Assessed<'_> {
    /// The figures of a store, such as `postgres.main`, after its own fault.
    pub(super) fn expected(&self, scenario: &str, store: &str) -> Option<Expected> {
        let assessment = self.assessment.get_or_init(|| first_failures(self.blueprint));
        let rows = assessment.scenarios.iter().filter(|one| one.id == scenario).flat_map(|one| &one.rows);
        let own = rows.filter(|row| row.of.as_deref() == Some(store) && row.items.iter().any(|item| item == store));
        own.max_by_key(|row| row.outage.working.time).map(|row| Expected {
            outage: row.outage.working.time.to_string(),
            loss: row.loss.as_ref().map_or_else(|| "none".to_owned(), |loss| loss.working.time.to_string()),
        })
    }
}

/// `upgrades.md` and `failover-trial.md` beside the README of each store on hosts.
pub(super) fn pages(plan: &Plan<'_>, renderer: Renderer<'_>, assessment: &OnceLock<Assessment>) -> Vec<Job> {
    let assessed = Assessed { blueprint: plan.blueprint, assessment };
    let (mut of_postgres, mut of_redis) = (Jobs::new(Family::Patroni, renderer), Jobs::new(Family::Redis, renderer));
    patroni::hosts::upkeep::pages(plan, &assessed, &mut of_postgres);
    redis::upkeep::pages(plan, &assessed, &mut of_redis);
    of_postgres.done().into_iter().chain(of_redis.done()).collect()
}
