//! Recognises placeholders that a script, template engine or person replaces before a program reads the file.

use std::ops::Range;
use std::sync::LazyLock;

use regex_lite::Regex;

/// Whether a line has a placeholder: `<%= a %>`, `%TAG%`, `@name@`, `#{name}`, or a value such as `{name}-x` or
/// `[host]:80`.
pub(crate) fn has_placeholder(line: &str) -> bool {
    let line = line.split(" # ").next().unwrap_or(line);
    let is_marked = |word: &str| {
        ["%", "@", "###"].iter().any(|mark| {
            let value = word.trim_start_matches(['"', '\'']);
            value
                .strip_prefix(mark)
                .and_then(|rest| rest.split_once(mark))
                .is_some_and(|(name, _)| is_name(name))
        })
    };
    // A stray bracket or comma after a list is a typing mistake.
    let continues = |rest: &str| {
        rest.trim_start_matches(['-', '_', '.', ':', '/'])
            .starts_with(char::is_alphanumeric)
    };
    let begins_with_gap = |word: &str| {
        [('{', '}'), ('[', ']')].iter().any(|(open, close)| {
            let gap = word.strip_prefix(*open).and_then(|rest| rest.split_once(*close));
            gap.is_some_and(|(name, rest)| is_name(name) && continues(rest))
        })
    };
    line.contains("<%")
        || line.contains("#{")
        || line
            .split_whitespace()
            .any(|word| is_marked(word) || begins_with_gap(word))
}

/// Whether a whole value is a placeholder, including a shell variable or `...`.
pub(crate) fn is_placeholder(value: &str) -> bool {
    let value = value.trim().trim_matches(['"', '\'']);
    let is_variable = value
        .strip_prefix('$')
        .is_some_and(|name| is_name(name.trim_matches(['{', '}', '(', ')'])));
    value == "..."
        || is_variable
        || value.contains("<%")
        || !value.contains(char::is_whitespace) && has_placeholder(value)
}

/// Whether a text contains a placeholder, even without surrounding spaces: `rate(x[__WINDOW__]) > <LIMIT>`.
pub(crate) fn has_template_marker(text: &str) -> bool {
    static GAP: LazyLock<Option<Regex>> = LazyLock::new(|| {
        let forms = [
            r"\$|\{\{|\{%|<%|[%#]\{\w",
            r"<[A-Za-z][\w.-]*>|<< ?[\w.]+ ?>>|\[\[ ?[\w.]+ ?\]\]",
            r"@[A-Za-z]\w+@|%[A-Za-z]\w+%|%\(\w+\)[sdf]|__[A-Z][A-Z0-9_]*__",
            r"[<>=*/+-] *\{[A-Za-z_]\w*\}",
        ];
        Regex::new(&forms.join("|")).ok()
    });
    GAP.as_ref().is_some_and(|gap| gap.is_match(text))
}

/// Whether a whole value is the name of a variable: `ELB_ZONE_ID`, `((mail.password))`.
pub(crate) fn is_variable_name(value: &str) -> bool {
    let is_capitals = value.bytes().all(|b| b.is_ascii_uppercase() || b == b'_');
    is_capitals && is_name(value) && value.contains('_')
        || value
            .strip_prefix("((")
            .and_then(|rest| rest.strip_suffix("))"))
            .is_some_and(is_name)
}

/// Whether an offset lies inside a tag or a comment of Jinja, ERB or Go, which the program never sees.
pub(crate) fn is_in_tag(text: &str, offset: usize) -> bool {
    // Bounds the search, which may run for every line of a file.
    const REACH: usize = 4096;
    let Some((before, behind)) = text.as_bytes().split_at_checked(offset) else {
        return false;
    };
    let before = &before[offset.saturating_sub(REACH)..];
    let behind = &behind[..behind.len().min(REACH)];
    let last = |part: &[u8], mark: &str| part.windows(2).rposition(|two| two == mark.as_bytes());
    [("{#", "#}"), ("{{", "}}"), ("{%", "%}"), ("<%", "%>")]
        .iter()
        .any(|(open, close)| last(before, open) > last(before, close) && last(behind, close).is_some())
}

/// The outermost conditions of Jinja, ERB, Go or ytt in a text, in their order. ytt's `if/end` opens no block.
pub(crate) fn conditional_ranges(text: &str) -> Vec<Range<usize>> {
    static TAG: LazyLock<Option<Regex>> = LazyLock::new(|| {
        Regex::new(r"(?:\{%|\{\{|<%|#@)[-+]?\s*(@?\w+(?:/end)?)(?:[^%\n]{0,200}\s(do)\b[^%\n]{0,200}%>)?").ok()
    });
    // For each open block, its start if it is a condition.
    let mut open = Vec::new();
    let mut found = Vec::<Range<usize>>::new();
    for tag in TAG.iter().flat_map(|tag| tag.captures_iter(text)) {
        let Some(word) = tag.get(1) else { continue };
        match word.as_str() {
            "if" | "unless" | "case" => open.push(Some(word.start())),
            "for" | "range" | "with" | "def" | "define" => open.push(None),
            "end" | "endif" | "endfor" | "endwith" => {
                let Some(start) = open.pop().flatten() else { continue };
                found.truncate(found.partition_point(|inner| inner.start < start));
                found.push(start..word.start());
            }
            _ if tag.get(2).is_some() => open.push(None),
            _ => {}
        }
    }
    found
}

fn is_name(text: &str) -> bool {
    text.len() > 1
        && text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text
            .bytes()
            .all(|b| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'-' | b'.'))
}
