//! Builds the resolved model: looks up references, derives defaults and finds contradictions.
//!
//! All problems of a blueprint are collected. This stage reports those that prevent rendering or make the meaning
//! unclear. The rules of `check` report reliability risks.

mod address_regions;
mod aws;
mod blocks;
mod brokers;
mod cloudnative;
mod contradictions;
mod copies;
mod database_balancers;
mod datastores;
mod declared_stores;
mod default_images;
mod defaults;
mod derive;
mod directories;
mod dns;
mod edge;
mod existing_clusters;
mod existing_edge;
mod expressible;
pub(crate) mod external;
mod external_stores;
mod failover_order;
mod fence;
mod follows;
mod google;
mod health_checks;
mod hosted;
pub(super) mod jobs;
mod kept_facts;
mod lost;
mod machines;
mod managed;
mod managed_class;
mod managed_ignored;
mod migration;
mod monitoring;
pub(crate) mod operator;
mod own_steps;
mod pools;
mod reach;
mod redis;
mod redis_access;
mod redis_layout;
mod refused;
mod regions;
mod registries;
mod required;
mod sentinel;
mod services;
mod standalone;
mod storage;
mod store_needs;
mod strategies;
mod switches;
mod units;
mod unrendered;
mod urls;
mod virtual_address;
mod waits;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};

use super::{Blueprint, Derived, Region, Service, raw, version};
use crate::diagnostics::limit::BoundedProblems;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;

/// The state of resolution and the problems found so far.
pub(super) struct Resolver<'a> {
    pub(super) spec: &'a raw::Blueprint,
    pub(super) waits: waits::NeedTimeoutIndex<'a>,
    pub(super) regions: Vec<Region>,
    pub(super) derived: BTreeMap<String, Derived>,
    pub(super) problems: BoundedProblems,
    /// Paths whose values were invalid and dropped; they must not be reported as missing.
    dropped: BTreeSet<&'a Path>,
    /// The number of name comparisons made for suggestions.
    comparisons: usize,
}

/// Limits the cost of suggestions. So many unknown names are not typos.
const MAX_COMPARISONS: usize = 250_000;

impl Resolver<'_> {
    /// Whether a path or one of its ancestors was dropped as invalid.
    fn is_dropped(&self, path: &Path) -> bool {
        std::iter::successors(Some(path.clone()), Path::parent).any(|part| self.dropped.contains(&part))
    }

    /// Counts `others` comparisons; false once the limit is exceeded.
    fn spend_comparisons(&mut self, others: usize) -> bool {
        self.comparisons = self.comparisons.saturating_add(others);
        self.comparisons <= MAX_COMPARISONS
    }

    /// Reports a field that only some blueprints need. `decides` is the field that makes it necessary.
    fn report_missing(&mut self, at: &Path, field: &str, example: &str, why: &str, decides: Path) {
        if !self.is_dropped(&at.key(field)) {
            let mut problem = Diagnostic::error("BP008", Place::Key(at.key(field)), format!("`{field}` is missing"));
            if let Ok(advised) = serde_yaml::from_str::<serde_json::Value>(example) {
                problem = problem.stand_in(at.key(field), advised);
            }
            self.problems.push(
                problem
                    .rests_on(decides)
                    .because(why)
                    .fix(format!("add `{field}: {example}`")),
            );
        }
    }

    /// Refuses a field that the field `decides` leaves without effect.
    fn reject_ignored(&mut self, at: Path, decides: Path, why: &str) {
        let title = format!("`{at}` has no effect here");
        let fix = format!("leave it out, or change `{decides}`");
        self.problems.push(
            Diagnostic::error("BP660", Place::Key(at), title)
                .rests_on(decides)
                .because(why)
                .fix(fix),
        );
    }

    fn dns_records(&self) -> Vec<super::dns::Record<'_>> {
        super::dns::records(self.spec, &self.regions)
    }

    fn record_derived(&mut self, path: &Path, value: impl ToString, because: impl Into<String>) {
        self.derived.insert(
            path.to_string(),
            Derived {
                value: value.to_string(),
                because: because.into(),
            },
        );
    }
}

/// Maps each need and fallback to the services on Kubernetes that call it.
fn index_callers(services: &[Service]) -> BTreeMap<String, Vec<usize>> {
    let mut callers: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (at, service) in services
        .iter()
        .enumerate()
        .filter(|(_, service)| service.on_kubernetes())
    {
        let fallbacks = service
            .needs
            .iter()
            .filter_map(|need| Some(need.spec.fallback.as_ref()?.as_str()));
        for reference in service
            .needs
            .iter()
            .map(|need| need.reference.as_str())
            .chain(fallbacks)
        {
            let known = callers.entry(reference.to_owned()).or_default();
            if known.last() != Some(&at) {
                known.push(at);
            }
        }
    }
    callers
}

