//! Data stores that a provider runs.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Host, Name};
use crate::blueprint::units::Duration;

/// A datastore's identifier and size at its provider.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"id": "shop-main"}]))]
#[non_exhaustive]
pub struct Instance {
    /// The identifier in the provider's commands and metrics. Default: `SYSTEM-NAME`.
    /// A replica in another region has the identifier `ID-REGION`.
    /// With CloudNativePG it is the name of the Cluster in every region, and the default is `postgres-NAME`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["shop-main"]))]
    pub id: Option<Name>,
    /// Overrides the identifier by region. `hagen recover` sets it, so that no name changes when regions change roles.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"eu-west-1": "shop-replica"}]))]
    pub ids: BTreeMap<String, Name>,
    /// The provider's instance class. With it, the rendered Terraform creates the datastore; without it, the datastore
    /// must already exist.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["db.m7g.large"]))]
    pub class: Option<String>,
    /// How long the provider keeps daily Redis snapshots. Default with `class`: 7d.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["7d"]))]
    pub snapshots: Option<Duration>,
    /// The secondary or reserve region to which an RDS instance replicates its automated backups. They stay for
    /// `pointInTime`. Aurora and Multi-AZ clusters cannot do this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["eu-west-1"]))]
    pub(crate) backups_to: Option<String>,
}

/// Replicas of a provider's Redis in other regions.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"to": ["eu-west-1"]}]))]
#[non_exhaustive]
pub struct RedisCrossRegion {
    /// The regions that replicate the primary region's data. Without any, each region's Redis is independent.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = super::text::FOREIGN_NAME)))]
    #[schemars(extend("examples" = [["eu-west-1"]]))]
    pub to: Vec<String>,
    /// The address of Redis in each region.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"eu-west-1": "redis.eu-west-1.example.com"}]))]
    pub endpoints: BTreeMap<String, Host>,
    /// The number of lost regions that `resolve` removed from `to`.
    #[serde(skip)]
    pub lost_copies: usize,
}
