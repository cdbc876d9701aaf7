//! Hands the steps of `hagen recover` to the scenarios.

use crate::assess::derivation::Term;
use crate::assess::scenarios::{RegionRecovery, StepWork};
use crate::blueprint::storage::reserve_regions;
use crate::blueprint::{Blueprint, ItemRef};
use crate::plan::Plan;
use crate::procedure::intent::{Intent, NewRegion};
use crate::procedure::step::Mark;
use crate::procedure::step_id::{StepId, StepKind};
use crate::procedure::{Inputs, Procedure};

/// The steps that `hagen recover plan --lost REGION` would write.
pub(super) fn plan_recovery(plan: &Plan<'_>, lost: &str) -> RegionRecovery {
    let to = Intent::choose_survivor(plan.blueprint, lost);
    let new = to.is_none().then(|| NewRegion::default_for(plan.blueprint));
    derive_recovery(plan, Intent { lost: Some(lost.to_owned()), to, new, restore: None })
}

/// The steps that build a region after the loss of all that run.
pub(super) fn plan_rebuild(blueprint: &Blueprint, new: NewRegion) -> RegionRecovery {
    let mut alone = blueprint.clone();
    alone.regions = vec![blueprint.primary().clone()];
    derive_recovery(
        &Plan::new(&alone),
        Intent { lost: Some(alone.primary().name.clone()), to: None, new: Some(new), restore: None },
    )
}

pub(super) fn derive_recovery(plan: &Plan<'_>, intent: Intent) -> RegionRecovery {
    let procedure = Procedure::new(plan, &intent, &Inputs { arguments: &|_| Vec::new(), joining: None, guessed: &[] });
    let unplanned =
        || Term::unbounded("rebuild", "people restore it without a plan from hagen", "X-HU-2").by_people().into();
    let serves = procedure
        .derivation(&[Mark::Writes, Mark::Serves])
        .or_else(|| procedure.derivation(&[Mark::Redundant]))
        .unwrap_or_else(unplanned);
    let mut recovery = RegionRecovery {
        survivor: intent.to,
        reserve: intent
            .new
            .and_then(|new| reserve_regions(&plan.blueprint.spec).into_iter().find(|it| it.name == new.name)),
        writes: procedure.derivation(&[Mark::Writes]).unwrap_or_else(|| serves.clone()),
        serves,
        ..RegionRecovery::default()
    };
    for step in procedure.steps_of(false) {
        for work in step_work(plan.blueprint, &step.id) {
            recovery.step_ids.entry(work).or_default().push(step.id.to_string());
        }
    }
    recovery
}

fn step_work(blueprint: &Blueprint, id: &StepId) -> Vec<StepWork> {
    use StepKind as K;
    let Some(kind) = id.kind() else { return Vec::new() };
    // The steps of the only database do not name it.
    let name = id.qualifier().or(blueprint.postgres.first().map(|it| it.name.as_str())).unwrap_or_default();
    let data = |item: ItemRef<'_>| vec![StepWork::ProvidesData(item.to_string())];
    match kind {
        K::SeeLost | K::DecideLost => vec![StepWork::Decides],
        K::PgPromote | K::PgReplace | K::PgRestore | K::PgSeed => data(ItemRef::Postgres(name)),
        K::ProjectLoad => blueprint.supabase_database().map(|it| data(ItemRef::Postgres(&it.name))).unwrap_or_default(),
        K::RedisPromote | K::RedisForm => data(ItemRef::Redis(name)),
        K::StorePromote | K::StoreRestore | K::StoreEmpty | K::StoreLost => data(ItemRef::Store(name)),
        K::BrokerMove => data(ItemRef::Broker(name)),
        K::SvcSize | K::SvcStart | K::RunReady | K::RunSize => vec![StepWork::StartsServices],
        K::RunCreate => vec![StepWork::StartsServices, StepWork::AppliesTerraform],
        K::RunClients | K::NewInfra => vec![StepWork::AppliesTerraform],
        K::ProjectRepoint | K::FunctionsMove => vec![StepWork::StartsServices, StepWork::DeploysCode],
        K::DnsOut | K::DnsName | K::DnsApply => {
            let is_in_terraform = blueprint.spec.route53().is_some_and(|dns| dns.is_in_terraform());
            [StepWork::EditsRecords].into_iter().chain(is_in_terraform.then_some(StepWork::AppliesTerraform)).collect()
        }
        K::EdgeAnswers | K::EdgeReady | K::DnsMove | K::RunAnswers => vec![StepWork::AdmitsClients],
        _ => Vec::new(),
    }
}
