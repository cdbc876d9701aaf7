//! Alerts from kube-state-metrics: zones, nodes, services, unschedulable pods, autoscalers and disruption budgets.
//!
//! Both sides of every join are aggregated: with two kube-state-metrics a plain join is an error, and errors are
//! silent. The zones need kube-state-metrics' `--metric-labels-allowlist=nodes=[topology.kubernetes.io/zone]`.

use std::collections::BTreeMap;

use super::batch::{SERVICE, ServiceBatch};
use super::context::AlertContext;
use super::model::{AlertRule, TestSeries, constant_series, counter_series};
use super::postgres::concat_series;
use super::promql::{MetricLabels, MetricScope, copy_label, labels, quote_string};
use crate::blueprint::raw::Severity;
use crate::path;
use crate::plan::alert_timing;

/// The label that kube-state-metrics makes of a node's zone.
pub(crate) const ZONE: &str = "label_topology_kubernetes_io_zone";

/// The alerts about what runs on Kubernetes in a region.
pub(crate) fn kubernetes_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    if !context.uses_kubernetes() {
        return Vec::new();
    }
    let origin = path!["regions", &context.region.name];
    let about = labels(&[("component", "kubernetes")]);
    let scope = context.namespace_scope();
    let has_zones = context.blueprint.has_zone_labels(context.region);
    let mut all = vec![exporter_absent_alert()];
    all.extend(has_zones.then(zone_labels));
    all.push(node_not_ready());
    all.extend(
        context
            .region
            .spec
            .zones
            .iter()
            .filter(|_| has_zones)
            .map(|zone| zone_lost(zone)),
    );
    all.extend([
        unschedulable_alert(&scope),
        pod_not_ready(&scope),
        restart_loop_alert(&scope),
        statefulset_alert(&scope),
        disruption_budget_alert(&scope),
    ]);
    if context
        .blueprint
        .services
        .iter()
        .any(|s| s.on_kubernetes() && s.autoscaled(context.region))
    {
        all.extend([autoscaler_maximum_alert(&scope), autoscaler_metrics_alert(&scope)]);
    }
    let mut all: Vec<AlertRule> = all
        .into_iter()
        .map(|alert| alert.about(about.clone(), &origin))
        .collect();
    let mut by_replicas: BTreeMap<u32, Vec<&str>> = BTreeMap::new();
    for service in context.blueprint.services.iter().filter(|s| s.is_deployment()) {
        by_replicas
            .entry(service.replicas(context.region).0)
            .or_default()
            .push(&service.name);
    }
    // A service that is kept at zero has no pod to miss.
    by_replicas.remove(&0);
    let running = by_replicas.values().flatten().copied().collect();
    all.extend(
        ServiceBatch::split("kubernetes-services", running, None)
            .iter()
            .map(|batch| service_down_alert(&scope, batch)),
    );
    for (declared, services) in by_replicas.into_iter().filter(|(declared, _)| *declared > 1) {
        let batches = ServiceBatch::split(&format!("kubernetes-{declared}-replicas"), services, Some("replicas"));
        all.extend(
            batches
                .iter()
                .map(|batch| replicas_missing_alert(&scope, batch, declared)),
        );
    }
    all.extend(super::jobs::job_alerts(context));
    all
}

fn node_series(node: &str, zone: &str, ready: u64) -> Vec<TestSeries> {
    let condition = labels(&[("node", node), ("condition", "Ready"), ("status", "true")]);
    vec![
        constant_series(
            super::promql::format_series("kube_node_status_condition", &condition),
            ready,
        ),
        constant_series(
            super::promql::format_series("kube_node_labels", &labels(&[("node", node), (ZONE, zone)])),
            1,
        ),
    ]
}

/// 1 for each node that is ready.
pub(crate) const READY: &str = "kube_node_status_condition{condition=\"Ready\",status=\"true\"}";

