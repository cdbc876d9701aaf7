//! Parses Jinja templates of patroni.yml, so that their literal parts can be checked.

use super::{Kind, recognise};
use crate::document::{Node, NodeKind, Source, yaml};

/// Takes the first branch of each condition. `None` if the result is not valid YAML for Patroni.
pub(super) fn parse_patroni_template(source: &Source, index: u32) -> Option<Node> {
    if !(source.text.contains("{{") || source.text.contains("{%")) || !source.text.contains("postgresql:") {
        return None;
    }
    let text = first_branches(&source.text)?;
    let masked = Source::new(source.name.clone(), text);
    let yaml::ParsedYaml { documents, problems } = yaml::parse_foreign(&masked, index);
    let [mut tree] = <[Node; 1]>::try_from(documents).ok()?;
    unmask_values(&mut tree, &masked.text, &source.text);
    (problems.is_empty() && recognise::kind_from_tree(&tree) == Some(Kind::Patroni)).then_some(tree)
}

/// The first word of a statement that has a line to itself: `if`.
fn statement_keyword(line: &str) -> Option<&str> {
    let inside = line
        .trim()
        .strip_prefix("{%")?
        .strip_suffix("%}")
        .filter(|inside| !inside.contains("%}"))?;
    inside
        .split(|c: char| !c.is_ascii_alphabetic())
        .find(|word| !word.is_empty())
}

/// Whether conditions decide which lines a template has.
pub(crate) fn has_conditions(text: &str) -> bool {
    text.contains("{%") && text.lines().any(|line| statement_keyword(line) == Some("if"))
}

/// A text of the same length in which every condition holds. None where its blocks do not close.
fn first_branches(written: &str) -> Option<String> {
    let mut text = String::with_capacity(written.len());
    // For each open block, whether its lines count.
    let mut open = Vec::new();
    for line in written.split_inclusive('\n') {
        match statement_keyword(line) {
            Some("if" | "for") => open.push(true),
            Some("elif" | "else") => *open.last_mut()? = false,
            Some("endif" | "endfor") => {
                open.pop()?;
            }
            _ if open.contains(&false) || line.trim_start().starts_with("{#") && line.trim_end().ends_with("#}") => {}
            _ => {
                text.push_str(&mask_tags(line)?);
                continue;
            }
        }
        text.extend(line.bytes().map(|byte| if byte == b'\n' { '\n' } else { ' ' }));
    }
    open.is_empty().then_some(text)
}

/// Masks template tags to get valid YAML of the same length. An expression becomes one word; a loop body appears once.
fn mask_tags(line: &str) -> Option<String> {
    let first = ["{{", "{%"].iter().filter_map(|mark| line.find(mark)).min();
    let Some(start) = first.filter(|_| !line.trim_start().starts_with('#')) else {
        return Some(line.to_owned());
    };
    let end = ["}}", "%}"].iter().filter_map(|mark| line.rfind(mark)).max()? + 2;
    let before = line.get(..start)?;
    let open = line.get(start..end)?;
    let behind = line.get(end..)?;
    let filler = if before.trim().is_empty() {
        let word = open
            .strip_prefix("{%")?
            .trim_start_matches(['-', '+'])
            .split_whitespace()
            .next()?;
        (matches!(word, "for" | "endfor" | "set") && !open.contains("{{")).then_some(" ")?
    } else {
        "$"
    };
    Some(format!("{before}{}{behind}", filler.repeat(open.len())))
}

/// Restores the original text of masked values, because messages quote it.
fn unmask_values(node: &mut Node, masked: &str, written: &str) {
    let start = node.span.start as usize;
    let end = node.span.end as usize;
    match &mut node.kind {
        NodeKind::Scalar(scalar) => {
            let at = masked.get(start..end).and_then(|text| text.find(&*scalar.text));
            if let Some(text) = at.and_then(|at| written.get(start + at..start + at + scalar.text.len())) {
                scalar.text = text.into();
            }
        }
        NodeKind::List(items) => items.iter_mut().for_each(|item| unmask_values(item, masked, written)),
        NodeKind::Map(entries) => entries
            .iter_mut()
            .for_each(|entry| unmask_values(&mut entry.value, masked, written)),
    }
}
