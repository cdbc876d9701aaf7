//! Runs the `test_…` rules of policies, as `conftest verify` and `opa test` do.

use regorus::Value;

use super::evaluate::try_eval;
use super::load::{Policies, RegoRule};
use super::messages;

/// The outcome of a test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The test passed.
    Passed,
    /// The test failed, with the evaluation error if there was one.
    Failed(Option<String>),
    /// The test is named `todo_test_…`.
    Skipped,
}

/// A test.
#[derive(Debug, Clone)]
pub(crate) struct Test {
    /// The rule's path: `main.test_denies_latest`.
    pub name: String,
    /// The file that declares it.
    pub file: String,
    /// The line of the declaration.
    pub line: usize,
    /// The outcome.
    pub verdict: Verdict,
    /// The output of `print` calls.
    pub prints: Vec<String>,
}

/// Runs every test, and returns the results by file and line. Calls `on_test` before each.
pub(crate) fn test(policies: &Policies, on_test: impl Fn(&str)) -> Vec<Test> {
    let is_test = |name: &str| name.starts_with("test_") || name.starts_with("todo_test_");
    let mut tests: Vec<Test> = policies
        .find_rules(is_test)
        .iter()
        .map(|rule| run_test(policies, rule, &on_test))
        .collect();
    tests.sort_by(|a, b| (&a.file, a.line).cmp(&(&b.file, b.line)));
    tests
}

fn run_test(policies: &Policies, rule: &RegoRule, on_test: &impl Fn(&str)) -> Test {
    let (file, line) = policies.rule_position(rule);
    on_test(&format!("`{}` in {file}:{line}", rule.name));
    let mut engine = policies.engine.clone();
    let verdict = if rule.name.starts_with("todo_") {
        Verdict::Skipped
    } else {
        match try_eval(&mut engine, rule) {
            Ok(value) if has_passed(&value) => Verdict::Passed,
            Ok(_) => Verdict::Failed(None),
            Err(error) => Verdict::Failed(Some(failure_reason(&messages::parse_error(&error)))),
        }
    };
    let prints = engine.take_prints().unwrap_or_default();
    Test {
        name: format!("{}.{}", rule.package.name, rule.name),
        file,
        line,
        verdict,
        prints,
    }
}

/// Whether a test holds: it is true, or it has cases (`test_x[case]`) of which every one is.
fn has_passed(value: &Value) -> bool {
    match value {
        Value::Bool(holds) => *holds,
        Value::Object(cases) => cases.iter().all(|(_, holds)| *holds == Value::Bool(true)),
        _ => false,
    }
}

fn failure_reason(error: &messages::RegoEngineError) -> String {
    if error.timed_out {
        return format!("it runs longer than {} s", super::limits::ONE.as_secs());
    }
    error.text.clone()
}
