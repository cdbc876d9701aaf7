//! The last phase: clients move to the new region in steps, and the recovery is closed.

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect, StepCheck};
use super::intent::{RecoveryStage, SHARES, shares_traffic};
use super::site::{RecoverySite, SiteRole};
use super::step::{Mark, Phase, RecoveryStep, StepAction};
use super::step_id::{StepId, StepKind};
use super::{clients, declared, edge, gitops, own, restore, takeover};
use crate::assess::{Estimate, region as times};
use crate::blueprint::raw::{Ingress, OwnPhase};
use crate::path;
use crate::plan::edge::effective_ingress;

/// The burn rate that spends 2 % of a 30-day budget in one hour. The fastest alert pages at the same rate.
const BURN: f64 = 14.4;

pub(crate) fn add_steps(builder: &mut ProcedureBuilder<'_>) {
    builder.phase = Phase::Traffic;
    let new = builder.find_site(SiteRole::New);
    let primary = builder.find_site(SiteRole::Primary);
    if let Some(site) = &new {
        let has_records = !builder.dns_records().is_empty();
        if has_records {
            add_balancer_steps(builder, site);
        }
        if primary.is_none() {
            // No other region serves, and a smoke test may ask for the public name.
            clients::add_steps(builder, site);
        }
        if will_serve(builder) {
            smoke_tests(builder, site)
                .into_iter()
                .for_each(|test| builder.add_step(test));
        }
        if builder.blueprint.spec.prometheus().is_some() {
            add_monitoring_step(builder, site);
        }
        if has_records {
            shift_traffic(builder, site);
        }
        if primary.is_none() {
            own::add_steps(builder, OwnPhase::Finish);
        } else if will_serve(builder) {
            clients::admit_new_region(builder, site);
        }
    }
    if let Some(site) = primary.as_ref().or(new.as_ref()) {
        takeover::await_backups(builder, site);
    }
    declared::add_protection(builder);
    super::archive::add_resume_steps(builder);
    let last = restore::last_stage(builder.blueprint, builder.intent);
    retire_lost_region(builder, last);
    if let Some(site) = primary.as_ref().or(new.as_ref()) {
        restore::forget_archives(builder, site, last);
    }
    gitops::add_resume_steps(builder, last);
    if let Some(new) = new
        && let Some(primary) = primary
    {
        let step = builder.manual_step(StepKind::DecideHome, format!("Keep the primary in {}?", primary.region));
        builder.add_step(step.note(format!(
            "To move it later without loss, plan with --planned --to {}.",
            new.region
        )));
    }
}

/// Whether the new region will answer clients. A cold standby has no pod that could.
fn will_serve(builder: &ProcedureBuilder<'_>) -> bool {
    builder.intent.to.is_none() || !builder.has_cold_standby()
}

fn add_balancer_steps(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let known = builder.intent.new.as_ref().and_then(|new| new.balancer.as_deref());
    let gateway = format!(
        "gateways.gateway.networking.k8s.io/{}",
        builder.blueprint.spec.edge.gateway.name
    );
    let mut owner = site.clone();
    if let Some(namespace) = &builder.blueprint.extensions().edge.gateway.namespace {
        owner.namespace = namespace.to_string();
    }
    let address = match effective_ingress(builder.blueprint) {
        Ingress::GatewayApi => {
            Some(owner.kubectl(&["get", &gateway, "--output=jsonpath={.status.addresses[0].value}"]))
        }
        Ingress::Alb | Ingress::Nginx => Some(site.kubectl(&[
            "get",
            "ingresses",
            "--output=jsonpath={.items[0].status.loadBalancer.ingress[0].hostname}",
        ])),
        Ingress::None | Ingress::GoogleGlobal => None,
    };
    let name = known.unwrap_or("BALANCER");
    let title = format!("Add the load balancer of {} to the plan", site.region);
    let by_hand = "Plan again with --again --balancer and the DNS name of the load balancer.";
    match address {
        Some(command) => {
            let is_named = command.clone().into_check(
                Expect::Prints(name.to_owned()),
                "the plan has the name that the command prints",
            );
            let mut step = RecoveryStep::new(StepKind::EdgeName, title)
                .at_site(site)
                .after([is_named.overrulable()])
                .with_estimate(times::pod_start_time(6));
            step.actions
                .extend(known.is_none().then_some(StepAction::NameBalancer(command)));
            builder.add_step(RecoveryStep {
                progress: site.diagnostic_commands(),
                strict: known.is_some(),
                ..step.cause(by_hand)
            });
        }
        None if known.is_none() => builder.add_step(builder.manual_step(StepKind::EdgeName, title).note(by_hand)),
        None => {}
    }
    if !will_serve(builder) {
        return;
    }
    let step = RecoveryStep::new(
        StepKind::EdgeReady,
        format!("Check that the load balancer of {} serves", site.region),
    );
    // With the name, the stage has gained the probe of the region.
    let step = if site.on_kubernetes {
        builder.with_apply(step, site, RecoveryStage::Joining, None)
    } else {
        step
    }
    .after(
        builder
            .dns_records()
            .iter()
            .map(|record| edge::check_health(record, Some(name))),
    )
    .with_estimate(times::dns_change())
    .cause("The certificate may not be issued yet, or the load balancer has no healthy target.");
    builder.add_step(step);
}

