//! Without `--build`, the rules find the faults that the edits of an overlay add or repair.

use serde_json::Value;

use crate::support::Shell;

const BASE: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: registry.example.com/web:1.4.2
          ports: [{containerPort: 80}]
          envFrom: [{configMapRef: {name: settings}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
";
const PROD: &str = "k8s/prod/kustomization.yaml";
const OVERLAY: &str = "namespace: shop\nresources: [../base]\n";

fn overlays(base: &str) -> Shell {
    let shell = Shell::empty();
    shell.write("k8s/base/web.yaml", base);
    shell.write(
        "k8s/base/kustomization.yaml",
        "resources: [web.yaml]\nconfigMapGenerator: [{name: settings, literals: [MODE=a]}]\n",
    );
    shell.write(PROD, OVERLAY);
    for line in ["init -q", "add .", "commit -qm base"] {
        shell.git(line).exits(0);
    }
    shell
}

fn patch(kind: &str, path: &str, value: &str) -> String {
    format!("patches: [{{target: {{kind: {kind}}}, patch: '[{{op: replace, path: {path}, value: {value}}}]'}}]\n")
}

/// The new warnings and errors as `ID FILE:LINE`.
fn list_new(shell: &Shell, flags: &str) -> Vec<String> {
    let result = shell.run(&format!("check --files k8s --format json {flags}"));
    let report: Value = serde_json::from_str(&result.out).expect(&result.err);
    let findings = report["findings"].as_array().unwrap().iter();
    let new = findings.filter(|it| it["level"] != "info" && it["baselineState"] != "unchanged");
    new.map(|it| format!("{} {}:{}", it["id"], it["file"], it["line"]).replace('"', ""))
        .collect()
}

#[test]
fn the_fault_that_an_overlay_adds_is_found() {
    let shell = overlays(BASE);
    for (field, expected) in [
        (
            patch("PodDisruptionBudget", "/spec/maxUnavailable", "0"),
            "K8008 k8s/prod/kustomization.yaml:3",
        ),
        (
            patch("Service", "/spec/selector/app", "wbe"),
            "K8037 k8s/base/web.yaml:19",
        ),
        (
            "images: [{name: registry.example.com/web, newTag: latest}]".to_owned(),
            "K8002 k8s/prod/kustomization.yaml:3",
        ),
    ] {
        shell.write(PROD, &format!("{OVERLAY}{field}"));
        assert_eq!(list_new(&shell, "--since main"), [expected]);
    }
}

#[test]
fn a_harmless_overlay_adds_no_finding_to_a_revision_or_a_baseline() {
    let shell = overlays(BASE);
    shell
        .run("check --files k8s --baseline known.txt --write-baseline")
        .exits(0);
    for field in ["replicas: [{name: web, count: 4}]", "commonLabels: {team: shop}"] {
        shell.write(PROD, &format!("{OVERLAY}{field}"));
        assert_eq!(list_new(&shell, "--since main"), [""; 0], "{field}");
        assert_eq!(list_new(&shell, "--baseline known.txt"), [""; 0], "{field}");
    }
}

#[test]
fn a_base_keeps_its_fault_only_while_some_overlay_leaves_it_unpatched() {
    let shell = overlays(&BASE.replace("maxUnavailable: 1", "maxUnavailable: 0"));
    let has_fault = || list_new(&shell, "").iter().any(|finding| finding.starts_with("K8008"));
    let repair = patch("PodDisruptionBudget", "/spec/maxUnavailable", "1");
    shell.write(PROD, &format!("{OVERLAY}{repair}"));
    assert!(!has_fault());

    shell.write("k8s/test/kustomization.yaml", OVERLAY);
    assert!(has_fault());
}

#[test]
fn the_hook_reports_the_fault_of_a_changed_patch_in_its_base() {
    let shell = overlays(BASE);
    let operation = "- {op: replace, path: /spec/selector/app, value: wbe}\n";
    shell.write("k8s/prod/selector.yaml", operation);
    shell.write(
        PROD,
        &format!("{OVERLAY}patches: [{{target: {{kind: Service}}, path: selector.yaml}}]\n"),
    );
    shell
        .run("check --changed --files k8s/prod/selector.yaml")
        .prints("K8037");
}
