//! Reads the routes of Alertmanager, and follows an alert through them to its receivers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use regex_lite::Regex;

use super::objects::{is_encrypted, list_at, string_map, text_at};
use super::placeholders::has_template_marker;
use super::prometheus::Alert;
use super::{FileSet, Kind};
use crate::document::Node;

/// The known labels of an alert. An absent label has an empty value; one that is not listed may have any.
pub(crate) type KnownLabels<'a> = BTreeMap<&'a str, &'a str>;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LabelFit {
    Never,
    Maybe,
    Always,
}

pub(crate) struct AlertMatcher<'a> {
    pub node: &'a Node,
    pub label: &'a str,
    /// `=`, `!=`, `=~` or `!~`; empty if the matcher has none.
    pub operator: &'static str,
    pub value: &'a str,
    pattern: OnceLock<Option<Regex>>,
}

impl<'a> AlertMatcher<'a> {
    fn parse(node: &'a Node, text: &'a str) -> Self {
        let (label, rest) = text.split_at(text.find(['=', '!']).unwrap_or(text.len()));
        let operator = ["=~", "!~", "!=", "="]
            .into_iter()
            .find(|own| rest.starts_with(own))
            .unwrap_or_default();
        let [label, value] = [label, &rest[operator.len()..]].map(|part| part.trim().trim_matches('"'));
        Self {
            node,
            label,
            operator,
            value,
            pattern: OnceLock::new(),
        }
    }

    pub(crate) fn is_templated(&self) -> bool {
        has_template_marker(self.label) || has_template_marker(self.value.trim_end_matches('$'))
    }

    /// Whether the value is a regular expression that does not compile. Those with escapes are not judged.
    pub(crate) fn has_invalid_pattern(&self) -> bool {
        self.operator.ends_with('~') && !self.value.contains(['\\', '{']) && self.regex().is_none()
    }

    fn regex(&self) -> Option<&Regex> {
        self.pattern
            .get_or_init(|| Regex::new(&format!("^(?:{})$", self.value.replace(r"\\", r"\"))).ok())
            .as_ref()
    }

    pub(crate) fn fit(&self, value: &str) -> LabelFit {
        let is_equal = match self.operator {
            "=" | "!=" => Some(self.value == value),
            "=~" | "!~" => self.regex().map(|regex| regex.is_match(value)),
            _ => None,
        };
        match is_equal.filter(|_| !self.value.contains("{{") && !self.value.contains("${")) {
            None => LabelFit::Maybe,
            Some(is_equal) if is_equal == self.operator.starts_with('=') => LabelFit::Always,
            Some(_) => LabelFit::Never,
        }
    }

    /// The values that a positive matcher spells out: `a` and `b` for `=~"^(a|b)$"`.
    pub(crate) fn named_values(&self) -> impl Iterator<Item = &'a str> {
        let values = self.value.trim_matches(['^', '(', ')', '$']).split('|');
        values.filter(|value| self.operator.starts_with('=') && self.fit(value) == LabelFit::Always)
    }
}

/// Reads `match`, `match_re` and `matchers`, each behind a prefix such as `source_`.
pub(crate) fn read_matchers<'a>(owner: &'a Node, prefix: &str) -> Vec<AlertMatcher<'a>> {
    let mut matchers = Vec::new();
    for (key, operator) in [("match", "="), ("match_re", "=~")] {
        for entry in owner
            .get(&format!("{prefix}{key}"))
            .and_then(Node::map)
            .unwrap_or_default()
        {
            let node = &entry.value;
            let value = text_at(&entry.value, &[]).unwrap_or_default();
            matchers.push(AlertMatcher {
                node,
                label: &entry.key,
                operator,
                value,
                pattern: OnceLock::new(),
            });
        }
    }
    for node in list_at(owner, &[&format!("{prefix}matchers")]) {
        let text = text_at(node, &[]).unwrap_or("?").trim();
        let inside = text.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
        let mut is_quoted = false;
        let mut previous = ' ';
        let parts = inside
            .filter(|inside| !inside.starts_with('{'))
            .unwrap_or(text)
            .split(|c| {
                is_quoted ^= std::mem::replace(&mut previous, c) != '\\' && c == '"';
                c == ',' && !is_quoted
            });
        matchers.extend(
            parts
                .filter(|part| !part.trim().is_empty())
                .map(|part| AlertMatcher::parse(node, part)),
        );
    }
    matchers
}

pub(crate) fn fit_all(matchers: &[AlertMatcher<'_>], labels: &KnownLabels<'_>) -> LabelFit {
    let fits = matchers
        .iter()
        .map(|own| labels.get(own.label).map_or(LabelFit::Maybe, |value| own.fit(value)));
    fits.min().unwrap_or(LabelFit::Always)
}

/// The loudest notification of a receiver.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Loudness {
    Silent,
    /// Mail or chat.
    Message,
    /// A webhook, a topic or an unknown receiver, which may lead to a pager.
    Unknown,
    Pager,
}

fn receiver_loudness(receiver: &Node) -> Loudness {
    let entries = receiver
        .map()
        .unwrap_or_default()
        .iter()
        .filter(|entry| !matches!(&*entry.key, "name" | "labels"));
    let filled = entries.filter(|entry| match entry.value.scalar() {
        Some(_) => !entry.value.is_null(),
        None => list_at(&entry.value, &[]).next().is_some(),
    });
    let each = filled.map(|entry| match entry.key.trim_end_matches("_configs") {
        "incidentio" | "opsgenie" | "pagerduty" | "pushover" | "victorops" => Loudness::Pager,
        "discord" | "email" | "jira" | "mattermost" | "msteams" | "msteamsv2" | "rocketchat" | "slack" | "telegram"
        | "webex" | "wechat" => Loudness::Message,
        _ => Loudness::Unknown,
    });
    each.max().unwrap_or(Loudness::Silent)
}

pub(crate) struct AlertRoute<'a> {
    pub node: &'a Node,
    pub matchers: Vec<AlertMatcher<'a>>,
    /// The name of the receiver, here or in a route above.
    pub receiver: Option<&'a Node>,
    pub loudness: Loudness,
    pub parent: Option<usize>,
    continues: bool,
    /// The children that need a label to have one value, by that label and value. Others are under two empty texts.
    children: BTreeMap<&'a str, BTreeMap<&'a str, Vec<usize>>>,
}

