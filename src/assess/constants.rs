//! The times that no field of a blueprint sets. `assessment.constants` replaces them.

use super::derivation::{Actor, Input, Term, UNSET};
use super::time::{Bound, Time};
use crate::blueprint::raw::{Basis, OwnTime};
use crate::blueprint::redis_failover::{CLIENT_REFRESH, CLIENT_TIMEOUT};
use crate::blueprint::{Blueprint, ItemRef, Service};
use crate::document::{Path, Step};
use crate::path;

/// A time with its origin.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Constant {
    pub name: &'static str,
    pub time: Time,
    pub basis: Basis,
    pub by: Actor,
    pub what: &'static str,
    pub source: &'static str,
    /// The programs and versions that it holds for. Empty if it depends on none.
    pub versions: &'static str,
}

macro_rules! constants {
    ($(
        $id:ident = $name:literal, $time:expr, $basis:ident, $by:ident,
        $what:literal, $source:literal, $versions:literal;
    )*) => {
        $(pub(crate) const $id: Constant = Constant {
            name: $name, time: $time, basis: Basis::$basis, by: Actor::$by, what: $what, source: $source,
            versions: $versions,
        };)*
        pub(crate) const ALL: &[Constant] = &[$($id),*];
    };
}

constants! {
    ELECTION = "election", Time::new(0, 1_000, 2_000), Vendor, Machine,
        "the standbys elect a leader", "F-PT-06", "Patroni 3.0 to 4.1";
    PROMOTE = "promote", Time::new(100, 1_000, 2_000), Measured, Machine,
        "PostgreSQL is promoted", "X-PT-1", "PostgreSQL 15 under Patroni 3.0 and 4.1, no replay backlog";
    CRASH_RECOVERY = "crash-recovery", Time::open_ended(Bound::Unknown), Guess, Machine,
        "PostgreSQL recovers from its crash", "X-PT-3", "";
    OPERATOR_DETECTION = "operator-detection", Time::new(0, 2_000, 5_000), Measured, Machine,
        "the operator sees that the primary has died", "F-CN-125", "CloudNativePG 1.30";
    OPERATOR_ELECTION = "operator-election", Time::new(0, 0, 20_000), Guess, Machine,
        "another replica of the operator takes over, if its node was lost too", "F-CN-125",
        "two replicas of the operator";
    OPERATOR_PLUGIN = "operator-plugin", Time::new(0, 0, 110_000), Guess, Machine,
        "the evicted operator and its backup plugin run again", "F-CN-125", "CloudNativePG 1.30";
    OPERATOR_LEASE = "operator-lease", Time::new(1_000, 15_000, 17_000), Vendor, Machine,
        "the old primary's lease expires", "F-CN-127", "CloudNativePG 1.30";
    OPERATOR_PROMOTE = "operator-promote", Time::new(1_000, 3_000, 5_000), Measured, Machine,
        "a standby is promoted", "F-CN-125", "CloudNativePG 1.30, no replay backlog";
    OPERATOR_STANDBY = "operator-standby", Time::new(0, 6_000, 15_000), Measured, Machine,
        "a standby follows the new primary and confirms commits", "F-CN-125", "CloudNativePG 1.30";
    OPERATOR_POOL = "operator-pool", Time::new(0, 3_000, 6_000), Measured, Machine,
        "the pool reaches the new primary", "F-CN-125", "CloudNativePG 1.30, with the pool that hagen renders";
    OPERATOR_LAG = "operator-lag", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the promoted standby may lag, and the operator does not limit the lag", "F-CN-122", "CloudNativePG 1.30";
    REPMGR_TAKEOVER = "repmgr-takeover", Time::new(1_000, 30_000, 120_000), Guess, Machine,
        "repmgr promotes a standby, and the proxy finds it", "X-MS-210", "";
    QUORUM_ELECTION = "quorum-election", Time::new(1_000, 12_000, 30_000), Guess, Machine,
        "the remaining instances elect a leader", "F-MS-240; the worst case is twice the longest default",
        "MongoDB, Galera, etcd, ZooKeeper and Vault with their default timeouts";
    ENDPOINT_UPDATE = "endpoint-update", Time::new(0, 500, 1_000), Guess, Machine,
        "Kubernetes updates the endpoints", "X-K8-1", "Kubernetes 1.28 to 1.36";
    NODE_DETECTION = "node-detection", Time::new(0, 47_500, 55_000), Vendor, Machine,
        "Kubernetes takes the lost pods out of their Services", "X-K8-4; at best, clients retry on another pod",
        "Kubernetes 1.32 to 1.36; 10 s less before";
    NODE_START = "node-start", Time::new(0, 120_000, 300_000), Guess, Machine,
        "a cold region has started its nodes", "X-RC-3", "";
    VOLUME_DETACH = "volume-detach", Time::new(0, 375_000, 420_000), Guess, Machine,
        "the volume moves from the lost node to another", "F-K8-23, and up to a minute to attach it",
        "Kubernetes 1.28 to 1.36";
    VOLUME_RESTORE = "volume-restore", Time::open_ended(Bound::Unknown), Guess, People,
        "the on-call engineer restores the volume from its backup", "X-HU-2; it grows with the data", "";
    BALANCER_CHECK = "balancer-check", Time::new(10_000, 17_500, 25_000), Vendor, Machine,
        "the load balancer drops the lost targets", "X-LB-1 with 2 checks, 10 s apart, and a timeout of 5 s",
        "AWS ALB and NLB as hagen configures them";
    AUTOSCALER = "autoscaler", Time::new(0, 37_500, 75_000), Vendor, Machine,
        "the autoscaler sees the load", "F-K8-05, and up to 60 s for the metrics", "Kubernetes 1.28 to 1.36";
    REDIS_CLIENT_TIMEOUT = "redis-client-timeout", Time::new(0, 0, CLIENT_TIMEOUT), Guess, Machine,
        "a request to the lost primary times out", "X-RD-2", "clients of Redis Cluster with a timeout of 2 s";
    REDIS_REFRESH = "redis-refresh", Time::new(0, 100, CLIENT_REFRESH), Guess, Machine,
        "clients learn the new primary", "X-RD-2", "clients that look up the primary again after an error";
    REDIS_LAG = "redis-lag", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the promoted replica may lag, and only `minReplicasToWrite` limits the lag", "X-RD-4", "";
    REDIS_START = "redis-start", Time::new(0, 15_000, 30_000), Guess, Machine,
        "the only server starts again and loads its data", "X-RD-20",
        "a standalone Redis; with a volume, 1 s more for each 50 MiB";
    REDIS_SNAPSHOT = "redis-snapshot", Time::new(1_000, 10_000, 60_000), Guess, Machine,
        "a snapshot is written and uploaded", "X-PG-2", "";
    REDIS_RESTORE = "redis-restore", Time::new(60_000, 180_000, 600_000), Guess, People,
        "the on-call engineer loads the snapshots, or empties Redis", "X-HU-2", "";
    REDIS_REBUILD = "redis-rebuild", Time::open_ended(Bound::Unknown), Guess, People,
        "the on-call engineer starts a new Redis in the surviving region", "X-HU-2", "";
    WAL_UPLOAD = "wal-upload", Time::new(0, 1_000, 10_000), Guess, Machine,
        "a WAL segment is uploaded", "X-PG-1", "segments of 16 MiB";
    BARMAN_WAL_FETCH = "barman-wal-fetch", Time::new(0, 700, 900), Measured, Machine,
        "a restore waits for one more WAL file", "X-PG-7", "Barman 3.20 with four fetches at once on two cores";
    PGBACKREST_WAL_FETCH = "pgbackrest-wal-fetch", Time::new(0, 120, 200), Measured, Machine,
        "a restore waits for one more WAL file", "X-PG-7", "pgBackRest 2.45 on two cores";
    RESTORE = "restore", Time::open_ended(Bound::Unknown), Guess, Machine,
        "a backup is copied and its WAL is replayed", "replaces the formula X-PG-3", "";
    RESTORE_FINISH = "restore-finish", Time::new(30_000, 120_000, 300_000), Guess, People,
        "the on-call engineer starts the restore, checks the data and lets clients connect", "X-PG-4", "";
    REGION_LAG = "region-lag", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the other region lags behind", "F-PT-17", "";
    BUCKET_REPLICATION = "bucket-replication", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the provider copies the backup to the other region", "F-MS-11", "";
    BUCKET_COPY = "bucket-copy", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the job copies the new objects", "X-PG-2", "";
    BUCKET_RESTORE = "bucket-restore", Time::open_ended(Bound::Unknown), Guess, People,
        "the on-call engineer restores the objects", "X-HU-2; it grows with the number of objects", "";
    BUCKET_SWITCH = "bucket-switch", Time::new(120_000, 300_000, 900_000), Guess, People,
        "the on-call engineer redeploys the services with the replica's name", "X-HU-2", "";
    DNS_TTL = "dns-ttl", Time::new(0, 30_000, 60_000), Vendor, Machine,
        "the old answer expires in DNS caches", "F-DN-08; clients that ignore the TTL are not counted",
        "Route 53 aliases to load balancers";
    DNS_CHANGE = "dns-change", Time::new(60_000, 180_000, 360_000), Guess, People,
        "the on-call engineer changes the DNS records, and Route 53 propagates them", "X-DN-3", "";
    PAGE_DELIVERY = "page-delivery", Time::new(0, 5_000, 30_000), Guess, Machine,
        "the page reaches a phone", "X-PR-1", "";
    NOTICE = "notice", Time::open_ended(Bound::Unknown), Guess, People,
        "the fault is detected without an alert", "X-HU-1", "";
    ROLLBACK = "rollback", Time::new(30_000, 120_000, 300_000), Guess, People,
        "the on-call engineer finds the cause and starts a rollback", "X-HU-2", "";
    INTERVENTION = "intervention", Time::new(30_000, 120_000, 300_000), Guess, People,
        "the on-call engineer finds the cause and runs one command", "X-HU-2", "";
    BLUEPRINT_REVIEW = "blueprint-review", Time::new(60_000, 180_000, 300_000), Guess, People,
        "the on-call engineer has reviewed the new region's blueprint", "X-HU-2", "";
    OPERATOR_INSTALL = "operator-install", Time::new(120_000, 300_000, 900_000), Guess, People,
        "the on-call engineer has installed the operators", "X-HU-2", "";
    SECRET_CREATION = "secret-creation", Time::new(60_000, 300_000, 600_000), Guess, People,
        "the on-call engineer has created the Secrets", "X-HU-2", "";
    DISK_GROWTH = "disk-growth", Time::new(120_000, 300_000, 900_000), Guess, People,
        "the on-call engineer enlarges the disks, and the datastore starts", "X-HU-2", "";
    CERTIFICATE_RENEWAL = "certificate-renewal", Time::new(120_000, 600_000, 1_800_000), Guess, People,
        "the on-call engineer gets a new certificate and loads it", "X-HU-2", "";
    REPAIR = "repair", Time::open_ended(Bound::Unbounded), Guess, People,
        "the on-call engineer repairs or replaces what was lost", "X-HU-2", "";
    APPLICATION_TIMEOUT = "application-timeout", Time::open_ended(Bound::Unknown), Guess, Machine,
        "a call waits for the application's own timeout", "no default: see the application's settings", "";
    PROVIDER_REPAIR = "provider-repair", Time::open_ended(Bound::Unbounded), Guess, Machine,
        "the provider ends its outage", "R-TG-11", "";
    PROVIDER_REPLACEMENT = "provider-replacement", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the provider replaces an instance that has no standby", "no default: ask the provider, or measure it", "";
    PROVIDER_FAILOVER = "provider-failover", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the provider or operator fails over", "no default: ask the provider, or measure it", "";
    PROVIDER_LOSS = "provider-loss", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the failover of the provider or operator loses writes", "no default: ask the provider, or measure it", "";
    PROVIDER_RESTORE = "provider-restore", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the provider or operator restores the data", "X-PG-4", "";
    PROVIDER_BACKUP_AGE = "provider-backup-age", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the provider's newest backup lacks the latest writes", "X-PG-2", "";
    CLOUD_RUN_INSTANCE = "cloud-run-instance", Time::new(0, 1_000, 10_000), Guess, Machine,
        "Cloud Run stops sending requests to the lost instance", "X-MS-150", "";
    CLOUD_RUN_ZONE = "cloud-run-zone", Time::new(0, 30_000, 120_000), Guess, Machine,
        "Cloud Run moves traffic out of the lost zone", "X-MS-150", "";
    CLOUD_RUN_TRAFFIC = "cloud-run-traffic", Time::new(5_000, 20_000, 60_000), Guess, Machine,
        "Cloud Run moves the traffic to another revision", "X-MS-150", "";
    SERVICE_HEALTH = "service-health", Time::new(0, 30_000, 120_000), Guess, Machine,
        "the global load balancer stops routing to the unhealthy region", "F-MS-06, X-MS-150", "";
    BALANCER_CHANGE = "balancer-change", Time::new(60_000, 150_000, 300_000), Guess, People,
        "the on-call engineer changes the backends, and the change reaches Google's proxies", "X-MS-150", "";
    REGION_APPLY = "region-apply", Time::new(60_000, 150_000, 300_000), Guess, People,
        "the on-call engineer applies the region's root module, and its services start", "X-MS-150", "";
    MEMORYSTORE_CREATE = "memorystore-create", Time::new(240_000, 360_000, 600_000), Guess, Machine,
        "Memorystore creates an instance", "X-MS-150", "";
    GOOGLE_METRICS = "google-metrics", Time::new(0, 135_000, 270_000), Vendor, Machine,
        "the fault shows in Google's metrics", "F-MS-153", "the load balancer's metrics";
    DUMP = "dump", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the next dump is written and uploaded", "X-PG-160", "";
    DUMP_RESTORE = "dump-restore", Time::open_ended(Bound::Unknown), Guess, Machine,
        "a dump is fetched and loaded", "replaces size / restoreThroughput in X-PG-160", "";
    NEW_DATABASE = "new-database", Time::new(300_000, 600_000, 1_800_000), Guess, People,
        "the on-call engineer creates an empty database at the provider", "X-PG-160", "";
    REPOINT = "repoint", Time::new(600_000, 1_800_000, 3_600_000), Guess, People,
        "the on-call engineer restores settings, changes addresses and secrets, and redeploys", "X-PG-160", "";
    ACCOUNT_REBUILD = "account-rebuild", Time::open_ended(Bound::Unknown), Guess, People,
        "the on-call engineer sets up a clean account with machines, secrets, services and DNS", "X-MS-180", "";
    OUTSIDE_COPY_AGE = "outside-copy-age", Time::open_ended(Bound::Unknown), Guess, Machine,
        "the backup that another tool keeps outside the account lacks the latest writes", "X-MS-180", "";
    OUTSIDE_COPY_RESTORE = "outside-copy-restore", Time::open_ended(Bound::Unknown), Guess, People,
        "the on-call engineer restores the backup that another tool keeps outside the account", "X-MS-180", "";
    BACKUP_REPLICATION = "backup-replication", Time::open_ended(Bound::Unknown), Guess, Machine,
        "RDS copies the saved WAL to the other region", "F-MS-180; AWS states no limit", "";
    VERCEL_ROLLBACK = "vercel-rollback", Time::new(1_000, 10_000, 60_000), Guess, Machine,
        "Vercel points the domains to the previous deployment", "F-MS-04", "";
    FUNCTION_DEPLOY = "function-deploy", Time::new(30_000, 120_000, 300_000), Guess, People,
        "the on-call engineer checks out the previous code and deploys the function", "X-HU-2", "";
    RDS_FAILOVER = "rds-failover", Time::new(60_000, 90_000, 120_000), Vendor, Machine,
        "RDS fails over", "F-MS-09", "RDS Multi-AZ instances";
    AURORA_FAILOVER = "aurora-failover", Time::new(0, 30_000, 60_000), Vendor, Machine,
        "Aurora promotes a replica", "F-MS-141", "Aurora clusters with a replica";
    AURORA_REPLACEMENT = "aurora-replacement", Time::new(0, 300_000, 600_000), Vendor, Machine,
        "Aurora creates a new primary instance", "F-MS-141", "Aurora clusters without a replica";
    AURORA_REGION_LAG = "aurora-region-lag", Time::new(0, 1_000, 10_000), Guess, Machine,
        "Aurora's other region lags behind", "F-MS-142; AWS states only the typical lag", "Aurora global databases";
    CLOUD_SQL_FAILOVER = "cloud-sql-failover", Time::new(60_000, 60_000, 60_000), Vendor, Machine,
        "Cloud SQL fails over", "F-MS-143", "Cloud SQL instances with high availability";
    MEMORYSTORE_FAILOVER = "memorystore-failover", Time::new(15_000, 30_000, 60_000), Guess, Machine,
        "Memorystore fails over", "F-MS-147; the worst case is twice Google's average",
        "Memorystore for Redis, Standard tier";
    LOG_UPLOAD = "log-upload", Time::new(0, 150_000, 300_000), Vendor, Machine,
        "the provider has not saved the latest WAL", "F-MS-140, F-MS-141, F-MS-143",
        "RDS, Aurora and Cloud SQL with point-in-time recovery";
    DAILY_SNAPSHOT = "daily-snapshot", Time::new(0, 43_200_000, 86_400_000), Vendor, Machine,
        "the provider's daily snapshot lacks the latest writes", "F-MS-144, F-MS-145",
        "ElastiCache and MemoryDB with automatic snapshots";
    ADDRESS_CHANGE = "address-change", Time::new(120_000, 300_000, 900_000), Guess, People,
        "the on-call engineer points the services to the restored instance, which has a new address", "X-HU-2", "";
    SUPABASE_BACKUP_AGE = "supabase-backup-age", Time::new(0, 60_000, 120_000), Vendor, Machine,
        "Supabase has not uploaded the latest WAL", "F-MS-01", "projects with point-in-time recovery";
}

