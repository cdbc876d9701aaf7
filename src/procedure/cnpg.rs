//! The steps that only a cluster under the CloudNativePG operator has.

use super::builder::ProcedureBuilder;
use super::call::Expect;
use super::database::cnpg::CnpgDatabase;
use super::intent::RecoveryStage;
use super::step::RecoveryStep;
use super::step_id::StepKind;
use crate::assess::region as times;

/// Removes the promotion token, which no tree has. The operator demotes no Cluster that still has one.
pub(crate) fn release_role_step(
    builder: &ProcedureBuilder<'_>,
    here: CnpgDatabase<'_>,
    stage: RecoveryStage,
) -> RecoveryStep {
    let database = here.0;
    let epoch = builder.epoch(stage);
    let applied = here.get(r"jsonpath={.metadata.annotations.hagen\.dev/epoch}");
    let token = here.get("go-template={{if .spec.replica.promotionToken}}token{{end}}");
    let description = "the Cluster has no promotion token, and the command prints nothing";
    RecoveryStep::new(
        database.site.step_id(database.step_id(StepKind::PgRelease)),
        format!("Remove the promotion token of {}", database.title()),
    )
    .at_site(database.site)
    .before([applied.into_check(
        Expect::Epoch(epoch, u32::MAX),
        format!("the Cluster has reached epoch {epoch}"),
    )])
    .with_command(here.patch_replica(&serde_json::json!({"promotionToken": null})))
    .after([token
        .into_check(Expect::Prints(String::new()), description)
        .check_once()])
    .non_blocking()
}

/// A replica cluster has another `archive_mode` than a primary, so a promotion ends with a restart of every member
/// (F-CN-132).
pub(crate) fn await_restart_step(here: CnpgDatabase<'_>) -> RecoveryStep {
    let database = here.0;
    let healthy = "Cluster in healthy state";
    let mode = database.sql_command("archive_mode", "SHOW archive_mode");
    let phase = here
        .get("jsonpath={.status.phase}")
        .into_check(Expect::Prints(healthy.into()), format!("the command prints {healthy}"));
    let step = RecoveryStep::new(
        database.step_id(StepKind::PgSettled),
        format!("Wait for the operator to restart {}", database.title()),
    )
    .at_site(database.site)
    .note(
        "The operator restarts every instance after a promotion. The primary comes last, so writes fail once more, for \
         the length of one switchover.",
    )
    .after(
        [
            mode.into_check(
                Expect::PrintsNot("always".into()),
                "`archive_mode` is no longer `always` on any instance",
            ),
            phase,
        ]
        .map(|check| check.check_once().overrulable()),
    )
    .with_estimate(times::pod_start_time(database.member_count() as u64).then(times::promotion_time(database.cluster)))
    .cause_with_command("See what the operator is waiting for.", here.phase_command())
    .non_blocking();
    if !database.merged().has_supervised_updates() {
        return step;
    }

    step.cause(format!(
        "The Cluster has primaryUpdateStrategy: supervised, so the operator does not restart the primary. When its \
         phase is \"Waiting for user action\", switch over with kubectl cnpg promote {} INSTANCE.",
        database.cluster.object()
    ))
}

/// Starts a full backup.
pub(crate) fn start_backup_step(
    builder: &ProcedureBuilder<'_>,
    here: CnpgDatabase<'_>,
    step: StepKind,
    stage: RecoveryStage,
) -> Option<RecoveryStep> {
    let database = here.0;
    let (backup, create) = here.backup_command(builder.epoch(stage))?;
    let exists = database
        .site
        .kubectl(&["get", &backup, "--output=name"])
        .into_check(Expect::Succeeds, "the Backup exists");
    let step = RecoveryStep::new(
        database.step_id(step),
        format!("Start a full backup of {}", database.title()),
    )
    .at_site(database.site);
    Some(
        step.before([database.check_writer()])
            .with_command(create)
            .after([exists])
            .non_blocking(),
    )
}

/// Waits for the backup that the step `started` began.
pub(crate) fn await_backup_step(
    builder: &ProcedureBuilder<'_>,
    here: CnpgDatabase<'_>,
    (started, step): (StepKind, StepKind),
    stage: RecoveryStage,
) -> Option<RecoveryStep> {
    let database = here.0;
    let (backup, _) = here.backup_command(builder.epoch(stage))?;
    let get = |template: &str| {
        database
            .site
            .kubectl(&["get", &backup, &format!("--output={template}")])
    };
    let phase = concat!(
        r#"go-template={{if eq (print .status.phase) "completed"}}Complete"#,
        r#"{{else if eq (print .status.phase) "failed"}}Failed{{end}}"#
    );
    let step = RecoveryStep::new(
        database.step_id(step),
        format!("Wait for the full backup of {}", database.title()),
    )
    .at_site(database.site)
    .after([get(phase)
        .into_check(Expect::Completed, "the command prints Complete")
        .check_once()
        .overrulable()])
    .with_estimate(times::copy_time(database.cluster).then(times::pod_start_time(1)))
    .cause_with_command("Read the reason.", get("jsonpath={.status.phase} {.status.error}"))
    .cause_with_command(
        "To try again, delete the Backup and run again.",
        database.site.kubectl(&["delete", &backup]),
    );
    Some(RecoveryStep {
        needs: vec![database.step_id(started)],
        strict: true,
        ..step.non_blocking()
    })
}
