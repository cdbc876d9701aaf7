//! Reads the directory of a plan.

use std::collections::BTreeSet;
use std::path::Path;

use crate::cli::{Failure, paths};
use crate::recover::journal::{self, JOURNAL, JournalEntry, RecoveryJournal};
use crate::recover::saved::{PLAN, SavedPlan};
use crate::write;

pub(crate) fn read_plan(directory: &Path) -> Result<SavedPlan, Failure> {
    let file = directory.join(PLAN);
    let hint = "`hagen recover plan` writes it";
    let bytes = std::fs::read(&file).map_err(|error| Failure::from_io("read", &file, &error).hint(hint))?;
    SavedPlan::parse(&bytes).map_err(|why| Failure::new(format!("{} is not a plan: {why}", file.display())).hint(hint))
}

/// Reads the local copy of the journal, with all its attempts.
pub(crate) fn read_entries(directory: &Path) -> BTreeSet<JournalEntry> {
    let bytes = std::fs::read(directory.join(JOURNAL)).unwrap_or_default();
    journal::parse_entries(&String::from_utf8_lossy(&bytes))
}

/// Reads the current attempt from the local copy of the journal.
pub(crate) fn read_journal(directory: &Path, saved: &SavedPlan, now: Option<u64>) -> RecoveryJournal {
    RecoveryJournal::for_plan(read_entries(directory), saved, now)
}

/// The digest of a file, or of the visible files in a directory. Line ends do not count, because a checkout may change
/// them.
pub(crate) fn digest_path(root: &Path) -> String {
    let is_shown =
        |entry: &walkdir::DirEntry| entry.depth() == 0 || !entry.file_name().as_encoded_bytes().starts_with(b".");
    let entries = walkdir::WalkDir::new(root)
        .sort_by_file_name()
        .into_iter()
        .filter_entry(is_shown)
        .flatten();
    let line = |entry: walkdir::DirEntry| {
        let name = paths::with_slashes(entry.path().strip_prefix(root).ok()?);
        Some(digest_line(std::fs::read(entry.path()).ok()?, &name))
    };
    write::digest(entries.filter_map(line).collect::<String>().as_bytes())
}

/// What [`digest_path`] returns for a file with this content.
pub(crate) fn digest_file(content: Vec<u8>) -> String {
    write::digest(digest_line(content, "").as_bytes())
}

fn digest_line(mut content: Vec<u8>, name: &str) -> String {
    content.retain(|byte| *byte != b'\r');
    format!("{} {name}\n", write::digest(&content))
}
