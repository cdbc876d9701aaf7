//! `hagen charts`: lists or downloads the remote charts that an entry needs and that `--charts` lacks.

use std::collections::BTreeSet;

use crate::cli::args::charts::ChartsArgs;
use crate::cli::build_progress::ProgressLine;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::diagnostics::gap::GapReason;
use crate::manifest_build::chart_pull::ChartPuller;
use crate::manifest_build::{
    self, BuildEntry, BuildRepository, BuildRunner, ChartDirectory, ClusterChoice, ExpandedEntry, FormerFiles,
};
use crate::report::one_line;

pub(super) fn run(args: &ChartsArgs, console: &mut Console) -> Result<ExitStatus, Failure> {
    for path in args.entry.iter().chain(&args.values) {
        path.metadata()
            .map_err(|error| Failure::from_io("read", path, &error))?;
    }
    let mut search = ChartSearch {
        args,
        repository: BuildRepository::new(&args.entry, &[], FormerFiles::default()),
        runner: BuildRunner::new(args.build_timeout),
        console,
    };

    let expanded = if args.pull {
        search.pull_missing()?
    } else {
        search.list_missing()?
    };
    search.print_summary(&expanded);
    if args.pull && !expanded.missing_charts.is_empty() {
        return Ok(ExitStatus::DoesNotPass);
    }
    Ok(ExitStatus::Ok)
}

struct ChartSearch<'a> {
    args: &'a ChartsArgs,
    repository: BuildRepository,
    runner: BuildRunner,
    console: &'a mut Console,
}

impl ChartSearch<'_> {
    /// Reads the entry with the charts that the directory contains now.
    fn expand(&mut self) -> Result<ExpandedEntry, Failure> {
        if self.args.charts.exists() {
            self.repository.charts = ChartDirectory::open(&self.args.charts)?;
        }
        let entry = BuildEntry {
            paths: self.args.entry.clone(),
            values: self.args.values.clone(),
            clusters: self
                .args
                .cluster
                .clone()
                .map_or(ClusterChoice::All, ClusterChoice::Named),
            ..BuildEntry::default()
        };
        let mut progress = ProgressLine::new(self.console);
        let expanded = manifest_build::expand_entry(&mut self.repository, &self.runner, &entry, &mut |step| {
            progress.show(step.finished, step.known);
        });
        match expanded.error {
            Some(error) => Err(error.into()),
            None => Ok(expanded),
        }
    }

    fn list_missing(&mut self) -> Result<ExpandedEntry, Failure> {
        let expanded = self.expand()?;
        let commands = expanded
            .missing_charts
            .iter()
            .filter_map(|chart| chart.pull_command().ok());
        for command in commands.collect::<BTreeSet<_>>() {
            self.console
                .print_result(&format!("{}\n", command.for_shell(&self.args.charts)));
        }
        Ok(expanded)
    }

    /// A chart may deploy further releases, so this repeats until a round downloads nothing.
    fn pull_missing(&mut self) -> Result<ExpandedEntry, Failure> {
        let directory = &self.args.charts;
        let puller = ChartPuller::new(&self.repository, directory)?;
        std::fs::create_dir_all(directory).map_err(|error| Failure::from_io("create", directory, &error))?;

        let mut tried = BTreeSet::new();
        loop {
            let expanded = self.expand()?;
            let mut has_new_chart = false;
            for chart in &expanded.missing_charts {
                let Some(command) = chart.pull_command().ok().filter(|command| !tried.contains(command)) else {
                    continue;
                };
                match puller.pull(chart, &command) {
                    Ok(path) => {
                        self.console.note(&format!("Pulled {}", path.display()));
                        has_new_chart = true;
                    }
                    Err(error) => {
                        let failure = Failure::new(format!("cannot pull the chart {}: {error}", chart.label()));
                        let hint = format!("try it yourself: {}", command.for_shell(directory));
                        self.console.print_failure(&failure.hint(hint));
                    }
                }
                tried.insert(command);
            }
            if !has_new_chart {
                return Ok(expanded);
            }
        }
    }

    fn print_summary(&mut self, expanded: &ExpandedEntry) {
        let mut commands = BTreeSet::new();
        let mut refusals = BTreeSet::new();
        for chart in &expanded.missing_charts {
            match chart.pull_command() {
                Ok(command) => commands.insert(command),
                Err(refusal) => refusals.insert(format!("{}: {}", chart.label(), refusal.next_step())),
            };
        }
        for refusal in &refusals {
            self.console
                .print_stderr(&format!("warning: cannot pull the chart {refusal}\n"));
        }

        let directory = self.args.charts.display();
        self.console.note(&match commands.len() + refusals.len() {
            0 => format!("No chart is missing from {directory} for the releases that hagen found."),
            1 => format!("1 chart is missing from {directory}."),
            count => format!("{count} charts are missing from {directory}."),
        });
        if !self.args.pull && !commands.is_empty() {
            self.console
                .note("Add --pull to run these commands, if you trust this revision.");
        }

        let mut unread = expanded
            .gaps
            .iter()
            .filter(|gap| gap.reason != GapReason::MissingChart)
            .peekable();
        if unread.peek().is_some() {
            self.console
                .note("Some parts of the entry were not read and may need more charts; --verbose lists them.");
        }
        for gap in unread {
            let subject = gap.deployer.as_ref().map_or("the entry", |deployer| &deployer.label);
            self.console
                .detail(&format!("  {}: {}", one_line(subject), one_line(&gap.cause)));
        }
    }
}
