//! Reads records and health checks from Terraform's output.

use std::collections::BTreeMap;

use super::model::{
    ClientLocation, DnsOrigin, FailoverRole, RecordAlias, RecordRouting, ZoneHealthCheck, ZoneRecord, normalize_name,
    parse_stated,
};
use crate::scan::FileSet;
use crate::scan::stores::model::Stated;
use crate::scan::terraform::resource::{ShownAttribute, ShownResource};

fn resources_of_type<'a>(files: &'a FileSet, kind: &'static str) -> impl Iterator<Item = &'a ShownResource> {
    files
        .terraform()
        .resources
        .iter()
        .filter(move |resource| resource.kind == kind)
}

fn stated_text(attribute: &ShownAttribute) -> Option<Stated<&str>> {
    Some(Stated::new(attribute.text()?, attribute.span, attribute.path))
}

fn stated_reference(attribute: &ShownAttribute) -> Option<Stated<&str>> {
    Some(Stated::new(attribute.reference()?, attribute.span, attribute.path))
}

/// The normalized names of the hosted zones, by id, or in a plan by address.
pub(super) fn read_zone_names(files: &FileSet) -> BTreeMap<&str, String> {
    resources_of_type(files, "aws_route53_zone")
        .filter_map(|zone| {
            Some((
                zone.text("zone_id").unwrap_or(&zone.address),
                normalize_name(zone.text("name")?),
            ))
        })
        .collect()
}

pub(super) fn read_records<'a>(files: &'a FileSet, zones: &BTreeMap<&str, String>) -> Vec<ZoneRecord<'a>> {
    resources_of_type(files, "aws_route53_record")
        .filter_map(|resource| read_record(resource, zones))
        .collect()
}

fn read_record<'a>(resource: &'a ShownResource, zones: &BTreeMap<&str, String>) -> Option<ZoneRecord<'a>> {
    if resource.is_unknown("name") {
        return None;
    }
    let text = |path| resource.get(path).and_then(stated_text);
    let zone = resource
        .get("zone_id")
        .and_then(ShownAttribute::reference)
        .unwrap_or_default();
    let name = resource
        .text("fqdn")
        .or_else(|| resource.text("name"))
        .unwrap_or_default();
    // The provider appends the name of the zone to a relative name.
    let host = match (normalize_name(name), zones.get(zone)) {
        (host, Some(apex)) if host.is_empty() => apex.clone(),
        (host, Some(apex)) if !host.ends_with(apex) => format!("{host}.{apex}"),
        (host, _) => host,
    };
    let targets = resource
        .all("alias.name")
        .chain(resource.all("records"))
        .map(stated_reference);
    Some(ZoneRecord {
        origin: DnsOrigin::Terraform(resource.span.file, &resource.address),
        zone,
        name,
        host,
        kind: text("type")?,
        identifier: text("set_identifier"),
        routing: read_routing(resource).unwrap_or(Stated::new(RecordRouting::Simple, resource.span, "simple")),
        alias: resource.get("alias").map(|_| RecordAlias {
            name: text("alias.name"),
            zone: text("alias.zone_id"),
            evaluates_health: parse_stated(text("alias.evaluate_target_health")),
            // The provider refuses such keys itself.
            stray_key: None,
        }),
        ttl: parse_stated(text("ttl")),
        values_key: resource.get("records").map(|records| records.key_span),
        values: resource.all("records").filter_map(stated_text).collect(),
        targets: targets.collect::<Option<_>>().unwrap_or_default(),
        check: resource
            .get("health_check_id")
            .map(|id| Stated::new(id.reference(), id.span, id.path)),
    })
}

fn read_routing(resource: &ShownResource) -> Option<Stated<RecordRouting<'_>>> {
    let role = resource
        .text("failover_routing_policy.type")
        .and_then(FailoverRole::parse);
    let weight = resource
        .text("weighted_routing_policy.weight")
        .and_then(|weight| weight.parse().ok());
    let location = ClientLocation {
        continent: resource.text("geolocation_routing_policy.continent"),
        country: resource.text("geolocation_routing_policy.country"),
        subdivision: resource.text("geolocation_routing_policy.subdivision"),
    };
    let policies = [
        ("failover_routing_policy", RecordRouting::Failover(role)),
        ("geolocation_routing_policy", RecordRouting::Location(location)),
        ("weighted_routing_policy", RecordRouting::Weight(weight)),
        ("latency_routing_policy", RecordRouting::Latency),
        ("multivalue_answer_routing_policy", RecordRouting::MultiValue),
        ("geoproximity_routing_policy", RecordRouting::Proximity),
        ("cidr_routing_policy", RecordRouting::Cidr),
    ];
    policies.into_iter().find_map(|(path, routing)| {
        let policy = resource
            .get(path)
            .filter(|policy| !policy.is_unknown() && policy.text() != Some("false"))?;
        Some(Stated::new(routing, policy.key_span, path))
    })
}

pub(super) fn read_checks(files: &FileSet) -> impl Iterator<Item = ZoneHealthCheck<'_>> {
    resources_of_type(files, "aws_route53_health_check").map(|resource| {
        let text = |path| resource.get(path).and_then(stated_text);
        // A state has 0 for a number that is unset.
        let number = |path| parse_stated::<u32>(text(path)).filter(|number| number.value > 0);
        ZoneHealthCheck {
            origin: DnsOrigin::Terraform(resource.span.file, &resource.address),
            id: Some(resource.text("id").unwrap_or(&resource.address)),
            reference: resource.text("reference_name"),
            kind: text("type"),
            endpoint: resource
                .get("ip_address")
                .or_else(|| resource.get("fqdn"))
                .and_then(stated_reference),
            host: resource.text("fqdn"),
            // Its query may hold a token.
            path: None,
            port: number("port"),
            interval: number("request_interval"),
            failures: number("failure_threshold"),
            disabled: parse_stated(text("disabled")),
            inverted: parse_stated(text("invert_healthcheck")),
            children: resource.all("child_healthchecks").map(ShownAttribute::text).collect(),
            threshold: parse_stated(text("child_health_threshold")),
            without_data: text("insufficient_data_health_status"),
        }
    })
}
