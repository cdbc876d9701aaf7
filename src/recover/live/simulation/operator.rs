//! A person who runs a recovery, reads what hagen prints, and types the commands that it names.

use std::collections::BTreeMap;
use std::panic::resume_unwind;
use std::path::PathBuf;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};

use super::computer::{SimulatedProcess, Simulation};
use super::oracle::{Consent, RecoveryGoal, Sender};
use super::scheduler::Killed;
use super::world::{HOME, Route, World, WorldEvent};
use crate::recover::journal::JournalEvent;
use crate::recover::live::executor::CommandExecutor;
use crate::recover::live::journal_store::JournalStore;
use crate::recover::live::run::{self, RecoveryOutcome, RecoveryRunOptions};
use crate::recover::live::{abort, approval};
use crate::recover::saved::SavedPlan;

/// The runs that a recovery may need once no more faults happen.
const MAX_CALM_RUNS: u32 = 12;
/// The seconds after which a run without `--wait` counts as hung.
const HUNG: u64 = 3600;
const APPROVE: &str = "hagen recover approve dr ";
/// The words by which a person knows what an approval means.
const WARNINGS: [(&str, Consent); 4] = [
    ("The region has shown signs of life.", Consent::GiveUpLivingRegion),
    ("treats the region as alive", Consent::GiveUpLivingRegion),
    ("loses those writes", Consent::LoseWrites),
    ("you have fenced it", Consent::FencedByHand),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OperatorBehavior {
    /// Aborts when the region shows life.
    Cautious,
    /// Approves what hagen offers, after doing what it asks for.
    Diligent,
    /// Takes other runs over, and states a fence without setting it, until hagen notices.
    Careless,
}

#[derive(Clone)]
pub(super) struct SimulatedOperator<'a> {
    pub simulation: &'a Arc<Simulation>,
    pub plans: &'a BTreeMap<RecoveryGoal, SavedPlan>,
    pub person: usize,
    pub goal: RecoveryGoal,
    pub behavior: OperatorBehavior,
    pub is_alone: bool,
    pub is_drill: bool,
    /// The last step of each run.
    pub until: &'static str,
}

/// The circumstances of one `hagen recover run`.
struct RunConditions {
    /// Whether the time of the faults is over. Then nothing interrupts the run.
    is_calm: bool,
    /// For a run with `--wait`, the seconds until Ctrl-C.
    wait: Option<u64>,
    /// For a run that is killed, its [`SimulatedProcess::lifetime`].
    lifetime: Option<u64>,
    /// The milliseconds until the person starts the next run.
    pause: u64,
}

/// Whether a region has applied its stage and takes all writes.
pub(super) fn has_taken_over(world: &World, region: usize) -> bool {
    world.regions[region].epoch > 0 && (0..world.hosts.len()).all(|database| world.writes(region, database))
}