/// Resolves a blueprint from which the invalid values at `dropped` were removed. With problems of level error there is
/// no blueprint.
pub(crate) fn resolve(
    mut spec: raw::Blueprint,
    environment: Option<String>,
    dropped: &[Path],
) -> (Option<Blueprint>, Vec<Diagnostic>) {
    if let Some(problem) = lost::check_surviving_primary(&spec) {
        return (None, vec![problem]);
    }
    spec.fill_site_zones();
    spec.edge.namespace = spec
        .edge
        .namespace
        .take()
        .or_else(|| spec.edge.gateway.namespace.clone());
    workloads::take_plain_variables(&mut spec);
    let needless_fields = standalone::take_needless_fields(&mut spec);
    blocks::clear_replaced_variables(&mut spec);
    lost::remove_lost_regions(&mut spec);
    strategies::split_reserve_regions(&mut spec);
    let mut derived = strategies::default_redis_regions(&mut spec);
    derived.extend(default_images::fill_images(&mut spec));
    derived.extend(hosted::apply_supabase_defaults(&mut spec));
    derived.extend(super::dns::health::derive_paths(&mut spec));
    let name = spec.metadata.name.to_string();
    let namespace = spec
        .platform
        .namespace
        .as_ref()
        .map_or_else(|| name.clone(), ToString::to_string);
    let mut resolver = Resolver {
        spec: &spec,
        waits: waits::index_timeouts(&spec),
        regions: Vec::new(),
        derived,
        problems: BoundedProblems::default(),
        dropped: dropped.iter().collect(),
        comparisons: 0,
    };
    resolver.problems.extend(check_hagen_version(&spec));
    resolver.resolve_regions();
    resolver.check_failover_order();
    resolver.check_zones_present();
    resolver.check_platform();
    resolver.check_database_balancers();
    let mut workloads = resolver.resolve_services();
    resolver.resolve_blocks(&mut workloads);
    let (jobs, mut services): (Vec<_>, Vec<_>) = workloads.into_iter().partition(|service| service.spec.is_job());
    if resolver.problems.is_full() {
        return (None, resolver.problems.into_vec());
    }
    resolver.check_workloads();
    resolver.check_jobs();
    resolver.apply_strategies(&mut services);
    resolver.check_switches();
    resolver.check_own_steps();
    resolver.check_hosted();
    let mut postgres = resolver.resolve_postgres();
    resolver.resolve_cnpg(&mut postgres, &services);
    resolver.check_required_fields(&postgres);
    resolver.check_disabled_tls();
    resolver.check_fences(&postgres);
    resolver.check_follows(&postgres, &services);
    resolver.check_migrations(&postgres, &namespace);
    resolver.problems.extend(needless_fields);
    let redis = resolver.resolve_redis();
    resolver.check_redis_layouts(&redis, environment.as_deref());
    let store_by_service = resolver.resolve_declared_stores();
    resolver.check_destinations();
    resolver.check_storage();
    resolver.check_aws();
    resolver.check_dns();
    resolver.check_google(&services);
    resolver.check_health_checks(&services);
    resolver.check_expressible(&services);
    resolver.derive_pool_sizes(&mut postgres, (&services, &jobs));
    resolver.check_connection_budget(&postgres, (&services, &jobs));
    resolver.check_edge(&services);
    resolver.check_existing_alertmanager();
    resolver.check_reachability(&services);
    resolver.check_external_urls();
    resolver.check_store_needs(services.iter().chain(&jobs));
    resolver.check_managed_stores();
    resolver.check_lock_modes();
    resolver.check_brokers();
    resolver.check_address_regions();
    resolver.check_url_variables(&services);
    resolver.check_url_variables(&jobs);
    jobs.iter().for_each(|job| resolver.check_variable_prefixes(job));
    resolver.check_external_stores(&services);
    resolver.check_fallback_timeouts(&services);
    resolver.check_contradictions();
    resolver.check_names_and_ports(&postgres, &redis);
    resolver.check_virtual_addresses(&postgres);
    resolver.record_defaults();
    resolver.check_unrendered(&postgres);
    let Resolver {
        regions,
        derived,
        problems,
        ..
    } = resolver;
    let mut problems = problems.into_vec();
    if problems.iter().any(|p| p.level == crate::diagnostics::Level::Error) {
        return (None, problems);
    }
    let calling_jobs = index_callers(&jobs);
    let callers = index_callers(&services);
    let blueprint = Blueprint {
        spec,
        environment,
        name,
        namespace,
        regions,
        stopped: Vec::new(),
        services,
        jobs,
        postgres,
        redis,
        callers,
        calling_jobs,
        store_by_service,
        derived,
    };
    if dropped.is_empty() {
        problems.extend(registries::find_unused_registries(&blueprint));
        problems.extend(database_balancers::find_public_balancers(&blueprint));
    }
    (Some(blueprint), problems)
}

fn check_hagen_version(spec: &raw::Blueprint) -> Option<Diagnostic> {
    version::problem(
        spec.metadata.hagen_version.as_ref()?,
        Place::Value(crate::path!["metadata", "hagenVersion"]),
    )
}
