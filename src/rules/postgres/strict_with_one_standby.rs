//! Strict replication with a single standby stops all writes when that standby restarts.
//!
//! # What it finds
//! `replication: synchronous-strict` in a cluster with fewer than three instances in the primary region.
//! A single instance is an error, also in a region that would take over: it never confirms a commit.
//!
//! In files: Patroni's synchronous mode needs every standby that lacks `nosync`, or more. The files of the members, a
//! router or a StatefulSet give their number. Or `synchronous_standby_names` waits for all that it names.
//! For an operator's cluster, the rule uses its number of instances.
//!
//! # Why it matters
//! In strict mode nothing is committed without a standby. With two instances the only standby is unavailable whenever it
//! restarts, is upgraded or moves to another node. Routine maintenance then stops writes, so two instances are less available
//! than one.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main: {members: 2, replication: synchronous-strict}
//! ```
//!
//! # Fix
//! Use three instances, so that one standby can be down.
//!
//! # Source
//! X-PT-12: Patroni, docs/replication_modes.rst.

use super::config_files::{PgServerConfig, bootstrap_dcs, is_synchronous, node_as_bool, node_at};
use crate::blueprint::raw::Replication;
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::chain::address::literal;
use crate::scan::chain::members::DatabaseCluster;
use crate::scan::objects::int_at;
use crate::scan::stores::model::StoreReplication;

pub(crate) static RULE: Rule = Rule {
    id: "PG008",
    name: "strict-with-one-standby",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &["postgres.*.replication", "postgres.*.members", "postgres.*.hosts"],
    check: Check::Both(find_strict_mode_with_one_standby, find_scarce_standbys_in_files),
};

fn find_strict_mode_with_one_standby(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        // `merged_clusters` checks the block's own replication settings.
        let is_kept = blueprint.merged_cluster(cluster).keeps_replication();
        if is_kept || cluster.spec.replication() != Replication::SynchronousStrict {
            continue;
        }
        let at = path!["postgres", cluster.name];
        let place = if cluster.on_kubernetes() {
            Place::Value(at.key("members"))
        } else {
            Place::Key(at.key("hosts"))
        };
        let mut regions = blueprint.regions.iter().filter(|region| cluster.role(region).is_some());
        if let Some(region) = regions.find(|region| cluster.member_count(region) == 1) {
            let when = if region.is_primary() {
                String::new()
            } else {
                format!(" once `{}` takes over", region.name)
            };
            let title = format!("`{}` never confirms a commit{when}: it has no standby", cluster.name);
            let finding = RULE
                .finding(Place::Value(at.key("replication")), title)
                .also(place.clone(), format!("1 in `{}`", region.name))
                .because("in strict mode every commit waits for a standby of the same region (X-PT-12)")
                .fix("use 3 instances, or `replication: synchronous`");
            findings.push(Diagnostic {
                level: Level::Error,
                ..finding
            });
        }
        let members = cluster.member_count(blueprint.primary());
        if members != 2 {
            continue;
        }
        let standbys = members.saturating_sub(1);
        findings.push(
            RULE.finding(
                Place::Value(at.key("replication")),
                format!("writes to `{}` stop whenever one instance is down", cluster.name),
            )
            .also(place, format!("{members} in `{}`", blueprint.primary().name))
            .because(format!(
                "{members} instances − 1 primary = {standbys} standby: commits block until it is back (X-PT-12)"
            ))
            .fix("use 3 instances, or `replication: synchronous`"),
        );
    }
}

fn find_scarce_standbys_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_scarce_standbys_in_stores(view, findings);
    for cluster in &view.chain().clusters {
        findings.extend(check_patroni_cluster(view, cluster).or_else(|| check_named_standbys(cluster.config())));
    }
}

