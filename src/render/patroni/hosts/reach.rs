//! What the page of a cluster says about the ways from a service to the primary.

use std::net::IpAddr;

use serde::Serialize;

use super::router;
use super::site::Site;
use crate::blueprint::{PostgresRole, Region};
use crate::plan::address::host_port;
use crate::plan::router::{ADDRESS_GIVEN_UP, ADDRESS_MOVES};

/// The addresses of a cluster, as services write them.
#[derive(Serialize)]
pub struct Reach {
    /// Where the routers of this region listen.
    routers: Vec<String>,
    /// The port of the pool, or without one that of the router.
    port: u16,
    /// The routers with that port, as a URL lists them.
    list: String,
    virtual_address: Option<String>,
    /// The same with the port.
    virtual_endpoint: Option<String>,
    /// Seconds until the virtual address has left a lost router, and one that does not answer.
    lost: u64,
    hung: u64,
    /// The routers of all regions that can be promoted, the primary region first, at the router's port.
    everywhere: Option<String>,
    /// What follows `?` in a URL of libpq, and of JDBC.
    libpq: String,
    jdbc: String,
}

/// Where the routers of a region take connections.
fn listening(site: &Site<'_>, region: &Region) -> Vec<String> {
    let at = |router: crate::blueprint::Router| {
        let bind = router::bind(site, &router);
        if bind.parse::<IpAddr>().is_ok_and(|address| address.is_unspecified()) { router.address } else { bind }
    };
    let mut all: Vec<String> = site.cluster.routers(region).into_iter().map(at).collect();
    all.dedup();
    all
}

fn list(addresses: &[String], port: u16) -> String {
    addresses.iter().map(|address| host_port(address, port)).collect::<Vec<_>>().join(",")
}

/// The ways to the primary from this region.
pub fn reach(site: &Site<'_>) -> Reach {
    let (cluster, spec) = (site.cluster, &site.cluster.spec);
    let (routers, port) =
        (listening(site, site.region), if cluster.has_pool() { spec.pool.port } else { spec.router.port });
    let with = |role| site.blueprint.regions.iter().filter(move |region| cluster.role(region) == Some(role));
    let everywhere = with(PostgresRole::Standby).next().map(|_| {
        let regions = with(PostgresRole::Primary).chain(with(PostgresRole::Standby));
        list(&regions.flat_map(|region| listening(site, region)).collect::<Vec<_>>(), spec.router.port)
    });
    // Not verify-full: behind a router, the certificate is that of whichever member is primary.
    let tls = if spec.tls.is_some() { "sslmode=verify-ca&sslrootcert=ca.crt" } else { "sslmode=disable" };
    let virtual_address = site.virtual_address().map(|address| address.to_string());
    Reach {
        list: list(&routers, port),
        routers,
        port,
        virtual_endpoint: virtual_address.as_ref().map(|address| host_port(address, port)),
        virtual_address,
        lost: ADDRESS_MOVES.1,
        hung: ADDRESS_GIVEN_UP,
        everywhere,
        libpq: format!("connect_timeout=3&{tls}"),
        jdbc: format!("connectTimeout=3&{tls}"),
    }
}
