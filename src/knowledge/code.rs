//! Tells code that fetches a credential from the credential itself: `password=os.environ['DB_PASSWORD']` holds none.
//!
//! A password can look like a name or a call, so only forms that no password has count as code.

use std::sync::LazyLock;

use regex_lite::Regex;

/// The forms of a reference. `Q` stands for a quote, which may be escaped.
const FORMS: [&str; 5] = [
    // A variable of the environment or a setting, by its name and without a default that could be the password.
    r"(?:\w+\.)*(?i:environ|getenv|env|config|settings)(?:\.get|\.fetch)?[\[(]Q\w+Q(?:,\s*(?:None|nil|QQ))?[\])]",
    r"(?:process\.env|self|this|args|config|settings)(?:\.[A-Za-z_]+|\.[A-Z_][A-Z0-9_]*)+",
    r"(?:sys|process)\.argv\[\d+\]",
    // A file, by its path.
    r"[A-Za-z_.]*(?i:open|path|read[a-z_]*)\(Q/[\w./-]+Q(?:,\s*Q(?:r|utf-?8)Q)?\)",
    // A call without arguments. One bare word with `()` could still be a password.
    r"[A-Za-z]+(?:[_.][A-Za-z]+)+\(\)",
];

/// A reference, the methods that are called on it, and what may follow where the value ends.
static REFERENCE: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let forms = FORMS.join("|").replace('Q', r#"(?:\\?["'])"#);
    Regex::new(&format!(
        r#"^(?:{forms})(?:\.[A-Za-z_]+\(\))*[ \t]*(?:$|[,;)}}\r\n#"'])"#
    ))
    .ok()
});
static CALL: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"^(?:process\.env\.|[A-Za-z_][\w.]*[\[(]b?\\?["'])"#).ok());
static NAME: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(r"^([A-Za-z_]\w*)[ \t]*(?:$|[,)}\r\n])").ok());
/// At the start of a statement, or of the script behind `python -c`.
static ASSIGNMENT: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"(?m)(?:^|;| -[ce] )[ \t]*(?:(?:const|let|var) )?([A-Za-z_]\w*)[ \t]*=[ \t]*").ok());

/// Bytes to search backwards for an assignment; avoids quadratic time on long texts.
const LOOKBACK: usize = 4096;

fn starts_with_reference(text: &str) -> bool {
    REFERENCE.as_ref().is_some_and(|form| form.is_match(text))
}

/// Whether the value that begins at this byte of a text only refers to a credential.
pub(crate) fn is_reference(text: &str, at: usize) -> bool {
    let before = &text[text.ceil_char_boundary(at.saturating_sub(LOOKBACK))..at];
    let value = &text[at..];
    starts_with_reference(value)
        || NAME
            .as_ref()
            .and_then(|form| form.captures(value))
            .is_some_and(|name| is_fetched(before, &name[1]))
}

/// Whether a text assigns references to a variable, and nothing else.
fn is_fetched(text: &str, name: &str) -> bool {
    let all = ASSIGNMENT
        .iter()
        .flat_map(|form| form.captures_iter(text))
        .filter(|found| &found[1] == name);
    let mut values = all.filter_map(|found| Some(&text[found.get(0)?.end()..])).peekable();
    values.peek().is_some() && values.all(starts_with_reference)
}

/// Whether a value starts as code. Unless it is a reference, the credential comes later: `os.getenv('PASSWORD',
/// 'hunter2')`.
pub(crate) fn is_expression(value: &str) -> bool {
    CALL.as_ref().is_some_and(|form| form.is_match(value))
}
