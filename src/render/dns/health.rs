//! Health checks, and the references by which `apply.sh` finds them again.
//!
//! AWS gives a health check its id, so no id can be rendered. What hagen knows is the CallerReference: `hagen-`, eight
//! digits for the blueprint and its environment, and forty of a hash of the check's content. Another content is another
//! check; the script deletes the old one once no record uses it. Where an id belongs, the files carry `@REFERENCE@`,
//! which no id looks like, and the script fills it in.

use serde::Serialize;
use sha2::{Digest, Sha256};

use crate::blueprint::dns::Record;
use crate::blueprint::raw::{DnsFailover, HealthProtocol};
use crate::blueprint::{Blueprint, Region, names};
use crate::document::Path;
use crate::path;

/// A health check.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Route53Check {
    /// The file name and the `Name` tag.
    pub name: String,
    /// The CallerReference.
    pub reference: String,
    /// The value of the `hagen:blueprint` tag.
    pub owner: String,
    /// The public name that it belongs to.
    #[serde(skip)]
    pub host: String,
    /// `None` for a calculated check.
    pub endpoint: Option<CheckEndpoint>,
    /// The children of a calculated check; otherwise empty.
    pub children: Vec<String>,
    /// The number of children that must be healthy: all of them.
    pub threshold: usize,
    /// The children in one column of the plan; `None` when there are none, as the AWS CLI prints what is absent.
    pub column: String,
    /// A description for the README.
    pub purpose: String,
    #[serde(skip)]
    pub origins: Vec<Path>,
}

#[derive(Debug, Clone, Serialize)]
pub(crate) struct CheckEndpoint {
    /// `HTTPS` or `HTTP`.
    pub protocol: &'static str,
    /// The host, also in the `Host` header: no IP address is given.
    pub host: String,
    pub port: u16,
    pub path: String,
    /// Seconds between the requests of one checker.
    pub interval: u64,
    /// The consecutive failures that make the check unhealthy.
    pub failures: u32,
    pub inverted: bool,
    /// Whether TLS names the host, with HTTPS.
    pub sni: bool,
}

impl CheckEndpoint {
    /// The text that is hashed into a CallerReference. Any change to it replaces every deployed health check.
    fn identity_text(&self) -> String {
        let Self {
            protocol,
            host,
            port,
            path,
            interval,
            failures,
            inverted,
            sni,
        } = self;
        format!(
            "Some(Endpoint {{ protocol: {protocol:?}, host: {host:?}, port: {port}, path: {path:?}, \
             interval: {interval}, failures: {failures}, inverted: {inverted}, sni: {sni} }})"
        )
    }
}

/// All health checks of a blueprint.
#[derive(Debug)]
pub(crate) struct Route53Checks {
    owner: String,
    prefix: String,
    /// The number of hash digits in a reference.
    digits: usize,
    all: Vec<Route53Check>,
}

impl Route53Checks {
    /// Each calculated check comes after its children.
    pub(crate) fn all(&self) -> &[Route53Check] {
        &self.all
    }

    /// The blueprint and its environment, such as `shop/production`.
    pub(crate) fn owner(&self) -> &str {
        &self.owner
    }

    /// The prefix of this blueprint's references.
    pub(crate) fn prefix(&self) -> &str {
        &self.prefix
    }

    /// The id placeholder of the named check.
    fn find_token(&self, name: &str) -> Option<String> {
        self.all
            .iter()
            .find(|check| check.name == name)
            .map(|check| id_token(&check.reference))
    }

    /// The placeholder of the check that probes a record's host in a region.
    fn region_token(&self, record: &Record, region: &Region) -> Option<String> {
        self.find_token(&names::health_check(&record.host, &region.name))
    }

    /// The placeholder of the check that lets clients into a region. Behind a gate, people can shut the primary out.
    pub(crate) fn admission_token(&self, record: &Record, region: &Region) -> Option<String> {
        let admitted = self.find_token(&names::admitted_check(&record.host, &region.name));
        admitted.or_else(|| self.region_token(record, region))
    }

