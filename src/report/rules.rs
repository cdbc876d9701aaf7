//! The rules as people and programs read them: the table of `hagen rules`, docs/rules.md, `hagen explain ID`.

use std::fmt::Write as _;

use serde_json::json;

use crate::diagnostics::facts;
use crate::rules::elsewhere::{self, Elsewhere};
use crate::rules::{self, Check, Group, HEADINGS, Rule};

const fn describe_inputs(rule: &Rule) -> &'static str {
    match rule.check {
        Check::Blueprint(_) => "the blueprint",
        Check::Files(_) => "files: hand-written ones, and what hagen renders",
        Check::Both(..) => "the blueprint; hand-written files",
    }
}

/// A line for each rule: id, level, group, what it finds.
pub fn table() -> String {
    let mut out = String::new();
    for rule in rules::all() {
        let level = rule.level.name();
        let group = rule.group.name();
        let _ = writeln!(out, "{}  {level:7}  {group:10}  {}", rule.id, one_line(rule.summary()));
    }
    out
}

/// A summary that its file breaks into lines, as one.
fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A rule in words, for `hagen explain`.
pub fn explain(rule: &Rule) -> String {
    let mut out = format!("{} {}\n    {}\n\n", rule.id, rule.name, one_line(rule.summary()));
    let _ = writeln!(out, "level:    {}", rule.level.name());
    let security = if rule.security { ", security" } else { "" };
    let _ = writeln!(out, "group:    {}{security}", rule.group.name());
    let _ = writeln!(out, "reads:    {}", describe_inputs(rule));
    if !rule.fields.is_empty() {
        let _ = writeln!(out, "fields:   {}", rule.fields.join("\n          "));
    }
    for heading in HEADINGS {
        let _ = write!(out, "\n{heading}\n");
        for line in rule.section(heading).lines() {
            let _ = writeln!(out, "{}", format!("    {line}").trim_end());
        }
    }
    out
}

/// Explains an entry of facts.txt that has no rule, and what covers it instead, for `hagen explain`.
pub(crate) fn explain_elsewhere(group: Group, entry: &Elsewhere) -> String {
    let mut out = format!("{}\n    no rule finds this\n\ngroup:    {}\n", entry.id, group.name());
    let _ = writeln!(out, "why:      {}: {}", entry.why.name(), entry.why.meaning());
    let _ = writeln!(out, "          {}", entry.note);
    if let Some(fact) = entry.fact().and_then(|id| facts::find(&id)) {
        let _ = write!(out, "\n{}", fact.describe());
    }
    out
}

/// Every rule with its description. The manual splits this text by family.
pub fn page() -> String {
    let mut out = String::from(
        "# Rules\n\nThese are the rules of `hagen check`. This page is generated from the head of each rule's \
         file.\n`hagen rules --format markdown` prints all descriptions on one page.\
         \n\nAn id below 101 matches an `R-…` id that `hagen explain` understands \
         (R-PG-32 is `PG032`). An id is never reused. Change a\nlevel with `policy.levels` or `--level ID=LEVEL`.\n\n\
         A waiver accepts a finding for a limited time. Add it as an entry in `policy.waive`, or as a comment in \
         the blueprint or in a\nhand-written file. Every part is required. After the date `until`, the finding counts \
         again:\n\n```yaml\nservices:\n\x20 api:  # hagen: waive K8012 reason=\"the peak is known\" owner=shop-team \
         until=2027-06-30\n\x20   replicas: {min: 3, max: 9}\npolicy:\n\x20 waive:\n\
         \x20   - {rule: PG032, at: postgres.main.pool, reason: \"the pools are never full at once\", owner: \
         shop-team, until: \"2027-06-30\"}\n```\n\nA comment on the line of a field covers that field and everything \
         below it. The comment above covers all of `api`; on\n\
         `services:` it would cover all services. A comment on its own line covers the next line that is not a \
         comment. An entry covers\nthe field that `at` names and everything below it. Choose the narrowest field, \
         because a waiver also hides future findings.\n",
    );
    let families = Group::ALL.map(|group| format!("[{0}](#{0})", group.name()));
    let _ = writeln!(out, "\nThe rules are grouped by family: {}.", families.join(", "));
    for group in Group::ALL {
        let rules: Vec<&Rule> = rules::all().filter(|rule| rule.group == group).collect();
        let _ = write!(
            out,
            "\n## {}\n\n| Rule | Level | Finds |\n|---|---|---|\n",
            group.name()
        );
        for rule in &rules {
            let anchor = format!("{}-{}", rule.id.to_lowercase(), rule.name);
            let summary = one_line(rule.summary()).replace('|', "\\|");
            let _ = writeln!(out, "| [{}](#{anchor}) | {} | {summary} |", rule.id, rule.level.name());
        }
        for rule in rules {
            let _ = write!(out, "\n### {} {}\n\n{}\n\n", rule.id, rule.name, rule.summary());
            let _ = writeln!(out, "Level: {}. Reads: {}.", rule.level.name(), describe_inputs(rule));
            if !rule.fields.is_empty() {
                let fields: Vec<String> = rule.fields.iter().map(|field| format!("`{field}`")).collect();
                let _ = writeln!(out, "Fields: {}.", fields.join(", "));
            }
            for heading in HEADINGS {
                let _ = write!(out, "\n#### {heading}\n\n{}\n", rule.section(heading));
            }
        }
    }
    out
}

/// The rules for programs.
pub fn json() -> String {
    let rules: Vec<_> = rules::all()
        .map(|rule| {
            json!({
                "id": rule.id,
                "name": rule.name,
                "group": rule.group.name(),
                "security": rule.security,
                "level": rule.level.name(),
                "summary": one_line(rule.summary()),
                "reads": match rule.check {
                    Check::Blueprint(_) => vec!["blueprint"],
                    Check::Files(_) => vec!["files"],
                    Check::Both(..) => vec!["blueprint", "files"],
                },
                "fields": rule.fields,
                "finds": rule.section("What it finds"),
                "why": rule.section("Why it matters"),
                "fix": rule.section("Fix"),
                "source": rule.section("Source"),
            })
        })
        .collect();
    let none: Vec<_> = Group::ALL
        .into_iter()
        .flat_map(|group| elsewhere::of(group).map(move |entry| (group, entry)))
        .map(|(group, entry)| {
            let group = group.name();
            let why = entry.why.name();
            let note = entry.note;
            json!({"id": entry.id, "group": group, "why": why, "meaning": entry.why.meaning(), "note": note})
        })
        .collect();
    let all = json!({"version": 1, "rules": rules, "elsewhere": none});
    let mut text = serde_json::to_string_pretty(&all).unwrap_or_default();
    text.push('\n');
    text
}
