//! Each row of the catalog on a sound and on weak inputs, and the rows that users add.

mod values;

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};

use super::{TARGETS, assess_dump, caller, with_dump};
use crate::assess::{list, standing};
use crate::support::sample;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fixture {
    #[serde(default)]
    with: Vec<String>,
    objects: String,
    sound: String,
    /// A text of the objects, its replacement, and the verdicts.
    edits: Vec<[String; 3]>,
}

#[derive(Deserialize)]
struct Fixtures {
    parts: BTreeMap<String, String>,
    #[serde(flatten)]
    sections: BTreeMap<String, BTreeMap<String, Fixture>>,
}

fn verdicts(objects: &str) -> String {
    let all = assess_dump(&with_dump(objects), "--rto 2h --rpo 2h");
    ["node-loss", "zone-loss", "data-corruption"]
        .map(|scenario| standing(&all, scenario))
        .join(" ")
}

fn check_section(section: &str) {
    let Fixtures { parts, sections } = serde_yaml::from_str(include_str!("catalog/rows.yaml")).unwrap();
    let catalog: Value = serde_yaml::from_str(include_str!("../../../src/knowledge/catalog/catalog.yaml")).unwrap();
    let clustered = list(&catalog[section])
        .iter()
        .filter(|engine| engine["quorum"].is_object());
    let keys = catalog[section]
        .as_object()
        .into_iter()
        .flat_map(|rows| rows.keys().map(String::as_str));
    let mut wrong = Vec::new();
    for row in keys.chain(clustered.filter_map(|engine| engine["name"].as_str())) {
        let fixture = sections[section].get(row).expect(row);
        let objects = String::from_iter(fixture.with.iter().map(|part| parts[part].as_str())) + &fixture.objects;
        assert!(
            fixture.edits.iter().any(|[.., verdicts]| *verdicts != fixture.sound),
            "{row} has no weak input"
        );
        let unchanged = [String::new(), String::new(), fixture.sound.clone()];
        // The sample has the sound input of every row, and one in four of its edits.
        for [old, new, expected] in sample(&fixture.edits, 4).into_iter().chain([&unchanged]) {
            assert!(objects.contains(old), "{row}: {old}");
            let found = verdicts(&objects.replace(old, new));
            wrong.extend((found != *expected).then(|| format!("{row} with `{new}`: {found}, not {expected}")));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn operators() {
    check_section("operators");
}

#[test]
fn backups() {
    check_section("backups");
}

#[test]
fn drivers() {
    check_section("drivers");
}

#[test]
fn engines() {
    check_section("engines");
}

const ROW: &str = "operators:
  example.com/Ledger:
    store: {replication: sync, failover: automatic, majority: true}
    members: spec.size
    claim: spec.storage
    requiredApart: spec.apart
    hosts: ['{name}-client']
";
const LEDGER: &str = "---
apiVersion: example.com/v1
kind: Ledger
metadata: {name: books, namespace: shop}
spec: {size: 3, storage: {size: 1Gi}, apart: topology.kubernetes.io/zone}
";

#[test]
fn a_new_operator_is_a_row_for_every_command() {
    let shell = with_dump(&(caller("shop", "web", "LEDGER_HOST", "books-client") + LEDGER));
    shell.write("rows.yaml", ROW);
    assert_eq!(standing(&assess_dump(&shell, TARGETS), "zone-loss"), "unknown");
    let all = assess_dump(&shell, &format!("{TARGETS} --catalog rows.yaml"));
    assert_eq!(standing(&all, "zone-loss"), "holds");
    assert_eq!(all["running"]["stores"][0]["callers"], json!(["services.web"]));
    shell
        .run("assess --from dump.yaml --catalog rows.yaml")
        .prints("From your catalog: example.com/Ledger");
    shell
        .run("import dump.yaml --catalog rows.yaml")
        .exits(0)
        .prints("members: 3");
    shell.edit("dump.yaml", "size: 3", "size: 1");
    shell.run("check --files dump.yaml").lacks("PG130");
    shell
        .run("check --files dump.yaml --catalog rows.yaml")
        .prints("PG130")
        .prints("spec.size");
}

#[test]
fn a_broken_row_is_named_by_its_line() {
    let shell = with_dump(LEDGER);
    for (old, new, line) in [
        ("com/", "com/v1/", 2),
        ("sync", "always", 3),
        ("members", "member", 4),
        ("spec.size", "3", 4),
        ("spec.storage", "spec.disks[0]", 5),
        ("spec.apart", "a: b", 6),
    ] {
        shell.write("rows.yaml", &ROW.replace(old, new));
        shell
            .run("assess --from dump.yaml --catalog rows.yaml")
            .exits(2)
            .prints(&format!("rows.yaml:{line}:"));
    }
}