    /// The check of a record's gate.
    pub(crate) fn gate_token(&self, record: &Record) -> Option<String> {
        self.find_token(&names::gate_check(&record.host))
    }

    /// The placeholder of the check that requires an open gate and a healthy region.
    pub(crate) fn gated_token(&self, record: &Record, region: &Region) -> Option<String> {
        self.find_token(&names::gated_check(&record.host, &region.name))
    }
}

/// A placeholder that the script replaces with the check's id.
pub(super) fn id_token(reference: &str) -> String {
    format!("@{reference}@")
}

/// The health checks of all records. A record that never fails over has none: an id on it would decide nothing.
pub(crate) fn build_checks(blueprint: &Blueprint, records: &[Record]) -> Route53Checks {
    let owner = blueprint.environment.as_ref().map_or_else(
        || blueprint.name.clone(),
        |environment| format!("{}/{environment}", blueprint.name),
    );
    let prefix = format!("hagen-{}-", &sha256_hex(&owner)[..8]);
    // The provider takes 27 characters and adds its own.
    let digits = if blueprint.spec.route53().is_some_and(|dns| dns.is_in_terraform()) {
        12
    } else {
        40
    };
    let mut checks = Route53Checks {
        owner: owner.clone(),
        prefix,
        digits,
        all: Vec::new(),
    };
    for record in records.iter().filter(|record| record.failover != DnsFailover::None) {
        for region in record.regions(&blueprint.regions) {
            let name = names::health_check(&record.host, &region.name);
            let purpose = format!("{} serves {}", region.name, record.host);
            let endpoint = region_endpoint(record, names::regional_host(&record.host, &region.name));
            checks.push(&owner, record, name, Route53CheckKind::Endpoint(endpoint), purpose);
        }
    }
    for record in records.iter().filter(|record| record.failover == DnsFailover::Gated) {
        if let Some(endpoint) = gate_endpoint(record) {
            let purpose = format!("healthy once the gate of {} is open", record.host);
            checks.push(
                &owner,
                record,
                names::gate_check(&record.host),
                Route53CheckKind::Endpoint(endpoint),
                purpose,
            );
        }
    }
    for record in records.iter().filter(|record| record.failover == DnsFailover::Gated) {
        for region in gated_regions(record) {
            let name = names::gated_check(&record.host, &region.name);
            let tokens = [checks.gate_token(record), checks.region_token(record, region)];
            let children = tokens.into_iter().flatten().collect();
            let purpose = format!("the gate of {} is open and {} serves", record.host, region.name);
            checks.push(&owner, record, name, Route53CheckKind::Calculated(children), purpose);
        }
        add_shut_out_checks(&mut checks, &owner, record, blueprint.primary());
    }
    checks
}

/// Route 53 prefers a healthy primary, so an open gate alone would send the clients back when that region returns.
fn add_shut_out_checks(checks: &mut Route53Checks, owner: &str, record: &Record, primary: &Region) {
    let Some(gate) = &record.spec.gate else {
        return;
    };
    let Some(endpoint) = gate_endpoint(record) else {
        return;
    };
    let Some(serves) = checks.region_token(record, primary) else {
        return;
    };
    let host = &record.host;
    let region = &primary.name;
    let name = names::shut_out_check(host, region);
    let switch = Route53CheckKind::Endpoint(CheckEndpoint {
        path: gate.shut_out_path(region),
        ..endpoint
    });
    checks.push(
        owner,
        record,
        name.clone(),
        switch,
        format!("healthy until {region} is shut out of {host}"),
    );
    let both = Route53CheckKind::Calculated(checks.find_token(&name).into_iter().chain([serves]).collect());
    let purpose = format!("{region} serves {host} and is not shut out");
    checks.push(owner, record, names::admitted_check(host, region), both, purpose);
}

