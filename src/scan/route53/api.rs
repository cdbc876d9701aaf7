//! Reads the JSON of Route 53's API: change batches, health checks, and the lists that the AWS CLI prints.

use super::model::{
    ClientLocation, DnsOrigin, FailoverRole, RecordAlias, RecordRouting, ZoneHealthCheck, ZoneRecord, normalize_name,
    parse_stated,
};
use crate::document::Node;
use crate::scan::objects::{list_at, list_items, node_at, text_at};
use crate::scan::stores::model::Stated;
use crate::scan::{FileSet, Kind};

/// The `Changes` list, with or without the `ChangeBatch` wrapper.
pub(crate) fn batch_changes(batch: &Node) -> Option<&Node> {
    batch
        .get("Changes")
        .or_else(|| node_at(batch, &["ChangeBatch", "Changes"]))
}

/// The records that exist once the batches are applied.
pub(super) fn read_records(files: &FileSet) -> impl Iterator<Item = ZoneRecord<'_>> {
    files.of(Kind::Route53Changes).flat_map(|batch| {
        let changes = batch_changes(batch).into_iter().flat_map(list_items);
        let kept = changes.filter(|change| text_at(change, &["Action"]) != Some("DELETE"));
        let sets = kept.filter_map(|change| change.get("ResourceRecordSet"));
        sets.chain(list_at(batch, &["ResourceRecordSets"]))
            .map(move |set| read_record(batch, set))
    })
}

fn stated_text<'a>(node: &'a Node, key: &'static str) -> Option<Stated<&'a str>> {
    let value = node.get(key).filter(|value| !value.is_null())?;
    Some(Stated::new(&*value.scalar()?.text, value.span, key))
}

fn read_record<'a>(batch: &'a Node, set: &'a Node) -> ZoneRecord<'a> {
    let [name, kind] = ["Name", "Type"].map(|key| stated_text(set, key).unwrap_or(Stated::new("", set.span, key)));
    let stated_key = |key| {
        Some(Stated::new(
            (),
            set.entry(key).filter(|own| !own.value.is_null())?.key_span,
            key,
        ))
    };
    let alias = set.get("AliasTarget").map(|target| RecordAlias {
        name: stated_text(target, "DNSName"),
        zone: stated_text(target, "HostedZoneId"),
        evaluates_health: parse_stated(stated_text(target, "EvaluateTargetHealth")),
        stray_key: stated_key("TTL").or_else(|| stated_key("ResourceRecords")),
    });
    let values: Vec<_> = list_at(set, &["ResourceRecords"])
        .filter_map(|item| stated_text(item, "Value"))
        .collect();
    let check = stated_text(set, "HealthCheckId").filter(|id| !id.value.is_empty());
    ZoneRecord {
        origin: DnsOrigin::Api(batch.span),
        zone: text_at(batch, &["HostedZoneId"]).unwrap_or_default(),
        name: name.value,
        host: normalize_name(name.value),
        kind,
        identifier: stated_text(set, "SetIdentifier"),
        routing: read_routing(set).unwrap_or(Stated::new(RecordRouting::Simple, name.span, "simple")),
        ttl: parse_stated(stated_text(set, "TTL")),
        values_key: stated_key("ResourceRecords").map(|key| key.span),
        targets: alias
            .as_ref()
            .map_or_else(|| values.clone(), |alias| Vec::from_iter(alias.name)),
        check: check.map(|id| Stated::new(Some(strip_token(id.value)), id.span, id.field)),
        alias,
        values,
    }
}

/// Rendered files write `@REFERENCE@` where the id of a check belongs.
fn strip_token(id: &str) -> &str {
    id.trim_matches('@')
}

fn read_routing(set: &Node) -> Option<Stated<RecordRouting<'_>>> {
    let [continent, country, subdivision] =
        ["ContinentCode", "CountryCode", "SubdivisionCode"].map(|key| text_at(set, &["GeoLocation", key]));
    let policies = [
        (
            "Failover",
            RecordRouting::Failover(text_at(set, &["Failover"]).and_then(FailoverRole::parse)),
        ),
        (
            "GeoLocation",
            RecordRouting::Location(ClientLocation {
                continent,
                country,
                subdivision,
            }),
        ),
        (
            "Weight",
            RecordRouting::Weight(parse_stated(stated_text(set, "Weight")).map(|weight| weight.value)),
        ),
        ("Region", RecordRouting::Latency),
        ("MultiValueAnswer", RecordRouting::MultiValue),
        ("GeoProximityLocation", RecordRouting::Proximity),
        ("CidrRoutingConfig", RecordRouting::Cidr),
    ];
    let mut policies = policies
        .into_iter()
        .filter(|(key, _)| text_at(set, &[key]) != Some("false"));
    policies.find_map(|(key, routing)| Some(Stated::new(routing, set.entry(key)?.key_span, key)))
}

pub(super) fn read_checks(files: &FileSet) -> impl Iterator<Item = ZoneHealthCheck<'_>> {
    files
        .of(Kind::Route53HealthCheck)
        .flat_map(health_check_nodes)
        .map(read_check)
}

/// The health checks of a document: a request, its bare configuration, a response, or a list of these.
pub(crate) fn health_check_nodes(document: &Node) -> impl Iterator<Item = &Node> {
    let inner = document
        .get("HealthChecks")
        .or_else(|| document.get("HealthCheck"))
        .unwrap_or(document);
    list_items(inner).chain([inner]).filter(|node| {
        let has = |key: &str| node.get(key).is_some();
        has("HealthCheckConfig")
            || has("Type")
                && ["FullyQualifiedDomainName", "RequestInterval", "ChildHealthChecks"]
                    .into_iter()
                    .any(has)
    })
}

fn read_check(check: &Node) -> ZoneHealthCheck<'_> {
    let config = check.get("HealthCheckConfig").unwrap_or(check);
    let text = |key| stated_text(config, key);
    let children = list_at(config, &["ChildHealthChecks"]).filter_map(|child| text_at(child, &[]));
    ZoneHealthCheck {
        origin: DnsOrigin::Api(check.span),
        id: text_at(check, &["Id"]),
        reference: text_at(check, &["CallerReference"]),
        kind: text("Type"),
        endpoint: text("IPAddress").or_else(|| text("FullyQualifiedDomainName")),
        host: text_at(config, &["FullyQualifiedDomainName"]),
        path: text_at(config, &["ResourcePath"]),
        port: parse_stated(text("Port")),
        interval: parse_stated(text("RequestInterval")),
        failures: parse_stated(text("FailureThreshold")),
        disabled: parse_stated(text("Disabled")),
        inverted: parse_stated(text("Inverted")),
        children: Some(children.map(strip_token).collect()),
        threshold: parse_stated(text("HealthThreshold")),
        without_data: text("InsufficientDataHealthStatus"),
    }
}
