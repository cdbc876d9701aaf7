//! The arguments of `charts`.

use std::path::PathBuf;

use clap::Args;

/// Arguments of `charts`.
#[derive(Debug, Args)]
pub struct ChartsArgs {
    /// The directory from which a cluster syncs, or a chart. Several paths are one cluster.
    #[arg(required = true, value_name = "ENTRY")]
    pub entry: Vec<PathBuf>,
    /// The directory for the copies of remote charts. `--pull` creates it.
    #[arg(long, value_name = "DIR")]
    pub charts: PathBuf,
    /// Download the missing charts. Helm contacts the hosts that the files name, with your logins, so use this flag
    /// only on a revision that you trust.
    #[arg(long)]
    pub pull: bool,
    /// A values file for an entry that is a chart. Repeatable; a later file wins.
    #[arg(long, value_name = "FILE")]
    pub values: Vec<PathBuf>,
    /// Only the charts for this Argo CD destination or Flux `kubeConfig`. Default: those of all clusters.
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// The time limit of each build: seconds, or a duration such as `2m`.
    #[arg(long, value_name = "SECONDS", default_value_t = super::build::DEFAULT_BUILD_SECONDS)]
    #[arg(value_parser = super::parse_seconds)]
    pub build_timeout: u64,
}
