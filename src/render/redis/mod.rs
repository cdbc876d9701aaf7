//! Redis Cluster, and Redis under Sentinel: the configuration of every node, the scripts that form and repair the declared
//! layout, the layout itself.
//!
//! On hosts the files lie in `REGION/redis/CLUSTER/`; on Kubernetes the objects lie in `REGION/kubernetes/redis-CLUSTER.yaml`
//! and only the pages for people and programs in the former.

mod backup;
mod hosts;
mod kubernetes;
mod layout;
mod page;
mod place;
mod pods;
mod scripts;
mod secrets;
mod sentinel;
mod settings;
pub(super) mod upkeep;

use serde::Serialize;

use super::{ArtifactKind, Jobs};
use crate::blueprint::Redis;
use crate::plan::Plan;
use layout::Layout;
use place::Place;

/// All files of this part of the output.
pub fn jobs(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = plan.blueprint;
    for redis in blueprint.redis.iter().filter(|redis| redis.is_rendered()) {
        for here in plan.regions.iter().filter(|here| redis.in_region(here.region)) {
            let region = here.region;
            let place = Place { blueprint, redis, region, plan: here };
            let layout = layout::layout(blueprint, redis, region);
            roles(&place, &layout, jobs);
            if redis.on_kubernetes() {
                kubernetes::jobs(&place, &layout, jobs);
            } else {
                hosts::jobs(&place, &layout, jobs);
            }
        }
    }
}

/// A shell command that succeeds only in the container of a primary.
pub(super) fn is_primary_command(redis: &Redis) -> String {
    let mut command = format!("timeout 3 redis-cli -p {}", redis.spec.ports.redis);
    if redis.spec.auth.enabled {
        let (secrets, key, user) = (pods::SECRETS, &redis.operator.key, settings::OPERATOR_USER);
        command = format!("REDISCLI_AUTH=$(cat {secrets}/{key}) {command} --user {user}");
    }
    if redis.spec.tls.is_some() {
        let at = pods::CERTIFICATES;
        command = format!("{command} --tls --cacert {at}/ca.crt --cert {at}/tls.crt --key {at}/tls.key");
    }
    format!("{command} info replication | grep -q ^role:master")
}

/// The layout, for people and for programs.
fn roles(place: &Place<'_>, layout: &Layout, jobs: &mut Jobs<'_>) {
    #[derive(Serialize)]
    struct Context<'a> {
        layout: &'a Layout,
        /// What restores the declared roles.
        failback: String,
        /// What forms the layout.
        bootstrap: String,
    }
    // On Kubernetes the scripts stand in a ConfigMap, and jobs run them.
    let (bootstrap, failback) = if place.redis.on_kubernetes() {
        let failback = crate::blueprint::names::redis_failback(&place.redis.name);
        ("the bootstrap Job".to_owned(), format!("a Job of the CronJob {failback} (runbooks/primary-lost.md)"))
    } else {
        ("bootstrap.sh".to_owned(), "failback.sh".to_owned())
    };
    let context = Context { layout, failback, bootstrap };
    let page = if place.redis.spec.is_sentinel() { "redis/sentinel/roles.md.tera" } else { "redis/roles.md.tera" };
    place.push(jobs, "roles.md", ArtifactKind::Markdown, page, &context);
    place.push(jobs, "roles.json", ArtifactKind::Json, "redis/roles.json.tera", &context);
}
