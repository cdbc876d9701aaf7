//! Validates `monitoring` against the capabilities of Cloud Monitoring.

use std::collections::BTreeMap;

use super::alerts;
use crate::blueprint::Blueprint;
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::path;

/// Overrides without their alert, alerts without a recipient, and services that Prometheus cannot see.
pub(crate) fn check_monitoring(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let Some(monitoring) = blueprint.spec.cloud_monitoring() else {
        let unwatched = blueprint
            .cloud_run()
            .next()
            .filter(|_| blueprint.spec.prometheus().is_some());
        return Vec::from_iter(unwatched.map(|service| {
            Diagnostic::warning(
                "BP476",
                Place::Key(path!["monitoring"]),
                format!("`{}` has no alerts", service.name),
            )
            .because("the rendered Prometheus does not scrape Cloud Run")
            .fix("set `provider: google` if nothing runs on Kubernetes or hosts; otherwise add alerts of your own")
        }));
    };
    let policies = if monitoring.alerts.is_empty() {
        Vec::new()
    } else {
        alerts::default_policies(blueprint)
    };
    let known: BTreeMap<&str, bool> = policies
        .iter()
        .map(|policy| (policy.kind.name, policy.reads_logs()))
        .collect();
    let mut problems = Vec::new();
    for (name, own) in &monitoring.alerts {
        let at = path!["monitoring", "alerts", name];
        let Some(reads_logs) = known.get(name.as_str()) else {
            let near = nearest(name, known.keys().copied()).map(|near| format!("did you mean `{near}`?"));
            let problem = Diagnostic::error(
                "BP090",
                Place::Key(at),
                format!("no alert `{}` is rendered", name.escape_debug()),
            );
            let fix = near.unwrap_or_else(|| "runbooks/google-monitoring.md lists the alerts".to_owned());
            problems.push(problem.because("this override would have no effect").fix(fix));
            continue;
        };
        if own.above.is_some() {
            let title = format!("the threshold of `{name}` is not a duration");
            problems.push(Diagnostic::error("BP091", Place::Key(at.key("above")), title).fix("leave `above` out"));
        }
        if own.hold.is_some_and(|hold| *reads_logs || hold.millis() > 3_600_000) {
            problems.push(
                Diagnostic::error(
                    "BP471",
                    Place::Value(at.key("for")),
                    format!("`{name}` cannot wait this long"),
                )
                .because(
                    "an alert on logs fires at once, and an alert on metrics may look back only 25 h with its \
                     window",
                )
                .fix(if *reads_logs {
                    "leave `for` out"
                } else {
                    "set it to `1h` or less"
                }),
            );
        }
    }
    if alerts::recipients(&blueprint.spec.operations)
        .iter()
        .all(Option::is_none)
    {
        problems.push(
            Diagnostic::warning(
                "BP221",
                Place::Key(path!["monitoring"]),
                "critical alerts have no recipient",
            )
            .because("operations.escalation has no contact with `pagerduty` or `email`")
            .fix("add one of these to the first contact of operations.escalation"),
        );
    }
    problems
}
