//! The steps that bring data stores into a region from their backups alone.

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect, StepCheck};
use super::database::SiteDatabase;
use super::intent::{Intent, RecoveryStage};
use super::site::{RecoverySite, SiteRole};
use super::step::{RecoveryStep, RepeatPolicy};
use super::step_id::StepKind;
use super::waves;
use crate::assess::{Estimate, region as times, restore};
use crate::blueprint::{Blueprint, Postgres, PostgresRuntime, Redis};
use crate::plan::{Maker, RegionPlan};

/// Whether a cluster can start from its backups without people.
pub(crate) fn restores_itself(cluster: &Postgres) -> bool {
    cluster.is_self_hosted() && cluster.on_kubernetes() && cluster.spec.backup.is_some()
}

/// The clusters that do so at a site.
pub(super) fn clusters_to_restore<'a>(builder: &ProcedureBuilder<'a>, site: &RecoverySite) -> Vec<&'a Postgres> {
    let has_no_copy = |cluster: &Postgres| match site.role {
        SiteRole::New => builder.intent.to.is_none(),
        _ => builder.initial_role(cluster, site).is_none(),
    };
    builder
        .blueprint
        .postgres
        .iter()
        .filter(|cluster| restores_itself(cluster) && has_no_copy(cluster))
        .collect()
}

/// Builds the datastores that the surviving region lacks, after the loss of the primary region.
///
/// A first step checks that the region can take the data. The first wave then creates the policies and Secrets that the
/// pods need. After that, the PostgreSQL clusters are restored and the Redis datastores are started.
pub(super) fn in_survivor(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite, site: &RecoverySite) {
    // The primary region is the first in the plan. It ran these datastores, so it is the model for what they need.
    let Some(model) = builder.plan.regions.first() else {
        return;
    };
    let is_primary_lost = model.region.name == lost.region;
    if !is_primary_lost {
        return;
    }

    let clusters = clusters_to_restore(builder, site);
    let redis_stores = redis_to_recreate(builder.blueprint, site);
    if clusters.is_empty() && redis_stores.is_empty() {
        return;
    }

    builder.add_step(readiness_step(builder, site, model, &clusters));
    builder.add_step(
        waves::base_wave(builder, StepKind::RestoreBase, site, model, RecoveryStage::Alone)
            .superseded_by([StepKind::PgClients]),
    );

    for cluster in clusters {
        let database = builder.database(cluster, site);
        add_source_step(builder, database);
        builder.add_step(restore_step(builder, database).superseded_by([StepKind::PgClients]));
    }
    for store in redis_stores {
        waves::add_redis_steps(builder, site, store, RecoveryStage::Alone);
    }
}

/// The Redis datastores that a failover must create at a site, because their strategy keeps no standby there.
fn redis_to_recreate<'a>(blueprint: &'a Blueprint, site: &RecoverySite) -> Vec<&'a Redis> {
    let Some(region) = blueprint.region(&site.region) else {
        return Vec::new();
    };
    blueprint
        .redis
        .iter()
        .filter(|store| restore::is_recreated(blueprint, store, region))
        .collect()
}

/// Fails at once if the surviving region lacks a Secret or a storage class, or has old PVCs of `clusters`. A cluster
/// would start with the data on such a PVC instead of the backup.
fn readiness_step(
    builder: &ProcedureBuilder<'_>,
    site: &RecoverySite,
    model: &RegionPlan<'_>,
    clusters: &[&Postgres],
) -> RecoveryStep {
    let no_old_pvcs = clusters
        .iter()
        .map(|cluster| waves::has_no_volumes(site, &builder.database(cluster, site).volume_selector()));
    let secrets_exist = waves::check_secrets(site, model, Maker::People);

    let title = format!("Check that {} is ready for the restore", site.region);
    let step = RecoveryStep::new(StepKind::RestoreReady, title)
        .at_site(site)
        // The region exists before the incident, so a dry run can find these faults in advance.
        .after(no_old_pvcs.chain(secrets_exist).map(StepCheck::required_in_dry_run))
        .after(waves::storage_classes(builder, site))
        // A resumed run must not mistake the PVCs that the restore has created for old data.
        .superseded_by([StepKind::RestoreBase])
        .cause("Create the Secrets that alone/README.md lists, with the passwords of the lost region.")
        .cause(
            "On existing volumes, the database would start with stale data. Follow \"Start over, with the old \
             volumes kept\" in the database's README in alone/.",
        );
    RecoveryStep { strict: true, ..step }
}

/// The stage whose files restore a cluster at a site.
pub(crate) fn restoring_stage(site: &RecoverySite) -> RecoveryStage {
    if site.role == SiteRole::New {
        RecoveryStage::Joining
    } else {
        RecoveryStage::Alone
    }
}

/// The path in the plan of the script that lists the later archives of a cluster.
pub(crate) fn successor_script(cluster: &Postgres) -> String {
    format!("steps/later-archives-{}.sh", cluster.name)
}

