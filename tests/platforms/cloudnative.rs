//! PostgreSQL under the CloudNativePG operator: its objects, pages, times, findings and differences.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::support::Shell;

const MINIMAL: &str = include_str!("../../blueprints/minimal.yaml");
pub(super) const REGIONS: &str = include_str!("../conformance/blueprints/cloudnative-regions.yaml");
const BACKUP: &str = "backup: {full: \"0 2 * * 7\", to: [backup.store]";

pub(super) fn objects(shell: &Shell, path: &str) -> Vec<Value> {
    serde_yaml::Deserializer::from_str(&shell.read(path))
        .map(|it| Value::deserialize(it).unwrap())
        .collect()
}

pub(super) fn spec(shell: &Shell, region: &str, kind: &str) -> Value {
    let all = objects(shell, &format!("out/{region}/kubernetes/postgres-main.yaml"));
    all.into_iter()
        .find(|object| object["kind"] == kind)
        .unwrap_or_else(|| panic!("no {kind}"))["spec"]
        .take()
}

fn host(shell: &Shell, region: &str) -> Value {
    let all = objects(shell, &format!("out/{region}/kubernetes/api.yaml"));
    all.iter().find(|object| object["kind"] == "ConfigMap").unwrap()["data"]["MAIN_HOST"].clone()
}

#[test]
fn a_new_blueprint_gets_one_short_file_with_the_projects_images() {
    let shell = Shell::new();
    shell.run("init").exits(0);
    shell.run("render blueprint.yaml -o out").exits(0);
    let text = shell.read("out/home/kubernetes/postgres-main.yaml");
    // The hook for Barman comes last, and is the same in every system.
    let (settings, _) = text.split_once("  sitecustomize.py: |").unwrap();
    assert!(settings.lines().count() < 280, "{settings}");
    assert!(!text.contains("example.com"), "{text}");
    let cluster = spec(&shell, "home", "Cluster");
    assert!(
        cluster["imageName"]
            .as_str()
            .unwrap()
            .starts_with("ghcr.io/cloudnative-pg/postgresql:17.")
    );
    assert_eq!(cluster["affinity"]["topologyKey"], "topology.kubernetes.io/zone");
    assert_eq!(host(&shell, "home"), "postgres-main-pool");
    assert!(shell.read("out/README.md").contains("tolerationSeconds"));
}

#[test]
fn without_storage_the_cluster_must_exist_at_an_address() {
    let storage = "    storage: {size: 20Gi}\n";
    let shell = Shell::with_blueprint(&MINIMAL.replace(storage, "    endpoint: pg.example.com\n")).render();
    assert!(!shell.exists("out/home/kubernetes/postgres-main.yaml"));

    let shell = Shell::with_blueprint(&MINIMAL.replace(storage, ""));
    shell.run("render b.yaml -o out").exits(1).prints("error[BP761]");
    assert!(!shell.exists("out"));
    // An earlier release rendered this blueprint, so it must render again after the upgrade.
    shell.run("upgrade b.yaml").exits(0);
    shell.run("render b.yaml -o out").exits(0).prints("warning[BP761]");
}

