//! The parts of the output that nothing applies, and that a repository may therefore leave out.
//!
//! They are still rendered and verified, because `diff --live` compares Prometheus with the rule files. They are not
//! written, and no other file refers to them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::artifact::{Artifact, ArtifactKind, is_chaos};
use crate::blueprint::Blueprint;
use crate::blueprint::raw::Flavour;

const RUNBOOKS: &str = "runbooks/";
/// The section that says how to get the runbooks.
const EXPLANATION: &str = "README.md#skipped-files";

/// A part of the output that nothing applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum OptionalPart {
    /// The unit tests of the alerts, for promtool.
    AlertTests,
    /// The plain rule files that repeat the objects for the Prometheus operator, and their tests.
    RuleFiles,
    /// The chaos experiments.
    Chaos,
    /// The runbooks.
    Runbooks,
}

/// The parts that are left out for one blueprint. Markdown templates see them as `omitted_parts`.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub struct OmittedParts {
    pub alert_tests: bool,
    pub rule_files: bool,
    chaos: bool,
    pub runbooks: bool,
}

impl OmittedParts {
    pub(crate) fn new(blueprint: &Blueprint, parts: &[OptionalPart]) -> Self {
        // Without the operator, Prometheus loads the plain files, and would have no alerts without them.
        let has_rule_objects = blueprint
            .spec
            .prometheus()
            .is_some_and(|monitoring| monitoring.prometheus.flavour == Flavour::Operator);
        Self {
            alert_tests: parts.contains(&OptionalPart::AlertTests),
            rule_files: parts.contains(&OptionalPart::RuleFiles) && has_rule_objects,
            chaos: parts.contains(&OptionalPart::Chaos),
            runbooks: parts.contains(&OptionalPart::Runbooks),
        }
    }

    /// Whether a file is left out.
    pub(crate) fn covers(self, kind: ArtifactKind, path: &str) -> bool {
        // No object has the rules of the global Prometheus.
        let lacks_rules = self.rule_files && !path.starts_with("global/");
        match kind {
            ArtifactKind::PrometheusRules => lacks_rules,
            ArtifactKind::PrometheusTests => lacks_rules || self.alert_tests,
            // The other files there set up buckets, or record the settings that `diff` rates.
            ArtifactKind::Markdown if is_runbook(path) => self.runbooks,
            _ => self.chaos && is_chaos(path),
        }
    }
}

pub(super) fn is_runbook(path: &str) -> bool {
    path.starts_with(RUNBOOKS)
}

/// Points a page's links to runbooks at the explanation, and turns the paths of `runbooks` in sentences into names.
/// This edits the rendered text, so that it also covers the user's own templates.
pub(super) fn redirect_runbooks(artifact: &mut Artifact, runbooks: &[String]) {
    let has_sentences = matches!(
        artifact.kind,
        ArtifactKind::Markdown | ArtifactKind::Terraform | ArtifactKind::PrometheusRules
    );
    if runbooks.is_empty() || !has_sentences || !artifact.text.contains(RUNBOOKS) {
        return;
    }

    let root = "../".repeat(artifact.path.matches('/').count());
    let text = &mut artifact.text;
    for path in runbooks {
        let link = format!("]({root}{path}");
        // The rest of the target is the anchor of a section.
        while let Some((before, rest)) = text.split_once(&link)
            && let Some((_, after)) = rest.split_once(')')
        {
            *text = format!("{before}]({root}{EXPLANATION}){after}");
        }

        let name = path.trim_start_matches(RUNBOOKS).trim_end_matches(".md");
        for opening in [' ', '('] {
            *text = text.replace(&format!("{opening}{path}"), &format!("{opening}the runbook {name}"));
        }
    }
}
