//! The call graph of the services.

use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::{Blueprint, ItemRef, Need, NeedTarget, Postgres, Region, Service, raw};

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
        && service.spec.metrics().requests.is_none()
        && edge.mesh.is_some()
        && service.mesh_count_obstacle(edge, called()).is_none()
}

/// Whether the blueprint shows that the image was not built for it.
pub(super) fn has_foreign_image(service: &Service) -> bool {
    service.keeps(KeptPart::Variables) || service.spec.security.follows_image()
}

/// Whether a mesh applies the timeout, retries and breaker of a need. It does so only between services.
pub(crate) fn through_mesh(blueprint: &Blueprint, need: &Need) -> bool {
    need.target == NeedTarget::Service
        && blueprint.spec.edge.mesh.is_some()
        && blueprint.service(&need.name).is_some_and(Service::on_kubernetes)
}

/// Whether anything shows that a `timeout` or a `breaker` on a need would take effect. Outside a mesh they only become
/// variables, which a program reads only if it was written to do so.
pub(crate) fn applies_call_limits(blueprint: &Blueprint, service: &Service, need: &Need) -> bool {
    if through_mesh(blueprint, need) && service.is_confined() {
        return true;
    }
    let mut direct = service.needs.iter().filter(|other| !through_mesh(blueprint, other));
    service.gets_variables(need) && direct.any(|other| sets_client_limit(service, other))
}

/// Whether a need has a limit that would be pointless unless the program read it.
fn sets_client_limit(service: &Service, need: &Need) -> bool {
    let spec = &need.spec;
    // The blueprint of `hagen init` has a timeout for PostgreSQL, whatever image is put in. For a third-party image, a
    // timeout only describes the image's own setting.
    let has_timeout = spec.timeout.is_some() && need.target != NeedTarget::Postgres && !has_foreign_image(service);
    has_timeout || spec.per_try.is_some() || spec.retries.is_some() || spec.breaker.is_some() || spec.bulkhead.is_some()
}

/// Whether a need for PostgreSQL goes through the pool: as written, else through it where there is one.
pub(crate) fn through_pool(blueprint: &Blueprint, need: &Need) -> bool {
    let pooled = blueprint.postgres(&need.name).is_some_and(Postgres::has_pool);
    pooled && need.spec.via != Some(raw::Via::Direct)
}

/// The fenced databases whose gate a service's pods must pass, because the pool's gate does not hold them back.
///
/// A region that gets its power back starts its old primary and its clients at once, and the fence can close that
/// primary only after it has started. The clients of a standby region do not start with it, so they need no gate.
pub(crate) fn gated_databases<'a>(blueprint: &'a Blueprint, region: &Region, service: &Service) -> Vec<&'a Postgres> {
    let is_guarded = |cluster: &&Postgres| blueprint.has_fence(cluster) && cluster.primary_region == region.name;
    // The Job of a release serves no client, and a gate would make it run again for each new image of the database.
    let is_release_job = service.spec.is_job() && service.spec.schedule.is_none();
    // hagen does not write the pods of an adopted service.
    if is_release_job
        || service.spec.adopted.is_some()
        || !blueprint.postgres.iter().any(|cluster| is_guarded(&cluster))
    {
        return Vec::new();
    }
    needs_with_fallbacks(service)
        .iter()
        .filter(|need| need.target == NeedTarget::Postgres && !through_pool(blueprint, need))
        .filter_map(|need| blueprint.postgres(&need.name))
        .filter(is_guarded)
        .collect()
}

/// The services that are rendered.
pub(crate) fn kubernetes_services(blueprint: &Blueprint) -> impl Iterator<Item = &Service> {
    blueprint.services.iter().filter(|service| service.on_kubernetes())
}

/// Those services, and the jobs.
pub(crate) fn kubernetes_workloads(blueprint: &Blueprint) -> impl Iterator<Item = &Service> {
    kubernetes_services(blueprint).chain(&blueprint.jobs)
}
