//! No alert pages before the cross-region lag exceeds the RPO.
//!
//! # What it finds
//! A cluster has a replica cluster in another region (`crossRegion`) and an RPO above 0 for the loss of a region, but the alert
//! `CrossRegionReplicationLag` does not page in time. Either `monitoring` is missing, or the alert is disabled or does not page,
//! or the paging delay exceeds the objective, alone or together with the threshold.
//!
//! # Why it matters
//! Cross-region replication is asynchronous, regardless of `replication`. Nothing limits the lag unless the on-call engineer is
//! alerted in time.
//!
//! # Example
//! ```yaml
//! objectives: {scenarios: {region-loss: {rpo: 5m}}}
//! monitoring:
//!   interval: 30s
//!   alerts: {CrossRegionReplicationLag: {above: 4m}}   # 240 s + 160 s until the page = 400 s
//! ```
//!
//! # Fix
//! Remove `above`. hagen then uses half of the objective, or the time that remains after the paging delay. If the page is too
//! slow, scrape more often.
//!
//! # Source
//! F-PT-17, X-PR-1, R-AL-05.

use crate::assess::constants::PAGE_DELIVERY;
use crate::assess::detection::Alarm;
use crate::blueprint::raw::{Monitoring, Scenario, Severity};
use crate::blueprint::units::Duration;
use crate::document::Path;
use crate::plan::alert_timing;
use crate::plan::alerts::time::{DELIVERY, lag_threshold, page_latency};
use crate::plan::targets::{ObjectiveKind, scenario_target};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG033",
    name: "region-lag-that-nobody-watches",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[
        "postgres.*.crossRegion",
        "monitoring.alerts",
        "monitoring.interval",
        "objectives.scenarios",
    ],
    check: Check::Blueprint(find_unmonitored_region_lag),
};

const ALERT: &str = alert_timing::CROSS_REGION_LAG.name;

/// The reason why the alert does not page within the RPO.
struct LatePage {
    at: Path,
    /// The lag that a replica can reach before the alert pages.
    lag: Amount,
    why: String,
    fix: String,
}

fn find_unmonitored_region_lag(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| cluster.is_self_hosted() && cluster.spec.cross_region.is_some())
    {
        let rpo = scenario_target(blueprint, cluster, ObjectiveKind::Rpo, Scenario::RegionLoss);
        let Some(rpo) = rpo.filter(|rpo| rpo.time > Duration::from_secs(0)) else {
            continue;
        };
        let fault = match blueprint.spec.prometheus() {
            None => Some(LatePage {
                at: path!["postgres", cluster.name, "crossRegion", "to"].index(0),
                lag: Amount::Unbounded,
                why: "there is no `monitoring`, and so no alert".to_owned(),
                fix: "add `monitoring: {runbooks: \"https://runbooks.example.com\"}`".to_owned(),
            }),
            Some(monitoring) => check_alert_timing(blueprint, monitoring, rpo.time),
        };
        let Some(LatePage { at, lag, why, fix }) = fault else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Value(at),
                format!(
                    "no alert pages in time when the replica clusters of `{}` in other regions fall behind",
                    cluster.name
                ),
            )
            .worse_if_higher(lag)
            .also(
                Place::Value(rpo.at),
                format!("the RPO for the loss of a region is {:#}", rpo.time),
            )
            .because(why)
            .fix(fix),
        );
    }
}

fn check_alert_timing(blueprint: &Blueprint, monitoring: &Monitoring, rpo: Duration) -> Option<LatePage> {
    let at = path!["monitoring", "alerts", ALERT];
    let own = monitoring.alerts.get(ALERT);
    if own.is_some_and(|own| own.enabled == Some(false)) {
        return Some(LatePage {
            at: at.key("enabled"),
            lag: Amount::Unbounded,
            why: "the alert is disabled".to_owned(),
            fix: "leave `enabled` out".to_owned(),
        });
    }
    if own
        .and_then(|own| own.severity)
        .is_some_and(|severity| severity != Severity::Critical)
    {
        return Some(LatePage {
            at: at.key("severity"),
            lag: Amount::Unbounded,
            why: "this severity does not page".to_owned(),
            fix: "leave `severity` out, or set it to `critical`".to_owned(),
        });
    }
    let hold = own.and_then(|own| own.hold).unwrap_or(Duration::from_secs(60));
    let (latency, delivery) = match Alarm::new(alert_timing::CROSS_REGION_LAG).time_to_page(blueprint) {
        Some(page) => (page.worst(), page.worst_of(PAGE_DELIVERY.name)),
        // No contact gets the page (AL018), and the alert may be late as well.
        None => (page_latency(monitoring.interval, hold, Severity::Critical), DELIVERY),
    };
    let (threshold, in_time) = lag_threshold(rpo, latency);
    let parts = explain_latency(monitoring.interval, hold, delivery);
    if !in_time {
        let why = format!("paging alone takes {parts} = {latency:#}, not less than {rpo:#} (X-PR-1)");
        let field = if own.is_some_and(|own| own.hold.is_some()) {
            at.key("for")
        } else {
            path!["monitoring", "interval"]
        };
        return Some(LatePage {
            at: field,
            lag: latency.into(),
            why,
            fix: "scrape more often, shorten `for`, or declare an achievable objective".to_owned(),
        });
    }
    let above = own.and_then(|own| own.above)?;
    let sum = Duration::from_millis(above.millis() + latency.millis());
    (sum > rpo).then(|| LatePage {
        at: at.key("above"),
        lag: sum.into(),
        why: format!("{above:#} of lag + {latency:#} until the page ({parts}) = {sum:#} > {rpo:#} (X-PR-1)"),
        fix: format!("set `above: {threshold}` or less, or leave it out"),
    })
}

fn explain_latency(interval: Duration, hold: Duration, delivery: Duration) -> String {
    // A pending alert is evaluated once per interval, so round up.
    let step = interval.millis().max(1);
    let whole = Duration::from_millis(hold.millis().div_ceil(step).saturating_mul(step));
    let held = if whole == hold {
        format!("{hold:#} pending")
    } else {
        format!("{whole:#} pending ({hold:#}, evaluated every {interval:#})")
    };
    format!(
        "2 × {interval:#} + {held} + 10 s group wait + {} s delivery",
        delivery.secs()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn explanation_matches_latency() {
        let minute = Duration::from_secs(60);
        let longer = Duration::from_secs(90);
        assert_eq!(
            explain_latency(Duration::from_secs(30), minute, DELIVERY),
            "2 × 30 s + 60 s pending + 10 s group wait + 30 s delivery"
        );
        assert_eq!(
            explain_latency(longer, minute, DELIVERY),
            "2 × 90 s + 90 s pending (60 s, evaluated every 90 s) + 10 s group wait + 30 s delivery"
        );
        assert_eq!(
            page_latency(longer, minute, Severity::Critical),
            Duration::from_secs(310)
        );
    }
}
