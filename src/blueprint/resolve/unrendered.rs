//! Reports settings that are valid but not rendered, so that users do not expect a file for them.

use super::Resolver;
use crate::blueprint::vendor::ManagedStore;
use crate::blueprint::{Postgres, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

impl Resolver<'_> {
    pub(super) fn check_unrendered(&mut self, postgres: &[Postgres]) {
        postgres
            .iter()
            .filter(|cluster| cluster.is_self_hosted())
            .for_each(|cluster| self.check_unused_data_checks(cluster));
        for cluster in postgres.iter().filter(|cluster| cluster.uses_patroni()) {
            self.check_unused_backup_port(cluster);
        }
        let spec = self.spec;
        for (name, service) in &spec.services {
            if service.platform != raw::ServicePlatform::Kubernetes
                && !spec.creates_cloud_run(service)
                && !service.is_hosted(&spec.platform)
            {
                self.problems.push(
                    Diagnostic::info(
                        "BP168",
                        Place::Value(path!["services", name, "platform"]),
                        format!("`{name}` is not rendered"),
                    )
                    .because("hagen renders services only for Kubernetes")
                    .fix("deploy it with its platform's tools; the blueprint needs no change"),
                );
            }
        }
        for (name, cluster) in &spec.postgres {
            let at = path!["postgres", name];
            if let Some(cross) = &cluster.cross_region {
                self.check_unused_regions(&at.key("crossRegion"), cross);
            }
            if !cluster.is_self_hosted() {
                let managed = ManagedStore::find_postgres(spec, name.as_str());
                let has_volume =
                    managed.is_some_and(|store| store.vendor.offer().has_sized_volume && store.is_created());
                let counts_members = managed.is_some_and(|store| store.vendor.has_commands());
                let written = [
                    ("image", cluster.image.is_some()),
                    ("storage", cluster.storage.is_some() && !has_volume),
                    ("hosts", !cluster.hosts.is_empty()),
                    ("resources", cluster.resources.is_some()),
                    ("members", cluster.members.is_some() && !counts_members),
                    ("replication", cluster.replication() != raw::Replication::default()),
                    ("backup", cluster.backup.is_some() && cluster.logical_dumps().is_none()),
                    ("parameters", !cluster.parameters.is_empty()),
                ];
                for (field, _) in written.into_iter().filter(|(_, written)| *written) {
                    self.warn_unrendered(
                        at.key(field),
                        &format!("`{field}` is not rendered"),
                        "hagen renders only Patroni clusters, and CloudNativePG clusters with `storage`; this \
                         cluster's manager controls the setting",
                    );
                }
                if cluster.pool.image.is_some() {
                    self.warn_unrendered(
                        at.key("pool").key("image"),
                        "this pool is not rendered",
                        "hagen renders pools only for Patroni clusters",
                    );
                }
            } else if cluster.platform == raw::StorePlatform::Hosts {
                self.check_host_storage(&at, cluster.storage.is_some());
                self.check_host_storage(&at.key("consensus"), cluster.consensus.storage.is_some());
            } else if cluster.uses_patroni() && cluster.consensus.ports.metrics.is_some() {
                self.warn_unrendered(
                    at.key("consensus").key("ports").key("metrics"),
                    "`ports.metrics` is not used on Kubernetes",
                    "each pod has an address of its own, so etcd serves its metrics at the usual port",
                );
            }
        }
        for (name, cluster) in &spec.redis {
            let at = path!["redis", name];
            self.check_topology_fields(&at, cluster);
            match cluster.platform {
                raw::StorePlatform::Hosts => {
                    self.check_host_storage(&at, cluster.storage.is_some());
                    self.check_unused_hosts(&at, cluster);
                }
                raw::StorePlatform::Kubernetes => {}
                _ => {
                    let has_rule = cluster.platform == raw::StorePlatform::Memorystore;
                    let written = [
                        ("image", cluster.image.is_some()),
                        ("storage", cluster.storage.is_some()),
                        ("hosts", !cluster.hosts.is_empty()),
                        // RD021 covers Memorystore in more detail.
                        ("backup", cluster.backup.is_some() && !has_rule),
                    ];
                    for (field, _) in written.into_iter().filter(|(_, written)| *written) {
                        self.warn_unrendered(
                            at.key(field),
                            &format!("`{field}` is not rendered"),
                            "the provider manages this cluster",
                        );
                    }
                }
            }
        }
    }

    fn check_unused_data_checks(&mut self, cluster: &Postgres) {
        if cluster
            .spec
            .backup
            .as_ref()
            .is_some_and(|backup| backup.verify.is_none() && !backup.checks.is_empty())
        {
            self.warn_unrendered(
                path!["postgres", &cluster.name, "backup", "checks"],
                "these data checks never run",
                "only a test restore runs them, and `verify` schedules none",
            );
        }
    }

    /// The port of pgBackRest's server where no such server runs.
    fn check_unused_backup_port(&mut self, cluster: &Postgres) {
        let listens = |region| cluster.role(region).is_some() && cluster.backs_up_from_standby(region);
        let why = match &cluster.spec.backup {
            None => "this cluster has no backup",
            // Jobs read every member through it, the primary, too.
            Some(_) if cluster.on_kubernetes() || self.regions.iter().any(listens) => return,
            Some(backup) if backup.from == Some(raw::BackupSource::Primary) => {
                "backups read the primary's files locally, so nothing listens on this port"
            }
            Some(_) => "no backup reads from a standby, so nothing listens on this port",
        };
        let at = path!["postgres", &cluster.name];
        let own = cluster
            .spec
            .hosts
            .iter()
            .map(|(name, host)| (at.key("hosts").key(name), host.ports));
        let default = raw::PostgresPorts::default().backup;
        let shared = std::iter::once((at.clone(), Some(cluster.spec.ports)));
        let written = shared
            .chain(own)
            .filter(|(_, ports)| ports.is_some_and(|ports| ports.backup != default));
        for (at, _) in written.collect::<Vec<_>>() {
            self.warn_unrendered(at.key("ports").key("backup"), "`ports.backup` is not used", why);
        }
    }

    /// Regions that are named twice, and endpoints of regions that have no part in it.
    fn check_unused_regions(&mut self, at: &Path, cross: &raw::CrossRegion) {
        for (index, region) in cross.to.iter().enumerate() {
            if cross.to.iter().take(index).any(|former| former == region) {
                let place = Place::Value(at.key("to").index(index));
                let title = format!("`{}` is listed twice", region.escape_debug());
                let problem = Diagnostic::warning("BP165", place, title);
                self.problems.push(
                    problem
                        .because("a region can run only one replica cluster")
                        .fix("leave it out"),
                );
            }
        }
        let primary = self.regions.first().map(|region| region.name.clone());
        for region in cross.endpoints.keys() {
            let region = region.to_string();
            if Some(&region) != primary.as_ref() && !cross.to.contains(&region) {
                let title = format!("the endpoint of `{}` is not used", region.escape_debug());
                self.warn_unrendered(
                    at.key("endpoints").key(&region),
                    &title,
                    "the region is neither the primary nor listed in `to`",
                );
            }
        }
    }

    /// Hosts in a region that `regions` leaves out.
    fn check_unused_hosts(&mut self, at: &Path, cluster: &raw::Redis) {
        let Some(regions) = &cluster.regions else { return };
        let left_out = |zone: &String| {
            let mut homes = self
                .regions
                .iter()
                .filter(|region| region.spec.zones.contains(zone))
                .peekable();
            homes.peek().is_some() && homes.all(|region| !regions.contains(&region.name))
        };
        let sentinels = cluster.sentinel.iter().flat_map(|sentinel| &sentinel.hosts);
        let sentinels = sentinels.map(|(name, host)| (at.key("sentinel").key("hosts").key(name), host));
        let nodes = cluster
            .hosts
            .iter()
            .map(|(name, host)| (at.key("hosts").key(name), host));
        let idle: Vec<Path> = nodes
            .chain(sentinels)
            .filter(|(_, host)| left_out(&host.zone))
            .map(|(at, _)| at)
            .collect();
        for at in idle {
            self.warn_unrendered(
                at,
                "this host is not rendered",
                "its zone is in a region that `regions` does not list",
            );
        }
    }

    /// Warns of fields that apply only to the other Redis topology.
    fn check_topology_fields(&mut self, at: &Path, cluster: &raw::Redis) {
        if !cluster.is_sentinel() {
            if cluster.auth.sentinel.is_some() {
                let why = "a Redis Cluster has no sentinels, so it needs no sentinel login";
                self.warn_unrendered(
                    at.key("auth").key("sentinel"),
                    "`auth.sentinel` is not used in a cluster",
                    why,
                );
            }
            return;
        }
        let shared = std::iter::once((at.key("ports"), Some(&cluster.ports)));
        let own = cluster
            .hosts
            .iter()
            .map(|(name, host)| (at.key("hosts").key(name).key("ports"), host.ports.as_ref()));
        let with_bus: Vec<Path> = shared
            .chain(own)
            .filter(|(_, ports)| ports.is_some_and(|ports| ports.bus.is_some()))
            .map(|(at, _)| at.key("bus"))
            .collect();
        for at in with_bus {
            self.warn_unrendered(
                at,
                "`bus` is not used under Sentinel",
                "only Redis Cluster nodes use the cluster bus",
            );
        }
    }

    fn check_host_storage(&mut self, at: &Path, written: bool) {
        if written {
            self.warn_unrendered(
                at.key("storage"),
                "`storage` is not rendered on hosts",
                "it sets the volume size on Kubernetes; on hosts the data is stored in a directory that must already \
                 exist",
            );
        }
    }

    fn warn_unrendered(&mut self, at: Path, title: &str, why: &str) {
        self.problems.push(
            Diagnostic::warning("BP165", Place::Key(at), title)
                .because(why)
                .fix("leave it out"),
        );
    }
}
