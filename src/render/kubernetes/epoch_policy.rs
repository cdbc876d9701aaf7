//! The names that the admission policy of the epoch guards.
//!
//! They are the same in every region and stage of a recovery, because older output may overwrite the policy.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::json;

use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::{Blueprint, Service};
use crate::plan::calls;
use crate::plan::wiring::connection_variables;

/// Each field is a literal of CEL, which has the syntax of JSON for strings and lists.
#[derive(Serialize)]
pub(super) struct GuardedNames {
    system: String,
    /// `KIND/NAME` of each Cluster, its ObjectStore, and each client of a datastore.
    objects: String,
    /// The variables by which those clients find their datastores.
    variables: String,
}

impl GuardedNames {
    pub(super) fn new(blueprint: &Blueprint) -> Self {
        let mut objects = BTreeSet::new();
        for cluster in blueprint.cnpg_clusters() {
            objects.insert(format!("Cluster/{}", cluster.object()));
            if blueprint.archive_destination(cluster).is_some() {
                let store = blueprint.merged_cluster(cluster).object_store();
                objects.insert(format!("ObjectStore/{store}"));
            }
        }

        let mut variables = BTreeSet::new();
        for service in calls::kubernetes_workloads(blueprint).filter(|it| it.unmanaged_object().is_none()) {
            let own = connection_variables(blueprint, service);
            if !own.is_empty() {
                objects.extend(object_kinds(service).map(|kind| format!("{kind}/{}", service.name)));
                variables.extend(own);
            }
        }
        Self {
            system: json!(blueprint.name).to_string(),
            objects: json!(objects).to_string(),
            variables: json!(variables).to_string(),
        }
    }
}

/// The kinds of the objects that have a client's name and its variables.
fn object_kinds(service: &Service) -> impl Iterator<Item = &'static str> {
    let workload = if service.spec.is_job() {
        // A Job for a release has no lasting name.
        service.spec.schedule.is_some().then_some("CronJob")
    } else {
        let kind = service.spec.adopted.as_ref().map(|adopted| adopted.kind);
        Some(match kind.unwrap_or_default() {
            WorkloadKind::Deployment => "Deployment",
            WorkloadKind::StatefulSet => "StatefulSet",
            WorkloadKind::DaemonSet => "DaemonSet",
        })
    };
    // A kept ConfigMap is the user's.
    let settings = (!service.keeps(KeptPart::ConfigMap)).then_some("ConfigMap");
    workload.into_iter().chain(settings)
}
