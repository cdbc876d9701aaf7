//! The fields that protect a destination from the loss of the account.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct DestinationExtensions {
    /// Whether the bucket belongs to an account or project that the system's administrators do not control. Terraform
    /// does not create such a bucket. Without this field, hagen assumes one account per provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_account: Option<bool>,
    /// Who can remove the `immutable` lock. This field informs the assessment and does not configure the lock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lock: Option<LockMode>,
}

impl DestinationExtensions {
    pub(crate) fn is_in_other_account(self) -> bool {
        self.other_account == Some(true)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LockMode {
    /// Nobody: S3's compliance mode, or a locked retention policy.
    Compliance,
    /// An administrator: S3's governance mode, or a retention policy that is not locked.
    Governance,
}
