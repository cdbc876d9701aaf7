//! Finds the variables for which a Flux Kustomization has no value, although the files show all its sources.

use std::collections::BTreeSet;
use std::path::Path;

use super::listing::{WalkStep, is_hidden, is_kustomization, is_yaml_or_json, walk};
use super::record::UndefinedVariable;
use super::repository::BuildRepository;
use super::runner::BuildRunner;
use super::survey::RepositorySurveyor;
use crate::document::Span;

/// Follows the deployers of the whole repository with the built-in engine, because a Flux Kustomization in any
/// directory may patch further sources into the `postBuild` of another.
///
/// `None` if the repository is past a limit of the engine.
pub(crate) fn find_undefined_variables(repository: &mut BuildRepository) -> Option<BTreeSet<UndefinedVariable>> {
    let choose = |path: &Path| choose_step(repository, path);
    let files = walk(repository, &repository.top, Span::default(), choose).ok()?;

    let runner = BuildRunner::built_in();
    let mut ignore_progress = |_| {};
    let surveyor = RepositorySurveyor::new(repository, &runner, files.iter(), &mut ignore_progress);
    let entries = surveyor.finish(Vec::new(), None).ok()?.entries.into_iter();
    Some(entries.flat_map(|entry| entry.expanded.undefined_variables).collect())
}

/// Lists only the files that may lead to a Flux Kustomization or give it variables. Their builds read the others.
fn choose_step(repository: &BuildRepository, path: &Path) -> WalkStep {
    let is_relevant = |text: String| text.contains(".toolkit.fluxcd.io/v") || text.contains("ConfigMap");
    if is_hidden(path) {
        WalkStep::Skip
    } else if repository.is_directory(path) {
        WalkStep::Enter
    } else if is_kustomization(path) || is_yaml_or_json(path) && repository.peek_text(path).is_some_and(is_relevant) {
        WalkStep::List
    } else {
        WalkStep::Skip
    }
}
