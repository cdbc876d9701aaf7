//! What people must know at the start of a recovery.

use super::builder::ProcedureBuilder;
use super::step_id::StepKind;

/// The outage has begun long before the decision, so this is the first step. No other step waits for it.
pub(super) fn add_tell_step(builder: &mut ProcedureBuilder<'_>) {
    let blueprint = builder.blueprint;
    let intent = builder.intent;
    let Some(lost) = &intent.lost else { return };
    let mut step = builder.manual_step(StepKind::Tell, "Announce the incident").note(
        "Send the first announcements now; their texts are in runbooks/incident.md of the rendered output. The \
         recovery continues in the meantime.",
    );
    step.notes.extend(
        blueprint
            .spec
            .operations
            .channels
            .status
            .iter()
            .map(|status| format!("Update {status}.")),
    );
    if intent.to.is_some() && !blueprint.is_run_by_providers() {
        step = step.note(
            "Announce a deployment freeze until the step git.merge. After the failover, use the runbooks in \
             alone/runbooks.",
        );
        if blueprint.spec.prometheus().is_some() {
            step = step.note(format!(
                "Also deploy alone/global/alerts after the failover, so that {lost} pages you only if it accepts \
                 writes."
            ));
        }
    }
    let (copied, alone): (Vec<_>, Vec<_>) = blueprint.redis.iter().partition(|store| store.spec.is_replicated());
    if !alone.is_empty() {
        let which = if copied.is_empty() {
            "Redis"
        } else {
            "Redis without `crossRegion.to`"
        };
        step = step.note(format!(
            "{which} is not replicated between regions. A failover loses its data in {lost}."
        ));
    }
    let jobs: Vec<&str> = blueprint.jobs.iter().map(|job| job.name.as_str()).collect();
    if !jobs.is_empty() && builder.moves_primary() {
        step = step.note(format!(
            "Tell the owners of these jobs that the jobs move to the new primary region: {}. A job that belongs to a \
             release runs again.",
            jobs.join(", ")
        ));
    }
    builder.add_step(step.non_blocking());
}

/// A new project breaks clients that the blueprint does not list, so no figure shows it.
pub(super) fn project_warning(builder: &ProcedureBuilder<'_>) -> Option<String> {
    let lost = builder.blueprint.region(builder.intent.lost.as_deref()?)?;
    lost.is_called(&builder.blueprint.spec.platform.supabase.as_ref()?.region)
        .then(|| {
            format!(
                "The Supabase project is in {}. A new project has a different URL and different keys.",
                lost.name
            )
        })
}
