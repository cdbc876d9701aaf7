//! The point of no return is the first irreversible step, also when a person performs it.

use super::runs::{DECIDE, Outage, RUN};

const BLUEPRINT: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: recover}
strategy: active-passive
regions:
  east: {role: primary, provider: aws, kubeContext: lab-east, zones: [east-a, east-b, east-c]}
  west: {role: secondary, provider: aws, kubeContext: lab-west, zones: [west-a, west-b, west-c]}
services:
  shop: {image: 'registry.example.com/shop:1.0.0', port: 8080, needs: {postgres.accounts: {}}}
operations: {decision: {regionFailover: 5m}, recovery: {witness: 1s}}
postgres:
  accounts:
    manager: MANAGER
    crossRegion: {to: [west], endpoints: {east: accounts.east.example.com, west: accounts.west.example.com}}
";

/// A failover that has asked the on-call engineer to promote a provider's replica.
fn asked_to_promote(manager: &str) -> Outage {
    let night = Outage::new();
    night.0.write("b.yaml", &BLUEPRINT.replace("MANAGER", manager));
    night.run("plan b.yaml --lost east -o dr").exits(0);
    night.run(DECIDE).exits(0);
    if night.run(RUN).exits(1).out.contains("approve dr fence.provided") {
        night.run("approve dr fence.provided --because stopped").exits(0);
    }
    night.run(RUN).exits(1).prints("approve dr pg.promote");
    night
}

#[test]
fn an_approved_manual_promotion_cannot_be_aborted_and_outlasts_the_return_of_the_region() {
    for manager in ["rds", "other"] {
        let night = asked_to_promote(manager);
        night.run("approve dr pg.promote --because promoted").exits(0);
        night.run("abort dr").exits(2).prints("too late");

        night.remove("world/east.error");
        night.run(RUN).lacks("FAILED  see.lost").lacks("recover abort");
    }
}

#[test]
fn an_abort_does_not_vouch_for_a_manual_promotion_that_nobody_has_answered() {
    asked_to_promote("rds")
        .run("abort dr")
        .exits(0)
        .prints("cannot see whether you have")
        .lacks("nothing that needs to be undone");
}

#[test]
fn an_abort_finds_a_promotion_that_was_done_with_the_commands_of_the_runbook() {
    let night = Outage::new();
    night.run(DECIDE).exits(0);
    night.run("run dr --until pg.far").exits(0);
    night.0.write("world/changes", "promote west\n");
    night.run("abort dr").exits(2).prints("too late");
    night.run(RUN).exits(0);
    assert_eq!(night.changes(), "promote west\n");
}