/// The user's smoke tests of a region.
pub(crate) fn smoke_tests(builder: &ProcedureBuilder<'_>, site: &RecoverySite) -> Vec<RecoveryStep> {
    let mut steps = Vec::new();
    for (name, test) in &builder.blueprint.spec.operations.checks {
        let words = test.command_line(&site.region, &site.context, &site.namespace);
        let call = CommandCall::of_user(&words).with_timeout(test.timeout.secs());
        let passes = call
            .into_check(Expect::Passes, "the test ends with status 0")
            .check_once()
            .overrulable();
        let step = RecoveryStep::new(
            StepKind::Check.qualified(name).qualified(&site.region),
            format!("Run your smoke test {name} in {}", site.region),
        )
        .after([StepCheck { writes: true, ..passes }])
        .with_estimate(Estimate::from_field(
            Some(test.timeout),
            &path!["operations", "checks", name, "timeout"],
        ));
        steps.push(RecoveryStep { strict: true, ..step });
    }
    steps
}

fn shift_traffic(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let step = builder.dns_step(
        StepKind::DnsName,
        format!("Create the DNS name and health check of {}", site.region),
        RecoveryStage::Joining,
    );
    let ids: Vec<StepId> = SHARES
        .iter()
        .map(|percent| StepKind::DnsShare.qualified(percent))
        .chain([StepKind::DnsApply.into()])
        .collect();
    let survives = builder.intent.to.is_some();
    let shares = shares_traffic(builder.blueprint, builder.intent);
    if survives {
        let earlier = builder.steps.iter().map(|step| step.id.clone());
        let needs = earlier
            .filter(|id| matches!(id.kind(), Some(StepKind::DnsOut | StepKind::GateClose)))
            .collect();
        builder.add_step(RecoveryStep {
            needs,
            ..step.superseded_by(&ids)
        });
    }
    builder.add_step(builder.manual_step(
        StepKind::DecideTraffic,
        format!("Let DNS send clients to {}?", site.region),
    ));
    let back = builder.dns_change(RecoveryStage::Joining).filter(|_| survives);
    let healthy = ProcedureBuilder::dns_script(RecoveryStage::Joining, &["--healthy", &site.region]);
    let healthy = healthy
        .into_check(Expect::Succeeds, format!("Route 53 finds {} healthy", site.region))
        .overrulable();
    // After somebody has moved the traffic back, an idle region must not pass as a healthy one.
    let still = |at: usize| {
        let percent = *SHARES.get(at.checked_sub(1)?).filter(|_| shares)?;
        let command = ProcedureBuilder::dns_script(RecoveryStage::Share(percent), &["--check"]);
        Some(
            command
                .into_check(Expect::Succeeds, format!("{} still has {percent}%", site.region))
                .overrulable(),
        )
    };
    for (at, percent) in SHARES.into_iter().enumerate().filter(|_| shares) {
        let step = builder.dns_step(
            &ids[at],
            format!("Give {} {percent}% of its clients", site.region),
            RecoveryStage::Share(percent),
        );
        builder.add_step(RecoveryStep {
            undo: back.clone(),
            ..step
                .before([healthy.clone()])
                .before(still(at))
                .superseded_by(&ids[at + 1..])
        });
        builder.add_step(RecoveryStep {
            undo: back.clone(),
            ..budget_watch_step(builder, StepKind::Watch.qualified(percent), site).superseded_by(&ids[at + 1..])
        });
    }
    let step = builder.dns_step(
        StepKind::DnsApply,
        format!("Give {} its full share in DNS", site.region),
        RecoveryStage::Serving,
    );
    let step = step
        .before(shares.then_some(healthy))
        .before(still(SHARES.len()))
        .with_mark(if survives { Mark::Redundant } else { Mark::Serves });
    builder.add_step(RecoveryStep {
        undo: back.clone(),
        ..step
    });
    if shares {
        builder.add_step(RecoveryStep {
            undo: back,
            ..budget_watch_step(builder, StepKind::Watch.into(), site)
        });
    }
}

