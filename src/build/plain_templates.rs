//! Reads the templates of a local chart without Helm, if they are manifests with a few values filled in.
//!
//! People often write such templates for their own databases, and for the Applications of a whole cluster.
//! A template may print literals and values, and choose its lines with `if`. Any other template stays unread.

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use super::listing::{has_extension, is_chart};
use super::manifest::ManifestFile;
use super::nodes::visit_scalars;
use super::repository::{BuildRepository, directory_of};
use crate::document::{Node, NodeKind, Source};
use crate::kubernetes::tree::ObjectTree;

/// Encloses the number of a printed text, which takes the place of its action until the YAML is parsed.
const MARK: char = '\u{a4}';
/// Bounds the growth of a template that prints a large value many times.
const MAX_PRINTED_BYTES: usize = 1 << 20;

/// The chart that has a file among its YAML templates.
pub(crate) fn chart_of<'a>(repository: &BuildRepository, template: &'a Path) -> Option<&'a Path> {
    let directories = template.ancestors().filter(|above| above.ends_with("templates"));
    let chart = directories.map(directory_of).find(|chart| is_chart(repository, chart));
    chart.filter(|_| has_extension(template, &["yaml", "yml"]))
}

/// The objects of a template, with the chart's default values. Their spans point into the template.
pub(crate) fn read_plain_template(repository: &mut BuildRepository, path: &Path) -> Option<ManifestFile> {
    let values = repository.manifest(&chart_of(repository, path)?.join("values.yaml"));
    let file = repository.source_index(path);
    let source = &repository.sources[file as usize];
    let masked = MaskedTemplate::evaluate(&source.text, values.first())?;

    let mut manifest = ManifestFile::parse(&Source::new(&source.name, masked.text.as_str()), file);
    for document in &mut manifest.documents {
        let document = Arc::make_mut(document);
        if has_marked_key(document) {
            return None;
        }
        visit_scalars(document, &|scalar| scalar.text = masked.fill_in(&scalar.text).into());
    }
    manifest.fault.is_none().then_some(manifest)
}

/// An action in the place of a key may print whole lines.
fn has_marked_key(node: &Node) -> bool {
    match &node.kind {
        NodeKind::Scalar(_) => false,
        NodeKind::List(items) => items.iter().any(has_marked_key),
        NodeKind::Map(entries) => entries
            .iter()
            .any(|entry| entry.key.contains(MARK) || has_marked_key(&entry.value)),
    }
}

enum TemplateAction {
    Comment,
    Print(String),
    If(bool),
    Else,
    End,
}

impl TemplateAction {
    /// `body` is the text between the braces. `None` for an action that only Helm can evaluate.
    fn parse(body: &str, values: &Node) -> Option<Self> {
        let body = body.trim_matches('-').trim();
        Some(match body {
            "else" => Self::Else,
            "end" => Self::End,
            _ if body.starts_with("/*") => Self::Comment,
            _ => match (body.strip_prefix("if not "), body.strip_prefix("if ")) {
                (Some(path), _) => Self::If(!is_truthy(find_value(path, values)?)),
                (None, Some(path)) => Self::If(is_truthy(find_value(path, values)?)),
                (None, None) => Self::Print(
                    read_literal(body)
                        .map(str::to_owned)
                        .or_else(|| print_value(body, values))?,
                ),
            },
        })
    }
}

/// Takes `.Values.a.b`.
fn find_value<'a>(reference: &str, values: &'a Node) -> Option<&'a Node> {
    let path = reference.trim().trim_start_matches('$').strip_prefix(".Values.")?;
    let is_path = path.chars().all(|c| c.is_ascii_alphanumeric() || "._".contains(c));
    is_path.then(|| values.at(path))
}

fn is_truthy(value: &Node) -> bool {
    let has_children = !value.items().is_empty() || value.entries().next().is_some();
    has_children || value.is_set() && !matches!(&*value.literal(), "" | "0" | "false")
}

/// Takes a string in backticks, or one in double quotes without escapes.
fn read_literal(text: &str) -> Option<&str> {
    let quote = text.chars().next().filter(|first| matches!(first, '`' | '"'))?;
    let inner = text[1..].strip_suffix(quote)?;
    (!inner.contains([quote, '\\'])).then_some(inner)
}

