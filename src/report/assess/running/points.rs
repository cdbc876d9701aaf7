//! The scenarios of a running system: a point for each that has findings, and a sentence for each kind of the rest.

use std::cmp::Reverse;

use super::findings::RunningFinding;
use super::objects::bare_name;
use crate::assess::scenarios::{DATA_CORRUPTION, NODE_LOSS, ZONE_LOSS};
use crate::assess::time::Bound;
use crate::report::assess::blocks::{ReportBlock, ReportPoint};
use crate::report::assess::fix_candidate::{Consequence, FixCandidate, attribute_problem};
use crate::report::assess::{table, words};
use crate::verdict::model::{Row, Scenario, Verdict};
use crate::verdict::standing::Standing;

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

    fn label_and_tone(&self) -> (&'static str, Standing) {
        let needs_help = self.scenario.rows.iter().any(|row| row.outage.derivation.needs_help());
        match self.scenario.standing() {
            Standing::Holds | Standing::NoTarget if self.loses_data() => ("DATA LOSS", Standing::Fails),
            Standing::Holds | Standing::NoTarget if needs_help => ("STOPS", Standing::Unknown),
            Standing::Holds | Standing::NoTarget => ("no objective", Standing::NoTarget),
            standing @ (Standing::HoldsIf | Standing::Accepted | Standing::Unknown | Standing::Fails) => {
                (words::verdict_label(standing, false), standing)
            }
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
        let loss = loss.filter(|figure| !figure.derivation.time.is_none()).map(|figure| {
            if self.loses_data() {
                "data can be permanently lost".to_owned()
            } else {
                format!("data loss {}", words::worst_case(figure))
            }
        });
        Vec::from_iter(outage.into_iter().chain(loss)).join(", ")
    }
}

/// The first few of `count` items, as in "a, b and c".
fn name_some(items: &[String], count: usize) -> String {
    let names = Vec::from_iter(items.iter().map(|item| bare_name(item)));
    words::name_few(&names, count)
}

pub(super) fn name_items(items: &[String]) -> String {
    name_some(items, items.len())
}

fn name_subjects(findings: &[&RunningFinding]) -> String {
    name_items(&words::unique(findings.iter().flat_map(|it| it.items.iter().cloned())))
}

/// Such as "web and worker depend on it."
fn describe_dependents(finding: &RunningFinding) -> Option<String> {
    let dependents = name_some(&finding.callers, finding.caller_count);
    let pronoun = if finding.items.len() == 1 { "it" } else { "them" };
    match finding.caller_count {
        0 => None,
        1 => Some(format!("{dependents} depends on {pronoun}.")),
        _ => Some(format!("{dependents} depend on {pronoun}.")),
    }
}

fn describe_cause(finding: &RunningFinding) -> String {
    let cause = attribute_problem(&name_items(&finding.items), &finding.reason);
    match describe_dependents(finding) {
        Some(dependents) => format!("{cause}. {dependents}"),
        None => format!("{cause}."),
    }
}

/// The first finding stands for the others.
fn describe_alike(alike: &[&RunningFinding]) -> String {
    let others = Vec::from_iter(alike.iter().copied().filter(|it| it.items != alike[0].items));
    if others.is_empty() {
        describe_cause(alike[0])
    } else {
        format!(
            "{} This also applies to {}.",
            describe_cause(alike[0]),
            name_subjects(&others)
        )
    }
}

/// The fix and the objects of findings that share their fix.
fn describe_fix(alike: &[&RunningFinding]) -> Vec<String> {
    let objects = words::unique(alike.iter().flat_map(|finding| &finding.objects));
    let mut lines = Vec::from_iter(alike[0].fix.as_ref().map(|fix| format!("Fix: {fix}.")));
    lines.extend(objects.iter().map(|object| format!("→ {object}")));
    lines
}

