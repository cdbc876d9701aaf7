//! `hagen policy test`: the tests of the users' own rules.

use std::fmt::Write as _;

use serde_json::json;

use super::rego;
use super::test_result::PolicyTestResult;
use crate::cli::args::{Policy, PolicyTest, TestFormat};
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure, paths};
use crate::report::escaped;

/// Runs the tests, and reports them.
pub(crate) fn run(args: &Policy, output: &mut Console) -> Result<ExitStatus, Failure> {
    let Policy::Test(args) = args;
    test_policies(args, output)
}

fn test_policies(args: &PolicyTest, output: &mut Console) -> Result<ExitStatus, Failure> {
    let tests = rego::run_tests(args)?;
    if tests.is_empty() {
        return Err(Failure::new("there is no test").hint("a test is a rule whose name begins with `test_`"));
    }
    output.print_result(&match args.format {
        TestFormat::Human => format_human(&tests),
        TestFormat::Json => format_json(&tests),
        TestFormat::Junit => format_junit(&tests),
    });
    let failed = tests.iter().any(|test| test.passed == Some(false));
    Ok(if failed {
        ExitStatus::DoesNotPass
    } else {
        ExitStatus::Ok
    })
}

fn count_outcomes(tests: &[PolicyTestResult], passed: Option<bool>) -> usize {
    tests.iter().filter(|test| test.passed == passed).count()
}

fn format_human(tests: &[PolicyTestResult]) -> String {
    let mut out = String::new();
    for test in tests.iter().filter(|test| test.passed == Some(false)) {
        let why = test.why.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
        let _ = writeln!(out, "{}:{}: {} failed{why}", test.file, test.line, test.name);
        for print in &test.prints {
            let _ = writeln!(out, "    it prints {print}");
        }
    }
    let _ = write!(
        out,
        "{} passed, {} failed",
        count_outcomes(tests, Some(true)),
        count_outcomes(tests, Some(false))
    );
    match count_outcomes(tests, None) {
        0 => {}
        skipped => {
            let _ = write!(out, ", {skipped} skipped");
        }
    }
    out.push('\n');
    out
}

fn format_json(tests: &[PolicyTestResult]) -> String {
    let verdict = |test: &PolicyTestResult| match test.passed {
        Some(true) => "passed",
        Some(false) => "failed",
        None => "skipped",
    };
    let all: Vec<_> = tests
        .iter()
        .map(|test| {
            json!({
                "name": test.name,
                "file": test.file,
                "line": test.line,
                "verdict": verdict(test),
                "why": test.why,
                "prints": test.prints
            })
        })
        .collect();
    let summary = json!({
        "passed": count_outcomes(tests, Some(true)),
        "failed": count_outcomes(tests, Some(false)),
        "skipped": count_outcomes(tests, None)
    });
    let text = serde_json::to_string_pretty(&json!({"version": 1, "summary": summary, "tests": all}));
    text.unwrap_or_default() + "\n"
}

fn format_junit(tests: &[PolicyTestResult]) -> String {
    let mut out = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"hagen policy test\">\n");
    let all = tests.len();
    let failed = count_outcomes(tests, Some(false));
    let skipped = count_outcomes(tests, None);
    let _ = writeln!(
        out,
        "  <testsuite name=\"policies\" tests=\"{all}\" failures=\"{failed}\" skipped=\"{skipped}\">"
    );
    for test in tests {
        let file = escaped(&paths::in_repository(&test.file));
        let name = escaped(&test.name);
        let _ = write!(
            out,
            "    <testcase classname=\"{file}\" name=\"{name}\" file=\"{file}\" line=\"{}\"",
            test.line
        );
        let why = escaped(test.why.as_deref().unwrap_or("the test failed"));
        let _ = match test.passed {
            Some(true) => writeln!(out, "/>"),
            Some(false) => {
                let prints = escaped(&test.prints.join("\n"));
                writeln!(out, "><failure message=\"{why}\">{prints}</failure></testcase>")
            }
            None => writeln!(out, "><skipped/></testcase>"),
        };
    }
    out.push_str("  </testsuite>\n</testsuites>\n");
    out
}
