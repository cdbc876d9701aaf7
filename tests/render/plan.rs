//! The plan against the rendered tree: it names exactly the workloads, ports, claims, units, alerts and DNS names of
//! the files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use hagen::blueprint::Blueprint;
use hagen::blueprint::explain::explain;
use hagen::plan::{Component, Flow, Id, Kind, Maker, Peer, Plan, Program, RegionPlan, Runs};
use hagen::render::{Artifact, ArtifactKind};
use serde::Deserialize;
use serde_json::Value;

use crate::support::{blueprint, load_blueprint, render_once, sample, shipped};

/// The shipped blueprints, the examples, and those that the real programs run.
fn blueprints() -> Vec<(String, Blueprint)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut all = shipped();
    for directory in ["examples", "tests/conformance/blueprints"] {
        for entry in walkdir::WalkDir::new(root.join(directory))
            .max_depth(2)
            .sort_by_file_name()
        {
            let path = entry.unwrap().path().display().to_string();
            if path.ends_with(".yaml") && std::fs::read_to_string(&path).unwrap().contains("\nkind: Blueprint") {
                all.push((path.clone(), load_blueprint(&path, None)));
            }
        }
    }
    assert!(all.len() > 15);
    all
}

fn documents(files: &[&Artifact], kind: ArtifactKind) -> Vec<Value> {
    let texts = files
        .iter()
        .filter(|file| file.kind == kind)
        .map(|file| file.text.as_str());
    texts
        .flat_map(serde_yaml::Deserializer::from_str)
        .map(|document| Value::deserialize(document).unwrap())
        .collect()
}

/// Every value of a key, at any depth.
fn values<'a>(value: &'a Value, key: &str) -> Vec<&'a Value> {
    match value {
        Value::Object(map) => map
            .get(key)
            .into_iter()
            .chain(map.values().flat_map(|v| values(v, key)))
            .collect(),
        Value::Array(items) => items.iter().flat_map(|item| values(item, key)).collect(),
        _ => Vec::new(),
    }
}

fn names<'a>(ids: &'a [Id], kinds: &[Kind]) -> BTreeSet<&'a str> {
    ids.iter()
        .filter(|id| kinds.contains(&id.kind))
        .map(|id| id.name.as_str())
        .collect()
}

fn compare_workload(planned: &Component, object: &Value, at: &str) {
    let ports: BTreeSet<u64> = values(object, "containerPort")
        .into_iter()
        .filter_map(Value::as_u64)
        .collect();
    assert_eq!(ports, planned.ports.iter().copied().map(u64::from).collect(), "{at}");
    let replicas = object["spec"]["replicas"].as_u64().map(|count| count as usize);
    assert!(replicas.is_none_or(|count| planned.runs == Runs::Pods(count)), "{at}");

    let named = ["secretKeyRef", "secret"]
        .into_iter()
        .flat_map(|key| values(object, key))
        .map(|secret| &secret["name"]);
    let read: BTreeSet<&str> = named
        .chain(values(object, "secretName"))
        .filter_map(Value::as_str)
        .collect();
    assert!(
        read.is_subset(&names(&planned.after, &[Kind::Secret, Kind::Certificate])),
        "{at}: {read:?}"
    );

    let mut claims = Vec::new();
    for claim in object["spec"]["volumeClaimTemplates"].as_array().into_iter().flatten() {
        let claim = claim["metadata"]["name"].as_str().unwrap();
        claims.extend((0..replicas.unwrap()).map(|pod| format!("{claim}-{}-{pod}", planned.id.name)));
    }
    assert_eq!(
        names(&planned.needs, &[Kind::Volume]),
        claims.iter().map(String::as_str).collect(),
        "{at}"
    );
}

fn compare_pods(here: &RegionPlan<'_>, files: &[&Artifact], at: &str) {
    let pods = here
        .components
        .iter()
        .filter(|one| matches!(one.runs, Runs::Pods(_)) && one.maker == Maker::Tree);
    let mut left: BTreeMap<&str, &Component> = pods.map(|one| (one.id.name.as_str(), one)).collect();
    for object in documents(files, ArtifactKind::Kubernetes) {
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let name = match object["kind"].as_str() {
            Some("Deployment" | "StatefulSet" | "CronJob") => name,
            Some("Cluster" | "Pooler") => {
                let planned = left.remove(name).unwrap();
                let count = object["spec"]["instances"].as_u64().unwrap();
                assert_eq!(planned.runs, Runs::Pods(count as usize), "{at}: {name}");
                let named = ["secret", "password", "passwordSecret"]
                    .into_iter()
                    .flat_map(|key| values(&object, key));
                let read: BTreeSet<&str> = named.filter_map(|secret| secret["name"].as_str()).collect();
                assert!(
                    read.is_subset(&names(&planned.after, &[Kind::Secret])),
                    "{at}: {read:?}"
                );
                continue;
            }
            // The name of a Job ends in a digest.
            Some("Job") => name.rsplit_once('-').unwrap().0,
            _ => continue,
        };
        let planned = left
            .remove(name)
            .unwrap_or_else(|| panic!("{at}: {name} is not in the plan"));
        compare_workload(planned, &object, &format!("{at}: {name}"));
    }
    assert!(left.is_empty(), "{at}: not rendered: {:?}", left.keys());
}

