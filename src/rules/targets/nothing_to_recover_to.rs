//! There is no recovery time or recovery point objective.
//!
//! # What it finds
//! A service or datastore has no RTO, whether its own, its tier's or the system's. Or no datastore has an RPO. If only some
//! datastores lack an RPO, TG014 reports them.
//!
//! # Why it matters
//! hagen computes alert thresholds, `tolerationSeconds` and every verdict from the objectives. Without them it cannot check the
//! design, and an outage has no time limit.
//!
//! # Example
//! ```yaml
//! objectives: {availability: 99.9%}   # neither rto nor rpo
//! ```
//!
//! # Fix
//! Set `objectives: {rto: 30m, rpo: 5m}`: the longest acceptable outage, and the longest period of recent writes that you can
//! lose.
//!
//! # Source
//! R-TG-04.

use crate::blueprint::Targets;
use crate::blueprint::raw::Usage;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "TG004",
    name: "nothing-to-recover-to",
    group: Group::Targets,
    level: Level::Error,
    security: false,
    fields: &[
        "objectives.rto",
        "objectives.rpo",
        "objectives.tiers",
        "services.*.objectives",
    ],
    check: Check::Blueprint(find_missing_objectives),
};

fn find_missing_objectives(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let mut without: Vec<String> = Vec::new();
    let mut note_missing = |section: &str, name: &str, targets: &Targets| {
        if targets.rto.is_none() {
            without.push(format!("{section}.{name}"));
        }
    };
    blueprint
        .services
        .iter()
        .for_each(|item| note_missing("services", &item.name, &item.targets));
    blueprint
        .postgres
        .iter()
        .for_each(|item| note_missing("postgres", &item.name, &item.targets));
    blueprint
        .redis
        .iter()
        .for_each(|item| note_missing("redis", &item.name, &item.targets));
    if let Some(first) = without.first() {
        let more = if without.len() > 1 {
            format!(" and {} more", without.len() - 1)
        } else {
            String::new()
        };
        findings.push(
            RULE.finding(
                Place::Key(path!["objectives"]),
                format!("no recovery time objective applies to {first}{more}"),
            )
            .label("`rto` is missing")
            .because("without an RTO, hagen cannot check whether recovery is fast enough (R-TG-04)")
            .fix("set `rto: 30m`, or the longest outage that you accept"),
        );
    }
    let kept = blueprint
        .redis
        .iter()
        .filter(|redis| !matches!(redis.spec.usage(), Usage::Cache | Usage::Pubsub));
    let mut stores = blueprint
        .postgres
        .iter()
        .map(|item| &item.targets)
        .chain(kept.map(|item| &item.targets))
        .peekable();
    if stores.peek().is_some() && stores.all(|targets| targets.rpo.is_none()) {
        findings.push(
            RULE.finding(
                Place::Key(path!["objectives"]),
                "no datastore has a recovery point objective",
            )
            .label("`rpo` is missing")
            .because("without an RPO, hagen cannot check whether too many recent writes can be lost (R-TG-04)")
            .fix("set `rpo: 5m`, or the largest data loss that you accept"),
        );
    }
}
