//! The plan against the rendered tree: it names exactly the workloads, ports, claims, units and alerts that the files hold.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use hagen::blueprint::Blueprint;
use hagen::blueprint::explain::explain;
use hagen::plan::{Component, Id, Kind, Maker, Plan, Program, RegionPlan, Runs};
use hagen::render::{Artifact, ArtifactKind, Engine, Selection, render};
use serde::Deserialize;
use serde_json::Value;

use crate::support::{blueprint, loaded, shipped};

/// The shipped blueprints, the examples, and those that the real programs run.
fn blueprints() -> Vec<(String, Blueprint)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut all = shipped();
    for directory in ["examples", "tests/conformance/blueprints"] {
        for entry in walkdir::WalkDir::new(root.join(directory)).max_depth(2).sort_by_file_name() {
            let path = entry.unwrap().path().display().to_string();
            if path.ends_with(".yaml") && std::fs::read_to_string(&path).unwrap().contains("\nkind: Blueprint") {
                all.push((path.clone(), loaded(&path, None)));
            }
        }
    }
    assert!(all.len() > 15);
    all
}

fn documents(files: &[&Artifact], kind: ArtifactKind) -> Vec<Value> {
    let texts = files.iter().filter(|file| file.kind == kind).map(|file| file.text.as_str());
    texts.flat_map(serde_yaml::Deserializer::from_str).map(|document| Value::deserialize(document).unwrap()).collect()
}

/// Every value of a key, at any depth.
fn values<'a>(value: &'a Value, key: &str) -> Vec<&'a Value> {
    match value {
        Value::Object(map) => map.get(key).into_iter().chain(map.values().flat_map(|v| values(v, key))).collect(),
        Value::Array(items) => items.iter().flat_map(|item| values(item, key)).collect(),
        _ => Vec::new(),
    }
}

fn names<'a>(ids: &'a [Id], kinds: &[Kind]) -> BTreeSet<&'a str> {
    ids.iter().filter(|id| kinds.contains(&id.kind)).map(|id| id.name.as_str()).collect()
}

fn compare_workload(planned: &Component, object: &Value, at: &str) {
    let ports: BTreeSet<u64> = values(object, "containerPort").into_iter().filter_map(Value::as_u64).collect();
    assert_eq!(ports, planned.ports.iter().copied().map(u64::from).collect(), "{at}");
    let replicas = object["spec"]["replicas"].as_u64().map(|count| count as usize);
    assert!(replicas.is_none_or(|count| planned.runs == Runs::Pods(count)), "{at}");

    let named =
        ["secretKeyRef", "secret"].into_iter().flat_map(|key| values(object, key)).map(|secret| &secret["name"]);
    let read: BTreeSet<&str> = named.chain(values(object, "secretName")).filter_map(Value::as_str).collect();
    assert!(read.is_subset(&names(&planned.after, &[Kind::Secret, Kind::Certificate])), "{at}: {read:?}");

    let mut claims = Vec::new();
    for claim in object["spec"]["volumeClaimTemplates"].as_array().into_iter().flatten() {
        let claim = claim["metadata"]["name"].as_str().unwrap();
        claims.extend((0..replicas.unwrap()).map(|pod| format!("{claim}-{}-{pod}", planned.id.name)));
    }
    assert_eq!(names(&planned.needs, &[Kind::Volume]), claims.iter().map(String::as_str).collect(), "{at}");
}

