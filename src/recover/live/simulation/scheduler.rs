//! Virtual time. Each task has a thread, but only the one that is due runs, so a seed always gives the same order.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};

#[derive(Default)]
struct Agenda {
    /// Milliseconds since the start.
    now: u64,
    running: usize,
    /// The waiting tasks, by the time at which they go on.
    waiting: BTreeSet<(u64, usize)>,
    signals: Vec<Arc<Condvar>>,
    /// Inside [`Scheduler::overlap`]: the time that the current branch has taken.
    branch: Option<u64>,
}

impl Agenda {
    fn start_next(&mut self) {
        let former = self.running;
        (self.now, self.running) = self.waiting.pop_first().unwrap();
        if self.running != former {
            self.signals[self.running].notify_one();
        }
    }
}

pub(super) struct Scheduler(Mutex<Agenda>);

fn await_turn(agenda: MutexGuard<'_, Agenda>, task: usize) {
    let signal = Arc::clone(&agenda.signals[task]);
    drop(signal.wait_while(agenda, |agenda| agenda.running != task));
}

impl Scheduler {
    /// The caller is the first task.
    pub(super) fn new() -> Self {
        Self(Mutex::new(Agenda {
            signals: vec![Arc::default()],
            ..Agenda::default()
        }))
    }

    fn lock(&self) -> MutexGuard<'_, Agenda> {
        self.0.lock().unwrap()
    }

    pub(super) fn now(&self) -> u64 {
        self.lock().now
    }

    pub(super) fn running_task(&self) -> usize {
        self.lock().running
    }

    pub(super) fn wait(&self, millis: u64) {
        let mut agenda = self.lock();
        if let Some(taken) = &mut agenda.branch {
            *taken += millis;
            return;
        }
        let due = agenda.now + millis;
        let task = agenda.running;
        agenda.waiting.insert((due, task));
        agenda.start_next();
        await_turn(agenda, task);
    }

    /// All branches see the world of this moment, and the slowest decides how long they take. So their answers are as
    /// stale as they can be.
    pub(super) fn overlap(&self, count: usize, branch: &dyn Fn(usize)) {
        let outer = self.lock().branch;
        let mut longest = 0;
        for index in 0..count {
            self.lock().branch = Some(0);
            branch(index);
            longest = longest.max(self.lock().branch.unwrap_or_default());
        }
        self.lock().branch = outer;
        self.wait(longest);
    }

    /// Runs a task to its end or its panic.
    pub(super) fn catch<R>(&self, task: impl FnOnce() -> R) -> std::thread::Result<R> {
        catch_unwind(AssertUnwindSafe(task)).inspect_err(|_| self.lock().branch = None)
    }

    /// Runs `count` new tasks beside `main`, and waits for all.
    pub(super) fn run_beside(&self, count: usize, task: &(dyn Fn(usize) + Sync), main: impl FnOnce()) {
        let results = Mutex::new(Vec::new());
        let result = std::thread::scope(|scope| {
            for index in 0..count {
                let mut agenda = self.lock();
                let now = agenda.now;
                let id = agenda.signals.len();
                let results = &results;
                agenda.signals.push(Arc::default());
                agenda.waiting.insert((now, id));
                scope.spawn(move || {
                    await_turn(self.lock(), id);
                    let result = self.catch(|| task(index));
                    results.lock().unwrap().push(result);
                    self.lock().start_next();
                });
            }
            let result = self.catch(main);
            while results.lock().unwrap().len() < count {
                self.wait(5000);
            }
            result
        });
        // The message of a real panic has been printed. It must not hide behind the silent one of a kill.
        let panics = results
            .into_inner()
            .unwrap()
            .into_iter()
            .chain([result])
            .filter_map(Result::err);
        if let Some(panic) = panics.min_by_key(|panic| panic.is::<Killed>()) {
            resume_unwind(panic);
        }
    }
}

/// Unwinds the tasks of a process that was killed.
pub(super) struct Killed;
