//! Finds the limits that a rising load reaches, and the load factor for each (X-K8-14).

use std::collections::{BTreeMap, BTreeSet};

use super::model::{Count, Factor, Limit, Measure, Survival};
use super::question::Load;
use super::serving::reads_copy;
use super::site::DamagedRegion;
use super::span::{CountRange, bisect_first};
use crate::blueprint::budget::{Budget, RESERVED};
use crate::blueprint::{ItemRef, NeedTarget, Postgres, PostgresRuntime, Service, raw};
use crate::plan::Kind;
use crate::plan::calls::through_pool;
use crate::plan::connections::Connection;
use crate::plan::workloads::ResourceRequest;

/// An amount that grows with the load: `each` × ⌈load × `base` / `per`⌉, with the second factor kept `within` bounds.
///
/// For example, a service receives 1000 requests a minute, and each pod handles 300 and opens 10 connections. At twice
/// the load, the service needs ⌈2 × 1000 / 300⌉ = 7 pods, which open 70 connections.
struct DemandTerm {
    base: u64,
    per: u64,
    within: CountRange,
    each: u64,
}

impl DemandTerm {
    const OPEN: CountRange = CountRange {
        least: 0,
        most: u64::MAX,
    };

    const fn for_pods(load: raw::Load, within: CountRange, each: u64) -> Self {
        Self {
            base: load.base.per_minute(),
            per: load.per_pod.per_minute(),
            within,
            each,
        }
    }

    fn at_load(&self, load: Load) -> CountRange {
        let steps = (u128::from(load.0) * u128::from(self.base)).div_ceil((u128::from(self.per) * 100).max(1));
        CountRange::exact(
            u64::try_from(steps)
                .unwrap_or(u64::MAX)
                .clamp(self.within.least, self.within.most),
        ) * self.each
    }
}

/// How many pods a service with a `load` may get.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Scaling {
    #[default]
    AsWritten,
    /// People have raised the replicas of the primary region to what the load needs.
    Raised,
}

/// The demand on one limit, as a function of the load.
#[derive(Default)]
struct Demand {
    fixed: CountRange,
    terms: Vec<DemandTerm>,
    missing: BTreeSet<String>,
    formula: String,
    scaling: Scaling,
}

impl Demand {
    fn new(formula: impl Into<String>, scaling: Scaling) -> Self {
        Self {
            formula: formula.into(),
            scaling,
            ..Self::default()
        }
    }

    /// Adds an amount of which only the bounds are known, because a field is missing.
    fn add_unknown(&mut self, field: String, bounds: CountRange) {
        self.fixed = self.fixed + bounds;
        self.missing.insert(field);
    }

    /// Adds so much for each pod of a service.
    fn per_pod(&mut self, site: &DamagedRegion<'_>, service: &Service, each: u64) {
        let within = replica_range(site, service);
        match service.spec.load {
            Some(load) if self.scaling == Scaling::Raised && site.plan.region.is_primary() => {
                self.terms.push(DemandTerm::for_pods(
                    load,
                    CountRange::new(within.least, u64::MAX),
                    each,
                ));
            }
            _ if within.least == within.most => self.fixed = self.fixed + within * each,
            Some(load) => self.terms.push(DemandTerm::for_pods(load, within, each)),
            None => self.add_unknown(format!("services.{}.load", service.name), within * each),
        }
    }

    /// Adds what the services of a region open at a cluster through the `counted` connections.
    fn add_connections(&mut self, site: &DamagedRegion<'_>, cluster: &Postgres, counted: impl Fn(&Connection) -> bool) {
        for client in site
            .plan
            .clients
            .iter()
            .filter(|client| replica_range(site, client.service).most > 0)
        {
            let needs = client
                .connections
                .iter()
                .filter(|connection| counted(connection))
                .map(|connection| &connection.need);
            for need in needs.filter(|need| need.target == NeedTarget::Postgres && need.name == cluster.name) {
                let field = || format!("services.{}.needs.{}.poolSize", client.service.name, need.reference);
                match need.spec.pool_size {
                    Some(size) => self.per_pod(site, client.service, size.into()),
                    None => self.add_unknown(field(), DemandTerm::OPEN),
                }
            }
        }
    }

