//! The facts, formulas and rules that messages, templates and sources cite: for `hagen explain F-PT-02` and
//! `docs/facts.md`.

use std::fmt::Write as _;
use std::sync::LazyLock;

use regex_lite::Regex;

/// The table: keys of sources first (`PT`, what it stands for), then id, statement, source, a line each, with tabs
/// between.
const TABLE: &str = include_str!("facts.txt");

/// A fact, a formula or a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fact {
    /// The id: `F-…` for a fact or constant, `X-…` for a formula, `R-…` for a rule.
    pub id: &'static str,
    /// The statement.
    pub statement: &'static str,
    /// The source of the statement.
    pub source: &'static str,
}

/// All of them: facts, formulas, rules, each in order.
pub fn facts() -> impl Iterator<Item = Fact> {
    TABLE.lines().filter_map(|line| {
        let mut parts = line.splitn(3, '\t');
        Some(Fact {
            id: parts.next()?,
            statement: parts.next()?,
            source: parts.next()?,
        })
    })
}

/// The keys that sources begin with, and what they stand for.
fn source_keys() -> impl Iterator<Item = (&'static str, &'static str)> {
    TABLE
        .lines()
        .filter_map(|line| line.split_once('\t').filter(|(_, meaning)| !meaning.contains('\t')))
}

/// Whether a text has the form of an id.
pub fn is_id(text: &str) -> bool {
    let mut parts = text.split('-');
    let kind = parts
        .next()
        .is_some_and(|kind| matches!(kind, "F" | "X" | "R" | "f" | "x" | "r"));
    let area = parts
        .next()
        .is_some_and(|area| (2..=3).contains(&area.len()) && area.bytes().all(|b| b.is_ascii_alphanumeric()));
    let number = parts
        .next()
        .is_some_and(|n| !n.is_empty() && n.len() <= 3 && n.bytes().all(|b| b.is_ascii_digit()));
    kind && area && number && parts.next().is_none()
}

/// Removes citations such as ` (X-RC-1)` from a text for a runbook, whose reader has no time to look them up.
pub(crate) fn without_fact_ids(text: &str) -> String {
    static CITATION: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r" \(([FXR]-[A-Z0-9]+-[0-9]+(, )?)+\)").expect("the pattern is valid"));
    CITATION.replace_all(text, "").into_owned()
}

/// Looks up an id, ignoring case.
pub fn find(id: &str) -> Option<Fact> {
    facts().find(|fact| fact.id.eq_ignore_ascii_case(id))
}

impl Fact {
    /// Formats the fact, expanding the keys of its sources.
    pub(crate) fn describe(&self) -> String {
        let mut out = format!("{}\n    {}\n\nsource:   {}\n", self.id, self.statement, self.source);
        for (key, meaning) in source_keys() {
            let words = self.source.split(|c: char| !c.is_ascii_alphanumeric());
            if words.into_iter().any(|word| word == key) {
                let _ = writeln!(out, "          {key}: {meaning}");
            }
        }
        out
    }
}

/// The catalogue as a page, `docs/facts.md`.
pub fn page() -> String {
    let mut out = "# Facts and formulas\n\n\
                   Messages and rendered comments cite facts (`F-…`), formulas (`X-…`) and rules (`R-…`). \
                   `hagen explain ID` prints any of them.\n\
                   [Rules](rules.md) describes the rules: `R-K8-36` is `K8036` there. \
                   This page lists a rule only if it has a source of its own.\n\n\
                   An \"assumption\" has not been checked against a source. Measurements ran on one machine.\n\
                   `just bless` generates this page from `src/diagnostics/facts.txt`.\n"
        .to_owned();
    // The only character that ends a cell, also between backticks.
    let cell = |text: &str| text.replace('|', "\\|");
    // A rule that only follows from other entries or from reasoning adds nothing to the page of rules.
    let repeats_a_rule = |fact: &Fact| {
        let derived = |part: &str| {
            ["F-", "X-", "R-", "arithmetic", "reasoning"]
                .iter()
                .any(|start| part.starts_with(start))
        };
        fact.id.starts_with("R-") && fact.source.split("; ").all(derived)
    };
    for (kind, title) in [
        ("F-", "Facts and constants"),
        ("X-", "Formulas"),
        ("R-", "Sources of rules"),
    ] {
        let _ = write!(out, "\n## {title}\n\n| id | statement | source |\n|---|---|---|\n");
        for fact in facts().filter(|fact| fact.id.starts_with(kind) && !repeats_a_rule(fact)) {
            let _ = writeln!(
                out,
                "| {} | {} | {} |",
                fact.id,
                cell(fact.statement),
                cell(fact.source)
            );
        }
    }
    out.push_str("\n## Sources\n\n| key | source |\n|---|---|\n");
    for (key, meaning) in source_keys() {
        let _ = writeln!(out, "| {key} | {meaning} |");
    }
    out
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::{facts, find, is_id, source_keys};

    #[test]
    fn every_id_that_is_cited_can_be_looked_up() {
        let known: BTreeSet<&str> = facts().map(|fact| fact.id).collect();
        let mut unknown = BTreeSet::new();
        for part in ["src", "templates", "README.md", "CONTRIBUTING.md"] {
            for entry in walkdir::WalkDir::new(Path::new(env!("CARGO_MANIFEST_DIR")).join(part)) {
                let entry = entry.unwrap();
                let Ok(text) = std::fs::read_to_string(entry.path()) else {
                    continue;
                };
                let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
                let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
                let cited = words
                    .map(|word| word.trim_matches('-'))
                    .filter(|word| is_id(word) && word.starts_with(['F', 'X', 'R']));
                unknown.extend(
                    cited
                        .filter(|id| !known.contains(id))
                        .map(|id| format!("{id} in {}", entry.path().display())),
                );
            }
        }
        assert!(unknown.is_empty(), "{unknown:#?}");
    }

    #[test]
    fn entries_are_unique_and_complete() {
        let all: Vec<_> = facts().collect();
        let ids: BTreeSet<&str> = all.iter().map(|fact| fact.id).collect();
        assert_eq!(ids.len(), all.len(), "an id stands twice");
        assert!(
            all.iter()
                .all(|fact| is_id(fact.id) && !fact.statement.is_empty() && !fact.source.is_empty())
        );
        assert!(source_keys().count() > 15);
        assert!(find("f-pt-02").is_some_and(|fact| fact.describe().contains("PT: patroni/patroni")));
    }
}
