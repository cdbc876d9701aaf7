//! The recovery of a system that has only Cloud Run and Memorystore. It has no cluster and no stages.

use super::builder::ProcedureBuilder;
use super::site::SiteRole;
use super::step::{Mark, Mode, Phase, RecoveryStep};
use super::step_id::StepKind;
use super::{clients, cloud_run, declared, drill, own, traffic};
use crate::assess::Estimate;
use crate::assess::constants::PROVIDER_REPAIR;
use crate::blueprint::raw::OwnPhase;

pub(super) fn add_steps(builder: &mut ProcedureBuilder<'_>) {
    let intent = builder.intent;
    let Some(to) = builder
        .find_site(SiteRole::Primary)
        .or_else(|| builder.find_site(SiteRole::New))
    else {
        return;
    };
    builder.add_step(decision_step(builder, &to.region));
    if intent.lost.is_none() {
        cloud_run::prepare_target(builder, &to.region);
    }
    own::add_steps(
        builder,
        if intent.lost.is_some() {
            OwnPhase::Fence
        } else {
            OwnPhase::Demote
        },
    );
    declared::add_stop(builder);
    if intent.to.is_none() {
        prepare_region(builder, &to.region);
    }
    declared::add_takeovers(builder);
    own::add_promotions(builder);
    clients::add_steps(builder, &to);
    traffic::smoke_tests(builder, &to)
        .into_iter()
        .for_each(|test| builder.add_step(test));
    declared::add_protection(builder);
    own::add_steps(builder, OwnPhase::Finish);
    drill::add_result(builder);
    // `--as` may name any region, but only a declared reserve has a runbook.
    let mut reserves = builder.blueprint.spec.reserve_regions.keys();
    let is_reserve = reserves.any(|name| name.as_str() == to.region);
    let page = match &intent.lost {
        None => format!("move-to-{}", to.region),
        Some(_) if intent.to.is_none() && is_reserve => format!("reserve-{}", to.region),
        Some(lost) => format!("region-{lost}"),
    };
    let back = builder
        .manual_step(StepKind::RunReturn, "Move the traffic back")
        .note(format!("Follow \"Failback and cleanup\" in runbooks/{page}.md."));
    if let Some(new) = intent.new.as_ref().filter(|_| intent.to.is_some()) {
        builder.phase = Phase::Rebuild;
        prepare_region(builder, &new.name);
        if intent.rebuilds_in_place() {
            return builder.add_step(back.with_mark(Mark::Redundant));
        }
        cloud_run::add_reserve(builder, &new.name);
    }
    builder.add_step(RecoveryStep {
        mode: Mode::Drill,
        ..back
    });
}

fn decision_step(builder: &ProcedureBuilder<'_>, to: &str) -> RecoveryStep {
    let Some(lost) = &builder.intent.lost else {
        let step = builder
            .manual_step(StepKind::DecideMove, format!("Move the traffic to {to}?"))
            .note("Announce the move first. The keys and messages in Memorystore do not move with the traffic.");
        return RecoveryStep {
            confirm: Some(to.to_owned()),
            ..step
        };
    };
    let step = builder.loss_decision(lost).note(
        "hagen cannot check whether the region is down: trust the alerts and Google's status page. If the trouble \
         began with a release, roll that back instead.",
    );
    if builder.intent.to.is_none() && builder.blueprint.regions.len() > 1 {
        return RecoveryStep {
            title: format!("Fail over from EVERY running region to {to}?"),
            ..step
        };
    }
    step
}

/// Only a reserve has a root module that waits.
fn prepare_region(builder: &mut ProcedureBuilder<'_>, name: &str) {
    if !builder.blueprint.spec.reserve_regions.contains_key(name) {
        let step = if builder.intent.rebuilds_in_place() {
            builder
                .manual_step(StepKind::NewName, format!("Wait until Google has repaired {name}"))
                .note("To build another region instead, plan again with --as and its name.")
        } else {
            builder
                .manual_step(
                    StepKind::NewName,
                    format!("Add {name} as a reserve region, or wait until Google has repaired the outage"),
                )
                .note("Add the region to the blueprint with the role reserve, render, and plan again.")
        };
        let source = "no reserve region is used, and Google's repair has no time limit".to_owned();
        let time = builder.constant_time(PROVIDER_REPAIR);
        builder.add_step(step.with_estimate(if time.seconds.is_some() {
            time
        } else {
            Estimate { source, ..time }
        }));
    }
    own::add_steps(builder, OwnPhase::Rebuild);
}
