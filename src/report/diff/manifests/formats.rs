//! Prints a change to hand-written manifests as text, JSON or Markdown.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::{ManifestReport, describe_kind, describe_risk, environment_suffix};
use crate::diff::handwritten::sides::UncomparedFile;
use crate::diff::{ChangeKind, Difference, Risk};
use crate::report::diff::groups::{GroupingKey, NAMED};
use crate::report::diff::human::{ChangeStyle, Paint, write_changes, write_title};
use crate::report::diff::json::DiffJson;
use crate::report::diff::markdown::{self};
use crate::report::diff::{group_by_key, moved_from_suffix};
use crate::report::fit;
use crate::report::markdown::{SkippedFile, code_span, escape_html, tabulate_skipped_files};
use crate::report::place::one_line;

/// The rows of routine changes in a comment. An update of a chart can touch hundreds of objects.
const MAX_ROUTINE_ROWS: usize = 8;

impl ManifestReport {
    pub(crate) fn human(&self, unified: bool, color: bool) -> String {
        let style = ChangeStyle {
            unified,
            paint: Paint(color),
            names_owners: false,
        };
        let mut out = one_line(&(self.verdict() + &self.coverage_suffix())) + "\n\n";
        for difference in self.rows() {
            let line = &difference.line;
            write_title(difference, &describe_risk(difference), style.paint, &mut out);
            let action = format!("{}{}", describe_kind(difference), environment_suffix(difference));
            let place = format!("{}:{}, {action}", line.file, line.line);
            let _ = writeln!(out, "      {}", one_line(&place));
            write_changes(difference, style, &mut out);
            out.push('\n');
        }

        for sentence in self.describe_regressions(usize::MAX) {
            let _ = writeln!(out, "regression: {}", one_line(&sentence));
        }
        for group in self.uncompared_groups() {
            for gap in &group {
                let _ = writeln!(out, "not compared: {}", one_line(&gap.file));
            }
            let _ = writeln!(out, "      = {}", one_line(&group[0].cause));
            let _ = writeln!(out, "      = next step: {}", one_line(&group[0].next_step));
        }
        out + &self.summary_line() + "\n"
    }

    pub(crate) fn json(&self) -> String {
        let unknown = self.unknowns();
        let regressions = self.objectives.as_ref().map(|it| it.regressions.as_slice());
        let mut json = DiffJson::new(&self.comparison, &self.broken, regressions);
        json.unknown = &unknown;
        json.not_compared = Some(&self.uncompared);
        for (difference, Difference { line, .. }) in json.differences.iter_mut().zip(self.differences()) {
            difference.artifact = &line.file;
            difference.line = Some(line.line);
        }
        json.to_text()
    }

    /// A comment of at most `limit` bytes.
    pub(crate) fn markdown(&self, limit: usize) -> String {
        // The suffix has its own room, so that a long reason cannot push out what was not compared.
        let verdict = markdown::fit_words(&self.verdict(), limit / 5);
        let suffix = markdown::fit_words(&self.coverage_suffix(), limit / 4);
        let mut out = format!("### hagen diff: {verdict}{suffix}\n\n{}\n", self.summary_line());
        out += &self.list_uncompared(limit / 4);

        let problems = self.broken.iter().cloned().chain(self.describe_regressions(4));
        out += &markdown::fit_bullets(problems, limit / 10);
        out += &markdown::fit_notes(self.notes().iter(), limit / 10);

        let rows = self.rows();
        let groups = group_by_key(&rows, GroupingKey::of_edits);
        let notable = groups.iter().filter(|group| self.is_notable(group[0])).count();
        let shown = groups.len().min(notable + MAX_ROUTINE_ROWS);
        out += &self.render_table(&groups, shown, limit.saturating_sub(out.len()));

        // The row of a harmless new object says everything about it.
        let has_details = |row: &Difference| self.is_notable(row) || row.what != ChangeKind::Missing;
        let detailed = Vec::from_iter(groups[..shown].iter().filter(|group| has_details(group[0])));
        out += &markdown::fit_blocks(&detailed, limit.saturating_sub(out.len()), details_block);
        out
    }

    fn is_notable(&self, row: &Difference) -> bool {
        self.stops(row) || row.risk() > Risk::RollingRestart
    }

    fn uncompared_groups(&self) -> Vec<Vec<&UncomparedFile>> {
        group_by_key(&Vec::from_iter(&self.uncompared), |gap| (&gap.cause, &gap.next_step))
    }

    fn list_uncompared(&self, room: usize) -> String {
        let by_file = self.uncompared.chunk_by(|gap, next| gap.file == next.file);
        let files = by_file.map(|gaps| SkippedFile {
            file: gaps[0].file.clone(),
            cause: Vec::from_iter(gaps.iter().map(|gap| gap.cause.as_str())).join("; "),
            next_step: gaps[0].next_step.clone(),
        });
        tabulate_skipped_files("compared", &Vec::from_iter(files), room)
    }

    /// A row for each of the first `shown` groups, as far as they fit. The last row counts the others.
    fn render_table(&self, groups: &[Vec<&Difference>], shown: usize, room: usize) -> String {
        const HEAD: &str = "\n| change | object | risk | file |\n|---|---|---|---|\n";
        let count_rest = |at: usize| {
            let count: usize = groups[at..].iter().map(Vec::len).sum();
            let worst = describe_risk(groups[at][0]);
            format!("| … | {count} more | up to {worst} | |\n")
        };
        let mut rows = Vec::from_iter(groups[..shown].iter().map(|group| self.table_row(group)));
        rows.extend((shown < groups.len()).then(|| count_rest(shown)));

        let body = fit::take_fitting(&rows, room.saturating_sub(HEAD.len()), count_rest);
        if body.is_empty() { body } else { HEAD.to_owned() + &body }
    }

    fn table_row(&self, group: &[&Difference]) -> String {
        let first = group[0];
        let most = if self.is_notable(group[0]) { 4 * NAMED } else { NAMED };
        let bold = if self.stops(first) { "**" } else { "" };
        let places = group.iter().map(|row| format!("{}:{}", row.line.file, row.line.line));
        format!(
            "| {} | {} | {bold}{}{bold} | {} |\n",
            describe_kind(first),
            list_objects(group, most, code_span),
            describe_risk(first),
            list_distinct(places.map(|place| code_span(&place)), most)
        )
    }
}

/// Keeps the order, so that the objects and the files of a row correspond.
fn list_distinct(items: impl Iterator<Item = String>, most: usize) -> String {
    let mut seen = BTreeSet::new();
    let mut all = Vec::from_iter(items.filter(|item| seen.insert(item.clone())));
    all.truncate(most);
    all.extend((seen.len() > most).then(|| format!("and {} more", seen.len() - most)));
    all.join(", ")
}

fn list_objects(group: &[&Difference], most: usize, quote: fn(&str) -> String) -> String {
    let differences = || group.iter();
    let names = differences().map(|it| quote(&format!("{}{}", it.subject, moved_from_suffix(it))));
    let names = list_distinct(names, most);
    let environments = list_distinct(differences().filter_map(|it| it.region.as_deref()).map(quote), most);
    if environments.is_empty() {
        names
    } else {
        format!("{names} in {environments}")
    }
}

fn details_block(group: &[&Difference], room: usize) -> String {
    let title = list_objects(group, NAMED, |name| format!("<code>{}</code>", escape_html(name)));
    let style = ChangeStyle {
        names_owners: false,
        ..ChangeStyle::PLAIN
    };
    markdown::titled_block(&title, group, style, room)
}
