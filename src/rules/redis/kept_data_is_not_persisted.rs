//! Redis does not persist sessions or queued work.
//!
//! # What it finds
//! `persistence: {appendFsync: never, snapshots: []}` for `use: sessions` or `queue`. A cache fills itself again, and pub/sub has
//! nothing to keep: neither is reported. The rule also skips managed services.
//! In files: `save ""` without `appendonly yes`, `appendfsync no`, or an operator's
//! Redis without a PVC. A Redis that may evict any key is a cache, and is skipped. Files do not say what any other Redis
//! contains, so the finding is a warning.
//!
//! # Why it matters
//! A restarted node comes back empty before a failover can happen. It is still the primary, so its replica copies the empty data
//! set and the data is lost on both nodes. In three of three trials, every earlier write was lost.
//!
//! # Example
//! ```yaml
//! redis:
//!   sessions:
//!     use: sessions
//!     persistence: {appendFsync: never, snapshots: []}
//! ```
//!
//! # Fix
//! Set `appendFsync: everysec`. About one second of writes is then lost when a primary and all its replicas restart.
//!
//! # Source
//! R-RD-23 (measured), F-RD-13: redis.conf, `appendfsync`.

use super::config_files::{find_directive, first_argument, is_on};
use super::contents::durable_contents;
use super::servers::{is_set_at_start, redis_settings};
use crate::assess::survival::backup::restarts_empty;
use crate::blueprint::redis_topology::SERVER_LABEL;
use crate::document::Node;
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted};
use crate::scan::mounts::find_holder;
use crate::scan::objects::text_at;
use crate::scan::stores::model::{StoreEngine, StoreRunner, StoreVolume};

pub(crate) static RULE: Rule = Rule {
    id: "RD023",
    name: "kept-data-is-not-persisted",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[
        "redis.*.persistence.appendFsync",
        "redis.*.persistence.snapshots",
        "redis.*.use",
    ],
    check: Check::Both(find_unpersisted_data, find_unpersisted_data_in_files),
};

fn find_unpersisted_data(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for redis in blueprint.redis.iter().filter(|redis| restarts_empty(redis)) {
        let Some(kept) = durable_contents(redis) else { continue };
        let at = path!["redis", redis.name];
        let here = at.key("persistence");
        let (title, why) = if redis.spec.is_standalone() {
            (
                format!("every restart empties `{}`", redis.name),
                "the only server writes nothing to disk",
            )
        } else {
            (
                format!("a restart of one node of `{}` empties its replicas, too", redis.name),
                "if the primary restarts empty before a failover, its replica copies the empty data set (measured)",
            )
        };
        findings.push(
            RULE.finding(Place::Value(here.key("appendFsync")), title)
                .label("no append-only file")
                .also(Place::Key(here.key("snapshots")), "and no snapshot")
                .also(Place::Value(at.key("use")), format!("it contains {kept}"))
                .because(why)
                .fix("set `appendFsync: everysec`")
                .edit(here.key("appendFsync"), "everysec"),
        );
    }
}

fn find_unpersisted_data_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    const DOUBT: &str = "it may contain only data that can be rebuilt";
    for settings in redis_settings(view)
        .into_iter()
        .filter(|settings| !is_cache(settings.file) && !is_standalone_server(view, settings.file))
    {
        // This operator's image turns the append-only file on.
        let appends = settings
            .store
            .is_some_and(|store| store.runner == StoreRunner::OtContainerKit);
        findings.extend(check_persistence(view, settings.file, appends).map(|finding| doubted(finding, DOUBT)));
    }
    check_stores(view, &["storage"], findings, |store| {
        let volume = store
            .volume
            .filter(|volume| volume.value == StoreVolume::Ephemeral && store.engine == StoreEngine::Redis)?;
        let finding = RULE
            .finding(
                volume.place(),
                format!("`{}` has no persistent volume", store.name.escape_debug()),
            )
            .because("a pod that is replaced starts empty, and all data is gone if all pods are replaced")
            .fix(format!("set `{}`", volume.field));
        (!store.configs_of(Kind::Redis).any(is_cache)).then(|| doubted(finding, DOUBT))
    });
}

/// The blueprint of such a server says what it contains, so the check of that blueprint decides.
fn is_standalone_server(view: &View<'_>, file: &Node) -> bool {
    find_holder(view, file).is_some_and(|holder| text_at(holder.node, &["metadata", "labels", SERVER_LABEL]).is_some())
}

fn is_cache(file: &Node) -> bool {
    first_argument(file, "maxmemory-policy").is_some_and(|(_, policy)| policy.starts_with("allkeys-"))
}

fn check_persistence(view: &View<'_>, file: &Node, appends_by_default: bool) -> Option<Diagnostic> {
    const EMPTY: &str = "if the primary restarts empty before a failover, its replicas copy the empty data set";
    let appends = || match first_argument(file, "appendonly") {
        Some((_, value)) => !value.eq_ignore_ascii_case("no"),
        None => appends_by_default || is_set_at_start(view, file, "appendonly"),
    };
    let (entry, title, why, fix) = if let Some((entry, "" | "''")) = find_directive(file, "save")
        && !appends()
    {
        (entry, "Redis writes nothing to disk", EMPTY, "set `appendonly yes`")
    } else if let Some((entry, "no")) = first_argument(file, "appendfsync")
        && is_on(file, "appendonly")
    {
        let why = "a crash of the host loses about 30 s of writes (F-RD-13)";
        (
            entry,
            "Redis never flushes its append-only file",
            why,
            "set `appendfsync everysec`",
        )
    } else {
        return None;
    };
    Some(RULE.finding(Place::Span(entry.key_span), title).because(why).fix(fix))
}
