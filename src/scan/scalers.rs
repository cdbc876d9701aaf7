//! Reads autoscalers: their targets, replica ranges and resource metrics.

use super::objects::{Object, all_objects, list_at, node_at, number_at_or, text_at, whole_number};
use crate::diagnostics::Place;
use crate::document::Node;
use crate::scan::FileSet;

/// The target utilization in percent if no metric is set.
const DEFAULT_CPU_TARGET: i64 = 80;

/// A HorizontalPodAutoscaler, or a ScaledObject of KEDA, which makes one.
#[derive(Clone, Copy)]
pub(crate) struct Scaler<'a> {
    pub object: Object<'a>,
    /// The kind of what it scales.
    pub kind: &'a str,
    /// The name of what it scales.
    pub name: &'a str,
    keys: &'static ReplicaBoundKeys,
}

/// The field names and defaults of the replica bounds.
struct ReplicaBoundKeys {
    min: (&'static str, i64),
    max: (&'static str, Option<i64>),
}

static HPA: ReplicaBoundKeys = ReplicaBoundKeys {
    min: ("minReplicas", 1),
    max: ("maxReplicas", None),
};
static KEDA: ReplicaBoundKeys = ReplicaBoundKeys {
    min: ("minReplicaCount", 0),
    max: ("maxReplicaCount", Some(100)),
};

/// A resource whose use, as a share of the request, decides on the number of pods.
pub(crate) struct UtilizationMetric<'a> {
    /// `cpu` or `memory`.
    pub resource: &'a str,
    /// The percentage that is aimed at; none where it cannot be read.
    pub target: Option<i64>,
    /// The only container that counts.
    pub container: Option<&'a str>,
    /// The place of the target, or of the autoscaler for the default.
    pub place: Place,
    /// Whether it is the default.
    pub is_default: bool,
}

impl<'a> Scaler<'a> {
    /// Skips patches, which have no scale target.
    pub(crate) fn find_all(files: &'a FileSet) -> impl Iterator<Item = Self> {
        all_objects(files).filter_map(|object| {
            let group = text_at(object.node, &["apiVersion"]).unwrap_or_default();
            let (keys, default) = match object.kind() {
                "HorizontalPodAutoscaler" => (&HPA, None),
                "ScaledObject" if group.starts_with("keda.sh/") => (&KEDA, Some("Deployment")),
                _ => return None,
            };
            let name = text_at(object.node, &["spec", "scaleTargetRef", "name"])?;
            let kind = text_at(object.node, &["spec", "scaleTargetRef", "kind"]).or(default)?;
            Some(Self {
                object,
                kind,
                name,
                keys,
            })
        })
    }

    /// The settings of the HorizontalPodAutoscaler that it is or creates.
    pub(crate) fn autoscaler_spec(self) -> Option<&'a Node> {
        let spec = self.object.node.get("spec")?;
        if self.is_horizontal() {
            Some(spec)
        } else {
            node_at(spec, &["advanced", "horizontalPodAutoscalerConfig"])
        }
    }

    /// The name of that HorizontalPodAutoscaler.
    pub(crate) fn autoscaler_name(self) -> String {
        let prefix = if self.is_horizontal() { "" } else { "keda-hpa-" };
        let chosen = self.autoscaler_spec().and_then(|spec| text_at(spec, &["name"]));
        chosen.map_or_else(|| format!("{prefix}{}", self.object.name()), str::to_owned)
    }

    fn is_horizontal(&self) -> bool {
        self.object.kind() == "HorizontalPodAutoscaler"
    }

    fn place_at(self, path: &[&str]) -> Place {
        node_at(self.object.node, path).map_or_else(|| self.object.place(), |node| Place::Span(node.span))
    }

    /// The keys of its minimum and its maximum.
    pub(crate) const fn bound_keys(self) -> [&'static str; 2] {
        [self.keys.min.0, self.keys.max.0]
    }

    pub(crate) fn min_replicas(self) -> Option<(i64, Place)> {
        let (key, default) = self.keys.min;
        Some((
            number_at_or(self.object.node, &["spec", key], default)?,
            self.place_at(&["spec", key]),
        ))
    }

    pub(crate) fn max_replicas(self) -> Option<(i64, Place)> {
        let (key, default) = self.keys.max;
        // A missing value becomes 0, which is never a valid maximum.
        let most = number_at_or(self.object.node, &["spec", key], default.unwrap_or(0)).filter(|most| *most > 0)?;
        Some((most, self.place_at(&["spec", key])))
    }

    /// The utilization targets. Absolute targets need no request and are omitted.
    pub(crate) fn metrics(self) -> Vec<UtilizationMetric<'a>> {
        if !self.is_horizontal() {
            return list_at(self.object.node, &["spec", "triggers"])
                .filter_map(parse_trigger)
                .collect();
        }
        let spec = node_at(self.object.node, &["spec"]);
        let first = spec.and_then(|spec| spec.get("targetCPUUtilizationPercentage"));
        if let Some(node) = first.filter(|node| !node.is_null()) {
            return vec![UtilizationMetric {
                resource: "cpu",
                target: whole_number(node),
                container: None,
                place: Place::Span(node.span),
                is_default: false,
            }];
        }
        let metrics = spec.and_then(|spec| spec.get("metrics")).filter(|node| !node.is_null());
        let empty = |node: &Node| matches!(&node.kind, crate::document::NodeKind::List(items) if items.is_empty());
        if metrics.is_none_or(empty) {
            let place = self.object.place();
            return vec![UtilizationMetric {
                resource: "cpu",
                target: Some(DEFAULT_CPU_TARGET),
                container: None,
                place,
                is_default: true,
            }];
        }
        list_at(self.object.node, &["spec", "metrics"])
            .filter_map(parse_metric)
            .collect()
    }
}

/// A metric of an autoscaler, when it is a share of a request.
fn parse_metric(node: &Node) -> Option<UtilizationMetric<'_>> {
    let inside = match text_at(node, &["type"])? {
        "Resource" => node.get("resource")?,
        "ContainerResource" => node.get("containerResource")?,
        _ => return None,
    };
    let target =
        node_at(inside, &["target", "averageUtilization"]).or_else(|| inside.get("targetAverageUtilization"))?;
    Some(UtilizationMetric {
        resource: text_at(inside, &["name"])?,
        target: whole_number(target),
        container: text_at(inside, &["container"]),
        place: Place::Span(target.span),
        is_default: false,
    })
}

/// A trigger of KEDA, when it is a share of a request.
fn parse_trigger(node: &Node) -> Option<UtilizationMetric<'_>> {
    let resource = text_at(node, &["type"]).filter(|kind| matches!(*kind, "cpu" | "memory"))?;
    let measure = text_at(node, &["metricType"]).or_else(|| text_at(node, &["metadata", "type"]))?;
    let target = node_at(node, &["metadata", "value"]).filter(|_| measure == "Utilization")?;
    Some(UtilizationMetric {
        resource,
        target: whole_number(target),
        container: text_at(node, &["metadata", "containerName"]),
        place: Place::Span(target.span),
        is_default: false,
    })
}
