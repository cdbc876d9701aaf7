//! Detects characters that only look like YAML syntax: no-break spaces, typographic quotes and code fences from copied
//! text.
//!
//! A character is blamed only if parsing gets further without it, since it may be intended in a string.

use std::ops::Range;

/// A lookalike character.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Alike {
    /// The byte range.
    pub range: Range<usize>,
    /// A description of the character.
    pub said: String,
    /// The suggested fix.
    pub fix: &'static str,
}

impl Alike {
    /// The same in a text that begins so many bytes earlier.
    #[must_use]
    pub(crate) fn behind(mut self, bytes: usize) -> Self {
        self.range = self.range.start + bytes..self.range.end + bytes;
        self
    }
}

const BLANK: &str = "replace it with ordinary spaces; text copied from a web page or a chat often contains it";
const QUOTE: &str = "use plain quotes: \"…\" or '…'";
const WIDE: &str = "replace it with the ASCII character";

/// Whether a character looks like a space or is invisible.
fn is_blank(c: char) -> bool {
    matches!(
        c,
        '\u{a0}' | '\u{2000}'..='\u{200d}' | '\u{202f}' | '\u{205f}' | '\u{2060}' | '\u{3000}' | '\u{feff}'
    )
}

fn is_quote(c: char) -> bool {
    matches!(c, '\u{2018}'..='\u{201f}' | '«' | '»')
}

/// Whether it is the full-width form of an ASCII character.
fn is_wide(c: char) -> bool {
    matches!(c, '\u{ff01}'..='\u{ff5e}')
}

fn describe_char(at: usize, c: char) -> Alike {
    let number = u32::from(c);
    let (description, fix) = match c {
        '\u{a0}' | '\u{202f}' => (
            format!("a no-break space (U+{number:04X}) is not whitespace in YAML"),
            BLANK,
        ),
        c if is_blank(c) => (
            format!("the character U+{number:04X} is invisible, but is not whitespace in YAML"),
            BLANK,
        ),
        c if is_quote(c) => (
            format!("`{c}` is a typographic quote, which YAML reads as part of the text"),
            QUOTE,
        ),
        c if is_wide(c) => (
            format!("`{c}` is a full-width character, which YAML does not read as its ASCII form"),
            WIDE,
        ),
        _ => (
            format!("`{c}` is a typographic dash, which YAML reads as part of the text"),
            "use `- `",
        ),
    };
    Alike {
        range: at..at + c.len_utf8(),
        said: description,
        fix,
    }
}

/// Returns the first lookalike in a syntactic position, and the line with all of them replaced.
fn fix_line(line: &str) -> Option<(Alike, String)> {
    let indent = line
        .find(|c: char| !c.is_ascii_whitespace() && !is_blank(c))
        .unwrap_or(line.len());
    let (before, rest) = line.split_at(indent);
    if rest.starts_with("```") {
        let description = "a Markdown code fence is not YAML".to_owned();
        let fix = "remove this line and the one that closes the block";
        return Some((
            Alike {
                range: indent..indent + 3,
                said: description,
                fix,
            },
            String::new(),
        ));
    }
    if rest.starts_with('#') {
        return None;
    }
    let mut fixed = String::with_capacity(line.len());
    let mut first = None;
    let mut note = |at: usize, c: char| {
        first.get_or_insert_with(|| describe_char(at, c));
    };
    for (at, c) in before.char_indices() {
        if is_blank(c) {
            note(at, c);
        }
        fixed.push(if is_blank(c) { ' ' } else { c });
    }
    // Whether a value or an entry may begin here: behind `: `, `- `, a bracket or a comma, and at the beginning.
    let mut begins = true;
    let mut last = ' ';
    let mut quoted = false;
    for (at, c) in rest.char_indices() {
        let next = rest[at + c.len_utf8()..].chars().next().unwrap_or(' ');
        let is_dash = at == 0 && matches!(c, '–' | '—' | '•') && (next == ' ' || is_blank(next));
        let plain = match c {
            c if is_blank(c) && (last == ':' || last == '-' && at == 1) => " ",
            c if is_quote(c) && (begins || quoted) => "\"",
            '：' if at > 0 && !rest[..at].contains([' ', ':']) => ": ",
            _ if is_dash => "-",
            _ => "",
        };
        if plain.is_empty() {
            fixed.push(c);
        } else {
            note(indent + at, c);
            fixed.push_str(plain);
            quoted |= is_quote(c);
        }
        begins = matches!(c, '{' | '[' | ',') || begins && c == ' ' || matches!(last, ':' | '-') && c == ' ';
        last = c;
    }
    first.map(|first| (first, fixed))
}

