//! The scripts of a migration: `migrate.sh` runs on the user's computer, and starts `transfer.sh` in the new cluster.
//! In a rollback, `rollback.sh` takes the place of `migrate.sh`.

use std::collections::BTreeMap;

use serde::Serialize;

use super::patroni::drill::Drill;
use super::restore::instance_selector;
use super::{Engine, TemplateError};
use crate::blueprint::raw::migration::MigrationSource;
use crate::blueprint::{Blueprint, Postgres, names};
use crate::procedure::Procedure;
use crate::procedure::apply::FORMER;
use crate::procedure::guided::callers::DatabaseCallers;
use crate::procedure::guided::{MIGRATE_SCRIPT, ROLLBACK_SCRIPT};
use crate::procedure::intent::RecoveryStage;

/// The path in the plan.
const TRANSFER_SCRIPT: &str = "steps/transfer.sh";

#[derive(Serialize)]
struct TransferScript<'a> {
    cluster: &'a str,
    host: &'a str,
    port: u16,
    sslmode: &'static str,
    /// The services' role on the source.
    login: &'a str,
    /// The role that reads the source and makes it read-only.
    admin: &'a str,
    /// The services' role in the new cluster.
    owner: &'a str,
    /// The main database is the first.
    databases: Vec<MigratedDatabase<'a>>,
    skipped_schemas: &'a [String],
    skipped_extensions: &'a [String],
    standby_count: u32,
    storage_bytes: u64,
    #[serde(flatten)]
    drill: Drill,
}

#[derive(Serialize)]
struct MigratedDatabase<'a> {
    source: &'a str,
    target: &'a str,
}

impl<'a> TransferScript<'a> {
    fn new(cluster: &'a Postgres, source: &'a MigrationSource) -> Self {
        let mut databases = vec![MigratedDatabase {
            source: source.database(cluster),
            target: &cluster.database,
        }];
        for name in &source.also {
            databases.push(MigratedDatabase {
                source: name,
                target: name,
            });
        }

        let login = source.user(cluster);
        Self {
            cluster: &cluster.name,
            host: source.host.as_str(),
            port: source.port,
            sslmode: source.sslmode.unwrap_or_default().as_str(),
            login,
            admin: source.admin.as_ref().map_or(login, |admin| admin.user.as_str()),
            owner: &cluster.user,
            databases,
            skipped_schemas: &source.skip.schemas,
            skipped_extensions: &source.skip.extensions,
            standby_count: cluster.spec.member_count().saturating_sub(1),
            storage_bytes: cluster.spec.storage.as_ref().map_or(0, |storage| storage.size.get()),
            drill: Drill::new(cluster),
        }
    }
}

#[derive(Serialize)]
struct MigrationScript<'a> {
    id: &'a str,
    log: &'static str,
    /// The noun for the messages of the fragments that a restore shares.
    operation: &'static str,
    system: &'a str,
    object: String,
    context: &'a str,
    namespace: &'a str,
    /// The key of the Cluster's annotation whose value is `address`.
    annotation: &'static str,
    address: String,
    /// The flag that selects the instances.
    members: String,
    member_count: u32,
    /// The labels by which the NetworkPolicies select the instances.
    instance_labels: BTreeMap<String, String>,
    /// The ServiceAccount of the instances.
    account: String,
    /// The name of the ObjectStore.
    store: String,
    /// The passwords of `login`, `admin` and `owner`, as `SECRET/KEY`.
    password_keys: [String; 3],
    /// The directory in the plan that has the manifests from before the run.
    applied_directory: String,
    /// The file in the plan that has the cluster's objects with `migrateFrom`.
    source_manifest: String,
    /// The epoch after the run.
    final_epoch: u32,
    callers: Vec<String>,
    /// The blueprint's minimum of pods, for each of `callers` that should have pods.
    minimums: BTreeMap<String, u32>,
    /// The CronJobs among `callers` that the blueprint does not suspend.
    running_schedules: Vec<String>,
    job_names: Vec<String>,
    #[serde(flatten)]
    transfer: &'a TransferScript<'a>,
}

