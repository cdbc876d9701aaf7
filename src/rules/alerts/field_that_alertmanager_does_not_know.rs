//! The Alertmanager configuration has an unknown field.
//!
//! # What it finds
//! In Alertmanager's configuration, as a file or in a ConfigMap or Secret: a field that no release since 0.5 has, at the top, in
//! `global`, in a route, an inhibition, a receiver or one of its notifications. The rule skips template placeholders.
//! It also skips files that SOPS has encrypted and Grafana's own Alertmanager. The finding is a warning where the file
//! may contain the values of a chart or role, or the `spec` of an AlertmanagerConfig (`slackConfigs`).
//!
//! # Why it matters
//! Alertmanager rejects the whole file if one field is unknown. On a reload, it keeps the old configuration. On the next restart,
//! it fails to start, and no alerts are delivered.
//!
//! # Example
//! ```yaml
//! route: {receiver: on-call, group_by: [alertname], repeat_intervall: 4h}
//! ```
//!
//! # Fix
//! Use the field name from the documentation. Run `amtool check-config` before you deploy the file.
//!
//! # Source
//! Alertmanager, configuration.

use std::collections::BTreeMap;

use crate::diagnostics::nearest;
use crate::document::Node;
use crate::rules::kubernetes::objects::list_at;
use crate::rules::prelude::*;
use crate::scan::alertmanager::is_operator_spec;

pub(crate) static RULE: Rule = Rule {
    id: "AL102",
    name: "field-that-alertmanager-does-not-know",
    group: Group::Alerts,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_unknown_alertmanager_fields),
};

/// The fields of each part, of all releases since 0.5: the name of the part, then its fields.
const FIELDS: &str = include_str!("alertmanager.txt");

type FieldsBySection = BTreeMap<&'static str, Vec<&'static str>>;

fn find_unknown_alertmanager_fields(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    if view.routings().is_empty() {
        return;
    }
    let fields: FieldsBySection = FIELDS
        .lines()
        .filter_map(|line| {
            let mut words = line.split_whitespace();
            Some((words.next()?, words.collect()))
        })
        .collect();
    for file in view.routings().iter().map(|routing| routing.file) {
        let first = findings.len();
        check_fields(file, ".", &fields, findings);
        if has_foreign_keys(file, &fields) {
            let doubt = "a chart or a role may pick its settings from this file";
            findings[first..]
                .iter_mut()
                .for_each(|found| view.mark_doubted(found, doubt));
        }
        let first = findings.len();
        file.get("global")
            .into_iter()
            .for_each(|global| check_fields(global, "global", &fields, findings));
        list_at(file, &["inhibit_rules"]).for_each(|rule| check_fields(rule, "inhibit_rules", &fields, findings));
        let mut routes: Vec<&Node> = file.get("route").into_iter().collect();
        while let Some(route) = routes.pop() {
            check_fields(route, "route", &fields, findings);
            routes.extend(list_at(route, &["routes"]));
        }
        for receiver in list_at(file, &["receivers"]) {
            check_fields(receiver, "receivers", &fields, findings);
            for entry in receiver.map().unwrap_or_default() {
                list_at(receiver, &[&entry.key]).for_each(|config| check_fields(config, &entry.key, &fields, findings));
            }
        }
        if is_operator_spec(file) {
            let doubt = "the file may become the `spec` of an AlertmanagerConfig";
            findings[first..]
                .iter_mut()
                .for_each(|found| view.mark_doubted(found, doubt));
        }
    }
}

/// Whether the top of a file has a key that resembles no field of Alertmanager.
fn has_foreign_keys(file: &Node, fields: &FieldsBySection) -> bool {
    file.map()
        .unwrap_or_default()
        .iter()
        .any(|entry| nearest(&entry.key, fields.values().flatten().copied()).is_none())
}

/// Skips sections that are themselves unknown.
fn check_fields(node: &Node, part: &str, all: &FieldsBySection, findings: &mut Vec<Diagnostic>) {
    let Some(fields) = all.get(part) else { return };
    for entry in node.map().unwrap_or_default() {
        let plain = entry
            .key
            .bytes()
            .all(|b| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'-'));
        // `x-…` and `<<` are ways of YAML to write something once.
        if !plain || entry.key.starts_with("x-") || fields.contains(&&*entry.key) {
            continue;
        }
        let fix = suggest_fix(&entry.key, part, all);
        findings.push(
            RULE.finding(
                Place::Span(entry.key_span),
                format!("Alertmanager does not know `{}`", entry.key.escape_debug()),
            )
            .label("Alertmanager rejects the whole file")
            .because("a reload keeps the old configuration, and the next restart of Alertmanager fails")
            .fix(fix),
        );
    }
}

fn suggest_fix(field: &str, part: &str, all: &FieldsBySection) -> String {
    // Common guesses for email fields.
    match (part, field) {
        ("email_configs", "subject") => return "set `headers: {Subject: …}`".to_owned(),
        ("email_configs", "body" | "message") => return "use `text`, or `html`".to_owned(),
        _ => {}
    }
    let has = |part: &&str| all.get(part).is_some_and(|fields| fields.contains(&field));
    if let Some(near) = all.get(part).and_then(|fields| nearest(field, fields.iter().copied())) {
        format!("use `{near}`")
    } else if let Some(other) = ["global", "route", "receivers", "inhibit_rules"]
        .iter()
        .find(|part| has(part))
    {
        format!("it is a field of `{other}`: move it there, or remove it")
    } else {
        "remove it, and validate the file with `amtool check-config`".to_owned()
    }
}