/// The regions that are the only fallback after an answer's gated step. A longer chain uses the gate check alone,
/// because its regions have their own checks.
fn gated_regions<'a>(record: &Record<'a>) -> Vec<&'a Region> {
    let mut found: Vec<&Region> = Vec::new();
    for order in record.answers.iter().map(|answer| &answer.order) {
        for at in 0..order.len().saturating_sub(1) {
            let alone = at + 2 == order.len();
            if alone && record.is_gated(order, at) && !found.iter().any(|r| r.name == order[at + 1].name) {
                found.push(order[at + 1]);
            }
        }
    }
    found
}

enum Route53CheckKind {
    Endpoint(CheckEndpoint),
    Calculated(Vec<String>),
}

impl Route53Checks {
    fn push(&mut self, owner: &str, record: &Record, name: String, kind: Route53CheckKind, purpose: String) {
        let (endpoint, children) = match kind {
            Route53CheckKind::Endpoint(endpoint) => (Some(endpoint), Vec::new()),
            Route53CheckKind::Calculated(children) => (None, children),
        };
        // The name is part of what is hashed, so that two records never share a check and its tags.
        let target = endpoint
            .as_ref()
            .map_or_else(|| "None".to_owned(), CheckEndpoint::identity_text);
        let content = format!("{name}\n{target}\n{children:?}");
        let reference = format!("{}{}", self.prefix, &sha256_hex(&content)[..self.digits]);
        let column = if children.is_empty() {
            "None".to_owned()
        } else {
            children.join(",")
        };
        let origins = vec![path!["dns", "records", record.label]];
        let owner = owner.to_owned();
        let threshold = children.len();
        self.all.push(Route53Check {
            name,
            reference,
            owner,
            host: record.host.clone(),
            endpoint,
            children,
            threshold,
            column,
            purpose,
            origins,
        });
    }
}

fn region_endpoint(record: &Record, host: String) -> CheckEndpoint {
    let health = &record.spec.health;
    let (protocol, port, sni) = match health.protocol {
        HealthProtocol::Https => ("HTTPS", 443, true),
        HealthProtocol::Http => ("HTTP", 80, false),
    };
    CheckEndpoint {
        protocol,
        host,
        port: health.port.unwrap_or(port),
        path: health.path().to_string(),
        interval: health.interval.secs(),
        failures: health.failures,
        inverted: false,
        sni,
    }
}

/// The gate is probed as often as the regions. The check is inverted: the gate is closed while the object exists.
fn gate_endpoint(record: &Record) -> Option<CheckEndpoint> {
    let gate = record.spec.gate.as_ref()?;
    let health = &record.spec.health;
    Some(CheckEndpoint {
        protocol: "HTTPS",
        host: gate.host.to_string(),
        port: 443,
        path: gate.path.to_string(),
        interval: health.interval.secs(),
        failures: health.failures,
        inverted: true,
        sni: true,
    })
}

pub(super) fn sha256_hex(text: &str) -> String {
    Sha256::digest(text.as_bytes())
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reference_and_its_token_fit_and_follow_the_content() {
        let mut checks = Route53Checks {
            owner: "t".to_owned(),
            prefix: format!("hagen-{}-", &sha256_hex("t")[..8]),
            digits: 40,
            all: Vec::new(),
        };
        let spec: crate::blueprint::raw::Record =
            serde_yaml::from_str("{gate: {host: g.example.com, path: /g}}").unwrap();
        let record = Record {
            label: "api",
            host: "api.example.com".to_owned(),
            spec: &spec,
            failover: DnsFailover::Gated,
            answers: Vec::new(),
            dual_stack: false,
        };
        for host in ["a", "a", "b"] {
            checks.push(
                "t",
                &record,
                "n".to_owned(),
                Route53CheckKind::Endpoint(region_endpoint(&record, host.to_owned())),
                String::new(),
            );
        }
        let references: Vec<&str> = checks.all.iter().map(|check| check.reference.as_str()).collect();
        assert_eq!(references[0], references[1]);
        assert_ne!(references[0], references[2]);
        // The limit is 64 characters, both for a reference (to which the script may append `-99`) and for an id
        // placeholder.
        assert!(references.iter().all(|r| r.len() + 3 <= 64 && id_token(r).len() <= 64));
        assert!(gate_endpoint(&record).is_some_and(|gate| gate.inverted));
    }
}
