//! An edit that was not compared needs a review if it may touch data.

use super::{committed, gate};
use crate::support::{RunResult, Shell};

const CLAIM: &str = "\
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: uploads, namespace: shop}
spec: {resources: {requests: {storage: 10Gi}}}
";

const BACKUP: &str = r#"apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "shop.name" . }}-backup
spec:
  schedule: "0 2 * * *"
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - image: postgres:16.4
              name: dump
              # Runs at night.
              args: [--days, {{ .Values.days | toJson }}]
              resources:
                requests:
                  cpu: 100m
"#;

/// Makes one edit, and takes it back. `stop` is the line that needs a review.
#[track_caller]
fn assert_edit(shell: &Shell, file: &str, [old, new]: [&str; 2], stop: Option<usize>) {
    let original = shell.read(file);
    shell.edit(file, old, new);
    let result = gate(shell, "");
    match stop {
        Some(line) => result
            .exits(1)
            .prints("needs review")
            .prints(&format!("{file}:{line},")),
        None => result.exits(0).prints("not compared"),
    };
    shell.write(file, &original);
}

#[test]
fn data_that_no_deployer_lists_may_be_applied_by_hand() {
    const FILE: &str = "k8s/claim.yaml";
    let claim = CLAIM.replace(
        "{resources: {requests: {storage: 10Gi}}}",
        "\n  resources:\n    requests:\n      storage: 10Gi",
    );
    let shell = committed(&[
        ("k8s/kustomization.yaml", "resources: [namespace.yaml]\n"),
        (
            "k8s/namespace.yaml",
            "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n",
        ),
        (FILE, &claim),
    ]);
    assert_edit(&shell, FILE, ["10Gi", "5Gi"], Some(7));
    assert_edit(&shell, FILE, ["10Gi", "20Gi"], None);
}

#[test]
fn in_the_template_of_an_application_only_its_volume_counts() {
    const FILE: &str = "k8s/shop/templates/web.yaml";
    const TEMPLATE: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  template:
    spec:
      containers:
        - name: web
          image: example.com/web:1
          args: {{ .Values.flags | toJson }}
          volumeMounts:
            - name: files
              mountPath: {{ .Values.home | toJson }}
      volumes:
        - name: files
          persistentVolumeClaim:
            claimName: uploads
";
    let chart = "apiVersion: v2\nname: shop\nversion: 1.0.0\n";
    let shell = committed(&[("k8s/shop/Chart.yaml", chart), (FILE, TEMPLATE)]);
    assert_edit(&shell, FILE, [".Values.home", ".Values.root"], Some(14));
    assert_edit(&shell, FILE, [".Values.flags", ".Values.options"], None);
}

#[test]
fn a_replacement_counts_if_its_target_has_data() {
    const LIST: &str = "k8s/kustomization.yaml";
    const OBJECTS: &str = "\
apiVersion: v1
kind: ConfigMap
metadata: {name: names, namespace: shop}
data:
  claim: uploads
  host: shop.example.com
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: shop}
";
    let list = "\
resources: [claim.yaml, objects.yaml]
replacements:
  - source: {kind: ConfigMap, name: names, fieldPath: data.claim}
    targets: [{select: {kind: PersistentVolumeClaim}, fieldPaths: [metadata.name]}]
  - source: {kind: ConfigMap, name: names, fieldPath: data.host}
    targets: [{select: {kind: Ingress}, fieldPaths: [spec.rules.0.host]}]
";
    let shell = committed(&[(LIST, list), ("k8s/claim.yaml", CLAIM), ("k8s/objects.yaml", OBJECTS)]);
    assert_edit(&shell, LIST, ["data.claim", "data.host"], Some(3));
    assert_edit(&shell, LIST, ["rules.0", "rules.1"], None);
    assert_edit(&shell, "k8s/objects.yaml", ["uploads", "files"], Some(5));
    assert_edit(&shell, "k8s/objects.yaml", ["example.com", "example.org"], None);

    shell.edit(LIST, "data.claim", "data.host");
    gate(&shell, "").prints("may touch `PersistentVolumeClaim shop/uploads`");
    gate(&shell, "--accept-unrated k8s/kustomization.yaml").exits(0);
}

