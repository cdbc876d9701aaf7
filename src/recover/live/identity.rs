//! Makes sure that a context leads to the cluster that the plan means, and that the plan is not older than the cluster.

use std::collections::BTreeSet;

use super::executor::CheckResult;
use super::journal_store::JournalStore;
use crate::procedure::Procedure;
use crate::procedure::call::{Expect, Members};
use crate::procedure::guided::GuidedScript;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::site::RecoverySite;
use crate::procedure::step::StepAction;
use crate::procedure::step_id::{StepId, StepKind};
use crate::recover::journal::{JournalEvent, RecoveryJournal, SWITCHING};

/// The name under which the journal keeps the UID of a cluster.
pub(crate) fn journal_key(site: &RecoverySite) -> String {
    format!("cluster of {}", site.key())
}

/// The UID that the blueprint or the journal has for a cluster.
pub(crate) fn known_uid<'a>(site: &'a RecoverySite, journal: &'a RecoveryJournal) -> Option<&'a String> {
    site.cluster_id
        .as_ref()
        .or_else(|| journal.0.iter().find_map(|entry| entry.values.get(&journal_key(site))))
}

/// The UID of a site's cluster, if it is the right one.
pub(crate) fn identify_cluster(store: &JournalStore<'_>, site: &RecoverySite) -> Result<String, CheckResult> {
    let query = |call| {
        store
            .executor
            .output(&call)
            .map_err(|why| CheckResult::Unknown(format!("context {}: {why}", site.context)))
    };
    let wrong = |why: String| {
        let fix = format!("correct your kubeconfig, or regions.{}.kubeContext", site.region);
        Err(CheckResult::No(format!(
            "the context {} leads to the wrong cluster: {why}; {fix}",
            site.context
        )))
    };
    let uid = query(
        site.kubectl(&["get", "namespace", "kube-system", "--output=jsonpath={.metadata.uid}"])
            .with_timeout(10),
    )?;
    let journal = store.read_journal();
    let mut others = store
        .saved
        .procedure
        .sites
        .iter()
        .filter(|other| other.region != site.region);
    if let Some(other) = others.find(|other| known_uid(other, &journal) == Some(&uid)) {
        return wrong(format!("that is the cluster of {}", other.key()));
    }
    match known_uid(site, &journal) {
        Some(known) if *known == uid => return Ok(uid),
        Some(known) => return wrong(format!("its clusterId is {uid}, not {known}")),
        None => {}
    }
    let nodes = query(site.list_nodes())?;
    let zones: BTreeSet<&str> = nodes
        .lines()
        .filter_map(|line| line.split_whitespace().nth(1))
        .collect();
    if site.zones.iter().any(|zone| zones.contains(zone.as_str())) {
        Ok(uid)
    } else if zones.is_empty() {
        let fix = format!("if it is the right cluster, add `clusterId: {uid}` to the region");
        Err(CheckResult::Unknown(format!(
            "context {}: no node has a zone; {fix}",
            site.context
        )))
    } else {
        wrong(format!(
            "its nodes are in {}",
            zones.into_iter().collect::<Vec<_>>().join(", ")
        ))
    }
}

/// Whether the surviving region is at the epoch of the plan, or at a later one that this recovery has led it to.
///
/// A recovery that applies a stage raises the epoch of the namespace: by 1, or by 2 if it builds a new region. A plan
/// that does not know of an earlier recovery could restore an archive that is no longer written to. For example, a plan
/// that starts from epoch 4 and builds a new region ends at epoch 6. The cases are tested in this order:
///
/// ```text
/// region's epoch  result
/// 7 or more       fails: the plan is stale
/// 4               passes
/// 3 or less       fails: the region is behind the plan
/// 5 or 6          depends on who raised the epoch; see check_raised_epoch
/// ```
///
/// A plan that only restores a database passes at any epoch up to its last, because the restore of another database
/// raises the same epoch. The [record](super::current) tells whether its own database has changed. Without a surviving
/// region there is no epoch to compare with, and the check passes.
pub(crate) fn check_epoch(store: &JournalStore<'_>) -> CheckResult {
    let procedure = &store.saved.procedure;
    let Some(site) = store.lease_site() else {
        return CheckResult::Yes;
    };
    let epoch = match read_epoch(store, site) {
        Ok(epoch) => epoch,
        Err(why) => return CheckResult::Unknown(why),
    };

    let last_run = if procedure.migration.is_some() {
        "plan that was run"
    } else {
        "restore or recovery"
    };
    let stale_message = format!(
        "the plan is stale: it starts from epoch {}, but {} is at epoch {epoch}; plan again from the blueprint \
         that is deployed, with the overlay of the last {last_run}",
        procedure.epoch, site.region
    );

    if epoch > last_epoch(procedure) {
        return CheckResult::No(stale_message);
    }
    if epoch == procedure.epoch {
        return CheckResult::Yes;
    }
    // A restore must also work after the namespace was deleted, which loses the epoch. It reads the archive itself.
    if procedure.intent.restore.is_some() {
        return CheckResult::Yes;
    }
    // A rollback starts from the epoch of its migration's overlay, which an interrupted migration has not applied.
    if procedure.intent.rollback.is_some() && epoch + 1 == procedure.epoch {
        return CheckResult::Yes;
    }
    if epoch < procedure.epoch {
        // The first advice is to update the region, because a plan from the region's older blueprint would restore an
        // archive that has been replaced.
        return CheckResult::No(format!(
            "{region} is behind the plan: it is at epoch {epoch}, and the plan starts from epoch {}. If the plan's \
             blueprint is the current one, apply its rendered output in {region} first. Otherwise the plan is stale; \
             plan again from the blueprint that is deployed",
            procedure.epoch,
            region = site.region
        ));
    }

    check_raised_epoch(store, &stale_message)
}

