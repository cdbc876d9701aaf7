//! `kubectl get all` is used as a cluster backup.
//!
//! # What it finds
//! A script writes the output of `kubectl get all -o yaml` (or `json`) to a file, and does not also save Secrets, ConfigMaps or
//! other kinds. The name of the output file, the workload or the script's file indicates a backup. The rule reports nothing if a
//! Velero Schedule covers the script's namespace.
//!
//! # Why it matters
//! `all` covers only a few kinds: no ConfigMaps, Secrets, Ingresses, volumes, roles or custom resources. It prints live objects
//! with addresses and ids of the old cluster, including Pods. Another cluster does not accept them unchanged.
//!
//! # Example
//! ```yaml
//! apiVersion: v1
//! kind: ConfigMap
//! metadata: {name: backup}
//! data:
//!   backup.sh: |
//!     #!/bin/sh
//!     kubectl get all --all-namespaces -o yaml >/backup/cluster.yaml
//! ```
//!
//! # Fix
//! Keep the manifests in git. Use Velero for objects that exist only in the cluster.
//!
//! # Source
//! R-BK-10, F-K8-13: kubernetes/kubectl issue 151.

use super::other_backups::has_velero;
use crate::rules::prelude::*;
use crate::scan::dumps::{command_words, find_program};
use crate::scan::scripts::Script;
use crate::scan::shell::ScriptCommand;

pub(crate) static RULE: Rule = Rule {
    id: "BK010",
    name: "get-all-taken-for-a-backup",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_get_all_backups),
};

fn find_get_all_backups(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for script in view.scripts() {
        let runs = script.commands();
        // Whoever saves other kinds as well knows what `all` leaves out.
        let more = [
            "secret",
            "configmap",
            "api-resources",
            "velero",
            "snapshot save",
            " cm",
            "pvc",
            "ingress",
        ];
        if has_velero(view, script) || more.iter().any(|word| script.text.contains(word)) {
            continue;
        }
        let Some(run) = runs.iter().find(|run| is_saved(run, script, view)) else {
            continue;
        };
        findings.push(
            RULE.finding(
                script.place(run.start, run.end),
                "`kubectl get all` is not a backup of a cluster",
            )
            .because(
                "it leaves out ConfigMaps, Secrets, Ingresses, volumes, roles and custom resources (R-BK-10, \
                 F-K8-13)",
            )
            .fix("keep the manifests in git, and save what is only in the cluster with Velero"),
        );
    }
}

/// Whether a command writes the objects of `all` into what is called a backup.
fn is_saved(run: &ScriptCommand<'_>, script: &Script<'_>, view: &View<'_>) -> bool {
    let Some((_, arguments)) = find_program(run.words, &["kubectl", "oc"]) else {
        return false;
    };
    let texts: Vec<&str> = arguments.iter().map(|word| word.text.as_str()).collect();
    let gets = texts.contains(&"get") && texts.contains(&"all");
    let whole = texts
        .windows(2)
        .any(|pair| matches!(pair[0], "-o" | "--output") && matches!(pair[1], "yaml" | "json"))
        || texts.iter().any(|text| {
            matches!(
                *text,
                "-oyaml" | "-ojson" | "-o=yaml" | "--output=yaml" | "--output=json"
            )
        });
    let streams = run
        .downstream
        .iter()
        .map(|part| part.redirects.as_slice())
        .chain([run.redirects]);
    let files: Vec<String> = streams
        .flatten()
        .filter(|redirect| redirect.operator.starts_with('>') && !redirect.operator.ends_with('&'))
        .map(|redirect| script.expand(&redirect.target.text))
        .collect();
    let kept = !files.is_empty()
        || run
            .downstream
            .iter()
            .any(|part| crate::scan::dumps::is_upload(command_words(part)));
    let called = |text: &str| text.to_lowercase().contains("backup");
    let owner = script.home.is_some_and(|home| called(home.object.name()));
    gets && whole && kept && (files.iter().any(|file| called(file)) || owner || called(script.file_name(view)))
}
