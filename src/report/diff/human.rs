//! A comparison for people.

use std::cmp::Reverse;
use std::fmt::Write as _;

use anstyle::{AnsiColor, Style};
use serde_json::Value;
use similar::TextDiff;

use super::replaced_jobs::program_changes;
use super::{DiffReport, change_marker, difference_marker, group_by_key, moved_from_suffix, risk_label, times};
use crate::blueprint::names::ADOPTED;
use crate::diff::moves::LAYOUT_BEGIN;
use crate::diff::{CLIENT_SIDE, Change, ChangeKind, Difference, GITOPS, Risk, TimeChange};
use crate::report::place::{one_line, sanitize_message};

/// Colours, as git has them where it has one.
#[derive(Clone, Copy)]
pub(super) struct Paint(pub bool);

impl Paint {
    fn styled(self, style: Style, text: &str) -> String {
        if self.0 {
            format!("{style}{text}{style:#}")
        } else {
            text.to_owned()
        }
    }

    pub(super) fn by_marker(self, marker: char, text: &str) -> String {
        let color = match marker {
            '+' => AnsiColor::Green,
            '-' => AnsiColor::Red,
            '!' => AnsiColor::Magenta,
            '>' => AnsiColor::Cyan,
            _ => AnsiColor::Yellow,
        };
        self.styled(color.on_default(), text)
    }

    pub(super) fn by_risk(self, risk: Risk, text: &str) -> String {
        let style = match risk {
            Risk::None | Risk::Metadata => Style::new().dimmed(),
            Risk::Reload | Risk::RollingRestart => Style::new(),
            Risk::DnsVisible | Risk::BriefOutage => AnsiColor::Yellow.on_default(),
            Risk::Failover | Risk::Outage | Risk::Recreate | Risk::DataLoss => AnsiColor::Red.on_default().bold(),
        };
        self.styled(style, text)
    }
}

/// How the changes of a difference are written.
#[derive(Clone, Copy)]
pub(super) struct ChangeStyle {
    pub unified: bool,
    pub paint: Paint,
    /// Whether to say who set a field. Hand-written manifests do not show that.
    pub names_owners: bool,
}

impl ChangeStyle {
    pub(super) const PLAIN: Self = Self {
        unified: false,
        paint: Paint(false),
        names_owners: true,
    };
}

/// Whether an object is taken over as it is. Every such object gets the same lines, which would hide the real changes.
pub(super) fn is_only_adopted(difference: &Difference) -> bool {
    let is_mark = |change: &Change| {
        change.at.contains(ADOPTED) || change.after.as_ref().is_some_and(|item| item.get(ADOPTED).is_some())
    };
    difference.what == ChangeKind::Changed
        && difference.risk() <= Risk::Metadata
        && difference
            .changes
            .iter()
            .all(|change| change.at.starts_with("metadata.") && change.what == ChangeKind::Missing)
        && difference.changes.iter().any(is_mark)
}

/// Every change, for people, in colours on a terminal.
pub fn human(report: &DiffReport<'_>, unified: bool, color: bool) -> String {
    let paint = Paint(color);
    let style = ChangeStyle {
        unified,
        paint,
        names_owners: true,
    };
    let mut out = String::new();
    for (region, differences) in report.by_region() {
        write_heading(region, paint, &mut out);
        let (labelled, differences): (Vec<_>, Vec<_>) = differences.into_iter().partition(|item| is_only_adopted(item));
        if !labelled.is_empty() {
            write_adopted(labelled.len(), paint, &mut out);
        }
        for difference in differences {
            write_title(difference, &risk_label(difference), paint, &mut out);
            write_origin(report, difference, &mut out);
            write_changes(difference, style, &mut out);
        }
        out.push('\n');
    }
    write_times(&Vec::from_iter(&report.comparison.times), 0, paint, &mut out);
    let _ = writeln!(out, "{}", report.summary_line());
    out
}

pub(super) fn write_heading(text: &str, paint: Paint, out: &mut String) {
    let _ = writeln!(out, "{}", paint.styled(Style::new().bold(), &one_line(text)));
}

pub(super) fn write_adopted(count: usize, paint: Paint, out: &mut String) {
    let title = format!("~ adopted objects that get only hagen's labels: {count}");
    let label = paint.by_risk(Risk::Metadata, Risk::Metadata.name());
    let _ = writeln!(out, "  {}  [{label}]", paint.by_marker('~', &title));
}

pub(super) fn write_origin(report: &DiffReport<'_>, difference: &Difference, out: &mut String) {
    let from = report
        .locate_origin(difference)
        .map(|(path, file, line)| format!(", from {path} ({file}:{line})"));
    let _ = writeln!(
        out,
        "      {}{}",
        one_line(&difference.artifact),
        one_line(&from.unwrap_or_default())
    );
}

