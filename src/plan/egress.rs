//! Connections that leave the system: to the API server, object stores, sources of credentials and named hosts.

use std::collections::BTreeSet;
use std::net::IpAddr;

use super::calls;
use super::component::{Flow, Peer, flow};
use crate::blueprint::identity::IamRoleArn;
use crate::blueprint::raw::{self, DestinationKind, ObjectStorageKind};
use crate::blueprint::{Blueprint, NeedTarget, Postgres, Region, Service, names};

const HTTPS: u16 = 443;

/// The connection to the Kubernetes API. Its Service listens on 443, and the server behind it on 443 or 6443.
pub(crate) fn to_api_server() -> Flow {
    flow([Peer::Hosts(vec!["kubernetes.default.svc".to_owned()])], &[HTTPS, 6443])
}

/// The questions of a region's fence to the other regions.
pub(crate) fn to_witnesses(blueprint: &Blueprint, region: &Region, cluster: &Postgres) -> Option<Flow> {
    let witnesses = blueprint.fence_witnesses(cluster, region);
    let hosts: Vec<String> = witnesses.into_iter().map(|(_, host)| host).collect();
    (!hosts.is_empty()).then(|| flow([Peer::Hosts(hosts)], &[cluster.spec.ports.postgres]))
}

/// The connection to a cloud's API. A private endpoint gives its usual name a private address, unknown to the
/// blueprint.
fn to_cloud_api() -> Flow {
    flow([Peer::Anywhere], &[HTTPS])
}

/// A server that gives a pod its cloud credentials (F-K8-22).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CredentialSource {
    /// STS, or its counterpart at Google or Azure.
    TokenService,
    /// The agent of EKS Pod Identity.
    PodIdentity,
    /// The metadata service of EC2, which hands out the node's role.
    NodeRole,
    /// The metadata server of GKE or Azure.
    Metadata,
}

impl CredentialSource {
    pub(crate) fn flow(self) -> Flow {
        let http = |addresses: [&str; 2]| flow([Peer::Hosts(addresses.map(str::to_owned).into())], &[80]);
        match self {
            Self::TokenService => to_cloud_api(),
            Self::PodIdentity => http(["169.254.170.23", "fd00:ec2::23"]),
            Self::NodeRole => http(["169.254.169.254", "fd00:ec2::254"]),
            Self::Metadata => flow([Peer::Metadata], &[80, 988]),
        }
    }

    pub(crate) fn for_destination(destination: &raw::Destination) -> &'static [Self] {
        match (destination.kind, destination.access_key.is_some()) {
            (DestinationKind::Directory, _) | (DestinationKind::S3 | DestinationKind::AzureBlob, true) => &[],
            (DestinationKind::S3, false) if destination.workload_identity.is_some() => {
                &[Self::TokenService, Self::PodIdentity]
            }
            (DestinationKind::S3, false) => &[Self::PodIdentity, Self::NodeRole],
            // Google exchanges even a key for a token.
            (DestinationKind::Gcs, true) => &[Self::TokenService],
            (DestinationKind::Gcs | DestinationKind::AzureBlob, false) => &[Self::TokenService, Self::Metadata],
        }
    }

    /// A service never gets the node's role, which a forged request to the application could steal.
    pub(crate) fn for_service(blueprint: &Blueprint, service: &Service) -> &'static [Self] {
        let spec = &blueprint.spec;
        let calls_aws = calls::needs_with_fallbacks(service)
            .iter()
            .any(|need| match need.target {
                NeedTarget::Storage => spec
                    .storage
                    .get(need.name.as_str())
                    .is_some_and(|config| config.kind == ObjectStorageKind::S3),
                NeedTarget::Broker => spec
                    .brokers
                    .get(need.name.as_str())
                    .is_some_and(|config| config.kind == raw::BrokerKind::Sqs && config.credential.is_none()),
                _ => false,
            });
        match service.spec.workload_identity.as_deref().map(IamRoleArn::parse) {
            Some(Some(_)) => &[Self::TokenService, Self::PodIdentity],
            Some(None) if service.azure_client_id().is_some() => &[Self::TokenService],
            Some(None) => &[Self::Metadata],
            None if calls_aws => &[Self::PodIdentity],
            None => &[],
        }
    }
}

