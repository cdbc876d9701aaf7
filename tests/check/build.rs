//! `check --build` with scripts in the place of Kustomize and Helm. `tests/conformance/build` runs the real ones.

use std::os::unix::fs::{PermissionsExt, symlink};

use serde_json::Value;

use crate::support::{RunResult, Shell};

const SCALER: &str = "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata:\n  name: web\nspec:\n  \
    minReplicas: 9\n  maxReplicas: 3\n  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}\n";

/// Prints the base as Kustomize does for an overlay that changes nothing.
const PRINT_BASE: &str = r#"awk '1; /^metadata:/ {
    print "  annotations:\n    config.kubernetes.io/origin: |\n      path: ../base/scaler.yaml" }' base/*er.yaml"#;

/// A checkout in `repo` with a base and two overlays. Both programs run this script.
fn repository(script: &str) -> Shell {
    let shell = Shell::new();
    shell.write("repo/.git/config", "");
    shell.write("repo/base/kustomization.yaml", "resources: [scaler.yaml]\n");
    shell.write("repo/base/scaler.yaml", SCALER);
    shell.write("repo/eu/kustomization.yaml", "resources: [../base]\n");
    shell.write("repo/us/kustomization.yaml", "resources: [../base]\n");
    for name in ["bin/kustomize", "bin/helm"] {
        shell.write(
            name,
            &format!("#!/bin/sh\nPATH=/usr/bin:/bin\ntouch \"$0.ran\"\n{script}\n"),
        );
        std::fs::set_permissions(shell.path().join(name), PermissionsExt::from_mode(0o755)).unwrap();
    }
    shell
}

fn check_with_path(shell: &Shell, path: &str, arguments: &str) -> RunResult {
    let mut command = shell.command(&format!("check {arguments}"));
    command
        .current_dir(shell.path().join("repo"))
        .env("PATH", path)
        .env("DEPLOY_TOKEN", "inherited");
    RunResult::new(arguments, command.output().unwrap())
}

fn check(shell: &Shell, arguments: &str) -> RunResult {
    check_with_path(shell, shell.path().join("bin").to_str().unwrap(), arguments)
}

#[test]
fn a_fault_of_the_base_is_reported_once_and_names_its_builds() {
    let shell = repository(PRINT_BASE);
    let report = check(&shell, "--build --format json --files base eu us").exits(1).out;
    let report: Value = serde_json::from_str(&report).unwrap();
    let found: Vec<_> = report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|found| found["id"] == "K8112")
        .collect();
    assert_eq!(found.len(), 1, "{report}");
    assert_eq!(
        (found[0]["file"].as_str(), found[0]["line"].as_u64()),
        (Some("base/scaler.yaml"), Some(6))
    );
    assert!(
        found[0]["why"].as_str().unwrap().ends_with("in the build of eu, us"),
        "{report}"
    );
}

#[test]
fn baselines_levels_waivers_and_hooks_apply_to_built_findings() {
    let shell = repository(PRINT_BASE);
    check(&shell, "--files . --baseline known.txt --write-baseline").exits(0);
    check(&shell, "--files . --baseline known.txt --build").exits(0);
    shell.write("repo/.hagen.yaml", "files: [.]\n");
    shell.write("repo/notes.md", "notes\n");
    check(&shell, "--build --changed --files eu/kustomization.yaml")
        .exits(1)
        .prints("K8112");
    check(&shell, "--build --changed --files notes.md").exits(0);
    shell.write("repo/.hagen.yaml", "overrides: [{paths: [base/], maxLevel: warning}]\n");
    check(&shell, "--build --files eu").exits(0).prints("K8112");
    shell.edit(
        "repo/base/scaler.yaml",
        ": 9",
        ": 9  # hagen: waive K8112 reason=trial owner=a until=2030-01-01",
    );
    check(&shell, "--no-config --build --files eu")
        .exits(0)
        .prints("waived");
}

#[cfg(feature = "rego")]
#[test]
fn policies_see_the_output_without_the_origin() {
    let shell = repository(&format!("{PRINT_BASE} | sed 's/name: web/name: eu-web/'"));
    let rule = r#"deny contains concat(" ", ["bare", input.metadata.name]) if not input.metadata.annotations"#;
    shell.write("own.rego", &format!("package main\n\n{rule}\n"));
    let run = check(&shell, "--build --policy ../own.rego --files eu");
    run.prints("bare eu-web")
        .prints("base/scaler.yaml:4")
        .lacks("bare web")
        .lacks("built.yaml");
}

