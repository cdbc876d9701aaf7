//! Alerting rules as they are written: in rule files of Prometheus, and in PrometheusRule objects.

use super::objects::{list_at, node_at, objects_of_kind, text_at};
use crate::diagnostics::{Place, nearest};
use crate::document::Node;
use crate::scan::promql::{self, Expression, Series};
use crate::scan::{FileSet, Kind};

pub(crate) const PAGING_SEVERITIES: [&str; 4] = ["critical", "page", "pager", "emergency"];

/// An alerting rule.
pub(crate) struct Alert<'a> {
    /// The rule's node.
    pub node: &'a Node,
    pub(crate) group: &'a Node,
    /// The alert name.
    pub name: &'a str,
    /// The `expr` node.
    pub at: &'a Node,
    /// The parsed expression.
    pub expression: Expression,
}

impl<'a> Alert<'a> {
    /// The place of the expression.
    pub(crate) fn place(&self) -> Place {
        Place::Span(self.at.span)
    }

    /// The severity label, if it is one that pages.
    pub(crate) fn paging_severity(&self) -> Option<&'a Node> {
        let path = ["labels", "severity"];
        let severity = text_at(self.node, &path)?;
        PAGING_SEVERITIES
            .contains(&severity)
            .then(|| node_at(self.node, &path))
            .flatten()
    }

    /// Whether the alert always fires, to show that monitoring works.
    pub(crate) fn is_heartbeat(&self) -> bool {
        self.series().next().is_none() && !self.expression.calls_any(&["day_of_week", "hour", "time"])
    }

    /// All series that it looks at.
    pub(crate) fn series(&self) -> impl Iterator<Item = &Series> {
        self.expression.series()
    }
}

/// All groups of rules, but those that vmalert reads in another language than PromQL.
pub(crate) fn rule_groups(file_set: &FileSet) -> impl Iterator<Item = &Node> {
    let files = file_set.of(Kind::PrometheusRules);
    let objects = objects_of_kind(file_set, "PrometheusRule").filter_map(|object| object.node.get("spec"));
    let groups = files.chain(objects).flat_map(|file| list_at(file, &["groups"]));
    groups.filter(|group| is_promql_group(group))
}

pub(crate) fn is_promql_group(group: &Node) -> bool {
    !matches!(text_at(group, &["type"]), Some("graphite" | "vlogs"))
}

/// Whether a document is meant as a rule file, however it is misspelt or indented. Other programs have `groups` too.
pub(crate) fn has_rules(document: &Node) -> bool {
    fn holds_rule(node: &Node, levels: u8) -> bool {
        let mut inside = node
            .map()
            .unwrap_or_default()
            .iter()
            .map(|entry| &entry.value)
            .chain(list_at(node, &[]));
        text_at(node, &["alert"])
            .or(text_at(node, &["record"]))
            .or(text_at(node, &["expr"]))
            .is_some()
            || levels > 0 && inside.any(|child| holds_rule(child, levels - 1))
    }
    let entries = document.map().unwrap_or_default();
    let groups = document
        .entry("groups")
        .or_else(|| entries.first().filter(|own| nearest(&own.key, ["groups"]).is_some()));
    groups.is_some_and(|groups| holds_rule(&groups.value, 3))
}

/// Whether the files name a program as a chart, an image or a kind. A mention in prose or in a comment does not count.
pub(crate) fn installs(files: &FileSet, program: &str) -> bool {
    let declares = |line: &str| {
        line.trim_start_matches([' ', '-'])
            .split_once(": ")
            .is_some_and(|(key, value)| {
                ["chart", "image", "kind", "name", "release"].contains(&key)
                    && value.split('#').next().is_some_and(|value| value.contains(program))
            })
    };
    let sources = files.matching_indices(&format!("installs {program}"), |source| {
        source.text.contains(program) && source.text.lines().any(declares)
    });
    !sources.is_empty()
}

/// All rules, alerting or recording.
pub(crate) fn all_rules(files: &FileSet) -> impl Iterator<Item = &Node> {
    rule_groups(files).flat_map(|group| list_at(group, &["rules"]))
}

/// The Prometheus rules of a file set, with parsed expressions.
#[derive(Default)]
pub(crate) struct PrometheusRules<'a> {
    /// The alerting rules whose expression can be read.
    pub alerts: Vec<Alert<'a>>,
    /// The recording rules whose expression can be read: the recorded name, the `expr` node and its parsed form.
    pub records: Vec<(&'a str, &'a Node, Expression)>,
}

impl<'a> PrometheusRules<'a> {
    /// Reads the expression of each rule.
    pub(crate) fn from_files(files: &'a FileSet) -> Self {
        let mut found = Self::default();
        let rules = rule_groups(files).flat_map(|group| list_at(group, &["rules"]).map(move |rule| (group, rule)));
        for (group, node) in rules {
            let Some((at, text)) = node_at(node, &["expr"]).zip(text_at(node, &["expr"])) else {
                continue;
            };
            match (promql::read(text), text_at(node, &["alert"])) {
                (Ok(expression), Some(name)) => found.alerts.push(Alert {
                    node,
                    group,
                    name,
                    at,
                    expression,
                }),
                (Ok(expression), None) => {
                    found
                        .records
                        .push((text_at(node, &["record"]).unwrap_or_default(), at, expression))
                }
                (Err(_), _) => {}
            }
        }
        found
    }

    /// The expressions of all rules, each with its `expr` node.
    pub(crate) fn expressions(&self) -> impl Iterator<Item = (&'a Node, &Expression)> {
        let alerts = self.alerts.iter().map(|alert| (alert.at, &alert.expression));
        alerts.chain(self.records.iter().map(|(_, at, expression)| (*at, expression)))
    }
}

/// Whether the files have alerts, but no rule's expression contains one of `words`. Matches text, so templated
/// expressions count too.
pub(crate) fn lacks_alert_on(files: &FileSet, words: &[&str]) -> bool {
    let alerting = all_rules(files).any(|rule| rule.get("alert").is_some());
    let has_word =
        |rule: &Node| text_at(rule, &["expr"]).is_some_and(|text| words.iter().any(|word| text.contains(word)));
    alerting
        && !all_rules(files).any(has_word)
        && !chart_expressions(files).any(|text| words.iter().any(|word| text.contains(word)))
}

/// The expressions of the alerts in the values of Helm charts. Each chart has its own keys for them, so they are found
/// by text.
pub(crate) fn chart_expressions(files: &FileSet) -> impl Iterator<Item = &str> {
    let sources = files.search("alerts in values", |source| {
        let is_rule_file = || {
            source
                .text
                .lines()
                .any(|line| matches!(line, "groups:" | "kind: PrometheusRule"))
        };
        source.text.contains(" alert:") && !is_rule_file()
    });
    sources.into_iter().flat_map(|(source, _)| {
        let text = source.text.as_str();
        text.match_indices(" expr:").filter_map(move |(start, _)| {
            let before = text[..start]
                .rsplit('\n')
                .next()
                .filter(|before| !before.contains('#'))?;
            let mut lines = text[start..].split_inclusive('\n');
            let first = lines.next()?;
            let deeper = lines.take_while(|line| line.len() - line.trim_start().len() > before.len() + 1);
            text.get(start..start + first.len() + deeper.map(str::len).sum::<usize>())
        })
    })
}
