//! The field `postgres.NAME.fence`, and the names that the fence's parts share.

use super::{Blueprint, Postgres, Region, names, raw};

/// The container that watches, and the name of its port.
pub(crate) const SIDECAR: &str = "fence";
/// The init container of the pool. The name of a client's gate begins with it.
pub(crate) const GATE: &str = "fence-gate";
pub(crate) const METRICS_PORT: u16 = 9189;
/// The number of the fence's own pods, if there is no pool. One of them survives the loss of a zone.
const OWN_PODS: u32 = 2;
/// The sidecar's request, in millicores and MiB.
pub(crate) const REQUEST: (u64, u64) = (20, 32);
/// The PostgreSQL parameter in which a server says which cluster and region it belongs to.
pub(crate) const SITE_PARAMETER: &str = "hagen.site";

impl Postgres {
    /// The Deployment in whose pods the fence runs: that of the pool, or else its own.
    pub(crate) fn fence_deployment(&self) -> String {
        if self.has_pool() {
            self.pool_object()
        } else {
            format!("postgres-{}-fence", self.name)
        }
    }

    /// The number of pods of that Deployment.
    pub(crate) fn fence_replicas(&self) -> u32 {
        if self.has_pool() {
            self.spec.pool.replicas
        } else {
            OWN_PODS
        }
    }

    /// The init container of a client that connects without the pool.
    pub(crate) fn client_gate(&self) -> String {
        format!("{GATE}-{}", self.name)
    }

    /// The Service of a region's leader.
    pub(crate) fn leader_service(&self) -> String {
        if self.uses_patroni() {
            self.object()
        } else {
            self.writer_service()
        }
    }

    /// The Secret with the certificates of all regions, and their authority. Without one, CloudNativePG gives each
    /// region an authority of its own.
    pub(crate) fn tls_secret(&self) -> Option<String> {
        let written = self.spec.tls()?.secret.as_ref().map(ToString::to_string);
        written.or_else(|| self.uses_patroni().then(|| names::postgres_tls(&self.name)))
    }

    /// Why the cluster cannot have a fence, and what to do instead.
    pub(crate) fn fence_obstacle(&self) -> Option<(&'static str, &'static str)> {
        let cross = self.spec.cross_region.as_ref()?;
        Some(if !self.is_self_hosted() {
            (
                "hagen does not render this cluster's servers",
                "remove `fence`, and stop an old primary at its provider",
            )
        } else if !self.on_kubernetes() {
            (
                "the fence runs only on Kubernetes",
                "remove `fence`, and keep the hosts of a lost region powered off or isolated",
            )
        } else if cross.mode == raw::CrossRegionMode::Logical {
            (
                "a logical subscriber always accepts writes",
                "remove `fence`, or set `crossRegion.mode: streaming-standby`",
            )
        } else if self.has_pool() && self.spec.pool.port == METRICS_PORT {
            ("the pool uses the fence's metrics port", "choose another `pool.port`")
        } else if cross
            .to
            .iter()
            .chain([&self.primary_region])
            .any(|region| self.endpoint(region).is_none())
        {
            (
                "the fence needs the address of every region to poll it",
                "give each region an entry in `crossRegion.endpoints`",
            )
        } else {
            return None;
        })
    }
}

impl Blueprint {
    /// A survivor keeps its `crossRegion`, and with it the fence, so it still answers the lost region.
    pub(crate) fn has_fence(&self, cluster: &Postgres) -> bool {
        cluster.spec.cross_region.is_some() && cluster.spec.fence == Some(true)
    }

    pub(crate) fn has_fence_pods(&self, cluster: &Postgres) -> bool {
        self.has_fence(cluster) && !cluster.has_pool()
    }

    /// Names this database of this environment, alike in all regions.
    pub(crate) fn fence_identity(&self, cluster: &Postgres) -> String {
        format!(
            "{}/{}/{}/{}",
            self.name,
            self.environment.as_deref().unwrap_or("-"),
            self.namespace,
            cluster.name
        )
    }

    /// The value of [`SITE_PARAMETER`], if the cluster has a fence.
    pub(crate) fn fence_site(&self, cluster: &Postgres, region: &Region) -> Option<String> {
        self.has_fence(cluster)
            .then(|| format!("{}/{}", self.fence_identity(cluster), region.name))
    }

    /// The regions that the fence of a region asks, with their addresses.
    pub(crate) fn fence_witnesses(&self, cluster: &Postgres, region: &Region) -> Vec<(&str, String)> {
        let others = self
            .regions
            .iter()
            .filter(|other| other.name != region.name && cluster.role(other).is_some());
        let asked = others.filter(|_| self.has_fence(cluster));
        asked
            .filter_map(|other| Some((other.name.as_str(), cluster.endpoint(&other.name)?)))
            .collect()
    }
}
