//! The Cluster: members, parameters, replication, and where a new one gets its data.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value, json};

use super::{CnpgSite, archive};
use crate::blueprint::cloudnative::{OPERATOR_ARCHIVE_TIMEOUT, REPLICATION, RESTORE_SOURCE};
use crate::blueprint::postgres_settings::{DEFAULT_LOCALE, max_slot_wal_size};
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::raw::{self, Replication};
use crate::blueprint::units::Bytes;
use crate::blueprint::{Postgres, fence, names};
use crate::render::kubernetes::common::{self, ObjectLabels};
use crate::render::kubernetes::stores;

const LIBRARIES: &str = "shared_preload_libraries";

/// Settings shared by the Cluster and its restored copies.
#[derive(Serialize)]
pub(super) struct CnpgMemberSpec {
    image: String,
    pull_secrets: Vec<Value>,
    size: String,
    class: Option<String>,
    resources: Value,
    inherited: ObjectLabels,
    /// The annotations of the ServiceAccount, which give it an identity at the provider.
    identity: BTreeMap<String, String>,
    parameters: BTreeMap<String, String>,
    libraries: Vec<String>,
    /// The ConfigMap with the hook for Barman.
    hook: Option<String>,
}

#[derive(Serialize)]
pub(super) struct CnpgClusterSpec {
    instances: u32,
    priority: Option<String>,
    apart: &'static str,
    spread: Option<Value>,
    switchover_delay: u64,
    synchronous: Option<Synchronous>,
    pg_hba: Vec<String>,
    certificate: Option<String>,
    archiver: Option<Value>,
    bootstrap: Value,
    replica: Option<Replica>,
    external: Vec<Value>,
}

#[derive(Serialize)]
struct Synchronous {
    number: u32,
    strict: bool,
    quorum: bool,
}

#[derive(Serialize)]
struct Replica {
    own: String,
    primary: String,
    source: String,
    role: &'static str,
    secret: String,
}

fn member_spec(site: &CnpgSite<'_>) -> CnpgMemberSpec {
    let spec = &site.cluster.spec;
    let store = site.blueprint.archive_destination(site.cluster);
    let mut inherited = site.inherited_labels();
    if site.merged.keeps(KeptGroup::Pods) {
        // The user's Services and NetworkPolicies could select by any other label.
        inherited.retain(|key, _| key == common::REGION);
    }
    inherited.extend(stores::identity_labels(store));

    let mut parameters = postgres_parameters(site);
    // The operator has a field of its own for these, and refuses the parameter.
    let libraries = parameters.remove(LIBRARIES).unwrap_or_default();
    let libraries = libraries
        .split(',')
        .map(|name| name.trim().trim_matches(['"', '\'']))
        .filter(|name| !name.is_empty());
    CnpgMemberSpec {
        image: site.blueprint.required_image_in(site.region, spec.image.as_ref()),
        pull_secrets: site.added_pull_secrets(),
        size: spec
            .storage
            .as_ref()
            .map(|storage| storage.size.kubernetes())
            .unwrap_or_default(),
        class: spec
            .storage
            .as_ref()
            .and_then(|storage| Some(storage.class.as_ref()?.to_string())),
        resources: stores::resource_requirements(&spec.instance_resources()),
        inherited,
        identity: stores::identity_annotations(store),
        libraries: libraries.map(str::to_owned).collect(),
        parameters,
        hook: archive::hook_name(site),
    }
}

/// A member of the Cluster itself. No restored copy may answer the fence in its name.
pub(super) fn serving_member(site: &CnpgSite<'_>) -> CnpgMemberSpec {
    let mut member = member_spec(site);
    if site.merged.keeps(KeptGroup::Pods) {
        // For a new label, the operator deletes a Service that has `updateStrategy: replace`, with its load balancer.
        member.inherited.remove(common::REGION);
    }
    let name = site.blueprint.fence_site(site.cluster, site.region);
    member
        .parameters
        .extend(name.map(|name| (fence::SITE_PARAMETER.to_owned(), name)));
    member
}

/// The instance in `restore.yaml`. Only its NetworkPolicy keeps it from acting on other systems, unless that is open.
pub(super) fn restored_member(site: &CnpgSite<'_>) -> CnpgMemberSpec {
    let member = member_spec(site);
    if site.merged.keeps(KeptGroup::Network) {
        without_background_work(member)
    } else {
        member
    }
}

/// The member of a test restore. It runs under the members' ServiceAccount, and starts no work of its own.
pub(super) fn passive_member(site: &CnpgSite<'_>) -> CnpgMemberSpec {
    let member = CnpgMemberSpec {
        identity: BTreeMap::new(),
        pull_secrets: Vec::new(),
        ..member_spec(site)
    };
    without_background_work(member)
}