#[test]
fn a_template_counts_if_its_chart_has_data_and_the_edit_is_not_harmless() {
    const JOB: &str = "k8s/shop/templates/backup.yaml";
    const HELPERS: &str = "k8s/shop/templates/_helpers.tpl";
    const ROUTE: &str = "k8s/shop/templates/route.yaml";
    const VALUES: &str = "k8s/shop/values.yaml";
    let route = "apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata:\n  name: {{ .Release.Name }}\n";
    let shell = committed(&[
        ("k8s/shop/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n"),
        (VALUES, "colour: red\ndays: 30\n"),
        (HELPERS, "{{- define \"shop.name\" -}}\nstore\n{{- end }}\n"),
        (JOB, BACKUP),
        (ROUTE, route),
    ]);
    assert_edit(&shell, JOB, [".Values.days", ".Values.hours"], Some(15));
    assert_edit(&shell, HELPERS, ["store", "market"], Some(2));
    assert_edit(&shell, VALUES, ["30", "3"], Some(2));

    assert_edit(&shell, JOB, ["16.4", "16.6"], None);
    assert_edit(&shell, JOB, ["at night", "daily"], None);
    assert_edit(&shell, JOB, ["100m", "200m"], None);
    assert_edit(&shell, ROUTE, ["Release", "Chart"], None);
    let appended = "end }}\n{{- define \"shop.colour\" }}red{{- end }}\n";
    assert_edit(&shell, HELPERS, ["end }}\n", appended], None);
    assert_edit(&shell, VALUES, ["red", "blue"], None);
}

#[test]
fn a_chart_that_loops_over_applications_may_gain_but_not_lose_them() {
    const VALUES: &str = "k8s/apps/values.yaml";
    let template = "\
{{- range $name, $app := .Values.apps }}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: {{ $name }}
{{- end }}
";
    let shell = committed(&[
        ("k8s/apps/Chart.yaml", "apiVersion: v2\nname: apps\nversion: 1.0.0\n"),
        ("k8s/apps/templates/apps.yaml", template),
        (VALUES, "apps:\n  wiki: {wave: 1}\n  shop: {namespace: live}\n"),
    ]);
    assert_edit(&shell, VALUES, ["wiki", "# wiki"], Some(2));
    assert_edit(&shell, VALUES, ["live", "test"], Some(3));
    assert_edit(&shell, VALUES, ["{wave: 1}", "{wave: 2}\n  mail: {}"], None);
}

#[test]
fn an_application_set_may_gain_applications_but_not_lose_them() {
    let set = "\
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: apps, namespace: argocd}
spec:
  generators:
    - matrix:
        generators:
          - clusters: {}
          - list:
              elements:
                - app: wiki
                - app: shop
  template:
    metadata: {name: '{{app}}'}
    spec: {source: {repoURL: 'https://example.com/own', path: 'k8s/apps/{{app}}'}}
";
    let shell = committed(&[("k8s/set.yaml", set), ("k8s/apps/shop/claim.yaml", CLAIM)]);
    assert_edit(&shell, "k8s/set.yaml", ["- app: shop", "# shop"], Some(12));
    assert_edit(
        &shell,
        "k8s/set.yaml",
        ["- app: shop", "- app: shop\n                - app: mail"],
        None,
    );
}

#[test]
fn a_remote_resource_counts_by_its_address() {
    const LIST: &str = "k8s/kustomization.yaml";
    let list = "\
resources:
  - https://example.com/bases/postgres?ref=v1.2.0
  - https://example.com/bases/dashboard?ref=v1.2.0
";
    let shell = committed(&[(LIST, list)]);
    assert_edit(&shell, LIST, ["postgres?ref=v1.2", "postgres?ref=v2.0"], Some(2));
    assert_edit(&shell, LIST, ["postgres?ref=v1.2", "postgres?ref=v1.3"], None);
    assert_edit(&shell, LIST, ["dashboard?ref=v1.2", "dashboard?ref=v2.0"], None);
}

