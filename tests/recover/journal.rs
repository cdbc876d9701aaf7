//! The journal's size, its shared copy, and the files of an earlier release.

use super::json;
use super::runs::Outage;

const RUN: &str = "run dr --until pg.promote";

#[test]
fn a_day_of_repeats_is_folded_in_both_copies() {
    let night = Outage::new();
    night.remove("world/east.error");
    night.run(RUN).exits(1);
    let journal = night.0.read("dr/journal.jsonl");
    let mut failure = journal
        .lines()
        .map(json)
        .rfind(|entry| entry["event"] == "failed")
        .unwrap();
    let repeat = |_| {
        failure["at"] = (failure["at"].as_u64().unwrap() - 30_000).into();
        failure.to_string() + "\n"
    };
    night.0.write(
        "dr/journal.jsonl",
        &((0..2880).map(repeat).collect::<String>() + &journal),
    );
    night.run(RUN).exits(1).prints("FAILED  see.lost");
    for copy in ["dr/journal.jsonl", "world/configmap"] {
        assert!(night.0.read(copy).len() < 30_000, "{copy}");
    }
    assert_eq!(night.0.read("dr/journal.jsonl").matches("\"started\"").count(), 1);
}

#[test]
fn a_copy_that_cannot_be_written_stops_neither_an_abort_nor_a_failover() {
    let night = Outage::new();
    std::fs::create_dir(night.0.path().join("world/configmap")).unwrap();
    night.run(RUN).exits(1).prints("WAITS   decide.lost");
    night
        .run("abort dr")
        .exits(0)
        .prints("The abort is recorded only on this computer");
    night.run(RUN).exits(1).prints("WAITS   decide.lost");
    night
        .run("approve dr decide.lost --because gone --confirm east")
        .exits(0);
    night.run(RUN).exits(0).prints("on this computer only");
    assert_eq!(night.changes(), "promote west\n");
}

/// The simulation runs the files of 0.2.0, because their witnesses wait for two minutes.
#[test]
fn a_half_done_recovery_of_a_release_has_a_status_and_a_report() {
    let night = Outage::new();
    for version in ["0.2.0", "0.3.0"] {
        for name in ["plan.json", "journal.jsonl"] {
            let sample = format!(
                "{}/tests/released/recoveries/{version}/{name}",
                env!("CARGO_MANIFEST_DIR")
            );
            night
                .0
                .write(&format!("{version}/{name}"), &std::fs::read_to_string(sample).unwrap());
        }
        night
            .run(&format!("status {version}"))
            .exits(1)
            .prints(" NOW  pg.clients");
        night
            .run(&format!("report {version}"))
            .prints("the provider confirms it");
    }
}

#[test]
fn a_restore_of_0_4_0_has_a_status_and_a_report() {
    let night = Outage::new();
    for name in ["plan.json", "journal.jsonl"] {
        let sample = format!("{}/tests/released/recoveries/0.4.0/{name}", env!("CARGO_MANIFEST_DIR"));
        night
            .0
            .write(&format!("stored/{name}"), &std::fs::read_to_string(sample).unwrap());
    }
    night.run("status stored").exits(1).prints("restore.replace");
    night.run("report stored").prints("in the archive home");
}
