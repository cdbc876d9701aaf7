//! The API versions that Flux and the External Secrets Operator no longer serve (F-K8-26).

use std::fmt;

/// A program in the cluster whose release decides whether a file works.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum AddOn {
    ExternalSecrets,
    Flux,
    Prometheus,
}

impl AddOn {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::ExternalSecrets => "External Secrets",
            Self::Flux => "Flux",
            Self::Prometheus => "Prometheus",
        }
    }
}

/// The major and the minor number of a release.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MinorRelease(pub u32, pub u32);

impl fmt::Display for MinorRelease {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}", self.0, self.1)
    }
}

pub(crate) struct RemovedOperatorApi {
    pub operator: AddOn,
    /// The first release without the version.
    pub since: MinorRelease,
    /// The current version in the same group.
    pub replacement: &'static str,
}

impl RemovedOperatorApi {
    pub(crate) fn find(api_version: &str, kind: &str) -> Option<Self> {
        let (group, version) = api_version.split_once('/')?;
        let (operator, since) = match (group.trim_end_matches(".toolkit.fluxcd.io"), version) {
            ("image" | "kustomize" | "notification" | "source", "v1beta1") | ("helm", "v2beta1") => {
                (AddOn::Flux, MinorRelease(2, 7))
            }
            ("kustomize" | "source", "v1beta2") | ("helm", "v2beta2") => (AddOn::Flux, MinorRelease(2, 8)),
            ("image" | "notification", "v1beta2") => (AddOn::Flux, MinorRelease(2, 9)),
            // PushSecret and ClusterPushSecret have no other version.
            ("external-secrets.io", "v1alpha1") if !kind.ends_with("PushSecret") => {
                (AddOn::ExternalSecrets, MinorRelease(0, 16))
            }
            ("external-secrets.io", "v1beta1") => (AddOn::ExternalSecrets, MinorRelease(0, 17)),
            _ => return None,
        };
        let replacement = match kind {
            "HelmRelease" => "v2",
            "Alert" | "Provider" => "v1beta3",
            _ => "v1",
        };
        Some(Self {
            operator,
            since,
            replacement,
        })
    }
}
