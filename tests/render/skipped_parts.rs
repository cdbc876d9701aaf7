//! `skip`: output without the parts that nothing applies.

use std::collections::BTreeMap;
use std::path::Path;

use regex_lite::Regex;

use crate::support::{Shell, fixture, sample};

const STARTER: &str = include_str!("../../blueprints/minimal.yaml");
const MONITORING: &str = "monitoring: {runbooks: 'https://example.com/runbooks', dashboards: true}";
const ALL: &str = "alert-tests,rule-files,chaos,runbooks";

/// Each part, with a pattern for its paths and for references to them.
const PARTS: [(&str, &str); 4] = [
    ("alert-tests", r"\.test\.yaml"),
    ("rule-files", r"(home|REGION)/alerts"),
    ("chaos", r"/chaos/"),
    ("runbooks", r"runbooks/[\w/-]+\.md"),
];

fn watched_starter() -> Shell {
    let shell = Shell::with_overlay(STARTER, MONITORING);
    shell.write(".hagen.yaml", "blueprint: b.yaml\noverlays: [o.yaml]\noutput: out\n");
    shell.render()
}

fn read_output(shell: &Shell) -> BTreeMap<String, String> {
    let files = shell.files("out").into_iter();
    files.map(|file| (file.clone(), shell.read(&file))).collect()
}

fn assert_never_named(output: &BTreeMap<String, String>, pattern: &str) {
    let pattern = Regex::new(pattern).unwrap();
    // The lock lists every path.
    for (file, text) in output {
        let mut paths = text
            .split_whitespace()
            .filter(|word| word.contains('/') || word.contains(".yaml"));
        assert_eq!(paths.find(|word| pattern.is_match(word)), None, "{file}");
    }
}

/// Follows the links of the pages, and the `rule_files` of the tests and of Prometheus.
fn assert_links_resolve(shell: &Shell, output: &BTreeMap<String, String>) {
    for (file, text) in output {
        let directory = shell.path().join(Path::new(file).parent().unwrap());
        let opening = if file.ends_with(".md") {
            "]("
        } else {
            "rule_files:\n  - "
        };
        for rest in text.split(opening).skip(1) {
            let target = rest.split([')', '#', '\n']).next().unwrap();
            let exists = if target.contains('*') {
                directory.join("monitoring.rules.yaml").exists()
            } else {
                target.contains("://") || directory.join(target).exists()
            };
            assert!(exists, "{file} refers to {target}");
        }
        assert!(!text.contains("#skipped-files") || output["out/README.md"].contains("\n## Skipped files\n"));
    }
}

fn without_comments(text: &str) -> Vec<&str> {
    text.lines().filter(|line| !line.starts_with('#')).collect()
}

#[test]
fn every_combination_removes_only_its_files_and_leaves_no_reference() {
    let shell = watched_starter();
    let complete = read_output(&shell);
    for (_, pattern) in PARTS {
        assert!(
            Regex::new(pattern).unwrap().is_match(&complete["out/hagen.lock.json"]),
            "{pattern}"
        );
    }

    for combination in sample(1..1 << PARTS.len(), 7) {
        let chosen = (0..PARTS.len()).filter(|bit| combination & (1 << bit) != 0);
        let (names, patterns): (Vec<_>, Vec<_>) = chosen.map(|bit| PARTS[bit]).unzip();
        shell.run(&format!("render --skip {}", names.join(","))).exits(0);
        let output = read_output(&shell);
        assert_never_named(&output, &patterns.join("|"));
        assert_links_resolve(&shell, &output);

        let skipped = Regex::new(&patterns.join("|")).unwrap();
        assert!(
            output.keys().eq(complete.keys().filter(|file| !skipped.is_match(file))),
            "{names:?}"
        );
        // Alerts and dashboards keep their links to the published runbooks.
        for file in output
            .keys()
            .filter(|file| file.contains("/kubernetes/") || file.contains("/dashboards/"))
        {
            assert_eq!(without_comments(&output[file]), without_comments(&complete[file]));
        }
    }

    shell.assert_contains("out/README.md", &["The alerts link to https://example.com/runbooks"]);
    shell.run("render").exits(0);
    assert_eq!(read_output(&shell), complete);
}

#[test]
fn no_shipped_blueprint_refers_to_a_skipped_file() {
    let files = fixture(&Path::new(env!("CARGO_MANIFEST_DIR")).join("blueprints"));
    // A sample has the first case, and the first blueprint is the largest.
    for file in sample(files.iter().rev(), 4) {
        let shell = Shell::with_blueprint(&std::fs::read_to_string(file).unwrap());
        shell.run(&format!("render b.yaml -o out --skip {ALL}")).exits(0);
        let output = read_output(&shell);
        assert_never_named(&output, &[PARTS[0].1, PARTS[2].1, PARTS[3].1].join("|"));
        assert_links_resolve(&shell, &output);
    }
}

#[test]
fn the_gates_work_when_the_configuration_starts_to_skip() {
    let shell = watched_starter();
    for line in ["init -q", "add -A", "commit -qm complete"] {
        shell.git(line).exits(0);
    }
    shell.edit(".hagen.yaml", "output:", &format!("skip: [{ALL}]\noutput:"));
    shell.run("render --check").exits(1);
    shell.run("render").exits(0);
    shell.run("render --skip dns").exits(0);
    assert!(!shell.exists("out/home/alerts") && !shell.exists("out/runbooks/README.md"));

    shell.run("render --check").exits(0);
    shell.run("check --files out").exits(0);
    shell.run("diff --against out").exits(0);
    shell
        .run("diff --against git:HEAD --max-risk metadata --fail-on-regression")
        .exits(0);
    shell.run("render --skip none -o complete").exits(0);
    assert!(shell.exists("complete/runbooks/README.md"));

    shell.edit("b.yaml", "rto: 40m", "rto: 50m");
    shell
        .run("diff --against out --fail-on-regression")
        .exits(1)
        .prints("is loosened");
}

#[test]
fn prometheus_is_still_compared_with_the_skipped_rule_files() {
    let shell = watched_starter();
    shell.write("rules.json", r#"{"status": "success", "data": {"groups": []}}"#);
    let complete = shell.run("diff --against home=rules.json").exits(1);
    let skipped = shell.run("diff --against home=rules.json --skip rule-files").exits(1);
    assert_eq!(skipped.out, complete.out);
}

#[test]
fn the_only_copy_of_the_rules_stays() {
    let shell = Shell::with_overlay(
        STARTER,
        &MONITORING.replace("dashboards: true", "prometheus: {flavour: files}"),
    );
    shell
        .run("render b.yaml o.yaml -o out --skip rule-files")
        .exits(0)
        .prints("the rule files are not skipped");
    assert!(shell.exists("out/home/alerts/monitoring.rules.yaml"));
}
