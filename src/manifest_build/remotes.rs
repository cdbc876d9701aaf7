//! The addresses by which a checkout and its files name a repository.

use std::collections::BTreeSet;
use std::path::Path;

use crate::document::url::UrlParts;

/// The host and path of a repository, which are the same for its HTTPS and SSH addresses. Credentials are left out.
pub(super) fn repository_address(url: &str) -> String {
    let parts = UrlParts::split(url.trim());
    let rest = parts.rest.split(['?', '#']).next().unwrap_or_default();
    let rest = rest.rsplit('@').next().unwrap_or_default();
    let separators: &[char] = if parts.scheme.is_some() { &['/'] } else { &['/', ':'] };
    let (authority, path) = rest.split_once(separators).unwrap_or((rest, ""));
    let host = authority
        .split(':')
        .next()
        .unwrap_or_default()
        .trim_start_matches("ssh.");
    format!("{host}/{}", path.trim_matches('/').trim_end_matches(".git")).to_lowercase()
}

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