pub(super) fn write_times(changes: &[&TimeChange], omitted: usize, paint: Paint, out: &mut String) {
    if changes.is_empty() {
        return;
    }
    write_heading("recovery times, in the worst case", paint, out);
    for change in changes {
        let [scenario, time, subject, verdict] = times::change_cells(change).map(|cell| one_line(&cell).to_string());
        let verdict = if change.changes_verdict() {
            paint.styled(Style::new().bold(), &verdict)
        } else {
            verdict
        };
        let _ = writeln!(out, "  {scenario}: {subject}: {time}; {verdict}");
    }
    if omitted > 0 {
        let _ = writeln!(out, "  and {omitted} more, whose verdicts do not change");
    }
    out.push('\n');
}

pub(super) fn write_title(difference: &Difference, label: &str, paint: Paint, out: &mut String) {
    let marker = difference_marker(difference);
    let _ = writeln!(
        out,
        "  {}{}  [{}]",
        paint.by_marker(marker, &format!("{marker} {}", one_line(&difference.subject))),
        moved_from_suffix(difference),
        paint.by_risk(difference.risk(), label)
    );
}

/// A change, in a line or in several.
fn write_change(change: &Change, style: ChangeStyle, out: &mut String) {
    let ChangeStyle { unified, paint, .. } = style;
    let whole = matches!(change.what, ChangeKind::Missing | ChangeKind::Left) && !unified;
    let nothing = change.before.is_none() && change.after.is_none();
    if change.at.is_empty() && (whole || nothing) {
        return;
    }
    let at = one_line(&change.at) + if change.at.is_empty() || nothing { "" } else { ": " };
    let owner = match (&change.what, &change.owner) {
        _ if !style.names_owners => String::new(),
        (ChangeKind::Foreign(Some(name)), _) if GITOPS.contains(&name.as_str()) => {
            format!("  ({name} set this; if it syncs the rendered output, its next sync removes this)")
        }
        (ChangeKind::Foreign(Some(name)), _) => format!("  ({} set this; an apply does not remove it)", one_line(name)),
        (ChangeKind::Foreign(None), _) => "  (hagen did not set this; an apply does not remove it)".to_owned(),
        // The risk explanation covers what happens to a whole object.
        (ChangeKind::Left, _) if change.at.is_empty() => String::new(),
        (ChangeKind::Left, Some(name)) if name != CLIENT_SIDE => {
            format!(
                "  (no longer rendered; {} set this and removes it at its next sync)",
                one_line(name)
            )
        }
        (ChangeKind::Left, Some(name)) => {
            format!(
                "  ({} owns this field; the first apply with kubectl takes it over and removes it)",
                one_line(name)
            )
        }
        (ChangeKind::Left, None) => "  (no longer rendered; hagen set this, so an apply removes it)".to_owned(),
        (_, Some(name)) => format!(
            "  ({} owns this field, so the apply needs --force-conflicts)",
            one_line(name)
        ),
        _ => String::new(),
    };
    let lines = |value: &Option<Value>| match value {
        Some(Value::String(text)) => text.clone(),
        Some(value) if unified => serde_json::to_string_pretty(value).unwrap_or_default(),
        Some(value) => value.to_string(),
        None => String::new(),
    };
    let before = lines(&change.before);
    let after = lines(&change.after);
    if unified || before.contains('\n') || after.contains('\n') {
        let _ = writeln!(
            out,
            "      {} {at}{owner}",
            paint.by_marker(change_marker(&change.what), &change_marker(&change.what).to_string())
        );
        match (&change.before, &change.after) {
            // A number and the same digits as a text.
            (Some(old), Some(new)) if before == after => {
                write_text_diff(&old.to_string(), &new.to_string(), 0, paint, out)
            }
            _ => write_text_diff(&before, &after, 2, paint, out),
        }
        return;
    }
    let values = match (&change.before, &change.after) {
        (Some(before), Some(after)) => {
            let (before, after) = elide_common_ends(before, after);
            format!("{before} -> {after}")
        }
        (Some(value), None) if change.what == ChangeKind::Changed => format!("{} -> nothing", truncate_value(value)),
        (Some(value), None) | (None, Some(value)) => truncate_value(value),
        (None, None) => String::new(),
    };
    let marker = change_marker(&change.what);
    let _ = writeln!(
        out,
        "      {} {at}{values}{owner}",
        paint.by_marker(marker, &marker.to_string())
    );
}

/// Writes a line diff with `around` lines of context. It has no line numbers, because a value is not a file.
fn write_text_diff(before: &str, after: &str, around: usize, paint: Paint, out: &mut String) {
    let diff = TextDiff::from_lines(before, after);
    for (at, hunk) in diff.unified_diff().context_radius(around).iter_hunks().enumerate() {
        if at > 0 {
            out.push_str("        …\n");
        }
        for change in hunk.iter_changes() {
            let line = sanitize_message(&format!("{}{}", change.tag(), change.value()));
            let line = match line.chars().next() {
                Some(marker @ ('+' | '-')) => paint.by_marker(marker, &line),
                _ => line,
            };
            let _ = writeln!(out, "        {line}");
        }
    }
}

const MAX_VALUE_CHARS: usize = 160;

