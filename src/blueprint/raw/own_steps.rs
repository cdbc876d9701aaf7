//! The steps that a team adds to a recovery.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Name;
use crate::blueprint::units::Duration;

/// A step for something that hagen does not manage. Its programs run without a shell, in the directory of the
/// blueprint, and their output is not kept. `{from}` is the region that is lost or left, `{to}` the primary region
/// afterwards, and `{new}` the region that is built. `{fromContext}`, `{toContext}`, `{newContext}` and `{namespace}`
/// are for kubectl.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"name": "names", "phase": "dns", "check": ["./dns", "is", "{to}"]}]))]
pub(crate) struct OwnStep {
    /// The last part of the step's id.
    #[schemars(extend("examples" = ["names"]))]
    pub name: Name,
    /// When the step runs.
    pub phase: OwnPhase,
    /// The program and its arguments. It runs only if `check` fails. Without it, the step is manual.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = super::text::LINE)))]
    #[schemars(extend("examples" = [["./dns", "move", "{from}", "{to}"]]))]
    pub run: Vec<String>,
    /// A program that exits with status 0 only when the step is done. It must change nothing, because dry runs also run
    /// it.
    #[schemars(length(min = 1), inner(regex(pattern = super::text::LINE)))]
    #[schemars(extend("examples" = [["./dns", "is", "{to}"]]))]
    pub check: Vec<String>,
    /// The program that rolls the step back. hagen prints it and never runs it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = super::text::LINE)))]
    #[schemars(extend("examples" = [["./dns", "move", "{to}", "{from}"]]))]
    pub undo: Vec<String>,
    /// The time limit of `run`, and then of the wait for `check`. It is also the step's expected time.
    #[serde(default = "default_timeout")]
    pub timeout: Duration,
}

fn default_timeout() -> Duration {
    Duration::from_secs(120)
}

/// The phase of a recovery in which your step runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum OwnPhase {
    /// After the loss of any region, before any promotion. It must stop every write in that region.
    Fence,
    /// In a planned switchover, before any promotion. It stops writes to a datastore and lets its replica catch up.
    Demote,
    /// When another region becomes primary, after hagen's promotions and before the services move.
    Promote,
    /// When the services are ready for their clients. It moves the public names that `dns` does not list.
    Dns,
    /// In a new region, before its services start.
    Rebuild,
    /// When clients are served again. No other step waits for it.
    Finish,
}
