//! `check --build --entry`. Argo CD's plain directories need no program, and scripts stand in for Kustomize and Helm.

use std::os::unix::fs::PermissionsExt;

use super::deployers::{AUTOSCALER, KEEPS_REPLICAS};
use crate::support::{RunResult, Shell};

const PROD: &str = "--files . --build --entry clusters/prod";

const SCALER: &str = "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata:\n  name: web\nspec:\n  \
    minReplicas: 9\n  maxReplicas: 3\n  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}\n";

const WORKLOAD: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec: {containers: [{name: web, image: 'web:1.0.0'}]}
";

/// Blocks every eviction of `WORKLOAD`, which is K8008.
const BUDGET: &str = "apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: web}\nspec:\n  \
    minAvailable: 2\n  selector: {matchLabels: {app: web}}\n";

const RELEASE: &str = "apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: public, namespace: shop}
spec: {url: 'https://charts.example.invalid'}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cache, namespace: shop}
spec:
  chart: {spec: {chart: cache, version: 1.0.0, sourceRef: {kind: HelmRepository, name: public}}}
";

/// Adds an Application for the directory `apps/NAME` to a cluster.
fn deploy(shell: &Shell, cluster: &str, name: &str) {
    let application = format!(
        "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {{name: {name}, namespace: argocd}}
spec:
  project: default
  source: {{repoURL: 'https://git.example.invalid/shop', targetRevision: main, path: apps/{name}}}
  destination: {{name: in-cluster, namespace: shop}}
"
    );
    shell.write(&format!("repo/clusters/{cluster}/{name}.yaml"), &application);
}

/// A checkout in `repo` whose cluster `prod` deploys this manifest. Both programs print `SCALER`, and log the call.
fn repository(manifest: &str) -> Shell {
    let shell = Shell::new();
    shell.git("init -q repo").exits(0);
    shell.write("repo/apps/web/web.yaml", manifest);
    deploy(&shell, "prod", "web");
    for name in ["bin/kustomize", "bin/helm"] {
        shell.write(name, &format!("#!/bin/sh\necho ran >> \"$0.log\"\necho '{SCALER}'\n"));
        std::fs::set_permissions(shell.path().join(name), PermissionsExt::from_mode(0o755)).unwrap();
    }
    shell
}

fn add_chart(shell: &Shell) {
    shell.write(
        "charts/cache/Chart.yaml",
        "apiVersion: v2\nname: cache\nversion: 1.0.0\n",
    );
}

fn commit(shell: &Shell) {
    shell.git("-C repo add .").exits(0);
    shell.git("-C repo commit -qm state").exits(0);
}

fn check(shell: &Shell, arguments: &str) -> RunResult {
    let path = format!("{}/bin:{}", shell.path().display(), std::env::var("PATH").unwrap());
    let mut command = shell.command(&format!("check {arguments}"));
    command.current_dir(shell.path().join("repo")).env("PATH", path);
    RunResult::new(arguments, command.output().unwrap())
}

fn check_prod(shell: &Shell, arguments: &str) -> RunResult {
    check(shell, &format!("{PROD} {arguments}"))
}

#[test]
fn objects_meet_only_in_the_cluster_that_deploys_them() {
    let shell = repository(WORKLOAD);
    shell.write("repo/apps/budget/budget.yaml", BUDGET);
    deploy(&shell, "test", "budget");
    check_prod(&shell, "--entry clusters/test").lacks("K8008");

    deploy(&shell, "prod", "budget");
    check(&shell, PROD)
        .exits(1)
        .prints("K8008")
        .prints("apps/budget/budget.yaml:5")
        .prints("assumption: the working tree");

    shell.edit("repo/clusters/prod/budget.yaml", "in-cluster", "edge");
    check(&shell, PROD).lacks("K8008");
}

