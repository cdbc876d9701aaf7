//! Copies of a PostgreSQL cluster in other regions.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Host;

/// Replica clusters in other regions.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(
    extend(
        "examples" = [{
            "to": ["eu-west-1"],
            "endpoints": {"us-east-1": "pg.us-east-1.example.com", "eu-west-1": "pg.eu-west-1.example.com"}
        }]
    )
)]
pub struct CrossRegion {
    /// The mode of replication to the other regions.
    #[serde(default)]
    pub mode: CrossRegionMode,
    /// The regions that run a replica cluster.
    #[schemars(length(min = 1))]
    #[schemars(extend("examples" = [["eu-west-1"]]))]
    pub to: Vec<String>,
    /// The address of each region's primary, routable from the other regions.
    /// Every region needs one, unless it has a `router.virtualAddress`, which is then the default.
    #[serde(default)]
    #[schemars(
        extend("examples" = [{"us-east-1": "pg.us-east-1.example.com", "eu-west-1": "pg.eu-west-1.example.com"}])
    )]
    pub endpoints: BTreeMap<String, Host>,
    /// With CloudNativePG, the address of each region's pool, routable from the other regions.
    /// Services in other regions write through the primary region's pool. Without it they connect to `endpoints`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(
        extend("examples" = [{"us-east-1": "pool.us-east-1.example.com", "eu-west-1": "pool.eu-west-1.example.com"}])
    )]
    pub pool_endpoints: BTreeMap<String, Host>,
    /// With `mode: logical`, the region that was primary first. Default: the primary region.
    /// Every other region has its name in the path of its backups. `hagen recover` sets this, so that no path changes with the roles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["us-east-1"]))]
    pub origin: Option<String>,
    /// The number of lost regions that `resolve` removed from `to`.
    #[serde(skip)]
    pub lost_copies: usize,
    /// The host count of the largest region, lost ones included; set by `resolve`.
    #[serde(skip)]
    pub most_hosts: usize,
}

/// The mode of replication to the other regions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CrossRegionMode {
    /// A standby cluster that streams from the primary region; it can be promoted.
    #[default]
    StreamingStandby,
    /// A logical subscription. It replicates neither DDL nor sequences, so it is not a standby (F-PG-07).
    Logical,
}
