//! Checks the steps that a team adds to a recovery.

use std::collections::BTreeSet;

use super::Resolver;
use crate::blueprint::raw::{OwnPhase, OwnStep};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

/// Likely mistakes. Other text in braces is left alone, because JSON and templates have it too.
const UNKNOWN_PLACEHOLDERS: [&str; 5] = ["{region}", "{context}", "{lost}", "{primary}", "{survivor}"];

/// `${name}` is a variable of the user's shell.
fn has_placeholder(words: &[String], placeholder: &str) -> bool {
    words.iter().any(|word| {
        word.match_indices(placeholder)
            .any(|(at, _)| !word[..at].ends_with('$'))
    })
}

impl Resolver<'_> {
    pub(super) fn check_own_steps(&mut self) {
        let spec = self.spec;
        let mut names = BTreeSet::new();
        for (index, step) in spec.operations.recovery.steps.iter().enumerate() {
            let at = path!["operations", "recovery", "steps"].index(index);
            if !names.insert(&step.name) {
                let message = format!("two steps are named `{}`", step.name);
                let problem = Diagnostic::error("BP550", Place::Value(at.key("name")), message);
                self.problems.push(
                    problem
                        .because("the journal identifies a step by its name")
                        .fix("rename one of them"),
                );
            }
            if step.timeout.millis() < 1000 {
                let message = "the time limit is below one second";
                let problem = Diagnostic::error("BP553", Place::Value(at.key("timeout")), message);
                self.problems
                    .push(problem.because("the step could never finish").fix("set `timeout: 2m`"));
            }
            for (field, words) in [("run", &step.run), ("check", &step.check), ("undo", &step.undo)] {
                self.problems
                    .extend(placeholder_problem(step, words, at.key(field)).map(|it| it.rests_on(at.clone())));
            }
        }
    }
}

fn placeholder_problem(step: &OwnStep, words: &[String], at: Path) -> Option<Diagnostic> {
    let of_new_region = ["{new}", "{newContext}"]
        .into_iter()
        .filter(|_| step.phase != OwnPhase::Rebuild);
    if let Some(unknown) = UNKNOWN_PLACEHOLDERS
        .into_iter()
        .chain(of_new_region)
        .find(|it| has_placeholder(words, it))
    {
        return Some(
            Diagnostic::error(
                "BP551",
                Place::Value(at),
                format!("`{unknown}` has no value in this step"),
            )
            .because("the program would get that text in place of a region")
            .fix("name the region that is lost or left as {from}, and the one that takes over as {to}"),
        );
    }
    let names_region = has_placeholder(words, "{from}") || has_placeholder(words, "{fromContext}");
    (step.phase == OwnPhase::Fence && !words.is_empty() && !names_region).then(|| {
        Diagnostic::error(
            "BP552",
            Place::Value(at),
            "this fence command is not told which region is lost",
        )
        .because("a fence runs after the loss of any region, so a hard-coded region could be the only healthy region")
        .fix("pass it \"{from}\" or \"{fromContext}\"")
    })
}
