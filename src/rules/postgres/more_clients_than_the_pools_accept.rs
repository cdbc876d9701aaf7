//! The services may open more connections than all pools together accept.
//!
//! # What it finds
//! The rule multiplies the `poolSize` of each service that uses the pool by its maximum replicas in all regions, and
//! adds the jobs. It reports a sum above `pool.clients` times the number of pools. In `session` mode, each client occupies a
//! server connection, so `pool.size` is the limit if it is lower. PG201 reports a service without `poolSize`.
//! `hagen explain postgres.NAME.pool` shows the sum.
//!
//! # Why it matters
//! PgBouncer refuses each further client with "no more connections allowed". In a full session pool, the client
//! waits instead, until another client disconnects. That happens at peak load, when the autoscaler has added pods, so
//! more pods bring more errors instead of more capacity.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     replicas: {min: 6, max: 100}
//!     needs: {postgres.main: {via: pool, poolSize: 20}}   # 100 × 20 = 2000
//! postgres:
//!   main: {pool: {replicas: 2, clients: 500}}             # 2 × 500 = 1000
//! ```
//!
//! # Fix
//! Raise the limit that the finding names or `pool.replicas`, or lower the services' `poolSize` or `replicas.max`.
//!
//! # Source
//! X-PG-6; PgBouncer, config (`max_client_conn`).

use crate::blueprint::budget::{Budget, Share};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG200",
    name: "more-clients-than-the-pools-accept",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[
        "postgres.*.pool.clients",
        "postgres.*.pool.mode",
        "postgres.*.pool.replicas",
        "postgres.*.pool.size",
        "services.*.needs.*.poolSize",
        "services.*.replicas.max",
    ],
    check: Check::Blueprint(find_overrun_pools),
};

fn find_overrun_pools(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let clusters = blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted());
    for cluster in clusters {
        let budget = Budget::with_jobs(&blueprint.regions, cluster, (&blueprint.services, &blueprint.jobs));
        findings.extend(budget.as_ref().and_then(check_clients));
    }
}

fn check_clients(budget: &Budget<'_>) -> Option<Diagnostic> {
    let cluster = budget.cluster;
    let pools = budget.pools;
    let (field, each) = budget.client_limit();
    let wanted: u64 = budget.pooled.iter().filter_map(Share::all).sum();
    if pools == 0 || wanted <= pools * each {
        return None;
    }

    let terms: Vec<String> = budget.pooled.iter().filter_map(describe_share).collect();
    let finding = RULE
        .finding(
            Place::Value(path!["postgres", cluster.name, "pool", field]),
            format!("the pools of `{}` cannot serve all clients at peak load", cluster.name),
        )
        .worse_if_higher(wanted - pools * each)
        .because(format!(
            "{} = {wanted} connections > {pools} × {each} that the pools accept (X-PG-6)",
            terms.join(" + ")
        ))
        .fix(advise_limit(budget, field, wanted.div_ceil(pools)));
    Some(finding)
}

/// Larger pools open more connections to the server, which must allow them too (BP190).
fn advise_limit(budget: &Budget<'_>, field: &str, limit: u64) -> String {
    let size = if field == "size" { limit } else { budget.size };
    let connections = budget.wanted() + budget.bypassing + budget.pools * (size - budget.size);
    let server = if connections > budget.most {
        format!(" and `parameters: {{max_connections: {connections}}}`")
    } else {
        String::new()
    };
    format!("set `pool: {{{field}: {limit}}}`{server}, or lower the services' `poolSize`")
}

fn describe_share(share: &Share) -> Option<String> {
    Some(format!("{} {} × {}", share.service, share.pods, share.each?))
}