/// The times that rest on what a vendor calls typical or average. No vendor promises them (F-MS-200).
const VENDOR_TYPICAL: [Constant; 7] = [
    RDS_FAILOVER,
    AURORA_FAILOVER,
    AURORA_REPLACEMENT,
    AURORA_REGION_LAG,
    CLOUD_SQL_FAILOVER,
    MEMORYSTORE_FAILOVER,
    LOG_UPLOAD,
];

/// The key prefix for steps of `hagen recover`.
pub(crate) const STEP: &str = "step/";

/// The field that overrides a constant.
pub(crate) fn override_path(key: &str) -> Path {
    path!["assessment", "constants", key]
}

/// The key of such a field, or `None` for any other field.
pub(crate) fn override_key(field: &str) -> Option<String> {
    let at: Path = field.parse().ok()?;
    let Step::Key(key) = at.steps().last()? else {
        return None;
    };
    (at == override_path(key)).then(|| key.to_string())
}

/// The parts of `NAME` or `NAME/ITEM`.
pub(crate) fn split_key(key: &str) -> (&str, Option<&str>) {
    key.split_once('/')
        .map_or((key, None), |(name, item)| (name, Some(item)))
}

/// The overrides of a blueprint.
pub(crate) fn all_overrides(blueprint: &Blueprint) -> impl Iterator<Item = (&String, &OwnTime)> {
    blueprint
        .spec
        .assessment
        .iter()
        .flat_map(|assessment| &assessment.constants)
}

