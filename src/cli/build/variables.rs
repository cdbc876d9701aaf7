//! Reports the variables on which a Flux Kustomization fails. It needs no program, so it runs without `--build` too.

use std::collections::{BTreeMap, BTreeSet};

use super::results::BuildResults;
use crate::cli::args::Check;
use crate::cli::output::Console;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Source, Span};
use crate::manifest_build::field::encloses;
use crate::manifest_build::record::{UndefinedVariable, span_of};
use crate::manifest_build::{BuildRepository, FormerFiles, find_undefined_variables, list_required_variables};
use crate::rules;
use crate::scan::FileSet;

const MAX_SEARCHED_LINES: usize = 500;

/// Whether some Flux Kustomization among the files may substitute variables.
pub(crate) fn has_substitutions(files: &FileSet) -> bool {
    files.mentions(&["postBuild"])
}

/// Adds an error for each undefined variable, in place of the rule's warning about the same script. Returns whether
/// there is any.
///
/// The `builds` of an entry show more than the built-in engine does, but they cover only that entry.
pub(crate) fn add_undefined_variables(
    found: &mut Vec<Diagnostic>,
    args: &Check,
    files: &FileSet,
    builds: &BuildResults,
    former: FormerFiles,
    console: &mut Console,
) -> bool {
    // The variables of the builds point into the sources of the builds, which begin with those of the files.
    let sources = if args.build { &builds.sources } else { &*files.sources };
    let mut repository = BuildRepository::new(&args.from, sources, former);
    let mut variables = builds.undefined_variables.clone();
    if let Some(inferred) = find_undefined_variables(&mut repository) {
        variables.extend(inferred);
    } else {
        console.note("some variables of Flux were not checked, because the repository is past a limit of the builds");
    }

    let checked = index_checked_files(files, &repository);
    let reports = variables
        .iter()
        .filter_map(|variable| report_variable(variable, &checked, &repository.sources));
    let mut errors = Vec::from_iter(reports);
    // Several clusters may deploy one file.
    let mut seen = BTreeSet::new();
    errors.retain(|error| seen.insert((span_of(&error.primary.place), error.title.clone())));

    found.retain(|warning| !errors.iter().any(|error| supersedes(error, warning)));
    let has_errors = !errors.is_empty();
    found.extend(errors);
    has_errors
}

fn supersedes(error: &Diagnostic, warning: &Diagnostic) -> bool {
    error.id == warning.id && encloses(span_of(&warning.primary.place), span_of(&error.primary.place))
}

/// Maps each source of the repository to its index among the checked files, if a report can point into it.
fn index_checked_files(files: &FileSet, repository: &BuildRepository) -> BTreeMap<u32, u32> {
    let mut checked = BTreeMap::new();
    let mut renamed = BTreeMap::new();
    for (source, file) in files.sources.iter().zip(0..) {
        if files.unknown.binary_search(&file).is_ok() {
            continue;
        }
        checked.insert(file, file);
        if !repository.exists(repository.path_of(file)) {
            renamed.insert(source.text.as_str(), file);
        }
    }

    // In an earlier revision, the check knows a renamed file by its new name, and the builds by its old name. Without
    // this link, `--since` would take the file's findings for new.
    for (source, file) in repository.sources.iter().zip(0..).skip(files.sources.len()) {
        checked.extend(renamed.get(source.text.as_str()).map(|new| (file, *new)));
    }
    checked
}

/// `None` if the object is not among the `checked` files.
fn report_variable(
    variable: &UndefinedVariable,
    checked: &BTreeMap<u32, u32>,
    sources: &[Source],
) -> Option<Diagnostic> {
    let find_checked = |span: Span| checked.get(&span.file).map(|&file| Span { file, ..span });
    let source = &sources[variable.value.file as usize];
    let used_at = locate_use(variable, source);

    let mut finding = if let Some(at) = find_checked(used_at) {
        rules::report_undefined_variable(&variable.name, at)
    } else {
        // A report cannot point into a file of an unknown kind, such as a dashboard, so it points at the generator.
        let line = source.position(used_at.start).line;
        rules::report_undefined_variable(&variable.name, find_checked(variable.object)?)
            .label(format!("{}:{line} uses it", source.name))
    };
    if let Some(deployer) = find_checked(variable.deployer) {
        finding = finding.also(Place::Span(deployer), "its `postBuild` substitutes variables");
    }
    Some(finding)
}

/// Narrows a value of many lines to the first use of the variable's name.
fn locate_use(variable: &UndefinedVariable, source: &Source) -> Span {
    let value = variable.value;
    // The output of Kustomize may lead back only to the first line of a script. The search goes on after that line, or
    // a run with `--build` would report the variable at two places.
    let rest = source.text.get(value.start as usize..).unwrap_or_default();
    let following: usize = rest.split_inclusive('\n').take(MAX_SEARCHED_LINES).map(str::len).sum();
    let length = following.max(value.end.saturating_sub(value.start) as usize);
    let mut uses = list_required_variables(rest.get(..length).unwrap_or_default()).into_iter();
    let Some((offset, name)) = uses.find(|(_, name)| *name == variable.name) else {
        return value;
    };
    let start = value.start + offset as u32;
    Span {
        start,
        end: start + name.len() as u32,
        ..value
    }
}
