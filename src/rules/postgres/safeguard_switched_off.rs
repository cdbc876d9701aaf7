//! A setting stops a datastore, its failover or one of its safeguards.
//!
//! # What it finds
//! Failover is off: `cnpg.io/reconciliationLoop: disabled`, Patroni's `pause`, or a provider's switch. This is an
//! error.
//! These are warnings: the datastore is hibernated, fenced, shut down or scaled to zero; its pooler is paused; the operator
//! does not reconcile it; its PodDisruptionBudget, its isolation check or its check for an empty archive is off; its
//! backup plugin lacks `isWALArchiver`.
//!
//! In the files of Patroni, failover is also off if `nofailover` leaves fewer than two members that may lead.
//!
//! # Why it matters
//! Such settings are meant for one maintenance. Once they are committed they stay, and most show no symptom until the
//! next failure.
//!
//! # Example
//! ```yaml
//! metadata:
//!   annotations: {cnpg.io/reconciliationLoop: disabled}
//! ```
//!
//! # Fix
//! Remove the setting when the maintenance is over.
//!
//! # Source
//! F-CN-127, F-CN-130; CloudNativePG, pkg/management/postgres/archiver/archiver.go.

use super::config_files::{node_as_bool, node_at, nofailover_tag};
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::stores::model::{DataStore, Stated, StoreDuty, StorePodRole};

pub(crate) static RULE: Rule = Rule {
    id: "PG131",
    name: "safeguard-switched-off",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_switches),
};

fn find_switches(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_patroni_switches(view, findings);
    check_stores(view, &["pause", "cnpg.io/reconciliationLoop"], findings, |store| {
        let members = store.members.map(|count| (count, StoreDuty::Serving));
        let poolers = store
            .pod_counts(StorePodRole::Pooler)
            .map(|count| (count, StoreDuty::Pooling));
        let empty = poolers
            .chain(members)
            .filter(|(count, _)| count.value == 0)
            .map(|(at, duty)| at.with(duty));
        store
            .switched_off
            .iter()
            .copied()
            .chain(empty)
            .filter_map(move |switch| check_switch(store, switch))
    });
}

fn check_switch(store: &DataStore<'_>, switch: Stated<StoreDuty>) -> Option<Diagnostic> {
    let (state, why) = match switch.value {
        StoreDuty::Failover => ("does not fail over", "no standby is promoted when the primary fails"),
        StoreDuty::Serving => ("is stopped", "no instance accepts connections, and no backup is taken"),
        StoreDuty::SomeMembers => (
            "has fenced instances",
            "they are stopped, and a fenced primary is not replaced",
        ),
        StoreDuty::Pooling => ("has a stopped pooler", "no query passes through it"),
        StoreDuty::Reconciliation => ("is not repaired by its operator", "a lost instance may not be replaced"),
        StoreDuty::Fencing => (
            "does not stop an isolated primary",
            "it keeps taking writes after a failover",
        ),
        // A budget for a single member blocks every drain.
        StoreDuty::DisruptionBudget if store.members.is_some_and(|members| members.value < 2) => return None,
        StoreDuty::DisruptionBudget => ("gets no PodDisruptionBudget", "node drains may evict all pods at once"),
        StoreDuty::EmptyArchiveCheck => (
            "may overwrite another cluster's WAL",
            "the operator does not check that the archive is empty",
        ),
        StoreDuty::ArchiverCheck => (
            "names no plugin as its WAL archiver",
            "if the plugin is missing, WAL counts as archived and is lost",
        ),
        StoreDuty::Archiving
        | StoreDuty::Backups
        | StoreDuty::Authentication
        | StoreDuty::DeletionProtection
        | StoreDuty::FinalBackup
        | StoreDuty::Encryption => {
            return None;
        }
    };
    let level = if switch.value == StoreDuty::Failover {
        RULE.level
    } else {
        Level::Warning
    };
    let fix = if switch.value == StoreDuty::ArchiverCheck {
        format!("set `{}: true`", switch.field)
    } else {
        format!("change `{}`, unless a maintenance needs it right now", switch.field)
    };
    Some(
        RULE.finding_as(
            level,
            switch.place(),
            format!("`{}` {state}", store.name.escape_debug()),
        )
        .because(why)
        .fix(fix),
    )
}

fn find_patroni_switches(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for cluster in view.chain().patroni_clusters() {
        let trees = || cluster.members.iter().map(|member| member.config.tree);
        let title = format!("`{}` does not fail over", cluster.config().name().escape_debug());
        let mut pauses = trees().filter_map(|tree| node_at(tree, &["bootstrap", "dcs", "pause"]));
        if let Some(pause) = pauses.find(|pause| node_as_bool(Some(pause)) == Some(true)) {
            let mut finding = RULE
                .finding(Place::Span(pause.span), title.clone())
                .because("a paused Patroni promotes no standby when the primary fails")
                .fix("remove `pause`, and run `patronictl resume`");
            view.mark_doubted(&mut finding, "the cluster may have been resumed since it was created");
            findings.push(finding);
        }
        let tags: Vec<_> = trees().filter_map(nofailover_tag).collect();
        let Some(tag) = tags.last().filter(|_| cluster.members.len() - tags.len() < 2) else {
            continue;
        };
        let mut finding = RULE
            .finding(Place::Span(tag.span), title)
            .label("excluded from failover")
            .because("no standby in these files may be promoted when the primary fails")
            .fix("leave at least two members without `nofailover` and `failover_priority: 0`");
        // A file without a name gives its tags to every member.
        if cluster.named_count() > 0 && view.chain().confirmed_size(cluster) != Some(cluster.named_count()) {
            view.mark_doubted(&mut finding, "the files of other members may be elsewhere");
        }
        findings.push(finding);
    }
}