/// The connections to the destinations of a backup and to the sources of their credentials.
pub(super) fn to_stores(blueprint: &Blueprint, to: &[raw::Reference]) -> Vec<Flow> {
    let mut flows = Vec::new();
    let mut seen = BTreeSet::new();
    let mut sources = BTreeSet::new();
    for destination in to
        .iter()
        .filter_map(|reference| blueprint.spec.backup.get(reference.parts().1))
    {
        let endpoint = destination
            .endpoint
            .as_ref()
            .map(|endpoint| split_endpoint(endpoint.as_str()));
        if seen.insert(endpoint) {
            flows.push(endpoint.map_or_else(to_cloud_api, |(host, port)| to_host(blueprint, host, port)));
        }
        sources.extend(CredentialSource::for_destination(destination).iter().copied());
    }
    for flow in sources.into_iter().map(CredentialSource::flow) {
        if !flows.contains(&flow) {
            flows.push(flow);
        }
    }
    flows
}

/// The connection to a URL, whose scheme gives the default port.
pub(super) fn to_url(blueprint: &Blueprint, url: &str) -> Flow {
    let (host, port) = split_endpoint(url);
    to_host(blueprint, host, port)
}

/// The connection to the Pushgateway, if there is one.
pub(super) fn to_pushgateway(blueprint: &Blueprint) -> Option<Flow> {
    let (host, port) = split_endpoint(blueprint.spec.prometheus()?.exporters.pushgateway.as_deref()?);
    let monitoring = Peer::Namespace(Some(blueprint.spec.monitoring_access().namespace.to_string()));
    // Only a name with two labels can be either a Service or a host, as `pushgateway.internal` is.
    let is_certain = |namespace: &Peer| *namespace == monitoring || host.split('.').count() != 2;
    Some(match namespace_of(blueprint, host).filter(is_certain) {
        Some(namespace) => flow([namespace], &[port]),
        None => to_host(blueprint, host, port),
    })
}

fn to_host(blueprint: &Blueprint, host: &str, port: u16) -> Flow {
    flow(
        [Peer::Hosts(vec![host.to_owned()])]
            .into_iter()
            .chain(namespace_of(blueprint, host)),
        &[port],
    )
}

/// Splits `[SCHEME://]HOST[:PORT]`. An IPv6 address needs brackets only before a port.
fn split_endpoint(endpoint: &str) -> (&str, u16) {
    let bare = endpoint.trim_matches(['[', ']']);
    if bare.parse::<IpAddr>().is_ok() {
        return (bare, HTTPS);
    }
    let (host, port) = names::host_and_port(endpoint);
    (host.trim_matches(['[', ']']), port)
}

/// The namespace of the Service that a host name may stand for. Cilium matches no pod by its address (F-K8-21), so a
/// rule must name that namespace.
pub(super) fn namespace_of(blueprint: &Blueprint, host: &str) -> Option<Peer> {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    let domain = format!(".svc.{}", blueprint.spec.platform.kubernetes.domain);
    let qualified = [domain.as_str(), ".svc.cluster.local", ".svc"]
        .into_iter()
        .find_map(|end| host.strip_suffix(end));
    let labels: Vec<&str> = qualified.unwrap_or(&host).split('.').collect();
    let is_label = |label: &&str| {
        (1..=63).contains(&label.len())
            && label.trim_matches('-') == *label
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    match (labels.as_slice(), qualified) {
        _ if !labels.iter().all(is_label) => None,
        ([_], None) => Some(Peer::Namespace(None)),
        ([_, name], None) | ([.., _, name], Some(_)) => Some(Peer::Namespace(Some((*name).to_owned()))),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::split_endpoint;

    #[test]
    fn an_endpoint_has_its_own_port_or_that_of_https() {
        assert_eq!(split_endpoint("minio.example.com"), ("minio.example.com", 443));
        assert_eq!(split_endpoint("minio.example.com:9000"), ("minio.example.com", 9000));
        assert_eq!(
            split_endpoint("https://minio.example.com:9000/"),
            ("minio.example.com", 9000)
        );
        assert_eq!(split_endpoint("fd00::9000"), ("fd00::9000", 443));
        assert_eq!(split_endpoint("[fd00::1]:9000"), ("fd00::1", 9000));
    }
}
