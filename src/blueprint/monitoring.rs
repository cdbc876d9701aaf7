//! An Alertmanager that others configure, the default exporters, and services that have no metrics.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Blueprint, Service, raw};

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct MonitoringExtensions {
    pub(crate) alertmanager: AlertmanagerExtensions,
    pub(crate) exporters: ExporterExtensions,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct ExporterExtensions {
    /// Whether `postgres`, `pgbouncer` and `redis` default to the images that their projects publish. The exporters are
    /// sidecars, so turning this on restarts running datastores. Default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) defaults: Option<bool>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct AlertmanagerExtensions {
    /// Whether Alertmanager is configured outside hagen. hagen then renders no routing, and `hagen assess` assumes that
    /// a critical alert pages the on-call engineer. Default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) existing: Option<bool>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct MetricsExtensions {
    /// Whether Prometheus scrapes the pods. Set it to `false` for a service that has no metrics. Default: true.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) enabled: Option<bool>,
}

impl Blueprint {
    pub(crate) fn has_existing_alertmanager(&self) -> bool {
        self.extensions.monitoring.alertmanager.existing == Some(true)
    }
}

impl Service {
    /// The reason why Prometheus gets no count of its requests from a mesh, if there is one.
    pub(crate) fn mesh_count_obstacle(&self, edge: &raw::Edge, is_called: bool) -> Option<&'static str> {
        if !self.is_scraped && !edge.is_ambient() {
            return Some("`metrics.enabled: false` also leaves its sidecars unscraped");
        }
        edge.counts(self.spec.exposure, is_called).err()
    }
}
