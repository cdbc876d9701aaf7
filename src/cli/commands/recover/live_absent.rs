//! Stands in for `live.rs` in a build without the feature `live`.

use std::path::Path;

use anyhow::anyhow;

use crate::cli::args::recover::{Decide, Run};
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::recover::journal::JournalEvent;
use crate::recover::saved::SavedPlan;
use crate::recover::status::SharedProgress;

pub(super) fn absent() -> Failure {
    Failure::new("this hagen was built without the feature `live`, so it cannot reach running systems").hint(
        "use a published binary or `cargo install --path . --features live`; the plan's README.md has the manual \
         steps",
    )
}

pub(crate) fn run(_: &Run, _: &mut Console) -> Result<ExitStatus, Failure> {
    Err(absent())
}

pub(crate) fn record_decision(_: &Decide, _: JournalEvent, _: &mut Console) -> Result<ExitStatus, Failure> {
    Err(absent())
}

pub(crate) fn read_shared_progress(_: &Path, _: &SavedPlan) -> anyhow::Result<SharedProgress> {
    Err(anyhow!(absent().message))
}

pub(crate) fn query_drills(_: &str, _: &SavedPlan) -> Result<serde_json::Value, Failure> {
    Err(absent())
}

pub(crate) fn abort(_: &Path, _: &mut Console) -> Result<ExitStatus, Failure> {
    Err(absent())
}
