//! The inbound traffic of services, and the traffic of data stores.

pub(super) use super::component::flow;
use super::component::{Flow, Kind, Peer, Traffic};
use super::egress::{to_api_server, to_pushgateway, to_stores, to_witnesses};
use super::ports::ETCD_METRICS;
use super::{calls, edge};
use crate::blueprint::raw::Ingress;
use crate::blueprint::{Blueprint, ItemRef, Need, Postgres, Redis, Region, Service, fence, names, raw};

/// These flows, without those that have no peer.
pub(super) fn build_traffic(mut inbound: Vec<Flow>, mut outbound: Vec<Flow>) -> Traffic {
    inbound.retain(|flow| !flow.peers.is_empty());
    outbound.retain(|flow| !flow.peers.is_empty());
    Traffic { inbound, outbound }
}

/// The namespace of the monitoring, if there is one and it has the exporter.
fn monitoring_peer(blueprint: &Blueprint, has: fn(&raw::Exporters) -> bool) -> Option<Peer> {
    let namespace = blueprint.spec.monitoring_access().namespace.to_string();
    blueprint
        .spec
        .prometheus()
        .filter(|m| has(&m.exporters))
        .map(|_| Peer::Namespace(Some(namespace)))
}

/// blackbox_exporter reads certificates. It has no credentials, so it gets no further than the handshake.
fn blackbox_peer(blueprint: &Blueprint) -> Option<Peer> {
    monitoring_peer(blueprint, |exporters| exporters.blackbox.is_some())
}

fn caller_peers(blueprint: &Blueprint, reference: &str, picks: impl Fn(&Need) -> bool) -> Vec<Peer> {
    // `into_iter` would hand the much larger block of the needs on to the peers, and the plan would keep it.
    let all = calls::find_callers(blueprint, reference);
    let all = all.iter();
    all.filter(|(_, need)| picks(need))
        .map(|(service, _)| Peer::Service(service.name.clone()))
        .collect()
}

/// The inbound flows of a service. Each has peers of one kind.
pub(crate) fn to_service(blueprint: &Blueprint, service: &Service) -> Vec<Flow> {
    let callers = caller_peers(blueprint, &ItemRef::Service(&service.name).to_string(), |_| true);
    let port = service.exposed_ports();
    let waypoint = (!callers.is_empty() && edge::has_waypoint(blueprint)).then_some(Peer::Waypoint);
    let scraper = Peer::Namespace(Some(blueprint.spec.monitoring_access().namespace.to_string()));
    // The metrics port is usually the application's own, so it opens only if the blueprint says that it is scraped.
    let has_scraper = blueprint.spec.has_scraper() || service.spec.metrics.is_some();
    let scraped = service.scraped_port().filter(|_| has_scraper);
    let mut edge_ports = vec![service.spec.port];
    // Only an ALB probes the pods itself.
    if blueprint.spec.edge.ingress() == Ingress::Alb {
        edge_ports.extend(service.separate_readiness_port());
    }
    let inbound = vec![
        flow(callers, &port),
        flow(waypoint, &port),
        flow(service.is_public().then_some(Peer::Edge), &edge_ports),
        flow(scraped.map(|_| scraper), scraped.as_slice()),
    ];
    build_traffic(inbound, Vec::new()).inbound
}

/// The traffic of the parts of a PostgreSQL cluster in a region.
pub(crate) struct PostgresTraffic<'a> {
    pub blueprint: &'a Blueprint,
    pub region: &'a Region,
    pub cluster: &'a Postgres,
}

