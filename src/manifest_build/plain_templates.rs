//! Reads the templates of a local chart without Helm, as far as they are manifests with a few values filled in.
//!
//! People often write such templates for their own databases, and for the Applications of a whole cluster. hagen
//! evaluates literals, values, and an `if` on a value. Any other action stays as it is written if it is part of a line.
//! If it stands for whole lines, or opens a block, those lines are left out.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use super::listing::{has_extension, is_chart};
use super::manifest::ManifestFile;
use super::nodes::visit_scalars;
use super::repository::{BuildRepository, directory_of};
use crate::document::expansion::spend_on_text;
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

pub(crate) struct PlainTemplate {
    /// The spans of its objects point into the template.
    pub manifest: ManifestFile,
    /// The actions that only Helm can evaluate, as they are written.
    pub unknown_actions: BTreeSet<String>,
}

/// Uses the chart's default values. `None` if what remains of the template is no valid manifest.
pub(crate) fn read_plain_template(repository: &mut BuildRepository, path: &Path) -> Option<PlainTemplate> {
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
    manifest.fault.is_none().then_some(PlainTemplate {
        manifest,
        unknown_actions: masked.unknown_actions,
    })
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
    /// It prints something that only Helm knows.
    Unknown,
    /// Opens a block. `None` unless it is an `if` whose condition is known.
    Open(Option<bool>),
    /// `None` if it has a condition of its own.
    Else(Option<bool>),
    End,
}

impl TemplateAction {
    /// `body` is the text between the braces.
    fn parse(body: &str, values: &Node) -> Self {
        let (keyword, rest) = body.split_once(char::is_whitespace).unwrap_or((body, ""));
        match keyword {
            "if" => Self::Open(test_condition(rest, values)),
            "range" | "with" | "define" | "block" => Self::Open(None),
            "else" => Self::Else(rest.is_empty().then_some(true)),
            "end" => Self::End,
            _ if body.starts_with("/*") => Self::Comment,
            _ => {
                let text = read_literal(body).map(str::to_owned);
                text.or_else(|| print_value(body, values))
                    .map_or(Self::Unknown, Self::Print)
            }
        }
    }
}

fn test_condition(condition: &str, values: &Node) -> Option<bool> {
    match condition.strip_prefix("not ") {
        Some(reference) => Some(!is_truthy(find_value(reference, values)?)),
        None => Some(is_truthy(find_value(condition, values)?)),
    }
}

/// A block of the template that has not ended yet.
#[derive(Clone, Copy)]
struct OpenBlock {
    /// Whether the text of its current branch is kept.
    is_taken: bool,
    /// Whether an `else` would be taken.
    takes_else: bool,
}

impl OpenBlock {
    const WHOLE_TEMPLATE: Self = Self {
        is_taken: true,
        takes_else: false,
    };

    /// No branch of an unknown condition is taken.
    fn open_within(self, condition: Option<bool>) -> Self {
        Self {
            is_taken: self.is_taken && condition == Some(true),
            takes_else: self.is_taken && condition == Some(false),
        }
    }

    fn enter_else(self, condition: Option<bool>) -> Self {
        Self {
            is_taken: self.takes_else && condition == Some(true),
            takes_else: false,
        }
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
    printed_bytes: usize,
    unknown_actions: BTreeSet<String>,
    /// Whether the last line has anything but spaces.
    is_within_line: bool,
}

impl MaskedTemplate {
    fn evaluate(template: &str, values: &Node) -> Option<Self> {
        if template.contains(MARK) {
            return None;
        }
        let mut masked = Self::default();
        let mut blocks = vec![OpenBlock::WHOLE_TEMPLATE];
        while let Some(range) = find_action(template, masked.text.len()) {
            masked.push_text(&template[masked.text.len()..range.start], blocks.last()?.is_taken);
            let mut following = template[range.end..].chars();
            let ends_line = following.find(|c| *c != ' ').is_none_or(|c| matches!(c, '\r' | '\n'));
            masked.push_action(&template[range], ends_line, values, &mut blocks)?;
        }
        masked.push_text(&template[masked.text.len()..], true);
        (blocks.len() == 1).then_some(masked)
    }

    fn push_action(
        &mut self,
        written: &str,
        ends_line: bool,
        values: &Node,
        blocks: &mut Vec<OpenBlock>,
    ) -> Option<()> {
        let body = written.strip_prefix("{{")?.strip_suffix("}}")?.trim_matches('-').trim();
        let action = TemplateAction::parse(body, values);
        let block = *blocks.last()?;
        if matches!(
            action,
            TemplateAction::Unknown | TemplateAction::Open(None) | TemplateAction::Else(None)
        ) {
            self.unknown_actions.insert(body.to_owned());
        }

        let is_whole_lines = !self.is_within_line && ends_line || body.contains("nindent");
        match action {
            TemplateAction::Print(text) if block.is_taken => return self.push_mark(text, written),
            TemplateAction::Unknown if block.is_taken && !is_whole_lines => {
                return self.push_mark(format!("{{{{ {body} }}}}"), written);
            }
            TemplateAction::Comment | TemplateAction::Print(_) | TemplateAction::Unknown => {}
            // The spaces that stand for a branch would become part of a value.
            TemplateAction::Open(_) | TemplateAction::Else(_) | TemplateAction::End if self.is_within_line => {
                return None;
            }
            TemplateAction::Open(condition) => blocks.push(block.open_within(condition)),
            TemplateAction::Else(condition) => *blocks.last_mut()? = block.enter_else(condition),
            TemplateAction::End => drop(blocks.pop()),
        }
        self.push_text(written, false);
        Some(())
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

    /// `None` if the text spans lines or is past the limit, or if its number is longer than the `action`.
    fn push_mark(&mut self, text: String, action: &str) -> Option<()> {
        let width = action.len().checked_sub(2 * MARK.len_utf8())?;
        let number = self.printed.len().to_string();
        let padding = "0".repeat(width.checked_sub(number.len())?);
        self.printed_bytes += text.len();
        if text.contains('\n') || action.contains('\n') || self.printed_bytes > MAX_PRINTED_BYTES {
            return None;
        }
        self.text.push_str(&format!("{MARK}{padding}{number}{MARK}"));
        spend_on_text(&text);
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
