//! Reports settings that the CloudNativePG operator would reject or misread (F-CN-124).

use super::Resolver;
use crate::blueprint::cloudnative::{self, PASSWORD, REPLICATION};
use crate::blueprint::former_defaults::{RequiredField, is_former_image};
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::units::Bytes;
use crate::blueprint::{Postgres, parameters, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::knowledge::cloudnative_parameters::RESERVED;
use crate::knowledge::date;
use crate::knowledge::image::ImageName;
use crate::knowledge::quantities;
use crate::kubernetes::cloudnative_defaults::spec_defaults;
use crate::kubernetes::tree::ObjectTree;
use crate::path;

/// The parameters whose value the operator reads as a boolean.
const BOOLEANS: [&str; 3] = ["hot_standby_feedback", "sync_replication_slots", "wal_log_hints"];
/// Suffixes that the operator and hagen add to a cluster's name, besides member numbers.
const OBJECT_SUFFIXES: [&str; 9] = [
    "any",
    "app",
    "endpoint",
    "pool",
    "pool-endpoint",
    "r",
    "replication",
    "ro",
    "rw",
];

fn parse_bool(value: &str) -> Option<bool> {
    match value.to_ascii_lowercase().as_str() {
        "on" | "true" | "yes" | "1" => Some(true),
        "off" | "false" | "no" | "0" => Some(false),
        _ => None,
    }
}

fn find_parameter<'a>(spec: &'a raw::Postgres, name: &str) -> Option<&'a str> {
    spec.parameters
        .iter()
        .find(|(own, _)| own.as_str() == name)
        .map(|(_, value)| value.0.trim())
}

/// The memory request with which the operator compares `shared_buffers`, and the field that sets it.
fn buffer_memory(merged: MergedCluster<'_>) -> Option<(Bytes, &'static str)> {
    let resources = merged.block.spec.field("resources");
    let mut amounts = resources["requests"].entries().chain(resources["limits"].entries());
    // The buffers may lie in huge pages instead.
    if amounts.any(|(resource, _)| resource.starts_with("hugepages-")) {
        return None;
    }
    if let Some(nanobytes) = quantities::kubernetes_quantity(&resources.at("requests.memory").literal()) {
        let bytes = u64::try_from(nanobytes / 1_000_000_000)
            .ok()
            .filter(|bytes| *bytes > 0)?;
        return Some((Bytes::new(bytes), "kubernetes.spec.resources.requests.memory"));
    }

    Some((merged.rendered_resources().memory?, "resources.memory"))
}

fn shared_buffers_error(merged: MergedCluster<'_>, value: &str) -> Option<(String, String)> {
    let size = |unit| quantities::postgres_size(value, unit).and_then(Result::ok);
    let operator_size = size(1 << 20);
    let exceeded = buffer_memory(merged).filter(|(memory, _)| operator_size > Some(memory.get()));
    if value.parse::<u64>().is_ok() && (exceeded.is_some() || !merged.keeps(KeptGroup::Settings)) {
        return Some((
            "the operator reads a bare number as megabytes, and PostgreSQL as blocks of 8 kB".to_owned(),
            format!("use `{}`", Bytes::new(size(8192)?).postgres()),
        ));
    }

    let (memory, field) = exceeded?;
    let quarter = Bytes::new((memory.mebibytes() / 4) << 20);
    Some((
        format!("an instance requests only {memory} of memory"),
        format!("use `{}`, or raise `{field}`", quarter.postgres()),
    ))
}

