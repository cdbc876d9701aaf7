//! Runs the table of placements through a StatefulSet and a Cluster, and through `assess`, `import` and `check`.

use serde_json::{Value, json};

use super::{Passes, answer, documents, item_results};
use crate::support::{Shell, sample};

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const ZONE: &str = "topology.kubernetes.io/zone";

/// The rows of the table, with their placeholders filled in.
fn read_rows() -> Vec<Value> {
    let rows: Vec<Value> = serde_yaml::from_str(include_str!("placements.yaml")).unwrap();
    let fill = |row: &Value| {
        let text = row
            .to_string()
            .replace(r#""OWN""#, r#"{"matchLabels":{"app":"NAME"}}"#)
            .replace("NAME", row["name"].as_str().unwrap())
            .replace("ZONE", ZONE)
            .replace("NODE", "kubernetes.io/hostname")
            .replace("REGION", "topology.kubernetes.io/region");
        serde_json::from_str(&text).unwrap()
    };
    rows.iter().map(fill).collect()
}

fn anti_affinity(row: &Value) -> Value {
    let terms = row["preferred"].as_array().into_iter().flatten();
    let preferred = Vec::from_iter(terms.map(|term| json!({"weight": 100, "podAffinityTerm": term})));
    json!({REQUIRED: row["required"], "preferredDuringSchedulingIgnoredDuringExecution": preferred})
}

fn node_affinity(row: &Value) -> Value {
    if row["zones"].is_null() {
        return Value::Null;
    }
    let expression = json!({"key": ZONE, "operator": "In", "values": row["zones"]});
    json!({REQUIRED: {"nodeSelectorTerms": [{"matchExpressions": [expression]}]}})
}

/// Three members of etcd without a backup, which stop when two of them are lost.
fn stateful_set(row: &Value) -> Value {
    let labels = json!({"app": row["name"]});
    let container = json!({
        "name": "etcd",
        "image": "quay.io/coreos/etcd:v3.5.21",
        "args": [format!("--initial-cluster=a=http://{}-0.peers:2380", row["name"].as_str().unwrap())],
        "volumeMounts": [{"name": "data", "mountPath": "/var/lib/etcd"}],
    });
    let affinity = json!({
        "nodeAffinity": node_affinity(row),
        "podAffinity": {REQUIRED: row["beside"]},
        "podAntiAffinity": anti_affinity(row),
    });
    let pod = json!({"containers": [container], "affinity": affinity, "topologySpreadConstraints": row["constraints"]});
    let claim = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": row["name"], "namespace": "shop"},
        "spec": {
            "replicas": 3,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
        },
    })
}

/// Three instances without a backup. They take no writes when two of them are lost, for lack of a standby.
fn cluster(row: &Value) -> Value {
    json!({
        "apiVersion": "postgresql.cnpg.io/v1",
        "kind": "Cluster",
        "metadata": {"name": row["name"], "namespace": "shop"},
        "spec": {
            "instances": 3,
            "imageName": "ghcr.io/cloudnative-pg/postgresql:17.6-standard-trixie",
            "storage": {"size": "1Gi"},
            "postgresql": {"synchronous": {"method": "any", "number": 1}},
            "inheritedMetadata": {"labels": {"app": row["name"]}},
            "affinity": {
                "enablePodAntiAffinity": false,
                "nodeAffinity": node_affinity(row),
                "additionalPodAffinity": {REQUIRED: row["beside"]},
                "additionalPodAntiAffinity": anti_affinity(row),
            },
            "topologySpreadConstraints": row["constraints"],
        },
    })
}

/// The RTO leaves time for a failover, but not for a volume to move to another node.
const OBJECTIVES: &str = "--rto 4m --rpo 5m";

