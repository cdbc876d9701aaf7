//! A minimal Rego tokenizer that finds a file's rules and calls. It skips comments and strings.

/// A word: a name, or several with dots between them, such as `http.send`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RegoToken<'a> {
    pub text: &'a str,
    /// The byte offset.
    pub start: usize,
    /// The number of enclosing brackets; 0 for the head of a rule.
    pub depth: usize,
    /// Whether a `(` follows: it is called, or it is a function's own head.
    pub called: bool,
    /// Whether it begins its line, blanks aside.
    pub first: bool,
}

#[derive(Debug, Default)]
pub(crate) struct RegoScan<'a> {
    pub words: Vec<RegoToken<'a>>,
    /// The maximum nesting of brackets and minus signs, and the offset at which it first occurs.
    pub deepest: (usize, usize),
}

pub(crate) fn scan_words(text: &str) -> Vec<RegoToken<'_>> {
    scan_policy(text).words
}

pub(crate) fn scan_policy(text: &str) -> RegoScan<'_> {
    let bytes = text.as_bytes();
    let mut words = Vec::new();
    let mut at = 0;
    let mut depth = 0usize;
    let mut first = true;
    let mut deepest = (0, 0);
    // Consecutive minus signs each nest an expression.
    let mut minuses = 0usize;
    while let Some(byte) = bytes.get(at) {
        if *byte == b'-' {
            minuses += 1;
            if depth + minuses > deepest.0 {
                deepest = (depth + minuses, at);
            }
        } else if !byte.is_ascii_whitespace() {
            minuses = 0;
        }
        match byte {
            b'\n' => {
                first = true;
                at += 1;
            }
            b'#' => at = find_byte(bytes, at, b'\n'),
            b'"' => {
                at = string_end(bytes, at);
                first = false;
            }
            b'`' => {
                at = find_byte(bytes, at + 1, b'`') + 1;
                first = false;
            }
            b'{' | b'[' | b'(' => {
                depth += 1;
                if depth > deepest.0 {
                    deepest = (depth, at);
                }
                at += 1;
                first = false;
            }
            b'}' | b']' | b')' => {
                depth = depth.saturating_sub(1);
                at += 1;
                first = false;
            }
            _ if is_name(*byte) && !byte.is_ascii_digit() => {
                let end = word_end(bytes, at);
                let called = bytes.get(end) == Some(&b'(');
                words.push(RegoToken {
                    text: &text[at..end],
                    start: at,
                    depth,
                    called,
                    first,
                });
                at = end;
                first = false;
            }
            _ => {
                first &= byte.is_ascii_whitespace();
                // Skip a number with its suffix (`1e3`); neither is a name.
                at += 1;
                if byte.is_ascii_digit() {
                    while bytes.get(at).is_some_and(|byte| is_name(*byte)) {
                        at += 1;
                    }
                }
            }
        }
    }
    RegoScan { words, deepest }
}

const fn is_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

/// The place of the next such byte, or the end.
fn find_byte(bytes: &[u8], from: usize, wanted: u8) -> usize {
    bytes
        .iter()
        .skip(from)
        .position(|byte| *byte == wanted)
        .map_or(bytes.len(), |at| from + at)
}

/// The offset after a double-quoted string; an unclosed one ends with its line.
fn string_end(bytes: &[u8], start: usize) -> usize {
    let mut at = start + 1;
    while let Some(byte) = bytes.get(at) {
        match byte {
            b'\\' => at += 2,
            b'"' => return at + 1,
            b'\n' => return at,
            _ => at += 1,
        }
    }
    bytes.len()
}

/// The offset after a dotted name.
fn word_end(bytes: &[u8], start: usize) -> usize {
    let mut at = start;
    while let Some(byte) = bytes.get(at) {
        let dot = *byte == b'.'
            && bytes
                .get(at + 1)
                .is_some_and(|next| is_name(*next) && !next.is_ascii_digit());
        if !(is_name(*byte) || dot) {
            break;
        }
        at += 1;
    }
    at
}

#[cfg(test)]
mod tests {
    use super::scan_words;

    fn token_tuples(text: &str) -> Vec<(&str, usize, bool)> {
        scan_words(text)
            .iter()
            .map(|word| (word.text, word.depth, word.called))
            .collect()
    }

    #[test]
    fn comments_and_strings_are_skipped() {
        let text = "package main\n# http.send(x)\ndeny[msg] {\n  \
                    msg := sprintf(\"http.send(%d) \\\" x\", [1e3]) # y\n  `raw\nhttp.send(` == a.b[0].c\n}\n";
        let expected = [
            ("package", 0, false),
            ("main", 0, false),
            ("deny", 0, false),
            ("msg", 1, false),
            ("msg", 1, false),
            ("sprintf", 1, true),
            ("a.b", 1, false),
            ("c", 1, false),
        ];
        assert_eq!(token_tuples(text), expected);
        assert_eq!(super::scan_policy(text).deepest, (3, text.find("[1e3").unwrap()));
    }

    #[test]
    fn truncated_or_non_ascii_input_does_not_panic() {
        for text in ["\"", "\"\\", "`", "}}}", "é.x(", "a.", ".a", "1.5x", "\"é\\é"] {
            let _ = scan_words(text);
        }
        assert_eq!(token_tuples("é.x("), [("x", 0, true)]);
        assert_eq!(token_tuples("\"a\nb"), [("b", 0, false)]);
    }
}
