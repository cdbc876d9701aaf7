//! Asks every witness of the lost region, and turns the answers into evidence.

use super::decision::evidence::{DatabasePoll, LostRegionState, PromotionProgress, Reach, ReplicaPoll, WitnessPoll};
use super::executor::{CheckResult, CommandExecutor};
use super::identity;
use super::journal_store::JournalStore;
use super::judge::{self, FenceReading};
use crate::env::process::ProcessOutput;
use crate::procedure::Procedure;
use crate::procedure::call::{CommandCall, Expect, StepCheck};
use crate::procedure::site::SiteRole;
use crate::procedure::step::{Mark, RecoveryStep};
use crate::procedure::step_id::StepKind;
use crate::procedure::watched::{DatabaseCopy, WatchedDatabase};
use crate::recover::answers::{self, to_millis};
use crate::recover::journal::{JournalEvent, RecoveryJournal};

/// The seconds for a question to a region that should answer. The other answers age in the meantime.
const TIMEOUT_SECONDS: u64 = 10;

/// Ends a WAL receiver that has been connecting for 10 s. `pg_terminate_backend` cannot end such a process.
const END_HUNG_RECEIVER: &str = "COPY (SELECT pid FROM pg_stat_activity WHERE backend_type = 'walreceiver' \
    AND wait_event ILIKE 'LibPQWalReceiverConnect' AND backend_start < now() - interval '10s') \
    TO PROGRAM 'if read pid; then kill $pid; fi'";

/// The result of a question to the lost region.
enum Reply {
    Output(ProcessOutput),
    Silence(ProcessOutput),
    /// The question may never have left this computer.
    Obstacle(String),
}

/// The step that gives a database its new primary.
pub(super) fn promotion_step<'a>(procedure: &'a Procedure, database: &WatchedDatabase) -> Option<&'a RecoveryStep> {
    database
        .step(procedure, StepKind::PgPromote)
        .or_else(|| database.step(procedure, StepKind::PgRestore))
}

/// Whether a step has happened that replaces this one.
///
/// Every irreversible step replaces the witness step, whoever has performed it. From then on, a region that returns
/// must be fenced, and must no longer stop the failover.
pub(super) fn is_superseded_in_journal(step: &RecoveryStep, procedure: &Procedure, journal: &RecoveryJournal) -> bool {
    let is_witness_step = step.mark == Some(Mark::Witnesses);
    let replaces =
        |later: &&RecoveryStep| step.superseded_by.contains(&later.id) || (is_witness_step && later.irreversible);
    let mut later_steps = procedure.steps.iter().filter(replaces);
    later_steps.any(|later| journal.has_happened(later))
}

fn promotion_progress(
    procedure: &Procedure,
    database: &WatchedDatabase,
    journal: &RecoveryJournal,
) -> PromotionProgress {
    match promotion_step(procedure, database) {
        Some(step) if journal.completion_entry(&step.id).is_some() => PromotionProgress::Done,
        Some(step) if journal.has_event(&step.id, JournalEvent::Acts) => PromotionProgress::Begun,
        // The primary stays where it is, and the others have let the lost standby go.
        None if procedure
            .witness_step()
            .is_some_and(|step| is_superseded_in_journal(step, procedure, journal)) =>
        {
            PromotionProgress::Done
        }
        _ => PromotionProgress::Open,
    }
}

