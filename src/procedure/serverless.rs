//! The recovery of a system that has only Cloud Run and Memorystore. It has no cluster and no stages.

use super::script::ProcedureBuilder;
use super::site::SiteRole;
use super::step::{Mark, Mode, Phase, RecoveryStep};
use super::step_id::StepKind;
use super::{clients, cloud_run, declared, drill, own, traffic};
use crate::assess::Estimate;
use crate::assess::constants::PROVIDER_REPAIR;
use crate::blueprint::raw::OwnPhase;

pub(super) fn add_steps(script: &mut ProcedureBuilder<'_>) {
    let intent = script.intent;
    let Some(to) = script
        .find_site(SiteRole::Primary)
        .or_else(|| script.find_site(SiteRole::New))
    else {
        return;
    };
    script.add_step(decision_step(script, &to.region));
    if intent.lost.is_none() {
        cloud_run::prepare_target(script, &to.region);
    }
    own::add_steps(
        script,
        if intent.lost.is_some() {
            OwnPhase::Fence
        } else {
            OwnPhase::Demote
        },
    );
    declared::add_stop(script);
    if intent.to.is_none() {
        prepare_region(script, &to.region);
    }
    declared::add_takeovers(script);
    own::add_promotions(script);
    clients::add_steps(script, &to);
    traffic::smoke_tests(script, &to)
        .into_iter()
        .for_each(|test| script.add_step(test));
    declared::add_protection(script);
    own::add_steps(script, OwnPhase::Finish);
    drill::add_result(script);
    let page = match &intent.lost {
        None => format!("move-to-{}", to.region),
        Some(_) if intent.to.is_none() && !intent.rebuilds_in_place() => format!("reserve-{}", to.region),
        Some(lost) => format!("region-{lost}"),
    };
    let back = script
        .manual_step(StepKind::RunReturn, "Move the clients back")
        .note(format!("Follow \"The way back\" in runbooks/{page}.md."));
    if let Some(new) = intent.new.as_ref().filter(|_| intent.to.is_some()) {
        script.phase = Phase::Rebuild;
        prepare_region(script, &new.name);
        if intent.rebuilds_in_place() {
            return script.add_step(back.with_mark(Mark::Redundant));
        }
        cloud_run::add_reserve(script, &new.name);
    }
    script.add_step(RecoveryStep {
        mode: Mode::Drill,
        ..back
    });
}

fn decision_step(script: &ProcedureBuilder<'_>, to: &str) -> RecoveryStep {
    let Some(lost) = &script.intent.lost else {
        let step = script
            .manual_step(StepKind::DecideMove, format!("Move the clients to {to}?"))
            .note("Tell people first. The keys and messages in Memorystore do not move with the clients.");
        return RecoveryStep {
            confirm: Some(to.to_owned()),
            ..step
        };
    };
    let step = script.loss_decision(lost).note(
        "hagen cannot check whether the region is down: trust the alerts and Google's status page. If the trouble \
         began with a release, roll that back instead.",
    );
    if script.intent.to.is_none() && script.blueprint.regions.len() > 1 {
        return RecoveryStep {
            title: format!("Give up EVERY running region for {to}?"),
            ..step
        };
    }
    step
}

/// Only a reserve has a root module that waits.
fn prepare_region(script: &mut ProcedureBuilder<'_>, name: &str) {
    if !script.blueprint.spec.reserve_regions.contains_key(name) {
        let step = if script.intent.rebuilds_in_place() {
            script
                .manual_step(StepKind::NewName, format!("Wait until Google has repaired {name}"))
                .note("To build another region instead, plan again with --as and its name.")
        } else {
            script
                .manual_step(
                    StepKind::NewName,
                    format!("Add {name} as a reserve, or wait for Google"),
                )
                .note("Write it into the blueprint with the role reserve, render, and plan again.")
        };
        let source = "no reserve is used, and Google's repair has no time limit".to_owned();
        let time = script.constant_time(PROVIDER_REPAIR);
        script.add_step(step.with_estimate(if time.seconds.is_some() {
            time
        } else {
            Estimate { source, ..time }
        }));
    }
    own::add_steps(script, OwnPhase::Rebuild);
}
