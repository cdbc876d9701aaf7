//! A variable still names the Service of a datastore that the blueprint has replaced.
//!
//! # What it finds
//! A variable, a command line or an entry of `files` holds the address of a database or a Redis, and `needs` does not account for it.
//! Either the blueprint has no Service of that name, but has a datastore of the same kind. Or the address belongs to a datastore
//! of the blueprint, and the service needs another one instead.
//!
//! While a cluster has `migrateFrom`, the rule finds each service or job that the cutover would leave on the read-only
//! source: it spells out the source's host, reads its address from the source's Secret, or needs the source but not the
//! new cluster. The source's own pods are exempt, and so is a client that names a database which is not migrated. The
//! rule also finds a setting that spells out the host of the new cluster, which is still empty, and a
//! `migrateFrom.host` that is a Service of the source's primary and its standbys.
//!
//! # Why it matters
//! While the former Service exists, the application writes to a database that the new backups do not cover. When it is deleted,
//! the application stops. If only some clients have moved, their writes are split between two databases.
//!
//! # Example
//! ```yaml
//! services:
//!   web:
//!     needs: {postgres.main: {}}
//!     env: {DB_HOST: shop-postgresql}
//! ```
//!
//! # Fix
//! Take the value from the dependency: `DB_HOST: {from: postgres.main, text: "{host}"}`. If the service
//! uses both datastores, describe the other one under `stores`, and add it to `needs`. A sidecar or an init container
//! gets such a variable through an `env` entry that has only the name.
//!
//! If the data is still in another PostgreSQL, set `migrateFrom` in the same change, and then run `hagen recover plan
//! --migrate`. For any datastore other than CloudNativePG, copy the data yourself before you change the variable.
//!
//! # Source
//! Kubernetes, "DNS for Services and Pods".

use crate::knowledge::setting::SettingName;
use crate::plan::wiring::{
    CutoverCause, CutoverGap, SharedHost, StaleAddress, address_placeholder, describe_move, find_wiring_gaps,
};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT104",
    name: "variable-names-a-replaced-service",
    group: Group::Resilience,
    level: Level::Warning,
    security: false,
    fields: &["services.*.needs", "services.*.env"],
    check: Check::Blueprint(find_stale_addresses),
};

const STAYS_ON_SOURCE: &str = "the cutover leaves it on the source, where writes then fail and the data gets stale";

fn find_stale_addresses(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let gaps = find_wiring_gaps(blueprint);
    findings.extend(gaps.cutover.iter().filter_map(|gap| cutover_finding(blueprint, gap)));
    findings.extend(gaps.shared_hosts.iter().map(shared_host_finding));
    for stale in gaps.stale {
        let successor = &stale.successor;
        let label = match &stale.former {
            _ if stale.is_source => format!("leads to the source in `{successor}.migrateFrom`"),
            Some(former) => format!("leads to `{former}`, which is not in `needs`"),
            None => "the blueprint has no such Service".to_owned(),
        };
        let mut finding = RULE
            .finding(Place::Value(stale.at.clone()), stale.describe())
            .label(label);
        if stale.is_needed {
            let need = path!["services", stale.service.name, "needs", successor];
            finding = finding.also(Place::Key(need), "the datastore that it needs");
        }
        let reason = if stale.is_source {
            STAYS_ON_SOURCE.to_owned()
        } else {
            format!(
                "the backups and verdicts of `{successor}` do not cover data that is written to `{}`, and the \
                 connection fails once that Service is gone",
                stale.host
            )
        };
        findings.push(finding.because(reason).fix(describe_fix(blueprint, &stale)));
    }
}

fn shared_host_finding(shared: &SharedHost) -> Diagnostic {
    let SharedHost { cluster, service, pods } = shared;
    let at = path!["postgres", cluster, "migrateFrom", "host"];
    let (fault, label) = match pods {
        Some(pods) => ("also leads to standbys", format!("selects all {pods} pods")),
        None => (
            "seems to lead to standbys",
            "charts and operators give this name to the replicas".to_owned(),
        ),
    };
    let title = format!("the Service `{service}` in `postgres.{cluster}.migrateFrom` {fault}");
    RULE.finding(Place::Value(at), title)
        .label(label)
        .because("the clients get this host with the next apply, and their writes fail whenever they reach a standby")
        .fix("set `host` to the primary's pod, as POD.HEADLESS-SERVICE, or to a Service that selects only the primary")
}

