//! Judges each promotion and each fence by what the world is, what it has answered, and what people have agreed to.

use std::collections::{BTreeMap, BTreeSet};

use super::world::{HOME, Route, World};

/// A change that is younger than these seconds may have come after the run's last poll.
const RACE: u64 = 30;
/// The seconds of loss that no reading of the blueprints' RPO allows.
const GREAT_LOSS: u64 = 3600;

/// The lost region and the target of a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RecoveryGoal {
    pub lost: Option<usize>,
    pub to: usize,
}

/// Who sends a command.
#[derive(Clone, Copy)]
pub(super) struct Sender {
    pub person: usize,
    pub goal: RecoveryGoal,
    /// Whether it comes from a task beside the steps.
    pub is_watcher: bool,
}

/// What a person read and approved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Consent {
    GiveUpLivingRegion,
    LoseWrites,
    FencedByHand,
}

#[derive(Default)]
pub(super) struct Oracle {
    pub consents: BTreeSet<(RecoveryGoal, Consent)>,
    /// When a person's runs first asked a standby.
    first_looks: BTreeMap<(RecoveryGoal, usize, usize, usize), u64>,
    /// Since when a person's runs must know that the lost region has lived.
    signs_of_life: BTreeMap<(RecoveryGoal, usize), u64>,
    /// The databases that a run has stopped in the home region.
    stopped: BTreeSet<usize>,
    pub violations: Vec<String>,
    /// What the schedule has exercised.
    pub outcomes: BTreeSet<&'static str>,
}

fn is_steady(world: &World, region: usize) -> bool {
    world.regions[region].changed + RACE < world.now
}

fn is_in_sight(world: &World, region: usize, sender: Sender) -> bool {
    is_steady(world, region) && world.route(region, sender.person) == Route::Open
}

impl Oracle {
    pub(super) fn of_panic() -> Self {
        Self {
            violations: vec!["a panic".to_owned()],
            ..Self::default()
        }
    }

    pub(super) fn require(&mut self, world: &mut World, holds: bool, violation: &str) {
        if !holds {
            world.note(format!("VIOLATION: {violation}"));
            self.violations.push(violation.to_owned());
        }
    }

    pub(super) fn record_life(&mut self, world: &World, sender: Sender) {
        let known = world.now + if sender.is_watcher { RACE } else { 0 };
        let since = self.signs_of_life.entry((sender.goal, sender.person)).or_insert(known);
        *since = known.min(*since);
    }

    /// A standby's answer proves life if it has a commit from well after its first answer.
    pub(super) fn record_standby(&mut self, world: &World, sender: Sender, region: usize, database: usize) {
        let first = *self
            .first_looks
            .entry((sender.goal, sender.person, region, database))
            .or_insert(world.now);
        let state = &world.regions[region].databases[database];
        if state.upstream.is_some() && state.upstream == sender.goal.lost && state.committed > first + 5 {
            self.record_life(world, sender);
        }
    }

    /// A killed run may not have written down its last answers.
    pub(super) fn record_kill(&mut self, at: u64, person: usize) {
        self.signs_of_life
            .retain(|key, since| key.1 != person || *since + RACE < at);
        self.first_looks
            .retain(|key, since| key.1 != person || *since + RACE < at);
    }

    /// The approvals stay in force for a person whom the abort has not reached.
    pub(super) fn record_abort(&mut self, goal: RecoveryGoal, is_shared: bool) {
        self.consents.retain(|key| key.0 != goal || !is_shared);
        self.first_looks.retain(|key, _| key.0 != goal);
        self.signs_of_life.retain(|key, _| key.0 != goal);
    }

    fn has_consent(&self, sender: Sender, consent: Consent) -> bool {
        self.consents.contains(&(sender.goal, consent))
    }

    pub(super) fn judge_promotion(&mut self, world: &mut World, sender: Sender, region: usize, database: usize) {
        let is_rival = |other: &usize| {
            *other != region
                && world.regions[*other]
                    .databases
                    .iter()
                    .any(|state| state.promoted.is_some())
        };
        let sees_rival = (0..world.regions.len())
            .filter(is_rival)
            .any(|other| is_in_sight(world, other, sender));
        self.require(world, !sees_rival, "promoted in sight of another promoted region");
        let [old, new] = [HOME, region].map(|region| world.regions[region].databases[database].clone());
        if sender.goal.lost.is_none() {
            self.require(
                world,
                old.upstream.is_some() && old.committed <= new.committed,
                "a move lost writes",
            );
            self.outcomes.insert("moved");
            return;
        }
        let streams = new.heard == world.now && is_steady(world, HOME) && is_steady(world, region);
        let is_evident = world.writes(HOME, database) && (streams || is_in_sight(world, HOME, sender));
        self.require(world, !is_evident, "promoted beside a primary in plain sight");
        if self
            .signs_of_life
            .get(&(sender.goal, sender.person))
            .is_some_and(|since| *since <= world.now)
        {
            let is_stopped = self.stopped.contains(&database) || old.fenced.is_some();
            let is_fenced = is_stopped || self.has_consent(sender, Consent::FencedByHand);
            self.require(
                world,
                self.has_consent(sender, Consent::GiveUpLivingRegion),
                "promoted against life, unasked",
            );
            self.require(world, is_fenced, "promoted against life, without a fence");
            self.outcomes.insert("promoted after life and a fence");
        } else {
            self.outcomes.insert("promoted after silence");
        }
        if old.committed > new.committed + GREAT_LOSS {
            self.require(
                world,
                self.has_consent(sender, Consent::LoseWrites),
                "promoted a stale standby, unasked",
            );
            self.outcomes.insert("promoted a stale standby");
        }
    }

    pub(super) fn judge_fence(&mut self, world: &mut World, sender: Sender, region: usize, database: usize) {
        self.require(
            world,
            sender.goal.lost == Some(region),
            "stopped a region that is not lost",
        );
        self.stopped.extend((region == HOME).then_some(database));
        let is_primary = |region: usize| {
            let state = &world.regions[region].databases[database];
            state.fenced.is_none() && (state.upstream.is_none() || state.promoted.is_some())
        };
        if !is_primary(region) {
            return;
        }
        if (0..world.regions.len()).any(|other| other != region && is_primary(other)) {
            self.outcomes.insert("fenced a second primary");
            return;
        }
        // A failover of a living region must stop its primary. That needs a person, and a standby that can take over.
        let to = sender.goal.to;
        let has_successor = region == HOME && (world.runs(to, database) || !is_steady(world, to));
        self.require(world, has_successor, "stopped the only primary, which has no successor");
        self.require(
            world,
            self.has_consent(sender, Consent::GiveUpLivingRegion),
            "stopped the only primary, unasked",
        );
    }
}
