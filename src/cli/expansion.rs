//! Sets the budget for what a command may expand, and explains a refusal.

use super::args::Command;
use super::{ExitStatus, Failure};
use crate::document::expansion::{BudgetSpent, DEFAULT_BUDGET_MIB, within_budget};

const VARIABLE: &str = "HAGEN_MAX_EXPANSION_MIB";

/// Whether a command reads the files of a repository. A recovery parses its own files again and again for hours.
pub(super) const fn has_budget(command: &Command) -> bool {
    matches!(
        command,
        Command::Assess(_)
            | Command::Charts(_)
            | Command::Check(_)
            | Command::Diff(_)
            | Command::Graph(_)
            | Command::Import(_)
    )
}

/// Runs a command, and calls `on_refusal` if its input expands to more than the budget.
pub(super) fn run_within_budget(
    run: impl FnOnce() -> Result<ExitStatus, Failure>,
    on_refusal: impl FnOnce(),
) -> Result<ExitStatus, Failure> {
    let budget = read_budget()?;
    within_budget(budget, run).unwrap_or_else(|BudgetSpent| {
        on_refusal();
        let why = format!(
            "the input expands to more than {budget} MiB through YAML aliases, bases, patches, generators or \
             variables, so hagen gives no result"
        );
        let hint = format!(
            "look for a large value that is repeated very often, or name fewer files; if you trust them, raise \
             `{VARIABLE}`"
        );
        Err(Failure::new(why).hint(hint))
    })
}

fn read_budget() -> Result<usize, Failure> {
    let Some(written) = std::env::var_os(VARIABLE).filter(|written| !written.is_empty()) else {
        return Ok(DEFAULT_BUDGET_MIB);
    };
    written.to_string_lossy().parse().map_err(|_| {
        Failure::new(format!("`{VARIABLE}` is not a whole number")).hint(format!(
            "set it to a number of MiB; the default is {DEFAULT_BUDGET_MIB}"
        ))
    })
}
