//! The table of the first screen, and the order of its fixes.

use serde_json::{Value, json};

use super::{assess_dump, caller, with_dump};

const ASSESS: &str = "assess --from dump.yaml --rto 30m --rpo 5m";

/// A StatefulSet with one pod, a PVC and no backup.
pub(super) fn stateful_set(name: &str, image: &str, directory: &str) -> Value {
    let container = json!({"name": "main", "image": image, "volumeMounts": [{"name": "data", "mountPath": directory}]});
    let claim = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": name},
        "spec": {
            "replicas": 1,
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
        },
    })
}

fn postgres() -> Value {
    stateful_set("orders", "postgres:17.2", "/var/lib/postgresql/data")
}

fn without_pvc(mut set: Value) -> Value {
    set["spec"]["volumeClaimTemplates"] = json!([]);
    set["spec"]["template"]["spec"]["volumes"] = json!([{"name": "data", "emptyDir": {}}]);
    set
}

fn first_screen(objects: &[Value]) -> String {
    let documents = Vec::from_iter(objects.iter().map(|object| serde_yaml::to_string(object).unwrap()));
    let shell = with_dump(&documents.join("---\n"));
    shell.run(&format!("{ASSESS} --format markdown")).exits(1).out
}

/// Asserts the scenario and the component of the first fixes.
#[track_caller]
fn assert_fixes(screen: &str, expected: &[(&str, &str)]) {
    for (number, (scenario, name)) in (1..).zip(expected) {
        let start = format!("{number}. **FAIL** {scenario}: ");
        let fix = screen.lines().find(|line| line.starts_with(&start));
        assert!(fix.is_some_and(|fix| fix.contains(name)), "{start}{name}\n{screen}");
    }
}

#[test]
fn the_database_comes_before_redis_and_its_backup_before_its_standby() {
    let mysql = stateful_set("orders", "mysql:8.4", "/var/lib/mysql");
    let screen = first_screen(&[stateful_set("carts", "redis:7.4", "/data"), mysql]);
    assert_fixes(
        &screen,
        &[
            ("Data corruption", "orders"),
            ("Zone loss", "orders"),
            ("Zone loss", "carts"),
        ],
    );
    assert!(screen.contains("This also applies to carts."), "{screen}");
}

#[test]
fn each_datastore_gets_a_fix_before_any_gets_a_second() {
    let queue = without_pvc(stateful_set("events", "rabbitmq:4.0", "/var/lib/rabbitmq"));
    let screen = first_screen(&[queue, without_pvc(postgres())]);
    assert_fixes(
        &screen,
        &[
            ("Node loss", "orders"),
            ("Node loss", "events"),
            ("Data corruption", "orders"),
        ],
    );
}

#[test]
fn an_application_with_a_pvc_is_a_workload_and_does_not_displace_the_database() {
    let screen = first_screen(&[stateful_set("blog", "example.com/blog:1", "/uploads"), postgres()]);
    assert!(screen.contains("| blog | workload | 1 |"), "{screen}");
    assert!(screen.contains("| orders | PostgreSQL | 1 |"), "{screen}");
    assert_fixes(
        &screen,
        &[
            ("Data corruption", "orders"),
            ("Zone loss", "orders"),
            ("Data corruption", "blog"),
        ],
    );
}

#[test]
fn the_screen_names_the_objectives_and_no_field_of_a_blueprint() {
    let screen = first_screen(&[postgres()]);
    assert!(
        screen.contains("miss the objectives (RTO 30 min, RPO 5 min)"),
        "{screen}"
    );
    assert!(screen.contains("Not checked: the clients of 1 datastore."), "{screen}");
    assert!(!screen.contains("`needs`"), "{screen}");
}

#[test]
fn a_condition_appears_only_where_the_table_has_a_conditional_pass() {
    let has_condition = |screen: &str| {
        screen
            .lines()
            .any(|line| line.starts_with("- PASS") && line.contains("node loss"))
    };
    assert!(has_condition(&first_screen(&[postgres()])));
    assert!(!has_condition(&first_screen(&[without_pvc(postgres())])));
}

#[test]
fn a_manual_step_comes_before_its_reason() {
    with_dump("apiVersion: dragonflydb.io/v1alpha1\nkind: Dragonfly\nmetadata: {name: cache}\nspec: {replicas: 1}\n")
        .run("assess --from dump.yaml --rto 2h --format json")
        .prints("the outage lasts until the on-call engineer deletes the lost pod, because one node contains");
}

