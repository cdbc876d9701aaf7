//! The record sets of a hosted zone and the health checks, through the AWS SDK, in the form in which its command line
//! prints them.

use anyhow::anyhow;
use aws_sdk_route53::Client;
use aws_sdk_route53::error::ProvideErrorMetadata;
use aws_sdk_route53::types::{HealthCheck, ResourceRecordSet};
use serde_json::{Map, Value};

use super::super::{Deployed, QueryOptions, SourceError, Zone};

/// A zone's default quota is 10,000 records, and a page holds 300.
const MAX_PAGES: usize = 400;

const HINT: &str = "hagen finds credentials and region like the AWS CLI (AWS_PROFILE, AWS_ACCESS_KEY_ID, \
                    AWS_ENDPOINT_URL_ROUTE_53, AWS_CA_BUNDLE, …); it needs route53:ListResourceRecordSets and \
                    route53:ListHealthChecks";

/// Fetches a zone's records and all health checks.
pub(crate) async fn query_zone(zone: &Zone, options: QueryOptions) -> (Vec<Deployed>, Vec<SourceError>) {
    let client = match super::aws::load_config(options.timeout).await {
        Ok(config) => Client::new(&config),
        Err(why) => return (Vec::new(), vec![SourceError::new("route53", why, HINT)]),
    };
    let mut deployed = Vec::new();
    let mut errors = Vec::new();
    if let Some(id) = &zone.id {
        let source = format!("route53/{id}");
        match list_records(&client, id).await {
            Ok(records) => deployed.push(Deployed::Records(source, records)),
            Err(why) => errors.push(SourceError::new(&source, why, HINT)),
        }
    }
    match list_health_checks(&client).await {
        Ok(checks) => deployed.push(Deployed::HealthChecks("route53/health-checks".to_owned(), checks)),
        Err(why) => errors.push(SourceError::new("route53/health-checks", why, HINT)),
    }
    (deployed, errors)
}

/// AWS's error code and message, or else the error chain. Never includes the request.
fn error_message(error: &(impl ProvideErrorMetadata + std::error::Error)) -> String {
    match (error.code(), error.message()) {
        (Some(code), Some(message)) => format!("{code}: {message}"),
        (Some(code), None) => code.to_owned(),
        _ => super::error_chain(error),
    }
}

async fn list_records(client: &Client, zone: &str) -> anyhow::Result<Vec<Value>> {
    let mut all = Vec::new();
    let mut next = client.list_resource_record_sets().hosted_zone_id(zone);
    for _ in 0..MAX_PAGES {
        let page = next.send().await.map_err(|error| anyhow!(error_message(&error)))?;
        all.extend(page.resource_record_sets.iter().map(record_json));
        if !page.is_truncated {
            return Ok(all);
        }
        next = client
            .list_resource_record_sets()
            .hosted_zone_id(zone)
            .set_start_record_name(page.next_record_name)
            .set_start_record_type(page.next_record_type)
            .set_start_record_identifier(page.next_record_identifier);
    }
    Err(too_many_pages(all.len()))
}

fn too_many_pages(found: usize) -> anyhow::Error {
    anyhow!("the paginated list does not end: more than {found} items")
}

async fn list_health_checks(client: &Client) -> anyhow::Result<Vec<Value>> {
    let mut pages = client.list_health_checks().into_paginator().send();
    let mut all = Vec::new();
    for _ in 0..MAX_PAGES {
        let Some(page) = pages.next().await else { return Ok(all) };
        let page = page.map_err(|error| anyhow!(error_message(&error)))?;
        all.extend(page.health_checks.iter().map(health_check_json));
    }
    Err(too_many_pages(all.len()))
}

/// Omits fields without a value.
#[derive(Default)]
struct JsonObjectBuilder(Map<String, Value>);

impl JsonObjectBuilder {
    fn with(mut self, name: &str, value: Option<impl Into<Value>>) -> Self {
        if let Some(value) = value {
            self.0.insert(name.to_owned(), value.into());
        }
        self
    }

    fn build(self) -> Value {
        Value::Object(self.0)
    }
}

