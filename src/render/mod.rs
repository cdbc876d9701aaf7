//! From the plan to files.
//!
//! A target (a module here) says which files there are: their path, kind, template, context and the parts of the
//! blueprint that they come from. It pushes them into `Jobs`, which renders them, in parallel, for an
//! [`ArtifactSet`]. Templates hold no logic beyond `for` and `if` on ready-made values.

pub(crate) mod artifact;
pub mod engine;
pub mod quote;
pub mod yaml;

pub(crate) mod alerts;
pub(crate) mod calendar;
mod chaos;
mod cloudnative;
pub(crate) mod dns;
mod docs;
pub(crate) mod epoch;
mod expected;
mod exports;
mod gitops;
mod hcl;
mod images;
mod jobs;
mod kubernetes;
mod machines;
mod manifest;
pub(crate) mod migrate;
pub(crate) mod omission;
pub(crate) mod open_files;
mod patch;
pub(crate) mod patroni;
pub(crate) mod recovery;
mod redis;
pub(crate) mod restore;
mod runbooks;
mod secrets;
mod selection;
mod setup;
mod stopped;
mod terraform;
mod upkeep;

use rayon::prelude::*;

pub(crate) use kubernetes::{adopted_objects, blocks};
pub(crate) use runbooks::{datastore_restore_runbook, general_restore_runbook};

pub use crate::plan::problems;
pub(crate) use artifact::Install;
pub use artifact::{Artifact, ArtifactKind, ArtifactSet, Family, Object};
pub use engine::Engine;
pub(crate) use engine::TemplateError;
pub(crate) use jobs::Jobs;
pub use jobs::{File, Job, Renderer};
pub(crate) use selection::FileScope;
pub use selection::Selection;

use crate::blueprint::Blueprint;
use crate::plan::Plan;
use crate::verdict::Assessed;

/// Adds the files of a family.
type RenderFn = fn(&Plan<'_>, &mut Jobs<'_>);

/// Renders a blueprint. All template errors are returned together.
pub fn render(
    blueprint: &Blueprint,
    engine: &Engine,
    selection: &Selection,
) -> Result<ArtifactSet, Vec<TemplateError>> {
    let mut set = render_assessed(&Assessed::new(blueprint), engine, selection)?;
    for region in &blueprint.stopped {
        let files = stopped::render_region(region, blueprint.spec.metadata.epoch, Renderer { engine, selection });
        set.extend(
            files
                .map_err(|error| vec![error])?
                .into_iter()
                .map(|file| (file.path.clone(), file)),
        );
    }
    Ok(set)
}

/// The files of what runs, without the stopped regions, for a caller that needs the plan and its assessment too.
pub(crate) fn render_assessed(
    assessed: &Assessed<'_>,
    engine: &Engine,
    selection: &Selection,
) -> Result<ArtifactSet, Vec<TemplateError>> {
    let plan = &assessed.plan;
    let blueprint = assessed.plan.blueprint;
    let renderer = Renderer { engine, selection };
    let (times, mut jobs) = rayon::join(
        || docs::render_times(assessed, renderer),
        || render_families(plan, renderer),
    );
    jobs.extend(times);
    jobs.extend(upkeep::render_pages(assessed, renderer));
    machines::render_files(plan, renderer, &mut jobs);
    docs::render_kustomizations(blueprint, renderer, &mut jobs);
    jobs.sort_by(|a, b| a.path.cmp(&b.path));
    // The README describes only the files that are written.
    let (omitted, mut jobs): (Vec<Job>, Vec<Job>) = jobs
        .into_iter()
        .partition(|job| selection.omitted.covers(job.kind, &job.path));
    docs::render_readme(plan, renderer, &mut jobs);
    let omitted_paths = omitted.iter().map(|job| job.path.clone());
    let omitted_runbooks: Vec<String> = omitted_paths.filter(|path| omission::is_runbook(path)).collect();
    jobs.extend(omitted);
    let mut set = ArtifactSet::new();
    let mut errors = Vec::new();
    let mut results: Vec<_> = jobs.into_iter().filter_map(Job::into_artifact).collect();
    let sync_rules: Vec<_> = plan
        .regions
        .iter()
        .map(|region_plan| gitops::SyncRules::new(blueprint, region_plan))
        .collect();
    results.par_iter_mut().flatten().for_each(|artifact| {
        sync_rules.iter().for_each(|rules| rules.stamp_objects(artifact));
        epoch::stamp_epoch(blueprint, artifact);
        omission::redirect_runbooks(artifact, &omitted_runbooks);
    });
    for result in results {
        match result {
            Ok(artifact) => {
                if let Some(duplicate) = set.insert(artifact.path.clone(), artifact) {
                    errors.push(TemplateError {
                        template: duplicate.template.to_owned(),
                        message: format!("{} is written twice", duplicate.path),
                    });
                }
            }
            Err(error) => errors.push(error),
        }
    }
    if errors.is_empty() { Ok(set) } else { Err(errors) }
}

fn render_families(plan: &Plan<'_>, renderer: Renderer<'_>) -> Vec<Job> {
    let targets: [(Family, RenderFn); 13] = [
        (Family::Docs, runbooks::render_files),
        (Family::Docs, recovery::render_files),
        (Family::Docs, images::render_files),
        (Family::Kubernetes, kubernetes::render_files),
        (Family::Kubernetes, |plan, jobs| {
            chaos::render_files(plan.blueprint, jobs)
        }),
        (Family::Kubernetes, secrets::render_file),
        (Family::Patroni, patroni::render_files),
        (Family::Patroni, cloudnative::render_files),
        (Family::Patroni, exports::render_files),
        (Family::Redis, redis::render_files),
        (Family::Dns, dns::render_files),
        (Family::Alerts, alerts::render_files),
        (Family::Terraform, terraform::render_files),
    ];
    let by_family = targets.into_par_iter().map(|(family, target)| {
        let mut family_jobs = Jobs::new(family, renderer);
        target(plan, &mut family_jobs);
        family_jobs.done()
    });
    by_family.flatten_iter().collect()
}