/// The cause, followed by its effect on the data and on the dependent workloads.
fn describe_problem(finding: &RunningFinding) -> String {
    let cause = attribute_problem(&name_items(&finding.items), &finding.reason);
    let is_restore = finding.scenario == DATA_CORRUPTION.id;
    match finding.consequence {
        Consequence::LostData if is_restore => {
            format!("{cause}. Without a usable backup, deleted or damaged data is permanently lost.")
        }
        Consequence::LostData => format!("{} The data can be permanently lost.", describe_cause(finding)),
        Consequence::LostWrites | Consequence::Outage => describe_cause(finding),
    }
}

pub(super) fn fix_candidate(finding: &RunningFinding) -> FixCandidate {
    FixCandidate {
        scenario: finding.scenario,
        title: finding.title,
        standing: finding.standing,
        consequence: finding.consequence,
        basis: finding.basis,
        items: finding.items.clone(),
        dependents: finding.caller_count,
        problem: describe_problem(finding),
        advice: finding.fix.as_ref().map(|fix| words::capitalize(fix) + "."),
        location: finding.objects.first().map(ToString::to_string),
    }
}

pub(super) fn list_points(all: &[ScenarioFindings<'_>], is_verbose: bool) -> Vec<ReportPoint> {
    let mut listed = Vec::from_iter(
        all.iter()
            .filter(|it| !it.findings.is_empty() && (it.is_covered || is_verbose)),
    );
    listed.sort_by_key(|it| {
        let place = [NODE_LOSS.id, ZONE_LOSS.id].iter().position(|id| *id == it.scenario.id);
        Reverse((
            it.is_covered,
            it.scenario.standing(),
            it.label_and_tone().1,
            it.loses_data(),
            place,
        ))
    });

    let points = listed.into_iter().map(|entry| {
        let groups = words::group_by(entry.findings.iter().copied(), |&finding| {
            (&finding.fix, &finding.reason)
        });
        let details = groups
            .iter()
            .map(|alike| [vec![describe_alike(alike)], describe_fix(alike)].concat())
            .collect();
        let (label, tone) = entry.label_and_tone();
        let text = words::capitalize(&entry.describe_figures()) + ".";
        ReportPoint {
            label,
            tone,
            anchor: entry.scenario.id,
            title: entry.scenario.title.to_owned(),
            text,
            details,
        }
    });
    points.collect()
}

/// Names every scenario that has no point.
pub(super) fn list_others(all: &[ScenarioFindings<'_>], is_verbose: bool) -> ReportBlock {
    let others = all
        .iter()
        .filter(|it| it.findings.is_empty() || !(it.is_covered || is_verbose));
    let mut labelled = Vec::from_iter(others.map(|entry| {
        let scenario = entry.scenario;
        let title = entry.scenario.title;
        let figures = Vec::from_iter(scenario.figures());
        let timed = format!("{title} ({})", entry.describe_figures());
        let (label, text) = match scenario.standing() {
            Standing::Unknown => (
                "UNKNOWN, because a step has no known duration".to_owned(),
                title.to_owned(),
            ),
            Standing::Holds | Standing::HoldsIf | Standing::Accepted | Standing::Fails => {
                (words::capitalize(&words::qualified_verdict(&figures)), timed)
            }
            Standing::NoTarget if entry.is_covered => ("No objective".to_owned(), timed),
            Standing::NoTarget => {
                let loss = match (
                    entry.loses_data(),
                    scenario.rows.iter().any(Row::may_lose_data_for_good),
                ) {
                    (true, _) => " (data can be permanently lost)",
                    (false, true) => " (some data is not known to survive)",
                    (false, false) => "",
                };
                ("`--rto` and `--rpo` do not cover".to_owned(), format!("{title}{loss}"))
            }
        };
        (Reverse((scenario.standing(), entry.is_covered)), label, text)
    }));
    labelled.sort_by_key(|(rank, ..)| *rank);
    let lines = words::group_by(labelled, |(_, label, _)| label.clone())
        .into_iter()
        .map(|alike| {
            format!(
                "{}: {}.",
                alike[0].1,
                Vec::from_iter(alike.iter().map(|(.., text)| text.as_str())).join(", ")
            )
        });
    ReportBlock::List(lines.collect())
}
