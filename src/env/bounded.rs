//! Runs work on its own thread with time and memory limits.
//!
//! Safe Rust cannot stop a thread. An abandoned one runs until the process ends, so the caller must exit soon.

use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::sync::{Arc, Mutex, Once};
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

/// Resource limits.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    /// The time limit.
    pub time: Duration,
    /// The limit on the growth of the process, in bytes. Enforced only on Linux.
    pub memory: u64,
}

/// The reason why work was abandoned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum GivenUp {
    /// The time limit was exceeded.
    Time,
    /// The memory limit was exceeded.
    Memory,
    /// The work panicked, or no thread could be started.
    Broken,
}

const POLL_INTERVAL: Duration = Duration::from_millis(5);

const THREAD_NAME: &str = "policies";

/// Stack sizes to try, in MiB. A stack overflow would abort the process; with a huge stack, endless recursion hits a
/// limit first. Only the used part takes memory.
const STACKS: [u64; 6] = [16_384, 8_192, 4_096, 2_048, 1_024, 256];

/// Returns the thread and its stack size, or `None` if no thread can be started.
fn spawn_worker(work: impl FnOnce() + Send + 'static) -> Option<(JoinHandle<()>, u64)> {
    // A failed spawn drops its closure, so send the work only after a thread has started.
    let (sender, receiver) = sync_channel::<Box<dyn FnOnce() + Send>>(1);
    let receiver = Arc::new(Mutex::new(receiver));
    for size in STACKS.map(|size| size << 20) {
        let Ok(stack) = usize::try_from(size) else { continue };
        let receiver = Arc::clone(&receiver);
        let handed = move || {
            let work = receiver.lock().ok().and_then(|receiver| receiver.recv().ok());
            if let Some(work) = work {
                work();
            }
        };
        if let Ok(thread) = Builder::new()
            .name(THREAD_NAME.to_owned())
            .stack_size(stack)
            .spawn(handed)
        {
            sender.send(Box::new(work)).ok()?;
            return Some((thread, size));
        }
    }
    None
}

/// Suppresses the worker's panic message; the caller reports the failure.
fn silence_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let before = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            if std::thread::current().name() != Some(THREAD_NAME) {
                before(panic);
            }
        }));
    });
}

/// Does the work, or gives it up.
pub(crate) fn run<T: Send + 'static>(bounds: Bounds, work: impl FnOnce() -> T + Send + 'static) -> Result<T, GivenUp> {
    let (sender, receiver) = sync_channel(1);
    let began = Instant::now();
    let before = resident_bytes();
    silence_panics();
    let spawned = spawn_worker(move || {
        // Nobody may be waiting any more.
        let _ = sender.send(work());
    });
    let Some((thread, stack)) = spawned else {
        return Err(GivenUp::Broken);
    };
    // A stack counts as memory: with half of it left there is time to give up.
    let memory = bounds.memory.min(stack / 2);
    loop {
        match receiver.recv_timeout(POLL_INTERVAL) {
            Ok(done) => {
                let _ = thread.join();
                return Ok(done);
            }
            Err(RecvTimeoutError::Disconnected) => return Err(GivenUp::Broken),
            Err(RecvTimeoutError::Timeout) => {}
        }
        if began.elapsed() > bounds.time {
            return Err(GivenUp::Time);
        }
        if let Some(before) = before
            && let Some(now) = resident_bytes()
            && now.saturating_sub(before) > memory
        {
            return Err(GivenUp::Memory);
        }
    }
}

/// `None` without `/proc`.
fn resident_bytes() -> Option<u64> {
    let text = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kibibytes: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kibibytes * 1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOUNDS: Bounds = Bounds {
        time: Duration::from_secs(20),
        memory: 64 << 20,
    };

    #[test]
    fn work_that_ends_gives_its_result() {
        assert_eq!(run(BOUNDS, || 7), Ok(7));
    }

    #[test]
    fn work_without_end_is_given_up() {
        let bounds = Bounds {
            time: Duration::from_millis(50),
            ..BOUNDS
        };
        let endless = || {
            std::thread::sleep(Duration::from_secs(2));
        };
        assert_eq!(run(bounds, endless), Err(GivenUp::Time));
    }

    #[test]
    fn a_panic_ends_without_a_result() {
        assert_eq!(
            run(BOUNDS, || assert!(std::env::args().count() == 0)),
            Err(GivenUp::Broken)
        );
    }

    #[test]
    fn work_that_takes_all_memory_is_given_up() {
        if resident_bytes().is_none() {
            return;
        }
        let greedy = || {
            let mut all: Vec<Vec<u8>> = Vec::new();
            while all.len() < 200 {
                all.push(vec![1; 1 << 20]);
                std::thread::sleep(Duration::from_millis(2));
            }
            // Hold the memory until it has been measured.
            std::thread::sleep(Duration::from_secs(1));
            all.len()
        };
        assert_eq!(run(BOUNDS, greedy), Err(GivenUp::Memory));
    }
}
