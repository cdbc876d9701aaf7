//! Planning needs no network, so every plan that a night may need is made here.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value;

use super::{json, two_regions, two_small_regions};
use crate::support;
use crate::support::{Shell, sample};

fn steps(shell: &Shell, directory: &str) -> Vec<Value> {
    json(&shell.read(&format!("{directory}/plan.json")))["procedure"]["steps"]
        .as_array()
        .unwrap()
        .clone()
}

pub fn ids(shell: &Shell, directory: &str) -> String {
    steps(shell, directory)
        .iter()
        .map(|step| step["id"].as_str().unwrap())
        .collect::<Vec<_>>()
        .join(" ")
}

/// Each step can end, has a sourced time, and names only files that the plan has.
pub fn assert_sound(shell: &Shell, directory: &str) {
    let mut earlier = BTreeSet::new();
    for step in steps(shell, directory) {
        // In a rebuilt region, the step restores a backup, and there may be nothing left to fence.
        if step["id"].as_str().unwrap().starts_with("pg.promote") && step["phase"] != "rebuild" {
            assert!(
                earlier
                    .iter()
                    .any(|id: &String| id.contains("fence.") || id.contains("pg.demote")),
                "{directory}: no fence"
            );
        }
        let list = |key: &str| step[key].as_array().unwrap().clone();
        assert!(
            list("needs").iter().all(|id| earlier.contains(&id.to_string())),
            "{step}"
        );
        assert!(
            list("until").iter().all(|id| !earlier.contains(&id.to_string())),
            "{step}"
        );
        assert!(earlier.insert(step["id"].to_string()), "{step}");
        assert!(!step["expected"]["source"].as_str().unwrap().is_empty(), "{step}");
        let only_records = !list("do").is_empty()
            && list("do")
                .iter()
                .all(|action| ["note", "push", "warn"].iter().any(|kind| action.get(kind).is_some()));
        assert!(
            !list("after").is_empty() || step["approval"] == true || only_records,
            "{step}"
        );
        for word in step
            .to_string()
            .split(['"', '\\', ' ', '='])
            .map(|word| word.trim_end_matches(['.', ',']))
        {
            let is_file = ["alone/", "joining/", "serving/", "serving-", "moved/", "overlays/"]
                .iter()
                .any(|top| word.starts_with(top));
            assert!(
                !is_file || shell.exists(&format!("{directory}/{word}")),
                "{directory}: {} names {word}",
                step["id"]
            );
        }
    }
}

#[test]
fn the_loss_of_each_region_of_each_blueprint_has_a_plan() {
    let shell = Shell::new();
    let root = env!("CARGO_MANIFEST_DIR");
    let below = |directory: &str| support::fixture(&Path::new(root).join(directory)).into_iter();
    let examples = below("examples").map(|directory| directory.join("blueprint.yaml"));
    let files: Vec<_> = below("blueprints")
        .chain(examples)
        .chain(below("tests/conformance/blueprints"))
        .filter(|file| file.is_file())
        .collect();
    assert!(files.len() > 15);
    // A sample has the first case, and the first blueprint is the largest.
    for (number, file) in sample(files.iter().enumerate().rev(), 7) {
        shell.write("b.yaml", &std::fs::read_to_string(file).unwrap());
        let blueprint = support::load_blueprint(file.to_str().unwrap(), None);
        for region in &blueprint.regions {
            let directory = format!("{number}-{}", region.name);
            shell
                .run(&format!(
                    "recover plan b.yaml --lost {} --as ap-south-1 -o {directory}",
                    region.name
                ))
                .exits(0);
            assert_sound(&shell, &directory);
        }
    }
}