/// Asks the lost region first, because silence takes time. So the standbys' answers are the newest.
pub(super) fn ask_witnesses<'a>(store: &JournalStore<'a>, least_seconds: u64) -> WitnessPoll<'a> {
    let procedure: &'a Procedure = &store.saved.procedure;
    let executor = &store.executor;
    let checks = procedure.witness_step().into_iter().flat_map(|step| &step.after);
    let probes: Vec<&StepCheck> = checks.filter(|check| check.expect == Expect::Unreachable).collect();
    let fences = procedure
        .databases
        .iter()
        .map(|database| procedure.step(&database.fence)?.after.first());
    let questions: Vec<Option<&StepCheck>> = probes.iter().copied().map(Some).chain(fences).collect();
    let mut replies = executor.parallel_map(&questions, |check| match check {
        Some(check) => ask_lost(
            executor,
            &check.ask.clone().with_timeout(check.ask.seconds.max(least_seconds)),
        ),
        None => {
            Reply::Obstacle("the plan has no check that shows whether this database is fenced; plan again".to_owned())
        }
    });
    doubt_silence(store, &mut replies);
    let fences: Vec<_> = procedure
        .databases
        .iter()
        .zip(replies.split_off(probes.len()))
        .collect();
    // An API server that is not ready may still answer other questions.
    let is_api_up = fences
        .iter()
        .any(|(_, reply)| matches!(reply, Reply::Output(ran) if ran.is_ok()));
    let reach = |check: &StepCheck, reply| match reply {
        _ if is_api_up && check.ask.words.first().is_some_and(|program| program == "kubectl") => Reach::Answers,
        Reply::Output(ran) if judge::is_answer(&ran) => Reach::Answers,
        Reply::Output(ran) => Reach::Unknown(judge::failure_reason(&ran)),
        Reply::Silence(_) => Reach::Unreachable,
        Reply::Obstacle(why) => Reach::Unknown(why),
    };
    let probes = probes
        .into_iter()
        .zip(replies)
        .map(|(check, it)| (check.description.as_str(), reach(check, it)));
    let probes = probes.collect();
    let mut databases = executor.parallel_map(&fences, |(database, reply)| ask_about_old(store, database, reply));
    let at = store.host().now_millis();
    let copies = executor.parallel_map(&databases, |poll| ask_copies(store, poll));
    databases
        .iter_mut()
        .zip(copies)
        .for_each(|(poll, copies)| poll.copies = copies);
    WitnessPoll { at, probes, databases }
}

/// Makes the standbys read their archive. Where packets are dropped, one attempt to connect keeps a standby from that
/// for longer than a silence lasts (F-RC-12). PostgreSQL starts the next attempt by itself.
pub(super) fn end_hung_receivers(store: &JournalStore<'_>) -> anyhow::Result<()> {
    let standbys = Vec::from_iter(
        store
            .saved
            .procedure
            .databases
            .iter()
            .flat_map(|database| &database.standbys),
    );
    let results = store.executor.parallel_map(&standbys, |standby| {
        // The query is the last word, also in plans of format 1.
        let mut call = standby.members.clone().with_timeout(TIMEOUT_SECONDS);
        call.words.pop();
        store.executor.output(&call.with_args(&[END_HUNG_RECEIVER]))
    });
    results.into_iter().try_for_each(|result| result.map(drop))
}

fn ask_lost(executor: &CommandExecutor, call: &CommandCall) -> Reply {
    let ran = executor.run(call);
    if !judge::is_silence(&ran) {
        return Reply::Output(ran);
    }
    executor
        .host
        .find_obstacle(&call.words, &ran)
        .map_or(Reply::Silence(ran), Reply::Obstacle)
}

/// Silence counts only on a computer that reaches something else.
fn doubt_silence(store: &JournalStore<'_>, replies: &mut [Reply]) {
    if !replies.iter().any(|reply| matches!(reply, Reply::Silence(_))) {
        return;
    }
    let survivor = store
        .saved
        .procedure
        .sites
        .iter()
        .find(|site| site.role == SiteRole::Primary);
    let control = survivor.map(|site| {
        (
            site,
            store.executor.run(&site.epoch_query().with_timeout(TIMEOUT_SECONDS)),
        )
    });
    for reply in replies {
        let Reply::Silence(ran) = reply else { continue };
        let why = match &control {
            Some((site, control)) if !control.is_ok() => format!("{} does not answer either", site.region),
            None if judge::may_be_offline(ran) => judge::failure_reason(ran),
            _ => continue,
        };
        *reply = Reply::Obstacle(format!("this computer may be offline: {why}"));
    }
}