/// The reason and fix if the operator rejects a parameter.
fn parameter_error(merged: MergedCluster<'_>, name: &str, value: &str) -> Option<(String, String)> {
    let spec = &merged.cluster.spec;
    let size = |text: &str, unit| quantities::postgres_size(text, unit).and_then(Result::ok);
    let wal = |name, default| size(find_parameter(spec, name).unwrap_or(default), 1 << 20);
    let is_operator_value = spec_defaults("Cluster")["postgresql"]["parameters"][name] == value;
    let skips_archive = merged.block.metadata.field("annotations")["cnpg.io/skipWalArchiving"] == "enabled";
    let needs_wal = !skips_archive || spec.member_count() > 1 || spec.cross_region.is_some();
    let reject = |why: &str, fix: &str| Some((why.to_owned(), fix.to_owned()));
    match name {
        _ if is_operator_value => None,
        "archive_mode" if value == "off" && skips_archive => None,
        "wal_level" if value == "minimal" && !needs_wal && find_parameter(spec, "max_wal_senders") == Some("0") => None,
        _ if RESERVED.split(' ').any(|own| own == name) => {
            reject("the operator sets this parameter itself", "leave it out")
        }
        _ if name.matches('.').count() > 1
            || name
                .split('.')
                .any(|part| !part.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')) =>
        {
            reject(
                "a name has at most one dot, and each part starts with a letter",
                "rename it",
            )
        }
        _ if BOOLEANS.contains(&name) && parse_bool(value).is_none() => {
            reject("this is not a boolean", "use `on` or `off`")
        }
        "wal_log_hints" if parse_bool(value) == Some(false) && spec.member_count() > 1 => {
            reject("an old primary needs it to rejoin", "leave it out")
        }
        "wal_level" if !matches!(value, "replica" | "logical") => {
            reject("standbys and the archive need `replica` or `logical`", "use `replica`")
        }
        "shared_buffers" => shared_buffers_error(merged, value),
        "min_wal_size" | "max_wal_size" if wal("min_wal_size", "80MB")? >= wal("max_wal_size", "1GB")? => {
            let is_second = name == "max_wal_size" && find_parameter(spec, "min_wal_size").is_some();
            let why = "`min_wal_size` (default 80MB) must be below `max_wal_size` (default 1GB)";
            reject(why, "lower `min_wal_size`, or raise `max_wal_size`").filter(|_| !is_second)
        }
        _ if name.starts_with("pg_failover_slots.")
            && find_parameter(spec, "hot_standby_feedback").and_then(parse_bool) != Some(true) =>
        {
            reject(
                "pg_failover_slots needs the standbys' feedback",
                "set `hot_standby_feedback: \"on\"`",
            )
        }
        _ => None,
    }
}

impl Resolver<'_> {
    pub(super) fn check_cnpg_cluster(&mut self, at: &Path, cluster: &Postgres) {
        let spec = &cluster.spec;
        if spec.platform != raw::StorePlatform::Kubernetes {
            let title = "CloudNativePG runs only on Kubernetes".to_owned();
            self.reject_value(
                "BP405",
                at.key("platform"),
                title,
                "leave `platform` out, or set `manager: patroni`",
            );
        }
        if spec
            .cross_region
            .as_ref()
            .is_some_and(|cross| cross.mode == raw::CrossRegionMode::Logical)
        {
            let title = "hagen renders no logical replica for CloudNativePG".to_owned();
            self.reject_value(
                "BP405",
                at.key("crossRegion").key("mode"),
                title,
                "leave `mode` out, or set `manager: patroni`",
            );
        }
        if spec.cross_region.is_some() && spec.tls().is_some_and(|tls| tls.secret.is_none()) {
            self.problems.push(
                Diagnostic::warning(
                    "BP406",
                    Place::Key(at.key("crossRegion")),
                    "the regions do not verify each other's certificates",
                )
                .rests_on(at.key("tls"))
                .because(
                    "the operator creates a certificate authority in each region, so the stream is encrypted but a \
                     standby trusts any server",
                )
                .fix(
                    "set `tls: {secret: NAME}`, with certificates from the same certificate authority in all \
                     regions",
                ),
            );
        }
        let merged = self.spec.merged_cluster(cluster);
        self.check_cnpg_image(at, merged);
        self.check_cnpg_parameters(at, merged);
        self.check_cnpg_standbys(at, cluster);
        self.check_cnpg_sql_names(at, merged);
        self.check_cnpg_object_names(at, cluster);
        self.check_cnpg_logins(at, spec);
        self.check_cnpg_secrets(at, cluster);
        self.check_cnpg_archive(&at.key("backup"), spec);
    }

    fn reject_value(&mut self, id: &'static str, at: Path, title: String, fix: &str) {
        self.problems
            .push(Diagnostic::error(id, Place::Value(at), title).fix(fix));
    }

    /// The operator takes the version of PostgreSQL from the start of the image's tag.
    fn check_cnpg_image(&mut self, at: &Path, merged: MergedCluster<'_>) {
        let spec = &merged.cluster.spec;
        let Some(image) = &spec.image else {
            return;
        };
        let ImageName { repository, tag, .. } = ImageName::parse(image.as_str());
        let major = cloudnative::tagged_version(image.as_str());
        let place = Place::Value(at.key("image"));
        // Such a Cluster already runs, so the advice must not be another kind of image.
        let keeps_pods = merged.keeps(KeptGroup::Pods);
        if major != Some(spec.version()) {
            let title = format!(
                "the tag `{tag}` does not start with the version of PostgreSQL, {}",
                spec.version()
            );
            let mut fix = match cloudnative::current_image(spec.version()) {
                Some(image) if !keeps_pods => format!("set `image: {image}`, or make the tag and `version` agree"),
                _ => "make the tag and `version` agree".to_owned(),
            };
            let mut problem = Diagnostic::error("BP407", place, title)
                .rests_on(at.key("version"))
                .because("the operator reads the version from the tag, and upgrades the data when it rises");
            // An upgrade with other overlays has written the image of their version into the base.
            if !keeps_pods && is_former_image(image.as_str()) {
                let field = RequiredField::OperatorImage {
                    version: spec.version(),
                };
                problem.former_default = Some(Box::new(field.former_default(&at.key("image"))));
                fix.push_str(". If hagen 0.6 or earlier has deployed this `version`, run `hagen upgrade` instead");
            }
            self.problems.push(problem.fix(fix));
        } else if !keeps_pods
            && ["patroni", "spilo"]
                .iter()
                .any(|word| repository.rsplit('/').next().is_some_and(|name| name.contains(word)))
        {
            self.problems.push(
                Diagnostic::warning("BP407", place, "this looks like an image for Patroni")
                    .because("the operator starts PostgreSQL as user 26, who may not exist in it")
                    .fix(format!(
                        "use an image of the CloudNativePG project, such as `{}`",
                        cloudnative::latest_image(spec.version()).unwrap_or_default()
                    )),
            );
        }
    }

    fn check_cnpg_parameters(&mut self, at: &Path, merged: MergedCluster<'_>) {
        let spec = &merged.cluster.spec;
        for (name, value) in &spec.parameters {
            let place = Place::Value(at.key("parameters").key(name));
            if let Some((why, fix)) = parameter_error(merged, name.as_str(), value.0.trim()) {
                let title = format!("CloudNativePG refuses `{name}: {}`", value.0.escape_debug());
                let problem = Diagnostic::error("BP408", place, title).because(format!("{why} (F-CN-124)"));
                self.problems.push(
                    problem
                        .rests_on(at.key("kubernetes"))
                        .rests_on(at.key("resources"))
                        .rests_on(at.key("parameters"))
                        .fix(fix),
                );
            } else if let Err(error) = parameters::check(name.as_str(), &value.0) {
                let title = format!("`{}` is not a valid value of `{name}`", value.0.escape_debug());
                self.problems.push(
                    Diagnostic::error("BP158", place, title)
                        .because(error.problem)
                        .fix(error.fix),
                );
            }
        }
    }

    fn check_cnpg_standbys(&mut self, at: &Path, cluster: &Postgres) {
        let spec = &cluster.spec;
        let members = spec.member_count();
        let nodes = spec.synchronous_nodes;
        let waits =
            spec.replication().is_synchronous() && (members > 1 || spec.replication() != raw::Replication::Synchronous);
        let zones = self
            .regions
            .iter()
            .filter(|region| cluster.role(region).is_some())
            .map(|home| home.spec.zones.len());
        let share = zones
            .min()
            .filter(|zones| *zones > 1)
            .map_or(0, |zones| (members as usize).div_ceil(zones));
        let merged = self.spec.merged_cluster(cluster);
        // `admission` reports the block's own number, at its line.
        if waits && nodes >= members && !merged.keeps_replication() {
            let (field, fix) = match members {
                1 => (
                    "replication",
                    "set `members: 3`, or `replication: asynchronous`".to_owned(),
                ),
                _ => (
                    "synchronousNodes",
                    format!("set `synchronousNodes: {}` or less, or add instances", members - 1),
                ),
            };
            let title = format!(
                "a commit would wait for more standbys than there are: {nodes} of {}",
                members - 1
            );
            let problem = Diagnostic::error("BP409", Place::Value(at.key(field)), title).rests_on(at.key("members"));
            self.problems.push(
                problem
                    .because("the operator refuses such a Cluster (F-CN-124)")
                    .fix(fix),
            );
        } else if waits && merged.has_failover_quorum() && share > nodes as usize {
            let field = if merged.keeps_replication() {
                "kubernetes.spec.postgresql.synchronous.number"
            } else {
                "synchronousNodes"
            };
            self.problems.push(
                Diagnostic::warning(
                    "BP410",
                    Place::Key(at.clone()),
                    "the operator may be unable to promote a standby after the loss of a zone",
                )
                .rests_on(at.key("members"))
                .because(format!(
                    "one zone may run {share} of the {members} instances, which can include the primary and all \
                     standbys that confirmed a commit. The operator then waits rather than lose that commit \
                     (F-CN-122)"
                ))
                .fix(format!("set `{field}: {share}`, or use no more instances than zones")),
            );
        }
        self.check_cnpg_volume(at, merged);
        if members == 1
            && spec
                .backup
                .as_ref()
                .is_some_and(|backup| backup.from == Some(raw::BackupSource::Standby))
        {
            let title = "there is no standby to back up from".to_owned();
            self.reject_value(
                "BP085",
                at.key("backup").key("from"),
                title,
                "set `members: 3`, or leave `from` out",
            );
        }
    }

    /// Finds a volume below the WAL that PostgreSQL keeps by default between two checkpoints.
    fn check_cnpg_volume(&mut self, at: &Path, merged: MergedCluster<'_>) {
        let spec = &merged.cluster.spec;
        let is_small = spec
            .storage
            .as_ref()
            .is_some_and(|storage| storage.size.mebibytes() < 1024);
        if !is_small || merged.has_wal_volume() || spec.parameters.contains_key("max_wal_size") {
            return;
        }
        let place = Place::Value(at.key("storage").key("size"));
        self.problems.push(
            Diagnostic::warning("BP415", place, "the WAL alone may fill this volume")
                .because("by default, `max_wal_size` is 1GB")
                .fix("use `2Gi` or more"),
        );
    }

    fn check_cnpg_sql_names(&mut self, at: &Path, merged: MergedCluster<'_>) {
        let cluster = merged.cluster;
        let user = cluster.user.as_str();
        let database = cluster.database.as_str();
        let is_taken = [
            "postgres",
            "streaming_replica",
            "public",
            "none",
            "pgbouncer",
            REPLICATION,
        ]
        .contains(&user)
            || user.starts_with("pg_")
            || user.starts_with("cnpg_");
        let fields = [
            ("user", user, is_taken, cluster.spec.user.is_some()),
            (
                "database",
                database,
                ["postgres", "template0", "template1", "pgbouncer"].contains(&database),
                cluster.spec.database.is_some(),
            ),
        ];
        for (field, name, _, is_written) in fields.into_iter().filter(|(_, _, is_taken, _)| *is_taken) {
            // An existing Cluster may have a name that only hagen's additions would need.
            let is_usable = match name {
                "postgres" => true,
                "pgbouncer" => !cluster.has_pool(),
                REPLICATION => cluster.spec.cross_region.is_none(),
                _ => false,
            };
            // The checks of `migrateFrom` refuse this name, and say where it belongs instead.
            let is_of_source = name == "postgres" && cluster.spec.migrate_from.is_some();
            if is_of_source || (is_usable && merged.keeps(KeptGroup::Settings)) {
                continue;
            }
            let place = if is_written || merged.keeps(KeptGroup::Settings) {
                at.key(field)
            } else {
                path!["metadata", "name"]
            };
            let title = format!("PostgreSQL, PgBouncer or the operator reserves the name `{name}`");
            self.reject_value("BP411", place, title, &format!("set another `{field}` under `{at}`"));
        }
    }

    /// Compares the names that hagen derives. `admission` compares the objects of a Cluster with `instance.id`.
    fn check_cnpg_object_names(&mut self, at: &Path, cluster: &Postgres) {
        let object = cluster.file_stem();
        let is_part = |name: &str| {
            let suffix = name
                .strip_prefix(object.as_str())
                .and_then(|rest| rest.strip_prefix('-'))
                .filter(|_| cluster.spec.cluster_id().is_none());
            suffix.is_some_and(|suffix| OBJECT_SUFFIXES.contains(&suffix) || suffix.parse::<u32>().is_ok())
        };
        let spec = self.spec;
        let services = spec.services.iter().filter(|(name, service)| {
            service.platform == raw::ServicePlatform::Kubernetes && (name.as_str() == object || is_part(name.as_str()))
        });
        let others = spec
            .postgres
            .iter()
            .filter(|(_, other)| other.cluster_id().is_none())
            .filter(|(name, other)| other.is_self_hosted() && is_part(&format!("postgres-{name}")));
        for place in services
            .map(|(name, _)| path!["services", name])
            .chain(others.map(|(name, _)| path!["postgres", name]))
        {
            let title = format!("objects or files of `{place}` and `{at}` would have the same name");
            self.problems
                .push(Diagnostic::error("BP411", Place::Key(place), title).fix("rename one of them"));
        }
    }

    /// The operator reads a role's name and password from fixed keys, so each role needs a Secret of its own.
    fn check_cnpg_logins(&mut self, at: &Path, spec: &raw::Postgres) {
        let application = spec.credentials.application.as_ref();
        let replication = spec
            .credentials
            .replication
            .as_ref()
            .filter(|_| spec.cross_region.is_some());
        for (role, login) in [("application", application), ("replication", replication)] {
            let Some(login) = login else { continue };
            let at = at.key("credentials").key(role);
            if login.key != PASSWORD {
                let title = "the operator reads a password only from the key `password`".to_owned();
                self.reject_value(
                    "BP412",
                    at.key("key"),
                    title,
                    "set `key: password`, with the role's name under `username` in the same Secret",
                );
            } else if role == "replication" && application.is_some_and(|other| other.secret == login.secret) {
                self.reject_value(
                    "BP412",
                    at.key("secret"),
                    "two roles share one Secret".to_owned(),
                    "give each role its own Secret",
                );
            }
        }
    }

    /// The operator mistakes a Secret with a reserved name for its own, and then starts no member.
    fn check_cnpg_secrets(&mut self, at: &Path, cluster: &Postgres) {
        let spec = &cluster.spec;
        let logins = at.key("credentials");
        // Some existing Clusters give their application the superuser's Secret.
        let is_kept = self.spec.merged_cluster(cluster).keeps(KeptGroup::Settings);
        let application = spec.credentials.application.as_ref().map(|login| &login.secret);
        let written = [
            (
                logins.key("application"),
                application.filter(|secret| !(is_kept && secret.as_str().ends_with("-superuser"))),
            ),
            (
                logins.key("replication"),
                spec.credentials.replication.as_ref().map(|login| &login.secret),
            ),
            (at.key("tls"), spec.tls().and_then(|tls| tls.secret.as_ref())),
        ];
        for (at, secret) in written {
            let is_reserved = |secret: &&raw::ObjectName| {
                let suffix = secret.as_str().strip_prefix(&cluster.object());
                suffix.is_some_and(|suffix| ["-ca", "-pooler", "-replication", "-superuser"].contains(&suffix))
            };
            if let Some(secret) = secret.filter(is_reserved) {
                let title = format!("the operator reserves the Secret `{secret}`");
                self.reject_value("BP423", at.key("secret"), title, "give this Secret another name");
            }
        }
    }

    fn check_cnpg_archive(&mut self, at: &Path, spec: &raw::Postgres) {
        let Some(backup) = &spec.backup else { return };
        for (field, is_written) in [
            ("restoreRegion", backup.restore_region.is_some()),
            ("restoreUntil", backup.restore_until.is_some()),
        ] {
            if is_written && backup.restore_generation.is_none() {
                let fix = "set `restoreGeneration` and a higher `generation`, or leave it out";
                self.reject_value(
                    "BP414",
                    at.key(field),
                    format!("`{field}` needs `restoreGeneration`"),
                    fix,
                );
            }
        }
        // A region that has left the blueprint may still have an archive, so only a near miss counts.
        let regions = || {
            self.spec
                .regions
                .keys()
                .chain(self.spec.lost_regions.keys())
                .map(String::as_str)
        };
        let unknown = backup
            .restore_region
            .as_deref()
            .filter(|name| regions().all(|known| known != *name));
        let squeezed = |name: &str| name.replace(['-', '_'], "").to_ascii_lowercase();
        if let Some((name, near)) =
            unknown.and_then(|name| Some((name, regions().find(|region| squeezed(region) == squeezed(name))?)))
        {
            let problem = Diagnostic::warning(
                "BP424",
                Place::Value(at.key("restoreRegion")),
                format!("there is no region `{name}`"),
            );
            self.problems.push(
                problem
                    .because("the restore would look for an archive of that name")
                    .fix(format!("did you mean `{near}`?")),
            );
        }
        if backup
            .restore_until
            .as_ref()
            .is_some_and(|time| !date::is_date(time.get(..10).unwrap_or_default()))
        {
            self.reject_value(
                "BP414",
                at.key("restoreUntil"),
                "there is no such day".to_owned(),
                "use a time in UTC: `2026-01-31T14:05:00Z`",
            );
        }
        let Some(store) = backup
            .to
            .first()
            .and_then(|reference| self.spec.backup.get(reference.parts().1))
        else {
            return;
        };
        let (title, fix) = match store.kind {
            raw::DestinationKind::Directory => (
                "the Barman Cloud plugin cannot back up to a directory",
                "use a destination of kind `s3`, `gcs` or `azure-blob`",
            ),
            _ if store.encryption() == raw::Encryption::Aes256Cbc => (
                "the Barman Cloud plugin cannot encrypt with a passphrase",
                "use a destination with `encryption: kms`",
            ),
            raw::DestinationKind::S3 if store.access_key.is_some() != store.secret_key.is_some() => (
                "this destination has only half of an access key",
                "set both `accessKey` and `secretKey` in it, or neither",
            ),
            raw::DestinationKind::Gcs if store.endpoint.is_some() => (
                "the Barman Cloud plugin reaches Cloud Storage only at Google's address",
                "leave the destination's `endpoint` out",
            ),
            _ => return,
        };
        self.reject_value("BP413", at.key("to").index(0), title.to_owned(), fix);
    }
}
