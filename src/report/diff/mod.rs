//! Formats a comparison as text, JSON, Markdown or Prometheus metrics.

mod brief;
mod causes;
mod edits;
mod gate;
mod groups;
mod human;
mod json;
mod losses;
mod manifests;
mod markdown;
mod metrics;
mod replaced_jobs;
mod times;

use std::collections::BTreeMap;

use super::place::one_line;
use crate::diagnostics::Place;
use crate::diff::{ChangeKind, Comparison, Difference, Risk};
use crate::document::Document;

pub(crate) use brief::brief_text;
pub(crate) use causes::EditedField;
pub use gate::GateResults;
pub use human::human;
pub use json::{json, schema};
pub(crate) use losses::LossReport;
pub(crate) use manifests::ManifestReport;
pub(crate) use markdown::markdown;
pub use metrics::metrics;

/// A comparison, with the context needed to print it.
pub struct DiffReport<'a> {
    /// The comparison.
    pub comparison: &'a Comparison,
    /// The blueprint's text.
    pub document: &'a Document,
    /// The risk up to which differences are no reason to stop.
    pub max: Option<Risk>,
    /// Messages about sources that could not be read or compared.
    pub unread: &'a [String],
}

impl DiffReport<'_> {
    /// A difference's path, file and line in the blueprint.
    fn locate_origin(&self, difference: &Difference) -> Option<(String, String, usize)> {
        let path = difference.origin.as_ref()?;
        let span = self.document.span(&Place::Key(path.clone()));
        let source = self.document.sources.get(span.file as usize)?;
        Some((path.to_string(), source.name.clone(), source.position(span.start).line))
    }

    /// The differences by region, with global ones under `global`.
    fn by_region(&self) -> BTreeMap<&str, Vec<&Difference>> {
        let mut regions: BTreeMap<&str, Vec<&Difference>> = BTreeMap::new();
        for difference in &self.comparison.differences {
            regions
                .entry(difference.region.as_deref().unwrap_or("global"))
                .or_default()
                .push(difference);
        }
        regions
    }

    /// All messages besides the differences: source errors, budget violations and notes.
    fn notes(&self) -> impl Iterator<Item = &String> {
        let comparison = self.comparison;
        let notes = comparison
            .adopted
            .iter()
            .chain(&comparison.notes)
            .chain(&comparison.unknown);
        self.unread.iter().chain(&comparison.over_budget).chain(notes)
    }

    fn summary_line(&self) -> String {
        match self.comparison.times.len() {
            0 => self.format_counts(),
            1 => format!("{}; 1 change in recovery times", self.format_counts()),
            count => format!("{}; {count} changes in recovery times", self.format_counts()),
        }
    }

    /// The differences by kind, and their risk.
    fn format_counts(&self) -> String {
        let all = &self.comparison.differences;
        if self.comparison.is_nothing() {
            return "nothing was compared".to_owned();
        }
        if all.is_empty() {
            return self.format_agreement();
        }
        let count = |name: &str| {
            let is = |d: &&Difference| d.what.name() == name && d.moved_from.is_none();
            all.iter().filter(is).count()
        };
        let moved = all.iter().filter(|difference| difference.moved_from.is_some()).count();
        let parts = [
            ("missing", "to be added"),
            ("changed", "changed"),
            ("left", "left over"),
            ("foreign", "added by others"),
        ];
        let parts: Vec<String> = parts
            .iter()
            .map(|(name, words)| (count(name), words))
            .chain([(moved, &"moved")])
            .filter(|(n, _)| *n > 0)
            .map(|(n, words)| format!("{n} {words}"))
            .collect();
        let caveat = if self.comparison.gaps > 0 { "incomplete: " } else { "" };
        format!(
            "{caveat}{}; {} unchanged; {}",
            parts.join(", "),
            self.comparison.same,
            self.format_risks()
        )
    }

    /// The notes go to another stream, so this line must itself say what the lack of differences is worth.
    fn format_agreement(&self) -> String {
        let same = self.comparison.same;
        if !self.unread.is_empty() || self.comparison.gaps > 0 {
            format!("incomplete: {same} unchanged, but some parts were not compared")
        } else if self.comparison.unknown.is_empty() {
            format!("no difference; {same} unchanged")
        } else {
            format!("no difference; {same} unchanged; the notes say what was not compared")
        }
    }

    fn format_risks(&self) -> String {
        let all = &self.comparison.differences;
        let highest = all.iter().filter_map(Difference::rated_risk).max();
        let unrated = all.iter().filter(|difference| !difference.is_rated()).count();
        let mut parts = Vec::new();
        match (
            unrated,
            all.iter().filter(|difference| difference.is_accepted()).count(),
        ) {
            (0, _) => {}
            (_, 0) => parts.push(format!("{unrated} not rated")),
            (_, accepted) => parts.push(format!("{unrated} not rated ({accepted} accepted)")),
        }
        let label = if unrated == 0 {
            "highest risk"
        } else {
            "highest known risk"
        };
        parts.extend(highest.map(|risk| format!("{label} {}", risk.name())));
        parts.extend(self.max.map(
            |max| match all.iter().filter(|difference| difference.exceeds(max)).count() {
                0 => format!("none above {}", max.name()),
                above => format!("{above} above {}", max.name()),
            },
        ));
        parts.join(", ")
    }
}

/// An unrated change counts as data loss, but people must not read that as a finding.
fn risk_label(difference: &Difference) -> String {
    if difference.is_rated() {
        return difference.risk().name().to_owned();
    }
    let known = difference
        .rated_risk()
        .map(|risk| format!("{}, partly ", risk.name()))
        .unwrap_or_default();
    format!(
        "{known}not rated{}",
        if difference.is_accepted() { ", accepted" } else { "" }
    )
}

/// Groups items with equal keys, in order of first appearance. No group is empty.
fn group_by_key<'a, T, K: Ord>(all: &[&'a T], key: impl Fn(&'a T) -> K) -> Vec<Vec<&'a T>> {
    let mut places = BTreeMap::new();
    let mut groups = Vec::<Vec<_>>::new();
    for item in all {
        let at = *places.entry(key(item)).or_insert(groups.len());
        if at == groups.len() {
            groups.push(Vec::new());
        }
        groups[at].push(*item);
    }
    groups
}

const fn change_marker(kind: &ChangeKind) -> char {
    match kind {
        ChangeKind::Missing => '+',
        ChangeKind::Left => '-',
        ChangeKind::Foreign(_) => '!',
        ChangeKind::Changed => '~',
    }
}

/// A moved item has its own marker.
const fn difference_marker(difference: &Difference) -> char {
    if difference.moved_from.is_some() {
        '>'
    } else {
        change_marker(&difference.what)
    }
}

fn moved_from_suffix(difference: &Difference) -> String {
    difference
        .moved_from
        .as_ref()
        .map(|from| format!(" (was {})", one_line(from)))
        .unwrap_or_default()
}
