//! The chaos experiments that a region's components allow: what each breaks, where it is observed, and its limit.

use super::calls;
use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::raw::{ConsensusKind, HealthProtocol, Scenario, Tier};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Postgres, Redis, Region, Service, dns, names};
use crate::document::Path;
use crate::path;

/// The fault that an experiment injects.
pub(crate) enum ChaosFault<'a> {
    /// One pod of a service dies. People name the service when they start it.
    Pod,
    /// All pods in a zone lose their network.
    Zone(&'a str),
    /// All pods lose their network.
    Region,
    /// The leader of a cluster loses its network.
    Primary(&'a Postgres),
    /// The leader of a cluster reaches its clients, but neither the other members nor etcd.
    Partition(&'a Postgres),
    /// The etcd of a cluster loses its network.
    Etcd(&'a Postgres),
    /// The members of a cluster cannot reach the Kubernetes API, which holds their leader key.
    Api(&'a Postgres),
    /// The primary of the first shard loses its network.
    Redis(&'a Redis),
    /// These services cannot reach this host.
    Dependency(Vec<&'a Service>, String),
}

/// One experiment.
pub(crate) struct Experiment<'a> {
    /// The drill that it counts as: the name of its scenario.
    pub drill: &'static str,
    /// The drill's name, followed by its target.
    pub name: String,
    pub fault: ChaosFault<'a>,
    /// The RTO, if set.
    pub limit: Option<Duration>,
    /// The address that shows the outage, if the blueprint has one.
    pub url: Option<String>,
    /// The part of the blueprint that it comes from.
    pub origin: Path,
}

/// A region in which experiments run.
#[derive(Clone, Copy)]
pub(crate) struct ChaosRegion<'a> {
    pub blueprint: &'a Blueprint,
    pub region: &'a Region,
}

/// The port and path at which a service says that it is ready: `8080/ready`.
pub(crate) fn readiness_endpoint(service: &Service) -> Option<String> {
    let probe = service
        .spec
        .probes
        .readiness
        .as_ref()
        .filter(|probe| probe.port.is_none())?;
    Some(format!("{}{}", service.service_address().1, probe.http.as_ref()?))
}

/// Whether the pods of a service surely have hagen's labels.
fn has_own_labels(service: &Service) -> bool {
    let is_relabelled = service.block.is_some()
        && names::IDENTITY_LABELS
            .iter()
            .any(|key| service.spec.selector.contains_key(*key));
    !service.keeps(KeptPart::Names) && !is_relabelled
}

impl<'a> ChaosRegion<'a> {
    /// The services that have pods here which an experiment can select.
    pub(crate) fn running_services(self) -> impl Iterator<Item = &'a Service> {
        calls::kubernetes_services(self.blueprint)
            .filter(move |service| service.replicas(self.region).0 > 0 && has_own_labels(service))
    }

    pub(crate) fn service_rto(self, service: &Service, scenario: Scenario) -> Option<Duration> {
        self.blueprint
            .targets(&service.spec.objectives, service.spec.tier.as_ref(), Some(scenario))
            .rto
    }

    /// The DNS suffix of the namespace's Services.
    pub(crate) fn service_domain(self) -> String {
        format!(
            "{}.svc.{}",
            self.blueprint.namespace, self.blueprint.spec.platform.kubernetes.domain
        )
    }

    /// All experiments; none where no pod runs.
    pub(crate) fn experiments(self) -> Vec<Experiment<'a>> {
        let blueprint = self.blueprint;
        let region = self.region;
        let clusters: Vec<_> = blueprint.postgres_on_kubernetes_in(region).collect();
        let stores: Vec<_> = blueprint
            .redis
            .iter()
            .filter(|r| r.on_kubernetes() && r.in_region(region))
            .collect();
        let mut all = Vec::new();
        if self.running_services().next().is_some() {
            let drill = "pod-loss";
            let origin = path!["services"];
            all.push(Experiment {
                drill,
                name: drill.to_owned(),
                fault: ChaosFault::Pod,
                limit: None,
                url: None,
                origin,
            });
        } else if clusters.is_empty() && stores.is_empty() {
            return all;
        }
        all.extend(self.location_experiments());
        all.extend(
            clusters
                .into_iter()
                .flat_map(|cluster| self.postgres_experiments(cluster)),
        );
        all.extend(stores.into_iter().filter_map(|store| self.redis_experiment(store)));
        all.extend(self.dependency_experiments());
        all
    }

    fn running_callers(self, section: &str, name: &str) -> Vec<&'a Service> {
        let places = self
            .blueprint
            .callers
            .get(&format!("{section}.{name}"))
            .into_iter()
            .flatten();
        let services = places.filter_map(|at| self.blueprint.services.get(*at));
        let selectable = services.filter(|service| service.block.is_none() || has_own_labels(service));
        selectable
            .filter(|service| service.replicas(self.region).0 > 0)
            .collect()
    }

    /// The readiness address of one of these services, a public one if possible.
    fn observer_url(self, services: &[&Service]) -> Option<String> {
        let mut ordered = services.iter().filter(|service| service.is_public()).chain(services);
        ordered.find_map(|service| {
            Some(format!(
                "http://{}.{}:{}",
                service.name,
                self.service_domain(),
                readiness_endpoint(service)?
            ))
        })
    }

    /// The loss of each zone, and of the region where DNS leaves it without a decision of people.
    fn location_experiments(self) -> Vec<Experiment<'a>> {
        let blueprint = self.blueprint;
        let region = self.region;
        let services: Vec<_> = self.running_services().collect();
        let records = if services.is_empty() {
            Vec::new()
        } else {
            blueprint.dns_records()
        };
        let own = records
            .iter()
            .find(|record| record.regions(&blueprint.regions).iter().any(|r| r.name == region.name));
        let url = own.map(|record| health_url(record, &names::regional_host(&record.host, &region.name)));
        let url = url.or_else(|| self.observer_url(&services));
        let new = |drill, scenario, name, fault, url| {
            let limit = blueprint.targets(&Tier::default(), None, Some(scenario)).rto;
            Experiment {
                drill,
                name,
                fault,
                limit,
                url,
                origin: path!["regions", &region.name],
            }
        };
        let mut all = Vec::new();
        for zone in region.spec.zones.iter().filter(|_| region.spec.zones.len() > 1) {
            all.push(new(
                "zone-loss",
                Scenario::ZoneLoss,
                format!("zone-loss-{zone}"),
                ChaosFault::Zone(zone),
                url.clone(),
            ));
        }
        let leaves = |record: &&dns::Record<'_>| {
            let mut orders = record.answers.iter().map(|answer| &answer.order);
            orders.any(|order| order.len() > 1 && order[0].name == region.name && !record.is_gated(order, 0))
        };
        if let Some(record) = records.iter().find(leaves) {
            let url = Some(health_url(record, &record.host));
            all.push(new(
                "region-loss",
                Scenario::RegionLoss,
                "region-loss".to_owned(),
                ChaosFault::Region,
                url,
            ));
        }
        all
    }

    fn postgres_experiments(self, cluster: &'a Postgres) -> Vec<Experiment<'a>> {
        let spec = &cluster.spec;
        let url = self.observer_url(&self.running_callers("postgres", &cluster.name));
        let new = |drill, scenario, fault| Experiment {
            drill,
            name: format!("{drill}-{}", cluster.file_stem()),
            fault,
            limit: self
                .blueprint
                .targets(&spec.objectives, spec.tier.as_ref(), Some(scenario))
                .rto,
            url: url.clone(),
            origin: path!["postgres", &cluster.name],
        };
        let mut all = Vec::new();
        if cluster.member_count(self.region) > 1 {
            all.push(new("primary-loss", Scenario::PrimaryLoss, ChaosFault::Primary(cluster)));
            all.push(new(
                "network-partition",
                Scenario::NetworkPartition,
                ChaosFault::Partition(cluster),
            ));
        }
        if cluster.etcd_count(self.region) > 0 {
            all.push(new(
                "consensus-loss",
                Scenario::ConsensusLoss,
                ChaosFault::Etcd(cluster),
            ));
        } else if spec.consensus.kind == ConsensusKind::Kubernetes {
            all.push(new("consensus-loss", Scenario::ConsensusLoss, ChaosFault::Api(cluster)));
        }
        all
    }

    fn redis_experiment(self, store: &'a Redis) -> Option<Experiment<'a>> {
        let spec = &store.spec;
        (store.node_count() > spec.shards() as usize).then(|| Experiment {
            drill: "primary-loss",
            name: format!("primary-loss-{}", store.object()),
            fault: ChaosFault::Redis(store),
            limit: self
                .blueprint
                .targets(&spec.objectives, spec.tier.as_ref(), Some(Scenario::PrimaryLoss))
                .rto,
            url: self.observer_url(&self.running_callers("redis", &store.name)),
            origin: path!["redis", &store.name],
        })
    }

    fn dependency_experiments(self) -> impl Iterator<Item = Experiment<'a>> {
        self.blueprint.spec.external.iter().filter_map(move |(name, external)| {
            let callers = self.running_callers("external", name.as_str());
            (!callers.is_empty()).then(|| Experiment {
                drill: "dependency-loss",
                name: format!("dependency-loss-{name}"),
                limit: callers
                    .iter()
                    .filter_map(|service| self.service_rto(service, Scenario::DependencyLoss))
                    .min(),
                url: self.observer_url(&callers),
                fault: ChaosFault::Dependency(callers, names::host_and_port(external.url.as_str()).0.to_owned()),
                origin: path!["external", name],
            })
        })
    }
}

/// The address of a record's health check at a host.
fn health_url(record: &dns::Record<'_>, host: &str) -> String {
    let health = &record.spec.health;
    let scheme = if health.protocol == HealthProtocol::Https {
        "https"
    } else {
        "http"
    };
    format!(
        "{scheme}://{host}{}{}",
        health.port.map(|port| format!(":{port}")).unwrap_or_default(),
        health.path()
    )
}
