//! Whether a cluster has the prerequisites of a region, for `preflight` and `recover ready`.
//!
//! These checks keep no list of what a blueprint needs. They read that from the plan and from the rendered objects.

pub(crate) mod report;

mod apis;
mod check;
mod controllers;
mod references;
mod secrets;
mod storage;
mod workloads;
mod zones;

use super::result::ReadyResult;
pub(crate) use check::ClusterCheck;

/// Returns the results in the order in which a user would repair them.
pub(crate) fn check_cluster(check: &ClusterCheck<'_>) -> Vec<ReadyResult> {
    let workloads = workloads::rendered_workloads(check.objects);
    let mut kinds = apis::discover_kinds(check);

    let mut results = vec![apis::check_server_version(check)];
    results.extend(controllers::check_operators(check, &mut kinds));
    results.extend(apis::check_kinds(&kinds));
    results.extend(apis::check_metrics(check));
    results.extend(zones::check_nodes(check, &workloads));
    results.extend(storage::check_classes(check, &workloads));
    results.extend(references::check_references(check, &workloads));
    results.extend(secrets::check_secrets(check, &workloads));
    results
}
