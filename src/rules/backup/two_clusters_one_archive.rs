//! Two clusters write to the same archive.
//!
//! # What it finds
//! Two clusters of CloudNativePG, Crunchy or Zalando have the same endpoint, bucket, path and server name. The
//! namespace is no part of that path. If they also have the same name and namespace, they may be one cluster, and the
//! finding is a warning.
//!
//! The same applies to two clusters of Patroni with one stanza of pgBackRest in one bucket or on one repository host.
//!
//! It is a warning if a cluster of CloudNativePG is restored from the archive that it also writes to.
//!
//! # Why it matters
//! Their WAL segments have the same names. The second cluster cannot archive, or overwrites the first. The shorter
//! retention deletes the backups of both.
//!
//! # Example
//! ```yaml
//! # In two namespaces, for Clusters of the same name:
//! configuration: {destinationPath: "s3://backups/pg"}
//! ```
//!
//! # Fix
//! Give each cluster its own path or `serverName`.
//!
//! # Source
//! R-BK-06.

use std::collections::BTreeMap;

use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted};
use crate::scan::chain::address::literal;
use crate::scan::chain::pgbackrest::remote_location;
use crate::scan::chain::settings::key_place;
use crate::scan::stores::model::{DataStore, StoreDuty};
use crate::scan::stores::{read_stores, shared_archives};

pub(crate) static RULE: Rule = Rule {
    id: "BK133",
    name: "two-clusters-one-archive",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_shared_archives),
};

fn find_shared_archives(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_shared_stanzas(view, findings);
    check_stores(
        view,
        &["bootstrap", "externalClusters", "plugins", "backup"],
        findings,
        check_recovery,
    );
    let stores = read_stores(view.across_clusters());
    for shared in shared_archives::find_shared_archives(&stores) {
        let (first, first_site) = shared.first;
        let (store, site) = shared.other;
        let title = format!(
            "`{}` writes to the same archive as another cluster",
            store.name.escape_debug()
        );
        // A shared ObjectStore is right in itself; the clusters' server names are the fault.
        let place = if site.span == first_site.span {
            store.place()
        } else {
            Place::Span(site.span)
        };
        let mut finding = RULE
            .finding(place, title)
            .also(
                Place::Span(first_site.span),
                format!("`{}` archives here", first.name.escape_debug()),
            )
            .because("their WAL segments have the same names, and the shorter retention deletes the backups of both")
            .fix("give each cluster its own path or server name");
        if shared.may_be_one {
            view.mark_doubted(&mut finding, "these may be two definitions of one cluster");
        } else if site.is_local {
            view.mark_doubted(
                &mut finding,
                "each Kubernetes cluster has its own object store at this address",
            );
        }
        findings.push(finding);
    }
}

fn check_recovery(store: &DataStore<'_>) -> Option<Diagnostic> {
    // PG131 reports a check that is switched off.
    let source = store
        .restored_from
        .as_ref()
        .filter(|_| store.switch(StoreDuty::EmptyArchiveCheck).is_none())?;
    let archive = store
        .archives
        .iter()
        .find(|site| site.address.as_ref() == Some(&source.value))?;
    let title = format!(
        "`{}` is restored from the archive that it also writes to",
        store.name.escape_debug()
    );
    let finding = RULE
        .finding(source.place(), title)
        .also(Place::Span(archive.span), "it archives here")
        .because("a new cluster needs an empty archive, so the restore never starts")
        .fix("give the archive of the new cluster another `serverName`");
    Some(doubted(finding, "a cluster that already runs ignores `bootstrap`"))
}

fn find_shared_stanzas(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    let mut writers = BTreeMap::new();
    for cluster in chain.patroni_clusters().filter(|cluster| !cluster.is_standby()) {
        let server = cluster.config();
        let mut archiving = cluster
            .members
            .iter()
            .filter(|member| member.config.setting("archive_command").is_some());
        let Some(member) = archiving
            .next()
            .filter(|it| it.stanzas.iter().all(|link| link.is_proven))
        else {
            continue;
        };
        let Some(stanza) = chain.stanzas_of(member).next().filter(|it| literal(it.name).is_some()) else {
            continue;
        };
        // If several files may be the member's, only a location that they all have is certain.
        let mut locations = stanza
            .repositories
            .values()
            .filter_map(remote_location)
            .filter(|(location, _)| {
                chain.stanzas_of(member).all(|other| {
                    other
                        .repositories
                        .values()
                        .filter_map(remote_location)
                        .any(|(own, _)| own == *location)
                })
            });
        let shared = locations.find_map(|(location, at)| {
            let (first, first_at) = *writers.entry((stanza.name, location)).or_insert((server, at));
            (!std::ptr::eq(first.tree, server.tree)).then_some((first, first_at, at))
        });
        let Some((first, first_at, at)) = shared else { continue };
        let place = if at == first_at {
            key_place(server.tree, &["scope"])
        } else {
            Place::Span(at)
        };
        let mut finding = RULE
            .finding(
                place,
                format!(
                    "`{}` writes to the same archive as another cluster",
                    server.name().escape_debug()
                ),
            )
            .also(
                Place::Span(first_at),
                format!("`{}` archives here", first.name().escape_debug()),
            )
            .because("pgBackRest accepts the WAL of only one cluster in a stanza, and two clones mix their timelines")
            .fix("give each cluster its own stanza or `repoN-path`");
        if first.name() == server.name() {
            view.mark_doubted(&mut finding, "these may be two definitions of one cluster");
        } else if at == first_at && member.stanzas.len() == 1 {
            view.mark_doubted(&mut finding, "one of them may read another pgbackrest.conf");
        }
        findings.push(finding);
    }
}
