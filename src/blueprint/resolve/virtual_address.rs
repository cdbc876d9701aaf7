//! Checks the addresses that routers share: `router.virtualAddress` and `router.bind`.

use std::net::IpAddr;

use super::Resolver;
use crate::blueprint::programs::virtual_router_id;
use crate::blueprint::raw::{self, VirtualAddress};
use crate::blueprint::{Postgres, Region, UNKNOWN_HOST};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

/// A virtual address that is valid by itself.
struct ClaimedVip {
    address: IpAddr,
    at: Path,
    routers: Vec<String>,
}

impl Resolver<'_> {
    pub(super) fn check_virtual_addresses(&mut self, clusters: &[Postgres]) {
        let mut found = Vec::new();
        let mut taken = Vec::new();
        for cluster in clusters {
            let store = path!["postgres", &cluster.name];
            let homes: Vec<&Region> = self
                .regions
                .iter()
                .filter(|region| cluster.role(region).is_some())
                .collect();
            let Some(written) = &cluster.spec.router.virtual_address else {
                found.extend(check_shared_bind(cluster, &homes));
                continue;
            };
            let mut own = Vec::new();
            match check_applicable(cluster, written, &homes) {
                Some(problem) => own.push(problem),
                None => own.extend(self.check_region_vips(cluster, written, &homes, &mut taken)),
            }
            found.extend(own.into_iter().map(|problem| problem.rests_on(store.clone())));
        }
        self.problems.extend(found);
    }

    fn check_region_vips(
        &self,
        cluster: &Postgres,
        written: &VirtualAddress,
        homes: &[&Region],
        taken: &mut Vec<ClaimedVip>,
    ) -> Vec<Diagnostic> {
        let field = field_path(cluster);
        let entries: Vec<(&String, &raw::Host, Path)> = match written {
            VirtualAddress::One(address) => vec![(&cluster.primary_region, address, field)],
            VirtualAddress::ByRegion(all) => all.iter().map(|(name, host)| (name, host, field.key(name))).collect(),
        };
        let mut check = |name: &String, text: &raw::Host, at: Path| {
            let Some(region) = homes.iter().find(|region| region.name == *name) else {
                let title = if self.regions.iter().any(|region| region.name == *name) {
                    format!("`{}` has no hosts in `{name}`", cluster.name)
                } else {
                    format!("there is no region `{}`", name.escape_debug())
                };
                let names: Vec<&str> = homes.iter().map(|region| region.name.as_str()).collect();
                let problem = Diagnostic::error("BP531", Place::Key(at), title).rests_on(path!["regions"]);
                return Some(problem.fix(format!("use one of: {}", names.join(", "))));
            };
            let Some(address) = text.as_str().parse().ok().filter(|address| can_move(*address)) else {
                return Some(invalid_address(text.as_str(), at));
            };
            let routers = cluster
                .routers(region)
                .into_iter()
                .map(|router| router.address)
                .collect();
            let own = ClaimedVip { address, at, routers };
            let problem = find_host_conflict(self.spec, &own)
                .or_else(|| taken.iter().find_map(|other| find_vip_conflict(&own, other)))
                .or_else(|| check_routers(cluster, region, &own));
            taken.push(own);
            problem
        };
        entries
            .into_iter()
            .filter_map(|(name, text, at)| check(name, text, at))
            .collect()
    }
}

fn field_path(cluster: &Postgres) -> Path {
    path!["postgres", &cluster.name, "router", "virtualAddress"]
}

fn example_yaml(homes: &[&Region]) -> String {
    let each: Vec<String> = homes.iter().map(|region| format!("{}: ADDRESS", region.name)).collect();
    if each.len() > 1 {
        format!("virtualAddress: {{{}}}", each.join(", "))
    } else {
        "virtualAddress: ADDRESS".into()
    }
}

