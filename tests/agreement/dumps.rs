//! The forms in which people save the output of kubectl and Helm.

use serde::Deserialize as _;
use serde_json::{Value, json};

use super::{DATA, imported, server};
use crate::support::sample;

const COMMANDS: [&str; 3] = ["assess --from", "check --files", "diff b.yaml --against"];

fn plain() -> String {
    server("postgres:17", DATA, "emptyDir: {}")
}

#[test]
fn every_form_has_the_same_objects_for_every_command() {
    let plain = plain();
    let objects =
        Vec::from_iter(serde_yaml::Deserializer::from_str(&plain).map(|part| Value::deserialize(part).unwrap()));
    let lists = Vec::from_iter(
        objects
            .iter()
            .map(|object| json!({"apiVersion": "v1", "items": [object], "kind": "List"})),
    );
    let shell = imported(&plain);
    let difference = shell.run("diff b.yaml --against dump.yaml").out;
    let forms = [
        format!("Pulled: charts/shop:1\nDigest: sha256:01\nSaving 1 charts\nDeleting outdated charts\n{plain}"),
        format!(
            "NAME: a\nLAST DEPLOYED: now\nVALUES:\na: 1\nHOOKS:\nMANIFEST:\n{plain}\nNOTES:\n** a: b: c\n---\n* d\n"
        ),
        format!(
            "Warning: v1 Endpoints is deprecated\n{}",
            Vec::from_iter(lists.iter().map(Value::to_string)).join("\n")
        ),
        objects.iter().rev().map(Value::to_string).collect(),
        format!("NOTES:\nThanks\n{}", plain.replace("---\n", "---\n# mine\n")),
        plain.replace("---\n", "NOTES:\nThanks\n"),
        format!("{:#}", json!(objects)),
        lists
            .iter()
            .rev()
            .map(|list| serde_yaml::to_string(list).unwrap())
            .collect(),
        plain
            .replace("kind: Deployment", "kind:\n|-\n  Deployment")
            .replace('\n', "\r\n"),
    ];
    for form in sample(forms, 4) {
        shell.write("dump.yaml", &form);
        assert_eq!(
            shell.run("import dump.yaml").exits(0).out,
            shell.read("b.yaml"),
            "{form}"
        );
        shell
            .run("check --files dump.yaml")
            .exits(1)
            .prints("K8101")
            .lacks("BP00");
        assert_eq!(shell.run("diff b.yaml --against dump.yaml").out, difference, "{form}");
    }
}

#[test]
fn every_command_names_what_it_cannot_read() {
    let shell = imported(&plain());
    shell.write(
        "denied.yaml",
        &(plain() + "Error from server (Forbidden): cronjobs.batch is forbidden\n"),
    );
    std::fs::write(shell.path().join("dump.yaml.gz"), [0x1f, 0x8b, 8, 0]).unwrap();
    for command in COMMANDS {
        for (file, cause) in [("denied.yaml", "reported an error"), ("dump.yaml.gz", "gzip")] {
            assert_ne!(
                shell.run(&format!("{command} {file}")).prints(cause).status,
                0,
                "{command} {file}"
            );
        }
    }
}

#[test]
fn an_object_with_a_broken_type_is_never_passed_over() {
    let shell = imported(&plain());
    for (head, checked, assessed) in [
        ("apiVersion: apps/v1", "without a type", "has no `kind`"),
        ("apiVersion: apps/v1\nkind:", "without a type", "has no `kind`"),
        ("kind: StatefulSet", "without a type", "has no `apiVersion`"),
        ("apiVersion: apps/v1\nkind: Stateful", "Stateful.apps", "Stateful"),
    ] {
        shell.write(
            "dump.yaml",
            &format!("{}---\n{head}\nmetadata: {{name: queue}}\n", plain()),
        );
        shell.run("check --files dump.yaml").prints(checked);
        shell.run("assess --from dump.yaml").prints(assessed);
    }
}

#[test]
fn a_manifest_without_a_type_leaves_a_gap_in_its_directory() {
    let shell = imported(&plain());
    shell.write("k8s/db.yaml", &plain());
    shell.write("k8s/values.yaml", "kind: Deployment\nmetadata: {labels: {}}\n");
    for head in ["apiVersion: apps/v1", "kind: StatefulSet", "spec: {replicas: 1}"] {
        shell.write("k8s/queue.yaml", &format!("{head}\nmetadata: {{name: queue}}\n"));
        for command in ["check --files", "assess --from", "import"] {
            shell
                .run(&format!("{command} k8s"))
                .prints("queue.yaml")
                .lacks("values.yaml");
        }
    }
}

#[test]
fn a_count_is_never_silently_another() {
    for (written, count, note) in [
        ("'2'", 2, "reads it as 2"),
        ("2.0", 2, "null"),
        ("$COUNT", 1, "its default"),
        ("3\n  replicas: 2", 2, "last"),
    ] {
        let shell = imported(&plain());
        shell.write(
            "dump.yaml",
            &plain().replace("replicas: 1", &format!("replicas: {written}")),
        );
        let blueprint: Value = serde_yaml::from_str(&shell.run("import dump.yaml").out).unwrap();
        assert_eq!(blueprint["services"]["db"]["replicas"]["min"], count, "{written}");
        assert!(
            blueprint["assessment"].to_string().contains(note),
            "{written}: {}",
            blueprint["assessment"]
        );
    }
}

/// A limit on the size of files stands in for a full disk.
#[cfg(unix)]
#[test]
fn a_failed_write_leaves_the_old_file() {
    let shell = imported(&plain());
    shell.write("old", "whole");
    for command in ["assess b.yaml --html old", "graph b.yaml -o old"] {
        let script = format!("trap '' XFSZ; ulimit -f 0; exec \"$0\" {command}");
        let mut limited = std::process::Command::new("sh");
        let output = limited
            .args(["-c", &script, env!("CARGO_BIN_EXE_hagen")])
            .current_dir(shell.path())
            .output();
        crate::support::RunResult::new(command, output.unwrap())
            .exits(2)
            .prints("cannot write");
        assert_eq!(shell.read("old"), "whole");
    }
}
