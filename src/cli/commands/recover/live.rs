//! `hagen recover run`, `approve`, `skip` and `abort`, and the live queries of `status` and `report`.

use std::path::Path;
use std::sync::{Mutex, PoisonError};

use anyhow::anyhow;

use super::commit::recorded::commit_advice;
use super::{directory, ready, stale};
use crate::blueprint::names::METRIC_DRILL;
use crate::cli::args::recover::{Apply, Decide, Run};
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure, paths};
use crate::diagnostics::nearest;
use crate::env::{Env, Os, clock};
use crate::plan::address::shell_word;
use crate::procedure::call::CommandCall;
use crate::procedure::step::{Phase, RecoveryStep};
use crate::procedure::step_id::StepKind;
use crate::recover::journal::{JournalEntry, JournalEvent};
use crate::recover::live::abort::{AttemptEnd, end_attempt};
use crate::recover::live::approval::{AnswerRefusal, prepare_answer};
use crate::recover::live::journal_store::JournalStore;
use crate::recover::live::run::{self, RecoveryOutcome, RecoveryRunOptions};
use crate::recover::live::{identity, lease, overtaken};
use crate::recover::report::RecoveryReport;
use crate::recover::saved::SavedPlan;
use crate::recover::status::SharedProgress;
use crate::report::sanitize_message;

/// The lock file of a run.
const RUNNING: &str = ".running";
/// The longest reason, in bytes. The journal must fit into a ConfigMap.
const MAX_REASON_BYTES: usize = 2000;

fn find_step<'a>(steps: &[&'a RecoveryStep], id: &str) -> Result<&'a RecoveryStep, Failure> {
    steps
        .iter()
        .copied()
        .find(|step| step.id.as_str() == id)
        .ok_or_else(|| {
            let near = nearest(id, steps.iter().map(|step| step.id.as_str()));
            let hint = near.map_or_else(
                || "`hagen recover status` lists the steps".to_owned(),
                |near| format!("did you mean `{near}`?"),
            );
            Failure::new(format!("this run has no step `{id}`")).hint(hint)
        })
}

/// The reason why the plan must not run, if any.
fn refusal_reason(args: &Run, root: &Path, saved: &SavedPlan) -> Option<String> {
    if let Some(why) = stale::changed_part(root, saved) {
        return Some(why);
    }
    if let Some(why) = stale::source_refusal(root, saved).filter(|_| !args.keep_plan) {
        return Some(why);
    }
    let is_forbidden = args.drill && !saved.allows_drills;
    is_forbidden.then(|| {
        "this blueprint does not allow drills, and a drill really stops the primary; set \
         `operations.recovery.allowDrills: true` only in an environment that you may break"
            .to_owned()
    })
}