/// The field does not fit the cluster, whatever addresses it holds.
fn check_applicable(cluster: &Postgres, written: &VirtualAddress, homes: &[&Region]) -> Option<Diagnostic> {
    let at = field_path(cluster);
    if !cluster.uses_patroni() || cluster.spec.platform != raw::StorePlatform::Hosts {
        let why = if cluster.on_kubernetes() {
            "on Kubernetes a Service gives the cluster one address"
        } else {
            "hagen renders no routers for this cluster"
        };
        let problem = Diagnostic::error("BP532", Place::Key(at), "a virtual address needs Patroni on hosts");
        return Some(problem.because(why).fix("leave it out"));
    }
    if cluster.spec.router.bind.is_some() {
        let bind = path!["postgres", &cluster.name, "router", "bind"];
        return Some(
            Diagnostic::error(
                "BP532",
                Place::Key(bind),
                "`bind` and `virtualAddress` exclude each other",
            )
            .also(Place::Key(at), "the virtual address")
            .because("with a virtual address, each router listens on the virtual address and on its host's address")
            .fix("leave `bind` out"),
        );
    }
    (matches!(written, VirtualAddress::One(_)) && homes.len() > 1).then(|| {
        Diagnostic::error(
            "BP531",
            Place::Value(at),
            format!("one virtual address cannot serve {} regions", homes.len()),
        )
        .because("a router in each region would announce the address, and only one region takes writes")
        .fix(format!("give each region its own: `{}`", example_yaml(homes)))
    })
}

/// Whether other machines can reach an address on whichever host holds it.
const fn can_move(address: IpAddr) -> bool {
    let is_special = match address {
        IpAddr::V4(v4) => v4.is_broadcast() || v4.is_link_local(),
        IpAddr::V6(v6) => v6.is_unicast_link_local() || v6.to_ipv4_mapped().is_some(),
    };
    !(is_special || address.is_unspecified() || address.is_loopback() || address.is_multicast())
}

fn invalid_address(text: &str, at: Path) -> Diagnostic {
    let error = |title: String| Diagnostic::error("BP530", Place::Value(at), title);
    let fix = "use an unused address of the routers' network, such as `10.0.1.100`";
    match text.split_once('/') {
        Some((address, _)) if address.parse::<IpAddr>().is_ok() => {
            error("a virtual address has no prefix length".to_owned()).fix(format!("use `{address}`"))
        }
        _ if text.parse::<IpAddr>().is_ok() => error(format!("{text} cannot move between hosts"))
            .because("it is not an ordinary address of a single host")
            .fix(fix),
        _ => error(format!("`{}` is not an IP address", text.escape_debug()))
            .because("keepalived adds it to a network interface; a DNS name may point to it")
            .fix(fix),
    }
}

/// The address belongs to a host of any store.
fn find_host_conflict(spec: &raw::Blueprint, own: &ClaimedVip) -> Option<Diagnostic> {
    let mut hosts: Vec<(Path, &raw::Name, &raw::Host)> = Vec::new();
    for (store, cluster) in &spec.postgres {
        let at = path!["postgres", store];
        hosts.extend(
            cluster
                .hosts
                .iter()
                .map(|(name, host)| (at.clone(), name, &host.address)),
        );
        hosts.extend(
            cluster
                .consensus
                .hosts
                .iter()
                .map(|(name, host)| (at.key("consensus"), name, &host.address)),
        );
        hosts.extend(
            cluster
                .router
                .hosts
                .iter()
                .map(|(name, host)| (at.key("router"), name, &host.address)),
        );
    }
    for (store, cluster) in &spec.redis {
        let at = path!["redis", store];
        let sentinels = cluster.sentinel.iter().flat_map(|sentinel| &sentinel.hosts);
        hosts.extend(
            cluster
                .hosts
                .iter()
                .map(|(name, host)| (at.clone(), name, &host.address)),
        );
        hosts.extend(sentinels.map(|(name, host)| (at.key("sentinel"), name, &host.address)));
    }
    let (at, name, _) = hosts
        .into_iter()
        .find(|(.., address)| address.as_str().parse() == Ok(own.address))?;
    Some(
        Diagnostic::error(
            "BP533",
            Place::Value(own.at.clone()),
            format!("{} is the address of `{name}`", own.address),
        )
        .also(Place::Value(at.key("hosts").key(name).key("address")), "the host")
        .because("two machines would answer at one address")
        .fix("use an address that no machine has"),
    )
}

