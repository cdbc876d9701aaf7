//! The computer on which a recovery runs: its programs, clocks, files and threads.
//!
//! A run reaches the outside only through [`Host`], so that the simulation can run it in virtual time.

use std::io;
use std::path::Path;
use std::sync::LazyLock;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use crate::env::process::{self, ProcessOutput};
use crate::env::{Env, Guard, Os, clock, os};
use crate::procedure::call::PATCH_FROM_INPUT;

pub(crate) trait Host: Send + Sync {
    /// Runs a program, and stops it after `seconds`.
    fn run_program(&self, words: &[String], directory: &Path, input: &str, seconds: u64) -> ProcessOutput;

    /// The login or proxy, if any, that kept an unanswered command from leaving this computer.
    fn find_obstacle(&self, _words: &[String], _ran: &ProcessOutput) -> Option<String> {
        None
    }

    /// The milliseconds since 1970. This clock may jump.
    fn now_millis(&self) -> u64;

    /// The time since an arbitrary moment. This clock never goes back.
    fn monotonic_time(&self) -> Duration;

    /// The time since an earlier [`Host::monotonic_time`].
    fn elapsed(&self, since: Duration) -> Duration {
        self.monotonic_time().saturating_sub(since)
    }

    fn sleep(&self, time: Duration);

    fn read_file(&self, path: &Path) -> io::Result<Vec<u8>>;

    fn write_file(&self, path: &Path, text: &str) -> io::Result<()>;

    /// Returns when the text is on the disk.
    fn append_file(&self, path: &Path, text: &str) -> io::Result<()>;

    /// Replaces a file at once, unless somebody has appended to it since it held `old`.
    fn replace_file(&self, path: &Path, old: &[u8], text: &str) -> io::Result<()>;

    /// Calls `task` with each index below `count`, side by side.
    fn run_parallel(&self, count: usize, task: &(dyn Fn(usize) + Sync));

    /// Runs `main` once. Beside it, each watcher is repeated with a pause before each call.
    fn run_with_watchers(&self, pause: Duration, watchers: &[&(dyn Fn() + Sync)], main: &mut dyn FnMut());
}

/// Waits up to five seconds for the lock that keeps `approve` from appending to a file while a run replaces it.
fn lock_beside(path: &Path) -> io::Result<Guard> {
    for _ in 0..500 {
        if let Some(guard) = Os.lock(&path.with_extension("lock"))? {
            return Ok(guard);
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    Err(io::ErrorKind::WouldBlock.into())
}

impl Host for Os {
    fn run_program(&self, words: &[String], directory: &Path, input: &str, seconds: u64) -> ProcessOutput {
        let mut words = words.to_vec();
        // Another hagen on the PATH may be another version. The plan's scripts find this one through the variable.
        let own = std::env::current_exe().ok();
        if let Some((first, own)) = words.first_mut().filter(|word| *word == "hagen").zip(own.as_ref()) {
            *first = own.display().to_string();
        }
        let variables = own.as_deref().map(|own| ("HAGEN_PROGRAM", own));
        // Windows has no file for the input.
        if let Some(flag) = words.iter_mut().find(|word| cfg!(windows) && *word == PATCH_FROM_INPUT) {
            *flag = format!("--patch={input}");
        }
        process::run(&words, directory, variables.as_slice(), input, seconds)
    }

    fn find_obstacle(&self, words: &[String], ran: &ProcessOutput) -> Option<String> {
        super::obstacle::find_obstacle(words, ran)
    }

    fn now_millis(&self) -> u64 {
        clock::now_millis()
    }

    fn monotonic_time(&self) -> Duration {
        static START: LazyLock<Instant> = LazyLock::new(Instant::now);
        START.elapsed()
    }

    fn sleep(&self, time: Duration) {
        std::thread::sleep(time);
    }

    fn read_file(&self, path: &Path) -> io::Result<Vec<u8>> {
        self.read(path)
    }

    fn write_file(&self, path: &Path, text: &str) -> io::Result<()> {
        self.write(path, text.as_bytes(), false)
    }

    fn append_file(&self, path: &Path, text: &str) -> io::Result<()> {
        // A lock that cannot be had must not stop a recovery.
        let _lock = lock_beside(path);
        os::append_synced(path, text)
    }

    fn replace_file(&self, path: &Path, old: &[u8], text: &str) -> io::Result<()> {
        let _lock = lock_beside(path)?;
        let next = path.with_extension("next");
        if self.read(path)? != old {
            return Ok(());
        }
        self.write_file(&next, text)?;
        self.sync(&next)?;
        self.rename(&next, path)?;
        path.parent().map_or(Ok(()), |directory| self.sync(directory))
    }

    fn run_parallel(&self, count: usize, task: &(dyn Fn(usize) + Sync)) {
        // The tasks mostly wait, so each has a thread.
        std::thread::scope(|scope| {
            for index in 0..count {
                scope.spawn(move || task(index));
            }
        });
    }

    fn run_with_watchers(&self, pause: Duration, watchers: &[&(dyn Fn() + Sync)], main: &mut dyn FnMut()) {
        std::thread::scope(|scope| {
            // Dropping a sender ends its watcher, also in a panic.
            let mut senders = Vec::new();
            for watcher in watchers {
                let (sender, stop) = channel::<()>();
                senders.push(sender);
                scope.spawn(move || {
                    while stop.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
                        watcher();
                    }
                });
            }
            main();
        });
    }
}
