//! For people: each finding with its excerpt, carets, cause and fix.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use aho_corasick::AhoCorasick;
use annotate_snippets::renderer::DecorStyle;
use annotate_snippets::{AnnotationKind, Element, Group, Level, Origin, Renderer, Snippet};

use super::kinds::{self, FindingGroup, SectionFinding};
use super::place::{is_unsafe_char, one_line, sanitize_message};
use super::secret_objects::secret_values;
use super::{Look, Places, Section};
use crate::blueprint::secrets;
use crate::diagnostics::{self, Diagnostic, Label};
use crate::document::{Document, Span};
use crate::knowledge::secrets::{is_distinctive, search_for_values};

/// The text that these rules mark is never shown.
const CREDENTIAL_RULES: [&str; 3] = ["BP014", "BP027", "PG022"];

/// A line of more bytes gets no excerpt, only its place: in minified JSON each finding would cost as much as the whole
/// file.
const LONGEST_LINE: usize = 4096;

/// The findings, one after the other, a blank line between them.
pub(crate) fn render(sections: &[Section<'_>], look: Look) -> String {
    let renderer = snippet_renderer(look);
    let mut out = String::new();
    for section in sections {
        let redactions = Redactions::new(section);
        for finding in section.findings.iter().filter(|finding| finding.counts()) {
            push_block(
                &mut out,
                &render_finding(&renderer, section, finding, &redactions, Vec::new()),
            );
        }
    }
    out
}

/// Renders one representative finding per group, followed by the locations and differing messages of the others.
pub(crate) fn render_grouped(sections: &[Section<'_>], look: Look, places: Places) -> String {
    let renderer = snippet_renderer(look);
    let redactions: Vec<Redactions> = sections.iter().map(Redactions::new).collect();
    let mut out = String::new();
    let mut is_whole = true;
    let groups = kinds::group_findings(sections).into_iter();
    for kind in groups.flat_map(FindingGroup::separate_errors) {
        let Some((section, finding)) = kind.first() else {
            continue;
        };
        let Some(redactions) = sections
            .iter()
            .position(|other| std::ptr::eq(other, section))
            .and_then(|at| redactions.get(at))
        else {
            continue;
        };
        let (notes, left) = group_notes(&kind, places);
        is_whole &= left == 0;
        push_block(
            &mut out,
            &render_finding(&renderer, section, finding, redactions, notes),
        );
    }
    if !is_whole {
        out.push_str("`--verbose` names every place\n");
    }
    out
}

/// The notes below a group's first finding, and the number of omitted locations.
fn group_notes(kind: &FindingGroup<'_>, places: Places) -> (Vec<(Level<'static>, String)>, usize) {
    let mut texts = Vec::new();
    let mut fixes = vec![kind.first().and_then(|(_, finding)| finding.fix.as_deref())];
    let same = kind
        .wordings
        .first()
        .and_then(|findings| findings.get(1..))
        .unwrap_or_default();
    let (others, mut left) = kind.other_wordings(places);
    if !same.is_empty() {
        let (names, unnamed) = list_locations(same, fixes[0], places);
        left += unnamed;
        texts.push((
            Level::NOTE,
            format!("likewise in {}:{names}", kinds::count_locations(same, true)),
        ));
    }
    for findings in others {
        let Some((_, finding)) = findings.first() else { continue };
        let (names, unnamed) = list_locations(findings, finding.fix.as_deref(), places);
        left += unnamed;
        let title = sanitize_message(&finding.title);
        let level = finding.level.name();
        let count = if findings.len() > 1 {
            format!(", in {}", kinds::count_locations(findings, false))
        } else {
            String::new()
        };
        texts.push((
            Level::NOTE,
            format!("another {level} of this rule{count}: {title}\n{}", names.trim_start()),
        ));
        if let Some(fix) = finding.fix.as_deref().filter(|fix| !fixes.contains(&Some(fix))) {
            texts.push((Level::HELP, sanitize_message(fix)));
            fixes.push(Some(fix));
        }
    }
    let omitted = kind.other_wordings(places).1;
    if omitted > 0 {
        texts.push((
            Level::NOTE,
            format!("{omitted} more findings of this rule have a different message"),
        ));
    }
    (texts, left)
}

/// The places of findings, and how many are left out. Where all are named, each says what is found there, and what to
/// do where that is not what the others need.
fn list_locations(findings: &[SectionFinding<'_>], fix: Option<&str>, places: Places) -> (String, usize) {
    let (named, left) = kinds::truncate_locations(findings, places);
    if places == Places::Few {
        let more = if left > 0 {
            format!(" and {left} more")
        } else {
            String::new()
        };
        return (format!(" {}{more}", kinds::join_locations(named)), left);
    }
    let line = |found: &SectionFinding<'_>| {
        let own = found.1.fix.as_deref().filter(|own| fix != Some(own));
        let own = own.map(|own| format!(" ({})", one_line(own))).unwrap_or_default();
        format!(
            "\n{}: {}{own}",
            kinds::format_location(*found),
            one_line(&found.1.title)
        )
    };
    (named.iter().map(line).collect(), left)
}

fn snippet_renderer(look: Look) -> Renderer {
    let renderer = if look.color {
        Renderer::styled()
    } else {
        Renderer::plain()
    };
    renderer.decor_style(DecorStyle::Ascii).term_width(look.width)
}

/// The library escapes characters below U+0020. This replaces the other control characters.
fn push_block(out: &mut String, shown: &str) {
    out.extend(shown.chars().map(|c| {
        if c >= '\u{7f}' && is_unsafe_char(c) {
            '\u{fffd}'
        } else {
            c
        }
    }));
    out.push_str("\n\n");
}

/// The ranges that no excerpt may show.
struct Redactions {
    /// The credentials that were refused as such, in order.
    refused: Vec<Span>,
    /// The data of Secrets in the files that excerpts are taken from.
    data: BTreeMap<u32, Vec<Range<usize>>>,
    /// Finds the credentials that any excerpt hides, because another line may repeat one under an innocent name.
    repeated: Option<AhoCorasick>,
}

impl Redactions {
    fn new(section: &Section<'_>) -> Self {
        let span = |label: &Label| section.document.span(&label.place);
        let found = section
            .findings
            .iter()
            .filter(|finding| CREDENTIAL_RULES.contains(&&*finding.id));
        let mut refused: Vec<Span> = found.map(|finding| span(&finding.primary)).collect();
        let labels = section
            .findings
            .iter()
            .flat_map(|finding| finding.related.iter().chain([&finding.primary]));
        let marked: BTreeSet<Span> = labels.map(span).collect();
        let files: BTreeSet<u32> = marked.iter().map(|span| span.file).collect();
        let sources = files
            .into_iter()
            .filter_map(|file| Some((file, section.document.sources.get(file as usize)?)));
        let mut data = BTreeMap::new();
        for (file, source) in sources {
            let blocks = data.entry(file).or_insert_with(|| secrets::of_secrets(&source.text));
            refused.extend(secret_values(source, file, blocks));
        }
        refused.sort_unstable();
        let hidden = list_hidden_values(section.document, &marked, &data);
        Self {
            refused,
            data,
            repeated: search_for_values(hidden),
        }
    }
}

/// The credentials in the lines around the `marked` places.
fn list_hidden_values<'a>(
    document: &'a Document,
    marked: &BTreeSet<Span>,
    data: &BTreeMap<u32, Vec<Range<usize>>>,
) -> BTreeSet<&'a str> {
    let mut values = BTreeSet::new();
    for span in marked {
        let Some((source, data)) = document.sources.get(span.file as usize).zip(data.get(&span.file)) else {
            continue;
        };
        let (window, _) = source.window(*span, 1);
        if window.len() <= LONGEST_LINE {
            let found = secrets::find(&source.text, window, data).into_iter();
            let texts = found.filter_map(|range| source.text.get(range));
            values.extend(texts.map(|text| text.trim().trim_matches(['"', '\''])));
        }
    }
    values.retain(|value| is_distinctive(value));
    values
}

