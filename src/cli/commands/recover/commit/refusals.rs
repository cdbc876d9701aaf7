//! Says why `hagen recover commit` writes nothing, and what to do instead.

use serde_json::Value;

use super::own_files::OwnFiles;
use super::stored::StoredBlueprint;
use crate::blueprint::load;
use crate::cli::Failure;
use crate::diagnostics::Place;
use crate::diff::Masks;
use crate::document::print::flow_yaml;
use crate::recover::commit::outcome::{FieldConflict, OutcomeRefusal};
use crate::recover::commit::progress::NoRunningStage;

/// `directory` is the plan's directory as a word of a command.
pub(super) fn describe_no_stage(reason: &NoRunningStage, directory: &str) -> Failure {
    let run = format!("`hagen recover run {directory}`");
    match reason {
        NoRunningStage::NoStages => Failure::new("this plan has no stages, so it has nothing for your blueprint")
            .hint("its README.md says what to change after the recovery"),
        NoRunningStage::NeverRan => Failure::new(format!("the journal in {directory} shows no run of this plan")).hint(
            format!("run {run} first; if the plan ran on another computer, that command also fetches its journal"),
        ),
        NoRunningStage::Ended => Failure::new(
            "this attempt was aborted or overtaken by another recovery, so the plan does not describe what runs",
        )
        .hint("commit the plan of the recovery that was completed, if there is one"),
        NoRunningStage::OnlyDrill => {
            Failure::new("this run is only a drill, which leaves production as it is").hint("your files need no change")
        }
        NoRunningStage::Reversible => {
            Failure::new("the run has not passed its point of no return, so it can still be aborted")
                .hint(format!("continue with {run}, and commit when it waits at git.merge"))
        }
        NoRunningStage::Unfinished(step) => Failure::new(format!(
            "the system is between two stages until the step {step} is done"
        ))
        .hint(format!("continue with {run}, and commit afterwards")),
    }
}

pub(super) fn describe_refusal(refusal: &OutcomeRefusal, stored: &StoredBlueprint<'_>, own: &OwnFiles) -> Failure {
    let first_epoch = stored.saved.procedure.epoch;
    match refusal {
        OutcomeRefusal::Behind(epoch) => Failure::new(format!(
            "your files have epoch {epoch}, but this plan starts from epoch {first_epoch}, so they lack an earlier \
             recovery"
        ))
        .hint("commit the plan of that recovery first, or add its overlay to your files"),
        // A plan may start from a later epoch than its own files had, if those lacked the recovery before it.
        OutcomeRefusal::Overtaken(epoch) if *epoch == u64::from(first_epoch) => {
            Failure::new("an earlier recovery was committed to your files after this plan was made")
                .hint("plan again from your files into the same directory, and commit; finished steps stay finished")
        }
        OutcomeRefusal::Overtaken(epoch) => Failure::new(format!(
            "your files have epoch {epoch} from a later recovery, and this plan starts from epoch {first_epoch}"
        ))
        .hint("leave them as they are: this plan no longer describes what runs"),
        OutcomeRefusal::OtherOutcome(conflict) => Failure::new(format!(
            "your files already have an epoch of this plan, but {} is not as the plan leaves it",
            describe_field(conflict, own)
        ))
        .hint(format!(
            "if another recovery or a later edit has made that change, leave the files as they are; otherwise {}",
            describe_fix(conflict)
        )),
        OutcomeRefusal::Edited(conflict) => Failure::new(format!(
            "{} was edited since the plan was made, and the recovery changes it too",
            describe_field(conflict, own)
        ))
        .hint(format!(
            "undo that edit or {}, and run this command again",
            describe_fix(conflict)
        )),
    }
}

/// The path of a field, with the file and line of its value or of the nearest map above it.
fn describe_field(conflict: &FieldConflict, own: &OwnFiles) -> String {
    let files = load::parse_decoded(own.texts.clone());
    let document = files.load(0, conflict.environment.as_deref()).document;
    let span = document.span(&Place::Value(conflict.path.clone()));

    let mut text = format!("`{}`", conflict.path);
    if let Some(name) = &conflict.environment {
        text += &format!(" of the environment `{name}`");
    }
    if let Some(source) = document.sources.get(span.file as usize) {
        text += &format!(" ({}:{})", source.name, source.position(span.start).line);
    }
    text
}

fn describe_fix(conflict: &FieldConflict) -> String {
    let set = |value: &Value| format!("set the field to `{}`", Masks::default().text(&flow_yaml(value)));
    conflict
        .wanted
        .as_ref()
        .map_or_else(|| "remove the field".to_owned(), set)
}
