//! Says whether a change passes the gates that were asked for, and why.

use std::collections::BTreeSet;

use super::{DiffReport, risk_label};
use crate::assess::time::Millis;
use crate::diff::regression::{Regression, RegressionKind};
use crate::diff::{Difference, Risk, RiskRating};
use crate::verdict::record::RecordedObjective;

/// The results of the gates other than `--max-risk`. A gate that was not asked for is `None`.
#[derive(Default, Clone, Copy)]
pub struct GateResults<'a> {
    pub(crate) regressions: Option<&'a [Regression]>,
    /// The reasons why stores are not ready.
    pub(crate) obstacles: Option<&'a [String]>,
}

impl GateResults<'_> {
    /// Without a gate, every difference counts.
    pub(crate) const fn is_gated(&self, report: &DiffReport<'_>) -> bool {
        report.max.is_some() || self.regressions.is_some() || self.obstacles.is_some()
    }

    /// The first objection of each kind.
    pub(crate) fn objections(&self, report: &DiffReport<'_>) -> Vec<String> {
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
        let mut all = Vec::from_iter(
            doubts
                .iter()
                .filter(|(applies, _)| *applies)
                .map(|(_, why)| (*why).to_owned()),
        );
        all.extend(
            self.regressions
                .and_then(<[_]>::first)
                .map(|first| describe_regression(first, 1)),
        );
        all.extend(describe_excess(report));
        all.extend(self.obstacles.and_then(<[_]>::first).cloned());
        all
    }

    /// `examples/ci/scripts/judge` reads the words before the colon.
    pub(super) fn headline(&self, report: &DiffReport<'_>) -> Option<String> {
        if !self.is_gated(report) {
            return None;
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

fn describe_excess(report: &DiffReport<'_>) -> Option<String> {
    let max = report.max?;
    let above = report
        .comparison
        .differences
        .iter()
        .filter(|difference| difference.exceeds(max));
    let worst = above
        .rev()
        .max_by_key(|difference| difference.rated_risk().filter(|risk| *risk > max))?;
    let rating = worst_rating(worst, max)?;
    Some(format!("`{}` ({}): {}", worst.subject, risk_label(worst), rating.why))
}

/// The rating that best explains why a difference is above this risk.
pub(super) fn worst_rating(difference: &Difference, max: Risk) -> Option<&RiskRating> {
    let ratings = difference.changes.iter().rev().map(|change| &change.graded);
    let ratings = ratings.filter(|rating| rating.risk > max && !rating.is_accepted());
    ratings.max_by_key(|rating| (rating.is_rated(), rating.risk))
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
