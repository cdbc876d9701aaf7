//! `--build`. Argo CD's plain directories need no program, and an encrypted value is as unknown as a variable.

use serde_json::{Value, json};

use super::{TARGETS, caller};
use crate::support::{Shell, sample};

const ENCRYPTED: &str = "'ENC[AES256_GCM,data:AA==,type:str]'";
const SOPS: &str = "sops: {version: 3.9.0, mac: 'ENC[AES256_GCM,data:AA==,type:str]'}\n";

const DATABASE: &str = "apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: db}
spec:
  instances: 3
  storage: {size: 1Gi, storageClass: gp3}
  postgresql: {parameters: {archive_timeout: 4min}}
  backup:
    retentionPolicy: 30d
    barmanObjectStore:
      destinationPath: s3://backups/db
      s3Credentials: {inheritFromIAMRole: true}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: daily}
spec:
  schedule: 0 0 3 * * *
  suspend: false
  cluster: {name: 'db'}
";

const WORKLOAD: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: web:1
          env: [{name: GREETING, value: hello}]
          livenessProbe: {httpGet: {path: /, port: 80}, periodSeconds: 7}
";

fn add_application(shell: &Shell, name: &str, source: &str) {
    let application = format!(
        "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {{name: {name}, namespace: argocd}}
spec:
  source: {{repoURL: 'https://git.example.invalid/shop', {source}}}
  destination: {{name: in-cluster, namespace: shop}}
"
    );
    shell.write(&format!("prod/{name}.yaml"), &application);
}

/// The entry `prod` deploys these objects from `apps/shop/all.yaml`.
fn repository(objects: &str) -> Shell {
    let shell = Shell::new();
    shell.git("init -q").exits(0);
    shell.git("remote add origin https://git.example.invalid/shop").exits(0);
    shell.write("apps/shop/all.yaml", objects);
    add_application(&shell, "shop", "path: apps/shop, targetRevision: v7");
    shell
}

/// A repository in which the value of one `key: value` is encrypted.
fn with_unknown(objects: &str, field: &str) -> Shell {
    assert!(objects.contains(field), "{field}");
    let (key, _) = field.split_once(": ").unwrap();
    let objects = objects.replace(field, &format!("{key}: {ENCRYPTED}"));
    repository(&objects.replace("\nspec:\n", &format!("\n{SOPS}spec:\n")))
}

#[track_caller]
fn assess(shell: &Shell, sources: &str) -> Value {
    let result = shell.run(&format!("assess --format json {TARGETS} --build --from {sources}"));
    serde_json::from_str(&result.out).unwrap_or_else(|_| panic!("{}", result.err))
}

fn verdict<'a>(report: &'a Value, scenario: &str, figure: &str) -> &'a Value {
    let mut scenarios = report["scenarios"].as_array().unwrap().iter();
    &scenarios.find(|found| found["id"] == scenario).unwrap()["rows"][0][figure]["verdict"]
}

#[test]
fn a_fix_names_the_line_in_the_repository_and_the_deployer() {
    let shell = repository(&DATABASE.replace("instances: 3", "instances: 1"));
    let report = assess(&shell, "prod");
    assert_eq!(
        report["running"]["stores"][0]["object"]["deployer"],
        "Application argocd/shop"
    );
    assert!(!report["unread"].to_string().contains("Application"));

    let result = shell.run(&format!("assess --from prod --build {TARGETS}"));
    result.prints("apps/shop/all.yaml:5").prints("argocd/shop").prints("v7");
    shell.run("graph --from prod --build").exits(0).prints("1 instance");
}

#[test]
fn a_missing_chart_is_one_gap_and_an_unknown_datastore() {
    let shell = repository(WORKLOAD);
    add_application(&shell, "orders", "chart: postgresql, targetRevision: 1.0.0");
    let report = assess(&shell, "prod");
    let gap = &report["running"]["build"]["gaps"][0];
    assert_eq!(gap["reason"], "missing-chart");
    assert_eq!(gap["file"], "prod/orders.yaml");
    assert_eq!(report["unread"].as_array().unwrap().len(), 1, "{}", report["unread"]);
    assert_eq!(report["running"]["stores"][0]["item"], "stores.orders");
}

