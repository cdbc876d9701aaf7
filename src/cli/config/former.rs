//! The configuration of a base revision. A change is judged by it too, so that it cannot narrow its own gate.

use std::path::{Path, PathBuf};

use super::{CliConfig, CliSettings, parse_document};
use crate::blueprint::load::Decoded;
use crate::blueprint::version;
use crate::cli::args::{Check, Configured, Diff};
use crate::cli::paths;
use crate::diagnostics::Place;
use crate::document::{Node, NodeKind};
use crate::path;

/// The files of a base revision.
pub(crate) trait FormerFileSource {
    /// The contents of the file that was at this path.
    fn former_file(&self, path: &Path) -> Option<Vec<u8>>;
    /// The path that a renamed file had.
    fn former_name(&self, path: &Path) -> Option<PathBuf>;
}

/// What `.hagen.yaml` said at a base revision. Without that file, it adds nothing to the arguments.
#[derive(Default)]
pub(crate) struct FormerConfig {
    config: Option<CliConfig>,
    /// Whether the checkout has another configuration.
    pub is_changed: bool,
    /// The version of hagen that it requires, unless this hagen is one.
    pub other_version: Option<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("its {} is not a valid configuration", paths::with_slashes(.0))]
pub(crate) struct InvalidFormerConfig(PathBuf);

impl FormerConfig {
    pub(crate) fn read(flags: &Configured, files: &impl FormerFileSource) -> Result<Self, InvalidFormerConfig> {
        let here = Path::new(".");
        let current = CliConfig::find_file(flags, here);
        let existed = |file: &Path| files.former_file(file).is_some();
        let former = CliConfig::find_file_by(flags, here, existed)
            .filter(|file| existed(file))
            .or_else(|| files.former_name(current.as_ref()?));
        let Some(file) = former else {
            return Ok(Self {
                is_changed: current.is_some(),
                ..Self::default()
            });
        };

        let bytes = files.former_file(&file).unwrap_or_default();
        let is_same = current.as_ref() == Some(&file) && std::fs::read(&file).is_ok_and(|now| now == bytes);
        let decoded = Decoded::new(file.display().to_string(), bytes, None);
        let (mut document, problems) = parse_document(decoded.input);
        let other_version = take_version(&mut document.root)
            .filter(|wanted| version::problem(wanted, Place::Value(path!["version"])).is_some());
        match CliSettings::from_node(&document.root) {
            Ok(settings) if decoded.fault.is_none() && problems.is_empty() => Ok(Self {
                config: Some(CliConfig::new(&file, settings, document)),
                is_changed: !is_same,
                other_version,
            }),
            _ => Err(InvalidFormerConfig(file)),
        }
    }

    /// The arguments that the same command line had at the revision.
    pub(crate) fn check_arguments(&self, args: &Check) -> Check {
        let mut former = args.typed.as_deref().unwrap_or(args).clone();
        if let Some(config) = &self.config {
            config.fill_check(&mut former);
        }
        former
    }

    /// The same for `diff`.
    pub(crate) fn diff_arguments(&self, args: &Diff) -> Diff {
        let mut former = args.typed.as_deref().unwrap_or(args).clone();
        if let Some(config) = &self.config {
            config.fill_diff(&mut former);
        }
        former
    }

    /// The output directory of an environment of these blueprint files.
    pub(crate) fn output(&self, files: &[PathBuf], environment: Option<&str>) -> Option<PathBuf> {
        self.config.as_ref()?.output_of(files, environment)
    }
}

/// Removes the field `version`, which would make the configuration invalid in the change that upgrades hagen.
fn take_version(root: &mut Node) -> Option<String> {
    let wanted = root.get("version")?.scalar()?.text.to_string();
    if let NodeKind::Map(entries) = &mut root.kind {
        entries.retain(|entry| &*entry.key != "version");
    }
    Some(wanted)
}
