//! The global load balancer with its certificates, and the records that point to it.

use std::collections::BTreeMap;

use super::ProjectScope;
use crate::blueprint::google::{self, with_digest};
use crate::blueprint::{Service, names, raw};
use crate::path;
use crate::plan::google::{route_prefix, services_by_host, serving_regions};
use crate::render::hcl::{Expr, HclBlock, quote_string};
use crate::render::terraform::roots::{GLOBAL, Root, Roots};

const TITLE: &str = "The global load balancer. It sends each client to the nearest region that is healthy.";
const SCHEME: &str = "EXTERNAL_MANAGED";

pub(crate) fn add_balancer(scope: ProjectScope<'_>, roots: &mut Roots) {
    let blueprint = scope.blueprint;
    let at = path!["edge", "ingress"];
    let hosts = services_by_host(blueprint);
    if hosts.is_empty() {
        return;
    }
    let root = roots.root_mut(GLOBAL);
    let regions = blueprint
        .regions
        .iter()
        .map(|region| &region.name)
        .chain(blueprint.spec.reserve_regions.keys());
    let known: Vec<String> = regions.map(|name| quote_string(name)).collect();
    for (name, description) in [
        ("drained", "The regions that get no clients, in an incident."),
        (
            "activated",
            "The standby and reserve regions that get clients, in an incident.",
        ),
    ] {
        // A lost region may stay in `drained` after the blueprint has given it up.
        let lost = blueprint
            .spec
            .lost_regions
            .keys()
            .filter(|_| name == "drained")
            .map(|name| quote_string(name));
        let names = known.iter().cloned().chain(lost).collect::<Vec<_>>().join(", ");
        let check = HclBlock::new("validation")
            .set(
                "condition",
                Expr::code(format!("length(setsubtract(var.{name}, [{names}])) == 0")),
            )
            .set("error_message", "The blueprint has no such region.");
        root.add_blocks(
            "balancer",
            TITLE,
            &at,
            [HclBlock::variable(name, "set(string)", description)
                .set("default", Expr::List(Vec::new()))
                .nest(check)],
        );
    }
    for service in hosts.values().flatten() {
        root.add_blocks(
            "balancer",
            TITLE,
            &path!["services", &service.name, "route"],
            [backend_service(scope, service)],
        );
    }
    let address = scope
        .resource("google_compute_global_address", "public")
        .set("name", &blueprint.name);
    let output = HclBlock::output(
        "address",
        address.attribute("address"),
        "The address of every public host.",
    );
    root.add_blocks(
        "balancer",
        TITLE,
        &at,
        [
            https_resources(scope, &hosts, &address),
            redirect_resources(scope, &address),
            vec![address.clone(), output],
        ]
        .concat(),
    );
    root.add_note(
        "Apply the regions first: the backends name their endpoint groups. Google issues a certificate only after its \
         host points to the output `address`, which can take an hour.",
    );
    add_dns_records(scope, &address, root);
}

fn backend_name(service: &Service) -> HclBlock {
    HclBlock::resource("google_compute_backend_service", &service.name)
}

fn backend_service(scope: ProjectScope<'_>, service: &Service) -> HclBlock {
    let name = google::service_name(&scope.blueprint.spec, &service.name);
    let usual: Vec<String> = serving_regions(scope.blueprint, service)
        .map(|region| quote_string(&region.name))
        .collect();
    let regions = format!(
        "setsubtract(setunion([{}], var.activated), var.drained)",
        usual.join(", ")
    );
    let group = Expr::Joined(vec![
        format!(
            "https://www.googleapis.com/compute/v1/projects/{}/regions/",
            scope.project
        )
        .into(),
        Expr::code("backend.value"),
        format!("/networkEndpointGroups/{name}").into(),
    ]);
    let backends = HclBlock::labelled("dynamic", &["backend"])
        .with_comment("The groups are named, not read, so this plans while a region is away.")
        .set("for_each", Expr::code(&regions))
        .nest(HclBlock::new("content").set("group", group));
    let ejection = HclBlock::new("outlier_detection")
        .with_comment("Each proxy also leaves a region that keeps answering with errors.")
        .set("consecutive_errors", 5)
        .set("enforcing_consecutive_errors", 100)
        .set("max_ejection_percent", 50)
        .nest(HclBlock::new("interval").set("seconds", 1))
        .nest(HclBlock::new("base_ejection_time").set("seconds", 180));
    let guard = HclBlock::new("precondition")
        .set("condition", Expr::code(format!("length({regions}) > 0")))
        .set(
            "error_message",
            format!(
                "No region would serve {}. Name another one in `activated`.",
                service.name
            ),
        );
    scope
        .resource("google_compute_backend_service", &service.name)
        .set("name", name)
        .set("load_balancing_scheme", SCHEME)
        .nest(backends)
        .nest(ejection)
        .nest(HclBlock::new("lifecycle").nest(guard))
}

