//! The first steps of several commands: load one blueprint, render it, and verify the result.

use std::collections::BTreeMap;

use super::templates;
use crate::blueprint::Blueprint;
use crate::blueprint::load::{self, Loaded};
use crate::cli::ExitStatus;
use crate::cli::args::FindingsFormat;
use crate::cli::args::{self, Rendering};
use crate::cli::output::Console;
use crate::cli::{Failure, inputs};
use crate::loading;
use crate::render::omission::OmittedParts;
use crate::render::{ArtifactSet, FileScope, Object, Selection, render};
use crate::report::Section;
use crate::verify::verify;

/// The one blueprint that was named, loaded.
pub(super) fn load_from_args(named: &args::Blueprint) -> Result<Loaded, Failure> {
    load_from_texts(inputs::read(&named.files)?, named.environment.as_deref())
}

/// The one blueprint among these texts, loaded.
pub(super) fn load_from_texts(texts: Vec<load::Decoded>, environment: Option<&str>) -> Result<Loaded, Failure> {
    load_one(&load::parse_decoded(texts), environment)
}

/// Like [`load_from_texts`], but the files need no `hagen upgrade`, so that an incident never waits for it.
pub(super) fn load_for_recovery(texts: Vec<load::Decoded>, environment: Option<&str>) -> Result<Loaded, Failure> {
    load_one(&load::parse_decoded(texts).with_former_defaults(), environment)
}

/// The one blueprint among these parsed files, loaded.
pub(super) fn load_one(files: &load::Files, environment: Option<&str>) -> Result<Loaded, Failure> {
    if files.bases() > 1 {
        return Err(Failure::new("more than one blueprint was named")
            .hint("`kind: Overlay` makes a file a patch for the first one; name one blueprint at a time"));
    }
    super::check_environment(files, environment)?;
    Ok(loading::load(files, 0, environment))
}

/// Rendered files that passed verification.
pub(super) struct VerifiedRender {
    pub set: ArtifactSet,
    pub objects: BTreeMap<String, Vec<Object>>,
    pub selection: Selection,
}

/// Renders the selection, and fails if verification finds a problem.
pub(super) fn render_verified(args: &Rendering, blueprint: &Blueprint) -> Result<VerifiedRender, Failure> {
    render_scope(args, blueprint, FileScope::All)
}

/// Like [`render_verified`], for some kinds of file.
pub(super) fn render_scope(
    args: &Rendering,
    blueprint: &Blueprint,
    scope: FileScope,
) -> Result<VerifiedRender, Failure> {
    let is_stopped = |name: &String| blueprint.stopped.iter().any(|region| region.name == *name);
    args.region
        .iter()
        .filter(|region| !is_stopped(region))
        .try_for_each(|region| check_region(blueprint, region))?;
    let engine = templates::load_engine(args.templates.as_deref())?;
    let omitted_parts = Vec::from_iter(args.skip.iter().filter_map(|value| value.part()));
    let selection = Selection {
        only: args.only.clone(),
        skip: args.skip.iter().filter_map(|value| value.family()).collect(),
        regions: args.region.clone(),
        scope,
        omitted: OmittedParts::new(blueprint, &omitted_parts),
    };
    let set = render(blueprint, &engine, &selection).map_err(|errors| templates::render_failure(&errors))?;
    drop(engine);
    let verified = verify(blueprint, &set, &selection);
    if !verified.problems.is_empty() {
        return Err(templates::verify_failure(&verified.problems));
    }
    Ok(VerifiedRender {
        set,
        objects: verified.objects,
        selection,
    })
}

/// The verification problems of the rendered files, one line each.
pub(super) fn verification_errors(blueprint: &Blueprint) -> Result<Vec<String>, Failure> {
    let all = Selection::default();
    let set =
        render(blueprint, &templates::load_engine(None)?, &all).map_err(|errors| templates::render_failure(&errors))?;
    let problems = verify(blueprint, &set, &all).problems;
    Ok(problems
        .iter()
        .filter_map(|problem| problem.to_string().lines().next().map(str::to_owned))
        .collect())
}

/// An unknown region is a usage error.
pub(super) fn check_region(blueprint: &Blueprint, region: &str) -> Result<(), Failure> {
    let names: Vec<&str> = blueprint.regions.iter().map(|r| r.name.as_str()).collect();
    if names.contains(&region) {
        return Ok(());
    }
    Err(Failure::new(format!("there is no region `{region}`")).hint(format!("the blueprint has: {}", names.join(", "))))
}

/// Prints the problems of an invalid blueprint.
pub(super) fn report_invalid(loaded: &Loaded, output: &mut Console) -> ExitStatus {
    let environment = loaded.environment.as_deref();
    let section = Section {
        environment,
        document: &loaded.document,
        findings: &loaded.problems,
        fail_on: None,
    };
    output.print_findings(&[section], FindingsFormat::Human);
    ExitStatus::DoesNotPass
}

/// Prints the problems of a blueprint that is not valid.
pub(super) fn show_problems(loaded: &Loaded, output: &mut crate::cli::output::Console) {
    let section = Section {
        environment: loaded.environment.as_deref(),
        document: &loaded.document,
        findings: &loaded.problems,
        fail_on: None,
    };
    output.print_findings(&[section], args::FindingsFormat::Human);
}
