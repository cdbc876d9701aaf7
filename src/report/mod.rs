//! Formats findings, with one function per output format. No other module formats a finding.

pub(crate) mod assess;
pub(crate) mod budget;
mod concise;
pub(crate) mod coverage;
pub mod diff;
mod fit;
mod github;
mod gitlab;
pub(crate) mod graph;
mod human;
mod json;
mod junit;
mod kinds;
mod markdown;
mod place;
mod rule_description;
pub mod rules;
mod sarif;
mod secret_objects;

pub use fit::LIMIT;
pub use github::annotation;
pub use junit::escaped;
pub(crate) use markdown::render as check_comment;
pub(crate) use place::hash_parts;
#[cfg(feature = "live")]
pub(crate) use place::sanitize_json;
pub(crate) use place::{one_line, sanitize_message};

use self::coverage::LocatedGap;
use crate::diagnostics::{BaselineState, Diagnostic, Level};
use crate::document::Document;
use crate::rules::policy::is_fixed;

/// A format of reports.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// Human-readable, with source excerpts.
    #[default]
    Human,
    /// For programs: one JSON document, with a versioned schema.
    Json,
}

/// A format of the reports of `check`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum CheckFormat {
    /// Human-readable, with source excerpts.
    #[default]
    Human,
    /// One line per finding.
    Concise,
    /// For programs: one JSON document, with a versioned schema.
    Json,
    /// SARIF 2.1.0, for code scanning.
    Sarif,
    /// JUnit XML, for CI systems that show tests.
    Junit,
    /// Workflow commands, for annotations by GitHub Actions.
    Github,
    /// A Code Quality report, for GitLab merge requests.
    Gitlab,
    /// A comment on a pull request.
    Markdown,
}

/// A format of the report of `diff`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum DiffFormat {
    /// Human-readable.
    #[default]
    Human,
    /// For programs: one JSON document.
    Json,
    /// A comment on a pull request.
    Markdown,
}

/// The findings of one blueprint in one environment.
pub struct Section<'a> {
    /// The environment, if one was chosen.
    pub environment: Option<&'a str>,
    /// The texts.
    pub document: &'a Document,
    /// The findings, sorted.
    pub findings: &'a [Diagnostic],
    /// The lowest level that fails; none when only what keeps the blueprint from being used does.
    pub fail_on: Option<Level>,
}

/// The JSON Schema of the reports for programs.
pub fn schema() -> serde_json::Value {
    json::schema()
}

/// Terminal settings for human-readable reports.
#[derive(Debug, Clone, Copy)]
pub struct Look {
    /// Whether it is coloured.
    pub color: bool,
    /// The terminal width, in columns.
    pub width: usize,
}

