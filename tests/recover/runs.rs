//! The guards and the journal, in situations that are hard to make with real systems.

use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;

use super::{json, two_regions};
use crate::support::{RunResult, Shell, run_once, sample};

pub(super) const RUN: &str = "run dr --until pg.promote";
pub(super) const DECIDE: &str = "approve dr decide.lost --because gone --confirm east";

/// A world in which east is silent and west stands by.
pub(super) struct Outage(pub Shell);

impl Outage {
    pub(super) fn new() -> Self {
        Self::with("witness: 10s", "witness: 10s")
    }

    pub(super) fn with(old: &str, new: &str) -> Self {
        let shell = two_regions();
        shell.edit("b.yaml", old, new);
        let night = Self::without_plan(shell);
        run_once(&night.0, "recover plan b.yaml --lost east -o dr").exits(0);
        night
    }

    pub(super) fn without_plan(shell: Shell) -> Self {
        shell.edit("b.yaml", "witness: 10s", "witness: 1s");
        for program in ["bin/kubectl", "bin/curl", "bin/aws"] {
            shell.write(program, include_str!("kubectl"));
            std::fs::set_permissions(shell.path().join(program), std::fs::Permissions::from_mode(0o755)).unwrap();
        }
        shell.write("world/changes", "");
        shell.write(
            "world/east.error",
            "Unable to connect to the server: dial tcp: i/o timeout",
        );
        Self(shell)
    }

    pub(super) fn run(&self, line: &str) -> RunResult {
        let mut command = self.0.command(&format!("recover {line}"));
        let root = self.0.path();
        command.env(
            "PATH",
            format!("{}/bin:{}", root.display(), std::env::var("PATH").unwrap()),
        );
        command
            .env("WORLD", root.join("world"))
            .env("KUBECONFIG", root.join("none"));
        RunResult::new(line, command.stdin(Stdio::null()).output().unwrap())
    }

    pub(super) fn remove(&self, name: &str) {
        std::fs::remove_file(self.0.path().join(name)).unwrap();
    }

    /// Moves the journal so many hours into the past. Only the local copy is left.
    pub(super) fn let_hours_pass(&self, hours: u64) {
        let mut aged = String::new();
        for mut entry in self.0.read("dr/journal.jsonl").lines().map(json) {
            entry["at"] = (entry["at"].as_u64().unwrap() - hours * 3_600_000).into();
            aged += &format!("{entry}\n");
        }
        self.0.write("dr/journal.jsonl", &aged);
        self.remove("world/configmap");
    }

    pub(super) fn changes(&self) -> String {
        self.0.read("world/changes")
    }
}

#[test]
fn people_decide_and_the_promotion_happens_once_wherever_the_journal_ends() {
    let night = Outage::new();
    night.run(RUN).exits(1).prints("hagen recover approve dr decide.lost");
    night
        .run("status dr")
        .exits(1)
        .prints(" NOW  decide.lost  Fail over from east? (waits for on-call)");
    night
        .run("approve dr decide.lost --because gone")
        .exits(2)
        .prints("nothing was approved");
    night
        .run("skip dr decide.lost --because hurry")
        .exits(2)
        .prints("cannot be skipped");
    night
        .run("approve dr pg.promot --because hurry")
        .exits(2)
        .prints("did you mean `pg.promote`?");
    assert_eq!(night.changes(), "");
    night.run(DECIDE).exits(0);
    night.run(RUN).exits(0);
    let report = json(&night.run("report dr --format json").out);
    assert_eq!(report["from"], "the last commit that reached the standby");
    let loss = &report["losses"][0];
    assert!(
        loss["atMost"].is_null() && loss["atMostIfDown"].is_u64() && loss["bytesAtLeast"].is_null(),
        "{report}"
    );

    let journal = night.0.read("dr/journal.jsonl");
    let ends = (journal.find("gitops.hold").unwrap()..journal.len()).step_by(397);
    for end in sample(ends, 4) {
        night.0.write("dr/journal.jsonl", &journal[..end]);
        night.remove("world/configmap");
        night.run(RUN).exits(0);
    }
    night.remove("dr/journal.jsonl");
    night.run(RUN).exits(0);
    assert_eq!(night.changes(), "promote west\n");
}

