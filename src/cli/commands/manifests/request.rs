//! What the reader of a change is asked to read.

use std::path::{Path, PathBuf};

use crate::cli::chart_settings::ChartSettings;
use crate::cli::commands::since::InputHistory;
use crate::cli::excluded::{Excluded, ExcludedNames};

pub(super) struct SidesRequest<'a> {
    /// The paths of `--files`. The change may have added or deleted any of them.
    pub paths: &'a [PathBuf],
    pub excluded: &'a Excluded,
    pub excluded_names: &'a ExcludedNames,
    pub revision: &'a str,
    pub history: &'a InputHistory,
}

/// The options of `--build`.
pub(super) struct SidesBuild<'a> {
    pub entries: &'a [PathBuf],
    pub charts: Option<&'a Path>,
    /// The `charts` of `.hagen.yaml`.
    pub chart_settings: &'a [ChartSettings],
    pub timeout_seconds: u64,
}
