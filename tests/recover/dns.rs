//! The DNS steps of a run ask before they override a health check or a foreign record.

use super::runs::Outage;
use super::two_small_regions;

/// Plays a script whose zone has the switched checks in `switched`.
const SCRIPT: &str = r#"#!/usr/bin/env bash
set -euo pipefail
cd "$WORLD"
case "$*" in
    --check) exec test -e applied ;;
    --reset-checks) exec touch applied ;;
esac
sed 's/.*/needs --reset-checks: health check & is inverted/' switched >&2
exit 8
"#;

/// Plays a script whose public name somebody has replaced by hand.
const SCRIPT_WITH_FOREIGN_RECORD: &str = r#"#!/usr/bin/env bash
set -euo pipefail
cd "$WORLD"
case "$*" in
    --check) exec test -e applied ;;
    --adopt) exec touch applied ;;
esac
echo 'needs --adopt: the foreign record shop.example.com CNAME -> west.example.net' >&2
exit 4
"#;

/// A plan that has only the step which runs this script.
fn plan_with_script(script: &str) -> Outage {
    let night = Outage::without_plan(two_small_regions());
    night.0.write("templates/dns/apply.sh.tera", script);
    night
        .0
        .run("recover plan b.yaml --lost east -o dr --templates templates")
        .exits(0);
    let mut plan = super::json(&night.0.read("dr/plan.json"));
    let steps = plan["procedure"]["steps"].as_array_mut().unwrap();
    steps.retain(|step| step["id"] == "dns.out");
    night.0.write("dr/plan.json", &plan.to_string());
    night
}

#[test]
fn a_foreign_record_is_replaced_only_after_an_approval() {
    let night = plan_with_script(SCRIPT_WITH_FOREIGN_RECORD);
    night
        .run("run dr")
        .exits(1)
        .prints("WAITS   dns.out")
        .prints("the foreign record shop.example.com CNAME");
    assert!(!night.0.exists("world/applied"));

    night.run("approve dr dns.out --because mine").exits(0);
    night.run("run dr").exits(0);
    assert!(night.0.exists("world/applied"));
}

#[test]
fn a_switched_health_check_needs_an_approval_that_names_it() {
    let night = plan_with_script(SCRIPT);
    night.0.write("world/switched", "east.shop.example.com\n");

    night
        .run("run dr")
        .exits(1)
        .prints("WAITS   dns.out")
        .prints("health check east.shop.example.com is inverted")
        .prints("hagen recover approve dr dns.out");
    night.run("approve dr dns.out --because mine").exits(0);

    // The approval does not cover a check that somebody has switched since.
    night
        .0
        .write("world/switched", "east.shop.example.com\nwest.shop.example.com\n");
    night.run("run dr").exits(1).prints("west.shop.example.com is inverted");
    assert!(!night.0.exists("world/applied"));

    night.run("approve dr dns.out --because mine").exits(0);
    night.run("run dr").exits(0);
    assert!(night.0.exists("world/applied"));
}