#[test]
fn a_region_that_answers_is_given_up_only_against_the_witnesses_and_is_fenced_first() {
    let night = Outage::new();
    night.remove("world/east.error");
    night.run(DECIDE).exits(0);
    night
        .run(RUN)
        .exits(1)
        .prints("the API server of east does not answer; seen: it answers");
    assert_eq!(night.changes(), "");
    night
        .run("approve dr see.lost --because disks --confirm east")
        .exits(0)
        .prints("You overrule");
    night.run(RUN).exits(0);
    assert_eq!(night.changes(), "scale east\npromote west\n");
}

#[test]
fn refused_credentials_are_no_sign_of_death() {
    let night = Outage::with("regionFailover: 5m", "regionFailover: automatic");
    night.0.write(
        "world/east.error",
        "error: You must be logged in to the server (Unauthorized)",
    );
    night.run(RUN).exits(1).prints("Unauthorized");
    assert_eq!(night.changes(), "");
    night
        .0
        .write("world/east.error", "The connection to the server east:443 was refused");
    night.run(RUN).exits(0);
    assert_eq!(night.changes(), "promote west\n");
}

#[test]
fn the_fence_never_hits_the_survivor() {
    let night = Outage::new();
    night.0.write("world/east.leads-to", "west");
    night.run(RUN).exits(1);
    night.run("approve dr see.lost --because sure --confirm east").exits(0);
    night.run(DECIDE).exits(0);
    night
        .run(RUN)
        .exits(1)
        .prints("lab-east leads to the wrong cluster: that is the cluster of west");
    assert_eq!(night.changes(), "");
}

#[test]
fn an_old_decision_and_a_running_gitops_tool_stop_the_run() {
    let night = Outage::new();
    night.run(DECIDE).exits(0);
    let mut entry = json(&night.0.read("dr/journal.jsonl"));
    entry["at"] = (entry["at"].as_u64().unwrap() - 5 * 3_600_000).into();
    night.0.write("dr/journal.jsonl", &entry.to_string());
    night.remove("world/configmap");
    night.run(RUN).exits(1).prints("WAITS   decide.lost");
    night.run(DECIDE).exits(0);
    night.0.write("world/tracked", "shop");
    night.run(RUN).exits(1).prints("FAILED  gitops.hold");
    assert_eq!(night.changes(), "");
}

#[test]
fn a_run_does_not_begin_on_wrong_ground() {
    let night = Outage::with("allowDrills: true", "allowDrills: false");
    night.run(DECIDE).exits(0);
    night.run("run dr --drill").exits(1).prints("allowDrills");
    night.0.write("world/epoch", "4");
    night
        .run(RUN)
        .exits(1)
        .prints("the plan is stale: it starts from epoch 0");
    night
        .0
        .write("world/west.error", "Unable to connect to the server: i/o timeout");
    night
        .run(RUN)
        .exits(2)
        .prints("context lab-west: Unable to connect")
        .prints("manual steps");
    night
        .run("abort dr")
        .exits(2)
        .prints("context lab-west: Unable to connect");
    night.run("status dr").exits(1).prints("local journal only");
    night.0.write("b.yaml", &night.0.read("b.yaml").replace('\n', "\r\n"));
    night.run(RUN).lacks("stale");
    night.0.edit("b.yaml", "max: 6", "max: 7");
    night.run(RUN).exits(1).prints("b.yaml has changed");
    night.0.edit("dr/alone/west/kubernetes/shop.yaml", "8080", "8081");
    night
        .run("run dr --keep-plan")
        .exits(1)
        .prints("alone/ has changed since the plan was made");
    assert_eq!(night.changes(), "");
}

