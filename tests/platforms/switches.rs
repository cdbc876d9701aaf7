//! Switches for degraded modes: their pages, their alerts and their effect on an outage.

use serde_json::Value;

use crate::support::Shell;

const BLUEPRINT: &str = r#"apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
objectives: {rto: 1h}
regions:
  home: {role: primary, zones: [a, b, c]}
services:
  api:
    image: registry.example.com/a/b:1@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb7
    port: 8080
    metrics: {requests: http_requests_total, fallbacks: fallback_calls_total}
    needs: {external.search: {timeout: 1s, without: switches.no-search}}
external:
  search: {url: "https://search.example.com"}
switches:
  no-search:
    does: search is hidden
    when: search fails for 5 minutes
    on: flags set search "off"
    off: flags set search on
    check: flags is search off
    takes: 30s
    metric: search_hidden
monitoring: {runbooks: "https://runbooks.example.com"}
assessment:
  constants:
    notice: {worst: 5m, basis: guess, date: 2026-11-30}
operations:
  contacts: {on-call: {email: on-call@example.com, respondWithin: 5m}}
  escalation: [on-call]
  smtp: {host: "smtp.example.com:587", from: alerts@example.com}
"#;

/// The row of `api` when search is lost.
fn without_search(shell: &Shell) -> Value {
    let result = shell.run("assess b.yaml --format json");
    let all: Value = serde_json::from_str(&result.out).unwrap_or_else(|_| panic!("{}", result.err));
    let mut rows = all["scenarios"]
        .as_array()
        .unwrap()
        .iter()
        .flat_map(|it| it["rows"].as_array().unwrap());
    rows.find(|row| row["of"] == "external.search" && row["items"][0] == "services.api")
        .unwrap()
        .clone()
}

#[test]
fn the_page_of_a_dependency_leads_to_the_commands_of_its_switch() {
    let shell = Shell::with_blueprint(BLUEPRINT);
    shell.run("render b.yaml -o out").exits(0);
    assert!(
        shell
            .read("out/runbooks/external-search.md")
            .contains("(switch-no-search.md)")
    );
    let page = shell.read("out/runbooks/switch-no-search.md");
    for text in [
        "search fails for 5 minutes",
        "\nflags set search \"off\"\n",
        "\nflags is search off\n",
        "search on\n",
    ] {
        assert!(page.contains(text), "{text}\n{page}");
    }
}

#[test]
fn alerts_say_when_a_switch_or_a_fallback_is_in_use() {
    let shell = Shell::with_blueprint(BLUEPRINT);
    shell.run("render b.yaml -o out").exits(0);
    let files = shell.files("out");
    let rules: String = files
        .iter()
        .filter(|name| name.contains("degraded"))
        .map(|name| shell.read(name))
        .collect();
    for text in [
        "alert: DegradedModeOn",
        "search_hidden",
        "alert: FallbackInUse",
        "fallback_calls_total",
    ] {
        assert!(rules.contains(text), "{text}\n{files:?}");
    }
}

#[test]
fn a_switch_ends_the_outage_and_leaves_the_service_degraded() {
    let shell = Shell::with_blueprint(BLUEPRINT);
    let row = without_search(&shell);
    assert_eq!(
        (&row["outage"]["bound"], &row["degraded"]),
        (&"known".into(), &true.into()),
        "{row:#}"
    );
    // A switch that fails with the dependency does not help.
    shell.edit(
        "b.yaml",
        "    takes: 30s\n",
        "    takes: 30s\n    livesIn: external.search\n",
    );
    assert_ne!(without_search(&shell)["outage"]["bound"], "known");
    shell.run("check b.yaml").exits(1).prints("RT101");
}
