//! Reads quotes in line-based files as their programs do.
//!
//! Measured with Redis 7.0, HAProxy 2.6, PostgreSQL 15, pgBackRest 2.45 and PgBouncer: the first two take either quote
//! around any word, PostgreSQL takes single quotes around a value, and the last two take none.

use super::Kind;
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::Span;

const QUOTES: [char; 2] = ['"', '\''];

/// The length of the quoted text at the start, with its quotes.
fn quoted_length(text: &str) -> Option<usize> {
    let mut characters = text.char_indices();
    let (_, quote) = characters.next().filter(|(_, first)| QUOTES.contains(first))?;
    while let Some((at, c)) = characters.next() {
        if c == quote {
            return Some(at + 1);
        } else if c == '\\' {
            characters.next();
        }
    }
    None
}

/// A line of Redis or HAProxy with spaces in place of the quotes that change nothing, so that offsets stay valid.
/// HAProxy's comment is cut off; Redis reads a comment as arguments (R-RD-02).
pub(super) fn unquote_words(kind: Kind, line: &str) -> String {
    let mut plain = String::with_capacity(line.len());
    let mut rest = line;
    while let Some(first) = rest.chars().next().filter(|c| *c != '#' || kind != Kind::Haproxy) {
        let starts_word = plain.chars().next_back().is_none_or(char::is_whitespace);
        let (part, after) = rest.split_at(
            starts_word
                .then(|| quoted_length(rest))
                .flatten()
                .unwrap_or(first.len_utf8()),
        );
        let is_simple = |word: &&str| !word.contains(|c: char| c.is_whitespace() || "#\"'\\".contains(c));
        let ends_word = after.chars().next().is_none_or(char::is_whitespace);
        let is_quoted = ends_word && part.len() > 2 && QUOTES.contains(&first);
        match is_quoted.then(|| &part[1..part.len() - 1]).filter(is_simple) {
            Some(word) => plain.extend([" ", word, " "]),
            None => plain.push_str(part),
        }
        rest = after;
    }
    plain
}

/// A value of PostgreSQL without the comment behind it and the quotes around it: `'replica' # why` is `replica`.
pub(super) fn unquote_postgres(value: &str) -> &str {
    if !value.starts_with('\'') {
        return value.split('#').next().unwrap_or(value).trim_end();
    }
    // Two quotes in a row stand for one.
    let mut end = 0;
    while value[end..].starts_with('\'') {
        let Some(length) = quoted_length(&value[end..]) else {
            return value;
        };
        end += length;
    }
    &value[1..end - 1]
}

/// The inside of a value whose quotes the program does not remove. Rules judge that, since it is what was meant.
pub(super) fn misquoted_value<'a>(kind: Kind, key: &str, value: &'a str) -> Option<&'a str> {
    let (quoted, rest) = value.split_at(quoted_length(value)?);
    let is_wrong = match kind {
        Kind::Postgres => quoted.starts_with('"') && rest.trim_start().chars().next().is_none_or(|c| c == '#'),
        // Without its quotes a passphrase would no longer open the repository. A shell may read a command.
        Kind::Pgbackrest => rest.is_empty() && !key.ends_with("cipher-pass") && !key.contains("cmd"),
        Kind::Pgbouncer => rest.is_empty(),
        _ => false,
    };
    // Variables of a shell or a container are in capitals, and their quotes are removed.
    (is_wrong && !key.contains(|c: char| c.is_whitespace()) && key.contains(char::is_lowercase))
        .then(|| &quoted[1..quoted.len() - 1])
}

/// The message never shows the value, which may be a credential.
pub(super) fn misquoted_problem(kind: Kind, (key, inside): (&str, &str), span: Span) -> Diagnostic {
    let place = Place::Span(span);
    let key = key.escape_debug().to_string();
    if kind == Kind::Postgres {
        return Diagnostic::error("BP305", place, format!("the value of `{key}` is in double quotes"))
            .because("PostgreSQL takes only single quotes, and does not start with this line")
            .fix("use single quotes");
    }
    let is_word = ["pool_mode", "auth_type", "sslmode"]
        .iter()
        .any(|end| key.ends_with(end));
    let (program, level, why) = match kind {
        Kind::Pgbackrest => (
            "pgBackRest",
            Level::Error,
            "it refuses a quoted number, word or path, and misses a name",
        ),
        _ if is_word || inside.parse::<f64>().is_ok() => (
            "PgBouncer",
            Level::Error,
            "it does not start with a quoted number or keyword",
        ),
        _ => (
            "PgBouncer",
            Level::Warning,
            "it looks for a file, a name or a command that has these quotes",
        ),
    };
    Diagnostic::new(
        "BP305",
        level,
        place,
        format!("{program} reads the quotes as part of the value of `{key}`"),
    )
    .because(why)
    .fix("remove the quotes")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quotes_without_an_effect_are_removed() {
        for (kind, line, plain) in [
            (Kind::Redis, r#""appendonly" 'yes'"#, " appendonly   yes "),
            (
                Kind::Redis,
                r#"save "" "9 'a' 1" "a#b" it's # why"#,
                r#"save "" "9 'a' 1" "a#b" it's # why"#,
            ),
            (Kind::Redis, r#"dir "ü" "open"#, r#"dir  ü  "open"#),
            (Kind::Haproxy, r#"server "a" "b # c" # it's"#, r#"server  a  "b # c" "#),
        ] {
            assert_eq!(unquote_words(kind, line), plain);
        }
    }

    #[test]
    fn postgres_has_two_ways_to_escape_a_quote() {
        let values = ["'a''b' # c", r"'a\'b#' # c", "on # 'c'", "''", "'open"];
        assert_eq!(values.map(unquote_postgres), ["a''b", r"a\'b#", "on", "", "'open"]);
    }
}