#[test]
fn the_report_keeps_the_time_of_people_and_witnesses_apart() {
    let night = Outage::with("  escalation:", "  drills: {region-failover: quarterly}\n  escalation:");
    night.run(DECIDE).exits(0);
    let run = json(&night.0.read("dr/journal.jsonl"))["run"].clone();
    let members = r#"{"writes":false,"system":"7","position":100,"committed":990}"#;
    let value = |value: &str| format!(r#"{{"data":{{"result":[{{"value":[0,"{value}"]}}]}}}}"#);
    let values = serde_json::json!({"members": members, "written": value("612"), "seen": value("1000")});
    let events = [
        (1300, "", "started"),
        (1300, "see.lost", "began"),
        (1340, "see.lost", "done"),
        (1340, "decide.lost", "waits"),
        (2900, "decide.lost", "approved"),
        (2900, "decide.lost", "done"),
        (2900, "pg.far", "noted"),
        (2900, "pg.clients", "began"),
        (2920, "pg.clients", "done"),
        (2920, "edge.answers", "began"),
        (2950, "edge.answers", "done"),
    ];
    let line = |(at, step, event): (u64, &str, &str)| {
        let values = if event == "noted" {
            values.clone()
        } else {
            serde_json::json!({})
        };
        serde_json::json!({
            "at": at * 1000,
            "step": step,
            "event": event,
            "who": "kim",
            "text": "a|<b>",
            "values": values,
            "run": run
        })
        .to_string()
    };
    night.0.write("dr/journal.jsonl", &events.map(line).join("\n"));
    let report = night
        .run("report dr")
        .exits(0)
        .prints("| 32 min | 31 min | 40 s |")
        .prints("| 32 min 30 s **missed** | 31 min | 40 s |");
    report
        .prints("512 bytes")
        .prints("step/decide.lost: {worst: 26m, basis: measured, date: 1970-01-01")
        .prints(r"kim: a\|&lt;b&gt;");
    night
        .run("report dr --history")
        .prints("| incident | recover: east is lost | 32 min 30 s | 30 min |")
        .prints("| region-failover | no record |");
}

#[test]
fn a_drill_stops_the_living_primary_itself_and_its_decisions_count_for_no_incident() {
    let night = Outage::new();
    night.remove("world/east.error");
    night.0.write("world/source", "main.east.recover.example.com");
    night.run("run dr --drill").exits(1).prints("WAITS   drill.announce");
    night.run("approve dr drill.announce --because told").exits(0);
    night.run(DECIDE).exits(0);
    night.run(RUN).exits(1).prints("began as a drill");
    night.run("run dr --drill --until pg.promote").exits(0);
    assert_eq!(night.changes(), "scale east\npromote west\n");
    night.run("abort dr").exits(2).prints("too late");
    night
        .run("report dr")
        .prints("This drill")
        .prints("the old primary was stopped");
}

#[test]
fn nothing_is_promoted_beside_a_primary_that_sends_wal_or_that_another_recovery_has_kept() {
    let night = Outage::new();
    night.run("approve dr drill.announce --because told").exits(0);
    night.run(DECIDE).exits(0);
    night.0.write("world/source", "main.east.recover.example.com");
    night
        .run("run dr --drill")
        .exits(1)
        .prints("FAILED  fence.try")
        .prints("cannot reach the database");
    night.run("approve dr pg.promote --because hurry").exits(2);
    night.remove("world/east.error");
    night.0.write("world/east.epoch", "1");
    night.run("run dr --drill").exits(1).prints("ANOTHER RECOVERY");
    assert_eq!(night.changes(), "");
}

#[test]
fn an_aborted_attempt_names_the_way_back_and_leaves_no_decision_behind() {
    let night = Outage::new();
    night.remove("world/east.error");
    night.run(RUN).exits(1);
    night.run("approve dr see.lost --because disks --confirm east").exits(0);
    night.run(DECIDE).exits(0);
    night.run("run dr --until fence.try").exits(0);
    night
        .run("abort dr")
        .exits(0)
        .prints("scale statefulset/postgres-main --replicas=2");
    night.run(RUN).exits(1).prints("FAILED  see.lost");
    assert_eq!(night.changes(), "scale east\n");
}