pub(crate) fn override_time(own: &OwnTime) -> Time {
    let best = own.best.or(own.typical).unwrap_or(own.worst).millis();
    let worst = own.worst.millis();
    own.typical.map_or(Time::between(best, worst), |typical| {
        Time::new(best, typical.millis(), worst)
    })
}

/// The override with exactly this key.
pub(crate) fn find_override(blueprint: &Blueprint, key: &str) -> Option<(Time, Input)> {
    let own = blueprint.spec.assessment.as_ref()?.constants.get(key)?;
    let source = Some(format!(
        "{}, {}",
        own.source.as_deref().unwrap_or("the blueprint"),
        own.date
    ));
    Some((
        override_time(own),
        Input {
            field: override_path(key).to_string(),
            value: own.worst.to_string(),
            basis: Some(own.basis),
            source,
            is_built_in: false,
            replaces: None,
        },
    ))
}

/// A time of hagen's own, as an input.
pub(crate) fn built_in(key: &str, time: Time, basis: Basis, versions: &str) -> Input {
    let field = override_path(key).to_string();
    if time.bound != Bound::Known {
        return Input {
            field,
            value: UNSET.to_owned(),
            basis: None,
            source: None,
            is_built_in: false,
            replaces: None,
        };
    }
    let source = if versions.is_empty() {
        "built in".to_owned()
    } else {
        format!("built in, for {versions}")
    };
    let value = crate::blueprint::units::Duration::from_millis(time.worst.0).to_string();
    Input {
        field,
        value,
        basis: Some(basis),
        source: Some(source),
        is_built_in: true,
        replaces: None,
    }
}

