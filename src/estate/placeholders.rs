//! Recognises the gaps that a script, a template engine or a person fills before a program reads a file.

/// Whether a line has a placeholder: `<%= a %>`, `%TAG%`, `@name@`, `#{name}`, or a value such as `{name}-x` or `[host]:80`.
pub(crate) fn has_placeholder(line: &str) -> bool {
    let line = line.split(" # ").next().unwrap_or(line);
    let is_marked = |word: &str| {
        ["%", "@", "###"].iter().any(|mark| {
            let value = word.trim_start_matches(['"', '\'']);
            value.strip_prefix(mark).and_then(|rest| rest.split_once(mark)).is_some_and(|(name, _)| is_name(name))
        })
    };
    // A stray bracket or comma after a list is a typing mistake.
    let continues = |rest: &str| rest.trim_start_matches(['-', '_', '.', ':', '/']).starts_with(char::is_alphanumeric);
    let begins_with_gap = |word: &str| {
        [('{', '}'), ('[', ']')].iter().any(|(open, close)| {
            let gap = word.strip_prefix(*open).and_then(|rest| rest.split_once(*close));
            gap.is_some_and(|(name, rest)| is_name(name) && continues(rest))
        })
    };
    line.contains("<%")
        || line.contains("#{")
        || line.split_whitespace().any(|word| is_marked(word) || begins_with_gap(word))
}

/// Whether a value stands for another one. Beside those above, that may be a variable of a shell or `...`.
pub(crate) fn is_placeholder(value: &str) -> bool {
    let value = value.trim().trim_matches(['"', '\'']);
    let is_variable = value.strip_prefix('$').is_some_and(|name| is_name(name.trim_matches(['{', '}', '(', ')'])));
    value == "..."
        || is_variable
        || value.contains("<%")
        || !value.contains(char::is_whitespace) && has_placeholder(value)
}

fn is_name(text: &str) -> bool {
    text.len() > 1
        && text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'-' | b'.'))
}
