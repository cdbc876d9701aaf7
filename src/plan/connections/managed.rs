//! Connections to managed stores and brokers.

use super::{AwaitedAddress, Connection};
use crate::blueprint::vendor::{ManagedStore, StoreSpec};
use crate::blueprint::{Blueprint, Region, raw};
use crate::plan::component::Peer;

/// Aurora's cluster endpoint answers only in the primary region. Its reader endpoint differs by this word (F-MS-142).
fn reader_host(store: &ManagedStore<'_>, address: &raw::Host) -> String {
    let host = address.as_str();
    match store.vendor.offer().reader_infix {
        Some((writer, reader)) if !host.contains(reader) => host.replacen(writer, reader, 1),
        Some(_) | None => host.to_owned(),
    }
}

/// Sets the addresses of a store. Without one in the blueprint, it sets none and returns false.
pub(super) fn connect_store(
    blueprint: &Blueprint,
    region: &Region,
    store: &ManagedStore<'_>,
    to: &mut Connection,
) -> bool {
    let has_copy = store.in_region(region) && !store.writes_in(region);
    let copy = store
        .address_in(region)
        .filter(|_| has_copy)
        .map(|address| reader_host(store, address));
    let reads_copy = has_copy && to.need.spec.read == Some(raw::ReadFrom::Local);
    let home = if reads_copy {
        Some(region)
    } else {
        store.writer_region(&blueprint.regions, region)
    };
    let Some(home) = home else { return false };
    let host = if reads_copy {
        copy.clone()
    } else {
        store.address_in(home).map(ToString::to_string)
    };
    let Some(host) = host else {
        to.awaited_address = match store.instance_class() {
            Some(_) => Some(AwaitedAddress::Field(store.address_field(home))),
            None => store.is_created().then_some(AwaitedAddress::Variable),
        };
        return false;
    };
    // A copy of PostgreSQL is read with `read: local`. Redis has no such field, so its copy is the reader.
    let near = copy.filter(|_| matches!(store.engine, StoreSpec::Redis(_)));
    let reader = near.or_else(|| store.reader_endpoint().map(ToString::to_string));
    // One authority signs the certificates of all customers, so only the name tells this store from another.
    if to.authority.is_some() && host.ends_with(".rds.amazonaws.com") {
        to.settings.insert("SSLMODE", "verify-full".to_owned());
    }
    set_endpoints(to, (host, reader), store.port());
    true
}

/// Sets the address of a store that hagen does not render, and that of its readers.
pub(super) fn set_endpoints(to: &mut Connection, (host, reader): (String, Option<String>), port: u16) {
    to.peer = Peer::Hosts(std::iter::once(host.clone()).chain(reader.clone()).collect());
    to.ports = vec![port];
    to.settings.extend([("HOST", host), ("PORT", port.to_string())]);
    to.settings.extend(reader.map(|reader| ("READER_HOST", reader)));
}

pub(super) fn connect_broker(blueprint: &Blueprint, region: &Region, to: &mut Connection) {
    let Some(broker) = blueprint.spec.brokers.get(to.need.name.as_str()) else {
        return;
    };
    to.secrets
        .extend(broker.credential.clone().map(|secret| ("CREDENTIAL", secret)));
    let Some((_, address)) = broker.endpoint_for(&region.name, &blueprint.primary().name) else {
        to.unknown
            .insert("URL", format!("{} ran only in a lost region", to.need.reference));
        return;
    };
    let servers = broker.parse_servers(address);
    to.settings.insert("URL", address.clone());
    to.ports = servers.iter().filter_map(|(_, port)| *port).collect();
    to.ports.sort_unstable();
    to.ports.dedup();
    servers
        .iter()
        .for_each(|(host, _)| to.add_namespace_of(blueprint, host));
    to.peer = match broker.kind {
        // Bootstrap servers name further brokers, at addresses that the blueprint does not know.
        raw::BrokerKind::Kafka => Peer::Anywhere,
        _ => Peer::Hosts(servers.into_iter().map(|(host, _)| host.to_owned()).collect()),
    };
}
