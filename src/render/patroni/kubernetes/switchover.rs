//! The script that hands the primary over while the pool holds its clients.

use serde::Serialize;

use super::members::own_region;
use super::site::{Part, Site, selector};
use crate::blueprint::{PostgresRole, names};
use crate::plan::router::{HELD, RISE};
use crate::render::{ArtifactKind, File, Jobs};

/// How long transactions may go on before the old primary stops, in seconds.
const BEFORE: u64 = 2;

#[derive(Serialize)]
struct Member {
    pod: String,
    name: String,
}

#[derive(Serialize)]
struct Script {
    cluster: String,
    region: String,
    namespace: String,
    context: Option<String>,
    members: Vec<Member>,
    rest: String,
    /// What selects the pods of the pool.
    pool: String,
    before: u64,
    most: u64,
    /// Who leads the pool to the primary, and how long that takes at most, in seconds.
    follows: &'static str,
    way: u64,
}

/// Whether there is a pool here that leads to this region's primary and can hold its clients.
pub(super) fn is_rendered(site: &Site<'_>) -> bool {
    site.role == PostgresRole::Primary && site.cluster.holds_clients() && site.cluster.member_count(site.region) > 1
}

/// The script.
pub(super) fn job(site: &Site<'_>, jobs: &mut Jobs<'_>) {
    if !is_rendered(site) {
        return;
    }
    let spec = &site.cluster.spec;
    let member = |(pod, _): (String, String)| Member { name: names::patroni_member(&pod, own_region(site)), pod };
    // X-PT-7; without a router the Service follows the label that the new primary has.
    let (follows, way) = if site.cluster.has_router() {
        ("the router", (spec.router.interval.millis() * (RISE + 1)).div_ceil(1000))
    } else {
        ("the Service", 3)
    };
    let script = Script {
        cluster: site.cluster.name.clone(),
        region: site.region.name.clone(),
        namespace: site.blueprint.namespace.clone(),
        context: site.region.spec.kube_context.clone(),
        members: site.members().into_iter().map(member).collect(),
        rest: format!("{}://127.0.0.1:{}", site.scheme(), spec.ports.rest),
        pool: selector(site, Part::Pool),
        before: BEFORE,
        most: HELD,
        follows,
        way,
    };
    let file = File {
        path: format!("{}/patroni/{}/switchover.sh", site.region.name, site.cluster.name),
        kind: ArtifactKind::Shell,
        region: Some(site.region),
        template: "patroni/kubernetes/switchover.sh.tera",
        origins: site.origins(),
    };
    jobs.push(file, &script);
}