impl AlertRoute<'_> {
    pub(crate) fn may_page(&self) -> bool {
        self.loudness >= Loudness::Unknown
    }
}

/// One configuration of Alertmanager.
pub(crate) struct AlertRouting<'a> {
    pub file: &'a Node,
    /// The routes in the order of the file, beginning with the root.
    pub routes: Vec<AlertRoute<'a>>,
    pub receivers: BTreeMap<&'a str, &'a Node>,
    /// The routed labels that rules set. An alert that does not set one is taken not to have it.
    rule_labels: BTreeSet<&'a str>,
}

/// Whether a file is for Alertmanager and not for another program with routes and receivers: only it names one at the
/// root route, or has receivers with `…_configs`.
fn is_alertmanager_config(file: &Node) -> bool {
    (text_at(file, &["route", "receiver"]).is_some() || receiver_keys(file).any(|key| key.ends_with("_configs")))
        && !receiver_keys(file).any(|key| key == "grafana_managed_receiver_configs")
        && !is_encrypted(file)
}

/// Whether the receivers are written as in an AlertmanagerConfig: `slackConfigs`.
pub(crate) fn is_operator_spec(file: &Node) -> bool {
    receiver_keys(file).any(|key| key.ends_with("Configs")) && !receiver_keys(file).any(|key| key.ends_with("_configs"))
}

fn receiver_keys(file: &Node) -> impl Iterator<Item = &str> {
    list_at(file, &["receivers"])
        .flat_map(|own| own.map().unwrap_or_default())
        .map(|entry| &*entry.key)
}