/// Renders a finding with its excerpt and additional notes.
fn render_finding(
    renderer: &Renderer,
    section: &Section<'_>,
    finding: &Diagnostic,
    redactions: &Redactions,
    notes: Vec<(Level<'static>, String)>,
) -> String {
    let level = match finding.level {
        diagnostics::Level::Error => Level::ERROR,
        diagnostics::Level::Warning => Level::WARNING,
        diagnostics::Level::Info => Level::INFO,
    };
    let title = one_line(&finding.title);
    let id = one_line(&finding.id);
    let environment = section
        .environment
        .map(|name| format!("in the environment `{}`", one_line(name)));
    let mut group: Group<'_> = level
        .primary_title(title.as_str())
        .id(id.as_str())
        .elements(build_snippets(section.document, finding, redactions));
    if let Some(environment) = &environment {
        group = group.element(Level::NOTE.message(environment.as_str()));
    }
    if let Some(why) = &finding.why {
        group = group.element(Level::NOTE.message(sanitize_message(why)));
    }
    if let Some(decided) = &finding.decided {
        group = group.element(Level::NOTE.message(sanitize_message(decided)));
    }
    if let Some(fix) = &finding.fix {
        group = group.element(Level::HELP.message(sanitize_message(fix)));
    }
    for (level, text) in notes {
        group = group.element(level.message(text));
    }
    renderer.render(&[group])
}

/// A place that is marked, and whether it is the primary one.
type Marked<'a> = (Span, &'a Label, bool);

/// An excerpt: its bytes, its first line, what is marked in it.
type Window<'a> = (Range<usize>, usize, Vec<&'a Marked<'a>>);

