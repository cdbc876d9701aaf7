//! A replica cluster cannot follow its source.
//!
//! # What it finds
//! A replica cluster has a lower `max_connections`, `max_locks_per_transaction`, `max_prepared_transactions`,
//! `max_wal_senders` or `max_worker_processes` than its source. The source is the cluster whose archive it reads or
//! whose Service it connects to. If only a name matches, the finding is a warning.
//! These are warnings too: the replica does not read the archive that its source writes to, or both clusters take writes.
//!
//! # Why it matters
//! PostgreSQL stops replaying when the source has a higher value, and shuts down when the replica is promoted. A
//! replica that does not replicate has stale data when you need to fail over.
//!
//! # Example
//! ```yaml
//! spec:
//!   replica: {enabled: true, source: orders}
//!   postgresql:
//!     parameters: {max_connections: "100"}  # 400 in orders
//! ```
//!
//! # Fix
//! Raise such a parameter on the replica first, and lower it there last.
//!
//! # Source
//! F-CN-126, F-CN-131.

use std::collections::BTreeMap;

use crate::rules::prelude::*;
use crate::rules::stores::doubted;
use crate::scan::stores::model::{DataStore, Stated, StoreRunner};
use crate::scan::stores::read_stores;

pub(crate) static RULE: Rule = Rule {
    id: "PG133",
    name: "replica-cannot-follow-its-source",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_replicas_that_cannot_follow),
};

/// The parameters, with the default that the operators share. Spilo derives `max_connections` from the memory.
const LIMITS: [(&str, Option<u32>); 5] = [
    ("max_connections", Some(100)),
    ("max_locks_per_transaction", Some(64)),
    ("max_prepared_transactions", Some(0)),
    ("max_wal_senders", Some(10)),
    ("max_worker_processes", None),
];

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SourceKey<'a> {
    Archive(&'a str),
    /// A name and a namespace.
    Service(&'a str, &'a str),
    Name(&'a str),
}

fn find_replicas_that_cannot_follow(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let stores = read_stores(view.across_clusters());
    let whole = || {
        stores
            .iter()
            .filter(|it| !it.is_partial)
            .filter_map(|it| Some((it, it.object?.namespace())))
    };
    let mut primaries: BTreeMap<SourceKey<'_>, Vec<&DataStore<'_>>> = BTreeMap::new();
    for (store, namespace) in whole().filter(|(store, _)| !store.is_standby) {
        let archives = store
            .archives
            .iter()
            .filter_map(|site| site.address.as_deref())
            .map(SourceKey::Archive);
        let services = store
            .services
            .iter()
            .map(|service| SourceKey::Service(&service.name, namespace));
        for key in archives.chain(services).chain([SourceKey::Name(store.name)]) {
            primaries.entry(key).or_default().push(store);
        }
    }
    for (replica, namespace) in whole() {
        let Some(Stated { value: source, .. }) = &replica.source else {
            continue;
        };
        let service = source.host.and_then(|host| {
            let mut labels = host.split('.');
            Some(SourceKey::Service(labels.next()?, labels.next().unwrap_or(namespace)))
        });
        let keys = [
            source.archive.as_deref().map(SourceKey::Archive),
            service,
            source.name.map(SourceKey::Name),
        ];
        let found = keys.into_iter().flatten().find_map(|key| {
            let mut others = primaries.get(&key)?.iter().filter(|other| other.span != replica.span);
            Some((
                others.next()?,
                others.next().is_none() && !matches!(key, SourceKey::Name(_)),
            ))
        });
        let Some((primary, is_certain)) = found else { continue };
        for finding in check_limits(replica, primary)
            .into_iter()
            .chain(check_source(replica, primary))
        {
            findings.push(if is_certain {
                finding
            } else {
                doubted(finding, "its source may be another cluster")
            });
        }
    }
}

fn check_limits(replica: &DataStore<'_>, primary: &DataStore<'_>) -> Vec<Diagnostic> {
    let check = |(name, default): (&'static str, Option<u32>)| {
        let value = |store: &DataStore<'_>| match store.parameter(name) {
            Some(written) => Some(written.with(written.value.parse().ok()?)),
            None => Some(Stated::new(
                default.filter(|_| store.runner != StoreRunner::Zalando)?,
                store.span,
                name,
            )),
        };
        let own = value(replica)?;
        let needed = value(primary)?;
        (replica.is_standby && own.value < needed.value).then(|| {
            RULE.finding(
                own.place(),
                format!("`{}` has a lower `{name}` than its source", replica.name.escape_debug()),
            )
            .worse_if_lower(own.value)
            .label(format!("{} here", own.value))
            .also(needed.place(), format!("{} in the source", needed.value))
            .because("a running replica stops replaying when its source raises the value above its own")
            .fix(format!(
                "set `{name}` to {} on the replica, and apply that first",
                needed.value
            ))
        })
    };
    LIMITS.into_iter().filter_map(check).collect()
}

fn check_source(replica: &DataStore<'_>, primary: &DataStore<'_>) -> Option<Diagnostic> {
    let source = replica.source.as_ref()?;
    let name = replica.name.escape_debug();
    let warning = |title: String| RULE.finding_as(Level::Warning, source.place(), title);
    if !replica.is_standby {
        return Some(
            warning(format!("`{name}` and its source both take writes"))
                .also(primary.place(), "the source")
                .because("neither follows the other, so their data drifts apart")
                .fix(format!(
                    "make one cluster the replica with `{}`, or remove the section if they are separate",
                    source.field
                )),
        );
    }
    let [written] = &primary.archives[..] else { return None };
    (source.value.archive.as_ref()? != written.address.as_ref()?).then(|| {
        warning(format!("`{name}` does not read the archive that its source writes to"))
            .also(Place::Span(written.span), "the source archives here")
            .because("it finds no new WAL there, unless something copies the archive")
            .fix("give it the path and the server name of the source's archive")
    })
}
