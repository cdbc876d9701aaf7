//! The targets that the five whole systems miss, without and with their overlays.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{assess_json, list};
use crate::support::Shell;

/// The scenario and the figure of every target that fails or is unknown. Accepting a risk changes no verdict.
fn missed_targets(shell: &Shell) -> BTreeSet<String> {
    let mut missed = BTreeSet::new();
    for scenario in list(&assess_json(shell, "")["scenarios"]) {
        for (figure, target) in [("outage", "rto"), ("loss", "rpo")] {
            let misses = |row: &Value| matches!(row[figure]["verdict"].as_str(), Some("fails" | "unknown"));
            if list(&scenario["rows"]).iter().any(misses) {
                missed.insert(format!("{} {target}", scenario["id"].as_str().unwrap()));
            }
        }
    }
    missed
}

fn assert_passes(shell: &Shell, files: &str) {
    shell
        .run(&format!("assess {files} --now 2027-01-15"))
        .exits(0)
        .lacks("warning:");
}

fn assert_misses(system: &str, met_by_overlay: &[&str], unreachable: &[&str]) {
    let read = |directory: &str| std::fs::read_to_string(format!("{directory}/{system}.yaml"));
    let set = |targets: &[&str]| targets.iter().map(ToString::to_string).collect::<BTreeSet<_>>();
    let shell = Shell::with_overlay(&read("blueprints").unwrap(), "");
    assert_eq!(missed_targets(&shell), set(&[met_by_overlay, unreachable].concat()));
    assert_passes(&shell, "b.yaml");
    if met_by_overlay.is_empty() {
        return;
    }
    let overlay = read("overlays").unwrap();
    for field in ["rto:", "rpo:", "availability:", "scenarios:", "assessment:"] {
        assert!(
            !overlay.contains(field),
            "the overlay changes `{field}` and not the design"
        );
    }
    shell.write("o.yaml", &overlay);
    assert_eq!(missed_targets(&shell), set(unreachable));
    assert_passes(&shell, "b.yaml o.yaml");
    shell
        .run("check b.yaml o.yaml --fail-on warning --now 2027-01-15")
        .exits(0);
    shell.run("render b.yaml o.yaml -o out").exits(0);
}

#[test]
fn the_agentic_platform_misses_five_targets() {
    let missed = [
        "zone-loss rpo",
        "region-loss rpo",
        "bad-deployment rto",
        "data-corruption rto",
        "data-corruption rpo",
    ];
    assert_misses("agentic-platform", &[], &missed);
}

#[test]
fn the_agents_have_no_target_to_miss() {
    assert_misses("multi-agent", &[], &[]);
}

#[test]
fn the_relay_misses_three_estimates() {
    assert_misses(
        "websocket-relay",
        &[],
        &["all-regions-loss rto", "bad-deployment rto", "data-corruption rto"],
    );
}

#[test]
fn the_backend_needs_monitoring_outside_its_region() {
    assert_misses(
        "fastapi-supabase",
        &["region-loss rto"],
        &["region-loss rpo", "dependency-loss rto"],
    );
}

#[test]
fn vercel_and_supabase_miss_four_targets() {
    let missed = [
        "region-loss rpo",
        "dependency-loss rto",
        "bad-deployment rto",
        "data-corruption rto",
    ];
    assert_misses("vercel-supabase", &[], &missed);
}
