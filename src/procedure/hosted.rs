//! The recovery of a system that has only Supabase and Vercel. People do most of it, because it needs their dashboards
//! and new secrets. The steps are the sections of `runbooks/supabase-lost.md`, which prints the same commands.

use std::ops::Range;

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect};
use super::site::SiteRole;
use super::step::{Mark, Mode, RecoveryStep};
use super::step_id::StepKind;
use super::{declared, drill, own, traffic};
use crate::assess::constants::{BUCKET_RESTORE, INTERVENTION, NEW_DATABASE, REPOINT};
use crate::assess::{Estimate, dump};
use crate::blueprint::raw::{Name, OwnPhase, Switch};
use crate::blueprint::storage::backup_locations;
use crate::blueprint::{Blueprint, ItemRef};
use crate::path;
use crate::plan::exports::{self, ExportSubject, ScheduledExport};

/// Whether the recovery replaces the Supabase project. A drill of that works on a copy and stops nothing.
pub(crate) fn replaces_project(blueprint: &Blueprint) -> bool {
    let project = blueprint
        .spec
        .platform
        .supabase
        .as_ref()
        .filter(|_| blueprint.is_all_hosted());
    project.is_some_and(|project| blueprint.primary().is_called(&project.region))
}

pub(crate) fn creation_line(blueprint: &Blueprint, region: &str) -> String {
    format!(
        "supabase projects create {} --org-id ORGANIZATION --region {region}",
        blueprint.name
    )
}

/// The shell lines that load an export into the new project.
pub(crate) fn restore_lines(export: &ScheduledExport<'_>, region: &str) -> Vec<String> {
    let script = export.script_path();
    match export.subject {
        ExportSubject::Database(..) => vec![format!("{script} list"), format!("{script} restore")],
        ExportSubject::Objects(..) => vec![format!(
            "SUPABASE_PROJECT=NEW SUPABASE_REGION={region} {script} restore"
        )],
        ExportSubject::Secrets => Vec::new(),
    }
}

/// A URL that the site on Vercel answers.
pub(crate) fn health_url(blueprint: &Blueprint) -> Option<String> {
    let (_, service) = blueprint.on_vercel()?;
    let path = service
        .spec
        .probes
        .readiness
        .as_ref()
        .and_then(|probe| probe.http.as_ref());
    Some(format!(
        "https://{}{}",
        service.host.as_ref()?,
        path.map_or("/", |path| path.as_str())
    ))
}

/// The reference of the project's database, or nothing.
fn database_item(blueprint: &Blueprint) -> String {
    blueprint
        .supabase_database()
        .map(|cluster| ItemRef::Postgres(&cluster.name).to_string())
        .unwrap_or_default()
}

/// The switches that are on while the database is replaced.
fn maintenance_switches(blueprint: &Blueprint) -> Vec<(&Name, &Switch)> {
    let item = database_item(blueprint);
    let applies = replaces_project(blueprint);
    blueprint
        .spec
        .switches
        .iter()
        .filter(|(_, it)| applies && it.during.iter().any(|to| to.as_str() == item))
        .collect()
}

/// There is no stage that would give the services the replica of a lost bucket.
fn switch_buckets(builder: &mut ProcedureBuilder<'_>) {
    let blueprint = builder.blueprint;
    let lost = builder.blueprint.primary();
    for (name, bucket) in blueprint
        .spec
        .storage
        .iter()
        .filter(|(_, it)| lost.is_called(it.home_region(blueprint)))
    {
        let Some(replica) = &bucket.replica_bucket else {
            continue;
        };
        let step = builder
            .manual_step(
                StepKind::Bucket.qualified(name),
                format!("Switch the services to the bucket {replica}"),
            )
            .note(format!(
                "Change their variables before you deploy. See runbooks/bucket-{name}.md."
            ));
        builder.add_step(step.non_blocking());
    }
}

fn section_note(number: u8) -> String {
    format!("Section {number} of runbooks/supabase-lost.md has the details.")
}

