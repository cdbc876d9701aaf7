//! The arguments that select a running system in place of a blueprint.

use std::path::PathBuf;

use clap::{ArgGroup, Args};

use super::build::BuildArgs;
use crate::blueprint::units::{Duration, UnitError};

const HEADING: &str = "A running system";

/// The sources of `assess` and `graph`, and what the user adds to them.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("system").args(["from", "live"]).multiple(true).conflicts_with("files"))]
pub struct RunningArgs {
    /// Read these sources instead of a blueprint: the output of `kubectl get … -o yaml` (or json) or `helm template`,
    /// a directory of manifests, or Terraform's state. `-` means standard input.
    #[arg(long, value_name = "SOURCE", num_args = 1.., help_heading = HEADING)]
    pub from: Vec<String>,
    /// Read a namespace of a running cluster. hagen only lists objects, and never reads Secrets.
    #[arg(long, help_heading = HEADING)]
    pub live: bool,
    /// The namespace. Default: the context's with `--live`, otherwise all but Kubernetes' own.
    #[arg(short, long, value_name = "NAME", requires = "system", help_heading = HEADING)]
    pub namespace: Option<String>,
    /// The context of the kubeconfig for `--live`. Default: the current one.
    #[arg(long, value_name = "NAME", requires = "live", help_heading = HEADING)]
    pub context: Option<String>,
    /// The timeout of each request to the cluster, and of the login.
    #[arg(long, value_name = "DURATION", value_parser = super::parse_duration, default_value = "30s")]
    #[arg(help_heading = HEADING)]
    pub timeout: std::time::Duration,
    /// Add what the sources do not show, such as objectives, dependencies and backups. Repeatable; a later file wins.
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    pub overlay: Vec<PathBuf>,
    /// Add or replace rows of the catalog of operators, backup tools, storage drivers and engines. Repeatable.
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    pub catalog: Vec<PathBuf>,
    /// The longest outage that you accept, such as `30m`. It replaces `objectives.rto`.
    #[arg(long, value_name = "DURATION", value_parser = parse_target, help_heading = HEADING)]
    pub rto: Option<Duration>,
    /// The most data that you may lose, such as `5m`. It replaces `objectives.rpo`.
    #[arg(long, value_name = "DURATION", value_parser = parse_target, help_heading = HEADING)]
    pub rpo: Option<Duration>,
    /// State that the cluster is at one site, so that the RTO and the RPO do not cover the loss of a zone. It sets
    /// `singleSite: true` in the region.
    #[arg(long, help_heading = HEADING)]
    pub single_site: bool,
    #[command(flatten)]
    pub(crate) build: BuildArgs,
}

impl RunningArgs {
    pub(crate) const fn has_sources(&self) -> bool {
        self.live || !self.from.is_empty()
    }
}

pub(super) fn parse_target(text: &str) -> Result<Duration, String> {
    if text == "0" {
        Ok(Duration::from_secs(0))
    } else {
        text.parse().map_err(|error: UnitError| error.to_string())
    }
}
