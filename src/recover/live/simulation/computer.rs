//! One process of hagen on a person's computer in the simulated world.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::panic::resume_unwind;
use std::path::Path;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::commands;
use super::oracle::{Oracle, Sender};
use super::random::SeededRandom;
use super::scheduler::{Killed, Scheduler};
use super::world::World;
use crate::env::process::{ProcessExit, ProcessOutput};
use crate::recover::live::host::Host;

pub(super) struct SimulationState {
    pub world: World,
    pub oracle: Oracle,
    pub random: SeededRandom,
    pub files: BTreeMap<OsString, String>,
    /// Until this time, processes are killed and the answers to some changes get lost.
    pub calm: u64,
}

impl SimulationState {
    pub(super) fn require(&mut self, holds: bool, violation: &str) {
        self.oracle.require(&mut self.world, holds, violation);
    }
}

pub(super) struct Simulation {
    pub scheduler: Scheduler,
    /// Seconds since 1970.
    pub start: u64,
    state: Mutex<SimulationState>,
}

impl Simulation {
    pub(super) fn new(world: World, random: SeededRandom, calm: u64) -> Arc<Self> {
        let start = world.now;
        let state = SimulationState {
            world,
            oracle: Oracle::default(),
            random,
            files: BTreeMap::new(),
            calm,
        };
        Arc::new(Self {
            scheduler: Scheduler::new(),
            start,
            state: Mutex::new(state),
        })
    }

    /// The state at the present time.
    pub(super) fn lock(&self) -> MutexGuard<'_, SimulationState> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.world.advance(self.start + self.scheduler.now() / 1000);
        state
    }
}

pub(super) struct SimulatedProcess {
    pub simulation: Arc<Simulation>,
    pub sender: Sender,
    /// The task that takes the steps.
    pub task: usize,
    /// The milliseconds by which its clock is ahead.
    pub skew: u64,
    /// The scheduler's time at which it is killed.
    pub deadline: AtomicU64,
    /// It is also killed when this count runs out. The start and the end of each command count.
    pub lifetime: AtomicU64,
}

impl SimulatedProcess {
    fn end_if_killed(&self) {
        if self.simulation.scheduler.now() >= self.deadline.load(SeqCst) {
            resume_unwind(Box::new(Killed));
        }
    }

    fn count_down(&self) {
        if self.lifetime.fetch_sub(1, SeqCst) == 0 {
            self.deadline.fetch_min(self.simulation.scheduler.now(), SeqCst);
        }
        self.end_if_killed();
    }
}

impl Host for SimulatedProcess {
    fn run_program(&self, words: &[String], _: &Path, input: &str, seconds: u64) -> ProcessOutput {
        self.count_down();
        let sender = Sender {
            is_watcher: self.simulation.scheduler.running_task() != self.task,
            ..self.sender
        };
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let (output, millis) = {
            let SimulationState {
                world,
                oracle,
                random,
                calm,
                ..
            } = &mut *self.simulation.lock();
            let output = commands::answer(world, oracle, sender, &words, input);
            let is_change = matches!(
                words.get(5),
                Some(&("create" | "replace" | "apply" | "scale" | "patch"))
            );
            if output.exit == ProcessExit::TimedOut || is_change && world.now < *calm && random.one_in(80) {
                (commands::timeout(), seconds.min(30) * 1000)
            } else {
                (output, 20 + random.below(400))
            }
        };
        self.count_down();
        self.sleep(Duration::from_millis(millis));
        output
    }

    fn now_millis(&self) -> u64 {
        self.simulation.start * 1000 + self.simulation.scheduler.now() + self.skew
    }

    fn monotonic_time(&self) -> Duration {
        Duration::from_millis(self.simulation.scheduler.now())
    }

    fn sleep(&self, time: Duration) {
        self.simulation.scheduler.wait(time.as_millis() as u64);
        self.end_if_killed();
    }

    fn read_file(&self, path: &Path) -> io::Result<Vec<u8>> {
        let text = self.simulation.lock().files.get(path.as_os_str()).cloned();
        text.map(String::into_bytes)
            .ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn write_file(&self, path: &Path, text: &str) -> io::Result<()> {
        self.simulation.lock().files.insert(path.into(), text.to_owned());
        Ok(())
    }

    fn append_file(&self, path: &Path, text: &str) -> io::Result<()> {
        self.simulation
            .lock()
            .files
            .entry(path.into())
            .or_default()
            .push_str(text);
        Ok(())
    }

    fn replace_file(&self, path: &Path, old: &[u8], text: &str) -> io::Result<()> {
        if self.read_file(path)? == old {
            self.write_file(path, text)
        } else {
            Ok(())
        }
    }

    fn run_parallel(&self, count: usize, task: &(dyn Fn(usize) + Sync)) {
        self.simulation.scheduler.overlap(count, task);
        self.end_if_killed();
    }

    fn run_with_watchers(&self, pause: Duration, watchers: &[&(dyn Fn() + Sync)], main: &mut dyn FnMut()) {
        let is_over = AtomicBool::new(false);
        let watch = |index: usize| {
            self.sleep(pause);
            while !is_over.load(SeqCst) {
                watchers[index]();
                self.sleep(pause);
            }
        };
        self.simulation.scheduler.run_beside(watchers.len(), &watch, || {
            main();
            is_over.store(true, SeqCst);
        });
    }
}