fn without_background_work(mut member: CnpgMemberSpec) -> CnpgMemberSpec {
    // A restored subscription would take changes from the slot that production reads.
    member
        .parameters
        .insert("max_logical_replication_workers".to_owned(), "0".to_owned());
    if member.libraries.iter().any(|library| library == "pg_cron") {
        member
            .parameters
            .insert("cron.launch_active_jobs".to_owned(), "off".to_owned());
    }
    member
}

fn postgres_parameters(site: &CnpgSite<'_>) -> BTreeMap<String, String> {
    let spec = &site.cluster.spec;
    let has_defaults = !site.merged.keeps(KeptGroup::Settings);
    let slots = max_slot_wal_size(site.cluster);
    let mut all = BTreeMap::new();
    if has_defaults {
        all.insert("max_slot_wal_keep_size".to_owned(), slots.postgres());
    }
    if spec.cross_region.is_some() {
        // Another region streams without a slot, so only this keeps its WAL through an interruption (F-CN-126).
        all.insert(
            "wal_keep_size".to_owned(),
            Bytes::new((slots.mebibytes() / 2) << 20).postgres(),
        );
    }
    if has_defaults && spec.version() < 14 {
        all.insert("password_encryption".to_owned(), "scram-sha-256".to_owned());
    }
    if let Some(backup) = &spec.backup
        && (has_defaults || backup.archive_timeout() != OPERATOR_ARCHIVE_TIMEOUT)
    {
        all.insert(
            "archive_timeout".to_owned(),
            format!("{}s", backup.archive_timeout().secs()),
        );
    }
    all.extend(
        spec.parameters
            .iter()
            .map(|(name, value)| (name.to_string(), value.0.trim().to_owned())),
    );
    all
}

pub(super) fn build_spec(site: &CnpgSite<'_>) -> CnpgClusterSpec {
    let cluster = site.cluster;
    let spec = &site.cluster.spec;
    let members = cluster.member_count(site.region);
    let zones = site.region.spec.zones.len();
    let has_zones = site.blueprint.has_zone_labels(site.region);
    let mut pg_hba = Vec::new();
    pg_hba.extend(spec.tls().map(|_| "hostnossl all all all reject".to_owned()));
    pg_hba.extend(
        spec.cross_region
            .as_ref()
            .map(|_| format!("hostssl replication {REPLICATION} all scram-sha-256")),
    );
    let archiver = spec.backup.as_ref().map(|_| {
        let mut plugin = archive::plugin_config(site, &site.merged.server_name(&site.region.name));
        plugin["isWALArchiver"] = json!(true);
        json!([plugin])
    });
    let restored = site
        .blueprint
        .restored_archive(cluster)
        .filter(|_| site.region.is_primary());
    let mut external = external_clusters(site);
    external.extend(restored.as_ref().map(|server| restore_source(site, server)));
    external.extend(super::migration::external_cluster(site));
    CnpgClusterSpec {
        instances: spec.member_count(),
        priority: site.priority_class(),
        apart: if members > zones || !has_zones {
            names::HOSTNAME
        } else {
            names::ZONE
        },
        spread: (members > zones && has_zones)
            .then(|| json!([stores::zone_share(members, zones, &cluster.operator_selector(false))])),
        switchover_delay: site.merged.switchover_delay(),
        synchronous: spec.replication().is_synchronous().then(|| Synchronous {
            number: spec.synchronous_nodes,
            strict: spec.replication() == Replication::SynchronousStrict,
            quorum: site.merged.has_failover_quorum(),
        }),
        pg_hba,
        certificate: cluster.tls_secret(),
        archiver,
        bootstrap: bootstrap_spec(site, restored.is_some()),
        replica: spec.cross_region.as_ref().map(|cross| Replica {
            own: site.region.name.clone(),
            primary: cluster.primary_region.clone(),
            source: cross
                .to
                .first()
                .filter(|_| site.region.is_primary())
                .unwrap_or(&cluster.primary_region)
                .clone(),
            role: REPLICATION,
            secret: cluster.credentials.replication.secret.to_string(),
        }),
        external,
    }
}

/// Whether hagen sets anything in `spec.postgresql`. Under `keep: [settings]`, it may not.
pub(super) fn has_server_settings(site: &CnpgSite<'_>) -> bool {
    let spec = &site.cluster.spec;
    let is_synchronous = spec.replication().is_synchronous() && !site.merged.keeps_replication();
    is_synchronous || spec.tls().is_some() || !postgres_parameters(site).is_empty()
}

