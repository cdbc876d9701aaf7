//! What the rendered tree expects of the parts of a platform that others run.

use super::alerts::global::WATCHDOG;
use super::alerts::time::group_wait;
use super::calls;
use crate::blueprint::Blueprint;
use crate::blueprint::raw::Severity;
use crate::document::Path;
use crate::path;

/// The prerequisites of every cluster, each with the field that asks for it.
pub(super) fn platform_prerequisites(blueprint: &Blueprint) -> Vec<(Path, String)> {
    let mut all = Vec::new();
    for service in calls::kubernetes_workloads(blueprint) {
        if let Some(id) = service.azure_client_id() {
            let text = format!(
                "Azure Workload Identity, and on the identity {id} a federated credential for each cluster's issuer \
                 with the subject system:serviceaccount:{}:{}.",
                blueprint.namespace, service.name
            );
            all.push((path!["services", &service.name, "workloadIdentity"], text));
        }
    }
    if blueprint.has_existing_alertmanager() {
        let text = format!(
            "Routes in your Alertmanager for the alerts with system={}: severity=critical to a pager, with a \
             group_wait of at most {}; severity=warning to mail or chat; and {WATCHDOG}, which always fires, to a \
             dead-man's switch.",
            blueprint.name,
            group_wait(Severity::Critical)
        );
        all.push((path!["monitoring", "alertmanager", "existing"], text));
    }
    all
}
