//! The router's health checks are too slow for the failover.
//!
//! # What it finds
//! `router.interval` is so long that two failed checks do not fit into `ttl − loopWait`, the shortest time in which a new primary
//! can appear. Two checks take `interval + 2 × check + fastinter`, where a check of a hung Patroni lasts until its timeout, 2 s.
//!
//! The rule reports nothing if Patroni's labels route clients (`consensus: {kind: kubernetes}` without a router image).
//!
//! In files: a backend of HAProxy that finds the primary has `inter + fall × timeout check + (fall − 1) × fastinter`
//! above `ttl − loop_wait` of its cluster (the defaults are 30 and 10). Where a watchdog is required, only the time
//! until the host stops responding counts. Up to a whole `ttl` the level is info, because Patroni's own example is
//! that slow.
//!
//! # Why it matters
//! The rendered router marks a member down after as many failed checks as fit into that time, from one to three. With one check,
//! a single slow response ends every session. If not even one fits, clients still write to the old primary after the new one is
//! promoted. Without a synchronous standby, those rows are lost. With a check timeout of 5 s, three of five trials lost 10 to 27
//! acknowledged rows.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     failover: {ttl: 20s, loopWait: 5s}
//!     router: {interval: 10s}   # 10 s + 2 × 4 s + 1 s > 15 s
//! ```
//!
//! # Fix
//! Use the default, `interval: 2s`, so that three checks fit into the shortest `ttl`. In files, set `timeout check 2s` and
//! `fastinter 1s`.
//!
//! # Source
//! X-PT-17, F-PT-09: HAProxy configuration manual, `inter`, `fall` and `timeout check`.

use super::config_files::{HaproxySection, bootstrap_dcs, line_arguments, text_at, word_after};
use crate::blueprint::units::Duration;
use crate::document::Node;
use crate::knowledge::quantities::haproxy_millis;
use crate::plan::router::{fall_count, max_detection_time};
use crate::rules::prelude::*;
use crate::scan::chain::routers::AdmittedMembers;

pub(crate) static RULE: Rule = Rule {
    id: "PG039",
    name: "router-slower-than-the-failover",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[
        "postgres.*.router.interval",
        "postgres.*.failover.ttl",
        "postgres.*.failover.loopWait",
    ],
    check: Check::Both(find_slow_router_checks, find_slow_router_checks_in_files),
};

fn find_slow_router_checks(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.uses_patroni()) {
        let spec = &cluster.spec;
        if !cluster.has_router() {
            continue;
        }
        let ttl = spec.failover.ttl;
        let wait = spec.failover.loop_wait;
        let interval = spec.router.interval;
        let budget = ttl.millis().saturating_sub(wait.millis());
        let needs = max_detection_time(interval.millis(), 2);
        if needs <= budget {
            continue;
        }
        let at = path!["postgres", cluster.name];
        let follows = if max_detection_time(interval.millis(), 1) > budget {
            "a hung primary still gets traffic after the next one is promoted"
        } else {
            "a single failed check must mark a member down"
        };
        let shorter = (500..interval.millis())
            .rev()
            .step_by(100)
            .find(|most| max_detection_time(*most, 2) <= budget);
        findings.push(
            RULE.finding(
                Place::Value(at.key("router").key("interval")),
                format!("the router of `{}` probes too rarely", cluster.name),
            )
            .worse_if_higher(interval)
            .label(format!("every {interval:#}"))
            .also(Place::Value(at.key("failover").key("ttl")), format!("ttl {ttl:#}"))
            .also(
                Place::Value(at.key("failover").key("loopWait")),
                format!("loopWait {wait:#}"),
            )
            .because(format!(
                "two failed checks take up to {:#} (X-PT-17) > {ttl:#} − {wait:#} = {:#}: {follows} (R-PG-39)",
                Duration::from_millis(needs),
                Duration::from_millis(budget)
            ))
            .fix(match shorter {
                Some(2000..) => "set `interval: 2s`".to_owned(),
                Some(most) => format!(
                    "set `interval: {}` or less, or a longer `ttl`",
                    Duration::from_millis(most)
                ),
                None => "set a longer `ttl`, or a shorter `loopWait`".to_owned(),
            }),
        );
    }
}