impl PostgresTraffic<'_> {
    pub(super) fn part_peer(&self, kind: Kind) -> [Peer; 1] {
        [Peer::Store(kind, self.cluster.object())]
    }

    pub(super) fn scrape_flow(&self, ports: &[u16]) -> Flow {
        flow(monitoring_peer(self.blueprint, |_| true), ports)
    }

    pub(super) fn caller_peers(&self, pooled: bool) -> Vec<Peer> {
        let reference = ItemRef::Postgres(&self.cluster.name).to_string();
        let mut all = caller_peers(self.blueprint, &reference, |need| {
            calls::through_pool(self.blueprint, need) == pooled
        });
        if self.is_probed() && pooled == self.cluster.has_pool() {
            all.extend(self.part_peer(Kind::Member));
        }
        all
    }

    /// Whether a recovery tests the clients' way. It does so from a member, the only pod that is known to have psql.
    pub(super) fn is_probed(&self) -> bool {
        self.blueprint.spec.metadata.epoch > 0
    }

    /// Direct connections from services, the pool and other regions. Other regions use unknown private addresses, so
    /// certificates and passwords control their access.
    pub(super) fn client_flows(&self, ports: &[u16]) -> [Flow; 2] {
        let spec = &self.cluster.spec;
        let mut local = self.caller_peers(false);
        if self.cluster.has_pool() {
            local.extend(self.part_peer(Kind::Pool));
        }
        if self.blueprint.has_fence_pods(self.cluster) {
            local.extend(self.part_peer(Kind::Fence));
        }
        let follows = |new: &&Postgres| {
            self.blueprint
                .followed_cluster(new, self.region)
                .is_some_and(|old| old.name == self.cluster.name)
        };
        local.extend(
            self.blueprint
                .cnpg_clusters()
                .filter(follows)
                .map(|new| Peer::Store(Kind::Member, new.object())),
        );
        [
            flow(local, ports),
            flow(
                spec.cross_region.as_ref().map(|_| Peer::Private),
                &[spec.ports.postgres],
            ),
        ]
    }

    fn to_primary_region(&self) -> Flow {
        let endpoint = self
            .cluster
            .endpoint(&self.cluster.primary_region)
            .filter(|_| !self.region.is_primary());
        flow(
            endpoint.map(|host| Peer::Hosts(vec![host])),
            &[self.cluster.spec.ports.postgres],
        )
    }

    pub(crate) fn etcd_traffic(&self) -> Traffic {
        let ports = self.cluster.spec.consensus.ports;
        let peers = flow(self.part_peer(Kind::Etcd), &[ports.client, ports.peer]);
        // Without TLS, the prober could read and write keys.
        let probed = flow(
            self.cluster.spec.tls().and(blackbox_peer(self.blueprint)),
            &[ports.client],
        );
        let inbound = vec![
            flow(self.part_peer(Kind::Member), &[ports.client]),
            probed,
            peers.clone(),
            self.scrape_flow(&[ETCD_METRICS]),
        ];
        build_traffic(inbound, vec![peers])
    }

    pub(crate) fn member_traffic(&self) -> Traffic {
        let spec = &self.cluster.spec;
        let ports = self.cluster.spec.ports;
        let peers = flow(self.part_peer(Kind::Member), &[ports.postgres, ports.rest]);
        let mut inbound = vec![peers.clone()];
        if self.cluster.has_router() {
            inbound.push(flow(self.part_peer(Kind::Router), &peers.ports));
        } else {
            inbound.extend(self.client_flows(&[ports.postgres]));
        }
        inbound.push(self.scrape_flow(&[ports.rest, ports.exporter, names::PORT_PGBACKREST_EXPORTER]));
        let consensus = match spec.consensus.kind {
            raw::ConsensusKind::Etcd => flow(self.part_peer(Kind::Etcd), &[spec.consensus.ports.client]),
            raw::ConsensusKind::Kubernetes => to_api_server(),
        };
        let mut outbound = vec![peers, consensus, self.to_primary_region()];
        outbound.extend(self.is_probed().then(|| {
            if self.cluster.has_pool() {
                flow(self.part_peer(Kind::Pool), &[spec.pool.port])
            } else {
                flow(self.part_peer(Kind::front_of(self.cluster)), &[ports.postgres])
            }
        }));
        if let Some(backup) = &spec.backup {
            inbound.extend([
                flow(self.part_peer(Kind::Job), &[ports.backup]),
                flow(blackbox_peer(self.blueprint), &[ports.backup]),
            ]);
            outbound.extend(to_stores(self.blueprint, &backup.to));
        }
        inbound.push(flow(self.part_peer(Kind::Settings), &[ports.rest]));
        build_traffic(inbound, outbound)
    }

    pub(crate) fn settings_traffic(&self) -> Traffic {
        let members = flow(self.part_peer(Kind::Member), &[self.cluster.spec.ports.rest]);
        build_traffic(Vec::new(), vec![members])
    }

    pub(crate) fn router_traffic(&self) -> Traffic {
        let spec = &self.cluster.spec;
        let mut inbound = self
            .client_flows(&[spec.ports.postgres, spec.router.replica_port])
            .to_vec();
        inbound.push(self.scrape_flow(&[spec.router.metrics_port]));
        build_traffic(
            inbound,
            vec![flow(
                self.part_peer(Kind::Member),
                &[spec.ports.postgres, spec.ports.rest],
            )],
        )
    }

    pub(crate) fn pool_traffic(&self) -> Traffic {
        let spec = &self.cluster.spec;
        let mut front = flow(self.part_peer(Kind::front_of(self.cluster)), &[spec.ports.postgres]);
        front
            .ports
            .extend(self.cluster.has_router().then_some(spec.router.replica_port));
        let inbound = vec![
            flow(self.caller_peers(true), &[spec.pool.port]),
            self.pool_scrape_flow(),
        ];
        // The primary region is among the witnesses of every other one.
        build_traffic(
            inbound,
            vec![front, self.to_witnesses().unwrap_or_else(|| self.to_primary_region())],
        )
    }

    pub(super) fn fence_port(&self) -> Option<u16> {
        self.blueprint.has_fence(self.cluster).then_some(fence::METRICS_PORT)
    }

    pub(super) fn pool_scrape_flow(&self) -> Flow {
        let ports: Vec<u16> = [names::PORT_PGBOUNCER_EXPORTER]
            .into_iter()
            .chain(self.fence_port())
            .collect();
        self.scrape_flow(&ports)
    }

    pub(super) fn fence_traffic(&self) -> Traffic {
        let leader = flow(
            self.part_peer(Kind::front_of(self.cluster)),
            &[self.cluster.spec.ports.postgres],
        );
        let outbound = [leader].into_iter().chain(self.to_witnesses()).collect();
        build_traffic(vec![self.scrape_flow(&[fence::METRICS_PORT])], outbound)
    }

    pub(super) fn to_witnesses(&self) -> Option<Flow> {
        to_witnesses(self.blueprint, self.region, self.cluster)
    }

    pub(crate) fn job_traffic(&self) -> Traffic {
        let spec = &self.cluster.spec;
        let mut outbound = vec![flow(self.part_peer(Kind::Member), &[spec.ports.backup])];
        outbound.extend(
            spec.backup
                .iter()
                .flat_map(|backup| to_stores(self.blueprint, &backup.to)),
        );
        outbound.extend(to_pushgateway(self.blueprint));
        build_traffic(Vec::new(), outbound)
    }
}

