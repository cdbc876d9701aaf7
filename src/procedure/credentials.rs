//! Read-only checks that verify each credential before an incident.

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect, StepCheck};
use super::database::archive::SiteArchives;
use super::database::cnpg::CnpgDatabase;
use super::site::SiteRole;

pub(crate) fn credential_checks(builder: &ProcedureBuilder<'_>) -> Vec<StepCheck> {
    let mut checks = Vec::new();
    if builder.blueprint.is_run_by_providers() {
        // No stage is applied. The standing checks of the steps try the providers' credentials.
        return checks;
    }
    let mut works =
        |call: CommandCall, description: String| checks.push(call.into_check(Expect::Succeeds, description));
    for site in builder
        .kubernetes_sites()
        .iter()
        .filter(|site| matches!(site.part, SiteRole::Primary | SiteRole::Living))
    {
        let own = [
            ("create", "leases"),
            ("update", "leases"),
            ("create", "configmaps"),
            ("update", "configmaps"),
            ("create", "jobs"),
        ];
        for (verb, resource) in own
            .into_iter()
            .filter(|(_, it)| site.part == SiteRole::Primary || *it == "leases")
        {
            works(
                site.kubectl(&["auth", "can-i", verb, resource]),
                format!("{} may {verb} {resource}", site.context),
            );
        }
        // The database of a restore may be gone.
        if builder.intent.restore.is_some() {
            continue;
        }
        for cluster in builder
            .blueprint
            .postgres_on_kubernetes()
            .filter(|cluster| builder.initial_role(cluster, site).is_some())
        {
            let here = builder.database(cluster, site);
            works(
                here.member_status(),
                format!("{} may run commands in {}", site.context, here.title()),
            );
            if let Some(secret) = here.as_cnpg().map(CnpgDatabase::application_secret) {
                works(
                    site.kubectl(&["auth", "can-i", "get", &secret]),
                    format!("{} may read {secret}", site.context),
                );
                if let Some(store) = SiteArchives::new(here).map(|archives| archives.object_store()) {
                    let description = format!("{} may patch {store}", site.context);
                    works(site.kubectl(&["auth", "can-i", "patch", &store]), description);
                }
            }
        }
    }
    let moves_records = builder.intent.restore.is_none() && !builder.dns_records().is_empty();
    if let Some(dns) = builder.blueprint.spec.route53().filter(|_| moves_records) {
        // Without a survivor, every stage has a placeholder for its load balancer, which the script refuses.
        let read = match builder.intent.to {
            Some(_) => ProcedureBuilder::dns_script(builder.first_stage(), &["--dry-run"]),
            None => CommandCall::new(&["aws", "route53", "get-hosted-zone", "--id", &dns.hosted_zone_id]),
        };
        works(
            read,
            "Route 53 lets you read the zone (it has no dry run for changes)".into(),
        );
    }
    let operations = &builder.blueprint.spec.operations;
    if operations.gitops.is_some() {
        works(
            CommandCall::new(&["git", "push", "--dry-run", "origin", "HEAD:refs/heads/hagen/recover"]),
            "you may push a branch".into(),
        );
    }
    if let Some(address) = &operations.recovery.prometheus {
        works(
            CommandCall::prometheus_query(address.as_str(), "vector(1)"),
            "the global Prometheus answers".into(),
        );
    }
    let held = builder
        .kubernetes_sites()
        .into_iter()
        .filter(|site| site.part != SiteRole::New);
    checks.extend(held.filter_map(|site| builder.gitops_hold(&site)?.check_preserved()));
    checks
}
