//! The arguments of `diff --files`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};

use super::running::parse_target;
use crate::blueprint::units::Duration;
use crate::cli::chart_settings::ChartSettings;
use crate::cli::excluded::{Excluded, ExcludedNames};

/// The arguments of `diff` that need a blueprint or a live system. `files` is the blueprint itself.
const BLUEPRINT_ARGUMENTS: [&str; 16] = [
    "files",
    "environment",
    "live",
    "endpoints",
    "timeout",
    "metrics",
    "push",
    "previous",
    "field_manager",
    "change_budget",
    "ready",
    "show_unmanaged",
    "region",
    "only",
    "skip",
    "templates",
];

/// The arguments that have no meaning without `--files`.
const MANIFEST_ARGUMENTS: [&str; 10] = [
    "exclude",
    "exclude_directories",
    "catalog",
    "require_coverage",
    "build",
    "entries",
    "chart_directory",
    "build_timeout",
    "rto",
    "rpo",
];

/// Selects the hand-written manifests, and says how to read them.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Hand-written manifests")]
#[command(group(
    ArgGroup::new("manifests")
        .args(MANIFEST_ARGUMENTS)
        .multiple(true)
        .requires("paths")
        .conflicts_with_all(BLUEPRINT_ARGUMENTS)
))]
pub(crate) struct ManifestArgs {
    /// Rate a change to the Kubernetes manifests in these files or directories, instead of a blueprint. hagen compares
    /// them with the merge base of `HEAD` and `--against git:REVISION`. Uncommitted changes count too. Default: the
    /// paths in `.hagen.yaml`. See docs/changes.md.
    #[arg(long = "files", value_name = "PATH", num_args = 0.., conflicts_with_all = BLUEPRINT_ARGUMENTS)]
    pub paths: Option<Vec<PathBuf>>,
    /// Skip the files that match this pattern (`.gitignore` syntax).
    #[arg(long, value_name = "PATTERN")]
    pub exclude: Vec<String>,
    /// Skip the directories of these names below the paths; `--exclude-directories=` skips none. Default:
    /// `examples,fixtures,node_modules,samples,testdata,third_party,vendor`.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = ExcludedNames::parse_name)]
    pub exclude_directories: Option<Vec<String>>,
    /// Add or replace rows of the catalog of operators, backup tools, storage drivers and engines. Repeatable.
    #[arg(long, value_name = "FILE")]
    pub catalog: Vec<PathBuf>,
    /// Exit with 1 if a changed file, or the objectives, could not be compared.
    #[arg(long)]
    pub require_coverage: bool,
    /// Run `kustomize` (or `kubectl kustomize`) and `helm` on both revisions, and compare their output. A build gets
    /// no downloads, plugins, credentials or files outside the repository.
    #[arg(long)]
    pub build: bool,
    /// The directory from which Flux or Argo CD syncs a cluster. Repeat the flag for each cluster. Default: `entries`
    /// in `.hagen.yaml`. See docs/gitops.md.
    #[arg(long = "entry", value_name = "DIR", requires = "build")]
    pub entries: Vec<PathBuf>,
    /// The directory with local copies of remote Helm charts. `hagen charts` fills it.
    #[arg(long = "charts", value_name = "DIR", requires = "build")]
    pub chart_directory: Option<PathBuf>,
    /// The time limit of each run of Kustomize or Helm: seconds, or a duration such as `2m`.
    #[arg(long, value_name = "SECONDS", default_value_t = super::build::DEFAULT_BUILD_SECONDS, requires = "build")]
    #[arg(value_parser = super::parse_seconds)]
    pub build_timeout: u64,
    /// With `--fail-on-regression`: the longest outage of a datastore that you accept, such as `30m`. Default: any
    /// outage that ends.
    #[arg(long, value_name = "DURATION", value_parser = parse_target, requires = "fail_on_regression")]
    pub rto: Option<Duration>,
    /// With `--fail-on-regression`: the most data that you may lose, such as `5m`. Default: anything but all of it.
    #[arg(long, value_name = "DURATION", value_parser = parse_target, requires = "fail_on_regression")]
    pub rpo: Option<Duration>,
    /// The excluded paths, by the flags or by the configuration.
    #[arg(skip)]
    pub excluded: Excluded,
    /// The charts and values that the configuration names.
    #[arg(skip)]
    pub charts: Vec<ChartSettings>,
}
