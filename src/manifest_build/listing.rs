//! Lists the manifests of a directory that has no Kustomization.

use std::path::{Path, PathBuf};

use ignore::gitignore::{Gitignore, GitignoreBuilder};

pub(crate) use super::manifest::is_kustomization;
use super::program::MAX_INPUT_ENTRIES;
use super::repository::{BuildRepository, BuildResult, directory_of, failed};
use crate::document::Span;
use crate::scan::coverage::KUSTOMIZATION_NAMES;

const MAX_DEPTH: usize = 40;

/// The YAML files that Flux leaves out of an artifact, unless the source sets `spec.ignore`.
const IGNORED_BY_FLUX: &str = ".github/ .circleci/ .travis.yml .gitlab-ci.yml appveyor.yml .drone.yml cloudbuild.yaml \
    codeship-services.yml codeship-steps.yml .goreleaser.yml .sops.yaml .flux.yaml";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum WalkStep {
    List,
    Enter,
    Skip,
}

pub(crate) fn find_kustomization(repository: &BuildRepository, directory: &Path) -> Option<PathBuf> {
    let mut paths = KUSTOMIZATION_NAMES.iter().map(|name| directory.join(name));
    paths.find(|path| repository.is_file(path))
}

pub(crate) fn is_chart(repository: &BuildRepository, directory: &Path) -> bool {
    repository.is_file(&directory.join("Chart.yaml"))
}

pub(crate) fn is_yaml_or_json(path: &Path) -> bool {
    has_extension(path, &["yaml", "yml", "json"]) || is_kustomization(path)
}

/// Whether Helm reads a file as a template or a dependency of a chart.
pub(crate) fn is_chart_part(repository: &BuildRepository, path: &Path) -> bool {
    let inside = path.ancestors().take_while(|above| *above != repository.top);
    let mut parts = inside.filter(|above| above.file_name().is_some_and(|it| it == "templates" || it == "charts"));
    parts.any(|part| is_chart(repository, directory_of(part)))
}

pub(crate) fn is_hidden(path: &Path) -> bool {
    path.file_name()
        .is_some_and(|name| name.to_string_lossy().starts_with('.'))
}

pub(crate) fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension()
        .is_some_and(|own| extensions.iter().any(|other| own == *other))
}

/// The paths below a directory that `choose` lists, in sorted order.
pub(super) fn walk(
    repository: &BuildRepository,
    directory: &Path,
    at: Span,
    choose: impl Fn(&Path) -> WalkStep,
) -> BuildResult<Vec<PathBuf>> {
    let mut listed = Vec::new();
    let mut open = vec![(directory.to_path_buf(), 0)];
    let mut count = 0;
    while let Some((directory, depth)) = open.pop() {
        repository.confine(&directory, at)?;
        let names = repository.list(&directory);
        count += names.len();
        if count > MAX_INPUT_ENTRIES || depth >= MAX_DEPTH {
            let title = format!("the directory has more than {MAX_INPUT_ENTRIES} files or {MAX_DEPTH} levels");
            return Err(failed(
                at,
                title,
                "name a smaller directory, or remove the link that forms a loop",
            ));
        }
        for name in names.iter().filter(|name| *name != ".git") {
            let path = directory.join(name);
            match choose(&path) {
                WalkStep::List => listed.push(path),
                WalkStep::Enter => open.push((path, depth + 1)),
                WalkStep::Skip => {}
            }
        }
    }
    listed.sort();
    Ok(listed)
}

/// The resources of the Kustomization that Flux generates: YAML files, and directories with a Kustomization.
pub(super) fn list_flux_resources(
    repository: &BuildRepository,
    directory: &Path,
    at: Span,
) -> BuildResult<Vec<PathBuf>> {
    walk(repository, directory, at, |path| {
        let is_file = repository.is_file(path);
        if is_file && has_extension(path, &["yaml", "yml"]) || find_kustomization(repository, path).is_some() {
            WalkStep::List
        } else if is_file {
            WalkStep::Skip
        } else {
            WalkStep::Enter
        }
    })
}

/// Removes the paths that are not in Flux's artifact of `root`. `patterns` is the `spec.ignore` of the source.
pub(super) fn remove_ignored(
    repository: &mut BuildRepository,
    root: &Path,
    patterns: Option<&str>,
    paths: &mut Vec<PathBuf>,
) {
    let mut directories: Vec<&Path> = paths.iter().flat_map(|path| path.ancestors().skip(1)).collect();
    directories.retain(|directory| directory.starts_with(root));
    // A later matcher wins, so a directory must follow its parent.
    directories.sort();
    directories.dedup();
    let defaults = IGNORED_BY_FLUX.split(' ').filter(|_| patterns.is_none());
    let mut matchers = vec![compile_patterns(root, defaults)];
    for directory in directories {
        if let Ok((_, bytes)) = repository.read(&directory.join(".sourceignore"), Span::default()) {
            matchers.push(compile_patterns(directory, String::from_utf8_lossy(&bytes).lines()));
        }
    }
    matchers.push(compile_patterns(root, patterns.unwrap_or_default().lines()));
    paths.retain(|path| !is_ignored(&matchers, path, !repository.is_file(path)));
}

fn is_ignored(matchers: &[Gitignore], path: &Path, is_directory: bool) -> bool {
    let around = matchers.iter().filter(|matcher| path.starts_with(matcher.path()));
    let mut matches = around.map(|matcher| matcher.matched_path_or_any_parents(path, is_directory));
    matches
        .rfind(|found| !found.is_none())
        .is_some_and(|found| found.is_ignore())
}

fn compile_patterns<'a>(directory: &Path, lines: impl Iterator<Item = &'a str>) -> Gitignore {
    let mut builder = GitignoreBuilder::new(directory);
    for line in lines {
        // An invalid pattern matches nothing.
        let _ = builder.add_line(None, line);
    }
    builder.build().unwrap_or_else(|_| Gitignore::empty())
}