impl Constant {
    /// The key that hagen names. A missing time is asked for by item, because one store's says nothing of another's.
    /// Services share their platform, and so their key, and `notice` describes the team.
    fn requested_key(self, item: &str) -> String {
        let is_shared = item.is_empty() || ItemRef::service_name(item).is_some() || self.name == NOTICE.name;
        if is_shared || self.time.bound == Bound::Known {
            self.name.to_owned()
        } else {
            format!("{}/{item}", self.name)
        }
    }

    /// The step, if the blueprint sets the constant for exactly this item.
    pub(crate) fn item_term(self, blueprint: &Blueprint, item: &str) -> Option<Term> {
        find_override(blueprint, &format!("{}/{item}", self.name)).map(|_| self.to_term(blueprint, item))
    }

    /// Builds one step for several items, which lasts until the slowest is done.
    pub(crate) fn for_items<'a>(self, blueprint: &Blueprint, items: impl Iterator<Item = ItemRef<'a>>) -> Term {
        let varies =
            all_overrides(blueprint).any(|(key, _)| matches!(split_key(key), (name, Some(_)) if name == self.name));
        let terms = items.map(|item| self.to_term(blueprint, &item.to_string()));
        let slowest = if varies {
            terms.max_by_key(|term| term.time)
        } else {
            None
        };
        slowest.unwrap_or_else(|| self.to_term(blueprint, ""))
    }

    pub(crate) fn for_services<'a>(self, blueprint: &Blueprint, services: impl Iterator<Item = &'a Service>) -> Term {
        self.for_items(blueprint, services.map(|service| ItemRef::Service(&service.name)))
    }

    /// Builds the step for an item such as `postgres.main` from its override, the general override, or the built-in
    /// time.
    pub(crate) fn to_term(self, blueprint: &Blueprint, item: &str) -> Term {
        let own =
            find_override(blueprint, &format!("{}/{item}", self.name)).or_else(|| find_override(blueprint, self.name));
        let (time, input) = match own {
            Some((time, input)) => (
                time,
                Input {
                    replaces: (self.basis != Basis::Guess).then_some(self.time),
                    ..input
                },
            ),
            None => (
                self.time,
                built_in(&self.requested_key(item), self.time, self.basis, self.versions),
            ),
        };
        let is_vendor_typical = input.is_built_in && VENDOR_TYPICAL.iter().any(|known| known.name == self.name);
        let term = Term {
            by: self.by,
            is_vendor_typical,
            ..Term::new(self.name, self.what, time, self.source)
        };
        match time.bound {
            Bound::Unknown => Term {
                missing: vec![input.field],
                ..term
            },
            _ => Term {
                inputs: vec![input],
                ..term
            },
        }
    }
}
