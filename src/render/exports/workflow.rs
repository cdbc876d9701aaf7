//! A workflow of GitHub Actions for each job of a system without Kubernetes.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{global_file, script};
use crate::blueprint::Blueprint;
use crate::blueprint::cron::to_portable;
use crate::plan::exports::{DEADLINE, ExportSubject, ScheduledExport};
use crate::render::{ArtifactKind, Jobs};

#[derive(Serialize)]
struct ExportWorkflow<'a> {
    name: &'a str,
    title: &'a str,
    schedule: String,
    runner: &'static str,
    minutes: u64,
    /// The major version to install.
    postgres: Option<u32>,
    role: Option<&'a str>,
    region: Option<&'a str>,
    directory: &'static str,
    command: String,
    env: BTreeMap<&'a str, String>,
}

pub(super) fn render_files(blueprint: &Blueprint, export: &ScheduledExport<'_>, jobs: &mut Jobs<'_>) {
    let role = export.role_destination(blueprint);
    for run in export.scheduled_jobs(blueprint) {
        let names = run
            .secrets
            .keys()
            .map(String::as_str)
            .chain(script::pushgateway_address(blueprint).map(|_| "PUSHGATEWAY_URL"));
        let mut env: BTreeMap<_, _> = names.map(|name| (name, format!("${{{{ secrets.{name} }}}}"))).collect();
        env.insert("TMPDIR", "${{ runner.temp }}".to_owned());
        let context = ExportWorkflow {
            name: &run.name,
            title: &run.title,
            schedule: to_portable(run.schedule.as_str()),
            runner: "${{ vars.HAGEN_RUNNER || 'ubuntu-24.04' }}",
            minutes: DEADLINE.secs() / 60,
            postgres: if let ExportSubject::Database(cluster, _) = export.subject {
                Some(cluster.spec.version())
            } else {
                None
            },
            role: role.and_then(|to| to.workload_identity.as_deref()),
            region: role.and_then(|to| to.region.as_deref()),
            directory: "${{ vars.HAGEN_TREE || '.' }}",
            command: format!("bash {} {}", export.script_path(), run.verb),
            env,
        };
        let path = format!("global/backups/workflows/{}.yaml", run.name);
        jobs.push(
            global_file(
                path,
                ArtifactKind::Text,
                "exports/workflow.yaml.tera",
                vec![export.origin.clone()],
            ),
            &context,
        );
    }
}
