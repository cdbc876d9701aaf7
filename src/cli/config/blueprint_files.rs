//! The blueprint and the overlays that the configuration lists, for the commands that compare other files with them.

use std::path::{Path, PathBuf};

use super::CliConfig;
use crate::cli::args::{Configured, FindingsFormat};
use crate::cli::output::Console;
use crate::cli::{Failure, inputs, paths};

/// What a configuration file says about the blueprint.
pub(crate) struct ConfiguredBlueprint {
    pub config_file: PathBuf,
    /// The blueprint and its overlays as they are listed, so some may be directories.
    pub paths: Vec<PathBuf>,
    pub has_output: bool,
}

/// Reads the configuration that applies in a directory, if there is one.
pub(crate) fn find_configured_blueprint(
    flags: &Configured,
    directory: &Path,
    output: &mut Console,
) -> Result<Option<ConfiguredBlueprint>, Failure> {
    let Some(config_file) = CliConfig::find_file(flags, directory) else {
        return Ok(None);
    };
    let config = CliConfig::read(&config_file, FindingsFormat::Human, output)?;
    let mut paths = Vec::new();
    config.fill_blueprint(&mut paths);
    Ok(Some(ConfiguredBlueprint {
        config_file,
        paths,
        has_output: config.settings.output.is_some() || !config.settings.outputs.is_empty(),
    }))
}

impl CliConfig {
    /// The configured files that a command line leaves out, although it names the configured blueprint. The overlays
    /// have no bearing on another blueprint.
    pub(super) fn left_out_files(&self, named: &[PathBuf]) -> Vec<PathBuf> {
        let named = inputs::list_files(named);
        let is_named = |file: &PathBuf| named.iter().any(|other| paths::is_same_file(file, other));

        let blueprint = self.settings.blueprint.iter().map(|path| self.resolve_path(path));
        if !inputs::list_files(&blueprint.collect::<Vec<_>>()).iter().any(is_named) {
            return Vec::new();
        }
        let mut configured = Vec::new();
        self.fill_blueprint(&mut configured);
        let mut files = inputs::list_files(&configured);
        files.retain(|file| !is_named(file));
        files
    }
}
