//! A variable still names the Service of a datastore that the blueprint has replaced.
//!
//! # What it finds
//! A variable, a command line or an entry of `files` holds the address of a database or a Redis, and `needs` does not account for it.
//! Either the blueprint has no Service of that name, but has a datastore of the same kind. Or the address belongs to a datastore
//! of the blueprint, and the service needs another one instead.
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
//! Copy the data first. Then take the value from the dependency: `DB_HOST: {from: postgres.main, text: "{host}"}`. If the service
//! uses both datastores, describe the other one under `stores`, and add it to `needs`. In a sidecar or an init container,
//! spell out the new host, because the service's `env` does not reach a container with an image of its own.
//!
//! # Source
//! Kubernetes, "DNS for Services and Pods".

use crate::knowledge::setting::SettingName;
use crate::plan::wiring::{StaleAddress, address_placeholder, find_wiring_gaps};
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

fn find_stale_addresses(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for stale in find_wiring_gaps(blueprint).stale {
        let successor = &stale.successor;
        let label = match &stale.former {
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
        let reason = format!(
            "the backups and verdicts of `{successor}` do not cover data that is written to `{}`, and the connection \
             fails once that Service is gone",
            stale.host
        );
        findings.push(finding.because(reason).fix(describe_fix(blueprint, &stale)));
    }
}

/// Whether `env` accepts the name of a variable. Others, such as `GITEA__database__HOST`, stay in the container's list.
fn fits_env(name: &str) -> bool {
    name.chars()
        .all(|c| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_')
}

fn describe_fix(blueprint: &Blueprint, stale: &StaleAddress<'_>) -> String {
    let StaleAddress { successor, host, .. } = stale;
    let placeholder = address_placeholder(blueprint, successor);
    let entry = |name: &str, text: &str| format!("`env: {{{name}: {{from: {successor}, text: \"{text}\"}}}}`");
    let edit = match (&stale.setting, &stale.container) {
        // hagen fills no placeholder in a file, and `env` does not reach a container with an image of its own.
        (SettingName::File(_), _) | (_, Some(_)) => match stale.successor_host(blueprint) {
            Some(address) => format!("replace the host by `{address}`"),
            None => "replace the host by its address".to_owned(),
        },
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
    let need = if stale.is_needed { "" } else { "add it to `needs`, " };
    let alternative = if stale.former.is_some() {
        "add it to `needs`"
    } else {
        "add it to `stores` and to `needs`"
    };
    format!("copy any existing data to `{successor}`, {need}and then {edit}; to keep using `{host}`, {alternative}")
}
