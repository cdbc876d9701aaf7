//! A patroni.yml that Ansible fills in: where only values are left open, the rest can be judged.

use super::{Kind, recognise};
use crate::document::{Node, NodeKind, Source, yaml};

/// The tree of such a template. Of each condition it has the first branch. None where that is no YAML, or not for Patroni.
pub(super) fn patroni(source: &Source, index: u32) -> Option<Node> {
    if !(source.text.contains("{{") || source.text.contains("{%")) || !source.text.contains("postgresql:") {
        return None;
    }
    let text = first_branches(&source.text)?;
    let covered = Source::new(source.name.clone(), text);
    let (documents, problems) = yaml::parse_foreign(&covered, index);
    let [mut tree] = <[Node; 1]>::try_from(documents).ok()?;
    uncover(&mut tree, &covered.text, &source.text);
    (problems.is_empty() && recognise::of_tree(&tree) == Some(Kind::Patroni)).then_some(tree)
}

/// The first word of a statement that has a line to itself: `if`.
fn statement(line: &str) -> Option<&str> {
    let inside = line.trim().strip_prefix("{%")?.strip_suffix("%}").filter(|inside| !inside.contains("%}"))?;
    inside.split(|c: char| !c.is_ascii_alphabetic()).find(|word| !word.is_empty())
}

/// Whether conditions decide which lines a template has.
pub(crate) fn has_conditions(text: &str) -> bool {
    text.contains("{%") && text.lines().any(|line| statement(line) == Some("if"))
}

/// A text of the same length in which every condition holds. None where its blocks do not close.
fn first_branches(written: &str) -> Option<String> {
    let mut text = String::with_capacity(written.len());
    // For each open block, whether its lines count.
    let mut open = Vec::new();
    for line in written.split_inclusive('\n') {
        match statement(line) {
            Some("if" | "for") => open.push(true),
            Some("elif" | "else") => *open.last_mut()? = false,
            Some("endif" | "endfor") => {
                open.pop()?;
            }
            _ if open.contains(&false) || line.trim_start().starts_with("{#") && line.trim_end().ends_with("#}") => {}
            _ => {
                text.push_str(&covered(line)?);
                continue;
            }
        }
        text.extend(line.bytes().map(|byte| if byte == b'\n' { '\n' } else { ' ' }));
    }
    open.is_empty().then_some(text)
}

/// A line of the same length that is YAML: what is filled in is one word, and the lines of a loop stand once.
fn covered(line: &str) -> Option<String> {
    let first = ["{{", "{%"].iter().filter_map(|mark| line.find(mark)).min();
    let Some(start) = first.filter(|_| !line.trim_start().starts_with('#')) else { return Some(line.to_owned()) };
    let end = ["}}", "%}"].iter().filter_map(|mark| line.rfind(mark)).max()? + 2;
    let (before, open, behind) = (line.get(..start)?, line.get(start..end)?, line.get(end..)?);
    let sign = if before.trim().is_empty() {
        let word = open.strip_prefix("{%")?.trim_start_matches(['-', '+']).split_whitespace().next()?;
        (matches!(word, "for" | "endfor" | "set") && !open.contains("{{")).then_some(" ")?
    } else {
        "$"
    };
    Some(format!("{before}{}{behind}", sign.repeat(open.len())))
}

/// Gives values their text as it is written, for messages quote it.
fn uncover(node: &mut Node, covered: &str, written: &str) {
    let (start, end) = (node.span.start as usize, node.span.end as usize);
    match &mut node.kind {
        NodeKind::Scalar(scalar) => {
            let at = covered.get(start..end).and_then(|text| text.find(&*scalar.text));
            if let Some(text) = at.and_then(|at| written.get(start + at..start + at + scalar.text.len())) {
                scalar.text = text.into();
            }
        }
        NodeKind::List(items) => items.iter_mut().for_each(|item| uncover(item, covered, written)),
        NodeKind::Map(entries) => entries.iter_mut().for_each(|entry| uncover(&mut entry.value, covered, written)),
    }
}
