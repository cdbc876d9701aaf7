//! Buckets, roles and records in AWS.
//!
//! A root module names what another one creates by its ARN, which follows from the blueprint. So none reads another
//! region.

mod buckets;
mod policy;
mod roles;
mod route53;

use super::Roots;
use crate::plan::{Plan, aws};

/// Adds what `platform.aws` and `dns.managedBy` ask for.
pub(super) fn add_resources(plan: &Plan<'_>, roots: &mut Roots) {
    let blueprint = plan.blueprint;
    route53::add_records(plan, roots);
    let Some(settings) = &blueprint.spec.platform.aws else {
        return;
    };
    let account = policy::Account(&settings.account);
    let stores = aws::s3_stores(blueprint);
    for store in stores.values() {
        buckets::add_buckets(blueprint, account, store, roots);
        roles::add_replication_role(account, store, roots);
    }
    for workload in aws::iam_workloads(blueprint, &stores).values() {
        roles::add_workload_role(blueprint, account, workload, &stores, roots);
    }
    roots.record_setting("aws", "aws_account", account.0);
}