fn check_patroni_cluster(view: &View<'_>, cluster: &DatabaseCluster<'_>) -> Option<Diagnostic> {
    let trees = || cluster.members.iter().map(|member| member.config.tree);
    let confirmed = view.chain().confirmed_size(cluster);
    let size = confirmed.or_else(|| Some(cluster.named_count()).filter(|count| *count > 1))?;
    let excluded = trees()
        .filter(|tree| node_as_bool(node_at(tree, &["tags", "nosync"])) == Some(true))
        .count();
    // A file without a name gives its tags to every member.
    let excluded = if cluster.named_count() == 0 {
        excluded * size
    } else {
        excluded
    };
    let standbys = size.saturating_sub(excluded + 1);
    let name = cluster.config().name().escape_debug();
    let mut finding = trees()
        .filter(|tree| is_synchronous(tree))
        .filter_map(bootstrap_dcs)
        .find_map(|dcs| {
            let strict = dcs
                .get("synchronous_mode_strict")
                .filter(|strict| node_as_bool(Some(strict)) == Some(true));
            let wanted = int_at(dcs, &["synchronous_node_count"]).unwrap_or(1) as usize;
            if let Some(strict) = strict.filter(|_| standbys <= 1) {
                return Some(
                    RULE.finding(
                        Place::Span(strict.span),
                        format!("writes to `{name}` stop whenever one member is down"),
                    )
                    .because(format!(
                        "of {size} members, {standbys} can be the standby that commits wait for (X-PT-12)"
                    ))
                    .fix("use 3 members without `nosync`, or set `synchronous_mode_strict: false`"),
                );
            }
            let at = dcs
                .get("synchronous_node_count")
                .or_else(|| dcs.get("synchronous_mode"))?;
            (size > 1 && (wanted > standbys || strict.is_some() && wanted == standbys)).then(|| {
                RULE.finding(Place::Span(at.span), format!("`{name}` has no standby to spare"))
                    .label(format!("asks for {wanted} of {standbys} eligible standbys"))
                    .because(
                        "when a standby fails, commits wait until Patroni drops it, and are then confirmed by fewer \
                         standbys (X-PT-12)",
                    )
                    .fix("add a member without `nosync`, or lower `synchronous_node_count`")
            })
        })?;
    if confirmed.is_none() {
        view.mark_doubted(&mut finding, "the files of other members may be elsewhere");
    }
    Some(finding)
}

fn check_named_standbys(server: PgServerConfig<'_>) -> Option<Diagnostic> {
    let setting = server
        .setting("synchronous_standby_names")
        .filter(|_| !is_synchronous(server.tree))?;
    let text = literal(setting.text).filter(|text| !text.contains('*'))?;
    let (count, names) = text.split_once('(').unwrap_or(("1", text));
    let wanted: usize = count.split_whitespace().last()?.parse().ok()?;
    let named: usize = names.split(',').count();
    (wanted >= named).then(|| {
        RULE.finding(setting.place(), "writes stop whenever one standby is down")
            .label(format!("waits for {wanted} of {named}"))
            .because("PostgreSQL confirms no commit until that many standbys have it (X-PT-12)")
            .fix("name one standby more than commits wait for: `ANY 1 (a, b)`")
    })
}

fn find_scarce_standbys_in_stores(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(
        view,
        &["instances", "numberOfInstances", "synchronous", "patroni"],
        findings,
        |store| {
            let members = store.members?;
            let mode = store.replication.filter(|_| store.object.is_some())?;
            let StoreReplication::Synchronous {
                standbys: needed,
                strict: true,
            } = mode.value
            else {
                return None;
            };
            let standbys = members.value.checked_sub(1)?;
            let name = store.name.escape_debug();
            let (level, title) = if needed > standbys {
                (
                    Level::Error,
                    format!("`{name}` never confirms a commit: it has too few standbys"),
                )
            } else {
                (
                    RULE.level,
                    format!("writes to `{name}` stop whenever one standby is down"),
                )
            };
            (needed >= standbys).then(|| {
                RULE.finding_as(level, mode.place(), title)
                    .also(members.place(), "the number of instances, including the primary")
                    .because(format!(
                        "every commit waits for {needed} of {standbys} standbys (X-PT-12)"
                    ))
                    .fix(format!(
                        "set `{}` to {}, or relax `{}`",
                        members.field,
                        needed.saturating_add(2),
                        mode.field
                    ))
            })
        },
    );
}
