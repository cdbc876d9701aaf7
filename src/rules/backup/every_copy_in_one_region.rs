//! The data and all its backups are in one region.
//!
//! # What it finds
//! All backup destinations of a datastore are buckets in its own region, and none is replicated. The rule checks a PostgreSQL
//! cluster without a replica cluster in another region, and a Redis for sessions or a queue in the primary region. It applies
//! if the blueprint has several regions or an objective for `region-loss`. Dumps of RDS, Aurora and Supabase count as backups,
//! and so do exports of Memorystore.
//!
//! A directory is lost with the site of its disk or file server, which its `region` names. If the destinations in the
//! datastore's own region include a directory, the finding is a warning, because the storage may copy it elsewhere. If a
//! directory has no `region`, a warning asks for it. The rule also checks the directories of a cluster with a standby region:
//! that region keeps the data but no backup, which is an info.
//!
//! The rule reports nothing when the location of a bucket or a container is not known.
//!
//! In pgbackrest.conf: every repository is a directory on a database host, or several buckets are all in one region.
//! The finding is a warning, because a directory may be a mount and a bucket may be replicated. It is an error for a
//! repository inside the data directory or under `/tmp`.
//! The same applies to an operator's cluster whose archives are all volumes or Services of its Kubernetes cluster.
//!
//! # Why it matters
//! The loss of the region destroys both the data and its backups. Nothing is left to restore in another region.
//!
//! # Example
//! ```yaml
//! regions:
//!   eu-central-1: {role: primary, …}
//!   eu-west-1: {role: secondary, …}
//! backup:
//!   store: {kind: s3, bucket: backups, region: eu-central-1}
//! ```
//!
//! # Fix
//! Point `replicateTo` and `replicaBucket` to another region, or add a second destination elsewhere. Set the `region` of each
//! directory. An RDS instance can replicate its own backups instead, with `instance.backupsTo`.
//!
//! # Source
//! R-BK-04, F-MS-13.

use std::collections::{BTreeMap, BTreeSet};

use crate::assess::backup_replica::BackupReplica;
use crate::blueprint::offer::{BackupLocation, Vendor};
use crate::blueprint::raw::{Destination, DestinationKind, Reference, Scenario, Usage};
use crate::blueprint::{ItemRef, Postgres, Region};
use crate::document::Path;
use crate::plan::targets::{Item, ObjectiveKind, ScenarioTarget, scenario_target};
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted};
use crate::scan::chain::members::DatabaseMember;
use crate::scan::chain::pgbackrest::{BackrestStanza, RepositoryOptions, literal_option};

pub(crate) static RULE: Rule = Rule {
    id: "BK004",
    name: "every-copy-in-one-region",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[
        "backup.*.region",
        "backup.*.replicateTo",
        "postgres.*.backup.to",
        "redis.*.backup.to",
    ],
    check: Check::Both(find_single_region_backups, find_colocated_repositories),
};

fn find_single_region_backups(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let primary = blueprint.primary();
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| depends_on_destinations(blueprint, cluster))
    {
        let Some(backup) = &cluster.spec.backup else { continue };
        let at = path!["postgres", cluster.name, "backup", "to"];
        if must_survive_region(blueprint, cluster) {
            let copied = cluster.spec.cross_region.is_some();
            let of_buckets = || check_buckets(blueprint, &cluster.name, &at, &backup.to, primary).filter(|_| !copied);
            findings.extend(check_directories(blueprint, &cluster.name, &at, &backup.to, copied).or_else(of_buckets));
        }
    }
    let stores = blueprint
        .redis
        .iter()
        .filter(|redis| redis.is_self_hosted())
        .chain(blueprint.memorystore_instances());
    for redis in stores.filter(|redis| redis.in_region(primary)) {
        let kept = matches!(redis.spec.usage(), Usage::Sessions | Usage::Queue);
        let Some(backup) = redis.spec.backup.as_ref().filter(|_| kept) else {
            continue;
        };
        let at = path!["redis", redis.name, "backup", "to"];
        if must_survive_region(blueprint, redis) {
            let of_buckets = || check_buckets(blueprint, &redis.name, &at, &backup.to, primary);
            findings.extend(check_directories(blueprint, &redis.name, &at, &backup.to, false).or_else(of_buckets));
        }
    }
}

/// Whether only the destinations of its `backup` could hold backups outside the primary region.
fn depends_on_destinations(blueprint: &Blueprint, cluster: &Postgres) -> bool {
    let has_dumps = cluster.spec.logical_dumps().is_some();
    let project = blueprint.spec.platform.supabase.as_ref();
    let Some(vendor) = Vendor::for_postgres(&cluster.spec) else {
        return cluster.is_self_hosted();
    };
    match vendor.offer().backup_location {
        BackupLocation::StoreRegion => {
            has_dumps && BackupReplica::find(blueprint, &ItemRef::Postgres(&cluster.name).to_string()).is_none()
        }
        BackupLocation::ProjectRegion => {
            has_dumps && project.is_none_or(|supabase| blueprint.primary().is_called(&supabase.region))
        }
        BackupLocation::Unknown => false,
    }
}

