//! One invalid line makes Prometheus reject a whole rule file.
//!
//! # What it finds
//! Everything that `promtool check rules` rejects in a rule file or PrometheusRule: unknown or missing fields, wrong
//! types, durations and names, two groups of one name, invalid PromQL, and Go templates with a syntax error or an
//! undefined variable or function. The finding is a warning if another release, a feature flag, Thanos, Mimir or
//! vmalert may accept the line. The rule skips placeholders, LogQL, vmalert groups of the type `vlogs` or `graphite`,
//! the `groups` of other programs, and files that SOPS has encrypted.
//!
//! # Why it matters
//! Prometheus loads a rule file as a whole or not at all. With one faulty line none of its alerts exists. On a reload, Prometheus
//! keeps the old rules. On the next restart, it fails to start.
//!
//! # Example
//! ```yaml
//! expr: rate(http_requests_total[5m) > 1
//! for: 5 minutes
//! ```
//!
//! # Fix
//! Correct the line. Run `promtool check rules` on every rule file before you deploy it.
//!
//! # Source
//! Prometheus documentation, recording rules (syntax-checking rules) and configuration (`<duration>`).

use std::collections::{BTreeMap, BTreeSet};

use crate::diagnostics::nearest;
use crate::document::node::{Entry, ScalarType};
use crate::document::{Node, NodeKind, Span};
use crate::knowledge::quantities::prometheus_duration;
use crate::rules::prelude::*;
use crate::scan::go_template::{TemplateFault, parse_template};
use crate::scan::objects::{is_encrypted, list_at, list_items, text_at};
use crate::scan::prometheus::{has_rules, installs, is_promql_group};
use crate::scan::promql::Expression;
use crate::scan::promql::dialect::{Rejection, find_rejection, is_balanced, is_logql, is_templated};

pub(crate) static RULE: Rule = Rule {
    id: "AL101",
    name: "rule-file-is-refused",
    group: Group::Alerts,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_invalid_rule_files),
};

const GROUP_FIELDS: [&str; 6] = ["interval", "labels", "limit", "name", "query_offset", "rules"];
const RULE_FIELDS: [&str; 7] = [
    "alert",
    "annotations",
    "expr",
    "for",
    "keep_firing_for",
    "labels",
    "record",
];
const THANOS_FIELD: &str = "partial_response_strategy";
const MIMIR_FIELDS: [&str; 4] = [
    "align_evaluation_time_on_interval",
    "evaluation_delay",
    "namespace",
    "source_tenants",
];
const VMALERT_FIELDS: &str = "concurrency debug eval_alignment eval_delay eval_offset headers notifier_headers params \
    tenant type update_entries_limit";

const VARIABLES: [&str; 4] = ["$externalLabels", "$externalURL", "$labels", "$value"];
const FUNCTIONS: &str = "args externalURL first graphLink humanize humanize1024 humanizeDuration humanizePercentage \
    humanizeTimestamp label match parseDuration pathPrefix query reReplaceAll safeHtml sortByLabel stripDomain \
    stripPort strvalue tableLink title toLower toTime toUpper value";
const NEWER_FUNCTIONS: [&str; 3] = ["now", "toDuration", "urlQueryEscape"];

const OTHER_RELEASE: &str = "another release of Prometheus, or a feature flag, may allow this";

fn find_invalid_rule_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let parsed = view.prometheus_rules().expressions();
    let parsed = parsed
        .filter_map(|(at, expression)| Some((text_at(at, &[])?, expression)))
        .collect();
    let files = view
        .of(Kind::PrometheusRules)
        .filter(|file| has_rules(file))
        .map(|file| (file, false));
    for (document, is_object) in files.chain(view.objects("PrometheusRule").map(|object| (object, true))) {
        let root = if is_object {
            document.get("spec")
        } else {
            Some(document)
        };
        if let Some(root) = root.filter(|_| !is_encrypted(document)) {
            let has_vmalert_field =
                list_at(root, &["groups"]).any(|group| VMALERT_FIELDS.split(' ').any(|key| group.get(key).is_some()));
            RuleFileCheck {
                view,
                parsed: &parsed,
                is_object,
                has_vmalert_field,
                findings,
            }
            .check_root(root);
        }
    }
}

struct RuleFileCheck<'a, 'v> {
    view: &'a View<'v>,
    parsed: &'a BTreeMap<&'a str, &'a Expression>,
    /// Whether the rules are in a PrometheusRule.
    is_object: bool,
    has_vmalert_field: bool,
    findings: &'a mut Vec<Diagnostic>,
}

