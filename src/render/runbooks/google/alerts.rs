//! The list of the alerts in Cloud Monitoring, and the page that each one links to.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::{page_context, regions};
use crate::blueprint::raw::Severity;
use crate::blueprint::{Blueprint, ItemRef};
use crate::path;
use crate::plan::google::alerts::{self, GoogleAlertSubject};
use crate::render::Jobs;
use crate::render::runbooks::scenario::runbook_file;

#[derive(Serialize)]
struct GoogleAlertPage {
    name: &'static str,
    when: &'static str,
    means: &'static str,
    severity: Severity,
    hold: String,
    /// Each subject with the pages that have its steps.
    subjects: BTreeMap<String, Vec<(String, String)>>,
}

#[derive(Serialize)]
struct GoogleAlertList<'a> {
    alerts: Vec<&'a GoogleAlertPage>,
    pager: Option<&'a str>,
    mailbox: Option<&'a str>,
    has_dashboard: bool,
    /// The items without an alert.
    unwatched: BTreeSet<String>,
}

/// The title and the name of the pages about a subject.
fn runbook_links(blueprint: &Blueprint, subject: &GoogleAlertSubject) -> Vec<(String, String)> {
    vec![match subject {
        GoogleAlertSubject::Region(region, item) => {
            let lost = (
                format!("{region} is lost"),
                format!("{}region-{region}", regions::page_prefix(blueprint)),
            );
            return blueprint
                .cloud_run()
                .next()
                .map(|_| lost)
                .into_iter()
                .chain(runbook_links(blueprint, item))
                .collect();
        }
        GoogleAlertSubject::Service(name) => (format!("{name} on Cloud Run"), format!("cloud-run-{name}")),
        GoogleAlertSubject::Store(name) => (format!("{name} on Memorystore"), format!("memorystore-{name}")),
        GoogleAlertSubject::Bucket(_) => ("Replicas, backups and their alerts".to_owned(), "copies".to_owned()),
        GoogleAlertSubject::Host(_) => ("The global load balancer".to_owned(), "google-balancer".to_owned()),
        GoogleAlertSubject::Switch(name) => (format!("Switch {name}"), format!("switch-{name}")),
        GoogleAlertSubject::Counter(_) => ("The system runs degraded".to_owned(), "degraded".to_owned()),
    }]
}

fn unmonitored_items(blueprint: &Blueprint) -> BTreeSet<String> {
    let spec = &blueprint.spec;
    let services = spec
        .services
        .iter()
        .filter(|(_, item)| !spec.creates_cloud_run(item))
        .map(|(name, _)| ItemRef::Service(name.as_str()).to_string());
    let stores = spec
        .redis
        .iter()
        .filter(|(_, item)| !spec.creates_memorystore(item))
        .map(|(name, _)| ItemRef::Redis(name.as_str()).to_string());
    let switches = spec
        .switches
        .iter()
        .filter(|(_, item)| item.metric.is_none())
        .map(|(name, _)| format!("switches.{name}"));
    let clusters = spec
        .postgres
        .keys()
        .map(|name| ItemRef::Postgres(name.as_str()).to_string());
    services
        .chain(stores)
        .chain(switches)
        .chain(clusters)
        .chain(
            spec.external
                .keys()
                .map(|name| ItemRef::External(name.as_str()).to_string()),
        )
        .collect()
}

pub(super) fn render_pages(blueprint: &Blueprint, jobs: &mut Jobs<'_>) {
    let Some(monitoring) = blueprint.spec.cloud_monitoring() else {
        return;
    };
    let mut all: BTreeMap<&str, GoogleAlertPage> = BTreeMap::new();
    for policy in alerts::alert_policies(blueprint) {
        let kind = policy.kind;
        let severity = policy.severity;
        let hold = policy.hold.to_string();
        let new = GoogleAlertPage {
            name: kind.name,
            when: kind.when,
            means: kind.means,
            severity,
            hold,
            subjects: BTreeMap::new(),
        };
        all.entry(kind.name)
            .or_insert(new)
            .subjects
            .insert(policy.subject.title(), runbook_links(blueprint, &policy.subject));
    }
    for (name, alert) in &all {
        jobs.push(
            runbook_file(
                &format!("{name}/README"),
                "runbooks/google/alert.md.tera",
                vec![path!["monitoring"]],
            ),
            alert,
        );
    }
    let [pager, mailbox] =
        alerts::recipients(&blueprint.spec.operations).map(|contact| contact.map(|(name, _)| name.as_str()));
    let list = GoogleAlertList {
        alerts: all.values().collect(),
        pager,
        mailbox,
        has_dashboard: monitoring.dashboards,
        unwatched: unmonitored_items(blueprint),
    };
    jobs.push(
        runbook_file(
            "google-monitoring",
            "runbooks/google/monitoring.md.tera",
            vec![path!["monitoring"]],
        ),
        &page_context(blueprint, list),
    );
}
