//! `--charts` and `hagen charts` with a script in the place of Helm. `tests/conformance/charts` runs the real Helm.

use std::io::Read;
use std::os::unix::fs::{PermissionsExt, symlink};

use flate2::Compression;
use flate2::write::GzEncoder;
use tar::EntryType;

use crate::support::{RunResult, Shell};

const URL: &str = "https://127.0.0.1/stable";
const LIST: &str = "charts cluster --charts ../charts";
const PULL: &str = "charts cluster --charts ../charts --pull";
const CHECK: &str = "check --files cluster --build --entry cluster --charts ../charts --verbose";

/// Logs its calls and charts. `template` prints the chart's file `output`, and `pull` copies from `served`.
const HELM: &str = r#"#!/bin/sh
PATH=/usr/bin:/bin
top=$(dirname "$0")/..
echo "$*" >> "$top/calls"
if [ "$1" = pull ]; then
    for last; do :; done
    cp "$top/served/$2.tgz" "$last/download" 2> /dev/null && exit
    echo 'Error: failed to fetch https://ci:hunter2@127.0.0.1/a.tgz?sig=hunter2 : 404 Not Found' >&2
    exit 1
fi
cat chart/Chart.yaml > "$top/used"
[ ! -f chart/output ] || cat chart/output
"#;

fn repository(version: &str) -> Shell {
    let shell = Shell::new();
    shell.write("repo/.git/config", "");
    shell.write("charts/README", "");
    shell.write("bin/helm", HELM);
    std::fs::set_permissions(shell.path().join("bin/helm"), PermissionsExt::from_mode(0o755)).unwrap();
    shell.write("repo/cluster/app.yaml", &application("app", URL, "db", version));
    shell
}

/// Has ten lines, and ends inside `spec.source`.
fn application(name: &str, url: &str, chart: &str, version: &str) -> String {
    format!(
        "---\napiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {name}}}\nspec:\n  \
         destination: {{name: in-cluster, namespace: shop}}\n  source:\n    repoURL: {url:?}\n    \
         chart: {chart:?}\n    \
         targetRevision: {version:?}\n"
    )
}

fn manifest(version: &str) -> String {
    format!("name: db\nversion: {version}\n")
}

fn write_entries(shell: &Shell, path: &str, entries: &[(&str, EntryType, &str)]) {
    shell.write(path, "");
    let file = std::fs::File::create(shell.path().join(path)).unwrap();
    let mut archive = tar::Builder::new(GzEncoder::new(file, Compression::fast()));
    for (name, kind, text) in entries {
        let mut header = tar::Header::new_gnu();
        // `set_path` would refuse `..`.
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        header.set_entry_type(*kind);
        header.set_size(text.len() as u64);
        header.set_cksum();
        archive.append(&header, text.as_bytes()).unwrap();
    }
}

fn write_archive(shell: &Shell, path: &str, manifest: &str) {
    write_entries(shell, path, &[("db/Chart.yaml", EntryType::Regular, manifest)]);
}

fn run(shell: &Shell, line: &str) -> RunResult {
    let search = std::env::join_paths(["repo/bin", "bin"].map(|name| shell.path().join(name))).unwrap();
    let mut command = shell.command(line);
    command.current_dir(shell.path().join("repo")).env("PATH", search);
    RunResult::new(line, command.output().unwrap())
}

