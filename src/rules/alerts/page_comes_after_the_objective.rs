//! The replication lag alert pages only after the RPO is exceeded.
//!
//! # What it finds
//! The RPO of a PostgreSQL cluster depends on the lag of a standby (asynchronous replication, or a standby cluster in
//! another region), and the alert cannot protect it. An override of `ReplicationLag` or `CrossRegionReplicationLag`
//! disables the alert, sets a severity other than critical, or sets a threshold with `above + page ≥ RPO`. Or paging
//! alone takes as long as the RPO. Paging takes two intervals, the `for` duration in whole intervals, 10 s of grouping
//! and 30 s of delivery. Without an override, hagen derives a threshold that fits if one exists. PG006 and PG038 cover
//! an RPO of 0. The rule skips the archive alerts, whose comments in the rule files state what they guarantee.
//!
//! # Why it matters
//! Only manual intervention can limit the lag of asynchronous replication. If the alert is late, the lag can exceed the
//! RPO. Unreplicated data is then lost with the region.
//!
//! # Example
//! ```yaml
//! objectives: {rpo: 5m}
//! monitoring:
//!   alerts:
//!     CrossRegionReplicationLag: {above: 4m}   # and 160 s until the page
//! ```
//!
//! # Fix
//! Leave the override out, or shorten `above`, `for` or `monitoring.interval`.
//!
//! # Source
//! X-PR-1, F-PR-01, F-PR-05, R-PG-33.

use crate::blueprint::Postgres;
use crate::blueprint::raw::{AlertOverride, CrossRegionMode, Monitoring, Scenario, Severity};
use crate::blueprint::units::Duration;
use crate::plan::alerts::time::page_latency;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "AL005",
    name: "page-comes-after-the-objective",
    group: Group::Alerts,
    level: Level::Error,
    security: false,
    fields: &[
        "monitoring.alerts",
        "monitoring.interval",
        "postgres.*.replication",
        "postgres.*.crossRegion",
    ],
    check: Check::Blueprint(find_late_lag_pages),
};

fn find_late_lag_pages(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return;
    };
    for (alert, scenario) in [
        ("ReplicationLag", Scenario::PrimaryLoss),
        ("CrossRegionReplicationLag", Scenario::RegionLoss),
    ] {
        let clusters = blueprint
            .postgres
            .iter()
            .filter(|cluster| cluster.is_self_hosted() && rpo_depends_on_lag(cluster, scenario));
        let rpo = |cluster: &Postgres| {
            let spec = &cluster.spec;
            blueprint
                .targets(&spec.objectives, spec.tier.as_ref(), Some(scenario))
                .rpo
        };
        let with = clusters.filter_map(|cluster| Some((rpo(cluster).filter(|rpo| rpo.millis() > 0)?, cluster)));
        // One alert is for all clusters: the tightest objective decides.
        if let Some((rpo, cluster)) = with.min_by_key(|(rpo, _)| *rpo) {
            findings.extend(check_lag_alert(monitoring, alert, rpo, cluster));
        }
    }
}

fn rpo_depends_on_lag(cluster: &Postgres, scenario: Scenario) -> bool {
    let spec = &cluster.spec;
    if scenario == Scenario::PrimaryLoss {
        return !spec.replication().is_synchronous() && spec.member_count() > 1;
    }
    spec.cross_region
        .as_ref()
        .is_some_and(|cross| cross.mode == CrossRegionMode::StreamingStandby)
}

fn check_lag_alert(monitoring: &Monitoring, alert: &str, rpo: Duration, cluster: &Postgres) -> Option<Diagnostic> {
    let at = path!["monitoring", "alerts", alert];
    let none = AlertOverride::default();
    let own = monitoring.alerts.get(alert).unwrap_or(&none);
    let postgres = path!["postgres", cluster.name];
    let replication_path = if alert == "ReplicationLag" {
        postgres.key("replication")
    } else {
        postgres.key("crossRegion").key("mode")
    };
    let on = Place::Value(replication_path.clone());
    let finding = |place: Place, title: String| {
        let why = format!("the RPO of {rpo:#} depends on its lag");
        // One label for one place.
        if place == on {
            RULE.finding(place, title).label(why)
        } else {
            RULE.finding(place, title).also(on.clone(), why)
        }
    };
    if own.enabled == Some(false) {
        let place = Place::Value(at.key("enabled"));
        return Some(
            finding(
                place,
                format!("no alert fires when `{}` lags beyond its RPO", cluster.name),
            )
            .because("without the alert the lag can grow without limit (R-PG-33)")
            .fix("remove `enabled`"),
        );
    }
    if own.severity.is_some_and(|severity| severity != Severity::Critical) {
        let place = Place::Value(at.key("severity"));
        return Some(
            finding(
                place,
                format!("no alert pages before `{}` lags beyond its RPO", cluster.name),
            )
            .because("a warning is not read until the morning, and the lag can grow without limit meanwhile (R-AL-05)")
            .fix("remove `severity`")
            .edit(at.key("severity"), "critical"),
        );
    }
    let hold = own.hold.unwrap_or(Duration::from_secs(60));
    let latency = page_latency(monitoring.interval, hold, Severity::Critical);
    let above = own.above.unwrap_or(Duration::from_secs(1));
    let sum = Duration::from_millis(above.millis() + latency.millis());
    if sum < rpo {
        return None;
    }
    let place = match own {
        AlertOverride { above: Some(_), .. } => Place::Value(at.key("above")),
        AlertOverride { hold: Some(_), .. } => Place::Value(at.key("for")),
        _ => Place::Value(replication_path),
    };
    let left = rpo.millis().saturating_sub(latency.millis() + 1000) / 1000;
    let finding = finding(
        place,
        format!(
            "the lag alert of `{}` pages only after its RPO is exceeded",
            cluster.name
        ),
    )
    .worse_if_higher(sum)
    .also(
        Place::Value(path!["monitoring", "interval"]),
        format!("{:#} between scrapes", monitoring.interval),
    )
    .because(format!(
        "{above:#} of lag + {latency:#} until the page = {sum:#} ≥ {rpo:#} (X-PR-1)"
    ));
    Some(if left > 0 {
        finding.fix(format!(
            "set `above: {}` or less, or leave it out",
            Duration::from_secs(left)
        ))
    } else {
        finding.fix(format!(
            "scrape more often, set `for` below {hold:#}, or declare a longer RPO: paging alone takes {latency:#}"
        ))
    })
}
