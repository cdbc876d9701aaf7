//! Checks DNS records: each needs a target, must fit Route 53's limits, and must point to a load balancer that supports
//! aliases.

use std::collections::BTreeMap;

use serde_json::json;

use super::Resolver;
use crate::blueprint::dns::{self, countries, zones};
use crate::blueprint::{Region, is_aws_region, names, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

/// Geolocation records of one name (F-DN-12).
const GEO_RECORDS: usize = 100;
/// Health checks of an account (F-DN-12).
const HEALTH_CHECKS: usize = 200;
/// The maximum length of a health check's path (Route 53 API, `ResourcePath`).
const CHECK_PATH: usize = 255;
/// The fixed TTL of an alias to a load balancer, in milliseconds (F-DN-08).
const ALIAS_TTL: u64 = 60_000;

/// The error for a region without a load balancer, to which `record` points. Often the rendered ingress has yet to
/// create it.
fn missing_balancer(spec: &raw::Blueprint, region: &Region, region_count: usize, record: &Path) -> Diagnostic {
    let at = path!["regions", &region.name];
    let title = format!("region `{}` has no load balancer", region.name);
    let mut problem = Diagnostic::error("BP051", Place::Key(at.key("loadBalancer")), title)
        .also(Place::Key(record.clone()), "this record points to the region")
        .rests_on(record.key("routing"))
        .rests_on(at.key("traffic"))
        .rests_on(at.key("provider"));

    let aws = Some(region.aws_region()).filter(|name| is_aws_region(name));
    let aws = aws.unwrap_or("us-east-1");
    // An Istio Gateway gets a network load balancer (BP131).
    let (balancer, advised) = if spec.edge.ingress() == raw::Ingress::GatewayApi && spec.edge.owns_istio_gateway() {
        let name = format!("{}.elb.{aws}.amazonaws.com", region.name);
        (
            "{kind: network, dnsName: NAME}",
            json!({"kind": "network", "dnsName": name}),
        )
    } else {
        let name = format!("{}.{aws}.elb.amazonaws.com", region.name);
        ("{dnsName: NAME}", json!({"dnsName": name}))
    };
    problem = problem.stand_in(at.key("loadBalancer"), advised);

    let mut fix = format!("add `loadBalancer: {balancer}`");
    if region.spec.provider.is_none() {
        problem = problem.stand_in(at.key("provider"), "aws");
        fix.push_str(" and `provider: aws`");
    }
    fix.push_str(" with the DNS name from AWS");
    // Beside other regions, the primary cannot go without traffic (BP310).
    if !region.is_primary() || region_count == 1 {
        fix.push_str(", or set `traffic: 0%` until the load balancer exists");
    }
    problem.fix(fix)
}

/// It is only a warning, because an empty `records` is also the way to delete the last record.
fn missing_records() -> Diagnostic {
    Diagnostic::warning("BP137", Place::Key(path!["dns"]), "`dns` has no records")
        .rests_on(path!["dns", "records"])
        .because("hagen creates no name for the public services, so DNS does not fail over")
        .fix("add `records: {api: {routing: simple}}`, with the label of each public host, or leave `dns` out")
}

/// The error for a load balancer whose hosted zone hagen cannot look up.
fn unknown_hosted_zone(region: &Region) -> Diagnostic {
    let at = path!["regions", &region.name];
    let title = "the hosted zone id of this load balancer is not known";
    let problem = Diagnostic::error("BP056", Place::Key(at.key("loadBalancer")), title).rests_on(at.key("provider"));
    if region.spec.provider() == raw::Provider::Aws {
        problem
            .because(
                "Route 53 aliases need the id, and hagen has no built-in id for this kind of load balancer in this \
                 region",
            )
            .stand_in(
                at.key("loadBalancer").key("hostedZoneId"),
                raw::LoadBalancer::UNKNOWN_ZONE,
            )
            .fix("set `hostedZoneId: Z…`; `aws elbv2 describe-load-balancers` shows it as CanonicalHostedZoneId")
    } else {
        problem
            .because("Route 53 aliases need the id, and hagen looks it up only if `provider` is aws")
            .stand_in(at.key("provider"), "aws")
            .fix(
                "set `provider: aws` in this region; outside AWS, leave `dns` out, because records can point only to \
                 AWS load balancers",
            )
    }
}

impl Resolver<'_> {
    pub(super) fn check_dns(&mut self) {
        let spec = self.spec;
        let Some(dns) = spec.route53() else { return };
        for (label, record) in &dns.records {
            let at = path!["dns", "records", label];
            self.check_record(&at, label, record);
            self.check_record_health(&at, record);
            self.check_record_failover(&at, label, record);
            if record.routing == raw::Routing::Geolocation {
                self.check_geolocation(label);
            }
        }
        let is_public = |service: &raw::Service| service.exposure == raw::Exposure::Public;
        if dns.records.is_empty() && spec.services.values().any(is_public) {
            self.problems.push(missing_records());
        }
        self.check_load_balancers();
        self.check_dns_limits();
    }

    fn check_record(&mut self, at: &Path, label: &str, record: &raw::Record) {
        let regions = self.regions.clone();
        let reached =
            |region: &&Region| region.spec.load_balancer.is_none() && region.spec.provider().has_route_53_aliases();
        for region in regions.iter().filter(reached) {
            if region.traffic_percent() == 0 || (record.routing == raw::Routing::Simple && !region.is_primary()) {
                continue;
            }
            self.problems
                .push(missing_balancer(self.spec, region, regions.len(), at));
        }
        if record.ttl.millis() != ALIAS_TTL {
            self.problems.push(
                Diagnostic::error(
                    "BP057",
                    Place::Value(at.key("ttl")),
                    "the TTL of an alias to a load balancer cannot be changed",
                )
                .because("Route 53 always answers with a TTL of 60 s (F-DN-08)")
                .fix("use `60s`, or leave it out"),
            );
        }
        let all = dns::records(self.spec, &regions);
        let Some(built) = all.iter().find(|built| built.label == label) else {
            return;
        };
        let led_to = built.regions(&regions);
        let has = |region: &Region| region.spec.load_balancer.as_ref().is_some_and(|b| b.dual_stack);
        let with = led_to.iter().find(|region| has(region));
        let without = led_to.iter().find(|region| !has(region));
        if let Some(with) = with
            && let Some(without) = without
        {
            let place = |region: &Region| path!["regions", &region.name, "loadBalancer"];
            self.problems.push(
                Diagnostic::warning(
                    "BP058",
                    Place::Value(place(with).key("dualStack")),
                    format!("`{}` gets no AAAA records", built.host),
                )
                .also(
                    Place::Key(place(without)),
                    "the record can also point to this load balancer, which has no IPv6",
                )
                .because(
                    "if only some regions had AAAA records, IPv6 clients would reach other regions than IPv4 clients, \
                     or get no answer after a failover (R-DN-11)",
                )
                .fix("make every load balancer dual stack"),
            );
        }
    }

    fn check_record_health(&mut self, at: &Path, record: &raw::Record) {
        let health = &record.health;
        if !matches!(health.interval.secs(), 10 | 30) || !health.interval.millis().is_multiple_of(1000) {
            self.problems.push(
                Diagnostic::error(
                    "BP050",
                    Place::Value(at.key("health").key("interval")),
                    "this health check interval is not supported",
                )
                .because("Route 53 checks only every 10 s or every 30 s (F-DN-01)")
                .fix("use `10s` or `30s`"),
            );
        }
        let mut paths = vec![(at.key("health").key("path"), health.path())];
        // Any region may become primary.
        let longest = self
            .spec
            .regions
            .keys()
            .max_by_key(|name| name.len())
            .map_or("", String::as_str);
        let shut_out = record.gate.as_ref().map(|gate| gate.shut_out_path(longest));
        paths.extend(shut_out.as_deref().map(|path| (at.key("gate").key("path"), path)));
        for (place, path) in paths {
            if path.len() > CHECK_PATH {
                self.problems.push(
                    Diagnostic::error("BP059", Place::Value(place), "this path is too long for a health check")
                        .because(format!(
                            "Route 53 allows {CHECK_PATH} characters, but the path has {}",
                            path.len()
                        ))
                        .fix("shorten it"),
                );
            }
        }
    }

    fn check_record_failover(&mut self, at: &Path, label: &str, record: &raw::Record) {
        let spec = self.spec;
        let Some(zone) = spec.route53().map(|dns| dns.zone.as_str()) else {
            return;
        };
        let failover = dns::failover(spec, record, &names::record_host(label, zone));
        let primary = self
            .regions
            .first()
            .map(|region| region.name.clone())
            .unwrap_or_default();
        let recovered = spec.metadata.epoch > 0 || !spec.lost_regions.is_empty();
        let wanted = matches!(
            record.failover,
            Some(raw::DnsFailover::Automatic | raw::DnsFailover::Gated)
        );
        if record.routing != raw::Routing::Simple
            && self.regions.len() == 1
            && !recovered
            && (wanted || record.routing == raw::Routing::Failover)
        {
            let place = if wanted { at.key("failover") } else { at.key("routing") };
            self.problems.push(
                Diagnostic::error("BP072", Place::Value(place), "there is no region to fail over to")
                    .also(Place::Key(path!["regions"]), "the only region")
                    .rests_on(at.key("routing"))
                    .rests_on(at.key("failover"))
                    .fix("set `routing: simple`, or add a second region"),
            );
        }
        if record.routing == raw::Routing::Failover && record.failover == Some(raw::DnsFailover::None) {
            self.problems.push(
                Diagnostic::error(
                    "BP073",
                    Place::Value(at.key("failover")),
                    "the record uses failover routing, but failover is turned off",
                )
                .also(Place::Value(at.key("routing")), "the routing")
                .fix("set `routing: simple` or leave `failover` out"),
            );
        }
        if record.routing != raw::Routing::Simple && record.failover.is_none() {
            let (value, because) = match failover {
                raw::DnsFailover::Gated => ("gated", "a datastore behind the record must first be promoted manually"),
                _ => ("automatic", "no datastore behind the record needs manual promotion"),
            };
            self.record_derived(&at.key("failover"), value, because);
        }
        if failover != raw::DnsFailover::Gated {
            return;
        }
        let Some(gate) = &record.gate else {
            let place = if record.failover.is_some() {
                Place::Value(at.key("failover"))
            } else {
                Place::Key(at.clone())
            };
            self.problems.push(
                Diagnostic::error("BP052", place, "gated failover needs a `gate`")
                    .rests_on(at.key("routing"))
                    .rests_on(at.key("failover"))
                    .rests_on(path!["strategy"])
                    .because(
                        "the on-call engineer enables the secondary region by deleting an object that a health check \
                         watches, so the failover needs no control-plane call. This mode is the default if \
                         PostgreSQL must be promoted first (F-DN-13)",
                    )
                    .stand_in(at.key("gate"), json!({"host": "gate.example.org", "path": "/open"}))
                    .fix(
                        "add something like `gate: {host: gate.example.org, path: /open}`, an object hosted outside \
                         the primary region",
                    ),
            );
            return;
        };
        let inside = |label: &str| label == primary || label.ends_with(&format!("-{primary}"));
        if gate.host.as_str().split('.').any(inside) && self.regions.len() > 1 {
            // A failover makes the gate's region primary, and must not wait for another gate.
            let report = if recovered {
                Diagnostic::warning
            } else {
                Diagnostic::error
            };
            self.problems.push(
                report(
                    "BP074",
                    Place::Value(at.key("gate").key("host")),
                    "the gate is hosted in the primary region",
                )
                .also(Place::Key(path!["regions", &primary]), "the primary region")
                .because(
                    "if that region fails, you cannot delete the object, and the health check cannot tell a \
                     deleted object from an unreachable one",
                )
                .fix("host the object in another region"),
            );
        }
    }

    /// Exactly one region answers everybody who is mapped nowhere (R-DN-01), and no place is mapped twice.
    fn check_geolocation(&mut self, label: &str) {
        let record = path!["dns", "records", label];
        let spec = self.spec;
        let defaults: Vec<&String> = spec
            .regions
            .iter()
            .filter(|(_, r)| r.geo.as_ref().is_some_and(|g| g.default))
            .map(|(name, _)| name)
            .collect();
        if defaults.len() != 1 {
            let place = defaults.get(1).map_or(Place::Key(record.clone()), |name| {
                Place::Value(path!["regions", name, "geo", "default"])
            });
            let mut problem = Diagnostic::error("BP053", place, "geolocation needs exactly one default region")
                .rests_on(record.key("routing"))
                .rests_on(path!["regions"])
                .because("without a default, clients in unmapped locations get no answer (F-DN-05, R-DN-01)")
                .fix("set `geo: {default: true}` in one region");
            if let Some(primary) = self.regions.first().filter(|_| defaults.is_empty()) {
                problem = problem.stand_in(path!["regions", &primary.name, "geo", "default"], true);
            }
            self.problems.push(problem);
        }
        let mut seen: BTreeMap<String, (&String, crate::document::Path)> = BTreeMap::new();
        for (name, region) in &spec.regions {
            let Some(geo) = &region.geo else { continue };
            let at = path!["regions", name, "geo"];
            for (index, code) in geo
                .countries
                .iter()
                .enumerate()
                .filter(|(_, code)| !countries::is_country(code))
            {
                let hint = if code == "UK" { Some("GB") } else { None };
                self.problems.push(
                    Diagnostic::error(
                        "BP079",
                        Place::Value(at.key("countries").index(index)),
                        format!("`{code}` is not a country code"),
                    )
                    .because("Route 53 rejects a batch with a code that is not in ISO 3166-1")
                    .fix(hint.map_or_else(|| "use a code such as `DE`".to_owned(), |code| format!("use `{code}`"))),
                );
            }
            let continents = geo
                .continents
                .iter()
                .enumerate()
                .map(|(i, c)| (format!("{c:?}").to_uppercase(), at.key("continents").index(i)));
            let countries = geo
                .countries
                .iter()
                .enumerate()
                .map(|(i, c)| (format!("country {c}"), at.key("countries").index(i)));
            for (place, here) in continents.chain(countries) {
                if let Some((other, there)) = seen.insert(place.clone(), (name, here.clone())) {
                    self.problems.push(
                        Diagnostic::error("BP054", Place::Value(here), format!("{place} is mapped to two regions"))
                            .also(Place::Value(there), format!("mapped to `{other}` here"))
                            .fix("keep it in only one region"),
                    );
                }
            }
        }
    }

    fn check_load_balancers(&mut self) {
        for region in self.regions.clone() {
            if !region.spec.provider().has_route_53_aliases() {
                self.problems.push(
                    Diagnostic::error(
                        "BP166",
                        Place::Value(path!["regions", &region.name, "provider"]),
                        "DNS records can point only to AWS load balancers",
                    )
                    .also(Place::Key(path!["dns"]), "these records")
                    .because("the records are Route 53 aliases, which do not support load balancers of other providers")
                    .fix(
                        "leave `dns` out and point the names to this region with its provider's tools, or set \
                         `provider: aws`",
                    ),
                );
                continue;
            }
            let Some(balancer) = &region.spec.load_balancer else {
                continue;
            };
            let at = path!["regions", &region.name, "loadBalancer"];
            // A region name with capitals has already been reported.
            let aws = region.aws_region();
            if region.spec.provider() == raw::Provider::Aws && aws == aws.to_lowercase() {
                self.check_balancer_name(&at, aws, balancer);
            }
            let known = (region.spec.provider() == raw::Provider::Aws)
                .then(|| zones::load_balancer(aws, balancer.kind))
                .flatten();
            match (&balancer.hosted_zone_id, known) {
                (None, None) if self.spec.route53().is_some() => self.problems.push(unknown_hosted_zone(&region)),
                (Some(written), Some(known)) if written != known => self.problems.push(
                    Diagnostic::error(
                        "BP075",
                        Place::Value(at.key("hostedZoneId")),
                        format!("`{written}` is not the hosted zone of load balancers of this kind in {aws}"),
                    )
                    .because(format!(
                        "the correct id is {known}; an alias with another id is rejected or points elsewhere \
                         (R-DN-03)"
                    ))
                    .fix("leave it out: hagen knows the id"),
                ),
                _ => {}
            }
        }
    }

    fn check_balancer_name(&mut self, at: &Path, region: &str, balancer: &raw::LoadBalancer) {
        let name = balancer.dns_name.as_str();
        let application = format!(".{region}.elb.amazonaws.com");
        let network = format!(".elb.{region}.amazonaws.com");
        let (kind, own, other, others) = match balancer.kind {
            raw::LoadBalancerKind::Application => ("application", application, "network", network),
            raw::LoadBalancerKind::Network => ("network", network, "application", application),
        };
        if name.ends_with(&own) {
            return;
        }
        let place = Place::Value(at.key("dnsName"));
        let forms = "an application load balancer is named NAME-HASH.REGION.elb.amazonaws.com, and a network load \
                     balancer NAME-HASH.elb.REGION.amazonaws.com; the two kinds have different hosted zones (R-DN-04)";
        let problem = if name.ends_with(&others) {
            Diagnostic::error(
                "BP055",
                place,
                format!("this is the name of a load balancer of kind `{other}`, not `{kind}`"),
            )
            .also(Place::Value(at.key("kind")), "the kind")
            .fix(format!(
                "set `kind: {other}`, or use the name of the `{kind}` load balancer"
            ))
        } else {
            Diagnostic::error(
                "BP055",
                place,
                format!("`{name}` is not a valid name for {kind} load balancers in {region}"),
            )
            .fix("copy the DNS name from AWS, and set `kind: network` for a network load balancer")
        };
        self.problems.push(problem.because(forms));
    }

    /// Checks Route 53's limits: records per name, health checks, and duplicate or long names.
    fn check_dns_limits(&mut self) {
        let regions = self.regions.clone();
        let records = dns::records(self.spec, &regions);
        let mut checks = 0;
        let mut names: BTreeMap<String, Path> = BTreeMap::new();
        for record in &records {
            let at = path!["dns", "records", record.label];
            if record.answers.len() > GEO_RECORDS {
                self.problems.push(
                    Diagnostic::error("BP076", Place::Key(at.clone()), "too many locations for one name")
                        .because(format!(
                            "Route 53 allows {GEO_RECORDS} geolocation records per name, but this name has {} \
                             (F-DN-12)",
                            record.answers.len()
                        ))
                        .fix("map continents instead of countries"),
                );
            }
            let led_to = record.regions(&regions);
            if record.failover != raw::DnsFailover::None {
                // One for each region, the gate, one for each region behind it, and two that shut the primary out.
                checks += if record.failover == raw::DnsFailover::Gated {
                    2 * led_to.len() + 2
                } else {
                    led_to.len()
                };
            }
            let mut of_record = vec![record.host.clone()];
            of_record.extend(
                led_to
                    .iter()
                    .map(|region| names::regional_host(&record.host, &region.name)),
            );
            let passed: Vec<&str> = regions.iter().map(|region| region.name.as_str()).collect();
            if let Some((last, passed)) = passed.split_last()
                && led_to.len() > 1
            {
                of_record.push(names::failover_host(&record.host, last, &passed[..passed.len() - 1]));
            }
            for name in of_record {
                if name.len() > 253 || name.split('.').any(|label| label.len() > 63) {
                    self.problems.push(
                        Diagnostic::error(
                            "BP077",
                            Place::Key(at.clone()),
                            format!("the name `{name}` is too long for DNS"),
                        )
                        .because(
                            "DNS allows 253 characters per name and 63 per label, and hagen prefixes the host with \
                             region names",
                        )
                        .fix("shorten the record's label"),
                    );
                }
                if let Some(other) = names.insert(name.clone(), at.clone()).filter(|other| *other != at) {
                    self.problems.push(
                        Diagnostic::error(
                            "BP078",
                            Place::Key(at.clone()),
                            format!("two records would create the name `{name}`"),
                        )
                        .also(Place::Key(other), "hagen creates one name per region under this host")
                        .fix("rename one of the records"),
                    );
                }
            }
        }
        if checks > HEALTH_CHECKS {
            self.problems.push(
                Diagnostic::error(
                    "BP076",
                    Place::Key(path!["dns", "records"]),
                    format!("{checks} health checks are too many"),
                )
                .because(format!(
                    "an account is limited to {HEALTH_CHECKS} unless AWS raises the quota (F-DN-12)"
                ))
                .fix("use fewer records or regions"),
            );
        }
    }
}
