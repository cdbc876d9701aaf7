//! Adds up the connections that a PostgreSQL cluster may receive, for validation and for `explain` (X-PG-6, R-PG-32).

use super::{NeedTarget, Postgres, Region, Service, raw};

/// The default `max_connections` of Patroni and PostgreSQL.
const MAX_CONNECTIONS: u64 = 100;
/// Three for superusers, and five for Patroni, the exporter and a rewind.
pub(crate) const RESERVED: u64 = 8;

/// The connections of one pod, as the pools of many drivers open by default (F-PG-24).
pub(crate) const USUAL_POOL_SIZE: u64 = 10;

/// The connections of one service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Share {
    /// The service.
    pub service: String,
    /// The reference under `needs`.
    pub reference: String,
    /// The maximum number of pods, over all regions.
    pub pods: u64,
    /// The connections of one pod, where they are known.
    pub each: Option<u64>,
    /// Whether its pod ends, and so gives its connections back.
    pub is_job: bool,
}

impl Share {
    /// All of its connections, where they are known.
    pub(crate) fn all(&self) -> Option<u64> {
        Some(self.pods * self.each?)
    }
}

/// The connection budget of a primary.
#[derive(Debug)]
pub(crate) struct Budget<'a> {
    /// The cluster.
    pub cluster: &'a Postgres,
    /// `max_connections`.
    pub most: u64,
    /// The pools that lead to the primary.
    pub pools: u64,
    /// Server connections per pool.
    pub size: u64,
    /// The services that bypass the pool.
    pub direct: Vec<Share>,
    /// The services that use the pool.
    pub pooled: Vec<Share>,
    /// The connections that pods of those services open directly, because their region has no way to the pool.
    pub bypassing: u64,
}

impl<'a> Budget<'a> {
    /// The budget of a cluster; `None` if `max_connections` is not a number.
    pub(crate) fn of(regions: &[Region], cluster: &'a Postgres, services: &[Service]) -> Option<Self> {
        Self::with_jobs(regions, cluster, (services, &[]))
    }

    /// The same with the connections of jobs. Each counts as one pod, because it runs only in the primary region.
    pub(crate) fn with_jobs(
        regions: &[Region],
        cluster: &'a Postgres,
        (services, jobs): (&[Service], &[Service]),
    ) -> Option<Self> {
        let most = match cluster
            .spec
            .parameters
            .iter()
            .find(|(name, _)| name.as_str() == "max_connections")
        {
            Some((_, value)) => value.0.parse::<u64>().ok()?,
            None => MAX_CONNECTIONS,
        };
        let (direct, pooled) = connection_shares(regions, cluster, services.iter().chain(jobs));
        let bypassing = count_bypassing(regions, cluster, services);
        Some(Self {
            cluster,
            most,
            pools: count_pools(regions, cluster),
            size: cluster.spec.pool.size().into(),
            direct,
            pooled,
            bypassing,
        })
    }

    /// The connections that pools and services may open. Services without `poolSize` are not counted.
    pub(crate) fn opened(&self) -> u64 {
        self.pools * self.size + self.direct.iter().filter_map(Share::all).sum::<u64>()
    }

    /// The same plus the reserved connections.
    pub(crate) fn wanted(&self) -> u64 {
        self.opened() + RESERVED
    }

    /// The number of clients that one pool serves at a time, and the field of `pool` that sets it.
    pub(crate) fn client_limit(&self) -> (&'static str, u64) {
        let pool = &self.cluster.spec.pool;
        if pool.mode() == raw::PoolMode::Session && pool.size() < pool.clients {
            ("size", pool.size().into())
        } else {
            ("clients", pool.clients.into())
        }
    }

    /// The largest pool size that fits the budget, if any does.
    pub(crate) fn fits(&self) -> Option<u64> {
        let others = self.wanted() - self.pools * self.size;
        self.most
            .saturating_sub(others)
            .checked_div(self.pools)
            .filter(|fits| *fits > 0)
    }
}

/// Counts the pools that connect to the primary, including those of other regions that write there.
fn count_pools(regions: &[Region], cluster: &Postgres) -> u64 {
    if !cluster.has_pool() {
        return 0;
    }
    let of_region = |region: &Region| match (cluster.on_kubernetes(), cluster.role(region)) {
        (_, None) => 0,
        // The operator's pool reaches only the Cluster of its own region.
        (true, Some(_)) if cluster.uses_cnpg() && !region.is_primary() => 0,
        (true, Some(_)) => u64::from(cluster.spec.pool.replicas),
        // A pool on hosts leads to the router beside it, which leads to its own region.
        (false, Some(_)) if region.is_primary() => cluster.routers(region).len() as u64,
        (false, Some(_)) => 0,
    };
    regions.iter().map(of_region).sum()
}

/// The operator's pool serves other regions only through `poolEndpoints`.
fn count_bypassing(regions: &[Region], cluster: &Postgres, services: &[Service]) -> u64 {
    if !cluster.uses_cnpg() || cluster.pool_endpoint(&cluster.primary_region).is_some() {
        return 0;
    }
    let others: Vec<Region> = regions.iter().filter(|region| !region.is_primary()).cloned().collect();
    let reads_own_copy = |service: &Service| {
        let mut needs = service.needs.iter();
        needs.any(|need| need.name == cluster.name && need.spec.read == Some(raw::ReadFrom::Local))
    };
    let writers = services.iter().filter(|service| !reads_own_copy(service));
    let (_, pooled) = connection_shares(&others, cluster, writers);
    pooled.iter().filter_map(Share::all).sum()
}

/// The direct and the pooled connections of services, at their maximum replicas in all regions.
fn connection_shares<'s>(
    regions: &[Region],
    cluster: &Postgres,
    services: impl Iterator<Item = &'s Service>,
) -> (Vec<Share>, Vec<Share>) {
    let mut direct = Vec::new();
    let mut pooled = Vec::new();
    for service in services.filter(|service| service.on_kubernetes()) {
        let mut needs = service.needs.iter();
        let Some(need) = needs.find(|n| n.target == NeedTarget::Postgres && n.name == cluster.name) else {
            continue;
        };
        let share = Share {
            service: service.name.clone(),
            reference: need.reference.clone(),
            pods: if service.spec.is_job() {
                1
            } else {
                regions.iter().map(|region| u64::from(service.replicas(region).1)).sum()
            },
            each: need.spec.pool_size.map(u64::from),
            is_job: service.spec.is_job(),
        };
        if cluster.has_pool() && need.spec.via != Some(raw::Via::Direct) {
            pooled.push(share)
        } else {
            direct.push(share)
        }
    }
    (direct, pooled)
}
