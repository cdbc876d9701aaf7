//! The tree against the schema: every problem of a file in one run, each at its key or value.
//!
//! A walker of our own rather than a general validator, because the messages are the point: it knows units, YAML's
//! surprises and the nearest name, and it costs no start-up time. An independent validator checks the same schema in
//! the tests.

pub(super) mod example;
mod forms;
mod repair;
mod scalar;
mod suggest;

use std::collections::HashMap;

use serde_json::{Map, Value};

use super::schema::{SCHEMA, follow};
use crate::diagnostics::{Diagnostic, Place, limit};
use crate::document::node::{Entry, Node, NodeKind};
use crate::document::{Path, Span};

/// A tree that fits the schema, made of one that does not.
#[derive(Debug)]
pub struct Repaired {
    /// The tree without what was wrong; `None` where nothing is left.
    pub root: Option<Node>,
    /// Required values that were replaced by placeholders.
    pub stand_ins: Vec<Path>,
    /// Invalid values that were dropped.
    pub dropped: Vec<Path>,
}

/// Every problem of a tree, and the tree without them.
pub fn validate(root: &Node) -> (Vec<Diagnostic>, Repaired) {
    let mut walker = Walker {
        problems: Vec::new(),
        patterns: HashMap::new(),
        file_label: "a blueprint",
    };
    walker.check_node(root, &SCHEMA, &Path::root(), None);
    let mut repaired = Repaired {
        root: None,
        stand_ins: Vec::new(),
        dropped: Vec::new(),
    };
    // A walk that stopped has left values unchecked.
    if !walker.problems.is_empty() && !limit::truncate(&mut walker.problems) {
        let bad = repair::problem_spans(&walker.problems);
        let mut repair = repair::Repair {
            bad,
            placeholders: Vec::new(),
            dropped: Vec::new(),
        };
        repaired.root = repair.repair_node(root, &SCHEMA, &Path::root());
        repaired.stand_ins = repair.placeholders;
        repaired.dropped = repair.dropped;
    }
    (walker.problems, repaired)
}

/// Validates another kind of file against a schema without references. `file_label` names the file in messages.
pub(crate) fn validate_against(root: &Node, schema: &Value, file_label: &'static str) -> Vec<Diagnostic> {
    let mut walker = Walker {
        problems: Vec::new(),
        patterns: HashMap::new(),
        file_label,
    };
    walker.check_node(root, schema, &Path::root(), None);
    limit::truncate(&mut walker.problems);
    walker.problems
}

pub(super) struct Walker {
    /// The file's description in messages.
    file_label: &'static str,
    pub(super) problems: Vec<Diagnostic>,
    patterns: HashMap<String, Option<regex_lite::Regex>>,
}

/// The schema of a property: the `$ref` with its sibling keywords, and its target.
struct Field<'a> {
    outer: &'a Value,
    schema: &'a Value,
}

impl<'a> Field<'a> {
    fn new(outer: &'a Value) -> Self {
        Self {
            outer,
            schema: follow(outer),
        }
    }

    fn get(&self, key: &str) -> Option<&'a Value> {
        self.outer.get(key).or_else(|| self.schema.get(key))
    }
}

impl Walker {
    pub(super) fn matches_pattern(&mut self, pattern: &str, text: &str) -> bool {
        let compiled = self
            .patterns
            .entry(pattern.to_owned())
            .or_insert_with(|| regex_lite::Regex::new(pattern).ok());
        compiled.as_ref().is_none_or(|regex| regex.is_match(text))
    }

    fn check_node(&mut self, node: &Node, schema: &Value, path: &Path, key: Option<Span>) {
        if limit::is_exceeded(&self.problems) {
            return;
        }
        let field = Field::new(schema);
        if field.get("x-hagen-patch").is_some() {
            self.check_patch(node, path);
            return;
        }
        if node.is_null() && field.get("type").is_some() {
            self.problems.push(
                Diagnostic::error(
                    "BP003",
                    Place::Span(key.unwrap_or(node.span)),
                    format!("`{path}` has no value"),
                )
                .because("`null` is allowed only in overlays and environments, where it deletes a value")
                .fix("set a value, or leave the key out"),
            );
            return;
        }
        match field.get("type").and_then(Value::as_str) {
            Some("object") => self.check_object(node, &field, path),
            Some("array") => self.check_list(node, &field, path),
            // A value of several types, of which one is a map.
            None if field.get("additionalProperties").is_some()
                && node.map().is_some_and(|map| !suggest::is_secret(map)) =>
            {
                self.check_object(node, &field, path);
            }
            _ => self.check_scalar(node, field.outer, field.schema, path),
        }
    }

