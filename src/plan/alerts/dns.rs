//! Alerts from probes of the public hosts, by name and at each region's load balancer.
//!
//! Route 53's own health is in no exporter that hagen has seen run; these probes ask the same path from here.

use super::context::AlertContext;
use super::model::{AlertRule, constant_series};
use super::probes::{BlackboxProbe, blackbox_probes};
use super::promql::{MetricScope, labels};
use crate::blueprint::names;
use crate::blueprint::raw::Severity;
use crate::path;
use crate::plan::alert_timing;

/// The alerts about the public hosts, and remarks on what is left out.
pub(crate) fn dns_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let probes = blackbox_probes(context);
    let mut remarks = Vec::new();
    if probes.is_empty() && context.blueprint.spec.route53().is_some() {
        remarks.push("monitoring.exporters.blackbox is not set, so the public hosts are not probed".to_owned());
    }
    (
        probes.iter().map(|probe| endpoint_down_alert(context, probe)).collect(),
        remarks,
    )
}

/// The series of one probe.
pub(crate) fn probe_scope(context: &AlertContext<'_>, probe: &BlackboxProbe) -> MetricScope {
    MetricScope::default()
        .label_eq(names::REGION_LABEL, &context.region.name)
        .label_eq("host", &probe.host)
        .label_eq("probe", probe.kind)
        .instance(&[("instance", &probe.url)])
}

fn endpoint_down_alert(context: &AlertContext<'_>, probe: &BlackboxProbe) -> AlertRule {
    let scope = probe_scope(context, probe);
    let metric = scope.metric("probe_success");
    let with = |up: u64| vec![constant_series(scope.series("probe_success", 0, &[]), up)];
    let (timing, component, summary, description) = if probe.kind == "public" {
        (
            alert_timing::PUBLIC_ENDPOINT_DOWN,
            "edge",
            format!("{} does not answer", probe.host),
            "The probe uses the public name, as clients do. DNS, the certificate, the load balancer or a backend has \
             failed, or blackbox_exporter is down."
                .to_owned(),
        )
    } else {
        (
            alert_timing::REGION_ENDPOINT_DOWN,
            "region",
            format!("{} does not answer for {}", context.region.name, probe.host),
            "The probe bypasses DNS and connects to this region's load balancer. The region is not serving, or \
             blackbox_exporter is down. Route 53 probes the same path and removes the region if that fails too \
             (F-DN-01)."
                .to_owned(),
        )
    };
    let mut fires = scope.equality_labels();
    fires.remove(names::REGION_LABEL);
    fires.remove("probe");
    let mut gone = scope.equality_labels();
    // The rule sets `region` itself.
    gone.remove(names::REGION_LABEL);
    AlertRule::new(
        timing.name,
        Severity::Critical,
        format!("max by (host) ({metric}) == 0\nor\nabsent({metric})"),
    )
    .hold(timing.hold)
    .about(labels(&[("component", component)]), &path!["dns", "records"])
    .annotations(summary, description)
    .threshold_reason("every probe failed for a minute")
    .test_fires("no answer", with(0), fires)
    .test_silent("it answers", with(1))
    .fires_without_series(gone)
}
