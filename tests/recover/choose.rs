//! `hagen recover choose`, on listings that the trials with real archives cannot all produce.

use crate::support::{RunResult, Shell};

fn choose(listing: &str, flags: &str) -> RunResult {
    let shell = Shell::new();
    shell.write("listing", listing);
    shell.run(&format!("recover choose listing --cluster main --major 17 {flags}"))
}

#[test]
fn a_copied_repository_keeps_the_timeline_of_an_earlier_restore() {
    // Timelines 2 and 4 come from restores, and 3 from a failover. All files have the time of the copy.
    let listing = "\
backup pgbackrest first 7 1000 000000010000000000000003
backup pgbackrest second 7 2000 000000020000000000000009
backup pgbackrest third 7 3000 000000040000000000000020
timeline 2 9000 1 before
timeline 3 9000 2 no
timeline 4 9000 3 before
";
    for (minute, timeline) in [(25, 1), (41, 3), (58, 4)] {
        let flags = format!("--archive pgbackrest --timelines --at 1970-01-01T00:{minute}:00Z");
        choose(listing, &flags)
            .exits(0)
            .prints(&format!("timeline={timeline}\n"));
    }
}

/// The backup of the current archive ended at 00:16:40.
const AFTER_A_RESTORE: &str = "\
backup home before 7 500 000000010000000000000002 17
backup home-g1 after 7 1000 000000020000000000000005 17
begin 000000020000000000000005
wal 000000020000000000000005
wal 000000020000000000000006
upload home 900 000000010000000000000008
";
const LATEST: &str = "--archive home-g1 --at latest";

#[test]
fn newer_wal_in_a_former_archive_is_named_unless_its_commits_are_old() {
    choose(AFTER_A_RESTORE, LATEST).exits(0).prints("diverted=\n");

    let suspect = format!("{AFTER_A_RESTORE}upload home 2000 000000020000000000000007\n");
    choose(&suspect, LATEST)
        .exits(0)
        .prints("read=home 000000020000000000000007\n");
    for (commit, wanted) in [
        (
            "1970-01-01T00:30:00.5Z",
            "home HAS NEWER WAL that home-g1 lacks, with commits until",
        ),
        (
            "unknown",
            "home HAS NEWER WAL that home-g1 lacks, in which hagen could not read",
        ),
        // The bucket was copied.
        ("1970-01-01T00:10:00Z", "diverted=\n"),
    ] {
        choose(&format!("{suspect}commit home {commit}\n"), LATEST)
            .exits(0)
            .prints(wanted);
    }
}

#[test]
fn a_gap_is_refused_with_the_former_archive_that_has_the_file() {
    let listing = format!(
        "{AFTER_A_RESTORE}wal 000000020000000000000008\nupload home 2000 000000020000000000000007\n\
         commit home 1970-01-01T00:30:00Z\n"
    );
    choose(&listing, LATEST)
        .exits(1)
        .prints("lacks the WAL file that ends in 0000000000000007")
        .prints("home HAS NEWER WAL");
    choose(&listing, &format!("{LATEST} --check-wal"))
        .exits(1)
        .prints("refusal=");
}

#[test]
fn a_damaged_listing_is_an_error() {
    choose(&format!("{AFTER_A_RESTORE}wal 0000000200\n"), LATEST)
        .exits(2)
        .prints("wal 0000000200");
    choose("", LATEST).exits(1).prints("has no backup");
}
