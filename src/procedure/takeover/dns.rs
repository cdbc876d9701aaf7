//! Moves the public names in Route 53, and checks that they answer.

use crate::assess::{Estimate, region as times};
use crate::blueprint::raw::DnsFailover;
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::edge;
use crate::procedure::site::RecoverySite;
use crate::procedure::step::{Mark, RecoveryStep};
use crate::procedure::step_id::StepKind;

/// Waits until the public names answer from the living regions, and makes the records say so.
pub(crate) fn public_names(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let records = builder.dns_records();
    let is_lost = builder.intent.lost.is_some();
    if records.is_empty() {
        return;
    }
    let was_secondary = site.region != builder.blueprint.primary().name;
    let gated = records
        .iter()
        .filter(|record| is_lost && was_secondary && record.failover == DnsFailover::Gated);
    let former = &builder.blueprint.primary().name;
    let (gates, shut_outs): (Vec<String>, Vec<String>) = gated
        .filter_map(|record| record.spec.gate.as_ref())
        .map(|gate| (format!("https://{}{}", gate.host, gate.path), gate.shut_out_url(former)))
        .unzip();
    if !gates.is_empty() {
        let step = builder.manual_step(StepKind::DecideGate, format!("Let DNS send clients to {}", site.region));
        builder.add_step(step.note(format!("Delete {}.", gates.join(" and "))).note(format!(
            "Create {}, readable by anybody. This keeps clients away from {former} if it comes back.",
            shut_outs.join(" and ")
        )));
    }
    let change = builder
        .dns_step(
            StepKind::DnsOut,
            "Update the DNS records for the new roles",
            builder.first_stage(),
        )
        .superseded_by([StepKind::DnsName]);
    let balancer = builder
        .blueprint
        .region(&site.region)
        .and_then(|region| region.spec.load_balancer.as_ref());
    let ways = || {
        balancer
            .map(|balancer| Some(balancer.dns_name.as_str()))
            .into_iter()
            .chain([None])
    };
    // Health checks work from the moment of the loss, beside the steps before this one.
    let mut wait = times::dns_failover(builder.blueprint);
    let needs_edit = records
        .iter()
        .any(|record| record.needs_edit(|it| builder.intent.lost.as_ref() == Some(&it.name)));
    let is_automatic = is_lost && !needs_edit && records.iter().all(|record| record.failover == DnsFailover::Automatic);
    if is_automatic
        && !builder.has_cold_standby()
        && wait.seconds <= Some(builder.blueprint.spec.operations.recovery.witness.secs())
    {
        wait = Estimate::up_to(0, "DNS has moved while hagen confirmed the loss (X-DN-2)");
    }
    let answers = RecoveryStep::new(StepKind::EdgeAnswers, "Check that the public names answer")
        .after(
            records
                .iter()
                .flat_map(|record| ways().map(|way| edge::check_health(record, way))),
        )
        .with_estimate(wait)
        .cause_with_command(
            "If the load balancer answers and the public name does not, DNS has not moved. Move it.",
            builder
                .dns_change(builder.first_stage())
                .unwrap_or_else(|| ProcedureBuilder::dns_script(builder.first_stage(), &["--check"])),
        );
    // A drill has no witnesses, so the limit leaves time for DNS in any case.
    let answers = RecoveryStep {
        limit: 2 * times::dns_failover(builder.blueprint).seconds.unwrap_or_default(),
        ..answers
    };
    if !is_lost {
        builder.add_step(change);
        builder.add_step(if builder.has_cold_standby() {
            answers.with_mark(Mark::Serves)
        } else {
            answers
        });
    } else if needs_edit {
        builder.add_step(change.note("A record without failover moves only by this change."));
        builder.add_step(answers.with_mark(Mark::Serves));
    } else {
        builder.add_step(answers.with_mark(Mark::Serves));
        builder.add_step(
            change
                .note("This keeps clients away from the lost region if it comes back by itself.")
                .non_blocking(),
        );
    }
    if !gates.is_empty() {
        let step = builder
            .manual_step(StepKind::GateClose, "Close the DNS gate again")
            .note(format!("Create {}.", gates.join(" and ")))
            .note(format!("Delete {}.", shut_outs.join(" and ")));
        builder.add_step(RecoveryStep {
            needs: vec![StepKind::DnsOut.into()],
            ..step.non_blocking()
        });
    }
}
