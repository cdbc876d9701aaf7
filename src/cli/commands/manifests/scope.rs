//! Selects the files of a comparison: all that the configuration of either revision selects.

use std::path::Path;

use crate::cli::args::Diff;
use crate::cli::args::manifests::ManifestArgs;
use crate::cli::chart_settings::ChartSettings;
use crate::cli::commands::since::InputHistory;
use crate::cli::config::FormerConfig;
use crate::cli::config_name::NAME;
use crate::cli::excluded::ExcludedNames;
use crate::cli::paths;
use crate::diff::handwritten::sides::ManifestSides;
use crate::diff::handwritten::unwatched::find_unwatched_data;
use crate::diff::{Difference, ManifestLine};

pub(super) struct ComparedScope<'a> {
    /// The options with which both sides are read.
    pub options: ManifestArgs,
    current: &'a ManifestArgs,
    former: FormerScope,
}

enum FormerScope {
    /// The revision selected the same files, or none.
    Covered,
    Other(Box<ManifestArgs>),
    /// Holds the reason.
    Unknown(String),
}

impl<'a> ComparedScope<'a> {
    pub(super) fn new(args: &'a Diff, history: &InputHistory) -> Self {
        let former = match FormerConfig::read(&args.blueprint.config, history) {
            Ok(config) if config.is_changed => {
                let mut former = config.diff_arguments(args).manifests;
                let paths = former.paths.get_or_insert_default();
                if paths.is_empty() {
                    paths.clone_from(&former.entries);
                }
                paths.retain(|path| path.exists() || history.has_changed_former_file(path));
                if paths.is_empty() {
                    FormerScope::Covered
                } else {
                    FormerScope::Other(Box::new(former))
                }
            }
            Ok(_) => FormerScope::Covered,
            Err(invalid) => FormerScope::Unknown(invalid.to_string()),
        };

        let current = &args.manifests;
        let options = match &former {
            FormerScope::Other(former) => join_options(current, former, history),
            FormerScope::Covered | FormerScope::Unknown(_) => current.clone(),
        };
        Self {
            options,
            current,
            former,
        }
    }

    /// What the change of the configuration hides from the gate.
    pub(super) fn review(&self, sides: &ManifestSides) -> Vec<Difference> {
        match &self.former {
            FormerScope::Covered => Vec::new(),
            FormerScope::Other(former) => {
                find_unwatched_data(sides, |file| selects(former, file) && !selects(self.current, file))
            }
            FormerScope::Unknown(reason) => {
                let why = format!("hagen cannot tell which files the base revision selected, because {reason}");
                let line = ManifestLine {
                    file: NAME.to_owned(),
                    line: 1,
                };
                let difference = Difference::needing_review(NAME, "the configuration".to_owned(), &why);
                vec![Difference { line, ..difference }]
            }
        }
    }
}

fn selects(options: &ManifestArgs, file: &Path) -> bool {
    let named = options.paths.as_deref().unwrap_or_default();
    let places = named.iter().map(|path| paths::normalize(path)).collect();
    paths::is_within(file, &places)
        && !options.excluded.has(file)
        && !ExcludedNames::new(options.exclude_directories.as_deref(), named).has(file)
}

fn join_options(current: &ManifestArgs, former: &ManifestArgs, history: &InputHistory) -> ManifestArgs {
    let mut joined = current.clone();
    let named = current.paths.as_deref().unwrap_or_default();
    joined.paths = Some(paths::join_lists(named, former.paths.iter().flatten()));
    joined.exclude_directories = Some(ExcludedNames::shared_names(
        current.exclude_directories.as_deref(),
        former.exclude_directories.as_deref(),
    ));
    joined.require_coverage |= former.require_coverage;

    // `diff` of the blueprint rates a blueprint or an output that the change deletes or creates.
    let mut former_excluded = former.excluded.clone();
    for path in former.excluded.added_paths().iter().filter(|path| !path.exists()) {
        joined.excluded.add_path(path);
    }
    for path in current.excluded.added_paths() {
        if !history.changed_below(path).is_empty() && !history.has_changed_former_file(path) {
            former_excluded.add_path(path);
        }
    }
    joined.excluded.limit_to(former_excluded);

    let existed = |path: &Path| path.exists() || history.has_changed_former_file(path);
    let entries = former.entries.iter().filter(|entry| existed(entry));
    joined.entries.extend(entries.cloned());
    // A chart cannot be rendered with values that the change has deleted.
    let has_values = |chart: &&ChartSettings| chart.values.iter().all(|file| chart.directory.join(file).exists());
    joined.charts.extend(former.charts.iter().filter(has_values).cloned());
    joined
}