/// Takes a value, which may be followed by `default` and `quote`.
fn print_value(pipeline: &str, values: &Node) -> Option<String> {
    let mut stages = pipeline.split('|').map(str::trim);
    let value = match stages.next()? {
        // It is the namespace of the deployer, which its objects also get if they name none.
        ".Release.Namespace" => Node::null(),
        reference => find_value(reference, values).filter(|value| value.scalar().is_some())?,
    };
    let mut text = if value.is_set() { value.literal() } else { "".into() };
    for stage in stages.filter(|stage| *stage != "quote") {
        let default = read_literal(stage.strip_prefix("default ")?.trim())?;
        if text.is_empty() {
            text = default.into();
        }
    }
    Some(text.into_owned())
}

/// The first action at or after a position, with its braces. A literal or a comment in it may contain braces too.
fn find_action(text: &str, from: usize) -> Option<Range<usize>> {
    let start = from + text[from..].find("{{")?;
    let mut at = start + 2;
    loop {
        let rest = &text[at..];
        let (opening, closing) = match rest.chars().next() {
            None => return Some(start..text.len()),
            _ if rest.starts_with("}}") => return Some(start..at + 2),
            _ if rest.starts_with("/*") => (2, "*/"),
            Some('`') => (1, "`"),
            Some('"') => (1, "\""),
            Some(other) => (other.len_utf8(), ""),
        };
        at = rest[opening..]
            .find(closing)
            .map_or(text.len(), |length| at + opening + length + closing.len());
    }
}

/// A template as YAML in which every byte keeps its position.
#[derive(Default)]
struct MaskedTemplate {
    text: String,
    printed: Vec<String>,
    /// Whether the last line has anything but spaces.
    is_within_line: bool,
}

impl MaskedTemplate {
    fn evaluate(template: &str, values: &Node) -> Option<Self> {
        if template.contains(MARK) {
            return None;
        }
        let mut masked = Self::default();
        let mut printed_bytes = 0;
        // For each open `if`: whether its current branch and all those around it are taken.
        let mut taken = vec![true];
        while let Some(range) = find_action(template, masked.text.len()) {
            let is_taken = *taken.last()?;
            masked.push_text(&template[masked.text.len()..range.start], is_taken);
            let written = &template[range];
            match TemplateAction::parse(written.strip_prefix("{{")?.strip_suffix("}}")?, values)? {
                TemplateAction::Print(text) if is_taken => {
                    printed_bytes += text.len();
                    masked
                        .push_mark(text, written)
                        .filter(|()| printed_bytes <= MAX_PRINTED_BYTES)?;
                    continue;
                }
                TemplateAction::Comment | TemplateAction::Print(_) => {}
                // The spaces that stand for a branch would become part of a value.
                TemplateAction::If(_) | TemplateAction::Else | TemplateAction::End if masked.is_within_line => {
                    return None;
                }
                TemplateAction::If(condition) => taken.push(is_taken && condition),
                TemplateAction::Else => {
                    taken.pop();
                    taken.push(*taken.last()? && !is_taken);
                }
                TemplateAction::End => drop(taken.pop()),
            }
            masked.push_text(written, false);
        }
        masked.push_text(&template[masked.text.len()..], true);
        (taken.len() == 1).then_some(masked)
    }

    /// A text that is left out becomes spaces, and keeps its line ends.
    fn push_text(&mut self, text: &str, is_kept: bool) {
        let last_line = text.rsplit('\n').next().unwrap_or_default();
        self.is_within_line &= !text.contains('\n');
        self.is_within_line |= is_kept && !last_line.trim().is_empty();
        if is_kept {
            self.text.push_str(text);
        } else {
            let blanks = text.bytes().map(|byte| if byte == b'\n' { '\n' } else { ' ' });
            self.text.extend(blanks);
        }
    }

    /// `None` if the text spans lines, or if its number is longer than the `action` that it replaces.
    fn push_mark(&mut self, text: String, action: &str) -> Option<()> {
        let width = action.len().checked_sub(2 * MARK.len_utf8())?;
        let number = self.printed.len().to_string();
        let padding = "0".repeat(width.checked_sub(number.len())?);
        if text.contains('\n') || action.contains('\n') {
            return None;
        }
        self.text.push_str(&format!("{MARK}{padding}{number}{MARK}"));
        self.printed.push(text);
        self.is_within_line = true;
        Some(())
    }

    fn fill_in(&self, text: &str) -> String {
        let mut filled = String::new();
        for (index, part) in text.split(MARK).enumerate() {
            let number = part.parse::<usize>().ok().filter(|_| index % 2 == 1);
            filled.push_str(number.and_then(|it| self.printed.get(it)).map_or(part, String::as_str));
        }
        filled
    }
}
