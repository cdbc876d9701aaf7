//! The Google Cloud project.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Name;

/// The Google Cloud project. With it, hagen renders Terraform for what runs there.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"project": "shop-production"}]))]
#[non_exhaustive]
pub struct Google {
    /// The project id.
    #[schemars(extend("examples" = ["shop-production"]))]
    pub project: Name,
    /// The VPC network of services and datastores. Default: `default`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["shop"]))]
    pub network: Option<Name>,
}

/// The DNS provider.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum DnsProvider {
    /// Amazon Route 53.
    #[default]
    Route53,
    /// Cloud DNS. Its records point to the global load balancer.
    Google,
}

/// The system that evaluates the alerts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum MonitoringProvider {
    /// Prometheus and Alertmanager.
    #[default]
    Prometheus,
    /// Cloud Monitoring, for Cloud Run, Memorystore and the global load balancer.
    Google,
}