/// Adds all steps of the recovery: decide to fail over, stop the writers, restore the data, point the services at it,
/// test them and admit the clients.
///
/// The Supabase project is replaced only if it was in the lost region. In that case a drill restores a copy of the
/// project and deletes it again, and skips the steps that would change production.
pub(super) fn add_steps(builder: &mut ProcedureBuilder<'_>) {
    let blueprint = builder.blueprint;
    let Some(lost) = builder.find_site(SiteRole::Lost) else {
        return;
    };
    let Some(new) = builder.find_site(SiteRole::New) else {
        return;
    };

    builder.add_step(builder.loss_decision(&lost.region).note(
        "hagen cannot check whether the region is down: read the providers' status pages. If the region will be back \
         in time, waiting loses no data.",
    ));
    turn_switches_on(builder);
    own::add_steps(builder, OwnPhase::Fence);
    declared::add_stop(builder);

    let first_copy_step = builder.steps.len();
    if replaces_project(blueprint) {
        // Without a reserve region or `--as`, the commands have a placeholder, and the on-call engineer chooses.
        let region = if builder.intent.rebuilds_in_place() {
            "REGION"
        } else {
            &new.region
        };
        copy_project(builder, region);
    }
    let copy_steps = first_copy_step..builder.steps.len();
    own::add_steps(builder, OwnPhase::Rebuild);
    declared::add_takeovers(builder);
    own::add_promotions(builder);

    switch_buckets(builder);
    builder.add_step(repoint_step(builder));
    own::add_steps(builder, OwnPhase::Dns);
    for test in traffic::smoke_tests(builder, &new) {
        builder.add_step(test);
    }
    admit_clients(builder);

    declared::add_protection(builder);
    own::add_steps(builder, OwnPhase::Finish);
    if replaces_project(blueprint) {
        add_project_protection(builder);
        // This affects only the steps added so far, so it must follow the last step that changes production.
        limit_drill_to(&mut builder.steps, copy_steps);
        drill::add_result(builder);
        add_drill_cleanup(builder);
    } else {
        drill::add_result(builder);
    }
}

/// Adds the manual step that gives the new project backups and monitoring.
fn add_project_protection(builder: &mut ProcedureBuilder<'_>) {
    let protect = builder
        .manual_step(
            StepKind::ProjectProtect,
            "Set up backups and monitoring for the new project",
        )
        .note(
            "Give the new project's secrets to your backup jobs and your monitoring. If the old project returns, keep \
             clients away.",
        );
    builder.add_step(protect.note(section_note(5)).with_mark(Mark::Redundant));
}

/// Makes a drill skip the steps outside `copy_steps`, because they concern production. Steps that run only in a drill
/// are kept.
fn limit_drill_to(steps: &mut [RecoveryStep], copy_steps: Range<usize>) {
    for (index, step) in steps.iter_mut().enumerate() {
        if !copy_steps.contains(&index) && step.mode == Mode::Always {
            step.mode = Mode::Incident;
        }
    }
}

/// Adds the manual step that deletes the restored copy of the project after a drill.
fn add_drill_cleanup(builder: &mut ProcedureBuilder<'_>) {
    let delete = builder
        .manual_step(StepKind::ProjectDelete, "Delete the project that this drill created")
        .note("Do not write to the project in the meantime, because its webhooks call the real receivers.");
    builder.add_step(RecoveryStep {
        mode: Mode::Drill,
        ..delete
    });
}

fn turn_switches_on(builder: &mut ProcedureBuilder<'_>) {
    let bash = |line: &str| CommandCall::of_user(&["bash", "-c", line]).with_timeout(60);
    for (name, switch) in maintenance_switches(builder.blueprint) {
        let is_on = bash(&switch.check).into_check(Expect::Passes, "the check of the switch ends with status 0");
        let mut step = RecoveryStep::new(
            StepKind::SwitchOn.qualified(name),
            format!("Turn on the maintenance switch {name}"),
        )
        .with_command(bash(&switch.on))
        .after([is_on.check_once().overrulable()])
        .superseded_by([StepKind::ProjectRepoint])
        .cause(format!("See runbooks/switch-{name}.md."));
        if switch.takes.is_some() {
            step = step.with_estimate(Estimate::from_field(switch.takes, &path!["switches", name, "takes"]));
        }
        builder.add_step(RecoveryStep {
            undo: Some(bash(&switch.off)),
            ..step.non_blocking()
        });
    }
}

