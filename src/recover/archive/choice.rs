//! Chooses the backup and the timeline of a restore, and refuses a target that the archive does not reach.

use std::collections::BTreeSet;

use super::history::{WalHistory, timeline_at};
use super::listing::{ArchiveListing, ListedBackup, WalFile, parse_micros};
use crate::env::clock;
use crate::procedure::intent::RestoreMoment;

/// So many files are searched for the last commit, because the last files of an archive may hold only checkpoints.
const SEARCHED_FILES: usize = 6;

pub(crate) struct RestoreRequest<'a> {
    /// `None` for the end of the archive.
    pub at: Option<&'a RestoreMoment>,
    /// The name of the archive's current generation.
    pub archive: &'a str,
    /// The key in `postgres`.
    pub cluster: &'a str,
    /// The blueprint's major version of PostgreSQL.
    pub version: u32,
    /// Whether restores stay in the archive on new timelines, as under Patroni, so that a timeline must be chosen.
    pub chooses_timeline: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct BackupChoice {
    pub backup: ListedBackup,
    pub timeline: Option<u32>,
    /// The first time that can be restored.
    pub earliest: String,
    /// The system identifier of the archive's newest backup.
    pub current_system: String,
    /// Whether the database that runs is the one that writes this archive.
    pub is_own_running: bool,
    /// The file with which a restore to the end of the archive must end.
    pub last_wal: Option<WalFile>,
    /// Whether the backup is the oldest of the current generation, which a retention policy removes first.
    pub is_expiring: bool,
    /// Whether only the restore of a copy can show that the archive reaches the target.
    pub is_reach_unknown: bool,
    /// A sentence for each former archive that has got WAL which the current one lacks.
    pub diverted: Vec<String>,
}

/// Why there is no choice.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum NoChoice {
    /// The script must read the last commit in these files, add it to the listing, and ask again.
    NeedsCommit {
        archive: String,
        files: Vec<WalFile>,
    },
    Refused(String),
}

fn format_seconds(seconds: u64) -> String {
    format!("{}Z", clock::format_timestamp(seconds.saturating_mul(1000)))
}

/// The first time that a backup can be restored to. Its end is rounded down to a second.
fn first_time(backup: &ListedBackup) -> String {
    format_seconds(backup.end.saturating_add(1))
}

pub(crate) fn choose_backup(listing: &ArchiveListing, request: &RestoreRequest<'_>) -> Result<BackupChoice, NoChoice> {
    let oldest = listing.backups.iter().min_by_key(|backup| backup.end);
    let Some((oldest, newest)) = oldest.zip(listing.backups.last()) else {
        return Err(NoChoice::Refused(format!(
            "the archive {} has no backup. Check the bucket and backup.generation in the blueprint.",
            request.archive
        )));
    };
    let earliest = first_time(oldest);

    let timeline = request
        .at
        .filter(|_| request.chooses_timeline)
        .map(|at| timeline_at(listing, at.seconds));
    let Some(backup) = find_backup(listing, request, timeline) else {
        let target = request.at.map_or("latest", |at| &at.text);
        return Err(NoChoice::Refused(format!(
            "{target} lies before the archive, which begins at {earliest}. Plan again with a later --at."
        )));
    };

    let oldest_current = listing.backups.iter().find(|listed| listed.archive == request.archive);
    let mut choice = BackupChoice {
        backup: backup.clone(),
        timeline,
        current_system: newest.system.clone(),
        is_own_running: listing.running.as_ref() == Some(&newest.system),
        last_wal: None,
        is_expiring: request.at.is_some() && oldest_current == Some(backup),
        is_reach_unknown: false,
        diverted: find_diverted_wal(listing, request, backup)?,
        earliest,
    };

    // The files that a former archive has got are the likely cause of a gap, so a refusal names them.
    match check_choice(listing, request, &mut choice) {
        Ok(()) => Ok(choice),
        Err(NoChoice::Refused(why)) => Err(NoChoice::Refused([&[why][..], &choice.diverted].concat().join(" "))),
        Err(request) => Err(request),
    }
}

