//! Loads policies: parses each file, rejects forbidden calls and lists the rules.

use std::num::{NonZeroU32, NonZeroUsize};

use regorus::utils::limits::ExecutionTimerConfig;
use regorus::{Engine, PolicyLengthConfig, Value};

use super::recursion::{Functions, RecursiveFunction};
use super::scan::{RegoScan, RegoToken, scan_policy, scan_words};
use super::{guards, limits, messages, refused};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Document, Node, NodeKind, Source, Span};

/// Policies that are ready to evaluate.
#[derive(Debug, Clone)]
pub(crate) struct Policies {
    pub(super) engine: Engine,
    pub(super) document: Document,
    pub(super) packages: Vec<RegoPackage>,
    pub(super) data: Vec<Value>,
    /// Whether a policy may read `data.conftest.file`.
    pub(super) needs_file_data: bool,
}

/// The package of a file.
#[derive(Debug, Clone)]
pub(super) struct RegoPackage {
    /// The engine's path: `data.main`.
    pub path: String,
    /// conftest's name: `main`.
    pub name: String,
}

/// A rule, which may be declared in several files of its package.
#[derive(Debug, Clone)]
pub(super) struct RegoRule {
    pub package: RegoPackage,
    pub name: String,
    /// The first declaration.
    pub span: Span,
}

impl RegoRule {
    /// The path as the engine takes it.
    pub(crate) fn path(&self) -> String {
        format!("{}.{}", self.package.path, self.name)
    }
}

/// Errors in policies, with the sources that they refer to.
#[derive(Debug, Clone)]
pub(crate) struct Problems {
    /// The policies.
    pub document: Document,
    /// The errors.
    pub found: Vec<Diagnostic>,
}

/// Loads policies, given as file name and text, and their data. Reports all errors at once.
pub(crate) fn load(texts: Vec<(String, String)>, data: Vec<serde_json::Value>) -> Result<Policies, Box<Problems>> {
    let sources: Vec<Source> = texts.into_iter().map(|(name, text)| Source::new(name, text)).collect();
    let root = Node {
        span: Span::default(),
        kind: NodeKind::Map(Vec::new()),
    };
    let document = Document { sources, root };
    let mut found = Vec::new();
    let mut engine = new_engine();
    let mut packages = Vec::new();
    let mut functions = Functions::default();
    if let Err(error) = guards::install(&mut engine) {
        found.push(messages::evaluation_failed(
            &messages::parse_error(&error),
            Place::Span(Span::default()),
            "hagen",
        ));
    }
    for (index, source) in document.sources.iter().enumerate() {
        let RegoScan { words, deepest } = scan_policy(&source.text);
        found.extend(words.iter().filter_map(|word| check_forbidden_call(index, word)));
        if deepest.0 > limits::DEPTH {
            found.push(nesting_error(index, deepest.1));
            continue;
        }
        match parse_policy(&mut engine, source, &words) {
            Ok(path) => {
                functions.add_file(index, &path, &words);
                let name = path.strip_prefix("data.").unwrap_or(&path).to_owned();
                packages.push(RegoPackage { path, name });
            }
            Err((error, version)) => {
                let engine_error = messages::parse_error(&error);
                let start = messages::new_span(index, 0, 0);
                found.push(messages::invalid_policy(
                    &engine_error,
                    engine_error.place_or(&document.sources, start),
                    version,
                ));
            }
        }
    }
    found.extend(functions.find_cycles().iter().map(recursion_error));
    let mut values = Vec::new();
    for value in data {
        let value = Value::from(value);
        // This fails only if one key has two values.
        if let Err(error) = engine.add_data(value.clone()) {
            found.push(messages::evaluation_failed(
                &messages::parse_error(&error),
                Place::Span(Span::default()),
                "the data",
            ));
        }
        values.push(value);
    }
    if found.is_empty()
        && let Err(error) = engine.eval_query("true".to_owned(), false)
    {
        // The first query links all policies, which reveals unbound names and cycles.
        let engine_error = messages::parse_error(&error);
        found.push(messages::invalid_policy(
            &engine_error,
            engine_error.place_or(&document.sources, Span::default()),
            "a whole",
        ));
    }
    if !found.is_empty() {
        return Err(Box::new(Problems { document, found }));
    }
    let needs_file_data = document.sources.iter().any(|source| source.text.contains("conftest"));
    Ok(Policies {
        engine,
        document,
        packages,
        data: values,
        needs_file_data,
    })
}

/// An engine with its limits.
fn new_engine() -> Engine {
    let mut engine = Engine::new();
    // As OPA and conftest do it: a function that cannot answer makes the rule undefined.
    engine.set_strict_builtin_errors(false);
    engine.set_gather_prints(true);
    let interval = NonZeroU32::new(64).unwrap_or(NonZeroU32::MIN);
    engine.set_execution_timer_config(ExecutionTimerConfig {
        limit: limits::ONE,
        check_interval: interval,
    });
    let bytes = NonZeroUsize::new(limits::FILE_BYTES as usize).unwrap_or(NonZeroUsize::MIN);
    let lines = NonZeroUsize::new(limits::LINES as usize).unwrap_or(NonZeroUsize::MIN);
    let columns = NonZeroU32::new(limits::COLUMNS).unwrap_or(NonZeroU32::MIN);
    engine.set_policy_length_config(PolicyLengthConfig {
        max_col: columns,
        max_file_bytes: bytes,
        max_lines: lines,
    });
    engine
}

