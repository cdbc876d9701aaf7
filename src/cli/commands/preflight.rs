//! `hagen preflight`: what the clusters lack before the first apply. It only reads.

use std::collections::BTreeMap;

use super::rendering;
use crate::blueprint::Blueprint;
use crate::cli::args::Rendering;
use crate::cli::args::preflight::{Preflight, PreflightFormat};
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::diff;
use crate::plan::{Plan, RegionPlan};
use crate::recover::live::ready::cluster::report::{PreflightReport, RegionResults};
use crate::recover::live::ready::cluster::{ClusterCheck, check_cluster};
use crate::recover::live::ready::result::{ReadyResult, ReadyTopic};
use crate::render::ArtifactSet;
use crate::report::{sanitize_json, sanitize_message};
use crate::state::{self, QueryOptions};

pub(crate) fn run(args: &Preflight, output: &mut Console) -> Result<ExitStatus, Failure> {
    let loaded = rendering::load_from_args(&args.blueprint)?;
    let Some(blueprint) = &loaded.blueprint else {
        return Ok(rendering::report_invalid(&loaded, output));
    };
    let selection = Rendering {
        region: args.region.clone(),
        only: Vec::new(),
        skip: Vec::new(),
        templates: args.templates.clone(),
    };
    let set = rendering::render_verified(&selection, blueprint)?.set;

    let report = PreflightReport {
        blueprint: &blueprint.name,
        environment: loaded.environment.as_deref(),
        regions: check_regions(args, blueprint, &set)?,
        accepted: &args.accept_unknown,
    };
    for name in report.unused_names() {
        output.note(&format!("warning: --accept-unknown {name} matches no unknown result"));
    }
    output.print_result(&match args.format {
        PreflightFormat::Human => format!("{}\n", sanitize_message(&report.to_text())),
        PreflightFormat::Json => sanitize_json(&format!("{:#}\n", report.to_json())),
    });
    Ok(if report.is_ready() {
        ExitStatus::Ok
    } else {
        ExitStatus::DoesNotPass
    })
}

fn check_regions(args: &Preflight, blueprint: &Blueprint, set: &ArtifactSet) -> Result<Vec<RegionResults>, Failure> {
    let mut plans = Plan::new(blueprint).regions;
    plans.retain(|plan| plan.on_kubernetes && (args.region.is_empty() || args.region.contains(&plan.region.name)));
    if plans.is_empty() {
        return Err(
            Failure::new("nothing is rendered for a Kubernetes cluster, so there is nothing to check")
                .hint("the rendered README.md lists what hosts and providers need"),
        );
    }
    let contexts = select_contexts(&args.context, blueprint, &plans)?;
    let options = QueryOptions { timeout: args.timeout };

    let mut regions = Vec::new();
    for plan in &plans {
        let context = contexts.get(plan.region.name.as_str()).copied();
        regions.push(RegionResults {
            region: plan.region.name.clone(),
            context: state::live::context_name(context),
            results: check_region(blueprint, plan, set, context, options)?,
        });
    }
    Ok(regions)
}

/// The context of each region. A region without an entry uses the current context.
fn select_contexts<'a>(
    flags: &'a [String],
    blueprint: &Blueprint,
    plans: &[RegionPlan<'a>],
) -> Result<BTreeMap<&'a str, &'a str>, Failure> {
    let mut contexts = BTreeMap::new();
    for region in plans.iter().map(|plan| plan.region) {
        if let Some(context) = &region.spec.kube_context {
            contexts.insert(region.name.as_str(), context.as_str());
        }
    }
    for flag in flags {
        if let Some((region, context)) = flag.split_once('=') {
            rendering::check_region(blueprint, region)?;
            contexts.insert(region, context);
        } else if let [only] = plans {
            contexts.insert(only.region.name.as_str(), flag.as_str());
        } else {
            return Err(Failure::new("`--context` does not say which region it is for")
                .hint("pass `--context REGION=NAME`, or select one `--region`"));
        }
    }

    // The current context is one cluster, and cannot be that of several regions.
    let mut names = plans.iter().map(|plan| plan.region.name.as_str());
    if plans.len() > 1
        && let Some(name) = names.find(|name| !contexts.contains_key(name))
    {
        return Err(Failure::new(format!("the cluster of {name} is unknown")).hint(format!(
            "set `regions.{name}.kubeContext`, pass `--context {name}=NAME`, or select one `--region`"
        )));
    }
    Ok(contexts)
}

/// Compares a region's cluster with the prerequisites of its rendered objects.
pub(super) fn check_region(
    blueprint: &Blueprint,
    plan: &RegionPlan<'_>,
    set: &ArtifactSet,
    context: Option<&str>,
    options: QueryOptions,
) -> Result<Vec<ReadyResult>, Failure> {
    let objects = diff::rendered_values(set, &plan.region.name).map_err(Failure::new)?;
    let results = state::live::read_cluster(context, options, |api| {
        check_cluster(&ClusterCheck {
            api,
            context,
            blueprint,
            plan,
            objects: &objects,
        })
    });
    Ok(results.unwrap_or_else(|error| vec![ReadyTopic::Access.unknown("the cluster", error.why, error.hint)]))
}
