//! The scripts in a plan that do the work of a restore, a migration or its rollback, and record what they have seen.

use crate::procedure::call::{CommandCall, Expect, StepCheck};

/// The paths in the plan.
pub(crate) const SCRIPT: &str = "steps/restore.sh";
pub(crate) const MIGRATE_SCRIPT: &str = "steps/migrate.sh";
pub(crate) const ROLLBACK_SCRIPT: &str = "steps/rollback.sh";
/// A copy that takes longer than expected is still faster than a new copy, so only a week ends it.
const WEEK: u64 = 7 * 86_400;

#[derive(Clone, Copy)]
pub(crate) enum GuidedScript {
    Restore,
    Migrate,
    Rollback,
}

impl GuidedScript {
    /// Names its log in the plan's directory, and the journal value that holds its record.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Restore => "restore",
            Self::Migrate => "migrate",
            Self::Rollback => "rollback",
        }
    }

    pub(crate) fn command(self, words: &[&str]) -> CommandCall {
        let path = match self {
            Self::Restore => SCRIPT,
            Self::Migrate => MIGRATE_SCRIPT,
            Self::Rollback => ROLLBACK_SCRIPT,
        };
        CommandCall::new(&["bash", path]).with_args(words).with_timeout(120)
    }

    /// A command whose time depends on the size of the database.
    pub(super) fn long_command(self, verb: &str) -> CommandCall {
        self.command(&[verb]).with_timeout(WEEK)
    }

    /// The script records a fact only after it has seen it.
    pub(super) fn has_fact(self, name: &str, statement: &str) -> StepCheck {
        let description = format!("{statement}, and the command prints a value");
        self.command(&["facts", name])
            .into_check(Expect::PrintsSomething, description)
            .check_once()
    }

    pub(super) fn prints_nothing(self, words: &[&str], statement: &str) -> StepCheck {
        let description = format!("{statement}, and the command prints nothing");
        self.command(words)
            .into_check(Expect::Prints(String::new()), description)
    }
}
