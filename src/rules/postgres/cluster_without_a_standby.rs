//! A database, or its pooler, runs as a single instance.
//!
//! # What it finds
//! A database of an operator or a provider has one instance. A replica of another database is not reported. The rule also
//! reports a pooler with one pod in front of several instances.
//!
//! A patroni.yml counts as one instance if its StatefulSet has one pod, or its router has one server.
//!
//! # Why it matters
//! Nothing can take over when the instance, its node or its zone fails. Every upgrade is an outage too.
//!
//! # Example
//! ```yaml
//! spec:
//!   instances: 1
//! ```
//!
//! # Fix
//! Run at least two instances in different zones, and two pods of the pooler.
//!
//! # Source
//! F-PT-14.

use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::chain::settings::key_place;
use crate::scan::stores::model::{DataStore, StoreEngine, StorePodRole};

pub(crate) static RULE: Rule = Rule {
    id: "PG130",
    name: "cluster-without-a-standby",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_single_instances),
};

fn find_single_instances(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // A blueprint is judged by its targets instead.
    if view.is_hand_written() {
        find_lone_patroni_members(view, findings);
    }
    check_stores(view, &["instances", "numberOfInstances"], findings, check_members);
    check_stores(view, &["proxy", "connectionPooler"], findings, |store| {
        let has_standbys = store.members.is_some_and(|members| members.value > 1);
        store
            .pod_counts(StorePodRole::Pooler)
            .filter(move |pods| has_standbys && pods.value == 1)
            .map(move |pods| {
                RULE.finding(
                    pods.place(),
                    format!("the pooler of `{}` has one pod", store.name.escape_debug()),
                )
                .because(
                    "its clients lose the database whenever that pod restarts, although the database instances are \
                     healthy",
                )
                .fix(format!("set `{}` to 2 or more", pods.field))
            })
    });
}

fn check_members(store: &DataStore<'_>) -> Option<Diagnostic> {
    let takes_writes = store.engine != StoreEngine::Redis && !store.is_standby && !store.is_restore_form;
    let members = store.members.filter(|members| members.value == 1 && takes_writes)?;
    Some(
        RULE.finding(
            members.place(),
            format!("`{}` has one instance and cannot fail over", store.name.escape_debug()),
        )
        .because("the database is down whenever that instance, its node or its zone is down")
        .fix(format!("add a standby in another zone with `{}`", members.field)),
    )
}

fn find_lone_patroni_members(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    for cluster in chain
        .patroni_clusters()
        .filter(|it| chain.confirmed_size(it) == Some(1) && !it.is_standby())
    {
        let title = format!(
            "`{}` has one instance and cannot fail over",
            cluster.config().name().escape_debug()
        );
        let mut finding = RULE
            .finding(key_place(cluster.config().tree, &["scope"]), title)
            .because("the database is down whenever that instance, its node or its zone is down")
            .fix("run a standby in another zone, and route to it");
        if let Some(backend) = chain.backends_of(cluster).next().filter(|_| cluster.replicas.is_none()) {
            finding = finding.also(
                Place::Span(backend.section.entry.key_span),
                "the router knows one server",
            );
        }
        findings.push(finding);
    }
}
