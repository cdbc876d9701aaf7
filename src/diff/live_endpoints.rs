//! Derives the live sources to query, and their addresses, from the blueprint and the rendered files.

use std::collections::BTreeMap;

use serde_json::Value;

use super::route53::ZoneFile;
use super::{kubernetes, patroni, redis};
use crate::blueprint::{Blueprint, Region};
use crate::render::{ArtifactKind, ArtifactSet};
use crate::state::{Cluster, LiveKind, Server, Wanted, Zone};

/// The live sources to query, and those that cannot be reached.
pub(crate) struct Reach {
    /// The sources to query.
    pub wanted: Wanted,
    /// Messages about requested sources without a known address or rendered files.
    pub unreached: Vec<String>,
}

/// The addresses of `--endpoint`, by kind and name.
pub(crate) type LiveEndpoints = BTreeMap<(LiveKind, Option<String>), Vec<String>>;

/// Resolves the sources of these kinds, except the datastores on Kubernetes, which are read in their pods. `endpoints`
/// overrides the known addresses, by kind and name or by kind alone.
pub(crate) fn reach(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    kinds: &[LiveKind],
    endpoints: &LiveEndpoints,
) -> Result<Reach, String> {
    let mut reach = Reach {
        wanted: Wanted::default(),
        unreached: Vec::new(),
    };
    let is_requested = |kind: LiveKind| kinds.contains(&kind);
    for (kind, name) in endpoints.keys() {
        let known = source_names(blueprint, set, *kind);
        if let Some(name) = name.as_ref().filter(|name| !known.contains(name)) {
            let known = if known.is_empty() {
                "nothing".to_owned()
            } else {
                known.join(", ")
            };
            return Err(format!(
                "--endpoint {}/{name}: this name is unknown; the blueprint has: {known}",
                kind.name()
            ));
        }
    }
    let given = |kind: LiveKind, name: &str| {
        endpoints
            .get(&(kind, Some(name.to_owned())))
            .or_else(|| endpoints.get(&(kind, None)))
            .cloned()
    };
    if is_requested(LiveKind::Kubernetes) {
        for region in &blueprint.regions {
            let objects: Vec<Value> = kubernetes::rendered_values(set, &region.name)?;
            if objects.is_empty() {
                continue;
            }
            match kube_context(blueprint, set, region, endpoints) {
                Ok(context) => reach.wanted.clusters.push(Cluster {
                    region: region.name.clone(),
                    context,
                    objects,
                    kinds: kubernetes::prunable_kinds(),
                    selector: kubernetes::label_selector(blueprint),
                }),
                Err(why) => reach.unreached.push(why),
            }
        }
    }
    if is_requested(LiveKind::Route53) {
        let id = given(LiveKind::Route53, "").and_then(|zones| zones.into_iter().next());
        reach.wanted.zone = ZoneFile::read(set)?.map(|file| Zone {
            id: id.or(Some(file.zone.id)),
        });
    }
    if is_requested(LiveKind::Prometheus) {
        add_prometheus(blueprint, set, &given, &mut reach);
    }
    if is_requested(LiveKind::Patroni) {
        for cluster in patroni::rest_endpoints(set) {
            let mut server = cluster.server;
            if let Some(addresses) = given(LiveKind::Patroni, &server.name) {
                server.addresses = addresses;
            }
            if !server.addresses.is_empty() {
                reach.wanted.patroni.push(server);
            }
        }
    }
    if is_requested(LiveKind::Redis) {
        reach.wanted.redis = redis::node_addresses(set);
    }
    for kind in kinds.iter().filter(|kind| !is_rendered(set, **kind)) {
        // A blueprint without records can still have leftovers in its zone.
        if *kind == LiveKind::Route53 && reach.wanted.zone.is_some() {
            continue;
        }
        reach.unreached.push(format!("nothing is rendered for {}", kind.name()));
    }
    Ok(reach)
}

/// The context of a region's cluster. `None` is the current context.
pub(super) fn kube_context(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    region: &Region,
    endpoints: &LiveEndpoints,
) -> Result<Option<String>, String> {
    let name = &region.name;
    let given = [Some(name.clone()), None]
        .into_iter()
        .find_map(|name| endpoints.get(&(LiveKind::Kubernetes, name))?.first());
    let context = given.or(region.spec.kube_context.as_ref()).cloned();

    // The current context is one cluster, and cannot be that of several regions.
    let with_objects = blueprint
        .regions
        .iter()
        .filter(|region| kubernetes::has_objects(set, &region.name));
    if context.is_none() && with_objects.count() > 1 {
        return Err(format!(
            "the cluster of {name} is unknown: set `regions.{name}.kubeContext`, pass `--endpoint \
             kubernetes/{name}=CONTEXT`, or select one `--region`"
        ));
    }
    Ok(context)
}

/// Whether anything is rendered that a kind of source could show.
pub(crate) fn is_rendered(set: &ArtifactSet, kind: LiveKind) -> bool {
    let has = |wanted: ArtifactKind| set.values().any(|artifact| artifact.kind == wanted);
    match kind {
        LiveKind::Kubernetes => has(ArtifactKind::Kubernetes),
        LiveKind::Route53 => has(ArtifactKind::Route53Changes) || has(ArtifactKind::Route53HealthCheck),
        LiveKind::Prometheus => has(ArtifactKind::PrometheusRules),
        LiveKind::Patroni => !patroni::rest_endpoints(set).is_empty(),
        LiveKind::Redis => redis::is_rendered(set),
    }
}

/// The names that `--endpoint` accepts for a kind.
fn source_names(blueprint: &Blueprint, set: &ArtifactSet, kind: LiveKind) -> Vec<String> {
    let regions = || blueprint.regions.iter().map(|region| region.name.clone());
    match kind {
        LiveKind::Kubernetes => regions().collect(),
        LiveKind::Prometheus => regions().chain(["global".to_owned()]).collect(),
        LiveKind::Patroni => patroni::rest_endpoints(set)
            .into_iter()
            .map(|rest| rest.server.name)
            .collect(),
        LiveKind::Route53 | LiveKind::Redis => Vec::new(),
    }
}

/// The Prometheus of each region whose rules are rendered, and that of all regions.
fn add_prometheus(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    given: &dyn Fn(LiveKind, &str) -> Option<Vec<String>>,
    reach: &mut Reach,
) {
    let rendered = set
        .values()
        .filter(|artifact| artifact.kind == ArtifactKind::PrometheusRules);
    let mut names: Vec<&str> = rendered
        .map(|artifact| artifact.region.as_deref().unwrap_or("global"))
        .collect();
    names.sort_unstable();
    names.dedup();
    for name in names {
        let known = blueprint
            .spec
            .prometheus()
            .and_then(|m| m.prometheus.endpoints.get(name))
            .cloned();
        match given(LiveKind::Prometheus, name).or_else(|| known.map(|address| vec![address])) {
            Some(addresses) => {
                reach.wanted.prometheus.push(Server {
                    name: name.to_owned(),
                    addresses,
                    tls: false,
                });
            }
            None => reach.unreached.push(format!(
                "the Prometheus address of {name} is unknown: set it with `--endpoint prometheus/{name}=URL`"
            )),
        }
    }
}
