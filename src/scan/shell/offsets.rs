//! Maps offsets in a scalar's value back to the file, where it may be indented, folded or escaped.

use crate::document::{Node, Source, Span};

/// The file offset of each byte of a text.
#[derive(Debug)]
pub(crate) enum Offsets {
    /// The text appears verbatim from this offset.
    Plain(u32),
    /// Byte by byte, and where the last one ends.
    Each(Vec<u32>),
    /// No mapping is known; use the whole span.
    Whole(Span),
}

impl Offsets {
    pub(crate) fn from_scalar(source: &Source, node: &Node) -> Self {
        let text = node.scalar().map_or("", |scalar| &scalar.text);
        let from = node.span.start as usize;
        align_offsets(source.text.get(from..).unwrap_or_default(), text, node.span.start)
            .map_or(Self::Whole(node.span), Self::Each)
    }

    /// A part of the text as a place in the file.
    pub(crate) fn span(&self, file: u32, start: usize, end: usize) -> Span {
        match self {
            Self::Plain(from) => Span {
                file,
                start: from + start as u32,
                end: from + end as u32,
            },
            Self::Each(offsets) => {
                let at = |byte: usize| {
                    offsets
                        .get(byte)
                        .or_else(|| offsets.last())
                        .copied()
                        .unwrap_or_default()
                };
                // End after the last byte, because the next one may be on another line.
                Span {
                    file,
                    start: at(start),
                    end: at(end.saturating_sub(1)) + 1,
                }
            }
            Self::Whole(span) => *span,
        }
    }
}

/// Finds a text in what is written: they differ in blanks and escapes only.
fn align_offsets(written: &str, text: &str, from: u32) -> Option<Vec<u32>> {
    let first = written.chars().next()?;
    let quote = matches!(first, '"' | '\'').then_some(first);
    let mut at = match first {
        '|' | '>' => written.find('\n')? + 1,
        '"' | '\'' => 1,
        _ => 0,
    };
    let mut offsets = Vec::with_capacity(text.len() + 1);
    for wanted in text.chars() {
        if wanted.is_whitespace() {
            offsets.extend(std::iter::repeat_n(from + at as u32, wanted.len_utf8()));
            continue;
        }
        // Skip literal and escaped whitespace.
        loop {
            let rest = written.get(at..)?;
            let escaped = quote == Some('"')
                && ["\\n", "\\t", "\\r", "\\ ", "\\\n"]
                    .iter()
                    .any(|escape| rest.starts_with(escape));
            match rest.chars().next()? {
                _ if escaped => at += 2,
                blank if blank.is_whitespace() => at += blank.len_utf8(),
                _ => break,
            }
        }
        let rest = written.get(at..)?;
        let (found, length) = match (quote, rest.chars().next()?) {
            (Some('"'), '\\') => parse_escape(rest)?,
            (Some('\''), '\'') => rest.starts_with("''").then_some(('\'', 2))?,
            (_, plain) => (plain, plain.len_utf8()),
        };
        if found != wanted {
            return None;
        }
        offsets.extend(std::iter::repeat_n(from + at as u32, wanted.len_utf8()));
        at += length;
    }
    offsets.push(from + at as u32);
    Some(offsets)
}

/// Returns the character and length of an escape in double quotes.
fn parse_escape(rest: &str) -> Option<(char, usize)> {
    let digits = |count: usize| {
        let code = u32::from_str_radix(rest.get(2..2 + count)?, 16).ok()?;
        Some((char::from_u32(code)?, 2 + count))
    };
    match rest.chars().nth(1)? {
        'x' => digits(2),
        'u' => digits(4),
        'U' => digits(8),
        other => Some((other, 1 + other.len_utf8())),
    }
}

#[cfg(test)]
mod tests {
    use super::Offsets;
    use crate::document::{Source, yaml};

    #[test]
    fn a_word_is_found_in_every_form_of_yaml() {
        let forms = [
            "a: |\n  set -e\n  pg_dump x |\n    gzip\n",
            "a: >-\n  set -e;\n  pg_dump x\n  | gzip\n",
            "a: \"set -e\\npg_dump \\\"x\\\"\\t| \\u0067zip\"\n",
            "a: 'set -e; echo ''it'' && pg_dump'\n",
            "a: set -e; pg_dump x\n",
            "{\"a\": \"set -e\\n\\n  pg_dump \\u003e b\"}\n",
        ];
        for form in forms {
            let source = Source::new("a.yaml", form);
            let yaml::ParsedYaml { documents, problems } = yaml::parse_foreign(&source, 0);
            assert!(problems.is_empty(), "{form}");
            let node = documents[0].get("a").unwrap();
            let text = &node.scalar().unwrap().text;
            let at = text.find("pg_dump").unwrap();
            let span = Offsets::from_scalar(&source, node).span(0, at, at + 7);
            assert_eq!(&form[span.start as usize..span.end as usize], "pg_dump", "{form}");
        }
    }
}
