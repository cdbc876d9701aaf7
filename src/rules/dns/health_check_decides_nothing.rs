//! A Route 53 health check is disabled, inverted or has a fixed result.
//!
//! # What it finds
//! - A check is disabled.
//! - A check is inverted and is not a gate. A gate probes no endpoint of a record that fails over. It is also the child
//!   of a calculated check, or has the word `gate` in its caller reference, host or path.
//! - A calculated check needs none of its children, or more than it has.
//! - A check of a CloudWatch alarm counts as healthy without data, which is all that a lost region sends.
//!
//! The finding is a warning unless the files show that a record or another check uses the check. It is always a warning
//! for an inverted check and for an alarm.
//!
//! # Why it matters
//! A disabled check counts as healthy, so Route 53 always returns its records. An inverted check removes healthy endpoints and
//! admits failed ones.
//!
//! # Example
//! ```json
//! {"CallerReference": "api-1", "HealthCheckConfig": {"Type": "HTTPS", "FullyQualifiedDomainName": "api.example.com",
//!  "Disabled": true}}
//! ```
//!
//! # Fix
//! Set `"Disabled": false` and `"Inverted": false`.
//!
//! # Source
//! F-DN-03: Route 53, health checks.

use std::collections::BTreeSet;

use crate::rules::prelude::*;
use crate::scan::route53::model::ZoneHealthCheck;

pub(crate) static RULE: Rule = Rule {
    id: "DN019",
    name: "health-check-decides-nothing",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_disabled_or_inverted_checks),
};

fn find_disabled_or_inverted_checks(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let zones = files.zones();
    let children: BTreeSet<&str> = zones
        .checks
        .iter()
        .flat_map(|check| check.children.iter().flatten().copied())
        .collect();
    let served: BTreeSet<String> = zones
        .records()
        .filter(|record| record.fails_over())
        .flat_map(|record| zones.endpoints(record))
        .collect();
    for check in &zones.checks {
        for mut finding in [check_disabled(check), check_threshold(check), check_missing_data(check)]
            .into_iter()
            .flatten()
        {
            if !zones.is_used(check) {
                files.mark_doubted(&mut finding, "the files do not show that a record uses this check");
            }
            findings.push(finding);
        }
        let Some(inverted) = check.inverted.filter(|flag| flag.value) else {
            continue;
        };
        let probes_service = check
            .endpoint
            .is_some_and(|at| served.contains(&zones.resolve(at.value)));
        if !probes_service && is_gate(check, &children) {
            continue;
        }
        let mut finding = RULE
            .finding(
                inverted.place(),
                format!("the health check {} is inverted", check.label()),
            )
            .label("healthy when its endpoint is down")
            .because(
                "an inverted check removes healthy endpoints and admits failed ones; only a gate should be inverted \
                 (F-DN-03)",
            )
            .fix(format!(
                "set {}; if this is a gate, host it elsewhere than the service and put `gate` in its `{}`",
                check.origin.assignment(inverted.field, false),
                check.origin.spell("CallerReference", "reference_name")
            ));
        files.mark_doubted(&mut finding, "the setting may be deliberate");
        findings.push(finding);
    }
}

fn check_disabled(check: &ZoneHealthCheck<'_>) -> Option<Diagnostic> {
    let disabled = check.disabled.filter(|flag| flag.value)?;
    Some(
        RULE.finding(
            disabled.place(),
            format!("the health check {} is disabled", check.label()),
        )
        .label("counts as healthy")
        .because("a disabled check counts as healthy even when its endpoint is down (F-DN-03)")
        .fix(format!("set {}", check.origin.assignment(disabled.field, false))),
    )
}

fn check_threshold(check: &ZoneHealthCheck<'_>) -> Option<Diagnostic> {
    let threshold = check
        .threshold
        .filter(|_| check.kind.is_some_and(|kind| kind.value == "CALCULATED"))?;
    let result = match threshold.value as usize {
        0 => "always",
        needed if needed > check.children.as_ref()?.len() => "never",
        _ => return None,
    };
    Some(
        RULE.finding(
            threshold.place(),
            format!("the health check {} is {result} healthy", check.label()),
        )
        .label(format!("{} children must be healthy", threshold.value))
        .because("a calculated check is healthy while at least this many of its children are")
        .fix(format!(
            "set `{}` between 1 and the number of children",
            threshold.field
        )),
    )
}

fn check_missing_data(check: &ZoneHealthCheck<'_>) -> Option<Diagnostic> {
    let status = check.without_data.filter(|status| status.value == "Healthy")?;
    let title = format!("the health check {} stays healthy when its metric stops", check.label());
    Some(
        RULE.finding_as(Level::Warning, status.place(), title)
            .label("the status without data")
            .because("a lost region sends no metrics, so its records stay in the DNS answers")
            .fix(format!(
                "set {}",
                check.origin.assignment(status.field, "\"Unhealthy\"")
            )),
    )
}

/// Whether the check is declared as a manual failover switch.
fn is_gate(check: &ZoneHealthCheck<'_>, children: &BTreeSet<&str>) -> bool {
    let has_word = |text: &str| {
        text.split(|c: char| !c.is_ascii_alphanumeric())
            .any(|word| word.eq_ignore_ascii_case("gate"))
    };
    check
        .id
        .into_iter()
        .chain(check.reference)
        .any(|id| children.contains(id))
        || [check.reference, check.host, check.path]
            .into_iter()
            .flatten()
            .any(has_word)
}
