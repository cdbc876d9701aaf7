//! A flood of mistakes ends at the stated limit, and still fails.

use serde_json::Value;

use crate::support::Shell;

const MINIMAL: &str = include_str!("../conformance/blueprints/patroni-minimal.yaml");

/// So many lines, in which `#` stands for the line's number.
fn repeat(line: &str, count: usize) -> String {
    (0..count)
        .map(|number| line.replace('#', &number.to_string()) + "\n")
        .collect()
}

/// The number of findings in the JSON report, and of those that say that hagen stopped.
fn count_findings(shell: &Shell, command: &str) -> (usize, usize) {
    let report: Value = serde_json::from_str(&shell.run(&format!("{command} --format json")).exits(1).out).unwrap();
    let findings = report["findings"].as_array().unwrap();
    (
        findings.len(),
        findings.iter().filter(|finding| finding["id"] == "BP306").count(),
    )
}

#[test]
fn each_kind_of_flood_stops_after_a_thousand_errors() {
    let needs = |count| {
        MINIMAL.replace(
            "    needs:\n",
            &format!("    needs:\n{}", repeat("      redis.r#: {}", count)),
        )
    };
    let in_environment = |name: &str| format!("  {name}:\n{}", repeat(&format!("    {name}#: null"), 600));
    for (kind, text) in [
        ("missing fields", format!("services:\n{}", repeat("  s#: {}", 3000))),
        ("unknown keys", MINIMAL.to_owned() + &repeat("key#: 1", 3000)),
        ("duplicate keys", MINIMAL.to_owned() + &repeat("kind: #", 3000)),
        ("references", needs(1001)),
        (
            "environments",
            format!(
                "{MINIMAL}environments:\n{}",
                ["a", "b", "c"].map(in_environment).concat()
            ),
        ),
    ] {
        assert_eq!(
            count_findings(&Shell::with_blueprint(&text), "validate b.yaml"),
            (1001, 1),
            "{kind}"
        );
    }
    assert_eq!(
        count_findings(&Shell::with_blueprint(&needs(1000)), "validate b.yaml"),
        (1000, 0)
    );
}

#[test]
fn a_huge_section_is_refused_before_it_is_resolved() {
    let shell = Shell::with_blueprint(&format!("services:\n{}", repeat("  s#: {}", 50_001)));
    shell
        .run("render b.yaml -o out")
        .exits(1)
        .prints("`services` has 50001 entries, but the limit is 50000");
}

#[test]
fn check_fails_when_it_stops() {
    let shell = Shell::with_blueprint(&(MINIMAL.to_owned() + &repeat("key#: 1", 1100)));
    shell
        .run("check b.yaml --level BP306=off --format concise")
        .exits(1)
        .prints("stopped after 1000 errors");
    // Each of these alone is only a warning.
    shell.write(
        "a.yaml",
        &format!("apiVersion: v1\nkind: ConfigMap\ndata:\n{}", repeat("  a: same", 1100)),
    );
    shell
        .run("check --files a.yaml --format concise")
        .exits(1)
        .prints("error[BP306]");
}