/// Finds the lookalike that causes a parse error at byte `at`. `stops` returns the 0-based error line of another text.
pub(crate) fn cause(text: &str, at: usize, stops: impl Fn(&str) -> Option<usize>) -> Option<Alike> {
    let line = text.get(..at)?.matches('\n').count();
    let mut nearest = None;
    let mut start = 0;
    let mut fixed = String::with_capacity(text.len());
    for (number, whole) in text.split_inclusive('\n').enumerate() {
        let shown = whole.trim_end_matches(['\n', '\r']);
        let found = fix_line(shown);
        fixed.push_str(found.as_ref().map_or(shown, |(_, fixed)| fixed));
        fixed.push('\n');
        if let Some((lookalike, _)) = found.filter(|_| number <= line) {
            nearest = Some(lookalike.behind(start));
        }
        start += whole.len();
    }
    nearest.filter(|_| stops(&fixed).is_none_or(|other| other > line))
}

/// Finds a lookalike at either end of a rejected key or value, or after its colon.
pub(crate) fn in_value(text: &str) -> Option<Alike> {
    let ends = [text.char_indices().next(), text.char_indices().next_back()];
    let at_end = ends
        .into_iter()
        .flatten()
        .find(|(_, c)| is_blank(*c) || is_quote(*c) || is_wide(*c));
    let inside = || {
        let colon = text.find(':')? + 1;
        text[colon..]
            .chars()
            .next()
            .filter(|c| is_blank(*c))
            .map(|c| (colon, c))
    };
    at_end.or_else(inside).map(|(at, c)| describe_char(at, c))
}

/// Strips lookalike spaces and quotes from a word, and any value that a lookalike space joined to it.
pub(crate) fn meant(word: &str) -> &str {
    let bare = word.trim_matches(|c| is_blank(c) || is_quote(c));
    let cut = bare.split_once(':').filter(|(_, rest)| rest.starts_with(is_blank));
    cut.map_or(bare, |(key, _)| key)
}

/// Whether a key has a lookalike space at its start or after its colon.
pub(crate) fn is_misread(key: &str) -> bool {
    key.starts_with(is_blank) || key.split_once(':').is_some_and(|(_, rest)| rest.starts_with(is_blank))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A fake parser that fails at the first line with a lookalike.
    fn error_line(text: &str) -> Option<usize> {
        text.lines()
            .position(|line| line.contains(['\u{a0}', '“', '`', '：', '–']))
    }

    #[test]
    fn finds_the_character_that_breaks_parsing() {
        let culprit = |text: &str, at: usize| cause(text, at, error_line).map(|found| text[found.range].to_owned());
        assert_eq!(culprit("a:\n \u{a0}b: 1\n", 6).as_deref(), Some("\u{a0}"));
        assert_eq!(culprit("a:\u{a0}b\nc: 1\n", 6).as_deref(), Some("\u{a0}"));
        assert_eq!(culprit("```yaml\na: b\n```\n", 0).as_deref(), Some("```"));
        assert_eq!(culprit("a: “b: c”\n", 8).as_deref(), Some("“"));
        assert_eq!(culprit("a：b\nc: 1\n", 0).as_deref(), Some("："));
        assert_eq!(culprit("- a\n– b\n", 4).as_deref(), Some("–"));
    }

    #[test]
    fn intended_characters_are_not_blamed() {
        // In a comment, within a text, and where the next thing that stops the reading is on the same line.
        for text in ["# a:\u{a0}b\n", "a: it is “b”\n", "a: b\u{a0}c\n"] {
            assert_eq!(cause(text, text.len() - 1, error_line), None, "{text:?}");
        }
        assert_eq!(cause("a: “b” `\n", 3, error_line), None);
        assert_eq!(in_value("a “b” c"), None);
    }

    #[test]
    fn lookalikes_are_stripped_from_words() {
        for word in ["\u{a0}\u{a0}port", "“port”", "port:\u{a0}8080", "port"] {
            assert_eq!(meant(word), "port");
            assert_eq!(in_value(word).is_some(), word != "port");
        }
    }
}
