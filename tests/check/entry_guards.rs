//! The limits and the sandbox of `--build` with an entry. Scripts stand in for Kustomize and Helm, so that a build can
//! be slow or huge. `tests/conformance/gitops` runs the real programs.

use std::os::unix::fs::{PermissionsExt, symlink};

use crate::support::{RunResult, Shell};

const ASSESS: &str = "assess --build --from cluster --verbose";
const CHECK: &str = "check --build --files cluster --entry cluster --require-coverage";

const ENTRY: &str = "\
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: own, namespace: flux-system}
spec: {url: 'https://git.example.invalid/own'}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders, namespace: shop}
spec: {instances: 3, storage: {size: 9Gi}}
";

/// Prints the objects of the directory `app`, as Kustomize does if it changes nothing.
const PRINT_APP: &str = "exec cat app/objects.yaml";

fn kustomization(name: &str, fields: &str) -> String {
    format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: '{name}', namespace: flux-system}}\n\
         spec: {{sourceRef: {{kind: GitRepository, name: own}}, {fields}}}\n"
    )
}

/// Kustomizations of `app` that differ, so that no two share a build.
fn many_kustomizations(count: usize) -> String {
    (0..count)
        .map(|number| kustomization(&format!("app{number}"), &format!("path: app, namePrefix: a{number}")))
        .collect()
}

fn config_map(text: &str) -> String {
    format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: app}}\ndata:\n  text: {text}\n")
}

/// A checkout in `repo` whose entry has a database and these deployers. Each build but the entry's runs the script.
fn repository(deployers: &str, script: &str) -> Shell {
    let shell = Shell::new();
    let remote = "[remote \"origin\"]\n\turl = https://git.example.invalid/own\n";
    shell.write("repo/.git/config", remote);
    shell.write("repo/cluster/objects.yaml", &format!("{ENTRY}{deployers}"));
    shell.write("repo/app/kustomization.yaml", "resources: [objects.yaml]\n");
    shell.write("repo/app/objects.yaml", &config_map("plain"));
    shell.write("bin/calls", "");

    let program = format!(
        "#!/bin/sh\nPATH=/usr/bin:/bin\n[ -d cluster ] && exec cat cluster/objects.yaml\n\
         echo \"$PWD\" >> \"${{0%/*}}/calls\"\n{script}\n"
    );
    for name in ["bin/kustomize", "bin/helm"] {
        shell.write(name, &program);
        std::fs::set_permissions(shell.path().join(name), PermissionsExt::from_mode(0o755)).unwrap();
    }
    shell
}

fn run(shell: &Shell, line: &str) -> RunResult {
    let mut command = shell.command(line);
    command
        .current_dir(shell.path().join("repo"))
        .env("PATH", shell.path().join("bin"))
        .env("RAYON_NUM_THREADS", "2")
        .env("DEPLOY_TOKEN", "inherited");
    RunResult::new(line, command.output().unwrap())
}

fn count_calls(shell: &Shell) -> usize {
    shell.read("bin/calls").lines().count()
}

#[test]
fn the_build_of_a_deployer_inherits_nothing_and_works_on_a_copy() {
    for line in [ASSESS, CHECK, "graph --build --from cluster", "import cluster --build"] {
        let script = format!("env > \"$0.env\"; touch app/new; {PRINT_APP}");
        let shell = repository(&many_kustomizations(1), &script);
        run(&shell, line).prints("orders");

        assert_eq!(count_calls(&shell), 1, "{line}");
        shell.assert_contains("bin/kustomize.env", &["!DEPLOY_TOKEN", "HTTPS_PROXY=", "KUBECONFIG="]);
        assert!(!shell.exists("repo/app/new"), "{line}");
        assert!(!shell.exists(shell.read("bin/calls").trim()), "{line}");
    }
}

#[test]
fn a_program_of_the_repository_counts_as_missing() {
    let shell = repository(&many_kustomizations(1), PRINT_APP);
    std::fs::rename(shell.path().join("bin"), shell.path().join("repo/bin")).unwrap();
    symlink("repo/bin", shell.path().join("bin")).unwrap();
    for line in [ASSESS, CHECK] {
        run(&shell, line).exits(2).prints("needs kustomize or kubectl");
    }
}

#[test]
fn a_path_that_leads_outside_is_refused_before_the_program_starts() {
    for fields in [
        "path: ../outside",
        "path: link",
        "path: .git",
        "path: app, components: [../link]",
        "path: app, patches: [{path: ../../good.yaml}]",
    ] {
        let shell = repository(&kustomization("app", fields), PRINT_APP);
        shell.write("outside/kustomization.yaml", "resources: []\n");
        symlink("../outside", shell.path().join("repo/link")).unwrap();
        run(&shell, CHECK).exits(1).prints("leads out of the repository");
        assert_eq!(count_calls(&shell), 0, "{fields}");
    }
}

