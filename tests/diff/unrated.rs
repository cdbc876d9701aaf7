//! Changes that no rule knows, and `--accept-unrated`.

use serde_json::Value;

use crate::support::{Shell, with_tree};

const GATE: &str = "diff b.yaml --against out --max-risk reload";

/// A tree whose Cluster has two fields that no rule knows.
fn tree_with_unknown_fields() -> Shell {
    let shell = with_tree(include_str!("../../blueprints/minimal.yaml"));
    shell.edit(
        "out/home/kubernetes/postgres-main.yaml",
        "  instances: 3\n",
        "  instances: 3\n  alpha: 1\n  beta: 2\n",
    );
    shell
}

#[test]
fn an_unrated_change_counts_as_the_highest_risk_in_every_format() {
    let shell = tree_with_unknown_fields();
    shell
        .run("diff b.yaml --against out --max-risk recreate")
        .exits(1)
        .prints("[not rated]")
        .lacks("data-loss");
    shell
        .run(&format!("{GATE} --format markdown --metrics m.prom"))
        .exits(1)
        .prints("| not rated |");
    assert!(
        shell
            .read("m.prom")
            .contains("hagen_diff_unrated{blueprint=\"minimal\"} 1\n")
    );
    let report: Value = serde_json::from_str(&shell.run(&format!("{GATE} --format json")).exits(1).out).unwrap();
    for level in [
        &report,
        &report["differences"][0],
        &report["differences"][0]["changes"][0],
    ] {
        assert!(level["rated"] == false && level["risk"] == "data-loss", "{level}");
    }
}

#[test]
fn the_change_from_patronis_name_to_its_address_is_rated() {
    let shell = with_tree(include_str!("../../examples/guides/change/blueprint.yaml"));
    let members = "out/home/kubernetes/postgres-main.yaml";
    let variable = "            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
";
    shell.edit(members, variable, "");
    shell.edit(members, "$(POD_IP):8008", "$(POD_NAME).postgres-main-members:8008");
    shell
        .run("diff b.yaml --against out --max-risk brief-outage")
        .exits(0)
        .prints("POD_IP")
        .lacks("not rated");
}

#[test]
fn only_the_named_changes_are_accepted() {
    let shell = tree_with_unknown_fields();
    shell.run(&format!("{GATE} --accept-unrated spec.alpha")).exits(1);
    shell
        .run(&format!(
            "{GATE} --accept-unrated spec.alpha --accept-unrated spec.beta"
        ))
        .exits(0)
        .prints("1 accepted");
    shell
        .run(&format!("{GATE} --accept-unrated postgres-main.yaml"))
        .exits(0);
    shell
        .run(&format!("{GATE} --accept-unrated spec"))
        .exits(1)
        .prints("matches no unrated change");
}

#[test]
fn accepting_a_file_does_not_accept_its_known_risks() {
    let shell = tree_with_unknown_fields();
    shell.edit("b.yaml", "size: 20Gi", "size: 10Gi");
    shell
        .run(&format!("{GATE} --accept-unrated postgres-main.yaml"))
        .exits(1)
        .prints("highest known risk recreate");
}

#[test]
fn a_script_in_a_config_map_is_accepted_by_its_key() {
    let shell = with_tree(include_str!("../../blueprints/minimal.yaml"));
    shell.edit(
        "out/home/kubernetes/postgres-main.verify.yaml",
        "  verify.sh: |\n",
        "  verify.sh: |\n    true\n",
    );
    shell.run(GATE).exits(1);
    shell.run(&format!("{GATE} --accept-unrated verify.sh")).exits(0);
}

#[test]
fn only_the_major_upgrade_with_a_new_archive_passes_as_an_outage() {
    let starter = include_str!("../../blueprints/minimal.yaml");
    for blueprint in [
        starter,
        include_str!("../conformance/blueprints/cloudnative-regions.yaml"),
    ] {
        for (generation, status) in [(0, 1), (1, 0)] {
            let target = "version: 18, image: 'ghcr.io/cloudnative-pg/postgresql:18.7-standard-trixie'";
            let upgrade = format!("postgres: {{main: {{{target}, backup: {{generation: {generation}}}}}}}");
            let shell = Shell::with_overlay(blueprint, &upgrade);
            shell.run("render b.yaml -o out").exits(0);
            shell
                .run("diff b.yaml o.yaml --against out --max-risk outage")
                .exits(status)
                .lacks("not rated");
        }
    }
}
