//! The table of the first screen, and the order of its fixes.

use serde_json::{Value, json};

use super::with_dump;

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