#[test]
fn a_build_beyond_its_limits_is_a_gap_and_the_rest_is_assessed() {
    for (script, seconds, reason) in [
        ("exec sleep 60", 3, "longer than 3 s"),
        ("exec head -c 34000000 /dev/zero", 60, "more than 32 MiB"),
        ("echo 'a: ['", 60, "cannot read the output"),
    ] {
        let shell = repository(&many_kustomizations(1), script);
        run(&shell, &format!("{ASSESS} --build-timeout {seconds}"))
            .prints(reason)
            .prints("orders");
    }
}

#[test]
fn a_directory_with_too_many_files_is_not_built() {
    let shell = repository(&kustomization("app", "path: many"), PRINT_APP);
    for number in 0..=20_000 {
        shell.write(&format!("repo/many/{number}.yaml"), "");
    }
    run(&shell, ASSESS).prints("more than 20000 files").prints("orders");
    assert_eq!(count_calls(&shell), 0);
}

#[test]
fn a_run_ends_after_ten_levels_of_deployers() {
    let next = |name: &str| {
        let variables = format!("postBuild: {{substitute: {{NAME: '{name}a'}}}}");
        kustomization(name, &format!("path: app, namePrefix: '{name}', {variables}"))
    };
    let shell = repository(&next("a"), PRINT_APP);
    shell.write("repo/app/objects.yaml", &next("${NAME}"));
    run(&shell, CHECK).exits(1).prints("10 levels");
    assert_eq!(count_calls(&shell), 10);
}

#[test]
fn a_run_ends_after_two_thousand_builds() {
    let shell = repository(&many_kustomizations(2_010), "");
    run(&shell, ASSESS).prints("2000 builds").prints("orders");

    assert_eq!(count_calls(&shell), 2_000);
}

#[test]
fn a_run_ends_after_ten_times_the_timeout() {
    let shell = repository(&many_kustomizations(100), "exec sleep 60");
    run(&shell, &format!("{ASSESS} --build-timeout 1"))
        .prints("10 s")
        .prints("orders");
    // Two threads start two builds in each second.
    assert!(count_calls(&shell) <= 22, "{}", count_calls(&shell));
}

#[test]
fn substitution_cannot_multiply_the_output_without_bound() {
    // 10,000 times 100 kB would be 1 GB.
    let fields = format!("path: app, postBuild: {{substitute: {{A: {}}}}}", "a".repeat(100_000));
    let shell = repository(&kustomization("app", &fields), PRINT_APP);
    shell.write("repo/app/objects.yaml", &config_map(&"${A}".repeat(10_000)));
    run(&shell, ASSESS).prints(" MiB").prints("orders");
}

#[test]
fn deeply_nested_defaults_do_not_end_the_run() {
    let deployer = kustomization("app", "path: app, postBuild: {substitute: {A: a}}");
    let shell = repository(&deployer, PRINT_APP);
    let nested = "${B:=".repeat(50_000) + &"}".repeat(50_000);
    shell.write("repo/app/objects.yaml", &config_map(&nested));
    run(&shell, ASSESS).prints("orders");
}

#[test]
fn a_printed_value_that_also_decides_a_backup_is_unknown() {
    let release = "\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: wiki, namespace: shop}
spec:
  chart: {spec: {chart: chart, sourceRef: {kind: GitRepository, name: own, namespace: flux-system}}}
  values:
    bucket: ${BUCKET}
";
    let variables = "path: app, postBuild: {substituteFrom: [{kind: Secret, name: absent}]}";
    let assess = |conditional_kind: &str| {
        // The chart prints the value, and adds an object unless the value is empty.
        let script = format!(
            "[ \"$1\" = template ] || {PRINT_APP}\n\
             echo \"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: wiki}}, data: $(cat values-*)}}\"\n\
             grep -q hagen-unknown values-* || exit 0\n\
             echo ---; echo '{{apiVersion: v1, kind: {conditional_kind}, metadata: {{name: more}}}}'"
        );
        let shell = repository(&kustomization("app", variables), &script);
        shell.write("repo/app/objects.yaml", release);
        shell.write("repo/chart/Chart.yaml", "apiVersion: v2\nname: wiki\nversion: 1.0.0\n");
        run(&shell, ASSESS)
    };
    assess("ScheduledBackup").prints("may decide which objects the chart renders");
    assess("Secret")
        .prints("the chart prints this unknown value")
        .lacks("may decide");
}
