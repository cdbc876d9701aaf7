//! The last phase: clients move to the new region in steps, and the recovery is closed.

use super::builder::{ProcedureBuilder, later_dns_changes};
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

/// Stands for the DNS name of the new region's load balancer in commands and checks, until that name is known.
const BALANCER_PLACEHOLDER: &str = "BALANCER";

/// Adds the steps that send clients to the new region, if there is one, and then the steps that close the recovery.
pub(crate) fn add_steps(builder: &mut ProcedureBuilder<'_>) {
    builder.phase = Phase::Traffic;
    let new = builder.find_site(SiteRole::New);
    let survivor = builder.find_site(SiteRole::Primary);
    let primary = survivor.as_ref().or(new.as_ref());
    let last_stage = restore::last_stage(builder.blueprint, builder.intent);

    if let Some(site) = &new {
        put_into_service(builder, site);
    }

    if let Some(site) = primary {
        takeover::await_backups(builder, site);
    }
    declared::add_protection(builder);
    super::archive::add_resume_steps(builder);
    retire_lost_region(builder, last_stage);
    // A restored cluster needs its former archive until it has a backup of its own. These steps wait for that backup
    // only if `await_backups` has already added its step.
    if let Some(site) = primary {
        restore::forget_archives(builder, site, last_stage);
    }
    gitops::add_resume_steps(builder, last_stage);

    if let Some(new) = new
        && let Some(survivor) = survivor
    {
        let step = builder.manual_step(
            StepKind::DecideHome,
            format!("Keep the primary in {}?", survivor.region),
        );
        builder.add_step(step.note(format!(
            "To move it later without loss, plan with --planned --to {}.",
            new.region
        )));
    }
}

/// Adds the steps that give the new region its clients. The load balancer check and the smoke tests come before the
/// changes in Route 53, so that those records do not send clients to a region that cannot serve them.
fn put_into_service(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let is_only_region = builder.find_site(SiteRole::Primary).is_none();
    let manages_dns = !builder.dns_records().is_empty();

    if manages_dns {
        add_balancer_steps(builder, site);
    }
    if is_only_region {
        // The clients that Route 53 does not route move before the smoke tests, because no other region serves them
        // and a smoke test may use the public name.
        clients::add_steps(builder, site);
    }

    if will_serve(builder) {
        for test in smoke_tests(builder, site) {
            builder.add_step(test);
        }
    }
    if builder.blueprint.spec.prometheus().is_some() {
        add_monitoring_step(builder, site);
    }

    if manages_dns {
        shift_traffic(builder, site);
    }
    if is_only_region {
        // If a region survives, the failover phase already has these steps.
        own::add_steps(builder, OwnPhase::Finish);
    } else if will_serve(builder) {
        clients::admit_new_region(builder, site);
    }
}

/// Whether the new region will answer clients. A cold standby has no pod that could.
fn will_serve(builder: &ProcedureBuilder<'_>) -> bool {
    builder.intent.to.is_none() || !builder.has_cold_standby()
}

/// Adds the steps that put the DNS name of the new region's load balancer into the plan, and check that it serves.
///
/// The load balancer may not exist when the plan is made. The plan then has a placeholder for its name, which the DNS
/// script refuses.
fn add_balancer_steps(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let planned_name = builder.intent.new.as_ref().and_then(|new| new.balancer.as_deref());
    add_balancer_name_step(builder, site, planned_name);
    if will_serve(builder) {
        add_balancer_health_step(builder, site, planned_name.unwrap_or(BALANCER_PLACEHOLDER));
    }
}

/// Reads the load balancer's name from the cluster, and either verifies `planned_name` or plans again with that name.
/// If the cluster cannot report the name, `planned_name` is trusted, and a missing name becomes a manual step.
fn add_balancer_name_step(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite, planned_name: Option<&str>) {
    let title = format!("Add the load balancer of {} to the plan", site.region);
    let by_hand = "Plan again with --again --balancer and the DNS name of the load balancer.";
    let Some(query) = balancer_name_query(builder, site) else {
        if planned_name.is_none() {
            builder.add_step(builder.manual_step(StepKind::EdgeName, title).note(by_hand));
        }
        return;
    };

    let name_matches = query.clone().into_check(
        Expect::Prints(planned_name.unwrap_or(BALANCER_PLACEHOLDER).to_owned()),
        "the plan has the name that the command prints",
    );
    let mut step = RecoveryStep::new(StepKind::EdgeName, title)
        .at_site(site)
        .after([name_matches.overrulable()])
        .with_estimate(times::pod_start_time(6))
        .cause(by_hand);
    step.progress = site.diagnostic_commands();
    if planned_name.is_some() {
        // Waiting would not correct a wrong name in the plan, so a mismatch fails at once.
        step.strict = true;
    } else {
        step = step.with_action(StepAction::NameBalancer(query));
    }
    builder.add_step(step);
}

/// The command that prints the load balancer's name from the status of the Gateway or of the first Ingress.
fn balancer_name_query(builder: &ProcedureBuilder<'_>, site: &RecoverySite) -> Option<CommandCall> {
    match effective_ingress(builder.blueprint) {
        Ingress::GatewayApi => {
            let gateway = format!(
                "gateways.gateway.networking.k8s.io/{}",
                builder.blueprint.spec.edge.gateway.name
            );
            let mut gateway_site = site.clone();
            if let Some(namespace) = &builder.blueprint.spec.edge.gateway.namespace {
                gateway_site.namespace = namespace.to_string();
            }
            Some(gateway_site.kubectl(&["get", &gateway, "--output=jsonpath={.status.addresses[0].value}"]))
        }
        Ingress::Alb | Ingress::Nginx | Ingress::Plain => Some(site.kubectl(&[
            "get",
            "ingresses",
            "--output=jsonpath={.items[0].status.loadBalancer.ingress[0].hostname}",
        ])),
        Ingress::None | Ingress::GoogleGlobal => None,
    }
}