/// The URL map, and the backend for requests that no route covers.
fn url_map(scope: ProjectScope<'_>, hosts: &BTreeMap<&str, Vec<&Service>>) -> [HclBlock; 2] {
    let system = &scope.blueprint.name;
    let nowhere = scope
        .resource("google_compute_backend_service", "no_route")
        .with_comment("A request that no route covers reaches no service.")
        .set("name", with_digest(&format!("{system}-no-route"), 63))
        .set("load_balancing_scheme", SCHEME);
    let mut map = scope
        .resource("google_compute_url_map", "https")
        .set("name", system)
        .set("default_service", nowhere.attribute("id"));
    for (host, services) in hosts {
        let matcher = with_digest(&format!("host-{host}"), 63);
        let whole = services
            .iter()
            .find(|service| route_prefix(service).is_empty())
            .map(|service| backend_name(service));
        let rules = services
            .iter()
            .filter(|service| !route_prefix(service).is_empty())
            .map(|service| {
                let paths = [route_prefix(service).to_owned(), format!("{}/*", route_prefix(service))];
                HclBlock::new("path_rule")
                    .set("paths", Expr::list(paths))
                    .set("service", backend_name(service).attribute("id"))
            });
        let default = whole.as_ref().unwrap_or(&nowhere).attribute("id");
        map = map
            .nest(
                HclBlock::new("host_rule")
                    .set("hosts", Expr::list([*host]))
                    .set("path_matcher", &matcher),
            )
            .nest(
                HclBlock::new("path_matcher")
                    .set("name", matcher)
                    .set("default_service", default)
                    .nest_all(rules),
            );
    }
    [nowhere, map]
}

fn https_resources(
    scope: ProjectScope<'_>,
    hosts: &BTreeMap<&str, Vec<&Service>>,
    address: &HclBlock,
) -> Vec<HclBlock> {
    let system = &scope.blueprint.name;
    let [nowhere, map] = url_map(scope, hosts);
    let certificate = |host: &&str| {
        scope
            .resource("google_compute_managed_ssl_certificate", host)
            .set("name", with_digest(&format!("{system}-{host}"), 63))
            .nest(HclBlock::new("managed").set("domains", Expr::list([*host])))
            .nest(HclBlock::new("lifecycle").set("create_before_destroy", true))
    };
    let certificates: Vec<HclBlock> = hosts.keys().map(certificate).collect();
    let (version, profile) = match scope.blueprint.spec.edge.tls.minimum {
        raw::TlsVersion::Tls12 => ("TLS_1_2", "MODERN"),
        raw::TlsVersion::Tls13 => ("TLS_1_3", "RESTRICTED"),
    };
    let policy = scope
        .resource("google_compute_ssl_policy", "https")
        .set("name", system)
        .set("min_tls_version", version)
        .set("profile", profile);
    let proxy = scope
        .resource("google_compute_target_https_proxy", "https")
        .set("name", system)
        .set("url_map", map.attribute("id"))
        .set("ssl_policy", policy.attribute("id"))
        .set(
            "ssl_certificates",
            Expr::list(certificates.iter().map(|certificate| certificate.attribute("id"))),
        );
    let rule = forwarding_rule(scope, "https", 443, address, &proxy);
    [vec![nowhere, map], certificates, vec![policy, proxy, rule]].concat()
}

fn redirect_resources(scope: ProjectScope<'_>, address: &HclBlock) -> Vec<HclBlock> {
    let name = format!("{}-http", scope.blueprint.name);
    let to_https = HclBlock::new("default_url_redirect")
        .set("https_redirect", true)
        .set("strip_query", false);
    let map = scope
        .resource("google_compute_url_map", "http")
        .set("name", &name)
        .nest(to_https);
    let proxy = scope
        .resource("google_compute_target_http_proxy", "http")
        .set("name", name)
        .set("url_map", map.attribute("id"));
    let rule = forwarding_rule(scope, "http", 80, address, &proxy);
    vec![map, proxy, rule]
}

fn forwarding_rule(
    scope: ProjectScope<'_>,
    protocol: &str,
    port: u16,
    address: &HclBlock,
    proxy: &HclBlock,
) -> HclBlock {
    scope
        .resource("google_compute_global_forwarding_rule", protocol)
        .set("name", format!("{}-{protocol}", scope.blueprint.name))
        .set("load_balancing_scheme", SCHEME)
        .set("ip_address", address.attribute("id"))
        .set("port_range", port.to_string())
        .set("target", proxy.attribute("id"))
}

fn add_dns_records(scope: ProjectScope<'_>, address: &HclBlock, root: &mut Root) {
    let Some(dns) = scope.blueprint.spec.cloud_dns() else {
        return;
    };
    let zone = google::managed_zone(dns);
    root.add_note(format!(
        "The zone `{zone}` must exist in Cloud DNS, and your registrar must name its servers."
    ));
    for (label, record) in &dns.records {
        let host = names::record_host(label, dns.zone.as_str());
        let block = scope
            .resource("google_dns_record_set", &host)
            .set("managed_zone", &zone)
            .set("name", format!("{host}."))
            .set("type", "A")
            .set("ttl", record.ttl.secs())
            .set("rrdatas", Expr::list([address.attribute("address")]));
        root.add_blocks(
            "cloud-dns",
            "The public names. No failover changes them.",
            &path!["dns", "records", label],
            [block],
        );
    }
}