/// Watches the error budget. The step is manual if no Prometheus is known.
fn budget_watch_step(builder: &ProcedureBuilder<'_>, id: StepId, site: &RecoverySite) -> RecoveryStep {
    let blueprint = builder.inputs.joining.unwrap_or(builder.plan).blueprint;
    let recovery = &blueprint.spec.operations.recovery;
    let time = Estimate::from_field(Some(recovery.watch), &path!["operations", "recovery", "watch"]);
    let regional = blueprint
        .spec
        .prometheus()
        .and_then(|m| m.prometheus.endpoints.get(&site.region));
    let address = recovery
        .prometheus
        .as_ref()
        .map(ToString::to_string)
        .or(regional.map(|host| format!("http://{host}")));
    let title = format!("Watch the error budget of {} for {:#}", site.region, recovery.watch);
    let Some(address) = address else {
        return builder
            .manual_step(id, title)
            .note(format!(
                "Watch the error rate. Go back if the budget burns {BURN} times too fast."
            ))
            .with_estimate(time);
    };
    let by_service = |series: &str| format!("max by (service) (service:{series}{{region=\"{}\"}})", site.region);
    let query = format!(
        "max({} / (1 - {}) >= 0)",
        by_service("request_errors:ratio_rate5m"),
        by_service("slo_objective:ratio")
    );
    let quiet = CommandCall::prometheus_query(&address, &query)
        .into_check(Expect::Below(BURN), format!("the highest burn rate is below {BURN}"));
    let step = RecoveryStep::new(id, title)
        .after([quiet.check_once().overrulable()])
        .with_estimate(time);
    let step =
        step.cause("If the query has no value, the region has no requests yet, or this Prometheus does not scrape it.");
    RecoveryStep {
        hold: recovery.watch.secs(),
        strict: true,
        ..step
    }
}

fn add_monitoring_step(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let query = format!("1 - max(ALERTS{{alertname=\"Watchdog\",region=\"{}\"}})", site.region);
    let address = builder.blueprint.spec.operations.recovery.prometheus.as_ref();
    let arrives = address.map(|url| {
        CommandCall::prometheus_query(url.as_str(), &query)
            .into_check(Expect::Below(1.0), "the region's Watchdog arrives")
    });
    let step = builder.manual_step(
        StepKind::MonGlobal,
        format!("Add {} to the global monitoring", site.region),
    );
    builder.add_step(
        step.note("Deploy serving/global/alerts.")
            .after(arrives.map(StepCheck::overrulable))
            .non_blocking(),
    );
}

/// Ends the watch over the lost region, and removes its records.
fn retire_lost_region(builder: &mut ProcedureBuilder<'_>, stage: RecoveryStage) {
    let Some(lost) = builder.intent.lost.as_ref() else {
        return;
    };
    if builder.intent.rebuilds_in_place() {
        return;
    }
    let step = builder.manual_step(StepKind::FenceEnd, format!("Make sure that {lost} cannot start again"));
    let step = step.note(
        "Delete its cluster or cut it off. Keep any database volumes there: they hold the writes that never left it.",
    );
    builder.add_step(
        step.note(
            "Remove the replication rules of its buckets. Backups from before the failover no longer expire; delete \
             them after their retention.",
        )
        .non_blocking(),
    );
    // Terraform has deleted them with the first stage.
    if !builder.dns_records().is_empty() && builder.dns_change(stage).is_some() {
        let prune = ProcedureBuilder::dns_script(stage, &["--prune", lost]).with_timeout(600);
        let gone = prune
            .clone()
            .with_args(&["--check"])
            .into_check(Expect::Succeeds, "none of them is left")
            .check_once();
        let step = RecoveryStep::new(
            StepKind::Clean,
            format!("Delete the DNS records and health checks of {lost}"),
        )
        .note(format!(
            "To list them first, run: {}",
            prune.clone().with_args(&["--dry-run"]).shell_line()
        ))
        .with_command(prune)
        .after([gone])
        .with_estimate(times::dns_change());
        builder.add_step(RecoveryStep {
            needs: vec![StepKind::FenceEnd.into()],
            ..step.non_blocking()
        });
    }
}
