//! The WAL archive queue can grow larger than the volume.
//!
//! # What it finds
//! `archive-push-queue-max` in the pgbackrest.conf of a ConfigMap is at least as large as the PVC that contains `pg1-path`
//! in the pods that mount the ConfigMap.
//!
//! # Why it matters
//! The limit keeps an unreachable repository from stopping the database: pgBackRest drops WAL before the disk is full. A limit
//! above the disk size is never reached, so PostgreSQL stops.
//!
//! # Example
//! ```text
//! archive-push-queue-max=2500GiB     # on a volume of 200Gi
//! ```
//!
//! # Fix
//! Set the limit well below the free space of the volume. Also alert on archiving failures, because dropped WAL is missing from
//! every later point-in-time recovery.
//!
//! # Source
//! pgBackRest, configuration (`archive-push-queue-max`), and issue 1545.

use super::config_files::{list_at, node_at, text_at};
use crate::blueprint::units::Bytes;
use crate::document::Node;
use crate::document::node::Entry;
use crate::rules::kubernetes::objects::objects_of_kind;
use crate::rules::prelude::*;
use crate::scan::mounts::{MountingContainer, mounting_containers};

pub(crate) static RULE: Rule = Rule {
    id: "PG112",
    name: "archive-queue-larger-than-the-volume",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_oversized_archive_queues),
};

fn find_oversized_archive_queues(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files.of(Kind::Pgbackrest) {
        let Some((entry, most)) = find_option(tree, "archive-push-queue-max") else {
            continue;
        };
        let Some(most) = most.parse::<Bytes>().ok() else {
            continue;
        };
        let Some((_, data)) = find_option(tree, "pg1-path") else {
            continue;
        };
        let sizes = mounting_containers(files, tree)
            .into_iter()
            .filter_map(|reader| volume_size(files, reader, data));
        let Some((size, place)) = sizes.max_by_key(|(size, _)| *size).filter(|(size, _)| most >= *size) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Span(entry.value.span),
                "the disk is full before the limit is reached",
            )
            .worse_if_higher(most)
            .label(format!("up to {most} of WAL can be queued"))
            .also(place, format!("on a volume of {size}"))
            .because(
                "pgBackRest drops WAL at the limit to protect the disk; with a limit above the disk size, \
                 PostgreSQL stops first",
            )
            .fix("set a limit well below the free space of the volume"),
        );
    }
}

/// Searches all sections.
fn find_option<'a>(tree: &'a Node, name: &str) -> Option<(&'a Entry, &'a str)> {
    let sections = tree.map().unwrap_or_default().iter();
    let entry = sections.filter_map(|section| section.value.entry(name)).next()?;
    Some((entry, entry.value.scalar()?.text.trim()))
}

/// The size of the volume claim on which a container has a path, and where it is written.
fn volume_size<'a>(files: &'a FileSet, reader: MountingContainer<'a>, path: &str) -> Option<(Bytes, Place)> {
    let mounts = list_at(reader.container, &["volumeMounts"]).filter_map(|mount| {
        let at = text_at(mount, &["mountPath"])?.trim_end_matches('/');
        let holds = path
            .strip_prefix(at)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
        holds.then_some((at.len(), text_at(mount, &["name"])?))
    });
    let (_, name) = mounts.max()?;
    let own = list_at(reader.object.node, &["spec", "volumeClaimTemplates"])
        .find(|claim| text_at(claim, &["metadata", "name"]) == Some(name));
    let claim = own.or_else(|| {
        let mut volumes = list_at(reader.template, &["spec", "volumes"]);
        let volume = volumes.find(|volume| text_at(volume, &["name"]) == Some(name))?;
        let claim = text_at(volume, &["persistentVolumeClaim", "claimName"])?;
        let mut claims = objects_of_kind(files, "PersistentVolumeClaim");
        claims
            .find(|object| object.name() == claim && object.namespace() == reader.object.namespace())
            .map(|c| c.node)
    })?;
    let size = node_at(claim, &["spec", "resources", "requests", "storage"])?;
    Some((size.scalar()?.text.parse().ok()?, Place::Span(size.span)))
}
