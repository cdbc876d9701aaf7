//! The results of `hagen check`, before they are fixed or reported.

use crate::blueprint::load;
use crate::blueprint::raw::Policy;
use crate::diagnostics::{Diagnostic, Level};
use crate::document::Document;
use crate::report::Section;
use crate::report::coverage::LocatedGap;
use crate::rules::policy::{self, Flags};

/// One base in one environment: what was loaded, and what is reported of it.
pub(super) struct BlueprintRun {
    pub(super) loaded: load::Loaded,
    pub(super) findings: Vec<Diagnostic>,
}

impl BlueprintRun {
    /// Whether the check fails because of it.
    pub(super) fn fails(&self, flags: &Flags) -> bool {
        let policy: Option<&Policy> = self.loaded.blueprint.as_ref().map(|blueprint| &blueprint.spec.policy);
        policy.is_none_or(|policy| policy::fails(policy, flags, &self.findings))
    }
}

/// The result for one base in one environment, or for hand-written files.
pub(super) struct CheckedInput {
    pub environment: Option<String>,
    pub document: Document,
    pub findings: Vec<Diagnostic>,
    /// The lowest level that fails.
    pub fail_on: Option<Level>,
    /// Whether the check fails because of it.
    pub fails: bool,
    /// With `--since`: whether the change edits the blueprint's policy, or adds a waiver that covers a finding.
    pub has_new_policy: bool,
    pub gaps: Vec<LocatedGap>,
    /// Notes printed below the report.
    pub notes: Vec<String>,
}

impl CheckedInput {
    /// Whether one of its findings fails the check.
    pub(super) fn is_failed_by(&self, finding: &Diagnostic) -> bool {
        // The more severe level sorts first.
        let reaches = self.fail_on.is_some_and(|lowest| finding.level <= lowest);
        finding.counts() && (reaches || policy::is_fixed(finding))
    }

    pub(super) fn to_section(&self) -> Section<'_> {
        let environment = self.environment.as_deref();
        Section {
            environment,
            document: &self.document,
            findings: &self.findings,
            fail_on: self.fail_on,
        }
    }
}
