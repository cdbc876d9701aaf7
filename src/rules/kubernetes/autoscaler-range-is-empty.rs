//! An autoscaler's minimum is above its maximum.
//!
//! # What it finds
//! A HorizontalPodAutoscaler whose `minReplicas` is above its `maxReplicas`, or a KEDA ScaledObject whose `minReplicaCount` is
//! above its `maxReplicaCount` (default 100). The rule checks hand-written files. In a blueprint, validation rejects such a range.
//!
//! # Why it matters
//! The API server rejects the HorizontalPodAutoscaler. The workload keeps its former autoscaler, or has none.
//!
//! # Example
//! ```yaml
//! kind: HorizontalPodAutoscaler
//! spec: {minReplicas: 10, maxReplicas: 6}
//! ```
//!
//! # Fix
//! Raise the maximum, or lower the minimum.
//!
//! # Source
//! Kubernetes API Reference, HorizontalPodAutoscalerSpec: `maxReplicas` cannot be less than `minReplicas`.

use super::scalers::Scaler;
use super::workloads::shown;
use crate::rules::prelude::*;

pub static RULE: Rule = Rule {
    id: "K8112",
    name: "autoscaler-range-is-empty",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_empty_ranges),
};

fn find_empty_ranges(estate: &View<'_>, findings: &mut Vec<Diagnostic>) {
    findings.extend(Scaler::all(estate).filter_map(fault));
}

fn fault(scaler: Scaler<'_>) -> Option<Diagnostic> {
    let ((least, minimum), (most, maximum)) = (scaler.least()?, scaler.most()?);
    (least > most).then(|| {
        RULE.finding(minimum, format!("the minimum of autoscaler `{}` is above its maximum", shown(scaler.object)))
            .label(format!("at least {least} pods"))
            .also(maximum, format!("at most {most}"))
            .because("the API server rejects a HorizontalPodAutoscaler with such a range")
            .fix(format!("raise the maximum to {least} or more, or lower the minimum to {most} or less"))
    })
}
