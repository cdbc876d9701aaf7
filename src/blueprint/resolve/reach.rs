//! Checks that services in every region can reach their dependencies. A service without an address starts, then fails
//! on its first call.

use super::Resolver;
use crate::blueprint::{Need, NeedTarget, Region, Service, names, raw, strategy};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

impl Resolver<'_> {
    /// Checks that each self-hosted store has an address in every region that needs it, or that `env` sets one.
    ///
    /// For other stores, the service's rendered configuration lists what is missing.
    pub(super) fn check_reachability(&mut self, services: &[Service]) {
        // A region that is rebuilt from backups is the primary one by the time its services start.
        let spec = self.spec;
        let is_rebuilt =
            |service: &Service| strategy::for_service(spec, &service.spec) == raw::Strategy::BackupAndRestore;
        for service in services
            .iter()
            .filter(|service| service.on_kubernetes() && !is_rebuilt(service))
        {
            for need in &service.needs {
                let at = path!["services", &service.name, "needs", &need.reference];
                self.check_store_reachable(service, need, Place::Key(at.clone()));
                let known =
                    |fallback: &&raw::Reference| service.needs.iter().all(|need| need.reference != fallback.as_str());
                if let Some(fallback) = need.spec.fallback.as_ref().filter(known) {
                    let (section, name) = fallback.parts();
                    let target = NeedTarget::of_section(section);
                    let spec = raw::Need::default();
                    let instead = Need {
                        reference: fallback.to_string(),
                        target,
                        name: name.to_owned(),
                        spec,
                    };
                    self.check_store_reachable(service, &instead, Place::Value(at.key("fallback")));
                }
            }
        }
    }

    fn check_store_reachable(&mut self, service: &Service, need: &Need, place: Place) {
        let variable = format!("{}_HOST", names::env_prefix(&need.name));
        let spec = &service.spec;
        if spec
            .env
            .keys()
            .chain(spec.secrets.keys())
            .any(|name| name.as_str() == variable)
        {
            return;
        }
        let waits = |region: &Region| service.is_scaled_to_zero(region) && self.is_restored(need);
        let cut_off: Vec<&Region> = self
            .regions
            .iter()
            .filter(|region| self.is_cut_off(need, region) && !waits(region))
            .collect();
        let Some(first) = cut_off.first() else { return };
        let names: Vec<&str> = cut_off.iter().map(|region| region.name.as_str()).collect();
        let primary = self.regions.first().map_or("", |region| region.name.as_str());
        let (because, way) = if need.target == NeedTarget::Postgres {
            let to = names.join(", ");
            let endpoints: Vec<String> = std::iter::once(primary)
                .chain(names.iter().copied())
                .map(|name| format!("{name}: HOST"))
                .collect();
            (
                format!(
                    "the cluster runs only in `{primary}`, and addresses inside a Kubernetes cluster are not routable \
                     between regions"
                ),
                format!(
                    "set `crossRegion: {{to: [{to}], endpoints: {{{}}}}}` under `{}`",
                    endpoints.join(", "),
                    need.reference
                ),
            )
        } else {
            (
                format!("`{}.regions` does not list `{}`", need.reference, first.name),
                format!("add the region to `{}.regions`", need.reference),
            )
        };
        let title = format!("services in {} cannot reach `{}`", quote_names(&names), need.reference);
        let section = if need.target == NeedTarget::Postgres {
            "postgres"
        } else {
            "redis"
        };
        let store = path![section, &need.name];
        // BP680 refuses `crossRegion` until the cutover, and a fixed address would not follow the cutover.
        let cluster = self
            .spec
            .postgres
            .get(need.name.as_str())
            .filter(|_| need.target == NeedTarget::Postgres);
        let is_migrating = cluster.is_some_and(|cluster| cluster.migrate_from.is_some());
        let fix = if is_migrating {
            format!("migrate with `{primary}` as the only region, and then add the others together with `crossRegion`")
        } else {
            format!("{way}; or set the address yourself: `env: {{{variable}: HOST}}`")
        };
        let mut problem = Diagnostic::error("BP135", place, title).because(because).fix(fix);
        if !is_migrating && cluster.is_some_and(|cluster| cluster.cross_region.is_none()) {
            problem = with_standby(problem, &store.key("crossRegion"), &need.name, primary, &names);
        }
        problem.rests_on = ["crossRegion", "regions", "manager", "platform"]
            .map(|field| store.key(field))
            .to_vec();
        let services = path!["services", &service.name];
        problem.rests_on.extend([
            services.key("env"),
            services.key("secrets"),
            path!["regions"],
            path!["strategy"],
        ]);
        self.problems.push(problem);
    }

    /// Whether a data store comes to another region only from its backups.
    fn is_restored(&self, need: &Need) -> bool {
        let targets = match need.target {
            NeedTarget::Postgres => self
                .spec
                .postgres
                .get(need.name.as_str())
                .map(|store| (&store.objectives, &store.tier)),
            _ => self
                .spec
                .redis
                .get(need.name.as_str())
                .map(|store| (&store.objectives, &store.tier)),
        };
        targets.is_some_and(|(own, tier)| {
            strategy::for_item(self.spec, own, tier.as_ref()) == raw::Strategy::BackupAndRestore
        })
    }

    /// Whether a region's services get no address for a store. BP049 reports gaps in `crossRegion`.
    fn is_cut_off(&self, need: &Need, region: &Region) -> bool {
        match need.target {
            NeedTarget::Postgres => self.spec.postgres.get(need.name.as_str()).is_some_and(|cluster| {
                cluster.is_self_hosted() && cluster.cross_region.is_none() && !region.is_primary()
            }),
            NeedTarget::Redis => self.spec.redis.get(need.name.as_str()).is_some_and(|cluster| {
                matches!(
                    cluster.platform,
                    raw::StorePlatform::Kubernetes | raw::StorePlatform::Hosts
                ) && cluster
                    .regions
                    .as_ref()
                    .is_some_and(|regions| !regions.contains(&region.name))
            }),
            _ => false,
        }
    }
}

fn quote_names(names: &[&str]) -> String {
    names
        .iter()
        .map(|name| format!("`{name}`"))
        .collect::<Vec<_>>()
        .join(", ")
}

/// Gives BP135 the `crossRegion` that it advises, with which one run can also ask for what a standby needs.
///
/// Each value is a stand-in by itself, because no finding about a stand-in is shown. Findings that follow from having
/// any `crossRegion` hold whatever addresses the user writes.
fn with_standby(problem: Diagnostic, cross_region: &Path, cluster: &str, primary: &str, others: &[&str]) -> Diagnostic {
    let mut problem = problem.stand_in(cross_region.key("to"), others);
    for region in std::iter::once(&primary).chain(others) {
        let endpoint = cross_region.key("endpoints").key(region);
        problem = problem.stand_in(endpoint, format!("{cluster}.{region}.example.com"));
    }
    problem
}