fn check_choice(
    listing: &ArchiveListing,
    request: &RestoreRequest<'_>,
    choice: &mut BackupChoice,
) -> Result<(), NoChoice> {
    check_major_version(listing, request, &choice.backup).map_err(NoChoice::Refused)?;
    match request.at {
        Some(at) => choice.is_reach_unknown = check_reach(listing, request, at, choice)? == TargetReach::Unknown,
        None => {
            let last_wal = check_complete(listing, request.archive).map_err(|gap| {
                NoChoice::Refused(format!(
                    "{gap}. So latest would not return every archived row. Pass a time from {} on to --at.",
                    choice.earliest
                ))
            })?;
            choice.last_wal = Some(last_wal);
        }
    }
    Ok(())
}

/// The last backup that ended before the target. A backup of an abandoned timeline does not lead to the target.
fn find_backup<'a>(
    listing: &'a ArchiveListing,
    request: &RestoreRequest<'_>,
    timeline: Option<u32>,
) -> Option<&'a ListedBackup> {
    let candidates = || {
        let is_before = |backup: &&ListedBackup| request.at.is_none_or(|at| backup.end < at.seconds);
        listing.backups.iter().filter(is_before)
    };
    let on_history = timeline.and_then(|timeline| {
        let history = WalHistory::new(listing, &listing.current_files, timeline);
        candidates().rfind(|backup| backup.wal.is_none_or(|file| history.contains(file)))
    });
    on_history.or_else(|| candidates().next_back())
}

/// PostgreSQL cannot start from the backup of another major version.
fn check_major_version(
    listing: &ArchiveListing,
    request: &RestoreRequest<'_>,
    backup: &ListedBackup,
) -> Result<(), String> {
    let planned = request.version;
    let Some(major) = backup.major.filter(|major| *major != planned) else {
        return Ok(());
    };
    let target = request.at.map_or("latest", |at| &at.text);
    let usable = listing.backups.iter().find(|listed| listed.major == Some(planned));
    let range = usable.map(|first| format!(" The backups of version {planned} begin at {}.", first_time(first)));
    Err(format!(
        "the backup for {target} is from PostgreSQL {major}, but the blueprint has version {planned}. To restore it, \
         plan again with an overlay that sets postgres.{}.version to {major}, and its image if the blueprint names \
         one.{}",
        request.cluster,
        range.unwrap_or_default()
    ))
}

/// The last WAL file of the current generation, if no file is missing between a backup and that file.
///
/// A restore to the end of an archive stops at a missing file, and PostgreSQL calls that success.
pub(crate) fn check_complete(listing: &ArchiveListing, archive: &str) -> Result<WalFile, String> {
    let Some(begin) = listing.begin else {
        return Err(format!("the archive {archive} has no backup"));
    };
    let newest = listing.current_files.last().map_or(begin, |file| begin.max(*file));
    let history = WalHistory::new(listing, &listing.current_files, newest.timeline);

    // A restore may have left the timeline of the newest backup before that backup. An earlier backup then leads on.
    let current_backups = listing.backups.iter().filter(|backup| backup.archive == archive);
    let mut starts = current_backups.filter_map(|backup| backup.wal).chain([begin]);
    let first = starts.rfind(|file| history.contains(*file)).unwrap_or(begin);

    let replayed = history.replayed_from(first.position);
    if replayed.last() == Some(&newest) {
        return Ok(newest);
    }
    let missing = WalFile::position_name(first.position + replayed.len() as u64);
    Err(format!(
        "the archive lacks the WAL file that ends in {missing}, and goes on to {newest}"
    ))
}

#[derive(PartialEq, Eq)]
enum TargetReach {
    Reached,
    Unknown,
}

