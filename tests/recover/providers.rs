//! Runs of the systems that providers run, and of a team's own steps, against stand-ins for their programs.

use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;

use super::json;
use super::plans::assert_sound;
use crate::support::{RunResult, Shell};

const RELAY: &str = include_str!("../../blueprints/websocket-relay.yaml");
const VERCEL: &str = include_str!("../../blueprints/vercel-supabase.yaml");
const OWN_STEPS: &str = "operations:
  recovery:
    steps:
      - {name: cdn, phase: dns, run: [tool, cdn, '$(id) ${to} {x}'], check: [tool, is, cdn, '$(id) ${to} {x}']}
      - {name: mysql, phase: promote, run: [tool, mysql, '{to}'], check: [tool, is, mysql, '{to}']}
      - {name: cut, phase: fence, run: [bin/tool, cut, '{from}'], check: [tool, is, cut, '{from}'], timeout: 3s}";

struct Providers(Shell);

impl Providers {
    fn new(blueprint: &str, overlay: &str, flags: &str) -> Self {
        let shell = Shell::with_overlay(blueprint, overlay);
        for program in [
            "aws", "curl", "gcloud", "jq", "kubectl", "pnpm", "relayctl", "tool", "vercel",
        ] {
            let path = format!("bin/{program}");
            shell.write(&path, include_str!("provider-cli"));
            std::fs::set_permissions(shell.path().join(path), std::fs::Permissions::from_mode(0o755)).unwrap();
        }
        for file in [
            "changes",
            "europe-west1.runs",
            "backends/us-central1",
            "backends/europe-west1",
        ] {
            shell.write(&format!("world/{file}"), "");
        }
        shell.run(&format!("recover plan b.yaml o.yaml {flags} -o dr")).exits(0);
        assert_sound(&shell, "dr");
        Self(shell)
    }

    fn run(&self, line: &str) -> RunResult {
        let mut command = self.0.command(&format!("recover {line}"));
        let root = self.0.path();
        command.env(
            "PATH",
            format!("{}/bin:{}", root.display(), std::env::var("PATH").unwrap()),
        );
        command.env("TOOL_TOKEN", "hunter2");
        RunResult::new(
            line,
            command
                .env("WORLD", root.join("world"))
                .stdin(Stdio::null())
                .output()
                .unwrap(),
        )
    }

    fn give_up(&self, region: &str) {
        self.run(&format!("approve dr decide.lost --because gone --confirm {region}"))
            .exits(0);
    }

    /// Approves each step when the run asks for it.
    fn approve_in_turn(&self, run: &str, steps: &str) {
        for step in steps.split(' ') {
            self.run(run).exits(1).prints(&format!("approve dr {step} "));
            self.run(&format!("approve dr {step} --because done")).exits(0);
        }
    }

    fn remove(&self, name: &str) {
        std::fs::remove_file(self.0.path().join(name)).unwrap();
    }

    fn changes(&self) -> String {
        self.0.read("world/changes")
    }

    fn assert_finished(&self, kind: &str) {
        let report = json(&self.run("report dr --format json").out);
        assert!(
            report["kind"] == kind && report["finished"] == true && report["rto"]["achieved"].is_u64(),
            "{report}"
        );
    }
}

#[test]
fn a_standby_on_cloud_run_joins_before_the_lost_region_leaves() {
    let world = Providers::new(RELAY, "strategy: active-passive", "--lost us-central1");
    world.remove("world/backends/europe-west1");
    world.run("run dr --dry-run").exits(0);
    world.approve_in_turn("run dr", "tell");
    assert_eq!(world.changes(), "");
    world.give_up("us-central1");
    world
        .run("run dr")
        .prints("'activated = [\"europe-west1\"]' >global/terraform/incident.auto.tfvars");
    world.approve_in_turn("run dr", "balancer.keep");
    world.run("run dr").exits(0);
    assert_eq!(
        world.changes(),
        "raise europe-west1\nadd europe-west1\nremove us-central1\n"
    );
    world.assert_finished("incident");

    let shell = world.0.render();
    let page = shell.read("out/runbooks/region-us-central1.md");
    let plan = shell.read("dr/README.md");
    let is_change = |line: &&str| {
        ["-backend ", "--min=", "printf "]
            .iter()
            .any(|word| line.contains(word))
    };
    assert_eq!(
        page.lines()
            .filter(is_change)
            .filter(|line| plan.contains(line))
            .count(),
        4
    );
    assert!(page.contains("europe-west1 out of `activated`"));
}

