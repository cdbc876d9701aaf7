//! Moves the clients that Route 53 does not move: those of Cloud Run, and those of names that hagen does not manage.

use std::collections::BTreeSet;

use super::builder::ProcedureBuilder;
use super::site::RecoverySite;
use super::step::Mark;
use super::step_id::StepKind;
use super::{cloud_run, own};
use crate::assess::constants::{DNS_CHANGE, DNS_TTL};
use crate::blueprint::raw::OwnPhase;

/// The public names that neither `dns` nor a provider's own edge moves.
fn unmanaged_names(builder: &ProcedureBuilder<'_>) -> Vec<String> {
    let spec = &builder.blueprint.spec;
    let managed: BTreeSet<String> = builder.dns_records().into_iter().map(|record| record.host).collect();
    let names: BTreeSet<String> = (builder.blueprint.services.iter())
        .filter(|it| it.is_public() && !spec.balances_globally(&it.spec) && !it.spec.is_hosted(&spec.platform))
        .map(|it| {
            it.host
                .clone()
                .unwrap_or_else(|| format!("the public name of {}", it.name))
        })
        .collect();
    names.difference(&managed).cloned().collect()
}

pub(super) fn add_steps(builder: &mut ProcedureBuilder<'_>, to: &RecoverySite) {
    cloud_run::move_clients(builder, &to.region);
    let names = unmanaged_names(builder);
    if own::has_steps(builder, OwnPhase::Dns) || names.is_empty() {
        return own::add_steps(builder, OwnPhase::Dns);
    }
    let subject = match names.as_slice() {
        [name] => name.clone(),
        _ => format!("{} public names", names.len()),
    };
    let title = match builder.intent.lost.as_ref().filter(|_| !builder.moves_primary()) {
        Some(lost) => format!("Remove {lost} from the DNS records of {subject}, if it receives traffic"),
        None => format!("Point {subject} at {}", to.region),
    };
    let balancer = builder
        .blueprint
        .region(&to.region)
        .and_then(|region| region.spec.load_balancer.as_ref());
    let address = balancer
        .filter(|_| builder.intent.to.is_some())
        .map(|it| format!(", {}", it.dns_name));
    let public = || builder.blueprint.services.iter().filter(|service| service.is_public());
    let change = DNS_CHANGE
        .for_services(builder.blueprint, public())
        .with_description("the on-call engineer updates the public DNS records");
    let step = builder
        .manual_step(StepKind::DnsMove, title)
        .note(format!(
            "hagen does not manage {}, so no other step moves those clients.",
            names.join(", ")
        ))
        .note(format!(
            "At your DNS provider or CDN, point the names to the load balancer of {}{}. Approve when they answer from \
             there.",
            to.region,
            address.unwrap_or_default()
        ))
        .note("To replace this manual step, add a step with the phase dns to operations.recovery.steps.")
        .with_estimate(change.then(DNS_TTL.for_services(builder.blueprint, public())).into());
    // After a planned move, the former region goes on serving unless the strategy stops its services.
    let is_urgent = builder.moves_primary() && (builder.intent.lost.is_some() || builder.has_cold_standby());
    builder.add_step(if is_urgent {
        step.with_mark(Mark::Serves)
    } else {
        step.non_blocking()
    });
}

/// Only the team knows whether its DNS sends clients to a secondary region.
pub(super) fn admit_new_region(builder: &mut ProcedureBuilder<'_>, new: &RecoverySite) {
    let names = unmanaged_names(builder);
    if !names.is_empty() {
        let title = format!("Add {} to the records at your DNS provider", new.region);
        let note = format!(
            "hagen does not manage {}. If only the primary region should receive traffic, just approve.",
            names.join(", ")
        );
        builder.add_step(
            builder
                .manual_step(StepKind::DnsMove.qualified(&new.region), title)
                .note(note)
                .non_blocking(),
        );
    }
}
