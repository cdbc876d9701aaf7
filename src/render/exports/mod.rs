//! `global/backups/`: the scripts of your own dumps and copies, and the CronJobs or workflows that run them.

mod kubernetes;
mod script;
mod workflow;

use std::collections::BTreeMap;

use serde::Serialize;

use super::{ArtifactKind, Family, File, Jobs};
use crate::blueprint::Blueprint;
use crate::document::Path;
use crate::plan::Plan;
use crate::plan::exports::{self, ExportSubject, ScheduledExport};

fn global_file<'a>(path: String, kind: ArtifactKind, template: &'static str, origins: Vec<Path>) -> File<'a> {
    File {
        path,
        kind,
        region: None,
        template,
        origins,
    }
}

/// All files of this part of the output.
pub(super) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = plan.blueprint;
    let all = exports::all_exports(blueprint);
    for export in &all {
        let template = script::template_path(export);
        let context = script::ExportScript::new(blueprint, export);
        jobs.push(
            global_file(
                export.script_path(),
                ArtifactKind::Shell,
                template,
                vec![export.origin.clone()],
            ),
            &context,
        );
        if exports::in_pods(blueprint) {
            jobs.in_family(Family::Kubernetes, |jobs| {
                kubernetes::render_file(blueprint, export, jobs);
                jobs.part("script", template, &context);
            });
        } else {
            workflow::render_files(blueprint, export, jobs);
        }
    }
    if !all.is_empty() {
        let origins = all.iter().map(|export| export.origin.clone()).collect();
        let path = "global/backups/README.md".to_owned();
        jobs.push(
            global_file(path, ArtifactKind::Markdown, "exports/README.md.tera", origins),
            &ExportsReadme::new(blueprint, &all),
        );
    }
}

#[derive(Serialize)]
struct ExportsReadme<'a> {
    exports: Vec<ExportRow>,
    secrets: Vec<ExportSecretRow>,
    kubernetes: bool,
    region: &'a str,
    gateway: bool,
    roles: bool,
    dumps: bool,
    supabase: bool,
    copies_secrets: bool,
}

#[derive(Serialize)]
struct ExportRow {
    runs: Vec<ExportRunRow>,
    retention: String,
    places: Vec<String>,
}

#[derive(Serialize)]
struct ExportRunRow {
    name: String,
    title: String,
    schedule: String,
}

#[derive(Serialize)]
struct ExportSecretRow {
    variable: String,
    secret: String,
    key: String,
    holds: String,
}

impl<'a> ExportsReadme<'a> {
    fn new(blueprint: &'a Blueprint, all: &[ScheduledExport<'a>]) -> Self {
        let mut rows = Vec::new();
        let mut secrets = BTreeMap::new();
        for export in all {
            let mut runs = Vec::new();
            for run in export.scheduled_jobs(blueprint) {
                secrets.extend(run.secrets);
                runs.push(ExportRunRow {
                    name: run.name,
                    title: run.title,
                    schedule: run.schedule.to_string(),
                });
            }
            let place = |(_, to): (_, &crate::blueprint::raw::Destination)| {
                format!(
                    "s3://{}/{}",
                    to.bucket.as_deref().unwrap_or_default(),
                    export.directory(blueprint, to)
                )
            };
            let places = export.destinations(blueprint).map(place).collect();
            rows.push(ExportRow {
                runs,
                retention: export.retention.to_string(),
                places,
            });
        }
        let secret = |(variable, (secret, holds)): (String, exports::SecretUse)| ExportSecretRow {
            variable,
            secret: secret.secret.to_string(),
            key: secret.key,
            holds,
        };
        let dumped = || {
            blueprint
                .postgres
                .iter()
                .filter(|cluster| cluster.spec.logical_dumps().is_some())
        };
        Self {
            exports: rows,
            secrets: secrets.into_iter().map(secret).collect(),
            kubernetes: exports::in_pods(blueprint),
            region: &blueprint.primary().name,
            gateway: script::pushgateway_address(blueprint).is_some(),
            roles: all.iter().any(|export| export.role_destination(blueprint).is_some()),
            dumps: dumped().next().is_some(),
            supabase: dumped().any(script::is_at_supabase),
            copies_secrets: all
                .iter()
                .any(|export| matches!(export.subject, ExportSubject::Secrets)),
        }
    }
}