/// The epoch of the plan's last stage.
fn last_epoch(procedure: &Procedure) -> u32 {
    let last_stage = if procedure.intent.new.is_some() {
        RecoveryStage::Serving
    } else {
        RecoveryStage::Alone
    };
    last_stage.epoch(procedure.epoch)
}

/// Whether the surviving region is at an epoch that no stage of this plan leads to.
pub(super) fn is_past_last_epoch(store: &JournalStore<'_>) -> bool {
    let is_past = |site| read_epoch(store, site).is_ok_and(|epoch| epoch > last_epoch(&store.saved.procedure));
    store.lease_site().is_some_and(is_past)
}

/// Whether the plan may continue in a region that is already at the epoch of one of the plan's stages.
///
/// Every other recovery from the same blueprint uses the same epochs. If another recovery has raised the epoch, the
/// archive that this plan would restore may have been abandoned since. So the plan continues only if this recovery has
/// applied a stage itself, or if no database is left to restore.
fn check_raised_epoch(store: &JournalStore<'_>, stale_message: &str) -> CheckResult {
    let is_raised_by_this_recovery = match has_applied_stage(store) {
        Ok(has_applied) => has_applied,
        Err(why) => return CheckResult::Unknown(why.to_string()),
    };
    // The overlay of a migration would lack whatever else has raised the epoch, unless its cutover was done by hand.
    if store.saved.procedure.migration.is_some() && !is_raised_by_this_recovery {
        return match has_begun_cutover(store) {
            Ok(true) => CheckResult::Yes,
            Ok(false) => CheckResult::No(stale_message.to_owned()),
            Err(why) => CheckResult::Unknown(why.to_string()),
        };
    }
    if is_raised_by_this_recovery || !awaits_restore(store) {
        return CheckResult::Yes;
    }

    CheckResult::No(format!(
        "{stale_message}. This plan would restore an archive that may lack all writes since then. If you have raised \
         the epoch yourself, with the commands of this plan, record that with `hagen recover skip` for the step {}",
        StepId::from(StepKind::RestoreBase)
    ))
}

/// Asks the record of a migration's script, because a killed run has not copied that record into the journal.
pub(super) fn has_begun_cutover(store: &JournalStore<'_>) -> anyhow::Result<bool> {
    let fact = store
        .executor
        .output(&GuidedScript::Migrate.command(&["facts", SWITCHING]))?;
    Ok(!fact.is_empty())
}

fn read_epoch(store: &JournalStore<'_>, site: &RecoverySite) -> Result<u32, String> {
    let text = store
        .executor
        .output(&site.epoch_query())
        .map_err(|why| why.to_string())?;
    if text.is_empty() {
        return Ok(0);
    }
    text.parse()
        .map_err(|_| format!("the epoch of the namespace in {} is not a number", site.region))
}

/// Whether any attempt at this recovery has applied a stage, or somebody has recorded that they did it by hand.
fn has_applied_stage(store: &JournalStore<'_>) -> anyhow::Result<bool> {
    let run = store.saved.run_id();
    let applies = |id: &str| {
        let actions = store
            .saved
            .procedure
            .step(id)
            .map(|step| step.actions.as_slice())
            .unwrap_or_default();
        actions.iter().any(|action| matches!(action, StepAction::Apply { .. }))
    };
    let entries = store.merged_entries()?;
    let mut own = entries.iter().filter(|entry| entry.run == run);
    Ok(own.any(|entry| matches!(entry.event, JournalEvent::Acts | JournalEvent::Skipped) && applies(&entry.step)))
}

/// Whether the plan restores a database that does not take writes in the surviving region yet.
fn awaits_restore(store: &JournalStore<'_>) -> bool {
    let restores = store
        .saved
        .procedure
        .steps
        .iter()
        .filter(|step| step.id.kind() == Some(StepKind::PgRestore));
    let checks = restores.flat_map(|step| &step.after);
    let mut writers = checks.filter(|check| check.expect == Expect::Members(Members::OneWrites));
    writers.any(|check| store.executor.run_check(check) != CheckResult::Yes)
}

/// Whether something else than this recovery has raised the epoch since the plan was made.
pub(super) fn is_overtaken(store: &JournalStore<'_>) -> bool {
    let is_raised = |site| read_epoch(store, site).is_ok_and(|epoch| epoch > store.saved.procedure.epoch);
    store.lease_site().is_some_and(is_raised) && !has_applied_stage(store).unwrap_or(false)
}
