//! `diff --files --build`. Argo CD's plain directories need no program, and scripts stand in for Kustomize and Helm.

use super::{committed, remove, run_with_program};
use crate::support::{RunResult, Shell};

const PROD: &str = "--entry k8s/prod";
/// Passes only if nothing differs, and every changed file was compared.
const NO_EFFECT: &str = "--max-risk none --require-coverage";

const CLAIM: &str = "apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: uploads}
spec:
  storageClassName: fast
  resources: {requests: {storage: 1Gi}}
";
const SERVICE: &str = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {ports: [{port: 80}]}\n";
const CHART_SOURCE: &str = "{repoURL: 'https://charts.example.invalid', chart: files, targetRevision: 1.0.0, \
    helm: {valuesObject: {persistence: {storageClass: fast}}}}";
const CHART: &str = "apiVersion: v2\nname: files\nversion: 1.0.0\n";
const BOTH: &str = "resources: [claim.yaml, service.yaml]\n";

/// Prints the manifests and templates in the private copy of a build.
const PROGRAM: &str =
    "#!/bin/sh\nPATH=/usr/bin:/bin\nfor file in $(grep -rl '^kind:' . | sort); do cat $file; echo ---; done\n";

fn directory(name: &str) -> String {
    format!("{{repoURL: 'https://git.example.invalid/shop', path: k8s/apps/{name}}}")
}

fn application(name: &str, sources: &str) -> String {
    format!(
        "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {{name: {name}, namespace: argocd, finalizers: [resources-finalizer.argocd.argoproj.io]}}
spec:
  sources: [{sources}]
  destination: {{name: in-cluster, namespace: shop}}
"
    )
}

/// The cluster `prod` deploys a PVC and a Service. `files` add to that, or replace a part of it.
fn cluster(files: &[(&str, &str)]) -> Shell {
    let web = application("web", &directory("web"));
    let usual = [
        ("k8s/prod/web.yaml", &*web),
        ("k8s/apps/web/claim.yaml", CLAIM),
        ("k8s/apps/web/service.yaml", SERVICE),
    ];
    let shell = committed(&[&usual, files].concat());
    shell.git("remote add origin https://git.example.invalid/shop").exits(0);
    shell
}

/// `prod` has the PVC of `data`, and `test` has none.
fn overlays() -> Shell {
    committed(&[
        ("k8s/web/kustomization.yaml", "resources: [service.yaml]\n"),
        ("k8s/web/service.yaml", SERVICE),
        ("k8s/data/kustomization.yaml", "resources: [claim.yaml]\n"),
        ("k8s/data/claim.yaml", CLAIM),
        ("k8s/prod/kustomization.yaml", "resources: [../web, ../data]\n"),
        ("k8s/test/kustomization.yaml", "resources: [../web]\n"),
    ])
}

fn diff(shell: &Shell, flags: &[&str]) -> RunResult {
    let limit = if flags.contains(&NO_EFFECT) {
        ""
    } else {
        "--max-risk rolling-restart"
    };
    let line = format!(
        "diff --files k8s --against git:main --build {limit} {}",
        flags.join(" ")
    );
    run_with_program(shell, PROGRAM, &line)
}

#[test]
fn a_deleted_entry_or_deployer_removes_its_objects() {
    let shell = cluster(&[]);
    remove(&shell, "k8s/prod");
    for flags in [PROD, ""] {
        diff(&shell, &[flags])
            .exits(1)
            .prints("data-loss")
            .prints("k8s/apps/web/claim.yaml:1");
    }
    diff(&shell, &["--entry k8s/prd"]).exits(2).prints("does not exist");
}

#[test]
fn a_renamed_entry_is_compared_with_its_old_self() {
    let shell = cluster(&[]);
    shell.git("mv k8s/prod k8s/live").exits(0);
    diff(&shell, &["--entry k8s/live", NO_EFFECT]).exits(0);

    shell.edit("k8s/apps/web/claim.yaml", "fast", "slow");
    diff(&shell, &["--entry k8s/live"])
        .exits(1)
        .prints("k8s/apps/web/claim.yaml:5");
}

