//! The evidence that holds back a promotion or a fence, and the approvals that answer it.

use std::net::TcpListener;
use std::time::{SystemTime, UNIX_EPOCH};

use super::json;
use super::runs::{DECIDE, Outage, RUN};
use crate::support::RunResult;

const SILENT: &str = "Unable to connect to the server: dial tcp: i/o timeout";

fn automatic() -> Outage {
    Outage::with("regionFailover: 5m", "regionFailover: automatic")
}

/// Gives the standby a position and a last commit, in seconds from now.
fn set_standby(night: &Outage, position: u64, commit: i64, is_paused: bool) {
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap()
        .as_secs()
        .saturating_add_signed(commit);
    night.0.write(
        "world/replay",
        &format!(r#""position":{position},"committed":{now},"paused":{is_paused}"#),
    );
}

/// The approval that a run printed last.
fn printed_approval(result: &RunResult) -> String {
    let (_, rest) = result
        .out
        .rsplit_once("hagen recover approve ")
        .expect("an approval is offered");
    format!("approve {} --confirm east", rest.lines().next().unwrap())
}

/// Runs into a stop with this text, and approves what it offers.
fn overrule(night: &Outage, text: &str) {
    let result = night.run(RUN).exits(1).prints(text);
    assert!(!night.changes().contains("promote"));
    night.run(&printed_approval(&result)).exits(0);
}

#[test]
fn a_commit_from_inside_the_silence_needs_an_approval_and_a_fence_also_in_a_plan_of_format_1() {
    for format in [1, 2] {
        let night = Outage::new();
        if format == 1 {
            let mut plan = json(&night.0.read("dr/plan.json"));
            plan["format"] = format.into();
            plan["procedure"].as_object_mut().unwrap().remove("databases").unwrap();
            night.0.write("dr/plan.json", &plan.to_string());
        }
        night.run(RUN).exits(1).prints("WAITS   decide.lost");
        night.run(DECIDE).exits(0);
        set_standby(&night, 200, 5, false);
        night.run(RUN).exits(1).prints("west replayed a commit from");
        // Nothing new arrives, and the next run still knows.
        overrule(&night, "west replayed a commit from");
        overrule(&night, "your approval states that you have fenced it");
        night.run(RUN).exits(0);
        let report = json(&night.run("report dr --format json").out);
        assert!(
            report["losses"][0]["atMost"].is_null() && report["losses"][0]["atMostIfDown"].is_null(),
            "{report}"
        );
        assert_eq!(report["signsOfLife"].as_array().unwrap().len(), 1);
    }
}

#[test]
fn a_backlog_and_a_clock_that_is_ahead_are_no_signs_of_life() {
    for (first, position, second) in [(-100, 200, -50), (3600, 100, 3600)] {
        let night = automatic();
        set_standby(&night, 100, first, false);
        night.run("run dr --until see.lost").exits(0);
        set_standby(&night, position, second, false);
        night.run(RUN).exits(0);
    }
}

#[test]
fn an_approval_covers_only_what_was_shown() {
    let night = automatic();
    night.0.write(
        "world/east.error",
        "error: You must be logged in to the server (Unauthorized)",
    );
    let approval = printed_approval(&night.run(RUN).exits(1));
    night.run(&approval).exits(0);
    night.remove("world/east.error");
    night.run(RUN).exits(1).prints("it answers");
    night
        .run(&approval)
        .exits(2)
        .prints("the evidence for see.lost has changed");
    overrule(&night, "it answers");
    night.0.write("world/source", "main.east.recover.example.com");
    overrule(&night, "west still receives WAL");
    assert_eq!(night.changes(), "");
    night.run(RUN).exits(0);
    assert!(json(&night.run("report dr --format json").out)["losses"][0]["atMost"].is_u64());
}

#[test]
fn a_region_that_has_answered_is_not_fenced_by_falling_silent() {
    let night = automatic();
    night.remove("world/east.error");
    overrule(&night, "it answers");
    night.0.write("world/east.error", SILENT);
    overrule(&night, "FAILED  fence.try");
    // The statement was about a region that could not be seen.
    night.remove("world/east.error");
    night.run(RUN).exits(0);
    assert!(night.changes().starts_with("scale east\n"), "{}", night.changes());
}

#[test]
fn lag_and_a_paused_replay_need_a_person_who_sees_them_with_the_decision() {
    for (commit, is_paused, text) in [
        (-3 * 86_400, false, "may lack the last"),
        (-5, true, "replay is paused"),
    ] {
        for night in [automatic(), Outage::new()] {
            set_standby(&night, 100, commit, is_paused);
            overrule(&night, text);
            night.run(RUN).exits(0);
        }
    }
}

#[test]
fn a_standby_that_was_promoted_by_mistake_does_not_stop_the_healthy_primary() {
    let night = automatic();
    night.remove("world/east.error");
    night.0.write("world/changes", "promote west\n");
    night.run(RUN).exits(1).prints("FAILED  see.lost");
    assert_eq!(night.changes(), "promote west\n");
}

#[test]
fn a_dead_proxy_is_not_silence() {
    let night = automatic();
    let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = proxy.local_addr().unwrap();
    let config = serde_json::json!({"clusters": [{"cluster": {"proxy-url": format!("socks5://me:secret@{address}")}}]});
    night.0.write("world/kubeconfig", &config.to_string());
    night.run("run dr --until see.lost").exits(0);
    drop(proxy);
    night
        .run(RUN)
        .exits(1)
        .prints(&format!("the proxy {address} does not answer"))
        .lacks("secret");
    assert_eq!(night.changes(), "");
}
