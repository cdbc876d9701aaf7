//! A resolved service.

use std::sync::Arc;

use super::block_layers::ResolvedBlock;
use super::raw;
use super::units::{Duration, Percent};
use super::{ItemRef, Region, Targets};

/// The default timing of a probe.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ProbeDefault {
    /// The seconds between probes.
    pub period: u32,
    /// The failure threshold.
    pub failures: u32,
}

/// The default startup probe: 60 attempts, 5 s apart.
pub(crate) const STARTUP: ProbeDefault = ProbeDefault {
    period: 5,
    failures: 60,
};
/// The readiness probe where none is written.
pub(crate) const READINESS: ProbeDefault = ProbeDefault {
    period: 10,
    failures: 3,
};
/// The liveness probe where none is written. It must be slower than readiness (R-K8-16).
pub(crate) const LIVENESS: ProbeDefault = ProbeDefault {
    period: 10,
    failures: 6,
};
/// The default probe timeout, in seconds (F-K8-04).
pub(crate) const PROBE_TIMEOUT: u32 = 2;

/// The toleration that Kubernetes adds to a pod without one (F-K8-02).
pub(crate) const DEFAULT_TOLERATION: Duration = Duration::from_secs(300);

/// The default start time of a pod.
pub(crate) const START: Duration = Duration::from_secs(30);

/// The longest time until the control plane detects a lost node: its grace period (F-K8-01) plus its monitor period.
pub(crate) const fn node_detection_time(minor: u32) -> Duration {
    Duration::from_secs(if minor >= 32 { 55 } else { 45 })
}

/// A resolved service.
#[derive(Debug, Clone)]
pub struct Service {
    /// The name of the service and of its Kubernetes objects.
    pub name: String,
    /// The fields as written.
    pub spec: raw::Service,
    /// The targets that apply outside any scenario.
    pub targets: Targets,
    /// The dependencies, sorted by reference.
    pub needs: Vec<Need>,
    /// The longest request that it must finish at shutdown.
    pub longest_request: Duration,
    /// terminationGracePeriodSeconds: drain + longest request + 5 s, so that requests in flight can finish (X-K8-9).
    pub grace: Duration,
    /// tolerationSeconds for `not-ready` and `unreachable`: at most 60 s, less if the node RTO needs earlier
    /// replacement (R-K8-22).
    pub toleration: Duration,
    /// The host name of its route, when it is public.
    pub host: Option<String>,
    /// False with `metrics.enabled: false`.
    pub(crate) is_scraped: bool,
    /// The secondary regions in which its strategy keeps it at zero.
    pub(crate) cold_regions: Vec<String>,
    /// The references of the CloudNativePG Clusters with an `instance.id`. An imported workload knows their addresses.
    pub(crate) existing_clusters: Vec<String>,
    /// The `kubernetes` block, if the service has one, inherits one, or has a `security.profile` that needs one.
    pub(crate) block: Option<Arc<ResolvedBlock>>,
}

/// Something that a service calls.
#[derive(Debug, Clone)]
pub struct Need {
    /// The reference, as it was written: `postgres.main`.
    pub reference: String,
    /// The kind of dependency.
    pub target: NeedTarget,
    /// The name within its section.
    pub name: String,
    /// The fields as written.
    pub spec: raw::Need,
}

impl Need {
    /// Whether it names an entry of `external`.
    pub(crate) fn is_external(&self) -> bool {
        ItemRef::external_name(&self.reference).is_some()
    }

    /// Whether it names an entry of `stores`.
    pub(crate) fn is_declared_store(&self) -> bool {
        ItemRef::store_name(&self.reference).is_some()
    }
}

/// The kind of a dependency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum NeedTarget {
    /// Another service.
    Service,
    /// A PostgreSQL cluster.
    Postgres,
    /// A Redis cluster.
    Redis,
    /// An external service, or an entry of `stores`. [`Need::reference`] tells them apart.
    External,
    /// A bucket.
    Storage,
    /// A message broker.
    Broker,
}

impl NeedTarget {
    /// The kind that a reference's section denotes.
    pub(crate) fn of_section(section: &str) -> Self {
        match section {
            "services" => Self::Service,
            "postgres" => Self::Postgres,
            "redis" => Self::Redis,
            "storage" => Self::Storage,
            "brokers" => Self::Broker,
            _ => Self::External,
        }
    }
}

impl Service {
    /// Whether hagen renders it for Kubernetes.
    pub fn on_kubernetes(&self) -> bool {
        self.spec.platform == raw::ServicePlatform::Kubernetes
    }

    /// Whether the outside may reach it.
    pub fn is_public(&self) -> bool {
        self.spec.exposure == raw::Exposure::Public
    }

