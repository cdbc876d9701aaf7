//! A comparison for a pull request: always a table, then details as far as they fit; the highest risk first in both.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::human::{Paint, write_changes};
use super::{DiffReport, GateResults, difference_marker, group_by_key, risk_label, times};
use crate::diff::{Difference, Risk, TimeChange};
use crate::report::fit::{self, LIMIT};
use crate::report::markdown::{code_span, escape_html, escape_text};

/// For a pull request, in a size that GitHub takes.
pub fn markdown(report: &DiffReport<'_>) -> String {
    markdown_within(report, LIMIT)
}

/// Formats a pull request comment of at most `limit` bytes.
pub fn markdown_within(report: &DiffReport<'_>, limit: usize) -> String {
    gated_markdown(report, GateResults::default(), limit)
}

pub(crate) fn gated_markdown(report: &DiffReport<'_>, gates: GateResults<'_>, limit: usize) -> String {
    let mut out = "### hagen diff: ".to_owned();
    if let Some(headline) = gates.headline(report) {
        let words = Vec::from_iter(headline.split_inclusive(' ').map(str::to_owned));
        out += &escape_text(&fit::take_fitting(&words, limit / 5, |_| "…".to_owned()));
        out += "\n\n";
    }
    out += &(report.summary_line() + "\n");
    let regressions = Vec::from_iter(gates.describe_regressions().map(|text| format!("\n- {}\n", escape_text(&text))));
    out += &fit::take_fitting(&regressions, limit / 10, |at| format!("\n- and {} more\n", regressions.len() - at));
    let notes: Vec<String> = report.notes().map(|note| format!("\n> {}\n", escape_text(note))).collect();
    out +=
        &fit::take_fitting(&notes, limit / 4, |at| format!("\n> More notes are in the log ({}).\n", notes.len() - at));
    out += &recovery_times(&report.comparison.times, limit / 5);
    let mut all: Vec<&Difference> = report.comparison.differences.iter().collect();
    if all.is_empty() {
        return out;
    }
    all.sort_by_key(|difference| Reverse((difference.risk(), difference.rated_risk())));
    out += &render_table(report, &all, limit.saturating_sub(out.len() + omitted_note(all.len()).len()));
    out += &render_details(&all, limit.saturating_sub(out.len()));
    out
}

/// The recovery times that change, as far as they fit.
fn recovery_times(changes: &[TimeChange], room: usize) -> String {
    const HEAD: &str = "\n| recovery from | worst case | what is measured | verdict |\n|---|---|---|---|\n";
    let row = |(at, change): (usize, &TimeChange)| {
        let [scenario, time, subject, verdict] = times::change_cells(change).map(|cell| escape_text(&cell));
        let (head, bold) = (if at == 0 { HEAD } else { "" }, if change.changes_verdict() { "**" } else { "" });
        format!("{head}| {scenario} | {time} | {subject} | {bold}{verdict}{bold} |\n")
    };
    let rows: Vec<String> = changes.iter().enumerate().map(row).collect();
    fit::take_fitting(&rows, room, |at| {
        format!("\n`hagen diff` prints {} more of the recovery times.\n", rows.len() - at)
    })
}

/// Removes the region directory, so that a file has the same name in every region.
fn strip_region<'a>(difference: &Difference, subject: &'a str) -> &'a str {
    subject.strip_prefix(region_name(difference)).and_then(|rest| rest.strip_prefix('/')).unwrap_or(subject)
}

fn region_name(difference: &Difference) -> &str {
    difference.region.as_deref().unwrap_or("global")
}

fn region_list(group: &[&Difference]) -> String {
    Vec::from_iter(group.iter().map(|difference| region_name(difference)).collect::<BTreeSet<_>>()).join(", ")
}

