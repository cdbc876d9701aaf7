//! Every report says what was not checked, and `--require-coverage` fails on it.

use serde_json::Value;

use crate::support::Shell;

fn object(api: &str, kind: &str, spec: &str) -> String {
    format!("apiVersion: {api}\nkind: {kind}\nmetadata: {{name: events}}\n{spec}\n")
}

fn kafka() -> String {
    object("kafka.strimzi.io/v1beta2", "Kafka", "")
}

/// A repository whose directory `r` has no finding and no gap.
fn repository() -> Shell {
    let shell = Shell::new();
    shell.git("init -q").exits(0);
    shell.write("r/role.yaml", &object("rbac.authorization.k8s.io/v1", "Role", ""));
    shell.write("r/README.md", "# Events\n");
    shell.write("r/main.go", "package main\n");
    shell
}

#[test]
fn each_gap_has_its_reason_its_line_and_its_error() {
    let application = object(
        "argoproj.io/v1alpha1",
        "Application",
        "spec: {sources: [{path: a}, {chart: b}]}",
    );
    let flux = object(
        "kustomize.toolkit.fluxcd.io/v1",
        "Kustomization",
        "spec: {components: [a], patches: []}",
    );
    let shell = repository();
    for (name, text, reason, line, id) in [
        ("a.yaml", &*kafka(), "kind", 2, "BP590"),
        (
            "a.yaml",
            &object("serving.knative.dev/v1", "Service", ""),
            "kind",
            2,
            "BP590",
        ),
        ("a.yaml", &object("v1", "Servcie", ""), "kind", 2, "BP590"),
        ("a.yaml", &object("apps/v1", "", ""), "untyped", 2, "BP594"),
        (
            "a.yaml",
            "kind: Deployment\nmetadata: {name: a}\n",
            "untyped",
            1,
            "BP594",
        ),
        (
            "a.yaml",
            &object("v1", "ConfigMap", "---\ndata: {a: b}\n---\n{}\n---"),
            "untyped",
            5,
            "BP594",
        ),
        ("Chart.yaml", "apiVersion: v2\nname: a\n", "chart", 1, "BP591"),
        (
            "a.yaml",
            &object("helm.toolkit.fluxcd.io/v2", "HelmRelease", ""),
            "release",
            2,
            "BP591",
        ),
        ("a.yaml", &application, "release", 4, "BP591"),
        (
            "helmfile.yaml",
            "releases:\n  - name: a\n    chart: b/c\n",
            "release",
            1,
            "BP591",
        ),
        (
            "kustomization.yaml",
            "helmCharts:\n  - name: a\n",
            "release",
            2,
            "BP591",
        ),
        (
            "kustomization.yaml",
            "resources: [role.yaml]\ncomponents: [../a]\n",
            "patch",
            2,
            "BP592",
        ),
        ("kustomization.yaml", "resources: [../base]\n", "base", 1, "BP592"),
        (
            "kustomization.yaml",
            "resources: ['https://me:hunter2@git.example.com/a']\n",
            "base",
            1,
            "BP592",
        ),
        ("a.yaml", &flux, "sync-patch", 4, "BP592"),
        (
            "main.tf",
            "resource \"aws_db_instance\" \"a\" {}\n",
            "terraform",
            1,
            "BP593",
        ),
        ("a.yaml", "{% if a %}\nscope: b\n{% endif %}\n", "template", 1, "BP594"),
        (
            "a.yaml",
            "apiVersion: v1\nkind: Service\nspec: a: b\n",
            "unreadable",
            3,
            "BP594",
        ),
    ] {
        let file = format!("r/{name}");
        shell.write(&file, text);
        let line_of_flags = "check --files r --require-coverage --format human --format json=report";
        shell
            .run(line_of_flags)
            .exits(1)
            .prints(&format!("error[{id}]"))
            .lacks("hunter2");
        let report: Value = serde_json::from_str(&shell.read("report")).unwrap();
        let gap = &report["unjudged"][0];
        assert_eq!(report["summary"]["unjudged"], 1, "{report}");
        assert!(
            gap["reason"] == reason && gap["file"] == file && gap["line"] == line,
            "{gap}"
        );
        std::fs::remove_file(shell.path().join(file)).unwrap();
    }
}