    /// Whether it has no pod in a region until that region takes over.
    pub(crate) fn is_scaled_to_zero(&self, region: &Region) -> bool {
        region.warm() == Percent::whole(0) || self.cold_regions.contains(&region.name)
    }

    /// The minimum and maximum pods in a region. `warm` rounds up to at least 2, so that one pod can fail; 0 % means
    /// none.
    pub fn replicas(&self, region: &Region) -> (u32, u32) {
        let max = self.max();
        let warm = region.warm();
        if self.is_scaled_to_zero(region) {
            return (0, 0);
        }
        let share = u32::try_from(warm.of_ceil(u64::from(self.spec.replicas.min))).unwrap_or(u32::MAX);
        let floor = self.spec.replicas.min.min(2);
        (share.clamp(floor, self.spec.replicas.min), max)
    }

    /// The most pods that the autoscaler may start.
    pub fn max(&self) -> u32 {
        self.spec
            .replicas
            .max
            .unwrap_or(self.spec.replicas.min)
            .max(self.spec.replicas.min)
    }

    /// Whether a HorizontalPodAutoscaler owns its replicas in a region.
    pub(crate) fn autoscaled(&self, region: &Region) -> bool {
        self.spec.autoscale.is_some() && !self.is_scaled_to_zero(region)
    }

    /// The port of its HTTP readiness probe, if that is not the port that clients use.
    pub(crate) fn separate_readiness_port(&self) -> Option<u16> {
        let probe = self.spec.probes.readiness.as_ref()?;
        probe
            .port
            .filter(|port| probe.http.is_some() && *port != self.spec.port)
    }

    /// The port that Prometheus scrapes, if there is one. An adopted workload has metrics only if the blueprint says
    /// so.
    pub(crate) fn scraped_port(&self) -> Option<u16> {
        let spec = &self.spec;
        let metrics = self.spec.metrics();
        let is_known = spec.adopted.is_none() || metrics.requests.is_some() || metrics.durations.is_some();
        metrics
            .port
            .or((spec.port != 0 && spec.protocol.is_http() && is_known).then_some(spec.port))
            .filter(|_| self.is_scraped)
    }

    /// The name and the port of its Service.
    pub(crate) fn service_address(&self) -> (&str, u16) {
        let own = self
            .spec
            .adopted
            .as_ref()
            .and_then(|adopted| adopted.service_name.as_ref());
        let kept = self
            .block
            .as_ref()
            .and_then(|block| block.in_region(None).value["serviceMetadata"]["name"].as_str());
        let name = own.map(|name| name.as_str()).or(kept).unwrap_or(&self.name);
        (name, self.spec.service_port.unwrap_or(self.spec.port))
    }

    /// The ports that hagen gives its container, each with its name.
    pub(crate) fn named_ports(&self) -> Vec<(&str, u16)> {
        let spec = &self.spec;
        let mut all = Vec::from_iter((spec.port != 0).then_some(("http", spec.port)));
        all.extend(spec.ports.iter().map(|(name, port)| (name.as_str(), *port)));
        all.extend(
            spec.metrics()
                .port
                .filter(|port| *port != spec.port)
                .map(|port| ("metrics", port)),
        );
        all
    }

    /// The ports of its pods that callers may reach.
    pub(crate) fn exposed_ports(&self) -> Vec<u16> {
        std::iter::once(self.spec.port)
            .filter(|port| *port != 0)
            .chain(self.spec.ports.values().copied())
            .collect()
    }

    /// The kind and name of its workload, if hagen only assesses it.
    pub(crate) fn unmanaged_object(&self) -> Option<&str> {
        self.spec.adopted.as_ref()?.unmanaged.as_deref()
    }

    /// Whether it is a Job that runs only while Helm installs or upgrades a release.
    pub(crate) fn is_helm_hook(&self) -> bool {
        let annotations = self
            .spec
            .adopted
            .as_ref()
            .map(|rest| rest.metadata.field("annotations"));
        self.spec.is_job()
            && self.spec.schedule.is_none()
            && annotations.is_some_and(|all| all["helm.sh/hook"].is_string())
    }

    /// Whether a Deployment runs it.
    pub(crate) fn is_deployment(&self) -> bool {
        self.on_kubernetes()
            && self
                .spec
                .adopted
                .as_ref()
                .is_none_or(|adopted| adopted.kind == raw::WorkloadKind::Deployment)
    }

    /// The time after which a run of this job is stopped.
    pub(crate) fn job_deadline(&self) -> Duration {
        self.spec
            .job
            .as_ref()
            .and_then(|job| job.deadline)
            .unwrap_or(Duration::from_secs(3600))
    }
}
