//! The arguments of `preflight`.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueEnum};

/// Arguments of `preflight`.
#[derive(Debug, Args)]
pub struct Preflight {
    /// The blueprint.
    #[command(flatten)]
    pub blueprint: super::Blueprint,
    /// Only this region.
    #[arg(long, value_name = "REGION")]
    pub region: Vec<String>,
    /// The context of the kubeconfig. Repeat the flag for several regions. Default: the region's `kubeContext`, or the
    /// current context if hagen checks only one region.
    #[arg(long, value_name = "[REGION=]NAME", value_parser = NonEmptyStringValueParser::new())]
    pub context: Vec<String>,
    /// Accept the unknown results of a topic, such as 'zone', or those that mention a word: 'operator:Istio'.
    /// They stay in the output. A problem or an unreachable cluster is never accepted.
    #[arg(long, value_name = "TOPIC[:WORD]")]
    pub accept_unknown: Vec<String>,
    /// A directory of templates. Each replaces the built-in template with the same path.
    #[arg(long, value_name = "DIR")]
    pub templates: Option<PathBuf>,
    /// The timeout of each request to a cluster, and of the login.
    #[arg(long, value_name = "DURATION", value_parser = super::parse_duration, default_value = "15s")]
    pub timeout: std::time::Duration,
    /// The output format.
    #[arg(long, value_enum, default_value_t, value_name = "FORMAT")]
    pub format: PreflightFormat,
}

/// The format of the results of `preflight`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum PreflightFormat {
    /// Human-readable text.
    #[default]
    Human,
    /// One JSON document.
    Json,
}