fn compare_units(here: &RegionPlan<'_>, files: &[&Artifact], at: &str) {
    let mut planned = Vec::new();
    for component in &here.components {
        if let Runs::Host { name, units } = &component.runs {
            // The snapshot timer of Redis belongs to no host's directory.
            for unit in units.iter().filter(|unit| unit.program != Program::RedisBackup) {
                let path = format!("/{name}/{}", unit.file());
                assert!(files.iter().any(|file| file.path.ends_with(&path)), "{at}: {path}");
            }
            planned.extend(units.iter().map(|unit| unit.name.as_str()));
        }
    }
    let mut rendered: Vec<_> = files
        .iter()
        .filter_map(|file| file.path.rsplit('/').next()?.strip_suffix(".service"))
        .collect();
    planned.sort_unstable();
    rendered.sort_unstable();
    assert_eq!(planned, rendered, "{at}");
}

fn compare_alerts(alerts: &[Component], files: &[&Artifact], region: Option<&str>, at: &str) {
    let rules = Value::Array(documents(files, ArtifactKind::PrometheusRules));
    let rendered: BTreeSet<&str> = values(&rules, "alert").into_iter().filter_map(Value::as_str).collect();
    let planned = alerts.iter().filter(|alert| alert.id.region.as_deref() == region);
    assert_eq!(rendered, planned.map(|alert| alert.id.name.as_str()).collect(), "{at}");
}

fn compare_records(plan: &Plan<'_>, files: &[&Artifact], at: &str) {
    let batches = Value::Array(documents(files, ArtifactKind::Route53Changes));
    let names = |key| {
        values(&batches, key)
            .into_iter()
            .filter_map(|name| name.as_str()?.strip_suffix('.'))
    };
    // Route 53 needs names between a host and its regions to chain failovers. Only its own aliases lead to them.
    let links: BTreeSet<&str> = names("DNSName").filter(|name| name.contains(".failover.")).collect();
    let in_cloud_dns = files.iter().filter(|file| file.path.ends_with("/cloud-dns.tf"));
    let in_cloud_dns = in_cloud_dns
        .flat_map(|file| file.text.split('"'))
        .filter_map(|text| text.strip_suffix('.'));
    let in_terraform = files
        .iter()
        .filter(|file| file.path.ends_with("/route53.tf"))
        .flat_map(|file| file.text.lines());
    let in_terraform = in_terraform.filter_map(|line| line.strip_prefix("  name ")?.split('"').nth(1));
    let others =
        in_cloud_dns.chain(in_terraform.filter(|name| !name.contains(".failover.") && !name.contains(".share.")));
    let rendered: BTreeSet<&str> = names("Name")
        .filter(|name| !links.contains(name))
        .chain(others)
        .collect();
    let records = plan.global.iter().filter(|component| component.id.kind == Kind::Record);
    assert_eq!(
        rendered,
        records.map(|record| record.id.name.as_str()).collect(),
        "{at}"
    );
}

#[test]
fn the_plan_names_what_is_rendered() {
    for (name, blueprint) in sample(blueprints(), 4) {
        let plan = Plan::new(&blueprint);
        let set = render_once(&blueprint);
        let alerts = plan.alerts();
        for here in &plan.regions {
            let at = format!("{name}, {}", here.region.name);
            let region = Some(here.region.name.clone());
            let files: Vec<&Artifact> = set.values().filter(|file| file.region == region).collect();
            compare_pods(here, &files, &at);
            compare_units(here, &files, &at);
            compare_alerts(&alerts, &files, region.as_deref(), &at);
        }
        let global: Vec<&Artifact> = set.values().filter(|file| file.region.is_none()).collect();
        compare_alerts(&alerts, &global, None, &name);
        compare_records(&plan, &global, &name);
    }
}

#[test]
fn every_prerequisite_comes_from_a_field_and_applies_to_a_region() {
    for (name, blueprint) in blueprints() {
        for needed in Plan::new(&blueprint).prerequisites {
            assert!(explain(&needed.origin.to_string()).is_ok(), "{name}: {needed:?}");
            assert!(!needed.regions.is_empty(), "{name}: {needed:?}");
        }
    }
}