#[test]
fn a_guarded_object_may_move_to_another_deployer() {
    let guard = "uploads, annotations: {argocd.argoproj.io/sync-options: Prune=false}";
    let shell = cluster(&[("k8s/apps/web/claim.yaml", &CLAIM.replace("uploads", guard))]);
    remove(&shell, "k8s/apps/web/claim.yaml");
    shell.write("k8s/apps/data/claim.yaml", &CLAIM.replace("uploads", guard));
    shell.write("k8s/prod/data.yaml", &application("data", &directory("data")));
    diff(&shell, &[PROD]).exits(0).lacks("uploads");
}

#[test]
fn an_object_that_moves_to_another_cluster_loses_its_data() {
    let shell = cluster(&[]);
    remove(&shell, "k8s/apps/web/claim.yaml");
    shell.write("k8s/apps/data/claim.yaml", CLAIM);
    let remote = application("data", &directory("data")).replace("in-cluster", "edge");
    shell.write("k8s/prod/data.yaml", &remote);
    diff(&shell, &[PROD])
        .exits(1)
        .prints("data-loss")
        .prints("cluster edge");
}

#[test]
fn a_new_release_name_deletes_rendered_objects_that_keep_their_names() {
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: files, namespace: shop}
spec:
  releaseName: first
  chart: {spec: {chart: k8s/chart, sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}}}
";
    let kept = CLAIM.replace("uploads", "uploads, annotations: {helm.sh/resource-policy: keep}");
    for (claim, status) in [(CLAIM, 1), (&kept, 0)] {
        let shell = committed(&[
            ("k8s/prod/files.yaml", release),
            ("k8s/chart/Chart.yaml", CHART),
            ("k8s/chart/templates/claim.yaml", claim),
        ]);
        shell.edit("k8s/prod/files.yaml", "first", "second");
        diff(&shell, &[PROD]).exits(status);
    }
}

#[test]
fn a_deployer_in_another_cluster_does_not_count_as_deleted() {
    let remote = application("web", &directory("web")).replace("in-cluster", "edge");
    let shell = cluster(&[(
        "k8s/prod/web.yaml",
        &remote.replace("resources-finalizer.argocd.argoproj.io", ""),
    )]);
    remove(&shell, "k8s/apps/web/claim.yaml");
    diff(&shell, &[PROD]).exits(1).prints("data-loss");

    // Without the finalizer, a deleted Application leaves its objects.
    remove(&shell, "k8s/prod/web.yaml");
    diff(&shell, &[PROD]).exits(0);
}

