//! Services: references looked up, grace and toleration derived, contradictions found.

use super::datastores::STAND_IN_IMAGE;
use super::{Resolver, waits};
use crate::blueprint::probes::probed_items;
use crate::blueprint::service::{START, node_detection_time};
use crate::blueprint::units::Duration;
use crate::blueprint::{Need, NeedTarget, Service, names, raw};
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::document::Path;
use crate::path;

const STAND_IN_HOST: &str = "api.example.com";

/// A message lists at most this many names; beyond that it gives the count.
const MAX_LISTED: usize = 8;

impl Resolver<'_> {
    pub(super) fn resolve_services(&mut self) -> Vec<Service> {
        let spec = self.spec;
        let resolved = spec.services.iter().map_while(|(name, service)| {
            (!self.problems.is_full()).then(|| self.resolve_service(name.as_str(), service))
        });
        resolved.collect()
    }

    fn resolve_service(&mut self, name: &str, spec: &raw::Service) -> Service {
        let at = path!["services", name];
        self.check_tier_exists(&at, spec.tier.as_ref());
        if spec.platform == raw::ServicePlatform::Kubernetes
            && spec.image.is_none()
            && spec.adopted.as_ref().is_none_or(|adopted| adopted.image.is_none())
        {
            self.problems.push(
                Diagnostic::error(
                    "BP030",
                    Place::Key(at.key("image")),
                    format!("service `{name}` has no image"),
                )
                .rests_on(at.key("platform"))
                .stand_in(at.key("image"), STAND_IN_IMAGE)
                .fix("add `image: REGISTRY/NAME:TAG@sha256:DIGEST`; `crane digest IMAGE` prints the digest"),
            );
        }
        if spec.platform == raw::ServicePlatform::CloudRun && spec.port == 0 {
            self.report_missing(
                &at,
                "port",
                "8080",
                "the service's container, probes and clients use it",
                at.key("platform"),
            );
        }
        if let Some(max) = spec.replicas.max.filter(|max| *max < spec.replicas.min) {
            self.problems.push(
                Diagnostic::error(
                    "BP031",
                    Place::Value(at.key("replicas").key("max")),
                    "`replicas.max` is less than `replicas.min`",
                )
                .also(Place::Value(at.key("replicas").key("min")), "the minimum")
                .because(format!("{max} < {}", spec.replicas.min))
                .fix(format!("set `max: {}` or more", spec.replicas.min)),
            );
        }
        if spec.rollout.max_surge == 0 && spec.rollout.max_unavailable == 0 {
            self.problems.push(
                Diagnostic::error("BP032", Place::Key(at.key("rollout")), "this rollout can never start")
                    .rests_on(at.key("rollout"))
                    .because(
                        "with maxSurge 0 and maxUnavailable 0, Kubernetes can neither add nor remove a pod (R-K8-05)",
                    )
                    .fix("set at least one of them to 1 or more"),
            );
        }
        if spec
            .autoscale
            .as_ref()
            .is_some_and(|a| a.cpu.is_none() && a.memory.is_none())
        {
            self.problems.push(
                Diagnostic::error(
                    "BP033",
                    Place::Key(at.key("autoscale")),
                    "the autoscaler has no target, so it never scales",
                )
                .rests_on(at.key("autoscale"))
                .fix("set `cpu: 60%` or `memory: 80%`"),
            );
        }
        let needs = self.resolve_needs(&at, spec);
        let host = self.resolve_route(&at, spec);
        for probed in probed_items(&spec.probes) {
            let sections = [
                "services", "postgres", "redis", "storage", "brokers", "stores", "external",
            ];
            self.check_reference(&probed.field(name), probed.item, &sections);
        }
        if let Some(sessions) = &spec.sessions {
            self.check_reference(&at.key("sessions"), sessions.as_str(), &["redis", "postgres"]);
        }
        let targets = self.item_targets(&spec.objectives, spec.tier.as_ref());
        let (longest_request, longest_because) = waits::longest_request(&self.waits, name, spec);
        // Nothing sends to a worker, so it has no wait. Only its owner knows how long a piece of work takes.
        let plain = (spec.has_no_port() || spec.adopted.is_some()).then(|| Duration::from_secs(30));
        let derived = || Duration::from_millis(spec.shutdown.drain.millis() + longest_request.millis() + 5000);
        let grace = spec.shutdown.grace.or(plain).unwrap_or_else(derived);
        if spec.shutdown.grace.is_none()
            && let Some(plain) = plain
        {
            self.record_derived(&at.key("shutdown").key("grace"), plain, "the default of Kubernetes");
        } else if spec.shutdown.grace.is_none() {
            let because = format!(
                "drain {:#} + longest request {longest_request:#} ({longest_because}) + 5 s (X-K8-9)",
                spec.shutdown.drain
            );
            self.record_derived(&at.key("shutdown").key("grace"), grace, because);
        }
        let toleration = self.derive_toleration(&at, spec);
        Service {
            name: name.to_owned(),
            spec: spec.clone(),
            targets,
            needs,
            longest_request,
            grace,
            toleration,
            host,
            is_scraped: self.resolve_scraping(name, spec),
            block: None,
            cold_regions: Vec::new(),
            existing_clusters: self.existing_clusters(),
        }
    }

    fn existing_clusters(&self) -> Vec<String> {
        let clusters = self.spec.postgres.iter();
        let existing = clusters.filter(|(_, cluster)| cluster.cluster_id().is_some());
        existing.map(|(name, _)| format!("postgres.{name}")).collect()
    }

    fn resolve_needs(&mut self, at: &Path, spec: &raw::Service) -> Vec<Need> {
        let mut needs = Vec::new();
        for (reference, need) in &spec.needs {
            let here = at.key("needs").key(reference);
            if !self.check_reference(
                &here,
                reference.as_str(),
                &[
                    "services", "postgres", "redis", "storage", "brokers", "stores", "external",
                ],
            ) {
                continue;
            }
            let (section, name) = reference.parts();
            let target = NeedTarget::of_section(section);
            let pooled = spec_pool(self.spec, target, name);
            if need.via == Some(raw::Via::Pool) && pooled == Some(false) {
                self.problems.push(
                    Diagnostic::error(
                        "BP034",
                        Place::Value(here.key("via")),
                        format!("`{reference}` has no pool"),
                    )
                    .also(Place::Key(path!["postgres", name, "pool"]), "no pool here")
                    .fix("set `via: direct`, or give the cluster a pool"),
                );
            }
            let only_postgres = [("via", need.via.is_some()), ("read", need.read.is_some())];
            for (field, _) in only_postgres
                .iter()
                .filter(|(_, set)| *set && target != NeedTarget::Postgres)
            {
                self.problems.push(
                    Diagnostic::error(
                        "BP035",
                        Place::Key(here.key(field)),
                        format!("`{field}` applies only to PostgreSQL"),
                    )
                    .fix("leave it out"),
                );
            }
            if let Some(fallback) = &need.fallback {
                self.check_reference(
                    &here.key("fallback"),
                    fallback.as_str(),
                    &["services", "external", "redis", "postgres", "brokers", "stores"],
                );
            }
            let mut need = need.clone();
            // A migration holds an advisory lock for its whole session, which a transaction pool would strand.
            if pooled == Some(true) && need.via.is_none() && spec.is_job() && spec.schedule.is_none() {
                need.via = Some(raw::Via::Direct);
                self.record_derived(
                    &here.key("via"),
                    "direct",
                    "the Job of a release needs a session of its own",
                );
            }
            needs.push(Need {
                reference: reference.to_string(),
                target,
                name: name.to_owned(),
                spec: need,
            });
        }
        needs
    }

    fn resolve_route(&mut self, at: &Path, spec: &raw::Service) -> Option<String> {
        // Supabase gives an edge function its address.
        if spec.platform == raw::ServicePlatform::EdgeFunction && spec.is_hosted(&self.spec.platform) {
            return None;
        }
        let route = match (&spec.route, spec.exposure) {
            (Some(_), raw::Exposure::Internal) => {
                self.problems.push(
                    Diagnostic::error(
                        "BP036",
                        Place::Key(at.key("route")),
                        "an internal service cannot have a route",
                    )
                    .rests_on(at.key("exposure"))
                    .because("a route would expose the service publicly (R-K8-34)")
                    .fix("set `exposure: public`, or leave the route out"),
                );
                return None;
            }
            (None, raw::Exposure::Public) => {
                let has_default_host = self.spec.dns.as_ref().is_some_and(|dns| dns.records.len() == 1);
                let host = if has_default_host {
                    ""
                } else {
                    "host: api.example.com, "
                };
                let mut problem =
                    Diagnostic::error("BP037", Place::Key(at.key("route")), "a public service needs a route")
                        .rests_on(at.key("exposure"))
                        .stand_in(at.key("route").key("path"), "/")
                        .fix(format!("add `route: {{{host}path: /}}`"));
                if !has_default_host {
                    problem = problem.stand_in(at.key("route").key("host"), STAND_IN_HOST);
                }
                self.problems.push(problem);
                return None;
            }
            (None, raw::Exposure::Internal) => return None,
            (Some(route), raw::Exposure::Public) => route,
        };
        let edge = &self.spec.edge;
        let by_istio = edge.ingress() == raw::Ingress::GatewayApi && edge.owns_istio_gateway();
        for (field, set) in [
            ("rateLimit", route.rate_limit.is_some() && !by_istio),
            ("connections", route.connections.is_some()),
        ] {
            if set && edge.ingress() != raw::Ingress::Nginx {
                self.problems.push(
                    Diagnostic::error(
                        "BP038",
                        Place::Key(at.key("route").key(field)),
                        format!("this ingress does not support `{field}`"),
                    )
                    .also(Place::Value(path!["edge", "ingress"]), "the selected ingress")
                    .because(
                        "the limit would not be enforced: nginx has both limits, and an Istio Gateway that hagen \
                         renders has `rateLimit`",
                    )
                    .fix("enforce the limit in the service or in front of it (WAF), or use `edge.ingress: nginx`"),
                );
            }
        }
        if let Some(host) = &route.host {
            return Some(host.to_string());
        }
        let records: Vec<String> = self
            .spec
            .dns
            .as_ref()
            .into_iter()
            .flat_map(|dns| {
                dns.records
                    .keys()
                    .map(|label| names::record_host(label, dns.zone.as_str()))
            })
            .collect();
        match records.as_slice() {
            [host] => {
                self.record_derived(&at.key("route").key("host"), host, "the only record of dns.records");
                Some(host.clone())
            }
            _ => {
                self.problems.push(
                    Diagnostic::error("BP039", Place::Key(at.key("route")), "the route has no host")
                        .rests_on(path!["dns"])
                        .because("the host has a default only if there is exactly one DNS record")
                        .stand_in(at.key("route").key("host"), STAND_IN_HOST)
                        .fix("add `host: api.example.com`"),
                );
                None
            }
        }
    }

    fn derive_toleration(&mut self, at: &Path, spec: &raw::Service) -> Duration {
        if let Some(toleration) = spec.toleration {
            return toleration;
        }
        let most = Duration::from_secs(60);
        let rto = self.scenario_rto(&spec.objectives, spec.tier.as_ref(), raw::Scenario::NodeLoss);
        let seen = node_detection_time(self.spec.platform.kubernetes.minor());
        let start = spec.start.unwrap_or(START);
        let left = rto.map(|rto| rto.millis().saturating_sub(seen.millis() + start.millis()));
        let toleration =
            Duration::from_millis(left.map_or(most.millis(), |left| left.min(most.millis()) / 1000 * 1000));
        let because = match rto {
            Some(rto) => {
                format!(
                    "min(60 s, node RTO {rto:#} - {seen:#} to detect the loss - {start:#} to start) (R-K8-22, X-K8-5)"
                )
            }
            None => "60 s: no RTO is set (R-K8-22)".to_owned(),
        };
        self.record_derived(&at.key("toleration"), toleration, because);
        toleration
    }

    pub(super) fn check_tier_exists(&mut self, at: &Path, tier: Option<&raw::Name>) {
        let Some(tier) = tier else { return };
        let tiers = &self.spec.objectives.tiers;
        if !tiers.contains_key(tier.as_str()) {
            let known = || tiers.keys().map(raw::Name::as_str);
            let near = if self.spend_comparisons(tiers.len()) {
                nearest(tier.as_str(), known())
            } else {
                None
            };
            let fix = match near {
                Some(near) => format!("did you mean `{near}`?"),
                None if tiers.is_empty() => "define it in `objectives.tiers`".to_owned(),
                None if tiers.len() > MAX_LISTED => {
                    format!("use one of the {} tiers in objectives.tiers", tiers.len())
                }
                None => format!("use one of: {}", known().collect::<Vec<_>>().join(", ")),
            };
            self.problems.push(
                Diagnostic::error(
                    "BP011",
                    Place::Value(at.key("tier")),
                    format!("there is no tier `{tier}`"),
                )
                .fix(fix),
            );
        }
    }

    /// Returns whether a reference is valid, and reports it otherwise.
    pub(super) fn check_reference(&mut self, at: &Path, reference: &str, sections: &[&str]) -> bool {
        let (section, name) = reference.rsplit_once('.').unwrap_or((reference, ""));
        let spec = self.spec;
        let stores = &self.spec.stores;
        let is_there = match section {
            "stores" => stores.contains_key(name),
            "services" => spec.services.contains_key(name),
            "postgres" => spec.postgres.contains_key(name),
            "redis" => spec.redis.contains_key(name),
            "brokers" => spec.brokers.contains_key(name),
            "external" => spec.external.contains_key(name),
            "backup" => spec.backup.contains_key(name),
            "storage" => spec.storage.contains_key(name),
            "switches" => spec.switches.contains_key(name),
            _ => false,
        };
        if is_there && sections.contains(&section) {
            return true;
        }
        let names = |section: &str| -> Box<dyn ExactSizeIterator<Item = &str> + '_> {
            match section {
                "services" => Box::new(spec.services.keys().map(raw::Name::as_str)),
                "postgres" => Box::new(spec.postgres.keys().map(raw::Name::as_str)),
                "redis" => Box::new(spec.redis.keys().map(raw::Name::as_str)),
                "brokers" => Box::new(spec.brokers.keys().map(raw::Name::as_str)),
                "stores" => Box::new(stores.keys().map(raw::Name::as_str)),
                "external" => Box::new(spec.external.keys().map(raw::Name::as_str)),
                "backup" => Box::new(spec.backup.keys().map(raw::Name::as_str)),
                "storage" => Box::new(spec.storage.keys().map(raw::Name::as_str)),
                "switches" => Box::new(spec.switches.keys().map(raw::Name::as_str)),
                _ => Box::new(std::iter::empty()),
            }
        };
        // If the section is valid, suggest only its names.
        let own_section = [section];
        let sections_meant = if sections.contains(&section) {
            &own_section[..]
        } else {
            sections
        };
        let there: usize = sections_meant.iter().map(|section| names(section).len()).sum();
        let all: Vec<String> = if self.spend_comparisons(there) {
            sections_meant
                .iter()
                .flat_map(|s| names(s).map(move |n| format!("{s}.{n}")))
                .collect()
        } else {
            Vec::new()
        };
        let fix = match nearest(reference, all.iter().map(String::as_str)) {
            Some(near) => format!("did you mean `{near}`?"),
            None if there == 0 && sections.contains(&section) => format!("define it under `{section}`"),
            None if there == 0 => {
                let names: Vec<String> = sections.iter().map(|section| format!("`{section}.NAME`")).collect();
                let what = if sections == ["backup"] { "a destination" } else { "it" };
                format!(
                    "define {what} under `{}` and refer to it: {}",
                    sections.join("`, `"),
                    names.join(" or ")
                )
            }
            None if there > MAX_LISTED => {
                format!("use one of the {there} entries under {}", sections_meant.join(", "))
            }
            None => format!("use one of: {}", all.join(", ")),
        };
        let title = if sections.contains(&section) {
            format!("`{reference}` does not exist")
        } else {
            format!(
                "`{reference}` is not allowed here: the reference must be to {}",
                sections.join(", ")
            )
        };
        // The key of a need is its reference; elsewhere the value is.
        let place = if at.steps().iter().rev().nth(1) == Some(&crate::document::Step::Key("needs".to_owned())) {
            Place::Key(at.clone())
        } else {
            Place::Value(at.clone())
        };
        self.problems.push(
            Diagnostic::error("BP010", place, title)
                .rests_on(path![section, name])
                .fix(fix),
        );
        false
    }
}

/// Whether a PostgreSQL cluster has a pool; `None` for anything else.
fn spec_pool(spec: &raw::Blueprint, target: NeedTarget, name: &str) -> Option<bool> {
    if target != NeedTarget::Postgres {
        return None;
    }
    spec.postgres.get(name).map(|p| p.pool.kind != raw::PoolKind::None)
}