/// Whether the loss of a region is in scope for a store.
fn must_survive_region<'a, S: Into<Item<'a>> + Copy>(blueprint: &Blueprint, store: S) -> bool {
    let written = |target: &ScenarioTarget| target.at.to_string().contains("region-loss");
    let of = |objective| scenario_target(blueprint, store, objective, Scenario::RegionLoss);
    blueprint.regions.len() > 1
        || of(ObjectiveKind::Rto).as_ref().is_some_and(written)
        || of(ObjectiveKind::Rpo).as_ref().is_some_and(written)
}

/// Whether a destination is a provider's bucket in a region, without a replica elsewhere.
fn is_bucket_only_in(destination: &Destination, region: &Region) -> bool {
    matches!(destination.kind, DestinationKind::S3 | DestinationKind::Gcs)
        && destination.endpoint.is_none()
        && destination.region.as_ref().is_some_and(|name| region.is_called(name))
        && destination.replicate_to.as_ref().is_none_or(|to| region.is_called(to))
}

/// The finding if a directory is among the destinations, and none is known to outlive the primary region. With
/// `copied`, another region has the data.
fn check_directories(
    blueprint: &Blueprint,
    name: &str,
    at: &Path,
    to: &[Reference],
    copied: bool,
) -> Option<Diagnostic> {
    let region = blueprint.primary();
    let mut directories = Vec::new();
    for reference in to {
        let (_, store) = reference.parts();
        let destination = blueprint.spec.backup.get(store)?;
        let mut places = destination.region.iter().chain(&destination.replicate_to);
        if destination.kind == DestinationKind::Directory && places.all(|place| region.is_called(place)) {
            directories.push((store, destination.region.is_some()));
        } else if !is_bucket_only_in(destination, region) {
            return None;
        }
    }
    let (store, is_known) = *directories.iter().min_by_key(|(_, is_known)| *is_known)?;
    let place = Place::Value(at.index(0));
    let region = &region.name;
    let mut finding = if is_known {
        RULE.finding(place, format!("every backup of `{name}` is lost with `{region}`"))
            .because(if copied {
                "the other region keeps the data, but has no backup for a point-in-time recovery (R-BK-04)"
            } else {
                "a directory is lost with its site, and nothing is left to restore from (R-BK-04)"
            })
            .also(
                Place::Value(path!["backup", store, "region"]),
                "the directory is in this region",
            )
            .fix("add a destination elsewhere")
    } else {
        RULE.finding(
            place,
            format!("it is unknown whether a backup of `{name}` survives the loss of `{region}`"),
        )
        .because("a directory is lost with the site of its disk or file server (R-BK-04)")
        .also(Place::Key(path!["backup", store]), "this directory has no `region`")
        .fix(format!(
            "set `region: {region}` in `backup.{store}`, or the name of the other site where the directory is"
        ))
    };
    match (is_known, copied) {
        (false, _) => lower(&mut finding, Level::Warning, "the directory may be elsewhere"),
        (true, false) => lower(
            &mut finding,
            Level::Warning,
            "the storage may copy the directory elsewhere",
        ),
        (true, true) => lower(&mut finding, Level::Info, "the data itself survives"),
    }
    Some(finding)
}

fn check_buckets(
    blueprint: &Blueprint,
    name: &str,
    at: &Path,
    to: &[Reference],
    region: &Region,
) -> Option<Diagnostic> {
    let mut stores = Vec::new();
    for reference in to {
        let (_, store) = reference.parts();
        let destination = blueprint.spec.backup.get(store)?;
        if !is_bucket_only_in(destination, region) {
            return None;
        }
        stores.push(store);
    }
    let first = stores.first()?;
    // CloudNativePG and Memorystore have one destination.
    let has_one = blueprint
        .cnpg_clusters()
        .any(|cluster| at.starts_with(&path!["postgres", cluster.name]));
    let is_export = blueprint
        .memorystore_instances()
        .any(|store| at.starts_with(&path!["redis", store.name]));
    let fields = if is_export {
        "`replicateTo`"
    } else {
        "`replicateTo` and `replicaBucket`"
    };
    let instead = if has_one || is_export { "use" } else { "add" };
    let mut finding = RULE
        .finding(
            Place::Value(at.index(0)),
            format!("`{name}` and every backup of it are lost with `{}`", region.name),
        )
        .label(format!("{} of {} in `{}`", stores.len(), stores.len(), region.name))
        .because("the buckets are lost with their region, and nothing is left to restore from (R-BK-04)")
        .fix(format!(
            "set {fields} in `backup.{first}`, or {instead} a destination elsewhere"
        ));
    for store in &stores {
        finding = finding.also(
            Place::Value(path!["backup", store, "region"]),
            "the destination is in this region",
        );
    }
    Some(finding)
}