fn compare_pods(here: &RegionPlan<'_>, files: &[&Artifact], at: &str) {
    let pods = here.components.iter().filter(|one| matches!(one.runs, Runs::Pods(_)) && one.maker == Maker::Tree);
    let mut left: BTreeMap<&str, &Component> = pods.map(|one| (one.id.name.as_str(), one)).collect();
    for object in documents(files, ArtifactKind::Kubernetes) {
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let name = match object["kind"].as_str() {
            Some("Deployment" | "StatefulSet" | "CronJob") => name,
            // The name of a Job ends in a digest.
            Some("Job") => name.rsplit_once('-').unwrap().0,
            _ => continue,
        };
        let planned = left.remove(name).unwrap_or_else(|| panic!("{at}: {name} is not in the plan"));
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
    let mut rendered: Vec<_> =
        files.iter().filter_map(|file| file.path.rsplit('/').next()?.strip_suffix(".service")).collect();
    planned.sort_unstable();
    rendered.sort_unstable();
    assert_eq!(planned, rendered, "{at}");
}

#[test]
fn the_plan_names_what_is_rendered() {
    let engine = Engine::embedded().unwrap();
    for (name, blueprint) in blueprints() {
        let (plan, set) = (Plan::new(&blueprint), render(&blueprint, &engine, &Selection::default()).unwrap());
        let alerts = plan.alerts();
        for here in &plan.regions {
            let (at, region) = (format!("{name}, {}", here.region.name), Some(here.region.name.clone()));
            let files: Vec<&Artifact> = set.values().filter(|file| file.region == region).collect();
            compare_pods(here, &files, &at);
            compare_units(here, &files, &at);
            let rules = Value::Array(documents(&files, ArtifactKind::PrometheusRules));
            let rendered: BTreeSet<&str> = values(&rules, "alert").into_iter().filter_map(Value::as_str).collect();
            let planned = alerts.iter().filter(|alert| alert.id.region == region).map(|alert| alert.id.name.as_str());
            assert_eq!(rendered, planned.collect(), "{at}");
        }
        let batches = || set.values().filter(|file| file.kind == ArtifactKind::Route53Changes);
        for record in &plan.global {
            assert!(batches().any(|file| file.text.contains(&record.id.name)), "{name}: {}", record.id.name);
        }
    }
}

#[test]
fn every_component_starts_after_what_it_waits_for_and_comes_from_a_field() {
    for (name, blueprint) in blueprints() {
        let plan = Plan::new(&blueprint);
        let mut started = BTreeSet::new();
        for component in plan.components() {
            assert!(component.after.iter().all(|id| started.contains(id)), "{name}: {component:?}");
            assert!(started.insert(&component.id), "{name}: {component:?} is there twice");
            assert!(explain(&component.origin.to_string()).is_ok(), "{name}: {}", component.origin);
        }
        assert!(plan.components().flat_map(|component| &component.needs).all(|id| started.contains(id)), "{name}");
    }
}

#[test]
fn a_standby_waits_for_the_primary_region_and_a_service_for_its_stores() {
    let blueprint = blueprint("agentic-platform");
    let plan = Plan::new(&blueprint);
    let find =
        |kind, name: &str| plan.regions[1].components.iter().find(|c| c.id.kind == kind && c.id.name == name).unwrap();
    let members = find(Kind::Member, "postgres-main");
    assert!(members.after.iter().any(|id| id.kind == Kind::Balancer && id.region.as_deref() == Some("us-east-1")));
    assert_eq!(names(&members.after, &[Kind::Etcd]), ["postgres-main-etcd"].into());
    assert_eq!(names(&find(Kind::Service, "l01-data-layer").after, &[Kind::Pool]), ["postgres-main-pool"].into());
    assert_eq!(find(Kind::RedisNode, "redis-sessions-0").zones, ["eu-west-1a"]);
    assert_eq!(find(Kind::Secret, "postgres-main").maker, Maker::ExternalSecrets);
    assert_eq!(find(Kind::Certificate, "postgres-main-tls").maker, Maker::People);
    assert_eq!(find(Kind::Certificate, "agentic-platform-tls").maker, Maker::CertManager);
}

#[test]
fn on_hosts_each_part_waits_for_the_one_below_it() {
    let blueprint = blueprint("loopback-hosts");
    let plan = Plan::new(&blueprint);
    for (part, below) in [(Kind::Member, Kind::Etcd), (Kind::Router, Kind::Member), (Kind::Pool, Kind::Router)] {
        let parts: Vec<_> = plan.components().filter(|component| component.id.kind == part).collect();
        assert!(!parts.is_empty() && parts.iter().all(|one| !names(&one.after, &[below]).is_empty()), "{part:?}");
    }
    let mut members = plan.components().filter(|component| component.id.kind == Kind::Member);
    assert!(members.any(|member| member.zones.len() == 1 && !names(&member.needs, &[Kind::BackupStore]).is_empty()));
}
