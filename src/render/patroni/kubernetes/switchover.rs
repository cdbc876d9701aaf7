//! The script that hands the primary over while the pool holds its clients.

use serde::Serialize;

use super::members::member_name_region;
use super::site::{PatroniPart, PatroniPodSite, selector_string};
use crate::blueprint::{PostgresRole, names};
use crate::plan::router::{HELD, RISE};
use crate::render::{ArtifactKind, File, Jobs};

/// The time that running transactions get before the old primary stops.
const PAUSE_LEAD_SECONDS: u64 = 2;

#[derive(Serialize)]
struct SwitchoverMember {
    pod: String,
    name: String,
}

#[derive(Serialize)]
struct SwitchoverScript {
    cluster: String,
    region: String,
    namespace: String,
    context: Option<String>,
    members: Vec<SwitchoverMember>,
    rest: String,
    /// The label selector of the pool's pods.
    pool: String,
    before: u64,
    most: u64,
    /// The component that routes the pool to the primary. `way` is its maximum delay, in seconds.
    follows: &'static str,
    way: u64,
}

/// Whether there is a pool here that leads to this region's primary and can hold its clients.
pub(super) fn has_script(site: &PatroniPodSite<'_>) -> bool {
    site.role == PostgresRole::Primary && site.cluster.holds_clients() && site.cluster.member_count(site.region) > 1
}

pub(super) fn render_script(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) {
    if !has_script(site) {
        return;
    }
    let spec = &site.cluster.spec;
    let member = |(pod, _): (String, String)| SwitchoverMember {
        name: names::patroni_member(&pod, member_name_region(site)),
        pod,
    };
    // X-PT-7; without a router the Service follows the label that the new primary has.
    let (follows, way) = if site.cluster.has_router() {
        (
            "the router",
            (spec.router.interval.millis() * (RISE + 1)).div_ceil(1000),
        )
    } else {
        ("the Service", 3)
    };
    let script = SwitchoverScript {
        cluster: site.cluster.name.clone(),
        region: site.region.name.clone(),
        namespace: site.blueprint.namespace.clone(),
        context: site.region.spec.kube_context.clone(),
        members: site.member_pods().into_iter().map(member).collect(),
        rest: format!("{}://127.0.0.1:{}", site.scheme(), spec.ports.rest),
        pool: selector_string(site, PatroniPart::Pool),
        before: PAUSE_LEAD_SECONDS,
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