    pub(super) fn report_wrong_type(&mut self, node: &Node, wanted: &str, outer: &Value, path: &Path) {
        let got = match node.scalar() {
            Some(scalar) if !scalar.text.is_empty() && scalar.text.len() <= 40 => {
                format!("{} (`{}`)", node.describe(), scalar::display_value(&scalar.text, path))
            }
            _ => node.describe().to_owned(),
        };
        let problem = Diagnostic::error(
            "BP006",
            Place::Span(node.span),
            format!("`{path}` must be {wanted}, not {got}"),
        );
        let name = match path.steps().last() {
            Some(crate::document::Step::Key(key)) => format!("{key}: "),
            _ => String::new(),
        };
        let fix = match (suggest::type_fix(node, outer, path), example::for_schema(outer)) {
            (Some(instead), _) => instead,
            (None, Some(example)) => format!("use something like `{name}{example}`"),
            (None, None) => format!("use {wanted}"),
        };
        self.problems.push(problem.fix(fix));
    }

    fn check_object(&mut self, node: &Node, field: &Field<'_>, path: &Path) {
        let NodeKind::Map(entries) = &node.kind else {
            self.report_wrong_type(node, "a map", field.outer, path);
            return;
        };
        let empty = Map::new();
        let object = |name: &str| field.get(name).and_then(Value::as_object).unwrap_or(&empty);
        let properties = object("properties");
        let patterns = object("patternProperties");
        let extra = field.get("additionalProperties").filter(|extra| extra.is_object());
        let names = field.get("propertyNames");
        for entry in entries {
            if limit::is_exceeded(&self.problems) {
                return;
            }
            let here = path.key(&entry.key);
            let schema = properties.get(&*entry.key).or_else(|| {
                let matching = patterns
                    .iter()
                    .find(|(pattern, _)| self.matches_pattern(pattern, &entry.key));
                matching.map(|(_, schema)| schema)
            });
            if properties.is_empty() {
                self.check_ambiguous_key(entry, &here);
                self.check_key_length(entry, path);
            }
            match schema.or(extra) {
                Some(schema) => {
                    let before = self.problems.len();
                    if let Some(names) = names {
                        self.check_key_name(entry, names, path);
                    }
                    let misnamed = self.problems.len();
                    self.check_node(&entry.value, schema, &here, Some(entry.key_span));
                    if misnamed > before {
                        self.drop_type_error(misnamed, entry);
                    }
                }
                None if path.steps().last() == Some(&crate::document::Step::Key("needs".to_owned()))
                    && let Some(whole) = suggest::complete_reference(&entry.key, &entry.value) =>
                {
                    let title = format!("`{}` is an incomplete reference", entry.key);
                    self.problems.push(
                        Diagnostic::error("BP009", Place::Span(entry.key_span), title)
                            .because("a dependency is identified by its full path in the blueprint")
                            .fix(format!("use `{whole}`")),
                    );
                }
                None if !patterns.is_empty() => {
                    let pattern = patterns.keys().next().map_or("", String::as_str);
                    self.report_bad_key(entry, path, pattern);
                    // Check the value anyway, so that one run shows all problems.
                    if let Some(schema) = patterns.values().next() {
                        let misnamed = self.problems.len();
                        self.check_node(&entry.value, schema, &here, Some(entry.key_span));
                        self.drop_type_error(misnamed, entry);
                    }
                }
                None => {
                    let intended = intended_field(&entry.key, properties, entries);
                    self.report_unknown_field(entry, properties, path);
                    // Check the value against the suggested field.
                    if let Some((name, schema)) = intended.and_then(|name| properties.get_key_value(name)) {
                        self.check_node(&entry.value, schema, &path.key(name), Some(entry.key_span));
                    }
                }
            }
        }
        self.check_required(node, field, entries, path);
    }

