//! A manual recovery step has no owner or no duration.
//!
//! # What it finds
//! Region loss has an RTO and needs a manual step: promoting a PostgreSQL standby or opening a gated DNS record. The rule reports
//! a missing `operations.decision.regionFailover`, an empty `operations.escalation`, or a first contact without `respondWithin`.
//!
//! It also warns of a missing `operations.decision.restore` if there are backups and an RTO for `data-corruption`. A general RTO
//! does not require that field.
//!
//! # Why it matters
//! If a manual step has no duration, the recovery time is unbounded. A step without an owner waits until someone feels
//! responsible.
//!
//! # Example
//! ```yaml
//! objectives: {rto: 30m}
//! postgres: {main: {crossRegion: {mode: streaming-standby}}}   # promoted by whom, after how long?
//! operations: {}
//! ```
//!
//! # Fix
//! Set `operations: {decision: {regionFailover: 5m}, contacts: {on-call: {respondWithin: 5m}}, escalation: [on-call]}`,
//! with times measured in drills.
//!
//! # Source
//! X-HU-1, X-HU-2.

use crate::blueprint::dns::failover;
use crate::blueprint::names::record_host;
use crate::blueprint::raw::Name;
use crate::blueprint::raw::{CrossRegionMode, DnsFailover, Scenario};
use crate::diagnostics::nearest;
use crate::document::Path;
use crate::plan::targets::{self, DeclaredTarget, Item};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RB001",
    name: "manual-step-without-duration",
    group: Group::Runbooks,
    level: Level::Error,
    security: false,
    fields: &[
        "operations.decision",
        "operations.escalation",
        "operations.contacts.*.respondWithin",
        "postgres.*.crossRegion",
        "dns.records.*.failover",
        "objectives.scenarios",
    ],
    check: Check::Blueprint(find_unbounded_manual_steps),
};

fn find_unbounded_manual_steps(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let operations = &blueprint.spec.operations;
    let manual = manual_promotion(blueprint).or_else(|| manual_gate(blueprint));
    if let Some((at, what)) = &manual {
        let missing = |title: &str, place: Path, fix: &str| {
            RULE.finding(Place::Value(at.clone()), title)
                .label(*what)
                .also(Place::Key(place), "not set")
                .because(
                    "a manual step without an owner or a duration makes the recovery time unbounded (X-HU-1, X-HU-2)",
                )
                .fix(fix)
        };
        if operations.decision.region_failover.is_none() {
            findings.push(missing(
                "the time to decide on a region failover is not set",
                path!["operations", "decision", "regionFailover"],
                "add `operations: {decision: {regionFailover: 10m}}` at the top level, with the time measured in a \
                 drill",
            ));
        }
        let first = operations.escalation.first();
        let respond = first.map(|name| operations.contacts.get(name).and_then(|contact| contact.respond_within));
        match (first, respond) {
            (None, _) => findings.push(missing(
                "no contact is responsible for a region failover",
                path!["operations", "escalation"],
                "add `operations: {contacts: {on-call: {respondWithin: 5m}}, escalation: [on-call]}` at the top \
                 level, with your own contacts and their response times",
            )),
            (Some(name), _) if let Some(finding) = check_spelling(blueprint, name.as_str()) => findings.push(finding),
            (Some(name), Some(None)) => findings.push(missing(
                &format!("the response time of `{name}` is not set"),
                path!["operations", "contacts", name, "respondWithin"],
                &format!("set `operations.contacts.{name}.respondWithin`"),
            )),
            _ => {}
        }
    }
    if operations.decision.restore.is_none() {
        findings.extend(check_restore_decision(blueprint));
    }
}

/// Reports a first contact whose name only resembles one in `operations.contacts`.
fn check_spelling(blueprint: &Blueprint, name: &str) -> Option<Diagnostic> {
    let contacts = &blueprint.spec.operations.contacts;
    if contacts.contains_key(name) {
        return None;
    }
    let intended = nearest(name, contacts.keys().map(Name::as_str))?;
    let first = path!["operations", "escalation"].index(0);
    let finding = RULE
        .finding(Place::Value(first), format!("`{name}` is not a contact"))
        .because("a region failover waits for the first contact, so it needs that contact's response time (X-HU-1)")
        .fix(format!("did you mean `{intended}`?"));
    Some(finding)
}

/// A standby that people promote, with an objective for it.
fn manual_promotion(blueprint: &Blueprint) -> Option<(Path, &'static str)> {
    let standby = blueprint.postgres.iter().filter(|cluster| {
        let cross = cluster.spec.cross_region.as_ref();
        cluster.is_self_hosted() && cross.is_some_and(|cross| cross.mode == CrossRegionMode::StreamingStandby)
    });
    let mut with = standby.filter(|c| targets::rto(blueprint, &(*c).into(), Some(Scenario::RegionLoss)).is_some());
    Some((
        path!["postgres", with.next()?.name, "crossRegion", "mode"],
        "promoted manually",
    ))
}

/// A gated DNS record, if region loss has an RTO.
fn manual_gate(blueprint: &Blueprint) -> Option<(Path, &'static str)> {
    targets::rto(blueprint, &Item::system(), Some(Scenario::RegionLoss))?;
    let dns = blueprint.spec.route53()?;
    let mut gated = dns.records.iter().filter(|(label, record)| {
        failover(&blueprint.spec, record, &record_host(label, dns.zone.as_str())) == DnsFailover::Gated
    });
    Some((path!["dns", "records", gated.next()?.0, "gate"], "opened manually"))
}

/// Reports an explicit data-corruption RTO that lacks a decision time. It is a warning, because TG001 advises such an
/// RTO, and following that advice must not uncover another error.
fn check_restore_decision(blueprint: &Blueprint) -> Option<Diagnostic> {
    let postgres = blueprint
        .postgres
        .iter()
        .filter(|cluster| cluster.spec.backup.is_some())
        .map(Item::from);
    let redis = blueprint
        .redis
        .iter()
        .filter(|redis| redis.spec.backup.is_some())
        .map(Item::from);
    let declared = postgres.chain(redis).find_map(|item| {
        let (rto, at) =
            targets::rto(blueprint, &item, Some(Scenario::DataCorruption)).map(DeclaredTarget::into_pair)?;
        at.steps()
            .iter()
            .any(|step| *step == crate::document::Step::Key("data-corruption".to_owned()))
            .then_some((rto, at))
    });
    let (rto, at) = declared?;
    Some(
        RULE.finding_as(
            Level::Warning,
            Place::Value(at),
            "the time to decide on a restore is not set",
        )
        .label(format!("the RTO is {rto:#}"))
        .also(Place::Key(path!["operations", "decision", "restore"]), "not set")
        .because(
            "a restore discards later writes, so someone must approve it; that decision is part of the recovery \
                 time (X-HU-2)",
        )
        .fix("set `operations.decision.restore` to the time measured in a drill"),
    )
}