fn exporter_absent_alert() -> AlertRule {
    AlertRule::new("KubeStateMetricsAbsent", Severity::Critical, format!("absent({READY})"))
        .for_minutes(2)
        .annotations(
            "This region's Kubernetes metrics are missing",
            "kube-state-metrics is down or is not scraped. Alerts about nodes, pods and autoscalers cannot fire until \
             it is back.",
        )
        .threshold_reason("the metric is absent (R-AL-21)")
        .fires_without_series(labels(&[("condition", "Ready"), ("status", "true")]))
        .test_silent("nodes are known", node_series("node-1", "zone-a", 1))
}

fn zone_labels() -> AlertRule {
    let known = format!("kube_node_labels{{{ZONE}=~\".+\"}}");
    AlertRule::new("NodeZonesUnknown", Severity::Warning, format!("absent({known})"))
        .for_minutes(10)
        .annotations(
            "kube-state-metrics does not report the zones of the nodes",
            "The loss of a zone cannot be detected. Start kube-state-metrics with \
             --metric-labels-allowlist=nodes=[topology.kubernetes.io/zone].",
        )
        .threshold_reason("the metric is absent (R-AL-21)")
        .fires_without_series(MetricLabels::new())
        .test_silent("zones are known", node_series("node-1", "zone-a", 1))
}

fn node_not_ready() -> AlertRule {
    AlertRule::new(
        "NodeNotReady",
        Severity::Warning,
        format!("max by (node) ({READY}) == 0"),
    )
    .for_minutes(5)
    .annotations(
        "A node is not ready",
        "{{ $labels.node }} is not ready or is unreachable. Its pods move when their toleration expires. A lost \
         node has the status `unknown`, not `false` (R-AL-22).",
    )
    .threshold_reason("a node that restarts is back within 5 min")
    .test_fires(
        "it is lost",
        node_series("node-1", "zone-a", 0),
        labels(&[("node", "node-1")]),
    )
    .test_silent("it is ready", node_series("node-1", "zone-a", 1))
}

fn zone_lost(zone: &str) -> AlertRule {
    let of_zone = format!("kube_node_labels{{{ZONE}={}}}", quote_string(zone));
    // Deleted nodes have no series, which counts as none ready. The alert is silent if no zone is known at all.
    let ready = format!("max by (node) ({READY})\n* on (node)\nmax by (node) ({of_zone})");
    let expr = format!(
        "(sum(\n  {}\n) or vector(0)) == 0\nunless on ()\nabsent(kube_node_labels{{{ZONE}=~\".+\"}})",
        ready.replace('\n', "\n  ")
    );
    let with = |ready: u64| node_series(&format!("node-{zone}"), zone, ready);
    let mut alert = AlertRule::new("ZoneLost", Severity::Critical, expr)
        .for_minutes(1)
        .annotations(
            format!("Zone {zone} has no ready node"),
            "The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone \
             is not covered.",
        )
        .threshold_reason("at least one node is ready in each declared zone")
        .test_fires("its node is lost", with(0), MetricLabels::new())
        .test_silent("its node is ready", with(1));
    alert.labels.insert("zone".to_owned(), zone.to_owned());
    alert
}

fn unschedulable_alert(scope: &MetricScope) -> AlertRule {
    let metric = scope.metric("kube_pod_status_unschedulable");
    let pod = |value: u64| {
        vec![constant_series(
            scope.series("kube_pod_status_unschedulable", 0, &[("pod", "a-1"), ("uid", "1")]),
            value,
        )]
    };
    AlertRule::new(
        "PodsUnschedulable",
        Severity::Warning,
        format!("sum(max by (pod) ({metric})) > 0"),
    )
    .for_minutes(5)
    .annotations(
        "Pods cannot be scheduled",
        "No node has enough capacity or satisfies the spread constraints and volumes of the pods. After the loss \
         of a zone, these pods are the missing capacity.",
    )
    .threshold_reason("none")
    .test_fires("one waits", pod(1), MetricLabels::new())
    .test_silent(
        "none waits: then there is no series",
        vec![constant_series(
            scope.series("kube_pod_status_ready", 0, &[("pod", "a-1"), ("condition", "true")]),
            1,
        )],
    )
}

