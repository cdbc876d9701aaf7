//! The arguments of `hagen assess`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::Blueprint;
use super::running::RunningArgs;
use crate::assess::state::{Load, Loss};

/// Arguments of `assess`.
#[derive(Debug, Args)]
pub struct Assess {
    #[command(flatten)]
    pub blueprint: Blueprint,
    #[command(flatten)]
    pub running: RunningArgs,
    /// Show the steps of a scenario, such as `region-loss`, with their fields and sources. `availability` and `all` work too.
    #[arg(long, value_name = "SCENARIO")]
    pub explain: Option<String>,
    /// For each field, show the range of values with which a scenario meets its objectives.
    #[arg(long, value_name = "SCENARIO", conflicts_with = "explain")]
    pub solve: Option<String>,
    /// List the built-in constants, which `assessment.constants` can replace.
    #[arg(long, conflicts_with_all = ["explain", "solve"])]
    pub constants: bool,
    /// Show the state after a loss: `zone=NAME`, `region=NAME`, `host=NAME`, or `node=ZONE` for one node there. Repeatable.
    #[arg(long, value_name = "KIND=NAME", conflicts_with_all = ["explain", "solve", "constants"])]
    pub(crate) lose: Vec<Loss>,
    /// Show what breaks first at a multiple of the declared load, such as `10x`.
    #[arg(long, value_name = "FACTOR", conflicts_with_all = ["explain", "solve", "constants"])]
    pub load: Option<Load>,
    /// Accept a conditional pass (PASS*): an objective that is met only if the missing durations are short enough.
    /// The report names each condition.
    #[arg(long, conflicts_with_all = ["constants", "lose", "load"])]
    pub accept_conditions: bool,
    /// Check accepted risks and the age of measurements against this date instead of today: `2027-06-30`.
    #[arg(long, value_name = "DATE", value_parser = super::check::parse_date)]
    pub now: Option<String>,
    /// The output format.
    #[arg(long, value_enum, default_value_t)]
    pub format: Format,
    /// Also write an HTML report with diagrams of the system and of each scenario. It is one file and needs no network.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["constants", "lose", "load"])]
    pub html: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// For a terminal.
    #[default]
    Human,
    /// For a pull request or a document.
    Markdown,
    /// Every value with its derivation; `hagen schema --assessment` prints the schema.
    Json,
}
