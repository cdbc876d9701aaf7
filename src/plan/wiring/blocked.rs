//! Finds the addresses in a workload's variables that the rendered NetworkPolicies do not let it reach.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use super::owners::{HostOwners, plain_need};
use super::written::{BlueprintSetting, BlueprintSettings};
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::resolve::external::looks_private;
use crate::blueprint::{Blueprint, ItemRef, Need, Region, Service, names, raw};
use crate::document::Path;
use crate::knowledge::engines::lists_word;
use crate::knowledge::hosts::{WrittenEndpoint, local_service};
use crate::knowledge::setting::SettingName;
use crate::plan::calls::kubernetes_workloads;
use crate::plan::component::{Flow, Kind, Peer};
use crate::plan::connections::{Connection, ServiceClient, connect};
use crate::plan::egress::namespace_of;

/// These endings, and those of two letters, tell `example.com` from the Service `minio.storage`.
const COMMON_TLDS: &str = "com org net edu gov info biz dev app cloud tech site online email xyz example";
const DNS_PORT: u16 = 53;

pub(crate) struct BlockedAddress<'a> {
    pub service: &'a Service,
    pub setting: SettingName,
    pub at: Path,
    pub endpoint: WrittenEndpoint,
    pub cause: BlockCause,
}

pub(crate) enum BlockCause {
    /// The blueprint has the destination, and this entry of `needs` would open the connection.
    MissingNeed(Box<Need>),
    /// The blueprint does not have the destination.
    Undeclared(HostScope),
    ApiServer,
}

/// The place of a host, as far as its text shows it. hagen resolves no names.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum HostScope {
    OwnNamespace,
    OtherNamespace,
    PrivateName,
    PublicName,
    Address(Ipv4Addr),
}

impl HostScope {
    fn of_endpoint(blueprint: &Blueprint, endpoint: &WrittenEndpoint) -> Self {
        let host = &endpoint.host;
        if let Ok(address) = host.parse() {
            return Self::Address(address);
        }
        let ending = host.rsplit('.').next().unwrap_or_default();
        let is_domain = looks_private(host)
            || ending.len() == 2
            || lists_word(COMMON_TLDS, ending)
            || endpoint.scheme.as_deref() == Some("https");
        let is_qualified = host.split('.').any(|label| label == "svc");

        if local_service(host, &blueprint.namespace).is_some() {
            Self::OwnNamespace
        } else if namespace_of(blueprint, host).is_some() && (is_qualified || !is_domain) {
            Self::OtherNamespace
        } else if looks_private(host) {
            Self::PrivateName
        } else {
            Self::PublicName
        }
    }

    fn is_public(self) -> bool {
        match self {
            Self::OwnNamespace | Self::OtherNamespace | Self::PrivateName => false,
            Self::PublicName => true,
            Self::Address(address) => {
                let is_shared_range = matches!(address.octets(), [100, 64..=127, ..]);
                !(address.is_private() || address.is_link_local() || is_shared_range)
            }
        }
    }
}

/// The ports that the program may use, the most likely one first. Empty if nothing shows them.
pub(crate) fn possible_ports(endpoint: &WrittenEndpoint) -> Vec<u16> {
    let stated = endpoint
        .port
        .or_else(|| names::default_port(endpoint.scheme.as_deref()?));
    match stated {
        Some(port) => vec![port],
        None => endpoint.protocol().map_or_else(Vec::new, |(_, ports)| ports.to_vec()),
    }
}

fn shares_port(open: &[u16], possible: &[u16]) -> bool {
    possible.is_empty() || possible.iter().any(|port| open.contains(port))
}

pub(crate) fn find_blocked_addresses(blueprint: &Blueprint) -> Vec<BlockedAddress<'_>> {
    let owners = HostOwners::new(blueprint);
    let mut blocked = Vec::new();
    // A region adds only the variables that `kubernetes.regions` gives it.
    let mut seen = BTreeSet::new();
    for region in &blueprint.regions {
        let network = RegionNetwork::new(blueprint, region, &owners);
        for service in kubernetes_workloads(blueprint) {
            let settings = BlueprintSettings::read(service, region);
            for setting in &settings.written {
                if seen.insert((&service.name, setting.at.to_string())) {
                    blocked.extend(network.check_setting(service, &settings, setting));
                }
            }
        }
    }
    blocked
}

