//! A CloudNativePG Cluster gets the same verdicts under `postgres` as under `stores`.

use super::operators::{CNPG, cluster, member, object, pod, schedule};
use super::{assess_dump, with_dump};
use crate::assess::{assess_json, row, standing};
use crate::support::{Shell, sample};

const OVERLAY: &str = "apiVersion: hagen.dev/v1\nkind: Overlay\nobjectives: {rto: 30m, rpo: 10m}\n";
const ZONE: &str = "topology.kubernetes.io/zone";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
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
    for dump in sample(dumps, 5) {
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

/// Checks the verdict on the outage, both for the objects and after their takeover.
#[track_caller]
fn assert_outage(dump: &str, scenario: &str, expected: &str) {
    let shell = imported(dump, "--managed");
    let running = assess_dump(&shell, "--rto 30m --rpo 10m");
    for (answer, item) in [(running, "stores.db"), (assess_json(&shell, ""), "postgres.db")] {
        let verdict = row(&answer, scenario, "rows", item)["outage"]["verdict"].clone();
        assert_eq!(verdict, expected, "{item}");
    }
}

fn node(name: &str, zone: &str) -> String {
    format!("---\napiVersion: v1\nkind: Node\nmetadata: {{name: {name}, labels: {{{ZONE}: {zone}}}}}\n")
}

#[test]
fn named_nodes_survive_a_zone_only_if_their_zones_are_known() {
    let term = "{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n-a, n-b, n-c]}]}";
    let named = with_spec(&format!(
        "affinity: {{topologyKey: {ZONE}, nodeAffinity: {{{REQUIRED}: {{nodeSelectorTerms: [{term}]}}}}}}"
    ));
    assert_outage(&named, "zone-loss", "unknown");
    imported(&named, "--managed")
        .run("assess b.yaml o.yaml --verbose")
        .prints("kubernetes.eligibleNodes")
        .lacks("observed.spread");

    let apart = node("n-a", "a") + &node("n-b", "b") + &node("n-c", "c");
    assert_outage(&format!("{named}{apart}"), "zone-loss", "holds");

    let together = node("n-a", "a") + &node("n-b", "a") + &node("n-c", "a") + &node("other", "b");
    assert_outage(&format!("{named}{together}"), "zone-loss", "fails");

    let pods = member(1, "a", "True") + &member(2, "b", "True") + &member(3, "c", "True");
    assert_outage(&format!("{named}{pods}"), "zone-loss", "holds");
}

#[test]
fn the_failover_quorum_is_lost_with_two_of_three_instances() {
    let pods = member(1, "a", "True") + &member(2, "a", "True") + &member(3, "b", "True");
    for (has_quorum, verdict) in [(false, "holds"), (true, "fails")] {
        let fields = format!("method: any, number: 1, dataDurability: preferred, failoverQuorum: {has_quorum}");
        let dump = with_spec(&format!("postgresql: {{synchronous: {{{fields}}}}}")) + &pods;
        assert_outage(&dump, "zone-loss", verdict);
    }
}

#[test]
fn an_affinity_to_each_other_defeats_the_spread_over_zones() {
    let beside = |cluster: &str, apart: &str| {
        let term = format!("{{topologyKey: {ZONE}, labelSelector: {{matchLabels: {{cnpg.io/cluster: {cluster}}}}}}}");
        with_spec(&format!(
            "affinity: {{topologyKey: {apart}, additionalPodAffinity: {{{REQUIRED}: [{term}]}}}}"
        ))
    };
    assert_outage(&beside("db", ZONE), "zone-loss", "fails");
    // All instances may share a node, and the time until the on-call engineer moves them is not set.
    assert_outage(&beside("db", ZONE), "node-loss", "unknown");
    assert_outage(&beside("db", "kubernetes.io/hostname"), "node-loss", "holds");
    // The other pods may all be in one zone, in which a rule for zones keeps no instances apart.
    assert_outage(&beside("other", ZONE), "node-loss", "unknown");
}

#[test]
fn a_single_pooler_that_misses_the_rto_gets_a_fix() {
    let pooler = object(CNPG, "Pooler", "p", "spec: {cluster: {name: db}, pgbouncer: {}}");
    let shell = imported(&(with_spec(APART) + &pooler), "--managed");
    shell
        .run("assess --from dump.yaml --rto 5m --verbose")
        .prints("2 or more poolers");

    let overlay = OVERLAY.replace("30m", "5m");
    shell.write("o.yaml", &overlay);
    for command in ["assess", "check"] {
        shell
            .run(&format!("{command} b.yaml o.yaml"))
            .prints("2 or more of these pods");
    }

    let observed = "{helpers: {p: {members: 2, spread: {zones: required}}}}";
    shell.write(
        "o.yaml",
        &format!("{overlay}postgres: {{db: {{kubernetes: {{observed: {observed}}}}}}}\n"),
    );
    let answer = assess_json(&shell, "");
    assert_eq!(
        row(&answer, "node-loss", "rows", "postgres.db")["outage"]["verdict"],
        "holds"
    );
}