#[test]
fn every_format_says_it() {
    let shell = repository();
    shell
        .run("check --files r")
        .exits(0)
        .prints("nothing found\n")
        .lacks("not checked");
    shell.write("r/kafka.yaml", &kafka());
    shell.git("add -A").exits(0);
    shell.git("commit -qm first").exits(0);
    // With `--since`, the Markdown report lists only changed files.
    shell.write("r/kafka.yaml", &(kafka() + "\n"));
    let formats = [
        "human", "concise", "json", "sarif", "junit", "github", "gitlab", "markdown",
    ];
    let flags = formats.map(|format| format!("--format {format}=.{format}")).join(" ");
    for way in [
        "--files r",
        "--files r --quiet",
        "--files r --since HEAD",
        "--changed --files r/kafka.yaml",
    ] {
        shell
            .run(&format!("check {way} --fail-on info"))
            .exits(0)
            .prints("not checked: 1 object\n");
        shell
            .run(&format!("check {way} {flags}"))
            .exits(0)
            .prints("not checked: 1 object\n");
        for report in formats.map(|format| shell.read(&format!(".{format}"))) {
            let parts = ["not checked", "Kafka.kafka.strimzi.io", "r/kafka.yaml", "--policy"];
            assert!(parts.iter().all(|part| report.contains(part)), "{way}: {report}");
        }
        // CI scripts look for these words, so they differ from the rest of the report.
        let noun = if way.contains("--since") {
            "changed file"
        } else {
            "object"
        };
        shell.assert_contains(".markdown", &[&format!("; not judged: 1 {noun}")]);
        shell.assert_contains(".junit", &["<testsuite name=\"not judged\""]);
    }
    let schema = jsonschema::validator_for(&hagen::report::schema()).unwrap();
    assert!(schema.is_valid(&serde_json::from_str(&shell.read(".json")).unwrap()));
}

#[test]
fn a_repository_can_accept_its_gaps() {
    let shell = repository();
    shell.write(".hagen.yaml", "files: [r]\nrequireCoverage: true\n");
    shell.write("r/package.json", "{\"name\": \"events\"}\n");
    shell.write("r/examples/kafka.yaml", &kafka());
    shell
        .run("check")
        .exits(0)
        .prints("not checked: 1 unknown configuration file, 1 excluded directory");
    shell.write("r/kafka.yaml", &kafka());
    shell.run("check").exits(1);
    shell.run("check --exclude kafka.yaml").exits(0).lacks("Kafka");
    shell.run("check --level BP590=off").exits(0).prints("Kafka");
    shell.edit(
        "r/kafka.yaml",
        "Kafka",
        "Kafka  # hagen: waive BP590 reason=\"reviewed\" owner=data until=2027-06-30",
    );
    shell.run("check").exits(0).prints("1 waived");
    shell.write("r/old/Chart.yaml", "name: old\n");
    shell.write("r/a.yaml", "{% if a %}\nscope: b\n{% endif %}\n");
    let write = || {
        shell.run("check --baseline known --write-baseline").exits(0);
        shell.read("known")
    };
    assert_eq!(write(), write());
    shell.git("add -A").exits(0);
    shell.git("commit -qm first").exits(0);
    shell.write("r/new/Chart.yaml", "name: new\n");
    for known in ["--baseline known", "--since HEAD"] {
        shell
            .run(&format!("check {known}"))
            .exits(1)
            .prints("1 error")
            .prints("2 Helm charts");
    }
}

#[test]
fn a_hook_hears_of_the_gaps_that_hide_its_files() {
    let shell = repository();
    shell.write("r/chart/Chart.yaml", "name: a\n");
    shell.write("r/chart/values.yaml", "replicas: 1\n");
    shell.write("r/chart/templates/a.yaml", "a: {{ .Values.replicas }}\n");
    shell.write(
        "r/live/kustomization.yaml",
        "patches: [{path: ../patch.yaml, target: {kind: Role}}]\n",
    );
    shell.write("r/patch.yaml", "- {op: remove, path: /rules}\n");
    let hook = |file: &str| shell.run(&format!("check --require-coverage --changed --files r/{file}"));
    hook("README.md").exits(0).lacks("not checked");
    hook("patch.yaml")
        .exits(1)
        .prints("1 error; not checked: 1 Kustomize patch\n");
    for file in ["chart/values.yaml", "chart/templates/a.yaml"] {
        hook(file).exits(1).prints("1 error; not checked: 1 Helm chart\n");
    }
}

#[test]
fn a_frequent_kind_hides_no_other() {
    let shell = repository();
    shell.write("r/a.yaml", &vec![kafka(); 20].join("---\n"));
    shell.write("r/b.yaml", &object("rabbitmq.com/v1beta1", "RabbitmqCluster", ""));
    shell
        .run("check --files r")
        .prints("RabbitmqCluster")
        .prints("and 14 more");
    shell.run("check --files r --verbose").prints("r/a.yaml:97: Kafka");
}

#[test]
fn a_service_without_the_workloads_of_its_namespace_is_not_judged() {
    let shell = Shell::new();
    shell.write(
        "a.yaml",
        "{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {selector: {app: a}}}",
    );
    shell
        .run("check --files a.yaml")
        .prints("not checked: 1 Service selector");
}

#[test]
fn a_hidden_directory_with_manifests_is_listed() {
    let shell = Shell::new();
    for name in ["a.yaml", ".k8s/b.yaml"] {
        shell.write(name, "apiVersion: v1\nkind: Namespace\nmetadata: {name: a}\n");
    }
    shell.write(".github/dependabot.yml", "version: 2\n");
    shell
        .run("check --files .")
        .prints("1 excluded directory")
        .prints(".k8s");
    shell.run("check --files . .k8s").lacks("excluded directory");
}