/// The ports that a client of Redis uses. Under Sentinel it first asks a sentinel for the primary.
fn client_ports(store: &Redis) -> Vec<u16> {
    let ports = store.spec.ports;
    if store.spec.is_sentinel() {
        vec![ports.redis, ports.sentinel()]
    } else {
        vec![ports.redis]
    }
}

/// The traffic of a Redis node, which reaches the other nodes on these ports.
pub(crate) fn redis_node(blueprint: &Blueprint, store: &Redis, between: &[u16]) -> Traffic {
    let ports = client_ports(store);
    let has_peers = !store.spec.is_standalone();
    let has_jobs = has_peers || store.spec.backup.is_some();
    let peers = flow(has_peers.then(|| Peer::Store(Kind::RedisNode, store.object())), between);
    let router = Peer::Store(Kind::RedisRouter, store.object());
    let inbound = vec![
        flow(
            caller_peers(blueprint, &ItemRef::Redis(&store.name).to_string(), |_| true),
            &ports,
        ),
        peers.clone(),
        flow(has_jobs.then(|| Peer::RedisJobs(store.object())), &ports),
        flow(store.spec.tls().and(blackbox_peer(blueprint)), &ports),
        flow(
            monitoring_peer(blueprint, |exporters| exporters.redis.is_some()),
            &[store.spec.ports.exporter],
        ),
        flow(blueprint.has_redis_router(store).then_some(router), &ports),
    ];
    build_traffic(inbound, vec![peers])
}

/// The traffic of the router, which asks the sentinels and connects its clients to the primary.
pub(crate) fn redis_router(blueprint: &Blueprint, store: &Redis) -> Traffic {
    let clients = caller_peers(blueprint, &ItemRef::Redis(&store.name).to_string(), |_| true);
    let inbound = vec![
        flow(clients, &[store.spec.ports.redis]),
        flow(monitoring_peer(blueprint, |_| true), &[store.spec.ports.exporter]),
    ];
    let nodes = flow([Peer::Store(Kind::RedisNode, store.object())], &client_ports(store));
    build_traffic(inbound, vec![nodes])
}

/// The traffic of the jobs of a Redis store.
pub(crate) fn redis_jobs(blueprint: &Blueprint, store: &Redis) -> Traffic {
    let mut outbound = vec![flow(
        [Peer::Store(Kind::RedisNode, store.object())],
        &client_ports(store),
    )];
    if let Some(backup) = &store.spec.backup {
        outbound.extend(to_stores(blueprint, &backup.to));
        outbound.extend(to_pushgateway(blueprint));
    }
    build_traffic(Vec::new(), outbound)
}
