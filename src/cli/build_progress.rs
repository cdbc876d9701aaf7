//! Shows on stderr how far a long series of builds has come.

use std::io::{IsTerminal as _, Write as _};
use std::time::{Duration, Instant};

use super::output::Console;

const TERMINAL_DELAY: Duration = Duration::from_secs(1);
const TERMINAL_INTERVAL: Duration = Duration::from_millis(100);
/// A log keeps every line, so it gets few of them.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// One line that a terminal rewrites and a log repeats. A short run shows nothing.
pub(crate) struct ProgressLine {
    /// The earliest time of the next line; `None` with `--quiet`.
    due: Option<Instant>,
    is_terminal: bool,
    /// The number of columns to overwrite on the terminal.
    width: usize,
}

impl ProgressLine {
    pub(crate) fn new(console: &Console) -> Self {
        let is_terminal = std::io::stderr().is_terminal();
        let delay = if is_terminal { TERMINAL_DELAY } else { LOG_INTERVAL };
        Self {
            due: (!console.is_quiet()).then(|| Instant::now() + delay),
            is_terminal,
            width: 0,
        }
    }

    /// `known` grows during a run, because each build may reveal further builds.
    pub(crate) fn show(&mut self, finished: usize, known: usize) {
        let now = Instant::now();
        if self.due.is_none_or(|due| now < due) {
            return;
        }

        let text = format!("Finished {finished} of the {known} builds found so far");
        if self.is_terminal {
            self.width = self.width.max(text.len());
            write_progress(&format!("\r{text:0$}", self.width));
            self.due = Some(now + TERMINAL_INTERVAL);
        } else {
            write_progress(&format!("{text}\n"));
            self.due = Some(now + LOG_INTERVAL);
        }
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        if self.width > 0 {
            write_progress(&format!("\r{}\r", " ".repeat(self.width)));
        }
    }
}

/// A lost line of progress is no reason to fail the run.
fn write_progress(text: &str) {
    let _ = std::io::stderr().write_all(text.as_bytes());
}
