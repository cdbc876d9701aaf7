//! Follows PostgreSQL's timelines through the WAL files of one archive.

use std::collections::{BTreeMap, BTreeSet};

use super::listing::{ArchiveListing, WalFile};

/// The timeline that was current at a time, in seconds since 1970.
///
/// It follows every failover, and every restore from before that time. A later restore has abandoned the timeline. The
/// time of a history file is too late in a repository that was copied. A backup carries its own time, so a backup from
/// before the target proves that its timeline and all earlier ones had begun.
pub(super) fn timeline_at(listing: &ArchiveListing, seconds: u64) -> u32 {
    let earlier_backups = listing.backups.iter().filter(|backup| backup.end < seconds);
    let proven = earlier_backups
        .filter_map(|backup| backup.wal)
        .map(|file| file.timeline)
        .max();

    let mut chosen = 1;
    for timeline in &listing.timelines {
        // Each repository lists the timeline once.
        if timeline.number == chosen {
            continue;
        }
        let had_begun = timeline.began <= seconds || Some(timeline.number) <= proven;
        let continues_chosen = timeline.parent == chosen && timeline.is_failover;
        if !had_begun && !continues_chosen {
            break;
        }
        chosen = timeline.number;
    }
    chosen
}

/// The WAL files that lead to the end of one timeline, at most one for each position.
pub(super) struct WalHistory {
    files: BTreeMap<u64, WalFile>,
    /// The timelines of the history, each with the position from which only its successor's files count.
    ends: BTreeMap<u32, u64>,
    /// Whether the listing names the parents of the timelines. Barman's does not, and each of its archives has only
    /// one history.
    has_branches: bool,
}

impl WalHistory {
    /// An abandoned timeline goes on after the position at which its successor left it. A restore does not read those
    /// files, so they must not fill a gap of the successor.
    pub(super) fn new(listing: &ArchiveListing, archived: &BTreeSet<WalFile>, last_timeline: u32) -> Self {
        let mut ends = BTreeMap::new();
        let mut end = u64::MAX;
        let mut timeline = Some(last_timeline);
        while let Some(number) = timeline {
            ends.insert(number, end);
            let first = WalFile {
                timeline: number,
                position: 0,
            };
            if let Some(file) = archived.range(first..).next().filter(|file| file.timeline == number) {
                end = end.min(file.position);
            }
            let listed = listing.timelines.iter().find(|listed| listed.number == number);
            timeline = listed.map(|listed| listed.parent).filter(|parent| *parent < number);
        }

        let has_branches = !listing.timelines.is_empty();
        if !has_branches {
            for file in archived.iter().filter(|file| file.timeline < last_timeline) {
                ends.insert(file.timeline, end);
            }
        }

        // The files come in the order of their timelines, so the newer file of a position stays.
        let is_on_history = |file: &&WalFile| ends.get(&file.timeline).is_some_and(|end| file.position < *end);
        let files = archived
            .iter()
            .filter(is_on_history)
            .map(|file| (file.position, *file))
            .collect();
        Self {
            files,
            ends,
            has_branches,
        }
    }

    /// Whether a backup with this WAL file was taken on the history, and not on a part that it has abandoned.
    pub(super) fn contains(&self, file: WalFile) -> bool {
        !self.has_branches || self.ends.get(&file.timeline).is_some_and(|end| file.position < *end)
    }

    /// The files that a restore replays from a position on. They end before the first missing file.
    pub(super) fn replayed_from(&self, position: u64) -> Vec<WalFile> {
        let mut replayed: Vec<WalFile> = Vec::new();
        for (expected, (found, file)) in (position..).zip(self.files.range(position..)) {
            // PostgreSQL never returns to an older timeline.
            let returns = replayed.last().is_some_and(|last| file.timeline < last.timeline);
            if *found != expected || returns {
                break;
            }
            replayed.push(*file);
        }
        replayed
    }

    pub(super) fn last_file(&self) -> Option<WalFile> {
        self.files.values().next_back().copied()
    }
}
