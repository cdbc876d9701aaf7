//! Read-only checks that verify each credential before an incident.

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect, StepCheck};
use super::database::SiteDatabase;
use super::database::archive::SiteArchives;
use super::site::{RecoverySite, SiteRole};

/// The checks with which a dry run finds a missing permission before it can stop a real recovery halfway.
///
/// They cover the surviving Kubernetes clusters, Route 53, git and Prometheus, in that order. The last checks verify
/// that no Argo CD ApplicationSet would undo the suspension of a region's Application.
pub(crate) fn credential_checks(builder: &ProcedureBuilder<'_>) -> Vec<StepCheck> {
    if builder.blueprint.is_run_by_providers() {
        // If providers run everything, the recovery applies no stage. Its steps have their own checks that are required
        // in a dry run, and those use the providers' credentials.
        return Vec::new();
    }

    let mut checks = Vec::new();
    let sites = builder.kubernetes_sites();
    for site in &sites {
        if matches!(site.role, SiteRole::Primary | SiteRole::Secondary) {
            checks.extend(kubernetes_checks(builder, site));
        }
    }
    checks.extend(check_route53(builder));

    let operations = &builder.blueprint.spec.operations;
    if operations.gitops.is_some() {
        let push = CommandCall::new(&["git", "push", "--dry-run", "origin", "HEAD:refs/heads/hagen/recover"]);
        checks.push(push.into_check(Expect::Succeeds, "you may push a branch"));
    }
    if let Some(address) = &operations.recovery.prometheus {
        let query = CommandCall::prometheus_query(address.as_str(), "vector(1)");
        checks.push(query.into_check(Expect::Succeeds, "the global Prometheus answers"));
    }

    for site in sites.iter().filter(|site| site.role != SiteRole::New) {
        if let Some(hold) = builder.gitops_hold(site) {
            checks.extend(hold.check_preserved());
        }
    }
    checks
}

/// The checks of the permissions in the cluster of one surviving region.
fn kubernetes_checks(builder: &ProcedureBuilder<'_>, site: &RecoverySite) -> Vec<StepCheck> {
    // A run holds a Lease in each surviving region, which keeps a second run out.
    let mut checks = vec![
        check_permission(site, "create", "leases"),
        check_permission(site, "update", "leases"),
    ];
    if site.role == SiteRole::Primary {
        // The primary region also keeps the journal in a ConfigMap, and runs Jobs such as the first backup.
        checks.extend([
            check_permission(site, "create", "configmaps"),
            check_permission(site, "update", "configmaps"),
            check_permission(site, "create", "jobs"),
        ]);
    }

    // The database that a restore replaces may be gone, so its checks could fail although the credentials work.
    // The first step of a migration checks its own permissions.
    if builder.intent.is_guided() {
        return checks;
    }
    for cluster in builder.blueprint.postgres_on_kubernetes() {
        let runs_in_region = builder.initial_role(cluster, site).is_some();
        if runs_in_region {
            checks.extend(database_checks(builder.database(cluster, site)));
        }
    }
    checks
}

/// The checks for `kubectl exec` in a database's pods and, under CloudNativePG, for its Secret and its ObjectStore.
fn database_checks(database: SiteDatabase<'_>) -> Vec<StepCheck> {
    let site = database.site;
    let description = format!("{} may run commands in {}", site.context, database.title());
    let mut checks = vec![database.member_status().into_check(Expect::Succeeds, description)];

    if let Some(cnpg) = database.as_cnpg() {
        let secret = cnpg.application_secret();
        let may_read = site.kubectl(&["auth", "can-i", "get", &secret]);
        checks.push(may_read.into_check(Expect::Succeeds, format!("{} may read {secret}", site.context)));
        if let Some(archives) = SiteArchives::new(database) {
            checks.push(check_permission(site, "patch", &archives.object_store()));
        }
    }
    checks
}

fn check_permission(site: &RecoverySite, verb: &str, resource: &str) -> StepCheck {
    site.kubectl(&["auth", "can-i", verb, resource])
        .into_check(Expect::Succeeds, format!("{} may {verb} {resource}", site.context))
}

/// Checks that the hosted zone can be read, if the recovery changes records in it.
fn check_route53(builder: &ProcedureBuilder<'_>) -> Option<StepCheck> {
    let moves_records = !builder.intent.is_guided() && !builder.dns_records().is_empty();
    if !moves_records {
        return None;
    }
    let dns = builder.blueprint.spec.route53()?;

    // Without a survivor, every stage has a placeholder for its load balancer, which the script refuses.
    let read = match builder.intent.to {
        Some(_) => ProcedureBuilder::dns_script(builder.first_stage(), &["--dry-run"]),
        None => CommandCall::new(&["aws", "route53", "get-hosted-zone", "--id", &dns.hosted_zone_id]),
    };
    let description = "Route 53 lets you read the zone (it has no dry run for changes)";
    Some(read.into_check(Expect::Succeeds, description))
}