    fn at_load(&self, load: Load) -> CountRange {
        self.fixed + self.terms.iter().map(|term| term.at_load(load)).sum()
    }

    /// The highest multiple of the declared load at which the demand is not yet too high, in steps of 0.01. It is
    /// `None` if the demand is not too high even at `Load::MOST`, and 0 if it is too high at every load.
    fn highest_factor(&self, is_too_high: impl Fn(CountRange) -> bool) -> Option<f64> {
        if !is_too_high(self.at_load(Load::MOST)) {
            return None;
        }

        // A binary search is valid because the demand never falls as the load rises.
        let is_next_too_high = |hundredths| is_too_high(self.at_load(Load(hundredths + 1)));
        Some(bisect_first(Load::MOST.0, is_next_too_high) as f64 / 100.0)
    }
}

/// The capacity of a limited resource, before it is compared with the demand.
struct Supply<'a> {
    name: String,
    region: Option<&'a str>,
    field: String,
    unit: Measure,
    available: Count,
}

impl Supply<'_> {
    /// Decides whether the capacity covers the demand at `load`, and then up to which load it does.
    ///
    /// Both are ranges, because the placement of pods may be unknown and fields may be missing. The limit passes only
    /// if it does so in the worst case, and fails only if it does so in the best case. Between the two, the outcome is
    /// `Unknown` if a field is missing, and otherwise `MayFail`.
    ///
    /// For example, a service needs ⌈load × 1000 / 300⌉ pods, and 6 to 8 can run. At twice the load it needs 7, so it
    /// may fail. The load factor is 6 × 300 / 1000 = 1.8 in the worst case and 8 × 300 / 1000 = 2.4 in the best.
    fn check_demand(self, demand: &Demand, load: Load) -> Limit {
        let needed = demand.at_load(load);
        let capacity = self.available.span().unwrap_or(DemandTerm::OPEN);
        let mut missing: Vec<String> = demand.missing.iter().cloned().collect();
        if self.available.span().is_none() {
            missing.insert(0, self.field.clone());
        }

        let outcome = if needed.most <= capacity.least {
            Survival::Holds
        } else if needed.least > capacity.most {
            Survival::Fails
        } else if missing.is_empty() {
            Survival::MayFail
        } else {
            Survival::Unknown
        };

        // If even the worst case never exceeds the capacity, the missing fields cannot change the answer, so the user
        // is not asked for them.
        let worst_factor = demand.highest_factor(|needed| needed.most > capacity.least);
        let best_factor = demand.highest_factor(|needed| needed.least > capacity.most);
        if worst_factor.is_none() {
            missing.clear();
        }
        let factor = self.explain_factor(demand, worst_factor, best_factor, &missing);

        // `u64::MAX` stands for "no upper bound" and must not be printed as a number.
        let needed = match demand.missing.first() {
            Some(field) if needed.most == u64::MAX => Count::missing(field),
            _ => Count::from_span(needed, &demand.formula),
        };
        Limit {
            name: self.name,
            region: self.region.map(str::to_owned),
            field: self.field,
            outcome,
            before: outcome,
            unit: self.unit,
            needed,
            available: self.available,
            factor,
            missing,
        }
    }

    /// Adds the formula to the load factors of the worst and the best case. If the best case never exceeds the capacity
    /// and a field is missing, the factor is unknown and names that field instead.
    fn explain_factor(&self, demand: &Demand, worst: Option<f64>, best: Option<f64>, missing: &[String]) -> Factor {
        if best.is_none()
            && let Some(field) = missing.first()
        {
            return Factor {
                least: None,
                most: None,
                source: Count::missing(field).source,
            };
        }

        let mut source = format!("{} ≤ {}", demand.formula, self.available.source);
        if worst.is_none() {
            source += ", even at replicas.max";
        }
        Factor {
            least: worst,
            most: best,
            source,
        }
    }
}

