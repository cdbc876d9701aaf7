//! Reports values that the chosen targets cannot express, at their line in the blueprint, before they reach a template.

use std::collections::BTreeMap;

use super::Resolver;
use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::units::Duration;
use crate::blueprint::{ItemRef, Service, dns, names, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

/// The most names that a public authority puts into one certificate (F-LB-11).
const MOST_NAMES: usize = 100;
/// The longest `stabilizationWindowSeconds` that autoscaling/v2 takes.
const LONGEST_STABILISATION: u64 = 3600;

impl Resolver<'_> {
    pub(super) fn check_expressible(&mut self, services: &[Service]) {
        for service in services.iter().filter(|service| service.on_kubernetes()) {
            self.check_stabilization(service);
            self.check_variable_prefixes(service);
        }
        for service in services
            .iter()
            .filter(|service| self.spec.creates_cloud_run(&service.spec))
        {
            self.check_variable_prefixes(service);
        }
        if self.spec.edge.ingress() != raw::Ingress::None {
            self.check_route_conflicts(services);
        }
        self.check_duration_ranges();
    }

    /// Rejects durations outside the range that their consumer accepts.
    fn check_duration_ranges(&mut self) {
        let second = Duration::from_secs(1);
        let hour = Duration::from_secs(3600);
        let day = Duration::from_secs(86_400);
        let mut times: Vec<(Path, Duration, Duration, Duration)> = Vec::new();
        for (name, service) in &self.spec.services {
            let at = path!["services", name];
            let probes = [
                ("readiness", service.probes.readiness.as_ref()),
                ("liveness", service.probes.liveness.as_ref()),
                ("startup", service.probes.startup.as_ref()),
            ];
            for (which, probe) in probes.into_iter().filter_map(|(which, probe)| Some((which, probe?))) {
                let here = at.key("probes").key(which);
                times.push((here.key("period"), probe.period, second, hour));
                times.push((here.key("timeout"), probe.timeout, second, hour));
                times.extend(
                    probe
                        .initial_delay
                        .map(|delay| (here.key("initialDelay"), delay, Duration::from_secs(0), day)),
                );
            }
            if let Some(route) = &service.route {
                times.push((
                    at.key("route").key("timeout"),
                    route.timeout,
                    Duration::from_millis(1),
                    day,
                ));
            }
            for (reference, need) in &service.needs {
                let here = at.key("needs").key(reference);
                times.extend(
                    need.timeout
                        .map(|timeout| (here.key("timeout"), timeout, Duration::from_millis(1), day)),
                );
            }
        }
        if let Some(monitoring) = self.spec.monitoring.as_ref() {
            let window = path!["monitoring", "slo", "window"];
            times.push((window, monitoring.slo.window, day, Duration::from_secs(366 * 86_400)));
        }
        for (at, time, least, most) in times
            .into_iter()
            .filter(|(_, time, least, most)| time < least || time > most)
        {
            self.problems.push(
                Diagnostic::error("BP125", Place::Value(at.clone()), format!("`{at}` cannot be {time:#}"))
                    .because(format!(
                        "the program that reads this value accepts {least:#} to {most:#}"
                    ))
                    .fix(format!("use a duration between `{least}` and `{most}`")),
            );
        }
    }

    fn check_stabilization(&mut self, service: &Service) {
        let Some(autoscale) = &service.spec.autoscale else {
            return;
        };
        let windows = [
            ("scaleDownStabilization", autoscale.scale_down_stabilization),
            ("scaleUpStabilization", autoscale.scale_up_stabilization),
        ];
        for (field, window) in windows
            .into_iter()
            .filter(|(_, window)| window.secs() > LONGEST_STABILISATION)
        {
            let at = path!["services", &service.name, "autoscale", field];
            self.problems.push(
                Diagnostic::error(
                    "BP120",
                    Place::Value(at),
                    format!("a stabilisation window of {window:#} is too long"),
                )
                .because("autoscaling/v2 rejects a `stabilizationWindowSeconds` above 3600")
                .fix("use `1h` or less"),
            );
        }
    }

    /// Two needs of one name in different sections would tell the service their addresses in the same variables.
    pub(super) fn check_variable_prefixes(&mut self, service: &Service) {
        let mut prefixes: BTreeMap<String, &str> = BTreeMap::new();
        let at = path!["services", &service.name, "needs"];
        let needed = service
            .needs
            .iter()
            // An existing Cluster often has the name of its application, and its clients get no variables.
            .filter(|need| service.gets_variables(need) || !service.existing_clusters.contains(&need.reference))
            .map(|need| (need.reference.as_str(), at.key(&need.reference)));
        let fallbacks = service.needs.iter().filter_map(|need| {
            Some((
                need.spec.fallback.as_ref()?.as_str(),
                at.key(&need.reference).key("fallback"),
            ))
        });
        // Such a workload already knows the address of a declared store.
        let needed = needed.filter(|(it, _)| !service.keeps(KeptPart::Variables) || ItemRef::store_name(it).is_none());
        for (reference, here) in needed.chain(fallbacks) {
            let prefix = names::env_prefix(reference.rsplit_once('.').map_or(reference, |(_, name)| name));
            let other = *prefixes.entry(prefix.clone()).or_insert(reference);
            if other == reference {
                continue;
            }
            self.problems.push(
                Diagnostic::error(
                    "BP121",
                    Place::Key(here),
                    format!("`{other}` and `{reference}` would both set the environment variable {prefix}_HOST"),
                )
                .also(Place::Key(at.key(other)), "the other one")
                .because("the variable is named after the dependency, without its section")
                .fix("rename one of them"),
            );
        }
    }

    fn check_route_conflicts(&mut self, services: &[Service]) {
        let mut seen: BTreeMap<(&str, &str), &str> = BTreeMap::new();
        let mut hosts: BTreeMap<&str, Path> = BTreeMap::new();
        for service in services
            .iter()
            .filter(|service| service.on_kubernetes() && service.is_public())
        {
            let Some(route) = &service.spec.route else { continue };
            let Some(host) = service.host.as_deref() else { continue };
            let at = path!["services", &service.name, "route"];
            let aliases = self.spec.route_aliases(&service.name).iter().enumerate();
            let aliases = aliases.map(|(index, alias)| (alias.as_str(), at.key("aliases").index(index)));
            for (host, field) in std::iter::once((host, at.key("host"))).chain(aliases) {
                if host.contains('_') {
                    self.problems.push(
                        Diagnostic::error(
                            "BP122",
                            Place::Value(field),
                            format!("`{host}` is not a valid public host name"),
                        )
                        .because("certificates and routes do not allow `_` in host names")
                        .fix("use only letters, digits and `-`"),
                    );
                }
                let path = route.path.as_str();
                // For a prefix `/v1` and `/v1/` are the same.
                let prefix = path.strip_suffix('/').filter(|short| !short.is_empty()).unwrap_or(path);
                if let Some(other) = seen
                    .insert((host, prefix), &service.name)
                    .filter(|other| *other != service.name)
                {
                    self.problems.push(
                        Diagnostic::error(
                            "BP123",
                            Place::Key(at.clone()),
                            format!(
                                "two services use the route {host}{path}: `{other}` and `{}`",
                                service.name
                            ),
                        )
                        .also(Place::Key(path!["services", other, "route"]), "the other one")
                        .because("it is undefined which service would get the requests")
                        .fix("give one of them another `path` or `host`"),
                    );
                }
                hosts.entry(host).or_insert_with(|| at.clone());
            }
        }
        self.check_certificate_names(&hosts);
    }

    /// All public hosts are in one certificate, each with the region's own name for it where DNS has one.
    fn check_certificate_names(&mut self, hosts: &BTreeMap<&str, Path>) {
        let edge = &self.spec.edge;
        if edge.tls.issuer.is_none()
            || self.spec.edge.shares_gateway()
            || !matches!(
                edge.ingress(),
                raw::Ingress::GatewayApi | raw::Ingress::Nginx | raw::Ingress::Plain
            )
        {
            return;
        }
        let records = dns::records(self.spec, &self.regions);
        let mut names = 0;
        let too_many = hosts.iter().find(|(host, _)| {
            names += if records.iter().any(|record| record.host == **host) {
                2
            } else {
                1
            };
            names > MOST_NAMES
        });
        let Some((_, at)) = too_many else { return };
        self.problems.push(
            Diagnostic::warning(
                "BP124",
                Place::Key(at.clone()),
                "the certificate would have too many names",
            )
            .also(
                Place::Value(path!["edge", "tls", "issuer"]),
                "issues one certificate for all public hosts",
            )
            .because(format!(
                "public certificate authorities such as Let's Encrypt allow at most {MOST_NAMES} names per \
                 certificate (F-LB-11)"
            ))
            .fix(
                "route several services under one host by `path`, or provide a wildcard certificate in \
                 `edge.tls.secret`",
            ),
        );
    }
}