fn find_vip_conflict(own: &ClaimedVip, other: &ClaimedVip) -> Option<Diagnostic> {
    let error = |title: String| {
        Diagnostic::error("BP533", Place::Value(own.at.clone()), title)
            .also(Place::Value(other.at.clone()), "the other one")
    };
    if own.address == other.address {
        return Some(
            error(format!(
                "{} is already the virtual address of `{}`",
                own.address, other.at
            ))
            .because("each group of routers elects its own holder, so two machines would answer at one address")
            .fix("give each cluster its own address in each region"),
        );
    }
    let id = virtual_router_id(own.address);
    let share_a_host = own.routers.iter().any(|router| other.routers.contains(router));
    (share_a_host && id == virtual_router_id(other.address)).then(|| {
        error(format!(
            "{} and {} would have the same VRRP id, {id}",
            own.address, other.address
        ))
        .because("the id comes from the last byte of the address, and both clusters have a router on one host")
        .fix("use an address with another last byte")
    })
}

/// Checks that the routers can pass the address to each other.
fn check_routers(cluster: &Postgres, region: &Region, own: &ClaimedVip) -> Option<Diagnostic> {
    let store = path!["postgres", &cluster.name];
    let routers = cluster.routers(region);
    let list = if cluster.spec.router.hosts.is_empty() {
        store.key("hosts")
    } else {
        store.key("router").key("hosts")
    };
    let error = |title: String| Diagnostic::error("BP534", Place::Value(own.at.clone()), title);
    if let [router] = routers.as_slice() {
        return Some(
            error(format!("`{}` has one router, so the address cannot move", region.name))
                .also(Place::Key(list.key(&router.name)), "the only router")
                .fix(format!(
                    "add a second host under `{list}`, or leave the address out and use {}",
                    router.address
                )),
        );
    }
    let family = |address: IpAddr| if address.is_ipv4() { "IPv4" } else { "IPv6" };
    routers.iter().find_map(|router| {
        let problem = match router.address.parse::<IpAddr>() {
            Ok(address) if address.is_ipv4() != own.address.is_ipv4() => error(format!(
                "this address is {}, but `{}` has {}",
                family(own.address),
                router.name,
                family(address)
            ))
            .because("VRRP announces an address in packets of the same family")
            .fix(format!("use an {} address", family(address))),
            Ok(address) if address.is_loopback() => error(format!("router `{}` has a loopback address", router.name))
                .because("VRRP runs between machines on a network")
                .fix("use the addresses of real hosts, or leave the virtual address out"),
            Ok(_) => return None,
            // A recovery is planned before the new machines exist. Nothing is installed on them until they have
            // addresses.
            Err(_) if router.address.ends_with(UNKNOWN_HOST) => return None,
            Err(_) => error(format!("router `{}` has a name instead of an IP address", router.name))
                .because("keepalived needs the IP addresses of all routers")
                .fix(format!("use the IP address of `{}`", router.name)),
        };
        Some(problem.also(
            Place::Value(list.key(&router.name).key("address")),
            "the router's address",
        ))
    })
}

/// `bind` names an address that some routers cannot have. In one region, an address of no router may be one that the
/// team moves.
fn check_shared_bind(cluster: &Postgres, homes: &[&Region]) -> Option<Diagnostic> {
    let bind = cluster
        .spec
        .router
        .bind
        .as_ref()
        .filter(|_| cluster.uses_patroni() && !cluster.on_kubernetes())?;
    let address = bind.as_str().parse::<IpAddr>().ok();
    // Every host has these.
    if address.is_some_and(|address| address.is_unspecified() || address.is_loopback()) {
        return None;
    }
    let routers: Vec<_> = homes.iter().flat_map(|region| cluster.routers(region)).collect();
    let title = match routers.iter().find(|router| router.address == bind.canonical()) {
        Some(owner) if routers.len() > 1 => format!("every router would listen on the address of `{}`", owner.name),
        // A name may resolve differently in each region.
        None if homes.len() > 1 && address.is_some() => {
            format!("the routers of {} regions would listen on {bind}", homes.len())
        }
        _ => return None,
    };
    let store = path!["postgres", &cluster.name];
    Some(
        Diagnostic::warning("BP535", Place::Value(store.key("router").key("bind")), title)
            .rests_on(store)
            .because("HAProxy does not start on a host that lacks the address")
            .fix(format!(
                "leave `bind` out; for an address that moves between routers, set `{}`",
                example_yaml(homes)
            )),
    )
}
