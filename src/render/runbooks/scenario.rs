//! The kinds of incident that have a page.

use crate::document::Path;
use crate::render::{ArtifactKind, File};

/// A kind of incident.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::render) struct RunbookScenario {
    /// The name of its pages, without `.md`.
    pub name: &'static str,
    pub title: &'static str,
    /// Shown on the start page.
    pub symptom: &'static str,
    pub template: &'static str,
    /// The templates for Patroni, CloudNativePG, a replicated and a standalone Redis, if they have steps of their own.
    pub store_templates: Option<[&'static str; 4]>,
}

/// Defines each scenario, and `ALL`. The paths of the templates follow from the name.
macro_rules! scenarios {
    (@system $name:literal) => { None };
    (@stores $name:literal) => {
        Some([
            concat!("runbooks/postgres/", $name, ".md.tera"),
            concat!("runbooks/cloudnative-pg/", $name, ".md.tera"),
            concat!("runbooks/redis/", $name, ".md.tera"),
            concat!("runbooks/redis/standalone/", $name, ".md.tera"),
        ])
    };
    ($($id:ident, $reach:ident, $name:literal, $title:literal, $symptom:literal;)*) => {
        $(pub(in crate::render) const $id: RunbookScenario = RunbookScenario {
            name: $name,
            title: $title,
            symptom: $symptom,
            template: concat!("runbooks/", $name, ".md.tera"),
            store_templates: scenarios!(@$reach $name),
        };)*
        /// In the order of the start page: a cause comes before its effects.
        pub(in crate::render) const ALL: &[RunbookScenario] = &[$($id),*];
    };
}

scenarios! {
    ZONE, system, "zone", "A zone or a machine is lost", "One machine is down, or all machines of a zone are.";
    PARTITION, stores, "network-partition", "The network is partitioned",
        "Machines run but do not reach each other. Replication has stopped, or there are two primaries.";
    DEPLOYMENT, system, "bad-deployment", "A deployment went wrong", "The trouble began with a release or a change.";
    CERTIFICATE, stores, "expired-certificate", "A certificate expires",
        "TLS handshakes fail: \"certificate has expired\", \"certificate verify failed\".";
    DISK, stores, "full-disk", "A disk is full", "A disk fills, or a log says \"No space left on device\".";
    PRIMARY, stores, "primary-lost", "The primary is lost", "A datastore refuses writes, or has failed over.";
    REPLICA, stores, "replica-lost", "A replica is lost or behind",
    "Writes work, but a replica is down or returns old data.";
    CORRUPTION, stores, "data-corruption", "Data is wrong or gone", "Data was deleted, overwritten or damaged.";
    OVERLOAD, stores, "overload", "The load is too high",
    "Answers are slow. Connections, memory or transaction ids run out.";
    SERVICE, system, "service-down", "A service fails", "Clients get errors or no answer, and you do not know why.";
    DEGRADED, system, "degraded", "The system runs degraded",
    "A fallback is in use, a switch is on, or you want to turn one on.";
    BACKUPS, stores, "lost-backups", "Backups fail or are lost",
    "A backup or a restore test fails, or a repository is gone.";
    MONITORING, system, "monitoring", "Monitoring fails", "Metrics are missing, or alerts do not arrive.";
    DRILL, system, "drill", "A drill runs or is due", "An alert names a drill.";
    INCIDENT, stores, "incident", "Run the incident", "Nothing above fits, or you need help.";
}

/// The page `runbooks/NAME.md`.
pub(in crate::render) fn runbook_file<'a>(name: &str, template: &'static str, origins: Vec<Path>) -> File<'a> {
    File {
        path: format!("runbooks/{name}.md"),
        kind: ArtifactKind::Markdown,
        region: None,
        template,
        origins,
    }
}