fn find_colocated_repositories(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_colocated_archives(view, findings);
    let chain = view.chain();
    let mut members: BTreeMap<usize, &[DatabaseMember<'_>]> = BTreeMap::new();
    for cluster in &chain.clusters {
        let links = cluster.members.iter().flat_map(|member| &member.stanzas);
        members.extend(links.map(|link| (link.to, cluster.members.as_slice())));
    }
    for (at, stanza) in chain.stanzas.iter().enumerate() {
        let members = members.get(&at).copied().unwrap_or_default();
        findings.extend(check_database_host(view, stanza, members).or_else(|| check_bucket_regions(view, stanza)));
    }
}

fn check_database_host(
    view: &View<'_>,
    stanza: &BackrestStanza<'_>,
    members: &[DatabaseMember<'_>],
) -> Option<Diagnostic> {
    let is_beside_data = |repository: &RepositoryOptions<'_>| {
        let is_member = |host| {
            members
                .iter()
                .any(|member| [member.address.host, member.name].contains(&Some(host)))
        };
        if repository.contains_key("host") {
            return literal_option(repository, "host").is_some_and(|host| host == "localhost" || is_member(host));
        }
        !repository.contains_key("type") || literal_option(repository, "type") == Some("posix")
    };
    if !stanza.is_on_database_host() || !stanza.repositories.values().all(is_beside_data) {
        return None;
    }
    let first = stanza.repositories.values().next()?;
    let at = first
        .get("host")
        .or_else(|| first.get("path"))
        .map_or(stanza.span, |entry| entry.value.span);
    let mut finding = RULE
        .finding(
            Place::Span(at),
            format!("every backup of `{}` is on a database host", stanza.name.escape_debug()),
        )
        .because("the loss of that host or its disk destroys the backups and the WAL archive too (R-BK-04)")
        .fix("add a repository in an object store (`repo2-type=s3`), or on a host of its own (`repo1-host`)");
    let is_local_disk = |repository: &RepositoryOptions<'_>| {
        let path = std::path::Path::new(literal_option(repository, "path").unwrap_or_default());
        stanza
            .data_directories()
            .chain(["/tmp", "/var/tmp", "/dev/shm"])
            .any(|local| path.starts_with(local))
    };
    if !stanza.repositories.values().all(is_local_disk) {
        view.mark_doubted(&mut finding, "the directory may be a mount of a file server");
    }
    Some(finding)
}

/// The files do not show the region of the database, so a single bucket may be anywhere.
fn check_bucket_regions(view: &View<'_>, stanza: &BackrestStanza<'_>) -> Option<Diagnostic> {
    let regions = stanza.repositories.values().map(|repository| {
        literal_option(repository, "s3-endpoint").filter(|host| host.ends_with(".amazonaws.com"))?;
        literal_option(repository, "s3-region")
    });
    let regions: BTreeSet<&str> = regions.collect::<Option<_>>()?;
    let region = regions.first().filter(|_| regions.len() == 1)?.escape_debug();
    let at = stanza.repositories.values().nth(1)?.get("s3-region")?.value.span;
    let mut finding = RULE
        .finding(
            Place::Span(at),
            format!(
                "every backup of `{}` is lost with `{region}`",
                stanza.name.escape_debug()
            ),
        )
        .because("all its repositories are buckets of that region (R-BK-04)")
        .fix("move one repository to another region");
    view.mark_doubted(&mut finding, "a bucket may be replicated");
    Some(finding)
}

fn find_colocated_archives(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["repos"], findings, |store| {
        let (first, others) = store.archives.split_first().filter(|_| store.object.is_some())?;
        let place = if store.archives.iter().all(|site| site.is_local) {
            "its Kubernetes cluster".to_owned()
        } else {
            let is_shared = !others.is_empty() && others.iter().all(|site| site.region == first.region);
            format!("`{}`", first.region.filter(|_| is_shared)?.escape_debug())
        };
        let title = format!("every backup of `{}` is lost with {place}", store.name.escape_debug());
        let finding = RULE
            .finding(Place::Span(first.span), title)
            .because("no backup is left to restore from (R-BK-04)")
            .fix("keep backups in an object store of another region");
        Some(doubted(finding, "the storage may be replicated"))
    });
}