struct RegionNetwork<'a, 'o> {
    blueprint: &'a Blueprint,
    region: &'a Region,
    owners: &'o HostOwners<'a>,
    /// The connection that a dependency on each item other than a service would open.
    offered: Vec<Connection>,
}

impl<'a, 'o> RegionNetwork<'a, 'o> {
    fn new(blueprint: &'a Blueprint, region: &'a Region, owners: &'o HostOwners<'a>) -> Self {
        let spec = &blueprint.spec;
        let mut items = Vec::from_iter(owners.stores.keys().filter_map(|item| item.split_once('.')));
        items.extend(spec.external.keys().map(|name| ("external", name.as_str())));
        items.extend(spec.brokers.keys().map(|name| ("brokers", name.as_str())));
        let needs = items.into_iter().map(|(section, name)| plain_need(section, name));
        let offered = needs.map(|need| connect(blueprint, region, &need)).collect();
        Self {
            blueprint,
            region,
            owners,
            offered,
        }
    }

    fn check_setting(
        &self,
        service: &'a Service,
        settings: &BlueprintSettings,
        setting: &BlueprintSetting,
    ) -> Vec<BlockedAddress<'a>> {
        let mut blocked = Vec::new();
        for endpoint in settings.endpoints(setting) {
            let client = ServiceClient::new(self.blueprint, self.region, service);
            let cause = match self.need_for_pods(&endpoint) {
                Some(need) => self.check_pods(&client, &endpoint, need),
                None => self.check_address(&client, &endpoint),
            };
            blocked.extend(cause.map(|cause| BlockedAddress {
                service,
                setting: setting.name.clone(),
                at: setting.at.clone(),
                endpoint,
                cause,
            }));
        }
        blocked
    }

    /// The dependency that leads to a host, if that host is a Service in front of pods of this system.
    fn need_for_pods(&self, endpoint: &WrittenEndpoint) -> Option<Need> {
        let blueprint = self.blueprint;
        let host = local_service(&endpoint.host, &blueprint.namespace)?;
        if let Some(service) = blueprint.services.iter().find(|it| it.service_address().0 == host) {
            return Some(plain_need("services", &service.name));
        }
        match ItemRef::parse(self.owners.owner_of_host(&endpoint.host, endpoint.is_store)?)? {
            ItemRef::Postgres(name) => {
                let cluster = blueprint.postgres(name).filter(|cluster| cluster.on_kubernetes())?;
                let mut need = plain_need("postgres", name);
                let via = if host == cluster.pool_object() {
                    raw::Via::Pool
                } else {
                    raw::Via::Direct
                };
                need.spec.via = cluster.has_pool().then_some(via);
                Some(need)
            }
            ItemRef::Redis(name) => blueprint
                .redis(name)?
                .on_kubernetes()
                .then(|| plain_need("redis", name)),
            ItemRef::Store(name) => {
                let writer = blueprint.declared_store(name)?.services.first()?;
                Some(plain_need("services", writer.as_str()))
            }
            ItemRef::Service(_)
            | ItemRef::External(_)
            | ItemRef::Storage(_)
            | ItemRef::Broker(_)
            | ItemRef::Backup(_)
            | ItemRef::Platform(_) => None,
        }
    }

    fn check_pods(&self, client: &ServiceClient<'_>, endpoint: &WrittenEndpoint, need: Need) -> Option<BlockCause> {
        let wanted = connect(self.blueprint, self.region, &need);
        // Programs are told their own name far more often than they call it.
        let is_own = wanted.peer == Peer::Service(client.service.name.clone());
        let is_needed = client.connections.iter().any(|open| open.peer == wanted.peer);
        if is_own || is_needed || wanted.ports.is_empty() {
            return None;
        }
        let is_blocked = self.admits_only_clients(&wanted) || !self.may_leave(client, endpoint, &wanted.ports);
        is_blocked.then(|| BlockCause::MissingNeed(Box::new(need)))
    }

    /// Whether the pods at the other end have a NetworkPolicy, which admits only the workloads that need them.
    fn admits_only_clients(&self, connection: &Connection) -> bool {
        let blueprint = self.blueprint;
        if let Peer::Service(name) = &connection.peer {
            return blueprint.service(name).is_some_and(Service::is_confined);
        }
        if let Peer::Store(Kind::Member, _) = connection.peer
            && let Some(cluster) = blueprint.postgres(&connection.need.name)
        {
            return !blueprint.merged_cluster(cluster).keeps(KeptGroup::Network);
        }
        matches!(connection.peer, Peer::Store(..))
    }

    fn check_address(&self, client: &ServiceClient<'_>, endpoint: &WrittenEndpoint) -> Option<BlockCause> {
        let scope = HostScope::of_endpoint(self.blueprint, endpoint);
        let ports = possible_ports(endpoint);
        // For a host in `needs`, the blueprint says whether it is private, and knows a port that the variable omits.
        let is_needed = client.connections.iter().any(|open| serves_endpoint(open, endpoint));
        if is_needed || !self.is_called(client.service, endpoint, scope) || self.may_leave(client, endpoint, &ports) {
            return None;
        }

        if local_service(&endpoint.host, "default") == Some("kubernetes") {
            return Some(BlockCause::ApiServer);
        }
        Some(
            match self.offered.iter().find(|offer| serves_endpoint(offer, endpoint)) {
                Some(offer) => BlockCause::MissingNeed(Box::new(offer.need.clone())),
                None => BlockCause::Undeclared(scope),
            },
        )
    }

    fn is_called(&self, service: &Service, endpoint: &WrittenEndpoint, scope: HostScope) -> bool {
        let has_port = !possible_ports(endpoint).is_empty();
        let is_routed = |other: &Service| other.host.as_ref() == Some(&endpoint.host);
        match scope {
            // Such a URL names a thing and not a server: `oci://`, `myapp://`.
            _ if endpoint.scheme.is_some() && !has_port => false,
            // A browser cannot reach a Service. But a single word without a port may be any name.
            HostScope::OwnNamespace | HostScope::OtherNamespace => {
                endpoint.is_certain && (has_port || endpoint.is_store || endpoint.host.contains(".svc"))
            }
            HostScope::Address(address) if address.is_loopback() || address.is_unspecified() => false,
            _ if is_routed(service) && endpoint.protocol().is_none() => false,
            // A frontend hands the public URL of its API to the browser.
            _ if self.blueprint.services.iter().any(is_routed) => endpoint.is_identity_call(),
            HostScope::PrivateName | HostScope::PublicName | HostScope::Address(_) => {
                endpoint.is_outside_call(&service.exposed_ports())
            }
        }
    }

    /// Whether the client's own NetworkPolicy lets the connection out, under at least one network plugin.
    fn may_leave(&self, client: &ServiceClient<'_>, endpoint: &WrittenEndpoint, ports: &[u16]) -> bool {
        let scope = HostScope::of_endpoint(self.blueprint, endpoint);
        if !client.service.is_confined() || ports == [DNS_PORT] && !scope.is_public() {
            return true;
        }
        let reaches = |flow: &Flow| flow.peers.iter().any(|peer| peer_covers(peer, &endpoint.host, scope));
        let flows = client.outbound_flows(self.blueprint, self.region);
        flows
            .iter()
            .any(|flow| shares_port(&flow.ports, ports) && reaches(flow))
    }
}

