//! Compares the two versions of an object as a whole, and finds the changes that endanger data or stop a service.

mod guards;
mod stores;
mod volumes;
mod workloads;

use super::environment::IndexedEnvironment;
use super::fields::ObjectHazard;
use super::sides::ManifestObject;
pub(super) use guards::rate_other_deployer;

pub(super) fn find_hazards(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Vec<ObjectHazard> {
    let mut hazards = volumes::compare_volumes(environment, &old.value, new);
    hazards.extend(workloads::compare_workloads(&old.value, &new.value));
    hazards.extend(stores::compare_stores(&old.value, &new.value));
    hazards.extend(environment.find_backup_hazard(&old.value, &new.value));
    hazards.extend(guards::find_lost_guard(environment, old, new));
    hazards.extend(guards::find_moved_release(old, new));
    hazards.extend(guards::find_other_cluster(environment, &old.value, &new.value));
    hazards
}
