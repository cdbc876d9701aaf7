//! The arguments with which `assess`, `graph` and `import` read a repository of Flux or Argo CD.

use std::path::PathBuf;

use clap::Args;

const HEADING: &str = "A Flux or Argo CD repository";
pub(crate) const DEFAULT_BUILD_SECONDS: u64 = 60;

/// `--build` and its options.
#[derive(Debug, Args)]
pub(crate) struct BuildArgs {
    /// Treat the sources as the directory from which a cluster syncs. hagen runs Kustomize and Helm on it, and on
    /// everything that its Flux and Argo CD objects deploy. A build gets no downloads, plugins or credentials.
    #[arg(long = "build", help_heading = HEADING)]
    pub is_enabled: bool,
    /// A directory with copies of the remote charts, which `hagen charts` fills.
    #[arg(long, value_name = "DIR", requires = "is_enabled", help_heading = HEADING)]
    pub charts: Option<PathBuf>,
    /// Read what is deployed to this other cluster, which an Argo CD `destination` or a Flux `kubeConfig` names.
    #[arg(long, value_name = "NAME", requires = "is_enabled", help_heading = HEADING)]
    pub cluster: Option<String>,
    /// A values file for a source that is a Helm chart. Repeatable; a later file wins.
    #[arg(long, value_name = "FILE", requires = "is_enabled", help_heading = HEADING)]
    pub values: Vec<PathBuf>,
    /// The time limit of each run of Kustomize or Helm: seconds, or a duration such as `2m`.
    #[arg(long, value_name = "SECONDS", default_value_t = DEFAULT_BUILD_SECONDS, requires = "is_enabled")]
    #[arg(value_parser = super::parse_seconds, help_heading = HEADING)]
    pub build_timeout: u64,
}