#[test]
fn a_standby_region_follows_and_its_services_write_through_the_primarys_pool() {
    let shell = Shell::with_blueprint(REGIONS).render();
    let primary = spec(&shell, "us-east-1", "Cluster");
    let standby = spec(&shell, "eu-west-1", "Cluster");
    assert_eq!(
        standby["replica"],
        json!({"self": "eu-west-1", "primary": "us-east-1", "source": "us-east-1"})
    );
    assert!(primary["bootstrap"]["initdb"].is_object() && standby["bootstrap"]["pg_basebackup"].is_object());
    assert_eq!(standby["plugins"][0]["parameters"]["serverName"], "eu-west-1");
    assert_eq!(
        primary["postgresql"]["shared_preload_libraries"],
        json!(["pg_stat_statements", "auto_explain"])
    );
    assert_eq!(spec(&shell, "us-east-1", "ScheduledBackup")["schedule"], "0 0 2 * * 0");
    let archive = spec(&shell, "eu-west-1", "ObjectStore");
    assert_eq!(
        archive["configuration"]["destinationPath"],
        "s3://shop-backups-eu/shop/cloudnative-pg/postgres-main"
    );
    assert_eq!(host(&shell, "eu-west-1"), "pool.us-east-1.example.com");
    assert_eq!(
        host(
            &Shell::with_blueprint(&REGIONS.replace("{timeout: 5s}", "{read: local}")).render(),
            "eu-west-1"
        ),
        "postgres-main-pool"
    );
    for file in shell.files("out").iter().filter(|file| file.ends_with(".md")) {
        let text = shell.read(file);
        assert!(!text.contains("patronictl") && !text.contains("pgbackrest "), "{file}");
    }
}

#[test]
fn after_the_loss_of_a_region_the_other_writes_and_restores_from_the_lost_ones_archive() {
    let lost = REGIONS
        .replace("us-east-1: {role: primary,", "us-east-1: {role: primary, lost: true,")
        .replace("role: secondary", "role: primary")
        .replace(
            BACKUP,
            &format!("{BACKUP}, generation: 1, restoreGeneration: 0, restoreUntil: \"2026-01-31T14:05:00Z\""),
        );
    let shell = Shell::with_blueprint(&lost).render();
    let cluster = spec(&shell, "eu-west-1", "Cluster");
    assert_eq!(
        cluster["replica"],
        json!({"self": "eu-west-1", "primary": "eu-west-1", "source": "eu-west-1"})
    );
    assert_eq!(cluster["plugins"][0]["parameters"]["serverName"], "eu-west-1-g1");
    let recovery = &cluster["bootstrap"]["recovery"];
    assert_eq!(recovery["recoveryTarget"]["targetTime"], "2026-01-31T14:05:00Z");
    let source = cluster["externalClusters"]
        .as_array()
        .unwrap()
        .iter()
        .find(|it| it["name"] == recovery["source"]);
    assert_eq!(source.unwrap()["plugin"]["parameters"]["serverName"], "us-east-1");
    assert_eq!(host(&shell, "eu-west-1"), "postgres-main-pool");
}

#[test]
fn a_replaced_template_with_a_schedule_of_five_fields_is_not_written() {
    let shell = Shell::with_blueprint(REGIONS).render();
    let template = include_str!("../../templates/cloudnative-pg/objects.yaml.tera");
    shell.write(
        "own/cloudnative-pg/objects.yaml.tera",
        &template.replace("{{ archive.schedule }}", "0 2 * * *"),
    );
    shell.run("render b.yaml -o other --templates own").prints("six fields");
    assert!(!shell.exists("other/README.md"));
}

#[test]
fn the_rendered_objects_raise_no_alarm_and_the_rules_know_the_cluster() {
    let shell = Shell::with_blueprint(REGIONS).render();
    shell
        .run("check --files out/us-east-1/kubernetes")
        .exits(0)
        .lacks("postgres-main.yaml");
    shell.run("check b.yaml").lacks("BK013").lacks("Patroni");
    shell.write(
        "b.yaml",
        &MINIMAL
            .replace("rpo: 5m", "rpo: 0s")
            .replace("    storage:", "    replication: asynchronous\n    storage:"),
    );
    shell
        .run("check b.yaml")
        .prints("however much it lags")
        .lacks("maximumLag");
}

/// The best and the worst outage of the database in the first case of a scenario, in seconds.
fn outage(assessment: &Value, id: &str) -> (f64, f64) {
    let scenario = assessment["scenarios"]
        .as_array()
        .unwrap()
        .iter()
        .find(|it| it["id"] == id)
        .unwrap();
    let rows = scenario["rows"].as_array().unwrap();
    let time = &rows
        .iter()
        .find(|row| row["items"] == json!(["postgres.main"]))
        .unwrap()["outage"];
    (time["best"].as_f64().unwrap(), time["worst"].as_f64().unwrap())
}

