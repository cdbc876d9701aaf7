//! The resources that a step of a recovery needs, and whether they survive the fault.

use schemars::JsonSchema;
use serde::Serialize;

use super::time::Bound;
use crate::document::Path;

/// A kind of resource without which a step cannot succeed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RecoveryResource {
    /// CPU and memory for pods.
    Capacity,
    /// A node that the pod's selectors, affinities and tolerations allow.
    Placement,
    Volume,
    /// Everything that the probes of a pod call.
    Readiness,
    Images,
    Secrets,
    /// A way in for traffic.
    Ingress,
    Backup,
    /// A standby that keeps up with its primary.
    Standby,
    /// An API that the step calls.
    ControlPlane,
    OnCall,
    Dependency,
}

/// The state of a resource after the fault, from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RequirementStatus {
    /// The blueprint shows that it survives.
    Met,
    /// The blueprint does not mention it. The verdict assumes that it survives.
    Assumed,
    /// The blueprint declares it, but does not show whether it survives.
    Unknown,
    Lost,
}

impl RequirementStatus {
    /// The best bound that a step with such a requirement can have.
    pub(crate) const fn bound(self) -> Bound {
        match self {
            Self::Met | Self::Assumed => Bound::Known,
            Self::Unknown => Bound::Unknown,
            Self::Lost => Bound::Unbounded,
        }
    }
}

/// One resource that a step needs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub(crate) struct Requirement {
    pub resource: RecoveryResource,
    pub status: RequirementStatus,
    /// The evidence or the assumption, as a clause.
    pub reason: String,
    /// The field of the blueprint that decides the status.
    pub field: String,
    /// The change that meets a lost or unknown requirement, as an imperative clause.
    pub fix: Option<String>,
    #[serde(skip)]
    pub at: Path,
}

impl RecoveryResource {
    fn requirement(self, status: RequirementStatus, at: &Path, reason: String, fix: Option<String>) -> Requirement {
        Requirement {
            resource: self,
            status,
            reason,
            field: at.to_string(),
            fix,
            at: at.clone(),
        }
    }

    pub(crate) fn met(self, at: &Path, evidence: impl Into<String>) -> Requirement {
        self.requirement(RequirementStatus::Met, at, evidence.into(), None)
    }

    pub(crate) fn assumed(self, at: &Path, assumption: impl Into<String>) -> Requirement {
        self.requirement(RequirementStatus::Assumed, at, assumption.into(), None)
    }

    pub(crate) fn unknown(self, at: &Path, reason: impl Into<String>, fix: impl Into<String>) -> Requirement {
        self.requirement(RequirementStatus::Unknown, at, reason.into(), Some(fix.into()))
    }

    pub(crate) fn lost(self, at: &Path, reason: impl Into<String>, fix: impl Into<String>) -> Requirement {
        self.requirement(RequirementStatus::Lost, at, reason.into(), Some(fix.into()))
    }
}

impl Requirement {
    /// The same requirement, decided by another field. It gets the fix only if it is unmet.
    pub(crate) fn moved_to(&self, at: &Path, fix: impl Into<String>) -> Self {
        let fix = self.is_unmet().then(|| fix.into());
        self.resource.requirement(self.status, at, self.reason.clone(), fix)
    }

    /// Whether it is lost or unknown.
    pub(crate) fn is_unmet(&self) -> bool {
        self.status > RequirementStatus::Assumed
    }
}