#[test]
fn a_range_selects_the_version_that_helm_selects() {
    let shell = repository("");
    for version in [
        "0.2.3",
        "0.3.0",
        "1.2.3",
        "1.2.9",
        "1.10.0",
        "v2.0.0",
        "2.1.0+up1",
        "3.0.0-rc.1",
    ] {
        write_archive(&shell, &format!("charts/db-{version}.tgz"), &manifest(version));
    }
    for (range, expected) in [
        ("1.2.3", "1.2.3"),
        ("v1.2.3", "1.2.3"),
        ("2.0.0", "v2.0.0"),
        ("2.1.0_up1", "2.1.0+up1"),
        ("1.2", "1.2.9"),
        ("1.x", "1.10.0"),
        ("*", "2.1.0+up1"),
        (">=1.0.0-0", "3.0.0-rc.1"),
        ("~1.2.3", "1.2.9"),
        ("^1.2.3", "1.10.0"),
        ("^0.2.1", "0.2.3"),
        (">= 1.0 < 1.2.9", "1.2.3"),
        ("1.0 - 1.2", "1.2.9"),
        ("<2, !=1.10.0", "1.2.9"),
        ("0.x || 9.x", "0.3.0"),
    ] {
        shell.write("repo/cluster/app.yaml", &application("app", URL, "db", range));
        run(&shell, LIST).exits(0).prints("No chart is missing");
        assert_eq!(shell.read("used"), manifest(expected), "{range}");
    }
    run(&shell, CHECK).prints("resolves to 0.3.0");
    for range in ["1.2.4", "2.1.0+up2", ">2.1", "3.x", "latest"] {
        shell.write("repo/cluster/app.yaml", &application("app", URL, "db", range));
        run(&shell, LIST).exits(0).prints("1 chart is missing");
    }
}

#[test]
fn the_archive_of_the_repository_wins_over_a_loose_archive_and_a_directory() {
    let shell = repository("1.0.0");
    shell.write("charts/clone/any/Chart.yaml", &manifest("1.0.0 # directory"));
    for (path, expected) in [
        ("charts/127.0.0.1/other/db-1.0.0.tgz", "# directory"),
        ("charts/db-1.0.0.tgz", "# charts/db"),
        ("charts/127.0.0.1/stable/db-1.0.0.tgz", "/stable/"),
    ] {
        write_archive(&shell, path, &manifest(&format!("1.0.0 # {path}")));
        run(&shell, LIST).exits(0);
        shell.assert_contains("used", &[expected]);
    }
}

#[test]
fn another_version_is_never_used() {
    let shell = repository("1.0.0");
    write_archive(&shell, "charts/db-1.0.1.tgz", &manifest("1.0.1"));
    run(&shell, CHECK)
        .prints("`db 1.0.0` is not in ../charts, which has only 1.0.1")
        .prints("helm pull db --repo https://127.0.0.1/stable --version 1.0.0");
    write_archive(&shell, "charts/db-1.0.0.tgz", &manifest("1.0.1"));
    run(&shell, CHECK).prints("which contains `db 1.0.1`");
    assert!(!shell.exists("calls"));
}

#[test]
fn links_and_names_do_not_leave_the_directory() {
    let shell = repository("1.0.0");
    write_archive(&shell, "outside/db-1.0.0.tgz", &manifest("1.0.0"));
    symlink("../outside/db-1.0.0.tgz", shell.path().join("charts/db-1.0.0.tgz")).unwrap();
    symlink("../outside", shell.path().join("charts/127.0.0.1")).unwrap();
    for (url, chart) in [
        ("https://127.0.0.1", "db"),
        ("https://../outside", "db"),
        (URL, "../outside/db"),
    ] {
        shell.write("repo/cluster/app.yaml", &application("app", url, chart, "1.0.0"));
        run(&shell, PULL).exits(1).prints("cannot pull");
    }
    shell.write("charts/db/Chart.yaml", &manifest("1.0.0"));
    symlink("../../outside", shell.path().join("charts/db/templates")).unwrap();
    run(&shell, CHECK).prints("it contains a link");
    assert!(!shell.exists("calls"));
}