#[test]
fn only_the_flag_starts_a_program() {
    let shell = repository(PRINT_BASE);
    shell.write("repo/chart/Chart.yaml", "name: web\n");
    shell.write("repo/.hagen.yaml", "charts: [{path: chart}]\n");
    check(&shell, "--files .").exits(1);
    assert!(!shell.exists("bin/kustomize.ran") && !shell.exists("bin/helm.ran"));
}

#[test]
fn a_base_that_reaches_outside_is_refused_before_the_program_starts() {
    let shell = repository(PRINT_BASE);
    symlink("../../good.yaml", shell.path().join("repo/base/link.txt")).unwrap();
    for field in [
        "resources: ['https://example.invalid/a.yaml']",
        "bases: ['git@example.invalid:a/b']",
        "Components: ['ssh://example.invalid/a']",
        "openapi: {PATH: 'https://example.invalid/a'}",
        "configMapGenerator: [{name: a, files: ['a=https://example.invalid/a']}]",
        "configMapGenerator: [{name: a, fileſ: [scaler.yaml]}]",
        "secretGenerator: [{name: a, envs: [../.git/config]}]",
        "replacements: [{path: ../../good.yaml}]",
        "crds: [link.txt]",
        &format!("crds: ['{}']", shell.path().join("good.yaml").display()),
        "generators: ['{apiVersion: example.com/v1, kind: SecretGenerator}']",
        "generators: ['{apiVersion: builtin, kind: HelmChartInflationGenerator}']",
        "validators: ['{apiVersion: builtin, kind: PatchTransformer, path: link.txt}']",
        "helmCharts: [{name: a}]",
        "laterField: a",
    ] {
        shell.write("repo/base/kustomization.yaml", field);
        check(&shell, "--build --exclude base --files eu")
            .exits(1)
            .prints("BP595");
        assert!(!shell.exists("bin/kustomize.ran"), "{field}");
    }
    shell.write("repo/base/kustomization.yaml", "resources: [../eu]");
    check(&shell, "--build --files base eu")
        .exits(1)
        .prints("include each other");
}

#[test]
fn a_chart_needs_its_dependencies_and_stays_inside() {
    let shell = repository("");
    shell.write("repo/chart/Chart.yaml", "name: web\ndependencies:\n- {name: redis}\n");
    check(&shell, "--build --files chart")
        .exits(1)
        .prints("Chart.yaml:3")
        .prints("helm dependency build");
    shell.write(
        "repo/chart/Chart.yaml",
        "name: web\ndependencies: [{name: web, repository: 'file://.'}]\n",
    );
    check(&shell, "--build --files chart")
        .exits(1)
        .prints("contains itself");
    shell.write("repo/chart/Chart.yaml", "name: web\n");
    shell.write("repo/.hagen.yaml", "charts: [{path: chart, values: [../good.yaml]}]\n");
    check(&shell, "--build --files chart").exits(1).prints("BP595");
    symlink("../../good.yaml", shell.path().join("repo/chart/link.txt")).unwrap();
    check(&shell, "--no-config --build --files chart")
        .exits(1)
        .prints("`chart/link.txt` leads out");
    assert!(!shell.exists("bin/helm.ran"));
}

#[test]
fn a_program_inherits_nothing_and_works_on_a_copy() {
    let shell = repository(&format!(
        "env > \"$0.env\"; pwd > \"$0.pwd\"; touch base/new; {PRINT_BASE}"
    ));
    check(&shell, "--build --files eu").prints("1 build checked");
    assert!(!shell.read("bin/kustomize.env").contains("DEPLOY_TOKEN"));
    assert!(!shell.exists("repo/base/new") && !shell.exists(shell.read("bin/kustomize.pwd").trim()));
}

#[test]
fn a_program_of_the_repository_counts_as_missing() {
    let shell = repository(PRINT_BASE);
    let inside = shell.path().join("repo/bin");
    std::fs::rename(shell.path().join("bin"), &inside).unwrap();
    let run = check_with_path(&shell, &format!("bin:{}", inside.display()), "--build --files eu");
    run.exits(2).prints("needs kustomize or kubectl");
}

