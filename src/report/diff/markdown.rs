//! A comparison for a pull request: always a table, then details as far as they fit; the highest risk first in both.

use std::collections::BTreeMap;

use super::edits::without_repeats;
use super::groups::{ChangeLayer, GroupingKey, MAX_ROUTINE_LINES, MAX_TIME_ROWS, NAMED, list_subjects, region_list};
use super::human::{ChangeStyle, write_changes};
use super::{DiffReport, GateResults, difference_marker, group_by_key, risk_label, times};
use crate::diff::consequences::sort_worst_first;
use crate::diff::{Difference, Risk, TimeChange};
use crate::report::fit;
use crate::report::markdown::{code_span, escape_html, escape_text};

/// Formats a pull request comment of at most `limit` bytes.
pub(crate) fn markdown(report: &DiffReport<'_>, gates: GateResults<'_>, limit: usize) -> String {
    let mut out = "### hagen diff: ".to_owned();
    if let Some(headline) = gates.headline(report) {
        out += &fit_words(&headline, limit / 5);
        out += "\n\n";
    }
    out += &(report.summary_line() + "\n");
    out += &fit_bullets(gates.describe_regressions(), limit / 10);
    out += &fit_notes(report.notes(), limit / 4);
    out += &recovery_times(&report.comparison.times, limit / 5);
    let mut all: Vec<&Difference> = report.comparison.differences.iter().collect();
    if all.is_empty() {
        return out;
    }
    let nearest = ChangeLayer::nearest(&all);
    sort_worst_first(&mut all, report.max.unwrap_or(Risk::RollingRestart));
    let groups = group_by_key(&all, |difference| GroupingKey::new(difference, nearest));
    out += &render_table(
        report,
        &groups,
        limit.saturating_sub(out.len() + omitted_note(all.len()).len()),
    );
    let detailed = Vec::from_iter(groups.iter().filter(|group| ChangeLayer::of(group[0]) == nearest));
    out += &fit_blocks(&detailed, limit.saturating_sub(out.len()), details_block);
    out
}

/// The first words of a sentence, escaped.
pub(super) fn fit_words(sentence: &str, room: usize) -> String {
    let words = Vec::from_iter(sentence.split_inclusive(' ').map(str::to_owned));
    escape_text(&fit::take_fitting(&words, room, |_| "…".to_owned()))
}

pub(super) fn fit_bullets(sentences: impl Iterator<Item = String>, room: usize) -> String {
    let items = Vec::from_iter(sentences.map(|text| format!("\n- {}\n", escape_text(&text))));
    fit::take_fitting(&items, room, |at| format!("\n- and {} more\n", items.len() - at))
}

pub(super) fn fit_notes<'a>(notes: impl Iterator<Item = &'a String>, room: usize) -> String {
    let notes = Vec::from_iter(notes.map(|note| format!("\n> {}\n", escape_text(note))));
    fit::take_fitting(&notes, room, |at| {
        format!("\n> More notes are in the log ({}).\n", notes.len() - at)
    })
}

/// The recovery times that change, as far as they fit.
fn recovery_times(changes: &[TimeChange], room: usize) -> String {
    const HEAD: &str = "\n| recovery from | worst case | what is measured | verdict |\n|---|---|---|---|\n";
    let row = |(at, change): (usize, &TimeChange)| {
        let [scenario, time, subject, verdict] = times::change_cells(change).map(|cell| escape_text(&cell));
        let head = if at == 0 { HEAD } else { "" };
        let bold = if change.changes_verdict() { "**" } else { "" };
        format!("{head}| {scenario} | {time} | {subject} | {bold}{verdict}{bold} |\n")
    };
    let rows: Vec<String> = changes.iter().enumerate().map(row).collect();
    let room = room.min(fit::total_size(&rows[..rows.len().min(MAX_TIME_ROWS)]));
    fit::take_fitting(&rows, room, |at| {
        format!(
            "\n`hagen diff --verbose` prints {} more of the recovery times.\n",
            rows.len() - at
        )
    })
}

