//! A line of redis.conf has a comment after its value.
//!
//! # What it finds
//! A line of redis.conf or sentinel.conf with a `#` after a value, outside of quotes. The hash of a password in a `user` line
//! (`#` and 64 hexadecimal digits) is not a comment. Neither is a `#` in a tag of a template (`{# … #}`) or in a placeholder
//! (`#IP#`, `#PRIMARY_IP`, `#${HASH}`). A file counts by its name only if it has a directive of Redis or Sentinel.
//!
//! # Why it matters
//! Redis supports comments only on separate lines. It reads the words after the value as arguments. It then refuses to start with
//! "wrong number of arguments", or uses them as additional values.
//!
//! # Example
//! ```text
//! cluster-node-timeout 5000  # five seconds
//! ```
//!
//! # Fix
//! Put the comment on a line of its own above.
//!
//! # Source
//! F-RD-12 (measured with 7.0.15).

use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::placeholders::is_in_tag;

pub(crate) static RULE: Rule = Rule {
    id: "RD002",
    name: "comment-behind-a-value",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_inline_comments, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Text];

fn find_inline_comments(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for file in [Kind::Redis, Kind::Sentinel]
        .into_iter()
        .flat_map(|kind| files.of(kind))
    {
        let text = files
            .sources
            .get(file.span.file as usize)
            .map_or("", |source| &source.text);
        for entry in file.map().unwrap_or_default() {
            let user = entry.key.eq_ignore_ascii_case("user");
            let is_read = |at: usize| !is_in_tag(text, entry.value.span.start as usize + at);
            let Some(at) = find_comment(&entry.value, user, is_read) else {
                continue;
            };
            let span = crate::document::Span {
                start: entry.value.span.start + at as u32,
                ..entry.value.span
            };
            findings.push(
                RULE.finding(
                    Place::Span(span),
                    format!("a comment follows the value of `{}`", entry.key.escape_debug()),
                )
                .label("Redis reads this as arguments")
                .because(
                    "Redis supports comments only on separate lines; it reads these words as arguments and does not \
                     start (F-RD-12)",
                )
                .fix("put the comment on a line of its own"),
            );
        }
    }
}

/// Finds the offset of an inline comment. In a `user` directive, `#` may instead start a password hash.
fn find_comment(value: &Node, user: bool, is_read: impl Fn(usize) -> bool) -> Option<usize> {
    let text = &value.scalar()?.text;
    let mut quote = None;
    let mut before = ' ';
    for (at, c) in text.char_indices() {
        match (quote, c) {
            (Some(open), c) if c == open => quote = None,
            (None, '"' | '\'') => quote = Some(c),
            (None, '#') if before.is_whitespace() => {
                let behind = &text[at + 1..];
                if !(user && is_hash(behind) || is_placeholder(behind, user) || is_named_placeholder(behind, at == 0))
                    && is_read(at)
                {
                    return Some(at);
                }
            }
            _ => {}
        }
        before = c;
    }
    None
}

/// Whether a text begins with the SHA-256 of a password, as a word of its own.
fn is_hash(text: &str) -> bool {
    let word = text.split_whitespace().next().unwrap_or_default();
    text.starts_with(|c: char| !c.is_whitespace()) && word.len() == 64 && word.bytes().all(|b| b.is_ascii_hexdigit())
}

/// Whether the text behind a `#` makes it a placeholder: `#IP#`, `#{port}`, or a hash that is filled in for a user.
fn is_placeholder(text: &str, user: bool) -> bool {
    let word = text.split(char::is_whitespace).next().unwrap_or_default();
    word.ends_with('#') && word.contains(char::is_alphabetic)
        || word.starts_with('{') && !word.starts_with("{{")
        || user && word.starts_with(['$', '{', '<', '%', '@'])
}

/// Whether a name such as `PRIMARY_IP` behind a `#` takes the place of an argument: the only one, or one before a
/// number.
fn is_named_placeholder(text: &str, is_first: bool) -> bool {
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    let is_name = word.contains('_')
        && word
            .bytes()
            .all(|b| b.is_ascii_uppercase() || b.is_ascii_digit() || b == b'_');
    is_name && (is_first && rest.is_empty() || rest.starts_with(|c: char| c.is_ascii_digit()))
}
