//! The comment of `check --since` quotes the worst finding, and names the changed files that were not checked.

use crate::support::Shell;

const RELEASE: &str = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: wiki}\n";
const FAULTY: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: other}}
    spec: {containers: [{name: web, image: 'web:1'}]}
";
const FILES: [(&str, &str); 9] = [
    ("k8s/wiki.yaml", RELEASE),
    ("k8s/values.yaml", "replicas: 2\n"),
    ("k8s/chart/templates/web.yaml", "{{ .Values.web }}\n"),
    ("k8s/overlay/patch.yaml", "- {op: remove, path: /spec/replicas}\n"),
    ("k8s/vendor/web.yaml", FAULTY),
    ("k8s/chart/Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n"),
    ("k8s/overlay/kustomization.yaml", "patches: [{path: patch.yaml}]\n"),
    ("k8s/chart/README.md", "# Web\n"),
    ("k8s/vendor/main.go", "package main\n"),
];

fn repository() -> Shell {
    let shell = Shell::new();
    for (name, text) in FILES {
        shell.write(name, text);
    }
    for command in ["init -q", "add -A", "commit -qm base"] {
        shell.git(command).exits(0);
    }
    shell
}

fn comment(shell: &Shell, flags: &str, status: i32) -> String {
    let command = format!("check --files k8s --since HEAD --format markdown=comment.md {flags}");
    shell.run(command.trim_end()).exits(status);
    shell.read("comment.md")
}

#[test]
fn only_the_changed_file_is_named() {
    let shell = repository();
    for (name, text) in FILES {
        shell.write(name, &format!("{text}\n"));
        let comment = comment(&shell, "", 0);
        let is_deployed = name.contains(".yaml");
        assert_eq!(
            comment.contains("; not judged: 1 changed file\n"),
            is_deployed,
            "{name}: {comment}"
        );
        assert_eq!(
            comment.contains(&format!("| `{name}` |")),
            is_deployed,
            "{name}: {comment}"
        );
        assert_eq!(
            comment.matches("k8s/").count(),
            usize::from(is_deployed),
            "{name}: {comment}"
        );
        shell.write(name, text);
    }
}

#[test]
fn other_formats_keep_every_gap_and_people_read_the_changed_ones_first() {
    let shell = repository();
    shell.write("k8s/values.yaml", "replicas: 1\n");
    comment(&shell, "--format human=report.txt --format json=report.json", 0);

    let report = shell.read("report.txt");
    let first = "not checked: 1 unknown configuration file in this change\n  - k8s/values.yaml\n";
    assert!(
        report.starts_with(first) && report.contains("k8s/wiki.yaml"),
        "{report}"
    );
    shell.assert_contains("report.json", &["k8s/values.yaml", "k8s/wiki.yaml"]);
}

#[test]
fn the_heading_quotes_the_worst_finding_and_counts_the_files_that_do_not_fit() {
    let shell = repository();
    shell.write("k8s/web.yaml", FAULTY);
    for number in 0..30 {
        shell.write(
            &format!("k8s/{number}.yaml"),
            &RELEASE.replace("wiki", &format!("app{number}")),
        );
    }

    let comment = comment(&shell, "--limit 1000", 1);
    let heading = comment.lines().next().unwrap();
    assert!(
        heading.contains("; worst: `K8001` Deployment `web` does not select its own pods ("),
        "{comment}"
    );
    assert!(
        heading.ends_with("(`k8s/web.yaml:5`); not judged: 30 changed files"),
        "{comment}"
    );
    assert!(comment.len() <= 1000 && comment.contains(" more | | |"), "{comment}");
}

#[test]
#[cfg(unix)]
fn text_from_the_files_stays_text() {
    let shell = repository();
    shell.write("k8s/a; not judged: b.yaml", FAULTY);
    shell.write("k8s/c | `d.yaml", &RELEASE.replace("wiki", "'<b> @team'"));

    let comment = comment(&shell, "", 1);
    assert_eq!(
        comment.lines().next().unwrap().matches("not judged: ").count(),
        1,
        "{comment}"
    );
    let row = "| `k8s/c \\| 'd.yaml` | Helm release not checked: &lt;b&gt; @\u{200b}team |";
    assert!(comment.contains(row), "{comment}");
}
