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
use crate::blueprint::{Blueprint, Postgres, PostgresRuntime};
use crate::plan::Maker;

/// Whether a cluster can start from its backups without people.
pub(crate) fn restores_itself(cluster: &Postgres) -> bool {
    cluster.is_self_hosted() && cluster.on_kubernetes() && cluster.spec.backup.is_some()
}

/// The clusters that do so at a site.
pub(super) fn clusters_to_restore<'a>(builder: &ProcedureBuilder<'a>, site: &RecoverySite) -> Vec<&'a Postgres> {
    let has_no_copy = |cluster: &Postgres| match site.part {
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

/// Builds the stores that the surviving region lacks. The lost region is the model for what they need.
pub(super) fn in_survivor(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite, site: &RecoverySite) {
    let blueprint = builder.blueprint;
    let clusters = clusters_to_restore(builder, site);
    let Some(model) = builder
        .plan
        .regions
        .first()
        .filter(|home| home.region.name == lost.region)
    else {
        return;
    };
    let is_absent = |store| {
        blueprint
            .region(&site.region)
            .is_some_and(|here| restore::is_recreated(blueprint, store, here))
    };
    let stores: Vec<_> = blueprint.redis.iter().filter(|store| is_absent(store)).collect();
    if clusters.is_empty() && stores.is_empty() {
        return;
    }
    let empty = clusters
        .iter()
        .map(|cluster| waves::has_no_volumes(site, &builder.database(cluster, site).volume_selector()));
    let ready = RecoveryStep::new(
        StepKind::RestoreReady,
        format!("Check that {} can take the restored data", site.region),
    )
    .at_site(site)
    .after(
        empty
            .chain(waves::check_secrets(site, model, Maker::People))
            .map(|check| check.required_in_dry_run()),
    )
    .after(waves::storage_classes(builder, site))
    .superseded_by([StepKind::RestoreBase])
    .cause("Create the Secrets that alone/README.md lists, with the passwords of the lost region.")
    .cause(
        "Old volumes would start with old data. Follow \"Start over, with the old volumes kept\" on the cluster's \
         page in alone/.",
    );
    builder.add_step(RecoveryStep { strict: true, ..ready });
    builder.add_step(
        waves::base_wave(builder, StepKind::RestoreBase, site, model, RecoveryStage::Alone)
            .superseded_by([StepKind::PgClients]),
    );
    for cluster in clusters {
        let here = builder.database(cluster, site);
        add_source_step(builder, here);
        builder.add_step(restore_step(builder, here).superseded_by([StepKind::PgClients]));
    }
    for store in stores {
        waves::add_redis_steps(builder, site, store, RecoveryStage::Alone);
    }
}

/// The stage whose files restore a cluster at a site.
pub(crate) fn restoring_stage(site: &RecoverySite) -> RecoveryStage {
    if site.part == SiteRole::New {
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
    let archive = cluster.server_name(&cluster.primary_region);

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
        "Writes that the archive lacks are lost. Without a readable backup the cluster does not start; it \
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
        "The members must reach the backups, with their keys and passphrase.",
        here.logs_command(),
    );
    let step = builder
        .with_apply(step, here.site, stage, Some(&waves::database_selector(here.cluster)))
        .after([here.check_writer()]);
    RecoveryStep {
        again: RepeatPolicy::Once,
        irreversible: true,
        ..step
    }
}

/// The clusters that a recovery from the loss of a region starts from their backups.
fn restored_clusters<'a>(blueprint: &'a Blueprint, intent: &Intent) -> impl Iterator<Item = &'a Postgres> {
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
            .note("With restoreGeneration, a cluster that loses its volumes would go back to that archive.")
            .with_command(change)
            .after([applied.check_once().overrulable()]);
        let saved = here.step_id(StepKind::PgSaved);
        step.needs
            .extend(builder.steps.iter().any(|earlier| earlier.id == saved).then_some(saved));
        builder.add_step(step);
    }
}
