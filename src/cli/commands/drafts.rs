//! Lets one run of `hagen check` report all errors of a blueprint that lacks required fields, or has errors of form.
//!
//! The rules need a valid blueprint. So they run on a copy in which each missing field has a stand-in, each misspelling
//! is corrected, and each other invalid value is left out.

use std::collections::{BTreeSet, HashSet};

use super::checked::BlueprintRun;
use crate::blueprint::ItemRef;
use crate::blueprint::load::{self, Loaded};
use crate::cli::output::Console;
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::{Path, Step};

/// Adds the errors that missing fields hide. `check_completed` checks the blueprint after so many rounds of stand-ins.
///
/// For example, a new CloudNativePG cluster needs `storage`. Only with it does it need an `image`, and only with both
/// can the rules find that it has no backup.
pub(super) fn add_hidden_errors(
    runs: &mut [BlueprintRun],
    check_completed: impl Fn(usize) -> Vec<BlueprintRun>,
    output: &mut Console,
) {
    // No policy raises the findings of an invalid blueprint, so BP761 would remain a warning beside the other errors.
    let invalid = runs.iter_mut().filter(|run| run.loaded.blueprint.is_none());
    for finding in invalid.flat_map(|run| &mut run.findings) {
        if !finding.stand_ins.is_empty() {
            finding.level = Level::Error;
        }
    }

    let mut missing = missing_fields(runs);
    if missing.is_empty() && are_valid(runs) {
        return;
    }
    let mut has_added = false;
    let mut have_rules_run = false;
    let mut is_unclear = false;
    for rounds in 1.. {
        let completed = check_completed(rounds);
        have_rules_run = !completed.is_empty() && are_valid(&completed);
        is_unclear = completed.iter().any(|run| !run.loaded.unclear.is_empty());
        let mut further = missing_fields(&completed);
        has_added |= add_further_errors(runs, completed, &missing);
        if further.is_subset(&missing) {
            break;
        }
        missing.append(&mut further);
    }

    if !have_rules_run {
        output.note("the rules for risks need a valid blueprint, so the next run may find more");
    } else if is_unclear {
        output.note("the rules for risks left out whatever has an invalid value, so the next run may find more");
    } else if has_added {
        output.note("the rules ran as if you had followed the first advice of each error");
    }
}

fn are_valid(runs: &[BlueprintRun]) -> bool {
    runs.iter().all(|run| run.loaded.blueprint.is_some())
}

fn is_open_error(finding: &Diagnostic) -> bool {
    finding.level == Level::Error && finding.waived.is_none()
}

fn missing_fields(runs: &[BlueprintRun]) -> BTreeSet<Path> {
    let findings = runs.iter().flat_map(|run| &run.findings);
    let stand_ins = findings.filter(|it| is_open_error(it)).flat_map(|it| &it.stand_ins);
    stand_ins.map(|stand_in| stand_in.path.clone()).collect()
}

/// Adds the errors that only the `completed` runs show, and returns whether there are any. Warnings can wait until the
/// blueprint is valid.
fn add_further_errors(runs: &mut [BlueprintRun], completed: Vec<BlueprintRun>, missing: &BTreeSet<Path>) -> bool {
    let findings = runs.iter().flat_map(|run| &run.findings);
    let known: HashSet<(String, Place)> = findings.map(fault_of).collect();
    let is_further_error = |finding: &Diagnostic| {
        // A stand-in can make another field necessary, as `platform: hosts` does for `tls`.
        let is_missing_field = !finding.stand_ins.is_empty();
        is_open_error(finding)
            && !known.contains(&fault_of(finding))
            && (is_missing_field || !concerns_any(finding, missing))
    };

    let mut has_added = false;
    for (run, completed) in runs.iter_mut().zip(completed) {
        let is_certain = |finding: &Diagnostic| is_certain(finding, &completed.loaded);
        for finding in completed
            .findings
            .into_iter()
            .filter(is_further_error)
            .filter(is_certain)
        {
            // `--fix` must not write a value that follows from a stand-in.
            run.findings.push(Diagnostic { edit: None, ..finding });
            has_added = true;
        }
        load::sort(&run.loaded.document, &mut run.findings);
    }
    has_added
}

/// Whether a finding holds whatever the user meant by the invalid values. Such a value casts doubt on its whole item,
/// such as `postgres.main`, and outside an item on everything.
fn is_certain(finding: &Diagnostic, completed: &Loaded) -> bool {
    if completed.unclear.is_empty() {
        return true;
    }
    // A value that was left out can itself be the reason why the blueprint does not resolve.
    if completed.blueprint.is_none() && finding.stand_ins.is_empty() {
        return false;
    }
    let items: Option<BTreeSet<Path>> = completed.unclear.iter().map(item_of).collect();
    items.is_some_and(|items| !concerns_any(finding, &items))
}

fn item_of(path: &Path) -> Option<Path> {
    let [Step::Key(section), Step::Key(name), ..] = path.steps() else {
        return None;
    };
    let item = ItemRef::in_section(section, name)?;
    // The settings of a platform apply to all items on it.
    (!matches!(item, ItemRef::Platform(_))).then(|| Path::root().key(section).key(name))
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