fn check_forbidden_call(file: usize, word: &RegoToken<'_>) -> Option<Diagnostic> {
    let refused = word.called.then(|| refused::find(word.text)).flatten()?;
    let place = Place::Span(messages::new_span(file, word.start, word.start + word.text.len()));
    let problem = Diagnostic::error(
        messages::FORBIDDEN_CALL,
        place,
        format!("`{}` is refused: it {}", refused.name, refused.reason),
    );
    Some(
        problem
            .because("a policy may read only its input and its data")
            .fix(refused.fix),
    )
}

fn nesting_error(file: usize, start: usize) -> Diagnostic {
    let place = Place::Span(messages::new_span(file, start, start + 1));
    let title = format!("brackets or operators are nested more than {} deep", limits::DEPTH);
    Diagnostic::error(messages::INVALID_POLICY, place, title)
        .fix("assign the inner part to a variable; put values into a file for `--data`")
}

fn recursion_error(cycle: &RecursiveFunction) -> Diagnostic {
    let name = cycle.name.rsplit('.').next().unwrap_or_default();
    let place = Place::Span(messages::new_span(cycle.file, cycle.start, cycle.start + name.len()));
    Diagnostic::error(
        messages::INVALID_POLICY,
        place,
        format!("`{name}` calls itself through `{}`", cycle.via),
    )
    .because("Rego has no recursion, so that every policy terminates")
    .fix("use `walk` or `graph.reachable` to traverse nested values")
}

/// Parses a file into the engine: as Rego v1, or as v0 where only that can be. The package, or the error and the
/// version that it is of.
fn parse_policy(
    engine: &mut Engine,
    source: &Source,
    words: &[RegoToken<'_>],
) -> Result<String, (anyhow::Error, &'static str)> {
    let mut add = |old: bool| {
        engine.set_rego_v0(old);
        engine.add_policy(source.name.clone(), source.text.clone())
    };
    let new = match add(false) {
        Ok(package) => return Ok(package),
        Err(error) => error,
    };
    if is_rego_v1(words) {
        return Err((new, "Rego v1"));
    }
    match add(true) {
        Ok(package) => Ok(package),
        // Whichever reader came further has understood more of it.
        Err(old) if error_line(&old) > error_line(&new) => Err((old, "Rego v0")),
        Err(_) => Err((new, "Rego v1")),
    }
}

fn error_line(error: &anyhow::Error) -> usize {
    messages::parse_error(error).line()
}

/// Whether a text can be nothing but Rego v1: it says so, or it has its keywords in the head of a rule without
/// importing them.
fn is_rego_v1(words: &[RegoToken<'_>]) -> bool {
    let imported = |name: &str| {
        words
            .windows(2)
            .any(|pair| matches!(pair, [import, what] if import.text == "import" && what.text.starts_with(name)))
    };
    let keyword =
        |word: &RegoToken<'_>| word.depth == 0 && !word.called && !word.first && matches!(word.text, "if" | "contains");
    imported("rego.v1") || (!imported("future.keywords") && words.iter().any(keyword))
}

impl Policies {
    /// The rules whose name is wanted, by package and name.
    pub(super) fn find_rules(&self, wanted: impl Fn(&str) -> bool) -> Vec<RegoRule> {
        let mut rules: Vec<RegoRule> = Vec::new();
        for (index, (source, package)) in self.document.sources.iter().zip(&self.packages).enumerate() {
            for word in scan_words(&source.text)
                .iter()
                .filter(|word| word.depth == 0 && wanted(word.text))
            {
                let same = |rule: &RegoRule| rule.name == word.text && rule.package.path == package.path;
                // The engine knows whether the word is the head of a rule.
                if !rules.iter().any(same) && self.declares_rule(source, word.text) {
                    let span = messages::new_span(index, word.start, word.start + word.text.len());
                    rules.push(RegoRule {
                        package: package.clone(),
                        name: word.text.to_owned(),
                        span,
                    });
                }
            }
        }
        rules.sort_by(|a, b| (&a.package.path, &a.name).cmp(&(&b.package.path, &b.name)));
        rules
    }

    fn declares_rule(&self, source: &Source, name: &str) -> bool {
        self.engine
            .has_declared_rule_rooted_at(&source.name, name)
            .unwrap_or(false)
    }

    /// The file and line of a rule's declaration.
    pub(super) fn rule_position(&self, rule: &RegoRule) -> (String, usize) {
        let source = self.document.sources.get(rule.span.file as usize);
        source.map_or_else(Default::default, |source| {
            (source.name.clone(), source.position(rule.span.start).line)
        })
    }

    pub(super) fn to_problems(&self, found: Diagnostic) -> Box<Problems> {
        Box::new(Problems {
            document: self.document.clone(),
            found: vec![found],
        })
    }
}