    /// Drops the type error of a value under an invalid key, because its fix would repeat that key.
    fn drop_type_error(&mut self, from: usize, entry: &Entry) {
        let place = Place::Span(entry.value.span);
        let of_value = self.problems.split_off(from);
        let kept = of_value
            .into_iter()
            .filter(|problem| problem.id != "BP006" || problem.primary.place != place);
        self.problems.extend(kept);
    }

    fn check_required(&mut self, node: &Node, field: &Field<'_>, entries: &[Entry], path: &Path) {
        for required in field
            .get("required")
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
        {
            let properties = field.get("properties").and_then(Value::as_object);
            let is_present = |entry: &Entry| {
                let unknown = |known: &&Map<String, Value>| !known.contains_key(&*entry.key);
                let intended = properties
                    .filter(unknown)
                    .and_then(|known| intended_field(&entry.key, known, entries));
                &*entry.key == required || intended == Some(required)
            };
            if entries.iter().any(is_present) {
                continue;
            }
            let schema = field
                .get("properties")
                .and_then(|p| p.get(required))
                .unwrap_or(&Value::Null);
            let about = Field::new(schema);
            let what = about.get("description").and_then(Value::as_str).map(first_sentence);
            let example = example::for_schema(schema).unwrap_or_else(|| "…".to_owned());
            let mut problem = Diagnostic::error(
                "BP008",
                Place::Key(path.clone()),
                format!("`{required}` is missing in {path}"),
            )
            .fix(format!("add `{required}: {example}`"));
            if path.steps().is_empty() {
                problem.primary.place = Place::Span(Span {
                    end: node.span.start,
                    ..node.span
                });
            }
            problem.why = what.map(str::to_owned);
            problem.rests_on.push(path.key(required));
            self.problems.push(problem);
        }
        let least = field.get("minProperties").and_then(Value::as_u64).unwrap_or(0);
        if (entries.len() as u64) < least {
            self.problems.push(
                Diagnostic::error("BP008", Place::Key(path.clone()), format!("`{path}` is empty"))
                    .fix(empty_collection_fix(field.outer, path)),
            );
        }
    }

    fn report_unknown_word(&mut self, problem: Diagnostic, suggestion: Option<&str>) {
        self.problems.push(Diagnostic {
            is_misspelling: suggestion.is_some(),
            ..problem
        });
    }

    fn report_unknown_field(&mut self, entry: &Entry, properties: &Map<String, Value>, path: &Path) {
        let place = suggest::place_in_block(&entry.key, properties);
        let near =
            suggest::best_candidate(&entry.key, properties.keys().map(String::as_str)).filter(|_| place.is_none());
        let known: Vec<&str> = properties.keys().map(String::as_str).collect();
        let fix = match (place, near) {
            (Some(place), _) => format!("move it to `{place}`"),
            (None, Some(near)) => format!("did you mean `{near}`?"),
            (None, None) => format!("use one of: {}", known.join(", ")),
        };
        let of_file = if path.steps().is_empty() {
            format!(" of {}", self.file_label)
        } else {
            String::new()
        };
        self.report_unknown_word(
            Diagnostic::error(
                "BP007",
                Place::Span(entry.key_span),
                format!("`{}` is not a field{of_file}", path.key(&entry.key)),
            )
            .because("hagen rejects unknown fields, so that no setting is silently ignored")
            .fix(fix),
            near,
        );
    }

    fn check_key_name(&mut self, entry: &Entry, names: &Value, path: &Path) {
        if let Some(values) = names.get("enum").and_then(Value::as_array) {
            let values: Vec<&str> = values.iter().filter_map(Value::as_str).collect();
            if !values.contains(&&*entry.key) {
                let near = suggest::best_candidate(&entry.key, values.iter().copied());
                let fix = near.map_or_else(
                    || format!("use one of: {}", values.join(", ")),
                    |near| format!("did you mean `{near}`?"),
                );
                let title = format!("`{}` is not a valid key in {path}", entry.key.escape_debug());
                self.report_unknown_word(
                    Diagnostic::error("BP007", Place::Span(entry.key_span), title).fix(fix),
                    near,
                );
            }
        }
        if let Some(pattern) = names.get("pattern").and_then(Value::as_str)
            && !self.matches_pattern(pattern, &entry.key)
        {
            self.report_bad_key(entry, path, pattern);
        }
    }

