//! Tells why a plan no longer fits its files.

use std::path::{Path, PathBuf};

use super::commit::recorded::RecordedOutcome;
use super::directory::{self, digest_path};
use crate::cli::paths;
use crate::recover::commit::progress::has_reached_commit;
use crate::recover::saved::SavedPlan;

const ADVICE: &str = "plan again (finished steps stay finished)";

/// A message on the first directory of the plan that was edited.
pub(super) fn changed_part(root: &Path, saved: &SavedPlan) -> Option<String> {
    let (part, _) = saved
        .parts
        .iter()
        .find(|(name, digest)| digest_path(&root.join(name)) != **digest)?;
    Some(format!(
        "the plan is stale: {part}/ has changed since the plan was made; {ADVICE}"
    ))
}

/// A message on the first input that has changed.
pub(super) fn changed_source(root: &Path, saved: &SavedPlan) -> Option<String> {
    let file = changed_sources(root, saved).next()?;
    Some(format!("the plan is stale: {} has changed; {ADVICE}", file.display()))
}

/// Why a run needs `--keep-plan`, if it does. The changes of `hagen recover commit` do not count.
pub(super) fn source_refusal(root: &Path, saved: &SavedPlan) -> Option<String> {
    let stale = changed_source(root, saved)?;
    let journal = directory::read_journal(root, saved, None);
    // The step git.merge asks for an edit of the blueprint, and the plan has deployed all its stages by then.
    if has_reached_commit(&journal) {
        return None;
    }
    if !journal.is_final(saved) {
        return Some(format!("{stale}, or pass --keep-plan"));
    }
    // After the cutover, the user removes `migrateFrom`. No migration can be planned from that blueprint.
    // The same applies to a rollback, after which the user sets the field again.
    if saved.procedure.intent.moves_clients() {
        return None;
    }

    let has_new_templates = changed_sources(root, saved).any(|path| path.is_dir());
    match RecordedOutcome::read(root, saved) {
        RecordedOutcome::Nothing => Some(format!("{stale}, or pass --keep-plan")),
        RecordedOutcome::Stage if !has_new_templates => None,
        // A plan from these files would be the next recovery, and could not continue this one.
        RecordedOutcome::Stage | RecordedOutcome::StageAndEdits => Some(
            "the plan is stale: your files have a result of this recovery, and also changes that the plan lacks; \
             pass --keep-plan to continue without those changes"
                .to_owned(),
        ),
    }
}

/// A plan that was copied without its repository has no sources to compare.
fn changed_sources(root: &Path, saved: &SavedPlan) -> impl Iterator<Item = PathBuf> {
    let sources = saved.sources.iter();
    sources
        .map(|(name, digest)| (paths::relative_to_cwd(&root.join(name)), digest))
        .filter(|(file, digest)| file.exists() && digest_path(file) != **digest)
        .map(|(file, _)| file)
}
