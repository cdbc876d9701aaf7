//! Resolves PostgreSQL clusters and backup destinations, and checks their members, images and settings.

use super::Resolver;
use crate::blueprint::cron::Schedule;
use crate::blueprint::datastore::Credentials;
use crate::blueprint::{Postgres, PostgresRuntime, names, raw};
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::document::{Path, Step};
use crate::path;

/// The stand-in for an image that the user must build.
pub(super) const STAND_IN_IMAGE: &str = "registry.example.com/own-image:stand-in";

/// The error for the datastore at `at`, which lists `hosts` but runs in pods.
pub(super) fn hosts_on_kubernetes(at: &Path, alternative: &str) -> Diagnostic {
    Diagnostic::error(
        "BP043",
        Place::Key(at.key("hosts")),
        "`hosts` requires `platform: hosts`",
    )
    .rests_on(at.key("platform"))
    .also(Place::Value(at.key("platform")), "this cluster runs on Kubernetes")
    .fix(format!("set `platform: hosts`, or {alternative}"))
    .stand_in(at.key("platform"), "hosts")
}

impl Resolver<'_> {
    pub(super) fn resolve_postgres(&mut self) -> Vec<Postgres> {
        let spec = self.spec;
        spec.postgres
            .iter()
            .map(|(name, cluster)| self.resolve_postgres_cluster(name.as_str(), cluster))
            .collect()
    }

    fn resolve_postgres_cluster(&mut self, name: &str, spec: &raw::Postgres) -> Postgres {
        let at = path!["postgres", name];
        self.check_tier_exists(&at, spec.tier.as_ref());
        if spec.uses_patroni() {
            match spec.platform {
                raw::StorePlatform::Kubernetes => {
                    self.check_patroni_pods(&at, spec);
                    self.check_member_names(name, &at, spec);
                }
                raw::StorePlatform::Hosts => self.check_patroni_hosts(&at, spec),
                _ => self.problems.push(
                    Diagnostic::error(
                        "BP040",
                        Place::Value(at.key("platform")),
                        "PostgreSQL under Patroni runs only on `kubernetes` or `hosts`",
                    )
                    .fix("use one of these platforms, or another `manager`"),
                ),
            }
            self.check_failover_times(&at, spec);
        }
        if spec.is_self_hosted() {
            self.check_standby_archive(&at, spec);
        }
        self.check_cross_region(&at, spec);
        if let Some(backup) = &spec.backup {
            self.check_backup_schedules(&at.key("backup"), backup);
            if spec.uses_patroni() {
                self.check_backup_source(&at, spec, backup);
            }
            for (index, reference) in backup.to.iter().enumerate() {
                self.check_reference(
                    &at.key("backup").key("to").index(index),
                    reference.as_str(),
                    &["backup"],
                );
            }
        }
        let object = names::postgres(name);
        let secret = |own: &Option<raw::SecretRef>, key: &str| {
            own.clone().unwrap_or_else(|| raw::SecretRef {
                secret: raw::ObjectName::new(&object),
                key: format!("{key}-password"),
            })
        };
        let c = &spec.credentials;
        let credentials = Credentials {
            superuser: secret(&c.superuser, "superuser"),
            replication: secret(&c.replication, "replication"),
            rewind: secret(&c.rewind, "rewind"),
            application: secret(&c.application, "application"),
            rest: secret(&c.rest, "rest"),
            monitoring: secret(&c.monitoring, "monitoring"),
        };
        let sql = self.spec.metadata.name.as_str().replace('-', "_");
        let mut or_derived = |own: &Option<raw::SqlName>, field: &str| {
            own.as_ref().map_or_else(
                || {
                    self.record_derived(&at.key(field), &sql, "metadata.name, with `-` replaced by `_`");
                    sql.clone()
                },
                ToString::to_string,
            )
        };
        let database = or_derived(&spec.database, "database");
        let user = or_derived(&spec.user, "user");
        let targets = self.item_targets(&spec.objectives, spec.tier.as_ref());
        let primary_region = self.regions.first().map(|r| r.name.clone()).unwrap_or_default();
        Postgres {
            name: name.to_owned(),
            spec: spec.clone(),
            targets,
            database,
            user,
            credentials,
            primary_region,
        }
    }

    fn check_patroni_pods(&mut self, at: &Path, spec: &raw::Postgres) {
        // This cluster is probably not meant for pods, so the user must not be asked for their images and volumes.
        if !spec.hosts.is_empty() {
            self.problems
                .push(hosts_on_kubernetes(at, "`members: 3` instead of the hosts"));
            return;
        }
        let pool = spec.pool.kind == raw::PoolKind::Pgbouncer;
        let images = [
            (spec.image.is_none(), at.key("image"), "members"),
            (
                pool && spec.pool.image.is_none(),
                at.key("pool").key("image"),
                "the pool",
            ),
        ];
        let missing: Vec<_> = images
            .iter()
            .filter(|(missing, path, _)| *missing && !self.is_dropped(path))
            .collect();
        if let Some((_, first, _)) = missing.first() {
            let what: Vec<&str> = missing.iter().map(|(_, _, what)| *what).collect();
            let paths: Vec<&Path> = missing.iter().map(|(_, path, _)| path).collect();
            let place = if paths.len() == 1 { first.clone() } else { at.clone() };
            let fix = images_fix(at, &paths);
            let title = format!("{} missing", names_of_images(&what));
            let problem = Diagnostic::error("BP041", Place::Key(place), title)
                .rests_on(at.key("manager"))
                .rests_on(at.key("platform"))
                .rests_on(at.key("hosts"))
                .rests_on(at.key("consensus").key("kind"))
                .rests_on(at.key("pool").key("kind"))
                .because("no project publishes a suitable image, so you must build your own")
                .fix(fix);
            let with_image = |problem: Diagnostic, path: &Path| {
                problem.stand_in(path.clone(), STAND_IN_IMAGE).rests_on(path.clone())
            };
            self.problems.push(paths.into_iter().fold(problem, with_image));
        }
        if spec.storage.is_none() {
            self.problems.push(
                Diagnostic::error("BP042", Place::Key(at.key("storage")), "the volume size is missing")
                    .rests_on(at.key("manager"))
                    .rests_on(at.key("platform"))
                    .rests_on(at.key("hosts"))
                    .because("a database on Kubernetes needs a volume, and its size has no default")
                    .fix("add `storage: {size: 100Gi}`")
                    .stand_in(at.key("storage").key("size"), "100Gi"),
            );
        }
        if spec.failover.watchdog == raw::Watchdog::Required {
            self.problems.push(
                Diagnostic::error(
                    "BP095",
                    Place::Value(at.key("failover").key("watchdog")),
                    "a pod has no watchdog device",
                )
                .because(
                    "no member could become primary without it; in a pod, the liveness probe restarts a hung member",
                )
                .fix("leave it out"),
            );
        }
        let to = spec.backup.iter().flat_map(|backup| backup.to.iter().enumerate());
        let mut identities: Vec<(raw::DestinationKind, &str)> = Vec::new();
        for (index, reference) in to {
            let destination = self.spec.backup.get(reference.parts().1);
            if let Some((kind, identity)) = destination.and_then(|d| Some((d.kind, d.workload_identity.as_deref()?))) {
                if identities
                    .iter()
                    .any(|(other, former)| *other == kind && *former != identity)
                {
                    self.problems.push(
                        Diagnostic::error(
                            "BP255",
                            Place::Value(at.key("backup").key("to").index(index)),
                            "a ServiceAccount can have only one identity per provider",
                        )
                        .because("database pods and jobs would access one repository with the identity of the other")
                        .fix("give both destinations the same `workloadIdentity`, or give one of them an access key"),
                    );
                }
                identities.push((kind, identity));
            }
            if destination.is_some_and(|d| d.kind == raw::DestinationKind::Directory) {
                self.problems.push(
                    Diagnostic::error(
                        "BP096",
                        Place::Value(at.key("backup").key("to").index(index)),
                        "pods cannot back up to a directory on a host",
                    )
                    .because("database pods and jobs run on several nodes and share no file system")
                    .fix("use a destination of kind `s3`, `gcs` or `azure-blob`"),
                );
            }
        }
    }

    fn check_patroni_hosts(&mut self, at: &Path, spec: &raw::Postgres) {
        if spec.hosts.is_empty() {
            self.problems.push(
                Diagnostic::error("BP044", Place::Key(at.key("hosts")), "the cluster has no hosts")
                    .rests_on(at.key("hosts"))
                    .fix("add something like `hosts: {pg-1: {address: 10.0.1.11, zone: zone-a}}`"),
            );
        }
        if spec.members.is_some() {
            self.problems.push(
                Diagnostic::error(
                    "BP045",
                    Place::Key(at.key("members")),
                    "`members` is not allowed with `platform: hosts`, where each host is a member",
                )
                .also(Place::Key(at.key("hosts")), "these")
                .fix("leave `members` out"),
            );
        }
        if spec.consensus.kind == raw::ConsensusKind::Kubernetes {
            self.problems.push(
                Diagnostic::error(
                    "BP046",
                    Place::Value(at.key("consensus").key("kind")),
                    "a cluster on hosts cannot use the Kubernetes API for consensus",
                )
                .fix("set `kind: etcd`"),
            );
        }
        self.check_region_hosts(at, spec);
        if spec.tls().is_some_and(|tls| tls.certificates.is_none()) {
            self.problems.push(
                Diagnostic::error(
                    "BP084",
                    Place::Key(at.key("tls")),
                    "the certificate directory is missing",
                )
                .because("a cluster on hosts cannot read certificates from a Kubernetes Secret")
                .stand_in(at.key("tls").key("certificates"), "/etc/hagen/tls")
                .fix("add `certificates: /etc/hagen/tls`, the directory with tls.crt, tls.key and ca.crt"),
            );
        }
        for (name, host) in &spec.hosts {
            self.check_host_zone(&at.key("hosts").key(name).key("zone"), &host.zone);
        }
        for (name, host) in &spec.consensus.hosts {
            if let Some(zone) = &host.zone {
                self.check_host_zone(&at.key("consensus").key("hosts").key(name).key("zone"), zone);
            }
        }
    }

    /// Commits wait for standbys by name: no member may have the name of one in another region.
    fn check_member_names(&mut self, name: &str, at: &Path, spec: &raw::Postgres) {
        // A subscriber is a cluster of its own, which no commit of another region waits for.
        let streams = |cross: &&raw::CrossRegion| cross.mode == raw::CrossRegionMode::StreamingStandby;
        let Some(cross) = spec.cross_region.as_ref().filter(streams) else {
            return;
        };
        if spec.consensus.kind == raw::ConsensusKind::Kubernetes {
            self.problems.push(
                Diagnostic::error(
                    "BP191",
                    Place::Value(at.key("consensus").key("kind")),
                    "members of two regions would have the same names",
                )
                .also(Place::Key(at.key("crossRegion")), "the other region")
                .because(
                    "with Kubernetes as the consensus store, members are named after their pods. A commit that waits \
                     for the local standby `postgres-…-1` would accept a confirmation from the other region, and a \
                     failover would lose that commit",
                )
                .fix("set `consensus: {kind: etcd, …}`: member names then include the region"),
            );
        }
        let pod = format!("{}-{}", names::postgres(name), spec.members.unwrap_or(3));
        let regions = cross
            .to
            .iter()
            .map(String::as_str)
            .chain(self.regions.first().map(|r| r.name.as_str()));
        let longest = regions
            .map(|region| names::patroni_member(&pod, Some(region)))
            .max_by_key(String::len);
        if let Some(member) = longest.filter(|member| member.len() > 63) {
            self.problems.push(
                Diagnostic::error(
                    "BP192",
                    Place::Key(at.clone()),
                    format!("the member name `{member}` is too long"),
                )
                .because(
                    "PostgreSQL truncates application names to 63 characters, so a commit would wait for a name \
                     that no standby has",
                )
                .fix("give the cluster a shorter name"),
            );
        }
    }

    /// A promoted region must be able to archive: pgBackRest gives a segment up only when every repository has it, so
    /// one store that went with the lost region fills the volume of the new primary.
    fn check_standby_archive(&mut self, at: &Path, spec: &raw::Postgres) {
        let Some(cross) = &spec.cross_region else { return };
        let Some(backup) = &spec.backup else { return };
        let regions = self.regions.clone();
        let Some(first) = regions.first() else { return };
        let primary = &first.name;
        let (used, why) = match spec.runtime() {
            PostgresRuntime::Cnpg => (
                1,
                "PostgreSQL keeps a WAL segment until it is archived, so pg_wal fills the volume of the new primary",
            ),
            PostgresRuntime::Patroni | PostgresRuntime::External => {
                let why = "pgBackRest keeps a WAL segment until all repositories have it, so an unreachable repository \
                       makes pg_wal fill the volume";
                (backup.to.len(), why)
            }
        };
        for (index, reference) in backup.to.iter().enumerate().take(used) {
            let Some(destination) = self.spec.backup.get(reference.parts().1) else {
                continue;
            };
            let lost = |to: &&String| {
                let here = regions.iter().find(|region| region.name == **to);
                here.is_some_and(|here| {
                    here.near(destination)
                        .region
                        .is_some_and(|region| first.is_called(region))
                })
            };
            if let Some(to) = cross.to.iter().find(lost) {
                let fix = if destination.kind == raw::DestinationKind::Directory {
                    format!("use an object store, or a share outside `{primary}` that both regions mount")
                } else {
                    format!(
                        "declare a replica bucket in `{to}` with `replicateTo: {to}` and `replicaBucket: BUCKET`, or \
                         use a destination in another region"
                    )
                };
                self.problems.push(
                    Diagnostic::warning(
                        "BP194",
                        Place::Value(at.key("backup").key("to").index(index)),
                        format!("standby region `{to}` loses its archive if `{primary}` fails"),
                    )
                    .also(
                        Place::Value(path!["backup", reference.parts().1, "region"]),
                        "the destination is in this region",
                    )
                    .because(why)
                    .fix(fix),
                );
            }
        }
    }

    /// Every region that holds the cluster has members and an etcd of its own; no other region has a host of it.
    fn check_region_hosts(&mut self, at: &Path, spec: &raw::Postgres) {
        let holds = |region: &crate::blueprint::Region| {
            region.is_primary() || spec.cross_region.as_ref().is_some_and(|c| c.to.contains(&region.name))
        };
        let primary = self
            .regions
            .first()
            .map(|region| region.name.clone())
            .unwrap_or_default();
        for region in self.regions.clone() {
            let here = |zone: &String| region.spec.zones.contains(zone);
            let or_primary = |zone: Option<&String>| zone.map_or(region.is_primary(), here);
            let members: Vec<_> = spec
                .hosts
                .iter()
                .filter(|(_, h)| here(&h.zone))
                .map(|(name, _)| name)
                .collect();
            if !holds(&region) {
                for name in members {
                    self.problems.push(
                        Diagnostic::error(
                            "BP081",
                            Place::Value(at.key("hosts").key(name).key("zone")),
                            format!("this host is in `{}`, which has no replica cluster", region.name),
                        )
                        .because("a secondary region has members only if `crossRegion.to` lists it")
                        .fix(format!(
                            "set `crossRegion: {{to: [{0}], endpoints: {{{primary}: HOST, {0}: HOST}}}}`, or leave \
                             the host out",
                            region.name
                        )),
                    );
                }
                continue;
            }
            let consensus = &spec.consensus.hosts;
            let etcd = consensus.is_empty() || consensus.values().any(|h| or_primary(h.zone.as_ref()));
            let routers = &spec.router.hosts;
            let router = routers.is_empty() || routers.values().any(|h| or_primary(h.zone.as_ref()));
            // A host in a zone that does not exist was complained about; where it belongs is not known.
            let known = |zone: &String| self.regions.iter().any(|r| r.spec.zones.contains(zone));
            if !spec.hosts.values().all(|host| known(&host.zone)) {
                continue;
            }
            let parts = [
                (!spec.hosts.is_empty() && members.is_empty(), at.key("hosts"), "member"),
                (!etcd, at.key("consensus").key("hosts"), "etcd member"),
                (!router, at.key("router").key("hosts"), "router"),
            ];
            for (missing, path, what) in parts {
                if missing {
                    self.problems.push(
                        Diagnostic::error("BP082", Place::Key(path), format!("`{}` has no {what}", region.name))
                            .rests_on(at.key("hosts"))
                            .rests_on(at.key("crossRegion"))
                            .because(
                                "each region needs its own consensus and routing, so that it works when the other \
                                 region is down",
                            )
                            .fix(format!(
                                "add a host in one of its zones: {}",
                                region.spec.zones.join(", ")
                            )),
                    );
                }
            }
        }
    }

    /// A backup whose times all belong to a larger one never runs.
    fn check_backup_schedules(&mut self, at: &Path, backup: &raw::PostgresBackup) {
        let schedule = |time: &raw::Cron| Schedule::parse(time.as_str()).unwrap_or_default();
        let mut larger = vec![("full", &backup.full)];
        for (field, time) in [
            ("differential", backup.differential.as_ref()),
            ("incremental", backup.incremental.as_ref()),
        ] {
            let Some(time) = time else { continue };
            let left = larger
                .iter()
                .fold(schedule(time), |left, (_, other)| left.without(&schedule(other)));
            if left.boxes.is_empty() {
                let mut problem =
                    Diagnostic::error("BP083", Place::Value(at.key(field)), "this backup would never run")
                        .because("when two backups are scheduled at the same time, only the larger one runs")
                        .fix("give it a different schedule, or leave it out");
                for (other, _) in &larger {
                    problem = problem.also(Place::Value(at.key(other)), "runs at each of these times");
                }
                self.problems.push(problem);
            }
            larger.push((field, time));
        }
    }

    /// A backup from a standby needs a standby and, on hosts, certificates.
    fn check_backup_source(&mut self, at: &Path, spec: &raw::Postgres, backup: &raw::PostgresBackup) {
        if backup.from != Some(raw::BackupSource::Standby) {
            return;
        }
        let place = Place::Value(at.key("backup").key("from"));
        let on_hosts = spec.platform == raw::StorePlatform::Hosts;
        let zones = self
            .regions
            .first()
            .map(|region| region.spec.zones.clone())
            .unwrap_or_default();
        let members = if on_hosts {
            spec.hosts.values().filter(|host| zones.contains(&host.zone)).count()
        } else {
            spec.member_count() as usize
        };
        if members < 2 {
            let (field, fix) = if on_hosts {
                (
                    "hosts",
                    "add another host in a zone of the primary region, or leave `from` out",
                )
            } else {
                ("members", "set `members: 3`, or leave `from` out")
            };
            self.problems.push(
                Diagnostic::error("BP085", place, "there is no standby to back up from")
                    .rests_on(at.key(field))
                    .because("the primary is the only member of the cluster")
                    .fix(fix),
            );
        } else if on_hosts && spec.tls().is_none() {
            self.problems.push(
                Diagnostic::error("BP086", place, "a backup from a standby requires TLS")
                    .rests_on(at.key("tls"))
                    .because(
                        "members read each other's files through the pgBackRest server, which requires a client \
                         certificate",
                    )
                    .fix("set `tls: {certificates: /etc/hagen/tls}` in the cluster, or leave `from` out"),
            );
        }
    }

    pub(super) fn check_host_zone(&mut self, at: &Path, zone: &str) {
        let zones: Vec<&str> = self
            .regions
            .iter()
            .flat_map(|r| r.spec.zones.iter().map(String::as_str))
            .collect();
        if !zones.contains(&zone) {
            let fix = nearest(zone, zones.iter().copied()).map_or_else(
                || {
                    format!(
                        "remove the host if its region is gone, or use one of: {}",
                        zones.join(", ")
                    )
                },
                |near| format!("did you mean `{near}`?"),
            );
            let all = self
                .regions
                .iter()
                .map(|region| path!["regions", &region.name, "zones"]);
            self.problems.push(
                all.fold(
                    Diagnostic::error(
                        "BP012",
                        Place::Value(at.clone()),
                        format!("no region has the zone `{}`", zone.escape_debug()),
                    ),
                    Diagnostic::rests_on,
                )
                .because("the zone of a host determines its region")
                .fix(fix),
            );
        }
    }

    /// Patroni refuses or silently changes times that do not fit (F-PT-01, F-PT-02).
    fn check_failover_times(&mut self, at: &Path, spec: &raw::Postgres) {
        let f = &spec.failover;
        let floors = [
            ("ttl", f.ttl, 20),
            ("loopWait", f.loop_wait, 1),
            ("retryTimeout", f.retry_timeout, 3),
        ];
        for (field, value, floor) in floors {
            if value.millis() < floor * 1000 || !value.millis().is_multiple_of(1000) {
                self.problems.push(
                    Diagnostic::error(
                        "BP047",
                        Place::Value(at.key("failover").key(field)),
                        format!("Patroni requires at least {floor} s here, in whole seconds"),
                    )
                    .because("Patroni rejects or replaces a smaller value (F-PT-01, R-PG-02)")
                    .fix(format!("use `{floor}s` or more")),
                );
            }
        }
        let sum = f.loop_wait.millis() + 2 * f.retry_timeout.millis();
        if sum > f.ttl.millis() {
            let place = |field: &str| Place::Value(at.key("failover").key(field));
            self.problems.push(
                Diagnostic::error(
                    "BP048",
                    place("ttl"),
                    "the leader key can expire while Patroni is still retrying",
                )
                .label(format!("{:#} < {:#} + 2 × {:#}", f.ttl, f.loop_wait, f.retry_timeout))
                .also(place("loopWait"), "loopWait")
                .also(place("retryTimeout"), "retryTimeout")
                .because(
                    "Patroni requires loopWait + 2 × retryTimeout ≤ ttl; since 3.2 it adjusts the values itself \
                     and only logs the change (F-PT-02, R-PG-01)",
                )
                .fix(format!("set `ttl: {}s` or more", sum.div_ceil(1000))),
            );
        }
    }

    fn check_cross_region(&mut self, at: &Path, spec: &raw::Postgres) {
        let Some(cross) = &spec.cross_region else {
            return;
        };
        let at = at.key("crossRegion");
        let names: Vec<&str> = self.regions.iter().map(|r| r.name.as_str()).collect();
        let primary = names.first().copied().unwrap_or_default();
        let mut known = Vec::new();
        for (index, region) in cross.to.iter().enumerate() {
            let here = at.key("to").index(index);
            if names.contains(&region.as_str()) && region != primary {
                known.push(region.as_str());
            } else {
                let fix = replica_region_fix(region, &names, cross);
                let title = if region == primary {
                    format!("`{region}` is the primary region, so it cannot run a replica cluster")
                } else {
                    format!("there is no region `{}`", region.escape_debug())
                };
                self.problems
                    .push(Diagnostic::error("BP013", Place::Value(here), title).fix(fix));
            }
        }
        // A store that Terraform creates has no address before the first apply (BP286).
        if spec.instance.as_ref().is_some_and(|instance| instance.class.is_some()) {
            return;
        }
        for region in std::iter::once(primary).chain(known) {
            // One address for several regions is reported at that address (BP531).
            let is_virtual = spec
                .router
                .virtual_address
                .as_ref()
                .is_some_and(|all| all.of(region).is_some());
            if !cross.endpoints.contains_key(region) && !is_virtual {
                self.problems.push(
                    Diagnostic::error(
                        "BP049",
                        Place::Key(at.key("endpoints")),
                        format!("the endpoint of `{region}` is missing"),
                    )
                    .rests_on(at.key("endpoints"))
                    .because(
                        "the other region must connect to this region's primary, and cluster-internal addresses are \
                         not routable between regions",
                    )
                    .stand_in(
                        at.key("endpoints").key(region),
                        format!("stand-in.{region}.example.com"),
                    )
                    .fix(format!("add `endpoints: {{{region}: HOST}}`")),
                );
            }
        }
    }

    /// Checks that each backup destination has the fields that its kind needs.
    pub(super) fn check_destinations(&mut self) {
        for (name, destination) in &self.spec.backup {
            let at = path!["backup", name];
            let bucket = ("bucket", destination.bucket.is_none(), "my-backups");
            let missing: &[(&str, bool, &str)] = match destination.kind {
                raw::DestinationKind::S3 if self.serves_only_existing_archives(name.as_str(), destination) => &[bucket],
                raw::DestinationKind::S3 => &[bucket, ("region", destination.region.is_none(), "us-east-1")],
                raw::DestinationKind::Gcs => &[bucket],
                raw::DestinationKind::AzureBlob => &[
                    ("container", destination.container.is_none(), "my-backups"),
                    ("account", destination.account.is_none(), "mybackups"),
                ],
                raw::DestinationKind::Directory => &[("path", destination.path.is_none(), "/var/backups/hagen")],
            };
            for (field, absent, example) in missing {
                if *absent {
                    self.problems.push(
                        Diagnostic::error(
                            "BP070",
                            Place::Key(at.key(field)),
                            format!("destination `{name}` has no `{field}`"),
                        )
                        .fix(format!("add something like `{field}: {example}`"))
                        .stand_in(at.key(field), *example),
                    );
                }
            }
            if destination.encryption() == raw::Encryption::Aes256Cbc && destination.passphrase.is_none() {
                self.problems.push(
                    Diagnostic::error(
                        "BP071",
                        Place::Value(at.key("encryption")),
                        "client-side encryption needs a passphrase",
                    )
                    .stand_in(
                        at.key("passphrase"),
                        serde_json::json!({"secret": "stand-in", "key": "passphrase"}),
                    )
                    .fix("add `passphrase: {secret: NAME, key: KEY}`"),
                );
            }
        }
    }
}

