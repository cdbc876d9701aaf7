//! Reads a script back into the values that its built-in template was filled with.
//!
//! A match shows that the script has only hagen's commands, and gives each value the name that the template uses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use crate::render::engine::embedded_templates;

/// The values of each expression, in order. A condition has the value `true` for each time that it held.
pub(super) type ScriptValues<'t> = BTreeMap<&'static str, Vec<&'t str>>;

/// A step of a compiled template.
#[derive(Clone, Copy)]
enum MatchStep {
    Text(&'static str),
    /// One shell word, or several if a filter wrote them.
    Value {
        name: &'static str,
        is_filtered: bool,
    },
    /// Records that a condition held.
    Condition(&'static str),
    /// Goes on, or else continues at this step.
    Branch(usize),
    Jump(usize),
}

/// An `if` or `for` whose end is still to come.
struct OpenBlock {
    branch: Option<usize>,
    exits: Vec<usize>,
}

fn script_templates() -> impl Iterator<Item = (&'static str, &'static str)> {
    embedded_templates().filter_map(|(path, text)| Some((path.strip_suffix(".sh.tera")?, text)))
}

static COMPILED: LazyLock<Vec<(&str, Vec<MatchStep>)>> = LazyLock::new(|| {
    script_templates()
        .filter_map(|(name, text)| Some((name, compile_template(text)?)))
        .collect()
});

/// The template that gives exactly this script, without its suffix, and the values in it.
pub(super) fn read_script(text: &str) -> Option<(&'static str, ScriptValues<'_>)> {
    COMPILED
        .iter()
        .find_map(|(name, steps)| Some((*name, match_steps(steps, text)?)))
}

/// The values of some expressions in a script that no template gives as a whole, from the assignments that match.
pub(super) fn read_assignments<'t>(text: &'t str, names: &[&'static str]) -> ScriptValues<'t> {
    let mut found = ScriptValues::new();
    for name in names {
        let tag = format!("{{{{ {name} }}}}");
        let lines = script_templates().flat_map(|(_, text)| text.lines());
        let assignments = lines.filter(|line| line.split_once(&tag).is_some_and(|(head, _)| head.contains('=')));
        for steps in assignments.filter_map(|line| compile_template(line.trim())) {
            for values in text
                .lines()
                .filter_map(|line| match_steps(&steps, line.trim())?.remove(name))
            {
                found.entry(*name).or_default().extend(values);
            }
        }
    }
    found
}

fn compile_template(text: &'static str) -> Option<Vec<MatchStep>> {
    let mut steps = Vec::new();
    append_template(text, &mut steps).map(|()| steps)
}

fn append_template(mut rest: &'static str, steps: &mut Vec<MatchStep>) -> Option<()> {
    let mut blocks = Vec::new();
    while let Some(start) = rest
        .as_bytes()
        .windows(2)
        .position(|pair| matches!(pair, b"{{" | b"{%" | b"{#"))
    {
        let text = &rest[..start];
        let opener = &rest[start..start + 2];
        let closer = match opener {
            "{{" => "}}",
            "{%" => "%}",
            _ => "#}",
        };
        let (tag, tail) = rest[start + 2..].split_once(closer)?;
        steps.push(MatchStep::Text(if tag.starts_with('-') {
            text.trim_end()
        } else {
            text
        }));
        rest = if tag.ends_with('-') { tail.trim_start() } else { tail };
        let tag = tag.trim_matches('-').trim();
        match opener {
            "{{" => {
                let name = tag.split(" | ").next()?;
                let value = MatchStep::Value {
                    name,
                    is_filtered: name != tag,
                };
                steps.push(unquoted(name).map_or(value, MatchStep::Text));
            }
            "{%" => append_statement(tag, &mut blocks, steps)?,
            _ => {}
        }
    }
    steps.push(MatchStep::Text(rest));
    blocks.is_empty().then_some(())
}

fn unquoted(text: &str) -> Option<&str> {
    text.strip_prefix('"')?.strip_suffix('"')
}

/// Targets are 0 until the end of their block is known.
fn append_statement(tag: &'static str, blocks: &mut Vec<OpenBlock>, steps: &mut Vec<MatchStep>) -> Option<()> {
    let (keyword, argument) = tag.split_once(' ').unwrap_or((tag, ""));
    let here = steps.len();
    match keyword {
        "include" => append_template(
            embedded_templates()
                .find(|(path, _)| Some(*path) == unquoted(argument))?
                .1,
            steps,
        )?,
        "if" | "for" => {
            blocks.push(OpenBlock {
                branch: Some(here),
                exits: Vec::new(),
            });
            steps.push(MatchStep::Branch(0));
            steps.extend((keyword == "if").then_some(MatchStep::Condition(argument)));
        }
        "elif" | "else" => {
            let block = blocks.last_mut()?;
            block.exits.push(here);
            steps.push(MatchStep::Jump(0));
            steps[block.branch.take()?] = MatchStep::Branch(here + 1);
            if keyword == "elif" {
                block.branch = Some(here + 1);
                steps.extend([MatchStep::Branch(0), MatchStep::Condition(argument)]);
            }
        }
        "endif" => {
            let block = blocks.pop()?;
            if let Some(branch) = block.branch {
                steps[branch] = MatchStep::Branch(here);
            }
            for exit in block.exits {
                steps[exit] = MatchStep::Jump(here);
            }
        }
        "endfor" => {
            let branch = blocks.pop()?.branch?;
            steps.push(MatchStep::Jump(branch));
            steps[branch] = MatchStep::Branch(here + 1);
        }
        _ => return None,
    }
    Some(())
}

/// Backtracks, but tries no choice twice at one position, so the cost grows linearly with the text.
fn match_steps<'t>(steps: &[MatchStep], text: &'t str) -> Option<ScriptValues<'t>> {
    let mut values = Vec::<(&'static str, &'t str)>::new();
    let mut tried = BTreeSet::new();
    // The step, the position, the number of values that stay, and the value that led here.
    let mut pending = vec![(0, 0, 0, None)];
    while let Some((step, at, kept, value)) = pending.pop() {
        values.truncate(kept);
        values.extend(value);
        let rest = &text[at..];
        let kept = values.len();
        match steps.get(step).copied() {
            None if rest.trim().is_empty() => {
                let mut by_name = ScriptValues::new();
                for (name, value) in values {
                    by_name.entry(name).or_default().push(value);
                }
                return Some(by_name);
            }
            Some(MatchStep::Text(expected)) if rest.starts_with(expected) => {
                pending.push((step + 1, at + expected.len(), kept, None));
            }
            // A ConfigMap's value ends with exactly one line break.
            Some(MatchStep::Text(expected)) if expected.trim_end() == rest.trim_end() => {
                pending.push((step + 1, text.len(), kept, None));
            }
            Some(MatchStep::Condition(name)) => pending.push((step + 1, at, kept, Some((name, "true")))),
            Some(MatchStep::Jump(to)) => pending.push((to, at, kept, None)),
            Some(MatchStep::Branch(to)) if tried.insert((step, at)) => {
                pending.extend([(to, at, kept, None), (step + 1, at, kept, None)]);
            }
            Some(MatchStep::Value { name, is_filtered }) if tried.insert((step, at)) => {
                let line = || text[..at].rsplit('\n').next().unwrap_or_default();
                let is_comment = is_filtered && line().trim_start().starts_with('#');
                let ends = if is_comment {
                    comment_ends(rest)
                } else {
                    word_ends(rest, is_filtered)
                };
                let next = |end: usize| (step + 1, at + end, kept, (!is_comment).then(|| (name, &rest[..end])));
                pending.extend(ends.into_iter().map(next));
            }
            None | Some(MatchStep::Text(_) | MatchStep::Branch(_) | MatchStep::Value { .. }) => {}
        }
    }
    None
}

fn comment_ends(text: &str) -> Vec<usize> {
    text.char_indices()
        .take_while(|(_, c)| *c != '\n')
        .map(|(at, c)| at + c.len_utf8())
        .collect()
}

/// The offsets at which a value can end. It holds nothing that the shell would expand or run.
fn word_ends(text: &str, allows_spaces: bool) -> Vec<usize> {
    let mut ends = Vec::new();
    let mut at = 0;
    loop {
        let length = match &text.as_bytes()[at..] {
            [b'\'', ..] => text[at + 1..].find('\'').map(|end| end + 2),
            [b'\\', b'\'', ..] => Some(2),
            [b' ', ..] if allows_spaces => Some(1),
            [byte, ..] if byte.is_ascii_alphanumeric() || b"_-./:=@%+,".contains(byte) => Some(1),
            _ => None,
        };
        let Some(length) = length else { return ends };
        at += length;
        ends.push(at);
    }
}