#[test]
fn only_the_regions_of_a_store_need_its_prerequisites() {
    let mut blueprint = blueprint("agentic-platform");
    let certificate = |blueprint: &Blueprint| {
        let mut all = Plan::new(blueprint).prerequisites.into_iter();
        all.find(|needed| needed.origin.to_string() == "postgres.main.tls.secret")
            .unwrap()
            .regions
    };
    assert_eq!(certificate(&blueprint)[..2], ["us-east-1", "eu-west-1"]);
    blueprint
        .postgres
        .iter_mut()
        .for_each(|cluster| cluster.spec.cross_region = None);
    assert_eq!(certificate(&blueprint), ["us-east-1"]);
}

#[test]
fn a_service_admits_exactly_the_services_that_call_it() {
    let blueprint = blueprint("agentic-platform");
    let plan = Plan::new(&blueprint);
    let mut made = BTreeSet::new();
    let mut admitted = BTreeSet::new();
    let services = |flows: &[Flow]| -> Vec<(String, Vec<u16>)> {
        let ends = flows
            .iter()
            .flat_map(|flow| flow.peers.iter().map(|peer| (peer.clone(), flow.ports.clone())));
        ends.filter_map(|(peer, ports)| {
            if let Peer::Service(name) = peer {
                Some((name, ports))
            } else {
                None
            }
        })
        .collect()
    };
    for Component { id, traffic, .. } in plan.components().filter(|one| one.id.kind == Kind::Service) {
        made.extend(
            services(&traffic.outbound)
                .into_iter()
                .map(|(to, ports)| (id.name.clone(), to, ports)),
        );
        admitted.extend(
            services(&traffic.inbound)
                .into_iter()
                .map(|(from, ports)| (from, id.name.clone(), ports)),
        );
        let from_edge = traffic.inbound.iter().any(|flow| flow.peers == [Peer::Edge]);
        assert_eq!(
            from_edge,
            blueprint.service(&id.name).unwrap().is_public(),
            "{}",
            id.name
        );
    }
    assert!(!made.is_empty());
    assert_eq!(made, admitted);
}

#[test]
fn every_component_starts_after_what_it_waits_for_and_comes_from_a_field() {
    for (name, blueprint) in blueprints() {
        let plan = Plan::new(&blueprint);
        let mut started = BTreeSet::new();
        for component in plan.components() {
            assert!(
                component.after.iter().all(|id| started.contains(id)),
                "{name}: {component:?}"
            );
            assert!(started.insert(&component.id), "{name}: {component:?} is there twice");
            assert!(
                explain(&component.origin.to_string()).is_ok(),
                "{name}: {}",
                component.origin
            );
        }
        assert!(
            plan.components()
                .flat_map(|component| &component.needs)
                .all(|id| started.contains(id)),
            "{name}"
        );
    }
}

#[test]
fn a_standby_waits_for_the_primary_region_and_a_service_for_its_stores() {
    let blueprint = blueprint("agentic-platform");
    let plan = Plan::new(&blueprint);
    let find = |kind, name: &str| {
        plan.regions[1]
            .components
            .iter()
            .find(|c| c.id.kind == kind && c.id.name == name)
            .unwrap()
    };
    let members = find(Kind::Member, "postgres-main");
    assert!(
        members
            .after
            .iter()
            .any(|id| id.kind == Kind::Balancer && id.region.as_deref() == Some("us-east-1"))
    );
    assert_eq!(names(&members.after, &[Kind::Etcd]), ["postgres-main-etcd"].into());
    assert_eq!(
        names(&find(Kind::Service, "l01-data-layer").after, &[Kind::Pool]),
        ["postgres-main-pool"].into()
    );
    assert_eq!(find(Kind::RedisNode, "redis-sessions-0").zones, ["eu-west-1a"]);
    assert_eq!(find(Kind::Secret, "postgres-main").maker, Maker::ExternalSecrets);
    assert_eq!(find(Kind::Certificate, "postgres-main-tls").maker, Maker::People);
    assert_eq!(
        find(Kind::Certificate, "agentic-platform-tls").maker,
        Maker::CertManager
    );
}

#[test]
fn on_hosts_each_part_waits_for_the_one_below_it() {
    let blueprint = blueprint("loopback-hosts");
    let plan = Plan::new(&blueprint);
    for (part, below) in [
        (Kind::Member, Kind::Etcd),
        (Kind::Router, Kind::Member),
        (Kind::Pool, Kind::Router),
    ] {
        let parts: Vec<_> = plan
            .components()
            .filter(|component| component.id.kind == part)
            .collect();
        assert!(
            !parts.is_empty() && parts.iter().all(|one| !names(&one.after, &[below]).is_empty()),
            "{part:?}"
        );
    }
    let mut members = plan.components().filter(|component| component.id.kind == Kind::Member);
    assert!(members.any(|member| member.zones.len() == 1 && !names(&member.needs, &[Kind::BackupStore]).is_empty()));
}