/// A CloudNativePG Cluster with one instance, whose archive meets an RPO of 1 h.
const SINGLE_INSTANCE: &str = "---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders}
spec:
  instances: 1
  storage: {size: 1Gi}
  backup: {retentionPolicy: 30d, barmanObjectStore: {destinationPath: 's3://backups/orders'}}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: daily}
spec: {schedule: 0 0 3 * * *, cluster: {name: orders}}
";

/// A datastore of which hagen knows nothing.
const LEDGER: &str = "---\n{apiVersion: example.com/v1, kind: Ledger, metadata: {name: books}, spec: {storage: 1Gi}}\n";

/// The first line of each fix.
fn list_fixes(objects: &str, flags: &str) -> Vec<String> {
    let run = with_dump(objects).run(&format!("assess --from dump.yaml --format markdown {flags}"));
    let is_fix = |line: &&str| ["1. **", "2. **", "3. **"].iter().any(|start| line.starts_with(start));
    run.out.lines().filter(is_fix).map(str::to_owned).collect()
}

#[test]
fn a_weakness_comes_before_a_request_for_facts() {
    let redis = format!("---\n{}\n", stateful_set("carts", "redis:7.4", "/data"));
    for (weak, name) in [(SINGLE_INSTANCE, "orders"), (&redis, "carts")] {
        for objectives in ["", "--rto 2h --rpo 1h"] {
            let fixes = list_fixes(&format!("{LEDGER}{weak}"), &format!("--single-site {objectives}"));
            let is_weakness = |fix: &String| fix.contains(name) && !fix.contains("**UNKNOWN**");
            assert!(is_weakness(&fixes[0]), "{objectives}: {fixes:#?}");
            let mut after_request = fixes.iter().skip_while(|fix| !fix.contains("books"));
            assert!(
                !after_request.any(|fix| fix.contains("**FAIL**")),
                "{objectives}: {fixes:#?}"
            );
        }
    }
}

#[test]
fn without_objectives_a_request_for_facts_is_unknown_and_comes_before_a_brief_outage() {
    let web = caller("default", "web", "MODE", "full");
    let fixes = list_fixes(&format!("{web}{LEDGER}"), "--single-site");
    assert!(
        fixes[0].starts_with("1. **UNKNOWN**") && fixes[0].contains("books"),
        "{fixes:#?}"
    );
    assert!(fixes.iter().any(|fix| fix.contains("**OUTAGE**")), "{fixes:#?}");
    assert!(!fixes.iter().any(|fix| fix.contains("LOST WRITES")), "{fixes:#?}");
}

#[test]
fn the_advice_for_a_single_site_spreads_pods_over_nodes() {
    let mysql = format!("---\n{}\n", stateful_set("users", "mysql:8.4", "/var/lib/mysql"));
    let unspread = SINGLE_INSTANCE.replace(
        "instances: 1",
        "instances: 3\n  affinity: {enablePodAntiAffinity: false}",
    );
    for (objects, at_one_site, in_zones) in [
        (
            SINGLE_INSTANCE,
            "3 instances, on different nodes",
            "3 instances, in different zones",
        ),
        (
            &unspread,
            "topologyKey: kubernetes.io/hostname",
            "topologyKey: topology.kubernetes.io/zone",
        ),
        (&mysql, "instances on 3 nodes", "instances in 3 zones"),
    ] {
        let shell = with_dump(objects);
        let command = "assess --from dump.yaml --rto 5m --rpo 1h";
        shell.run(command).prints(in_zones).lacks("[[");
        shell
            .run(&format!("{command} --single-site"))
            .prints(at_one_site)
            .lacks(in_zones);
    }
}

#[test]
fn more_nodes_are_no_fix_for_the_loss_of_a_single_site() {
    let report = assess_dump(&with_dump(SINGLE_INSTANCE), "--single-site");
    let findings = report["running"]["findings"].as_array().unwrap();
    let of_site = Vec::from_iter(findings.iter().filter(|finding| finding["scenario"] == "zone-loss"));
    let fixes = Vec::from_iter(of_site.iter().filter_map(|finding| finding["fix"].as_str()));
    assert!(fixes.iter().any(|fix| fix.contains("zones")), "{fixes:?}");
    assert!(!fixes.iter().any(|fix| fix.contains("different nodes")), "{fixes:?}");
}
