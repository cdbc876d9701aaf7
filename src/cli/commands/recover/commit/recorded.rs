//! Tells a run what the user's files have recorded of its plan. A commit edits those files, and the run must go on.

use std::path::Path;

use super::own_files::OwnFiles;
use super::stored::{StoredBlueprint, fields_of};
use crate::cli::args::Configured;
use crate::cli::commands::recover::directory;
use crate::cli::output::Console;
use crate::plan::address::shell_word;
use crate::recover::commit::progress::has_reached_commit;
use crate::recover::saved::SavedPlan;

/// What the user's files have of a recovery.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RecordedOutcome {
    /// The files are from before the recovery, or hagen cannot find them.
    Nothing,
    /// The files have exactly the fields of a stage.
    Stage,
    /// The files have a higher epoch than the plan began with, and also other changes.
    StageAndEdits,
}

impl RecordedOutcome {
    pub(crate) fn read(root: &Path, saved: &SavedPlan) -> Self {
        Self::compare(root, saved).map_or(Self::Nothing, |comparison| comparison.outcome)
    }

    fn compare(root: &Path, saved: &SavedPlan) -> Option<FileComparison> {
        let nearest = Configured {
            config: None,
            no_config: false,
        };
        let stored = StoredBlueprint::read(root, saved).ok()?;
        let own = OwnFiles::find(&stored, &[], &nearest, &mut Console::silent()).ok()?;
        let current = fields_of(&own.texts);
        let planned = stored.planned_fields();

        let outcome = if planned.stages.values().any(|stage| stage.views == current.views) {
            Self::Stage
        } else if current.epoch(stored.environment()) > u64::from(saved.procedure.epoch) {
            Self::StageAndEdits
        } else {
            Self::Nothing
        };
        let last = planned.stages.keys().next_back().copied();
        Some(FileComparison {
            outcome,
            lacks_last_stage: planned.recorded_stage(&current).is_ok_and(|stage| stage < last),
        })
    }
}

struct FileComparison {
    outcome: RecordedOutcome,
    lacks_last_stage: bool,
}

/// The line that names the commit, if the run has come that far and the user's files lack its last stage.
pub(crate) fn commit_advice(root: &Path, saved: &SavedPlan, named: &str) -> Option<String> {
    if !has_reached_commit(&directory::read_journal(root, saved, None)) {
        return None;
    }
    RecordedOutcome::compare(root, saved)?.lacks_last_stage.then(|| {
        format!(
            "Unless you have copied the plan's overlay, update your blueprint with: hagen recover commit {}",
            shell_word(named)
        )
    })
}
