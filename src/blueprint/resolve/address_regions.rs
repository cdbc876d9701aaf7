//! Finds addresses of managed stores and brokers that belong to the wrong region.

use std::collections::BTreeMap;

use super::Resolver;
use crate::blueprint::region_names::is_fixed_host;
use crate::blueprint::{Region, is_aws_region, vendor};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

/// The region in a host name of AWS: `db.abc.eu-west-1.rds.amazonaws.com`.
fn region_of(host: &str) -> Option<&str> {
    let own = host
        .strip_suffix(".amazonaws.com")
        .or_else(|| host.strip_suffix(".on.aws"))?;
    // The first label is the user's own word, which may look like a region.
    own.split('.').skip(1).find(|label| is_aws_region(label))
}

impl Resolver<'_> {
    pub(super) fn check_address_regions(&mut self) {
        let spec = self.spec;
        let mut found = Vec::new();
        for region in self.regions.iter().filter(|region| region.has_aws_name()) {
            for store in vendor::managed_stores(spec).filter(|store| store.in_region(region)) {
                let host = store.address_in(region).map(|host| host.as_str());
                found.extend(host.and_then(|host| check_host_region(store.address_field(region), host, region)));
            }
            for (name, broker) in &spec.brokers {
                let Some(address) = broker.endpoints.get(&region.name) else {
                    continue;
                };
                let at = path!["brokers", name, "endpoints", &region.name];
                found.extend(
                    broker
                        .parse_servers(address)
                        .into_iter()
                        .find_map(|server| check_host_region(at.clone(), server.0, region)),
                );
            }
        }
        for store in vendor::managed_stores(spec) {
            let all = store
                .endpoints()
                .into_iter()
                .flatten()
                .map(|(region, host)| (region, host.as_str()));
            found.extend(find_duplicate_address(
                &store.blueprint_path().key("crossRegion").key("endpoints"),
                all.filter(|(_, host)| is_fixed_host(host)),
            ));
        }
        for (name, broker) in spec.brokers.iter().filter(|(_, broker)| broker.mirror.is_some()) {
            let all = broker
                .endpoints
                .iter()
                .map(|(region, address)| (region, address.as_str()));
            found.extend(find_duplicate_address(&path!["brokers", name, "endpoints"], all));
        }
        self.problems.extend(found);
    }
}

fn check_host_region(at: Path, host: &str, region: &Region) -> Option<Diagnostic> {
    let named = region_of(host).filter(|named| *named != region.aws_region())?;
    let title = format!("this address is in {named}, but is used for {}", region.name);
    Some(
        Diagnostic::warning("BP434", Place::Value(at), title)
            .because(format!(
                "the address goes down if {named} fails, but the recovery times assume that it depends on {}",
                region.name
            ))
            .fix(format!("use the address in {}", region.aws_region())),
    )
}

fn find_duplicate_address<'a>(
    at: &Path,
    mut addresses: impl Iterator<Item = (&'a String, &'a str)>,
) -> Option<Diagnostic> {
    let mut seen = BTreeMap::new();
    let (region, other) = addresses.find_map(|(region, address)| Some((region, seen.insert(address, region)?)))?;
    Some(
        Diagnostic::warning(
            "BP434",
            Place::Value(at.key(region)),
            format!("{region} has the address of {other}"),
        )
        .also(Place::Value(at.key(other)), "the same address")
        .because("after a failover, services would still use the lost region's address")
        .fix("give each region its own address"),
    )
}
