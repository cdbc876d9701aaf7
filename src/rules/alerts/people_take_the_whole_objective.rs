//! Response and decision times use up the whole RTO.
//!
//! # What it finds
//! A recovery has a manual step, and `page + respondWithin + decision ≥ RTO`, which leaves no time for the work
//! (X-HU-3). The rule checks the loss of a region if a standby must be promoted manually or a record is gated. It also
//! checks data corruption, which needs a restore from a backup. It uses the first contact of the escalation. The time
//! until the on-call engineer responds is calculated as in `hagen assess`. TG001 reports an RTO that is used up only by
//! a slower page: one for data corruption, or one with a longer `for` than the default. The rule reports nothing if one
//! of the times is not set (RB001).
//!
//! # Why it matters
//! The objective is missed before the on-call engineer types the first command. No configuration can compensate for that.
//!
//! # Example
//! ```yaml
//! objectives: {rto: 15m}
//! operations:
//!   decision: {restore: 10m}
//!   contacts: {on-call: {respondWithin: 5m}}
//! ```
//!
//! # Fix
//! Declare a longer RTO for that scenario (`objectives.scenarios`), shorten the response time, or automate the recovery.
//!
//! # Source
//! X-HU-1, X-HU-3, X-PR-1.

use crate::assess::derivation::Derivation;
use crate::assess::region::notice_time;
use crate::assess::scenarios::figures;
use crate::blueprint::dns::failover;
use crate::blueprint::names::record_host;
use crate::blueprint::raw::{CrossRegionMode, DnsFailover, Scenario, Severity};
use crate::blueprint::units::Duration;
use crate::document::Path;
use crate::plan::alerts::time::page_latency;
use crate::plan::targets::{self, DeclaredTarget, Item};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "AL014",
    name: "people-take-the-whole-objective",
    group: Group::Alerts,
    level: Level::Error,
    security: false,
    fields: &[
        "operations.decision",
        "operations.contacts.*.respondWithin",
        "operations.escalation",
        "objectives.rto",
        "objectives.scenarios",
    ],
    check: Check::Blueprint(find_response_times_above_rto),
};

fn find_response_times_above_rto(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let operations = &blueprint.spec.operations;
    let Some(first) = operations.escalation.first() else {
        return;
    };
    let respond = operations
        .contacts
        .get(first)
        .and_then(|contact| contact.respond_within);
    let Some(respond) = respond.map(|time| (time, path!["operations", "contacts", first, "respondWithin"])) else {
        return;
    };
    let decision = path!["operations", "decision"];
    if let Some(decide) = operations.decision.region_failover
        && let Some(rto) = shortest_rto(region_loss_rtos(blueprint))
        && let Some(monitoring) = blueprint.spec.prometheus()
    {
        let page = page_latency(monitoring.interval, Duration::from_secs(120), Severity::Critical);
        let called = notice_time(blueprint, &blueprint.primary().name, blueprint.regions.len() > 1).derivation;
        findings.extend(check_response_time(
            "the loss of a region",
            (page, &called),
            &respond,
            (decide, decision.key("regionFailover")),
            rto,
        ));
    }
    if let Some(decide) = operations.decision.restore
        && let Some((rto, called)) = corruption_rto(blueprint)
    {
        let none = Duration::from_secs(0);
        findings.extend(check_response_time(
            "data corruption",
            (none, &called),
            &respond,
            (decide, decision.key("restore")),
            rto,
        ));
    }
}

type DurationField = (Duration, Path);

fn shortest_rto(all: impl Iterator<Item = DurationField>) -> Option<DurationField> {
    all.min_by_key(|(rto, _)| *rto)
}

/// The RTOs of everything that needs a manual region failover.
fn region_loss_rtos(blueprint: &Blueprint) -> impl Iterator<Item = DurationField> {
    let scenario = Some(Scenario::RegionLoss);
    let promoted = blueprint.postgres.iter().filter(|cluster| {
        let cross = cluster.spec.cross_region.as_ref();
        cluster.is_self_hosted() && cross.is_some_and(|cross| cross.mode == CrossRegionMode::StreamingStandby)
    });
    let gated = blueprint.spec.route53().into_iter().any(|dns| {
        dns.records.iter().any(|(label, record)| {
            failover(&blueprint.spec, record, &record_host(label, dns.zone.as_str())) == DnsFailover::Gated
        })
    });
    let system = gated
        .then(|| targets::rto(blueprint, &Item::system(), scenario).map(DeclaredTarget::into_pair))
        .flatten();
    promoted
        .filter_map(move |cluster| targets::rto(blueprint, &cluster.into(), scenario).map(DeclaredTarget::into_pair))
        .chain(system)
}

/// The tightest objective of what is restored from backups, and the time until somebody works on that store.
fn corruption_rto(blueprint: &Blueprint) -> Option<(DurationField, Derivation)> {
    let system = figures::unplanned_system(blueprint);
    let rto =
        |item: Item<'_>| targets::rto(blueprint, &item, Some(Scenario::DataCorruption)).map(DeclaredTarget::into_pair);
    let postgres = system.postgres().filter(|cluster| cluster.spec.backup.is_some());
    let redis = system
        .redis()
        .filter(|redis| redis.spec.backup.is_some() && figures::snapshot_age(redis).is_some());
    postgres
        .filter_map(|cluster| {
            Some((
                rto(Item::from(&*cluster))?,
                cluster.time_to_respond(cluster.symptom_alarm()),
            ))
        })
        .chain(
            redis.filter_map(|redis| Some((rto(Item::from(&*redis))?, redis.time_to_respond(redis.symptom_alarm())))),
        )
        .min_by_key(|((rto, _), _)| *rto)
}

/// `most` is the longest paging time that counts towards an error.
fn check_response_time(
    what: &str,
    (most, called): (Duration, &Derivation),
    respond: &DurationField,
    decide: DurationField,
    rto: DurationField,
) -> Option<Diagnostic> {
    let waited = called.worst();
    if waited.millis().min(most.millis() + respond.0.millis()) + decide.0.millis() < rto.0.millis() {
        return None;
    }
    let sum = Duration::from_millis(waited.millis() + decide.0.millis());
    let responds = called.worst_of("respond");
    let page = Duration::from_millis(waited.millis() - responds.millis());
    let paged = if page.millis() > 0 {
        format!("{page:#} until the page + ")
    } else {
        String::new()
    };
    Some(
        RULE.finding(
            Place::Value(decide.1),
            format!("after {what}, responding and deciding use up the RTO of {:#}", rto.0),
        )
        .identified_by(&[what])
        .worse_if_higher(decide.0)
        .worse_if_lower(rto.0)
        .label(format!("{:#} to decide", decide.0))
        .also(Place::Value(respond.1.clone()), format!("{:#} to respond", respond.0))
        .also(Place::Value(rto.1), format!("the RTO: {:#}", rto.0))
        .because(format!(
            "{paged}{:#} to respond + {:#} to decide = {sum:#} ≥ {:#}: no time is left for the recovery itself \
             (X-HU-3)",
            responds, decide.0, rto.0
        ))
        .fix(format!(
            "declare an RTO above {sum:#} for it in `objectives.scenarios`, including the recovery work; or decide \
             sooner"
        )),
    )
}
