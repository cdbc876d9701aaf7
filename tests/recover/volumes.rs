//! The PVCs of services in a recovery, and the volumes of a Cluster that a runbook deletes.

use super::json;
use super::plans::ids;
use crate::support::Shell;

const GALLERY: &str = "
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: albums}
strategy: active-passive
regions:
  east: {role: primary, zones: [east-a, east-b, east-c]}
  west: {role: secondary, zones: [west-a, west-b, west-c]}
services:
  web:
    image: registry.example.com/web:1.0.0
    port: 8080
    volumes:
      /originals: {claim: originals}
      /previews: {claim: previews}
      /notes: {claim: notes}
  search:
    image: registry.example.com/search:1.0.0
    port: 8080
    volumes:
      /index: {claim: index}
claims:
  originals: {scope: region, backup: {maxAge: 1h, region: west}}
  previews: {scope: region, scratch: true}
  notes: {scope: global}
  index: {scope: region, backup: {maxAge: 1h, region: west}}
operations:
  contacts: {on-call: {email: on-call@example.com, respondWithin: 5m}}
  escalation: [on-call]
  decision: {regionFailover: 5m}
assessment:
  constants:
    notice: {worst: 5m, basis: guess, date: 2026-12-01}
    volume-restore: {worst: 20m, basis: guess, date: 2026-12-01}
";

fn plan_steps(blueprint: &str, flags: &str) -> String {
    let shell = Shell::with_blueprint(blueprint);
    shell.run(&format!("recover plan b.yaml {flags} -o dr")).exits(0);
    ids(&shell, "dr")
}

fn expected_outage(blueprint: &str) -> u64 {
    let shell = Shell::with_blueprint(blueprint);
    shell.run("recover plan b.yaml --lost east -o dr").exits(0);
    json(&shell.read("dr/plan.json"))["procedure"]["forecast"]["outage"]["seconds"]
        .as_u64()
        .unwrap()
}

#[test]
fn each_pvc_with_a_surviving_backup_is_restored_before_the_services_start() {
    let steps = plan_steps(GALLERY, "--lost east");
    assert!(
        steps.contains("volume.restore.index volume.restore.originals pg.clients"),
        "{steps}"
    );
    assert_eq!(steps.matches("volume.restore").count(), 2, "{steps}");

    let backed_up_in_east = GALLERY.replace("maxAge: 1h, region: west", "maxAge: 1h");
    assert!(!plan_steps(&backed_up_in_east, "--lost east").contains("volume.restore"));
    assert!(!plan_steps(GALLERY, "--lost west --as south").contains("volume.restore"));
}

#[test]
fn a_region_that_is_built_anew_gets_its_pvcs_too() {
    let steps = plan_steps(
        &GALLERY
            .replace("west: {role: secondary", "west: {role: reserve")
            .replace("active-passive", "backup-and-restore"),
        "--lost east",
    );
    assert!(
        steps.contains("volume.restore.index volume.restore.originals svc.start"),
        "{steps}"
    );
}

#[test]
fn a_planned_move_copies_the_pvcs_that_would_stay_behind() {
    let steps = plan_steps(
        &GALLERY.replace(", backup: {maxAge: 1h, region: west}", ""),
        "--planned --to west",
    );
    assert!(
        steps.contains("volume.restore.index volume.restore.originals pg.clients"),
        "{steps}"
    );
    assert_eq!(steps.matches("volume.restore").count(), 2, "{steps}");
}

#[test]
fn the_outage_counts_the_restore_of_the_pvcs_once() {
    assert_eq!(
        expected_outage(&GALLERY.replace("worst: 20m", "worst: 30m")) - expected_outage(GALLERY),
        600
    );
}

#[cfg(unix)]
mod deletion {
    use std::process::Command;

    use super::{Shell, json};

    /// Logs its arguments. The Cluster has two volumes, and `$DENIED` makes the patch of the second one fail.
    const KUBECTL: &str = r#"#!/bin/sh
shift 4
case "$*" in
    'get pvc'*) echo one two ;;
    'patch pv'*two*) [ -z "$DENIED" ] && echo retain two >> calls ;;
    'patch pv'*) echo retain one >> calls ;;
    *) echo "$1" >> calls ;;
esac
"#;

    fn calls_of(shell: &Shell, script: &str, denied: &str) -> String {
        shell.write("bin/kubectl", KUBECTL);
        shell.write("calls", "");
        let line = format!("chmod +x bin/kubectl; PATH=$PWD/bin:$PATH\n{script}");
        Command::new("bash")
            .args(["-c", &line])
            .env("DENIED", denied)
            .current_dir(shell.path())
            .output()
            .unwrap();
        shell.read("calls")
    }

    fn assert_retains_first(shell: &Shell, script: &str) {
        assert_eq!(calls_of(shell, script, ""), "retain one\nretain two\ndelete\n");
        assert_eq!(calls_of(shell, script, "yes"), "retain one\n");
    }

    fn two_clusters() -> Shell {
        Shell::with_blueprint(include_str!("../conformance/blueprints/own/cloudnative-pg.yaml"))
    }

    #[test]
    fn runbooks_delete_a_cluster_only_after_its_volumes_are_retained() {
        let shell = two_clusters();
        shell.run("render b.yaml -o out").exits(0);
        let readme = shell.read("out/west/cloudnative-pg/main/README.md");
        let block = readme.split("```sh\n").nth(1).unwrap().split("```").next().unwrap();
        assert_retains_first(&shell, &format!("{block}delete_cluster"));

        for file in shell.files("out").iter().filter(|file| file.ends_with(".md")) {
            let text = shell.read(file);
            let deletions = text.matches("delete \"$cluster\"").count();
            assert_eq!(deletions, text.matches("delete_cluster() {").count(), "{file}");
        }
    }

    #[test]
    fn a_returning_region_retains_its_old_volumes() {
        let shell = two_clusters();
        shell.run("recover plan b.yaml --lost east --as east -o dr").exits(0);
        let plan = json(&shell.read("dr/plan.json"));
        let steps = plan["procedure"]["steps"].as_array().unwrap();
        let causes = &steps.iter().find(|step| step["id"] == "new.ready").unwrap()["causes"];
        shell.write("delete.sh", causes[1]["look"]["words"][2].as_str().unwrap());
        assert_retains_first(&shell, "sh -e delete.sh");
    }
}