#[test]
fn a_run_does_not_pass_with_a_deployer_that_was_not_read() {
    let shell = repository(WORKLOAD);
    let command = "assess --from prod --build --rto 1d --accept-conditions";
    shell.run(command).exits(0);
    add_application(&shell, "lost", "path: apps/lost");
    shell.run(command).exits(1).prints("could not read everything");
    shell.write(
        "o.yaml",
        "apiVersion: hagen.dev/v1\nkind: Overlay\nassessment: {unread: []}\n",
    );
    shell
        .run(&format!("{command} --overlay o.yaml"))
        .exits(0)
        .prints("prod/lost.yaml:5");
    shell
        .run("graph --from prod --build --quiet")
        .exits(0)
        .prints("prod/lost.yaml:5");
    shell
        .run("assess --from prod/lost.yaml --build")
        .exits(2)
        .prints("prod/lost.yaml:5");
}

#[test]
fn another_cluster_fails_the_run_until_a_cluster_is_selected() {
    let shell = repository(WORKLOAD);
    shell.write("apps/far/db.yaml", DATABASE);
    add_application(&shell, "far", "path: apps/far");
    shell.edit("prod/far.yaml", "in-cluster", "edge");
    let command = "assess --from prod --build --rto 1d --accept-conditions";
    shell.run(command).exits(1);
    shell.run(&format!("{command} --cluster in-cluster")).exits(0);
    assert_eq!(assess(&shell, "prod --cluster edge")["items"], json!(["stores.db"]));
}

#[test]
fn a_gap_may_be_the_backup() {
    let shell = repository(DATABASE.split("  backup:").next().unwrap());
    assert_eq!(verdict(&assess(&shell, "prod"), "data-corruption", "loss"), "fails");
    add_application(&shell, "velero", "chart: velero, targetRevision: 1.0.0");
    assert_eq!(verdict(&assess(&shell, "prod"), "data-corruption", "loss"), "unknown");
}

#[test]
fn a_dump_with_an_unknown_schedule_may_be_the_backup() {
    let container = json!({"name": "dump", "image": "postgres:16", "command": ["pg_dump", "-h", "db-rw"]});
    let job = json!({"spec": {"template": {"spec": {"containers": [container]}}}});
    let database = DATABASE.split("  backup:").next().unwrap();
    let head = "apiVersion: batch/v1\nkind: CronJob\nmetadata: {name: nightly}";
    let objects = format!("{database}---\n{head}\nspec:\n  schedule: daily\n  jobTemplate: {job}\n");
    let report = assess(&with_unknown(&objects, "schedule: daily"), "prod");
    assert_eq!(verdict(&report, "data-corruption", "loss"), "unknown");
}

#[test]
fn sources_beside_the_repository_are_read_and_never_built() {
    let shell = repository(WORKLOAD);
    let outside = Shell::new();
    outside.write("more.yaml", &caller("shop", "extra", "MODE", "on"));
    let directory = outside.path().display();
    let report = assess(&shell, &format!("{directory} prod"));
    assert_eq!(report["items"], json!(["services.extra", "services.web"]));

    outside.write("kustomization.yaml", "namePrefix: a-\nresources: [more.yaml]\n");
    shell
        .run(&format!("assess --build --from prod {directory}"))
        .exits(2)
        .prints("reads one repository");
    shell
        .run("assess bad.yaml --build")
        .exits(2)
        .prints("needs a directory");
}

#[test]
fn no_default_stands_in_for_an_unknown_value() {
    let single = DATABASE.replace("instances: 3", "instances: 1");
    let cases = [
        (WORKLOAD, "replicas: 2", "node-loss", "outage"),
        (WORKLOAD, "image: web:1", "node-loss", "outage"),
        (WORKLOAD, "periodSeconds: 7", "process-hang", "outage"),
        (DATABASE, "instances: 3", "store-primary", "outage"),
        (&single, "storageClass: gp3", "node-loss", "loss"),
        (&single, "destinationPath: s3://backups/db", "zone-loss", "loss"),
        (DATABASE, "retentionPolicy: 30d", "data-corruption", "loss"),
        (DATABASE, "schedule: 0 0 3 * * *", "data-corruption", "loss"),
        (DATABASE, "suspend: false", "data-corruption", "loss"),
        (DATABASE, "name: 'db'", "data-corruption", "loss"),
    ];
    for (objects, field, scenario, figure) in sample(cases, 3) {
        let known = assess(&repository(objects), "prod");
        assert_ne!(verdict(&known, scenario, figure), "unknown", "{field}");
        let unknown = assess(&with_unknown(objects, field), "prod");
        assert_eq!(verdict(&unknown, scenario, figure), "unknown", "{field}");
    }
}