/// The findings as text in a format.
pub fn render(sections: &[Section<'_>], format: Format, look: Look) -> String {
    match format {
        Format::Human => human::render(sections, look),
        Format::Json => json::render(sections, &[], None),
    }
}

/// The findings for programs, with one more field: what else the command has to tell.
pub fn with(sections: &[Section<'_>], field: &str, value: serde_json::Value) -> String {
    json::render(sections, &[], Some((field, value)))
}

/// The number of locations that human-readable reports list per group. Machine-readable formats list all.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Places {
    /// The first few, with the number of the others.
    Few,
    /// All.
    All,
}

/// The report of `check`, with the list of things that it did not judge.
pub(crate) fn check_report(
    sections: &[Section<'_>],
    gaps: &[LocatedGap],
    format: CheckFormat,
    look: Look,
    places: Places,
) -> String {
    let listed = Vec::from_iter(gaps.iter().filter(|gap| gap.is_listed(places)).cloned());
    match format {
        CheckFormat::Human => {
            let findings = human::render_grouped(sections, look, places);
            findings + &coverage::list_gaps(gaps, places) + &summary(sections, gaps)
        }
        CheckFormat::Concise => concise::render(sections) + &concise::render_gaps(gaps, places),
        CheckFormat::Json => json::render(sections, gaps, None),
        CheckFormat::Sarif => sarif::render(sections, &listed),
        CheckFormat::Junit => junit::render(sections, &listed),
        CheckFormat::Github => github::render(sections) + &github::render_gaps(&listed, places),
        CheckFormat::Gitlab => gitlab::render(sections, &listed),
        CheckFormat::Markdown => markdown::render(sections, gaps, places, LIMIT),
    }
}

/// The findings that the command fails because of, section by section: what `--quiet` leaves of a report for people.
pub fn failing(sections: &[Section<'_>]) -> Vec<Vec<Diagnostic>> {
    let failing_in = |section: &Section<'_>| {
        section
            .findings
            .iter()
            .filter(|finding| is_failing(section, finding))
            .cloned()
            .collect::<Vec<_>>()
    };
    sections.iter().map(failing_in).collect()
}

/// Whether the command fails because of a finding: the exit status and every report say the same.
fn is_failing(section: &Section<'_>, finding: &Diagnostic) -> bool {
    let reaches = section.fail_on.is_some_and(|least| finding.level <= least);
    finding.counts() && (reaches || is_fixed(finding))
}

/// A one-line summary, followed by the numbers of things that were not checked: `2 errors, 1 warning, 3 waived`.
pub(crate) fn summary(sections: &[Section<'_>], gaps: &[LocatedGap]) -> String {
    let [errors, warnings, infos] = count(sections);
    let waived = waived(sections);
    let plural = |n: usize, word: &str| format!("{n} {word}{}", if n == 1 { "" } else { "s" });
    let mut parts: Vec<String> = [(errors, "error"), (warnings, "warning"), (infos, "info")]
        .iter()
        .filter(|(n, _)| *n > 0)
        .map(|(n, word)| plural(*n, word))
        .collect();
    let baseline = |baseline: BaselineState| {
        let findings = sections.iter().flat_map(|section| section.findings);
        findings
            .filter(|finding| finding.waived.is_none() && finding.past == Some(baseline))
            .count()
    };
    let recorded = baseline(BaselineState::Recorded);
    let unchanged = baseline(BaselineState::Unchanged);
    if parts.is_empty() {
        parts.push(
            if recorded + unchanged > 0 {
                "nothing new"
            } else {
                "nothing found"
            }
            .to_owned(),
        );
    }
    let others = [
        (waived, "waived"),
        (recorded, "in the baseline"),
        (unchanged, "there before"),
    ];
    parts.extend(
        others
            .iter()
            .filter(|(n, _)| *n > 0)
            .map(|(n, word)| format!("{n} {word}")),
    );
    let gaps = coverage::summarize_gaps(gaps)
        .map(|gaps| format!("; {gaps}"))
        .unwrap_or_default();
    format!("{}{gaps}\n", parts.join(", "))
}

/// Counts the waived findings.
pub fn waived(sections: &[Section<'_>]) -> usize {
    sections
        .iter()
        .flat_map(|section| section.findings)
        .filter(|finding| finding.waived.is_some())
        .count()
}

/// Counts the pre-existing findings that are not waived.
fn count_known(sections: &[Section<'_>]) -> usize {
    let findings = sections.iter().flat_map(|section| section.findings);
    findings
        .filter(|finding| finding.waived.is_none() && finding.is_known())
        .count()
}

/// Counts errors, warnings and infos, excluding waived and pre-existing findings.
pub fn count(sections: &[Section<'_>]) -> [usize; 3] {
    let mut counts = [0; 3];
    for finding in sections
        .iter()
        .flat_map(|section| section.findings)
        .filter(|finding| finding.counts())
    {
        let at = match finding.level {
            Level::Error => 0,
            Level::Warning => 1,
            Level::Info => 2,
        };
        counts[at] += 1;
    }
    counts
}