#[track_caller]
fn assert_verdicts(rows: &[Value], report: &Value, input: &str) {
    let results = item_results(report);
    for row in rows {
        let name = row["name"].as_str().unwrap();
        for (scenario, column) in [("zone-loss", "zone"), ("node-loss", "node")] {
            let result = results[&(scenario.to_owned(), name.to_owned())];
            let is_right = match result {
                _ if row[column] == 1 => result == Passes::Yes,
                Passes::Unknown => row["unknown"] == true,
                Passes::Yes | Passes::Conditionally | Passes::No => result == Passes::No,
            };
            assert!(is_right, "{input}: {name} gets {result:?} in {scenario}");
        }
    }
}

/// Each object is on a line of its own, after a line with `---`.
#[track_caller]
fn assert_reported(shell: &Shell, rows: &[Value], rule: &str) {
    let report = answer(shell, "check --files dump.yaml");
    let findings = report["findings"].as_array().unwrap().iter();
    let lines = findings.filter(|finding| finding["id"] == rule);
    let reported = Vec::from_iter(lines.map(|finding| &rows[finding["line"].as_u64().unwrap() as usize / 2 - 1]));
    for row in rows {
        let is_sound = row["zone"] == 1;
        assert!(!(is_sound && reported.contains(&row)), "{rule} reports {}", row["name"]);
        assert!(
            row["selectsNoPod"] != true || reported.contains(&row),
            "{rule} misses {}",
            row["name"]
        );
    }
}

#[test]
fn a_stateful_set_is_spread_as_the_scheduler_spreads_it() {
    let rows = read_rows();
    let shell = Shell::empty();
    shell.write("dump.yaml", &documents(rows.iter().map(stateful_set)));

    let report = answer(&shell, &format!("assess --from dump.yaml {OBJECTIVES}"));
    assert_verdicts(&rows, &report, "manifests");
    assert_reported(&shell, &rows, "K8006");
}

#[test]
fn a_cluster_is_spread_as_the_scheduler_spreads_it() {
    let rows = sample(read_rows(), 4);
    let shell = Shell::empty();
    shell.write("dump.yaml", &documents(rows.iter().map(cluster)));

    let report = answer(&shell, &format!("assess --from dump.yaml {OBJECTIVES}"));
    assert_verdicts(&rows, &report, "manifests");
    assert_reported(&shell, &rows, "PG102");

    shell
        .run(&format!("import dump.yaml --managed {OBJECTIVES} -o b.yaml"))
        .exits(0)
        .lacks("stays in `stores`");
    assert_verdicts(&rows, &answer(&shell, "assess b.yaml"), "imported");
}

fn deployment(name: &str, selected: &Value) -> Value {
    let labels = json!({"app": name, "release": "shop"});
    let constraint = json!({
        "topologyKey": ZONE,
        "maxSkew": 1,
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": selected},
    });
    let pod = json!({"containers": [{"name": "main", "image": "web:1"}], "topologySpreadConstraints": [constraint]});
    json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "namespace": "shop"},
        "spec": {
            "replicas": 2,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod},
        },
    })
}

#[test]
fn a_constraint_that_counts_other_workloads_does_not_spread_its_own() {
    let shell = Shell::empty();
    let web = deployment("web", &json!({"release": "shop"}));
    let worker = deployment("worker", &json!({"app": "worker"}));
    shell.write("dump.yaml", &documents([web, worker]));

    let results = item_results(&answer(&shell, "assess --from dump.yaml --rto 3m"));
    assert_eq!(results[&("zone-loss".to_owned(), "web".to_owned())], Passes::No);
    assert_eq!(results[&("zone-loss".to_owned(), "worker".to_owned())], Passes::Yes);
    shell
        .run("assess --from dump.yaml --rto 3m --verbose")
        .prints("and not worker");
}

#[test]
fn an_earlier_import_does_not_pass_by_a_constraint_that_selects_no_pod() {
    let shell = Shell::empty();
    shell.write("dump.yaml", &documents([deployment("web", &json!({"app": "former"}))]));
    shell.run("import dump.yaml --rto 3m -o b.yaml").exits(0);
    shell.edit("b.yaml", "zone: none", "zone: hard");

    let results = item_results(&answer(&shell, "assess b.yaml"));
    assert_eq!(results[&("zone-loss".to_owned(), "web".to_owned())], Passes::No);
}