#[test]
fn the_last_backend_stays_and_a_higher_minimum_is_kept() {
    let world = Providers::new(RELAY, "", "--lost us-central1");
    world.remove("world/backends/europe-west1");
    world.0.write("world/europe-west1.least", "40");
    world.run("run dr --dry-run").exits(1);
    world.give_up("us-central1");
    world.run("run dr").exits(1).prints("add it again first");
    assert_eq!(world.changes(), "");
}

#[test]
fn a_drill_builds_the_reserve_and_goes_back() {
    let world = Providers::new(
        RELAY,
        "operations: {recovery: {allowDrills: true}}",
        "--lost us-central1 --to us-west1",
    );
    let run = "run dr --drill";
    world.approve_in_turn(run, "drill.announce tell");
    world.give_up("us-central1");
    world
        .run(run)
        .exits(1)
        .prints("terraform -chdir=us-west1/terraform apply");
    assert_eq!(world.changes(), "");
    world.0.write("world/us-west1.runs", "");
    world.approve_in_turn(run, "balancer.keep run.return");
    world.run(run).exits(0);
    assert_eq!(
        world.changes(),
        "raise us-west1\nadd us-west1\nremove us-central1\nremove europe-west1\n"
    );
    world.assert_finished("drill");
}

#[test]
fn a_supabase_project_is_replaced_behind_the_maintenance_page() {
    let world = Providers::new(VERCEL, "", "--lost us-east-1");
    world.give_up("us-east-1");
    world
        .run("run dr")
        .prints("supabase projects create agentmesh --org-id ORGANIZATION --region us-west-2");
    assert_eq!(world.changes(), "maintenance\n");
    let steps = "tell project.create project.load bucket.files project.repoint switch.off project.protect";
    world.approve_in_turn("run dr", steps);
    world.run("run dr").exits(0);
    world.assert_finished("incident");
}

#[test]
fn a_drill_at_supabase_leaves_production_alone() {
    let world = Providers::new(VERCEL, OWN_STEPS, "--lost us-east-1");
    world.approve_in_turn(
        "run dr --drill",
        "project.create project.load bucket.files project.delete",
    );
    world.run("run dr --drill").exits(0);
    assert_eq!(world.changes(), "");
    world.assert_finished("drill");
}

#[test]
fn a_failed_fence_holds_up_the_promotion_and_its_output_is_not_kept() {
    let world = Providers::new(RELAY, OWN_STEPS, "--lost us-central1");
    world.run("run dr --dry-run").exits(0).lacks("hunter2");
    world.give_up("us-central1");
    world.0.write("world/broken", "");
    world
        .run("run dr")
        .exits(1)
        .prints("your command ended with status 7")
        .prints("| ***")
        .lacks("hunter2");
    assert_eq!(world.changes(), "tried\n");
    world.remove("world/broken");
    for _ in 0..2 {
        world.run("run dr").lacks("FAILED").lacks("hunter2");
    }
    let done = "tried\ncut us-central1\nmysql europe-west1\nraise europe-west1\nremove us-central1\n";
    assert_eq!(world.changes(), done.to_owned() + "cdn $(id) ${to} {x}\n");
    assert!(
        ["dr/journal.jsonl", "dr/report.json"]
            .iter()
            .all(|file| !world.0.read(file).contains("hunter2"))
    );
    assert!(!world.0.read("dr/journal.jsonl").contains("***"));
}

#[test]
fn an_own_program_must_exist_and_keep_its_time_limit() {
    let world = Providers::new(
        RELAY,
        &OWN_STEPS.replace("bin/tool, cut", "bin/tool, hang"),
        "--lost us-central1",
    );
    world.give_up("us-central1");
    world.run("run dr").exits(1).prints("within 3 s");
    world.remove("bin/tool");
    world
        .run("run dr --dry-run")
        .exits(1)
        .prints("missing or not executable");
}

