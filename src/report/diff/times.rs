//! A change of a recovery time in words.

use crate::assess::scenarios;
use crate::assess::time::{Bound, Millis};
use crate::diff::TimeChange;
use crate::report::assess::words;
use crate::verdict::times::Worst;

const fn to_millis(seconds: u64) -> Millis {
    Millis(seconds.saturating_mul(1000))
}

fn format_worst(worst: Worst) -> String {
    match (worst.bound, worst.seconds) {
        (Bound::Unbounded, _) => "unbounded".to_owned(),
        (Bound::Unknown, 0) => "unknown".to_owned(),
        (Bound::Unknown, seconds) => format!("unknown (its known steps take {})", to_millis(seconds)),
        (Bound::Known, seconds) => to_millis(seconds).to_string(),
    }
}

/// Both sides of one aspect, or one side if they are equal.
fn before_and_after(change: &TimeChange, describe: impl Fn(Worst) -> String) -> String {
    let after = describe(change.after);
    match change.before.map(describe).filter(|before| *before != after) {
        Some(before) => format!("{before} → {after}"),
        None => after,
    }
}

/// The scenario, the times, whose figure it is, and the verdict.
pub(crate) fn change_cells(change: &TimeChange) -> [String; 4] {
    let failure = scenarios::ALL.iter().find(|failure| failure.id == change.scenario);
    let title = failure.map_or(change.scenario.as_str(), |failure| failure.title);
    let mut verdict = before_and_after(change, |worst| words::verdict_label(worst.verdict, false).to_owned());
    if change.changes_verdict() && change.after.target.is_some() {
        let target = |worst: Worst| {
            worst
                .target
                .map_or_else(|| "none".to_owned(), |target| to_millis(target).to_string())
        };
        verdict = format!("{verdict} (objective {})", before_and_after(change, target));
    }
    [
        change
            .of
            .as_ref()
            .map_or_else(|| title.to_owned(), |subject| format!("{title} ({subject})")),
        before_and_after(change, format_worst) + if change.before.is_none() { " (new)" } else { "" },
        format!(
            "{} of {}",
            if change.figure == "loss" {
                "lost writes"
            } else {
                "outage"
            },
            change.hits.join(", ")
        ),
        verdict,
    ]
}
