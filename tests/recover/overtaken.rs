//! The record of the current database, as the commands show it. `simulation::sequences` tries the orders of events.

use serde_json::{Value, json};

use super::json;
use super::runs::{DECIDE, Outage, RUN};

fn record(night: &Outage) -> Value {
    let map = json(&night.0.read("world/configmap"));
    json(map["data"]["current.json"].as_str().unwrap())
}

fn write_record(night: &Outage, text: &str) {
    let mut map = json(&night.0.read("world/configmap"));
    map["data"]["current.json"] = text.into();
    night.0.write("world/configmap", &map.to_string());
}

fn record_restore(night: &Outage, epoch: u32) {
    let server = json!({"main": {
        "uid": "7", "archive": "west-g1", "epoch": epoch, "plan": "another",
        "title": "Restore PostgreSQL main to latest", "operation": "restore", "since": 1, "serving": true
    }});
    write_record(night, &server.to_string());
}

#[test]
fn a_promotion_is_recorded_and_the_journal_keeps_the_record() {
    let night = Outage::new();
    night.0.write("world/server", r#"{"metadata": {"uid": "of-west"}}"#);
    night.run(DECIDE).exits(0);
    night.run(RUN).exits(0);
    let current = record(&night)["main"].clone();
    assert_eq!(current["uid"], "of-west");
    assert_eq!(current["epoch"], 1);
    assert_eq!(current["title"], "east is lost");

    night.run("approve dr tell --because told").exits(0);
    night.run(RUN).exits(0);
    assert_eq!(record(&night)["main"], current);
}

#[test]
fn an_overtaken_plan_can_only_be_closed_and_keeps_its_report() {
    let night = Outage::new();
    night.run(DECIDE).exits(0);
    night.run(RUN).exits(0);
    record_restore(&night, 2);

    for command in ["run dr", "status dr"] {
        night
            .run(command)
            .exits(1)
            .prints("Restore PostgreSQL main to latest")
            .prints("hagen recover abort dr")
            .lacks("recover approve");
    }
    night.run("run dr --dry-run").exits(1).prints("overtaken");

    for _ in 0..2 {
        night
            .run("abort dr")
            .exits(0)
            .prints("The plan is closed")
            .lacks("kubectl");
    }
    night.run("status dr").exits(1).prints("closed, because");
    night.run("report dr").prints("is closed, because").prints("pg.promote");
    night.run("approve dr tell --because told").exits(2).prints("closed");
    night.run("commit dr").exits(2).prints("overtaken");
    night.run("run dr").exits(1).prints("refused");
    assert_eq!(record(&night)["main"]["plan"], "another");
}

#[test]
fn a_plan_from_the_blueprint_of_the_current_server_runs() {
    let night = Outage::new();
    night.run(DECIDE).exits(0);
    record_restore(&night, 0);
    night.run(RUN).exits(0);
    assert_eq!(record(&night)["main"]["operation"], "promotion");
}

#[test]
fn a_damaged_record_stops_the_run() {
    let night = Outage::new();
    night.run(DECIDE).exits(0);
    write_record(&night, "{\"main\": ");
    night.run(RUN).exits(2).prints("current.json");
    assert_eq!(night.changes(), "");
}

#[test]
fn the_record_of_0_6_0_overtakes_another_plan() {
    let night = Outage::new();
    night.run(DECIDE).exits(0);
    night.run(RUN).exits(0);
    let mut stored = json(include_str!("../released/records/0.6.0.json"));
    stored["main"]["plan"] = "another".into();
    stored["main"]["epoch"] = 2.into();
    write_record(&night, &stored.to_string());
    night
        .run(RUN)
        .exits(1)
        .prints("another plan has changed the server of postgres.main: \"east is lost\"");
}
