//! Checks regions and the platform: exactly one region is primary, and each zone is listed once.

use std::collections::BTreeMap;

use serde_json::json;

use super::Resolver;
use crate::blueprint::units::Percent;
use crate::blueprint::{Region, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

impl Resolver<'_> {
    pub(super) fn resolve_regions(&mut self) {
        let spec = self.spec;
        let primaries: Vec<&String> = spec
            .regions
            .iter()
            .filter(|(_, r)| r.role == raw::RegionRole::Primary)
            .map(|(name, _)| name)
            .collect();
        match primaries.as_slice() {
            [_] => {}
            [] => self.problems.push(
                Diagnostic::error("BP020", Place::Key(path!["regions"]), "no region is primary")
                    .because(
                        "data is written in the primary region, and standbys, DNS and failover decisions depend on it",
                    )
                    .fix(
                        "set `role: primary` in exactly one region; in a running system, move the primary with `hagen \
                         recover plan --planned --to REGION` before you remove its region",
                    ),
            ),
            [first, others @ ..] => {
                let place = |name: &String| Place::Value(path!["regions", name, "role"]);
                let mut problem = Diagnostic::error("BP020", place(others[0]), "more than one region is primary")
                    .also(place(first), "the other primary")
                    .because("PostgreSQL has one writer; two primaries would diverge (R-PG-31)")
                    .fix("set `role: secondary` in all regions but one");
                for other in &others[1..] {
                    problem = problem.also(place(other), "and this one");
                }
                self.problems.push(problem);
            }
        }
        self.check_unique_zones();
        let mut regions: Vec<Region> = spec
            .regions
            .iter()
            .map(|(name, spec)| Region {
                name: name.clone(),
                spec: spec.clone(),
            })
            .collect();
        regions.sort_by_key(|region| (!region.is_primary(), region.name.clone()));
        self.regions = regions;
        self.check_region_names();
        self.check_traffic();
        self.check_site_zones();
    }

    fn check_site_zones(&mut self) {
        for (name, region) in self.spec.regions.iter().chain(&self.spec.reserve_regions) {
            if region.zones.len() > 1 && !self.spec.has_zone_labels(name) {
                let place = Place::Value(path!["regions", name, "zoneLabels"]);
                self.problems.push(
                    Diagnostic::error("BP662", place, "a region without zone labels cannot have several zones")
                        .also(Place::Key(path!["regions", name, "zones"]), "the zones")
                        .because("the scheduler could not keep the pods in different zones")
                        .fix("leave `zones` out; or label the nodes, and leave `zoneLabels` out"),
                );
            }
            if region.zones.len() > 1 && self.spec.is_single_site(name) {
                let place = Place::Value(path!["regions", name, "singleSite"]);
                self.problems.push(
                    Diagnostic::error("BP662", place, "a single site cannot have several zones")
                        .also(Place::Key(path!["regions", name, "zones"]), "the zones")
                        .because("zones fail separately, but a single site fails as a whole")
                        .fix("leave `singleSite` out; or list only the zone of the site, or leave `zones` out"),
                );
            }
        }
    }

    /// A share is a weight in DNS, and the failover region takes the rest.
    fn check_traffic(&mut self) {
        for region in &self.regions {
            let Some(written) = region.spec.traffic else { continue };
            let percent = region.traffic_percent();
            let (title, fix) = if percent > 100 || written != Percent::whole(percent) {
                (
                    "`traffic` must be a whole percentage from 0% to 100%",
                    "use something like `5%`",
                )
            } else if region.is_primary() && percent < 100 && (percent > 0 || self.regions.len() > 1) {
                (
                    "the primary region cannot send its clients to another region",
                    "leave `traffic` out; to drain this region, first move the primary with `hagen recover plan \
                     --planned --to REGION`",
                )
            } else {
                continue;
            };
            let place = Place::Value(path!["regions", &region.name, "traffic"]);
            self.problems.push(Diagnostic::error("BP310", place, title).fix(fix));
        }
    }

    /// Pods and hosts need zones; only managed platforms choose their own.
    pub(super) fn check_zones_present(&mut self) {
        let spec = self.spec;
        let services = spec
            .services
            .iter()
            .filter(|(_, entry)| entry.platform == raw::ServicePlatform::Kubernetes);
        let clusters = spec.postgres.iter().filter(|(_, entry)| entry.is_self_hosted());
        let stores = spec.redis.iter().filter(|(_, entry)| {
            matches!(
                entry.platform,
                raw::StorePlatform::Kubernetes | raw::StorePlatform::Hosts
            )
        });
        let mut placed = services
            .map(|(name, _)| path!["services", name])
            .chain(clusters.map(|(name, _)| path!["postgres", name]))
            .chain(stores.map(|(name, _)| path!["redis", name]));
        let Some(item) = placed.next() else { return };
        for (name, _) in spec.regions.iter().filter(|(_, region)| region.zones.is_empty()) {
            let example = format!("[{name}a, {name}b, {name}c]");
            let why = format!(
                "hagen spreads `{item}` over the zones, unless the region has `zoneLabels: false`, which is the \
                 default with `singleSite: true`"
            );
            self.report_missing(&path!["regions", name], "zones", &example, &why, item.key("platform"));
        }
    }

    /// Reports duplicate zones, in one finding per region.
    fn check_unique_zones(&mut self) {
        let mut zones: BTreeMap<&str, (&String, usize)> = BTreeMap::new();
        for (name, region) in self.spec.regions.iter().chain(&self.spec.reserve_regions) {
            let mut twice: Vec<(usize, &str, (&String, usize))> = Vec::new();
            for (at, zone) in region.zones.iter().enumerate() {
                match zones.get(zone.as_str()) {
                    Some(first) => twice.push((at, zone, *first)),
                    None => drop(zones.insert(zone, (name, at))),
                }
            }
            let Some((at, zone, (first, index))) = twice.first().copied() else {
                continue;
            };
            let place = |region: &String, at: usize| Place::Value(path!["regions", region, "zones"].index(at));
            let mut names: Vec<String> = twice.iter().map(|(_, zone, _)| format!("`{zone}`")).collect();
            names.dedup();
            let title = match names.as_slice() {
                [_] => format!("zone `{zone}` is listed twice"),
                _ => format!("zones {} are listed twice", names.join(", ")),
            };
            let mut problem =
                Diagnostic::error("BP021", place(name, at), title).also(place(first, index), "first listed here");
            for (at, ..) in &twice[1..] {
                problem = problem.also(place(name, *at), "and this one");
            }
            let mut left: Vec<&str> = Vec::new();
            for zone in &region.zones {
                if zones.get(zone.as_str()).is_some_and(|(owner, _)| *owner == name) && !left.contains(&zone.as_str()) {
                    left.push(zone);
                }
            }
            let (fix, advised) = if left.is_empty() {
                let own: Vec<String> = region.zones.iter().map(|zone| format!("{name}-{zone}")).collect();
                let fix = format!(
                    "set `zones: [{}]` in `{name}`, with the zone labels of its nodes; or leave one of the regions out",
                    own.join(", ")
                );
                (fix, json!(own))
            } else {
                (format!("set `zones: [{}]` in `{name}`", left.join(", ")), json!(left))
            };
            let problem = problem.stand_in(path!["regions", name, "zones"], advised);
            self.problems
                .push(problem.because("the zone of a host determines its region").fix(fix));
        }
    }

    fn check_region_names(&mut self) {
        for name in self.spec.regions.keys().chain(self.spec.reserve_regions.keys()) {
            let fits = name.len() <= 40
                && name
                    .bytes()
                    .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
                && !name.starts_with('-')
                && !name.ends_with('-');
            let reserved = matches!(name.as_str(), "global" | "runbooks");
            if !fits || reserved {
                let why = if reserved {
                    "the rendered output already has a directory with that name"
                } else {
                    "the name is used for the region's directory and in labels"
                };
                self.problems.push(
                    Diagnostic::error(
                        "BP022",
                        Place::Key(path!["regions", name]),
                        format!("`{}` is not a valid region name", name.escape_debug()),
                    )
                    .because(why)
                    .fix("use at most 40 lower-case letters, digits and `-`"),
                );
            }
        }
    }

    pub(super) fn check_platform(&mut self) {
        let spec = self.spec;
        if spec.kind == raw::Kind::Overlay {
            self.problems.push(
                Diagnostic::error(
                    "BP023",
                    Place::Value(path!["kind"]),
                    "an overlay needs a base blueprint",
                )
                .fix("pass the base first: `base.yaml overlay.yaml`"),
            );
        }
        let secrets = &spec.platform.secrets;
        if secrets.backend() == raw::SecretsBackend::ExternalSecrets && secrets.store.is_none() {
            self.problems.push(
                Diagnostic::error(
                    "BP024",
                    Place::Value(path!["platform", "secrets", "backend"]),
                    "External Secrets needs a secret store",
                )
                .stand_in(path!["platform", "secrets", "store", "name"], "stand-in")
                .fix("name the SecretStore or ClusterSecretStore in `platform.secrets.store`"),
            );
        }
        if secrets.backend() == raw::SecretsBackend::Reference && !self.spec.platform.secrets.entries.is_empty() {
            let at = path!["platform", "secrets"];
            self.reject_ignored(
                at.key("entries"),
                at.key("backend"),
                "only `external-secrets` reads a secret store",
            );
        }
        if spec.edge.ingress() == raw::Ingress::Nginx {
            self.problems.push(
                Diagnostic::warning(
                    "BP026",
                    Place::Value(path!["edge", "ingress"]),
                    "the nginx ingress controller is retired upstream",
                )
                .because("its security fixes ended in March 2026 (F-LB-07, R-K8-31)")
                .fix("set `ingress: gateway-api` to render the same routes for a Gateway"),
            );
        }
        for (name, cluster) in &spec.postgres {
            if !cluster.uses_cnpg() && cluster.kubernetes.is_some() {
                let at = path!["postgres", name];
                self.reject_ignored(
                    at.key("kubernetes"),
                    at.key("manager"),
                    "only `cloudnative-pg` has a Cluster",
                );
            }
        }
        if spec.platform.namespace.is_none() {
            self.record_derived(&path!["platform", "namespace"], &spec.metadata.name, "metadata.name");
        }
    }
}
