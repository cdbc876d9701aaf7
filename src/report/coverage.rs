//! Words the list of things that a check did not judge. Every format takes its texts from here.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use super::Places;
use super::place::one_line;
use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::document::Document;

/// The number of lines that a short report gives to one reason.
const MAX_LINES: usize = 8;

/// A gap with its file and line. Lists of these are sorted, so equal reasons are neighbours.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LocatedGap {
    pub reason: GapReason,
    pub file: String,
    pub line: usize,
    pub subject: String,
    /// A next step that is more precise than that of the reason.
    pub own_step: Option<String>,
    /// With `--since`, the changed files that the gap leaves unchecked, by their names from the repository's root.
    pub changed_files: Option<BTreeSet<String>>,
}

impl LocatedGap {
    pub(crate) fn locate_all(gaps: &[CoverageGap], document: &Document) -> Vec<Self> {
        Self::locate_with_changes(gaps, document, |_| None)
    }

    pub(crate) fn locate_with_changes(
        gaps: &[CoverageGap],
        document: &Document,
        find_changes: impl Fn(&CoverageGap) -> Option<BTreeSet<String>>,
    ) -> Vec<Self> {
        let locate = |gap: &CoverageGap| {
            let source = document.sources.get(gap.span.file as usize)?;
            let line = source.position(gap.span.start).line;
            Some(Self {
                reason: gap.reason,
                file: source.name.clone(),
                line,
                subject: gap.subject.clone(),
                own_step: gap.own_step.as_deref().map(one_line),
                changed_files: None,
            })
        };
        // Several patches on one line can be one gap, which has the changed files of them all.
        let mut located: BTreeMap<Self, Option<BTreeSet<String>>> = BTreeMap::new();
        for gap in gaps {
            let Some(key) = locate(gap) else { continue };
            let known = located.entry(key).or_default();
            if let Some(changed) = find_changes(gap) {
                known.get_or_insert_default().extend(changed);
            }
        }
        located
            .into_iter()
            .map(|(gap, changed_files)| Self { changed_files, ..gap })
            .collect()
    }

    fn hides_change(&self) -> bool {
        self.changed_files.as_ref().is_some_and(|files| !files.is_empty())
    }

    /// Every repository has files of other programs, so a short report only counts them.
    pub(super) fn is_listed(&self, places: Places) -> bool {
        places != Places::Few || self.reason != GapReason::Unsupported
    }

    pub(super) fn title(&self) -> String {
        self.reason.title(&self.subject)
    }

    pub(super) fn next_step(&self) -> &str {
        self.own_step.as_deref().unwrap_or(self.reason.next_step())
    }

    /// The title and the next step.
    pub(super) fn message(&self) -> String {
        format!("{}; {}", self.title(), self.next_step())
    }

    /// The place and the subject, with the next step if it differs from that of the group.
    fn describe(&self, group_step: &str) -> String {
        let line = if self.line > 1 {
            format!(":{}", self.line)
        } else {
            String::new()
        };
        let separator = if self.subject.is_empty() { "" } else { ": " };
        let place = one_line(&format!("{}{line}{separator}{}", self.file, self.subject));
        if self.next_step() == group_step {
            place
        } else {
            format!("{place}; {}", self.next_step())
        }
    }
}

/// The gaps of one reason.
pub(super) struct GapGroup<'a> {
    pub first: &'a LocatedGap,
    all: &'a [LocatedGap],
}