#[test]
fn an_unsafe_archive_is_a_gap() {
    let shell = repository("1.0.0");
    let path = "charts/db-1.0.0.tgz";
    for entry in [
        ("db/../../escaped", EntryType::Regular, ""),
        ("db/values.yaml", EntryType::Symlink, ""),
    ] {
        write_entries(
            &shell,
            path,
            &[("db/Chart.yaml", EntryType::Regular, &manifest("1.0.0")), entry],
        );
        run(&shell, CHECK).prints("a path that leaves the chart");
    }
    shell.write(path, "<html>Not found</html>");
    run(&shell, CHECK).prints("it is damaged");

    let mut mebibyte = GzEncoder::new(Vec::new(), Compression::fast());
    std::io::copy(&mut std::io::repeat(0).take(1 << 20), &mut mebibyte).unwrap();
    std::fs::write(shell.path().join(path), mebibyte.finish().unwrap().repeat(101)).unwrap();
    run(&shell, CHECK).prints("100 MiB");
    assert!(!shell.exists("calls"));
}

#[test]
fn all_dependencies_are_listed_in_their_locked_versions() {
    let shell = repository("");
    let dependency =
        |name: &str, version: &str| format!("- {{name: {name}, version: {version}, repository: {URL:?}}}\n");
    let declared = dependency("db", "^1.0.0") + &dependency("stale", "^2.0.0");
    let locked = dependency("db", "1.0.5") + &dependency("stale", "1.0.0");
    shell.write(
        "repo/all/Chart.yaml",
        &format!("apiVersion: v2\nname: all\nversion: 1.0.0\ndependencies:\n{declared}"),
    );
    shell.write("repo/all/Chart.lock", &format!("dependencies:\n{locked}"));
    run(&shell, "charts all --charts ../new")
        .exits(0)
        .prints("--version 1.0.5 ")
        .prints("--version '^2.0.0' ");
    assert!(!shell.exists("new"));
    run(&shell, "check --files all --build")
        .prints("BP596")
        .prints("the chart's dependency `db` is not in `charts/`");
}

#[test]
fn pull_goes_on_after_a_failure_and_prints_no_credentials() {
    let shell = repository("1.0.0");
    write_archive(&shell, "served/db.tgz", &manifest("1.0.0"));
    let others = [
        application("a", "https://ci:hunter2@127.0.0.1/a?token=hunter2", "absent", "1.0.0"),
        application("b", "https://ci:hunter2/b@127.0.0.1", "slash", "1.0.0"),
        application("c", "http://ci:hunter2@127.0.0.1", "plain", "1.0.0"),
        application("d", URL, "--untar", "1.0.0"),
        application("e", URL, "quoted", "1'; echo '"),
    ];
    shell.write("repo/cluster/others.yaml", &others.concat());
    assert_eq!(run(&shell, LIST).exits(0).lacks("hunter2").out.lines().count(), 2);
    assert!(!shell.exists("calls"));

    run(&shell, PULL)
        .exits(1)
        .prints("404 Not Found")
        .prints("only from https:// and oci://")
        .prints("5 charts are missing")
        .lacks("hunter2");
    assert!(shell.exists("charts/127.0.0.1/stable/db-1.0.0.tgz"));
    assert_eq!(shell.read("calls").matches("pull ").count(), 2);
}

#[test]
fn pull_runs_no_helm_from_the_checkout() {
    let shell = repository("1.0.0");
    std::fs::rename(shell.path().join("bin"), shell.path().join("repo/bin")).unwrap();
    run(&shell, PULL).exits(2).prints("`--pull` needs helm");
}

#[test]
fn helm_runs_twice_only_if_an_input_can_be_random() {
    for (file, text, runs) in [
        ("templates/a.yaml", "shuffle: {{ .Values.shuffle }} {{ now }}", 1),
        ("templates/a.yaml", "a: {{ randAlphaNum 5 }}", 2),
        ("values.yaml", "a: '{{ uuidv4 }}'", 2),
        ("charts/packed.tgz", "", 2),
    ] {
        let shell = repository("1.0.0");
        shell.write("charts/db/Chart.yaml", &manifest("1.0.0"));
        shell.write(&format!("charts/db/{file}"), text);
        run(&shell, LIST).exits(0);
        assert_eq!(shell.read("calls").lines().count(), runs, "{file}: {text}");
    }
}

