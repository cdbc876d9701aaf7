//! Edits that would separate a pod or a host from its data.

mod layouts;
mod oracle;
mod property;
mod systems;

use serde_json::{Value, json};

use crate::assess::properties::generator::merge_into;
use crate::support::{RunResult, Shell};

/// A blueprint with its output directory.
struct Project {
    shell: Shell,
    fields: Value,
    environment: Option<&'static str>,
}

impl Project {
    fn rendered(fields: Value, environment: Option<&'static str>) -> Self {
        let project = Self {
            shell: Shell::empty(),
            fields,
            environment,
        };
        project.render().exits(0);
        project
    }

    fn edit(&mut self, patch: &Value) {
        merge_into(&mut self.fields, patch);
    }

    fn run(&self, command: &str, flags: &str) -> RunResult {
        self.shell.write("b.yaml", &format!("{:#}", self.fields));
        let environment = self
            .environment
            .map(|name| format!("--environment {name} "))
            .unwrap_or_default();
        self.shell
            .run(format!("{command} b.yaml {environment}{flags}").trim_end())
    }

    fn render(&self) -> RunResult {
        self.run("render", "--output out --skip docs")
    }

    /// The differences from a source that `diff` rates `data-loss`.
    fn losses(&self, source: &str) -> Vec<Value> {
        let run = self.run("diff", &format!("--against {source} --skip docs --format json"));
        let report: Value = serde_json::from_str(&run.out).unwrap_or_else(|_| panic!("{}", run.err));
        let differences = report["differences"].as_array().unwrap_or_else(|| panic!("{report:#}"));
        differences
            .iter()
            .filter(|it| it["risk"] == "data-loss")
            .cloned()
            .collect()
    }

    /// Saves these objects as `dump.json`.
    fn write_dump(&self, objects: &[Value]) {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        self.shell.write("dump.json", &list.to_string());
    }
}

/// The lines that a message asks to merge into the blueprint.
fn printed_lines(message: &str) -> Option<Value> {
    let (_, rest) = message.split_once("# begin layout\n")?;
    let (lines, _) = rest.split_once("# end layout")?;
    Some(serde_yaml::from_str(lines).unwrap())
}