/// Adds the step that refuses an archive which a later one has replaced.
///
/// The epoch cannot show that: a new region has none, and a surviving region may not have got the last overlay. Under
/// Patroni no step is needed, because all regions share one path for each generation, and a member refuses to restore
/// into a path that has data.
pub(super) fn add_source_step(builder: &mut ProcedureBuilder<'_>, here: SiteDatabase<'_>) {
    let cluster = here.cluster;
    if !cluster.uses_cnpg() {
        return;
    }
    let stage = restoring_stage(here.site);
    let archive = here.merged().server_name(&cluster.primary_region);

    // The script reads the ObjectStore. The Cluster must not exist yet, or the operator would begin the restore.
    let labels = waves::database_selector(cluster);
    let objects = builder.stage_objects(here.site, stage, Some(&labels));
    let create_store = objects
        .creation_command(&stage.name())
        .with_args(&[waves::WITHOUT_PODS]);

    let description = format!("no later archive has replaced {archive}, and the command prints nothing");
    let list = CommandCall::new(&["bash", &successor_script(cluster)]).with_timeout(660);
    let is_newest = list
        .into_check(Expect::Prints(String::new()), description)
        .check_once()
        .overrulable();

    let title = format!(
        "Check that {archive} is the newest archive of PostgreSQL {}",
        cluster.name
    );
    let step = RecoveryStep::new(here.step_id(StepKind::RestoreSource), title)
        .at_site(here.site)
        .with_command(create_store)
        // The script starts a Job, which a dry run must not do.
        .after([StepCheck {
            writes: true,
            ..is_newest
        }])
        .with_estimate(times::pod_start_time(1))
        .superseded_by([here.step_id(StepKind::PgRestore)])
        .cause(format!(
            "If the command prints an archive, a restore or a recovery has moved the database there, and {archive} \
             lacks every write since then. Plan again into a new directory, with the overlay of that recovery. \
             Overrule this check only if the printed archive is left from a rehearsal."
        ));
    builder.add_step(RecoveryStep { strict: true, ..step });
}

/// Starts the members of a cluster, which restore the newest backup and replay the whole archive.
pub(super) fn restore_step(builder: &ProcedureBuilder<'_>, here: SiteDatabase<'_>) -> RecoveryStep {
    let stage = restoring_stage(here.site);
    let lost = builder
        .find_site(SiteRole::Lost)
        .filter(|_| !builder.intent.rebuilds_in_place() || stage == RecoveryStage::Alone);
    let data = restore::data_restore_time(builder.blueprint, here.cluster, false).unwrap_or_default();
    let step = RecoveryStep::new(
        here.step_id(StepKind::PgRestore),
        format!("Restore {} from its backups", here.title()),
    )
    .note(
        "Writes that were not archived are lost. Without a readable backup the cluster does not start; it \
         never starts empty.",
    )
    .before(lost.iter().map(|lost| builder.database(here.cluster, lost).is_fenced()))
    .with_estimate(
        times::pod_start_time(2)
            .then(Estimate::from(data))
            .then(match here.cluster.runtime() {
                PostgresRuntime::Cnpg => times::promotion_time(here.cluster),
                PostgresRuntime::Patroni | PostgresRuntime::External => times::restart_time(here.cluster),
            }),
    )
    .cause_with_command(
        "The instances need access to the backups, including the keys and the passphrase.",
        here.logs_command(),
    );
    let step = builder
        .with_apply(step, here.site, stage, Some(&waves::database_selector(here.cluster)))
        .after([here.check_writer()]);
    RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        irreversible: true,
        ..step
    }
}

/// The clusters that a recovery from the loss of a region starts from their backups.
pub(super) fn restored_clusters<'a>(blueprint: &'a Blueprint, intent: &Intent) -> impl Iterator<Item = &'a Postgres> {
    let survivor = intent.to.as_ref().and_then(|name| blueprint.region(name));
    let has_no_copy = move |cluster: &Postgres| survivor.and_then(|region| cluster.role(region)).is_none();
    blueprint
        .postgres
        .iter()
        .filter(move |cluster| restores_itself(cluster) && has_no_copy(cluster))
}

/// The stage that people commit. It never starts a database from a former archive.
pub(crate) fn last_stage(blueprint: &Blueprint, intent: &Intent) -> RecoveryStage {
    match (&intent.lost, &intent.new) {
        (None, _) => RecoveryStage::Moved,
        (Some(_), Some(_)) => RecoveryStage::Serving,
        (Some(_), None) if restored_clusters(blueprint, intent).next().is_some() => RecoveryStage::Settled,
        (Some(_), None) => RecoveryStage::Alone,
    }
}

/// Takes the former archive out of each restored cluster, once it has a backup of its own.
pub(super) fn forget_archives(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite, last: RecoveryStage) {
    let before = if last == RecoveryStage::Serving {
        RecoveryStage::Joining
    } else {
        RecoveryStage::Alone
    };
    for cluster in restored_clusters(builder.blueprint, builder.intent) {
        let here = builder.database(cluster, site);
        let labels = waves::database_selector(cluster);
        let change = builder.stage_objects(site, last, Some(&labels)).change_since(before);
        let applied = change
            .clone()
            .with_args(&["--check"])
            .into_check(Expect::Applied, "the command prints nothing");
        let title = format!("Remove the former archive from the settings of {}", here.title());
        let mut step = RecoveryStep::new(here.step_id(StepKind::PgForget), title)
            .at_site(site)
            .note("With restoreGeneration, a cluster that loses its volumes would be restored from the former archive.")
            .with_command(change)
            .after([applied.check_once().overrulable()]);
        let saved = here.step_id(StepKind::PgSaved);
        step.needs
            .extend(builder.steps.iter().any(|earlier| earlier.id == saved).then_some(saved));
        builder.add_step(step);
    }
}
