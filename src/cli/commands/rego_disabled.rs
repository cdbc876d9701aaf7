//! Replaces `own` in a build without Rego: any use of a policy is an error.

use super::test_result::PolicyTestResult;
use crate::blueprint::Blueprint;
use crate::cli::Failure;
use crate::cli::args::{Own, PolicyTest};
use crate::cli::output::Console;
use crate::diagnostics::Diagnostic;
use crate::document::Document;
use crate::render::ArtifactSet;
use crate::scan::FileSet;

/// There are none.
pub(crate) enum RegoRules {}

fn absent() -> Failure {
    Failure::new("this hagen was built without Rego").hint("build it with the feature `rego`, which is on by default")
}

impl RegoRules {
    /// Refuses policies.
    pub(crate) fn read(args: &Own) -> Result<Option<Self>, Failure> {
        if args.policies.is_empty() {
            Ok(None)
        } else {
            Err(absent())
        }
    }

    /// Nobody can ask.
    pub(crate) fn ids(&self) -> Vec<String> {
        match *self {}
    }

    /// Nobody can ask.
    pub(crate) fn evaluate(
        &self,
        _: &Blueprint,
        _: &Document,
        _: &ArtifactSet,
        _: &mut Console,
    ) -> Result<Vec<Diagnostic>, Failure> {
        match *self {}
    }

    /// Nobody can ask.
    pub(crate) fn check_files(&self, _: &FileSet, _: &mut Console) -> Result<Vec<Diagnostic>, Failure> {
        match *self {}
    }
}

/// Refuses policies.
pub(crate) fn run_tests(_: &PolicyTest) -> Result<Vec<PolicyTestResult>, Failure> {
    Err(absent())
}