/// The fix for an entry of `crossRegion.to` that cannot run a replica cluster. `regions` has the primary region first.
fn replica_region_fix(region: &str, regions: &[&str], cross: &raw::CrossRegion) -> String {
    let is_free = |name: &&str| cross.to.iter().all(|listed| listed != name);
    let free: Vec<&str> = regions.iter().copied().skip(1).filter(is_free).collect();
    let removal = if cross.to.len() == 1 {
        "remove `crossRegion`"
    } else if regions.contains(&region) {
        "remove it from `to`"
    } else {
        "remove it from `to`, and its entries from `endpoints` and `poolEndpoints`"
    };
    match nearest(region, free.iter().copied()) {
        Some(near) => format!("did you mean `{near}`? Otherwise {removal}"),
        None if free.is_empty() => removal.to_owned(),
        None => format!("{removal}, or use one of: {}", free.join(", ")),
    }
}

/// `the image of the pool is`, `the images of members and the pool are`.
fn names_of_images(what: &[&str]) -> String {
    match what {
        [only] => format!("the image of {only} is"),
        [first @ .., last] => format!("the images of {} and {last} are", first.join(", ")),
        [] => String::new(),
    }
}

pub(super) fn image_fix(cluster: &Path, image: &Path) -> String {
    images_fix(cluster, &[image])
}

/// The fix for missing images, as YAML relative to their cluster.
fn images_fix(cluster: &Path, images: &[&Path]) -> String {
    let snippet = |image: &&Path| {
        let inner = &image.steps()[cluster.steps().len()..];
        let nested = inner.iter().rev().fold("REGISTRY/NAME:TAG".to_owned(), |inside, step| {
            let Step::Key(key) = step else { return inside };
            if inside.starts_with("REGISTRY") {
                format!("{key}: {inside}")
            } else {
                format!("{key}: {{{inside}}}")
            }
        });
        format!("`{nested}`")
    };
    let all: Vec<String> = images.iter().map(snippet).collect();
    format!(
        "add {} under `{cluster}`; `hagen render` then writes the build commands to global/images",
        all.join(", ")
    )
}
