//! Lets one run of `hagen check` report all errors of a blueprint that lacks required fields, or has errors of form.
//!
//! The rules need a valid blueprint. So they run on a copy in which each missing field has a stand-in, each misspelling
//! is corrected, and each other value with an error is left out.

use std::collections::{BTreeSet, HashSet};

use super::checked::BlueprintRun;
use crate::blueprint::ItemRef;
use crate::blueprint::load::{self, DraftChanges, Loaded};
use crate::cli::output::Console;
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::{Path, Step};

/// Real drafts need up to four rounds. The limit ends the search if two errors undo each other's stand-ins.
const MAX_ROUNDS: usize = 10;

/// Adds the errors that missing fields hide. `check_completed` checks the blueprint after so many rounds of stand-ins.
///
/// For example, a new CloudNativePG cluster needs `storage`. Only with it does it need an `image`, and only with both
/// can the rules find that it has no backup.
pub(super) fn add_hidden_errors(
    runs: &mut [BlueprintRun],
    check_completed: impl Fn(usize) -> Vec<BlueprintRun>,
    output: &mut Console,
) {
    raise_missing_fields(runs);
    if are_valid(runs) && !lack_fields(runs) {
        return;
    }
    let mut has_added = false;
    let mut have_rules_run = false;
    let mut is_unclear = false;
    // Round 0 only repairs the form, which can already uncover missing fields.
    for rounds in 0..=MAX_ROUNDS {
        let mut completed = check_completed(rounds);
        raise_missing_fields(&mut completed);
        have_rules_run = !completed.is_empty() && are_valid(&completed);
        is_unclear = completed.iter().any(|run| !run.loaded.draft.left_out.is_empty());
        let has_next_round = completed.iter().any(|run| run.loaded.draft.has_next_round);
        has_added |= add_further_errors(runs, completed);
        if !has_next_round {
            break;
        }
    }

    if !have_rules_run {
        output.note("the rules for risks need a valid blueprint, so the next run may find more");
    } else if is_unclear {
        output.note("the rules for risks left out whatever has an invalid value, so the next run may find more");
    } else if has_added {
        output.note("the rules ran as if you had followed the first advice of each error");
    }
}

/// No policy raises the findings of an invalid blueprint, so BP761 would remain a warning beside the other errors. The
/// next round has its stand-in, and would then hide the fault.
fn raise_missing_fields(runs: &mut [BlueprintRun]) {
    let is_incomplete = |run: &&mut BlueprintRun| run.loaded.blueprint.is_none() || run.loaded.draft.has_next_round;
    for finding in runs.iter_mut().filter(is_incomplete).flat_map(|run| &mut run.findings) {
        if !finding.stand_ins.is_empty() {
            finding.level = Level::Error;
        }
    }
}

fn are_valid(runs: &[BlueprintRun]) -> bool {
    runs.iter().all(|run| run.loaded.blueprint.is_some())
}

fn is_open_error(finding: &Diagnostic) -> bool {
    finding.level == Level::Error && finding.waived.is_none()
}

fn lack_fields(runs: &[BlueprintRun]) -> bool {
    let mut findings = runs.iter().flat_map(|run| &run.findings);
    findings.any(|finding| is_open_error(finding) && !finding.stand_ins.is_empty())
}

/// Adds the errors that only the `completed` runs show, and returns whether there are any. Warnings can wait until the
/// blueprint is valid.
fn add_further_errors(runs: &mut [BlueprintRun], completed: Vec<BlueprintRun>) -> bool {
    let findings = runs.iter().flat_map(|run| &run.findings);
    let known: HashSet<(String, Place)> = findings.map(fault_of).collect();

    let mut has_added = false;
    for (run, completed) in runs.iter_mut().zip(completed) {
        let doubts = Doubts::of(&completed.loaded);
        for finding in completed.findings {
            if is_open_error(&finding) && !known.contains(&fault_of(&finding)) && doubts.allow(&finding) {
                // `--fix` must not write a value that follows from a stand-in.
                run.findings.push(Diagnostic { edit: None, ..finding });
                has_added = true;
            }
        }
        load::sort(&run.loaded.document, &mut run.findings);
    }
    has_added
}

/// The parts of a completed blueprint about which nothing can be said, because the user did not write them so.
struct Doubts<'a> {
    draft: &'a DraftChanges,
    /// The parts in which a value was left out.
    unclear_parts: BTreeSet<Path>,
    /// Whether any finding may follow from a value that was left out, or that is still to come.
    is_all_unclear: bool,
}

impl<'a> Doubts<'a> {
    fn of(completed: &'a Loaded) -> Self {
        let left_out = &completed.draft.left_out;
        let is_shared = |path: &Path| enclosing_part(path).is_none();
        // A value that was left out can itself be the reason why the blueprint does not resolve.
        let may_break_resolution = completed.blueprint.is_none() && !left_out.is_empty();
        // The rules have run without a stand-in that a warning offers, and run again with it.
        let is_preliminary = completed.blueprint.is_some() && completed.draft.has_next_round;
        Self {
            draft: &completed.draft,
            unclear_parts: left_out
                .iter()
                .map(|path| enclosing_part(path).unwrap_or_else(|| path.clone()))
                .collect(),
            is_all_unclear: may_break_resolution || is_preliminary || left_out.iter().any(is_shared),
        }
    }

    /// Whether a finding holds whatever the user will write.
    fn allow(&self, finding: &Diagnostic) -> bool {
        // A stand-in can make another field necessary, as `platform: hosts` does for `tls`. Such an error names all
        // the fields that it depends on.
        if !finding.stand_ins.is_empty() {
            return !concerns_any(finding, &self.draft.left_out);
        }
        !self.is_all_unclear
            && !concerns_any(finding, &self.unclear_parts)
            && !concerns_any(finding, &self.draft.stand_ins)
    }
}

/// The part of the blueprint on which a value casts doubt, such as `postgres.main`. `None` if all items depend on it,
/// as they do on regions and objectives.
fn enclosing_part(path: &Path) -> Option<Path> {
    match path.steps() {
        [Step::Key(section), ..] if matches!(&**section, "dns" | "edge" | "monitoring") => {
            Some(Path::root().key(section))
        }
        [Step::Key(section), Step::Key(name), ..] => {
            let item = ItemRef::in_section(section, name)?;
            (!matches!(item, ItemRef::Platform(_))).then(|| Path::root().key(section).key(name))
        }
        _ => None,
    }
}

fn fault_of(finding: &Diagnostic) -> (String, Place) {
    (finding.id.to_string(), finding.primary.place.clone())
}

/// Whether the finding points at one of these fields, or rests on one.
fn concerns_any(finding: &Diagnostic, fields: &BTreeSet<Path>) -> bool {
    let labels = std::iter::once(&finding.primary).chain(&finding.related);
    let pointed_at = labels.filter_map(|label| match &label.place {
        Place::Value(path) | Place::Key(path) => Some(path),
        Place::Span(_) => None,
    });
    let mut paths = pointed_at.chain(&finding.rests_on);
    paths.any(|path| std::iter::successors(Some(path.clone()), Path::parent).any(|part| fields.contains(&part)))
}