impl<'a> AlertRouting<'a> {
    pub(crate) fn read_all(files: &'a FileSet, alerts: &[Alert<'a>]) -> Vec<Self> {
        let owners = alerts.iter().flat_map(|alert| [alert.group, alert.node]);
        let set = owners.flat_map(|node| string_map(node.get("labels")).into_keys());
        // Series commonly have these themselves.
        let set = set.filter(|label| !["cluster", "env", "job", "namespace", "region", "service"].contains(label));
        let set: BTreeSet<&str> = set.chain(["severity"]).collect();
        let read = |file: &'a Node| {
            let receivers = list_at(file, &["receivers"]).filter_map(|own| Some((text_at(own, &["name"])?, own)));
            let mut routing = Self {
                file,
                routes: Vec::new(),
                receivers: receivers.collect(),
                rule_labels: BTreeSet::new(),
            };
            routing.add_route(file.get("route")?, None);
            routing.rule_labels = routing
                .matchers()
                .map(|own| own.label)
                .filter(|own| set.contains(own))
                .collect();
            Some(routing)
        };
        files
            .of(Kind::Alertmanager)
            .filter(|file| is_alertmanager_config(file))
            .filter_map(read)
            .collect()
    }

    fn add_route(&mut self, node: &'a Node, parent: Option<usize>) {
        let at = self.routes.len();
        let matchers = read_matchers(node, "");
        if let Some(parent) = parent {
            let key = matchers.iter().find(|own| own.operator == "=" && !own.is_templated());
            let (label, value) = key.map_or(("", ""), |key| (key.label, key.value));
            self.routes[parent]
                .children
                .entry(label)
                .or_default()
                .entry(value)
                .or_default()
                .push(at);
        }
        let receiver = node
            .get("receiver")
            .filter(|name| !name.is_null())
            .or_else(|| self.routes[parent?].receiver);
        let loudness = receiver
            .and_then(|name| self.find_receiver(name))
            .map_or(Loudness::Unknown, receiver_loudness);
        let continues = matches!(text_at(node, &["continue"]), Some("true" | "True" | "yes"));
        self.routes.push(AlertRoute {
            node,
            matchers,
            receiver,
            loudness,
            parent,
            continues,
            children: BTreeMap::new(),
        });
        list_at(node, &["routes"]).for_each(|child| self.add_route(child, Some(at)));
    }

    pub(crate) fn find_receiver(&self, name: &Node) -> Option<&'a Node> {
        self.receivers.get(text_at(name, &[])?).copied()
    }

    pub(crate) fn matchers(&self) -> impl Iterator<Item = &AlertMatcher<'a>> {
        self.routes.iter().flat_map(|route| &route.matchers)
    }

    /// A route and those above it.
    pub(crate) fn ancestry<'s>(&'s self, route: &'s AlertRoute<'a>) -> impl Iterator<Item = &'s AlertRoute<'a>> {
        std::iter::successors(Some(route), |route| self.routes.get(route.parent?))
    }

    pub(crate) fn alert_labels(&self, alert: &Alert<'a>) -> KnownLabels<'a> {
        let mut labels: KnownLabels<'a> = self.rule_labels.iter().map(|label| (*label, "")).collect();
        labels.extend(
            [alert.group, alert.node]
                .into_iter()
                .flat_map(|node| string_map(node.get("labels"))),
        );
        labels.insert("alertname", alert.name);
        labels.retain(|_, value| !value.contains(['{', '$']));
        labels
    }

    /// The routes at which an alert with these labels may end.
    pub(crate) fn deliver(&self, labels: &KnownLabels<'_>) -> Vec<&AlertRoute<'a>> {
        let mut ends = Vec::new();
        let mut open = Vec::from_iter(self.routes.first());
        while let Some(route) = open.pop() {
            let mut candidates: Vec<usize> = Vec::new();
            for (label, by_value) in &route.children {
                match labels.get(*label) {
                    Some(value) => candidates.extend(by_value.get(*value).into_iter().flatten()),
                    None => candidates.extend(by_value.values().flatten()),
                }
            }
            candidates.sort_unstable();
            let mut is_taken = false;
            for child in candidates.into_iter().map(|at| &self.routes[at]) {
                let fit = fit_all(&child.matchers, labels);
                open.extend((fit != LabelFit::Never).then_some(child));
                is_taken |= fit == LabelFit::Always;
                if fit == LabelFit::Always && !child.continues {
                    break;
                }
            }
            ends.extend((!is_taken).then_some(route));
        }
        ends
    }
}
