//! Generates archives from a simulated history of restores and failovers, and compares each choice with that history.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::choice::{BackupChoice, NoChoice, RestoreRequest, choose_backup};
use super::listing::{ArchiveListing, WalFile};
use crate::env::clock::format_timestamp;
use crate::procedure::intent::RestoreMoment;

const START: u64 = 1_800_000_000;

#[derive(Debug, Clone, Copy)]
enum Happening {
    /// The database fills one WAL file, which has one commit.
    Write,
    Backup,
    Failover,
    /// The database goes back by this share of the files since its first backup, in percent.
    Restore(usize),
}

/// A pgBackRest repository, with the truth about it. Each happening takes 10 s.
#[derive(Default)]
struct Repository {
    lines: String,
    /// Every file that was archived, with the time of its commit.
    files: Vec<(WalFile, u64)>,
    /// The files that lead to the present, after each happening.
    paths: Vec<Vec<WalFile>>,
}

fn timestamp(seconds: u64) -> String {
    format!("{}Z", format_timestamp(seconds * 1000))
}

fn simulate(happenings: &[Happening]) -> Repository {
    let mut repository = Repository::default();
    let mut path: Vec<WalFile> = Vec::new();
    let mut timeline = 1;
    let mut begin = String::new();

    for (index, happening) in [Happening::Backup].iter().chain(happenings).enumerate() {
        let now = START + 10 * index as u64;
        if let Happening::Restore(percent) = happening {
            path.truncate(1 + (path.len() - 1) * percent / 100);
        }
        if matches!(happening, Happening::Failover | Happening::Restore(_)) {
            let reason = if matches!(happening, Happening::Failover) {
                "no"
            } else {
                "before"
            };
            let parent = path[path.len() - 1].timeline;
            timeline += 1;
            writeln!(repository.lines, "timeline {timeline} {now} {parent} {reason}").unwrap();
        }

        // The positions cross the end of a log.
        let file = WalFile {
            timeline,
            position: 250 + path.len() as u64,
        };
        path.push(file);
        repository.files.push((file, now));
        repository.paths.push(path.clone());
        if matches!(happening, Happening::Backup) {
            writeln!(repository.lines, "backup repository b{index} 7 {now} {file}").unwrap();
            begin = format!("begin {file}\n");
        }
    }
    repository.lines += &begin;
    repository
}

/// Answers hagen's questions as the script does.
fn choose(repository: &Repository, missing: &BTreeSet<WalFile>, at: Option<u64>) -> Result<BackupChoice, String> {
    let mut text = repository.lines.clone();
    for (file, _) in repository.files.iter().filter(|(file, _)| !missing.contains(file)) {
        writeln!(text, "wal {file}").unwrap();
    }
    let moment = at.map(|seconds| RestoreMoment {
        text: timestamp(seconds),
        seconds,
    });
    let request = RestoreRequest {
        at: moment.as_ref(),
        archive: "repository",
        cluster: "main",
        version: 17,
        chooses_timeline: true,
    };
    loop {
        match choose_backup(&ArchiveListing::parse(&text).unwrap(), &request) {
            Ok(choice) => return Ok(choice),
            Err(NoChoice::Refused(why)) => return Err(why),
            Err(NoChoice::NeedsCommit { archive, files }) => {
                let read = repository.files.iter().filter(|(file, _)| files.contains(file));
                let last_commit = read.map(|(_, time)| *time).max().unwrap();
                writeln!(text, "commit {archive} {}", timestamp(last_commit)).unwrap();
            }
        }
    }
}

fn happenings() -> impl Strategy<Value = Vec<Happening>> {
    let happening = prop_oneof![
        6 => Just(Happening::Write),
        2 => Just(Happening::Backup),
        1 => Just(Happening::Failover),
        1 => (0..100_usize).prop_map(Happening::Restore),
    ];
    prop::collection::vec(happening, 2..30)
}

/// The file that goes missing. The first file of a timeline is spared, because without it nothing in the listing shows
/// where the timeline begins. So is the last, because nothing shows that it ever existed.
fn remove_file(repository: &Repository, index: prop::sample::Index) -> BTreeSet<WalFile> {
    let is_inside = |files: &&[(WalFile, u64)]| files[0].0.timeline == files[2].0.timeline;
    let inner: Vec<WalFile> = repository
        .files
        .windows(3)
        .filter(is_inside)
        .map(|files| files[1].0)
        .collect();
    (!inner.is_empty()).then(|| *index.get(&inner)).into_iter().collect()
}

/// The files of a path from the newest backup on it that ended before a time.
fn files_from_backup<'a>(repository: &Repository, path: &'a [WalFile], before: u64) -> &'a [WalFile] {
    let backups = ArchiveListing::parse(&repository.lines).unwrap().backups;
    let is_backup = |file: &WalFile| {
        backups
            .iter()
            .any(|backup| backup.wal == Some(*file) && backup.end < before)
    };
    &path[path.iter().rposition(is_backup).unwrap()..]
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 400,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn latest_is_accepted_exactly_if_no_file_of_its_history_is_missing(
        happenings in happenings(),
        gap: prop::sample::Index,
    ) {
        let repository = simulate(&happenings);
        let path = repository.paths.last().unwrap();
        prop_assert_eq!(choose(&repository, &BTreeSet::new(), None).unwrap().last_wal, path.last().copied());

        let missing = remove_file(&repository, gap);
        let needed = files_from_backup(&repository, path, u64::MAX);
        let lacks_file = needed.iter().any(|file| missing.contains(file));
        prop_assert_eq!(choose(&repository, &missing, None).is_err(), lacks_file);
    }

    #[test]
    fn a_time_gets_a_backup_of_its_own_history_and_is_refused_after_a_gap(
        happenings in happenings(),
        moment: prop::sample::Index,
        gap: prop::sample::Index,
    ) {
        let repository = simulate(&happenings);
        // The target lies between two happenings. The later one has the commit at which the restore stops.
        let earlier = moment.index(happenings.len());
        let target = START + 10 * earlier as u64 + 5;
        if matches!(happenings[earlier], Happening::Restore(_)) {
            return Ok(());
        }
        let needed = files_from_backup(&repository, &repository.paths[earlier + 1], target);

        let choice = choose(&repository, &BTreeSet::new(), Some(target)).unwrap();
        prop_assert_eq!(choice.backup.wal, Some(needed[0]));
        prop_assert!(!choice.is_reach_unknown);

        let missing = remove_file(&repository, gap);
        let lacks_file = needed.iter().any(|file| missing.contains(file));
        let is_promised = choose(&repository, &missing, Some(target)).is_ok_and(|choice| !choice.is_reach_unknown);
        prop_assert_eq!(is_promised, !lacks_file);
    }
}
