//! Words the regressions for a reader who has no blueprint, and may have set no objective.

use crate::assess::scenarios::{self, FailureScenario};
use crate::blueprint::raw::Scenario;
use crate::diff::regression::Regression;
use crate::report::diff::gate::{first_names, format_target};
use crate::verdict::record::RecordedObjective;

/// A sentence for each regression, with lost data first. Each names at most `names` objects.
pub(super) fn describe_all(regressions: &[Regression], names: usize) -> Vec<String> {
    let (losses, mut outages): (Vec<_>, Vec<_>) = regressions
        .iter()
        .partition(|it| it.objective == RecordedObjective::Rpo);
    // Data that is permanently lost also means an outage without an end.
    outages.retain(|outage| !losses.iter().any(|loss| loss.after.is_none() && covers(loss, outage)));
    losses
        .into_iter()
        .chain(outages)
        .map(|it| describe(it, names))
        .collect()
}

fn covers(loss: &Regression, outage: &Regression) -> bool {
    loss.items.is_superset(&outage.items) && loss.scenarios.is_superset(&outage.scenarios)
}

fn describe(regression: &Regression, names: usize) -> String {
    let is_loss = regression.objective == RecordedObjective::Rpo;
    let objective = format_target(regression.objective, regression.after);
    let ability = match regression.after {
        None if is_loss => "be restored from a known backup".to_owned(),
        None => "recover".to_owned(),
        Some(_) if is_loss => format!("meet the RPO of {objective}"),
        Some(_) => format!("meet the RTO of {objective}"),
    };
    let failures = scenarios::ALL.iter().filter(|it| regression.scenarios.contains(it.id));
    let failures = Vec::from_iter(failures.map(name_failure)).join(" or ");
    format!(
        "{} can no longer {ability} after {failures}",
        first_names(&regression.items, names)
    )
}

/// Some titles name only the part that fails.
const fn name_failure(failure: &FailureScenario) -> &'static str {
    match failure.targets {
        Scenario::PrimaryLoss => "the loss of the primary",
        Scenario::BackupLoss => "the loss of a backup destination",
        _ => failure.title,
    }
}
