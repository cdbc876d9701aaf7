//! `hagen recover status` and `hagen recover report`.

use std::io::IsTerminal;

use serde_json::{Value, json};

use super::{directory, live};
use crate::cli::args::recover as args;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::env::clock;
use crate::recover::changes::ReversibleChanges;
use crate::recover::history::RecoveryHistory;
use crate::recover::journal::RecoveryJournal;
use crate::recover::report::RecoveryReport;
use crate::recover::status::{RecoveryStatus, SharedProgress};
use crate::report::sanitize_message;

pub(crate) fn print_status(args: &args::Status, output: &mut Console) -> Result<ExitStatus, Failure> {
    let redraws = args.watch && args.format == "human" && std::io::stdout().is_terminal();
    let mut last = Value::Null;
    loop {
        let saved = directory::read_plan(&args.directory)?;
        let now = clock::now_millis();
        let shared = live::read_shared_progress(&args.directory, &saved).unwrap_or_else(|why| SharedProgress {
            entries: directory::read_entries(&args.directory),
            runner: Some(format!("this is the local journal only: {why}")),
            refusal: None,
        });
        let changes = ReversibleChanges::new(&shared.entries, &saved);
        let journal = RecoveryJournal::for_plan(shared.entries, &saved, Some(now));
        let named = args.directory.display().to_string();
        let mut status = RecoveryStatus::new(&saved.procedure, &journal, &changes, &named, now);
        status.runner = shared.runner;
        if let Some(reason) = journal.closing_reason() {
            status.mark_overtaken(format!("closed, because {reason}"));
        } else if let Some(refusal) = shared.refusal {
            status.mark_overtaken(refusal);
        }
        let state = json!([status.steps, status.runner, status.changes, status.overtaken]);
        if redraws || state != last {
            let text = if args.format == "json" {
                json!(status).to_string()
            } else {
                sanitize_message(&status.to_text())
            };
            output.print_result(&format!("{}{text}\n", if redraws { "\x1b[H\x1b[2J" } else { "" }));
        }
        if status.finished || status.overtaken || !args.watch {
            return Ok(if status.finished {
                ExitStatus::Ok
            } else {
                ExitStatus::DoesNotPass
            });
        }
        last = state;
        std::thread::sleep(std::time::Duration::from_secs(3));
    }
}

pub(crate) fn print_report(args: &args::Report, output: &mut Console) -> Result<ExitStatus, Failure> {
    let plans = args
        .directories
        .iter()
        .map(|path| directory::read_plan(path))
        .collect::<Result<Vec<_>, _>>()?;
    let each = args.directories.iter().zip(&plans);
    let reports: Vec<RecoveryReport> = each
        .map(|(path, saved)| RecoveryReport::new(&saved.procedure, &directory::read_journal(path, saved, None)))
        .collect();
    let (value, text) = match (
        reports.as_slice(),
        plans.iter().max_by_key(|saved| saved.procedure.epoch),
    ) {
        ([report], _) if !args.history && args.prometheus.is_none() => (json!(report), report.to_markdown()),
        (_, newest) => {
            let pushed = args
                .prometheus
                .as_deref()
                .zip(newest)
                .map(|(url, saved)| live::query_drills(url, saved))
                .transpose()?;
            let calendar = newest.map(|saved| saved.drills.clone()).unwrap_or_default();
            let history = RecoveryHistory::new(&reports, &pushed.unwrap_or_default(), &calendar, clock::now_millis());
            (json!(history), history.to_markdown())
        }
    };
    output.print_result(&if args.format == "json" {
        format!("{value:#}\n")
    } else {
        text
    });
    Ok(ExitStatus::Ok)
}
