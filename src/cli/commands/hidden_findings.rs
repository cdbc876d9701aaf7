//! `check --since`: finds the findings that a change causes and also hides.
//!
//! If a change edits the configuration, the baseline, the blueprint's policy or a waiver, the check runs a second time
//! under the policy of the base revision. What fails only in that run needs a review.

use std::path::PathBuf;

use super::checked::CheckedInput;
use super::since::InputHistory;
use crate::cli::args::{BasePolicy, Check};
use crate::cli::config::{FormerConfig, FormerFileSource as _};
use crate::cli::config_name::NAME;
use crate::cli::{Failure, paths};
use crate::diagnostics::{BaselineState, Diagnostic, Level, Place};
use crate::document::{Document, Node, NodeKind, Source, Span};
use crate::report::one_line;

/// The findings about waivers, which depend on the policy that the waivers were written for.
const WAIVER_CHECKS: [&str; 2] = ["BP173", "BP174"];

const ADVICE: &str = "a change cannot hide its own findings; after a review, `--accept-waivers` lets it pass";

/// Adds the hidden findings to the results. `run_check` checks the current files with other arguments.
pub(super) fn reveal(
    args: &Check,
    revision: &str,
    checked: &mut Vec<CheckedInput>,
    run_check: impl Fn(&Check) -> Result<Vec<CheckedInput>, Failure>,
) -> Result<(), Failure> {
    let inputs = Vec::from_iter(args.blueprint.iter().chain(&args.from).take(1).cloned());
    let history = InputHistory::read(revision, &inputs)?;
    let has_new_policy = checked.iter().any(|part| part.has_new_policy)
        || args.baseline.iter().any(|file| !history.changed_below(file).is_empty());
    let strict = match FormerConfig::read(&args.config, &history) {
        Ok(config) if !config.is_changed && !has_new_policy => return Ok(()),
        Ok(config) => run_check(&base_arguments(args, &config, &history)),
        Err(invalid) => Err(Failure::new(invalid)),
    };

    let mut hidden = match strict {
        Ok(parts) => Vec::from_iter(parts.into_iter().filter_map(|part| keep_hidden(part, checked))),
        Err(failure) => vec![report_unknown_policy(&failure)],
    };
    if let Some(last) = hidden.last_mut() {
        last.notes.push(ADVICE.to_owned());
    }
    checked.append(&mut hidden);
    Ok(())
}

/// The revision's levels, exclusions, policies and baseline, for the inputs of both revisions.
fn base_arguments(args: &Check, config: &FormerConfig, history: &InputHistory) -> Check {
    let former = config.check_arguments(args);
    let join = |current: &[PathBuf], former: &[PathBuf]| {
        paths::join_lists(current, former.iter().filter(|path| path.exists()))
    };
    Check {
        blueprint: args.blueprint.clone(),
        templates: args.templates.clone(),
        charts: args.charts.clone(),
        from: join(&args.from, &former.from),
        entries: join(&args.entries, &former.entries),
        fix: false,
        base_policy: Some(BasePolicy {
            baseline: former.baseline.as_ref().and_then(|file| history.former_file(file)),
        }),
        ..former
    }
}

/// Keeps the findings of a strict run that fail only there, and takes their harmless forms out of the `reported` run.
fn keep_hidden(mut strict: CheckedInput, reported: &mut [CheckedInput]) -> Option<CheckedInput> {
    let mut hidden = Vec::new();
    for mut finding in std::mem::take(&mut strict.findings) {
        if !strict.is_failed_by(&finding) || WAIVER_CHECKS.contains(&&*finding.id) {
            continue;
        }
        let key = finding_key(&strict.document, &finding);
        // Findings that all environments share appear only under the base blueprint.
        let mut parts = reported
            .iter_mut()
            .filter(|part| part.environment.is_none() || part.environment == strict.environment);
        let twin = parts.find_map(|part| {
            let is_twin = |other: &Diagnostic| finding_key(&part.document, other) == key;
            let index = part.findings.iter().position(is_twin)?;
            Some((part, index))
        });
        let means = match twin {
            Some((part, index)) if part.is_failed_by(&part.findings[index]) => continue,
            Some((part, index)) => describe_means(&part.findings.remove(index)),
            None => "a new policy or configuration",
        };
        finding.title = format!("{} (this change hides that with {means})", finding.title);
        hidden.push(finding);
    }

    (!hidden.is_empty()).then(|| CheckedInput {
        findings: hidden,
        fails: true,
        gaps: Vec::new(),
        notes: Vec::new(),
        ..strict
    })
}

/// Recognises a finding in two runs over the same files.
fn finding_key<'a>(document: &'a Document, finding: &'a Diagnostic) -> (&'a str, &'a str, Option<&'a str>, u32) {
    let span = document.span(&finding.primary.place);
    let file = document.sources.get(span.file as usize).map(|it| it.name.as_str());
    (&finding.id, &finding.title, file, span.start)
}

/// Says why the reported form of a hidden finding does not fail the check.
fn describe_means(reported: &Diagnostic) -> &'static str {
    if reported.waived.is_some() {
        "a new waiver"
    } else if reported.past == Some(BaselineState::Recorded) {
        "a new line in the baseline"
    } else {
        "a new policy or configuration"
    }
}

fn report_unknown_policy(failure: &Failure) -> CheckedInput {
    let title = "this change edits the policy, and hagen cannot apply the policy of the base revision";
    let finding = Diagnostic::error("BP308", Place::Span(Span::default()), title)
        .because(one_line(&failure.message))
        .fix("review the change of the policy, and accept it");
    let root = Node {
        span: Span::default(),
        kind: NodeKind::Map(Vec::new()),
    };
    CheckedInput {
        environment: None,
        document: Document {
            sources: vec![Source::new(NAME, String::new())],
            root,
        },
        findings: vec![finding],
        fail_on: Some(Level::Error),
        fails: true,
        has_new_policy: true,
        gaps: Vec::new(),
        notes: Vec::new(),
    }
}
