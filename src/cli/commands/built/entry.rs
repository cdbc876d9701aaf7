//! Divides the sources of a run with `--build` into the entry and the files that are read as they are.

use std::path::{Path, PathBuf};

use crate::cli::{Failure, paths};
use crate::manifest_build::{BuildRepository, FormerFiles};
use crate::scan::coverage::KUSTOMIZATION_NAMES;
use crate::state::running::RunningSources;
use crate::state::running::unread::UnreadPart;

const DATA_SUFFIXES: [&str; 6] = ["yaml", "yml", "json", "txt", "gz", "tfstate"];

/// What a source holds. A directory has the first of these kinds that any of its contents has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SourceContents {
    /// A Kustomization, a chart or a deployer.
    Buildable,
    Manifests,
    /// The output of `kubectl get`, Terraform or another program.
    Dump,
    Unreadable,
}

pub(super) struct DividedSources {
    pub entry: Vec<PathBuf>,
    pub plain_files: Vec<String>,
}

fn classify_file(path: &Path) -> SourceContents {
    let mut read = RunningSources::default();
    if read.read_plain_file(&path.to_string_lossy()).is_err() {
        return SourceContents::Unreadable;
    }

    let mut objects = read.objects.iter().map(|object| &object.value);
    let is_stored = |object: &serde_json::Value| object["metadata"]["uid"].is_string() || object["kind"] == "Node";
    if read.objects.is_empty() || objects.clone().any(is_stored) {
        SourceContents::Dump
    } else if objects.any(|object| UnreadPart::from_deployer(object).is_some()) {
        SourceContents::Buildable
    } else {
        SourceContents::Manifests
    }
}

/// Also collects the files of a source that needs no build.
fn classify_source(path: &Path, files: &mut Vec<String>) -> SourceContents {
    if !path.is_dir() {
        files.push(path.display().to_string());
        // A pipe can be read only once.
        return if path.is_file() {
            classify_file(path)
        } else {
            SourceContents::Dump
        };
    }
    if path.join("Chart.yaml").exists() || KUSTOMIZATION_NAMES.iter().any(|name| path.join(name).exists()) {
        return SourceContents::Buildable;
    }

    let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
    let visible = entries.filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));
    let mut children = Vec::from_iter(visible.map(|entry| entry.path()));
    children.sort();

    let mut contents = SourceContents::Unreadable;
    for child in children {
        let suffix = child.extension().unwrap_or_default();
        let is_data = child.is_file() && DATA_SUFFIXES.iter().any(|known| suffix == *known);
        if child.is_symlink() {
            // Only a build checks that a link stays inside the repository.
            contents = SourceContents::Buildable;
        } else if contents != SourceContents::Buildable && (is_data || child.is_dir()) {
            contents = contents.min(classify_source(&child, files));
        }
    }
    contents
}

pub(super) fn divide_sources(sources: &[String]) -> Result<DividedSources, Failure> {
    let mut classified = Vec::new();
    for source in sources {
        let mut files = Vec::new();
        let contents = classify_source(Path::new(source), &mut files);
        classified.push((contents, PathBuf::from(source), files));
    }

    // The first source that needs a build chooses the repository, wherever it stands among the arguments.
    classified.sort_by_key(|(contents, ..)| *contents);
    let first = Vec::from_iter(classified.first().map(|(_, path, _)| path.clone()));
    let top = BuildRepository::new(&first, &[], FormerFiles::default()).top;

    let mut entry = Vec::new();
    let mut plain_files = Vec::new();
    for (contents, path, files) in classified {
        let is_inside = paths::normalize(&path).starts_with(&top);
        match contents {
            SourceContents::Buildable if !is_inside => {
                let why = format!("{} needs a build, but lies outside {}", path.display(), top.display());
                return Err(Failure::new(why)
                    .hint("`--build` reads one repository; render this source yourself, and name the output"));
            }
            SourceContents::Buildable => entry.push(path),
            SourceContents::Manifests if is_inside => entry.push(path),
            SourceContents::Unreadable if is_inside && path.is_dir() => entry.push(path),
            SourceContents::Manifests | SourceContents::Dump | SourceContents::Unreadable => plain_files.extend(files),
        }
    }
    Ok(DividedSources { entry, plain_files })
}
