//! Compares the two versions of an object as a whole, and finds the changes that endanger data or stop a service.

mod autoscalers;
mod guards;
mod mounts;
mod servers;
mod sources;
mod stores;
mod volumes;
mod workloads;

use super::environment::IndexedEnvironment;
use super::fields::ObjectHazard;
use super::replacement::find_forced_chart;
use super::sides::ManifestObject;
pub(super) use servers::has_patroni_settings;

pub(super) fn find_hazards(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Vec<ObjectHazard> {
    let mut hazards = volumes::compare_volumes(environment, old, new);
    hazards.extend(workloads::compare_workloads(&old.value, &new.value));
    hazards.extend(autoscalers::find_released_replicas(environment, &old.value, &new.value));
    hazards.extend(workloads::find_second_writer(environment, &old.value, &new.value));
    hazards.extend(mounts::find_moved_mount(environment, &old.value, &new.value));
    hazards.extend(stores::compare_stores(old, &new.value));
    hazards.extend(servers::compare_servers(environment, &old.value, &new.value));
    hazards.extend(environment.find_backup_hazard(&old.value, &new.value));
    hazards.extend(guards::find_lost_guard(environment, old, new));
    hazards.extend(guards::find_moved_release(old, new));
    hazards.extend(guards::find_exchanged_source(old, new));
    hazards.extend(guards::find_other_cluster(environment, &old.value, &new.value));
    hazards.extend(sources::find_switched_source(environment, &old.value, &new.value));
    hazards.extend(find_forced_chart(old, new));
    let lost_alerts = environment.rate_lost_alerts(&old.value, &new.value);
    hazards.extend(lost_alerts.map(|rating| ObjectHazard::new(&["groups"], rating)));
    hazards
}