/// The limits of the regions that are left: those that break in their order, the unknown ones, then the rest.
pub(crate) fn capacity_limits(sites: &[&DamagedRegion<'_>], load: Load) -> Vec<Limit> {
    let mut limits = Vec::new();
    let scaling = Scaling::AsWritten;
    for site in sites {
        for service in &site.blueprint.services {
            limits.extend(pod_limit(site, service, load));
            limits.extend(packing_limit(site, service, load, scaling));
        }
        limits.extend(node_limits(site, load, scaling));
        limits.extend(
            site.blueprint
                .clusters_in_use()
                .filter_map(|cluster| pool_limit(site, sites, cluster, load, scaling)),
        );
    }
    for cluster in sites.iter().take(1).flat_map(|site| site.blueprint.clusters_in_use()) {
        if sites.iter().any(|site| cluster.role(site.plan.region).is_some()) {
            limits.push(connection_limit(sites, cluster, load, scaling));
            limits.extend(wal_replay_limit(sites, cluster, load));
        }
    }
    let factor = |limit: &Limit| limit.factor.least.unwrap_or(f64::INFINITY);
    limits.sort_by(|a, b| {
        factor(a)
            .total_cmp(&factor(b))
            .then(a.missing.is_empty().cmp(&b.missing.is_empty()))
    });
    limits
}

/// The fewest and the most pods that a service asks for.
fn replica_range(site: &DamagedRegion<'_>, service: &Service) -> CountRange {
    let (min, max) = service.replicas(site.plan.region);
    CountRange::new(
        min.into(),
        if service.autoscaled(site.plan.region) { max } else { min }.into(),
    )
}

fn pod_limit(site: &DamagedRegion<'_>, service: &Service, load: Load) -> Option<Limit> {
    let on_cloud_run = service.spec.platform == raw::ServicePlatform::CloudRun;
    let tally = if on_cloud_run {
        None
    } else {
        Some(site.tally(Kind::Service, &service.name)?)
    };
    let asked = if on_cloud_run {
        CountRange::exact(service.max().into())
    } else {
        replica_range(site, service)
    };
    let at = ItemRef::Service(&service.name).to_string();
    let mut demand = Demand::default();
    match service.spec.load {
        Some(own) => {
            demand.formula = format!("⌈load × base {} / perPod {}⌉", own.base, own.per_pod);
            demand.terms.push(DemandTerm::for_pods(own, DemandTerm::OPEN, 1));
        }
        None => demand.add_unknown(format!("{at}.load"), DemandTerm::OPEN),
    }
    let short = tally.filter(|tally| site.schedule.nodes.is_some() && tally.running.least < tally.before);
    let (field, available) = if let Some(tally) = short {
        let most = if tally.running.most < tally.before {
            tally.running.most
        } else {
            asked.most
        };
        (
            site.nodes_field(),
            Count::from_span(
                CountRange::new(tally.running.least, most),
                "the pods that can be scheduled (X-K8-13)",
            ),
        )
    } else if on_cloud_run || service.autoscaled(site.plan.region) {
        (
            format!("{at}.replicas.max"),
            Count::from_span(CountRange::exact(asked.most), format!("replicas.max {}", asked.most)),
        )
    } else {
        (
            format!("{at}.replicas.min"),
            Count::from_span(asked, format!("{asked} pods without autoscale")),
        )
    };
    let name = format!("pods of {}", service.name);
    Some(
        Supply {
            name,
            region: Some(site.name()),
            field,
            unit: Measure::Pods,
            available,
        }
        .check_demand(&demand, load),
    )
}

/// A pod needs all of its room on one node, so large pods run out of places before the nodes are full.
pub(super) fn packing_limit(
    site: &DamagedRegion<'_>,
    service: &Service,
    load: Load,
    scaling: Scaling,
) -> Option<Limit> {
    service.spec.load.and(site.tally(Kind::Service, &service.name))?;
    let (left, nodes) = site.schedule.nodes.zip(site.plan.region.spec.nodes)?;
    let node = ResourceRequest::new(nodes.cpu, nodes.memory);
    let pod = ResourceRequest::for_service(service, site.plan.region);
    let fitting = |count: u64| {
        let amounts = [(node.cpu, pod.cpu), (node.memory, pod.memory)].into_iter();
        amounts
            .filter_map(|(has, each)| has.saturating_mul(count).checked_div(each))
            .min()
    };
    let per_node = fitting(1)?;
    let mut demand = Demand::new("pods", scaling);
    demand.per_pod(site, service, 1);
    let places = left * per_node;
    (places.most < fitting(left.most)?.min(demand.at_load(Load::MOST).most)).then(|| {
        let available = Count::from_span(places, format!("{left} nodes × {per_node} whole pods (R-K8-14)"));
        let name = format!("places for pods of {}", service.name);
        let field = site.nodes_field();
        Supply {
            name,
            region: Some(site.name()),
            field,
            unit: Measure::Pods,
            available,
        }
        .check_demand(&demand, load)
    })
}

pub(super) fn node_limits(site: &DamagedRegion<'_>, load: Load, scaling: Scaling) -> impl Iterator<Item = Limit> {
    let cpu = node_limit(site, ("CPU", Measure::Millicores), |request| request.cpu, load, scaling);
    cpu.into_iter().chain(node_limit(
        site,
        ("memory", Measure::Bytes),
        |request| request.memory,
        load,
        scaling,
    ))
}

fn node_limit(
    site: &DamagedRegion<'_>,
    (what, unit): (&str, Measure),
    get: fn(ResourceRequest) -> u64,
    load: Load,
    scaling: Scaling,
) -> Option<Limit> {
    site.workload_outcomes().next()?;
    let mut demand = Demand::new("Σ pods × requests", scaling);
    for (workload, outcome) in site.workload_outcomes() {
        let component = workload.component;
        let each = get(workload.request);
        match site
            .blueprint
            .service(component.item())
            .filter(|_| component.id.kind == Kind::Service)
        {
            Some(service) => demand.per_pod(site, service, each),
            None if workload.is_rescheduled() => demand.fixed = demand.fixed + CountRange::exact(workload.pods) * each,
            None => demand.fixed = demand.fixed + outcome.left * each,
        }
    }
    let field = site.nodes_field();
    let available = match site.schedule.nodes.zip(site.plan.region.spec.nodes) {
        Some((left, raw::Nodes { cpu, memory, .. })) => {
            let per_node = if unit == Measure::Bytes {
                memory.to_string()
            } else {
                cpu.to_string()
            };
            Count::from_span(
                left * get(ResourceRequest::new(cpu, memory)),
                format!("{left} nodes × {per_node} (R-K8-14)"),
            )
        }
        None => Count::missing(&field),
    };
    let name = format!("{what} of the nodes");
    Some(
        Supply {
            name,
            region: Some(site.name()),
            field,
            unit,
            available,
        }
        .check_demand(&demand, load),
    )
}

/// The region whose pools take a connection that a service opens in `site`, or `None` if it bypasses all pools.
///
/// `sites` are the regions that are left. If the primary one is not among them, the first with a copy has replaced it.
fn pool_region<'a>(
    site: &DamagedRegion<'_>,
    sites: &[&DamagedRegion<'a>],
    cluster: &Postgres,
    connection: &Connection,
) -> Option<&'a str> {
    let left = |name: &str| sites.iter().map(|site| site.name()).find(|left| *left == name);
    let rendered = connection.pool_region.as_deref();
    if left(&cluster.primary_region).is_some() {
        return left(rendered?);
    }

    let successor = sites.iter().find(|site| cluster.role(site.plan.region).is_some())?;
    // The services beside the new primary use its pool, even if they bypassed that of the lost region.
    let is_beside = site.name() == successor.name() && connection.entry.is_some();
    if is_beside && through_pool(site.blueprint, &connection.need) {
        return Some(successor.name());
    }
    rendered.map(|region| left(region).unwrap_or(successor.name()))
}