/// An excerpt without the credentials in it: what is printed may end up in a log that others read.
fn redact_excerpt<'a>(redactions: &Redactions, file: u32, whole: &'a str, range: Range<usize>) -> Cow<'a, str> {
    let text = whole.get(range.clone()).unwrap_or("");
    let start = range.start;
    // A window begins with a line; a value of several lines may begin before it.
    let secrets = &redactions.refused;
    let first = secrets
        .partition_point(|span| (span.file, span.start as usize) < (file, start))
        .saturating_sub(1);
    let inside = |span: &&Span| (span.file, span.start as usize) < (file, start + text.len());
    let spans = secrets[first..]
        .iter()
        .take_while(inside)
        .filter(|span| span.file == file);
    let spans = spans.map(|span| span.start as usize..span.end as usize);
    let data = redactions.data.get(&file).map(Vec::as_slice).unwrap_or_default();
    let mut out = Cow::Borrowed(text);
    let repeated = redactions.repeated.iter().flat_map(|search| search.find_iter(text));
    let repeated = repeated.map(|found| start + found.start()..start + found.end());
    for span in spans.chain(secrets::find(whole, range, data)).chain(repeated) {
        let from = span.start.max(start) - start;
        let to = span.end.max(start) - start;
        let Some(secret) = out.get(from..to.min(text.len())) else {
            continue;
        };
        // As many bytes and lines as before, so that every place stays where it is.
        let stars: String = secret.bytes().map(|b| if b == b'\n' { '\n' } else { '*' }).collect();
        out.to_mut().replace_range(from..from + stars.len(), &stars);
    }
    out
}

/// One excerpt for each file that takes part, the primary place's first: only the lines around the labels.
fn build_snippets<'a>(document: &'a Document, finding: &Diagnostic, redactions: &Redactions) -> Vec<Element<'a>> {
    let primary = (document.span(&finding.primary.place), &finding.primary, true);
    let related = finding
        .related
        .iter()
        .map(|label| (document.span(&label.place), label, false));
    let labels: Vec<Marked<'_>> = std::iter::once(primary).chain(related).collect();
    let mut files: Vec<u32> = Vec::new();
    for (span, ..) in &labels {
        if !files.contains(&span.file) {
            files.push(span.file);
        }
    }
    let mut snippets = Vec::new();
    for file in files {
        let Some(source) = document.sources.get(file as usize) else {
            continue;
        };
        // Labels that are near each other share one window; far ones get their own, so that a large file stays cheap.
        let mut in_file: Vec<&Marked<'_>> = labels.iter().filter(|(span, ..)| span.file == file).collect();
        in_file.sort_by_key(|(span, _, primary)| (!primary, span.start));
        let mut windows: Vec<Window<'_>> = Vec::new();
        for label in in_file {
            if source
                .window(
                    Span {
                        end: label.0.start,
                        ..label.0
                    },
                    0,
                )
                .0
                .len()
                > LONGEST_LINE
            {
                let at = source.position(label.0.start);
                snippets.push(
                    Origin::path(one_line(&source.name))
                        .line(at.line)
                        .char_column(at.column)
                        .into(),
                );
                continue;
            }
            let (range, line) = source.window(label.0, 1);
            match windows
                .iter_mut()
                .find(|(known, ..)| range.start <= known.end + 400 && known.start <= range.end + 400)
            {
                Some((known, first, inside)) => {
                    *first = (*first).min(line);
                    *known = known.start.min(range.start)..known.end.max(range.end);
                    inside.push(label);
                }
                None => windows.push((range, line, vec![label])),
            }
        }
        for (range, line, inside) in windows {
            let text = source.text.get(range.clone()).unwrap_or("");
            let mut snippet = Snippet::source(redact_excerpt(redactions, file, &source.text, range.clone()))
                .line_start(line)
                .path(one_line(&source.name))
                .fold(true);
            for (span, label, primary) in inside {
                let start = (span.start as usize).clamp(range.start, range.end) - range.start;
                let end = (span.end as usize).clamp(range.start + start, range.end) - range.start;
                // A long value is marked on its first line only.
                let end = text
                    .get(start..end)
                    .and_then(|marked| marked.find('\n'))
                    .map_or(end, |line_end| start + line_end);
                let kind = if *primary {
                    AnnotationKind::Primary
                } else {
                    AnnotationKind::Context
                };
                let mut annotation = kind.span(start..end);
                if !label.text.is_empty() {
                    annotation = annotation.label(one_line(&label.text));
                }
                snippet = snippet.annotation(annotation);
            }
            snippets.push(snippet.into());
        }
    }
    snippets
}

#[cfg(test)]
mod tests {
    use super::{Redactions, redact_excerpt};
    use crate::document::Span;

    #[test]
    fn a_credential_is_not_shown_and_every_place_stays_where_it_is() {
        let text = "a: sécret\nb: |\n  x\n  y\nc: 1\n";
        let refused = vec![
            Span {
                file: 0,
                start: 3,
                end: 10,
            },
            Span {
                file: 0,
                start: 14,
                end: 24,
            },
        ];
        let redactions = Redactions {
            refused,
            data: [].into(),
            repeated: None,
        };
        assert_eq!(
            redact_excerpt(&redactions, 0, text, 0..text.len()),
            "a: *******\nb: *\n***\n***\nc: 1\n"
        );
        // A window that begins inside of the second one, and another file.
        assert_eq!(redact_excerpt(&redactions, 0, text, 20..text.len()), "***\nc: 1\n");
        assert_eq!(redact_excerpt(&redactions, 1, text, 0..text.len()), text);
    }
}
