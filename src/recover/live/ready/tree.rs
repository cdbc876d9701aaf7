//! Turns what `diff --ready` finds into results.

use super::result::{ReadyResult, ReadyTopic};
use super::standby::copy_result;
use crate::diff::ready::StoreReadiness;
use crate::diff::{ChangeKind, Comparison, Risk};
use crate::procedure::probes::{CopyProbe, LagSource};
use crate::recover::live::executor::CheckResult;

/// Judges the comparison of one region. A failover keeps the team's patches and newer images, so differences up to
/// `max` are only noted.
pub(crate) fn judge_tree(region: &str, comparison: &Comparison, unread: &[String], max: Risk) -> Vec<ReadyResult> {
    let subject = format!("{region} runs what its blueprint renders");
    let doubts = unread.iter().chain(&comparison.refused);
    let mut faults: Vec<CheckResult> = doubts.cloned().map(CheckResult::Unknown).collect();
    if faults.is_empty() && comparison.is_nothing() {
        faults.push(CheckResult::Unknown(
            "no live source shows it; compare it with `hagen diff --against`".to_owned(),
        ));
    }
    let mut mild = Vec::new();
    for difference in &comparison.differences {
        let name = difference.subject.as_str();
        match difference.what {
            ChangeKind::Missing => {
                faults.push(CheckResult::No(format!("{name} is missing; apply the rendered output")))
            }
            ChangeKind::Changed | ChangeKind::Foreign(_) if difference.exceeds(max) => {
                let how = format!("`hagen diff --live --region {region}` shows the difference");
                faults.push(if difference.is_rated() {
                    CheckResult::No(format!("{name} differs ({}); {how}", difference.risk().name()))
                } else {
                    CheckResult::Unknown(format!("{name} differs in a way that is not rated; {how}"))
                });
            }
            ChangeKind::Changed | ChangeKind::Foreign(_) | ChangeKind::Left => mild.push(name),
        }
    }
    if faults.is_empty() {
        faults.push(CheckResult::Yes);
    }
    let note = ReadyTopic::Tree.note(
        format!("these differences in {region} do not affect the verdict"),
        Some(mild.join(", ")),
    );
    let results = faults.into_iter().map(|seen| ReadyTopic::Tree.judge(&subject, seen));
    let unseen = comparison
        .unknown
        .iter()
        .map(|gap| ReadyTopic::Tree.note(region, Some(gap.clone())));
    results
        .chain(unseen)
        .chain((!mild.is_empty()).then_some(note))
        .collect()
}

/// Judges a store's health, and its lag where only alerts show that.
pub(crate) fn judge_store(store: &StoreReadiness, copies: &[CopyProbe]) -> Option<ReadyResult> {
    let obstacles = store.obstacles.join("; ");
    let health = match (store.is_shown, obstacles.is_empty()) {
        (false, _) => CheckResult::Unknown(obstacles),
        (true, false) => CheckResult::No(obstacles),
        (true, true) => CheckResult::Yes,
    };
    match copies
        .iter()
        .find(|copy| copy.name == store.name)
        .map(|copy| (copy, &copy.source))
    {
        Some((copy, LagSource::Alerts)) => Some(match (health, store.is_copy_watched) {
            (CheckResult::Yes, true) => ReadyResult {
                detail: Some("based on its alerts, none of which is firing".to_owned()),
                ..copy_result(copy, Ok(CheckResult::Yes))
            },
            (CheckResult::Yes, false) => {
                let why = "no source shows an alert on its lag; pass its Prometheus with --endpoint".to_owned();
                copy_result(copy, Ok(CheckResult::Unknown(why)))
            }
            (health, _) => copy_result(copy, Ok(health)),
        }),
        // The provider itself was asked.
        Some((_, LagSource::CloudWatch(_))) if !store.is_shown => None,
        Some((_, LagSource::CloudWatch(_) | LagSource::Members(_))) | None => {
            Some(ReadyTopic::Tree.judge(format!("{} could survive a failure", store.name), health))
        }
    }
}