#[test]
fn a_shared_fault_is_reported_once_and_can_be_waived_or_excluded() {
    let shell = repository(SCALER);
    deploy(&shell, "test", "web");
    shell.write("repo/.hagen.yaml", "entries: [clusters/prod, clusters/test]\n");
    check(&shell, "--build --format json")
        .exits(1)
        .prints("Application argocd/web of clusters/prod, Application argocd/web of clusters/test");
    check(&shell, "--files clusters").exits(0);
    check(&shell, "--build --exclude apps/web").exits(0);

    let waiver = ": 9  # hagen: waive K8112 reason=trial owner=a until=2030-01-01";
    shell.edit("repo/apps/web/web.yaml", ": 9", waiver);
    check(&shell, "--build --now 2027-01-01").exits(0).prints("waived");
}

#[test]
fn files_that_no_entry_reaches_are_still_built() {
    let shell = repository(WORKLOAD);
    shell.write("repo/other/kustomization.yaml", "resources: [scaler.yaml]\n");
    shell.write("repo/other/scaler.yaml", SCALER);
    check_prod(&shell, "--format json")
        .exits(1)
        .prints("found in the build of other");
}

#[test]
fn a_wrong_entry_is_an_error() {
    let shell = repository(WORKLOAD);
    shell.write("repo/docs/notes.md", "notes\n");
    check_prod(&shell, "--entry clusters/prd")
        .exits(2)
        .prints("does not exist");
    check_prod(&shell, "--entry docs").exits(2).prints("has no manifests");
    check(&shell, "--files . --entry clusters/prod")
        .exits(2)
        .prints("--build");
}

#[test]
fn a_missing_chart_is_one_gap_with_its_own_step() {
    let shell = repository(RELEASE);
    deploy(&shell, "test", "web");
    check(&shell, "--files .").prints("--build --entry");
    check_prod(&shell, "--entry clusters/test")
        .exits(0)
        .prints("not checked: 1 remote chart")
        .prints("hagen charts")
        .lacks("Helm release");
    check_prod(&shell, "--entry clusters/test --require-coverage")
        .exits(1)
        .prints("BP591")
        .prints("1 error");
}

#[test]
fn charts_serve_releases_without_an_entry() {
    let shell = repository(RELEASE);
    add_chart(&shell);
    let with_charts = "--files . --build --charts ../charts";
    check(&shell, "--files . --build").exits(0).prints("1 Helm release");
    check(&shell, with_charts)
        .exits(1)
        .prints("K8112")
        .lacks("Helm release");

    shell.write(
        "repo/apps/web/web.yaml",
        &format!("{RELEASE}  values:\n    count: ${{COUNT}}\n"),
    );
    check(&shell, with_charts).exits(0).prints("1 Helm release");

    shell.write("repo/apps/web/web.yaml", &RELEASE.replace("1.0.0", "2.0.0"));
    check(&shell, with_charts)
        .exits(0)
        .prints("1 remote chart")
        .lacks("Helm release");
}

#[test]
fn the_service_of_a_chart_that_was_left_out_is_not_missing() {
    let objects = "apiVersion: v1
kind: Service
metadata: {name: mail}
spec: {type: ExternalName, externalName: mail.example.org}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec: {defaultBackend: {service: {name: queue, port: {number: 80}}}}
";
    let shell = repository(objects);
    add_chart(&shell);
    shell.write("bin/kustomize", &format!("#!/bin/sh\necho '{objects}'\n"));
    check(&shell, PROD).prints("K8040");

    let overlay = "resources: [web.yaml]\nhelmCharts: [{name: queue, repo: 'https://charts.example.invalid'}]\n";
    shell.write("repo/apps/web/kustomization.yaml", overlay);
    for arguments in [
        PROD,
        "--build --entry clusters/prod",
        "--files . --build --charts ../charts",
    ] {
        check(&shell, arguments).prints("1 remote chart").lacks("K8040");
    }
}

#[test]
fn unread_values_put_the_findings_of_a_chart_in_doubt() {
    let shell = repository(&format!("{RELEASE}  valuesFrom: [{{kind: Secret, name: sizes}}]\n"));
    add_chart(&shell);
    check_prod(&shell, "--charts ../charts")
        .exits(0)
        .prints("warning[K8112]")
        .prints("1 unknown value");
}

