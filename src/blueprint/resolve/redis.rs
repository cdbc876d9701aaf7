//! Redis clusters: enough shards, hosts and images, and nothing that the renderer could not express.

use super::Resolver;
use super::datastores::{STAND_IN_IMAGE, hosts_on_kubernetes, image_fix};
use crate::blueprint::{Redis, names, raw};
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::document::Path;
use crate::knowledge::image::image_program;
use crate::knowledge::image_versions::tag_numbers;
use crate::path;

/// Files that hagen or its scripts create in the configuration directory of a node or sentinel.
const OWN_FILES: [&str; 10] = [
    "redis.conf",
    "sentinel.conf",
    "secrets.conf",
    "sentinel-secrets.conf",
    "sentinel.acl",
    "exporter.env",
    "backup.env",
    "backup.sh",
    "start.sh",
    "sentinel-start.sh",
];

impl Resolver<'_> {
    pub(super) fn resolve_redis(&mut self) -> Vec<Redis> {
        let spec = self.spec;
        spec.redis
            .iter()
            .map(|(name, cluster)| self.resolve_redis_store(name.as_str(), cluster))
            .collect()
    }

    fn resolve_redis_store(&mut self, name: &str, spec: &raw::Redis) -> Redis {
        let at = path!["redis", name];
        self.check_tier_exists(&at, spec.tier.as_ref());
        self.check_standalone(&at, spec);
        self.check_redis_access(&at, spec);
        let rendered = spec.is_self_hosted();
        if rendered && spec.topology() == raw::Topology::Cluster && spec.shards() < 3 {
            self.problems.push(
                Diagnostic::error(
                    "BP060",
                    Place::Value(at.key("shards")),
                    "a Redis Cluster needs at least three shards",
                )
                .because("with fewer primaries, losing one leaves no majority (F-RD-07, R-RD-04)")
                .fix("set `shards: 3` or more; for one server, replace `shards` with `topology: standalone`"),
            );
        }
        if spec.min_replicas_to_write() > 0 && spec.min_replicas_to_write() >= spec.replicas_per_shard() {
            self.problems.push(
                Diagnostic::error(
                    "BP061",
                    Place::Value(at.key("minReplicasToWrite")),
                    "this stops writes after every failover",
                )
                .also(Place::Value(at.key("replicasPerShard")), "replicas of each shard")
                .because("the promoted primary has one replica fewer until the failed node returns (measured)")
                .fix(format!(
                    "set `replicasPerShard: {}`, or leave `minReplicasToWrite` out",
                    spec.min_replicas_to_write() + 1
                )),
            );
        }
        match spec.platform {
            raw::StorePlatform::Kubernetes => self.check_redis_pods(&at, name, spec),
            raw::StorePlatform::Hosts => self.check_redis_hosts(&at, name, spec),
            _ => {}
        }
        if rendered {
            self.check_redis_renderable(&at, name, spec);
        }
        for (index, region) in spec.regions.iter().flatten().enumerate() {
            if !self.regions.iter().any(|r| r.name == *region) {
                let names = self.regions.iter().map(|r| r.name.as_str());
                let fix = nearest(region, names.clone()).map_or_else(
                    || format!("remove it, or use one of: {}", names.collect::<Vec<_>>().join(", ")),
                    |n| format!("did you mean `{n}`?"),
                );
                self.problems.push(
                    Diagnostic::error(
                        "BP013",
                        Place::Value(at.key("regions").index(index)),
                        format!("there is no region `{}`", region.escape_debug()),
                    )
                    .fix(fix),
                );
            }
        }
        if let Some(backup) = &spec.backup {
            for (index, reference) in backup.to.iter().enumerate() {
                self.check_reference(
                    &at.key("backup").key("to").index(index),
                    reference.as_str(),
                    &["backup"],
                );
            }
        }
        let eviction = spec.eviction.unwrap_or(match spec.usage() {
            raw::Usage::Cache => raw::Eviction::AllkeysLru,
            raw::Usage::Sessions | raw::Usage::Queue | raw::Usage::Pubsub => raw::Eviction::Noeviction,
        });
        if spec.eviction.is_none() {
            let value = if eviction == raw::Eviction::AllkeysLru {
                "allkeys-lru"
            } else {
                "noeviction"
            };
            self.record_derived(&at.key("eviction"), value, "`use` (R-RD-08)");
        }
        let object = names::redis(name);
        let secret = |own: &Option<raw::SecretRef>, key: &str| {
            own.clone().unwrap_or_else(|| raw::SecretRef {
                secret: raw::ObjectName::new(&object),
                key: key.to_owned(),
            })
        };
        Redis {
            name: name.to_owned(),
            spec: spec.clone(),
            targets: self.item_targets(&spec.objectives, spec.tier.as_ref()),
            eviction,
            password: secret(&spec.auth.application, "app-password"),
            replication: secret(&spec.auth.replication, "replica-password"),
            operator: secret(&spec.auth.operator, "operator-password"),
            monitoring: secret(&spec.auth.monitoring, "monitor-password"),
            sentinel: secret(&spec.auth.sentinel, "sentinel-password"),
            sentinel_users: raw::SecretRef {
                secret: secret(&spec.auth.users, "users.acl").secret,
                key: "sentinel.acl".to_owned(),
            },
            users: secret(&spec.auth.users, "users.acl"),
        }
    }

    /// The key of a secret is the name of its file, on a host and in a pod, beside hagen's own: two roles of one name
    /// would share a password, and the API server refuses two files of one name.
    fn check_redis_secret_files(&mut self, at: &Path, spec: &raw::Redis) {
        if !spec.auth.enabled {
            return;
        }
        let auth = &spec.auth;
        let files = [
            ("application", &auth.application, "app-password"),
            ("replication", &auth.replication, "replica-password"),
            ("operator", &auth.operator, "operator-password"),
            ("monitoring", &auth.monitoring, "monitor-password"),
            ("sentinel", &auth.sentinel, "sentinel-password"),
            ("users", &auth.users, "users.acl"),
        ];
        let name = |given: &Option<raw::SecretRef>, own: &str| {
            given
                .as_ref()
                .map_or_else(|| own.to_owned(), |reference| reference.key.clone())
        };
        for (field, given, own) in &files {
            let Some(reference) = given else { continue };
            let key = reference.key.as_str();
            let other = files
                .iter()
                .find(|(other, given, own)| other != field && name(given, own) == key);
            let reason = match other {
                Some((other, ..)) => {
                    format!("`auth.{other}` uses the same file name, so both would have the same password")
                }
                None if OWN_FILES.contains(&key) => "hagen already writes a file with this name".to_owned(),
                None if key.starts_with('-') => "programs would read the name as a command-line option".to_owned(),
                None => continue,
            };
            self.problems.push(
                Diagnostic::error(
                    "BP250",
                    Place::Value(at.key("auth").key(*field).key("key")),
                    format!(
                        "`{}` cannot be used as the file name of this secret",
                        key.escape_debug()
                    ),
                )
                .because(reason)
                .fix(format!("set `key: {own}`, or another unique name")),
            );
        }
    }

    /// Rejects settings that the renderer cannot express, so that none is silently dropped.
    fn check_redis_renderable(&mut self, at: &Path, name: &str, spec: &raw::Redis) {
        self.check_redis_secret_files(at, spec);
        self.check_sentinel_settings(at, name, spec);
        if spec.node_timeout().millis() < 500 {
            self.problems.push(
                Diagnostic::error(
                    "BP111",
                    Place::Value(at.key("nodeTimeout")),
                    "`nodeTimeout` is too short: Redis needs at least 0.5 s, and below one second healthy nodes fail \
                     over",
                )
                .because("a node is marked as failed if it does not answer within this time (F-RD-03, R-RD-11)")
                .fix("set `nodeTimeout: 2s` or more"),
            );
        }
        self.check_bus_port(at, spec);
        if let Some(tls) = spec.tls() {
            let (field, missing) = match spec.platform {
                raw::StorePlatform::Hosts => ("certificates", tls.certificates.is_none()),
                _ => ("secret", tls.secret.is_none()),
            };
            if missing {
                self.problems.push(
                    Diagnostic::error("BP112", Place::Key(at.key("tls")), format!("`{field}` is missing"))
                        .because("TLS needs the location of the certificate, the key and the CA certificate")
                        .fix(format!(
                            "set `tls: {{{field}: {}}}`",
                            if field == "secret" { "NAME" } else { "DIRECTORY" }
                        )),
                );
            }
        }
        let old = spec
            .image
            .as_ref()
            .and_then(|image| major_version(image.as_str()))
            .is_some_and(|major| major < 7);
        if old {
            self.problems.push(
                Diagnostic::error("BP113", Place::Value(at.key("image")), "Redis 7 or later is required")
                    .because(
                        "stable host names (`cluster-announce-hostname`) and slot ranges (`ADDSLOTSRANGE`) were added \
                         in 7.0",
                    )
                    .fix("use an image of Redis 7 or 8, or of Valkey"),
            );
        }
        let twin = self
            .spec
            .redis
            .keys()
            .map(ToString::to_string)
            .find(|other| names::redis(other) == names::redis_nodes(name));
        if let Some(twin) = twin {
            self.problems.push(
                Diagnostic::error(
                    "BP114",
                    Place::Key(path!["redis", &twin]),
                    format!("two Services would have the name `{}`", names::redis_nodes(name)),
                )
                .also(
                    Place::Key(at.clone()),
                    "this cluster also uses that name, for its nodes",
                )
                .fix(format!("rename `{twin}`")),
            );
        }
    }

    /// The bus port defaults to the client port + 10000.
    fn check_bus_port(&mut self, at: &Path, spec: &raw::Redis) {
        if spec.topology() != raw::Topology::Cluster {
            return;
        }
        let all_have_own = !spec.hosts.is_empty() && spec.hosts.values().all(|host| host.ports.is_some());
        let shared = (!all_have_own).then(|| (at.key("ports"), &spec.ports)).into_iter();
        let own = spec
            .hosts
            .iter()
            .filter_map(|(name, host)| Some((at.key("hosts").key(name).key("ports"), host.ports.as_ref()?)));
        let high: Vec<Path> = shared
            .chain(own)
            .filter(|(_, ports)| ports.bus.is_none() && ports.redis > u16::MAX - 10_000)
            .map(|(at, _)| at.key("redis"))
            .collect();
        for at in high {
            self.problems.push(
                Diagnostic::error(
                    "BP254",
                    Place::Value(at),
                    "the cluster bus port of this node would be above 65535",
                )
                .because("the bus port defaults to the client port plus 10000, so redis-server would not start")
                .fix("use a port up to 55535, or set `bus: PORT`"),
            );
        }
    }

    fn check_redis_pods(&mut self, at: &Path, name: &str, spec: &raw::Redis) {
        if name.len() > 36 {
            self.problems.push(
                Diagnostic::error("BP115", Place::Key(at.clone()), "the name is too long")
                    .because(
                        "Kubernetes allows 63 characters for the Job name `redis-NAME-bootstrap-HASH`, and 52 for a \
                         CronJob name",
                    )
                    .fix("use a name of at most 36 characters"),
            );
        }
        self.check_redis_backup_job(at, spec);
        if !spec.hosts.is_empty() {
            self.problems.push(hosts_on_kubernetes(at, "leave the hosts out"));
        }
    }

    fn check_redis_backup_job(&mut self, at: &Path, spec: &raw::Redis) {
        let Some(backup) = &spec.backup else { return };
        if backup.image.is_none() && backup.upload_image.is_none() {
            self.problems.push(
                Diagnostic::error(
                    "BP041",
                    Place::Key(at.key("backup")),
                    "the image of the backup job is missing",
                )
                .rests_on(at.key("platform"))
                .because("a destination has a cipher, and no published image for the upload has openssl")
                .fix(image_fix(at, &at.key("backup").key("image")))
                .stand_in(at.key("backup").key("image"), STAND_IN_IMAGE),
            );
        }
        let mut identities: Vec<(raw::DestinationKind, &str)> = Vec::new();
        for (index, reference) in backup.to.iter().enumerate() {
            let here = Place::Value(at.key("backup").key("to").index(index));
            let Some(destination) = self.spec.backup.get(reference.parts().1) else {
                continue;
            };
            if destination.kind == raw::DestinationKind::Directory {
                self.problems.push(
                    Diagnostic::error("BP116", here, "a pod cannot back up to a directory")
                        .because("files written inside the container are deleted with it")
                        .fix("use a bucket, or run this cluster on hosts"),
                );
            } else if let Some(identity) = &destination.workload_identity {
                if identities
                    .iter()
                    .any(|(kind, other)| *kind == destination.kind && other != identity)
                {
                    self.problems.push(
                        Diagnostic::error("BP116", here, "a job can have only one identity per provider")
                            .because("the identity is an annotation of the job's ServiceAccount")
                            .fix(
                                "give both destinations the same `workloadIdentity`, or give one of them an access key",
                            ),
                    );
                }
                identities.push((destination.kind, identity));
            }
        }
    }

    fn check_redis_hosts(&mut self, at: &Path, name: &str, spec: &raw::Redis) {
        for (host, facts) in &spec.hosts {
            self.check_host_zone(&at.key("hosts").key(host).key("zone"), &facts.zone);
        }
        let wanted = (spec.shards() * (1 + spec.replicas_per_shard())) as usize;
        for region in self.regions.clone() {
            if spec
                .regions
                .as_ref()
                .is_some_and(|regions| !regions.contains(&region.name))
            {
                continue;
            }
            let there = spec
                .hosts
                .values()
                .filter(|host| region.spec.zones.contains(&host.zone))
                .count();
            if there != wanted {
                self.problems.push(
                    Diagnostic::error(
                        "BP062",
                        Place::Key(at.key("hosts")),
                        format!("`{name}` has {there} hosts in {} but needs {wanted}", region.name),
                    )
                    .because(format!(
                        "{} shards × (1 + {} replicas) = {wanted} nodes",
                        spec.shards(),
                        spec.replicas_per_shard()
                    ))
                    .rests_on(at.key("shards"))
                    .rests_on(at.key("replicasPerShard"))
                    .rests_on(at.key("regions"))
                    .rests_on(path!["regions", &region.name, "zones"])
                    .fix(format!(
                        "list {wanted} hosts in its zones, or leave the region out of `regions`"
                    )),
                );
            }
        }
    }
}

/// The major version that the tag of an image begins with: 7 of `registry/redis:7.2.5@sha256:…`.
fn major_version(image: &str) -> Option<u32> {
    // Another image's tag is a version of its own, and so is a 1.x: Redis Cluster came with 3.
    let of_redis = matches!(image_program(image), "redis" | "valkey");
    tag_numbers(image)
        .first()
        .copied()
        .filter(|major| of_redis && *major >= 2)
}