fn pod_not_ready(scope: &MetricScope) -> AlertRule {
    let unready = scope.select("kube_pod_status_ready", &["condition=\"false\""]);
    let running = scope.select("kube_pod_status_phase", &["phase=\"Running\""]);
    let expr = format!(
        "max by (namespace, pod) ({unready}) == 1\nand on (namespace, pod)\nmax by (namespace, pod) ({running}) == 1"
    );
    let with = |running: u64| {
        concat_series(
            vec![constant_series(
                scope.series("kube_pod_status_ready", 0, &[("pod", "a-1"), ("condition", "false")]),
                1,
            )],
            vec![constant_series(
                scope.series("kube_pod_status_phase", 0, &[("pod", "a-1"), ("phase", "Running")]),
                running,
            )],
        )
    };
    let mut fires = scope.equality_labels();
    fires.insert("pod".to_owned(), "a-1".to_owned());
    AlertRule::new("PodNotReady", Severity::Warning, expr)
        .for_minutes(10)
        .annotations(
            "A running pod is not ready",
            "{{ $labels.pod }} receives no traffic. This alert ignores the finished pods of jobs (R-AL-07).",
        )
        .threshold_reason("a start takes less than 10 min")
        .test_fires("it is not ready", with(1), fires)
        .test_silent("a finished job's pod", with(0))
}

fn restart_loop_alert(scope: &MetricScope) -> AlertRule {
    const METRIC: &str = "kube_pod_container_status_restarts_total";
    let own = [("pod", "a-1"), ("container", "a")];
    let mut fires = scope.equality_labels();
    fires.extend(labels(&own));
    // The kubelet waits up to 5 minutes between two starts, so a loop has at least five restarts in this window.
    let expr = format!(
        "max by (namespace, pod, container) (increase({}[30m])) > 3",
        scope.metric(METRIC)
    );
    AlertRule::new("ContainerRestartLoop", Severity::Warning, expr)
        .for_minutes(5)
        .annotations(
            "A container restarts again and again",
            "{{ $labels.container }} in {{ $labels.pod }} crashes, runs out of memory or fails its liveness probe. \
             Read its last log with kubectl logs --previous.",
        )
        .threshold_reason("more than 3 restarts in 30 min")
        .test_fires(
            "it restarts every minute",
            vec![counter_series(scope.series(METRIC, 0, &own), 1)],
            fires,
        )
        .test_silent(
            "it restarted long ago",
            vec![constant_series(scope.series(METRIC, 0, &own), 9)],
        )
}

fn statefulset_alert(scope: &MetricScope) -> AlertRule {
    let wanted = scope.metric("kube_statefulset_replicas");
    let ready = scope.metric("kube_statefulset_status_replicas_ready");
    let by = "max by (namespace, statefulset)";
    let with = |ready: u64| {
        concat_series(
            vec![constant_series(
                scope.series("kube_statefulset_replicas", 0, &[("statefulset", "a")]),
                3,
            )],
            vec![constant_series(
                scope.series("kube_statefulset_status_replicas_ready", 0, &[("statefulset", "a")]),
                ready,
            )],
        )
    };
    let mut fires = scope.equality_labels();
    fires.insert("statefulset".to_owned(), "a".to_owned());
    AlertRule::new(
        "StatefulSetReplicasMissing",
        Severity::Warning,
        format!("{by} ({wanted})\n-\n{by} ({ready})\n> 0"),
    )
    .for_minutes(10)
    .annotations(
        "A StatefulSet has too few ready pods",
        "{{ $labels.statefulset }} is missing a pod. The pod is a member or node of a data store, and is bound to \
         its volume and zone.",
    )
    .threshold_reason("a start takes less than 10 min")
    .test_fires("one of three is missing", with(2), fires)
    .test_silent("all are ready", with(3))
}

