//! The arguments of `import`.

use std::path::PathBuf;

use clap::Args;

use super::build::BuildArgs;
use super::running::parse_target;
use crate::blueprint::units::Duration;

/// Arguments of `import`.
#[derive(Debug, Args)]
pub struct Import {
    /// The output of `kubectl get … -o yaml` (or json) or `helm template`, a directory of manifests, Terraform's state,
    /// or the output of `aws route53 list-resource-record-sets` or `patronictl show-config`. `-` means standard input.
    #[arg(value_name = "DUMP", required_unless_present = "live")]
    pub dumps: Vec<String>,
    /// Read the namespace from a running cluster. hagen only lists objects, and never reads Secrets.
    #[arg(long)]
    pub live: bool,
    /// The context of the kubeconfig for `--live`. Default: the current one.
    #[arg(long, value_name = "NAME", requires = "live")]
    pub context: Option<String>,
    /// The timeout of each request to the cluster, and of the login.
    #[arg(long, value_name = "DURATION", value_parser = super::parse_duration, default_value = "30s")]
    pub timeout: std::time::Duration,
    /// Add or replace rows of the catalog of operators, backup tools, storage drivers and engines. Repeatable.
    #[arg(long, value_name = "FILE")]
    pub catalog: Vec<PathBuf>,
    /// The namespace to import. Default: the context's with `--live`, otherwise the one with the most workloads.
    /// Objects without a namespace are treated as part of it.
    #[arg(short, long, value_name = "NAME")]
    pub namespace: Option<String>,
    /// Import workloads as managed services, with a `kubernetes` block instead of `adopted`. They gain hagen's
    /// protections, and their pods restart. A workload that hagen cannot manage stays adopted. CloudNativePG
    /// Clusters are taken over in place, under `postgres`. For any other PostgreSQL, hagen proposes a migration in
    /// the overlay NAME.migration.yaml, beside the file of `--output`.
    #[arg(long)]
    pub managed: bool,
    /// The longest outage that you accept, such as `30m`. It becomes `objectives.rto`, which `check` needs.
    #[arg(long, value_name = "DURATION", value_parser = parse_rto)]
    pub rto: Option<Duration>,
    /// The most data that you may lose, such as `5m`. It becomes `objectives.rpo`, which `check` needs.
    #[arg(long, value_name = "DURATION", value_parser = parse_target)]
    pub rpo: Option<Duration>,
    /// State that the cluster is at one site, so that the RTO and the RPO do not cover the loss of a zone. It sets
    /// `singleSite: true` in the region.
    #[arg(long)]
    pub single_site: bool,
    /// The file to write, instead of standard output. hagen does not overwrite a file.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) build: BuildArgs,
}

/// Refuses zero here, because BP162 would refuse it only after the file is written.
fn parse_rto(text: &str) -> Result<Duration, String> {
    let rto = parse_target(text)?;
    if rto.millis() == 0 {
        return Err("an RTO of zero cannot be met; give the longest outage that you accept, such as `30m`".to_owned());
    }
    Ok(rto)
}
