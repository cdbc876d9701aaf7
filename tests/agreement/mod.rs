//! The commands give one answer about the same manifests.

mod dumps;
mod evidence;
mod workloads;

use serde_json::Value;

use crate::support::Shell;

const CLAIM: &str = "persistentVolumeClaim: {claimName: data}";
const DATA: &str = "/var/lib/postgresql/data";

/// The Deployment and the Service `db`.
fn workload(replicas: u32, container: &str, pod: &str) -> String {
    format!(
        "---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: db, namespace: shop}}\nspec:\n  \
         replicas: {replicas}\n  selector: {{matchLabels: {{app: db}}}}\n  template:\n    \
         metadata: {{labels: {{app: db}}}}\n    spec: {{containers: [{{name: db, {container}}}], {pod}}}\n\
         ---\napiVersion: v1\nkind: Service\nmetadata: {{name: db, namespace: shop}}\n\
         spec: {{selector: {{app: db}}, ports: [{{port: 5432}}]}}\n"
    )
}

/// A server with one volume at `path`, and a claim for its logs.
fn server(image: &str, path: &str, volume: &str) -> String {
    let mounts = format!("volumeMounts: [{{name: data, mountPath: {path}}}, {{name: logs, mountPath: /logs}}]");
    let volumes =
        format!("volumes: [{{name: data, {volume}}}, {{name: logs, persistentVolumeClaim: {{claimName: logs}}}}]");
    let claims = ["data", "logs"].map(|name| {
        format!(
            "---\napiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {{name: {name}, namespace: shop}}\n\
             spec: {{accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 1Gi}}}}}}\n"
        )
    });
    workload(1, &format!("image: {image}, {mounts}"), &volumes) + &claims.concat()
}

/// A directory with `dump.yaml`, and its import in `b.yaml`.
fn imported(objects: &str) -> Shell {
    let shell = Shell::new();
    shell.write("dump.yaml", objects);
    shell.run("import dump.yaml -o b.yaml").exits(0);
    shell
}

fn blueprint(shell: &Shell) -> Value {
    serde_yaml::from_str(&shell.read("b.yaml")).unwrap()
}

fn answer(shell: &Shell, command: &str) -> Value {
    let result = shell.run(&format!("{command} --format json"));
    serde_json::from_str(&result.out).unwrap_or_else(|_| panic!("{command}: {}", result.err))
}

/// The levels of a rule's findings as files and after the import.
fn levels(shell: &Shell, rule: &str) -> [String; 2] {
    ["check --files dump.yaml", "check b.yaml"].map(|command| {
        let report = answer(shell, command);
        let findings = report["findings"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|finding| finding["id"] == rule);
        Vec::from_iter(findings.map(|finding| finding["level"].as_str().unwrap())).join(" ")
    })
}

/// The first verdict of a scenario on the `outage` or the `loss`.
fn verdict(shell: &Shell, scenario: &str, figure: &str) -> String {
    let report = answer(shell, "assess --from dump.yaml --rto 5m --rpo 25h");
    let scenario = report["scenarios"]
        .as_array()
        .unwrap()
        .iter()
        .find(|known| known["id"] == scenario)
        .unwrap();
    scenario["rows"]
        .as_array()
        .unwrap()
        .iter()
        .find_map(|row| row[figure]["verdict"].as_str())
        .unwrap()
        .to_owned()
}
