//! The sources needed to rebuild the system, besides its data.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Cron, Reference};
use crate::blueprint::units::Duration;

/// A place that keeps code, images, configuration, Terraform state or secrets.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"holds": "code", "at": "github.com/example/shop", "region": "global"}]))]
#[non_exhaustive]
pub struct Source {
    /// The kind of content.
    pub holds: SourceContent,
    /// The location: a repository, a registry, a secret store, or a destination such as `backup.state`.
    #[schemars(regex(pattern = super::prose::PROSE))]
    #[schemars(extend("examples" = ["github.com/example/shop"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub at: String,
    /// The provider's region that stores it, or `global` if it depends on none of your regions.
    /// Default: the region of the destination, or the one in the address of a registry. Otherwise it is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9-]+$"))]
    #[schemars(extend("examples" = ["us-east-1"]))]
    pub region: Option<String>,
    /// The regions that its provider replicates it to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = r"^[a-z0-9-]+$")))]
    #[schemars(extend("examples" = [["eu-west-1"]]))]
    pub replicate_to: Vec<String>,
    /// Whether it belongs to an account that the system's administrators do not control. If `at` is a destination, the
    /// destination's setting applies. Without this field, hagen assumes one account per provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) other_account: Option<bool>,
    /// The destinations of your own backups.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["backup.store"]]))]
    pub to: Vec<Reference>,
    /// The schedule of those backups. Without it, you back up after every change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["0 3 * * *"]))]
    pub copy: Option<Cron>,
    /// The retention of previous versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["90d"]))]
    pub retention: Option<Duration>,
    /// Instructions for restoring it, for the runbooks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::prose::PROSE))]
    #[schemars(extend("examples" = ["push the mirror to a new repository"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub restore: Option<String>,
}

/// The kind of content in a source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum SourceContent {
    /// The code of the services.
    Code,
    /// Container images.
    Images,
    /// The blueprint, manifests, Terraform files, dashboards or runbooks.
    Configuration,
    /// The state of Terraform.
    TerraformState,
    /// Passwords, keys and certificates.
    Secrets,
}

impl SourceContent {
    pub(crate) const fn display_name(self) -> &'static str {
        match self {
            Self::Code => "code",
            Self::Images => "images",
            Self::Configuration => "configuration",
            Self::TerraformState => "Terraform state",
            Self::Secrets => "secrets",
        }
    }
}

impl Source {
    /// The name of the destination that it lies in, if `at` is one.
    pub(crate) fn destination_name(&self) -> Option<&str> {
        self.at
            .strip_prefix("backup.")
            .filter(|name| !name.contains(['.', '/', ':', ' ']))
    }
}