/// Fails if a restore from the chosen backup certainly ends before the target.
///
/// PostgreSQL stops a restore at the first commit after the target, and fails if the archive has none. A copy would
/// show that only after it has fetched the whole backup.
fn check_reach(
    listing: &ArchiveListing,
    request: &RestoreRequest<'_>,
    at: &RestoreMoment,
    choice: &BackupChoice,
) -> Result<TargetReach, NoChoice> {
    let source = &choice.backup.archive;
    let is_current = source == request.archive;
    let archived = if is_current {
        &listing.current_files
    } else {
        &listing.former_files
    };
    let Some((first, newest)) = choice.backup.wal.zip(archived.last()) else {
        return Ok(TargetReach::Unknown);
    };
    let history = WalHistory::new(listing, archived, choice.timeline.unwrap_or(newest.timeline));
    let replayed = history.replayed_from(first.position);
    let Some(last) = replayed.last().filter(|_| history.contains(first)) else {
        return Ok(TargetReach::Unknown);
    };

    // The running database writes this history, and the step `restore.flush` will add a commit after the target.
    if choice.is_own_running && is_current && last == newest {
        return Ok(TargetReach::Reached);
    }

    let Some(commit) = listing.commits.get(source) else {
        return Err(NoChoice::NeedsCommit {
            archive: source.clone(),
            files: replayed[replayed.len().saturating_sub(SEARCHED_FILES)..].to_vec(),
        });
    };
    let Some(commit) = commit else {
        return Ok(TargetReach::Unknown);
    };
    if Some(commit.micros) > parse_micros(&at.text) {
        return Ok(TargetReach::Reached);
    }

    let has_gap = Some(*last) != history.last_file();
    let cause = if has_gap {
        format!(
            "it lacks the WAL file after {last}, and the last commit before that is from {}",
            commit.text
        )
    } else {
        format!("its last commit is from {}", commit.text)
    };
    let later_backups = listing.backups.iter().filter(|backup| backup.end >= at.seconds);
    let alternative = match later_backups.min_by_key(|backup| backup.end) {
        Some(next) => format!(", or from {} on, when the next backup ended", first_time(next)),
        None if !choice.is_own_running && is_current && !has_gap => ", or with latest".to_owned(),
        None => String::new(),
    };
    Err(NoChoice::Refused(format!(
        "the archive {source} does not reach {}: {cause}. Plan again with an --at before {}{alternative}.",
        at.text, commit.text
    )))
}

/// Finds the former archives that have got WAL after the chosen backup, which happens if an old manifest is applied.
///
/// The time of an upload only raises the suspicion, because copying a bucket renews it. The last commit in those files
/// decides.
fn find_diverted_wal(
    listing: &ArchiveListing,
    request: &RestoreRequest<'_>,
    backup: &ListedBackup,
) -> Result<Vec<String>, NoChoice> {
    let current = request.archive;
    let mut sentences = Vec::new();
    if backup.archive != current {
        return Ok(sentences);
    }

    for (former, uploads) in &listing.uploads {
        // A standby region archives the same files as its primary.
        let is_missing = |(time, file): &&(u64, WalFile)| *time > backup.end && !listing.current_files.contains(file);
        let files: BTreeSet<WalFile> = uploads.iter().filter(is_missing).map(|(_, file)| *file).collect();
        if files.is_empty() {
            continue;
        }

        let writes = match listing.commits.get(former) {
            None => {
                return Err(NoChoice::NeedsCommit {
                    archive: former.clone(),
                    files: files.into_iter().collect(),
                });
            }
            Some(Some(commit)) if (commit.micros / 1_000_000).unsigned_abs() <= backup.end => continue,
            Some(Some(commit)) => format!("with commits until {}", commit.text),
            Some(None) => "in which hagen could not read a commit".to_owned(),
        };
        sentences.push(format!(
            "THE FORMER ARCHIVE {former} HAS NEWER WAL that {current} lacks, {writes}. This restore does not replay \
             it. If the database archived there by mistake, copy those files to {current}/wals, abort, and run again."
        ));
    }
    Ok(sentences)
}
