//! The first steps of several commands: load one blueprint, render it, and verify the result.

use std::collections::BTreeMap;

use super::templates;
use crate::blueprint::Blueprint;
use crate::blueprint::load::{self, Loaded};
use crate::cli::ExitStatus;
use crate::cli::args::FindingsFormat;
use crate::cli::args::{self, Rendering};
use crate::cli::output::Output;
use crate::cli::{Failure, inputs};
use crate::loading;
use crate::render::{ArtifactSet, Object, Selection, render};
use crate::report::Section;
use crate::verify::verify;

/// The one blueprint that was named, loaded.
pub(super) fn one(named: &args::Blueprint) -> Result<Loaded, Failure> {
    loaded(inputs::read(&named.files)?, named.environment.as_deref())
}

/// The one blueprint among these texts, loaded.
pub(super) fn loaded(texts: Vec<load::Decoded>, environment: Option<&str>) -> Result<Loaded, Failure> {
    let files = load::parse_decoded(texts);
    if files.bases() > 1 {
        return Err(Failure::new("more than one blueprint was named")
            .hint("`kind: Overlay` makes a file a patch for the first one; name one blueprint at a time"));
    }
    super::known_environment(&files, environment)?;
    Ok(loading::load(&files, 0, environment))
}

/// What is rendered, accepted by the readers.
pub(super) struct Rendered {
    pub set: ArtifactSet,
    pub objects: BTreeMap<String, Vec<Object>>,
    pub selection: Selection,
}

/// Renders what was asked for. What the real system would refuse goes nowhere.
pub(super) fn rendered(args: &Rendering, blueprint: &Blueprint) -> Result<Rendered, Failure> {
    args.region.iter().try_for_each(|region| known_region(blueprint, region))?;
    let engine = templates::engine(args.templates.as_deref())?;
    let selection = Selection { only: args.only.clone(), skip: args.skip.clone(), regions: args.region.clone() };
    let set = render(blueprint, &engine, &selection).map_err(|errors| templates::failure(&errors))?;
    drop(engine);
    let verified = verify(blueprint, &set, &selection);
    if !verified.problems.is_empty() {
        return Err(templates::refused(&verified.problems));
    }
    Ok(Rendered { set, objects: verified.objects, selection })
}

/// What the real systems would refuse in the rendered files, one line each.
pub(super) fn faults(blueprint: &Blueprint) -> Result<Vec<String>, Failure> {
    let all = Selection::default();
    let set = render(blueprint, &templates::engine(None)?, &all).map_err(|errors| templates::failure(&errors))?;
    let problems = verify(blueprint, &set, &all).problems;
    Ok(problems.iter().filter_map(|problem| problem.to_string().lines().next().map(str::to_owned)).collect())
}

/// A region that the blueprint does not have is a slip in the command.
pub(super) fn known_region(blueprint: &Blueprint, region: &str) -> Result<(), Failure> {
    let names: Vec<&str> = blueprint.regions.iter().map(|r| r.name.as_str()).collect();
    if names.contains(&region) {
        return Ok(());
    }
    Err(Failure::new(format!("there is no region `{region}`")).hint(format!("the blueprint has: {}", names.join(", "))))
}

/// Prints the problems of an invalid blueprint.
pub(super) fn refuse(loaded: &Loaded, output: &mut Output) -> ExitStatus {
    let environment = loaded.environment.as_deref();
    let section = Section { environment, document: &loaded.document, findings: &loaded.problems, fail_on: None };
    output.findings(&[section], FindingsFormat::Human);
    ExitStatus::DoesNotPass
}

/// Prints the problems of a blueprint that is not valid.
pub(super) fn show_problems(loaded: &Loaded, output: &mut crate::cli::output::Output) {
    let section = Section {
        environment: loaded.environment.as_deref(),
        document: &loaded.document,
        findings: &loaded.problems,
        fail_on: None,
    };
    output.findings(&[section], args::FindingsFormat::Human);
}
