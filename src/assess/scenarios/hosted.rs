//! Failures at Supabase and Vercel: a bad release, an outage of the provider, and a lost project.

use super::backup::{intact_data, loss_off_site};
use super::case::{Effect, FaultCase};
use super::system::{RegionRecovery, System, SystemPart, map_effects};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::Alarm;
use crate::assess::dump;
use crate::assess::time::Bound;
use crate::blueprint::raw::{Manager, ObjectStorageKind, ServicePlatform, Supabase};
use crate::blueprint::{Postgres, Region, Service};
use crate::path;
use crate::plan::alert_timing;

/// The time to roll back a hosted service, after the decision.
pub(crate) fn rollback_time(service: &SystemPart<'_, Service>) -> Option<Term> {
    let step = match service.spec.platform {
        ServicePlatform::Vercel => constant::VERCEL_ROLLBACK,
        _ => constant::FUNCTION_DEPLOY,
    };
    service
        .spec
        .is_hosted(&service.blueprint.spec.platform)
        .then(|| service.constant_term(step))
}

/// The data loss of a restore from the dumps outside the lost regions.
fn dump_loss(cluster: &SystemPart<'_, Postgres>, lost: &[&Region]) -> Option<Derivation> {
    Some(loss_off_site(
        cluster,
        &cluster.spec.logical_dumps()?.to,
        lost,
        dump::data_loss(cluster.blueprint, cluster)?,
    ))
}

fn no_dump() -> Derivation {
    Term::unbounded(
        "no-backup",
        "none of your dumps survives the loss of the project",
        "F-MS-02",
    )
    .into()
}

/// The project of a database, if it has one.
fn supabase_project<'a>(cluster: &SystemPart<'a, Postgres>) -> Option<&'a Supabase> {
    cluster
        .blueprint
        .spec
        .platform
        .supabase
        .as_ref()
        .filter(|_| cluster.spec.manager == Manager::Supabase)
}

/// The data loss of a database without a surviving replica, if it has dumps or a Supabase project.
pub(crate) fn region_loss(cluster: &SystemPart<'_, Postgres>, lost: &[&Region]) -> Option<Derivation> {
    match supabase_project(cluster) {
        Some(project) if lost.iter().all(|region| !region.is_called(&project.region)) => {
            Some(Term::zero_time("the project is in another region", "F-MS-02").into())
        }
        Some(_) => Some(dump_loss(cluster, lost).unwrap_or_else(no_dump)),
        None => dump_loss(cluster, lost),
    }
}

/// The project is gone with its backups, and people build a new one.
fn rebuild_effect(cluster: &SystemPart<'_, Postgres>, lost: &[&Region]) -> Effect {
    let loss = dump_loss(cluster, lost).filter(|loss| loss.time.bound != Bound::Unbounded);
    let Some((work, loss)) = dump::rebuild_time(cluster.blueprint, cluster).zip(loss) else {
        return Effect::new(no_dump()).with_loss(no_dump());
    };
    let at = path!["operations", "decision", "regionFailover"];
    let time = cluster.blueprint.spec.operations.decision.region_failover;
    let decide = Term::from_field(
        "decide",
        "the on-call engineer decides to abandon the project",
        &at,
        time,
        "X-HU-1",
    )
    .by_people();
    Effect::new(
        cluster
            .time_to_respond(Alarm::new(alert_timing::SUPABASE_DOWN))
            .then(decide)
            .then(work),
    )
    .with_loss(loss)
    .note("Supabase's backups restore only into their own region, and are deleted with their project.")
}

fn supabase_database<'a>(system: &'a System<'a>) -> Option<SystemPart<'a, Postgres>> {
    let name = &system.blueprint.supabase_database()?.name;
    system.postgres().find(|cluster| cluster.name == *name)
}

fn services_on<'a>(system: &'a System<'a>, platform: ServicePlatform) -> impl Iterator<Item = SystemPart<'a, Service>> {
    system.services().filter(move |service| {
        service.spec.platform == platform && service.spec.is_hosted(&service.blueprint.spec.platform)
    })
}

/// The loss of a region in which these two providers ran everything.
pub(crate) fn region_lost(system: &System<'_>, lost: &Region, steps: &RegionRecovery) -> Vec<(String, Effect)> {
    let project = system
        .blueprint
        .spec
        .platform
        .supabase
        .as_ref()
        .filter(|project| lost.is_called(&project.region));
    let database = project.and(supabase_database(system)).map(|cluster| {
        let effect = rebuild_effect(&cluster, &[lost]);
        let effect = match effect.outage.time.bound {
            Bound::Unbounded => effect,
            _ => Effect {
                outage: steps.serves.clone(),
                ..effect
            },
        };
        (cluster.item.clone(), effect)
    });
    let outage = database.as_ref().map_or(&steps.serves, |(_, effect)| &effect.outage);
    let moved = |_: &SystemPart<'_, Service>| Effect::new(outage.clone());
    let services: Vec<_> = map_effects(system.services(), moved).collect();
    // Objects go back into the new project, so they wait for it.
    let ready: Derivation = database
        .as_ref()
        .map_or_else(no_dump, |(_, effect)| effect.outage.clone());
    let recovery = RegionRecovery {
        writes: ready.clone(),
        serves: ready,
        ..RegionRecovery::default()
    };
    services
        .into_iter()
        .chain(database)
        .chain(super::storage::region_effects(system, &[lost], &recovery))
        .collect()
}

/// An outage of each provider as a whole. Nothing that the blueprint has can shorten it.
pub(crate) fn outage_cases(system: &System<'_>) -> Vec<FaultCase> {
    let blueprint = system.blueprint;
    let waits = |item: &str, who: &str| {
        Effect::new(
            constant::PROVIDER_REPAIR
                .to_term(blueprint, item)
                .with_description(format!("{who} ends its outage")),
        )
    };
    let mut cases = Vec::new();
    if blueprint.spec.platform.supabase.is_some() {
        let functions = || services_on(system, ServicePlatform::EdgeFunction).map(|function| function.item);
        let cluster = supabase_database(system);
        let buckets = system
            .storage()
            .filter(|bucket| bucket.kind == ObjectStorageKind::Supabase);
        let stores = cluster
            .iter()
            .map(|cluster| cluster.item.clone())
            .chain(buckets.map(|bucket| bucket.item));
        let items = functions()
            .map(|item| (item, None))
            .chain(stores.map(|item| (item, Some(intact_data()))));
        let down = items.map(|(item, loss)| (item, waits("platform.supabase", "Supabase").with_loss(loss)));
        cases.push(FaultCase::new("Supabase does not answer", down).with_subject("platform.supabase"));
        if let Some(cluster) = cluster {
            let effect = rebuild_effect(&cluster, &[]);
            let mut gone: Vec<_> = functions()
                .map(|item| (item, Effect::new(effect.outage.clone())))
                .collect();
            gone.push((cluster.item, effect));
            cases.push(
                FaultCase::second_failure("the project does not come back", gone).with_subject("platform.supabase"),
            );
        }
    }
    if blueprint.on_vercel().is_some() {
        let down = map_effects(services_on(system, ServicePlatform::Vercel), |_| {
            waits("platform.vercel", "Vercel")
        });
        cases.push(FaultCase::new("Vercel does not answer", down).with_subject("platform.vercel"));
    }
    cases
}
