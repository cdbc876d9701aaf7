//! Grafana dashboards: the identifiers are usable, every variable is defined, and every query parses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex_lite::{Captures, Regex};

use super::tree::Node;
use super::{Fault, json, prometheus};

/// `$name`, `${name}` or `${name:format}`. `$1` belongs to `label_replace`.
static VARIABLE: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)[^}]*\})").ok());

/// Stands in for a value that only Grafana knows. It is valid both in a string and as a range.
const ANY: &str = "1m";

/// Checks a dashboard in a ConfigMap.
pub(crate) fn verify_embedded(text: &str) -> Vec<Fault> {
    let mut faults = Vec::new();
    match json::parse(text) {
        Ok(node) => verify_dashboard(&node, &mut faults),
        Err(fault) => faults.push(fault),
    }
    faults
}

/// Checks a dashboard.
pub(crate) fn verify_dashboard(node: &Node<'_>, faults: &mut Vec<Fault>) {
    let uid = node.text_at(&["uid"]).unwrap_or_default();
    if !(1..=40).contains(&uid.len()) || !uid.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_')) {
        faults.push(Fault::at(
            node.line,
            "`uid` must have 1 to 40 letters, digits, hyphens or underscores",
        ));
    }
    if node.text_at(&["title"]).is_none_or(str::is_empty) {
        faults.push(Fault::at(node.line, "the dashboard has no title"));
    }
    let declared = node.at(&["templating", "list"]).map_or(&[][..], Node::items).iter();
    let variables: BTreeMap<&str, &str> = declared
        .filter_map(|variable| {
            Some((
                variable.text_at(&["name"])?,
                variable.text_at(&["current", "value"]).unwrap_or(ANY),
            ))
        })
        .collect();
    let mut ids = BTreeSet::new();
    // A collapsed row holds its panels.
    for panel in node
        .list("panels")
        .iter()
        .flat_map(|panel| [panel].into_iter().chain(panel.list("panels")))
    {
        if let Some(id) = panel.get("id").and_then(Node::int).filter(|id| !ids.insert(*id)) {
            faults.push(Fault::at(panel.line, format!("two panels have the id {id}")));
        }
        if let Some(name) = panel.text_at(&["repeat"]).filter(|name| !variables.contains_key(name)) {
            faults.push(undefined_variable(panel, name));
        }
        if let Some(source) = panel.at(&["datasource", "uid"]) {
            expand_variables(source, &variables, faults);
        }
        if panel
            .text_at(&["datasource", "type"])
            .is_none_or(|kind| kind == "prometheus")
        {
            for expr in panel.list("targets").iter().filter_map(|target| target.get("expr")) {
                prometheus::verify_query(&expand_variables(expr, &variables, faults), expr.line, faults);
            }
        }
    }
}

/// Replaces the variables in a text. Those that begin with `__` are Grafana's own.
fn expand_variables(node: &Node<'_>, variables: &BTreeMap<&str, &str>, faults: &mut Vec<Fault>) -> String {
    let text = node.text().unwrap_or_default();
    let Some(pattern) = VARIABLE.as_ref().filter(|_| text.contains('$')) else {
        return text.to_owned();
    };
    let value = |found: &Captures<'_>| {
        let name = found.get(1).or(found.get(2)).map_or("", |name| name.as_str());
        if !variables.contains_key(name) && !name.starts_with("__") {
            faults.push(undefined_variable(node, name));
        }
        variables.get(name).copied().unwrap_or(ANY)
    };
    pattern.replace_all(text, value).into_owned()
}

fn undefined_variable(node: &Node<'_>, name: &str) -> Fault {
    Fault::at(node.line, format!("the dashboard has no variable `{name}`"))
}