impl RuleFileCheck<'_, '_> {
    fn report(&mut self, at: Span, title: impl Into<String>, fix: impl Into<String>, doubt: Option<&str>) {
        let mut finding = RULE
            .finding(Place::Span(at), title)
            .label("Prometheus cannot parse this")
            .because("Prometheus rejects the whole rule file, so none of its alerts is loaded")
            .fix(fix);
        if let Some(doubt) = doubt {
            self.view.mark_doubted(&mut finding, doubt);
        }
        self.findings.push(finding);
    }

    fn vmalert_doubt(&self) -> Option<&'static str> {
        let programs = [
            "vmalert",
            "VMAlert",
            "victoria-metrics-k8s-stack",
            "victoria-metrics-operator",
        ];
        (self.has_vmalert_field || programs.iter().any(|name| installs(self.view, name)))
            .then_some("vmalert may read these rules, and it accepts more than Prometheus")
    }

    fn check_root(&mut self, root: &Node) {
        // The schema of the object covers the keys of its `spec`.
        if !self.is_object {
            self.check_keys(root, "a rule file", &["groups"]);
        }
        let mut names = BTreeSet::new();
        for group in self
            .list_of_maps(root, "groups")
            .into_iter()
            .filter(|group| is_promql_group(group))
        {
            let has_known_keys = self.check_keys(group, "a group", &GROUP_FIELDS);
            match filled_entry(group, "name").map(|entry| (entry.value.span, self.scalar_text(entry))) {
                None if has_known_keys => self.report(group.span, "the group has no name", "add `name`", None),
                Some((at, Some(name))) if !names.insert(name) => {
                    let title = format!("two groups are called `{}`", name.escape_debug());
                    self.report(at, title, "rename one of them, or merge them", None);
                }
                _ => {}
            }
            self.check_durations(group, ["interval", "query_offset"]);
            if let Some(limit) = group.get("limit").filter(|limit| !is_number(limit) && !is_unset(limit)) {
                self.report(
                    limit.span,
                    "`limit` is not a number",
                    "use a whole number without quotes",
                    None,
                );
            }
            self.check_pairs(group, "labels", false);
            for rule in self.list_of_maps(group, "rules") {
                self.check_rule(rule);
            }
        }
    }

    fn check_rule(&mut self, rule: &Node) {
        // A misspelt key explains a missing one.
        let has_known_keys = self.check_keys(rule, "a rule", &RULE_FIELDS);
        let alert = filled_entry(rule, "alert");
        let record = filled_entry(rule, "record");
        match (alert, record) {
            (Some(_), Some(record)) => {
                let fix = "make it two rules, each with its own `-`";
                self.report(record.key_span, "the rule has both `alert` and `record`", fix, None);
            }
            (None, None) if has_known_keys => {
                let fix = "add `alert: NAME` or `record: NAME`, or remove a stray `-`";
                self.report(rule.span, "the rule has no name", fix, None);
            }
            (None, None) => {}
            (Some(alert), None) => _ = self.scalar_text(alert),
            (None, Some(record)) => self.check_recording(rule, record),
        }
        match rule.entry("expr") {
            Some(entry) => self.check_expression(entry),
            None if has_known_keys => self.report(rule.span, "the rule has no expression", "add `expr`", None),
            None => {}
        }
        self.check_durations(rule, ["for", "keep_firing_for"]);
        // Loki has template functions of its own.
        let is_loki = text_at(rule, &["expr"]).is_some_and(|text| !self.parsed.contains_key(text) && is_logql(text));
        for key in ["labels", "annotations"] {
            self.check_pairs(rule, key, alert.is_some() && !is_loki);
        }
    }

    fn check_recording(&mut self, rule: &Node, record: &Entry) {
        if self
            .scalar_text(record)
            .is_some_and(|name| name.contains(['{', '}']) && !is_templated(name))
        {
            self.report(
                record.value.span,
                "the recorded name has braces",
                "move the labels to `labels`",
                None,
            );
        }
        for entry in ["annotations", "for", "keep_firing_for"]
            .iter()
            .filter_map(|key| rule.entry(key))
        {
            let waits = text_at(&entry.value, &[])
                .and_then(prometheus_duration)
                .is_some_and(|time| !time.is_zero());
            if waits || entry.value.map().is_some_and(|entries| !entries.is_empty()) {
                let title = format!("a recording rule cannot have `{}`", entry.key);
                self.report(
                    entry.key_span,
                    title,
                    "remove it, or replace `record` with `alert`",
                    self.vmalert_doubt(),
                );
            }
        }
    }

    fn check_expression(&mut self, entry: &Entry) {
        let Some(text) = self.scalar_text(entry) else { return };
        let at = if text.trim().is_empty() {
            entry.key_span
        } else {
            entry.value.span
        };
        match find_rejection(text, self.parsed.get(text).copied()) {
            Some(Rejection::Invalid(reason)) => {
                let doubt = self.vmalert_doubt().filter(|_| is_balanced(text));
                self.report(
                    at,
                    "the expression is not valid PromQL",
                    format!("correct it: {reason}"),
                    doubt,
                );
            }
            Some(Rejection::Optional(syntax)) => {
                let title = format!("Prometheus 3.5 does not accept {syntax} by default");
                self.report(
                    at,
                    title,
                    "check the file with the `promtool` of your release",
                    Some(OTHER_RELEASE),
                );
            }
            None => {}
        }
    }

    /// Returns whether all keys are known.
    fn check_keys(&mut self, node: &Node, owner: &str, known: &[&str]) -> bool {
        let before = self.findings.len();
        for Entry { key, key_span, .. } in node.map().unwrap_or_default() {
            let key = &**key;
            if known.contains(&key) || self.is_object && key == THANOS_FIELD || is_templated(key) {
                continue;
            }
            let fix = match nearest(key, known.iter().copied()) {
                Some(near) => format!("use `{near}`"),
                None if RULE_FIELDS.contains(&key) => "move it into a rule".to_owned(),
                None if GROUP_FIELDS.contains(&key) => "move it into a group".to_owned(),
                None if known == RULE_FIELDS => "indent it below `labels` or `annotations`, or remove it".to_owned(),
                None => format!("remove it; the fields are: {}", known.join(", ")),
            };
            let is_foreign =
                key == THANOS_FIELD || MIMIR_FIELDS.contains(&key) || VMALERT_FIELDS.split(' ').any(|own| own == key);
            let doubt =
                is_foreign.then_some("Thanos, Mimir or vmalert may read the file, and one of them has this field");
            self.report(
                *key_span,
                format!("{owner} has no field `{}`", key.escape_debug()),
                fix,
                doubt,
            );
        }
        self.findings.len() == before
    }

    fn list_of_maps<'n>(&mut self, node: &'n Node, key: &str) -> Vec<&'n Node> {
        let Some(entry) = node.entry(key).filter(|entry| !is_unset(&entry.value)) else {
            return Vec::new();
        };
        if !matches!(entry.value.kind, NodeKind::List(_)) {
            self.report(
                entry.key_span,
                format!("`{key}` is not a list"),
                "begin each item with `- `",
                None,
            );
        }
        for item in list_items(&entry.value).filter(|item| item.map().is_none() && !is_unset(item)) {
            self.report(
                item.span,
                format!("an item of `{key}` is not a map"),
                "list its fields as `key: value`",
                None,
            );
        }
        list_items(&entry.value).filter(|item| item.map().is_some()).collect()
    }

    /// Reports a list or a map in the place of a text.
    fn scalar_text<'n>(&mut self, entry: &'n Entry) -> Option<&'n str> {
        let text = if entry.value.is_null() {
            Some("")
        } else {
            text_at(&entry.value, &[])
        };
        if text.is_none() {
            let title = format!(
                "`{}` is {}, but must be a string",
                entry.key.escape_debug(),
                entry.value.describe()
            );
            self.report(
                entry.key_span,
                title,
                "put the value in quotes, or correct the indentation",
                None,
            );
        }
        text
    }

    fn check_durations(&mut self, node: &Node, keys: [&str; 2]) {
        for entry in keys.iter().filter_map(|key| node.entry(key)) {
            let Some(text) = self.scalar_text(entry) else { continue };
            let is_valid = prometheus_duration(text).is_some_and(|time| i64::try_from(time.as_nanos()).is_ok());
            // The operator drops an empty duration.
            if is_valid || is_unset(&entry.value) || self.is_object && text.is_empty() {
                continue;
            }
            // MetricsQL has fractions, and seconds without a unit.
            let is_numeric = text
                .trim_end_matches(['s', 'm', 'h', 'd', 'w', 'y'])
                .parse::<f64>()
                .is_ok();
            let title = format!("`{}` is not a Prometheus duration", text.escape_debug());
            let fix = format!("set `{}` to a duration such as `5m` or `1h30m`", entry.key);
            self.report(
                entry.value.span,
                title,
                fix,
                self.vmalert_doubt().filter(|_| is_numeric),
            );
        }
    }

    fn check_pairs(&mut self, node: &Node, key: &str, has_templates: bool) {
        let Some(pairs) = node.entry(key).filter(|entry| !is_unset(&entry.value)) else {
            return;
        };
        let Some(entries) = pairs.value.map() else {
            let fix = "put `name: value` on each line, with a space and without `-`";
            return self.report(pairs.key_span, format!("`{key}` is not a map"), fix, None);
        };
        for entry in entries {
            if entry.key.is_empty() || key == "labels" && &*entry.key == "__name__" {
                self.report(
                    entry.key_span,
                    format!("`{key}` cannot have the name {:?}", entry.key),
                    "rename it",
                    None,
                );
            }
            if let Some(text) = self.scalar_text(entry).filter(|_| has_templates) {
                self.check_template(entry, text);
            }
        }
    }

    fn check_template(&mut self, entry: &Entry, text: &str) {
        let Err(fault) = parse_template(text, &VARIABLES, FUNCTIONS) else {
            return;
        };
        if self.is_expanded_first(entry.key_span.file, text) {
            return;
        }
        let suggest = |near: Option<&str>, other: &str| near.map_or(other.to_owned(), |near| format!("use `{near}`"));
        let (problem, fix, doubt) = match fault {
            TemplateFault::Syntax(problem) => (problem.to_owned(), "correct the Go template".to_owned(), None),
            TemplateFault::Variable(name) => {
                let fix = suggest(nearest(name, VARIABLES), "use `$labels.NAME` or `$value`");
                (
                    format!("the variable `{name}` is not defined"),
                    fix,
                    self.vmalert_doubt(),
                )
            }
            TemplateFault::Function(name) => {
                let near = nearest(name, FUNCTIONS.split(' ').chain(VARIABLES).chain(["printf"]));
                let near = if name == "labels" { Some("$labels") } else { near };
                let doubt = NEWER_FUNCTIONS
                    .contains(&name)
                    .then_some(OTHER_RELEASE)
                    .or_else(|| self.vmalert_doubt());
                let doubt = doubt.or(name
                    .contains('_')
                    .then_some("the name may be a variable that Jinja replaces"));
                let fix = suggest(
                    near,
                    "use a Prometheus template function; Helm's functions are not available",
                );
                (format!("the function `{name}` is not defined"), fix, doubt)
            }
        };
        let title = format!("the template in `{}` is invalid: {problem}", entry.key.escape_debug());
        self.report(entry.value.span, title, fix, doubt);
    }

    /// Whether Jinja, Helm or envsubst rewrites a template before Prometheus parses it.
    fn is_expanded_first(&self, file: u32, text: &str) -> bool {
        let marks = ["{%", "'{{'", "\"{{\"", "`{{", ".Values.", ".Release."];
        let sources = self.view.matching_indices("outer templates", |source| {
            marks.iter().any(|mark| source.text.contains(mark))
        });
        let mut actions = text.split("{{").skip(1).filter_map(|rest| rest.split("}}").next());
        sources.binary_search(&file).is_ok() || actions.any(|action| action.contains("$$") || action.contains("${"))
    }
}

fn filled_entry<'n>(node: &'n Node, key: &str) -> Option<&'n Entry> {
    node.entry(key)
        .filter(|entry| !entry.value.is_null() && text_at(&entry.value, &[]) != Some(""))
}

/// Whether a value is null or a placeholder.
fn is_unset(node: &Node) -> bool {
    node.is_null() || text_at(node, &[]).is_some_and(is_templated)
}

fn is_number(node: &Node) -> bool {
    node.scalar()
        .is_some_and(|scalar| matches!(scalar.kind(), ScalarType::Integer | ScalarType::Float))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_those_of_prometheus() {
        for text in ["0", "5m", "1h30m", "1m500ms", "90s", "1y2w3d", "15ms"] {
            assert!(prometheus_duration(text).is_some(), "{text}");
        }
        for text in ["", "5", "5 minutes", "5m ", "m", "1m1h", "1.5h", "5min", "-5m", "5m5m"] {
            assert!(prometheus_duration(text).is_none(), "{text}");
        }
    }
}
