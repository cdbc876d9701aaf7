//! The merges, rebases and cherry-picks that a tree in a checkout of git took part in: its files as each side has them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::git::{git_output, read_blobs, trim_output};
use super::read_regular_file;
use crate::document::text::with_line_feeds;
use crate::write::{LOCK, Lock, LockedFile, Merge};

/// The revisions that may be merging into `HEAD`. `:3` is the incoming side of the index conflicts, which is all that a
/// squash merge or a stash leaves.
const INCOMING: [&str; 5] = ["MERGE_HEAD", "CHERRY_PICK_HEAD", "REVERT_HEAD^", "REBASE_HEAD", ":3"];

/// The merges of files below a tree. `is_marked` says that the tree has conflict markers. Without git there are none.
pub(crate) fn merges(root: &Path, paths: &[&str], is_marked: bool) -> Vec<Merge> {
    last_committed_merge(root, paths)
        .into_iter()
        .chain(merge_in_progress(root, paths, is_marked))
        .collect()
}

/// The merge that is not committed yet.
fn merge_in_progress(root: &Path, paths: &[&str], is_marked: bool) -> Option<Merge> {
    let incoming = INCOMING
        .iter()
        .find_map(|revision| Some((*revision, locked_files_at(root, revision)?)));
    if incoming.is_none() && !is_marked {
        return None;
    }
    // git's merge result may contain a manual edit from the incoming side, so trust it only where that side is
    // readable.
    let mut result = read_texts_at(root, "AUTO_MERGE", paths);
    result.retain(|path, _| {
        incoming
            .as_ref()
            .is_some_and(|(revision, files)| *revision != ":3" || files.contains_key(path))
    });
    let sides = locked_files_at(root, "HEAD")
        .into_iter()
        .chain(incoming.map(|(_, files)| files))
        .collect();
    Some(Merge {
        paths: paths.iter().map(|path| (*path).to_owned()).collect(),
        sides,
        result,
    })
}

/// The tree's last merge, which may have been committed without rendering, as in a web editor. Files changed since then
/// are excluded.
fn last_committed_merge(root: &Path, paths: &[&str]) -> Option<Merge> {
    let args = [
        "-C",
        &root.to_string_lossy(),
        "rev-list",
        "-1",
        "--merges",
        "HEAD",
        "--",
        ".",
    ];
    let merge = Some(trim_output(&git_output("HEAD", &args, &[]).ok()?)).filter(|merge| !merge.is_empty())?;
    let mut merged = read_texts_at(root, &merge, paths);
    merged
        .retain(|path, merged| read_regular_file(&root.join(path)).ok().and_then(decode_text).as_ref() == Some(merged));
    // If the file was rendered before that commit, the same text today means that it was reverted by hand.
    let rendered = if merged.is_empty() {
        None
    } else {
        locked_files_at(root, &merge)
    };
    let was_rendered = |path: &String| {
        let entry = rendered.as_ref().and_then(|files| files.get(path));
        entry.is_some_and(|(file, text)| file.sha256 == crate::write::digest(text.as_bytes()))
    };
    let paths: BTreeSet<String> = merged.into_keys().filter(|path| !was_rendered(path)).collect();
    let sides = || {
        [1, 2]
            .iter()
            .filter_map(|parent| locked_files_at(root, &format!("{merge}^{parent}")))
            .collect()
    };
    (!paths.is_empty()).then(|| Merge {
        paths,
        sides: sides(),
        result: BTreeMap::new(),
    })
}

/// The files that the lock of a revision lists.
fn locked_files_at(root: &Path, revision: &str) -> Option<BTreeMap<String, (LockedFile, String)>> {
    let lock = Lock::parse(read_texts_at(root, revision, &[LOCK]).get(LOCK)?.as_bytes()).ok()?;
    let mut texts = read_texts_at(
        root,
        revision,
        &lock.files.iter().map(|file| file.path.as_str()).collect::<Vec<_>>(),
    );
    Some(
        lock.files
            .into_iter()
            .filter_map(|file| texts.remove_entry(&file.path).map(|(path, text)| (path, (file, text))))
            .collect(),
    )
}

/// These files in a revision, as far as it has them.
fn read_texts_at(root: &Path, revision: &str, paths: &[&str]) -> BTreeMap<String, String> {
    // To git, `./` begins at the directory that it runs in.
    let names: Vec<String> = paths.iter().map(|path| format!("./{path}")).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let found = read_blobs(revision, &["-C", &root.to_string_lossy()], revision, &names).unwrap_or_default();
    found
        .into_iter()
        .filter_map(|(name, bytes)| Some((name.strip_prefix("./")?.to_owned(), decode_text(bytes)?)))
        .collect()
}

fn decode_text(bytes: Vec<u8>) -> Option<String> {
    String::from_utf8(bytes).ok().map(with_line_feeds)
}
