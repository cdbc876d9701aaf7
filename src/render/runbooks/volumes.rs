//! The volumes in which workloads keep data outside any datastore.

use serde::Serialize;

use crate::blueprint::Blueprint;
use crate::plan::pod_volumes::pod_volumes;

/// A volume, and a workload that mounts it.
#[derive(Serialize)]
pub(super) struct DataVolumeRow<'a> {
    name: String,
    workload: &'a str,
    has_backup: bool,
}

/// Omits scratch volumes, and the volumes of an entry of `stores`, which has its own runbook.
pub(super) fn data_volumes(blueprint: &Blueprint) -> Vec<DataVolumeRow<'_>> {
    let mut rows = Vec::new();
    for service in blueprint.services.iter().chain(&blueprint.jobs) {
        if blueprint.store_of_service(&service.name).is_some() {
            continue;
        }

        let volumes = pod_volumes(blueprint, service);
        for volume in volumes.into_iter().filter(|volume| !volume.claim.scratch) {
            rows.push(DataVolumeRow {
                name: volume.name,
                workload: &service.name,
                has_backup: volume.claim.backup.is_some(),
            });
        }
    }
    rows
}
