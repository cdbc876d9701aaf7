//! Whether the APIs and repositories that the steps of a recovery use survive the loss of a region.

use super::LostRegions;
use crate::assess::requirement::RecoveryResource::ControlPlane;
use crate::assess::requirement::{RecoveryResource, Requirement};
use crate::blueprint::dns::Record;
use crate::blueprint::raw::{Routing, Source, SourceContent};
use crate::blueprint::storage::source_locations;
use crate::path;

/// The only region of Route 53's API (F-DN-13).
pub(crate) const ROUTE_53_API_REGION: &str = "us-east-1";

/// The requirement for editing a record.
pub(crate) fn record_edit_requirement(lost: LostRegions<'_>, record: &Record<'_>) -> Requirement {
    let at = path!["dns", "records", record.label];
    let reason = format!(
        "{} can be changed only through Route 53's API, which runs in {ROUTE_53_API_REGION}",
        record.host
    );
    if !lost.contains(ROUTE_53_API_REGION) {
        return ControlPlane.met(&at, reason);
    }
    let (at, fix) = match lost.survivors().max_by_key(|region| region.traffic_percent()) {
        None => (
            at,
            "run another region behind a record with `routing: failover`, or run outside that region",
        ),
        Some(_) if record.spec.routing == Routing::Simple => (
            at.key("routing"),
            "set `routing: failover`; `failover: gated` with `gate: {host: gate.example.org, path: /open}` \
             keeps the decision manual",
        ),
        Some(region) if region.traffic_percent() == 0 => (
            path!["regions", region.name, "traffic"],
            "remove `traffic: 0%`, so that the record can fail over",
        ),
        Some(_) => (
            at.key("failover"),
            "set `failover: gated` with `gate: {host: gate.example.org, path: /open}`, or `failover: automatic`",
        ),
    };
    ControlPlane.lost(&at, reason, fix)
}

/// Whether a copy of an entry of `sources` survives.
pub(crate) fn source_requirement(
    resource: RecoveryResource,
    lost: LostRegions<'_>,
    name: &str,
    source: &Source,
) -> Requirement {
    let places = source_locations(&lost.blueprint.spec, name, source);
    let at = path!["sources", name];
    let subject = format!("{at} ({})", source.holds.display_name());
    if let Some(place) = places
        .iter()
        .find(|place| place.region.is_some_and(|region| !lost.contains(region)))
    {
        return resource.met(&place.at, format!("a copy of {subject} survives"));
    }
    match places.iter().find(|place| place.region.is_none()) {
        Some(place) => resource.unknown(
            &place.at,
            format!("{subject} may be in the lost region"),
            format!("set `{}`", place.at),
        ),
        None => resource.lost(
            &at,
            format!("every copy of {subject} is lost with the region"),
            match source.destination_name() {
                Some(destination) => format!("set `replicateTo` in `backup.{destination}`"),
                None => format!("replicate it and set `{at}.replicateTo`, or copy it elsewhere and set `{at}.to`"),
            },
        ),
    }
}

/// The same for a source that programs read. They cannot read a copy in a bucket until people have restored it.
pub(crate) fn served_source_requirement(
    resource: RecoveryResource,
    lost: LostRegions<'_>,
    name: &str,
    source: &Source,
) -> Requirement {
    let need = source_requirement(resource, lost, name, source);
    let without_copies = || {
        source_requirement(
            resource,
            lost,
            name,
            &Source {
                to: Vec::new(),
                ..source.clone()
            },
        )
    };
    if need.is_unmet() || source.to.is_empty() || !without_copies().is_unmet() {
        return need;
    }
    let at = path!["sources", name];
    resource.assumed(
        &at.key("to"),
        format!("the on-call engineer restores {at} from its copy without delaying the other steps"),
    )
}

/// The sources of one kind of content. If no step uses them, their loss is only mentioned.
pub(crate) fn content_requirements(lost: LostRegions<'_>, content: SourceContent, is_used: bool) -> Vec<Requirement> {
    let sources = lost
        .blueprint
        .spec
        .sources
        .iter()
        .filter(|(_, source)| source.holds == content);
    let needs: Vec<Requirement> = sources
        .map(|(name, source)| source_requirement(ControlPlane, lost, name.as_str(), source))
        .collect();
    if !is_used {
        let mention = |need: &Requirement| {
            ControlPlane.assumed(
                &need.at,
                format!("{}, but no step needs it before clients are served again", need.reason),
            )
        };
        return needs.iter().filter(|need| need.is_unmet()).map(mention).collect();
    }
    if needs.is_empty() {
        let assumption = format!(
            "any {} that the steps use has a copy outside the lost region",
            content.display_name()
        );
        return vec![ControlPlane.assumed(&path!["sources"], assumption)];
    }
    needs
}