/// The data source of a Cluster without volumes. The operator ignores it after the first start.
fn bootstrap_spec(site: &CnpgSite<'_>, restores: bool) -> Value {
    let cluster = site.cluster;
    if restores {
        return recovery_bootstrap(
            site,
            cluster
                .spec
                .backup
                .as_ref()
                .and_then(|backup| backup.restore_until.as_deref()),
        );
    }
    let mut start = application_database(site);
    if site.region.is_primary() && site.merged.keeps(KeptGroup::Settings) {
        let (method, _) = site.merged.block.bootstrap();
        return json!({(method): start});
    }
    if site.region.is_primary() {
        if let Some(locale) = initial_locale(site.merged.block.bootstrap().1) {
            start["localeCollate"] = json!(locale);
            start["localeCType"] = json!(locale);
        }
        start["postInitApplicationSQL"] = json!(initial_statements(cluster));
        return json!({"initdb": start});
    }
    start["source"] = json!(cluster.primary_region);
    json!({"pg_basebackup": start})
}

/// The C library's locale for a new database, given the block's `initdb`. The block's own values are merged over it.
///
/// The operator's default is C, in which only ASCII letters have a case. That default even overrides the block's
/// `locale`, so hagen repeats that value.
fn initial_locale(initdb: &Value) -> Option<&str> {
    let uses_libc = initdb["localeProvider"].as_str().is_none_or(|name| name == "libc");
    let written = initdb["locale"].as_str().filter(|_| uses_libc);
    // initdb refuses a UTF-8 locale for another encoding.
    let is_utf8 = initdb["encoding"]
        .as_str()
        .is_none_or(|name| matches!(name.to_ascii_uppercase().as_str(), "UTF8" | "UTF-8" | "UNICODE"));
    written.or(is_utf8.then_some(DEFAULT_LOCALE))
}

/// The SQL that the operator runs in a new, empty database. The user's own statements follow it.
fn initial_statements(cluster: &Postgres) -> Vec<String> {
    // From 1.31 on, only the owner of a database may connect to it (F-CN-129). The fence logs in to `postgres`. Managed
    // roles do not exist yet when this runs, so their grant cannot name them. Neither grant depends on the blueprint,
    // because a fence or a role can be added long after this SQL has run.
    let mut statements = vec![
        format!(r#"GRANT CONNECT ON DATABASE postgres TO "{}""#, cluster.user),
        format!(r#"GRANT CONNECT ON DATABASE "{}" TO PUBLIC"#, cluster.database),
    ];

    // A move compares the schema with that of the cluster that it follows.
    if cluster.spec.backup.is_some() && cluster.spec.follows.is_none() {
        statements.extend(super::guard::guard_statements());
    }
    statements
}

fn application_database(site: &CnpgSite<'_>) -> Value {
    let cluster = site.cluster;
    let mut fields = json!({"database": cluster.database, "owner": cluster.user});
    if !site.merged.has_generated_login() {
        fields["secret"] = json!({"name": cluster.credentials.application.secret.as_str()});
    }
    fields
}

/// Bootstraps from the archive of `restore_source`, up to `until` or to its end.
pub(super) fn recovery_bootstrap(site: &CnpgSite<'_>, until: Option<&str>) -> Value {
    let mut start = application_database(site);
    start["source"] = json!(RESTORE_SOURCE);
    if let Some(time) = until {
        start["recoveryTarget"] = json!({"targetTime": time});
    }
    json!({"recovery": start})
}

/// The entry of `externalClusters` that a restore reads.
pub(super) fn restore_source(site: &CnpgSite<'_>, server: &str) -> Value {
    json!({"name": RESTORE_SOURCE, "plugin": archive::plugin_config(site, server)})
}

/// Every region that holds the cluster, by name, so that a change of roles changes nothing here.
fn external_clusters(site: &CnpgSite<'_>) -> Vec<Value> {
    let cluster = site.cluster;
    let authority = cluster.tls_secret();
    let login = &cluster.credentials.replication;
    let endpoints = cluster.spec.cross_region.iter().flat_map(|cross| &cross.endpoints);
    let holds = |name: &str| {
        site.blueprint
            .region(name)
            .is_some_and(|region| cluster.role(region).is_some())
    };
    let to_entry = |(region, host): (&String, &raw::Host)| {
        let mode = if authority.is_some() { "verify-ca" } else { "require" };
        let mut entry = json!({
            "name": region,
            "connectionParameters": {"host": host.as_str(), "user": REPLICATION, "dbname": "postgres", "sslmode": mode},
            "password": {"name": login.secret.as_str(), "key": login.key},
        });
        if let Some(secret) = &authority {
            entry["sslRootCert"] = json!({"name": secret, "key": "ca.crt"});
        }
        if cluster.spec.backup.is_some() {
            entry["plugin"] = archive::plugin_config(site, &site.merged.server_name(region));
        }
        entry
    };
    endpoints.filter(|(region, _)| holds(region)).map(to_entry).collect()
}
