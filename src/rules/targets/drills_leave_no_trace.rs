//! Drills are declared but not recorded.
//!
//! # What it finds
//! The blueprint has `operations.drills` and `monitoring`, but no Pushgateway (`monitoring.exporters.pushgateway`) to record a
//! completed drill. Without `monitoring` the rule reports nothing, because you may record drills elsewhere.
//!
//! # Why it matters
//! A drill that is only planned proves nothing, and busy teams drop it first. If you push the date of each drill, `DrillOverdue`
//! fires when the next one is late.
//!
//! # Example
//! ```yaml
//! operations:
//!   drills: {region-failover: quarterly}
//! monitoring:
//!   exporters: {}
//! ```
//!
//! # Fix
//! Set `monitoring: {exporters: {pushgateway: pushgateway.monitoring:9091}}`.
//!
//! # Source
//! R-TG-06, R-BK-14.

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "TG006",
    name: "drills-leave-no-trace",
    group: Group::Targets,
    level: Level::Warning,
    security: false,
    fields: &["operations.drills", "monitoring.exporters.pushgateway"],
    check: Check::Blueprint(find_unrecorded_drills),
};

fn find_unrecorded_drills(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let drills = &blueprint.spec.operations.drills;
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return;
    };
    if drills.is_empty() || monitoring.exporters.pushgateway.is_some() {
        return;
    }
    let names: Vec<&str> = drills.keys().map(|name| name.as_str()).collect();
    findings.push(
        RULE.finding(
            Place::Value(path!["operations", "drills", names[0]]),
            "completed drills are not recorded",
        )
        .label(names.join(", "))
        .also(
            Place::Key(path!["monitoring", "exporters", "pushgateway"]),
            "no Pushgateway is set",
        )
        .because(
            "without the date of the last drill, no alert reports an overdue drill, and nothing proves that one \
             took place (R-TG-06)",
        )
        .fix("set `monitoring.exporters.pushgateway: HOST:PORT`"),
    );
}
