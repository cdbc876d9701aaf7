//! From the plan to files.
//!
//! A target (a module here) says which files there are: their path, kind, template, context and the parts of the
//! blueprint that they come from. It pushes them into [`Jobs`], which renders them, in parallel, for an [`ArtifactSet`].
//! Templates hold no logic beyond `for` and `if` on ready-made values.

pub mod artifact;
pub mod engine;
pub mod quote;
pub mod yaml;

pub(crate) mod alerts;
mod calendar;
mod chaos;
mod cloudnative;
mod dns;
mod docs;
mod epoch;
mod expected;
mod exports;
mod gitops;
mod hcl;
mod jobs;
mod kubernetes;
mod machines;
mod manifest;
mod patroni;
pub(crate) mod recovery;
mod redis;
mod runbooks;
mod selection;
mod setup;
mod terraform;
mod upkeep;

use rayon::prelude::*;

pub use crate::plan::problems;
pub use artifact::{Artifact, ArtifactKind, ArtifactSet, Family, Install, Object};
pub use engine::{Engine, TemplateError};
pub use jobs::{File, Job, Jobs, Renderer};
pub use selection::Selection;

use crate::blueprint::Blueprint;
use crate::plan::Plan;
use crate::verdict::Assessed;

/// What pushes the files of a family.
type Target = fn(&Plan<'_>, &mut Jobs<'_>);

/// Renders a blueprint. All template errors are returned together.
pub fn render(
    blueprint: &Blueprint,
    engine: &Engine,
    selection: &Selection,
) -> Result<ArtifactSet, Vec<TemplateError>> {
    render_assessed(&Assessed::new(blueprint), engine, selection)
}

/// The same for a caller that needs the plan and its assessment too.
pub(crate) fn render_assessed(
    assessed: &Assessed<'_>,
    engine: &Engine,
    selection: &Selection,
) -> Result<ArtifactSet, Vec<TemplateError>> {
    let targets: [(Family, Target); 11] = [
        (Family::Docs, runbooks::jobs),
        (Family::Docs, recovery::jobs),
        (Family::Kubernetes, kubernetes::jobs),
        (Family::Kubernetes, |plan, jobs| chaos::jobs(plan.blueprint, jobs)),
        (Family::Patroni, patroni::jobs),
        (Family::Patroni, cloudnative::jobs),
        (Family::Patroni, exports::jobs),
        (Family::Redis, redis::jobs),
        (Family::Dns, dns::jobs),
        (Family::Alerts, alerts::jobs),
        (Family::Terraform, terraform::jobs),
    ];
    let (plan, blueprint) = (&assessed.plan, assessed.plan.blueprint);
    let renderer = Renderer { engine, selection };
    let of_families = targets.into_par_iter().map(|(family, target)| {
        let mut of_family = Jobs::new(family, renderer);
        target(plan, &mut of_family);
        of_family.done()
    });
    let (times, of_families) = rayon::join(|| docs::times(assessed, renderer), || of_families.collect::<Vec<_>>());
    let mut jobs: Vec<Job> = of_families.into_iter().flatten().chain(times).collect();
    jobs.extend(upkeep::pages(assessed, renderer));
    machines::jobs(plan, renderer, &mut jobs);
    docs::kustomizations(blueprint, renderer, &mut jobs);
    jobs.sort_by(|a, b| a.path.cmp(&b.path));
    docs::readme(plan, renderer, &mut jobs);
    let (mut set, mut errors) = (ArtifactSet::new(), Vec::new());
    let mut results: Vec<_> = jobs.into_iter().filter_map(Job::artifact).collect();
    let sync_rules: Vec<_> = plan.regions.iter().map(|here| gitops::SyncRules::new(blueprint, here)).collect();
    results.par_iter_mut().flatten().for_each(|artifact| {
        sync_rules.iter().for_each(|rules| rules.stamp(artifact));
        epoch::stamp(blueprint, artifact);
    });
    for result in results {
        match result {
            Ok(artifact) => {
                if let Some(twice) = set.insert(artifact.path.clone(), artifact) {
                    errors.push(TemplateError {
                        template: twice.template.to_owned(),
                        message: format!("{} is written twice", twice.path),
                    });
                }
            }
            Err(error) => errors.push(error),
        }
    }
    if errors.is_empty() { Ok(set) } else { Err(errors) }
}
