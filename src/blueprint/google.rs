//! The resources that Terraform creates on Google Cloud, and their names.

use super::raw::{self, ServicePlatform, StorePlatform, Strategy};
use super::units::{Bytes, Cpu};
use super::{Blueprint, Redis, Region, Service, strategy};

/// One GiB, the unit of Memorystore.
pub(crate) const GIB: u64 = 1 << 30;

impl raw::Blueprint {
    /// Whether Terraform creates this service on Cloud Run.
    pub(crate) fn creates_cloud_run(&self, service: &raw::Service) -> bool {
        self.platform.google.is_some() && service.platform == ServicePlatform::CloudRun
    }

    /// Whether Terraform creates this store on Memorystore. One with an address exists already.
    pub(crate) fn creates_memorystore(&self, store: &raw::Redis) -> bool {
        let has_address = store.endpoint.is_some() || store.cross_region.is_some();
        self.platform.google.is_some() && store.platform == StorePlatform::Memorystore && !has_address
    }

    /// Whether Google's global load balancer leads to this service.
    pub(crate) fn balances_globally(&self, service: &raw::Service) -> bool {
        self.creates_cloud_run(service)
            && service.exposure == raw::Exposure::Public
            && self.edge.ingress() == raw::Ingress::GoogleGlobal
    }

    /// Whether the system is only Cloud Run and Memorystore. It then has no cluster, no host and no database to
    /// promote.
    pub(crate) fn is_serverless(&self) -> bool {
        !self.services.is_empty()
            && self.postgres.is_empty()
            && self.brokers.is_empty()
            && self.services.values().all(|service| self.creates_cloud_run(service))
            && self
                .redis
                .values()
                .all(|store| store.platform == StorePlatform::Memorystore)
    }
}

impl Blueprint {
    /// The services that Terraform creates on Cloud Run.
    pub(crate) fn cloud_run(&self) -> impl Iterator<Item = &Service> {
        self.services
            .iter()
            .filter(|service| self.spec.creates_cloud_run(&service.spec))
    }

    /// The stores that Terraform creates on Memorystore.
    pub(crate) fn memorystore_instances(&self) -> impl Iterator<Item = &Redis> {
        self.redis
            .iter()
            .filter(|store| self.spec.creates_memorystore(&store.spec))
    }
}

/// The name of a Cloud Run service, of its endpoint groups and of its backend service.
pub(crate) fn service_name(spec: &raw::Blueprint, service: &str) -> String {
    format!("{}-{service}", spec.metadata.name)
}

/// The id of a Memorystore instance. It is the same in every region.
pub(crate) fn store_id(spec: &raw::Blueprint, name: &str, store: &raw::Redis) -> String {
    let written = store.instance.as_ref().and_then(|instance| instance.id.as_ref());
    written.map_or_else(|| format!("{}-{name}", spec.metadata.name), ToString::to_string)
}

/// The id in Secret Manager, which holds one value in each secret.
pub(crate) fn secret_id(reference: &raw::SecretRef) -> String {
    format!("{}-{}", reference.secret, reference.key).replace('.', "_")
}

/// The name of the zone in Cloud DNS.
pub(crate) fn managed_zone(dns: &raw::Dns) -> String {
    dns.managed_zone
        .as_ref()
        .map_or_else(|| dns.zone.as_str().replace('.', "-"), ToString::to_string)
}

/// A name of at most so many characters that ends in a digest of the whole, so that two names stay apart.
pub(crate) fn with_digest(name: &str, most: usize) -> String {
    let digest = name.bytes().fold(0x811c_9dc5_u32, |sum, byte| {
        (sum ^ u32::from(byte)).wrapping_mul(0x0100_0193)
    });
    let start: String = name
        .chars()
        .take(most - 9)
        .map(|c| if c.is_ascii_alphanumeric() { c } else { '-' })
        .collect();
    format!("{}-{digest:08x}", start.trim_end_matches('-'))
}

/// The CPU and memory of an instance. Cloud Run has no requests, so a request counts as the limit.
pub(crate) fn instance_size(resources: &raw::Resources) -> (Cpu, Bytes) {
    let cpu = resources
        .limits
        .cpu
        .or(resources.requests.cpu)
        .unwrap_or(Cpu::from_millis(1000));
    (cpu, resources.memory_limit().unwrap_or(Bytes::new(GIB / 2)))
}

/// Whether a service exists in a running region before that region takes over.
pub(crate) fn is_deployed_in(spec: &raw::Blueprint, service: &Service, region: &Region) -> bool {
    region.is_primary() || strategy::for_service(spec, &service.spec) != Strategy::BackupAndRestore
}

/// Whether the load balancer sends clients to a running region. It has no passive backends, so a standby stays out.
pub(crate) fn serves_in(spec: &raw::Blueprint, service: &Service, region: &Region) -> bool {
    region.is_primary()
        || (strategy::for_service(spec, &service.spec) == Strategy::ActiveActive && region.traffic_percent() > 0)
}