#[test]
fn the_steps_have_their_order_and_the_runbook_has_the_same() {
    let shell = two_regions();
    shell
        .run("recover plan b.yaml --lost east --as south -o dr")
        .exits(0)
        .prints("guessed: `regions.south.kubeContext` is `lab-south`");
    assert_eq!(
        ids(&shell, "dr"),
        "drill.announce tell see.lost pg.healthy decide.lost gitops.hold fence.try fence.work pg.replay pg.far \
         pg.promote pg.clients svc.size edge.answers dns.out pg.archive pg.backup new.name new.infra new.operators \
         new.secrets new.ready pg.slot old.open new.base pg.seed pg.members svc.start edge.name edge.ready dns.name \
         decide.traffic dns.5 watch.5 dns.25 watch.25 dns.apply watch pg.saved pg.fetch fence.end clean git.merge \
         decide.home"
    );
    shell.run("render b.yaml -o out").exits(0);
    let failover = |page: &str| {
        shell
            .read(page)
            .split("## Phase ")
            .nth(1)
            .unwrap()
            .replace("blueprint/input-1.yaml", "/PATH/TO/BLUEPRINT")
    };
    assert_eq!(failover("dr/README.md"), failover("out/runbooks/region-east.md"));
    shell
        .run("render b.yaml dr/overlays/joining.yaml -o dr/joining --check")
        .exits(0);

    shell.run("recover plan b.yaml --lost west -o secondary").exits(0);
    assert!(ids(&shell, "secondary").contains("fence.try fence.work pg.release pg.clients"));
    shell.run("recover plan b.yaml --planned --to west -o moved").exits(0);
    assert!(
        ids(&shell, "moved")
            .contains("decide.move gitops.hold gitops.hold.east pg.keep pg.route pg.demote pg.far pg.promote")
    );
    assert_sound(&shell, "moved");
}

#[test]
fn the_same_input_gives_the_same_plan_and_a_measured_time_counts() {
    let shell = two_regions();
    let time = "{worst: 7m, basis: measured, date: 2026-11-30}";
    let own = format!("assessment: {{constants: {{step/pg.promote: {time}, step/pg.promot: {time}}}}}\n");
    shell.write("b.yaml", &(shell.read("b.yaml") + &own));
    shell
        .run("recover plan b.yaml --lost east -o dr")
        .exits(0)
        .prints("`pg.promot`, which is not a step")
        .lacks("`pg.promote`");
    let first = shell.read("dr/plan.json");
    shell.run("recover plan --again -o dr").exits(0);
    assert_eq!(first, shell.read("dr/plan.json"));
    assert!(
        shell
            .read("dr/README.md")
            .contains("| Promote PostgreSQL main in west | hagen | 7 min |")
    );
}

#[test]
fn a_wrong_request_says_what_to_change_and_writes_nothing() {
    let shell = two_regions();
    for (flags, status, message) in [
        ("--lost nort", 2, "the blueprint has: east, west"),
        ("--lost east --to east", 2, "cannot take over"),
        ("--lost east --as west", 2, "--to names the one that takes over"),
        ("--planned --to east", 2, "primary already"),
        (
            "--lost east --balancer a.example.com",
            2,
            "name the new region with --as",
        ),
        ("--lost east --as south --zones west-a,b,c", 1, "listed twice"),
        ("--lost east --as south --zones east-a,b,c", 2, "is in the lost region"),
        ("--lost east --as ../up", 1, "nothing was written"),
    ] {
        shell
            .run(&format!("recover plan b.yaml {flags} -o dr"))
            .exits(status)
            .prints(message);
        assert!(!shell.exists("dr"), "{flags}");
    }
    shell
        .run("recover plan b.yaml --lost east -o .")
        .exits(2)
        .prints("is not empty and contains no plan");
    shell
        .run("recover status dr")
        .exits(2)
        .prints("`hagen recover plan` writes it");
}

#[test]
fn replacing_the_plan_of_another_recovery_warns() {
    let shell = two_small_regions();
    for (lost, warns) in [("east", false), ("east", false), ("west", true)] {
        let notes = shell
            .run(&format!("recover plan b.yaml --lost {lost} -o dr"))
            .exits(0)
            .err;
        assert_eq!(
            notes.contains("replaced the plan of another recovery"),
            warns,
            "{notes}"
        );
    }
}

#[test]
fn a_third_region_gets_its_slot_before_the_promotion_and_follows_afterwards() {
    let shell = two_regions();
    shell.edit(
        "b.yaml",
        "platform: {namespace",
        "  yonder: {role: secondary, zones: [a, b, c], traffic: 0%}\nplatform: {namespace",
    );
    shell.edit("b.yaml", "to: [west]", "to: [west, yonder]");
    shell.edit(
        "b.yaml",
        "endpoints: {",
        "endpoints: {yonder: main.yonder.example.com, ",
    );
    shell.run("recover plan b.yaml --lost east -o dr").exits(0);
    assert_sound(&shell, "dr");
    let page = shell.read("dr/README.md");
    let order = [
        "--replicas=0 --request-timeout=5s",
        "slots.standby_yonder.type",
        "standby_cluster=null",
        "standby_cluster.host=main.west",
    ];
    assert!(order.map(|command| page.find(command).expect(command)).is_sorted());
}