#[test]
fn an_unknown_value_leaves_the_other_verdicts_alone() {
    let report = assess(&with_unknown(WORKLOAD, "value: hello"), "prod");
    assert_eq!(verdict(&report, "node-loss", "outage"), "holds");

    let without_backup = DATABASE.split("  backup:").next().unwrap();
    let report = assess(&with_unknown(without_backup, "instances: 3"), "prod");
    assert_eq!(report["running"]["stores"][0]["members"], Value::Null);
    assert_eq!(verdict(&report, "data-corruption", "loss"), "fails");
}

#[test]
fn import_renders_no_object_with_an_unknown_value() {
    for (objects, field) in [(WORKLOAD, "value: hello"), (DATABASE, "storageClass: gp3")] {
        let shell = with_unknown(objects, field);
        shell
            .run("import prod --build --managed -o b.yaml")
            .exits(0)
            .prints("unknown variable");
        shell.run("render b.yaml -o out").exits(0);
        let manifests = shell.files("out").into_iter().filter(|file| file.contains(".yaml"));
        for file in manifests {
            assert!(!shell.read(&file).contains("hagen-unknown"), "{file}");
        }
    }
}

#[test]
fn no_output_has_the_value_of_a_secret() {
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\nstringData: {a: swordfish, b: postgres}\n";
    let workload = WORKLOAD.replace("hello", "'https://swordfish.example.invalid'");
    let shell = repository(&format!("{secret}---\n{workload}---\n{DATABASE}"));
    for command in [
        "import",
        "graph --from",
        "assess --verbose --from",
        "assess --format json --from",
    ] {
        shell
            .run(&format!("{command} prod --build"))
            .exits(0)
            .prints("postgres")
            .lacks("swordfish");
    }
}

#[test]
fn the_advised_import_repeats_the_flags() {
    let shell = repository(
        &caller("shop", "db", "POSTGRES_DB", "shop")
            .replace("web:1", "postgres:16")
            .replace(":80", ":5432"),
    );
    shell.write("charts/README", "");
    let flags = "--charts charts --cluster in-cluster --build-timeout 90";
    let report = assess(&shell, &format!("prod {flags}"));
    let command = report["running"]["migrations"][0]["import"].as_str().unwrap();
    assert!(
        command.starts_with(&format!("hagen import prod --build {flags}")),
        "{command}"
    );
    shell
        .run(command.trim_start_matches("hagen "))
        .exits(0)
        .prints("hagen diff blueprint.yaml --live");
}

#[test]
fn an_unread_local_provisioner_may_supply_the_default_class() {
    let server = super::first_screen::stateful_set("db", "postgres:17.2", "/var/lib/postgresql/data");
    let default_class = "{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: ebs.csi.aws.com, \
        metadata: {name: disk, annotations: {storageclass.kubernetes.io/is-default-class: 'true'}}}";
    for (chart, class, is_unknown) in [
        ("local-path-provisioner", "", true),
        ("local-path-provisioner", default_class, false),
        ("wiki", "", false),
    ] {
        let shell = repository(&format!("---\n{server}\n---\n{class}\n"));
        add_application(&shell, "extra", &format!("chart: {chart}, targetRevision: 1.0.0"));
        let report = assess(&shell, "prod");
        assert_eq!(
            crate::assess::standing(&report, "node-loss") == "unknown",
            is_unknown,
            "{chart}: {class}"
        );
    }
}

#[test]
fn the_headline_says_that_input_was_not_read_whatever_the_verdict() {
    let shell = repository(WORKLOAD);
    let command = "assess --from prod --build";
    assert!(!shell.run(command).out.contains("some input was not read"));

    add_application(&shell, "wiki", "chart: wiki, targetRevision: 1.0.0");
    for objectives in [TARGETS, "--rto 1s", ""] {
        let screen = shell.run(&format!("{command} {objectives}")).out;
        assert!(
            screen.lines().next().unwrap().contains("some input was not read"),
            "{screen}"
        );
    }
}
