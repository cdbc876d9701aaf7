//! Where a plan puts a team's own steps and the public names, and what its first screen says.

use super::plans::{assert_sound, ids};
use super::{json, two_small_regions};
use crate::support::Shell;

const OWN_STEPS: &str = "operations:
  recovery:
    steps:
      - {name: last, phase: finish, check: [is, told]}
      - {name: copy, phase: rebuild, run: [copy, '{to}', '{new}'], check: [is, '{newContext}']}
      - {name: cdn, phase: dns, run: [cdn, '{to}'], check: [is, '{to}'], timeout: 17m}
      - {name: mysql, phase: promote, run: [mysql, '{to}'], check: [is, '{to}']}
      - {name: kafka, phase: promote, run: [kafka, '{toContext}'], check: [is, '{to}']}
      - {name: drain, phase: demote, run: [drain, '{from}'], check: [is, '{from}']}
      - {name: cut, phase: fence, run: [cut, '{from}'], check: [is, '{from}']}";

fn with_overlay(overlay: &str) -> Shell {
    Shell::with_overlay(&two_small_regions().read("b.yaml"), overlay)
}

/// The own steps of a plan, and the ones that they are placed by.
fn landmarks(shell: &Shell, flags: &str) -> String {
    shell.run(&format!("recover plan b.yaml o.yaml {flags} -o dr")).exits(0);
    assert_sound(shell, "dr");
    let built_in = [
        "tell",
        "decide.lost",
        "pg.promote",
        "stores.stop",
        "svc.size",
        "dns.move",
        "svc.start",
    ];
    let all = ids(shell, "dr");
    all.split(' ')
        .filter(|id| id.contains("own.") || built_in.contains(id))
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn own_steps_stand_where_their_phase_belongs() {
    let shell = with_overlay(OWN_STEPS).render();
    let takeover = "pg.promote own.mysql own.kafka svc.size own.cdn own.last";
    assert_eq!(
        landmarks(&shell, "--lost east --as south"),
        format!("tell decide.lost fence.own.cut {takeover} own.copy svc.start")
    );
    assert!(shell.read("dr/README.md").contains("\ncopy west south #"));
    assert_eq!(
        landmarks(&shell, "--planned --to west"),
        format!("own.drain {takeover}")
    );
    assert_eq!(
        landmarks(&shell, "--lost west"),
        "tell decide.lost fence.own.cut svc.size own.cdn own.last"
    );
    assert!(shell.read("out/runbooks/region-west.md").contains("\ncut west #"));
    assert!(shell.read("out/runbooks/region-east.md").contains("\nkafka lab-west #"));
    shell
        .run("assess b.yaml o.yaml --explain region-loss")
        .prints("Run your step cdn");
}

#[test]
fn people_stop_the_writes_if_no_own_step_does() {
    let shell = with_overlay(&OWN_STEPS.replace("fence", "finish").replace("demote", "finish"));
    for flags in ["--lost east", "--planned --to west"] {
        assert!(landmarks(&shell, flags).contains("stores.stop own.mysql"));
    }
}

#[test]
fn a_name_outside_dns_is_moved_by_people_or_by_an_own_step() {
    let unmanaged = "dns: null\nservices: {shop: {route: {host: shop.example.com}}}";
    assert!(landmarks(&with_overlay(unmanaged), "--lost east").ends_with("svc.size dns.move"));
    for overlay in [String::new(), format!("{unmanaged}\n{OWN_STEPS}")] {
        assert!(!landmarks(&with_overlay(&overlay), "--lost east").contains("dns.move"));
    }
}

#[test]
fn a_plan_opens_with_what_is_missing() {
    let shell = with_overlay("platform: {secrets: {backend: external-secrets, store: secrets-east}}");
    landmarks(&shell, "--lost east");
    let page = shell.read("dr/README.md");
    let line = |text: &str| page.lines().position(|line| line.contains(text)).expect(text);
    let order = [
        "## What the plan does not cover",
        "platform.secrets.store",
        "## Decisions",
        "Fail over from east?",
        "| git.merge |",
    ];
    assert!(order.map(line).is_sorted() && line("| git.merge |") < 50, "{page}");
    assert!(
        json(&shell.read("dr/plan.json"))["procedure"]["missing"]
            .to_string()
            .contains("platform.secrets.store")
    );
}
