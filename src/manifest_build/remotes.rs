//! The addresses of the git remotes of a checkout.

use std::collections::BTreeSet;
use std::path::Path;

use crate::document::url::repository_address;

/// Reads the configuration itself, because CI images often lack git, or git refuses a checkout of another user.
pub(super) fn read_remotes(top: &Path) -> BTreeSet<String> {
    let read = |path: &Path| path.is_file().then(|| std::fs::read_to_string(path).ok()).flatten();
    let mut directory = top.join(".git");
    // A worktree and a submodule have a file that names the real directory.
    if let Some(link) = read(&directory) {
        directory = top.join(link.trim_start_matches("gitdir:").trim());
    }
    if let Some(common) = read(&directory.join("commondir")) {
        directory.push(common.trim());
    }
    let mut remotes = BTreeSet::new();
    let mut is_in_remote = false;
    for line in read(&directory.join("config"))
        .unwrap_or_default()
        .lines()
        .map(str::trim)
    {
        if line.starts_with('[') {
            is_in_remote = line.starts_with("[remote ");
        } else if let Some((key, url)) = line.split_once('=')
            && is_in_remote
            && matches!(key.trim(), "url" | "pushurl")
        {
            remotes.insert(repository_address(url.trim().trim_matches('"')));
        }
    }
    remotes
}