/// Some budgets allow no eviction by design. CloudNativePG keeps one for its primary, and switches over for a drain. So
/// the alert also needs a missing pod.
fn disruption_budget_alert(scope: &MetricScope) -> AlertRule {
    const STATUS: [&str; 3] = [
        "kube_poddisruptionbudget_status_pod_disruptions_allowed",
        "kube_poddisruptionbudget_status_current_healthy",
        "kube_poddisruptionbudget_status_expected_pods",
    ];
    let [allowed, healthy, expected] =
        STATUS.map(|name| format!("max by (namespace, poddisruptionbudget) ({})", scope.metric(name)));
    let series = |(name, value)| constant_series(scope.series(name, 0, &[("poddisruptionbudget", "a")]), value);
    let with = |values: [u64; 3]| STATUS.into_iter().zip(values).map(series).collect::<Vec<_>>();
    let mut fires = scope.equality_labels();
    fires.insert("poddisruptionbudget".to_owned(), "a".to_owned());
    AlertRule::new(
        "DisruptionBudgetExhausted",
        Severity::Warning,
        format!("{allowed} == 0\nand on (namespace, poddisruptionbudget)\n{healthy}\n<\n{expected}"),
    )
    .for_minutes(15)
    .annotations(
        "A PodDisruptionBudget allows no evictions",
        "{{ $labels.poddisruptionbudget }} blocks node drains indefinitely. One of its pods is already missing.",
    )
    .threshold_reason("a drained pod is back within 15 min")
    .test_fires("one of three pods is missing", with([0, 2, 3]), fires)
    .test_silent("one eviction is allowed", with([1, 3, 3]))
    .test_silent("the budget protects a healthy primary", with([0, 1, 1]))
}

fn autoscaler_maximum_alert(scope: &MetricScope) -> AlertRule {
    let by = "max by (namespace, horizontalpodautoscaler)";
    let desired = scope.metric("kube_horizontalpodautoscaler_status_desired_replicas");
    let most = scope.metric("kube_horizontalpodautoscaler_spec_max_replicas");
    let with = |desired: u64| {
        concat_series(
            vec![constant_series(
                scope.series(
                    "kube_horizontalpodautoscaler_status_desired_replicas",
                    0,
                    &[("horizontalpodautoscaler", "a")],
                ),
                desired,
            )],
            vec![constant_series(
                scope.series(
                    "kube_horizontalpodautoscaler_spec_max_replicas",
                    0,
                    &[("horizontalpodautoscaler", "a")],
                ),
                10,
            )],
        )
    };
    let mut fires = scope.equality_labels();
    fires.insert("horizontalpodautoscaler".to_owned(), "a".to_owned());
    // An autoscaler with a fixed size is always at its maximum.
    let minimum = "kube_horizontalpodautoscaler_spec_min_replicas";
    let least = scope.metric(minimum);
    let fixed_size = vec![constant_series(
        scope.series(minimum, 0, &[("horizontalpodautoscaler", "a")]),
        10,
    )];
    let expr = format!("{by} ({desired})\n>=\n{by} ({most})\nunless\n{by} ({least})\n==\n{by} ({most})");
    AlertRule::new("AutoscalerAtMaximum", Severity::Warning, expr)
        .for_minutes(15)
        .annotations(
            "An autoscaler has reached its maximum",
            "{{ $labels.horizontalpodautoscaler }} cannot add pods if the load rises further (X-K8-6).",
        )
        .threshold_reason("services.*.replicas.max")
        .test_fires("10 of 10", with(10), fires)
        .test_silent("3 of 10", with(3))
        .test_silent("its minimum is 10, too", concat_series(with(10), fixed_size))
}

