//! The scenarios of a running system: a point for each that has findings, and a sentence for each kind of the rest.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::findings::RunningFinding;
use super::objects::{SourceField, bare_name};
use crate::assess::scenarios::{NODE_LOSS, ZONE_LOSS};
use crate::assess::time::Bound;
use crate::report::assess::blocks::{ReportBlock, ReportPoint};
use crate::report::assess::{table, words};
use crate::verdict::model::{Row, Scenario, Verdict};

/// Further findings of a scenario, and further objects of a finding, are only counted unless the report is verbose.
const MAX_SHOWN: usize = 3;

pub(super) struct ScenarioFindings<'a> {
    pub scenario: &'a Scenario,
    pub findings: Vec<&'a RunningFinding>,
    /// Whether it has a target, or would have one with `--rto` and `--rpo`.
    pub is_covered: bool,
}

impl ScenarioFindings<'_> {
    pub(super) fn loses_data(&self) -> bool {
        self.scenario.rows.iter().any(Row::loses_data_for_good)
    }

    fn label_and_tone(&self) -> (&'static str, Verdict) {
        let needs_help = self.scenario.rows.iter().any(|row| row.outage.derivation.needs_help());
        match self.scenario.verdict() {
            Verdict::Fails => ("FAILS", Verdict::Fails),
            Verdict::Unknown => ("UNKNOWN", Verdict::Unknown),
            Verdict::Holds | Verdict::NoTarget if self.loses_data() => ("DATA LOSS", Verdict::Fails),
            Verdict::Holds | Verdict::NoTarget if needs_help => ("STOPS", Verdict::Unknown),
            Verdict::Holds | Verdict::NoTarget => ("no target", Verdict::NoTarget),
        }
    }

    /// The worst outage and loss, such as "outage ≤ 41 s".
    fn describe_figures(&self) -> String {
        let [outage, loss] = table::deciding_figures(&Vec::from_iter(&self.scenario.rows));
        let outage = outage.map(|figure| match figure.derivation.time.bound {
            Bound::Known if figure.derivation.time.is_none() => "no outage".to_owned(),
            Bound::Unbounded => "outage with no time limit".to_owned(),
            Bound::Unknown if figure.verdict != Verdict::Fails => "outage of unknown length".to_owned(),
            Bound::Known | Bound::Unknown => format!("outage {}", words::worst_case(figure)),
        });
        let loss = loss.filter(|figure| !figure.derivation.time.is_none()).map(|figure| match self.loses_data() {
            true => "data can be lost for good".to_owned(),
            false => format!("data loss {}", words::worst_case(figure)),
        });
        Vec::from_iter(outage.into_iter().chain(loss)).join(", ")
    }
}

/// The first few of `count` items, as in "a, b and c".
fn name_some(items: &[String], count: usize) -> String {
    let mut names = Vec::from_iter(items.iter().take(MAX_SHOWN).map(|item| bare_name(item)));
    match (names.len(), count - names.len()) {
        (0 | 1, 0) => names.concat(),
        (_, 0) => {
            let last = names.pop().unwrap_or_default();
            format!("{} and {last}", names.join(", "))
        }
        (_, more) => format!("{} and {more} more", names.join(", ")),
    }
}

pub(super) fn name_items(items: &[String]) -> String {
    name_some(items, items.len())
}

fn name_subjects(findings: &[&RunningFinding]) -> String {
    name_items(&words::unique(findings.iter().flat_map(|it| it.items.iter().cloned())))
}

fn describe_cause(finding: &RunningFinding) -> String {
    let (items, reason) = (name_items(&finding.items), &finding.reason);
    let names_item = reason.split([' ', ',', '`', ':', ';']).any(|word| word == items);
    let cause = if names_item { reason.clone() } else { format!("{items}: {reason}") };
    let callers = name_some(&finding.callers, finding.caller_count);
    let them = if finding.items.len() == 1 { "it" } else { "them" };
    match finding.caller_count {
        0 => format!("{cause}."),
        1 => format!("{cause}; {callers} stops with {them}."),
        _ => format!("{cause}; {callers} stop with {them}."),
    }
}

/// The first finding stands for the others.
fn describe_alike(alike: &[&RunningFinding]) -> String {
    let others = Vec::from_iter(alike.iter().copied().filter(|it| it.items != alike[0].items));
    match others.is_empty() {
        true => describe_cause(alike[0]),
        false => format!("{} The same goes for {}.", describe_cause(alike[0]), name_subjects(&others)),
    }
}

/// The fixes and items of the points so far, so that later ones repeat less.
#[derive(Default)]
struct EarlierPoints<'a> {
    /// The title of the scenario that has the fix.
    fixes: BTreeMap<(&'a Option<String>, &'a Vec<SourceField>), &'static str>,
    /// The titles of the scenarios with several fixes, to which a reference would be ambiguous.
    mixed: BTreeSet<&'static str>,
    items: BTreeSet<&'a String>,
}