#[test]
fn a_directory_adds_or_removes_a_generated_application() {
    let set = "apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: all, namespace: argocd}
spec:
  generators: [{git: {repoURL: 'https://git.example.invalid/shop', directories: [{path: k8s/apps/*}]}}]
  template:
    metadata: {name: 'app-{{path.basename}}'}
    spec:
      source: {repoURL: 'https://git.example.invalid/shop', path: '{{path}}'}
      destination: {name: in-cluster, namespace: '{{path.basename}}'}
";
    let shell = cluster(&[("k8s/prod/web.yaml", set)]);
    shell.write("k8s/apps/blog/service.yaml", SERVICE);
    diff(&shell, &[PROD, "--format json"]).exits(0).prints("app-blog");

    remove(&shell, "k8s/apps/web");
    diff(&shell, &[PROD]).exits(1).prints("data-loss");
}

#[test]
fn a_chart_that_one_side_lacks_is_compared_by_its_values() {
    let shell = committed(&[
        ("k8s/prod/files.yaml", &application("files", CHART_SOURCE)),
        ("charts/files/Chart.yaml", CHART),
        ("charts/files/templates/claim.yaml", CLAIM),
    ]);
    for flags in [[PROD, "--charts charts"], ["", "--charts charts"]] {
        shell.write(
            "k8s/prod/files.yaml",
            &application("files", CHART_SOURCE).replace("1.0.0", "1.1.0"),
        );
        diff(&shell, &flags).exits(0).lacks("uploads").prints("helm pull");

        shell.edit("k8s/prod/files.yaml", "fast", "slow");
        diff(&shell, &flags).exits(1).prints("storageClass");

        // The rendered chart shows that it ignores this value.
        shell.edit("k8s/prod/files.yaml", "1.1.0", "1.0.0");
        diff(&shell, &flags).exits(0).lacks("not compared");
    }
}

#[test]
fn a_missing_chart_does_not_hide_the_manifests_beside_it() {
    let two_sources = application("web", &format!("{CHART_SOURCE}, {}", directory("web")));
    let overlay =
        format!("{BOTH}helmCharts: [{{name: files, repo: 'https://charts.example.invalid', version: 1.0.0}}]\n");
    for file in [
        ("k8s/prod/web.yaml", &*two_sources),
        ("k8s/apps/web/kustomization.yaml", &*overlay),
    ] {
        let shell = cluster(&[file]);
        shell.edit(file.0, "1.0.0", "1.1.0");
        shell.write("k8s/apps/web/claim.yaml", "");
        diff(&shell, &[PROD]).exits(1).prints("data-loss");
        diff(&shell, &[]).exits(1).prints("data-loss");
    }
}

#[test]
fn only_a_build_that_worked_before_is_an_error() {
    let invalid = format!("{SERVICE}status: [\n");
    for flags in [PROD, ""] {
        let shell = cluster(&[]);
        shell.write("k8s/apps/web/service.yaml", &invalid);
        diff(&shell, &[flags])
            .exits(2)
            .prints("not valid YAML")
            .lacks("data-loss");

        shell.git("commit -qam broken").exits(0);
        for text in [&invalid.replace("80", "81"), SERVICE] {
            shell.write("k8s/apps/web/service.yaml", text);
            diff(&shell, &[flags]).exits(0).prints("not compared").lacks("uploads");
        }
    }
}

#[test]
fn a_changed_manifest_that_no_entry_reaches_is_listed() {
    let shell = cluster(&[]);
    shell.write("k8s/README.md", "notes\n");
    diff(&shell, &[PROD, NO_EFFECT]).exits(0);

    shell.write("k8s/other/claim.yaml", CLAIM);
    diff(&shell, &[PROD, NO_EFFECT]).exits(1).prints("k8s/other/claim.yaml");
    diff(&shell, &[PROD, NO_EFFECT, "--exclude other"]).exits(0);
}

#[test]
fn a_renamed_overlay_changes_nothing() {
    let shell = overlays();
    shell.git("mv k8s/prod k8s/live").exits(0);
    shell.git("mv k8s/test k8s/dev").exits(0);
    diff(&shell, &[NO_EFFECT]).exits(0);

    shell.edit("k8s/live/kustomization.yaml", "../web", "../wbe");
    diff(&shell, &[]).exits(2).lacks("data-loss");
}

#[test]
fn a_base_that_leaves_an_overlay_is_removed_from_it() {
    let shell = overlays();
    shell.edit("k8s/prod/kustomization.yaml", ", ../data", "");
    diff(&shell, &[]).exits(1).prints("data-loss");

    shell.edit("k8s/test/kustomization.yaml", "../web", "../web, ../data");
    diff(&shell, &[]).exits(1).prints("data-loss");

    remove(&shell, "k8s/prod");
    diff(&shell, &[]).exits(1).prints("data-loss");
}

#[test]
fn plain_manifests_may_become_an_overlay_and_are_removed_when_they_leave_it() {
    let shell = committed(&[("k8s/claim.yaml", CLAIM), ("k8s/service.yaml", SERVICE)]);
    shell.write("k8s/kustomization.yaml", BOTH);
    diff(&shell, &[NO_EFFECT]).exits(0);

    shell.git("add .").exits(0);
    shell.git("commit -qm overlay").exits(0);
    shell.edit("k8s/kustomization.yaml", "claim.yaml, ", "");
    diff(&shell, &[]).exits(1).prints("data-loss");
}

#[test]
fn plain_manifests_of_two_environments_are_kept_apart() {
    let shell = committed(&[("k8s/prod/claim.yaml", CLAIM), ("k8s/test/claim.yaml", CLAIM)]);
    remove(&shell, "k8s/prod");
    diff(&shell, &[])
        .exits(1)
        .prints("k8s/prod/claim.yaml:1")
        .lacks("k8s/test/claim.yaml");
}

#[test]
fn a_hook_is_no_lasting_object() {
    let hook = CLAIM.replace("uploads", "scratch, annotations: {helm.sh/hook: test}");
    let shell = committed(&[
        ("k8s/Chart.yaml", CHART),
        ("k8s/templates/hook.yaml", &hook),
        ("k8s/templates/claim.yaml", CLAIM),
    ]);
    remove(&shell, "k8s/templates/hook.yaml");
    diff(&shell, &[NO_EFFECT]).exits(0);

    remove(&shell, "k8s");
    diff(&shell, &[]).exits(1).prints("data-loss");
}

#[test]
fn a_values_file_that_no_build_applies_is_compared_by_itself() {
    let shell = committed(&[
        ("k8s/Chart.yaml", CHART),
        ("k8s/templates/claim.yaml", CLAIM),
        ("k8s/values-prod.yaml", "persistence: {storageClass: fast}\n"),
    ]);
    shell.edit("k8s/values-prod.yaml", "fast", "slow");
    diff(&shell, &[]).exits(1).prints("not compared: k8s/values-prod.yaml");
    diff(&shell, &["--entry k8s"]).prints("not compared: k8s/values-prod.yaml");

    shell.write(".hagen.yaml", "charts: [{path: k8s, values: [k8s/values-prod.yaml]}]\n");
    diff(&shell, &[NO_EFFECT]).exits(0);
}

#[test]
fn a_deleted_namespace_takes_the_objects_of_other_overlays_with_it() {
    let shell = committed(&[
        (
            "k8s/namespace.yaml",
            "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n",
        ),
        ("k8s/data/kustomization.yaml", "resources: [claim.yaml]\n"),
        (
            "k8s/data/claim.yaml",
            &CLAIM.replace("uploads", "uploads, namespace: shop"),
        ),
    ]);
    remove(&shell, "k8s/namespace.yaml");
    diff(&shell, &[]).exits(1).prints("data-loss");
}

#[test]
fn a_dangerous_setting_of_a_deployer_stops_without_an_entry_too() {
    let shell = cluster(&[]);
    shell.edit("k8s/prod/web.yaml", "namespace: shop", "namespace: store");
    diff(&shell, &[]).exits(1).prints("the PVC `uploads` is deleted");
}

#[test]
fn a_missing_dependency_does_not_hide_the_templates_of_its_chart() {
    let dependency = "dependencies: [{name: login, version: 1.0.0, repository: 'https://charts.example.invalid'}]\n";
    let shell = cluster(&[
        ("k8s/prod/files.yaml", &application("files", &directory("files"))),
        ("k8s/apps/files/Chart.yaml", &format!("{CHART}{dependency}")),
        (
            "k8s/apps/files/templates/service.yaml",
            &SERVICE.replace("web", "files"),
        ),
        (
            "k8s/apps/files/templates/claim.yaml",
            &CLAIM.replace("uploads", "archive"),
        ),
    ]);
    remove(&shell, "k8s/apps/files/templates/claim.yaml");
    for flags in [PROD, ""] {
        diff(&shell, &[flags]).exits(1).prints("the PVC `archive` is deleted");
    }
}

#[test]
fn the_root_above_an_entry_repeats_no_difference() {
    let root = application("root", &directory("web").replace("apps/web", "prod"));
    let shell = cluster(&[("k8s/root.yaml", &root)]);
    remove(&shell, "k8s/apps/web/claim.yaml");
    let result = diff(&shell, &[PROD]).exits(1);
    assert_eq!(
        result.out.matches("- PersistentVolumeClaim shop/uploads").count(),
        1,
        "{}",
        result.out
    );
}