#[test]
fn a_finding_points_at_the_value_that_set_the_field_or_else_at_the_release() {
    let scaler = "# Source: db/templates/a.yaml\napiVersion: autoscaling/v2\n\
         kind: HorizontalPodAutoscaler\nmetadata:\n  \
        name: app-web\nspec:\n  minReplicas: 9\n  maxReplicas: 3\n  scaleTargetRef: {kind: Deployment, name: web}\n";
    let shell = repository("");
    shell.write("charts/db/Chart.yaml", &manifest("1.0.0"));
    shell.write("charts/db/output", scaler);
    let values = "    helm:\n      valuesObject:\n        least: 9\n        ui: {minReplicas: 9}\n        \
         web: {minReplicas: 9}\n";
    shell.write(
        "repo/cluster/app.yaml",
        &(application("app", URL, "db", "1.0.0") + values),
    );
    for (template, lines) in [
        (scaler.replace('9', "{{ .Values.least }}"), 13..=13),
        ("{{ include \"all\" . }}".to_owned(), 15..=15),
        (scaler.replace('9', "{{ .Values.unset }}"), 2..=10),
        (scaler.to_owned(), 2..=10),
    ] {
        shell.write("charts/db/templates/a.yaml", &template);
        let report: serde_json::Value =
            serde_json::from_str(&run(&shell, &format!("{CHECK} --format json")).out).unwrap();
        let found = report["findings"]
            .as_array()
            .unwrap()
            .iter()
            .find(|found| found["id"] == "K8112")
            .unwrap();
        assert_eq!(found["file"], "cluster/app.yaml");
        assert!(lines.contains(&found["line"].as_u64().unwrap()), "{template}: {found}");
    }
}

/// An Application called `app` whose chart gets one parameter.
fn with_parameter(name: &str, value: &str) -> String {
    let parameters = format!("    helm: {{parameters: [{{name: {name}, value: '{value}'}}]}}\n");
    application("app", URL, "db", "1.0.0") + &parameters
}

#[test]
fn helm_gets_parameters_with_the_build_variables_of_argo_cd() {
    for (written, expected) in [
        ("$ARGOCD_APP_NAME-data", "app-data"),
        (
            "${ARGOCD_APP_NAMESPACE}_$ARGOCD_APP_SOURCE_TARGET_REVISION",
            "shop_1.0.0",
        ),
        ("$$ARGOCD_APP_NAME", "$ARGOCD_APP_NAME"),
        ("a$OTHER.$1b.$.$", "a.b.$.$"),
        ("$ARGOCD_APP_REVISION", "hagen-unknown-argocd-app-revision"),
    ] {
        let shell = repository("1.0.0");
        write_archive(&shell, "charts/db-1.0.0.tgz", &manifest("1.0.0"));
        shell.write("repo/cluster/app.yaml", &with_parameter("claim", written));
        run(&shell, CHECK).exits(0);
        let calls = shell.read("calls");
        let wanted = format!("--set=claim={expected}");
        assert!(
            calls.split_whitespace().any(|word| word == wanted),
            "{written}: {calls}"
        );
    }
}

#[test]
fn the_values_of_an_unrendered_chart_have_the_build_variables_too() {
    let shell = Shell::empty();
    shell.write("app.yaml", &with_parameter("persistence.existingClaim", "app-data"));
    for command in ["init -q", "add .", "commit -qm state"] {
        shell.git(command).exits(0);
    }
    let gate = "diff --files . --against git:HEAD --max-risk rolling-restart";

    shell.edit("app.yaml", "app-data", "$ARGOCD_APP_NAME-data");
    shell.run(gate).exits(0).lacks("no longer mount");
    shell.edit("app.yaml", "$ARGOCD_APP_NAME", "$ARGOCD_APP_NAMESPACE");
    shell.run(gate).exits(1).prints("no longer mount");
}