/// A row for what changes alike in all regions. Where rows do not fit, those of the lowest risks are counted by risk.
fn render_table(report: &DiffReport<'_>, all: &[&Difference], room: usize) -> String {
    const HEAD: &str = "\n| | what | risk | where | from |\n|---|---|---|---|---|\n";
    let cells = |difference: &Difference| {
        let former = difference
            .moved_from
            .as_ref()
            .map(|from| format!(" (was {})", strip_region(difference, from)))
            .unwrap_or_default();
        format!(
            "| {} | {} | {} |",
            difference_marker(difference),
            code_span(&format!("{}{former}", strip_region(difference, &difference.subject))),
            risk_label(difference)
        )
    };
    let groups = group_by_key(all, cells);
    let row = |group: &Vec<&Difference>| {
        let from = report
            .locate_origin(group[0])
            .map(|(path, file, line)| format!("{} {}:{line}", code_span(&path), escape_text(&file)));
        format!("{} {} | {} |\n", cells(group[0]), escape_text(&region_list(group)), from.unwrap_or_default())
    };
    let rows: Vec<String> = groups.iter().map(row).collect();
    let counted = |at: usize| {
        let mut counts: BTreeMap<(Risk, String), usize> = BTreeMap::new();
        for group in &groups[at..] {
            *counts.entry((group[0].risk(), risk_label(group[0]))).or_default() += group.len();
        }
        counts.iter().rev().map(|((_, label), count)| format!("| … | {count} more | {label} | | |\n")).collect()
    };
    HEAD.to_owned() + &fit::take_fitting(&rows, room.saturating_sub(HEAD.len()), counted)
}

/// The values behind a click; equal ones once. Long blocks are cut before any block is left out.
fn render_details(all: &[&Difference], room: usize) -> String {
    /// A block that is cut keeps at least so much, to be worth its click.
    const LEAST: usize = 1200;
    let groups = group_by_key(all, grouping_key);
    let sizes = groups.iter().map(|group| details_block(group, usize::MAX).len()).collect();
    let share = fit::max_part_size(sizes, room).max(LEAST);
    let blocks: Vec<String> = groups.iter().map(|group| details_block(group, share)).collect();
    fit::take_fitting(&blocks, room, |at| omitted_note(groups[at..].iter().map(Vec::len).sum()))
}

/// The change without its region, line numbers and context lines.
fn grouping_key(difference: &Difference) -> String {
    let mut lines = body_lines(difference);
    if !difference.hunks.is_empty() {
        lines.retain(|line| ["  +", "  -", "="].iter().any(|start| line.starts_with(start)));
        lines.push(strip_region(difference, &difference.subject).rsplit('/').next().unwrap_or_default().to_owned());
    }
    lines.concat().replace(region_name(difference), "\0")
}

fn omitted_note(count: usize) -> String {
    format!("\nThis comment has no room for the details of {count} more; `hagen diff` prints them all.\n")
}

/// The lines that people read of a difference.
fn body_lines(difference: &Difference) -> Vec<String> {
    let mut body = String::new();
    write_changes(difference, false, Paint(false), &mut body);
    // No line of a value ends the block.
    body.lines().map(|line| line.strip_prefix("      ").unwrap_or(line).replace("```", "'''") + "\n").collect()
}

/// One collapsible block for a group of equal differences.
fn details_block(group: &[&Difference], room: usize) -> String {
    const END: &str = "```\n\n</details>\n";
    const NAMED: usize = 4;
    let names: BTreeSet<&str> = group.iter().map(|difference| strip_region(difference, &difference.subject)).collect();
    let mut named: Vec<String> =
        names.iter().take(NAMED).map(|name| format!("<code>{}</code>", escape_html(name))).collect();
    named.extend((names.len() > NAMED).then(|| format!("and {} more", names.len() - NAMED)));
    let (lines, mut place) = (body_lines(group[0]), region_list(group));
    if group[1..].iter().any(|other| body_lines(other) != lines) {
        place += " (shown for the first)";
    }
    let start = format!("\n<details><summary>{} in {}</summary>\n\n```text\n", named.join(", "), escape_html(&place));
    // The reasons come last, but values are cut before them.
    let values = lines.iter().rposition(|line| !line.starts_with("= ")).map_or(0, |at| at + 1);
    let (values, reasons) = lines.split_at(values);
    let room = room.saturating_sub(start.len() + fit::total_size(reasons) + END.len());
    start
        + &fit::take_fitting(values, room, |at| format!("… lines not shown: {}\n", values.len() - at))
        + &reasons.concat()
        + END
}
