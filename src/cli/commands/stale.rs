//! The report of `hagen render --check`: the files that differ, and why.

use std::path::Path;

use crate::blueprint::version::VERSION;
use crate::cli::args::{FindingsFormat, Render};
use crate::cli::output::Console;
use crate::cli::paths;
use crate::report::{self, Section};
use crate::write::{Before, Difference, DirectoryComparison, LowerEpoch, Staleness};

pub(super) const CHANGES: &str = "hagen's CHANGELOG.md lists the files that differ between versions";

/// Prints the stale files to stdout, with diffs if requested.
pub(super) fn report_differences(
    args: &Render,
    section: Section<'_>,
    root: &Path,
    comparison: &DirectoryComparison,
    output: &mut Console,
) {
    let DirectoryComparison {
        differences,
        before,
        lower_epoch,
    } = comparison;
    match args.format {
        FindingsFormat::Json => {
            let all: Vec<_> = differences
                .iter()
                .map(|(difference, diff)| difference_json(difference, diff))
                .collect();
            output.print_result(&report::with(&[section], "stale", all.into()));
        }
        FindingsFormat::Human => {
            for (difference, diff) in differences {
                output.print_result(&format!("{:10} {}\n{diff}", difference.what.name(), difference.path));
            }
        }
        FindingsFormat::Github => {
            for (difference, diff) in differences {
                let file = paths::in_repository(&root.join(&difference.path).to_string_lossy());
                let shown = if args.diff { diff.as_str() } else { "" };
                let text = format!("{file} {}\n{shown}", describe_cause(difference, before));
                let title = format!("hagen render: {}", difference.what.name());
                output.print_result(&report::annotation(&file, first_line(diff), &title, text.trim_end()));
            }
        }
    }
    output.note(&match lower_epoch {
        Some(lower) => format!("{}\nnext: {}", lower.describe(root), LowerEpoch::FIX),
        None => summary_line(root, differences, before),
    });
}

/// The first line of a file that a unified diff changes.
fn first_line(diff: &str) -> usize {
    let mut lines = diff.lines();
    let header = lines.find_map(|line| line.strip_prefix("@@ -"));
    let start = header.and_then(|header| header.split([',', ' ']).next()?.parse::<usize>().ok());
    start.unwrap_or(1).max(1) + lines.take_while(|line| line.starts_with(' ')).count()
}

/// The cause of a difference, and its fix.
fn describe_cause(difference: &Difference, before: &Before) -> String {
    let cause = match (difference.what, &before.other_version) {
        (Staleness::Edited, _) => return BY_HAND.to_owned(),
        _ if before.conflicted.contains(&difference.path) => "has merge conflicts",
        (Staleness::Unfinished, _) => "is left from an interrupted run",
        (_, Some(version)) => {
            &format!("differs, and another version rendered the output: hagen {version}; this is hagen {VERSION}")
        }
        (Staleness::Stale, None) => "does not match the blueprint",
        (Staleness::Missing, None) => "is missing",
        (Staleness::Extra, None) => "is no longer rendered",
    };
    format!("{cause}. Run `hagen render` and commit the result")
}

const BY_HAND: &str =
    "was changed by hand; move the change into the blueprint, or discard it with `hagen render --force`";

fn difference_json(difference: &Difference, diff: &str) -> serde_json::Value {
    let mut stale = serde_json::json!({"path": difference.path, "what": difference.what.name()});
    if !diff.is_empty() {
        stale["diff"] = diff.into();
    }
    stale
}

/// Whether a tree is up to date; if not, the likely cause and what to do.
fn summary_line(root: &Path, differences: &[(Difference, String)], before: &Before) -> String {
    let root = root.display();
    let is_edited = differences
        .iter()
        .all(|(difference, _)| difference.what == Staleness::Edited);
    match &before.other_version {
        None if differences.is_empty() => format!("{root} is up to date"),
        Some(version) if differences.is_empty() => {
            format!(
                "{root} is up to date; another version wrote it (hagen {version}), and hagen {VERSION} renders the \
                 same files"
            )
        }
        _ if !before.conflicted.is_empty() => {
            format!("{root} has merge conflicts; `hagen render` without --check resolves them")
        }
        _ if is_edited => format!("{root} {BY_HAND}"),
        Some(version) => format!(
            "another version wrote {root}: hagen {version}, and this is hagen {VERSION}\n\
             Check it with hagen {version}, or upgrade it: `hagen render` without --check; {CHANGES}"
        ),
        None => format!("{root} does not match the blueprint; run `hagen render` without --check to update it"),
    }
}