#[test]
fn no_finding_rests_on_an_unknown_value() {
    for (known, key, id) in [
        ("replicas: 2", "replicas", "K8115"),
        ("app: web", "app", "K8001"),
        ("        app: web", "        app", "K8001"),
    ] {
        let with_value = |value: &str| repository(&WORKLOAD.replacen(known, &format!("{key}: {value}"), 1));
        check(&with_value("other"), PROD).prints(id);
        check(&with_value("ENC[AES256_GCM,data:YQ==]"), PROD).exits(0).lacks(id);
    }
}

#[test]
fn a_broken_build_fails_until_it_is_known_or_excluded() {
    let shell = repository(WORKLOAD);
    commit(&shell);
    shell.write("repo/apps/web/kustomization.yaml", "resources: [absent.yaml]\n");
    check_prod(&shell, "--since HEAD").exits(1).prints("BP596");
    check_prod(&shell, "--exclude apps/web").exits(0);
    check_prod(&shell, "--baseline known.txt")
        .exits(2)
        .prints("--entry clusters/prod");
    check_prod(&shell, "--baseline known.txt --write-baseline").exits(0);

    commit(&shell);
    for known in ["--since HEAD", "--baseline known.txt"] {
        check_prod(&shell, known).exits(0).prints("1 build that failed before");
        check_prod(&shell, &format!("{known} --require-coverage")).exits(1);
    }
}

#[test]
fn a_build_that_needs_the_network_is_a_gap_of_its_changed_files() {
    let shell = repository(WORKLOAD);
    let overlay = "resources: [web.yaml]\ncomponents: ['https://git.example.invalid/a']\n";
    shell.write("repo/apps/web/kustomization.yaml", overlay);
    shell.write("repo/notes.md", "notes\n");
    check(&shell, PROD).exits(0).prints("1 failed build");

    let hook = "--build --entry clusters/prod --require-coverage --changed --files";
    check(&shell, &format!("{hook} apps/web/web.yaml"))
        .exits(1)
        .prints("BP592");
    check(&shell, &format!("{hook} notes.md")).exits(0);
}

#[test]
fn revisions_share_a_build_and_an_entry_may_be_new() {
    let shell = repository(SCALER);
    shell.write("repo/apps/web/kustomization.yaml", "resources: [web.yaml]\n");
    commit(&shell);
    check_prod(&shell, "--since HEAD").exits(0);
    assert_eq!(shell.read("bin/kustomize.log"), "ran\n");

    shell.write("repo/clusters/test/scaler.yaml", SCALER);
    check_prod(&shell, "--entry clusters/test --since HEAD")
        .exits(1)
        .prints("clusters/test/scaler.yaml:6");
}

#[test]
fn the_values_of_deployed_secrets_are_masked() {
    let shell = repository(&SCALER.replace(": 9", ": 9  # plum-orchard"));
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\nstringData: {word: plum-orchard}\n";
    shell.write("repo/clusters/prod/secret.yaml", secret);
    check(&shell, PROD).prints("minReplicas: 9").lacks("plum-orchard");
}

#[test]
fn argo_cd_keeps_the_replicas_of_a_build_with_and_without_an_entry() {
    let manifest = format!("{WORKLOAD}{AUTOSCALER}");
    let shell = repository(&manifest);
    shell.write("repo/apps/web/kustomization.yaml", "resources: [web.yaml]\n");
    shell.write("bin/kustomize", &format!("#!/bin/sh\necho \"{manifest}\"\n"));
    for arguments in [PROD, "--files . --build"] {
        deploy(&shell, "prod", "web");
        check(&shell, arguments).prints("error[K8010]");
        shell.edit(
            "repo/clusters/prod/web.yaml",
            "spec:\n",
            &format!("spec:\n{KEEPS_REPLICAS}"),
        );
        check(&shell, arguments).prints("info[K8010]");
    }
}