    /// Patterns limit only the parts of a key, so limit its total length here.
    fn check_key_length(&mut self, entry: &Entry, path: &Path) {
        const MAX_KEY_LENGTH: usize = 253;
        let length = entry.key.chars().count();
        if length > MAX_KEY_LENGTH {
            let start: String = entry.key.chars().take(40).collect();
            let title = format!("`{}…` is not a valid key in {path}", start.escape_debug());
            self.problems.push(
                Diagnostic::error("BP009", Place::Span(entry.key_span), title)
                    .because(format!("it has {length} characters"))
                    .fix(format!("use at most {MAX_KEY_LENGTH} characters")),
            );
        }
    }

    fn report_bad_key(&mut self, entry: &Entry, path: &Path, pattern: &str) {
        let (what, fix) = forms::describe_pattern(pattern);
        let title = format!("`{}` is not a valid key in {path}", entry.key.escape_debug());
        self.problems.push(
            Diagnostic::error("BP009", Place::Span(entry.key_span), title)
                .because(what)
                .fix(fix.text(None)),
        );
    }

    fn check_list(&mut self, node: &Node, field: &Field<'_>, path: &Path) {
        let NodeKind::List(items) = &node.kind else {
            self.report_wrong_type(node, "a list", field.outer, path);
            return;
        };
        if let Some(schema) = field.get("items") {
            for (index, item) in items.iter().enumerate() {
                self.check_node(item, schema, &path.index(index), None);
            }
        }
        if (items.len() as u64) < field.get("minItems").and_then(Value::as_u64).unwrap_or(0) {
            self.problems.push(
                Diagnostic::error("BP008", Place::Key(path.clone()), format!("`{path}` is empty"))
                    .fix(empty_collection_fix(field.outer, path)),
            );
        }
    }

    /// A patch of an environment: its fields are checked where they land, so only its shape is checked here.
    fn check_patch(&mut self, node: &Node, path: &Path) {
        if node.map().is_none() {
            self.problems.push(
                Diagnostic::error(
                    "BP006",
                    Place::Span(node.span),
                    format!("`{path}` must be a map, not {}", node.describe()),
                )
                .fix("indent its fields below it, or leave the key out"),
            );
            return;
        }
        // Check every environment, because `--resolved` prints all patches. Use the merged path, so that the problem is
        // reported once.
        let is_environment = path.starts_with(&Path::root().key("environments"));
        self.check_secrets(node, &if is_environment { Path::root() } else { path.clone() });
    }

    /// Looks for credentials and placeholders in a tree that is not checked otherwise.
    fn check_secrets(&mut self, node: &Node, path: &Path) {
        match &node.kind {
            _ if limit::is_exceeded(&self.problems) => {}
            NodeKind::Map(entries) => entries
                .iter()
                .for_each(|entry| self.check_secrets(&entry.value, &path.key(&entry.key))),
            NodeKind::List(items) => {
                items
                    .iter()
                    .enumerate()
                    .for_each(|(index, item)| self.check_secrets(item, &path.index(index)));
            }
            NodeKind::Scalar(scalar) => {
                self.reject_forbidden_value(node, scalar, path);
            }
        }
    }
}

fn empty_collection_fix(outer: &Value, path: &Path) -> String {
    match (path.steps().last(), example::for_schema(outer)) {
        (Some(crate::document::Step::Key(name)), Some(example)) => {
            format!("add at least one entry, such as `{name}: {example}`")
        }
        _ => "add at least one entry".to_owned(),
    }
}

/// The field that an unknown key probably means, unless that field is also present.
///
/// Skips maps with far more keys than fields: those are not typos, and the search would be slow.
pub(super) fn intended_field<'a>(key: &str, properties: &'a Map<String, Value>, entries: &[Entry]) -> Option<&'a str> {
    if entries.len() > 4 * properties.len() || suggest::place_in_block(key, properties).is_some() {
        return None;
    }
    let intended = suggest::best_candidate(key, properties.keys().map(String::as_str))?;
    entries.iter().all(|entry| &*entry.key != intended).then_some(intended)
}

pub(super) fn first_sentence(text: &str) -> &str {
    text.split_once(". ")
        .map_or(text, |(first, _)| first)
        .trim_end_matches('.')
}
