//! Reads how many old dumps the cleanup of a script keeps.

use crate::knowledge::engines::lists_word;
use crate::knowledge::units::Duration;
use crate::scan::shell::expansion::basename;

const SECONDS_PER_DAY: u64 = 86_400;

/// The limit beyond which a command deletes files.
pub(crate) enum CleanupLimit {
    Age(Duration),
    /// The number of files that remain.
    Count(u16),
}

/// Reads a command and the rest of its pipeline. Their variables must be substituted.
pub(super) fn read_cleanup(words: &[String], downstream: &[Vec<String>]) -> Vec<CleanupLimit> {
    let program = words.first().map_or("", |word| basename(word));
    let pipeline_deletes = downstream.last().is_some_and(|last| deletes_input(last));

    let mut limits = Vec::new();
    if program == "find" {
        limits.extend(read_age(words));
    }
    if pipeline_deletes && lists_word("ls find", program) {
        limits.extend(downstream.iter().find_map(|command| read_skipped_lines(command)));
    }
    limits
}

fn names_removal(word: &str) -> bool {
    lists_word("rm unlink -delete", basename(word))
}

fn deletes_input(words: &[String]) -> bool {
    words.first().is_some_and(|program| basename(program) == "xargs") && words.iter().any(|word| names_removal(word))
}

fn read_age(words: &[String]) -> Option<CleanupLimit> {
    let pair = words.windows(2).find(|pair| lists_word("-mtime -mmin", &pair[0]))?;
    // Scripts also use `-mtime -1` to look for a recent dump.
    let count = pair[1].strip_prefix('+')?.parse::<u16>().ok()?;
    let seconds = if pair[0] == "-mmin" {
        u64::from(count) * 60
    } else {
        // `-mtime +7` matches from the eighth whole day on.
        (u64::from(count) + 1) * SECONDS_PER_DAY
    };
    Some(CleanupLimit::Age(Duration::from_secs(seconds)))
}

/// The number of lines that `tail -n +N` or `head -n -N` does not pass on.
fn read_skipped_lines(words: &[String]) -> Option<CleanupLimit> {
    let argument = words.last()?.trim_start_matches("--lines=").trim_start_matches("-n");
    let parse_after = |sign: char| argument.strip_prefix(sign)?.parse::<u16>().ok();
    // Without the flag, `head -7` passes on the first seven lines.
    let has_flag = words
        .iter()
        .any(|word| word.starts_with("-n") || word.starts_with("--lines"));
    let count = match basename(words.first()?) {
        "tail" => parse_after('+').and_then(|first_line| first_line.checked_sub(1)),
        "head" => parse_after('-').filter(|_| has_flag),
        _ => return None,
    };
    count.map(CleanupLimit::Count)
}
