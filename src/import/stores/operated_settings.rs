//! Reads the settings that an operator hands to its servers, and those that either of them refuses.

use super::conversion::StoreConversion;
use super::redis_settings::{MAX_LAG, MIN_REPLICAS, RejectedDirective, apply_write_limit};
use crate::blueprint::raw::{AppendFsync, Persistence};
use crate::document::Span;
use crate::document::node::Entry;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::Kind;
use crate::scan::containers::is_on;
use crate::scan::stores::refusals::find_refusals;

/// The members of `own` must have been counted.
pub(super) fn read_settings(own: &mut StoreConversion<'_>) {
    let store = own.store;
    let files = store.configs_of(Kind::Redis);
    let directives = Vec::from_iter(files.flat_map(|file| file.map().unwrap_or_default()));
    let min_replicas = last_value(&directives, &MIN_REPLICAS);
    apply_write_limit(&mut own.spec, min_replicas, last_value(&directives, &MAX_LAG));
    if own.spec.members == Some(1) && own.spec.volume.is_none() {
        own.spec.persistence = read_persistence(&directives);
    }

    for entry in directives {
        if let Some(rejected) = RejectedDirective::find(&entry.key, value_of(entry)) {
            refuse(own, rejected.reason, entry.value.span, &rejected.advice);
        }
    }

    // The webhook has accepted an object that comes from a cluster.
    let is_stored = store
        .object
        .is_some_and(|object| object.node.at("metadata.uid").is_set());
    for refusal in find_refusals(store).into_iter().filter(|_| !is_stored) {
        refuse(own, refusal.reason, refusal.span, refusal.fix);
    }
}

/// `None` without an append-only file, because the operator or its image may add settings of its own.
fn read_persistence(directives: &[&Entry]) -> Option<Persistence> {
    last_value(directives, &["appendonly"]).filter(|value| is_on(value))?;
    let append_fsync = match last_value(directives, &["appendfsync"]) {
        Some("no") => return None,
        Some("always") => AppendFsync::Always,
        Some(_) | None => Persistence::default().append_fsync,
    };
    Some(Persistence {
        append_fsync,
        ..Persistence::default()
    })
}

fn last_value<'a>(directives: &[&'a Entry], names: &[&str]) -> Option<&'a str> {
    let is_named = |entry: &&&Entry| names.iter().any(|name| entry.key.eq_ignore_ascii_case(name));
    directives.iter().rfind(is_named).map(|entry| value_of(entry))
}

fn value_of(entry: &Entry) -> &str {
    let text = entry.value.scalar().map_or("", |scalar| &scalar.text);
    text.trim_matches([' ', '"', '\''])
}

/// The first reason counts.
fn refuse(own: &mut StoreConversion<'_>, reason: String, span: Span, advice: &str) {
    if own.spec.refused.is_none() {
        own.spec.refused = Some(reason);
        let origin = own.origin("").at(span).advice(advice);
        own.origins.push(("refused".to_owned(), origin));
    }
}
