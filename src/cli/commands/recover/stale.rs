//! Tells why a plan no longer fits its files.

use std::path::Path;

use super::directory::digest_path;
use crate::cli::paths;
use crate::recover::saved::SavedPlan;

const ADVICE: &str = "plan again (finished steps stay finished)";

/// A message on the first directory of the plan that was edited.
pub(super) fn changed_part(root: &Path, saved: &SavedPlan) -> Option<String> {
    let (part, _) = saved
        .parts
        .iter()
        .find(|(name, digest)| digest_path(&root.join(name)) != **digest)?;
    Some(format!(
        "the plan is stale: {part}/ has changed since the plan was made; {ADVICE}"
    ))
}

/// A message on the first input that has changed. A plan that was copied without its repository has none to compare.
pub(super) fn changed_source(root: &Path, saved: &SavedPlan) -> Option<String> {
    let mut sources = saved
        .sources
        .iter()
        .map(|(name, digest)| (paths::normalize(&root.join(name)), digest));
    let (file, _) = sources.find(|(file, digest)| file.exists() && digest_path(file) != **digest)?;
    Some(format!(
        "the plan is stale: {} has changed; {ADVICE}",
        paths::relative_to_cwd(&file).display()
    ))
}