fn autoscaler_metrics_alert(scope: &MetricScope) -> AlertRule {
    let condition = scope.select(
        "kube_horizontalpodautoscaler_status_condition",
        &["condition=\"ScalingActive\"", "status=\"false\""],
    );
    let with = |value: u64| {
        let more = [
            ("horizontalpodautoscaler", "a"),
            ("condition", "ScalingActive"),
            ("status", "false"),
        ];
        vec![constant_series(
            scope.series("kube_horizontalpodautoscaler_status_condition", 0, &more),
            value,
        )]
    };
    let mut fires = scope.equality_labels();
    fires.insert("horizontalpodautoscaler".to_owned(), "a".to_owned());
    AlertRule::new(
        "AutoscalerBlind",
        Severity::Warning,
        format!("max by (namespace, horizontalpodautoscaler) ({condition}) == 1"),
    )
    .for_minutes(10)
    .annotations(
        "An autoscaler gets no metrics",
        "{{ $labels.horizontalpodautoscaler }} is not scaling. The metrics server is missing, or the pods have no \
         resource requests.",
    )
    .threshold_reason("ScalingActive is true")
    .test_fires("it has no metrics", with(1), fires)
    .test_silent("it acts", with(0))
}

/// The available pods of a Deployment.
pub(crate) const AVAILABLE: &str = "kube_deployment_status_replicas_available";

/// The labels that the expression gives an alert about a service.
fn service_labels(scope: &MetricScope, service: &str) -> MetricLabels {
    let mut all = scope.equality_labels();
    all.extend(labels(&[("deployment", service), ("service", service)]));
    all
}

fn available_series(scope: &MetricScope, service: &str, pods: u32) -> TestSeries {
    constant_series(scope.series(AVAILABLE, 0, &[("deployment", service)]), pods)
}

/// The Deployments of a batch that have fewer available pods than this.
fn fewer_than(scope: &MetricScope, batch: &ServiceBatch, pods: u32) -> String {
    let metric = scope
        .clone()
        .label_matches("deployment", batch.pattern())
        .metric(AVAILABLE);
    format!("max by (namespace, deployment) ({metric}) < {pods}")
}

fn service_down_alert(scope: &MetricScope, batch: &ServiceBatch) -> AlertRule {
    // One `absent` over all services would stay silent as long as any of them exists.
    let absent = |name: &String| {
        format!(
            "absent({})",
            scope.clone().label_eq("deployment", name).metric(AVAILABLE)
        )
    };
    let terms: Vec<String> = std::iter::once(fewer_than(scope, batch, 1))
        .chain(batch.services.iter().map(absent))
        .collect();
    let with = |pods: Option<u32>| {
        let others = batch
            .services
            .iter()
            .skip(1)
            .map(|name| available_series(scope, name, 2));
        pods.map(|pods| available_series(scope, batch.first(), pods))
            .into_iter()
            .chain(others)
            .collect()
    };
    AlertRule::new(
        alert_timing::SERVICE_DOWN.name,
        Severity::Critical,
        copy_label(&terms.join("\nor "), "deployment", "service"),
    )
    .hold(alert_timing::SERVICE_DOWN.hold)
    .about_each(batch)
    .annotations(
        format!("{SERVICE} has no available pod"),
        "No pod is available, the Deployment was deleted, or its metrics are missing (KubeStateMetricsAbsent then \
         fires too).",
    )
    .threshold_reason("at least one pod is available")
    .test_fires("none is available", with(Some(0)), service_labels(scope, batch.first()))
    .test_silent("some are", with(Some(2)))
    .test_fires(
        "the Deployment is gone",
        with(None),
        service_labels(scope, batch.first()),
    )
}

fn replicas_missing_alert(scope: &MetricScope, batch: &ServiceBatch, declared: u32) -> AlertRule {
    let expr = copy_label(&fewer_than(scope, batch, declared), "deployment", "service");
    AlertRule::new("ServiceReplicasMissing", Severity::Warning, expr)
        .for_minutes(10)
        .about_each(batch)
        .annotations(
            format!("{SERVICE} has fewer pods than declared"),
            "The service is up, but no longer tolerates the loss of a node or zone as declared.",
        )
        .threshold_reason(format!("services.{SERVICE}.replicas: {declared} in this region"))
        .test_fires(
            "one is missing",
            vec![available_series(scope, batch.first(), declared - 1)],
            service_labels(scope, batch.first()),
        )
        .test_silent("as declared", vec![available_series(scope, batch.first(), declared)])
}
