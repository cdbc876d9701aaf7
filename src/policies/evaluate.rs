//! Evaluates policies as conftest does: each rule of each package on each input, minus exceptions.

use std::panic::AssertUnwindSafe;

use regorus::{Engine, Value};

use super::finding::{Findings, parse_messages, rule_id};
use super::load::{Policies, Problems, RegoRule};
use super::subject::Subject;
use super::{limits, messages};
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::Span;

/// The result of an evaluation.
#[derive(Debug, Clone, Default)]
pub(crate) struct Outcome {
    /// The findings.
    pub findings: Vec<Diagnostic>,
    /// The number of results that `exception` rules suppressed.
    pub excepted: usize,
    /// The output of `print` calls.
    pub prints: Vec<String>,
}

/// The level of a rule by its name, as conftest knows it; none for a rule that finds nothing.
fn rule_level(name: &str) -> Option<Level> {
    let (kind, suffix) = name
        .split_once('_')
        .map_or((name, None), |(kind, suffix)| (kind, Some(suffix)));
    let part = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if !suffix.is_none_or(|suffix| suffix.split('_').all(part)) {
        return None;
    }
    match kind {
        "deny" | "violation" => Some(Level::Error),
        "warn" => Some(Level::Warning),
        _ => None,
    }
}

/// A rule's name without its level prefix, as `exception` rules refer to it.
fn exception_name(name: &str) -> &str {
    name.split_once('_').map_or("", |(_, suffix)| suffix)
}

/// Whether a package takes the blueprint as input, rather than objects.
fn is_blueprint_package(package: &str) -> bool {
    package == "hagen" || package.starts_with("hagen.")
}

impl Policies {
    /// The packages, by name.
    pub(crate) fn namespaces(&self) -> Vec<&str> {
        let mut names: Vec<&str> = self.packages.iter().map(|package| package.name.as_str()).collect();
        names.sort_unstable();
        names.dedup();
        names
    }

    /// The ids of the rules to evaluate, limited to `namespaces` unless that is empty.
    pub(crate) fn ids(&self, namespaces: &[String]) -> Vec<String> {
        self.selected_rules(namespaces)
            .iter()
            .map(|(rule, _)| rule_id(rule))
            .collect()
    }

    /// The rules to evaluate, each with its level.
    fn selected_rules(&self, namespaces: &[String]) -> Vec<(RegoRule, Level)> {
        let picked = |rule: &RegoRule| namespaces.is_empty() || namespaces.contains(&rule.package.name);
        let rules = self
            .find_rules(|name| rule_level(name).is_some())
            .into_iter()
            .filter(picked);
        rules
            .filter_map(|rule| rule_level(&rule.name).map(|level| (rule, level)))
            .collect()
    }
}

/// Evaluates packages below `hagen` on the blueprint, and all others on objects. Calls `on_rule` before each rule.
pub(crate) fn evaluate(
    policies: &Policies,
    namespaces: &[String],
    subjects: &[Subject],
    on_rule: impl Fn(&str),
) -> Result<Outcome, Box<Problems>> {
    let rules = policies.selected_rules(namespaces);
    let exceptions = policies.find_rules(|name| name == "exception");
    let mut run = RegoEvaluator {
        policies,
        engine: policies.engine.clone(),
        outcome: Outcome::default(),
    };
    let mut findings = Findings::default();
    for subject in subjects {
        let concerned = |rule: &RegoRule| is_blueprint_package(&rule.package.name) == subject.object.is_none();
        if !rules.iter().any(|(rule, _)| concerned(rule)) {
            continue;
        }
        run.set_subject(subject)?;
        for (rule, level) in rules.iter().filter(|(rule, _)| concerned(rule)) {
            let except = exceptions
                .iter()
                .find(|except| except.package.path == rule.package.path);
            let (file, line) = policies.rule_position(rule);
            let at = format!("`{}` in {file}:{line}", rule.name);
            on_rule(&at);
            let results = run.eval_messages(rule)?;
            if !results.is_empty() && run.is_excepted(rule, except)? {
                run.outcome.excepted += results.len();
                continue;
            }
            for message in results {
                findings.add(rule, &at, *level, subject, message);
            }
            if findings.len() > limits::RESULTS {
                return Err(policies.to_problems(
                    run.invalid_result(rule, &format!("there are more than {} findings", limits::RESULTS)),
                ));
            }
        }
    }
    run.outcome.prints = run.engine.take_prints().unwrap_or_default();
    run.outcome.findings = findings.into_diagnostics();
    Ok(run.outcome)
}