fn truncate_value(value: &Value) -> String {
    let text = one_line(&value.to_string());
    if text.chars().count() <= MAX_VALUE_CHARS {
        text
    } else {
        text.chars().take(MAX_VALUE_CHARS).collect::<String>() + " …"
    }
}

/// Two values in a line. Of long ones what they share at both ends is left out but for a few characters: what differs
/// must be seen.
fn elide_common_ends(before: &Value, after: &Value) -> (String, String) {
    const AROUND: usize = 24;
    let chars = |value: &Value| one_line(&value.to_string()).chars().collect::<Vec<char>>();
    let a = chars(before);
    let b = chars(after);
    if a.len().max(b.len()) <= MAX_VALUE_CHARS {
        return (a.into_iter().collect(), b.into_iter().collect());
    }
    let first = a.iter().zip(&b).take_while(|(a, b)| a == b).count();
    let rest = a.len().min(b.len()) - first;
    let last = a
        .iter()
        .rev()
        .zip(b.iter().rev())
        .take(rest)
        .take_while(|(a, b)| a == b)
        .count();
    let part = |all: &[char]| {
        let from = first.saturating_sub(AROUND);
        let to = (all.len() - last + AROUND).min(all.len());
        let inside: String = all[from..to].iter().take(2 * MAX_VALUE_CHARS).collect();
        let cut = to - from > 2 * MAX_VALUE_CHARS;
        format!(
            "{}{inside}{}",
            if from > 0 { "… " } else { "" },
            if to < all.len() || cut { " …" } else { "" }
        )
    };
    (part(&a), part(&b))
}

/// Writes the changes of a difference, grouped by rating with the highest risk first, and each group's reason.
pub(super) fn write_changes(difference: &Difference, style: ChangeStyle, out: &mut String) {
    for hunk in &difference.hunks {
        let _ = writeln!(out, "        {}", hunk.header);
        write_text_diff(&hunk.before, &hunk.after, hunk.before.len(), style.paint, out);
    }
    for change in program_changes(difference) {
        write_change(&change, style, out);
    }

    let changes: Vec<&Change> = difference.changes.iter().collect();
    let mut groups = group_by_key(&changes, |change| {
        (change.graded.risk, &change.graded.why, &change.graded.how)
    });
    groups.sort_by_key(|group| Reverse(group[0].graded.risk));
    for group in &groups {
        let rating = &group[0].graded;
        let mut reason = one_line(&rating.why).to_string();
        if difference.hunks.is_empty() {
            group.iter().for_each(|change| write_change(change, style, out));
        } else {
            // The hunks show the values, but not which setting a reason is about.
            reason.extend(name_settings(group));
        }

        // Square brackets are kept for the risk, as in the title. With one group, the title has already shown it.
        if groups.len() > 1 {
            let risk = match rating.risk {
                risk if rating.is_rated() => risk.name().to_owned(),
                Risk::DataLoss => "not rated".to_owned(),
                routine => format!("{}, assumed", routine.name()),
            };
            let _ = write!(reason, "  [{risk}]");
        }
        let _ = writeln!(out, "      = {reason}");

        // A routine change needs no instructions, and an update by a bot has many such changes.
        let is_routine = !rating.is_rated() && rating.risk < Risk::DataLoss;
        if let Some(how) = rating.how.as_ref().filter(|_| !is_routine) {
            write_instructions(how, out);
        }
    }
}

/// The end of a reason that names its settings, such as ` (setting: job.name)`.
fn name_settings(changes: &[&Change]) -> Option<String> {
    let settings: Vec<&str> = changes
        .iter()
        .map(|change| &*change.at)
        .filter(|at| !at.is_empty())
        .collect();
    let noun = match settings.len() {
        0 => return None,
        1 => "setting",
        _ => "settings",
    };
    Some(format!(" ({noun}: {})", one_line(&settings.join(", "))))
}

/// Instructions take one line, except for the YAML of a layout, which people paste.
pub(super) fn write_instructions(how: &str, out: &mut String) {
    let (sentence, layout) = how.split_at(how.find(LAYOUT_BEGIN).unwrap_or(how.len()));
    let _ = writeln!(out, "      = how: {}", one_line(sentence.trim_end()));
    for line in sanitize_message(layout).lines() {
        let _ = writeln!(out, "      {line}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_long_values_what_differs_is_shown() {
        let long = |number: &str| Value::from(format!("{}<= {number}) or {}", "a".repeat(300), "b".repeat(300)));
        let (before, after) = elide_common_ends(&long("2700"), &long("77777"));
        assert!(
            before.contains("<= 2700)") && after.contains("<= 77777)") && before.len() < 120,
            "{before}"
        );
        assert_eq!(
            elide_common_ends(&Value::from(1), &Value::from(2)),
            ("1".to_owned(), "2".to_owned())
        );
        let (before, after) = elide_common_ends(&Value::from("x".repeat(500)), &Value::from("x".repeat(499)));
        assert_ne!(before, after);
    }
}
