//! Says whether a change passes the gates that were asked for, and why.

use std::collections::BTreeSet;

use super::{DiffReport, EditedField, risk_label};
use crate::assess::time::Millis;
use crate::diff::consequences::{Consequence, worst_consequences};
use crate::diff::regression::{Regression, RegressionKind};
use crate::diff::{Change, Difference, Risk, SubjectKind};
use crate::verdict::record::RecordedObjective;

/// The results of the gates other than `--max-risk`. A gate that was not asked for is `None`.
#[derive(Default, Clone, Copy)]
pub struct GateResults<'a> {
    pub(crate) regressions: Option<&'a [Regression]>,
    /// The reasons why stores are not ready.
    pub(crate) obstacles: Option<&'a [String]>,
    /// The edits that cause the worst consequence. Empty if they are not known.
    pub(crate) causes: &'a [EditedField],
}

impl<'a> GateResults<'a> {
    /// Without a gate, every difference counts.
    pub(crate) const fn is_gated(&self, report: &DiffReport<'_>) -> bool {
        report.max.is_some() || self.regressions.is_some() || self.obstacles.is_some()
    }

    /// What a reviewer must know, the worst first. Without a gate, that is anything beyond a rolling restart.
    pub(crate) fn consequences(&self, report: &DiffReport<'a>) -> Vec<Consequence<'a>> {
        let max = if self.is_gated(report) {
            report.max
        } else {
            Some(Risk::RollingRestart)
        };
        worst_consequences(
            &report.comparison.differences,
            max,
            self.regressions.unwrap_or_default(),
        )
    }

    /// A sentence for each consequence. The first one begins with the edits behind it, if they are known.
    fn describe_consequences(&self, report: &DiffReport<'a>) -> Vec<String> {
        let edits = Vec::from_iter(self.causes.iter().map(EditedField::describe)).join(", and ");
        let describe = |(position, consequence)| {
            let has_edits = position == 0 && !edits.is_empty();
            match consequence {
                Consequence::Change(difference, change) if has_edits => {
                    format!("{edits}. {}", describe_change(difference, change, ""))
                }
                Consequence::Change(difference, change) => {
                    describe_change(difference, change, &describe_place(report, difference, change))
                }
                Consequence::Regression(it) if has_edits => format!("{edits}, so {}", describe_regression(it, 1)),
                Consequence::Regression(it) => describe_regression(it, 1),
            }
        };
        self.consequences(report)
            .into_iter()
            .enumerate()
            .map(describe)
            .collect()
    }

    /// The line before the text report. Without a gate or a known edit, it would only repeat an entry.
    pub(crate) fn opening_line(&self, report: &DiffReport<'a>) -> Option<String> {
        let worst = self.describe_consequences(report).into_iter().next();
        worst.filter(|_| self.is_gated(report) || !self.causes.is_empty())
    }

    /// The first objection of each kind.
    pub(crate) fn objections(&self, report: &DiffReport<'a>) -> Vec<String> {
        let comparison = report.comparison;
        let doubts = [
            (!report.unread.is_empty(), "not everything could be compared"),
            (comparison.is_nothing(), "nothing was compared"),
            (
                comparison.is_elsewhere(),
                "the sources show none of the rendered objects",
            ),
            (!comparison.over_budget.is_empty(), "too many DNS records change"),
        ];
        let mut all = Vec::new();
        if self.is_gated(report) {
            all = self.describe_consequences(report);
        }
        let doubts = doubts.iter().filter(|(applies, _)| *applies);
        all.extend(doubts.map(|(_, why)| (*why).to_owned()));
        all.extend(self.obstacles.and_then(<[_]>::first).cloned());
        all
    }

    /// `examples/ci/scripts/judge` reads the words before the colon.
    pub(super) fn headline(&self, report: &DiffReport<'a>) -> Option<String> {
        if !self.is_gated(report) {
            return self.describe_consequences(report).into_iter().next();
        }
        let objections = self.objections(report);
        if !objections.is_empty() {
            return Some(format!("do not merge: {}", objections.join("; ")));
        }
        // A pipeline that renders its tree and never commits it gets here with every change.
        if report.comparison.is_all_new() {
            return Some("may merge: everything is new, so no change to a deployed system was checked".to_owned());
        }
        let mut reasons = Vec::from_iter(report.max.map(|max| format!("no risk is above {}", max.name())));
        if report
            .comparison
            .differences
            .iter()
            .any(|difference| difference.is_accepted())
        {
            reasons.push("the unrated changes are accepted".to_owned());
        }
        let targets = if self.regressions.is_some() {
            "no objective regresses"
        } else {
            "objectives are not gated"
        };
        reasons.push(targets.to_owned());
        reasons.extend(report.max.is_none().then(|| "risks are not gated".to_owned()));
        Some(format!("may merge: {}", reasons.join("; ")))
    }

    pub(crate) fn describe_regressions(&self) -> impl Iterator<Item = String> {
        self.regressions
            .into_iter()
            .flatten()
            .map(|regression| describe_regression(regression, 4))
    }
}

/// The words after the subject that say where it comes from, and which of its fields changes.
fn describe_place(report: &DiffReport<'_>, difference: &Difference, change: &Change) -> String {
    let mut place = String::new();
    // A file of Terraform has one origin for the resources of many fields.
    if !matches!(difference.kind, SubjectKind::Resource(_))
        && let Some((path, file, line)) = report.locate_origin(difference)
    {
        place = format!(" from `{path}` at `{file}:{line}`");
    }
    if !change.at.is_empty() {
        place += &format!(", `{}`", change.at);
    }
    place
}

fn describe_change(difference: &Difference, change: &Change, place: &str) -> String {
    let subject = &difference.subject;
    let risk = risk_label(difference);
    let why = &change.graded.why;
    match &difference.moved_from {
        // The reason is about the object that is left behind.
        Some(former) if change.is_leftover() => {
            format!("`{former}` ({risk}): `{subject}`{place} is a new object that takes nothing over; {why}")
        }
        _ => format!("`{subject}`{place} ({risk}): {why}"),
    }
}

pub(super) fn first_names(names: &BTreeSet<String>, count: usize) -> String {
    let shown = Vec::from_iter(names.iter().take(count).map(|name| format!("`{name}`"))).join(", ");
    if names.len() > count {
        format!("{shown} and {} more", names.len() - count)
    } else {
        shown
    }
}

pub(super) fn format_target(objective: RecordedObjective, target: Option<f64>) -> String {
    let target = target.unwrap_or_default();
    match objective {
        RecordedObjective::Latency => format!("{target} s"),
        RecordedObjective::Availability | RecordedObjective::LatencyShare => format!("{target}%"),
        RecordedObjective::Rto | RecordedObjective::Rpo => Millis((target * 1000.0).round() as u64).to_string(),
    }
}

fn describe_regression(regression: &Regression, names: usize) -> String {
    let Regression {
        what,
        objective,
        before,
        after,
        ..
    } = *regression;
    let noun = match objective {
        RecordedObjective::Rto => "RTO",
        RecordedObjective::Rpo => "RPO",
        RecordedObjective::Availability => "availability objective",
        RecordedObjective::Latency | RecordedObjective::LatencyShare => "latency objective",
    };
    let target = format_target(objective, after.or(before));
    let change = match what {
        RegressionKind::Fails => format!("of {target} now fails"),
        RegressionKind::Unknown => format!("of {target} can no longer be evaluated"),
        RegressionKind::Removed => format!("of {target} is removed"),
        RegressionKind::Loosened => format!("is loosened from {} to {target}", format_target(objective, before)),
    };
    let sentence = format!("the {noun} {change} for {}", first_names(&regression.items, names));
    if regression.scenarios.is_empty() {
        return sentence;
    }
    format!("{sentence}, in {}", first_names(&regression.scenarios, names))
}