fn record_json(record: &ResourceRecordSet) -> Value {
    let values = record.resource_records.as_ref().map(|values| {
        Value::from_iter(values.iter().map(|value| {
            JsonObjectBuilder::default()
                .with("Value", Some(value.value.as_str()))
                .build()
        }))
    });
    let alias = record.alias_target.as_ref().map(|alias| {
        JsonObjectBuilder::default()
            .with("HostedZoneId", Some(alias.hosted_zone_id.as_str()))
            .with("DNSName", Some(alias.dns_name.as_str()))
            .with("EvaluateTargetHealth", Some(alias.evaluate_target_health))
            .build()
    });
    let geo = record.geo_location.as_ref().map(|geo| {
        JsonObjectBuilder::default()
            .with("ContinentCode", geo.continent_code.as_deref())
            .with("CountryCode", geo.country_code.as_deref())
            .with("SubdivisionCode", geo.subdivision_code.as_deref())
            .build()
    });
    let near = record.geo_proximity_location.as_ref().map(|near| {
        let at = near.coordinates.as_ref().map(|at| {
            JsonObjectBuilder::default()
                .with("Latitude", Some(at.latitude.as_str()))
                .with("Longitude", Some(at.longitude.as_str()))
                .build()
        });
        JsonObjectBuilder::default()
            .with("AWSRegion", near.aws_region.as_deref())
            .with("LocalZoneGroup", near.local_zone_group.as_deref())
            .with("Coordinates", at)
            .with("Bias", near.bias)
            .build()
    });
    let cidr = record.cidr_routing_config.as_ref().map(|cidr| {
        JsonObjectBuilder::default()
            .with("CollectionId", Some(cidr.collection_id.as_str()))
            .with("LocationName", Some(cidr.location_name.as_str()))
            .build()
    });
    JsonObjectBuilder::default()
        .with("Name", Some(record.name.as_str()))
        .with("Type", Some(record.r#type.as_str()))
        .with("SetIdentifier", record.set_identifier.as_deref())
        .with("Weight", record.weight)
        .with("Region", record.region.as_ref().map(|region| region.as_str()))
        .with("GeoLocation", geo)
        .with("GeoProximityLocation", near)
        .with("CidrRoutingConfig", cidr)
        .with("Failover", record.failover.as_ref().map(|failover| failover.as_str()))
        .with("MultiValueAnswer", record.multi_value_answer)
        .with("TTL", record.ttl)
        .with("ResourceRecords", values)
        .with("AliasTarget", alias)
        .with("HealthCheckId", record.health_check_id.as_deref())
        .with("TrafficPolicyInstanceId", record.traffic_policy_instance_id.as_deref())
        .build()
}

fn health_check_json(check: &HealthCheck) -> Value {
    let texts = |texts: &Vec<String>| Value::from_iter(texts.iter().map(String::as_str));
    let config = check.health_check_config.as_ref().map(|config| {
        let alarm = config.alarm_identifier.as_ref().map(|alarm| {
            JsonObjectBuilder::default()
                .with("Region", Some(alarm.region.as_str()))
                .with("Name", Some(alarm.name.as_str()))
                .build()
        });
        let regions = config
            .regions
            .as_ref()
            .map(|all| Value::from_iter(all.iter().map(|region| region.as_str())));
        JsonObjectBuilder::default()
            .with("IPAddress", config.ip_address.as_deref())
            .with("Port", config.port)
            .with("Type", Some(config.r#type.as_str()))
            .with("ResourcePath", config.resource_path.as_deref())
            .with(
                "FullyQualifiedDomainName",
                config.fully_qualified_domain_name.as_deref(),
            )
            .with("SearchString", config.search_string.as_deref())
            .with("RequestInterval", config.request_interval)
            .with("FailureThreshold", config.failure_threshold)
            .with("MeasureLatency", config.measure_latency)
            .with("Inverted", config.inverted)
            .with("Disabled", config.disabled)
            .with("HealthThreshold", config.health_threshold)
            .with("ChildHealthChecks", config.child_health_checks.as_ref().map(texts))
            .with("EnableSNI", config.enable_sni)
            .with("Regions", regions)
            .with("AlarmIdentifier", alarm)
            .with(
                "InsufficientDataHealthStatus",
                config.insufficient_data_health_status.as_ref().map(|s| s.as_str()),
            )
            .with("RoutingControlArn", config.routing_control_arn.as_deref())
            .build()
    });
    JsonObjectBuilder::default()
        .with("Id", Some(check.id.as_str()))
        .with("CallerReference", Some(check.caller_reference.as_str()))
        .with("HealthCheckConfig", config)
        .with("HealthCheckVersion", Some(check.health_check_version))
        .build()
}
