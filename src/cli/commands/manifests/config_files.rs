//! Reads the changed files that give no objects, but configure Redis, Patroni, Route 53 or Prometheus.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::entries::DeployedSide;
use super::files::{ChangedFiles, file_name};
use crate::diff::handwritten::sides::ConfigFile;
use crate::manifest_build::listing::{is_chart_part, is_yaml_or_json};
use crate::scan::is_template_name;

/// Returns those of the `unread` files that hagen can compare.
pub(super) fn compare_config_files<'p>(
    files: &ChangedFiles<'_>,
    [old, new]: [&DeployedSide; 2],
    unread: impl Iterator<Item = &'p Path>,
) -> BTreeMap<PathBuf, ConfigFile> {
    let has_alerts = LazyCell::new(|| has_any_alert(files, new));
    let mut compared = BTreeMap::new();
    for path in unread.filter(|path| files.selected.contains(*path) && is_plain_file(old, path)) {
        let Some(before) = old.repository.peek_text(path) else {
            continue;
        };
        // These programs read no other encoding. A file that is no longer readable has not been deleted.
        let after = new
            .repository
            .peek_bytes(path)
            .and_then(|bytes| String::from_utf8(bytes).ok());
        if after.is_none() && new.repository.is_file(path) {
            continue;
        }
        let file = ConfigFile::compare(files.names.show(path), before, after, &|| *has_alerts);
        compared.extend(file.map(|file| (path.to_path_buf(), file)));
    }
    compared
}

/// The settings of a template are unknown until it is rendered, and a deployed file gives objects.
fn is_plain_file(side: &DeployedSide, path: &Path) -> bool {
    if is_template_name(file_name(path)) || is_chart_part(&side.repository, path) || side.data_files.contains(path) {
        return false;
    }
    !is_yaml_or_json(path) || side.repository.peek_manifest(path).objects().next().is_none()
}

fn has_any_alert(files: &ChangedFiles<'_>, side: &DeployedSide) -> bool {
    let mut texts = files.known.iter().filter_map(|path| side.repository.peek_text(path));
    texts.any(|text| text.contains("alert:"))
}
