//! A sentinel monitors a loopback address.
//!
//! # What it finds
//! `sentinel monitor` has a loopback address and a quorum above 1.
//! The rule skips sentinels of one primary that have different ports, because they share a host.
//! In hand-written files the finding is at most a warning, because they do not show where the sentinels run.
//!
//! # Why it matters
//! Sentinels announce the configured address of the primary to each other and to clients. On another host, a loopback address
//! points to a different Redis or to none. The sentinels never agree, and clients connect to their own host.
//!
//! # Example
//! ```text
//! sentinel monitor sessions 127.0.0.1 6379 2
//! ```
//!
//! # Fix
//! Use an address of the primary that all hosts can reach.
//!
//! # Source
//! Redis documentation, Sentinel.

use std::collections::{BTreeMap, BTreeSet};

use super::config_files::first_argument;
use super::servers::{is_loopback, sentinel_monitors};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD102",
    name: "sentinel-watches-its-own-host",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_loopback_monitors, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Assumed("all sentinels may run on one host")];

fn find_loopback_monitors(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let monitors = || sentinel_monitors(view).filter(|it| is_loopback(it.host) && it.quorum.is_none_or(|n| n > 1));
    let mut ports: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for monitor in monitors() {
        ports
            .entry(monitor.name)
            .or_default()
            .extend(first_argument(monitor.file, "port").map(|(_, port)| port));
    }
    for monitor in monitors().filter(|monitor| ports.get(monitor.name).is_none_or(|ports| ports.len() < 2)) {
        findings.push(
            RULE.finding(
                monitor.place(),
                format!(
                    "`{}` is a different Redis for every sentinel",
                    monitor.name.escape_debug()
                ),
            )
            .label(format!("{} is the sentinel's own host", monitor.host))
            .because(
                "sentinels announce this address to each other and to clients; on other hosts it points to a \
                 different Redis or to none",
            )
            .fix("use an address of the primary that all hosts can reach"),
        );
    }
}