pub(crate) fn run(args: &Run, output: &mut Console) -> Result<ExitStatus, Failure> {
    let root = paths::normalize(&args.directory);
    let named = args.directory.display().to_string();
    let output = Mutex::new(output);
    let print = |text: &str| {
        output
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .print_result(&format!("{}\n", sanitize_message(text)))
    };
    let refuse = |why: &str| {
        print(&format!("refused: {why}"));
        Ok(ExitStatus::DoesNotPass)
    };
    loop {
        let saved = directory::read_plan(&args.directory)?;
        let steps: Vec<&RecoveryStep> = saved.procedure.steps_of(args.drill).collect();
        args.until.iter().try_for_each(|id| find_step(&steps, id).map(drop))?;
        let is_guided = |phase| matches!(phase, Phase::Copy | Phase::Stop | Phase::Replace);
        if let Some(phase) = args
            .phase
            .filter(|phase| is_guided(*phase) != saved.procedure.intent.is_guided())
        {
            let hint = if saved.procedure.migration.is_some() {
                "a migration has the phases copy, stop and replace"
            } else {
                "a restore has the phases copy, stop and replace; other plans have failover, rebuild and traffic"
            };
            return Err(Failure::new(format!("this plan has no phase `{}`", phase.name())).hint(hint));
        }
        if args.apply == Some(Apply::Git) && saved.procedure.gitops.is_none() {
            return Err(
                Failure::new("`--apply git` needs `operations.gitops`").hint("add it to the blueprint, and plan again")
            );
        }
        if let Some(why) = refusal_reason(args, &root, &saved) {
            return refuse(&why);
        }
        let store = JournalStore::new(&saved, &root);
        if args.dry_run {
            return ready::dry_run(&store, &steps, &print);
        }
        let lock = root.join(RUNNING);
        let Some(_lock) = Os
            .lock(&lock)
            .map_err(|error| Failure::from_io("lock", &lock, &error))?
        else {
            return refuse("another hagen is running in this directory; follow it with `status --watch`");
        };
        let Run {
            phase,
            drill: is_drill,
            take_over,
            wait,
            ..
        } = *args;
        let by_git = args.apply.map(|how| how == Apply::Git);
        let options = RecoveryRunOptions {
            display_path: &named,
            until: args.until.as_deref(),
            phase,
            is_drill,
            take_over,
            wait,
            by_git,
        };
        let hint = "fix that and run the same command again, or follow the manual steps in the plan's README.md";
        match run::run(&store, &options, &print).map_err(|why| Failure::new(why).hint(hint))? {
            RecoveryOutcome::Replanned => {}
            RecoveryOutcome::Refused(why) => return refuse(&why),
            RecoveryOutcome::Open => {
                commit_advice(&root, &saved, &named).iter().for_each(|line| print(line));
                print("Not done yet. Run the same command again to continue.");
                return Ok(ExitStatus::DoesNotPass);
            }
            RecoveryOutcome::Done if args.until.is_some() || phase.is_some() => {
                print("The requested steps are done. To continue, run the same command without --until and --phase.");
                return Ok(ExitStatus::Ok);
            }
            RecoveryOutcome::Done => {
                let report = RecoveryReport::new(&saved.procedure, &store.read_journal());
                if let Some(facts) = report.rollback {
                    print(&facts.summary().join("\n"));
                }
                if let Some(facts) = report.migration {
                    print(&facts.summary().join("\n"));
                    facts.rollback_sql.iter().for_each(|line| print(&format!("  {line}")));
                }
                commit_advice(&root, &saved, &named).iter().for_each(|line| print(line));
                print(&format!(
                    "Done. To see how long it took, run: hagen recover report {}",
                    shell_word(&named)
                ));
                return Ok(ExitStatus::Ok);
            }
        }
    }
}

/// Makes sure that the journal and the lease go to the right cluster.
pub(super) fn identify_lease_cluster(store: &JournalStore<'_>) -> anyhow::Result<()> {
    let found = store
        .lease_site()
        .map(|site| identity::identify_cluster(store, site))
        .transpose();
    found
        .map(drop)
        .map_err(|seen| anyhow!("{}", seen.failure_message().unwrap_or_default()))
}

fn describe_refusal(refusal: AnswerRefusal, id: &str) -> Failure {
    match refusal {
        AnswerRefusal::NotSkippable => Failure::new(format!("{id} needs manual approval, so it cannot be skipped"))
            .hint("use `hagen recover approve`"),
        AnswerRefusal::NothingToApprove => Failure::new(format!("{id} has nothing to approve")).hint(
            "the step is done when its checks pass; `hagen recover run` runs them, and shows whether you may \
             overrule a failed check",
        ),
        AnswerRefusal::NotReached => Failure::new(format!("the run has not reached {id}")).hint("run the plan first"),
        AnswerRefusal::Closed => Failure::new("this plan is closed, so nothing was recorded")
            .hint("`hagen recover status` says what has overtaken it"),
        AnswerRefusal::EvidenceChanged => {
            Failure::new(format!("the evidence for {id} has changed, so nothing was approved"))
                .hint("`hagen recover status` shows the new evidence and the command to approve it")
        }
    }
}