impl<'a> EarlierPoints<'a> {
    fn describe(&mut self, entry: &ScenarioFindings<'a>, limit: usize) -> Vec<Vec<String>> {
        let key = |it: &'a RunningFinding| (&it.fix, &it.objects);
        let (known, new): (Vec<&RunningFinding>, Vec<&RunningFinding>) =
            entry.findings.iter().copied().partition(|&it| self.fixes.contains_key(&key(it)));
        let is_new = |it: &RunningFinding| it.items.iter().any(|item| !self.items.contains(item));
        let groups = words::group_by(new, |&it| (&it.fix, is_new(it).then_some(&it.reason)));
        let (mut details, mut last_fix) = (Vec::new(), None);
        for alike in groups.iter().take(limit) {
            let (mut lines, fix) = (vec![describe_alike(alike)], alike[0].fix.as_ref());
            match fix {
                Some(_) if fix == last_fix => lines[0] += " Same fix.",
                Some(fix) => lines.push(format!("Fix: {fix}.")),
                None => {}
            }
            let objects = words::unique(alike.iter().flat_map(|it| &it.objects));
            lines.extend(objects.iter().take(limit).map(|object| format!("→ {object}")));
            lines.extend((objects.len() > limit).then(|| format!("→ and {} more", objects.len() - limit)));
            details.push(lines);
            last_fix = fix;
        }
        if let Some(rest @ [_, ..]) = groups.get(limit..) {
            details.push(vec![format!(
                "`--verbose` shows {} more, for {}.",
                rest.len(),
                name_subjects(&rest.concat())
            )]);
        }
        for alike in words::group_by(known, |&it| (self.fixes[&key(it)], &it.fix)) {
            let (cause, title, fix) = (describe_alike(&alike), self.fixes[&key(alike[0])], &alike[0].fix);
            details.push(match fix {
                Some(fix) if self.mixed.contains(title) => vec![cause, format!("Fix: {fix}.")],
                Some(_) | None => vec![format!("{cause} Fix: as for {title}.")],
            });
        }
        if BTreeSet::from_iter(entry.findings.iter().filter_map(|it| it.fix.as_ref())).len() > 1 {
            self.mixed.insert(entry.scenario.title);
        }
        for (at, alike) in groups.into_iter().enumerate() {
            self.items.extend(alike.iter().flat_map(|&it| &it.items));
            let shown = alike.into_iter().filter(|it| at < limit && it.fix.is_some());
            self.fixes.extend(shown.map(|it| (key(it), entry.scenario.title)));
        }
        details
    }
}

/// With `has_all_causes`, each point stands alone and hides nothing.
pub(super) fn list_points(all: &[ScenarioFindings<'_>], is_verbose: bool, has_all_causes: bool) -> Vec<ReportPoint> {
    let mut listed = Vec::from_iter(all.iter().filter(|it| !it.findings.is_empty() && (it.is_covered || is_verbose)));
    listed.sort_by_key(|it| {
        let place = [NODE_LOSS.id, ZONE_LOSS.id].iter().position(|id| *id == it.scenario.id);
        Reverse((it.is_covered, it.label_and_tone().1, it.loses_data(), place))
    });
    let mut earlier = EarlierPoints::default();
    let points = listed.into_iter().map(|entry| {
        let details = match has_all_causes {
            true => EarlierPoints::default().describe(entry, usize::MAX),
            false => earlier.describe(entry, MAX_SHOWN),
        };
        let ((label, tone), text) = (entry.label_and_tone(), words::capitalize(&entry.describe_figures()) + ".");
        ReportPoint { label, tone, anchor: entry.scenario.id, title: entry.scenario.title.to_owned(), text, details }
    });
    points.collect()
}

/// Names every scenario that has no point.
pub(super) fn list_others(all: &[ScenarioFindings<'_>], is_verbose: bool) -> ReportBlock {
    let others = all.iter().filter(|it| it.findings.is_empty() || !(it.is_covered || is_verbose));
    let mut labelled = Vec::from_iter(others.map(|entry| {
        let (scenario, title) = (entry.scenario, entry.scenario.title);
        let figures = Vec::from_iter(scenario.figures());
        let timed = format!("{title} ({})", entry.describe_figures());
        let (label, text) = match scenario.verdict() {
            Verdict::Unknown => ("UNKNOWN, because a step has no known duration".to_owned(), title.to_owned()),
            Verdict::Holds | Verdict::Fails => (words::capitalize(&words::qualified_verdict(&figures)), timed),
            Verdict::NoTarget if entry.is_covered => ("No target".to_owned(), timed),
            Verdict::NoTarget => {
                let loss = match (entry.loses_data(), scenario.rows.iter().any(Row::may_lose_data_for_good)) {
                    (true, _) => " (data can be lost for good)",
                    (false, true) => " (some data may have no copy)",
                    (false, false) => "",
                };
                ("`--rto` and `--rpo` do not cover".to_owned(), format!("{title}{loss}"))
            }
        };
        (Reverse((scenario.verdict(), entry.is_covered)), label, text)
    }));
    labelled.sort_by_key(|(rank, ..)| *rank);
    let lines = words::group_by(labelled, |(_, label, _)| label.clone()).into_iter().map(|alike| {
        format!("{}: {}.", alike[0].1, Vec::from_iter(alike.iter().map(|(.., text)| text.as_str())).join(", "))
    });
    ReportBlock::List(lines.collect())
}
