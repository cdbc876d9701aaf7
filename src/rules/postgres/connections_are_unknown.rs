//! hagen cannot check whether all pods of a service get their connections to PostgreSQL.
//!
//! # What it finds
//! A service without `poolSize` that uses a `session` pool, or that connects directly. Each of its connections occupies
//! one of the server's. The rule subtracts the known connections from the limit, and divides the rest among the pods of
//! such services, at their maximum replicas in all regions.
//!
//! Many drivers open 10 connections by default, so the finding is a warning if fewer are left for each pod. Otherwise
//! it is an info, which says how many a pod may open. Jobs are not counted.
//!
//! # Why it matters
//! In a full session pool, a further client waits until another client disconnects. A full server refuses it with "too
//! many clients already". That happens at peak load, when the autoscaler has added pods.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     replicas: {min: 3, max: 20}
//!     needs: {postgres.main: {}}
//! postgres:
//!   main: {pool: {mode: session}}   # 3 pools × 25 connections / 20 pods = 3 for each pod
//! ```
//!
//! # Fix
//! Set `poolSize` in the service's `needs` to the number of connections that one pod keeps open. PG200 and BP190 then
//! check the sum, and name the limit that it needs.
//!
//! # Source
//! X-PG-6, F-PG-24; PgBouncer, config (`pool_mode`, `query_wait_timeout`).

use crate::blueprint::budget::{Budget, Share, USUAL_POOL_SIZE};
use crate::blueprint::raw::PoolMode;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG201",
    name: "connections-are-unknown",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[
        "postgres.*.pool.kind",
        "postgres.*.pool.mode",
        "postgres.*.pool.replicas",
        "postgres.*.pool.size",
        "services.*.needs.*.poolSize",
        "services.*.replicas.max",
    ],
    check: Check::Blueprint(find_unknown_connections),
};

/// The other services that one finding shows. Each takes two lines of the report.
const MAX_OTHERS: usize = 3;

/// The connections that a way to PostgreSQL has left for the services without `poolSize`.
struct ConnectionRoom<'a> {
    shares: &'a [Share],
    free: u64,
    /// The limit, as the subject of a sentence.
    limit: String,
}

fn find_unknown_connections(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let clusters = blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted());
    for cluster in clusters {
        let Some(budget) = Budget::with_jobs(&blueprint.regions, cluster, (&blueprint.services, &blueprint.jobs))
        else {
            continue;
        };
        let rooms = [room_in_session_pools(&budget), room_at_server(&budget)];
        findings.extend(rooms.iter().flatten().filter_map(check_room));
    }
}

/// Returns `None` if the known connections alone are too many, which PG200 reports.
fn room_in_session_pools<'a>(budget: &'a Budget<'_>) -> Option<ConnectionRoom<'a>> {
    if budget.pools == 0 || budget.cluster.spec.pool.mode() != PoolMode::Session {
        return None;
    }
    let (_, each) = budget.client_limit();
    let known: u64 = budget.pooled.iter().filter_map(Share::all).sum();
    Some(ConnectionRoom {
        shares: &budget.pooled,
        free: (budget.pools * each).checked_sub(known)?,
        limit: format!("the session pools ({} × {each})", budget.pools),
    })
}

/// Returns `None` if the known connections alone are too many, which BP190 reports.
fn room_at_server<'a>(budget: &'a Budget<'_>) -> Option<ConnectionRoom<'a>> {
    Some(ConnectionRoom {
        shares: &budget.direct,
        free: budget.most.checked_sub(budget.wanted())?,
        limit: format!("the server ({} in `max_connections`)", budget.most),
    })
}

/// One finding covers all these services, because they share the room. It points at the one with the most pods.
fn check_room(room: &ConnectionRoom<'_>) -> Option<Diagnostic> {
    let is_unknown = |share: &&Share| share.each.is_none() && !share.is_job;
    let unknown = Vec::from_iter(room.shares.iter().filter(is_unknown));
    // Of equal elements, `max_by_key` returns the last.
    let largest = unknown.iter().rev().max_by_key(|share| share.pods)?;
    let pods: u64 = unknown.iter().map(|share| share.pods).sum();
    let each = room.free.checked_div(pods)?;

    let database = &largest.reference;
    let (level, title) = match each {
        0 => (
            Level::Warning,
            format!("`{database}` has fewer connections than its clients have pods"),
        ),
        1..USUAL_POOL_SIZE => (
            Level::Warning,
            format!("`{database}` runs out of connections if each pod opens more than {each}"),
        ),
        _ => (
            Level::Info,
            format!("the connections to `{database}` are not checked; each pod may open {each}"),
        ),
    };
    let need_of = |share: &Share| Place::Key(path!["services", &share.service, "needs", &share.reference]);
    let finding = RULE
        .finding_as(level, need_of(largest), title)
        .identified_by(&[database])
        .worse_if_lower(each)
        .label("`poolSize` is missing")
        .because(format!(
            "{} connections of {} are left for up to {pods} pods, and many drivers open {USUAL_POOL_SIZE} by default \
             (X-PG-6)",
            room.free, room.limit
        ))
        .fix("set `poolSize` here to the number of connections that one pod keeps open, and check again");
    let others = unknown.iter().filter(|share| share.service != largest.service);
    Some(others.take(MAX_OTHERS).fold(finding, |finding, share| {
        finding.also(need_of(share), format!("`{}` lacks it too", share.service))
    }))
}
