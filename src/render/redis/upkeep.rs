//! Planned work on a store on hosts: the restart of one node.

use serde::Serialize;

use super::place::Place;
use super::scripts::Script;
use crate::plan::Program;
use crate::render::{ArtifactKind, Jobs};

/// What `restart.sh.tera` sees.
#[derive(Serialize)]
struct Context<'a> {
    #[serde(flatten)]
    script: &'a Script,
    unit: String,
    sentinel_unit: String,
}

/// The files beside the README.
pub(super) fn jobs(place: &Place<'_>, script: &Script, jobs: &mut Jobs<'_>) {
    let unit = |program: Program| format!("{}.service", program.unit(&place.redis.name));
    let context = Context { script, unit: unit(Program::Redis), sentinel_unit: unit(Program::Sentinel) };
    place.push(jobs, "restart.sh", ArtifactKind::Shell, "redis/restart.sh.tera", &context);
}