/// The services of all `sites` that are clients of the pools in `host`.
pub(super) fn pooled_services<'a>(
    host: &DamagedRegion<'_>,
    sites: &[&DamagedRegion<'a>],
    cluster: &Postgres,
) -> Vec<&'a Service> {
    let mut services = BTreeMap::new();
    for site in sites {
        let reaches = |connection: &Connection| {
            connection.need.name == cluster.name && pool_region(site, sites, cluster, connection) == Some(host.name())
        };
        let clients = site.plan.clients.iter();
        for client in clients.filter(|client| client.connections.iter().any(reaches)) {
            services.insert(&client.service.name, client.service);
        }
    }
    services.into_values().collect()
}

/// The clients of the pools in `site`, from whichever of the `sites` they come.
pub(super) fn pool_limit(
    site: &DamagedRegion<'_>,
    sites: &[&DamagedRegion<'_>],
    cluster: &Postgres,
    load: Load,
    scaling: Scaling,
) -> Option<Limit> {
    let pools = site.tally(Kind::Pool, &cluster.name)?.running;
    let clients = cluster.spec.pool.clients;
    let mut demand = Demand::new("Σ pods × poolSize", scaling);
    for origin in sites {
        demand.add_connections(origin, cluster, |connection| {
            pool_region(origin, sites, cluster, connection) == Some(site.name())
        });
    }
    let supply = Supply {
        name: format!("pool clients of {}", cluster.name),
        region: Some(site.name()),
        field: format!("postgres.{}.pool.clients", cluster.name),
        unit: Measure::Connections,
        available: Count::from_span(pools * clients.into(), format!("{pools} pools × {clients} clients")),
    };
    (demand.at_load(load).most > 0).then(|| supply.check_demand(&demand, load))
}

/// The connections at the writer. If its region is lost, they are those at the copy that takes over.
pub(super) fn connection_limit(
    sites: &[&DamagedRegion<'_>],
    cluster: &Postgres,
    load: Load,
    scaling: Scaling,
) -> Limit {
    // A pool on hosts leads to its own region, and so does the operator's.
    let leading = match cluster.runtime() {
        PostgresRuntime::Patroni | PostgresRuntime::External if cluster.on_kubernetes() => sites.len(),
        PostgresRuntime::Patroni | PostgresRuntime::External | PostgresRuntime::Cnpg => 1,
    };
    let pools = sites
        .iter()
        .filter_map(|site| site.tally(Kind::Pool, &cluster.name))
        .take(leading);
    let pools: CountRange = pools.map(|tally| tally.running).sum();
    let size = cluster.spec.pool.size();
    let mut demand = Demand::new(
        format!("{pools} pools × {size} + Σ direct pods × poolSize + {RESERVED} reserved"),
        scaling,
    );
    demand.fixed = pools * size.into() + CountRange::exact(RESERVED);
    for site in sites {
        demand.add_connections(site, cluster, |connection| {
            pool_region(site, sites, cluster, connection).is_none() && !reads_copy(site, &connection.need)
        });
    }
    let field = format!("postgres.{}.parameters.max_connections", cluster.name);
    // A provider has its own default.
    let known = cluster.is_self_hosted()
        || cluster
            .spec
            .parameters
            .keys()
            .any(|name| name.as_str() == "max_connections");
    let available = match Budget::of(&[], cluster, &[]).filter(|_| known) {
        Some(Budget { most, .. }) => {
            Count::from_span(CountRange::exact(most), format!("max_connections {most} (X-PG-6)"))
        }
        None => Count::missing(&field),
    };
    let name = format!("connections of {}", cluster.name);
    Supply {
        name,
        region: None,
        field,
        unit: Measure::Connections,
        available,
    }
    .check_demand(&demand, load)
}

/// Standbys fall behind for good once the primary writes faster than they replay.
fn wal_replay_limit(sites: &[&DamagedRegion<'_>], cluster: &Postgres, load: Load) -> Option<Limit> {
    let members = sites.iter().filter_map(|site| site.tally(Kind::Member, &cluster.name));
    if cluster.is_self_hosted() && members.map(|tally| tally.running.most).sum::<u64>() < 2 {
        return None;
    }
    let at = format!("postgres.{}.data", cluster.name);
    let data = cluster.spec.data.as_ref();
    let mut demand = Demand::default();
    match data.and_then(|data| data.wal_per_hour) {
        Some(wal) => {
            demand.formula = format!("load × walPerHour {wal}");
            demand.terms.push(DemandTerm {
                base: wal.get(),
                per: 1,
                within: DemandTerm::OPEN,
                each: 1,
            });
        }
        None => demand.add_unknown(format!("{at}.walPerHour"), DemandTerm::OPEN),
    }
    let field = format!("{at}.replayThroughput");
    let available = match data.and_then(|data| data.replay_throughput) {
        Some(replay) => Count::from_span(
            CountRange::exact(replay.per_hour()),
            format!("replayThroughput {replay}"),
        ),
        None => Count::missing(&field),
    };
    let name = format!("WAL replay of {}", cluster.name);
    Some(
        Supply {
            name,
            region: None,
            field,
            unit: Measure::BytesPerHour,
            available,
        }
        .check_demand(&demand, load),
    )
}