#[test]
fn no_level_lets_a_failed_build_pass() {
    for (script, seconds, reason) in [
        ("exec sleep 60", 1, "longer than 1 s"),
        ("exec head -c 34000000 /dev/zero", 60, "more than 32 MiB"),
        ("echo 'a: ['", 60, "cannot read the output"),
        (
            r#"echo 'E0101 10:00:00 7 run.go:72] err="sources [a=pin]"' >&2; exit 1"#,
            60,
            "fails: sources…",
        ),
        (
            "echo 'Error: bad literal carpe-noctem' >&2; exit 1",
            60,
            "bad literal ***",
        ),
    ] {
        let shell = repository(script);
        shell.write(
            "repo/eu/kustomization.yaml",
            "secretGenerator: [{name: a, literals: [motto=carpe-noctem]}]\n",
        );
        let lenient = "--fail-on off --level BP596=off";
        let run = check(
            &shell,
            &format!("--build --build-timeout {seconds} {lenient} --files eu"),
        );
        run.exits(1)
            .prints(reason)
            .prints("1 failed and not checked")
            .lacks("carpe-noctem");
    }
}

#[test]
fn only_a_build_that_failed_in_the_same_way_is_a_gap() {
    let shell = Shell::new();
    let remote = "resources: ['https://git.example.com/addon?ref=v1']\n";
    shell.write("addon/kustomization.yaml", remote);
    shell.write("eu/kustomization.yaml", "resources: [../addon]\n");
    shell
        .run("check --files . --build --baseline known.txt --write-baseline")
        .exits(0);
    for line in ["init -q", "add -A", "commit -q -m start"] {
        shell.git(line).exits(0);
    }
    for flag in ["--since HEAD", "--baseline known.txt"] {
        let check = format!("check --files . --build {flag}");
        shell.write("addon/kustomization.yaml", &remote.replace("]", ", lost.yaml]"));
        shell.run(&check).exits(1).prints("does not exist");
        shell.write("addon/kustomization.yaml", &remote.replace("v1", "v2"));
        shell
            .run(&check)
            .exits(0)
            .prints("not checked: 1 build that failed before");
        shell.run(&format!("{check} --require-coverage")).exits(1);
        shell.write("us/kustomization.yaml", "resources: [../addon]\n");
        shell.run(&check).exits(1).prints("in the build of us");
        std::fs::remove_dir_all(shell.path().join("us")).unwrap();
    }
}

#[test]
fn the_applications_of_a_chart_replace_the_defaults_of_theirs() {
    // A chart without Applications needs values.
    let shell =
        repository("cat chart/templates/* && { grep -q Application chart/templates/* || [ -f values-*.yaml ]; }");
    let application = |chart: &str| {
        let spec = format!("spec: {{source: {{path: charts/{chart}, helm: {{values: 'a: 1'}}}}}}");
        format!("---\napiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {chart}}}\n{spec}\n")
    };
    for (chart, text) in [
        ("root", application("root") + &application("team")),
        ("team", application("web")),
        ("web", SCALER.to_owned()),
    ] {
        shell.write(&format!("repo/charts/{chart}/Chart.yaml"), &format!("name: {chart}\n"));
        shell.write(&format!("repo/charts/{chart}/templates/all.yaml"), &text);
    }
    let run = check(&shell, "--build --files charts").exits(1).prints("K8112");
    run.prints("for Application web of charts/team for Application team of")
        .lacks("BP596")
        .lacks("not checked");
}

#[test]
fn an_application_whose_path_is_missing_is_not_judged() {
    let application = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: web}\n\
                       spec: {source: {path: services/web}}\n";
    for file in ["repo/apps/web.yaml", "repo/apps/root/templates/web.yaml"] {
        let shell = repository("cat chart/templates/*");
        shell.write("repo/apps/root/Chart.yaml", "name: root\n");
        shell.write(
            "repo/apps/root/templates/a.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n---\n",
        );
        shell.write(file, application);
        check(&shell, "--build --files apps").exits(0).prints("1 missing path");
        check(&shell, "--build --files apps --require-coverage")
            .exits(1)
            .prints("BP592");
        shell.write("repo/services/web/scaler.yaml", SCALER);
        check(&shell, "--build --files apps --require-coverage")
            .exits(0)
            .lacks("not checked");
    }
}
