//! `policy.accept`: a missed target that passes for a time, and stays visible.

use super::{assess_json, standing};
use crate::support::Shell;

const STARTER: &str = include_str!("../../blueprints/minimal.yaml");
const PAYMENTS: &str = "
external: {payments: {url: 'https://pay.example.com'}}
services: {api: {needs: {external.payments: {timeout: 2s}}}}
policy:
  accept:
    - {scenario: dependency-loss, at: external.payments, reason: there is one bank, owner: shop, until: 2027-06-30}
";
const ASSESS: &str = "assess b.yaml o.yaml --now 2027-06-30";

#[test]
fn a_risk_passes_until_its_last_day_and_never_holds() {
    let shell = Shell::with_overlay(STARTER, PAYMENTS);
    let shown = shell.run(&format!("{ASSESS} --html page.html")).exits(0);
    let screen = shown
        .prints("is an accepted risk")
        .prints("ACCEPTED (dependency)")
        .lacks("there is one bank")
        .lacks("Accepted by")
        .lacks("FAIL")
        .out;
    assert_eq!(
        Vec::from_iter(screen.lines().filter(|line| line.contains("2027-06-30"))),
        ["- ACCEPTED: does not pass, but `policy.accept` allows the risk. Next expiry: 2027-06-30."]
    );
    shell
        .run(&format!("{ASSESS} --verbose"))
        .exits(0)
        .prints("Accepted by shop until 2027-06-30")
        .prints("Reason: there is one bank.");
    assert!(shell.read("page.html").contains("there is one bank"));
    assert_eq!(
        standing(
            &assess_json(&shell, "--now 2027-06-30 --accept-conditions"),
            "dependency-loss"
        ),
        "fails"
    );
    shell
        .run("assess b.yaml o.yaml --now 2027-07-01")
        .exits(1)
        .prints("expired on 2027-06-30");
}

#[test]
fn it_covers_only_its_scenario_and_item() {
    for (old, new) in [
        ("dependency-loss", "zone-loss"),
        ("at: external.payments", "at: postgres.main"),
    ] {
        Shell::with_overlay(STARTER, &PAYMENTS.replace(old, new))
            .run(ASSESS)
            .exits(1)
            .prints("covers no missed");
    }
}

#[test]
fn a_caller_is_covered_unless_it_misses_the_target_by_itself() {
    let overlay = "
stores: {orders: {members: 1, volume: zone, url: 'tcp://db.example.com:3306'}}
services: {api: {needs: {stores.orders: {}}}}
policy: {accept: [{scenario: zone-loss, at: stores.orders, reason: cost, owner: shop, until: 2027-06-30}]}
";
    let command = format!("{ASSESS} --explain zone-loss");
    Shell::with_overlay(STARTER, overlay)
        .run(&command)
        .exits(0)
        .prints("ACCEPTED");
    let tight = overlay.replace("{api: {", "{api: {objectives: {rto: 5s}, ");
    Shell::with_overlay(STARTER, &tight)
        .run(&command)
        .exits(1)
        .prints("FAIL");
}

#[test]
fn a_waiver_accepts_nothing() {
    let waived = PAYMENTS.replace("accept:", "waive:").replace(
        "scenario: dependency-loss, at: external.payments",
        "rule: TG001, at: objectives",
    );
    Shell::with_overlay(STARTER, &waived)
        .run(ASSESS)
        .exits(1)
        .prints("FAIL");
}

#[test]
fn a_wrong_entry_is_named() {
    for (old, new, message) in [
        ("dependency-loss", "dependency-los", "did you mean"),
        ("06-30", "06-31", "no such day"),
        (" owner: shop,", "", "owner"),
    ] {
        Shell::with_overlay(STARTER, &PAYMENTS.replace(old, new))
            .run(ASSESS)
            .exits(1)
            .prints(message)
            .prints("o.yaml:");
    }
}
