//! The steps that let a failover go on without an archive that was lost with the region.

use super::builder::ProcedureBuilder;
use super::database::SiteDatabase;
use super::database::archive::SiteArchives;
use super::site::SiteRole;
use super::step::{RecoveryStep, StepAction};
use super::step_id::StepKind;
use crate::assess::region as times;

/// How many of a standby's archives the blueprint places in the lost region.
fn count_lost_archives(here: SiteDatabase<'_>, lost: &str) -> usize {
    let blueprint = here.blueprint;
    let Some(region) = blueprint.region(&here.site.region) else {
        return 0;
    };
    let Some(lost) = blueprint.region(lost) else { return 0 };
    let references = here.cluster.spec.backup.iter().flat_map(|backup| &backup.to);
    let destinations = references.filter_map(|to| blueprint.spec.backup.get(to.parts().1));
    destinations
        .filter(|to| region.near(to).region.is_some_and(|name| lost.is_called(name)))
        .count()
}

/// Adds the step after which a standby waits for no archive. Every standby with backups has it, because a bucket
/// elsewhere may still depend on the lost region, for its credentials or its network.
pub(super) fn add_replay_step(builder: &mut ProcedureBuilder<'_>, here: SiteDatabase<'_>) {
    let Some(archives) = SiteArchives::new(here) else {
        return;
    };
    let Some(lost) = &builder.intent.lost else { return };
    let id = here.site.step_id(here.step_id(StepKind::PgReplay));
    let mut step = RecoveryStep::new(
        id,
        format!("Configure {} to skip unreachable WAL archives", here.title()),
    )
    .at_site(here.site)
    .note(
        "PostgreSQL would wait about 20 min for an archive that is gone. If all archives answer, these \
         commands change nothing and print nothing.",
    )
    .with_action(StepAction::Warn(archives.choose_command()))
    .with_action(StepAction::Warn(archives.release_command()));
    if let count @ 1.. = count_lost_archives(here, lost) {
        step = step.with_estimate(times::lost_archive_time(here.cluster, count as u64));
    }
    let step = if here.site.role == SiteRole::Primary {
        step.superseded_by([here.step_id(StepKind::PgPromote)])
    } else {
        step.non_blocking()
    };
    builder.add_step(RecoveryStep {
        undo: Some(archives.undo_command()),
        ..step
    });
}

/// Adds the steps that take those changes back, as far as the archives answer again.
pub(super) fn add_resume_steps(builder: &mut ProcedureBuilder<'_>) {
    if builder.intent.lost.is_none() {
        return;
    }
    for site in builder.sites_with_roles(&[SiteRole::Primary, SiteRole::Secondary]) {
        for cluster in builder.standby_clusters(&site) {
            let here = builder.database(cluster, &site);
            let replay = site.step_id(here.step_id(StepKind::PgReplay));
            let has_left = builder.steps.iter().any(|step| step.id == replay);
            let Some(archives) = SiteArchives::new(here).filter(|_| has_left) else {
                continue;
            };
            let title = format!("Re-enable the reachable WAL archives of {}", here.title());
            let step = RecoveryStep::new(site.step_id(here.step_id(StepKind::PgFetch)), title).at_site(&site);
            builder.add_step(
                step.with_action(StepAction::Warn(archives.resume_command()))
                    .non_blocking(),
            );
        }
    }
}