/// Records an approval or a skip.
pub(crate) fn record_decision(args: &Decide, event: JournalEvent, output: &mut Console) -> Result<ExitStatus, Failure> {
    let saved = directory::read_plan(&args.directory)?;
    let step = find_step(&saved.procedure.steps.iter().collect::<Vec<_>>(), &args.step)?;
    let id = &step.id;
    let because = args.because.trim();
    if because.is_empty() || because.len() > MAX_REASON_BYTES {
        return Err(Failure::new(format!("--because needs 1 to {MAX_REASON_BYTES} bytes"))
            .hint("give the reason in one sentence"));
    }
    let store = JournalStore::new(&saved, &paths::normalize(&args.directory));
    let reached = identify_lease_cluster(&store).and_then(|()| store.sync());
    let answer = prepare_answer(&store, step, event, because, args.evidence.as_deref());
    let answer = answer.map_err(|refusal| describe_refusal(refusal, id))?;
    let (verb, effect) = match id.kind() {
        Some(StepKind::DecideReplace) => (
            "accept",
            "This closes the database to all clients and discards those writes.",
        ),
        Some(StepKind::DecideMigrate) => (
            "accept",
            "This stops the clients until the data is copied and verified.",
        ),
        Some(StepKind::DecideRollback) => (
            "accept",
            "This returns the clients to a server that lacks those writes.",
        ),
        _ => ("overrule this check", "What follows cannot be undone."),
    };
    answer
        .checks
        .iter()
        .for_each(|check| output.note(&format!("You {verb}: {check}")));
    if let Some(region) = step.confirm.as_ref().filter(|_| event == JournalEvent::Approved) {
        let typed = args.confirm.clone().unwrap_or_else(|| {
            output.print_stderr(&format!(
                "{}\n{effect} Type {region} to confirm: ",
                sanitize_message(&step.title)
            ));
            std::io::stdin().lines().next().and_then(Result::ok).unwrap_or_default()
        });
        if typed.trim() != region {
            return Err(Failure::new("the name does not match, so nothing was approved")
                .hint(format!("type {region}, or pass `--confirm {region}`")));
        }
    }
    store
        .write(&JournalEntry {
            checks: answer.checks,
            ids: answer.ids,
            ..store.new_entry(&answer.step, event, because)
        })
        .map_err(Failure::new)?;
    if let Err(why) = reached.and_then(|()| store.sync()) {
        output.note(&format!("Your answer is recorded only on this computer so far: {why}"));
    }
    output.note(&format!(
        "{id}: recorded. A run with --wait continues now; otherwise run the plan again."
    ));
    Ok(ExitStatus::Ok)
}