impl SimulatedOperator<'_> {
    pub(super) fn directory(&self) -> PathBuf {
        format!("{}-{:?}-{}", self.person, self.goal.lost, self.goal.to).into()
    }

    fn note(&self, text: &str) {
        self.simulation
            .lock()
            .world
            .note(format!("person {}: {text}", self.person));
    }

    fn count(&self, outcome: &'static str) {
        self.note(outcome);
        self.simulation.lock().oracle.outcomes.insert(outcome);
    }

    /// Runs a process. There is no result if it is killed.
    fn start<R>(&self, seconds: u64, lifetime: u64, work: impl FnOnce(&JournalStore<'_>) -> R) -> Option<R> {
        let scheduler = &self.simulation.scheduler;
        let process = Arc::new(SimulatedProcess {
            simulation: Arc::clone(self.simulation),
            sender: Sender {
                person: self.person,
                goal: self.goal,
                is_watcher: false,
            },
            task: scheduler.running_task(),
            skew: 1500 * self.person as u64,
            deadline: (scheduler.now() + seconds * 1000).into(),
            lifetime: lifetime.into(),
        });
        let executor = CommandExecutor {
            directory: self.directory(),
            home: PathBuf::new(),
            host: process.clone(),
        };
        let store = JournalStore::with_executor(&self.plans[&self.goal], executor, format!("person {}", self.person));
        match scheduler.catch(|| work(&store)) {
            Ok(result) => Some(result),
            Err(panic) if panic.is::<Killed>() => {
                let at = self.simulation.start + process.deadline.load(SeqCst) / 1000;
                self.simulation.lock().oracle.record_kill(at, self.person);
                self.count("killed");
                None
            }
            Err(panic) => resume_unwind(panic),
        }
    }

    /// Runs the plan, and returns the messages. `wait` is the seconds until Ctrl-C.
    pub(super) fn run(&self, wait: Option<u64>, lifetime: Option<u64>, take_over: bool) -> Vec<String> {
        let messages = Mutex::new(Vec::new());
        let print = |text: &str| {
            self.note(text);
            messages.lock().unwrap().push(text.to_owned());
        };
        let options = RecoveryRunOptions {
            display_path: "dr",
            until: Some(self.until),
            phase: None,
            is_drill: self.is_drill,
            take_over,
            wait: wait.is_some(),
            by_git: None,
        };
        self.note(&format!(
            "runs {:?}, {:?}, wait: {wait:?}, take over: {take_over}",
            self.goal, self.behavior
        ));
        match self.start(wait.unwrap_or(HUNG), lifetime.unwrap_or(u64::MAX), |it| {
            run::run(it, &options, &print)
        }) {
            Some(Ok(RecoveryOutcome::Refused(why))) => print(&format!("refused: {why}")),
            Some(Ok(_)) => {}
            Some(Err(why)) => print(&format!("error: {why}")),
            // What a killed run offered may be out of date.
            None => {
                self.simulation
                    .lock()
                    .require(wait.or(lifetime).is_some(), "a run hangs");
                return Vec::new();
            }
        }
        messages.into_inner().unwrap()
    }

    /// Follows hagen's advice until the recovery is done or has become pointless. Where hagen names no other command,
    /// it says to run the same one again.
    ///
    /// The schedule fails if the advice does not lead to an end within `MAX_CALM_RUNS` runs. Runs during the faults do
    /// not count, because no advice can be expected to succeed then.
    pub(super) fn recover(&mut self) {
        let mut calm_runs = 0;
        let mut take_over = false;
        while calm_runs < MAX_CALM_RUNS {
            let RunConditions {
                is_calm,
                wait,
                lifetime,
                pause,
            } = self.draw_run_conditions();
            calm_runs += u32::from(is_calm);
            let messages = self.run(wait, lifetime, take_over);

            if has_taken_over(&self.simulation.lock().world, self.goal.to) {
                return self.count("recovered");
            }
            if is_calm && self.is_pointless() {
                return self.count("gave way");
            }

            let last = messages.last().map_or("", String::as_str);
            take_over = last.contains("--take-over") && self.behavior == OperatorBehavior::Careless && !is_calm;
            // Nobody approves `tell`, so that a run that waits for it keeps watching.
            let offer = messages
                .iter()
                .rfind(|text| text.contains(APPROVE) && !text.contains("dr tell "));

            // Advice to use another plan comes first, because it makes an approval in this plan pointless.
            if let Some((_, flags)) = last.split_once("plan with `") {
                self.plan_again(flags);
            } else if let Some(offer) = offer {
                if self.behavior == OperatorBehavior::Cautious && offer.contains(WARNINGS[0].0) && self.abort() {
                    return self.count("aborted");
                }
                self.approve(offer);
                self.simulation.scheduler.wait(pause / 8);
                continue;
            } else if last.contains("is being run by") {
                self.count("refused by a lease");
                // The other person's run is bounded too.
                calm_runs -= u32::from(is_calm && !self.is_alone);
            } else if messages.iter().any(|text| text.contains("power the old primary off")) {
                self.fence_by_hand();
            }
            self.simulation.scheduler.wait(pause);
        }
        self.simulation
            .lock()
            .require(false, "the commands that hagen names lead nowhere");
    }

    /// Chooses how the next run is disturbed. The order of the random draws is part of what a seed means.
    fn draw_run_conditions(&self) -> RunConditions {
        let state = &mut *self.simulation.lock();
        let is_calm = state.world.now >= state.calm;
        let random = &mut state.random;
        RunConditions {
            is_calm,
            wait: (!is_calm && random.one_in(10)).then(|| 20 + random.below(120)),
            lifetime: (!is_calm && random.one_in(3)).then(|| random.below(500)),
            pause: random.below(70_000),
        }
    }

    /// Whether another recovery has won, or a region that this one needs stays away.
    fn is_pointless(&self) -> bool {
        let world = &self.simulation.lock().world;
        let mut others = world
            .regions
            .iter()
            .enumerate()
            .filter(|(index, _)| *index != self.goal.to);
        let needs_home = self.goal.lost != Some(HOME);
        others.any(|(_, region)| region.epoch > 0 || region.databases.iter().any(|it| it.promoted.is_some()))
            || world.route(self.goal.to, self.person) != Route::Open
            || (0..world.hosts.len()).any(|at| !world.runs(self.goal.to, at) || needs_home && !world.runs(HOME, at))
    }

    fn plan_again(&mut self, flags: &str) {
        self.count("sent to the other plan");
        let world = &self.simulation.lock().world;
        let region = |flag| flags.split([' ', '`']).skip_while(|word| *word != flag).nth(1);
        let [lost, to] = ["--lost", "--to"].map(|flag| region(flag).map(|name| world.find_region(name)));
        self.goal = RecoveryGoal { lost, to: to.unwrap() };
    }

    fn fence_by_hand(&self) {
        self.count("fenced by hand");
        let world = &mut self.simulation.lock().world;
        let now = world.now;
        let region = &mut world.regions[self.goal.lost.unwrap()];
        region.changed = now;
        region
            .databases
            .iter_mut()
            .for_each(|database| database.fenced = Some(0));
    }

    fn approve(&self, offer: &str) {
        let words: Vec<&str> = offer.rsplit(APPROVE).next().unwrap().split_whitespace().collect();
        let evidence = words.iter().skip_while(|word| **word != "--evidence").nth(1).copied();
        let read = WARNINGS
            .into_iter()
            .filter(|(words, _)| offer.contains(words))
            .map(|(_, consent)| consent);
        let consents: Vec<_> = read
            .chain(self.is_drill.then_some(Consent::GiveUpLivingRegion))
            .collect();
        if consents.contains(&Consent::FencedByHand)
            && (self.behavior != OperatorBehavior::Careless || offer.contains("HAS WRITTEN"))
        {
            self.fence_by_hand();
        }
        self.start(HUNG, u64::MAX, |store| {
            let step = store.saved.procedure.step(words[0]).unwrap();
            let _ = store.sync();
            match approval::prepare_answer(store, step, JournalEvent::Approved, "sure", evidence) {
                Ok(entry) => {
                    self.note(&format!("approves {}: {:?}", words[0], entry.checks));
                    self.simulation
                        .lock()
                        .oracle
                        .consents
                        .extend(consents.iter().map(|it| (self.goal, *it)));
                    store.write(&entry).unwrap();
                    let _ = store.sync();
                }
                // Another person's run may have seen something new in the meantime.
                Err(why) => self
                    .simulation
                    .lock()
                    .require(!self.is_alone, &format!("the named approval fails: {why:?}")),
            }
        });
    }

    /// Ends the attempt and runs the commands that go back, if hagen allows it.
    fn abort(&self) -> bool {
        let ended = self.start(HUNG, u64::MAX, |store| {
            let abort::AttemptEnd::Aborted { changes, .. } = abort::end_attempt(store, &mut |_| {}).ok()? else {
                return Some(());
            };
            let is_shared = store.sync().is_ok();
            {
                let mut state = self.simulation.lock();
                let is_early = state.world.regions[self.goal.to]
                    .databases
                    .iter()
                    .all(|it| it.promoted.is_none());
                state.require(is_early, "aborted after a promotion");
                state.oracle.record_abort(self.goal, is_shared);
            }
            for step in changes.steps.iter().rev() {
                step.undo_commands().for_each(|call| drop(store.executor.output(call)));
            }
            Some(())
        });
        ended.flatten().is_some()
    }

    /// After the failover, the lost region returns while `run --wait` watches.
    pub(super) fn watch_return(&self) {
        let events = [
            WorldEvent::Power(HOME, true),
            WorldEvent::Route(HOME, self.person, Route::Open),
        ];
        self.simulation.lock().world.schedule(30, events);
        Self {
            until: "tell",
            ..self.clone()
        }
        .run(Some(80), None, true);
        let mut state = self.simulation.lock();
        let is_stopped = (0..state.world.hosts.len()).all(|database| !state.world.writes(HOME, database));
        state.require(is_stopped, "a watched region came back and was not fenced");
    }
}