fn ask_about_old<'a>(store: &JournalStore<'_>, database: &'a WatchedDatabase, reply: &Reply) -> DatabasePoll<'a> {
    let procedure = &store.saved.procedure;
    let executor = &store.executor;
    let promotion = promotion_progress(procedure, database, &store.read_journal());
    let old = match reply {
        Reply::Silence(_) => LostRegionState::Unreachable,
        Reply::Obstacle(why) => LostRegionState::Unknown(why.clone()),
        Reply::Output(ran) if !ran.is_ok() => LostRegionState::Unknown(judge::failure_reason(ran)),
        Reply::Output(ran) => old_state(store, database, judge::read_fence(ran.stdout.trim(), procedure.epoch)),
    };
    let sample = |name: &str| {
        let call = database
            .noted_call(procedure, name)
            .filter(|_| promotion != PromotionProgress::Done)?;
        answers::parse_instant_value(&executor.output(call).ok()?)
    };
    let samples = executor.parallel_map(&["written", "seen"], |name| sample(name));
    let written = samples[0].map(|bytes| bytes as u64);
    let scraped = samples[1].map(to_millis);
    DatabasePoll {
        database,
        promotion,
        old,
        copies: Vec::new(),
        written,
        scraped,
    }
}

fn old_state(store: &JournalStore<'_>, database: &WatchedDatabase, reading: FenceReading) -> LostRegionState {
    // In the wrong cluster, a database is missing or somebody else's.
    let lost = store
        .saved
        .procedure
        .sites
        .iter()
        .find(|site| site.role == SiteRole::Lost);
    if let Some(Err(CheckResult::No(why) | CheckResult::Unknown(why))) =
        lost.map(|site| identity::identify_cluster(store, site))
    {
        return LostRegionState::Unknown(why);
    }
    let members = database
        .old_members
        .as_ref()
        .filter(|_| reading != FenceReading::Stopped);
    let answer = members.and_then(|call| {
        store
            .executor
            .output(&call.clone().with_timeout(TIMEOUT_SECONDS / 2))
            .ok()
    });
    let writes = answers::parse_members(&answer.unwrap_or_default())
        .iter()
        .any(|member| member.writes);
    match (reading, writes) {
        (FenceReading::Stopped, _) => LostRegionState::Stopped,
        (FenceReading::Runs, false) => LostRegionState::Runs,
        (FenceReading::Runs, true) if database.primary.is_none() => LostRegionState::Writes,
        (FenceReading::Runs | FenceReading::LaterEpoch, true) => LostRegionState::UnexpectedPrimary,
        (FenceReading::LaterEpoch, false) => LostRegionState::Unknown(judge::ANOTHER_RECOVERY.to_owned()),
    }
}

fn ask_copies<'a>(store: &JournalStore<'_>, poll: &DatabasePoll<'a>) -> Vec<ReplicaPoll<'a>> {
    let database = poll.database;
    let executor = &store.executor;
    let is_successor = |copy: &DatabaseCopy| store.saved.procedure.intent.to.as_ref() == Some(&copy.region);
    // After the promotion, only a fence needs an answer, and it must not wait for a third region.
    let needs_fence = matches!(poll.old, LostRegionState::Runs | LostRegionState::Writes);
    let is_asked =
        |copy: &&DatabaseCopy| poll.promotion != PromotionProgress::Done || needs_fence && is_successor(copy);
    let copies: Vec<&'a DatabaseCopy> = database
        .primary
        .iter()
        .chain(&database.standbys)
        .filter(is_asked)
        .collect();
    executor.parallel_map(&copies, |&copy| {
        let answer = executor.output(&copy.members.clone().with_timeout(TIMEOUT_SECONDS));
        ReplicaPoll {
            region: &copy.region,
            is_successor: is_successor(copy),
            members: answer.as_deref().map(answers::parse_members).unwrap_or_default(),
            failure: answer.err().map(|why| why.to_string()),
        }
    })
}
