//! The commands give one answer about the same manifests.

mod doubts;
mod dumps;
mod evidence;
mod own_output;
mod placements;
mod properties;
mod refusals;
mod traps;
mod workloads;

use std::collections::BTreeMap;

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

fn without_nulls(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(without_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(without_nulls),
        _ => {}
    }
}

/// A file in which each object takes one line, after a line with `---`.
fn documents(objects: impl IntoIterator<Item = Value>) -> String {
    let mut text = String::new();
    for mut object in objects {
        without_nulls(&mut object);
        text += &format!("---\n{object}\n");
    }
    text
}

/// Whether an objective is met, from the best answer to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Passes {
    Yes,
    Conditionally,
    Unknown,
    No,
}

impl Passes {
    /// `None` for a figure without an objective.
    fn of(figure: &Value) -> Option<Self> {
        let has_conditions = figure["conditions"].as_array().is_some_and(|all| !all.is_empty());
        match figure["verdict"].as_str()? {
            "holds" => Some(Self::Yes),
            "unknown" if has_conditions => Some(Self::Conditionally),
            "unknown" => Some(Self::Unknown),
            "fails" => Some(Self::No),
            _ => None,
        }
    }

    fn is_pass(self) -> bool {
        self <= Self::Conditionally
    }
}

/// Each figure that has an objective, with its scenario and the name of its item without the section.
fn list_figures(report: &Value) -> Vec<(&str, &str, &Value)> {
    let mut all = Vec::new();
    for scenario in report["scenarios"].as_array().unwrap() {
        for row in scenario["rows"].as_array().unwrap() {
            for item in row["items"].as_array().unwrap() {
                let (_, name) = item.as_str().unwrap().split_once('.').unwrap();
                let figures = [&row["outage"], &row["loss"]].into_iter();
                let judged = figures.filter(|figure| Passes::of(figure).is_some());
                all.extend(judged.map(|figure| (scenario["id"].as_str().unwrap(), name, figure)));
            }
        }
    }
    all
}

/// The worst result of each item, by scenario and name.
fn item_results(report: &Value) -> BTreeMap<(String, String), Passes> {
    let mut results = BTreeMap::new();
    for (scenario, name, figure) in list_figures(report) {
        let result = Passes::of(figure).unwrap();
        let worst = results.entry((scenario.to_owned(), name.to_owned())).or_insert(result);
        *worst = result.max(*worst);
    }
    results
}
