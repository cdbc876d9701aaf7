//! A CloudNativePG Cluster gets the same verdicts under `postgres` as under `stores`.

use super::operators::{CNPG, cluster, member, object, pod, schedule};
use super::with_dump;
use crate::assess::{assess_json, row, standing};
use crate::support::Shell;

const OVERLAY: &str = "apiVersion: hagen.dev/v1\nkind: Overlay\nobjectives: {rto: 30m, rpo: 10m}\n";
const APART: &str = "affinity: {topologyKey: topology.kubernetes.io/zone, podAntiAffinityType: required}";

fn with_spec(spec: &str) -> String {
    cluster(&format!(", imageName: 'postgresql:17.2', {spec}"))
}

fn with_archive(endpoint: &str) -> String {
    let store = format!("destinationPath: 's3://wal', endpointURL: '{endpoint}'");
    let login = "s3Credentials: {inheritFromIAMRole: true}";
    with_spec(&format!("backup: {{barmanObjectStore: {{{store}, {login}}}}}"))
}

fn imported(dump: &str, flags: &str) -> Shell {
    let shell = with_dump(dump);
    shell.run(&format!("import dump.yaml -o b.yaml {flags}")).exits(0);
    shell.write("o.yaml", OVERLAY);
    shell
}

fn set_fields(shell: &Shell, fields: &str) {
    shell.write("o.yaml", &format!("{OVERLAY}postgres: {{db: {{{fields}}}}}\n"));
}

#[test]
fn a_takeover_changes_no_verdict() {
    let remote = with_archive("https://s3.example.com");
    let failing = "status: {conditions: [{type: ContinuousArchiving, status: 'False'}]}\n";
    let strict = with_spec("postgresql: {synchronous: {method: any, number: 1}}");
    let dumps = [
        with_spec(""),
        with_spec(APART),
        with_spec("failoverDelay: 3000"),
        with_spec("affinity: {enablePodAntiAffinity: false}"),
        with_spec("affinity: {nodeSelector: {kubernetes.io/hostname: x}}"),
        with_spec("postgresql: {synchronous: {method: any, number: 1, standbyNamesPre: [x]}}"),
        with_spec("backup: {volumeSnapshot: {className: x}}") + &schedule(", method: volumeSnapshot"),
        with_archive("http://minio:9000") + &schedule(""),
        remote.clone() + &schedule(""),
        remote.clone() + &schedule(", suspend: true"),
        remote + failing + &schedule(""),
        strict + &member(1, "a", "True") + &member(2, "b", "True") + &member(3, "c", "False"),
    ];
    for dump in dumps {
        let declared = assess_json(&imported(&dump, ""), "");
        let managed = assess_json(&imported(&dump, "--managed"), "");
        for scenario in [
            "node-loss",
            "zone-loss",
            "region-loss",
            "data-corruption",
            "account-loss",
        ] {
            let before = row(&declared, scenario, "rows", "stores.db");
            let after = row(&managed, scenario, "rows", "postgres.db");
            for field in ["/outage/verdict", "/outage/bound", "/loss/verdict", "/loss/bound"] {
                assert_eq!(before.pointer(field), after.pointer(field), "{scenario}{field}\n{dump}");
            }
        }
    }
}

#[test]
fn new_placement_rules_replace_the_observed_places() {
    let instances = [1, 2, 3].map(|number| member(number, "a", "True")).concat();
    let other_zones = pod("x", "", "b", "True") + &pod("y", "", "c", "True");
    let shell = imported(&(with_spec("") + &instances + &other_zones), "--managed");
    let verdict = || row(&assess_json(&shell, ""), "zone-loss", "rows", "postgres.db")["outage"]["verdict"].clone();
    assert_eq!(verdict(), "fails");

    for block in [format!("spec: {{{APART}}}"), "keep: [settings, network]".to_owned()] {
        set_fields(&shell, &format!("kubernetes: {{{block}}}"));
        assert_eq!(verdict(), "holds", "{block}");
    }
}

#[test]
fn a_remediation_in_the_block_can_be_pasted() {
    let shell = imported(&with_spec("failoverDelay: 3000"), "--managed");
    shell
        .run("assess b.yaml o.yaml --verbose")
        .prints("postgres.db.kubernetes.spec.failoverDelay: 0");

    set_fields(
        &shell,
        "replication: synchronous, kubernetes: {spec: {failoverDelay: 0}}",
    );
    assert_eq!(standing(&assess_json(&shell, ""), "node-loss"), "holds");
}

#[test]
fn a_zone_with_only_the_users_pooler_interrupts_the_database() {
    let dump = [
        with_spec(""),
        member(1, "b", "True"),
        member(2, "c", "True"),
        member(3, "c", "True"),
        object(CNPG, "Pooler", "p", "spec: {cluster: {name: db}, pgbouncer: {}}"),
        pod("p", "cnpg.io/poolerName: p", "a", "True"),
    ];
    let answer = assess_json(&imported(&dump.concat(), "--managed"), "--lose zone=a");
    assert!(answer.to_string().contains("a contains the only proxy pod of db"));
}
