//! Reads the sources of a run without `--build`. The built-in engine applies their Kustomizations and deployers.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::add_output;
use super::choice::{ChosenEntries, SelectedFiles};
use super::omissions::{add_omissions, list_remote_resources};
use crate::cli::Failure;
use crate::cli::commands::source_error::to_failure;
use crate::cli::output::Console;
use crate::document::Source;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::listing::{find_kustomization, is_hidden, is_kustomization, is_yaml_or_json};
use crate::manifest_build::repository::directory_of;
use crate::manifest_build::survey::RepositorySurveyor;
use crate::manifest_build::{BuildRepository, BuildRunner, FormerFiles};
use crate::report::one_line;
use crate::state::running::{FileUses, RunningSources};
use crate::state::{kustomize, split_prefix};

/// A larger file is a dump, which is not parsed a second time.
const MAX_MANIFEST_BYTES: u64 = 4 << 20;
const DEPLOYER_APIS: [&str; 3] = ["fluxcd.io/v", "fluxcd.controlplane.io/v", "argoproj.io/v"];

/// Adds what the paths deploy, and returns the files that the built-in engine has read.
pub(in crate::cli::commands) fn read_sources(
    sources: &mut RunningSources,
    paths: &[String],
    console: &mut Console,
) -> Result<Vec<Source>, Failure> {
    let groups = group_by_repository(paths)
        .into_iter()
        .filter(RepositorySources::needs_survey);
    let surveyed: Vec<ChosenEntries> = groups.map(RepositorySources::survey).collect::<Result<_, _>>()?;

    // These gaps come first, because the refusal of sources without a workload shows only the first.
    let mut uses = FileUses::new();
    for entries in &surveyed {
        add_omissions(sources, entries);
        uses.extend(entries.classify_files());
        for entry in &entries.of_kustomize {
            for address in list_remote_resources(&entries.repository, entry) {
                console.print_stderr(&format!("note: Kustomize downloads {}\n", one_line(&address)));
            }
        }
    }
    sources.read_all(paths, &uses).map_err(|problem| to_failure(&problem))?;

    // Of two definitions the last counts, and a dump knows more about an object than its manifest does.
    let as_written = std::mem::take(&mut sources.objects);
    let mut read = Vec::new();
    for entries in surveyed {
        let files = Arc::<[Source]>::from(entries.repository.sources);
        for entry in entries.built {
            if sources.is_in_skipped_directory(&entry.path) {
                continue;
            }
            entry.expanded.write_outputs();
            for output in entry.expanded.outputs {
                add_output(sources, output, &entry.expanded.installed, &files);
            }
        }
        read.extend_from_slice(&files);
    }
    sources.objects.extend(as_written);
    Ok(read)
}

/// The sources that lie in one repository.
struct RepositorySources {
    repository: BuildRepository,
    selection: SelectedFiles,
}

/// Leaves out standard input, pipes and paths that do not exist.
fn group_by_repository(paths: &[String]) -> Vec<RepositorySources> {
    let mut groups: BTreeMap<PathBuf, RepositorySources> = BTreeMap::new();
    for source in paths.iter().filter(|source| *source != "-") {
        let path = Path::new(split_prefix(source).1).canonicalize();
        let Some(path) = path.ok().filter(|path| path.is_file() || path.is_dir()) else {
            continue;
        };
        let repository = BuildRepository::new(std::slice::from_ref(&path), &[], FormerFiles::new());
        let group = groups
            .entry(repository.top.clone())
            .or_insert_with(|| RepositorySources {
                repository,
                selection: SelectedFiles::default(),
            });
        group.add_source(path);
    }
    groups.into_values().collect()
}

impl RepositorySources {
    fn add_source(&mut self, path: PathBuf) {
        let selection = &mut self.selection;
        let kustomization = find_kustomization(&self.repository, &path);
        if let Some(file) = kustomization.filter(|_| kustomize::changes_files(&path)) {
            selection.files.insert(file.clone());
            selection.unconfined.insert(file);
        } else {
            let walk = walkdir::WalkDir::new(&path).into_iter().filter_entry(is_searched);
            let files = walk.flatten().filter(is_small_manifest);
            selection.files.extend(files.map(walkdir::DirEntry::into_path));
        }
        selection.named.insert(path);
    }

    /// Without a Kustomization or a deployer, every file is deployed as it is written.
    fn needs_survey(&self) -> bool {
        let may_have_deployer = |path: &PathBuf| {
            let text = self.repository.peek_text(path).unwrap_or_default();
            DEPLOYER_APIS.iter().any(|api| text.contains(api))
        };
        let files = &self.selection.files;
        files.iter().any(|path| is_kustomization(path)) || files.iter().any(may_have_deployer)
    }

    fn survey(self) -> Result<ChosenEntries, Failure> {
        let Self {
            mut repository,
            mut selection,
        } = self;
        selection.files.retain(|path| {
            let manifest = repository.manifest(path);
            // A dump already has the objects that its deployers have deployed.
            let is_dump = manifest.objects().any(|object| object.at("metadata.uid").is_set());
            is_kustomization(path) || !is_dump && manifest.objects().next().is_some()
        });

        let runner = BuildRunner::built_in();
        let mut ignore_progress = |_| {};
        let surveyor = RepositorySurveyor::new(&mut repository, &runner, selection.files.iter(), &mut ignore_progress);
        let survey = surveyor.finish(Vec::new(), None)?;
        Ok(ChosenEntries::choose(repository, selection, survey.entries))
    }
}

fn is_searched(entry: &walkdir::DirEntry) -> bool {
    let is_in_chart = || directory_of(entry.path()).join("Chart.yaml").is_file();
    entry.depth() == 0 || !is_hidden(entry.path()) && !is_in_chart()
}

fn is_small_manifest(entry: &walkdir::DirEntry) -> bool {
    let is_small = || entry.metadata().is_ok_and(|file| file.len() <= MAX_MANIFEST_BYTES);
    entry.file_type().is_file() && is_yaml_or_json(entry.path()) && is_small()
}