fn table_row(report: &DiffReport<'_>, group: &[&Difference]) -> String {
    let first = group[0];
    let origin = report
        .locate_origin(first)
        .filter(|_| group.iter().all(|other| other.origin == first.origin));
    let from = origin.map(|(path, file, line)| format!("{} {}:{line}", code_span(&path), escape_text(&file)));
    let most = if first.risk() > Risk::RollingRestart {
        4 * NAMED
    } else {
        NAMED
    };
    format!(
        "| {} | {} | {} | {} | {} |\n",
        difference_marker(first),
        list_subjects(group, most, code_span),
        risk_label(first),
        escape_text(&region_list(group)),
        from.unwrap_or_default()
    )
}

/// A row for each group. Where rows do not fit, those of the lowest risks are counted by risk.
fn render_table(report: &DiffReport<'_>, groups: &[Vec<&Difference>], room: usize) -> String {
    const HEAD: &str = "\n| | what | risk | where | from |\n|---|---|---|---|---|\n";
    let rows: Vec<String> = groups.iter().map(|group| table_row(report, group)).collect();
    let counted = |at: usize| {
        let mut counts: BTreeMap<(Risk, String), usize> = BTreeMap::new();
        for group in &groups[at..] {
            *counts.entry((group[0].risk(), risk_label(group[0]))).or_default() += group.len();
        }
        counts
            .iter()
            .rev()
            .map(|((_, label), count)| format!("| … | {count} more | {label} | | |\n"))
            .collect()
    };
    HEAD.to_owned() + &fit::take_fitting(&rows, room.saturating_sub(HEAD.len()), counted)
}

/// The values behind a click; equal ones once. Long blocks are cut before any block is left out.
pub(super) fn fit_blocks<T>(groups: &[&Vec<T>], room: usize, block: impl Fn(&[T], usize) -> String) -> String {
    /// A block that is cut keeps at least so much, to be worth its click.
    const LEAST: usize = 1200;
    let sizes = groups.iter().map(|group| block(group, usize::MAX).len()).collect();
    let share = fit::max_part_size(sizes, room).max(LEAST);
    let blocks: Vec<String> = groups.iter().map(|group| block(group, share)).collect();
    fit::take_fitting(&blocks, room, |at| {
        omitted_note(groups[at..].iter().map(|group| group.len()).sum())
    })
}

fn omitted_note(count: usize) -> String {
    format!("\nThis comment has no room for the details of {count} more; `hagen diff --verbose` prints them all.\n")
}

/// The lines that people read of a difference.
fn body_lines(difference: &Difference, style: ChangeStyle) -> Vec<String> {
    let mut body = String::new();
    let (short, repeats) = without_repeats(difference);
    write_changes(&short, style, &mut body);
    if repeats > 0 {
        body += &format!("= further places with the same change: {repeats}\n");
    }
    // No line of a value ends the block.
    body.lines()
        .map(|line| line.strip_prefix("      ").unwrap_or(line).replace("```", "'''") + "\n")
        .collect()
}

/// One collapsible block for a group of equal differences.
fn details_block(group: &[&Difference], room: usize) -> String {
    let named = list_subjects(group, NAMED, |name| format!("<code>{}</code>", escape_html(name)));
    let title = format!("{named} in {}", escape_html(&region_list(group)));
    titled_block(&title, group, ChangeStyle::PLAIN, room)
}

/// `title` is HTML.
pub(super) fn titled_block(title: &str, group: &[&Difference], style: ChangeStyle, room: usize) -> String {
    const END: &str = "```\n\n</details>\n";
    let lines = body_lines(group[0], style);
    let is_uniform = group[1..].iter().all(|other| body_lines(other, style) == lines);
    let remark = if is_uniform { "" } else { " (shown for the first)" };
    let start = format!("\n<details><summary>{title}{remark}</summary>\n\n```text\n");
    // The reasons come last, but values are cut before them.
    let values = lines
        .iter()
        .rposition(|line| !line.starts_with("= "))
        .map_or(0, |at| at + 1);
    let (values, reasons) = lines.split_at(values);
    let mut room = room.saturating_sub(start.len() + fit::total_size(reasons) + END.len());
    if group[0].risk() <= Risk::RollingRestart {
        room = room.min(fit::total_size(&values[..values.len().min(MAX_ROUTINE_LINES)]));
    }
    start
        + &fit::take_fitting(values, room, |at| format!("… lines not shown: {}\n", values.len() - at))
        + &reasons.concat()
        + END
}
