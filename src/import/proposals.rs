//! Proposes the sections for Patroni and Route 53, as comments.
//!
//! Patroni's configuration names no host, and hagen builds DNS answers from records of its own. As values, the first
//! would be invented, and the second would move clients.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::container::duration_text;
use super::strip_defaults::{JsonFields, insert_nonempty};
use super::writing::CommentedYaml;
use super::{credentials, str_or_empty};
use crate::blueprint::units::Bytes;
use crate::state::{Deployed, State};

/// The proposals for all such sources.
pub(super) fn render_proposals(state: &State) -> String {
    let mut out = CommentedYaml::default();
    for deployed in &state.deployed {
        let (why, sections) = match deployed {
            Deployed::Patroni(dynamic) => (
                format!(
                    "From {}. That output names no hosts: add `hosts` and `consensus`, then remove the `#`.",
                    dynamic.source
                ),
                json!({"postgres": {"main": patroni_section(&dynamic.config)}}),
            ),
            Deployed::Records(source, records) => {
                let Some(sections) = dns_sections(records) else {
                    out.push_line("");
                    out.push_comment(
                        0,
                        &format!(
                            "{source} has no record with failover or geolocation routing, so hagen does not manage \
                             its zone."
                        ),
                    );
                    continue;
                };
                (
                    format!(
                        "From {source}. hagen would replace these records with its own, so read `hagen diff` before \
                         you apply them."
                    ),
                    sections,
                )
            }
            _ => continue,
        };
        let mut page = CommentedYaml::default();
        sections
            .as_object()
            .into_iter()
            .flatten()
            .for_each(|(key, value)| page.push_entry(0, key, value));
        out.push_line("");
        std::iter::once(why.as_str())
            .chain(page.into_text().lines())
            .for_each(|line| out.push_comment(0, line));
    }
    out.into_text()
}

fn patroni_section(config: &Value) -> JsonFields {
    let is_on = |key: &str| config[key] == true || config[key] == "on";
    let mut failover = JsonFields::new();
    for (field, key, default) in [
        ("ttl", "ttl", 30),
        ("loopWait", "loop_wait", 10),
        ("retryTimeout", "retry_timeout", 10),
        ("primaryStartTimeout", "primary_start_timeout", 300),
    ] {
        insert_nonempty(
            &mut failover,
            field,
            duration_text(&config[key]).or_else(|| duration_text(&default.into())),
        );
    }
    insert_nonempty(
        &mut failover,
        "maximumLag",
        Bytes::new(config["maximum_lag_on_failover"].as_u64().unwrap_or(1 << 20)).to_string(),
    );
    insert_nonempty(&mut failover, "failsafe", is_on("failsafe_mode"));
    let replication = if config["synchronous_mode"] == "quorum" {
        "quorum"
    } else if !is_on("synchronous_mode") {
        "asynchronous"
    } else if is_on("synchronous_mode_strict") {
        "synchronous-strict"
    } else {
        "synchronous"
    };
    let mut parameters = config["postgresql"]["parameters"]
        .as_object()
        .cloned()
        .unwrap_or_default();
    // Commands and connection strings often hold a login.
    parameters.retain(|name, _| !name.ends_with("_command") && !name.ends_with("conninfo"));
    credentials::remove_remaining(&mut parameters);
    let mut cluster = JsonFields::new();
    insert_nonempty(&mut cluster, "platform", "hosts");
    insert_nonempty(&mut cluster, "replication", replication);
    insert_nonempty(
        &mut cluster,
        "synchronousNodes",
        config["synchronous_node_count"].clone(),
    );
    insert_nonempty(&mut cluster, "failover", failover);
    insert_nonempty(&mut cluster, "parameters", parameters);
    cluster
}

/// The records that choose between regions, and the load balancers of AWS that they lead to.
fn dns_sections(sets: &[Value]) -> Option<Value> {
    let name = |set: &Value| str_or_empty(&set["Name"]).trim_end_matches('.').to_owned();
    let zone = sets
        .iter()
        .find(|set| set["Type"] == "SOA")
        .map(name)
        .or_else(|| sets.iter().map(name).min_by_key(String::len))?;
    let mut records = BTreeMap::new();
    let mut regions = BTreeMap::new();
    for set in sets
        .iter()
        .filter(|set| set["Failover"].is_string() || set["GeoLocation"].is_object())
    {
        let host = name(set);
        let label = host.strip_suffix(&format!(".{zone}")).unwrap_or("@").to_owned();
        records.insert(
            label,
            json!({"routing": if set["Failover"].is_string() { "failover" } else { "geolocation" }}),
        );
        let target = set["AliasTarget"]["DNSName"]
            .as_str()
            .unwrap_or_else(|| str_or_empty(&set["ResourceRecords"][0]["Value"]));
        let target = target.trim_end_matches('.').trim_start_matches("dualstack.");
        let labels = target
            .strip_suffix(".amazonaws.com")
            .filter(|stem| stem.contains(".elb"))
            .unwrap_or_default();
        if let Some(region) = labels.split('.').skip(1).find(|label| *label != "elb") {
            let kind = if labels.ends_with(".elb") {
                "application"
            } else {
                "network"
            };
            let role = if set["Failover"] == "PRIMARY" {
                "primary"
            } else {
                "secondary"
            };
            regions.insert(
                region.to_owned(),
                json!({"role": role, "provider": "aws", "loadBalancer": {"kind": kind, "dnsName": target}}),
            );
        }
    }
    let mut sections = JsonFields::new();
    insert_nonempty(&mut sections, "regions", json!(regions));
    insert_nonempty(&mut sections, "dns", json!({"zone": zone, "records": records}));
    (!records.is_empty()).then(|| sections.into())
}
