//! How much the rules know about each kind of Kubernetes object.

use crate::diagnostics::gap::GapReason;
use crate::knowledge::catalog::catalog;
use crate::kubernetes::kinds::WORKLOADS;
use crate::kubernetes::versions::is_built_in;
use crate::scan::schema::KUBERNETES_SCHEMAS;

/// The kinds that rules judge without a reader of their own, by API group.
const JUDGED: [(&str, &str); 4] = [
    ("cert-manager.io", "Certificate"),
    (
        "gateway.networking.k8s.io",
        "Gateway GRPCRoute HTTPRoute TCPRoute TLSRoute UDPRoute",
    ),
    (
        "monitoring.coreos.com",
        "PodMonitor Prometheus PrometheusRule ServiceMonitor ThanosRuler",
    ),
    ("networking.istio.io", "DestinationRule ServiceEntry VirtualService"),
];

/// The groups of Kubernetes itself that hold workloads, traffic and storage.
pub(crate) const BUILT_IN: [&str; 8] = [
    "",
    "apps",
    "autoscaling",
    "batch",
    "extensions",
    "networking.k8s.io",
    "policy",
    "storage.k8s.io",
];

/// Access, admission, secrets, dashboards and the sources of deployments: they run no pods, hold no data and route no
/// requests. `*` is every kind of the group.
const OUT_OF_SCOPE: [(&str, &str); 28] = [
    ("", "Binding ComponentStatus Config"),
    ("admissionregistration.k8s.io", "*"),
    ("apiextensions.k8s.io", "*"),
    ("apiregistration.k8s.io", "*"),
    ("argoproj.io", "AppProject"),
    ("bitnami.com", "SealedSecret"),
    ("cert-manager.io", "ClusterIssuer Issuer"),
    ("certificates.k8s.io", "*"),
    ("constraints.gatekeeper.sh", "*"),
    ("coordination.k8s.io", "*"),
    ("discovery.k8s.io", "*"),
    ("external-secrets.io", "*"),
    ("gateway.networking.k8s.io", "GatewayClass ReferenceGrant"),
    ("generators.external-secrets.io", "*"),
    (
        "grafana.integreatly.org",
        "GrafanaDashboard GrafanaDatasource GrafanaFolder",
    ),
    ("image.toolkit.fluxcd.io", "*"),
    ("keda.sh", "ClusterTriggerAuthentication TriggerAuthentication"),
    ("kyverno.io", "*"),
    ("node.k8s.io", "*"),
    ("notification.toolkit.fluxcd.io", "*"),
    ("rbac.authorization.k8s.io", "*"),
    ("scheduling.k8s.io", "*"),
    ("secrets-store.csi.x-k8s.io", "*"),
    ("security.istio.io", "*"),
    ("source.extensions.fluxcd.io", "*"),
    ("source.toolkit.fluxcd.io", "*"),
    ("templates.gatekeeper.sh", "*"),
    ("viaduct.ai", "ksops"),
];

/// Whether rules judge a kind, or it has no bearing on availability and recovery.
pub(crate) fn is_covered(group: &str, kind: &str) -> bool {
    let tables: &[&[(&str, &str)]] = &[
        &JUDGED,
        &OUT_OF_SCOPE,
        crate::scan::workloads::KINDS,
        crate::scan::stores::KINDS,
    ];
    let mut rows = tables.iter().copied().flatten();
    BUILT_IN.contains(&group) && is_built_in(kind) && kind != "ReplicationController"
        || rows.any(|(own, kinds)| *own == group && kinds.split(' ').any(|own| own == "*" || own == kind))
}

/// The gap that an object of this kind leaves. It follows the tables from which the rules get their objects.
pub(super) fn kind_gap(group: &str, kind: &str) -> Option<GapReason> {
    if is_covered(group, kind) {
        return None;
    }
    let built_in_workloads = WORKLOADS.into_iter().filter(|(group, _)| BUILT_IN.contains(group));
    // A schema is named `GROUP/VERSION/KIND`.
    let with_schema = KUBERNETES_SCHEMAS
        .kinds()
        .filter_map(|name| name.split('/').next().zip(name.split('/').nth(2)));
    let mut partly_known = catalog().store_kinds().chain(built_in_workloads).chain(with_schema);
    if partly_known.any(|known| known == (group, kind)) {
        Some(GapReason::PartlyKnownKind)
    } else {
        Some(GapReason::Kind)
    }
}
