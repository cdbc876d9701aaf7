//! Which figure a written target meets, and what a manual path needs of people.

use super::*;

const BASE: &str = include_str!("../rules/base.yaml");
const NOTICE: &str = "assessment: {constants: {notice: {worst: 1m, basis: guess, date: 2026-11-30}}}";

fn assess_overlay(overlay: &str) -> Value {
    assess_json(&Shell::with_overlay(BASE, overlay), "")
}

fn deployment_outage(overlay: &str) -> Value {
    let all = assess_json(&Shell::with_overlay(BASE, overlay), "--explain bad-deployment");
    row(&all, "bad-deployment", "rows", "services.api")["outage"].clone()
}

#[test]
fn a_service_lends_its_rpo_to_the_stores_that_have_none() {
    let all = assess_overlay("services: {api: {objectives: {rpo: 5s}}}");
    let loss = |item| &row(&all, "data-corruption", "rows", item)["loss"];
    assert_eq!(loss("postgres.main")["target"]["source"], "services.api.objectives.rpo");
    assert_eq!(loss("postgres.main")["verdict"], "fails");
    assert_eq!(
        loss("redis.sessions")["target"]["source"],
        "redis.sessions.objectives.rpo"
    );
}

#[test]
fn a_target_without_a_figure_is_listed_with_the_reason() {
    let all = assess_overlay(
        "objectives: {tiers: {spare: {rto: 1h}}, scenarios: {overload: {rpo: 1s}}}\n\
         services: {api: {objectives: {rpo: 9h}}}",
    );
    for (field, reason) in [
        (
            "objectives.tiers.spare.rto",
            "no service or datastore belongs to this tier",
        ),
        ("objectives.scenarios.overload.rpo", "no data loss in `overload`"),
        ("services.api.objectives.rpo", "such as `objectives.rpo`"),
    ] {
        let listed = list(&all["unjudged"]).iter().find(|target| target["source"] == field);
        assert!(
            listed.is_some_and(|target| target["reason"].to_string().contains(reason)),
            "{:#}",
            all["unjudged"]
        );
    }
}

#[test]
fn monitoring_without_a_contact_leaves_the_response_unknown() {
    let overlay = format!("{NOTICE}\noperations: {{contacts: null, escalation: null}}");
    let outage = deployment_outage(&overlay);
    assert_eq!(outage["verdict"], "unknown");
    assert_eq!(step(&outage, "respond")["needs"][0]["field"], "operations.escalation");
    let shell = Shell::with_overlay(BASE, &overlay);
    shell
        .run("check b.yaml o.yaml -v")
        .prints("RB001")
        .lacks("names no on-call contact");
}

#[test]
fn a_blueprint_without_people_keeps_its_verdict_under_an_assumption() {
    let outage = deployment_outage(&format!("{NOTICE}\nmonitoring: null\noperations: null"));
    assert_eq!(outage["verdict"], "holds");
    assert_eq!(step(&outage, "notice")["needs"][0]["status"], "assumed");
}

#[test]
fn mail_is_no_page() {
    let outage = deployment_outage("operations: {contacts: {on-call: {pagerduty: null, email: me@example.org}}}");
    assert_eq!(step(&outage, "notice")["bound"], "unknown");
}

#[test]
fn only_a_measured_notice_beats_the_alert() {
    let worst = |overlay: &str| best_and_worst(&deployment_outage(overlay)).1;
    let paged = worst(NOTICE);
    let unmonitored = format!("{NOTICE}\nmonitoring: null");
    assert_eq!(worst(&unmonitored), paged);
    assert!(worst(&unmonitored.replace("guess", "measured")) < paged);
}

#[test]
fn alertmanagers_in_the_lost_region_page_nobody() {
    let all = assess_overlay("monitoring: {exporters: {alertmanagers: ['alerts.us-east-1.example.org:9093']}}");
    assert_eq!(
        row(&all, "region-loss", "rows", "postgres.main")["outage"]["verdict"],
        "unknown"
    );
}

#[test]
fn a_lost_need_has_its_own_row_and_finding_and_no_faster_setting() {
    let service = |name: &str, more: &str| {
        format!(
            "  {name}: {{image: 'r.example.com/s:1.0.0@sha256:{:064}', port: 8080, {more}}}\n",
            7
        )
    };
    let claims = ["left", "right"].map(|name| service(name, &format!("volumes: {{/data: {{claim: {name}}}}}")));
    let shell = Shell::with_overlay(BASE, &format!("services:\n{}", claims.concat()));
    let all = assess_json(&shell, "--explain region-loss");
    let findings = shell.run("check b.yaml o.yaml -v");
    for item in ["services.left", "services.right"] {
        let own = row(&all, "region-loss", "rows", item);
        assert_eq!(list(&own["items"]).len(), 1);
        assert!(own["outage"]["mends"]["gainsMost"].is_null(), "{own:#}");
        let mut needs = list(&own["outage"]["steps"])
            .iter()
            .flat_map(|step| list(&step["needs"]));
        let fix = needs.find_map(|need| need["fix"].as_str()).unwrap();
        assert!(
            findings.out.contains(fix) || findings.err.contains(fix),
            "{fix}\n{}{}",
            findings.out,
            findings.err
        );
    }
}
