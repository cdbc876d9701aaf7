//! Finds objects that collide because a cluster has chosen their names.
//!
//! An existing Cluster cannot be renamed, and often has the name of its application. So a name counts as taken only
//! for an object of the same kind.

use std::collections::BTreeMap;

use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::{Blueprint, Postgres, Service};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::kubernetes::tree::ObjectTree;
use crate::path;
use crate::plan::calls::{counted_by_mesh, kubernetes_workloads};
use crate::plan::platform::has_operator;

/// The kind and the name of an object.
type KindAndName = (&'static str, String);

pub(super) fn check_object_names(blueprint: &Blueprint) -> Vec<Diagnostic> {
    // Resolution has compared the names that hagen derives.
    let has_id = |cluster: &Postgres| cluster.spec.cluster_id().is_some();
    let mut owners: BTreeMap<KindAndName, &Postgres> = BTreeMap::new();
    let mut problems = Vec::new();
    for cluster in blueprint.cnpg_clusters() {
        for object in cluster_objects(blueprint, cluster) {
            let Some(owner) = owners.insert(object.clone(), cluster) else {
                continue;
            };
            let field = match object.0 {
                "ObjectStore" => "kubernetes.objectStore.name",
                "ScheduledBackup" => "kubernetes.scheduledBackup.name",
                _ if has_id(cluster) || has_id(owner) => "instance.id",
                _ => continue,
            };
            let problem = describe_collision(path!["postgres", &cluster.name], owner, &object);
            problems.push(problem.fix(format!("set another `{field}` in one of them")));
            break;
        }
    }

    owners.retain(|_, owner| has_id(owner));
    if owners.is_empty() {
        return problems;
    }
    for service in kubernetes_workloads(blueprint).filter(|service| service.spec.adopted.is_none()) {
        for (object, remedy) in service_objects(blueprint, service) {
            if let Some(owner) = owners.get(&object) {
                let problem = describe_collision(path!["services", &service.name], owner, &object);
                problems.push(problem.fix(format!("rename the service{remedy}")));
            }
        }
    }
    problems
}

/// hagen does not know the objects of a source, but charts and operators name them after its workload or Service.
pub(super) fn check_source_names(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    for (cluster, source) in blueprint.migrations() {
        let Some(service) = source.local_service(&blueprint.namespace) else {
            continue;
        };
        let location = blueprint.locate_source(source);
        let mut taken = vec![service.trim_end_matches("-headless").trim_end_matches("-hl")];
        taken.extend(location.service.map(|workload| workload.name.as_str()));
        if let Some((name, store)) = location.store {
            taken.extend(store.service_stems(name));
        }

        let objects = cluster_objects(blueprint, cluster);
        if let Some((kind, name)) = objects.iter().find(|(_, name)| taken.contains(&name.as_str())) {
            let place = Place::Value(path!["postgres", &cluster.name, "migrateFrom", "host"]);
            let title = format!("the new {kind} would have the source's name, `{name}`");
            let problem = Diagnostic::error("BP681", place, title)
                .because("both run in one namespace, where their pods, ServiceAccounts and budgets would collide")
                .fix(format!(
                    "rename `postgres.{}`, or give it another `instance.id`",
                    cluster.name
                ));
            problems.push(problem);
        }
    }
    problems
}

fn describe_collision(at: Path, owner: &Postgres, (kind, name): &KindAndName) -> Diagnostic {
    let other = path!["postgres", &owner.name];
    let title = format!("`{at}` and `{other}` would both have the {kind} `{name}`");
    Diagnostic::error("BP411", Place::Key(at), title).also(Place::Key(other), "the other owner")
}

/// The objects that hagen or the operator makes for a cluster. With `instance.id`, hagen's NetworkPolicy and
/// PodMonitor have names that no service can have.
fn cluster_objects(blueprint: &Blueprint, cluster: &Postgres) -> Vec<KindAndName> {
    let merged = blueprint.merged_cluster(cluster);
    let spec = &merged.block.spec;
    let name = cluster.object();
    let mut objects = vec![
        ("Cluster", name.clone()),
        ("Cluster", cluster.restored_object()),
        ("Cluster", cluster.verified_object()),
        // If the operator needs no budget, it deletes any of these names.
        ("PodDisruptionBudget", name.clone()),
        ("PodDisruptionBudget", format!("{name}-primary")),
    ];
    objects.extend(["rw", "ro", "r"].map(|suffix| ("Service", format!("{name}-{suffix}"))));
    if spec.field("serviceAccountName").is_null() {
        objects.push(("ServiceAccount", name.clone()));
    }
    if spec.at("monitoring.enablePodMonitor") == true {
        objects.push(("PodMonitor", name));
    }
    if cluster.has_pool() {
        let kinds = ["Deployment", "Service", "ServiceAccount", "PodDisruptionBudget"];
        objects.extend(kinds.map(|kind| (kind, cluster.pool_object())));
    }
    if cluster.spec.cross_region.is_some() {
        objects.push(("Service", cluster.endpoint_object()));
        objects.push(("Service", cluster.pool_endpoint_object()));
    }
    if cluster.spec.backup.is_some() {
        objects.push(("ObjectStore", merged.object_store()));
        objects.push(("ScheduledBackup", merged.scheduled_backup()));
    }
    objects
}

/// The objects of a service that could collide, each with the end of the fix.
fn service_objects(blueprint: &Blueprint, service: &Service) -> Vec<(KindAndName, &'static str)> {
    let written = |field: &str| service.block_in(None).and_then(|block| block.value.at(field).as_str());
    let named = |kind: &'static str| (kind, service.name.clone());
    let has_port = service.spec.port != 0;
    let mut objects = Vec::new();
    if !service.spec.is_job() {
        objects.push((named("Deployment"), ""));
    }
    if has_port {
        let name = written("serviceMetadata.name").unwrap_or(&service.name);
        objects.push((("Service", name.to_owned()), ""));
    }
    if written("pod.serviceAccountName").is_none() {
        objects.push((
            named("ServiceAccount"),
            ", or set its `kubernetes.pod.serviceAccountName`",
        ));
    }
    if !service.spec.is_job() && !service.keeps(KeptPart::DisruptionBudget) {
        objects.push((
            named("PodDisruptionBudget"),
            ", or add `disruption-budget` to its `kubernetes.keep`",
        ));
    }

    let has_pod_monitor = (!has_port && service.scraped_port().is_some()) || counted_by_mesh(blueprint, service);
    if has_operator(blueprint) && has_pod_monitor {
        objects.push((named("PodMonitor"), ""));
    }
    objects
}