/// Requests the health path of each public name directly from `balancer`, because DNS does not lead there yet.
fn add_balancer_health_step(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite, balancer: &str) {
    let title = format!("Check that the load balancer of {} serves requests", site.region);
    let mut step = RecoveryStep::new(StepKind::EdgeReady, title);
    if site.on_kubernetes {
        // The stage is applied again, because it includes the region's probe only once the load balancer has a name.
        step = builder.with_apply(step, site, RecoveryStage::Joining, None);
    }

    let records = builder.dns_records();
    let step = step
        .after(records.iter().map(|record| edge::check_health(record, Some(balancer))))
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

/// Adds the steps that make Route 53 send clients to the new region, after the on-call engineer has approved that.
///
/// If `shares_traffic` allows it, the region gets 5 %, then 25 % and then all of its clients. The error budget is
/// watched after each change, so that a faulty region affects few clients. Otherwise a single change is made.
fn shift_traffic(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let has_survivor = builder.intent.to.is_some();
    let is_gradual = shares_traffic(builder.blueprint, builder.intent);

    if has_survivor {
        add_dns_name_step(builder, site);
    }
    builder.add_step(builder.manual_step(
        StepKind::DecideTraffic,
        format!("Route traffic to {} through DNS?", site.region),
    ));

    let title = format!("Raise the traffic to {} to its full share", site.region);
    let full_share = builder
        .dns_step(StepKind::DnsApply, title, RecoveryStage::Serving)
        .with_mark(if has_survivor { Mark::Redundant } else { Mark::Serves });
    if is_gradual {
        add_partial_share_steps(builder, site);
        add_with_dns_rollback(builder, full_share.before(share_preconditions(site, &SHARES)));
        add_with_dns_rollback(builder, budget_watch_step(builder, StepKind::Watch.into(), site));
    } else {
        add_with_dns_rollback(builder, full_share);
    }
}

/// Creates the new region's own DNS name and health check, which send no clients there yet.
fn add_dns_name_step(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let title = format!("Create the DNS name and health check of {}", site.region);
    let mut step = builder
        .dns_step(StepKind::DnsName, title, RecoveryStage::Joining)
        .superseded_by(later_dns_changes(&SHARES));

    // The DNS steps of the failover phase can be non-blocking, so this step must wait for them explicitly.
    for earlier in &builder.steps {
        if matches!(earlier.id.kind(), Some(StepKind::DnsOut | StepKind::GateClose)) {
            step.needs.push(earlier.id.clone());
        }
    }
    builder.add_step(step);
}

/// Adds a DNS change and a watch of the error budget for each share below 100 %.
fn add_partial_share_steps(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    for (index, percent) in SHARES.into_iter().enumerate() {
        // A resumed run must not go back to this share once a larger share has been applied.
        let later_changes = later_dns_changes(&SHARES[index + 1..]);

        let title = format!("Raise the traffic to {} to {percent}% of its share", site.region);
        let change = builder
            .dns_step(
                StepKind::DnsShare.qualified(percent),
                title,
                RecoveryStage::Share(percent),
            )
            .before(share_preconditions(site, &SHARES[..index]));
        add_with_dns_rollback(builder, change.superseded_by(&later_changes));

        let watch = budget_watch_step(builder, StepKind::Watch.qualified(percent), site);
        add_with_dns_rollback(builder, watch.superseded_by(&later_changes));
    }
}

/// The checks before the region's share grows: it is healthy, and it still has the last of `earlier_shares`.
fn share_preconditions(site: &RecoverySite, earlier_shares: &[u8]) -> Vec<StepCheck> {
    let is_healthy = ProcedureBuilder::dns_script(RecoveryStage::Joining, &["--healthy", &site.region])
        .into_check(Expect::Succeeds, format!("Route 53 finds {} healthy", site.region));
    let mut checks = vec![is_healthy.overrulable()];

    // After a rollback of the traffic, the region could look healthy only because it is idle.
    if let Some(&percent) = earlier_shares.last() {
        let still_has_share = ProcedureBuilder::dns_script(RecoveryStage::Share(percent), &["--check"])
            .into_check(Expect::Succeeds, format!("{} still has {percent}%", site.region));
        checks.push(still_has_share.overrulable());
    }
    checks
}

/// Adds a step whose rollback returns the clients to the surviving regions. There is no rollback command if no region
/// survives, or if Terraform owns the records.
fn add_with_dns_rollback(builder: &mut ProcedureBuilder<'_>, mut step: RecoveryStep) {
    let has_survivor = builder.intent.to.is_some();
    if has_survivor {
        step.undo = builder.dns_change(RecoveryStage::Joining);
    }
    builder.add_step(step);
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
                "Watch the error rate. Roll back if the burn rate of the error budget reaches {BURN}."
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
        "Delete its cluster or isolate it. Keep any database volumes there: they contain the writes that were never \
         replicated.",
    );
    builder.add_step(
        step.note(
            "Remove the replication rules of its buckets. Backups from before the failover no longer expire; delete \
             them after their retention.",
        )
        .non_blocking(),
    );
    // The DNS steps have usually deleted them already. This step covers an older script, and reports a foreign record
    // that still leads to the region. Terraform has no such mode.
    if !builder.dns_records().is_empty() && builder.dns_change(stage).is_some() {
        let prune = ProcedureBuilder::dns_script(stage, &["--prune", lost]).with_timeout(600);
        let gone = prune
            .clone()
            .with_args(&["--check"])
            .into_check(Expect::Succeeds, "none of these records and health checks is left")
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
