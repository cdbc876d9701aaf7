//! `hagen recover leftovers`: checks whether the source of a migration can be removed.

use std::path::Path;

use super::{directory, live};
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure, paths};
use crate::procedure::guided::GuidedScript;
use crate::recover::live::journal_store::JournalStore;
use crate::recover::live::referrers::SourceReferrers;
use crate::report::sanitize_message;

/// The seconds for the script, which may first wait for a primary of the new cluster.
const SCRIPT_LIMIT: u64 = 600;

pub(crate) fn run(plan: &Path, output: &mut Console) -> Result<ExitStatus, Failure> {
    let saved = directory::read_plan(plan)?;
    let store = JournalStore::new(&saved, &paths::normalize(plan));
    let Some(scope) = &saved.procedure.migration else {
        return Err(
            Failure::new(format!("{} is not the plan of a migration", plan.display()))
                .hint("name the directory that `hagen recover plan --migrate` has written"),
        );
    };
    live::identify_lease_cluster(&store).map_err(Failure::new)?;

    let mut findings = check_source(&store);
    if let Some(referrers) = SourceReferrers::find(&store) {
        findings.extend(referrers.describe());
        findings.extend(referrers.gaps);
    }
    for line in &findings {
        output.print_result(&format!("{}\n", sanitize_message(line)));
    }

    if findings.is_empty() {
        output.print_result(&format!(
            "{} has not changed since the cutover. No client is connected to the migrated databases there, and no \
             workload's settings refer to it.\n",
            scope.source
        ));
        return Ok(ExitStatus::Ok);
    }
    output.print_result("Do not remove the source before you have resolved each of these.\n");
    Ok(ExitStatus::DoesNotPass)
}

/// The record is asked instead of the journal, because a rollback changes only the record.
fn check_source(store: &JournalStore<'_>) -> Vec<String> {
    let ask = |words: &[&str]| {
        let call = GuidedScript::Migrate.command(words);
        store.executor.output(&call.with_timeout(SCRIPT_LIMIT))
    };
    let answer = ask(&["facts", "settled"]).and_then(|settled| {
        if settled.is_empty() {
            Ok("The migration has not finished, or it was rolled back.".to_owned())
        } else {
            ask(&["strays"])
        }
    });
    match answer {
        Ok(text) => text.lines().map(str::to_owned).collect(),
        Err(why) => vec![format!("The source is not checked: {why}")],
    }
}