/// Ends the attempt. Except in a migration, it changes nothing but the journal.
pub(crate) fn abort(directory: &Path, output: &mut Console) -> Result<ExitStatus, Failure> {
    let saved = directory::read_plan(directory)?;
    let store = JournalStore::new(&saved, &paths::normalize(directory));
    let lock = directory.join(RUNNING);
    // A run that is under way could promote between this look at the journal and the commands that go back.
    let guard = Os
        .lock(&lock)
        .map_err(|error| Failure::from_io("lock", &lock, &error))?;
    let busy = |who: &str| {
        Failure::new(format!("the {} is being run by {who}", saved.procedure.noun())).hint("stop that run first")
    };
    let migration = saved.procedure.migration.as_ref();
    let advice = match migration {
        Some(_) => "fix that and abort again; until then, the clients may be stopped and the source read-only",
        None => "abort again when the surviving region answers",
    };
    let unreached = |why: anyhow::Error| Failure::new(why).hint(advice);
    let _guard = guard.ok_or_else(|| busy("another hagen in this directory"))?;
    identify_lease_cluster(&store).map_err(unreached)?;
    let mut print = |line: &str| output.note(&sanitize_message(line));
    let end = end_attempt(&store, &mut print).map_err(|denied| match denied {
        lease::Denied::Held(why) => Failure::new(why),
        lease::Denied::Unreachable(why) => unreached(why),
    })?;
    if let Err(why) = store.sync() {
        output.note(&format!(
            "The abort is recorded only on this computer, so tell everybody who has this plan: {why}"
        ));
    }
    let (changes, unanswered) = match end {
        AttemptEnd::Aborted { changes, unanswered } => (changes, unanswered),
        AttemptEnd::Closed { reason, changed_steps } => {
            describe_closed_plan(&reason, &changed_steps, output);
            if saved.procedure.intent.restore.is_some() {
                output.note(
                    "If no other restore has finished since, the services, the backups and GitOps may still be \
                     stopped. A new restore starts them again.",
                );
            }
            return Ok(ExitStatus::Ok);
        }
    };
    if let Some(scope) = migration {
        output.note("The attempt has ended. The source, its clients and GitOps are set as they were before the run.");
        if let Some(clients) = scope.describe_manual_clients() {
            output.note(&format!(
                "If you have stopped these clients, start them again: {clients}."
            ));
        }
        return Ok(ExitStatus::Ok);
    }
    for step in &unanswered {
        output.note(&sanitize_message(&format!(
            "warning: hagen has asked you to do this, and cannot see whether you have: {}. If you have, do not let the \
             former primary take writes, and roll nothing back. Run the plan again, and approve {}.",
            step.title, step.id
        )));
    }
    if changes.steps.is_empty() {
        output.note(if unanswered.is_empty() {
            "The attempt has ended. It has changed nothing that needs to be undone."
        } else {
            "The attempt has ended. hagen itself has changed nothing."
        });
        return Ok(ExitStatus::Ok);
    }

    output.note(
        "The attempt has ended. Unless a database was promoted manually, these commands roll back the attempt's \
         changes:",
    );
    for line in changes.undo_lines() {
        output.print_result(&format!("{line}\n"));
    }
    output.note(&format!("Run them in {}, in this order.", directory.display()));
    Ok(ExitStatus::Ok)
}

fn describe_closed_plan(reason: &str, changed_steps: &[&RecoveryStep], output: &mut Console) {
    output.note(&sanitize_message(&format!("The plan is closed, because {reason}.")));
    output.note(
        "Do not run its commands or its undo commands: they could delete the current database, start a former primary, \
         or open a database that another recovery has closed.",
    );
    if !changed_steps.is_empty() {
        output.note("These steps had acted. Their changes stay, unless a later recovery has undone them:");
    }
    for step in changed_steps {
        output.note(&sanitize_message(&format!("  {}  {}", step.id, step.title)));
    }
}

/// What the cluster knows about the recovery.
pub(crate) fn read_shared_progress(directory: &Path, saved: &SavedPlan) -> anyhow::Result<SharedProgress> {
    let store = JournalStore::new(saved, &paths::normalize(directory));
    let (entries, overtaking) = overtaken::inspect_plan(&store)?;
    let named = directory.display().to_string();
    Ok(SharedProgress {
        entries,
        runner: lease::describe_runner(&store),
        refusal: overtaking.map(|overtaking| overtaking.refusal(&shell_word(&named))),
    })
}

/// Queries Prometheus for past drills.
pub(crate) fn query_drills(address: &str, saved: &SavedPlan) -> Result<serde_json::Value, Failure> {
    let query = format!(
        "query={{__name__=~\"{METRIC_DRILL}|hagen_drill_duration_seconds\",namespace=\"{}\"}}",
        saved.namespace
    );
    let range = format!(
        "start={}&end={}&step=6h",
        clock::seconds().saturating_sub(400 * 86_400),
        clock::seconds()
    );
    let url = format!("{}/api/v1/query_range", address.trim_end_matches('/'));
    let call = CommandCall::curl(
        60,
        &["--get", "--data-urlencode", &query, "--data", &range, "--url", &url],
    );
    let answer = JournalStore::new(saved, Path::new(".")).executor.output(&call);
    let answer = answer.and_then(|text| serde_json::from_str(&text).map_err(Into::into));
    answer.map_err(|why| Failure::new(format!("cannot query Prometheus: {why}")).hint("check --prometheus"))
}
