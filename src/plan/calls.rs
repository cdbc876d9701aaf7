//! The call graph of the services.

use crate::blueprint::{Blueprint, ItemRef, Need, NeedTarget, Postgres, Service, raw};

/// A service's needs, plus those fallbacks that are not needs already.
pub(crate) fn needs_with_fallbacks(service: &Service) -> Vec<Need> {
    let mut needs = service.needs.clone();
    for need in &service.needs {
        let Some(fallback) = &need.spec.fallback else { continue };
        if needs.iter().any(|known| known.reference == fallback.as_str()) {
            continue;
        }
        let (section, name) = fallback.parts();
        let target = NeedTarget::of_section(section);
        let spec = raw::Need::default();
        needs.push(Need {
            reference: fallback.to_string(),
            target,
            name: name.to_owned(),
            spec,
        });
    }
    needs
}

/// The services and jobs on Kubernetes that call something, with the need that says how: `callers(blueprint,
/// "redis.sessions")`.
pub(crate) fn find_callers<'a>(blueprint: &'a Blueprint, reference: &str) -> Vec<(&'a Service, Need)> {
    let with_need = |service: &'a Service| {
        let need = needs_with_fallbacks(service)
            .into_iter()
            .find(|need| need.reference == reference)?;
        Some((service, need))
    };
    let callers = blueprint.callers.get(reference).into_iter().flatten();
    let jobs = blueprint
        .calling_jobs
        .get(reference)
        .into_iter()
        .flatten()
        .filter_map(|at| blueprint.jobs.get(*at));
    callers
        .filter_map(|at| blueprint.services.get(*at))
        .chain(jobs)
        .filter_map(with_need)
        .collect()
}

/// Whether the objective of a service rests on what the mesh counts (`istio_requests_total`): it has one, and no
/// counter of its own. What nobody reads is not scraped.
pub(crate) fn counted_by_mesh(blueprint: &Blueprint, service: &Service) -> bool {
    let edge = &blueprint.spec.edge;
    let called = || !find_callers(blueprint, &ItemRef::Service(&service.name).to_string()).is_empty();
    service.on_kubernetes()
        && service.spec.has_requests()
        && service.spec.adopted.is_none()
        && (service.targets.availability.is_some() || service.spec.latency.is_some())
        && service.spec.metrics.requests.is_none()
        && edge.mesh.is_some()
        && service.mesh_count_obstacle(edge, called()).is_none()
}

/// Whether a need for PostgreSQL goes through the pool: as written, else through it where there is one.
pub(crate) fn through_pool(blueprint: &Blueprint, need: &Need) -> bool {
    let pooled = blueprint.postgres(&need.name).is_some_and(Postgres::has_pool);
    pooled && need.spec.via != Some(raw::Via::Direct)
}

/// The services that are rendered.
pub(crate) fn kubernetes_services(blueprint: &Blueprint) -> impl Iterator<Item = &Service> {
    blueprint.services.iter().filter(|service| service.on_kubernetes())
}

/// Those services, and the jobs.
pub(crate) fn kubernetes_workloads(blueprint: &Blueprint) -> impl Iterator<Item = &Service> {
    kubernetes_services(blueprint).chain(&blueprint.jobs)
}