impl GapGroup<'_> {
    /// `2 Helm charts`.
    pub(super) fn heading(&self) -> String {
        format!("{} {}", self.all.len(), self.first.reason.noun(self.all.len()))
    }

    /// The next step that all gaps share, or else that of their reason.
    pub(super) fn next_step(&self) -> &str {
        let step = self.first.next_step();
        if self.all.iter().all(|gap| gap.next_step() == step) {
            step
        } else {
            self.first.reason.next_step()
        }
    }

    /// The places. A short list begins with one of each subject, so that a frequent kind hides no other.
    pub(super) fn lines(&self, places: Places) -> Vec<String> {
        if !self.first.is_listed(places) {
            return vec!["named with `--verbose`".to_owned()];
        }
        let mut shown: Vec<&LocatedGap> = self.all.iter().collect();
        if places == Places::Few && shown.len() > MAX_LINES {
            let mut seen: BTreeMap<&str, usize> = BTreeMap::new();
            let ranks = self
                .all
                .iter()
                .map(|gap| *seen.entry(&gap.subject).and_modify(|n| *n += 1).or_default());
            let mut ranked: Vec<(usize, &LocatedGap)> = ranks.zip(self.all).collect();
            ranked.sort();
            shown = ranked.into_iter().take(MAX_LINES - 1).map(|(_, gap)| gap).collect();
        }
        let left = self.all.len() - shown.len();
        let more = (left > 0).then(|| format!("and {left} more (`--verbose` names them)"));
        let step = self.next_step();
        shown.into_iter().map(|gap| gap.describe(step)).chain(more).collect()
    }

    /// The whole group in one line.
    pub(super) fn sentence(&self, places: Places) -> String {
        format!(
            "not checked: {} ({}); {}",
            self.heading(),
            self.lines(places).join(", "),
            self.next_step()
        )
    }
}

pub(super) fn group_gaps(gaps: &[LocatedGap]) -> impl Iterator<Item = GapGroup<'_>> {
    let chunks = gaps.chunk_by(|gap, next| gap.reason == next.reason);
    chunks.filter_map(|all| {
        Some(GapGroup {
            first: all.first()?,
            all,
        })
    })
}

/// The first gap of each subject in each file, for formats that identify an entry without its line.
pub(super) fn distinct_gaps(gaps: &[LocatedGap]) -> Vec<&LocatedGap> {
    let keyed = gaps
        .iter()
        .rev()
        .map(|gap| ((gap.reason, &gap.file, &gap.subject), gap));
    keyed.collect::<BTreeMap<_, _>>().into_values().collect()
}

/// `not checked: 2 objects, 1 Helm chart`.
pub(crate) fn summarize_gaps(gaps: &[LocatedGap]) -> Option<String> {
    count_gaps(gaps).map(|counts| format!("not checked: {counts}"))
}

/// `2 objects, 1 Helm chart`.
pub(super) fn count_gaps(gaps: &[LocatedGap]) -> Option<String> {
    // Reasons of the same name differ only in their next step, which a summary does not show.
    let chunks = gaps.chunk_by(|gap, next| gap.reason.name() == next.reason.name());
    let headings: Vec<String> = chunks.map(|all| GapGroup { first: &all[0], all }.heading()).collect();
    (!gaps.is_empty()).then(|| headings.join(", "))
}

/// A changed file that hagen could not check or compare, in whole or in part.
pub(super) struct SkippedFile {
    pub file: String,
    pub cause: String,
    pub next_step: String,
}

/// Each changed file that has gaps, described by the first of them.
pub(super) fn list_skipped_files(gaps: &[LocatedGap]) -> Vec<SkippedFile> {
    let mut by_file: BTreeMap<&String, (&LocatedGap, usize)> = BTreeMap::new();
    for gap in gaps {
        for file in gap.changed_files.iter().flatten() {
            by_file
                .entry(file)
                .and_modify(|(_, others)| *others += 1)
                .or_insert((gap, 0));
        }
    }

    let mut files = Vec::new();
    for (file, (first, others)) in by_file {
        let mut cause = first.title();
        if others > 0 {
            let _ = write!(cause, ", and {others} more");
        }
        files.push(SkippedFile {
            file: file.clone(),
            cause,
            next_step: first.next_step().to_owned(),
        });
    }
    files
}

/// A paragraph for each reason, for people. The gaps of changed files come first, and in full.
pub(crate) fn list_gaps(gaps: &[LocatedGap], places: Places) -> String {
    let (changed, others): (Vec<_>, Vec<_>) = gaps.iter().cloned().partition(LocatedGap::hides_change);
    list_groups(&changed, Places::All, " in this change") + &list_groups(&others, places, "")
}

fn list_groups(gaps: &[LocatedGap], places: Places, scope: &str) -> String {
    let mut out = String::new();
    for group in group_gaps(gaps) {
        let lines = group.lines(places).join("\n  - ");
        let next = group.next_step();
        let _ = write!(
            out,
            "not checked: {}{scope}\n  - {lines}\n  = help: {next}\n\n",
            group.heading()
        );
    }
    out
}