/// What differs between the script of a migration and the script of its rollback.
struct DriverKind {
    path: &'static str,
    template: &'static str,
    log: &'static str,
    operation: &'static str,
}

const MIGRATION: DriverKind = DriverKind {
    path: MIGRATE_SCRIPT,
    template: "migrate/migrate.sh.tera",
    log: "migrate.log",
    operation: "migration",
};
const ROLLBACK: DriverKind = DriverKind {
    path: ROLLBACK_SCRIPT,
    template: "migrate/rollback.sh.tera",
    log: "rollback.log",
    operation: "rollback",
};

/// The scripts by their path in the plan, or none unless the procedure is a migration or its rollback.
pub(crate) fn render_scripts(
    engine: &Engine,
    deployed: &Blueprint,
    stages: &BTreeMap<RecoveryStage, Blueprint>,
    procedure: &Procedure,
    id: &str,
) -> Result<Vec<(String, String)>, TemplateError> {
    // The blueprint has `migrateFrom` before a migration, and after a rollback.
    let settled = RecoveryStage::Settled;
    let (kind, name, blueprint, top) = match procedure.intent.rollback.as_ref().zip(stages.get(&settled)) {
        Some((target, stage)) => (ROLLBACK, Some(target.cluster.as_str()), stage, settled.name()),
        None => (
            MIGRATION,
            procedure.intent.migrate.as_deref(),
            deployed,
            FORMER.to_owned(),
        ),
    };
    let migration = name.and_then(|name| blueprint.postgres(name).zip(blueprint.migration_source(name)));
    let Some(((cluster, source), site)) = migration.zip(procedure.sites.first()) else {
        return Ok(Vec::new());
    };

    let transfer = TransferScript::new(cluster, source);
    let callers = stoppable_callers(blueprint, cluster, source);
    let admin_password = source.admin.as_ref().map_or(&source.password, |admin| &admin.password);
    let passwords = [&source.password, admin_password, &cluster.credentials.application];
    let driver = MigrationScript {
        id,
        log: kind.log,
        operation: kind.operation,
        system: &blueprint.name,
        object: cluster.object(),
        context: &site.context,
        namespace: &blueprint.namespace,
        annotation: names::MIGRATE_FROM,
        address: source.address(cluster),
        members: instance_selector(cluster),
        member_count: cluster.spec.member_count(),
        instance_labels: cluster.operator_selector(false),
        account: blueprint.merged_cluster(cluster).service_account(),
        store: blueprint.merged_cluster(cluster).object_store(),
        password_keys: passwords.map(|password| format!("{}/{}", password.secret, password.key)),
        applied_directory: format!("{FORMER}/{}/kubernetes", site.region),
        source_manifest: format!("{top}/{}/kubernetes/{}.yaml", site.region, cluster.file_stem()),
        final_epoch: settled.epoch(procedure.epoch),
        callers: [callers.schedules, callers.servers].concat(),
        minimums: callers.minimums,
        running_schedules: callers.running_schedules,
        job_names: callers.jobs,
        transfer: &transfer,
    };

    Ok(vec![
        (kind.path.to_owned(), engine.render(kind.template, &driver)?),
        (
            TRANSFER_SCRIPT.to_owned(),
            engine.render("migrate/transfer.sh.tera", &transfer)?,
        ),
    ])
}

/// The source must keep running, even if the blueprint lists it as a client of the new cluster.
fn stoppable_callers(blueprint: &Blueprint, cluster: &Postgres, source: &MigrationSource) -> DatabaseCallers {
    let mut callers = DatabaseCallers::find(blueprint, cluster);
    if let Some(service) = blueprint.locate_source(source).service {
        let suffix = format!("/{}", service.name);
        callers.servers.retain(|server| !server.ends_with(&suffix));
    }
    callers
}
