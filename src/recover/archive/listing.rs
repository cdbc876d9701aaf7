//! Reads the listing that a restore's script makes of an archive. Each line begins with a keyword:
//!
//! ```text
//! backup ARCHIVE ID SYSTEM END [WAL [MAJOR]]  a complete backup; the current generation and the newest backup come last
//! begin WAL                                   the first WAL file of the current generation's newest backup
//! wal WAL                                     a file of the current generation
//! former WAL                                  a file of the earlier generation that has the target's backup
//! timeline NUMBER TIME PARENT REASON          a timeline; the reason of a failover begins with `no`
//! upload ARCHIVE TIME WAL                     one of the files that were last written to an earlier generation
//! running SYSTEM                              the system identifier of the database that takes writes now
//! commit ARCHIVE TIME                         the last commit in the files that hagen asked for, or `unknown`
//! ```
//!
//! Times are seconds since 1970, except that of a commit. Other lines are for the script.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use chrono::DateTime;

/// With files of 16 MiB, the middle part of a name advances after so many.
const FILES_PER_LOG: u64 = 256;

/// The name of a WAL file. Files are ordered like their names: by timeline, and then by position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct WalFile {
    pub timeline: u32,
    /// The number of files before this one. `00000002 00000001 00000003` has the position 256 + 3.
    pub position: u64,
}

impl WalFile {
    fn parse(name: &str) -> Option<Self> {
        if name.len() != 24 {
            return None;
        }
        let part = |start: usize| u32::from_str_radix(name.get(start..start + 8)?, 16).ok();
        Some(Self {
            timeline: part(0)?,
            position: u64::from(part(8)?) * FILES_PER_LOG + u64::from(part(16)?),
        })
    }

    /// The part of the name that all timelines share.
    pub(super) fn position_name(position: u64) -> String {
        format!("{:08X}{:08X}", position / FILES_PER_LOG, position % FILES_PER_LOG)
    }
}

impl fmt::Display for WalFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08X}{}", self.timeline, Self::position_name(self.position))
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ListedBackup {
    pub archive: String,
    pub id: String,
    pub system: String,
    pub end: u64,
    /// A WAL file that every restore from this backup replays.
    pub wal: Option<WalFile>,
    /// The major version of PostgreSQL.
    pub major: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ListedTimeline {
    pub number: u32,
    /// When its history file was last changed. That is later than its start in a repository that was copied.
    pub began: u64,
    pub parent: u32,
    /// If not, a restore began it.
    pub is_failover: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct LastCommit {
    /// As `pg_waldump` printed it.
    pub text: String,
    /// Microseconds since 1970.
    pub micros: i64,
}

/// Microseconds since 1970, for a time in the form of RFC 3339.
pub(super) fn parse_micros(text: &str) -> Option<i64> {
    DateTime::parse_from_rfc3339(text)
        .ok()
        .map(|time| time.timestamp_micros())
}

#[derive(Debug, Default)]
pub(crate) struct ArchiveListing {
    pub(super) backups: Vec<ListedBackup>,
    pub(super) begin: Option<WalFile>,
    pub(super) current_files: BTreeSet<WalFile>,
    pub(super) former_files: BTreeSet<WalFile>,
    pub(super) timelines: BTreeSet<ListedTimeline>,
    /// The files with the times of their uploads, by archive.
    pub(super) uploads: BTreeMap<String, Vec<(u64, WalFile)>>,
    pub(super) running: Option<String>,
    /// By archive. `None` if the script has tried, and could not read a commit.
    pub(super) commits: BTreeMap<String, Option<LastCommit>>,
}

impl ArchiveListing {
    /// Fails on a line that has a known keyword and cannot be read, because the choice could depend on that line.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let mut listing = Self::default();
        for line in text.lines() {
            let words: Vec<&str> = line.split_whitespace().collect();
            if listing.add_line(&words).is_none() {
                return Err(format!(
                    "the listing of the archive has a line that hagen cannot read: {line}"
                ));
            }
        }
        Ok(listing)
    }

    fn add_line(&mut self, words: &[&str]) -> Option<()> {
        match *words {
            ["backup", archive, id, system, end, ref rest @ ..] => self.backups.push(ListedBackup {
                archive: archive.to_owned(),
                id: id.to_owned(),
                system: system.to_owned(),
                end: end.parse().ok()?,
                wal: rest.first().and_then(|name| WalFile::parse(name)),
                major: rest.get(1).and_then(|major| major.parse().ok()),
            }),
            ["begin", name] => self.begin = Some(WalFile::parse(name)?),
            ["wal", name] => self.current_files.extend([WalFile::parse(name)?]),
            ["former", name] => self.former_files.extend([WalFile::parse(name)?]),
            ["timeline", number, began, parent, ref reason @ ..] => self.timelines.extend([ListedTimeline {
                number: number.parse().ok()?,
                began: began.parse().ok()?,
                parent: parent.parse().ok()?,
                is_failover: reason.first() == Some(&"no"),
            }]),
            ["upload", archive, time, name] => {
                let upload = (time.parse().ok()?, WalFile::parse(name)?);
                self.uploads.entry(archive.to_owned()).or_default().push(upload);
            }
            ["running", system] => self.running = Some(system.to_owned()),
            ["commit", archive, time] => {
                let commit = parse_micros(time).map(|micros| LastCommit {
                    text: time.to_owned(),
                    micros,
                });
                self.commits.insert(archive.to_owned(), commit);
            }
            ["backup" | "wal" | "former" | "timeline" | "upload" | "commit", ..] => return None,
            _ => {}
        }
        Some(())
    }
}