fn serves_endpoint(connection: &Connection, endpoint: &WrittenEndpoint) -> bool {
    let is_host = |host: &String| host.eq_ignore_ascii_case(&endpoint.host);
    let has_host = connection.settings.get("HOST").is_some_and(is_host)
        || matches!(&connection.peer, Peer::Hosts(hosts) if hosts.iter().any(is_host));
    has_host && (endpoint.is_bare() || shares_port(&connection.ports, &possible_ports(endpoint)))
}

fn peer_covers(peer: &Peer, host: &str, scope: HostScope) -> bool {
    match peer {
        Peer::Anywhere => true,
        Peer::Internet => scope.is_public(),
        Peer::Private => !scope.is_public(),
        // A NetworkPolicy cannot match a name, so one name opens every address.
        Peer::Hosts(hosts) => hosts
            .iter()
            .any(|open| open == host || open.parse::<std::net::IpAddr>().is_err()),
        Peer::Metadata => host.starts_with("169.254.") || host == "metadata.google.internal",
        // A namespace is opened only beside `Private` or a name, and both cover its Services already.
        Peer::Namespace(_)
        | Peer::Nobody
        | Peer::Service(_)
        | Peer::Store(..)
        | Peer::RedisJobs(_)
        | Peer::Waypoint
        | Peer::Edge => false,
    }
}