#[test]
fn the_measured_failovers_lie_inside_the_stated_times() {
    let shell = Shell::with_blueprint(REGIONS);
    let assessment: Value = serde_json::from_str(&shell.run("assess b.yaml --format json").out).unwrap();
    for (id, shortest, longest) in [("postgres-process", 22.0, 25.0), ("zone-loss", 79.0, 424.0)] {
        let (best, worst) = outage(&assessment, id);
        assert!(
            best <= shortest && longest <= worst && worst < 2.0 * longest,
            "{id}: {best} to {worst}"
        );
    }
}

/// Runs `diff` on a region after changing its deployed Cluster.
fn diff(shell: &Shell, region: &str, change: impl Fn(&mut Value)) -> crate::support::RunResult {
    let files = shell
        .files("out")
        .into_iter()
        .filter(|it| it.contains(&format!("{region}/kubernetes/")));
    let mut items: Vec<Value> = files
        .filter(|it| !it.ends_with("kustomization.yaml"))
        .flat_map(|it| objects(shell, &it))
        .collect();
    items.retain(Value::is_object);
    items.iter_mut().filter(|it| it["kind"] == "Cluster").for_each(change);
    shell.write(
        "live.json",
        &json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string(),
    );
    shell.run(&format!("diff b.yaml --region {region} --against {region}=live.json"))
}

#[test]
fn diff_ignores_what_the_operator_writes_and_rates_what_people_change() {
    let shell = Shell::with_blueprint(REGIONS).render();
    let of = |change: &dyn Fn(&mut Value)| diff(&shell, "us-east-1", change);
    of(&|cluster| {
        cluster["status"] = json!({"phase": "Cluster in healthy state"});
        cluster["spec"]["postgresql"]["parameters"]["wal_level"] = json!("logical");
        cluster["spec"]["plugins"][0]["enabled"] = json!(true);
        cluster["spec"]["bootstrap"]["initdb"]["encoding"] = json!("UTF8");
        cluster["spec"]["probes"] = json!({"liveness": {"isolationCheck": {"enabled": true}}});
    })
    .lacks("Cluster shop");
    of(&|it| it["spec"]["storage"]["size"] = json!("200Gi")).prints("cannot shrink");
    of(&|it| it["spec"]["imageName"] = json!("ghcr.io/cloudnative-pg/postgresql:15.2")).prints("pg_upgrade");
    of(&|it| it["spec"]["imageName"] = json!("ghcr.io/cloudnative-pg/postgresql:16.2-standard-trixie"))
        .prints("brief-outage");
    of(&|it| it["spec"]["bootstrap"] = json!({"recovery": it["spec"]["bootstrap"]["initdb"]}))
        .lacks("data-loss")
        .lacks("recreate");
    of(&|it| it["metadata"]["labels"] = json!({}))
        .prints("metadata.labels")
        .lacks("data-loss");
    diff(&shell, "eu-west-1", |it| {
        it["spec"]["replica"]["primary"] = json!("eu-west-1")
    })
    .prints("data-loss");
}

/// With the operator's own manifest, an application on real nodes was down for 424 s after the loss of a zone.
#[test]
fn a_failover_waits_for_the_operator_unless_the_blueprint_states_a_shorter_toleration() {
    let objective = "objectives: {scenarios: {zone-loss: {rto: 7m}}}";
    Shell::with_overlay(MINIMAL, objective)
        .run("assess b.yaml o.yaml")
        .exits(1)
        .prints("platform.cloudnativePg.toleration");
    Shell::with_overlay(
        MINIMAL,
        &format!("{objective}\nplatform: {{cloudnativePg: {{toleration: 10s}}}}"),
    )
    .run("assess b.yaml o.yaml")
    .exits(0);
}