#[test]
fn the_file_of_another_program_counts_if_it_shows_data() {
    const VALUES: &str = "k8s/wiki/values.yaml";
    const RESOURCES: &str = "k8s/main.tf";
    let resources = "\
resource \"aws_iam_role\" \"app\" {
  name = \"reader\"
}
resource \"aws_s3_bucket\" \"dumps\" {
  bucket = \"nightly\"
}
";
    let shell = committed(&[
        ("k8s/claim.yaml", CLAIM),
        (VALUES, "title: Notes\npersistence:\n  enabled: true\n  size: 5Gi\n"),
        (RESOURCES, resources),
        ("k8s/backup.sh", "echo one\n"),
    ]);
    assert_edit(&shell, VALUES, ["5Gi", "1Gi"], Some(4));
    assert_edit(&shell, VALUES, ["Notes", "Pages"], None);
    assert_edit(&shell, RESOURCES, ["nightly", "weekly"], Some(4));
    assert_edit(&shell, RESOURCES, ["reader", "writer"], None);
    assert_edit(&shell, "k8s/backup.sh", ["one", "two"], None);
}

#[test]
fn a_backup_script_is_read_in_any_code_page() {
    let job = "\
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup}
spec:
  schedule: 0 2 * * *
  jobTemplate:
    spec:
      template:
        spec:
          volumes: [{name: s, configMap: {name: script}}, {name: b, persistentVolumeClaim: {claimName: dumps}}]
          containers:
            - name: dump
              image: postgres:16
              volumeMounts: [{name: s, mountPath: /s}, {name: b, mountPath: /b}]
              command: [bash, /s/backup.sh]
";
    let list = "resources: [job.yaml]\nconfigMapGenerator: [{name: script, files: [backup.sh]}]\n";
    let shell = committed(&[("k8s/kustomization.yaml", list), ("k8s/job.yaml", job)]);
    let write_script = |days: u32| {
        let code = format!("pg_dump -h db app >/b/new.sql\nfind /b -mtime +{days} -delete\n");
        let bytes = [b"# Gr\xf6\xdfe\n", code.as_bytes()].concat();
        std::fs::write(shell.path().join("k8s/backup.sh"), bytes).unwrap();
    };
    write_script(60);
    shell.git("add .").exits(0);
    shell.git("commit -qm script").exits(0);
    write_script(6);
    gate(&shell, "").exits(1).prints("the retention is shorter");
}

fn run_with_budget(shell: &Shell, line: &str) -> RunResult {
    let output = shell.command(line).env("HAGEN_MAX_EXPANSION_MIB", "1").output();
    RunResult::new(line, output.unwrap())
}

#[test]
fn input_that_expands_past_the_budget_gives_no_result() {
    let config_map = |number: usize| format!("---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: c{number}}}\n");
    let zeros = ["0"; 1000].join(",");
    let patch =
        format!("patches: [{{target: {{kind: ConfigMap}}, patch: '[{{op: add, path: /x, value: [{zeros}]}}]'}}]");
    let keys = Vec::from_iter((0..50).map(|number| format!("k{number}=large.txt"))).join(",");
    let generator = format!("configMapGenerator: [{{name: large, files: [{keys}]}}]");

    let shell = committed(&[
        ("k8s/kustomization.yaml", "resources: [maps.yaml]\n"),
        ("k8s/maps.yaml", &String::from_iter((0..50).map(config_map))),
        ("k8s/large.txt", &"text\n".repeat(10_000)),
    ]);
    let diff = "diff --files k8s --against git:main --max-risk data-loss --exit-zero";
    run_with_budget(&shell, diff).exits(0);
    let assert_refused = |line: &str| {
        let result = run_with_budget(&shell, line)
            .exits(2)
            .prints("expands to more than 1 MiB");
        assert_eq!(result.out, "");
    };

    shell.write(
        "k8s/kustomization.yaml",
        &format!("resources: [maps.yaml]\n{generator}\n"),
    );
    assert_refused(diff);
    shell.write("k8s/kustomization.yaml", &format!("resources: [maps.yaml]\n{patch}\n"));
    for line in [diff, "check --files k8s", "assess --from k8s", "import k8s -o new.yaml"] {
        assert_refused(line);
    }
    assert!(!shell.exists("new.yaml"));

    // No single file has many aliases.
    for number in 0..20 {
        let aliases = format!("{}a: &a [{zeros}]\nb: *a\n", config_map(number));
        shell.write(&format!("aliases/{number}.yaml"), &aliases);
    }
    assert_refused("check --files aliases");
}
