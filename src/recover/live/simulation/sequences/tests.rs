//! The sequences. `HAGEN_SCHEDULES` sets their number, and `HAGEN_SEED` the first one.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use super::super::random::SeededRandom;
use super::computer::{SequenceState, SharedSequence};
use super::engineer::{Engineer, PlanEnd};
use super::plans::{Operation, SimulatedPlan};
use super::system::{FileVersion, LOST_ROWS, Protection, START, SimulatedSystem, UNAPPROVED_DELETION};
use crate::procedure::changed::ServerObject;
use crate::recover::saved::SavedPlan;
use crate::sweep::is_full_sweep;

const SCHEDULES: u64 = 150;
const SAMPLED_SCHEDULES: u64 = 20;

fn choose_operation(engineer: &mut Engineer, files: FileVersion, has_migrated: bool) -> Operation {
    let now = engineer.shared.lock().system.now;
    let random = &mut engineer.random;
    if has_migrated && random.one_in(3) {
        Operation::Rollback
    } else if files.has_source {
        Operation::Migrate
    } else if random.one_in(2) {
        Operation::Restore(None)
    } else {
        Operation::Restore(Some(now - 1 - random.below((now - START).min(300))))
    }
}

/// Somebody finds the Cluster gone, restores the archive into the next generation without hagen, and deploys that.
fn restore_by_hand(engineer: &mut Engineer) {
    let files = {
        let system = &mut engineer.shared.lock().system;
        let Some((generation, archive)) = system.archives.last_key_value().filter(|_| system.cluster.is_none()) else {
            return;
        };
        let files = FileVersion {
            epoch: system.namespace_epoch,
            generation: generation + 1,
            has_source: false,
        };
        let rows = archive.rows.clone();
        system.create_cluster(files.generation, rows, None);
        system.object_epoch = files.epoch;
        system.apply_files(files);
        files
    };
    engineer.commit(files);
    engineer.count("restored by hand");
}

/// What happens between two operations.
fn disturb(engineer: &mut Engineer, plans: &[Arc<SimulatedPlan>]) {
    for _ in 0..engineer.random.below(3) {
        // After five hours, an attempt that can still be undone has expired.
        let pause = [30, 100, 300, 5 * 3600][engineer.random.index(4)];
        engineer.wait(pause);

        let plan = &plans[engineer.random.index(plans.len())];
        match engineer.random.below(7) {
            0 => engineer.abort(plan),
            1 | 2 => drop(engineer.pursue(plan, true)),
            3 | 4 => {
                // The newest version is drawn only if there is no other.
                let older_versions = engineer.versions.len().saturating_sub(1).max(1);
                let files = engineer.versions[engineer.random.index(older_versions)];
                let system = &mut engineer.shared.lock().system;
                system.note(&format!("apply {files:?}"));
                system.apply_files(files);
            }
            _ => restore_by_hand(engineer),
        }
    }
    engineer.wait(100);
}

fn run_sequence(seed: u64, protection: Protection) -> SharedSequence {
    let mut random = SeededRandom(seed);
    let first_files = FileVersion {
        epoch: 0,
        generation: 0,
        has_source: random.one_in(3),
    };
    let shared = SharedSequence(Arc::new(Mutex::new(SequenceState {
        system: SimulatedSystem::new(first_files, protection),
        files: BTreeMap::new(),
        consents: BTreeMap::new(),
    })));
    let mut engineer = Engineer {
        shared: shared.clone(),
        has_stored_plans: random.one_in(4),
        random,
        versions: vec![first_files],
    };

    let mut plans: Vec<Arc<SimulatedPlan>> = Vec::new();
    for number in 0..2 + engineer.random.below(2) {
        let newest = engineer.versions.len() - 1;
        let is_stale = engineer.random.one_in(4);
        let files = engineer.versions[if is_stale {
            engineer.random.index(newest + 1)
        } else {
            newest
        }];
        let has_migrated = plans.iter().any(|plan| plan.operation == Operation::Migrate);
        let operation = choose_operation(&mut engineer, files, has_migrated);

        if matches!(operation, Operation::Restore(_)) && engineer.random.one_in(4) {
            shared.lock().system.delete_cluster();
        }

        let directory = format!("plan-{number}");
        shared
            .lock()
            .system
            .note(&format!("{directory}: {operation:?} from {files:?}"));
        let plan = Arc::new(SimulatedPlan::new(
            directory,
            files,
            operation,
            engineer.has_stored_plans,
        ));
        let is_first = plans.is_empty();
        let may_stop = engineer.random.below(3) < if is_first { 2 } else { 1 };
        match engineer.pursue(&plan, may_stop) {
            PlanEnd::Finished if operation == Operation::Rollback => engineer.count("rolled back"),
            PlanEnd::Finished if !is_first => engineer.count("finished a later operation"),
            PlanEnd::Refused => engineer.count("refused a stale plan"),
            PlanEnd::Finished | PlanEnd::Interrupted | PlanEnd::Failed => {}
        }
        plans.push(plan);
        disturb(&mut engineer, &plans);
    }

    // The engineer tidies up. Each plan is run once more, or aborted.
    for plan in &plans {
        if engineer.random.one_in(3) {
            engineer.pursue(plan, false);
        }
        engineer.abort(plan);
        engineer.wait(100);
    }
    if shared.lock().system.rows_in_use().is_some() {
        engineer.count("serves at the end");
    }
    shared
}

fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().unwrap())
}

fn schedule_count() -> u64 {
    let default = if is_full_sweep() { SCHEDULES } else { SAMPLED_SCHEDULES };
    setting("HAGEN_SCHEDULES", default)
}

type SeedsByText = BTreeMap<&'static str, Vec<u64>>;

/// The seeds that show each violation, and those that show each outcome.
fn run_sequences(first: u64, count: u64, protection: Protection) -> (SeedsByText, SeedsByText) {
    let mut violations = SeedsByText::new();
    let mut outcomes = SeedsByText::new();
    for seed in first..first + count {
        let shared = run_sequence(seed, protection);
        let system = &shared.lock().system;
        if count == 1 {
            println!("{}", system.trace.join("\n"));
        }
        for violation in &system.violations {
            violations.entry(violation).or_default().push(seed);
        }
        for outcome in &system.outcomes {
            outcomes.entry(outcome).or_default().push(seed);
        }
    }
    (violations, outcomes)
}

#[test]
fn no_sequence_has_two_writers_or_loses_a_row_without_an_approval() {
    let count = schedule_count();
    let (violations, outcomes) = run_sequences(setting("HAGEN_SEED", 0), count, Protection::Current);
    for (outcome, seeds) in &outcomes {
        println!("{outcome}: {}", seeds.len());
    }
    assert!(
        violations.is_empty(),
        "HAGEN_SEED=N HAGEN_SCHEDULES=1 prints a trace: {violations:?}"
    );

    // A runner that refuses everything violates nothing. A sample is too small for the shares of the rarer outcomes.
    let served = outcomes.get("serves at the end").map_or(0, Vec::len) as u64;
    assert!(count < SAMPLED_SCHEDULES || served >= count / 2);
    for (outcome, percent) in [
        ("serves at the end", 75),
        ("finished a later operation", 35),
        ("rolled back", 2),
        ("refused a stale plan", 5),
        ("refused a stale apply", 5),
        ("closed an overtaken plan", 15),
        ("was told to finish", 5),
        ("aborted", 5),
        ("restored by hand", 1),
    ] {
        let seen = outcomes.get(outcome).map_or(0, Vec::len) as u64;
        assert!(count < SCHEDULES || seen >= count * percent / 100, "too few: {outcome}");
    }
}

#[test]
fn the_same_sequences_lose_rows_if_a_run_sees_only_what_0_5_0_saw() {
    let (violations, _) = run_sequences(0, schedule_count(), Protection::None);
    println!("{violations:?}");
    assert!(violations.contains_key(UNAPPROVED_DELETION) && violations.contains_key(LOST_ROWS));
}

#[test]
fn a_restore_of_0_4_0_names_its_cluster() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/recoveries/0.4.0/plan.json");
    let saved = SavedPlan::parse(&std::fs::read(path).unwrap()).unwrap();
    let object = saved.procedure.changed[0].object.as_ref();
    assert!(matches!(object, Some(ServerObject::Cluster(name)) if name == "postgres-main"));
}
