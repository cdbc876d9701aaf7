//! The output of `hagen assess`.

use super::*;

#[test]
fn the_large_blueprint_meets_its_targets() {
    let shell = Shell::with_overlay(LARGE, "");
    shell
        .run("assess b.yaml --verbose")
        .exits(0)
        .prints("≤ 55 s")
        .lacks("FAIL")
        .lacks("UNKNOWN");
    assert_eq!(
        row(&assess_json(&shell, ""), "zone-loss", "rows", "postgres.main")["loss"]["worst"],
        0
    );
}

#[test]
fn a_guess_shows_until_it_is_measured() {
    let run = |own: &str| {
        Shell::with_overlay(LARGE, &format!("assessment: {{constants: {{{own}}}}}"))
            .run("assess b.yaml o.yaml --explain postgres-host")
    };
    run("promote: {worst: 9s, basis: guess, date: 2026-11-30}")
        .prints("PASS (estimate)")
        .prints("25 s … 36 s");
    let both = format!(
        "promote: {{worst: 9s, {MEASURED}}}, promote/postgres.main: {{worst: 3s, {MEASURED}, source: a drill}}"
    );
    run(&both)
        .lacks("(estimate)")
        .prints("19 s … 30 s")
        .prints("measured: a drill, 2026-11-30");
}

#[test]
fn an_unknown_target_does_not_pass_and_names_its_field() {
    let shell = Shell::with_overlay(LARGE, "operations: {decision: {restore: null}}");
    shell
        .run("assess b.yaml o.yaml --verbose")
        .exits(1)
        .prints("PASS if decision takes less than")
        .prints("To complete the calculation, set `operations.decision.restore`");
}

#[test]
fn a_general_target_covers_a_full_disk_only_if_one_names_it() {
    let shell = Shell::with_overlay(LARGE, "objectives: {scenarios: {disk-fault: {rto: 1h, rpo: 1h}}}");
    shell
        .run("assess b.yaml --explain full-disk")
        .exits(0)
        .prints("no objective");
    shell
        .run("assess b.yaml o.yaml --explain Disk_Fault")
        .exits(0)
        .lacks("no objective")
        .prints("slow-disk");
    shell
        .run("assess b.yaml --explain region-los")
        .exits(2)
        .prints("did you mean `region-loss`");
}

#[test]
fn a_figure_that_would_be_ignored_is_named() {
    for (own, status, message) in [
        ("constants: {promot: {worst: 1s, ORIGIN}}", 1, "did you mean `promote`"),
        (
            "constants: {promote/postgres.gone: {worst: 1s, ORIGIN}}",
            0,
            "`postgres.gone` is not an item",
        ),
        ("constants: {promote: {best: 2s, worst: 1s, ORIGIN}}", 1, "BP321"),
        (
            "constants: {step/typo: {worst: 1s, ORIGIN}}",
            0,
            "no outage includes the step `typo`",
        ),
        ("commonCause: {date: 2026-02-30}", 1, "no such day"),
        ("constants: {promote: {worst: 1s}}", 1, "basis"),
        ("frequency: {zone-loss: {every: 0s}}", 1, "every 0 s"),
        (
            "frequency: {zone-loss/us-east-1: {every: 1d, ORIGIN}}",
            1,
            "use `zone-loss` alone",
        ),
        (
            "serviceLevels: {balancers: {share: 99%, ORIGIN}}",
            1,
            "did you mean `balancer`",
        ),
    ] {
        let shell = Shell::with_overlay(LARGE, &format!("assessment: {{{}}}", own.replace("ORIGIN", MEASURED)));
        shell.run("assess b.yaml o.yaml").exits(status).prints(message);
    }
}

#[test]
fn a_source_stays_text_in_markdown() {
    let own = format!("assessment: {{frequency: {{zone-loss: {{source: '` <b>a|b</b> [x](y)', {MEASURED}}}}}}}");
    let result = Shell::with_overlay(LARGE, &own).run("assess b.yaml o.yaml --explain availability --format markdown");
    result
        .exits(0)
        .prints("|---|")
        .lacks("<b>")
        .lacks("a|b")
        .lacks("[x](y)");
}
