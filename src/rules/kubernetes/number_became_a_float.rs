//! A template turned an integer into a float.
//!
//! # What it finds
//! A ConfigMap, container argument or environment variable contains an integer in the form `2.147483648e+09`. Helm
//! writes numbers with seven or more digits this way. The rule checks only lines that consist of a name and this value.
//! It skips YAML and JSON, whose parsers may accept the form.
//!
//! # Why it matters
//! Most programs reject an exponent in an integer. They fail to start, sometimes only at their next restart, long after the
//! change.
//!
//! # Example
//! ```yaml
//! kind: ConfigMap
//! data:
//!   redis.conf: |
//!     maxmemory 2.147483648e+09
//! ```
//!
//! # Fix
//! Quote the number in the values, or use `{{ int64 .Values.… }}` in the template.
//!
//! # Source
//! helm/helm issue 6431; Go, strconv: the shortest form of a float64 has an exponent from 21 digits on, in templates from seven.

use super::objects::{Object, all_objects, list_at};
use super::workloads::object_label;
use crate::document::{Node, Span};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8111",
    name: "number-became-a-float",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_integers_written_as_floats),
};

fn find_integers_written_as_floats(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for object in all_objects(files) {
        let data = object
            .node
            .get("data")
            .filter(|_| object.kind() == "ConfigMap")
            .and_then(Node::map)
            .unwrap_or_default();
        for entry in data.iter().filter(|entry| !accepts_floats(&entry.key)) {
            findings.extend(
                entry
                    .value
                    .scalar()
                    .and_then(|value| check_text(files, object, &entry.value, &value.text)),
            );
        }
        let Some(template) = object.template() else { continue };
        for container in ["initContainers", "containers"]
            .iter()
            .flat_map(|key| list_at(template, &["spec", key]))
        {
            let values = list_at(container, &["env"]).filter_map(|variable| variable.get("value"));
            for node in values
                .chain(list_at(container, &["args"]))
                .chain(list_at(container, &["command"]))
            {
                findings.extend(
                    node.scalar()
                        .and_then(|value| check_text(files, object, node, &value.text)),
                );
            }
        }
    }
}

/// Whether the file extension is that of a format that accepts floats.
fn accepts_floats(name: &str) -> bool {
    let end = name.rsplit('.').next().unwrap_or_default();
    matches!(
        end,
        "yaml" | "yml" | "json" | "toml" | "lua" | "py" | "js" | "sql" | "rules"
    )
}

/// The first line of a text whose value is a whole number in the form of a float.
fn check_text(files: &FileSet, object: Object<'_>, node: &Node, text: &str) -> Option<Diagnostic> {
    // Most texts have none.
    if !text.contains("e+") {
        return None;
    }
    let (value, number) = text.lines().find_map(|line| {
        let value = line.trim().rsplit([' ', '\t', '=']).next()?.trim_matches(['"', '\'']);
        let words = line.split_whitespace().count();
        Some((value, parse_scientific(value).filter(|_| words <= 2)?))
    })?;
    let source = files.sources.get(node.span.file as usize);
    let inside = source.and_then(|source| source.text.get(node.span.start as usize..)?.find(value));
    let span = inside.map_or(node.span, |at| {
        let start = node.span.start + at as u32;
        Span {
            start,
            end: start + value.len() as u32,
            ..node.span
        }
    });
    Some(
        RULE.finding(
            Place::Span(span),
            format!("a number in `{}` has become a float", object_label(object)),
        )
        .label(format!("should be {number}"))
        .because("most programs reject an exponent in an integer and fail to start")
        .fix(format!(
            "quote the number in the values, or use `{{{{ int64 … }}}}` in the template: it must come out as \
             {number}"
        )),
    )
}

/// Parses an integer written like `1.5e+06`.
fn parse_scientific(text: &str) -> Option<u64> {
    let (digits, exponent) = text.split_once("e+")?;
    let (first, rest) = digits.split_once('.').unwrap_or((digits, ""));
    let exponent: usize = exponent.parse().ok().filter(|exponent| (6..=18).contains(exponent))?;
    let plain = first.len() == 1 && rest.len() <= exponent && digits.bytes().all(|b| b.is_ascii_digit() || b == b'.');
    plain
        .then(|| format!("{first}{rest:0<exponent$}").parse().ok())
        .flatten()
}

#[cfg(test)]
mod tests {
    use super::parse_scientific;

    #[test]
    fn only_whole_numbers_of_seven_digits_and_more_are_what_helm_writes() {
        assert_eq!(parse_scientific("2.147483648e+09"), Some(2_147_483_648));
        assert_eq!(parse_scientific("1e+06"), Some(1_000_000));
        assert_eq!(
            [
                parse_scientific("1.5e+00"),
                parse_scientific("1e6"),
                parse_scientific("12e+06"),
                parse_scientific("1.23456789e+06")
            ],
            [None; 4]
        );
    }
}