#[test]
fn a_copy_that_was_detached_counts_as_promoted() {
    let blueprint = "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {name: shop}\nstrategy: active-passive
regions:
  us-east-1: {role: primary, provider: aws, zones: [us-east-1a, us-east-1b]}
  eu-west-1: {role: secondary, provider: aws, zones: [eu-west-1a, eu-west-1b]}\n";
    let copy = "instance: {id: shop}, \
                crossRegion: {to: [eu-west-1], endpoints: {us-east-1: a.example.com, eu-west-1: b.example.com}}";
    let stores = format!("postgres: {{main: {{manager: aurora, {copy}}}}}\n")
        + &format!("redis: {{keys: {{platform: elasticache, topology: instance, use: cache, memory: 1Gi, {copy}}}}}");
    let world = Providers::new(blueprint, &stores, "--lost us-east-1");
    assert!(
        !world
            .0
            .read("dr/README.md")
            .contains("DBClusters[0].GlobalClusterIdentifier")
    );
    world.give_up("us-east-1");
    world.approve_in_turn("run dr", "tell fence.provided");
    world.run("run dr").exits(1).prints("remove-from-global-cluster");
    world.0.write("world/detached", "");
    world.run("run dr --until redis.promote.keys").exits(0);
}

#[test]
fn a_promotion_asks_again_whether_the_former_writer_is_stopped() {
    let world = Providers::new(
        RELAY,
        &OWN_STEPS.replace("fence", "demote"),
        "--planned --to europe-west1",
    );
    let page = world.0.read("dr/README.md");
    assert!(page.find("| run.ready").unwrap() < page.find("| own.cut").unwrap());
    world
        .run("approve dr decide.move --because test --confirm europe-west1")
        .exits(0);
    world.run("run dr --until own.cut").exits(0);
    world.0.write("world/changes", "");
    world.run("run dr").exits(1).prints("refused; wanted: the check of cut");
    assert_eq!(world.changes(), "");
}

#[test]
fn a_move_to_the_reserve_fences_every_running_region() {
    let page = Providers::new(RELAY, OWN_STEPS, "--lost europe-west1 --to us-west1")
        .0
        .read("dr/README.md");
    assert!(page.contains("bin/tool cut us-central1") && page.contains("bin/tool cut europe-west1"));
}

#[test]
fn an_own_check_must_run_and_must_not_pass_on_a_quiet_day() {
    let world = Providers::new(
        RELAY,
        &OWN_STEPS.replace("tool, is, mysql", "bash, gone.sh"),
        "--lost us-central1",
    );
    world.run("run dr --dry-run").exits(1).prints("script is missing");
    world.0.write("world/changes", "cut us-central1\n");
    world.run("ready dr").exits(1).prints("it passes already");
}

#[test]
fn a_plan_names_the_data_that_no_export_brings_back() {
    let overlay = "backup: {offsite: {region: us-east-1}, sealed: {region: us-east-1}}
storage:
  avatars: {kind: supabase}
  uploads: {kind: s3, bucket: up-east, region: us-east-1, versions: 30d,
    replicateTo: us-west-2, replicaBucket: up-west}";
    let page = Providers::new(VERCEL, overlay, "--lost us-east-1")
        .0
        .read("dr/README.md");
    for text in [
        "loss of storage.avatars",
        "loss of postgres.main",
        "outage: unbounded",
        "bucket up-west",
    ] {
        assert!(page.contains(text), "{text}: {page}");
    }
}

#[test]
fn the_clients_wait_until_people_have_seen_to_the_declared_stores() {
    let stores = "strategy: active-passive\nstores: {orders: {standbys: {europe-west1: {}}}, search: {members: 1}}";
    let world = Providers::new(RELAY, stores, "--lost us-central1");
    world.approve_in_turn("run dr", "tell");
    world.give_up("us-central1");
    world.approve_in_turn("run dr", "fence.provided.stores store.promote.orders");
    world.run("run dr").exits(1).prints("ALL ITS DATA IS LOST");
    assert_eq!(world.changes(), "");
    world
        .run("approve dr store.lost.search --because gone --confirm search")
        .exits(0);
    world.run("run dr").prints("store.protect.orders");
    assert!(world.changes().contains("remove us-central1"));
}