fn find_slow_router_checks_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for backend in files
        .chain()
        .backends
        .iter()
        .filter(|backend| backend.admits == AdmittedMembers::Primary)
    {
        let Some(cluster) = backend.cluster.map(|link| &files.chain().clusters[link.to]) else {
            continue;
        };
        let Some(dcs) = bootstrap_dcs(cluster.config().tree) else {
            continue;
        };
        let Some((ttl, wait)) = seconds_or(dcs, "ttl", 30).zip(seconds_or(dcs, "loop_wait", 10)) else {
            continue;
        };
        let section = backend.section;
        let budget = ttl.saturating_sub(wait).saturating_mul(1000);
        let mut modes = cluster
            .members
            .iter()
            .map(|member| text_at(member.config.tree, &["watchdog", "mode"]));
        let resets = modes.all(|mode| matches!(mode, Some("require" | "required")));
        let Some(HaproxyCheckTimings {
            inter,
            fast,
            fall,
            connect_timeout: reach,
            check_timeout: answer,
        }) = check_timings(section)
        else {
            continue;
        };
        let check = if resets { reach } else { reach.max(answer) };
        let needs = inter
            .saturating_add(check.saturating_mul(fall))
            .saturating_add(fast * fall.saturating_sub(1));
        let Some(server) = section.own_lines("server").next().filter(|_| needs > budget) else {
            continue;
        };
        let shown = Duration::from_millis;
        // Within the `ttl`, it matters only if Patroni hangs while PostgreSQL keeps running.
        findings.push(
            RULE.finding_as(
                if needs > ttl.saturating_mul(1000) {
                    RULE.level
                } else {
                    Level::Info
                },
                Place::Span(server.value.span),
                format!(
                    "`{}` may still route to a hung primary after the next one is promoted",
                    section.name().escape_debug()
                ),
            )
            .worse_if_higher(needs)
            .label(format!("marked down after up to {:#}", shown(needs)))
            .also(
                super::config_files::key_place(dcs, &["ttl"]),
                format!("ttl {ttl} s − loop_wait {wait} s"),
            )
            .because(format!(
                "inter {:#} + {fall} × {:#} for a check + {} × fastinter {:#} = {:#} > {ttl} s − {wait} s = {:#} \
                 (R-PG-39, X-PT-17)",
                shown(inter),
                shown(check),
                fall.saturating_sub(1),
                shown(fast),
                shown(needs),
                shown(budget)
            ))
            .fix(format!(
                "set `default-server inter 2s fastinter 1s fall {}` and `timeout check 2s`",
                self::fall_count(2000, budget)
            )),
        );
    }
}

fn seconds_or(dcs: &Node, name: &str, default: u64) -> Option<u64> {
    text_at(dcs, &[name]).map_or(Some(default), |text| text.parse().ok())
}

/// Times are in milliseconds.
struct HaproxyCheckTimings {
    /// From one check to the next, while all is well.
    inter: u64,
    /// The same after a failed one.
    fast: u64,
    /// The number of failures that mark a server down.
    fall: u64,
    connect_timeout: u64,
    check_timeout: u64,
}

fn check_timings(section: HaproxySection<'_>) -> Option<HaproxyCheckTimings> {
    let server = section.own_lines("server").next()?;
    let inter = section
        .server_option(server, "inter")
        .map_or(Some(2000), haproxy_millis)?;
    let fast = section
        .server_option(server, "fastinter")
        .map_or(Some(inter), haproxy_millis)?;
    let fall = section
        .server_option(server, "fall")
        .map_or(Some(3), |fall| fall.parse().ok())?;
    let timeout = |what| {
        section
            .all_lines("timeout")
            .find_map(|entry| word_after(line_arguments(entry), what))
            .map_or(Some(inter), haproxy_millis)
    };
    // Without a timeout of its own a check has the time until the next one.
    Some(HaproxyCheckTimings {
        inter,
        fast,
        fall,
        connect_timeout: inter.min(timeout("connect")?),
        check_timeout: timeout("check")?,
    })
}