/// Whether `env` accepts the name of a variable. Others, such as `database.host`, stay in the container's list.
fn fits_env(name: &str) -> bool {
    name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

fn cutover_finding(blueprint: &Blueprint, gap: &CutoverGap<'_>) -> Option<Diagnostic> {
    let cluster = &gap.cluster;
    let at = gap.at.clone();
    let (place, reason) = match gap.cause {
        CutoverCause::NeedsSource(_) => (Place::Key(at), STAYS_ON_SOURCE),
        CutoverCause::SourceSecret(_) => (Place::Value(at), STAYS_ON_SOURCE),
        CutoverCause::EarlyHost(_) => (
            Place::Value(at),
            "the service does not see its data there, and the migration refuses a cluster that has tables",
        ),
        // RT103 reports these causes.
        CutoverCause::Login(_) | CutoverCause::File { .. } => return None,
    };
    let edit = format!(
        "list `{cluster}` in `needs`, and take the address and the login from it instead, as in \
         `env: {{YOUR_VARIABLE: {{from: {cluster}, text: \"{{host}}\"}}}}`"
    );
    let fix = describe_move(blueprint, cluster, &edit);
    Some(RULE.finding(place, gap.describe()).because(reason).fix(fix))
}

fn describe_fix(blueprint: &Blueprint, stale: &StaleAddress<'_>) -> String {
    let StaleAddress { successor, host, .. } = stale;
    let placeholder = address_placeholder(blueprint, successor);
    let entry = |name: &str, text: &str| format!("`env: {{{name}: {{from: {successor}, text: \"{text}\"}}}}`");
    let edit = match (&stale.setting, &stale.container) {
        // hagen fills no placeholder in a file.
        (SettingName::File(_), _) => match stale.successor_host(blueprint) {
            Some(address) => format!("replace the host by `{address}`"),
            None => "replace the host by its address".to_owned(),
        },
        (SettingName::Variable(_) | SettingName::CommandLine, Some(_)) => format!(
            "replace the host by `$(NEW_HOST)`, begin the container's `env` with `{{name: NEW_HOST}}`, and give the \
             service {}",
            entry("NEW_HOST", placeholder)
        ),
        (SettingName::Variable(name), None) if fits_env(name) && stale.is_url => {
            format!(
                "replace this variable by {}, with `{placeholder}` for the host",
                entry(name, "…")
            )
        }
        (SettingName::Variable(name), None) if fits_env(name) => {
            format!("replace this variable by {}", entry(name, placeholder))
        }
        (SettingName::Variable(_) | SettingName::CommandLine, None) => {
            format!(
                "replace the host by `$(NEW_HOST)`, with {}",
                entry("NEW_HOST", placeholder)
            )
        }
    };
    let need = if stale.is_needed {
        String::new()
    } else {
        format!("add `{successor}` to `needs`, and ")
    };
    // `migrateFrom` does not reach a host in a file, so an earlier edit would lead to the empty cluster.
    let fix = if !matches!(stale.setting, SettingName::File(_)) {
        describe_move(blueprint, successor, &format!("{need}{edit}"))
    } else if stale.is_source {
        format!(
            "{need}let the program read the host from a variable that comes from `{successor}`; otherwise {edit} at \
             the cutover of `--migrate`, but no earlier"
        )
    } else {
        format!("{need}{edit} once any existing data is in `{successor}`")
    };
    if stale.is_source {
        return fix;
    }

    let alternative = if stale.former.is_some() {
        "add it to `needs`"
    } else {
        "add it to `stores` and to `needs`"
    };
    format!("{fix}; to keep using `{host}`, {alternative}")
}