fn copy_project(builder: &mut ProcedureBuilder<'_>, region: &str) {
    let blueprint = builder.blueprint;
    let mut all = exports::all_exports(builder.blueprint);
    all.retain(|export| {
        backup_locations(&blueprint.spec, export.to)
            .iter()
            .any(|it| !it.is_in(blueprint.primary()))
    });
    let create = builder
        .manual_step(StepKind::ProjectCreate, "Create an empty Supabase project")
        .note(
            "Choose the same compute, disk and extensions as in the old project. In later steps, replace NEW with \
             the new project's reference.",
        )
        .note(section_note(1))
        .by_hand(vec![creation_line(blueprint, region)]);
    builder.add_step(create.with_estimate(NEW_DATABASE.to_term(blueprint, &database_item(blueprint)).into()));
    if let Some(cluster) = blueprint.supabase_database() {
        let step = builder.manual_step(
            StepKind::ProjectLoad,
            format!("Load the data of PostgreSQL {}", cluster.name),
        );
        let step = match all
            .iter()
            .find(|export| matches!(export.subject, ExportSubject::Database(..)))
        {
            Some(export) => step
                .note("Export the URL of the new project's session pooler as TARGET_URL.")
                .note(
                    "Expect \"restored\". Give the time in that line as the reason for your approval: later writes \
                     are lost.",
                )
                .note(section_note(2))
                .by_hand(restore_lines(export, region))
                .with_estimate(dump::load_time(blueprint, cluster).into()),
            None => step.note("None of your own dumps survives the loss. Read the start of runbooks/supabase-lost.md."),
        };
        // A drill ends here, so this is its result.
        builder.add_step(step.with_mark(Mark::Serves));
    }
    for export in all
        .iter()
        .filter(|export| matches!(export.subject, ExportSubject::Objects(..)))
    {
        let name = &export.item;
        let step = builder
            .manual_step(StepKind::Bucket.qualified(name), format!("Load {}", export.title()))
            .note("Export S3 keys of the new project as SUPABASE_S3_ACCESS_KEY and SUPABASE_S3_SECRET_KEY.")
            .by_hand(restore_lines(export, region))
            .with_estimate(BUCKET_RESTORE.to_term(blueprint, &format!("storage.{name}")).into());
        builder.add_step(step.non_blocking());
    }
}

fn repoint_step(builder: &ProcedureBuilder<'_>) -> RecoveryStep {
    let blueprint = builder.blueprint;
    let step = if replaces_project(blueprint) {
        let step = builder
            .manual_step(
                StepKind::ProjectRepoint,
                "Recreate the settings that dumps do not include, and point everything at the new project",
            )
            .note("Follow sections 3 and 4 of runbooks/supabase-lost.md. Users must sign in again.")
            .note("That changes the blueprint, so from here on run this plan with --keep-plan.");
        RecoveryStep {
            irreversible: true,
            ..step.with_mark(Mark::Writes)
        }
    } else {
        let how = match blueprint.on_vercel() {
            Some(_) => "Follow \"Vercel is down\" in runbooks/vercel.md.",
            None => "The Supabase project is in another region. If it fails too, follow runbooks/supabase.md.",
        };
        let step = builder.manual_step(StepKind::FunctionsMove, "Move the functions out of the lost region");
        step.note(how).with_mark(Mark::Serves)
    };
    step.with_estimate(REPOINT.to_term(blueprint, &database_item(blueprint)).into())
}

fn admit_clients(builder: &mut ProcedureBuilder<'_>) {
    let lines: Vec<String> = maintenance_switches(builder.blueprint)
        .iter()
        .map(|(_, it)| it.off.clone())
        .collect();
    if !lines.is_empty() {
        // The check of a switch also fails when it cannot ask, so it does not show that the switch is off.
        let step = builder
            .manual_step(StepKind::SwitchOff, "Turn off the maintenance switches")
            .by_hand(lines);
        builder.add_step(
            step.with_estimate(builder.constant_time(INTERVENTION))
                .with_mark(Mark::Serves),
        );
    }
    if let Some(url) = health_url(builder.blueprint) {
        let request = CommandCall::curl(10, &["--output", "/dev/null", &url]);
        let step = RecoveryStep::new(StepKind::EdgeAnswers, "Check that the site answers")
            .after([request
                .into_check(Expect::Succeeds, format!("{url} answers"))
                .check_once()
                .overrulable()])
            .cause("A deployment keeps its old variables and its region until you redeploy: runbooks/vercel.md.");
        builder.add_step(step.with_mark(Mark::Serves));
    }
}
