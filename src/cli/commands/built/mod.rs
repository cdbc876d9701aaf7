//! Reads the repositories among the sources of `assess`, `graph` and `import`.
//!
//! With `--build`, the sources are one `entry`. Without that flag, the entries are `inferred`.

mod choice;
mod conditions;
mod entry;
mod gaps;
pub(super) mod inferred;
mod omissions;
mod secret_values;
mod suggestions;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use serde_json::Value;

use super::source_error::to_failure;
use crate::cli::Failure;
use crate::cli::args::build::BuildArgs;
use crate::cli::build_progress::ProgressLine;
use crate::cli::output::Console;
use crate::document::Source;
use crate::kubernetes::deployers::DeployerType;
use crate::manifest_build::{
    self, BuildEngine, BuildEntry, BuildOutput, BuildOwner, BuildRepository, BuildRunner, ChartDirectory,
    ClusterChoice, DeployedName, FormerFiles,
};
use crate::state::running::RunningSources;
use crate::state::running::built::BuiltText;
use crate::state::running::unread::UnreadPart;
pub(super) use gaps::print_notes;

pub(super) fn lacks_entry() -> Failure {
    Failure::new("`--build` needs a directory or a manifest as a source")
        .hint("name the directory from which the cluster syncs, as in `hagen assess --from clusters/prod --build`")
}

/// Adds what the paths deploy, and returns the files of the repository that were read.
pub(super) fn read_sources(
    sources: &mut RunningSources,
    paths: &[String],
    args: &BuildArgs,
    console: &mut Console,
) -> Result<Arc<[Source]>, Failure> {
    // These come first, so that a mistyped name is reported before the long builds.
    let divided = entry::divide_sources(paths)?;
    for file in &divided.plain_files {
        if paths.contains(file) {
            sources.read_plain_file(file).map_err(|problem| to_failure(&problem))?;
        } else if let Err(problem) = sources.read_found_file(file, Path::new(file)) {
            sources.gaps.push(problem);
            sources.unread_parts.extend(UnreadPart::from_files(Path::new(file)));
        }
    }
    if divided.entry.is_empty() {
        return Err(lacks_entry());
    }

    let mut repository = BuildRepository::new(&divided.entry, &[], FormerFiles::default());
    repository.accepts_gaps = true;
    if let Some(directory) = &args.charts {
        repository.charts = ChartDirectory::open(directory)?;
    }
    let entry = BuildEntry {
        paths: divided.entry,
        values: args.values.clone(),
        clusters: args.cluster.clone().map_or(ClusterChoice::Own, ClusterChoice::Named),
        ..BuildEntry::default()
    };
    let mut runner = BuildRunner::new(args.build_timeout);
    runner.engine = BuildEngine::ProgramsOrBuiltIn(BTreeMap::new());
    let mut progress = ProgressLine::new(console);
    let expanded = manifest_build::expand_entry(&mut repository, &runner, &entry, &mut |step| {
        progress.show(step.finished, step.known)
    });
    drop(progress);

    let files = Arc::<[Source]>::from(repository.sources);
    gaps::add_gaps(sources, &expanded, &files);
    if let Some(error) = expanded.error.clone() {
        print_notes(&sources.build, console);
        return Err(error.into());
    }

    // Of two definitions the last counts, and a dump knows more about an object than its manifest does.
    let dumped = std::mem::take(&mut sources.objects);
    expanded.write_outputs();
    for output in expanded.outputs {
        add_output(sources, output, &expanded.installed, &files);
    }
    secret_values::replace_secret_values(&mut sources.objects, &expanded.secrets)?;
    sources.objects.extend(dumped);
    Ok(files)
}

/// A deployer that was not built stays among the objects, because its chart may be a datastore.
fn add_output(
    sources: &mut RunningSources,
    output: BuildOutput,
    installed: &BTreeSet<BuildOwner>,
    files: &Arc<[Source]>,
) {
    let cluster = output.cluster.clone();
    let has_unknown_condition = output.has_unknown_condition;
    let is_installed = |object: &Value| {
        let owner = || BuildOwner::InCluster(cluster.clone(), DeployedName::of(object));
        DeployerType::of(object).is_some() && installed.contains(&owner())
    };
    let text = Source::new(&output.label, &output.files().sources[0].text);
    let files = Arc::clone(files);
    let origin = BuiltText {
        // The label of a part of the entry is its path.
        deployer: Some(output.label.clone()).filter(|label| !Path::new(label).exists()),
        trace: Box::new(move |span| gaps::locate(&files, output.source_span(&files, span))),
    };
    match sources.add_built(text, origin) {
        Ok(mut objects) => {
            objects.retain(|object| !is_installed(&object.value));
            if has_unknown_condition {
                objects.iter_mut().for_each(conditions::doubt_settings);
            }
            sources.objects.extend(objects);
        }
        Err(problem) => sources.gaps.push(problem),
    }
}
