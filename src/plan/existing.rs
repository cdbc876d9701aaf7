//! What the rendered tree expects of the parts of a platform that others run.

use super::calls;
use crate::blueprint::Blueprint;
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
    all
}
