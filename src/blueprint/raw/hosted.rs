//! The projects at Supabase and Vercel.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{DomainName, Name};

/// The Supabase project. It contains the database with `manager: supabase`, the edge functions and the Storage buckets.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"project": "abcdefghijklmnopqrst", "region": "us-east-1"}]))]
#[non_exhaustive]
pub struct Supabase {
    /// The project's reference, as in its URL.
    #[schemars(regex(pattern = r"^[a-z]{20}$"))]
    #[schemars(extend("examples" = ["abcdefghijklmnopqrst"]))]
    pub project: String,
    /// The AWS region of the project. A project cannot move.
    #[schemars(regex(pattern = r"^[a-z]{2}-[a-z]+-[0-9]$"))]
    #[schemars(extend("examples" = ["us-east-1"]))]
    pub region: String,
    /// The plan of its organization. It decides which backups exist.
    #[serde(default)]
    pub plan: SupabasePlan,
    /// The host of the shared pooler, as "Connect" in the dashboard shows it.
    /// Services then log in as `USER.PROJECT`, on port 6543, or on 5432 with `via: direct`. Without it they need IPv6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["aws-0-us-east-1.pooler.supabase.com"]))]
    pub pooler: Option<DomainName>,
}

/// A plan of Supabase.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum SupabasePlan {
    /// No backups.
    Free,
    /// Daily backups for 7 days.
    #[default]
    Pro,
    /// Daily backups for 14 days.
    Team,
    /// Daily backups for up to 30 days.
    Enterprise,
}

/// The Vercel project. It runs the service with `platform: vercel`.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"project": "shop", "team": "example"}]))]
#[non_exhaustive]
pub struct Vercel {
    /// The project's name.
    #[schemars(extend("examples" = ["shop"]))]
    pub project: Name,
    /// The slug of the team that owns it, as in the dashboard's URL.
    #[schemars(regex(pattern = r"^[a-z0-9][-a-z0-9]{0,47}$"))]
    #[schemars(extend("examples" = ["example"]))]
    pub team: String,
}
