//! The selection, size and verification of dashboards.

use std::collections::BTreeSet;

use hagen::blueprint::Blueprint;
use hagen::render::{ArtifactSet, Engine, Family, Selection, render};
use hagen::verify::verify;
use serde_json::{Value, json};

use crate::support::{blueprint, load_blueprint, sample};

const HOSTS: &str = "tests/conformance/blueprints/own/alerts-live.yaml";
const SENTINEL: &str = "tests/conformance/blueprints/redis-sentinel-kubernetes.yaml";

fn selection() -> Selection {
    Selection {
        only: vec![Family::Alerts, Family::Docs],
        ..Selection::default()
    }
}

fn tree(blueprint: &Blueprint) -> ArtifactSet {
    render(blueprint, &Engine::embedded().unwrap(), &selection()).unwrap()
}

fn boards(set: &ArtifactSet) -> Vec<Value> {
    let files = set.values().filter(|file| file.path.contains("/dashboards/"));
    files.map(|file| serde_json::from_str(&file.text).unwrap()).collect()
}

fn panels(set: &ArtifactSet) -> Vec<Value> {
    boards(set)
        .iter()
        .flat_map(|board| board["panels"].as_array().unwrap().clone())
        .collect()
}

#[test]
fn the_switch_decides_over_files_and_pages() {
    let mut blueprint = load_blueprint(HOSTS, None);
    let set = tree(&blueprint);
    let paths: Vec<&String> = set.keys().filter(|path| path.contains("dashboards")).collect();
    assert_eq!(
        paths,
        ["home/dashboards/failover.json", "home/dashboards/objectives.json"]
    );
    assert!(set["README.md"].text.contains("Grafana") && set["runbooks/README.md"].text.contains("Grafana"));
    blueprint.spec.monitoring.as_mut().unwrap().dashboards = false;
    assert!(
        !tree(&blueprint)
            .values()
            .any(|file| file.path.contains("dashboards") || file.text.contains("Grafana"))
    );
}

#[test]
fn every_kind_of_system_gets_valid_panels_and_links() {
    let others =
        ["hosts-async", "kubernetes-files", "logical", "low-objective"].map(|name| format!("tests/alerts/{name}.yaml"));
    let paths = others
        .iter()
        .map(String::as_str)
        .chain([HOSTS, SENTINEL, "blueprints/agentic-platform.yaml"]);
    for path in sample(paths, 4) {
        let mut blueprint = load_blueprint(path, None);
        blueprint.spec.monitoring.as_mut().unwrap().dashboards = true;
        let set = tree(&blueprint);
        assert_eq!(verify(&blueprint, &set, &selection()).problems, [], "{path}");
        let uids: BTreeSet<String> = boards(&set).iter().map(|board| board["uid"].to_string()).collect();
        assert!(
            uids.len() == boards(&set).len() && uids.len() >= blueprint.regions.len(),
            "{path}"
        );
        for panel in panels(&set).iter().filter(|panel| panel["type"] == "stat") {
            assert_ne!(
                panel["fieldConfig"]["defaults"]["thresholds"]["steps"][0]["color"], "green",
                "{panel}"
            );
            assert_eq!(panel["targets"][0]["instant"], true, "{panel}");
            if let Some((_, alert)) = panel["links"][0]["url"].as_str().and_then(|url| url.rsplit_once('/')) {
                assert!(
                    set.contains_key(&format!("runbooks/{alert}/README.md")),
                    "{path}: {alert}"
                );
            }
        }
    }
}

#[test]
fn overrides_of_alerts_reach_the_tiles_and_gaps_stay_visible() {
    let mut blueprint = load_blueprint(HOSTS, None);
    let monitoring = blueprint.spec.monitoring.as_mut().unwrap();
    monitoring.alerts = serde_json::from_value(json!({"ReplicationLag": {"above": "7s", "enabled": false}})).unwrap();
    monitoring.exporters.pushgateway = None;
    let all = panels(&tree(&blueprint));
    let tile = |title: &str| all.iter().find(|panel| panel["title"] == title).unwrap();
    let lag = tile("Replay lag (max 7s)");
    assert_eq!(
        lag["fieldConfig"]["defaults"]["thresholds"]["steps"][2],
        json!({"value": 7.001, "color": "red"})
    );
    assert_eq!(lag["links"], json!([]));
    assert_eq!(
        tile("Last good restore")["fieldConfig"]["defaults"]["noValue"],
        "NOT MEASURED"
    );
}

#[test]
fn a_large_system_has_small_files() {
    let mut blueprint = blueprint("agentic-platform");
    let mut service = blueprint.services[0].clone();
    let mut cluster = blueprint.postgres[0].clone();
    for number in 0..1000 {
        service.name = format!("zz-service-{number:03}");
        blueprint.services.push(service.clone());
    }
    for number in 0..8 {
        cluster.name = format!("zz-{number}");
        blueprint.postgres.push(cluster.clone());
    }
    let selection = Selection {
        only: vec![Family::Alerts],
        regions: vec!["us-east-1".to_owned()],
        ..Selection::default()
    };
    let set = render(&blueprint, &Engine::embedded().unwrap(), &selection).unwrap();
    let services = &set["us-east-1/dashboards/services.json"].text;
    assert!(
        services.len() < 40_000 && services.contains("zz-service-999"),
        "{}",
        services.len()
    );
    assert!(
        set["us-east-1/dashboards/failover-3.json"]
            .text
            .contains("PostgreSQL zz-7")
    );
    for object in set["us-east-1/kubernetes/41-dashboards.yaml"].text.split("\n---\n") {
        assert!(json!(object).to_string().len() < 256 << 10);
    }
}

#[test]
fn verify_reads_the_files_and_the_config_maps() {
    let blueprint = blueprint("agentic-platform");
    let set = tree(&blueprint);
    for path in [
        "us-east-1/dashboards/services.json",
        "us-east-1/kubernetes/41-dashboards.yaml",
    ] {
        for (old, new, message) in [
            ("clamp_min(", "clamp_min((", "invalid PromQL"),
            ("$service", "${other:regex}", "no variable `other`"),
            ("$datasource", "$source", "no variable `source`"),
            ("\"repeat\": \"service\"", "\"repeat\": \"pod\"", "no variable `pod`"),
            ("\"id\": 2,", "\"id\": 1,", "two panels have the id 1"),
            ("\"uid\": \"hagen", "\"uid\": \"a b", "`uid` must"),
        ] {
            let mut file = set[path].clone();
            file.text = file.text.replace(old, new);
            let problems = verify(&blueprint, &[(path.to_owned(), file)].into(), &selection()).problems;
            assert!(
                problems.iter().any(|problem| problem.message.contains(message)),
                "{path}: {new}: {problems:?}"
            );
        }
    }
}