/// Turns a panic of the engine into an error; the engine must not be used afterwards.
pub(super) fn try_eval(engine: &mut Engine, rule: &RegoRule) -> anyhow::Result<Value> {
    std::panic::catch_unwind(AssertUnwindSafe(|| engine.eval_rule(rule.path()))).unwrap_or_else(|_| {
        Err(anyhow::anyhow!(
            "the policy engine crashed on it; this is a bug in the engine"
        ))
    })
}

struct RegoEvaluator<'a> {
    policies: &'a Policies,
    engine: Engine,
    outcome: Outcome,
}

impl RegoEvaluator<'_> {
    fn set_subject(&mut self, subject: &Subject) -> Result<(), Box<Problems>> {
        self.engine.set_input(subject.input.clone());
        let Some(object) = subject.object.as_ref().filter(|_| self.policies.needs_file_data) else {
            return Ok(());
        };
        self.engine.clear_data();
        let mine = Value::from(object.file_data());
        for value in self.policies.data.iter().chain([&mine]) {
            self.engine.add_data(value.clone()).map_err(|error| {
                let engine_error = messages::parse_error(&error);
                self.policies.to_problems(messages::evaluation_failed(
                    &engine_error,
                    Place::Span(Span::default()),
                    "the data",
                ))
            })?;
        }
        Ok(())
    }

    fn eval_value(&mut self, rule: &RegoRule) -> Result<Value, Box<Problems>> {
        try_eval(&mut self.engine, rule).map_err(|error| {
            let engine_error = messages::parse_error(&error);
            let place = engine_error.place_or(&self.policies.document.sources, rule.span);
            self.policies.to_problems(messages::evaluation_failed(
                &engine_error,
                place,
                &format!("`{}`", rule.name),
            ))
        })
    }

    fn eval_messages(&mut self, rule: &RegoRule) -> Result<Vec<super::finding::Message>, Box<Problems>> {
        let value = self.eval_value(rule)?;
        parse_messages(&value).map_err(|fault| self.policies.to_problems(self.invalid_result(rule, &fault)))
    }

    /// Whether an `exception` of the package names the rule: lists of names in a set, as conftest reads them.
    fn is_excepted(&mut self, rule: &RegoRule, except: Option<&RegoRule>) -> Result<bool, Box<Problems>> {
        let Some(except) = except else { return Ok(false) };
        let value = serde_json::to_value(self.eval_value(except)?).unwrap_or_default();
        let lists = value
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(serde_json::Value::as_array);
        Ok(lists
            .flatten()
            .any(|name| name.as_str() == Some(exception_name(&rule.name))))
    }

    /// The error for a result that cannot be reported.
    fn invalid_result(&self, rule: &RegoRule, fault: &str) -> Diagnostic {
        Diagnostic::error(
            messages::FAILED,
            Place::Span(rule.span),
            format!("`{}` cannot be reported: {fault}", rule.name),
        )
        .fix(
            "write `deny contains msg if { … }` (v0: `deny[msg] { … }`), where `msg` is a string or an object with \
             `msg`",
        )
    }
}

#[cfg(test)]
mod tests {
    use super::{exception_name, rule_level};
    use crate::diagnostics::Level;

    #[test]
    fn the_name_of_a_rule_tells_its_level() {
        for name in ["deny", "violation", "deny_root", "violation_a_1"] {
            assert_eq!(rule_level(name), Some(Level::Error), "{name}");
        }
        assert_eq!(rule_level("warn_x"), Some(Level::Warning));
        for name in ["denyx", "deny_", "deny__x", "allow", "deny_é", "warning", "exception"] {
            assert_eq!(rule_level(name), None, "{name}");
        }
        assert_eq!(
            (exception_name("deny_run_as_root"), exception_name("deny")),
            ("run_as_root", "")
        );
    }
}
