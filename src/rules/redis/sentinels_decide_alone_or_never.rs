//! The Sentinel quorum is too low or cannot be reached.
//!
//! # What it finds
//! A quorum is above the number of sentinels. These are warnings: a quorum of 1, a quorum that needs every sentinel,
//! and fewer than three sentinels.
//! An operator's object gives their number. Otherwise the rule counts the files that monitor one address,
//! the `known-sentinel` lines, or the pods that mount the file. For a single file it assumes three. More may run
//! elsewhere, so those findings are warnings.
//!
//! # Why it matters
//! With a quorum of 1, an isolated sentinel declares a healthy master dead and asks the others to vote for a failover. With an
//! unreachable quorum, no failover ever starts. A failover also needs the votes of a majority, which is both of two sentinels. If
//! the primary's host fails together with its sentinel, the other sentinel is never elected.
//!
//! # Example
//! ```text
//! # on each of three hosts
//! sentinel monitor sessions 10.0.1.21 6379 1
//! ```
//!
//! # Fix
//! Run three sentinels in three zones, with a quorum of 2.
//!
//! # Source
//! F-RD-18: Redis documentation, Sentinel.

use super::servers::{sentinel_lines, watched_groups};
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted};
use crate::scan::mounts::mounting_containers;
use crate::scan::objects::int_at;
use crate::scan::stores::model::StorePodRole;

pub(crate) static RULE: Rule = Rule {
    id: "RD025",
    name: "sentinels-decide-alone-or-never",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_unsafe_sentinel_quorums),
};

fn find_unsafe_sentinel_quorums(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["sentinel"], findings, |store| {
        let count = store.pod_counts(StorePodRole::Sentinels).next()?;
        let sentinels = count.value as usize;
        match store
            .configs_of(Kind::Sentinel)
            .flat_map(sentinel_lines)
            .find(|line| line.option == "quorum")
        {
            Some(line) => check_quorum(
                Place::Span(line.entry.value.span),
                store.name,
                line.value.parse().ok()?,
                sentinels,
            ),
            None => check_quorum(count.place(), store.name, sentinels / 2 + 1, sentinels),
        }
    });
    // A blueprint's own checks know the number of its sentinels.
    for group in watched_groups(view).iter().filter(|_| view.is_hand_written()) {
        for monitor in &group.monitors {
            let Some(quorum) = monitor.quorum else { continue };
            let readers = mounting_containers(view, monitor.file);
            let pods = readers
                .iter()
                .filter_map(|reader| int_at(reader.object.node, &["spec", "replicas"]));
            let pods = pods
                .filter_map(|count| usize::try_from(count).ok())
                .reduce(usize::saturating_add);
            let written = group.monitors.len().max(monitor.options("known-sentinel").count() + 1);
            let (sentinels, doubt) = match pods.max(Some(written).filter(|count| *count > 1)) {
                Some(count) => (count, "more sentinels may run elsewhere"),
                None => (
                    3,
                    "the files do not show the number of sentinels, and three are assumed",
                ),
            };
            findings
                .extend(check_quorum(monitor.place(), monitor.name, quorum, sentinels).map(|it| doubted(it, doubt)));
        }
    }
}

fn check_quorum(place: Place, name: &str, quorum: usize, sentinels: usize) -> Option<Diagnostic> {
    let (title, why) = if quorum > sentinels {
        (
            "no failover can ever start",
            "the quorum is above the number of sentinels",
        )
    } else if quorum == 1 && sentinels > 1 {
        (
            "a single sentinel can declare the primary down",
            "an isolated sentinel starts a failover of a healthy master",
        )
    } else if quorum == sentinels {
        (
            "no failover is possible when a host is lost",
            "a failover needs every sentinel",
        )
    } else {
        return None;
    };
    let level = if quorum > sentinels { RULE.level } else { Level::Warning };
    Some(
        RULE.finding_as(level, place, format!("`{}`: {title}", name.escape_debug()))
            .label(format!("a quorum of {quorum} out of {sentinels}"))
            .because(format!("{why} (F-RD-18)"))
            .fix("run three sentinels in three zones, with a quorum of 2"),
    )
}
