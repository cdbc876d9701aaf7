//! Prints results to stdout and everything else to stderr. A closed pipe is not an error.

use std::io::{ErrorKind, IsTerminal, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use super::args::{Color, FindingsFormat, Global};
use super::{Failure, paths};
use crate::report::coverage::{LocatedGap, summarize_gaps};
use crate::report::{
    CheckFormat, Format, Look, Places, Section, check_report, count, failing, render, sanitize_message,
};

/// The two streams.
pub(crate) struct Console {
    color: Color,
    quiet: bool,
    verbose: bool,
    failed: bool,
}

impl Console {
    /// The streams of this process.
    pub(crate) fn new(global: &Global) -> Self {
        Self {
            color: global.color,
            quiet: global.quiet,
            verbose: global.verbose,
            failed: false,
        }
    }

    /// Suppresses notes and details.
    pub(crate) const fn silent() -> Self {
        Self {
            color: Color::Never,
            quiet: true,
            verbose: false,
            failed: false,
        }
    }

    /// The number of locations to list for each kind of finding.
    pub(crate) const fn location_limit(&self) -> Places {
        if self.verbose { Places::All } else { Places::Few }
    }

    pub(crate) const fn is_verbose(&self) -> bool {
        self.verbose
    }

    pub(crate) const fn is_quiet(&self) -> bool {
        self.quiet
    }

    /// Whether something could not be written.
    pub(crate) const fn has_failed(&self) -> bool {
        self.failed
    }

    /// A result. Only the first failure to write is reported.
    pub(crate) fn print_result(&mut self, text: &str) {
        let mut stream = std::io::stdout().lock();
        if let Err(error) = stream.write_all(text.as_bytes()).and_then(|()| stream.flush())
            && error.kind() != ErrorKind::BrokenPipe
            && !std::mem::replace(&mut self.failed, true)
        {
            self.print_failure(&Failure::from_io("write", Path::new("standard output"), &error));
        }
    }

    /// A long result: through a pager on a terminal, as git does it, with the same defaults.
    pub(crate) fn print_paged(&mut self, text: &str) {
        let variable = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
        let pager = variable("HAGEN_PAGER")
            .or_else(|| variable("PAGER"))
            .unwrap_or_else(|| "less".to_owned());
        if !std::io::stdout().is_terminal() || pager == "cat" {
            return self.print_result(text);
        }
        let mut command = Command::new("sh");
        command.arg("-c").arg(&pager).stdin(Stdio::piped());
        for (name, value) in [("LESS", "FRX"), ("LV", "-c")] {
            if variable(name).is_none() {
                command.env(name, value);
            }
        }
        let Ok(mut child) = command.spawn() else {
            return self.print_result(text);
        };
        // The user may quit the pager early.
        if let Some(mut input) = child.stdin.take() {
            let _ = input.write_all(text.as_bytes());
        }
        // 126, 127: there is no such program.
        let status = child.wait().ok().and_then(|status| status.code());
        if matches!(status, Some(126 | 127)) {
            self.print_result(text);
        }
    }

    /// Whether results are coloured; by default only on a terminal.
    pub(crate) fn colors_results(&self) -> bool {
        match self.color {
            Color::Always => true,
            Color::Never => false,
            Color::Auto => {
                std::io::stdout().is_terminal()
                    && anstream::AutoStream::choice(&std::io::stdout()) != anstream::ColorChoice::Never
            }
        }
    }

    /// Prints to stderr, unless `--quiet` is set.
    pub(crate) fn note(&mut self, text: &str) {
        if !self.quiet {
            self.write_stderr(&format!("{}\n", sanitize_message(text)));
        }
    }

    /// Prints to stderr, only with `--verbose`.
    pub(crate) fn detail(&mut self, text: &str) {
        if self.verbose {
            self.write_stderr(&format!("{}\n", sanitize_message(text)));
        }
    }

    /// Findings: for people to stderr, with `--quiet` only those that the command fails because of; for programs to
    /// stdout.
    pub(crate) fn print_findings(&mut self, sections: &[Section<'_>], format: FindingsFormat) {
        match format {
            FindingsFormat::Json => return self.print_result(&render(sections, Format::Json, self.report_style())),
            FindingsFormat::Github => self.print_result(&self.github_annotations(sections)),
            FindingsFormat::Human => {}
        }
        self.print_human(sections, |sections, look| {
            let [errors, warnings, _] = count(sections);
            let plural = |n: usize, word: &str| format!("{n} {word}{}", if n == 1 { "" } else { "s" });
            let parts = [(errors, "error"), (warnings, "warning")]
                .into_iter()
                .filter(|(n, _)| *n > 0);
            let parts: Vec<String> = parts.map(|(n, word)| plural(n, word)).collect();
            let end = if parts.is_empty() {
                String::new()
            } else {
                format!("{}\n", parts.join(", "))
            };
            render(sections, Format::Human, look) + &end
        });
    }

    /// Findings as commands to a runner of GitHub Actions.
    pub(crate) fn github_annotations(&self, sections: &[Section<'_>]) -> String {
        paths::for_forge(sections, |sections| {
            check_report(sections, &[], CheckFormat::Github, self.report_style(), Places::All)
        })
    }

    /// The report of `check` for people, to stderr.
    pub(crate) fn print_report(&mut self, sections: &[Section<'_>], gaps: &[LocatedGap]) {
        let places = self.location_limit();
        let listed = if self.quiet { &[][..] } else { gaps };
        self.print_human(sections, |sections, look| {
            check_report(sections, listed, CheckFormat::Human, look, places)
        });
        if self.quiet {
            self.print_gap_summary(gaps);
        }
    }

    /// Counts the things that were not judged, even with `--quiet`: silence would read as a clean result.
    pub(crate) fn print_gap_summary(&mut self, gaps: &[LocatedGap]) {
        if let Some(summary) = summarize_gaps(gaps) {
            self.write_stderr(&format!("{summary}\n"));
        }
    }

    /// Prints findings to stderr; with `--quiet`, only the failing ones.
    fn print_human(&mut self, sections: &[Section<'_>], text: impl Fn(&[Section<'_>], Look) -> String) {
        let look = self.report_style();
        if !self.quiet {
            return self.write_stderr(&text(sections, look));
        }
        let failing = failing(sections);
        if failing.iter().any(|findings| !findings.is_empty()) {
            let kept = sections
                .iter()
                .zip(&failing)
                .map(|(section, findings)| Section { findings, ..*section });
            self.write_stderr(&text(&kept.collect::<Vec<_>>(), look));
        }
    }

    pub(crate) fn print_failure(&mut self, failure: &Failure) {
        let hint = failure
            .hint
            .as_ref()
            .map(|hint| format!("help: {}\n", sanitize_message(hint)))
            .unwrap_or_default();
        self.write_stderr(&format!("error: {}\n{hint}", sanitize_message(&failure.message)));
    }

    /// Prints to stderr, even with `--quiet`.
    pub(crate) fn print_stderr(&mut self, text: &str) {
        self.write_stderr(text);
    }

    /// The colour and width of human-readable reports.
    pub(crate) fn report_style(&self) -> Look {
        let terminal = std::io::stderr().is_terminal();
        let color = match self.color {
            Color::Always => true,
            Color::Never => false,
            Color::Auto => terminal && anstream::AutoStream::choice(&std::io::stderr()) != anstream::ColorChoice::Never,
        };
        Look { color, width: 140 }
    }

    fn write_stderr(&mut self, text: &str) {
        let mut stream = std::io::stderr().lock();
        if let Err(error) = stream.write_all(text.as_bytes())
            && error.kind() != ErrorKind::BrokenPipe
        {
            self.failed = true;
        }
    }
}
